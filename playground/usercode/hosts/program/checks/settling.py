"""The settle phase of programs: it lasts until each promise is kept or overdue, and progress has lasted."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from playground.usercode.hosts.program.checks.checker import Debt, PromiseChecker, checker_of

if TYPE_CHECKING:
    from playground.system_api import Running, Settling


class PromiseSettling:
    """Waits for the promises after all faults have ended, and then for `rest`."""

    def __init__(self, session: Running, service: str, rest: Settling) -> None:
        self._world = session.world
        self._rest = rest
        checker = checker_of(session.world, service)
        self._reasons = self._waiting(checker) if checker else iter(())
        self._reason = ""

    def _waiting(self, checker: PromiseChecker) -> Iterator[str]:
        """Yields at each look what is still missing."""
        world = self._world
        healed_at = world.now
        while debt := next((debt for debt in checker.unfinished() if not checker.is_overdue(debt)), None):
            yield debt.sentence
        while late := next(checker.late_records(healed_at), ""):
            yield late
        since = world.now  # What is promised later is not waited for: it may never stop.
        yield from _until_paid(checker, since, since)
        if lasting := checker.lasting:
            watched_until = world.now + lasting
            while world.now < watched_until and checker.lasting:
                yield "they had not yet made sustained progress"
            yield from _until_paid(checker, since, min(world.now, watched_until))

    def look(self) -> str | None:
        self._reason = next(self._reasons, "")
        return None if self._reason else self._rest.look()

    def why_not(self) -> str:
        return f"the programs were still working: {self._reason}" if self._reason else self._rest.why_not()


def _until_paid(checker: PromiseChecker, owed_at: int, signs_since: int) -> Iterator[str]:
    debt: Debt | None
    while debt := next(checker.awaited(owed_at, signs_since), None):
        yield debt.sentence
