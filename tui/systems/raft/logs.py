"""Raft's logs for its picture, from the servers' memory, and from the disks of those that are down."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cache
from typing import NamedTuple

from algorithms.raft import messages
from algorithms.raft.log import members
from algorithms.raft.state import State
from nodes.node import Node
from tui.frame.scene import Scene
from tui.systems.log_picture import payload_words, unsynced
from tui.tiles.logs import Column, Entry, Log, Logs, Terms

TERMS = Terms("logs", "term", "committed", "uncommitted")


class Stored(NamedTuple):
    """The entries after the index `base`. If there are none, `base_term` is the term in which the log ends."""

    base: int
    base_term: int
    entries: Sequence[object]

    @property
    def last(self) -> int:
        return self.base + len(self.entries)

    def at(self, index: int) -> messages.Entry | None:
        """The entry with this index, if the log has it undamaged."""
        found = self.entries[index - self.base - 1] if self.base < index <= self.last else None
        return found if isinstance(found, messages.Entry) else None

    def rank(self) -> tuple[int, int]:
        """The more up to date of two logs has the higher rank (section 5.4.1)."""
        entry = self.at(self.last)
        return self.base_term if entry is None else entry.term, self.last


def logs_of(scene: Scene, states: Mapping[str, State]) -> Logs:
    """An entry is committed if it agrees with the log of a server that knows its index to be committed.

    While all of those are down, the most up to date log stands in for them. That one has all committed entries,
    unless a rule of Raft is switched off.
    """
    service = scene.spec.name
    stored = {
        name: _in_memory(states[name]) if name in states else _on_disk(scene.world.node(name), service)
        for name in scene.moment.servers
        if name not in states or states[name].log.last_index or name in members(states[name].configuration)
    }
    leader, committed = scene.timeline.leader, scene.timeline.committed
    newest = leader if leader in stored else max(stored, key=lambda name: stored[name].rank(), default="")
    surest = max((name for name in states if name in stored), key=lambda name: states[name].commit_index, default="")
    authors = {each.term: each.node for each in scene.timeline.leaderships if each.node}

    def copy_of(name: str, own: Stored) -> Log:
        known = states[name].commit_index if name in states else 0
        writing = min((each.index for each in unsynced(scene.world.node(name), service)), default=own.last + 1)

        def entry(index: int) -> Entry | None:
            if (found := own.at(index)) is None:
                return None
            witness = surest if surest and index <= states[surest].commit_index else newest
            agrees = (stored[witness].at(index) or found).term == found.term
            is_final = index <= known or (index <= committed and agrees)
            return Entry(found.term, authors.get(found.term, ""), is_final, found.payload)

        return Log(cache(entry), own.last, own.base, known, lambda index: index < writing or name not in states)

    return Logs({name: copy_of(name, own) for name, own in stored.items()}, TERMS, payload_words)


def _in_memory(state: State) -> Stored:
    return Stored(state.log.base_index, state.log.base_term, state.log.entries)


def _on_disk(node: Node, service: str) -> Stored:
    """As the server's next life will read it."""
    saved = node.disk.saved(service)
    snapshot = next((cell.value for cell in saved.cells if isinstance(cell.value, messages.Snapshot)), None)
    journal = next((each for each in saved.journals if each.name == "log" and each.records), None)
    if journal is not None:
        return Stored(journal.first - 1, 0, journal.records)
    return Stored(snapshot.last_included_index, snapshot.last_included_term, ()) if snapshot else Stored(0, 0, ())


def columns_of(scene: Scene, states: Mapping[str, State]) -> list[Column]:
    """Each server's commit index, and what the leader believes about it."""
    commits = Column("commit", {name: str(state.commit_index) for name, state in states.items()})
    leading = next((states[each.node].leading for each in scene.state.leaders if each.node in states), None)
    peers = leading.peers if leading is not None else ()
    matches = Column("match", {name: str(each.match_index) for name, each in peers})
    return [commits, matches, Column("next", {name: str(each.next_index) for name, each in peers})]
