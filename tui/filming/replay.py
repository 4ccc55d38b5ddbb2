"""A run that a camera moves on. The painters see a live run, but no host runs it and no real clock paces it."""

from __future__ import annotations

from collections.abc import Iterable

from nodes.observation import Observer, Watch
from playground.cluster import Session
from playground.debugger.time_travel import Keyframe
from playground.model import Spec
from tui.capture.log import ScreenLog
from tui.live.keyframe_saver import restore
from tui.live.live import LiveRun
from tui.live.pace import AUTOMATIC
from tui.live.pacer import Tempo
from tui.live.pump import Pump


class _NoHost(Pump):
    """Never starts Trio, so a page can be made in a thread that has a host already."""

    def __init__(self) -> None:
        self.outcome = None

    def run(self, seconds: float = 0.0) -> bool:
        return True

    def close(self) -> None:
        pass


class Replay(LiveRun):
    """A run that the painters take for a live one, and that is moved on frame by frame.

    The same frames give the same pictures on every computer. A live run's strides depend on how fast that is.
    """

    def __init__(
        self,
        spec: Spec,
        seed: int | str,
        observers: Iterable[Observer | Watch] = (),
        start: Keyframe | None = None,
        is_archived: bool = False,
    ) -> None:
        """With `start`, it goes on from that keyframe of a live run, and has no other `observers`.

        A replay `is_archived` if the dashboard may continue from its keyframes.
        """
        if start is None:
            log = ScreenLog.of(spec, is_archived)
            super().__init__(Session(spec, seed, (*observers, log)), log, AUTOMATIC)
            return
        session, log, monitor = restore(start)
        super().__init__(session, log, AUTOMATIC, monitor=monitor)

    def _new_pump(self) -> Pump:
        return _NoHost()

    def stop_checking(self, but: str = "") -> None:
        """Save the work of the watchers, `but` for that of a service whose lost writes and stale reads are shown."""
        for name, service in self.recorder.services.items():
            if name != but:
                self.session.world.remove_observer(service.watcher.observe)

    def tempo(self, seconds: float) -> Tempo:
        """What the automatic pace chooses for a frame of this length."""
        awaits_timeout = self.requests.awaits_timeout()
        return self.pacing.pacer.decide(seconds, self.watched, awaits_step=False, awaits_timeout=awaits_timeout)

    @property
    def stride(self) -> int:
        """After so much virtual time (us), ask `is_overtaken`."""
        return self.pacing.pacer.stride

    def is_overtaken(self) -> bool:
        """Whether something has happened that the frame must not run past."""
        return self.pacing.pacer.is_overtaken(self.watched)

    def play(self, seconds: float) -> None:
        """Run for one frame at the automatic pace."""
        goal = self.now + round(seconds * self.tempo(seconds).speed * 1e6)
        while self.now < goal:
            self.session.run_until(min(goal, self.now + self.stride))
            if self.is_overtaken():
                break
