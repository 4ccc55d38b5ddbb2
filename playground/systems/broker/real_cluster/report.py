"""The report on a real cluster: what each failure stops, the mitigations, the waits, and the limits of the file."""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial

from algorithms.broker.topics import OFFSETS_TOPIC, TRANSACTIONS_TOPIC
from algorithms.machine import counted
from algorithms.units import SECOND
from playground.io import visible
from playground.report import MARKS
from playground.scripts.files import KILL, SHUT_DOWN
from playground.systems.broker.production import PRODUCTION
from playground.systems.broker.real_cluster.advice import mitigation_groups
from playground.systems.broker.real_cluster.assessment import Assessment
from playground.systems.broker.real_cluster.failures import HARMFUL, NOW, Effect, Effects, Failure, Survey, counts_of
from playground.systems.broker.real_cluster.layout import Cluster, Topic, in_order
from playground.systems.broker.real_cluster.script import node_of, zone_names
from playground.systems.broker.real_cluster.waits import LONGEST_WAIT
from playground.text import (
    Block,
    Bullets,
    Command,
    Document,
    Paragraph,
    Row,
    Section,
    Table,
    Tone,
    aligned,
    bullets,
    capitalized,
    join_with_and,
    numbers,
    wrapped,
)

MOST_FAILURES_SHOWN = 40
MOST_TOPICS_SHOWN = 5
"""How many topics a brief report lists for each mitigation."""

_HEADINGS = {Effect.DATA_LOSS: "data loss", Effect.OFFLINE: "offline", Effect.NO_ACKS_ALL: "no acks=all"}
_PREDICATES = {
    Effect.DATA_LOSS: ("can lose data in an unclean election", "can lose data in an unclean election"),
    Effect.OFFLINE: ("is offline", "are offline"),
    Effect.NO_ACKS_ALL: ("accepts no acks=all writes", "accept no acks=all writes"),
}
"""What is true of one partition, and of several."""
_CONSEQUENCES = {
    OFFSETS_TOPIC: "Their consumer groups cannot commit or rebalance.",
    TRANSACTIONS_TOPIC: "Their transactional producers cannot commit.",
}


def assessment_document(assessment: Assessment, name: str, argument: str, is_full: bool) -> Document:
    """Build the report. `argument` names the file in a command; it is empty for standard input.

    Unless it `is_full`, the report shortens its lists of topics.
    """
    mark, tone = MARKS[assessment.outcome]
    title = Paragraph(f": {answer_of(assessment)}.", tone, lead=f"{mark} {name}")
    quorum = map(Paragraph, _lost_quorum(assessment.survey))
    blocks: list[Block] = [
        Paragraph(_size(assessment.cluster)),
        bullets(assessment.gaps, Tone.WARNING),
        Section("What each failure stops", [*_failure_table(assessment, is_full), *quorum]),
        Section("Topics at risk, by mitigation", list(_mitigations(assessment, is_full))),
        Section("Failover", list(_waits(assessment))),
        Section("Limits", [bullets(map(visible, limits_of(assessment)), Tone.DIM), *_watch(assessment, argument)]),
    ]
    return Document(title, blocks)


def answer_of(assessment: Assessment) -> str:
    """Return the verdict as a clause."""
    cluster = assessment.cluster
    at_risk = len(assessment.survey.at_risk)
    domain = "broker or rack" if cluster.rack_names else "broker"
    if at_risk:
        can_lose = counts_of(*assessment.survey.at_risk.values())[Effect.DATA_LOSS]
        harm = "stop or lose data" if can_lose else "stop"
        affected = len(assessment.survey.effects[NOW])
        answer = _part_of(affected or at_risk, len(cluster.topics), "topic")
        if affected:
            answer += f" {'has' if affected == 1 else 'have'} stopped partitions now"
        if 0 < affected < at_risk:
            answer += f", and {at_risk - affected:,} more"
        if affected < at_risk:
            answer += f" can {harm} if one {domain} fails"
    elif assessment.survey.without_quorum:
        answer = f"the controllers can lose their quorum if one {domain} fails"
    elif assessment.gaps:
        answer = f"no listed topic stops if one {domain} fails, but the file is incomplete"
    else:
        answer = f"every topic survives the failure of any one {domain}"
    if cluster.rack_names:
        return answer
    is_in_one_rack = all(broker in cluster.racks for broker in cluster.brokers)
    return f"{answer}; {'all brokers are in one rack' if is_in_one_rack else 'racks (zones) were not checked'}"


def _part_of(count: int, total: int, noun: str) -> str:
    return f"its only {noun}" if total == 1 else f"{count:,} of {counted(total, noun)}"


