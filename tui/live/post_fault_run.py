"""One of the two runs that answer a question "what if". Times are microseconds."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

from playground.cluster import Session, crash_handler, play_again
from playground.debugger.time_travel import Branch
from playground.live_report import Interim
from playground.meters import LiveRecorder
from playground.record import RunRecord

LOOK = 100_000
"""How often a run is asked whether it has started."""
LONGEST_START = 15_000_000


class PostFaultRun:
    """A run that goes on after its fault, for as long as the caller wants to see more. `play_to` moves its session.

    It attaches the `recorder`, for these `services` only.
    """

    def __init__(self, recorder: LiveRecorder, play_to: Callable[[int], None], services: Sequence[str]) -> None:
        self._recorder = recorder
        self._session = recorder.session
        self._move = play_to
        self._services = services
        recorder.attach(*services, checks_invariants=False)
        self._start = self._now
        self._begin(self._now)

    @classmethod
    def from_start(cls, session: Session, play_to: Callable[[int], None], services: Sequence[str]) -> PostFaultRun:
        """For a session at time 0."""
        return cls(LiveRecorder(session, is_bounded=False), play_to, services)

    @classmethod
    def of_branch(cls, branch: Branch, seed: int | str, before: int, services: Sequence[str]) -> PostFaultRun:
        """For a branch that the screen has shown. It goes on from the last keyframe `before` this instant."""
        recording = branch.recording(seed)
        keyframe = branch.keyframes.before(before - 1, branch.interventions)
        if keyframe is None:
            session = Session(recording.spec, seed)
            return cls.from_start(session, partial(play_again, session, recording), services)
        session, (_, monitor) = keyframe.restore()
        return cls(monitor.recorder, partial(play_again, session, recording), services)

    @property
    def _now(self) -> int:
        return self._session.world.now

    def progress(self, end: int) -> tuple[int, int]:
        """How much time it has played, and how much it plays in all if it goes to this instant."""
        return self._now - self._start, end - self._start

    def pass_fault(self, at: int) -> None:
        """Play through the instant of the fault, and count from there."""
        if at:
            self._play_to(at - 1)
        self._begin(at)
        self._play_to(at)

    def pass_start(self, at: int) -> None:
        """For a run without a fault: count from this instant on, or from when its clients are first served."""
        self._play_to(at)
        while not self._has_started() and self._now < LONGEST_START:
            self._play_to(self._now + LOOK)
        self._begin(self._now)

    def record_after(self, time: int) -> RunRecord:
        """Play on until so long after the fault, and return the record of that time."""
        self._play_to(self.since + time)
        return self._interim.record()

    @property
    def since(self) -> int:
        """The instant of the fault."""
        return self._interim.since

    def _begin(self, since: int) -> None:
        self._interim = Interim(self._recorder, self._services, since)

    def _has_started(self) -> bool:
        loaded = (name for name in self._services if self._session.spec.work(name))
        return all(self._recorder.services[name].meter.rate(self._now) for name in loaded)

    def _play_to(self, at: int) -> None:
        with crash_handler(self._session.spec, self._session.seed) as handler:
            handler.recording = self._session.recording
            self._move(at)
