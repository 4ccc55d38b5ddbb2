"""Format the report of a failed simulation for `playground test`: the violation, the faults it needs, and a timeline.

`run_rows` describes one failure after *shrinking*, which removes the faults that the failure does not need.
`cause_rows` summarizes a search that continued past its failures. Both yield `Row`s for the caller to print.

A `FailedRun` has the failed `check` with its *findings* (the individual violations), the programs' printed `lines`, the
traced `events`, and a `background` of other facts, such as crashes. A finding's *leads* are the moments that it cites
as evidence. `visible` escapes the control characters in text that comes from the user's programs.

The timeline merges the programs' output, the faults and the violation into `Moment`s. The output can be long, so only
the lines near a fault or the violation are shown, along with a few others that help to explain the failure.
"""

import re
from collections.abc import Iterator, Sequence
from itertools import chain, compress, groupby
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.checks import LINEARIZABLE, Evidence
from playground.cluster import Intervention
from playground.experiments import OF_CONSENSUS
from playground.experiments.shrinking import command_of
from playground.io import brief, duration, visible
from playground.language import write_command
from playground.model import OnNodes
from playground.model.catalogue import PROGRAM
from playground.text import join_with_and
from playground.usercode.hosts.program import outside_libraries
from playground.usercode.testing.failed_run import FailedRun, Fault
from playground.usercode.testing.programs.setup import LOSSES
from playground.usercode.testing.programs.trace import decisive
from playground.usercode.testing.programs.transcript import Printed
from playground.usercode.testing.sweep import SeedSweep, has_deadline

BEFORE = 3
"""The number of timeline lines that are shown before each fault and before the violation."""
AFTER = 2
"""The number of lines that are shown after them."""

EXTENDED_RECOVERY_TIMEOUT = 300 * SECOND
"""The `--patience` that the report suggests, which is twice the wait that confirms a failure.

It is no higher because a run against Kafka takes several real seconds for each virtual minute.
"""
MOST_MENTIONS = 6
"""The maximum number of extra timeline lines that mention the violation's subject, and of leadership claims."""
MOST_CRASHES = 3
"""The maximum number of distinct crashes that are listed."""
MOST_SWITCHES = 3
"""The maximum number of thread switches in the timeline."""
_MOST_LOST_WRITES = 3
"""The maximum number of lost writes that are listed for a service."""
LONGEST_TRACEBACK = 40
"""The maximum number of lines shown from the instant of the violation."""
LONGEST_LINE = 200
"""The number of characters at which a line of output is truncated."""
ACCESS_LINE = re.compile(r'[A-Z]+ \S+ HTTP/1\.[01]\S*" [1-4][0-9][0-9]\b')
"""Matches a web server's access log, except for server errors. The trace already shows the requests that matter."""
_QUOTED_SUBJECT = re.compile(r'"([^"]{3,})"')
"""Matches a quoted text of at least three characters, such as the name of a record."""
_TAB_WIDTH = 4


class Row(NamedTuple):
    """A line of the report. `style` is `heading`, `success`, `failure`, `fault`, `faint` or empty."""

    text: str
    style: str = ""


class Moment(NamedTuple):
    """A line of the timeline. `at` is its virtual time (us), `node` its label, and `style` is as in `Row`.

    The style also identifies the kind of moment: `fault` for a fault or its end, `failure` for the violation, and empty
    for output and traced events. A line that stands for omitted output is `faint`, and has no `node`.
    """

    at: int
    node: str
    text: str
    style: str = ""


def run_rows(first: FailedRun, smallest: FailedRun, questions: Sequence[Row] = ()) -> Iterator[Row]:
    """Yield the report of a failure.

    `first` is the run as the search found it, and `smallest` is the same failure after shrinking. `questions` are rows
    about the assumptions of the test plan that may have caused the failure.
    """
    check = smallest.check
    verb = "failed" if check.verdict == "fail" else "was inconclusive for"
    description = check.violations[0].sentence if check.violations else check.detail
    yield Row(f"✗ Seed {first.run.seed} {verb} the {check.name} check: {description}", style="failure")
    if smallest.lines or check.service == PROGRAM:
        yield from _proof_rows(smallest)
    for pitfall in smallest.background.pitfalls:
        yield Row(f"  {visible(pitfall.sentence)}")

    yield Row("")
    yield from _condition_rows(first, smallest, questions)
    yield from _loss_rows(smallest)
    yield from _crash_rows(smallest)
    if smallest.lines or smallest.events:
        yield Row("")
        yield Row("What happened:", style="heading")
        yield from _timeline_rows(smallest)