def _size(cluster: Cluster) -> str:
    brokers = counted(len(cluster.brokers), "broker")
    if cluster.rack_names:
        brokers += f" in {counted(len(cluster.rack_names), 'rack')}"
    partitions = counted(len(cluster.partitions), "partition")
    size = f"{brokers}, {counted(len(cluster.topics), 'topic')}, {partitions}."
    if down := in_order(cluster.down):
        size += f" {capitalized(cluster.named(down))} {'appears' if len(down) == 1 else 'appear'} to be down."
    return size


# ---------------------------------------------------------------- the failures


def _failure_table(assessment: Assessment, is_full: bool) -> Iterator[Block]:
    """Yield a row for each harmful failure, with the partitions that it makes worse, and a line for the others."""
    survey = assessment.survey
    if not survey.at_risk:
        return
    harmful = {failure: topics for failure, topics in survey.effects.items() if topics}
    totals = {failure: counts_of(*topics.values()) for failure, topics in harmful.items()}
    shown = [effect for effect in HARMFUL if any(counts[effect] for counts in totals.values())]
    rows: list[Row] = [("if down", *(_HEADINGS[effect] for effect in shown), "topics, worst first")]
    for failure, topics in harmful.items():
        counts = (f"{totals[failure][effect]:,}" if totals[failure][effect] else "-" for effect in shown)
        names = (f"{name} ({len(effects):,})" if is_full else name for name, effects in topics.items())
        rows.append(("(already)" if failure is NOW else visible(str(failure)), *counts, tuple(names)))

    further = "further " if NOW in harmful else ""
    shown_rows = rows if is_full else rows[: MOST_FAILURES_SHOWN + 1]
    if further:
        yield Paragraph("The partitions that have stopped already, and those that each failure adds:")
    else:
        yield Paragraph("The partitions that stop for as long as each failure lasts:")
    yield Table(shown_rows, partial(_with_topics, is_full=is_full), numeric=range(1, len(shown) + 1))
    if len(shown_rows) < len(rows):
        yield Paragraph(f"The table omits {counted(len(rows) - len(shown_rows), 'failure')}; -v lists all.")
    if harmless := [failure for failure in survey.effects if failure not in (NOW, *harmful, *survey.without_quorum)]:
        yield Paragraph(f"No {further}partition in this file stops if {_either(harmless)} fails.")


def _lost_quorum(survey: Survey) -> Iterator[str]:
    if NOW in survey.without_quorum:
        yield "The controllers have lost their quorum, so no leader can fail over."
    elif survey.without_quorum:
        yield (
            f"If {_either(survey.without_quorum)} fails, the controllers lose their quorum, and no leader fails over. "
            "If it is isolated instead, the other brokers can be fenced, so any partition can stop."
        )


def _either(failures: Sequence[Failure]) -> str:
    """Format failures as alternatives, as in "broker 1 or 2, or rack a"."""
    phrases = []
    for kind in ("broker", "rack"):
        if names := [visible(failure.name) for failure in failures if failure.kind == kind]:
            first = ", ".join(names[:-1])
            phrases.append(f"{kind} {first} or {names[-1]}" if first else f"{kind} {names[-1]}")
    return (" or " if len(failures) == 2 else ", or ").join(phrases)


def _with_topics(table: Table, width: int, is_full: bool) -> Iterator[Paragraph]:
    """Lay out a table whose last column lists topics: all of them, or as many as fit on one line."""
    heading, *starts = aligned([row[:-1] for row in table.texts], numeric=table.numeric)
    room = max(20, width - len(heading) - 2)
    yield Paragraph(f"{heading}  {table.texts[0][-1]}", Tone.STRONG)
    for start, row in zip(starts, table.rows[1:], strict=True):
        names = row[-1]
        lines = wrapped(", ".join(names), max(room, *map(len, names)) + 1, 0) if is_full else [_first_of(names, room)]
        for line in lines:
            yield Paragraph(f"{start}  {line}")
            start = " " * len(start)


def _first_of(names: Sequence[str], room: int) -> str:
    """List as many names as fit, and count the others. The first name is always whole."""
    text = ""
    for count in range(1, min(len(names), room) + 1):
        more = f" and {len(names) - count:,} more" if count < len(names) else ""
        longer = ", ".join(names[:count]) + more
        if len(longer) <= room or not text:
            text = longer
    return text


