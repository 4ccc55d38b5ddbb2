"""Says where the real time of a run goes, for code whose runs do not end in time."""

import re
from collections import Counter
from collections.abc import Collection
from contextlib import suppress
from time import monotonic

from msgspec.structs import replace

from algorithms.machine import Received, TimerFired, counted
from algorithms.units import SECOND
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import Evidence, Remark
from playground.experiments.sweeps import span
from playground.io import OUT_OF_TIME, Mask, TimeIsUp, brief, with_deadline
from playground.model.catalogue import PROGRAM
from playground.nemesis import Lives
from playground.runner import Run
from playground.scripts.files import Scenario
from playground.usercode.hosts.program import SLEEP, START, Activity, Data, Datagram, Durable, in_words, traced
from playground.usercode.testing.programs.observations import SLOWEST
from playground.usercode.testing.programs.streaks import MESSAGE_FLOOD, Streaks

# Real seconds. A run is watched for a tenth of the test's time, within these bounds.
SHORTEST_LOOK = 1.0
LONGEST_LOOK = 20.0

# Each of the first `MOST_TURNS` turns earns `PER_TURN` real seconds, up to the sum `EXTRA_LOOK`. A busy computer then
# gets as far as a storm too.
PER_TURN = 0.005
MOST_TURNS = 12_000
EXTRA_LOOK = 10.0

MESSAGE = "message"
TIMER = "timer"
STARTING = "starting"
OTHER = "other"


class SlowDryRun(TimeIsUp):
    """The time has run out in a dry run of this scenario."""

    def __init__(self, scenario: Scenario) -> None:
        self.scenario = scenario


class Profile:
    """Charges the real time before each turn to the event of that turn. Raises TimeIsUp when it has seen enough."""

    def __init__(self, world: World, seconds: float, ends: Collection[str]) -> None:
        self._world = world
        self._allowed = seconds
        self.streaks = Streaks(ends)
        self._lives = Lives[Activity](world, PROGRAM)
        self._mask = Mask()
        self._since = monotonic()
        self._seconds: dict[str, float] = {}
        self._events: dict[str, Counter[str]] = {}
        """By kind: how often each message has arrived, or else how often each node has had such a turn."""

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            return
        if seen.service == PROGRAM:
            self._lives.observe(seen)
            self.streaks.take(seen)
        (kind, name) = _event_of(seen, self._mask)
        now = monotonic()
        self._seconds[kind] = self._seconds.get(kind, 0) + now - self._since
        self._events.setdefault(kind, Counter())[name] += 1
        self._since = now
        spent = sum(self._seconds.values()) - self._seconds.get(STARTING, 0)
        turns = self._world.turns
        earned = PER_TURN * turns if turns < MOST_TURNS else 0
        if self.streaks.is_certain or spent > self._allowed + earned:
            raise TimeIsUp

    def cause(self) -> tuple[str, str]:
        """What has taken most of the time, and what to do about it."""
        if spins := sum((life.spins for _, life in self._lives.all), Counter[str]()):
            return f"a busy loop{spins.most_common(1)[0][0]}", "add time.sleep(0.01) to it"
        kind = max(self._seconds, key=self._seconds.__getitem__, default=OTHER)
        events = self._events.get(kind, Counter())
        if kind == MESSAGE:
            name, times = events.most_common(1)[0]
            what = f'{counted(events.total(), "message")}, {times / events.total():.0%} of them like "{name}"'
            return what, "check whether there are too many messages or each takes too long to handle"
        if kind == TIMER:
            waits = (wait for _, life in self._lives.all for wait in life.timeouts if wait.is_own)
            wait = min(waits, key=lambda wait: wait.duration, default=None)
            shortest = f", the shortest after {wait.duration / 1e3:g} ms{wait.place}" if wait else ""
            return f"{counted(events.total(), 'timer')} that fired{shortest}", "look for a loop that polls or computes"
        if kind == STARTING:
            return (
                f"{counted(events.total(), 'start')} of a program",
                "check what the programs import and load at startup",
            )
        return "", ""


def _event_of(turn: Turn, mask: Mask) -> tuple[str, str]:
    """Its kind and its name. Messages that differ only in their numbers have one name."""
    event = turn.event
    if type(event) is TimerFired:
        is_own = turn.service != PROGRAM or event.name == SLEEP
        return TIMER if is_own else STARTING if event.name == START else OTHER, turn.node
    if type(event) is not Received:
        return OTHER, turn.node
    if isinstance(event.message, Data | Datagram):
        return MESSAGE, re.sub(r"\d+", "N", brief(in_words(event.message.data, {}, mask), 60))
    if turn.service == PROGRAM:
        return STARTING if event.message == Durable(0, 0) else OTHER, turn.node
    return MESSAGE, brief(getattr(event.message, "type_name", type(event.message).__name__), 60)


def profile_slow_run(scenario: Scenario, seed: int | None, time_of_test: float) -> tuple[Remark, ...]:
    """Watch the beginning of a run once more. The result is empty if that shows nothing.

    Without a seed it is a dry run, which goes on past the scenario's steps.
    """
    began = monotonic()
    profile = None
    seconds = min(max(time_of_test / 10, SHORTEST_LOOK), LONGEST_LOOK)
    has_programs = any(service.name == PROGRAM for service in scenario.spec.services)
    with suppress(TimeIsUp), traced(), Run.guarded(scenario, seed) as running:
        world = running.session.world
        stated = (getattr(service.settings, "ends", ()) for service in scenario.spec.services)
        profile = Profile(world, seconds, [node for ends in stated for node in ends])
        world.add_observer(profile.observe)
        extra_seconds = EXTRA_LOOK if has_programs else 0
        with with_deadline(monotonic() + seconds + extra_seconds):
            running.play()
            if has_programs and seed is None:
                running.play_to(SLOWEST)
            elif has_programs:
                running.finish()
    if profile and (flood := profile.streaks.remark()):
        return (flood,)
    cause, advice = profile.cause() if profile else ("", "")
    if not cause:
        return ()
    speed = f"a run took {span(monotonic() - began)} to simulate its first {span(world.now / SECOND)}"
    return (Remark("slowness", f"{speed}, mostly because of {cause}", advice),)


def blaming_a_flood(evidence: Evidence) -> Evidence:
    """If a storm of messages is why the time has run out, it takes the place of the advice to give more."""
    floods = [remark for remark in (*evidence.doubts, *evidence.remarks) if remark.kind == MESSAGE_FLOOD]
    if not floods or all(doubt.kind != OUT_OF_TIME for doubt in evidence.doubts):
        return evidence
    doubts = (doubt for doubt in evidence.doubts if doubt.kind not in (OUT_OF_TIME, MESSAGE_FLOOD))
    remarks = (remark for remark in evidence.remarks if remark.kind != MESSAGE_FLOOD)
    return replace(evidence, doubts=(floods[0], *doubts), remarks=tuple(remarks))
