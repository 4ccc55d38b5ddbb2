"""The names that a sentence may mention, and the error messages for all others."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING

from msgspec.structs import replace

from algorithms.machine import Record
from playground.io import LONGEST, Problem, brief, closest, did_you_mean, valid_values

if TYPE_CHECKING:
    from playground.model import Ask, InRole, PlaceSelector

    Saying = Ask | InRole | PlaceSelector
    """Verbs, roles and places that only some services have."""

IT = "it"
"""The word for the nodes of the previous command."""

LONG_WORD = 8
"""A word of this many letters may have two slips."""


def _anything(saying: Saying) -> str:
    return ""


class Names(Record, frozen=True):
    """The nodes, including names given by a scenario, and the services.

    `refusal` returns the reason why no service can ever do what a sentence asks, or an empty text.
    """

    nodes: tuple[str, ...]
    services: tuple[str, ...]
    refusal: Callable[[Saying], str] = _anything
    taken: tuple[str, ...] = ()
    """Names that `let` cannot give to a node because they are taken."""
    messages: tuple[str, ...] = ()
    """The types of messages that there are; empty if a system does not say."""
    checks: tuple[str, ...] = ()
    added: tuple[str, ...] = ()
    """The nodes that earlier steps create."""
    zones: tuple[str, ...] = ()
    kinds: tuple[str, ...] = ()
    """The system of each of the `services`."""
    topics: tuple[str, ...] = ()
    """The topics that the settings name; empty if no service can have any. Commands can create more."""

    def and_nodes(self, names: Iterable[str]) -> Names:
        return replace(self, nodes=(*self.nodes, *names))


def kinds_in(names: Names | None) -> dict[str, str]:
    """The system of each service, as far as it is known."""
    return dict(zip(names.services, names.kinds, strict=False)) if names else {}


def no_such(what: str, word: str, words: Iterable[str], known: Iterable[str]) -> str:
    """An error message that suggests the nearest of `words`, or else lists all `known` names."""
    fact = f'unknown {what} "{brief(word)}"'
    meant = closest(word, words)
    if not meant:
        has_regular_plural = what.isalpha() and not what.endswith(("s", "y"))
        fact += valid_values(known, f"{what}s" if has_regular_plural else "values")
    return Problem(fact, did_you_mean(meant), "unknown", what, brief(word), meant_word=meant).message


def no_such_zone(zone: str, known: tuple[str, ...]) -> str:
    """The error for a zone that the cluster does not have."""
    return no_such("zone", zone, known, known) if known else 'this cluster has no zones; add them with "set zones=3"'


def typo_of(word: str, known: Iterable[str]) -> str:
    """The known word that a slip of the fingers has turned into `word`; empty if there is none.

    Similarity is not enough: n9 is no slip for n5, and `unmute` is none for `mute`.
    """
    if not 2 < len(word) <= LONGEST:
        return ""
    slips = {
        candidate: _slips(word.lower(), candidate.lower())
        for candidate in known
        if abs(len(candidate) - len(word)) <= 2
    }
    best = min(slips, key=slips.__getitem__, default="")
    if not best or slips[best] > (2 if len(word) >= LONG_WORD and word[0] == best[0] else 1):
        return ""
    differs_in_number = re.sub(r"\d", "", word) == re.sub(r"\d", "", best)
    return "" if differs_in_number else best


def _slips(word: str, other: str) -> int:
    """How many letters are missing, extra, wrong or swapped with their neighbour (optimal string alignment)."""
    rows = [list(range(len(other) + 1))]
    for i, letter in enumerate(word, 1):
        row = [i]
        for j, wanted in enumerate(other, 1):
            is_swap = i > 1 and j > 1 and word[i - 2 : i] == wanted + other[j - 2]
            diagonal = rows[-2][j - 2] + 1 if is_swap and letter != wanted else rows[-1][j - 1] + (letter != wanted)
            row.append(min(rows[-1][j] + 1, row[-1] + 1, diagonal))
        rows.append(row)
    return rows[-1][-1]


def words_in(text: str) -> list[str]:
    """All in a text that may be a node's name: each word, and words with hyphens between them, as in `kafka-1`."""
    return [*re.findall(r"\w+", text), *re.findall(r"\b\w+(?:-\w+)+", text)]


def next_name(last: str, taken: tuple[str, ...]) -> str:
    """The next free name after `last`: n6 after n5, D after C."""
    stem, number = re.fullmatch(r"(.*?)(\d*)", last).groups()  # type: ignore[union-attr]
    if not number and len(last) == 1 and last not in "zZ":
        names = (chr(code) for code in range(ord(last) + 1, ord("Z" if last.isupper() else "z") + 1))
        found = next((name for name in names if name not in taken), "")
        if found:
            return found
    count = int(number or 1) + 1
    while f"{stem}{count}" in taken:
        count += 1
    return f"{stem}{count}"
