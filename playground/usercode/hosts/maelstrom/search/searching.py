"""Coordinate the schedule search, a fast random search for bugs in a user's Python class or Maelstrom program.

The search runs in *batches*, each a fixed number of steps from one seed. A *step* is one scheduling choice, such as
delivering a message or firing a timer, and a *turn* is one server handling one event. `search`, which
`playground.experiments.own_nodes` calls, hands the batches to worker processes or to a sandbox. `Findings` collects
their results in order. *Shrinking* removes the steps that a failure does not need.

A batch does not run the full simulator, so a failure that it reports is only a *lead* until the simulator has
reproduced it. Anything that makes a pass unreliable, such as a lead that does not reproduce, is recorded as a *doubt*.
A *remark* only qualifies the result.

`node` is the user's `--node` value. It is the key into the registries of loaded code: `CODE` for classes, `PROGRAMS`
for programs, and `CONFINED` for the untrusted classes that may run only in a sandbox.

`playground explore` adds up the CPU time of all `--jobs` and compares it with `--time` only after each batch, so its
search can overrun.
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Generator, Iterable, Iterator, Sequence
from contextlib import closing, suppress
from itertools import islice
from math import inf
from time import monotonic
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from algorithms.maelstrom.protocol import MALFORMED, encode
from algorithms.units import SECOND
from playground.checks import CheckResult, Evidence, Remark
from playground.experiments import Counterexample, Searched
from playground.io import OUT_OF_TIME, BadInput, TimeIsUp, local_workers, part_way, result_of, visible, visible_sentence
from playground.model import Spec
from playground.nemesis import GROUPS
from playground.record import LIVENESS
from playground.runner import Run
from playground.scripts.files import Scenario
from playground.usercode.hosts.maelstrom.guests.guest import Input
from playground.usercode.hosts.maelstrom.guests.python_class import Code
from playground.usercode.hosts.maelstrom.hosting import CODE, CONFINED, PROGRAMS, class_file, forget, simulated_node
from playground.usercode.hosts.maelstrom.options import kinds_named
from playground.usercode.hosts.maelstrom.rules.rulebook import Sources
from playground.usercode.hosts.maelstrom.search.batch import Lead, Result, Searcher, Task, run_batch
from playground.usercode.hosts.maelstrom.search.coverage import Tally, evidence_of
from playground.usercode.hosts.maelstrom.search.following import Schedule
from playground.usercode.hosts.maelstrom.search.plan import Plan, Tolerance
from playground.usercode.hosts.maelstrom.search.realization import is_stuck, replay_in_simulator
from playground.usercode.hosts.maelstrom.search.steps import CALM
from playground.usercode.hosts.maelstrom.search.unrepeated import unrepeated
from playground.usercode.hosts.maelstrom.server import SHORTEST_TO_ITSELF
from playground.usercode.hosts.maelstrom.settings import MaelstromSettings
from playground.usercode.hosts.maelstrom.specs import hosted, settings_of


class _BatchBudget(NamedTuple):
    """The work that one batch may do."""

    steps: int
    shrinking_turns: int


# The budgets for each kind of code. A sandbox would terminate a much longer batch.
OF_A_CLASS = _BatchBudget(steps=5_000, shrinking_turns=60_000)
IN_A_SANDBOX = _BatchBudget(steps=5_000, shrinking_turns=30_000)
OF_A_PROGRAM = _BatchBudget(steps=2_000, shrinking_turns=12_000)

REPLAY_SHRINKING_TURNS = 2_000
"""The turns that `follow` may spend on shrinking, if the earlier failure now needs additional steps."""
SLACK = 6
"""The time limit of a sandboxed batch, as a multiple of the limit of one server. It is far more than a batch needs."""
LONG_RUNS = (0, 8, 32, 128)
"""The indexes of the batches that include one long fault-free run. Such runs are expensive and vary little."""
READABLE_STEPS = 30
"""A counterexample with at most this many steps is short enough to end the search."""
MOST_EXCESS = 1
"""The maximum number of turns spent looking for a shorter counterexample, as a multiple of the shrinking budget."""
CHANCES = 3
"""A shorter counterexample is sought only if the budget is enough to find the failure this many more times."""
SMALL_LOGS = (1, 2, 3)
"""Small values of `max_log` to try. A run ends long before a log reaches a typical limit."""
MOST_DOUBTS = 3
"""A search that has found no failure stops after this many doubts."""

# When shrinking and describing a failure must end, as fractions of the time between the end of the runs and the
# caller's deadline. The remaining time is for reproducing the failure in the simulator.
SHRINKING_ENDS = 0.35
DESCRIBING_ENDS = 0.7

LASTING = 2 * SECOND
"""The value of the `lasting` setting while the simulator confirms a liveness failure (us)."""
TARGETS = ("availability", "messages_per_operation", "median_latency", "max_latency", "disk_bytes")
"""The settings that are performance targets. The search resets them to their defaults."""

_Deadlines = tuple[float, float, float]
"""The `time.monotonic` deadlines of a batch: for its runs, for shrinking, and for describing a failure."""


def search(
    scenario: Scenario,
    steps: int,
    faults: str | None,
    sizes: tuple[int, ...],
    seed: int | str,
    jobs: int,
    checks_progress: bool,
    end: float,
    ignores_crashes: bool = False,
) -> Generator[Searched]:
    """Search the scenario's node for a failure, and yield the cumulative result after each batch.

    `steps` is the total budget, and `plan_for` explains `faults` and `sizes`. Runs stop at the `time.monotonic`
    deadline `end`. With `checks_progress`, a cluster that does not recover after the faults fails. With
    `ignores_crashes`, exceptions do not count as failures.

    Raises BadInput unless the node is Python code that runs in virtual time.
    """
    node = simulated_node(scenario.spec)
    if not node:
        raise BadInput("only Python code in simulated time can be searched; for other programs, use playground sweep")
    code = _class_code(scenario.spec, node)
    sources = code.sources if code else PROGRAMS[node].sources
    plan = plan_for(scenario, sources, faults, sizes)
    plan = replace(plan, checks_progress=checks_progress, ignores_crashes=ignores_crashes)

    batch_steps, shrinking_turns = _batch_budget(node, code)
    deadlines = _batch_deadlines(end)

    def generate_tasks() -> Iterator[Task]:
        first_steps = range(0, max(1, steps), batch_steps)  # A budget of 0 still gets one batch.
        for index, first_step in enumerate(first_steps):
            if monotonic() >= end:
                return
            yield Task(
                plan,
                seed=f"{seed}/{first_step}",
                steps=min(batch_steps, steps - first_step),
                shrinking=shrinking_turns,
                has_long_run=index in LONG_RUNS,
                ends=deadlines,
            )

    findings = Findings(scenario.spec, plan, sources if code else (), _fault_kinds(scenario, faults))
    if code is None:
        batches = _run_in_workers(node, source=None, tasks=generate_tasks(), jobs=jobs)
    elif node in CONFINED:
        batches = _run_in_sandbox(code, generate_tasks())
    else:
        batches = _run_in_workers(code.path, source=code.source, tasks=generate_tasks(), jobs=jobs)

    with suppress(TimeIsUp), closing(batches) as results:
        for result in results:
            findings.take(result)
            yield findings.so_far()
            if findings.are_final(shrinking_turns):
                return
    if deadlines is not None:
        yield findings.so_far()  # The caller needs a result even if the deadline passed before any batch finished.


def follow(scenario: Scenario, faults: str | None, earlier: Schedule) -> tuple[Searched, str]:
    """Replay the steps of an earlier failure against the current code.

    Returns the result, and the reason why a pass would be inconclusive ("" if there is none).
    """
    node = simulated_node(scenario.spec)
    code = _class_code(scenario.spec, node)
    plan = replace(plan_for(scenario, sources=(), faults=faults, sizes=()), ignores_crashes=earlier.ignores_crashes)
    if not earlier.follows_setup:  # Such a schedule has no steps that deliver a node's messages to itself.
        plan = replace(plan, settings=replace(plan.settings, latency_to_itself=0))

    task = Task(plan, seed="", steps=0, shrinking=REPLAY_SHRINKING_TURNS, has_long_run=False, earlier=earlier)
    result = run_batch(code.path, code.source, task) if code else run_batch(node, None, task)
    findings = Findings(scenario.spec, plan, code.sources if code else (), _fault_kinds(scenario, faults))
    findings.take(result)
    searched = findings.so_far()

    if searched.evidence.doubts:
        obstacle = searched.evidence.doubts[0].fact
    elif result.is_cut_short:
        obstacle = "the time limit expired"
    elif result.lead:  # Unless the lead was confirmed as a failure, the cluster recovered in the simulator.
        obstacle = "the cluster is slow to recover"
    else:
        obstacle = result.obstacle
    return searched, visible(obstacle)


def _class_code(spec: Spec, node: str) -> Code | None:
    """Return the code of the node's Python class, or None if the node is a Maelstrom program."""
    return CODE[node] if class_file(spec) else None


