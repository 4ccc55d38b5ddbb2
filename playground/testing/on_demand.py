"""Implements `open_cluster(measure=False)`: measures and checks a run only when the program requests the results.

Checkers and meters take twice as long as the simulation, and keep every request. So the program gets a bare session.
Its first question replays the session's commands in a checked run, and each later one lets that run catch up.

A replay misses direct changes to the world or its machines. It is therefore used only if it has the same digest as the
original run, and ends in the same state.
"""

from array import array
from itertools import islice
from typing import NamedTuple

from msgspec.structs import replace

from nodes.agenda import Item, Wake
from nodes.faults import StopService
from nodes.observation import NO_SERVICE, Injected, Observation, Observer, Watch
from nodes.world import World
from playground.cluster import Digest, Session, play_again
from playground.io import BadInput
from playground.language import parse, write_command
from playground.meters import LOOK, DeferredRecorder
from playground.model import Spec
from playground.model.catalogue import SIDE_BY_SIDE
from playground.runner import Run
from playground.scripts.files import Scenario
from playground.system_api import planted_now
from playground.testing.same_state import are_equal, differing_node


def can_measure_later(spec: Spec) -> bool:
    """Return whether a replay is safe. Users' code may have side effects, and a planted bug may be gone by then."""
    is_ours = all(service.kind in SIDE_BY_SIDE for service in spec.services)
    return is_ours and not spec.gateways and not planted_now()


class _Position(NamedTuple):
    """A point within an instant. A task can wake between any two agenda items, and not every item causes a turn."""

    at: int
    turns: int
    due: list[Item]
    """The items of this instant that are still on the agenda."""


class _DirectFault(NamedTuple):
    """A fault that the program has given to the world itself, after so many commands."""

    injected: Injected
    commands: int
    position: _Position


