"""The invariants on which a node's progress rests: whatever waits has a timer, and no member is left out of the probes.

A run notices a node that is stuck only if no later restart or new epoch frees it, and no other repair hides it.
"""

from collections.abc import Container, Iterator
from itertools import filterfalse

from algorithms.lives import Life
from algorithms.machine import Record
from algorithms.ring import commit_log
from algorithms.ring.machine import NUMBERS
from algorithms.ring.membership import SUSPECTED
from algorithms.ring.settings import RingSettings
from algorithms.ring.state import State


class NeededTimers:
    """The timers that one life of a node needs. Tell it of each timer that has `stopped`.

    A timer that was found running stays so until it fires or is cancelled. An overloaded node has one for each of
    hundreds of operations, so those and the periodic ones are named only when they are new or have stopped.
    """

    def __init__(self, settings: RingSettings) -> None:
        optional = {
            "anti_entropy": settings.anti_entropy,
            "flush": settings.hint_files,
            commit_log.TIMER: settings.syncs_periodically,
        }
        enabled = [timer for timer, is_on in optional.items() if is_on]
        self._periodic = ("probe", "hints", "strays", "tombstones", *enabled)
        self._checked_periodic: set[str] = set()
        self._checked_operations: set[int] = set()

    def stopped(self, timer: str) -> None:
        """Note that a timer has fired or was cancelled."""
        if timer.startswith("op "):
            self._checked_operations.discard(int(timer.removeprefix("op ")))
        else:
            self._checked_periodic.discard(timer)

    def unchecked(self, state: State, indirect: Container[int]) -> Iterator[str]:
        """Yield the timers that must be running now, except those that are known to be.

        `indirect` are the probes that the node has passed on to helpers.
        """
        for timer in filterfalse(self._checked_periodic.__contains__, self._periodic):
            self._checked_periodic.add(timer)
            yield timer
        for number in filterfalse(self._checked_operations.__contains__, state.operations):
            self._checked_operations.add(number)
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
