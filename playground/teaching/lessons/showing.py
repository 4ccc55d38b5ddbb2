"""Parses the block `show`, which says what the screen draws on a page."""

from __future__ import annotations

import re

from msgspec.structs import replace

from playground.io.escaping import brief
from playground.session.language import parse_step, read_duration
from playground.session.language.names import no_such
from playground.session.language.steps import Let
from playground.status.details import DETAILS, Detail
from playground.teaching.lessons.blocks import Block
from playground.teaching.lessons.lesson import Focus, Gauge
from playground.teaching.lessons.tasks import Entry, Place, entries_of

PANES = ("tile", "map", "overview", "service", "events", "inspect", "time", "diagram")
SHOWABLE = (
    "service", "pane", "node", "key", "events", "moment", "diagram", "operations", "check", "value", "follow", "modulo",
    "hide",
)  # fmt: skip
NOTHING = "nothing"


def focus(block: Block, shown: Focus, place: Place) -> Focus:
    """Add the lines of a `show` to what is `shown` already."""
    for entry in entries_of(block, SHOWABLE):
        shown = replace(shown, **_shown(entry, shown, place))
    return shown


def _shown(entry: Entry, shown: Focus, place: Place) -> dict[str, object]:
    match entry.word:
        case "service":
            return {"service": place.known(entry, place.names.services)}
        case "pane":
            return {"pane": place.known(entry, PANES)}
        case "diagram":
            return {"pane": entry.word}
        case "follow":  # Released lessons may have any words here, so only the check objects to them.
            return {"follows": True, "followed": entry.text}
        case "hide":
            return {"hidden": (*(shown.hidden or ()), *_details(entry, place))}
        case "modulo":
            return {"modulo": _node_counts(entry, place)}
        case "key" | "events" | "operations":
            return {entry.word: entry.text}
        case "node":
            step = parse_step(f"let shown_node = {entry.text}", place.where, entry.number, place.names)
            assert isinstance(step, Let), "A line that begins with let is one."
            return {"node": step.who}
        case "moment":
            with place.at(entry.number):
                return {"moment": read_duration(entry.text)}
        case "check":
            return {"checks": (*shown.checks, place.known(entry, place.names.checks))}
        case "value":
            return {"gauges": (*shown.gauges, Gauge(place.braces(entry)[0], place.term(entry)))}
        case _:
            raise place.wrong(entry.number, no_such("thing to show", entry.text.split()[0], SHOWABLE, SHOWABLE))


def _details(entry: Entry, place: Place) -> list[Detail]:
    words = entry.text.replace(",", " ").split()
    if words == [NOTHING]:
        return []
    valid = f'hide takes "{NOTHING}" alone, or some of {", ".join(DETAILS)}'
    if not words:
        raise place.wrong(entry.number, valid)
    for word in words:
        if word not in DETAILS:
            raise place.wrong(entry.number, f'"{brief(word)}" cannot be hidden; {valid}')
    return [each for each in DETAILS if each in words]


def _node_counts(entry: Entry, place: Place) -> tuple[int, ...]:
    if not re.fullmatch(r"[2-6](\s+[2-6])?", entry.text):
        raise place.wrong(entry.number, 'modulo takes one or two numbers of nodes from 2 to 6, as in "modulo 3 4"')
    return tuple(map(int, entry.text.split()))
