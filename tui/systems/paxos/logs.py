"""The slots of Multi-Paxos for its picture, from the servers' memory, and from the disks of those that are down."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from functools import cache
from typing import NamedTuple

from algorithms.paxos.messages import Proposal, Snapshot
from algorithms.paxos.state import State
from nodes.node import Node
from tui.frame.scene import Scene
from tui.systems.log_picture import payload_words, unsynced
from tui.tiles.logs import Column, Entry, Log, Logs, Terms

TERMS = Terms("slots", "ballot", "chosen", "not chosen")


class Stored(NamedTuple):
    """What an acceptor has accepted in the slots after `base`."""

    base: int
    last: int
    accepted: Mapping[int, Proposal]


def logs_of(scene: Scene, states: Mapping[str, State]) -> Logs:
    """Once a value is chosen, every later ballot proposes it (P2b). So the highest ballot in a chosen slot has it."""
    service = scene.spec.name
    stored = {
        name: _in_memory(states[name]) if name in states else _on_disk(scene.world.node(name), service)
        for name in scene.moment.servers
    }
    committed = scene.timeline.committed
    decided = {slot for state in states.values() if state.leading is not None for slot in state.leading.decided}

    writing = {name: _being_written(scene.world.node(name), service) if name in states else set() for name in stored}
    surest = max(states.values(), key=lambda each: each.commit_index, default=None)

    def has_quorum(slot: int, accepted: Mapping[str, Proposal]) -> bool:
        """A value is chosen once a quorum has it on disk in one ballot, even if nobody knows that yet."""
        if surest is None:
            return False
        acceptors = surest.configuration_for(slot).acceptors
        ballots = Counter(
            each.ballot for name, each in accepted.items() if name in acceptors and slot not in writing[name]
        )
        return max(ballots.values(), default=0) >= surest.quorums_for(slot).phase_2

    def is_chosen(proposal: Proposal) -> bool:
        slot = proposal.slot
        accepted = {name: each.accepted[slot] for name, each in stored.items() if slot in each.accepted}
        if slot > committed and slot not in decided and not has_quorum(slot, accepted):
            return False
        return max(accepted.values(), key=lambda each: each.ballot).value == proposal.value

    def copy_of(name: str, own: Stored) -> Log:
        known = states[name].commit_index if name in states else 0

        def entry(slot: int) -> Entry | None:
            if (found := own.accepted.get(slot)) is None:
                return None
            return Entry(found.ballot.round, found.ballot.proposer, slot <= known or is_chosen(found), found.value)

        return Log(cache(entry), own.last, own.base, known, lambda slot: slot not in writing[name])

    return Logs({name: copy_of(name, own) for name, own in stored.items()}, TERMS, payload_words)


def _being_written(node: Node, service: str) -> set[int]:
    return {each.slot for write in unsynced(node, service) for each in write.records if isinstance(each, Proposal)}


def _in_memory(state: State) -> Stored:
    return Stored(state.acceptor.base_slot, state.acceptor.last_slot, state.acceptor.accepted)


def _on_disk(node: Node, service: str) -> Stored:
    saved = node.disk.saved(service)
    base = next((cell.value.last_included_slot for cell in saved.cells if isinstance(cell.value, Snapshot)), 0)
    accepted = {each.slot: each for journal in saved.journals for each in journal.records if isinstance(each, Proposal)}
    return Stored(base, max((base, *accepted)), accepted)


def columns_of(states: Mapping[str, State]) -> list[Column]:
    """How far each server knows the slots to be chosen, and the ballot that it has promised."""
    chosen = Column("chosen", {name: str(state.commit_index) for name, state in states.items()})
    return [chosen, Column("promised", {name: str(state.acceptor.promised) for name, state in states.items()})]
