"""Hands out the batches of a search, takes their results in order, and lets the simulator confirm a failure."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Generator, Iterable, Iterator
from contextlib import closing
from itertools import islice

import msgspec
from msgspec.structs import replace

from algorithms.maelstrom.protocol import MALFORMED, encode
from playground.checks.evidence import Remark
from playground.io.errors import BadInput
from playground.io.escaping import visible, visible_sentence
from playground.io.processes import processes, result_of
from playground.runs.scenario import Scenario
from playground.search.own_nodes import Failure, Searched
from playground.session.spec import Spec
from playground.systems.maelstrom.guests.guest import Input
from playground.systems.maelstrom.guests.python_class import Code
from playground.systems.maelstrom.hosting import CODE, CONFINED, class_file, forget
from playground.systems.maelstrom.options import kinds_named
from playground.systems.maelstrom.search.batch import Lead, Result, Searcher, Task, run_batch
from playground.systems.maelstrom.search.cluster import CALM
from playground.systems.maelstrom.search.coverage import Tally, coverage, evidence_of, is_empty
from playground.systems.maelstrom.search.plan import Plan, Tolerance
from playground.systems.maelstrom.search.realization import realized
from playground.systems.maelstrom.search.unrepeated import unrepeated
from playground.systems.maelstrom.settings import MaelstromSettings
from playground.systems.maelstrom.specs import hosted, settings_of

BATCH = 5_000
"""Steps."""
SHRINKING, CONFINED_SHRINKING = 60_000, 30_000
"""Turns. A sandbox would end a batch that takes much longer than the second."""
SMALL_LOGS = (1, 2, 3)
"""Values of `max_log`. A run is over long before a log reaches the usual ones."""
MOST_DOUBTS = 3
TARGETS = ("availability", "messages_per_operation", "median_latency", "max_latency", "disk_bytes")


def search(
    scenario: Scenario, steps: int, faults: str | None, sizes: tuple[int, ...], seed: int | str, jobs: int
) -> Generator[Searched]:
    """See `search_node`. Yields the result so far after each batch."""
    node = class_file(scenario.spec)
    if not node:
        raise BadInput("only a Python class can be searched; for a program, use playground sweep")
    code, tally, doubts = CODE[node], Tally(), list[Remark]()
    plan = plan_for(scenario, code, faults, sizes)
    shrinking = CONFINED_SHRINKING if node in CONFINED else SHRINKING
    tasks = (
        Task(plan, f"{seed}/{done}", min(BATCH, steps - done), shrinking) for done in range(0, max(1, steps), BATCH)
    )
    with closing(_confined(code, tasks) if node in CONFINED else _spread(code, tasks, jobs)) as results:
        for result in results:
            failure = None
            if isinstance(result, str):
                doubts.append(Remark("search-ended", result, "look for what takes your code so much memory or time"))
            else:
                tally.add(result.tally)
                if result.unrepeated:
                    fact = f"{visible(result.unrepeated)} failed, and passed when the same steps were taken again"
                    doubts.append(unrepeated(fact, code.sources))
                try:
                    failure = confirmed(scenario.spec, plan, result.lead) if result.lead else None
                except BadInput as error:
                    doubts.append(unrepeated(str(error), code.sources))
            lines, saw_nothing = tuple(coverage(plan, tally.counts)), is_empty(plan, tally.counts)
            troubles, evidence = tuple(doubt.fact for doubt in doubts), evidence_of(plan, tally, doubts[:1])
            yield Searched(
                tally.effort, failure, lines, tally.counts, saw_nothing, troubles, tally.cpu_seconds, evidence
            )
            if len(doubts) >= MOST_DOUBTS:
                return


def plan_for(scenario: Scenario, code: Code, faults: str | None, sizes: tuple[int, ...]) -> Plan:
    """Raises BadInput if there is no such fault."""
    spec, service = scenario.spec, hosted(scenario.spec).name
    listed = scenario.chaos.kinds if scenario.chaos else ()
    unset = {name: getattr(MaelstromSettings(), name) for name in TARGETS}
    settings = replace(settings_of(spec), **unset, duplicates="never")
    init = msgspec.json.decode(settings.init)
    reads_it = scenario.name.endswith(".py") and any(re.search("[\"']max_log[\"']", each) for each in code.sources)
    small = [encode(init | {"max_log": each}) for each in SMALL_LOGS if reads_it or "max_log" in init]
    return Plan(
        service=service,
        settings=settings,
        tolerance=Tolerance.of(listed if faults is None else kinds_named(spec, faults.split("+"))),
        clusters=tuple(tuple(f"n{each}" for each in range(size)) for size in sizes) or (spec.members(service),),
        inits=(*[settings.init] * max(1, len(small)), *small),
        has_cas=bool(getattr(spec.work(service), "cas", 1)),
        settle=scenario.expect.settle + settings.recovery,
    )


def _spread(code: Code, tasks: Iterator[Task], jobs: int) -> Generator[Result | str]:
    with processes(jobs) as workers:
        waiting = deque(
            workers.submit(run_batch, code.path, code.source, each) for each in islice(tasks, workers.capacity)
        )
        while waiting:
            try:
                yield result_of(waiting.popleft())
            except workers.deaths:
                yield "a process of the search has died, perhaps because memory ran out"
            waiting.extend(workers.submit(run_batch, code.path, code.source, each) for each in islice(tasks, 1))


def _confined(code: Code, tasks: Iterable[Task]) -> Generator[Result | str]:
    """Each batch has a process of its own. The stranger's code can make it say anything, so its failures are confirmed
    like all others, by servers that are confined too."""
    from playground.systems.maelstrom.guests.sandbox import Sandbox

    with closing(Sandbox(code, kind=Searcher)) as sandbox:
        for task in tasks:
            output = sandbox.guest().react(Input(encode(task), 0, 0))
            try:
                result: Result | str = msgspec.json.decode("".join(output.lines), type=Result)
            except MALFORMED:
                result = f"the search {visible(output.end) or 'gave no result'}"
            yield result


def confirmed(spec: Spec, plan: Plan, lead: Lead) -> Failure:
    """Raises BadInput if the same check does not fail in the simulator."""
    forget()
    try:
        run = realized(spec, plan, lead.setting, lead.moves)
        if not run.is_broken(lead.check):
            raise BadInput("the check passed there")
    except (BadInput, ValueError) as error:
        raise BadInput(f"the simulator did not repeat a failure of {visible(lead.check)} ({error})") from None
    story, unfolded = (tuple(map(visible, each)) for each in (lead.story, lead.unfolded))
    sentence, servers = visible_sentence(lead.sentence), len(lead.setting.nodes)
    whole = run.recording
    before = run.recording_before_settling if any(each.kind == CALM for each in lead.moves) else whole
    return Failure(lead.check, sentence, servers, lead.steps, story, unfolded, whole, before, plan.settle)
