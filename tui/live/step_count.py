"""Counts the steps of a replay ahead of the screen, on a copy of the run, so that the header can say "3 of 7"."""

from __future__ import annotations

from contextlib import closing

from playground.cluster import Session, play_again
from playground.io import Job
from playground.meters import LiveRecorder
from playground.narration import Monitor
from playground.narration.follow import Walk, replay
from tui.live.live import LiveRun

FARTHEST = 200_000_000
"""No walk lasts so long after the last command (us)."""


def count_steps(run: LiveRun, number: int | None, service: str, began: int) -> Job[int]:
    """Starts to count the steps of the walk with these arguments. The result is 0 if their number cannot be known."""
    branch = run.branches.current
    recording = branch.recording(run.session.seed)
    keyframe = run.branches.keyframes.before(began - 1, recording.interventions)
    kept = run.session.kept
    # What a scenario has yet to do is not among the recorded commands.
    next_command = branch.script.next_at() if branch.script is not None else None

    def count() -> int:
        if keyframe is None:
            session = Session(recording.spec, recording.seed)
            session.kept = kept
            monitor = Monitor(LiveRecorder(session))
        else:
            session, (_, monitor) = keyframe.restore()
            monitor.attach()
        play_again(session, recording, max(0, began - 1))
        with closing(Walk(session, number, service, began, monitor)) as walk:
            replay(session, recording, [walk], next_command or recording.until + FARTHEST)
            return len(walk.steps) if walk.has_ended else 0

    def count_or_give_up() -> int:
        try:
            return count()
        except Exception:  # The replay on the screen meets the same failure in its time, and reports it with the run.
            return 0

    return Job(count_or_give_up)