def _batch_budget(node: str, code: Code | None) -> _BatchBudget:
    """Return the budget for this kind of code. `code` is None for a program."""
    if code is None:
        return OF_A_PROGRAM
    return IN_A_SANDBOX if node in CONFINED else OF_A_CLASS


def _batch_deadlines(end: float) -> _Deadlines | None:
    """Return the deadlines for batches whose runs must stop at `end`, or None if there is no time limit."""
    if end == inf:
        return None
    callers_deadline = part_way(share=1)
    spare_time = callers_deadline - end
    return end, end + SHRINKING_ENDS * spare_time, end + DESCRIBING_ENDS * spare_time


class Findings:
    """The accumulated results of a search: its statistics, its doubts, and the shortest confirmed failure.

    `sources` is the user's source code, which is scanned for nondeterminism when a failure does not reproduce. It is
    empty for a program, whose runtime replaces every source of nondeterminism. `kinds` are the kinds of random fault
    that the plan covers.

    Pass each result to `take` in task order, so that the outcome does not depend on which worker finishes first.
    `so_far` and `are_final` may be called at any time.
    """

    def __init__(self, spec: Spec, plan: Plan, sources: tuple[str, ...], kinds: Sequence[str] = ()) -> None:
        self._spec = spec
        self._plan = plan
        self._sources = sources
        self._kinds = kinds
        self._tally = Tally()
        self._failure: Counterexample | None = None
        self._turns_at_first_failure = 0
        """The total number of turns when the first failure was confirmed, or 0 until then."""
        self._turns_to_find = 0
        """The same count without the turns spent on shrinking."""
        self._doubts: list[Remark] = []
        self._has_gap = False
        """Whether a deadline cut a batch short. That batch may have held the long run, so only failures count now."""

    def take(self, result: Result | str) -> None:
        """Add the result of a batch, and run the simulator to confirm its lead if that is the shortest so far.

        A string is the reason why the batch produced no result.
        """
        if isinstance(result, str):
            self._doubts.append(Remark("search-ended", result, "check why your code uses so much memory or time"))
            return

        self._has_gap |= result.is_cut_short
        if not self._has_gap:
            self._tally.add(result.tally)

        if result.untold:  # The batch found a failure, but had no time to replay and describe it.
            self._record_out_of_time(result.untold)
        if result.refusal:  # The program cannot run in virtual time.
            self._doubts.append(Remark("refused", visible(result.refusal), "add --real-time to sweep it in real time"))
        if result.unrepeated:
            fact = f"{visible(result.unrepeated)} failed, but passed when the same steps were replayed"
            self._doubts.append(unrepeated(fact, self._sources))

        if result.lead and self._is_shortest(result.lead):
            try:
                self._confirm(result.lead)
            except TimeIsUp:
                self._record_out_of_time(result.lead.sentence)

    def _is_shortest(self, lead: Lead) -> bool:
        return self._failure is None or len(lead.told.steps) < self._failure.steps

    def _record_out_of_time(self, sentence: str) -> None:
        """Record a doubt about the failure that `sentence` describes, which there was no time to reproduce."""
        fact = f"a run failed, but there was no time to reproduce the failure ({visible_sentence(sentence)})"
        self._doubts.append(Remark(OUT_OF_TIME, fact))

    def _confirm(self, lead: Lead) -> None:
        """Replay a lead in the simulator, and keep it as the search's failure if the same check fails there.

        Otherwise, record a doubt. If the lead was a stalled cluster that recovers in the simulator, a remark suffices.
        """
        check = lead.told.check
        # Only a liveness failure gets further requests, because they could hide any other failure.
        lasting = LASTING if check == LIVENESS else 0
        plan = replace(self._plan, settings=replace(self._plan.settings, lasting=lasting))

        forget()  # Drop cached output, so that the simulator runs the user's code again.
        try:
            run = replay_in_simulator(self._spec, plan, lead.setting, lead.moves)
            has_failed = is_stuck(run) if check == LIVENESS else run.is_broken(check)
            if not has_failed and not lead.is_stuck:
                raise BadInput("the check passed there")
        except (BadInput, ValueError) as error:
            fact = f"the simulator did not reproduce a failure of {visible(check)} ({error})"
            self._doubts.append(unrepeated(fact, self._sources))
            return

        if has_failed:
            self._turns_at_first_failure = self._turns_at_first_failure or self._turns
            self._turns_to_find = self._turns_to_find or self._tally.effort
            self._failure = self._build_counterexample(lead, run)
        else:  # After the faults, the simulator uses different timers and clients, and may wait longer for recovery.
            fact = f"in one run, {visible_sentence(lead.sentence)}; in the simulator the cluster then recovered"
            remark = Remark("slow-recovery", fact)
            self._tally.add(Tally(evidence=Evidence(remarks=(remark,))))

    def _build_counterexample(self, lead: Lead, run: Run) -> Counterexample:
        """Combine a lead with the simulator's run that reproduced it."""
        # `CALM` is the move that ends all faults. `lead.needs` has the faults that the failure requires, if known.
        has_calm_phase = any(move.kind == CALM for move in lead.moves)
        other_faults = ""
        if lead.needs and lead.needs.faults:
            other_faults = _faults_without(self._kinds, lead.needs.faults)

        return Counterexample(
            check=lead.told.check,
            sentence=visible_sentence(lead.sentence),
            servers=len(lead.setting.nodes),
            steps=len(lead.told.steps),
            story=tuple(map(visible, lead.story)),
            unfolded=tuple(map(visible, lead.unfolded)),
            recording=run.recording,
            before_settling=run.recording_before_settling if has_calm_phase else run.recording,
            settle=self._plan.settle,
            told=lead.told,
            schedule=msgspec.json.encode(lead.schedule),
            is_hurried=lead.is_hurried,
            other_faults=other_faults,
            needs_no_fault=lead.needs is not None and not lead.needs.faults,
            result=_find_check(run, lead.told.check),
        )

    @property
    def _turns(self) -> int:
        """The total number of turns so far, including those spent on shrinking."""
        return self._tally.effort + self._tally.shrinking

    def are_final(self, shrinking: int) -> bool:
        """Return whether the search can stop. `shrinking` is the number of turns that a batch may spend on shrinking.

        After a failure, the search continues in order to find a shorter counterexample. The longer the known one is,
        the more turns that gets.
        """
        if self._failure is None:
            return len(self._doubts) >= MOST_DOUBTS

        # This is not positive for a counterexample that is already readable, which therefore ends the search.
        excess_length = min(self._failure.steps / READABLE_STEPS - 1, MOST_EXCESS)
        extra_turns = excess_length * shrinking
        if extra_turns < CHANCES * self._turns_to_find:
            return True
        return self._turns >= self._turns_at_first_failure + extra_turns

    def so_far(self) -> Searched:
        """Return the result of the search up to now. It includes only the first doubt."""
        tally = self._tally
        evidence = evidence_of(self._plan, tally, self._doubts[:1])
        return Searched(tally.effort, self._failure, tally.counts, tally.cpu_seconds, evidence)


