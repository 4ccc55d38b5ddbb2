"""A full simulation that has failed, for people: what broke, the faults that it takes, and the output."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from functools import reduce
from itertools import compress, groupby
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.checks.evidence import Evidence
from playground.checks.verdict import LINEARIZABLE
from playground.extras.hosts.program.tracebacks import outside_libraries
from playground.extras.own_code.failed_run import FailedRun, Fault
from playground.extras.own_code.programs.setup import LOSSES
from playground.extras.own_code.programs.trace import decisive
from playground.extras.own_code.programs.transcript import Printed
from playground.extras.own_code.sweep import SeedSweep, has_deadline
from playground.io.amounts import duration
from playground.io.escaping import brief, visible
from playground.io.wording import join_with_and
from playground.search.causes import OF_CONSENSUS
from playground.search.shrinking.edits import command_of
from playground.session.language import write
from playground.session.language.values import OnNodes
from playground.session.plugin.catalogue import PROGRAM
from playground.session.recording import Intervention

# Lines of output that are shown around each fault and around the violation.
BEFORE = 3
AFTER = 2

EXTENDED_RECOVERY_TIMEOUT = 300 * SECOND
"""Twice the wait that confirms a failure. A run against Kafka takes several real seconds for each virtual minute."""
MOST_MENTIONS = 6
MOST_CRASHES = 3
MOST_SWITCHES = 3
LONGEST_TRACEBACK = 40
LONGEST_LINE = 200
ACCESS_LINE = re.compile(r'[A-Z]+ \S+ HTTP/1\.[01]\S*" [1-4][0-9][0-9]\b')
"""What web servers log for each request. The trace shows the requests that matter."""


class Row(NamedTuple):
    """A line of the report. `style` is `heading`, `success`, `failure`, `fault`, `faint` or empty."""

    text: str
    style: str = ""


class Moment(NamedTuple):
    """A line of the timeline, at an instant (us)."""

    at: int
    node: str
    text: str
    style: str = ""


def run_rows(first: FailedRun, smallest: FailedRun, questions: Sequence[Row] = ()) -> Iterator[Row]:
    """`questions` are about the choices of the plan that the failure may be due to."""
    check = smallest.check
    faults = smallest.faults_before_it
    finding = check.violations[0] if check.violations else None
    verb = "failed" if check.verdict == "fail" else "was inconclusive for"
    yield Row(
        f"✗ Seed {first.run.seed} {verb} the {check.name} check: {finding.sentence if finding else check.detail}",
        "failure",
    )
    if smallest.lines or check.service == PROGRAM:
        yield from _proof_rows(smallest)
    yield from (Row(f"  {visible(pitfall.sentence)}") for pitfall in smallest.background.pitfalls)
    yield Row("")
    if faults:
        count = len(groups := _groups(faults))
        at_first = len(_groups(first.faults))
        shrunk = f" (reduced from {at_first})" if at_first > count else ""
        yield Row(f"The failure reproduces with {counted(count, 'fault')}{shrunk}:", "heading")
        for group in groups:
            yield Row(f"  {_seconds(group[0].begin.at)}  {_fault_words(group, smallest)}", "fault")
        if smallest.stopped_by:
            yield Row(f"{smallest.stopped_by} stopped the shrinking early, so fewer faults may be sufficient.", "faint")
        yield from _forgetting_rows(smallest)
    else:
        yield Row(
            f"The failure occurs without any faults.{' Check these assumptions:' if questions else ''}", "heading"
        )
    yield from questions
    if smallest.settings:
        yield Row(f"Settings varied by this seed: {' '.join(smallest.settings)}")
    yield from _loss_rows(smallest)
    yield from _crash_rows(smallest)
    if smallest.lines or smallest.events:
        yield Row("")
        yield Row("What happened:", "heading")
        yield from _timeline(smallest)


def _loss_rows(failure: FailedRun) -> Iterator[Row]:
    """Whether the service has lost what it acknowledged, which decides whose failure this is."""
    for check in failure.result.checks:
        if check.name not in LOSSES or failure.check.service != PROGRAM or not failure.faults:
            continue
        service = check.service.replace("_", "-")
        yield Row("")
        if check.holds is False:
            yield Row(f"The {service} service lost acknowledged writes, which its settings allow:", "heading")
            yield from (
                Row(f"  {_seconds(finding.at or 0)}  {visible(finding.sentence)}") for finding in check.findings[:3]
            )
            yield Row("  To report only bugs in the programs, omit --lossy.", "faint")
        else:
            yield Row(
                f"The {service} service lost no acknowledged writes, so the cause is in the programs or a library."
            )


def _proof_rows(failure: FailedRun) -> Iterator[Row]:
    """The lines that have matched, the operations that contradict each other, and where a silent program waits."""
    check = failure.check
    for finding in check.findings[:1]:
        for lead in sorted(finding.leads, key=lambda lead: lead.at):
            yield Row(f"  At {lead.at / SECOND:.3f} s, {lead.node} {visible(lead.text)}.")
        if finding.cause:
            yield Row(f"  {finding.cause}.")
    if check.name == LINEARIZABLE and check.findings:
        yield from (Row(f"  {line}") for line in check.printable.splitlines())
    if has_deadline(check) and not any(finding.is_deadlock for finding in check.findings[:1]):
        confirmed = (
            f"The check still failed after {failure.waited // SECOND} s without faults. " if failure.waited else ""
        )
        patience = max(getattr(service.settings, "patience", 0) for service in failure.run.spec.services)
        if patience < EXTENDED_RECOVERY_TIMEOUT:
            flag = f"--patience {EXTENDED_RECOVERY_TIMEOUT // (60 * SECOND)}min"
            yield Row(f"  {confirmed}If your programs need more time, add {flag}.", "faint")


def _forgetting_rows(failure: FailedRun) -> Iterator[Row]:
    if failure.check.name not in (LINEARIZABLE, "same-applied", *OF_CONSENSUS) or not failure.check.findings:
        return
    if forgetful := [node for node in failure.background.forgetful if node in failure.restarted]:
        options = " ".join(f"--spare {node}" for node in failure.run.spec.nodes)
        yield Row(f"The program writes no files, so {join_with_and(forgetful)} lost all state on restart.")
        yield Row(f"If it is not meant to survive a restart, add {options}.", "faint")


def _crash_rows(failure: FailedRun) -> Iterator[Row]:
    """The other crashes and tracebacks of the run. A restart hides them, and the timeline may leave them out."""
    crashes = failure.background.crashes
    is_crash = failure.check.name == "no-crash"
    total = sum(times for _, _, times in crashes)
    if total > (1 if is_crash else 0):  # The crash that fails the check has been told.
        yield Row("")
        yield Row(f"The programs crashed {counted(total, 'time')}:", "heading")
        for node, text, times in crashes[:MOST_CRASHES]:
            yield Row(f"  {node}, {counted(times, 'time')}: {visible(brief(text, LONGEST_LINE))}")
    if not is_crash:
        seen = reduce(Evidence.plus, (check.seen for check in failure.result.checks if check.seen), Evidence())
        yield from (
            Row(visible(remark.sentence)) for remark in seen.remarks if remark.kind not in ("crash", "stand-in")
        )


def cause_rows(search: SeedSweep) -> Iterator[Row]:
    """The end of a search that has gone on past its failures."""
    groups = search.outcomes.groups
    failed = sum(group.runs for group in groups.values())
    yield Row(
        f"✗ {failed:,} of {counted(search.tried, 'seed')} failed, with {counted(len(groups), 'cause')}:", "failure"
    )
    for cause, group in groups.items():
        yield Row(f"  {visible(cause)}: {counted(group.runs, 'seed')} (first: seed {group.first.seed})")
    yield from (Row(f"  {line}") for line in (*search.outcomes.known_lines(), *search.outcomes.evidence.lines()))


def _seconds(at: int) -> str:
    return f"{at / SECOND:7.3f} s"


def _short(command: Intervention, failure: FailedRun) -> str:
    """The command as a person would type it. A recording spells out the list of all nodes, and the client."""
    spec = failure.run.spec
    text = command.text.replace(f" -- {' '.join((*spec.nodes, *spec.clients))}", " -- *")
    return re.sub(rf"^{PROGRAM}: (.*) on \w+$", r"\1", text)


def _groups(faults: Sequence[Fault]) -> list[list[Fault]]:
    """A fault of several nodes is recorded as a command for each. Those that begin and end together count as one."""
    groups: dict[object, list[Fault]] = {}
    for fault in faults:
        command = command_of(fault.begin.text)
        what = replace(command, nodes=None) if isinstance(command, OnNodes) else command
        groups.setdefault((what, fault.begin.at, fault.end and fault.end.at), []).append(fault)
    return [*groups.values()]


def _fault_words(group: Sequence[Fault], failure: FailedRun) -> str:
    first = group[0]
    commands = [command_of(fault.begin.text) for fault in group]
    whole = first.begin
    if len(group) > 1 and isinstance(command := commands[0], OnNodes):
        nodes = tuple(node for command in commands if isinstance(command, OnNodes) for node in command.nodes)
        whole = replace(whole, text=write(replace(command, nodes=nodes)))
    begin = visible(_short(whole, failure))
    if first.end is None:
        return begin
    return f"{begin}, then {first.end.text.split()[0]} after {duration(first.end.at - first.begin.at)}"


def _timeline(failure: FailedRun) -> Iterator[Row]:
    """The output around each fault and the violation, with tracebacks, first mentions and the last claims to lead."""
    moments = _moments(failure)
    shown = {place for place, moment in enumerate(moments) if moment.style}
    shown |= {near for place in shown for near in range(place - BEFORE, place + AFTER + 1)}
    shown |= _tracebacks(moments) | _mentions(moments) | _claims(moments, failure)
    shown |= {place for place, moment in enumerate(moments) if moment.text in failure.background.switches}
    shown |= {place + 1 for place in shown if place + 2 in shown}  # "1 line omitted" would save nothing.
    rows = _inside(failure)
    for is_shown, group in groupby(enumerate(moments), lambda placed: placed[0] in shown):
        part = [moment for _, moment in group]
        rows += part if is_shown else [Moment(part[0].at, "", f"({counted(len(part), 'line')} omitted)", "faint")]
    width = max((len(moment.node) for moment in (*moments, *rows)), default=0)
    for at, node, text, style in sorted(rows, key=lambda moment: moment.at):
        start = f"{_seconds(at)}  {node:<{width}}" if node else " " * len(_seconds(0))
        yield Row(f"  {start}  {visible(brief(text.expandtabs(4), LONGEST_LINE))}", style)


def _inside(failure: FailedRun) -> list[Moment]:
    """The messages and the changes of variables that are most likely to explain the violation."""
    proofs = {(lead.at, lead.node) for finding in failure.check.findings[:1] for lead in finding.leads}
    earlier = [event for event in failure.events if failure.has_led_to_it(event.at)]
    return [Moment(event.at, event.node, event.text) for event in decisive(earlier, proofs)]


def _claims(moments: list[Moment], failure: FailedRun) -> set[int]:
    """The places at which the programs first make each of their last claims to lead."""
    first_places: dict[tuple[str, str], int] = {}
    for place, moment in enumerate(moments):
        first_places.setdefault((moment.node, moment.text), place)
    places = sorted(first_places[claim] for claim in failure.background.claims if claim in first_places)
    return set(places[-MOST_MENTIONS:])


def _moments(failure: FailedRun) -> list[Moment]:
    """Output, faults and the violation by time. A fault or a violation comes after the output of its instant."""
    printed = _with_few_switches(failure)
    lines = compress(printed, outside_libraries(line.text for line in printed))
    moments = [Moment(line.at, line.node, line.text) for line in lines if not ACCESS_LINE.search(line.text)]
    commands = (command for fault in failure.faults for command in fault if command is not None)
    moments += (Moment(command.at, "fault", _short(command, failure), "fault") for command in commands)
    for finding in failure.check.violations[:1]:
        times = [0, *(moment.at for moment in moments), *(last.at for last in failure.events[-1:])]
        at = max(times) if finding.at is None else finding.at
        moments.append(Moment(at, "✗", finding.sentence, "failure"))
    return sorted((moment for moment in moments if failure.has_led_to_it(moment.at)), key=lambda moment: moment.at)


def _with_few_switches(failure: FailedRun) -> list[Printed]:
    """The lines with only the last thread switches before the violation. Most switches are harmless."""
    switches = failure.background.switches
    at = next((finding.at for finding in failure.check.violations), None)
    last = [line for line in failure.lines if line.text in switches and (at is None or line.at <= at)][-MOST_SWITCHES:]
    return [line for line in failure.lines if line.text not in switches or line in last]


def _mentions(moments: list[Moment]) -> set[int]:
    """The first lines that name the record, or whatever else the violation quotes first."""
    quoted = next((re.match(r'"([^"]{3,})"', moment.text) for moment in moments if moment.style == "failure"), None)
    name = re.compile(rf"(?<!\w){re.escape(quoted[1])}(?!\w)") if quoted else None
    return set([place for place, moment in enumerate(moments) if name and name.search(moment.text)][:MOST_MENTIONS])


def _tracebacks(moments: list[Moment]) -> set[int]:
    """The end of what a program has printed at the instant of the violation, which for a crash is its traceback."""
    instants = {moment.at for moment in moments if moment.style == "failure"}
    return set([place for place, moment in enumerate(moments) if moment.at in instants][-LONGEST_TRACEBACK:])
