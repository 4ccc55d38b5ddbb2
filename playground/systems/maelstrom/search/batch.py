"""A batch is a fixed number of steps from one seed. It needs only its task, so any process gives the same result."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from random import Random
from time import process_time

import msgspec

from algorithms.machine import Record
from playground.systems.maelstrom.guests.guest import Guest, Input, Output
from playground.systems.maelstrom.guests.python_class import TURN, Code, EndlessTurn, supervised
from playground.systems.maelstrom.search.cluster import Abandoned, Broken, Cluster, Onlooker, Step
from playground.systems.maelstrom.search.coverage import Tally
from playground.systems.maelstrom.search.driver import Driver
from playground.systems.maelstrom.search.guests import BareGuest, SharedCode
from playground.systems.maelstrom.search.moves import Move, moves_of
from playground.systems.maelstrom.search.packets import Packets
from playground.systems.maelstrom.search.plan import Plan, Setting
from playground.systems.maelstrom.search.rounds import Rounds
from playground.systems.maelstrom.search.shrinking import Failing, Shrinker, chosen, repeat
from playground.systems.maelstrom.search.story import Narrator, Story

BY_ROUNDS = 0.5, 0.85
"""The share of the runs that are chosen round by round, on up to three servers and on more."""
SHORT = 15
"""A failure of at most this many steps is good enough. After a longer one, the batch looks for another."""
ANOTHER = 15_000
"""A batch looks for no other failure once shrinking has taken so many turns."""


class Task(Record, frozen=True):
    plan: Plan
    seed: str
    steps: int
    shrinking: int
    """The most turns that it may spend on shrinking."""


class Lead(Record, frozen=True):
    """A failure that the simulator has not repeated yet."""

    check: str
    sentence: str
    setting: Setting
    moves: tuple[Move, ...]
    steps: int
    story: tuple[str, ...]
    unfolded: tuple[str, ...]


class Result(Record, frozen=True):
    tally: Tally
    lead: Lead | None
    unrepeated: str = ""
    """A check that has failed, and passed when the same steps were taken again."""


class Batch:
    """Makes runs of one class."""

    def __init__(self, path: str, source: str, plan: Plan) -> None:
        self._code, self._plan = SharedCode(path, source), plan

    def search(self, seed: str, steps: int, shrinking: int) -> Result:
        """Make runs until they have so many steps, and tell the shortest failure."""
        plan, rng, tally = self._plan, Random(seed), Tally()
        failures: list[Failing] = []
        effort = shrinking
        while tally.effort < steps and effort > shrinking - ANOTHER:
            setting = Setting(rng.choice(plan.clusters), rng.choice(plan.inits), rng.randrange(1, 1_000))
            cluster, broken = self._play(setting, partial(_choose, rng.getrandbits(64)))
            tally.count(cluster)
            if broken is not None:
                # Each attempt at a server that hangs would take seconds.
                shrinker = Shrinker(Failing(setting, chosen(cluster.steps), broken), self._repeat, effort)
                failures.append(shrinker.best if _hangs(broken) else shrinker.shrink())
                effort = 0 if len(failures[-1].steps) <= SHORT or _hangs(broken) else shrinker.effort
        failures.sort(key=lambda failing: len(failing.steps))
        lead = next(filter(None, map(self._told, failures)), None)
        return Result(tally, lead, failures[0].broken.check if failures and lead is None else "")

    def _told(self, failing: Failing) -> Lead | None:
        """None if the same steps do not fail again, as with a node that reads the real time."""
        keys = {each.request.key for each in failing.steps if each.request is not None}
        narrator = Narrator(self._plan.settings.workload, shows_keys=len(keys) > 1)
        cluster, broken = self._repeat(failing.setting, failing.steps, narrator.observe)
        if broken is None:
            return None
        story, moves = Story(cluster, narrator, broken.finding), moves_of(cluster.steps)
        folded, unfolded = (tuple(story.lines(folds)) for folds in (True, False))
        return Lead(broken.check, broken.finding.sentence, failing.setting, moves, len(story), folded, unfolded)

    def _repeat(
        self, setting: Setting, steps: list[Step], onlooker: Onlooker | None = None
    ) -> tuple[Cluster, Broken | None]:
        return self._play(setting, partial(repeat, steps=steps), onlooker)

    def _play(
        self, setting: Setting, drive: Callable[[Cluster], None], onlooker: Onlooker | None = None
    ) -> tuple[Cluster, Broken | None]:
        cluster, broken = Cluster(self._plan, setting, partial(BareGuest, self._code), onlooker), None
        try:
            with supervised():
                cluster.start()
                drive(cluster)
                cluster.finish()
        except Broken as failure:
            broken = failure
        except Abandoned as reason:
            cluster.broken_off = str(reason)
        except EndlessTurn:
            cluster.broken_off = f"one run took more than {TURN:g} s of processor time"
        return self._play(setting, drive, onlooker) if self._code.was_tainted() else (cluster, broken)


def _choose(seed: int, cluster: Cluster) -> None:
    driver = Driver(cluster, Random(seed))
    has_rounds = driver.allows.loses and len(cluster.names) > 1
    (Rounds if has_rounds and driver.chance(BY_ROUNDS[len(cluster.names) > 3]) else Packets)(driver).play()


def _hangs(broken: Broken) -> bool:
    return EndlessTurn.__name__ in broken.finding.sentence


def run_batch(path: str, source: str, task: Task) -> Result:
    """What a worker does."""
    began = process_time()
    result = Batch(path, source, task.plan).search(task.seed, task.steps, task.shrinking)
    result.tally.cpu_seconds = process_time() - began
    return result


class Searcher(Guest):
    """What a sandbox runs in place of a server. Its input is a task, and its output the result, both as JSON."""

    def __init__(self, code: Code) -> None:
        self._code = code

    def react(self, given: Input) -> Output:
        result = run_batch(self._code.path, self._code.source, msgspec.json.decode(given.line, type=Task))
        return Output((msgspec.json.encode(result).decode(),))
