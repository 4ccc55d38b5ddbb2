"""Chooses the topics that get our records: those at which a pipeline begins."""

import re
from difflib import get_close_matches

from msgspec.structs import replace

from playground.checks import Remark
from playground.text import join_with_and
from playground.usercode.testing.plan import Choice, Plan
from playground.usercode.testing.programs.dry_run import DryRun
from playground.usercode.testing.programs.patterns import NAME
from playground.usercode.testing.programs.setup import topic_of_record

INTERNAL = re.compile(r"(^|-)__|-(changelog|repartition)$")
"""The names that frameworks give to their own topics."""
MISSPELT = 0.75
"""Two names that are so similar, by `difflib`, may be meant for one topic."""


def with_input(plan: Plan, idle: DryRun) -> tuple[Plan, DryRun]:
    """Feed the topics that no program writes.

    A framework also reads topics of its own. Those are known by their names, or else because no line names their
    records while some line names those of another topic.
    """
    unwritten = idle.unwritten_topics()
    topics = tuple(topic for topic in unwritten if not INTERNAL.search(topic)) or tuple(unwritten)
    run = _feeding_only_sources(DryRun(replace(plan.setup, input=topics)))
    topics = run.setup.input
    plan = _doubting_dead_ends(plan, run)
    printed = (line.text for line in run.seen.lines if line.by_program)
    numbers = {int(name.partition("-")[2]) for text in printed for name in re.findall(NAME, text)}
    named = {topic_of_record(topics, number) for number in numbers}
    if named and named < {*topics} and not run.seen.has_failed:
        if unfed := sorted(run.seen.read_topics() & {*topics} - named):
            reason = f"the output never mentions records from {join_with_and(unfed)}"
            plan = plan.choosing(
                Choice("unfed", reason, "the test produces no records there", "--input TOPIC", narrows=True)
            )
        run = _without(run, {*topics} - named)
    return plan.with_setup(input=run.setup.input), run


def _without(run: DryRun, topics: set[str]) -> DryRun:
    return DryRun(replace(run.setup, input=tuple(topic for topic in run.setup.input if topic not in topics)))


def _feeding_only_sources(run: DryRun) -> DryRun:
    """Leave out the later topics of a pipeline. Only input shows them, since an idle stage writes nothing."""
    fed = {*run.setup.input}
    if len(fed) == 1:
        return run
    later = fed & run.seen.written_topics()
    if not later and run.seen.has_crashed:  # A later stage may crash on our record before an earlier one has written.
        later = fed & DryRun(replace(run.setup, restart=True)).seen.written_topics()
    if not later or later == fed:
        return run
    narrower = _feeding_only_sources(_without(run, later))
    # A program may put records back into its own input, which is empty unless we feed it.
    empty = later - narrower.seen.written_topics()
    return _without(run, later - empty) if empty and not narrower.seen.has_failed else narrower


def _doubting_dead_ends(plan: Plan, run: DryRun) -> Plan:
    """Point out a pipeline that may be broken, since our records would hide that from its later stages.

    Independent programs look the same, so a pass is forbidden only if a topic seems to be misspelt.
    """
    seen = run.seen
    for node in seen.programs:
        own = seen.read_topics(node)
        of_others = sorted(seen.read_topics() & {*run.setup.input} - own)
        if not of_others:
            continue
        for topic in sorted(seen.written_topics(node) - seen.read_topics()):
            if INTERNAL.search(topic):
                continue
            nearest = get_close_matches(topic, [*own, *of_others], 1, MISSPELT)
            meant = [name for name in nearest if name not in own]
            unwritten = join_with_and(meant or of_others)
            fact = f"{node} writes to {topic}, which no program reads, and none writes to {unwritten}"
            advice = "if that is intended, specify each input topic with --input TOPIC"
            plan = plan.remarking(Remark("dead-end", fact, advice, ends_with_command=True), forbids_a_pass=bool(meant))
    return plan
