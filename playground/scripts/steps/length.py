"""When steps happen and how long they take, as far as their text says.

Times are microseconds. They omit the time that requests, shutdowns and waits for the cluster take.
"""

from collections.abc import Iterable
from typing import NamedTuple

from playground.model import After, At, Every, ExpectFor, Now, RollingRestart, Step, StepAction, Wait, WaitUntil


class Schedule(NamedTuple):
    """The earliest times at which a list of steps can happen."""

    actions: list[tuple[int, StepAction]]
    """The actions outside loops and triggers, each with its time."""
    length: int
    """The time until the last step has ended."""
    waits_for_cluster: bool
    """Whether a step can take longer than its text says."""


def schedule_of(steps: Iterable[Step]) -> Schedule:
    """Compute the schedule of the steps without running them."""
    actions = []
    waits_for_cluster = False
    now = 0
    undone_at = 0
    loops_end = 0
    for step in steps:
        now = max(now, step.at if isinstance(step, At) else undone_at)
        match step:
            case WaitUntil() | RollingRestart():
                waits_for_cluster = True
            case Wait(time) | ExpectFor(_, time) | After(time):
                now += time
            case Every():
                loops_end = max(loops_end, now + step.length)
        if isinstance(step, Now | At | After):
            for action in step.actions:
                actions.append((now + action.delay, action))
                now += action.delay + action.lasts
            undone_at = max(undone_at, now)
            now -= step.actions[-1].lasts  # A step with a time of its own does not wait for the last fault's end.
    return Schedule(actions, max(now, undone_at, loops_end), waits_for_cluster)


def length_of(steps: Iterable[Step]) -> int | None:
    """Return the time until the last step has ended; None if a step waits for the cluster."""
    schedule = schedule_of(steps)
    return None if schedule.waits_for_cluster else schedule.length
