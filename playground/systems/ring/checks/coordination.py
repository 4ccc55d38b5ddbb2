"""The invariants of a coordinator: whom it asks, and on which answers its own answer rests."""

from typing import Any

from algorithms.ring.messages import Fetched, RingResponse, Store
from algorithms.ring.operation import Operation
from algorithms.ring.state import State
from algorithms.ring.versions import Versions
from nodes.observation import Turn
from playground.systems.ring.checks.dots import together, within
from playground.systems.ring.checks.part import Part

OPEN = 10_000
"""The number of operations of one coordinator that are remembered. Older ones have ended long ago."""


class BlockingReads(Part):
    """With blocking read repair, a replica counts only if it has reported or received what the read returns.

    This is taken from the replicas' own turns, because the coordinator may misread an acknowledgement.
    """

    def begin(self) -> None:
        self._held: dict[str, dict[int, list[tuple[str, Versions]]]] = {}
        """By coordinator and operation: the replicas, each with versions that it has reported or received."""

    def holds(self, turn: Turn, state: State, message: Store | Fetched) -> None:
        """A replica receives a `Store`, or answers a `Fetch`."""
        if state.settings.blocking_read_repair:
            event: Any = turn.event
            held = self._held.setdefault(event.source, {})
            held.setdefault(message.operation, []).append((turn.node, message.versions))
            if len(held) > OPEN:
                del held[next(iter(held))]

    def returns(self, state: State, operation: Operation, found: Versions) -> None:
        """A coordinator reports the success of a read."""
        if not state.settings.blocking_read_repair or self.amnesia.happened:
            return
        held = self._held.get(state.name, {}).pop(operation.number, [])
        for node, believed in operation.responses.items():
            if believed == found and (node, found) not in held:
                self.broken(
                    state.name, f"responds to a read of {operation.key} as if {node} had been repaired", "Dynamo 5"
                )


def wrong_owners(state: State) -> str | None:
    """What is wrong with the requests in progress after a new table, in words that follow the node's name."""
    for operation in state.operations.values():
        owners = state.preference_list(operation.key, operation.n)
        coming = state.coming_list(operation.key, operation.n)
        if operation.owners != owners or (operation.next_owners != coming and _needs_next_owners(state, operation)):
            return f"still sends a request for {operation.key} to the former owners in epoch {state.ring.epoch}"
        if operation.responses and not operation.answered:
            return f"counts replies about {operation.key} that it received before epoch {state.ring.epoch}"
    return None


def wrong_answer(state: State, operation: Operation, response: RingResponse) -> str | None:
    """What is wrong with a report of success, in words that follow the node's name."""
    key = operation.key
    responses = operation.responses
    if state.ring.coming and _needs_next_owners(state, operation):
        coming = state.coming_list(key, operation.n)
        heard = {*responses, *map(operation.stand_ins.get, responses)}
        if len(heard.intersection(coming)) < min(operation.wanted, len(coming)):
            kind = "write" if operation.is_write else "read"
            return f"responds to a {kind} of {key} without a quorum of its future owners"
    found = response.versions
    if operation.is_write or all(replica == found for replica in responses.values()):
        return None
    if not _is_join(found, list(responses.values()), state.last_write_wins):
        return f"responds to a read of {key} with something other than the merge of the replicas' replies"
    if state.settings.blocking_read_repair:
        for homes in (operation.owners, operation.next_owners):
            owners = [owner for owner in homes if owner in responses or not state.settings.sloppy_quorum]
            if sum(responses.get(owner) == found for owner in owners) < min(operation.wanted, len(owners)):
                return f"responds to a read of {key} before R replicas have the result"
    return None


def _needs_next_owners(state: State, operation: Operation) -> bool:
    return operation.is_write or not state.settings.sloppy_quorum


def _is_join(found: Versions, answers: list[Versions], last_write_wins: bool) -> bool:
    siblings = together(answers, last_write_wins)
    is_right = [version.dot for version in siblings] == [version.dot for version in found.siblings]
    return is_right and all(within(response.clock, found.clock) for response in answers)
