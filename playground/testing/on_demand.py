"""Measures and checks a program's cluster only when the program asks for figures or a report.

Checkers and meters take twice as long as the simulation, and keep every request. So the program gets a bare session.
Its first question replays the session's commands in a checked run, and each later one lets that run catch up.
"""

from __future__ import annotations

from array import array
from itertools import islice
from typing import NamedTuple

from msgspec.structs import replace

from nodes.faults import StopService
from nodes.observation import NO_SERVICE, Injected, Observation, Observer, Watch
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


class _DirectFault(NamedTuple):
    """A fault that the program has given to the world itself, after so many commands and turns."""

    injected: Injected
    commands: int
    turns: int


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
        self._direct_faults: list[_DirectFault] = []
        self._repeated_faults = 0
        self.session.world.add_observer(Watch(self._note_fault, NO_SERVICE, after_faults=self._forget_commanded))
        CheckedSession.provide(self.session, self)

    def _note_fault(self, seen: Observation) -> None:
        """Keep a fault unless a replay causes it too. A service also stops by itself, as on a full disk."""
        world = self.session.world
        if type(seen) is Injected and not (world.firing or world.is_exiting or type(seen.fault) is StopService):
            self._direct_faults.append(_DirectFault(seen, len(self.session.interventions), world.turns))

    def _forget_commanded(self) -> None:
        """The faults since the latest command began were its own."""
        while self._direct_faults and self._direct_faults[-1].commands == len(self.session.interventions):
            self._direct_faults.pop()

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
            self._repeated_faults = 0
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
            self._repeat_direct_faults(run)
            self._play_before(run, command.at)
            run.session.run_until(command.at)
            run.session.do(parsed.get(command.text) or parse(command.text))
            run.session.interventions[-1] = command  # Reports tell how it was typed, and how long it was to last.
        self._repeat_direct_faults(run)
        self._play_before(run, world.now)
        _play_last_instant(run.session.world, world)

        if _state(run.session.world) != _state(world):
            problem = "the cluster was changed through its world or its machines, so it cannot be measured afterwards"
            raise BadInput(f"{problem}; use open_cluster(measure=True)")

    def _repeat_direct_faults(self, run: Run) -> None:
        """Inject those that come before the run's next command."""
        for direct in self._direct_faults[self._repeated_faults :]:
            if direct.commands > len(run.session.interventions):
                return
            self._play_before(run, direct.injected.at)
            _play_turns(run.session.world, direct.injected.at, direct.turns)
            run.session.world.inject(direct.injected.fault)
            self._repeated_faults += 1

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
    _play_turns(copy, world.now, world.turns)


def _play_turns(copy: World, instant: int, turns: int) -> None:
    """Play the items of this instant until the world has had so many turns."""
    while copy.turns < turns and copy.next_at() == instant:
        copy.step()
    copy.now = instant


def _state(world: World) -> tuple[int, list[bool]]:
    """Return a cheap fingerprint of a world's history."""
    return world.turns, [node.up for node in world.nodes.values()]
