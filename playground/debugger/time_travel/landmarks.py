"""The instants that one can jump between: turns, messages, events, faults, outcomes, violations and bookmarks."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING

from playground.debugger.time_travel.branches import Branch, Branches
from playground.debugger.time_travel.keyframes import Keyframe

if TYPE_CHECKING:
    from playground.debugger.why import Point

POINTS: dict[str, Callable[[Point], object]] = {
    "turn": lambda point: point.turn,
    "message": lambda point: point.received,
    "event": lambda point: point.notes or not point.turn,
    "fault": lambda point: not point.turn,
}
UNITS = (*POINTS, "outcome", "violation", "mark")

NEAR = 1_000_000
"""How far beyond a branch's end the search goes, and how far back it looks at first (us)."""


def landmark(
    branches: Branches, seed: int | str, now: int, unit: str, forward: bool, service: str, shown: Sequence[str] = ()
) -> int | None:
    """The instant of the nearest of these `UNITS` in the current branch; None if there is none.

    Of turns, only those of `service` count. Of outcomes, those of it and of the `shown` services that have been seen.
    """
    branch = branches.current
    if unit == "outcome":
        return _nearest(branch.seen.instants_of_outcomes((service, *shown)), now, forward)
    from playground.debugger.violations import checked  # The screen imports `UNITS` as it starts.
    from playground.debugger.why import Graph

    run = branch.recording(seed)
    if unit == "mark":
        found = [at for own, at in branches.bookmarks.values() if own is branch]
    elif unit == "violation":
        findings = (violation for check in checked(run).result().checks for violation in check.violations)
        found = [finding.at for finding in findings if finding.at is not None]
    else:
        next_step = branch.script.next_at() if branch.script is not None else None
        end = now if not forward else max(run.until, now) + NEAR if next_step is None else next_step
        found = []
        for start in _ever_earlier(branch, now):
            points = Graph(run.up_to(end), start).play()
            instants = (point.at for point in points if point.service in ("", service) and POINTS[unit](point))
            if forward:
                return next((at for at in instants if at > now), next_step)
            if (found := [at for at in instants if at < now]) or start is None:
                break
            end = start.at
    return _nearest(found, now, forward)


def _nearest(found: Sequence[int], now: int, forward: bool) -> int | None:
    if forward:
        return min((at for at in found if at > now), default=None)
    return max((at for at in found if at < now), default=None)


def _ever_earlier(branch: Branch, now: int) -> Iterator[Keyframe | None]:
    """Where a search starts, each time at least twice as far before `now`. The last is None, for time 0."""
    distance = NEAR
    while (start := branch.keyframes.before(now - distance, branch.interventions)) is not None:
        yield start
        distance = 2 * (now - start.at)
    yield None
