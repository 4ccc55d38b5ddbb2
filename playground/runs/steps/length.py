"""How long steps will take, as far as their text says."""

from __future__ import annotations

from collections.abc import Iterable

from playground.session.language.steps import After, At, Every, ExpectFor, Now, RollingRestart, Step, Wait, WaitUntil


def length_of(steps: Iterable[Step]) -> int | None:
    """The time until the last step has ended (us); None if a step waits for the cluster.

    It leaves out the time that requests and shutdowns take.
    """
    now = 0
    undone_at = 0
    loops_end = 0
    for step in steps:
        now = max(now, step.at if isinstance(step, At) else undone_at)
        match step:
            case WaitUntil() | RollingRestart():
                return None
            case Wait(time) | ExpectFor(_, time) | After(time):
                now += time
            case Every():
                loops_end = max(loops_end, now + step.length)
        if isinstance(step, Now | At | After):
            end = now + sum(action.delay + action.lasts for action in step.actions)
            undone_at = max(undone_at, end)
            now = end - step.actions[-1].lasts  # A step with a time of its own does not wait for the last fault's end.
    return max(now, undone_at, loops_end)
