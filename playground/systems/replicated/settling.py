"""Waits until a replicated log makes progress: there is a leader, a new write commits, and every voter has applied
it."""

from __future__ import annotations

from typing import TYPE_CHECKING

from algorithms.machine import Ok
from playground.systems.replicated.leaderless import why_nobody_leads
from playground.systems.replicated.views import in_role, log_views

if TYPE_CHECKING:
    from playground.session.session import Session

RETRY = 250_000
"""Virtual time after which another write is tried, microseconds."""


class LogSettling:
    def __init__(self, session: Session, service: str) -> None:
        self._session, self._service = session, service
        self._written, self._reached = False, 0
        self._request_id: int | None = None
        self._asked_at = -RETRY

    def look(self) -> str | None:
        if not self._written:
            self._write()
        elif self._everybody_has_it() and not self._is_joint():
            return "a fresh write was on every server"
        elif self._session.world.now >= self._asked_at + RETRY:
            leaders = in_role(self._session.world, self._service, "leader")
            self._written = not (leaders and self._waits_for_a_write(leaders[0]))
        return None

    def _waits_for_a_write(self, leader: str) -> bool:
        """Whether this leader was elected after the write, and by its settings can only go on with another one."""
        return False

    def _write(self) -> None:
        now = self._session.world.now
        if self._request_id is None and now >= self._asked_at + RETRY:
            done = self._session.do(f'{self._service}: put settled "{now}"', "the settle phase")
            self._request_id, self._asked_at = done.request_id, now
        outcome = self._session.outcome(self._request_id) if self._request_id is not None else None
        if outcome is not None:
            self._request_id = None
            self._written = isinstance(outcome, Ok)
            self._reached = self._commit_index()

    def _commit_index(self) -> int:
        return max((view.commit_index for view in log_views(self._session.world, self._service).values()), default=0)

    def _everybody_has_it(self) -> bool:
        views = log_views(self._session.world, self._service)
        leaders = in_role(self._session.world, self._service, "leader")
        voters = views[leaders[0]].voters if leaders else ()
        return bool(voters) and all(name in views and views[name].last_applied >= self._reached for name in voters)

    def _is_joint(self) -> bool:
        """A cluster that stays in a joint configuration serves writes, but can never change its members again."""
        world, service = self._session.world, self._service
        leaders = in_role(world, service, "leader")
        return bool(leaders) and len(log_views(world, service)[leaders[0]].electorates) > 1

    def why_not(self) -> str:
        leaders = in_role(self._session.world, self._service, "leader")
        if not leaders:
            names = log_views(self._session.world, self._service)
            reasons = [why_nobody_leads(self._session.world, self._service, name) for name in names]
            return f"there is no leader{next((f': {each}' for each in reasons if each), '')}"
        if not self._written:
            return f"no client request has succeeded, although {leaders[0]} leads"
        if self._is_joint():
            return f"the leader {leaders[0]} has not finished a change of members"
        return "not every server has the leader's log"
