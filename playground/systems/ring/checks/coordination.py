"""The invariants of a coordinator: whom it asks, and on which answers its own answer rests."""

from __future__ import annotations

from algorithms.ring.messages import RingResponse
from algorithms.ring.operation import Operation
from algorithms.ring.state import State
from algorithms.ring.versions import Versions
from playground.systems.ring.checks.dots import together, within


def wrong_owners(state: State) -> str | None:
    """What is wrong with the requests in progress after a new table, in words that follow the node's name."""
    for each in state.operations.values():
        owners, coming = state.preference_list(each.key, each.n), state.coming_list(each.key, each.n)
        if each.owners != owners or (each.next_owners != coming and _needs_next_owners(state, each)):
            return f"goes on with the former owners of {each.key} in epoch {state.ring.epoch}"
        if each.responses:
            return f"counts answers about {each.key} from before epoch {state.ring.epoch}"
    return None


def wrong_answer(state: State, operation: Operation, response: RingResponse) -> str | None:
    """What is wrong with a report of success, in words that follow the node's name."""
    key, responses = operation.key, operation.responses
    if state.ring.coming and _needs_next_owners(state, operation):
        coming, heard = state.coming_list(key, operation.n), {*responses, *map(operation.stand_ins.get, responses)}
        if len(heard.intersection(coming)) < min(operation.wanted, len(coming)):
            return f"{'acknowledges' if operation.is_write else 'reads'} {key} without its next owners"
    found = response.versions
    if operation.is_write or all(each == found for each in responses.values()):
        return None
    if not _is_join(found, list(responses.values()), state.last_write_wins):
        return f"returns something else for {key} than the join of the replicas' answers"
    if state.settings.blocking_read_repair and not state.settings.sloppy_quorum:
        for owners in (operation.owners, operation.next_owners):
            if sum(responses.get(each) == found for each in owners) < min(operation.wanted, len(owners)):
                return f"returns {key} before R replicas have what it returns"
    return None


def _needs_next_owners(state: State, operation: Operation) -> bool:
    return operation.is_write or not state.settings.sloppy_quorum


def _is_join(found: Versions, answers: list[Versions], last_write_wins: bool) -> bool:
    siblings = together(answers, last_write_wins)
    is_right = [each.dot for each in siblings] == [each.dot for each in found.siblings]
    return is_right and all(within(each.clock, found.clock) for each in answers)
