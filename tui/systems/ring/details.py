"""Ring servers and their clients in the inspector."""

from __future__ import annotations

from collections.abc import Iterator

from algorithms.machine import Record, counted
from algorithms.ring.view import Asking, RingClientView, RingView
from tui.drawing.words import size_words
from tui.systems.display import NOTHING, Inspection, NeighbourFace
from tui.systems.ring.words import command_words

MAX_REQUESTS = 8

Facts = tuple[tuple[str, str], ...]


def inspect(view: Record) -> Inspection:
    """The facts about a server or a client."""
    match view:
        case RingView():
            return Inspection(ring_facts(view), neighbours=ring_neighbours(view))
        case RingClientView():
            return Inspection(ring_client_facts(view))
        case _:
            return NOTHING


def ring_facts(view: RingView) -> Facts:
    """What a server holds and does."""
    return tuple(_ring_facts(view))


def _ring_facts(view: RingView) -> Iterator[tuple[str, str]]:
    yield "keys", f"{view.keys:,}, {size_words(view.bytes)}"
    yield "epoch", f"{view.ring.epoch}"
    if view.moving is not None:
        moved = view.moving
        what = f"{counted(moved.keys, 'key')}, {size_words(moved.bytes)}"
        yield "takes", f"{moved.units_done}/{moved.units} ranges, {what}"
    if view.hints:
        yield "hints for", "  ".join(f"{each.target} {each.count}" for each in view.hints)
    if view.strays:
        yield "hands on", counted(view.strays, "key")
    yield "requests", f"{view.requests_per_second}/s"
    yield "coordinates", f"{view.coordinating} (so far {view.coordinated:,})"
    yield "served", f"{counted(view.reads, 'read')}, {counted(view.writes, 'write')}"
    yield "read repairs", f"{view.read_repairs:,}"
    yield "compared", f"{counted(view.exchanges, 'time')}, {counted(view.repaired, 'key')} mended"
    if view.bytes_taken:
        yield "took over", size_words(view.bytes_taken)
    if view.hottest:
        yield "hottest", "  ".join(f"{each.key} {each.requests:,}" for each in view.hottest)


def ring_client_facts(view: RingClientView) -> Facts:
    """How a client's requests ended, and which are open."""
    counts = (("done", str(view.done)), ("refused", str(view.failed)), ("unknown", str(view.unknown)))
    return (*counts, *(_request(each) for each in view.outstanding[:MAX_REQUESTS]))


def _request(asked: Asking) -> tuple[str, str]:
    again = f", try {asked.tries}" if asked.tries > 1 else ""
    return "asks", f"{command_words(asked.command)} of {asked.server}{again}"


def ring_neighbours(view: RingView) -> tuple[NeighbourFace, ...]:
    """What the server believes about the others (SWIM 4.2)."""
    return tuple(NeighbourFace(each.name, each.status) for each in view.neighbours)