class OnDemandRun(DeferredRecorder):
    """A bare `session`, and the checked run that repeats it on demand."""

    def __init__(self, scenario: Scenario, seed: int | str | None, observers: tuple[Observer, ...]) -> None:
        self._scenario = scenario
        seed = scenario.seed if seed is None else seed
        self._digest = Digest()
        self.session = Session(scenario.drawn_for_seed(seed).spec, seed, (self._digest.observe, *observers))
        self._lean_digest = Digest()
        """The digest of the lean replay, which computes none itself."""
        self._compared_at: int | None = None
        """When the states of the nodes last matched those of the replay."""
        self._run: Run | None = None
        self._looks = array("q")
        """The times at which checkers would have inspected the world. What they count and find depends on those."""
        self._repeated_looks = 0
        self._direct_faults: list[_DirectFault] = []
        self._repeated_faults = 0
        self.session.world.add_observer(Watch(self._note_fault, NO_SERVICE, after_faults=self._forget_commanded))
        self.session.recorder = self

    def _note_fault(self, seen: Observation) -> None:
        """Keep a fault unless a replay causes it too. A service also stops by itself, as on a full disk."""
        world = self.session.world
        if type(seen) is Injected and not (world.firing or world.is_exiting or type(seen.fault) is StopService):
            self._direct_faults.append(_DirectFault(seen, len(self.session.interventions), _position_of(world)))

    def _forget_commanded(self) -> None:
        """The faults since the latest command began were its own."""
        while self._direct_faults and self._direct_faults[-1].commands == len(self.session.interventions):
            self._direct_faults.pop()

    def look(self) -> None:
        """Stand in for `FullRecorder.look`."""
        self._looks.append(self.session.world.now)

    def measured(self, is_polling: bool = True) -> Run:
        """Return the run so far, possibly without the protocol invariants. Raises BadInput if the replay diverges.

        A condition may poll every millisecond, so with `is_polling` the nodes' states are compared once per `LOOK`.
        """
        if self._run is None:
            lean = replace(self._scenario, is_lean=True)
            self._run = Run(lean, self.session.seed, observers=(self._lean_digest.observe,))
        self._catch_up(self._run)
        is_due = self._compared_at is None or self.session.world.now >= self._compared_at + LOOK
        if is_due or not is_polling:
            self._require_same_state(self._run)
        return self._run

    def reported(self, ends: bool) -> Run:
        """Return the run so far with every check. If it `ends`, it first heals all faults, in the session too."""
        if self._run is None or self._run.scenario.is_lean:
            self._run = Run(self._scenario, self.session.seed)
            self._repeated_looks = 0
            self._repeated_faults = 0
        self._catch_up(self._run)
        self._require_same_state(self._run)
        if ends and not self._run.has_ended:
            play_again(self.session, self._run.play().recording)
            self._require_same_history(self._run)
        return self._run

    def _catch_up(self, run: Run) -> None:
        """Repeat what the session has done since the last question. Raises BadInput if that leads elsewhere."""
        world = self.session.world
        run.session.kept = self.session.kept
        commands = self.session.interventions[len(run.session.interventions) :]
        # A program makes thousands of requests, and to parse them again would take a quarter of the time.
        latest_requests = islice(reversed(self.session.answers.requests.values()), len(commands))
        parsed = {write_command(request): request for request in latest_requests}
        for command in commands:
            self._repeat_direct_faults(run)
            self._play_before(run, command.at)
            run.session.run_until(command.at)
            run.session.do(parsed.get(command.text) or parse(command.text))
            run.session.interventions[-1] = command  # Reports tell how it was typed, and how long it was to last.
        self._repeat_direct_faults(run)
        self._play_before(run, world.now)
        _play_to(run.session.world, _position_of(world))
        self._require_same_history(run)

    def _require_same_history(self, run: Run) -> None:
        digest = self._lean_digest.hexdigest() if run.scenario.is_lean else run.digest
        if digest != self._digest.hexdigest():
            raise _diverged("its messages or responses differ")

    def _require_same_state(self, run: Run) -> None:
        self._compared_at = None
        if node := differing_node(self.session.world, run.session.world):
            raise _diverged(f"the state of {node} differs")
        self._compared_at = self.session.world.now

    def _repeat_direct_faults(self, run: Run) -> None:
        """Inject those that come before the run's next command."""
        for direct in self._direct_faults[self._repeated_faults :]:
            if direct.commands > len(run.session.interventions):
                return
            self._play_before(run, direct.injected.at)
            _play_to(run.session.world, direct.position)
            run.session.world.inject(direct.injected.fault)
            self._repeated_faults += 1

    def _play_before(self, run: Run, instant: int) -> None:
        """Play all that comes before this instant, with the checkers' inspections."""
        while self._repeated_looks < len(self._looks) and self._looks[self._repeated_looks] < instant:
            run.session.run_until(self._looks[self._repeated_looks])
            run.look()
            self._repeated_looks += 1
        run.session.run_until(instant - 1)


def _position_of(world: World) -> _Position:
    return _Position(world.now, world.turns, _due_items(world, world.now))


def _due_items(world: World, instant: int) -> list[Item]:
    """List the agenda items of this instant in order, except the wake-ups of tasks, which a replay does not have."""
    if world.next_at() != instant:
        return []
    entries = [entry for entry in (*world.agenda.heap, *world.agenda.timers) if entry[0] == instant]
    return [item for _, _, item in sorted(entries) if type(item) is not Wake]


def _play_to(replay: World, position: _Position) -> None:
    """Run the items of the position's instant, up to that position."""
    while replay.next_at() == position.at:
        if replay.turns >= position.turns and are_equal(_due_items(replay, position.at), position.due):
            break
        replay.step()
    replay.now = position.at


def _diverged(difference: str) -> BadInput:
    return BadInput(
        f"cannot measure this run: measure=False relies on a replay, and {difference} from the original run. "
        "If the program modifies the world or a machine directly, use open_cluster(measure=True)"
    )
