"""A failure of programs for people: what broke, the faults that it takes, the output, and how to see it again."""

from __future__ import annotations

import json
import os
import re
import sysconfig
import textwrap
import tomllib
from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.debug.travel.sharing import as_scenario, tidied
from playground.io.amounts import duration
from playground.io.escaping import as_argument, brief, visible
from playground.io.release import PACKAGES
from playground.runs.measuring import FAILED
from playground.search.sweeps.progress import span
from playground.session.plugin.catalogue import PROGRAM
from playground.session.recording import Intervention
from playground.testing.programs.failure import Failure, Fault
from playground.testing.programs.rehearsal import Plan
from playground.testing.programs.search import LONG_PATIENCE, Search
from playground.testing.programs.setup import LOSSES
from playground.testing.programs.transcript import Printed, crashes_in

BEFORE, AFTER = 3, 2
"""Lines of output that are shown around each fault and around the violation."""
MOST_MENTIONS = 6
MOST_CRASHES = 3
LONGEST_TRACEBACK = 40
LONGEST_LINE = 200
FRAME = re.compile(r'[ |]+File "(.+)", line [0-9]+, in ')
LIBRARIES = (sysconfig.get_path("stdlib"), os.path.join(PACKAGES, "playground", ""))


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


def failure_rows(first: Failure, smallest: Failure, path: str) -> Iterator[Row]:
    """`path` is where `as_toml` of the smallest failure was saved; empty if it was not."""
    check, faults = smallest.check, smallest.faults
    finding = check.violations[0] if check.violations else None
    verb = "breaks" if check.verdict == "fail" else "leaves undecided"
    yield Row(
        f"✗ Seed {smallest.run.seed} {verb} {check.name}: {finding.sentence if finding else check.detail}", "failure"
    )
    yield Row("")
    if faults:
        shrunk = f", of the {len(first.faults)} in that seed" if len(first.faults) > len(faults) else ""
        yield Row(f"It takes {counted(len(faults), 'fault')}{shrunk}:", "heading")
        yield from (Row(f"  {_seconds(each.begin.at)}  {_fault_words(each, smallest)}", "fault") for each in faults)
    else:
        yield Row("It fails without any fault.", "heading")
    if smallest.settings:
        yield Row(f"The seed has varied these settings: {' '.join(smallest.settings)}")
    yield from _loss_rows(smallest)
    yield from _crash_rows(smallest)
    if smallest.lines:
        yield Row("")
        yield Row("What happened:", "heading")
        yield from _timeline(smallest)
    if path:
        yield Row("")
        yield Row(f"Repeat it:  playground run {as_argument(path)}")
        yield Row(f"Watch it:   playground play {as_argument(path)}")
        yield Row(f"See why:    playground open {as_argument(path)} --check {check.name}")


def _loss_rows(failure: Failure) -> Iterator[Row]:
    """Whether the service has lost what it acknowledged, which decides whose failure this is."""
    for check in failure.result.checks:
        if check.name not in LOSSES or failure.check.service != PROGRAM or not failure.faults:
            continue
        service = check.service.replace("_", "-")
        yield Row("")
        if check.holds is False:
            yield Row(f"{service} has lost acknowledged writes, as its settings allow:", "heading")
            yield from (Row(f"  {_seconds(each.at or 0)}  {visible(each.sentence)}") for each in check.findings[:3])
            yield Row("  To see only what the programs get wrong, leave out --lossy.", "faint")
        else:
            yield Row(f"{service} has lost nothing that it acknowledged, so the cause is in the programs or a library.")


def _crash_rows(failure: Failure) -> Iterator[Row]:
    """A restart covers a crash, and the timeline may leave it out."""
    crashes = Counter((each.node, each.text) for each in crashes_in(failure.lines))
    if crashes.total() > (failure.check.name == "no-crash"):
        yield Row("")
        yield Row(f"The programs crashed {counted(crashes.total(), 'time')}:", "heading")
        for (node, text), count in crashes.most_common(MOST_CRASHES):
            yield Row(f"  {node}, {counted(count, 'time')}: {visible(brief(text, LONGEST_LINE))}")


def passed_rows(search: Search, plan: Plan, seconds: float) -> Iterator[Row]:
    """The end of a search that has no failure to show."""
    outcomes = search.outcomes
    if search.flaky_seed is not None:
        yield Row(f"✗ Seed {search.flaky_seed} has failed once, and then passed.", "failure")
        yield Row("  A program depends on something besides its seed, such as a real file that changes.")
        return
    if not search.tried:
        yield Row("No seed has come to its end.", "heading")
        return
    seeds = counted(search.tried, "seed")
    took = f"{span(outcomes.virtual_time / SECOND)} of virtual time in {span(seconds)}"
    if outcomes.decision.reason:
        yield Row(f"? Unknown: {seeds} broke no check, but {outcomes.decision.reason}.", "fault")
    else:
        yield Row(f"✓ {seeds} {'passes' if search.tried == 1 else 'pass'}: {took}.", "success")
    yield from (Row(f"  {each}") for each in outcomes.lines())
    for name, count in outcomes.sometimes.items():
        if count:
            yield Row(f"  {visible(name)} was true in {counted(count, 'run')}.")
        else:
            yield Row(f"✗ {visible(name)} was true in no run.", "failure")
    if search.slow_seed is not None:
        waited = f"so the search has waited up to {LONG_PATIENCE // SECOND} s from there on"
        yield Row(f"  Under seed {search.slow_seed} the programs were slow to recover, {waited}.")
    for seed, crash in outcomes.crashes:
        yield Row(
            f"  A program crashed in {counted(outcomes.crashed_runs, 'run')}. First: {visible(brief(crash, 150))}"
        )
        yield Row(f"  To see that crash, add --no-restart --seed {seed}.", "faint")
    if not plan.has_promises:
        yield Row(
            "  The programs promise nothing but not to fail. Patterns such as --processed and --never check more."
        )