def _find_check(run: Run, name: str) -> CheckResult | None:
    return next((check for check in run.result().checks if check.name == name), None)


def plan_for(scenario: Scenario, sources: Iterable[str], faults: str | None, sizes: tuple[int, ...]) -> Plan:
    """Return the settings, faults and clusters that a search of this scenario may use.

    `faults` is written as in `partition+crash`, and None selects the scenario's random faults. `sizes` are cluster
    sizes, and an empty tuple selects the scenario's servers. Raises BadInput if `faults` names an unknown fault.
    """
    spec = scenario.spec
    service = hosted(spec).name
    default_targets = {name: getattr(MaelstromSettings(), name) for name in TARGETS}
    settings = replace(settings_of(spec), **default_targets, duplicates="never")
    tolerance = Tolerance.of(_fault_kinds(scenario, faults))

    # A program's messages to itself cross Maelstrom's network too, whereas a class receives them immediately.
    delays_own_messages = tolerance.reorders and settings.mode != "class"
    settings = replace(settings, latency_to_itself=SHORTEST_TO_ITSELF if delays_own_messages else 0)

    inits = _init_variants(settings.init, scenario, sources)
    clusters = tuple(map(_node_names, sizes)) or (spec.members(service),)
    cas_weight = getattr(spec.work(service), "cas", 1)  # Without a workload that sets it, compare-and-set is enabled.
    return Plan(
        service=service,
        settings=settings,
        tolerance=tolerance,
        clusters=clusters,
        inits=inits,
        has_cas=bool(cas_weight),
        settle=scenario.expect.settle + settings.recovery,
        rules=Sources.of(settings),
        may_fail=scenario.expect.may_fail,
    )


