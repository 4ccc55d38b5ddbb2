"""A batch is a fixed number of steps from one seed. It needs only its task, so any process gives the same result.

Only a task with deadlines depends on the clock.
"""

import gc
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, nullcontext, suppress
from functools import partial
from math import inf
from random import Random
from time import monotonic, process_time

import msgspec
from msgspec.structs import replace

from algorithms.machine import Record
from algorithms.maelstrom.protocol import CONVERGENT
from algorithms.units import SECOND
from playground.experiments import FailureDescription
from playground.io import OVER_LIMIT, EndlessTurn, OverLimit, TimeIsUp, part_way, with_deadline
from playground.usercode.hosts.maelstrom.guests.guest import Guest, Input, Output
from playground.usercode.hosts.maelstrom.guests.python_class import Code
from playground.usercode.hosts.maelstrom.guests.supervision import TURN
from playground.usercode.hosts.maelstrom.rules.declared import declared_in, requests_of
from playground.usercode.hosts.maelstrom.search.aftermath import Aftermath
from playground.usercode.hosts.maelstrom.search.clients import FIRST_VALUE, WRITE, Request
from playground.usercode.hosts.maelstrom.search.cluster import Cluster, Onlooker
from playground.usercode.hosts.maelstrom.search.compactions import Compactions
from playground.usercode.hosts.maelstrom.search.consistency_check import check_history, finish
from playground.usercode.hosts.maelstrom.search.coverage import Tally
from playground.usercode.hosts.maelstrom.search.driver import Driver, Experience
from playground.usercode.hosts.maelstrom.search.endings import Abandoned, Broken, Stuck
from playground.usercode.hosts.maelstrom.search.following import TIMINGS, Follower, Schedule, Timing, schedule_of
from playground.usercode.hosts.maelstrom.search.guests import Guests, guests_of
from playground.usercode.hosts.maelstrom.search.leases import Leases
from playground.usercode.hosts.maelstrom.search.moves import Move, moves_of
from playground.usercode.hosts.maelstrom.search.narrator import Narrator
from playground.usercode.hosts.maelstrom.search.needs import Needs, needs_of, without_slow_services
from playground.usercode.hosts.maelstrom.search.packets import Packets
from playground.usercode.hosts.maelstrom.search.phases import Phases
from playground.usercode.hosts.maelstrom.search.plan import Plan, Setting, Tolerance
from playground.usercode.hosts.maelstrom.search.progress import Progress
from playground.usercode.hosts.maelstrom.search.rounds import Rounds
from playground.usercode.hosts.maelstrom.search.shrinking import Failing, Shrinker, chosen, repeat
from playground.usercode.hosts.maelstrom.search.steps import Step
from playground.usercode.hosts.maelstrom.search.story import Story
from playground.usercode.hosts.program import Refused

BY_ROUNDS = 0.5, 0.85
"""The share of the runs that are chosen round by round, on up to three servers and on more."""
FOR_LEASES = 0.25
"""The share of the runs that look for a bad lease, once a server has been seen to read on its own."""
BY_PHASES = 0.8
"""The share of the runs that are chosen phase by phase, where that strategy applies. They are the shortest."""
WITH_RECOVERY = 0.15, 0.6
"""The share of the runs after which the cluster must recover, without and with rules for the end."""
FOR_DEADLOCKS = 0.1
"""The share of a lock's runs that have no fault. Only there do clients wait for the lock however long it takes."""
FOR_COMPACTIONS = 0.1
"""The share of the steps for power losses during a compaction, if the servers take snapshots."""
SHORT = 15
"""A failure of at most this many steps is good enough. After a longer one, the batch looks for another."""
ANOTHER = 0.25
"""A batch looks for no other failure once it has spent this share of its turns for shrinking."""


class Task(Record, frozen=True):
    plan: Plan
    seed: str
    steps: int
    shrinking: int
    """The most turns that it may spend on shrinking."""
    has_long_run: bool
    """Whether half of its steps go to one long run without faults."""
    ends: tuple[float, float, float] | None = None
    """The deadlines for its runs, for shrinking, and for telling a failure."""
    earlier: Schedule | None = None
    """If it is given, the batch only follows these steps."""


class Lead(Record, frozen=True):
    """A failure that the simulator has not repeated yet."""

    schedule: Schedule
    sentence: str
    setting: Setting
    moves: tuple[Move, ...]
    told: FailureDescription
    story: tuple[str, ...]
    unfolded: tuple[str, ...]
    is_stuck: bool
    is_hurried: bool
    needs: Needs | None


