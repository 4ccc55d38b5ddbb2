"""The settings that a comparison varies, as `--compare` and a script's `compare` line state them."""

import re
from collections.abc import Iterable, Sequence
from itertools import product
from math import prod

from algorithms.machine import Record
from playground.config import key_of, plain, real_names_of
from playground.io import (
    DESIGNS,
    GROUPED_NUMBER,
    SMART_QUOTES,
    BadInput,
    ascii_setting,
    brief,
    to_ascii,
    with_straight_quotes,
    without_separators,
)
from playground.migrations import is_retired
from playground.model.catalogue import IMITATIONS

Design = tuple[str, ...]
"""One column of a comparison: its settings, as `--set` takes them."""

EXAMPLE = "nodes=3,5,7"
LONGEST = 5_000

_QUOTED = rf"""(?:"[^"]*"|'[^']*'|[{SMART_QUOTES}][^"{SMART_QUOTES}]*["{SMART_QUOTES}]|\[[^\]]*\])"""
_PIECE = re.compile(rf"(?:{_QUOTED}|[^\s,])+")
"""A value, or a setting with its first value. Quotes and lists may have commas and spaces in them."""
_WORD = re.compile(rf"(?:{_QUOTED}|\S)+")
"""Pieces with only commas between them."""
_AMOUNT = re.compile(rf"{GROUPED_NUMBER}[a-zA-Z%/]*")
"""A word that can be one amount with thousands separators."""
_ROUND_THOUSANDS = re.compile(r"(?<![\w.])[1-9]\d{0,2}(?:,0\d\d)+(?!\d)")
"""A number whose commas cannot separate values, because no value has leading zeros."""
_POSSIBLE_SEPARATOR = re.compile(r"(?<![\w.])\d{1,3},[1-9]\d\d(?!\d)|,0\d\d,[1-9]\d\d(?!\d)")
_DIP = re.compile(r"\d{3}[a-zA-Z%/]*,\d{1,2},[1-9]\d\d(?!\d)")
"""A small number between two large ones, as in `500,1,500`, which is more likely the start of a larger one."""
_SETTING = re.compile(r"([\w.-]+)=(.*)")


class Alternatives(Record, frozen=True):
    """A setting, and the values that are compared."""

    key: str
    values: tuple[str, ...]


def read_alternatives(texts: Iterable[str], where: str) -> tuple[Alternatives, ...]:
    """Read texts such as `nodes=3,5 zones=1,3`, or `nodes=3 nodes=5`. Raises BadInput."""
    values: dict[str, dict[str, None]] = {}
    for text in texts:
        if len(text) > LONGEST:
            raise BadInput(f"{where}: the values to compare are limited to {LONGEST:,} characters, not {len(text):,}")
        text = ascii_setting(text)
        if _PIECE.fullmatch(text):  # A single value cannot be compared, so a full-width comma is a separator.
            text = to_ascii(text)
        for key, words in _words_by_setting(text, where):
            pieces = (piece for word in words for piece in _values_in(word, where, is_spaced=len(words) > 1))
            values.setdefault(key, {}).update(dict.fromkeys(pieces))
    for key, own in values.items():
        if len(own) < 2:
            raise BadInput(f'{where}: comparing "{brief(key)}" requires two or more different values, as in {EXAMPLE}')
    found = tuple(Alternatives(key, tuple(own)) for key, own in values.items())
    _refuse_too_many(found, where)
    return found


def _words_by_setting(text: str, where: str) -> list[tuple[str, list[str]]]:
    """Return each key in the text with the words that follow it. Raises BadInput unless the text starts with a key."""
    spaced = re.sub(r"(?<=\w) ?= ?", "=", " ".join(text.split()))
    # A comma before a key separates two settings, as a space does.
    spaced = re.sub(rf"({_QUOTED})|,(?=[\w.-]+=)", lambda found: found[1] or " ", spaced)
    words = [word.strip(",") for word in _WORD.findall(spaced) if word.strip(",")]
    if not (words and _SETTING.fullmatch(words[0])):
        raise BadInput(f'{where}: expected a setting and its values, such as {EXAMPLE}, not "{brief(text)}"')

    settings: list[tuple[str, list[str]]] = []
    for word in words:
        if setting := _SETTING.fullmatch(word):
            if not settings or settings[-1][0] != key_of(word):
                settings.append((key_of(word), []))
            word = setting[2]
        if word:
            settings[-1][1].append(word)
    return settings


