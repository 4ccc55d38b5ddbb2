"""Every template of an event with an example, to be read in one sitting."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from playground.session.events.common_sentences import FAULTS, LOSSES, REFUSALS
from playground.session.events.sentences import log_of
from playground.session.events.templates import Sentences

COMMON = (("faults and commands", FAULTS), ("lost messages", LOSSES), ("refused requests", REFUSALS))

ONE, SEVERAL = "n5", "n5 and n6"
"""The subjects of the examples. No template has these names among its values."""


def tables(systems: Iterable[str]) -> Iterator[tuple[str, Sentences]]:
    """The tables of these systems, each with the name of its system."""
    for name in systems:
        yield from ((name, each) for each in (log_of(name).sentences, log_of(name).client_sentences))


def catalogue(titled: Iterable[tuple[str, Sentences]], in_full: bool = False) -> Iterator[str]:
    """An example of each template. One that several systems share stands under the first of them.

    `in_full` adds the form for several nodes, and the template of the short text.
    """
    seen: list[Sentences] = []
    for title, whole in titled:
        parts = [each for each in dict.fromkeys(whole.tables()) if each not in seen]
        seen += parts
        for heading, say, templates in (
            (title, whole.sentence, [each for part in parts for each in part.events]),
            (f"{title}: parts of sentences", whole.phrase, [each for part in parts for each in part.phrases]),
        ):
            if templates:
                yield from ("", heading)
            for each in templates:
                one, several = say(each.example, ONE, False), say(each.example, SEVERAL, True)
                yield f"  {one}"
                if in_full:
                    yield from [f"    several: {several}"] if several != one else []
                    yield f"    in JSON: {each.short}"
