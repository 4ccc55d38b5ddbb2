"""The settings that a comparison varies, as `--compare` and a script's `compare` line state them."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from itertools import product
from math import prod

from algorithms.machine import Record
from playground.io.errors import BadInput
from playground.io.escaping import brief
from playground.io.full_width import ascii_setting, to_ascii
from playground.io.ranges import DESIGNS
from playground.session.plugin.catalogue import IMITATIONS
from playground.session.setting_names import plain, real_names_of
from playground.session.variation import key_of

Design = tuple[str, ...]
"""One column of a comparison: its settings, as `--set` takes them."""

EXAMPLE = "nodes=3,5,7"
LONGEST = 5_000

_PIECE = re.compile(r"""(?:"[^"]*"|'[^']*'|\[[^\]]*\]|[^\s,])+""")
"""A value, or a setting with its first value. Quotes and lists may have commas and spaces in them."""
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
        pieces = _PIECE.findall(re.sub(r"(?<=\w) ?= ?", "=", " ".join(text.split())))
        key = ""
        if not (pieces and _SETTING.fullmatch(pieces[0])):
            raise BadInput(f'{where}: expected a setting and its values, such as {EXAMPLE}, not "{brief(text)}"')
        for piece in pieces:
            if setting := _SETTING.fullmatch(piece):
                key = key_of(piece)
                piece = setting[2]
            values.setdefault(key, {}).update(dict.fromkeys([piece] if piece else []))
    for key, own in values.items():
        if len(own) < 2:
            raise BadInput(f'{where}: comparing "{brief(key)}" requires two or more different values, as in {EXAMPLE}')
    found = tuple(Alternatives(key, tuple(own)) for key, own in values.items())
    _refuse_too_many(found, where)
    return found


def unfixed_alternatives(alternatives: Sequence[Alternatives], settings: Iterable[str]) -> tuple[Alternatives, ...]:
    """The alternatives to which none of the settings gives a single value."""
    decided = set(map(key_of, settings))
    return tuple(axis for axis in alternatives if axis.key not in decided)


def designs_of(alternatives: Sequence[Alternatives], where: str) -> list[Design]:
    """Every combination of the values. Raises BadInput if there are too many."""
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
        name, _, value = setting.replace('"', "").partition("=")
        if short_names.count(short_name) == 1 and len(short_name) > 1:
            name = short_name.replace('"', "")
        shown.append((name, value))
    return shown
