"""Hands out the batches of a search, takes their results in order, and lets the simulator confirm a failure.

A node's search adds up the time of all `--jobs`, and compares it with `--time` only every few thousand steps, so it can
overrun.
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Generator, Iterable, Iterator, Sequence
from contextlib import closing, suppress
from itertools import islice, takewhile
from math import inf
from time import monotonic

import msgspec
from msgspec.structs import replace

from algorithms.maelstrom.protocol import MALFORMED, encode
from algorithms.units import SECOND
from playground.checks.evidence import Evidence, Remark
from playground.extras.hosts.maelstrom.guests.guest import Input
from playground.extras.hosts.maelstrom.guests.python_class import Code
from playground.extras.hosts.maelstrom.hosting import CODE, CONFINED, PROGRAMS, class_file, forget, simulated_node
from playground.extras.hosts.maelstrom.options import kinds_named
from playground.extras.hosts.maelstrom.rules.rulebook import Sources
from playground.extras.hosts.maelstrom.search.batch import Lead, Result, Searcher, Task, run_batch
from playground.extras.hosts.maelstrom.search.coverage import Tally, evidence_of
from playground.extras.hosts.maelstrom.search.following import Schedule
from playground.extras.hosts.maelstrom.search.plan import Plan, Tolerance
from playground.extras.hosts.maelstrom.search.realization import is_stuck, realized
from playground.extras.hosts.maelstrom.search.steps import CALM
from playground.extras.hosts.maelstrom.search.unrepeated import unrepeated
from playground.extras.hosts.maelstrom.server import SHORTEST_TO_ITSELF
from playground.extras.hosts.maelstrom.settings import MaelstromSettings
from playground.extras.hosts.maelstrom.specs import hosted, settings_of
from playground.io.deadline import OUT_OF_TIME, TimeIsUp, part_way
from playground.io.errors import BadInput
from playground.io.escaping import visible, visible_sentence
from playground.io.processes import processes, result_of
from playground.runs.chaos.fault_kinds import GROUPS
from playground.runs.playing.result import LIVENESS
from playground.runs.playing.run import Run
from playground.runs.scenarios.scenario import Scenario
from playground.search.own_nodes import Counterexample, Searched
from playground.session.spec import Spec

# The steps of a batch, and the turns that it may spend on shrinking. A sandbox would end a much longer one.
OF_A_CLASS = (5_000, 60_000)
IN_A_SANDBOX = (5_000, 30_000)
OF_A_PROGRAM = (2_000, 12_000)

AFTER_AN_EDIT = 2_000
"""The turns for shrinking an earlier failure that has needed further steps."""
SLACK = 6
"""A batch in a sandbox gets so many times the time of one server, which is far more than it needs."""
LONG_RUNS = (0, 8, 32, 128)
"""The batches that have a long run. Such runs are costly, and differ little from each other."""
READABLE = 30
"""The steps of a story that is short enough."""
MOST_EXCESS = 1
"""The search for a shorter story takes at most so many times the turns of one shrinking."""
CHANCES = 3
"""That search is made only if its turns are enough to find the failure so many times over."""
SMALL_LOGS = (1, 2, 3)
"""Values of `max_log`. A run is over long before a log reaches the usual ones."""
MOST_DOUBTS = 3

# Shares of the time between the end of the runs and the caller's deadline. The simulator gets the rest.
SHRINKING_ENDS = 0.35
TELLING_ENDS = 0.7

LASTING = 2 * SECOND
TARGETS = ("availability", "messages_per_operation", "median_latency", "max_latency", "disk_bytes")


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
    """Search the scenario's node for a failure, and yield the result so far after each batch.

    `search_node` explains the arguments.
    """
    node = simulated_node(scenario.spec)
    if not node:
        raise BadInput("only Python code in virtual time can be searched; for other programs, use playground sweep")
    code = CODE[node] if class_file(scenario.spec) else None
    sources = code.sources if code else PROGRAMS[node].sources
    plan = replace(
        plan_for(scenario, sources, faults, sizes), checks_progress=checks_progress, ignores_crashes=ignores_crashes
    )
    if code is None:
        size, shrinking = OF_A_PROGRAM
    else:
        size, shrinking = IN_A_SANDBOX if node in CONFINED else OF_A_CLASS
    ends = _ends_of_batches(end)
    tasks = (
        Task(plan, f"{seed}/{done}", min(size, steps - done), shrinking, number in LONG_RUNS, ends)
        for number, done in takewhile(lambda _: monotonic() < end, enumerate(range(0, max(1, steps), size)))
    )
    findings = Findings(scenario.spec, plan, sources if code else (), _kinds(scenario, faults))
    path, source = (code.path, code.source) if code else (node, None)
    batches = _confined(code, tasks) if code and node in CONFINED else _spread(path, source, tasks, jobs)
    with suppress(TimeIsUp), closing(batches) as results:
        for result in results:
            findings.take(result)
            yield findings.so_far()
            if findings.are_final(shrinking):
                return
    if ends is not None:
        yield findings.so_far()  # It may be the first result.


def follow(scenario: Scenario, faults: str | None, earlier: Schedule) -> tuple[Searched, str]:
    """Take the steps of an earlier failure. The text says why a lack of failure proves nothing; it may be empty."""
    node = simulated_node(scenario.spec)
    code = CODE[node] if class_file(scenario.spec) else None
    plan = replace(plan_for(scenario, (), faults, ()), ignores_crashes=earlier.ignores_crashes)
    if not earlier.follows_setup:  # Its steps have none for these messages.
        plan = replace(plan, settings=replace(plan.settings, latency_to_itself=0))
    task = Task(plan, seed="", steps=0, shrinking=AFTER_AN_EDIT, has_long_run=False, earlier=earlier)
    result = run_batch(code.path, code.source, task) if code else run_batch(node, None, task)
    findings = Findings(scenario.spec, plan, code.sources if code else (), _kinds(scenario, faults))
    findings.take(result)
    searched = findings.so_far()
    doubts = [doubt.fact for doubt in searched.evidence.doubts]
    if result.is_cut_short:
        doubts.append("the time limit expired")
    if result.lead:
        doubts.append("the cluster is slow to recover")
    return searched, visible(next(iter(doubts), result.obstacle))


def _ends_of_batches(end: float) -> tuple[float, float, float] | None:
    if end == inf:
        return None
    spare = part_way(1) - end
    return end, end + SHRINKING_ENDS * spare, end + TELLING_ENDS * spare


class Findings:
    """What the batches of a search have come to.

    `sources` are searched for what does not repeat. For a program, the runtime stands in for all of that. `kinds`
    are those of the random faults that the plan stands for.
    """

    def __init__(self, spec: Spec, plan: Plan, sources: tuple[str, ...], kinds: Sequence[str] = ()) -> None:
        self._spec = spec
        self._plan = plan
        self._sources = sources
        self._kinds = kinds
        self._tally = Tally()
        self._failure: Counterexample | None = None
        self._found_at = self._cost = 0
        """The turns that had been taken when the first failure was confirmed, with and without shrinking."""
        self._doubts: list[Remark] = []
        self._has_gap = False
        """Whether a batch was cut short. From there on only failures count, since it may have had the long run."""

    def take(self, result: Result | str) -> None:
        """Add the result of a batch, or the text that says why it has none."""
        if isinstance(result, str):
            self._doubts.append(Remark("search-ended", result, "check why your code uses so much memory or time"))
            return
        self._has_gap |= result.is_cut_short
        if not self._has_gap:
            self._tally.add(result.tally)
        if result.untold:
            self._doubt_for_lack_of_time(result.untold)
        if result.refusal:
            self._doubts.append(Remark("refused", visible(result.refusal), "add --real-time to sweep it in real time"))
        if result.unrepeated:
            fact = f"{visible(result.unrepeated)} failed, but passed when the same steps were replayed"
            self._doubts.append(unrepeated(fact, self._sources))
        if result.lead and (self._failure is None or len(result.lead.told.steps) < self._failure.steps):
            try:
                self._confirm(result.lead)
            except TimeIsUp:
                self._doubt_for_lack_of_time(result.lead.sentence)

    def _doubt_for_lack_of_time(self, sentence: str) -> None:
        fact = f"a run failed, but there was no time to reproduce the failure ({visible_sentence(sentence)})"
        self._doubts.append(Remark(OUT_OF_TIME, fact))

    def _confirm(self, lead: Lead) -> None:
        """The simulator must repeat the moves, and the same check must fail there."""
        check = lead.told.check
        # Further requests could hide any other failure.
        lasting = LASTING if check == LIVENESS else 0
        plan = replace(self._plan, settings=replace(self._plan.settings, lasting=lasting))
        forget()
        try:
            run = realized(self._spec, plan, lead.setting, lead.moves)
            has_failed = is_stuck(run) if check == LIVENESS else run.is_broken(check)
            if not has_failed and not lead.is_stuck:
                raise BadInput("the check passed there")
        except (BadInput, ValueError) as error:
            fact = f"the simulator did not reproduce a failure of {visible(check)} ({error})"
            self._doubts.append(unrepeated(fact, self._sources))
            return
        if has_failed:
            self._found_at = self._found_at or self._turns
            self._cost = self._cost or self._tally.effort
            self._failure = self._failure_of(lead, run)
        else:  # The simulator has other timers and clients after the faults, and may be more patient.
            fact = f"in one run, {visible_sentence(lead.sentence)}; in the simulator the cluster then recovered"
            self._tally.add(Tally(evidence=Evidence(remarks=(Remark("slow-recovery", fact),))))

    def _failure_of(self, lead: Lead, run: Run) -> Counterexample:
        story, unfolded = (tuple(map(visible, lines)) for lines in (lead.story, lead.unfolded))
        return Counterexample(
            check=lead.told.check,
            sentence=visible_sentence(lead.sentence),
            servers=len(lead.setting.nodes),
            steps=len(lead.told.steps),
            story=story,
            unfolded=unfolded,
            recording=run.recording,
            before_settling=(
                run.recording_before_settling if any(move.kind == CALM for move in lead.moves) else run.recording
            ),
            settle=self._plan.settle,
            told=lead.told,
            schedule=msgspec.json.encode(lead.schedule),
            is_hurried=lead.is_hurried,
            other_faults=_faults_without(self._kinds, lead.needs.faults) if lead.needs and lead.needs.faults else "",
            needs_no_fault=lead.needs is not None and not lead.needs.faults,
            result=next((check for check in run.result().checks if check.name == lead.told.check), None),
        )

    @property
    def _turns(self) -> int:
        return self._tally.effort + self._tally.shrinking

    def are_final(self, shrinking: int) -> bool:
        """Whether the search can stop. The longer the story of a failure, the longer it looks for a shorter one."""
        if self._failure is None:
            return len(self._doubts) >= MOST_DOUBTS
        excess = min(self._failure.steps / READABLE - 1, MOST_EXCESS)
        more = excess * shrinking
        return more < CHANCES * self._cost or self._turns >= self._found_at + more

    def so_far(self) -> Searched:
        tally = self._tally
        evidence = evidence_of(self._plan, self._tally, self._doubts[:1])
        return Searched(tally.effort, self._failure, tally.counts, tally.cpu_seconds, evidence)


def plan_for(scenario: Scenario, sources: Iterable[str], faults: str | None, sizes: tuple[int, ...]) -> Plan:
    """What a search of this scenario may do. Raises BadInput if `faults` names an unknown one."""
    spec = scenario.spec
    service = hosted(scenario.spec).name
    unset = {name: getattr(MaelstromSettings(), name) for name in TARGETS}
    settings = replace(settings_of(spec), **unset, duplicates="never")
    tolerance = Tolerance.of(_kinds(scenario, faults))
    # Maelstrom's network also carries what a program sends to itself. A class gets that at once.
    is_late_to_itself = tolerance.reorders and settings.mode != "class"
    settings = replace(settings, latency_to_itself=SHORTEST_TO_ITSELF if is_late_to_itself else 0)
    init = msgspec.json.decode(settings.init)
    reads_it = scenario.name.lower().endswith(".py") and any(
        re.search("[\"']max_log[\"']", source) for source in sources
    )
    small = [encode(init | {"max_log": length}) for length in SMALL_LOGS if reads_it or "max_log" in init]
    return Plan(
        service=service,
        settings=settings,
        tolerance=tolerance,
        clusters=tuple(tuple(f"n{number}" for number in range(size)) for size in sizes) or (spec.members(service),),
        inits=(*[settings.init] * max(1, len(small)), *small),
        has_cas=bool(getattr(spec.work(service), "cas", 1)),
        settle=scenario.expect.settle + settings.recovery,
        rules=Sources.of(settings),
        may_fail=scenario.expect.may_fail,
    )


def _kinds(scenario: Scenario, faults: str | None) -> Sequence[str]:
    if faults is not None:
        return kinds_named(scenario.spec, faults.split("+"))
    return scenario.chaos.kinds if scenario.chaos else ()


def _faults_without(kinds: Sequence[str], needed: Sequence[str]) -> str:
    """The kinds that cause none of the needed faults, as `--with faults=` takes them."""
    left = [kind for kind in kinds if Tolerance.of([kind]).faults.isdisjoint(needed)]
    words = {kind: word for word, group in GROUPS.items() if {*group} <= {*left} for kind in group}
    return "+".join(dict.fromkeys(words.get(kind, kind) for kind in left)) or "none"


def _spread(node: str, source: str | None, tasks: Iterator[Task], jobs: int) -> Generator[Result | str]:
    with processes(jobs) as workers:
        waiting = deque(workers.submit(run_batch, node, source, task) for task in islice(tasks, workers.capacity))
        while waiting:
            try:
                yield result_of(waiting.popleft())
            except workers.deaths:
                yield "a search worker process died, possibly because it ran out of memory"
            waiting.extend(workers.submit(run_batch, node, source, task) for task in islice(tasks, 1))


def _confined(code: Code, tasks: Iterable[Task]) -> Generator[Result | str]:
    """Run each batch in a sandbox of its own, and once more if it ends without a result.

    The stranger's code can make a batch say anything, so its failures are confirmed like all others, by servers that
    are confined too.
    """
    from playground.extras.hosts.maelstrom.guests.sandbox import Sandbox

    def result_in(sandbox: Sandbox, task: Task) -> Result | str:
        output = sandbox.guest().react(Input(encode(task), 0, 0))
        try:
            return msgspec.json.decode("".join(output.lines), type=Result)
        except MALFORMED as error:
            return f"the search {visible(output.end or f'gave a result that cannot be read ({error})')}"

    with closing(Sandbox(code, kind=Searcher, slack=SLACK)) as sandbox:
        for task in tasks:
            result = result_in(sandbox, task)
            # Shrinking takes most of a batch's time. Without it, the same runs come to the same first failure.
            yield result_in(sandbox, replace(task, shrinking=0)) if isinstance(result, str) else result
