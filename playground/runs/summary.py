"""The sentences of a run's report: the verdict, what a failed check found, what was done and what clients saw."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence

from algorithms.machine import counted
from algorithms.units import MS, SECOND
from playground.checks.verdict import CheckResult
from playground.io.wording import listed
from playground.runs.chaos.profiles import AT_THE_BUDGET
from playground.runs.result import LIVENESS, STEPS, RunResult, own_detail
from playground.runs.scoreboard import COLUMNS
from playground.runs.statistics import Stats
from playground.session.language import write_duration
from playground.session.recording import Intervention

MOST_LEADERS = 6
FEW = 3
"""How many leaders, and how many commands that did not succeed, a report names without -v."""
LONGEST_FAULTS = 130
"""Characters up to which faults are listed one by one. More of them are counted by kind."""


def seconds(at: int) -> str:
    """An instant in microseconds, as `1.204 s`."""
    return f"{at / SECOND:.3f} s"


# ---------------------------------------------------------------- the verdict


def verdict_line(result: RunResult, verbose: bool = False) -> str:
    """How many checks fail, are undecided, fail as the scenario expects, and pass."""
    kinds = Counter(
        "expected" if each.verdict == "pass" and each.is_expected_failure else each.verdict for each in result.checks
    )
    verbs = {
        "fail": ("fails", "fail"),
        "unknown": ("is undecided", "are undecided"),
        "pass": ("passes", "pass"),
        "expected": ("fails as expected", "fail as expected"),
    }
    parts: list[str] = []
    for kind, (one, many) in verbs.items():
        if number := kinds[kind]:
            parts.append(f"{number if parts else counted(number, 'check')} {one if number == 1 else many}")
    every = "All " if kinds["pass"] == len(result.checks) > 1 else ""
    more = "" if verbose else f" ({seconds(result.virtual_time)} simulated; -v shows details)"
    return f"{every}{listed(parts)}{more}."


def check_lines(check: CheckResult, verbose: bool = False) -> list[str]:
    """What follows the name of a check that did not simply pass, and then the lines with its cause and evidence."""
    if check.holds is None:
        return [f"is undecided: {own_detail(check)}"]
    if check.holds:
        return ["holds, but this scenario expects it to fail"]
    fails = {"pass": "fails", "fail": "fails as expected", "either": "fails as allowed"}
    verb, detail = fails[check.expected], own_detail(check)
    sentence, *drawing = detail.split("\n")
    first = check.findings[0] if check.findings else None
    if first is None or not (drawing or detail.startswith(str(first))):
        return [f"{verb}: {sentence}", *drawing]
    when = f"{verb} at {seconds(first.at)}" if first.at is not None else verb
    if drawing:
        return [
            f"{when}: {first.sentence}",
            *((sentence, *drawing) if verbose or not check.is_expected_failure else ()),
        ]
    if first.nodes and not any(node in first.sentence for node in first.nodes):
        when = f"{when} (involving {', '.join(first.nodes)})"
    others = detail.removeprefix(str(first)).replace(" in total)", " violations in total)")
    return [f"{when}: {first.sentence}{others}", *([f"cause: {first.cause}"] if first.cause else [])]


def next_command(result: RunResult) -> str:
    """The one command that helps most with a failed run; empty if none does."""
    failed = [each for each in result.checks if each.verdict == "fail"]
    if not result.typed or result.interrupted or not failed:
        return ""
    violated = [each.name for each in failed if each.holds is False and each.name != STEPS]
    if not violated:
        around = " --around 1s" if any(each.findings for each in failed) else ""
        return f"{result.repeat} --events{around}"
    if result.has_random_faults:
        return f"playground shrink {result.arguments}"
    return f"{result.repeat} --events" if violated == [LIVENESS] else f"playground why {result.arguments}"


# ---------------------------------------------------------------- what was done, and what came of it


def brief_lines(result: RunResult) -> list[str]:
    """The faults, what clients saw, and whatever else a reader must not miss. A comparison speaks for its services."""
    lines = [_faults(result)]
    if not result.faults and (asked := _one_by_one(result.requests)):  # Then these are what was done.
        lines.append(f"commands: {asked}")
    if not any(each.columns == COLUMNS for each in result.shown):
        lines += _leaders(result, FEW)
        for section in result.sections:
            lines += [f"{section.service}: {line}" for line in section.lines_in_brief]
        lines += _clients(result.stats)
    lines += map(str, result.clients)
    lines += [_sometimes(text, held) for text, held in result.sometimes if text != AT_THE_BUDGET]
    lines += _not_done(result, FEW)
    return [*lines, *result.warnings, *_files(result)]


def summary_lines(result: RunResult) -> list[str]:
    """All that a run has to say besides its checks."""
    stats = result.stats
    lines = [f"chosen at random: {each}" for each in result.drawn]
    lines += [_faults(result), *_leaders(result, MOST_LEADERS)]
    for section in result.sections:
        lines += [f"{section.service}: {line}" for line in section.lines]
    lines += [*_clients(stats), *map(str, result.clients)]
    lines += [_sometimes(text, held) for text, held in result.sometimes]
    lines += [*_not_done(result, len(result.not_done)), *result.warnings, *_files(result)]
    return [*lines, f"network: {counted(result.messages, 'message')} sent, {stats.messages_lost:,} lost"]


def size_line(result: RunResult, wall_seconds: float) -> str:
    """How long the run took, in virtual and in real time."""
    took = f"in {wall_seconds:.2f} s{_speed(result.virtual_time / SECOND, wall_seconds)}"
    return f"{seconds(result.virtual_time)} of virtual time {took}, {counted(result.turns, 'turn')}"


def _speed(virtual: float, wall: float) -> str:
    """How much faster or slower the run was than real time."""
    if not virtual or not wall:
        return ""
    if virtual >= wall:
        return f" ({virtual / wall:,.{0 if virtual >= 10 * wall else 1}f} times as fast as real time)"
    return f" ({wall / virtual:,.{0 if wall >= 10 * virtual else 1}f} times slower than real time)"


def _faults(result: RunResult) -> str:
    crashes = result.stats.crashes
    crashed = f"; {counted(crashes, 'node')} crashed on {'its' if crashes == 1 else 'their'} own" if crashes else ""
    return f"faults: {_one_by_one(result.faults) or _by_kind(result.faults) or 'none'}{crashed}"


def _one_by_one(faults: Sequence[Intervention]) -> str:
    """Empty if that would be too long."""
    typed = ", ".join(f"{each.text} at {seconds(each.at)}" for each in faults[:LONGEST_FAULTS])
    if len(typed) > LONGEST_FAULTS:
        return ""
    return ", ".join(f"{_in_words(each.text)} at {seconds(each.at)}" for each in faults)


def _in_words(command: str) -> str:
    """A simulated client's request or a plain `cut` in words. Other commands stay as they are."""
    if request := re.fullmatch(r"(\S+): (.+) on (c\d+)", command):
        return f"client {request[3]} runs `{request[2]}` against {request[1]}"
    if cut := re.fullmatch(r"cut ((?:\w+\d )+)(--|->)((?: \w+\d)+)", command):
        one, other = listed(cut[1].split()), listed(cut[3].split())
        return f"cut {one} off from {other}" if cut[2] == "--" else f"cut traffic from {one} to {other}"
    return command