def _node_names(size: int) -> tuple[str, ...]:
    return tuple(f"n{number}" for number in range(size))


def _init_variants(init: str, scenario: Scenario, sources: Iterable[str]) -> tuple[str, ...]:
    """Return the values of the `init` setting (JSON) to try. If `max_log` is in use, half of them make it small."""
    fields = msgspec.json.decode(init)
    is_python_file = scenario.name.lower().endswith(".py")
    reads_max_log = is_python_file and any(re.search("[\"']max_log[\"']", source) for source in sources)
    if not reads_max_log and "max_log" not in fields:
        return (init,)

    with_small_logs = tuple(encode(fields | {"max_log": length}) for length in SMALL_LOGS)
    return (init,) * len(with_small_logs) + with_small_logs


def _fault_kinds(scenario: Scenario, faults: str | None) -> Sequence[str]:
    """Return the kinds of fault that `faults` names, or the scenario's random faults if it is None."""
    if faults is not None:
        return kinds_named(scenario.spec, faults.split("+"))
    return scenario.chaos.kinds if scenario.chaos else ()


def _faults_without(kinds: Sequence[str], needed: Sequence[str]) -> str:
    """Format the `kinds` that cause none of the `needed` faults as a value for `--with faults=`."""
    remaining = [kind for kind in kinds if Tolerance.of([kind]).faults.isdisjoint(needed)]

    group_names: dict[str, str] = {}  # A complete group is abbreviated to its name.
    for name, group in GROUPS.items():
        if set(group) <= set(remaining):
            group_names |= dict.fromkeys(group, name)

    names = dict.fromkeys(group_names.get(kind, kind) for kind in remaining)
    return "+".join(names) or "none"


