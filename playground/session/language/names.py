"""The names that a sentence may mention, and the error messages for all others."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING

from msgspec.structs import replace

from algorithms.machine import Record
from playground.io.errors import nearest
from playground.io.escaping import brief

if TYPE_CHECKING:
    from playground.session.language.values import Ask, InRole, PlaceSelector

    Saying = Ask | InRole | PlaceSelector
    """Verbs, roles and places that only some services have."""

IT = "it"
"""The word for the nodes of the previous command."""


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

    def and_nodes(self, names: Iterable[str]) -> Names:
        """A copy with more nodes."""
        return replace(self, nodes=(*self.nodes, *names))


def no_such(what: str, word: str, words: Iterable[str], known: Iterable[str]) -> str:
    """An error message that suggests the nearest of `words`, or else lists all `known` names."""
    hint = nearest(word, words) or f"; there are {', '.join(known)}"
    return f'there is no {what} "{brief(word)}"{hint}'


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