class Result(Record, frozen=True):
    tally: Tally
    lead: Lead | None = None
    unrepeated: str = ""
    """A check that has failed, and passed when the same steps were taken again."""
    refusal: str = ""
    """Why a program cannot stay in virtual time."""
    is_cut_short: bool = False
    """Whether a deadline has ended its runs."""
    untold: str = ""
    """The sentence of a failure that there was no time to repeat."""
    obstacle: str = ""
    """Why the code cannot follow the task's earlier steps."""


class Batch:
    """Makes the runs of one task."""

    def __init__(self, guests: Guests, task: Task) -> None:
        self._guests = guests
        self._task = task
        self._plan = task.plan
        self._rng = Random(task.seed)
        self._tally = Tally()
        self._experience = Experience()
        self._failures: list[Failing] = []
        has_end_rules = any(rule.when == "in_the_end" for rule in declared_in(task.plan.settings).rules)
        self._with_recovery = WITH_RECOVERY[has_end_rules] if has_end_rules or task.plan.checks_progress else 0
        self._is_over = self._is_hurried = False
        self._obstacle = ""
        self._runs_end, self._shrinking_ends, self._telling_ends = task.ends or (inf, inf, inf)

    def search(self) -> Result:
        """Make runs until they have the task's steps, and tell the shortest failure. Safety goes before progress."""
        try:
            self._make_runs()
        except TimeIsUp:
            if not self._failures:
                return Result(self._tally, is_cut_short=True)
        self._failures.sort(key=lambda failing: (isinstance(failing.broken, Stuck), len(failing.steps)))
        try:
            with with_deadline(self._telling_ends):
                lead = next(filter(None, map(self._told, self._failures)), None)
        except TimeIsUp:
            return Result(self._tally, is_cut_short=True, untold=self._failures[0].broken.finding.sentence)
        if self._failures and lead is None:
            return Result(self._tally, unrepeated=self._failures[0].broken.check)
        return Result(self._tally, lead, obstacle=self._obstacle)

    def _make_runs(self) -> None:
        task = self._task
        if task.has_long_run and self._plan.settings.workload in CONVERGENT:
            self._spread_one_write()
        if task.earlier is not None:
            self._follow(task.earlier)
        if self._plan.small_logs and self._plan.tolerance.loses_power and self._plan.tolerance.loses:
            self._tear_compactions()
        if task.has_long_run and self._plan.checks_progress:
            self._search_until(task.steps // 2)
            if not self._failures:
                self._try(lambda cluster: self._progress(cluster).endure(task.steps // 2))
        self._search_until(task.steps)

    def _spread_one_write(self) -> None:
        """The simplest run, on each size of cluster. Messages that never end would swamp any other."""
        for nodes in sorted({*self._plan.clusters}, key=len):
            if not self._failures:
                setting = Setting(nodes, self._plan.inits[0], 1, is_faultless=True)
                self._try(_write_once, setting)

    def _tear_compactions(self) -> None:
        plan = self._plan
        rng = Random(f"{self._task.seed}/compactions")

        def drive(seed: int, cluster: Cluster) -> None:
            Compactions(Driver(cluster, Random(seed), self._experience)).play()

        while self._tally.effort < FOR_COMPACTIONS * self._task.steps and not self._failures:
            setting = Setting(min(plan.clusters, key=len), rng.choice(plan.small_logs), rng.randrange(1, 1_000))
            self._try(partial(drive, rng.getrandbits(64)), setting)

    def _follow(self, earlier: Schedule) -> None:
        """Take the steps as they were, and then with other timings and seeds, until they fail as they did."""
        self._obstacle = self._try_earlier(earlier, TIMINGS[0], 0)
        for number, timing in enumerate(2 * TIMINGS[1:]):
            if not self._failures:
                self._try_earlier(earlier, timing, number)

    def _try_earlier(self, earlier: Schedule, timing: Timing, seed_offset: int) -> str:
        """Returns why a pass of this run would not show that the failure is gone; empty if it would."""
        obstacle = ""

        def drive(cluster: Cluster) -> None:
            nonlocal obstacle
            obstacle = Follower(cluster, earlier, timing).follow()
            if earlier.is_stuck:
                self._progress(cluster).recover()

        self._experience.worked.update(earlier.worked)
        setting = replace(earlier.setting, seed=earlier.setting.seed + seed_offset)
        cluster, broken = self._play(setting, drive)
        self._tally.count(cluster)
        if broken is None:
            return obstacle or cluster.broken_off
        if (broken.check, broken.finding.exception) != (earlier.check, earlier.exception):
            return f"they now fail {broken.check} ({broken.finding.sentence.splitlines()[0]})"
        self._failures.append(failing := Failing(setting, chosen(cluster.steps), broken))
        if len(failing.steps) > len(earlier.steps) and earlier.exception not in OVER_LIMIT:
            self._shrink(failing)
        return ""

    def _search_until(self, effort: int) -> None:
        while self._tally.effort < effort and not self._is_over:
            recovers = self._rng.random() < self._with_recovery
            self._try(partial(self._choose, self._rng.getrandbits(64), recovers))

    def _choose(self, seed: int, recovers: bool, cluster: Cluster) -> None:
        """Drive one run with one of the strategies. If it `recovers`, the faults then end."""
        driver = Driver(cluster, Random(seed), self._experience)
        has_rounds = driver.allows.loses and len(cluster.names) > 1 and (not driver.changes or driver.chance(0.3))
        if has_rounds and len(cluster.names) > 2 and self._experience.reads_locally and driver.chance(FOR_LEASES):
            Leases(driver).play()
        elif has_rounds and self._has_phases(driver) and driver.chance(BY_PHASES):
            Phases(driver).play()
        elif has_rounds and driver.chance(BY_ROUNDS[len(cluster.names) > 3]):
            Rounds(driver).play()
        else:
            Packets(driver).play()
        if recovers or cluster.setting.is_faultless:
            check_history(cluster)
            self._progress(cluster).recover()

    def _has_phases(self, driver: Driver) -> bool:
        """Whether three or more servers take requests without a leader, under a rule that looks at every step."""
        settings = self._plan.settings
        is_watched = any(rule.when == "always" for rule in declared_in(settings).rules)
        is_leaderless = len(driver.names) > 2 and driver.leads(driver.names[0]) is None
        return is_watched and is_leaderless and bool(requests_of(settings))

    def _progress(self, cluster: Cluster, recovery_timeout: int = 0) -> Progress:
        return Progress(cluster, self._experience, recovery_timeout or self._plan.settle)

    def _draw_setting(self) -> Setting:
        plan = self._plan
        rng = self._rng
        setting = Setting(rng.choice(plan.clusters), rng.choice(plan.inits), rng.randrange(1, 1_000))
        if plan.settings.workload == "lock" and self._with_recovery and rng.random() < FOR_DEADLOCKS:
            return replace(setting, is_faultless=True)
        return setting

    def _try(self, drive: Callable[[Cluster], None], setting: Setting | None = None) -> None:
        """Make one run, and shrink it if it fails."""
        setting = setting or self._draw_setting()
        with with_deadline(self._runs_end):
            cluster, broken = self._play(setting, drive)
        self._tally.count(cluster)
        self._experience.learn(cluster)
        if broken is None:
            return
        failing = Failing(setting, chosen(cluster.steps), broken)
        self._failures.append(failing)
        if broken.finding.exception in OVER_LIMIT:  # Each attempt to shrink it would take seconds.
            self._is_over = True
        else:
            self._shrink(failing)

    def _shrink(self, failing: Failing) -> None:
        """Add the shortest form of the failure, and decide whether the batch looks for another.

        A stuck cluster gets less patience meanwhile. If the short run then only seems stuck, the long one is told.
        """
        task = self._task
        tally = self._tally
        is_stuck = isinstance(failing.broken, Stuck)
        recovery_timeout = min(SECOND + 2 * self._experience.slowest_recovery, self._plan.settle) if is_stuck else 0
        effort = task.shrinking - tally.shrinking
        shrinker = Shrinker(failing, partial(self._repeat, recovery_timeout=recovery_timeout), effort)
        try:
            with with_deadline(self._shrinking_ends):
                shortest = shrinker.shrink()
        except TimeIsUp:
            shortest = shrinker.best
            self._is_hurried = True
        self._failures.append(shortest)
        tally.shrinking += effort - shrinker.effort
        self._with_recovery = 0
        self._is_over = len(shortest.steps) <= SHORT or tally.shrinking > ANOTHER * task.shrinking

    def _told(self, failing: Failing, needs: Needs | None = None) -> Lead | None:
        """The failure with its story; None if its steps do not fail again, as with a node that reads the real time."""
        keys = {step.request.key for step in failing.steps if step.request is not None}
        narrator = Narrator(requests_of(self._plan.settings), shows_keys=len(keys) > 1)
        recovery_timeout = self._plan.settle if isinstance(failing.broken, Stuck) else 0
        cluster, broken = self._repeat(failing.setting, failing.steps, recovery_timeout, narrator.observe)
        if broken is None:
            return None
        if needs is None:
            needs, plainer = self._needs(cluster, broken, recovery_timeout)
            if plainer and (lead := self._told(failing._replace(steps=chosen(plainer.steps)), needs)):
                return lead
        aftermath = Aftermath(cluster, narrator, broken)
        story = Story(cluster, narrator, broken, aftermath, needs)
        folded, unfolded = (tuple(story.lines(folds)) for folds in (True, False))
        sentence = broken.finding.sentence
        is_stuck = isinstance(broken, Stuck)
        moves = moves_of(cluster, aftermath.handover())
        schedule = schedule_of(cluster, broken, self._experience.worked)
        told = story.told()
        return Lead(
            schedule, sentence, failing.setting, moves, told, folded, unfolded, is_stuck, self._is_hurried, needs
        )

    def _needs(self, failed: Cluster, broken: Broken, recovery_timeout: int) -> tuple[Needs | None, Cluster | None]:
        """The faults that it needs, or None if there is no time to find out. Also a run that is better to show."""

        def attempt(faults: Tolerance, retake: Callable[[Cluster], None]) -> Cluster | None:
            cluster, again = self._play(
                failed.setting, partial(self._and_recover, retake, recovery_timeout), faults=faults
            )
            return cluster if again and (again.check, again.cause) == (broken.check, broken.cause) else None

        if self._task.shrinking and broken.finding.exception not in OVER_LIMIT:
            with suppress(TimeIsUp), with_deadline(part_way(0.5)):
                steps = chosen(failed.steps)
                needs = needs_of(failed, steps, attempt)
                return needs, None if needs.faults else without_slow_services(failed, steps, attempt)
        return None, None

    def _repeat(
        self, setting: Setting, steps: list[Step], recovery_timeout: int, onlooker: Onlooker | None = None
    ) -> tuple[Cluster, Broken | None]:
        """Take the steps again. With `recovery_timeout` (us), the cluster must recover afterwards."""
        return self._play(setting, partial(self._and_recover, partial(repeat, steps=steps), recovery_timeout), onlooker)

    def _and_recover(self, drive: Callable[[Cluster], None], recovery_timeout: int, cluster: Cluster) -> None:
        drive(cluster)
        if recovery_timeout:
            self._progress(cluster, recovery_timeout).recover()

    def _play(
        self,
        setting: Setting,
        drive: Callable[[Cluster], None],
        onlooker: Onlooker | None = None,
        faults: Tolerance | None = None,
    ) -> tuple[Cluster, Broken | None]:
        guests = self._guests
        broken = None
        plan = replace(self._plan, tolerance=faults) if faults else self._plan
        cluster = Cluster(plan, setting, guests.guest if onlooker else guests.quick_guest, onlooker)
        try:
            with closing(cluster), nullcontext() if onlooker else guests.supervision():
                cluster.start()
                drive(cluster)
                finish(cluster)
        except Broken as failure:
            broken = None if failure.check in plan.may_fail else failure
        except Abandoned as reason:
            cluster.broken_off = str(reason)
        except EndlessTurn:
            cluster.broken_off = f"a few steps or their check took more than {TURN:g} s of CPU time"
        except OverLimit as error:
            cluster.broken_off = f"a run exceeded a limit: {error}"
        if guests.was_tainted():  # Servers may have shared a global variable. From now on they do not.
            return self._play(setting, drive, onlooker, faults)
        return cluster, broken


def _write_once(cluster: Cluster) -> None:
    cluster.ask(cluster.names[0], Request(WRITE, 0, FIRST_VALUE))


def run_batch(node: str, source: str | None, task: Task) -> Result:
    """What a worker does. `source` is the text of a class, and None for the command of a program."""
    clock = monotonic if source is None else process_time  # The processes of a program take turns with this one.
    began = clock()
    task.plan.rules.admit(task.plan.settings)
    try:
        with _rare_collections():
            result = Batch(guests_of(node, source), task).search()
    except Refused as refused:
        result = Result(Tally(), refusal=str(refused))
    result.tally.cpu_seconds = clock() - began
    return result


@contextmanager
def _rare_collections() -> Iterator[None]:
    """Collect garbage less often. A run keeps most of what it makes, so the usual collections find nothing."""
    usual = gc.get_threshold()
    gc.set_threshold(50_000, *usual[1:])
    try:
        yield
    finally:
        gc.set_threshold(*usual)


class Searcher(Guest):
    """What a sandbox runs in place of a server. Its input is a task, and its output the result, both as JSON."""

    def __init__(self, code: Code) -> None:
        self._code = code

    def react(self, given: Input) -> Output:
        result = run_batch(self._code.path, self._code.source, msgspec.json.decode(given.line, type=Task))
        return Output((msgspec.json.encode(result).decode(),))
