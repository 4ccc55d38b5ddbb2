"""Says where the real time of a run goes, for code whose runs do not end in time."""

from __future__ import annotations

import re
from collections import Counter
from contextlib import suppress
from time import monotonic

from algorithms.machine import Received, TimerFired, counted
from algorithms.units import SECOND
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks.evidence import Remark
from playground.io.deadline import TimeIsUp, deadline
from playground.io.escaping import brief
from playground.runs.chaos.program_lives import Lives
from playground.runs.playing.run import Run
from playground.runs.scenarios.scenario import Scenario
from playground.search.sweeps.progress import span
from playground.session.plugin.catalogue import PROGRAM
from playground.systems.program.activity import Activity
from playground.systems.program.machine import SLEEP, START, Durable
from playground.systems.program.packets import Data, Datagram
from playground.systems.program.payloads import in_words
from playground.systems.program.process import traced

SHORTEST_LOOK, LONGEST_LOOK = 1.0, 20.0
"""Real seconds. A run is watched for a tenth of the test's time, within these bounds."""
MESSAGE, TIMER, STARTING, OTHER = "message", "timer", "starting", "other"


class SlowDryRun(TimeIsUp):
    """The time has run out in a dry run of this scenario."""

    def __init__(self, scenario: Scenario) -> None:
        self.scenario = scenario


class Profile:
    """Charges the real time before each turn to the event of that turn."""

    def __init__(self, world: World) -> None:
        self._lives, self._since = Lives[Activity](world, PROGRAM), monotonic()
        self._seconds: dict[str, float] = {}
        self._events: dict[str, Counter[str]] = {}
        """By kind: how often each message has arrived, or else how often each node has had such a turn."""

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            return
        if seen.service == PROGRAM:
            self._lives.observe(seen)
        (kind, name), now = _event_of(seen), monotonic()
        self._seconds[kind] = self._seconds.get(kind, 0) + now - self._since
        self._events.setdefault(kind, Counter())[name] += 1
        self._since = now

    def cause(self) -> tuple[str, str]:
        """What has taken most of the time, and what to do about it."""
        if spins := sum((life.spins for _, life in self._lives.all), Counter[str]()):
            return f"a loop that spins without waiting{spins.most_common(1)[0][0]}", "add time.sleep(0.01) to it"
        kind = max(self._seconds, key=self._seconds.__getitem__, default=OTHER)
        events = self._events.get(kind, Counter())
        if kind == MESSAGE:
            name, times = events.most_common(1)[0]
            what = f'{counted(events.total(), "message")}, {times / events.total():.0%} of them like "{name}"'
            return what, "if that is too many, look for messages that answer each other"
        if kind == TIMER:
            waits = (wait for _, life in self._lives.all for wait in life.timeouts if wait.is_own)
            wait = min(waits, key=lambda wait: wait.duration, default=None)
            shortest = f", the shortest after {wait.duration / 1e3:g} ms{wait.place}" if wait else ""
            return f"{counted(events.total(), 'timer')} that fired{shortest}", "look for a loop that polls or computes"
        if kind == STARTING:
            return f"{counted(events.total(), 'start')} of a program", "look at what they import and load"
        return "", ""


def _event_of(turn: Turn) -> tuple[str, str]:
    """Its kind and its name. Messages that differ only in their numbers have one name."""
    event = turn.event
    if type(event) is TimerFired:
        is_own = turn.service != PROGRAM or event.name == SLEEP
        return TIMER if is_own else STARTING if event.name == START else OTHER, turn.node
    if type(event) is not Received:
        return OTHER, turn.node
    if isinstance(event.message, Data | Datagram):
        return MESSAGE, re.sub(r"\d+", "N", brief(in_words(event.message.data, {}), 60))
    if turn.service == PROGRAM:
        return STARTING if event.message == Durable(0, 0) else OTHER, turn.node
    return MESSAGE, brief(getattr(event.message, "type_name", type(event.message).__name__), 60)


def where_the_time_goes(scenario: Scenario, seed: int | None, time_of_test: float) -> tuple[Remark, ...]:
    """Watch the beginning of a run once more. The result is empty if that shows nothing."""
    began, profile = monotonic(), None
    seconds = min(max(time_of_test / 10, SHORTEST_LOOK), LONGEST_LOOK)
    with suppress(TimeIsUp), traced(), Run.guarded(scenario, seed) as running:
        world = running.session.world
        profile = Profile(world)
        world.add_observer(profile.observe)
        with deadline(monotonic() + seconds):
            running.play()
    cause, advice = profile.cause() if profile else ("", "")
    if not cause:
        return ()
    speed = f"a run takes {span(monotonic() - began)} for its first {span(world.now / SECOND)} of simulated time"
    return (Remark("slowness", f"{speed}, mostly for {cause}", advice),)
