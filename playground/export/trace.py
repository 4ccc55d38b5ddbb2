"""What a page needs of a run beyond its result: a graph of turns, the event log, and the roles over time.

Nobody has observed the run, so it is played again. A graph takes about a kilobyte for each turn, and doubles the time.
So a long run is played without one, and gets a graph only for the stretch around the moment that the page is about.
"""

from collections import deque
from collections.abc import Callable
from contextlib import suppress
from pickle import PicklingError

from algorithms.machine import Note
from nodes.observation import Observation, Observer, Turn, Watch
from playground.cluster import Recording, Session, play_again
from playground.cluster.event_log import RunLog
from playground.debugger.saved_runs import OriginRecorder
from playground.debugger.time_travel import Keyframe
from playground.debugger.why import Graph, Roles
from playground.runner import Run

STRETCH = 20_000
"""A long run's graph has one to two times this many turns before its moment, and this many after it."""
STRIDE = 20_000
"""How often a long run's turns are counted (us)."""
MOST_LINES = 20_000
"""Of a long run's event log: the last before the end of its graph."""

Observers = tuple[Observer | Watch, ...]


class RunTrace:
    """The graph and the event log of a run, whose session `begin` starts with the observers that it is given."""

    def __init__(self, recording: Recording, begin: Callable[[Observers], Session]) -> None:
        self.log = RunLog(recording.spec.services)
        self.graph = Graph(recording, begin=lambda watch: begin((watch, self.log)))
        self.log.commands = self.graph.session.interventions
        self.log.world = self.graph.session.world
        self.roles = self.graph.roles

    @classmethod
    def again(cls, running: Run, observers: Observers = ()) -> RunTrace:
        """The graph and the log of a run that nobody has observed, which is played again for these `observers` too."""
        begin = _booting(running)
        found = cls(running.recording, lambda own: begin((*own, *observers)))
        found.graph.complete()
        return found


class Excerpt:
    """Like a `RunTrace`, but the graph and the log cover only the time around the instant `moment`.

    The roles are those of `service`, for the whole run. The log stays empty unless it `is_logged`.
    """

    def __init__(self, running: Run, observers: Observers, service: str, moment: int, is_logged: bool) -> None:
        recording = running.recording
        self._recording = recording
        self._service = service
        self.roles = Roles(recording.spec)
        self._is_disturbed = False
        self.log = RunLog(recording.spec.services)
        self.log.lines = deque(maxlen=MOST_LINES)

        logging = (self.log,) if is_logged else ()
        self._session = session = _booting(running)((*observers, *logging))
        self.log.commands = session.interventions
        self.log.world = session.world
        session.world.add_observer(Watch(self._observe, service, after_faults=self._look_at_all))
        self._look_at_all()

        turns_per_us = running.session.world.turns / (recording.until + recording.spec.head_start)
        start = self._play_to(moment, round(STRETCH / turns_per_us))
        last_turn = session.world.turns + STRETCH
        while session.world.now < recording.until and session.world.turns < last_turn:
            self._stride(recording.until)
        self.graph = Graph(recording.up_to(session.world.now), start)
        self.graph.session.kept = session.kept
        self.graph.complete()
        session.world.remove_observer(self.log)
        play_again(session, recording)

    def _play_to(self, moment: int, usual_stretch: int) -> Keyframe | None:
        """Returns a keyframe at least a `STRETCH` before the moment; None if the graph must begin at the boot.

        Keyframes are costly, so they begin only when the moment is near, by the `usual_stretch` of this run (us).
        """
        world = self._session.world
        keyframes: deque[Keyframe | None] = deque([None], maxlen=2)
        kept_at_turn = 0
        while world.now < moment:
            if world.turns >= kept_at_turn + STRETCH and world.now >= moment - 3 * usual_stretch:
                kept_at_turn = world.turns
                with suppress(PicklingError, TypeError, AttributeError):  # A plug-in's machine may allow no copy.
                    keyframes.append(Keyframe(self._session))
            self._stride(moment)
        if len(keyframes) == 2 and keyframes[0] is None and kept_at_turn > 2 * STRETCH:
            return keyframes[1]  # The run was quiet before the moment, and the boot is too long ago.
        return keyframes[0]

    def _stride(self, limit: int) -> None:
        play_again(self._session, self._recording, min(limit, self._session.world.now + STRIDE))

    def _observe(self, seen: Observation) -> None:
        """A machine changes its role with a note. A fault or a crash is reported before it has its effect."""
        if type(seen) is not Turn:
            self._is_disturbed = True
        elif self._is_disturbed:
            self._look_at_all()
        elif any(type(effect) is Note for effect in seen.effects):
            self.roles.look(self._session.world, seen.node, self._service)

    def _look_at_all(self) -> None:
        self._is_disturbed = False
        self.roles.look_at_all(self._session.world, [self._service])


def traced(running: Run, recorder: OriginRecorder, service: str, moment: int, is_logged: bool) -> RunTrace | Excerpt:
    """Play the run once more, also for the `recorder`. The other arguments matter if it is long, as in `Excerpt`."""
    if running.session.world.turns <= 3 * STRETCH:
        return RunTrace.again(running, recorder.observers)
    return Excerpt(running, recorder.observers, service, moment, is_logged)


def _booting(running: Run) -> Callable[[Observers], Session]:
    recording = running.recording

    def boot(observers: Observers) -> Session:
        session = Session(recording.spec, recording.seed, observers, running.given, stops_at_boot=True)
        session.kept = running.session.kept  # A stored file may have been changed or deleted since.
        return session

    return boot
