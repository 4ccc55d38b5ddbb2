"""The moment at which a scenario is first shown: when there is something to see, and before its plot begins.

It is found by playing the beginning in a session of its own. The run that is shown then plays the same steps up to that
moment, so it is the same run as one that is watched from time 0.
"""

from collections.abc import Mapping
from typing import NamedTuple

from algorithms.machine import Failed, Unknown
from playground.cluster import Intervention, Session
from playground.config import hosting, is_hosted, programs_of
from playground.language import parse
from playground.meters import LiveRecorder
from playground.model import Ask, verb_of
from playground.narration.live.monitor import Monitor
from playground.scripts.conditions import named
from playground.scripts.files import Scenario
from playground.scripts.steps import Script

LOOK = 5_000
"""All times are microseconds. This one is between two looks at the cluster."""
LONGEST_START = 6_000_000
"""A cluster that has answered nobody by then is shown as it was at `WARM`."""
WARM = 1_000_000
"""A cluster that has begun to answer runs on for this long, unless a step acts earlier, so that it holds some data."""
MOST_TURNS = 5_000
"""A busy cluster has enough data sooner, and the user waits for each turn twice."""

OF_MEMBERS = ("add node", "remove node", "members", "shut down", "weight")
"""Requests that belong to the plot, as faults do. Other requests before the first fault only set the stage."""
OF_DATA = ("put", "append", "produce", "create", "lock", "join", "elect PATH", "barrier enter", "enqueue")
"""Requests that leave something in the picture."""
LONG = ("propose", "file put")
"""Requests whose way is the plot. If the first one is such, the scenario opens on it."""
ON_ITS_WAY = 4
"""Such a request is shown after one part in this many of its time."""


class Opening(NamedTuple):
    """`nodes` are those that the names of `let` have, or get in the next instant if nobody interferes."""

    at: int = 0
    nodes: Mapping[str, tuple[str, ...]] = {}


def opening_of(scenario: Scenario, seed: int | str) -> Opening:
    """Time 0 for a scenario with programs, which must not be started twice."""
    spec = scenario.spec
    if programs_of(spec) or (is_hosted(spec) and hosting().is_real_time(spec)):
        return Opening()
    try:
        rehearsal = _Rehearsal(scenario, seed)
        at = rehearsal.moment()
    except Exception:  # The run on the screen fails in the same way, and is then saved and reported.
        return Opening()
    return Opening(at, named(dict(rehearsal.script.names)) if rehearsal.session.world.now <= at + 1 else {})


class _Rehearsal:
    def __init__(self, scenario: Scenario, seed: int | str) -> None:
        self.session = session = Session(scenario.spec, seed)
        self._monitor = Monitor(LiveRecorder.unchecked(session))
        self.script = Script(session, scenario.lines, scenario.where, scenario.fault_schedule(seed))
        self._first_message = 0

    def moment(self) -> int:
        session = self.session
        script = self.script
        serving_since: int | None = None
        while session.world.now < (LONGEST_START if serving_since is None else serving_since + WARM):
            seen = len(session.interventions)
            was_playing = script.next_at() is not None
            self._go_on()
            now = session.world.now
            acts = session.interventions[seen:]
            if serving_since is None and self._is_serving():
                serving_since = now
            if long := next((command for command in acts if _verb(command) in LONG and serving_since is None), None):
                return self._during(long)
            if now and acts and (serving_since is not None or any(map(_is_plot, acts))):
                is_about_the_start = serving_since is None and any(map(_is_plot, self._at_zero))
                return min(now - 1, self._first_message or now) if is_about_the_start else now - 1
            if was_playing and script.next_at() is None and now:  # It must not open on its end.
                return max(0, max((command.at for command in session.interventions), default=0) - 1) or now // 2
            if serving_since is not None and session.world.turns > MOST_TURNS:
                break
        return session.world.now if serving_since is not None else WARM

    @property
    def _at_zero(self) -> list[Intervention]:
        return [command for command in self.session.interventions if not command.at]

    def _go_on(self) -> None:
        world = self.session.world
        due = self.script.next_at()
        self.session.run_until(min(world.now + LOOK, due) if due is not None else world.now + LOOK)
        self.script.advance()
        if not self._first_message and any(world.in_flight()):
            self._first_message = world.now

    def _is_serving(self) -> bool:
        """A service that nobody has asked for anything does not count, if another one has been asked."""
        spec = self.session.spec
        answers = self.session.answers
        services = self._monitor.services
        answers.copy_outcomes_from(self.session.world)
        busy = {name: services[name].requests.succeeded > 0 for name in services if spec.work(name) is not None}
        for number, ask in answers.requests.items():
            is_done = not isinstance(answers.outcome(number), Failed | Unknown | None)
            name = ask.service or ""
            has_data = is_done and verb_of(ask.request) in (*OF_DATA, *LONG)
            busy[name] = busy.get(name) or has_data or services[name].requests.succeeded > 0
        return bool(busy) and all(busy.values())

    def _during(self, request: Intervention) -> int:
        """A moment at which the request is on its way, and before the next step."""
        session = self.session
        seen = len(session.interventions)
        end = request.at + WARM
        while session.world.now < end and not self._is_serving() and self.script.next_at() is not None:
            self._go_on()
            if len(session.interventions) > seen:
                break
        return request.at + (session.world.now - request.at) // ON_ITS_WAY


def _verb(command: Intervention) -> str:
    """That of a request; empty for a fault."""
    ask = parse(command.text) if command.is_request else None
    return verb_of(ask.request) if isinstance(ask, Ask) else ""


def _is_plot(command: Intervention) -> bool:
    return _verb(command) in ("", *OF_MEMBERS)