def _condition_rows(first: FailedRun, smallest: FailedRun, questions: Sequence[Row]) -> Iterator[Row]:
    """Yield the conditions under which the failure occurs: its faults, the plan's assumptions and varied settings."""
    if smallest.faults_before_it:
        yield from _fault_rows(first, smallest)
        yield from _lost_state_rows(smallest)
    else:
        heading = "The failure occurs without any faults."
        if questions:
            heading += " Check these assumptions:"
        yield Row(heading, style="heading")
    yield from questions
    if smallest.settings:
        yield Row(f"Settings varied by this seed: {' '.join(smallest.settings)}")


def _fault_rows(first: FailedRun, smallest: FailedRun) -> Iterator[Row]:
    """Yield the faults that remain after shrinking."""
    groups = _groups(smallest.faults_before_it)
    original_count = len(_groups(first.faults))
    reduction = f" (reduced from {original_count})" if original_count > len(groups) else ""
    yield Row(f"The failure reproduces with {counted(len(groups), 'fault')}{reduction}:", style="heading")
    for group in groups:
        yield Row(f"  {_format_time(group[0].begin.at)}  {_format_fault(group, smallest)}", style="fault")
    if smallest.stopped_by:
        yield Row(
            f"{smallest.stopped_by} stopped the shrinking early, so fewer faults may be sufficient.", style="faint"
        )


def _loss_rows(failure: FailedRun) -> Iterator[Row]:
    """Yield whether a service lost acknowledged writes, which shows whether the programs are to blame."""
    if failure.check.service != PROGRAM:
        return
    for check in failure.result.checks:
        if check.name not in LOSSES or not failure.faults:
            continue
        service = check.service.replace("_", "-")
        yield Row("")
        if check.holds is False:  # None would mean that the check is undecided.
            yield Row(f"The {service} service lost acknowledged writes, which its settings allow:", style="heading")
            for finding in check.findings[:_MOST_LOST_WRITES]:
                yield Row(f"  {_format_time(finding.at or 0)}  {visible(finding.sentence)}")
            yield Row("  To report only bugs in the programs, omit --lossy.", style="faint")
        else:
            yield Row(
                f"The {service} service lost no acknowledged writes, so the cause is in the programs or a library."
            )


def _proof_rows(failure: FailedRun) -> Iterator[Row]:
    """Yield the evidence of the violation: matched output, conflicting operations, or where a stalled program waits."""
    check = failure.check
    is_deadlock = False
    if check.findings:
        finding = check.findings[0]
        is_deadlock = finding.is_deadlock
        for lead in sorted(finding.leads, key=lambda lead: lead.at):
            yield Row(f"  At {lead.at / SECOND:.3f} s, {lead.node} {visible(lead.text)}.")
        if finding.cause:
            yield Row(f"  {finding.cause}.")
        if check.name == LINEARIZABLE:
            for line in check.printable.splitlines():
                yield Row(f"  {line}")

    if has_deadline(check) and not is_deadlock:
        yield from _timeout_advice_rows(failure)


def _timeout_advice_rows(failure: FailedRun) -> Iterator[Row]:
    """Yield the advice to allow more time for recovery, unless the test already allows the suggested time."""
    # The setting `patience` is the recovery timeout. Services without one count as 0.
    timeout = max(getattr(service.settings, "patience", 0) for service in failure.run.spec.services)
    if timeout >= EXTENDED_RECOVERY_TIMEOUT:
        return
    minutes = EXTENDED_RECOVERY_TIMEOUT // (60 * SECOND)
    advice = f"If your programs need more time, add --patience {minutes}min."
    if failure.waited:
        advice = f"The check still failed after {failure.waited // SECOND} s without faults. {advice}"
    yield Row(f"  {advice}", style="faint")


def _lost_state_rows(failure: FailedRun) -> Iterator[Row]:
    """Yield a hint if a consistency check failed after the restart of a program that persists nothing."""
    is_consistency_check = failure.check.name in (LINEARIZABLE, "same-applied", *OF_CONSENSUS)
    if not is_consistency_check or not failure.check.findings:
        return
    stateless_nodes = [node for node in failure.background.forgetful if node in failure.restarted]
    if stateless_nodes:
        options = " ".join(f"--spare {node}" for node in failure.run.spec.nodes)
        yield Row(f"The program writes no files, so {join_with_and(stateless_nodes)} lost all state on restart.")
        yield Row(f"If it is not meant to survive a restart, add {options}.", style="faint")