def effects_text(effects: Effects, size: int) -> str:
    """Format the effects on a topic with `size` partitions, as in "2 of 7 partitions are offline"."""
    clauses: list[str] = []
    counts = counts_of(effects)
    for effect in filter(counts.__getitem__, HARMFUL):
        one, several = _PREDICATES[effect]
        subject = f"{counts[effect]:,} more" if clauses else _part_of(counts[effect], size, "partition")
        clauses.append(f"{subject} {one if counts[effect] == 1 else several}")
    return join_with_and(clauses)


# ---------------------------------------------------------------- the mitigations


def _mitigations(assessment: Assessment, is_full: bool) -> Iterator[Block]:
    groups = mitigation_groups(assessment.plans, assessment.cluster)
    if not groups:
        return
    topics = {topic.name: topic for topic in assessment.cluster.topics}
    items = []
    for sentence, names in groups.items():
        items.append(Paragraph(sentence, Tone.STRONG))
        shown = names if is_full or len(names) == MOST_TOPICS_SHOWN + 1 else names[:MOST_TOPICS_SHOWN]
        for name in shown:
            items.append(Paragraph(_worst_case(topics[name], assessment.survey), depth=1))
        if len(shown) < len(names):
            items.append(Paragraph(f"{len(names) - len(shown):,} more topics; -v lists all.", depth=1))
    yield Paragraph("These mitigations were confirmed on the changed layout:")
    yield Bullets(items)


def _worst_case(topic: Topic, survey: Survey) -> str:
    sizes = f"{counted(topic.replication_factor, 'replica')}, min. ISR {topic.min_isr}"
    failure = survey.worst_failure[topic.name]
    when = "now" if failure is NOW else f"without {visible(str(failure))}"
    effects = effects_text(survey.at_risk[topic.name], len(topic.partitions))
    return f"{topic.name} ({sizes}): {when}, {effects}. {_CONSEQUENCES.get(topic.name, '')}".rstrip()


# ---------------------------------------------------------------- the waits and the limits


def _waits(assessment: Assessment) -> Iterator[Block]:
    if not assessment.waits:
        return
    subject = "The other partitions" if assessment.survey.at_risk else "The partitions"
    yield Paragraph(f"{subject} fail over. In a simulation, their writes wait for about:")
    rows: list[Row] = [("if a broker is", "acks=all", "acks=1")]
    rows += [(_FAULTS[wait.fault], _seconds(wait.acks_all), _seconds(wait.acks_1)) for wait in assessment.waits]
    yield Table(rows, numbers, numeric=(1, 2))
    yield Paragraph(FAILOVER_RISK)
    if assessment.survey.at_risk:
        yield Paragraph("A producer that also writes to a stopped topic can wait longer.")
    racks = [failure for failure in assessment.survey.effects if failure.kind == "rack"]
    if any(len(rack.nodes.intersection(assessment.cluster.brokers)) > 1 for rack in racks):
        yield Paragraph(RACK_RISK)


_FAULTS: Mapping[str, str] = {
    SHUT_DOWN: "shut down",
    KILL: "killed",
    "pause": "paused",
    "isolate": "isolated",
}
FAILOVER_RISK = (
    "With acks=1, any failover can lose the last acknowledged records. A leader that is isolated from the other "
    "servers keeps its clients until they get metadata from another broker, which can take until the isolation ends. "
    "Until then its consumers stall, and it acknowledges acks=1 records that are all lost."
)
RACK_RISK = (
    "A paused rack can delay writes for longer. An isolated rack that clients still reach can keep giving them stale "
    "metadata, so some can stay blocked on any topic."
)


def _seconds(wait: int) -> str:
    if wait >= LONGEST_WAIT:
        return f"over {LONGEST_WAIT // SECOND} s"
    return f"{round(wait / SECOND):,} s" if wait >= SECOND else "under 1 s"


def limits_of(assessment: Assessment) -> Iterator[str]:
    """Yield sentences on what the file cannot tell."""
    yield from assessment.assumptions
    if assessment.waits:
        stated = ", except those in the file" if assessment.cluster.timeouts else ""
        yield f"The waits assume KRaft and the default timeouts of {PRODUCTION.product}{stated}."
    yield "The file shows neither traffic nor acks. Assumes that no disk is lost."
    yield "It is a snapshot, so describe the topics again before you stop a broker."


def _watch(assessment: Assessment, argument: str) -> Iterator[Block]:
    worst = assessment.survey.to_watch
    if not argument:
        yield Paragraph('To watch a failure, save the output to a file, and open it with "playground play FILE".')
    elif worst is None:
        yield Command("To watch a failure:", f"playground play {argument}")
    else:
        target = node_of(worst.name) if worst.kind == "broker" else f"zone {zone_names(assessment.cluster)[worst.name]}"
        yield Command("To watch:", f"playground play {argument} --set 'fault=kill {target}'")
