"""Measures and checks a program's cluster only when the program asks for figures or a report.

Checkers and meters take twice as long as the simulation, and keep every request. So the program gets a bare session.
Its first question replays the session's commands in a checked run, and each later one lets that run catch up.
"""

from __future__ import annotations

from array import array
from itertools import islice

from msgspec.structs import replace

from nodes.observation import Observer
from nodes.world import World
from playground.io.errors import BadInput
from playground.runs.checking.checked_session import CheckedSession
from playground.runs.playing.run import Run
from playground.runs.scenarios.scenario import Scenario
from playground.session.language import parse, write
from playground.session.planted_bugs.mutation import planted_now
from playground.session.plugin.catalogue import SIDE_BY_SIDE
from playground.session.session import Session, play_again
from playground.session.spec import Spec


def can_measure_later(spec: Spec) -> bool:
    """Return whether a replay is safe. Users' code may have side effects, and a planted bug may be gone by then."""
    is_ours = all(service.kind in SIDE_BY_SIDE for service in spec.services)
    return is_ours and not spec.gateways and not planted_now()


class OnDemandRun:
    """A bare `session`, and the checked run that repeats it on demand."""

    def __init__(self, scenario: Scenario, seed: int | str | None, observers: tuple[Observer, ...]) -> None:
        self._scenario = scenario
        seed = scenario.seed if seed is None else seed
        self.session = Session(scenario.under(seed).spec, seed, observers)
        self._run: Run | None = None
        self._looks = array("q")
        """The times at which checkers would have inspected the world. What they count and find depends on those."""
        self._repeated_looks = 0
        CheckedSession.provide(self.session, self)

    def look(self) -> None:
        """Stand in for `CheckedSession.look`."""
        self._looks.append(self.session.world.now)

    def measured(self) -> Run:
        """Return the run so far. It may lack the digest and the protocol invariants, which no figure needs."""
        if self._run is None:
            self._run = Run(replace(self._scenario, is_lean=True), self.session.seed)
        self._catch_up(self._run)
        return self._run

    def reported(self, ends: bool) -> Run:
        """Return the run so far with every check. If it `ends`, it first heals all faults, in the session too."""
        if self._run is None or self._run.scenario.is_lean:
            self._run = Run(self._scenario, self.session.seed)
            self._repeated_looks = 0
        self._catch_up(self._run)
        if ends and not self._run.has_ended:
            play_again(self.session, self._run.play().recording)
        return self._run

    def _catch_up(self, run: Run) -> None:
        """Repeat what the session has done since the last question. Raises BadInput if that leads elsewhere."""
        world = self.session.world
        run.session.kept = self.session.kept
        commands = self.session.interventions[len(run.session.interventions) :]
        # A program makes thousands of requests, and to parse them again would take a quarter of the time.
        latest_requests = islice(reversed(self.session.answers.requests.values()), len(commands))
        parsed = {write(request): request for request in latest_requests}
        for command in commands:
            self._play_before(run, command.at)
            run.session.run_until(command.at)
            run.session.do(parsed.get(command.text) or parse(command.text))
            run.session.interventions[-1] = command  # Reports tell how it was typed, and how long it was to last.
        self._play_before(run, world.now)
        _play_last_instant(run.session.world, world)

        if _state(run.session.world) != _state(world):
            problem = "the cluster was changed through its world or its machines, so it cannot be measured afterwards"
            raise BadInput(f"{problem}; use open_cluster(measure=True)")

    def _play_before(self, run: Run, instant: int) -> None:
        """Play all that comes before this instant, with the checkers' inspections."""
        while self._repeated_looks < len(self._looks) and self._looks[self._repeated_looks] < instant:
            run.session.run_until(self._looks[self._repeated_looks])
            run.look()
            self._repeated_looks += 1
        run.session.run_until(instant - 1)


def _play_last_instant(copy: World, world: World) -> None:
    """Play as much of the present instant as the world has. A task can wake between two turns of one instant."""
    if world.next_at() != world.now:
        copy.run_until(world.now)
    while copy.turns < world.turns and copy.next_at() == world.now:
        copy.step()
    copy.now = world.now


def _state(world: World) -> tuple[int, list[bool]]:
    """Return a cheap fingerprint of a world's history."""
    return world.turns, [node.up for node in world.nodes.values()]
