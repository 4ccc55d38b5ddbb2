"""Converts the user's traced writes into the labelled columns of a log, and into their clients' remarks."""

from __future__ import annotations

from collections.abc import Callable

from algorithms.machine import Failed, Ok
from tui.frame.scene import Scene
from tui.frame.traced_write import TracedWrite
from tui.tiles.graph import clients_of
from tui.tiles.logs import Mark
from tui.tiles.member import Member

STAYS_IN_VIEW = 3_000_000
"""For so long after its end (us), a write's column stays in view although newer entries need the room."""


def marks_of(scene: Scene, index_of: Callable[[int], int] = int) -> list[Mark]:
    """Return a mark for each position of the user's writes, the most important first.

    `index_of` converts a position into an index of the drawn log.
    """
    marks = []
    for write in sorted(scene.writes, key=_write_rank):
        is_pinned = write.ended_at is None or scene.world.now - write.ended_at < STAYS_IN_VIEW
        # An entry that is about to be overwritten matters more than its retry, and a committed retry more than both.
        for position in sorted(write.terms, key=lambda position: _position_rank(write, position)):
            struck_on = tuple(write.overwritten.get(position, ()))
            marks.append(Mark(index_of(position), write.terms[position], write.label, struck_on, is_pinned))
    return marks


def _write_rank(write: TracedWrite) -> tuple[bool, bool, int]:
    """Put the writes that have not ended first, then those that were overwritten, and otherwise the latest."""
    return write.ended_at is not None, not write.was_overwritten, -write.changed_at


def _position_rank(write: TracedWrite, position: int) -> int:
    if position in write.committed:
        return 1
    return 0 if write.holders[position] or not write.committed else 2


def lecture_clients(scene: Scene) -> list[Member]:
    """Return the service's clients, each with what it has been told about its latest write."""
    members = {client.name: Member(client.name, "client") for client in clients_of(scene)}
    for write in scene.writes:
        members[write.client] = _writer(scene, write)
    return [members[name] for name in sorted(members)]


def _writer(scene: Scene, write: TracedWrite) -> Member:
    member = Member(write.client, "client")
    if isinstance(write.outcome, Ok):
        return member._replace(remark="told: ok", tone="good")
    if write.outcome is not None:
        return member._replace(remark="failed" if isinstance(write.outcome, Failed) else "gave up", tone="bad")
    if write.ended_at is not None or not scene.world.node(write.client).up:  # The client has lost the request.
        return member
    return member._replace(remark="no reply", tone="waiting")