def _values_in(word: str, where: str, *, is_spaced: bool) -> list[str]:
    """Split a word at the commas that separate values. Raises BadInput if one of them could be a thousands separator.

    `is_spaced` means that the setting has further words, so that spaces separate its values: `1,500, 2,500`.
    """
    if re.search(_QUOTED, word):
        return _PIECE.findall(word)

    has_round_thousands = _ROUND_THOUSANDS.search(word) is not None
    if is_spaced and _AMOUNT.fullmatch(word):
        if has_round_thousands or re.match(r"\d\d?,", word):
            return [without_separators(word)]
        is_ambiguous = True  # As in `100,200 300`.
    else:
        is_ambiguous = bool(_DIP.search(word) or (has_round_thousands and _POSSIBLE_SEPARATOR.search(word)))
    if is_ambiguous:
        problem = f'the commas in "{brief(word)}" could separate either values or thousands'
        raise BadInput(f"{where}: {problem}; separate all values with spaces, and write 1500 for 1,500")
    return _PIECE.findall(_ROUND_THOUSANDS.sub(lambda number: number[0].replace(",", ""), word))


def unfixed_alternatives(alternatives: Sequence[Alternatives], settings: Iterable[str]) -> tuple[Alternatives, ...]:
    """The alternatives to which none of the settings gives a single value."""
    decided = set(map(key_of, settings))
    return tuple(axis for axis in alternatives if axis.key not in decided)


def designs_of(alternatives: Sequence[Alternatives], where: str) -> list[Design]:
    """Every combination of the values. Raises BadInput if there are too many, or a setting is retired."""
    for axis in alternatives:
        if is_retired(axis.key):
            raise BadInput(f'{where}: the setting "{brief(axis.key)}" is retired, so all its values give the same run')
    _refuse_too_many(alternatives, where)
    return list(product(*([f"{axis.key}={value}" for value in axis.values] for axis in alternatives)))


def first_design(alternatives: Sequence[Alternatives]) -> Design:
    """The first value of each setting."""
    return tuple(f"{axis.key}={axis.values[0]}" for axis in alternatives)


def _refuse_too_many(alternatives: Sequence[Alternatives], where: str) -> None:
    if (count := prod(len(axis.values) for axis in alternatives)) > DESIGNS.most:
        raise BadInput(f"{where}: these values produce {count:,} configurations; the limit is {DESIGNS.most}")


def _short_name(key: str) -> str:
    """A key without its tables. The dots of a real name, such as `linger.ms`, are part of it."""
    real = {plain(name) for kind in IMITATIONS for name in real_names_of(kind)}
    parts = key.split(".")
    endings = (".".join(parts[start:]) for start in range(len(parts)))
    return next((ending for ending in endings if plain(ending) in real), parts[-1])


def heading_of(design: Design) -> str:
    """Format a configuration as the heading of its column, such as `nodes=3, acks=1`."""
    return ", ".join(f"{name}={value}" for name, value in shown_settings(design))


def shown_settings(design: Design) -> list[tuple[str, str]]:
    """Return the name and value of each setting as a heading shows them, without quotes.

    `broker.client.acks` is shortened to `acks`, unless that would be ambiguous or a single letter.
    """
    short_names = [_short_name(key_of(setting)) for setting in design]
    shown = []
    for short_name, setting in zip(short_names, design, strict=True):
        name, _, value = with_straight_quotes(setting).replace('"', "").partition("=")
        if short_names.count(short_name) == 1 and len(short_name) > 1:
            name = short_name.replace('"', "")
        shown.append((name, value))
    return shown