def _crash_rows(failure: FailedRun) -> Iterator[Row]:
    """Yield the run's other crashes and remarks. A restart hides a crash, and the timeline may omit it."""
    crashes = failure.background.crashes
    crash_count = sum(times for _, _, times in crashes)
    failed_by_crash = failure.check.name == "no-crash"
    already_reported = 1 if failed_by_crash else 0
    if crash_count > already_reported:
        yield Row("")
        yield Row(f"The programs crashed {counted(crash_count, 'time')}:", style="heading")
        for node, exception, times in crashes[:MOST_CRASHES]:
            yield Row(f"  {node}, {counted(times, 'time')}: {visible(brief(exception, LONGEST_LINE))}")
    if failed_by_crash:
        return

    evidence = Evidence()
    for check in failure.result.checks:
        if check.seen:
            evidence = evidence.plus(check.seen)
    for remark in evidence.remarks:
        if remark.kind not in ("crash", "stand-in"):
            yield Row(visible(remark.sentence))


def cause_rows(search: SeedSweep) -> Iterator[Row]:
    """Yield the summary of a search that continued past its failures, with one row for each cause."""
    outcomes = search.outcomes
    failed_count = sum(group.runs for group in outcomes.groups.values())
    seeds = counted(search.tried, "seed")
    causes = counted(len(outcomes.groups), "cause")
    yield Row(f"✗ {failed_count:,} of {seeds} failed, with {causes}:", style="failure")
    for cause, group in outcomes.groups.items():
        yield Row(f"  {visible(cause)}: {counted(group.runs, 'seed')} (first: seed {group.first.seed})")
    for line in (*outcomes.known_lines(), *outcomes.evidence.lines()):
        yield Row(f"  {line}")


# ---------------------------------------------------------------- faults


def _format_time(at: int) -> str:
    """Format a virtual time (us) as seconds, padded so that times below 1,000 s line up in a column."""
    return f"{at / SECOND:7.3f} s"


def _format_command(command: Intervention, failure: FailedRun) -> str:
    """Format a recorded command as a user would type it.

    A list of all nodes after `--` becomes `*`, and a request `program: REQUEST on CLIENT` becomes just `REQUEST`.
    """
    spec = failure.run.spec
    all_nodes = " ".join((*spec.nodes, *spec.clients))
    text = command.text.replace(f" -- {all_nodes}", " -- *")
    return re.sub(rf"^{PROGRAM}: (.*) on \w+$", r"\1", text)


def _groups(faults: Sequence[Fault]) -> list[list[Fault]]:
    """Group the faults that differ only in their nodes, and that start and end together.

    A fault on several nodes is recorded as one command for each node, but is reported as a single fault.
    """
    groups: dict[object, list[Fault]] = {}
    for fault in faults:
        command = command_of(fault.begin.text)
        action = replace(command, nodes=None) if isinstance(command, OnNodes) else command
        ends_at = fault.end.at if fault.end else None
        groups.setdefault((action, fault.begin.at, ends_at), []).append(fault)
    return list(groups.values())


def _format_fault(group: Sequence[Fault], failure: FailedRun) -> str:
    """Format a group of faults as one command on all their nodes, followed by how and when it ended."""
    begin, end = group[0]
    commands = [command_of(fault.begin.text) for fault in group]
    first_command = commands[0]
    if len(group) > 1 and isinstance(first_command, OnNodes):
        node_lists = [command.nodes for command in commands if isinstance(command, OnNodes)]
        merged_command = replace(first_command, nodes=tuple(chain.from_iterable(node_lists)))
        begin = replace(begin, text=write_command(merged_command))

    text = visible(_format_command(begin, failure))
    if end is None:
        return text
    end_verb = end.text.split()[0]
    return f"{text}, then {end_verb} after {duration(end.at - begin.at)}"


# ---------------------------------------------------------------- the timeline


def _timeline_rows(failure: FailedRun) -> Iterator[Row]:
    """Yield the relevant moments in time order, replacing each stretch of other output with a count of its lines."""
    moments = _collect_moments(failure)
    shown_indexes = _relevant_indexes(moments, failure)

    timeline = _trace_moments(failure)
    for is_shown, indexes in groupby(range(len(moments)), key=lambda index: index in shown_indexes):
        stretch = [moments[index] for index in indexes]
        if is_shown:
            timeline += stretch
        else:
            timeline.append(
                Moment(stretch[0].at, node="", text=f"({counted(len(stretch), 'line')} omitted)", style="faint")
            )
    timeline.sort(key=lambda moment: moment.at)

    node_width = max((len(moment.node) for moment in (*moments, *timeline)), default=0)
    blank_prefix = " " * len(_format_time(0))
    for at, node, text, style in timeline:
        prefix = f"{_format_time(at)}  {node:<{node_width}}" if node else blank_prefix
        line = visible(brief(text.expandtabs(_TAB_WIDTH), LONGEST_LINE))
        yield Row(f"  {prefix}  {line}", style)