def _run_in_workers(node: str, source: str | None, tasks: Iterator[Task], jobs: int) -> Generator[Result | str]:
    """Run batches in `jobs` processes, and yield the results in task order. A dead worker yields an error message.

    `source` is the text of a class, or None if `node` is the command of a program.
    """
    with local_workers(jobs) as workers:
        pending = deque(workers.submit(run_batch, node, source, task) for task in islice(tasks, workers.capacity))
        while pending:
            try:
                yield result_of(pending.popleft())
            except workers.deaths:
                yield "a search worker process died, possibly because it ran out of memory"
            if (task := next(tasks, None)) is not None:
                pending.append(workers.submit(run_batch, node, source, task))


def _run_in_sandbox(code: Code, tasks: Iterable[Task]) -> Generator[Result | str]:
    """Run each batch of untrusted code in its own sandbox, and yield its result or an error message.

    Untrusted code can forge a batch's result. Its failures are therefore confirmed like all others, by servers that
    are also sandboxed.
    """
    from playground.usercode.hosts.maelstrom.guests.sandbox import Sandbox

    def run_task(sandbox: Sandbox, task: Task) -> Result | str:
        # The sandbox runs a `Searcher` in place of a server. Its input is the task, and its output is the result.
        output = sandbox.guest().react(Input(encode(task), now=0, key=0))
        try:
            return msgspec.json.decode("".join(output.lines), type=Result)
        except MALFORMED as error:
            problem = output.end or f"gave a result that cannot be read ({error})"
            return f"the search {visible(problem)}"

    with closing(Sandbox(code, kind=Searcher, slack=SLACK)) as sandbox:
        for task in tasks:
            result = run_task(sandbox, task)
            if isinstance(result, str):
                # Retry without shrinking, which takes most of a batch's time. The runs reach the same first failure.
                result = run_task(sandbox, replace(task, shrinking=0))
            yield result