def _by_kind(faults: Sequence[Intervention]) -> str:
    kinds = Counter(each.text.split()[each.is_request] for each in faults)  # The verb may follow a service.
    return ", ".join(kind if times == 1 else f"{kind} ({times:,} times)" for kind, times in kinds.most_common())


def _leaders(result: RunResult, most: int) -> Iterator[str]:
    if result.leaders:
        shown = [f"{each.node} (term {each.term}, {seconds(each.at)})" for each in result.leaders[:most]]
        more = f" and {len(result.leaders) - most} more" if len(result.leaders) > most else ""
        yield f"leaders: {', '.join(shown)}{more}"


def _clients(stats: Stats) -> Iterator[str]:
    if not stats.operations_ok + stats.operations_refused + stats.operations_unknown:
        return
    others = (
        (stats.operations_refused, "failed"),
        (stats.operations_unknown, "had an unknown outcome"),
        (stats.operations_under_way, "had not finished"),
    )
    counts = [f"{counted(stats.operations_ok, 'request')} succeeded", *(f"{n:,} {what}" for n, what in others if n)]
    outage = stats.longest_outage // MS * MS
    lasted = f"the longest outage lasted {write_duration(outage)}" if outage else "there was no outage"
    yield f"clients: {', '.join(counts)}; {lasted}"


def _sometimes(condition: str, held: bool) -> str:
    return f"{condition}: {'yes' if held else 'not in this run'}"


def _not_done(result: RunResult, most: int) -> Iterator[str]:
    for each in result.not_done[:most]:
        yield f"did not succeed at {seconds(each.at)}: {each}"
    if len(result.not_done) > most:
        yield f"{counted(len(result.not_done) - most, 'more command')} did not succeed"


def _files(result: RunResult) -> Iterator[str]:
    for line, times in Counter(result.files).items():
        yield f"file {line}{f' ({times} times)' if times > 1 else ''}"