def _relevant_indexes(moments: list[Moment], failure: FailedRun) -> set[int]:
    """Return the indexes of the moments to show. Some may be out of range."""
    indexes: set[int] = set()
    for index, moment in enumerate(moments):
        if moment.style:  # Only faults and the violation have a style.
            indexes.update(range(index - BEFORE, index + AFTER + 1))
        elif moment.text in failure.background.switches:
            indexes.add(index)
    indexes |= _traceback_indexes(moments) | _mention_indexes(moments) | _claim_indexes(moments, failure)

    # Fill gaps of a single line, because "1 line omitted" would save nothing.
    return indexes | {index + 1 for index in indexes if index + 2 in indexes}


def _trace_moments(failure: FailedRun) -> list[Moment]:
    """Return the traced messages and variable changes that are most likely to explain the violation."""
    leads = failure.check.findings[0].leads if failure.check.findings else ()
    proofs = {(lead.at, lead.node) for lead in leads}
    possible_causes = [event for event in failure.events if failure.has_led_to_it(event.at)]
    return [Moment(event.at, event.node, event.text) for event in decisive(possible_causes, proofs)]


def _claim_indexes(moments: list[Moment], failure: FailedRun) -> set[int]:
    """Return the indexes of the most recent leadership claims. A repeated claim counts at its first occurrence."""
    first_indexes: dict[tuple[str, str], int] = {}
    for index, moment in enumerate(moments):
        first_indexes.setdefault((moment.node, moment.text), index)
    indexes = sorted(first_indexes[claim] for claim in failure.background.claims if claim in first_indexes)
    return set(indexes[-MOST_MENTIONS:])


def _collect_moments(failure: FailedRun) -> list[Moment]:
    """Return the output, the faults and the violation in time order. At equal times, the output comes first."""
    printed = _drop_harmless_switches(failure)
    # A library's traceback frames would drown out those of the user's code.
    is_outside_libraries = outside_libraries(line.text for line in printed)
    user_lines = compress(printed, is_outside_libraries)
    moments = [Moment(line.at, line.node, line.text) for line in user_lines if not ACCESS_LINE.search(line.text)]

    for fault in failure.faults:
        for command in (fault.begin, fault.end):
            if command is not None:
                moments.append(Moment(command.at, node="fault", text=_format_command(command, failure), style="fault"))

    if failure.check.violations:
        violation = failure.check.violations[0]
        at = violation.at
        if at is None:  # A violation without a time goes last.
            last_event_at = failure.events[-1].at if failure.events else 0
            at = max(0, last_event_at, *(moment.at for moment in moments))
        moments.append(Moment(at, node="✗", text=violation.sentence, style="failure"))

    relevant = [moment for moment in moments if failure.has_led_to_it(moment.at)]
    return sorted(relevant, key=lambda moment: moment.at)


def _drop_harmless_switches(failure: FailedRun) -> list[Printed]:
    """Return the output with only the last few thread switches before the violation. Most switches are harmless."""
    switch_texts = failure.background.switches
    switches = [line for line in failure.lines if line.text in switch_texts]
    violation_at = next((finding.at for finding in failure.check.violations), None)
    if violation_at is not None:
        switches = [line for line in switches if line.at <= violation_at]
    kept_switches = switches[-MOST_SWITCHES:]
    return [line for line in failure.lines if line.text not in switch_texts or line in kept_switches]


def _mention_indexes(moments: list[Moment]) -> set[int]:
    """Return the indexes of the first lines that mention the violation's subject, such as a record.

    The subject is the quoted text at the start of the violation's description, if there is any.
    """
    violation = next((moment.text for moment in moments if moment.style == "failure"), "")
    subject = _QUOTED_SUBJECT.match(violation)
    if subject is None:
        return set()
    whole_word = re.compile(rf"(?<!\w){re.escape(subject[1])}(?!\w)")
    indexes = [index for index, moment in enumerate(moments) if whole_word.search(moment.text)]
    return set(indexes[:MOST_MENTIONS])


def _traceback_indexes(moments: list[Moment]) -> set[int]:
    """Return the indexes of the last lines at the instant of the violation. After a crash, they are its traceback."""
    violation_times = {moment.at for moment in moments if moment.style == "failure"}
    indexes = [index for index, moment in enumerate(moments) if moment.at in violation_times]
    return set(indexes[-LONGEST_TRACEBACK:])
