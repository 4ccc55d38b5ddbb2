"""Decides whether the membership changes of a script's steps have happened, in the cluster `production`.

The response to such a request means only that its data starts to move. The change has not happened if it was rejected,
never began, was rolled back, or is blocked by a fault at the last step. A move that is merely unfinished by then does
not fail its step, because the settle phase waits for it.
"""

from typing import NamedTuple

from algorithms.hindsight import Declined
from algorithms.machine import Failed
from playground.cluster import Session, reason_of, state_of
from playground.health import ChangeStage, ChangeStatus
from playground.model import Ask, names_in, nodes_of, verb_of
from playground.scripts.steps.request_outcomes import StepRequest


class Setback(NamedTuple):
    """Why a membership change has not happened, and the true time `at` which that was established (us)."""

    reason: str
    at: int
    had_begun: bool
    """Whether its data had started to move, so that the response to its request does not show the setback."""


class MemberChanges:
    """The membership changes that a script's steps have requested, by request id.

    A later change can undo an earlier one, so call `update` before each of them, and `supersede` after it.
    """

    def __init__(self) -> None:
        self._open: dict[int, Ask] = {}
        self._closed: dict[int, Setback | None] = {}

    def __contains__(self, request_id: int) -> bool:
        return request_id in self._open or request_id in self._closed

    def add(self, session: Session, request_id: int) -> None:
        """Follow a step's request, if it is a membership change that must happen."""
        ask = session.answers.requests.get(request_id)
        if not session.spec.production or ask is None or ask.service is None:
            return
        if verb_of(ask.request) in state_of(session.system(ask.service)).moving_verbs:
            self._open[request_id] = ask

    def update(self, session: Session, is_last_step: bool = False) -> None:
        """Close the changes that are complete or were rolled back, and at the last step those that are blocked."""
        session.answers.copy_outcomes_from(session.world)
        for request_id in list(self._open):
            status = self._status(session, request_id)
            if status is None or session.answers.outcome(request_id) is None:
                continue
            is_stuck = status.stage is ChangeStage.BLOCKED and is_last_step
            if status.stage in (ChangeStage.DONE, ChangeStage.ROLLED_BACK) or is_stuck:
                self._close(request_id, self.setback(session, request_id))

    def supersede(self, session: Session, later_id: int) -> None:
        """Close the earlier changes of the node that a request has just named. It repeats, forces or cancels them."""
        later_nodes = names_in(nodes_of(session.answers.requests[later_id].request))
        for request_id, ask in list(self._open.items()):
            if names_in(nodes_of(ask.request)) == later_nodes:
                setback = self.setback(session, request_id)
                is_cancelled = setback is not None and setback.had_begun
                self._close(request_id, None if is_cancelled else setback)

    def setback(self, session: Session, request_id: int) -> Setback | None:
        """Return why a followed change has not happened so far; None if it has, or may still."""
        if request_id in self._closed:
            return self._closed[request_id]

        world = session.world
        session.answers.copy_outcomes_from(world)
        outcome = session.answers.outcome(request_id)
        status = self._status(session, request_id) or ChangeStatus(ChangeStage.ABSENT)
        if outcome is None or status.stage in (ChangeStage.MOVING, ChangeStage.DONE):
            return None

        answered_at = world.answered_at.get(request_id, world.now)
        if isinstance(outcome, Failed | Declined):
            return Setback(f"refused: {outcome.reason}", answered_at, had_begun=False)
        if status.stage is not ChangeStage.ABSENT:
            return Setback(status.reason, world.now, had_begun=True)
        if error := reason_of(outcome):
            return Setback(f"it did not take effect: {error}", answered_at, had_begun=False)
        return None

    def _status(self, session: Session, request_id: int) -> ChangeStatus | None:
        ask = self._open[request_id]
        assert ask.service is not None, "A resolved request names its service."
        return session.state(ask.service).change_status(ask.request)

    def _close(self, request_id: int, setback: Setback | None) -> None:
        del self._open[request_id]
        self._closed[request_id] = setback


def change_complaint(request: StepRequest, setback: Setback | None) -> str:
    """Return what is wrong with a followed request; empty if it has ended as its step requires."""
    if request.refused:
        return "" if setback else "it was not rejected"
    if setback is None or (request.is_expected and not setback.had_begun):
        return ""
    return setback.reason