def cause_rows(search: Search) -> Iterator[Row]:
    """The end of a search that has gone on past its failures."""
    groups = search.outcomes.groups
    failed = sum(each.runs for each in groups.values())
    yield Row(
        f"✗ {failed:,} of {counted(search.tried, 'seed')} failed, for {counted(len(groups), 'cause')}:", "failure"
    )
    for cause, group in groups.items():
        yield Row(f"  {visible(cause)}: {counted(group.runs, 'seed')}, the first is {group.first.seed}")
    yield from (Row(f"  {each}") for each in (*search.outcomes.known_lines(), *search.outcomes.evidence.lines()))


def _seconds(at: int) -> str:
    return f"{at / SECOND:7.3f} s"


def _short(command: Intervention, failure: Failure) -> str:
    """A recording spells out the list of all nodes."""
    spec = failure.run.spec
    return command.text.replace(f" -- {' '.join((*spec.nodes, *spec.clients))}", " -- *")


def _fault_words(fault: Fault, failure: Failure) -> str:
    begin = visible(_short(fault.begin, failure))
    if fault.end is None:
        return begin
    return f"{begin}, and {fault.end.text.split()[0]} after {duration(fault.end.at - fault.begin.at)}"


def _timeline(failure: Failure) -> Iterator[Row]:
    moments = _moments(failure)
    shown = {place for place, each in enumerate(moments) if each.style}
    shown |= {near for place in shown for near in range(place - BEFORE, place + AFTER + 1)}
    shown |= _tracebacks(moments) | _mentions(moments)
    width, skipped = max(len(each.node) for each in moments), 0
    for place, (at, node, text, style) in enumerate(moments):
        if place not in shown and not {place - 1, place + 1} <= shown:
            skipped += 1
            continue
        if skipped:
            yield Row(f"  {'':9}  ({counted(skipped, 'line')} left out)", "faint")
        skipped = 0
        yield Row(f"  {_seconds(at)}  {node:<{width}}  {visible(brief(text, LONGEST_LINE))}", style)
    if skipped:
        yield Row(f"  {'':9}  ({counted(skipped, 'line')} left out)", "faint")


def _moments(failure: Failure) -> list[Moment]:
    """A command and a finding come after everything else of their instant."""
    moments = [Moment(each.at, each.node, each.text) for each in _without_library_frames(failure.lines)]
    commands = (command for each in failure.faults for command in each if command is not None)
    moments += (Moment(each.at, "fault", _short(each, failure), "fault") for each in commands)
    for each in failure.check.violations[:1]:
        at = max(each.at for each in moments) if each.at is None else each.at
        moments.append(Moment(at, "✗", each.sentence, "failure"))
    return sorted(moments, key=lambda each: each.at)


def _without_library_frames(lines: list[Printed]) -> Iterator[Printed]:
    """In a traceback, the user's own lines would drown among those of libraries."""
    is_hidden = False
    for line in lines:
        if frame := FRAME.match(line.text):
            is_hidden = frame[1].startswith(("<", *LIBRARIES)) or "-packages" in frame[1]
        elif not line.text.startswith("    "):
            is_hidden = False
        if not is_hidden:
            yield line if line.by_program or not line.text.startswith(FAILED) else line._replace(text=FAILED[:-2])


def _mentions(moments: list[Moment]) -> set[int]:
    """The first lines that name the record, or whatever else the violation quotes first."""
    quoted = next((re.match(r'"([^"]{3,})"', each.text) for each in moments if each.style == "failure"), None)
    name = re.compile(rf"(?<!\w){re.escape(quoted[1])}(?!\w)") if quoted else None
    return set([place for place, each in enumerate(moments) if name and name.search(each.text)][:MOST_MENTIONS])


def _tracebacks(moments: list[Moment]) -> set[int]:
    """The end of what a program has printed at the instant of the violation, which for a crash is its traceback."""
    instants = {each.at for each in moments if each.style == "failure"}
    return set([place for place, each in enumerate(moments) if each.at in instants][-LONGEST_TRACEBACK:])


def as_toml(failure: Failure) -> str:
    """A scenario that fails in the same way, and passes once the program is corrected."""
    check = failure.check
    story = f"{textwrap.fill(str(check.violations[0] if check.violations else check.detail), 116)}\n"
    text = tidied(as_scenario(failure.run, f"A small run that breaks {check.name}", failure.expect.settle, story))
    if not failure.expect.may_fail:
        return text
    table = "" if "expect" in tomllib.loads(text) else "\n[expect]\n"  # It is the last one.
    return f"{text}{table}may_fail = {json.dumps(failure.expect.may_fail)}\n"
