"""The invariants on which a node's progress rests: whatever waits has a timer, and no member is left out of the probes.

A run notices a node that is stuck only if no later restart or new epoch frees it, and no other repair hides it.
"""

from collections.abc import Container, Iterator

from algorithms.lives import Life
from algorithms.machine import Record
from algorithms.ring import commit_log
from algorithms.ring.machine import NUMBERS
from algorithms.ring.membership import SUSPECTED
from algorithms.ring.state import State


def needed_timers(state: State, indirect: Container[int]) -> Iterator[str]:
    """A timer for everything that the node waits for. `indirect` are the probes that it has passed on to helpers."""
    yield from ("probe", "hints", "strays", "tombstones")
    settings = state.settings
    optional = {
        "anti_entropy": settings.anti_entropy,
        "flush": settings.hint_files,
        commit_log.TIMER: settings.syncs_periodically,
    }
    yield from (timer for timer, is_on in optional.items() if is_on)
    for number in state.operations:
        yield f"op {number}"
    for number, exchange in state.exchanges.items():
        yield f"exchange {number}" if exchange.waiting else f"paced {number}"
    for number in state.membership.probes:
        yield f"probe-failed {number}" if number in indirect else f"probe-silent {number}"
    for name, member in state.membership.standing.items():
        if member.status == SUSPECTED:
            yield f"suspicion {name}"
    if state.moving is not None:
        yield "moving"
    if state.unheard:
        yield "unheard"
    if state.transition.plan is not None and not state.transition.plan.is_confirmed:
        yield "operator"
    if state.proposal is not None or state.transition.pending:
        yield "proposal"
    elif state.transition.settling:
        yield "settle"


def stuck_transfer(state: State) -> str | None:
    """An owner from which the node believes that it is fetching a range, although no exchange is open."""
    peers = {exchange.peer for exchange in state.exchanges.values()}
    return next((owner for owner in state.moving.under_way if owner not in peers), None) if state.moving else None


def unprobed(state: State) -> str | None:
    """A member that is missing from the round of probes that has just begun."""
    planned = {state.name, *state.membership.order, *state.membership.probes.values()}
    return next((name for name in state.everyone if name not in planned), None)


def reuses_numbers(before: State, after: State, life: Record | None) -> bool:
    """Whether a new life could take a late answer to the last one for its own. `life` is what it found on its disk."""
    used = _numbers(before)
    is_saved = isinstance(life, Life) and life.number >= max(used) // NUMBERS
    return is_saved and any(now <= last for now, last in zip(_numbers(after), used, strict=True))


def _numbers(state: State) -> tuple[int, ...]:
    others = state.handover.step, state.membership.sequence, state.tombstones.round
    return state.operation_count, state.exchange_count, *others
