"""Decides whether the administrative commands of a script's steps, such as `members` or `reassign`, have taken effect.

A response is not enough to tell. A success may mean only that data starts to move, and a command that has timed out may
have been executed. A change has not happened if it was rejected, timed out without a visible effect, was rolled back,
or stays blocked by a fault after the last step. The settle phase heals all faults, so what it unblocks does not count.
A move that is merely unfinished at the last step does not fail its step.
"""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from algorithms.hindsight import Declined
from algorithms.machine import Failed
from algorithms.units import MS, SECOND
from playground.cluster import Session, reason_of
from playground.config import longest_reaction
from playground.health import ChangeStage, ChangeStatus
from playground.language import write_command
from playground.model import Ask, Command, request_of
from playground.model.catalogue import FOR_LINKS
from playground.scripts.steps.request_outcomes import StepRequest

LONGEST_RESPONSE = 120 * SECOND
"""How long a command that is pending at the last step may take. This is twice the timeout of Kafka's admin client."""
SHORTEST_REACTION = 5 * SECOND
"""How long a blocked move gets at least to continue by itself. It covers every failover with the short timeouts."""
POLL_INTERVAL = 100 * MS


class Setback(NamedTuple):
    """Why a change has not happened, and the true time `at` which that was established (us)."""

    reason: str
    at: int
    had_begun: bool
    """Whether its data had started to move, so that the response to its request does not show the setback."""


def is_administrative(command: Command) -> bool:
    """Return whether the command is an operator's request to change the cluster."""
    row = request_of(type(command.request)) if isinstance(command, Ask) else None
    return row is not None and row.is_administrative


class RequestedChanges:
    """The changes that a script's steps have requested, by the id of each step's own request.

    A later change can undo or repeat an earlier one, so call `update` before each of them.
    """

    def __init__(self) -> None:
        self._parts: dict[int, Sequence[int]] = {}
        """The requests of each change. `add node`, for example, sends one to each service."""
        self._open: list[int] = []
        self._closed: dict[int, Setback | None] = {}

    def __contains__(self, request_id: int) -> bool:
        return request_id in self._parts

    @property
    def request_ids(self) -> list[int]:
        """The requests of all changes."""
        return [part for parts in self._parts.values() for part in parts]

    def add(self, request_ids: Sequence[int]) -> None:
        """Follow the requests that one command has sent, starting with its own."""
        self._parts[request_ids[0]] = request_ids
        self._open += request_ids

    def update(self, session: Session) -> None:
        """Close the requests that have taken effect or have failed. A blocked move may yet continue."""
        for request_id in list(self._open):
            setback = _setback(session, request_id)
            stage = _stage(session, request_id)
            if setback is not None and stage is not ChangeStage.BLOCKED:
                self._close(request_id, setback)
            elif stage is ChangeStage.DONE:
                self._close(request_id, None)

    def end(self, session: Session) -> None:
        """Close the requests that fail unless the faults end. Call this at the last step."""
        self.update(session)
        stalled = [request_id for request_id in self._open if _is_pending_or_blocked(session, request_id)]
        future = _continued(session, stalled) if stalled and _can_fork(session) else session
        for request_id in stalled:
            setback = _setback(future, request_id)
            if _has_response(session, request_id):
                if setback is not None:
                    self._close(request_id, setback._replace(at=session.world.now))
            elif future is not session and (setback is not None or not _has_response(future, request_id)):
                reason = "it was pending at the last step, and would not succeed if the run continued"
                if setback is not None:
                    reason += f"; {setback.reason}"
                self._close(request_id, Setback(reason, session.world.now, had_begun=False))

    def setback(self, session: Session, request_id: int) -> Setback | None:
        """Return why a followed change has not happened so far; None if it has, or may still."""
        for part in self._parts[request_id]:
            if part in self._closed:  # Its effect may have been visible before its response, which can be a rejection.
                setback = self._closed[part] or _rejection(session, part)
            else:
                setback = _setback(session, part)
            if setback is None:
                continue
            if part == request_id:
                return setback
            return setback._replace(reason=f"{write_command(session.answers.requests[part])}: {setback.reason}")
        return None

    def _close(self, request_id: int, setback: Setback | None) -> None:
        self._open.remove(request_id)
        self._closed[request_id] = setback


def _setback(session: Session, request_id: int) -> Setback | None:
    """Return why one request has not taken effect, judging by its response and the present state of its service."""
    if rejection := _rejection(session, request_id):
        return rejection
    outcome = session.answers.outcome(request_id)
    if outcome is None:
        return None

    status = _status(session, request_id)
    if status is not None and status.stage in (ChangeStage.MOVING, ChangeStage.DONE):
        return None
    if status is not None and status.stage is not ChangeStage.ABSENT:
        return Setback(status.reason, session.world.now, had_begun=True)
    if error := reason_of(outcome):
        finding = "it is not known to have taken effect" if status is None else "it did not take effect"
        return Setback(f"{finding}: {error}", _answered_at(session, request_id), had_begun=False)
    return None


def _rejection(session: Session, request_id: int) -> Setback | None:
    session.answers.copy_outcomes_from(session.world)
    outcome = session.answers.outcome(request_id)
    if not isinstance(outcome, Failed | Declined):
        return None
    return Setback(f"refused: {outcome.reason}", _answered_at(session, request_id), had_begun=False)


def _answered_at(session: Session, request_id: int) -> int:
    return session.world.answered_at.get(request_id, session.world.now)


def _status(session: Session, request_id: int) -> ChangeStatus | None:
    if request_id < 0:  # No service takes part in it; see `Answers.done_at_once`.
        return ChangeStatus(ChangeStage.DONE)
    ask = session.answers.requests[request_id]
    assert ask.service is not None, "A resolved request names its service."
    return session.state(ask.service).change_status(ask.request)


def _stage(session: Session, request_id: int) -> ChangeStage | None:
    status = _status(session, request_id)
    return None if status is None else status.stage


def _can_fork(session: Session) -> bool:
    """Return whether the cluster has only built-in machines. Programs and real clients cannot be copied."""
    return not session.spec.gateways and all(service.kind in FOR_LINKS for service in session.spec.services)


def _has_response(session: Session, request_id: int) -> bool:
    session.answers.copy_outcomes_from(session.world)
    return session.answers.outcome(request_id) is not None


def _is_pending_or_blocked(session: Session, request_id: int) -> bool:
    return not _has_response(session, request_id) or _stage(session, request_id) is ChangeStage.BLOCKED


def _continued(session: Session, request_ids: Sequence[int]) -> Session:
    """Return a copy of the session that has continued under the same faults until the fate of these requests is known.

    A move may be blocked only until the cluster has reacted to a fault, as when its partition gets a new leader.
    """
    future = session.fork()

    def run_while(is_waiting: Callable[[int], bool], duration: int) -> None:
        deadline = future.world.now + duration
        while future.world.now < deadline and any(map(is_waiting, request_ids)):
            future.run_until(future.world.now + POLL_INTERVAL)

    run_while(lambda request_id: not _has_response(future, request_id), LONGEST_RESPONSE)
    reaction_time = max(SHORTEST_REACTION, longest_reaction(session.spec))
    run_while(lambda request_id: _stage(future, request_id) is ChangeStage.BLOCKED, reaction_time)
    return future


def change_complaint(request: StepRequest, setback: Setback | None) -> str:
    """Return what is wrong with a followed request; empty if it has ended as its step requires."""
    if request.refused:
        return "" if setback else "it was not rejected"
    if setback is None or (request.is_expected and not setback.had_begun):
        return ""
    return setback.reason
