"""The sentences of a run's report: the verdict, what a failed check found, what was done and what clients saw."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import pairwise

from msgspec.structs import replace

from algorithms.machine import counted
from algorithms.units import MS, SECOND
from playground.checks import CheckResult, in_total
from playground.cluster import Intervention, StepWarning
from playground.cluster.event_log import AT_START_UP
from playground.health import NEVER_READ, READ_TWICE, SLOW_THRESHOLD
from playground.io import visible, write_duration
from playground.language import parse
from playground.model import Claim, HealAll, OnLinks, Partition, names_in
from playground.nemesis import AT_THE_BUDGET
from playground.record import (
    IDLE_CORE,
    LIVENESS,
    STEPS,
    GroupIncidentKind,
    Overview,
    RunRecord,
    ServiceFigures,
    of_misread,
    value_of,
)
from playground.report.timeline import unused_nodes
from playground.text import join_with_and
from playground.text import listed as few_listed

MOST_LEADERS = 6
FEW = 3
"""How many leaders, and how many commands that did not succeed, a report names without -v."""
MOST_KINDS = 6
"""How many kinds of faults are counted by name."""
LONGEST_FAULTS = 130
"""Characters up to which faults are listed one by one. More of them are counted by kind."""
MOST_SHARDS = 12
MAX_STEP_WARNINGS = 5
LONGEST_STORY = 380
"""Characters, which make five lines."""
MOST_BLAMED = 8
"""Each fault costs `blame` another run."""
NOT_MEASURED = "outages were not measured because there was no traffic while the faults were active"
LONG_WAIT = SECOND
"""A report names a wait of this length even if other clients were served meanwhile."""

_REQUEST = re.compile(r"(\S+): (.+) on (c\d+)")
_OUTCOMES = {
    "pass": "this check failed",
    "fail": "this check failed, as the scenario expects",
    "either": "this check failed, which the scenario allows",
}
"""By what the scenario expects."""


def seconds(at: int) -> str:
    """An instant in microseconds, as `1.204 s`."""
    return f"{at / SECOND:.3f} s"


# ---------------------------------------------------------------- the verdict


def verdict_line(result: RunRecord, verbose: bool = False) -> str:
    """The `tally` as a sentence, with the simulated time."""
    more = "" if verbose else f" ({seconds(result.virtual_time)} simulated; -v for details)"
    return f"{tally(result)}{more}."


def tally(result: RunRecord) -> str:
    """Count the checks that fail, are undecided, fail as expected, pass, and saw nothing. Each failed line is one."""
    kinds = Counter(
        "expected" if check.verdict == "pass" and check.is_expected_failure else check.sign for check in result.checks
    )
    kinds["fail"] += max(0, len(failed_lines(result)) - 1)
    verbs = {
        "fail": ("failed", "failed"),
        "unknown": ("is undecided", "are undecided"),
        "pass": ("passed", "passed"),
        "nothing": ("had no data", "had no data"),
        "expected": ("failed as expected", "failed as expected"),
    }
    parts: list[str] = []
    for kind, (one, many) in verbs.items():
        if number := kinds[kind]:
            parts.append(f"{number if parts else counted(number, 'check')} {one if number == 1 else many}")
    every = "All " if kinds["pass"] == len(result.checks) > 1 else ""
    return f"{every}{', '.join(parts)}"


def failed_lines(result: RunRecord) -> list[Claim]:
    """Return the first failure of each line that makes the check `steps` fail; none if that check is meant to."""
    if not any(check.name == STEPS and check.verdict == "fail" for check in result.checks):
        return []
    by_line: dict[int, Claim] = {}
    for claim in result.failed_steps:
        by_line.setdefault(claim.line, claim)
    return list(by_line.values())


def unserved_line(result: RunRecord) -> str:
    """The warning for a run in which no request was served, so that its checks have little to go on."""
    made = "the only request" if result.unserved == 1 else f"all {result.unserved:,} requests"
    return f"No requests succeeded before all faults were cleared: {made} failed or got no response."


def caveat(result: RunRecord) -> str:
    """What follows the title if the run shows less than its verdict suggests."""
    if result.unserved:
        return " (no requests were served)"
    overview = result.overview
    if overview and not overview.is_sparse:
        is_untested = bool(overview.faults) and len(overview.idle) == len(overview.figures)
    else:
        is_untested = result.is_idle and result.has_random_faults and result.effort is None and not result.clients
    if not is_untested:
        return ""
    if overview and (overview.is_script or not overview.unloaded):  # `idle_lines` has the lines to add, if any.
        return " (no traffic during the faults)"
    return " (no traffic during the faults; add a [workload])"


def idle_lines(overview: Overview) -> Iterator[str]:
    if not overview.is_sparse and (idle := overview.idle):
        when = "during the faults" if overview.faults else "before the last step"
        yield f"idle: no requests were sent to {join_with_and(idle)} {when}."
        unloaded = {name: overview.unloaded[name] for name in idle if name in overview.unloaded}
        yield from _load_in_script(overview) if overview.is_script else _load_in_toml(unloaded)


def _load_in_script(overview: Overview) -> Iterator[str]:
    for name in overview.idle:
        for place, line in enumerate(overview.load_lines.get(name, ())):
            yield f"  {'Also add' if place else 'To generate load, add'}: {line}"


def _load_in_toml(prerequisites: dict[str, str]) -> Iterator[str]:
    if prerequisites:
        yield f"  To generate load, add {join_with_and([f'[workload.{name}]' for name in prerequisites])}."
    for name in filter(prerequisites.get, prerequisites):
        yield f"  Under [cluster.{name}], also add {prerequisites[name]}."


def why_lines(result: RunRecord, *, has_all_events: bool = False) -> Iterator[str]:
    """Yield each group's total of skipped and of repeated records, with their causes.

    In a report that `has_all_events`, a total is omitted if its events account for all of it.
    """
    for service, figures in result.figures.items():
        record = result.overview.incidents.get(service) if result.overview and has_all_events else None
        totals = (
            (NEVER_READ, GroupIncidentKind.SKIPPED, figures.never_read),
            (READ_TWICE, GroupIncidentKind.DUPLICATES, figures.read_twice),
        )
        for kind, incident_kind, total in totals:
            dated = sum(group.count_records(incident_kind) for group in record.groups) if record else 0
            if dated != total:
                yield from of_misread(service, figures, kind)


def design_lines(result: RunRecord, accepted: bool) -> Iterator[str]:
    """The weaknesses that have shown. Harm that several of them explain is counted once."""
    told: list[tuple[str, dict[str, int]]] = []
    for finding in result.by_design:
        if finding.is_accepted == accepted:
            yield from (replace(finding, harm={}) if (finding.service, finding.harm) in told else finding).lines()
            told.append((finding.service, finding.harm))


def story_in_brief(story: str) -> str:
    """The first sentences of a scenario's story."""
    text, *others = re.split(r"(?<=[.?!]) ", " ".join(story.split()))
    for sentence in others:
        if len(f"{text} {sentence}") > LONGEST_STORY:
            break
        text += f" {sentence}"
    return text


def step_warnings(result: RunRecord) -> list[StepWarning]:
    """Return the warnings about steps, except for those that the timeline has."""
    in_timeline = unused_nodes(result)
    return [warning for warning in result.shortfalls if not warning.is_assumption and warning not in in_timeline]


def step_warning_lines(result: RunRecord, verbose: bool) -> list[str]:
    """A sentence for each step that has done less than it seems to."""
    found = step_warnings(result)
    shown = found if verbose else found[:MAX_STEP_WARNINGS]
    more = len(found) - len(shown)
    lines = [visible(str(warning)) for warning in shown]
    if more:
        lines.append(f"-v shows {counted(more, 'more warning')}.")
    return lines


def check_lines(check: CheckResult, verbose: bool = False, with_expectation: bool = True) -> list[str]:
    """The lines of a check that did not simply pass: its outcome and purpose, then the violation and its cause.

    The first line follows the check's id and a colon.
    """
    if check.holds is None:
        return [f"this check is undecided: {check.own_detail}"]
    if check.holds:
        return ["this check passed, but the scenario expects it to fail"]
    purpose = f" It verifies that {guarantee}." if (guarantee := guarantee_words(check)) else ""
    outcome = _OUTCOMES[check.expected if with_expectation else "pass"]
    return [f"{outcome}.{purpose}", *violation_lines(check, verbose)]


def guarantee_words(check: CheckResult) -> str:
    """What the check guarantees, as a clause that ends with the paper's section; empty if the check does not say."""
    if cited := re.fullmatch(r"([^:]* [\d.]+): (.*)", check.promise):
        return f"{cited[2]} [{cited[1]}]"
    # A plug-in's text for a check that passes doubles as its promise, and may only count what was checked.
    return "" if check.promise[:1].isdigit() else visible(check.promise).removesuffix(".")


def violation_lines(check: CheckResult, verbose: bool = False) -> list[str]:
    """The first violation that a check found, followed by its cause or its proof."""
    detail = check.own_detail
    label = "violation" if check.promise else "reason"
    sentence, *drawing = detail.split("\n")
    first = check.findings[0] if check.findings else None
    if first is None or not (drawing or detail.startswith(str(first))):
        return [f"{label}: {sentence}", *drawing]
    if first.at is not None:
        label = f"{label} {AT_START_UP}" if first.at < 0 else f"{label} at {seconds(first.at)}"
    if drawing and not detail.startswith(str(first)):
        proof = (sentence, *drawing) if verbose or not check.is_expected_failure else ()
        return [f"{label}: {first.sentence}", *proof]
    # The detail begins with the first finding. Its guarantee and its count are told elsewhere, and the rest stays.
    rest = detail.removeprefix(str(first)).replace(f" [{check.promise}]", "", 1)
    if check.total > 1 and rest.startswith(in_total(check.total)):
        label = f"{label} (the first of {check.total})"
        rest = rest.removeprefix(in_total(check.total))
    if first.nodes and not any(node.partition(".")[0] in first.sentence for node in first.nodes):
        label = f"{label}, involving {join_with_and(first.nodes)}"
    return [*f"{label}: {first.sentence}{rest}".split("\n"), *([f"cause: {first.cause}"] if first.cause else [])]


def blame_command(result: RunRecord) -> str:
    """The command that tells which fault did which harm, if the timeline cannot and no guarantee is broken."""
    if result.overview is None or result.overview.is_sparse or not result.typed or result.interrupted:
        return ""
    if any(check.expected == "fail" or (check.verdict != "pass" and check.name != STEPS) for check in result.checks):
        return ""
    faults = [span for span in result.overview.faults if span.is_command]
    if not 1 < len(faults) <= MOST_BLAMED:
        return ""
    services = result.figures.values()
    times = [range(period.since, period.until) for service in services for period in service.periods]
    times += (
        range(it.since, it.until)
        for experience in result.overview.experiences.values()
        for it in experience.times_behind()
    )
    times = [time for time in times if time.start + SLOW_THRESHOLD > faults[0].since]
    faults_overlap = any(later.since < span.until for span, later in pairwise(faults))
    harm_overlaps = any(time.start + SLOW_THRESHOLD < fault.since < time.stop for time in times for fault in faults[1:])
    if not (faults_overlap or harm_overlaps or any(service.lost_writes for service in services)):
        return ""
    harms = ((it.periods, it.slow, it.failed, it.stale_reads, it.lost_writes) for it in services)
    return f"playground blame {result.arguments}" if times or any(map(any, harms)) else ""


def next_command(result: RunRecord) -> str:
    """The one command that helps most with a failed run; empty if none does."""
    failed = [check for check in result.checks if check.verdict == "fail"]
    if not result.typed or result.interrupted or not failed:
        return ""
    violated = [check.name for check in failed if check.holds is False and check.name != STEPS]
    if not violated and result.overview and not result.overview.is_sparse:
        # A figure has its cause long before the step that expected it.
        return f"playground play {result.arguments}"
    if not violated:
        around = " --around 1s" if any(check.findings for check in failed) else ""
        return f"{result.repeat} --events{around}"
    # The shrinker has only the commands, which do not say when a core had to serve.
    is_idle_core = all(check.violations[0].which == IDLE_CORE for check in failed if check.name in violated)
    if result.has_random_faults and not is_idle_core:
        return f"playground shrink {result.arguments}"
    return f"{result.repeat} --events" if violated == [LIVENESS] else f"playground why {result.arguments}"


# ---------------------------------------------------------------- what was done, and what came of it


def brief_lines(result: RunRecord, with_faults: bool = True) -> list[str]:
    """What a reader must not miss, beside the timeline. Programs and real clients have none, and so get more here."""
    lines = _fault_lines(result) if with_faults or result.effort else []
    overview = result.overview
    if overview is None:
        lines += _leaders(result, FEW)
    for section in result.sections:
        # The table says little of a system that counts no recovery. The lines of the others are for -v.
        if not (overview and overview.has_load and overview.figures[section.service].recovery):
            lines += [f"{section.service}: {line}" for line in section.lines_in_brief]
    if overview is None:
        lines += _operations(result)
    lines += map(str, result.clients)
    lines += [_sometimes(text, held) for text, held in result.sometimes if text != AT_THE_BUDGET]
    if result.account is None:
        lines += _not_done(result, FEW)
    return [*lines, *result.warnings, *_files(result)]


def summary_lines(result: RunRecord) -> list[str]:
    """All that a run has to say besides its checks."""
    stats = result.stats
    lines = [f"chosen at random: {choice}" for choice in result.drawn]
    lines += [*_fault_lines(result), *_leaders(result, MOST_LEADERS)]
    for section in result.sections:
        lines += [f"{section.service}: {line}" for line in section.lines]
    if result.overview is None:
        lines += _operations(result)
    lines += [line for service, figures in result.figures.items() for line in _outage_details(service, figures)]
    lines += map(str, result.clients)
    lines += [_sometimes(text, held) for text, held in result.sometimes]
    lines += [*_not_done(result, len(result.not_done)), *result.warnings, *_files(result)]
    return [*lines, f"network: {counted(result.messages, 'message')} sent, {stats.messages_lost:,} lost"]


def size_line(result: RunRecord, wall_seconds: float) -> str:
    """How long the run took, in virtual time, and in real time if that was measured."""
    took = f" in {wall_seconds:.2f} s{_speed(result.virtual_time / SECOND, wall_seconds)}" if wall_seconds else ""
    return f"{seconds(result.virtual_time)} of simulated time{took}, {counted(result.turns, 'turn')}"


def _speed(virtual: float, wall: float) -> str:
    """How much faster or slower the run was than real time."""
    if not virtual or not wall:
        return ""
    if virtual >= wall:
        return f" ({virtual / wall:,.{0 if virtual >= 10 * wall else 1}f} times as fast as real time)"
    return f" ({wall / virtual:,.{0 if wall >= 10 * virtual else 1}f} times slower than real time)"


def _fault_lines(result: RunRecord) -> list[str]:
    if result.effort is None:
        return [_faults(result)]
    # A few faults are worth their times, and a node's own crash must not go unmentioned.
    in_detail = [_faults(result)] if _one_by_one(result.faults) or result.stats.crashes else []
    return [*in_detail, *result.effort.lines()]


def _faults(result: RunRecord) -> str:
    nodes = result.stats.crashed_nodes
    times = f", {result.stats.crashes:,} times in total" if result.stats.crashes > len(nodes) else ""
    crashed = f"; {few_listed(nodes)} crashed on {'its' if len(nodes) == 1 else 'their'} own{times}" if nodes else ""
    return f"faults: {_one_by_one(result.faults) or _by_kind(result.faults) or 'none'}{crashed}"


def _one_by_one(faults: Sequence[Intervention]) -> str:
    """Each command with its time; empty if that would be too long."""
    typed = ", ".join(f"{fault.text} at {seconds(fault.at)}" for fault in faults[:LONGEST_FAULTS])
    if len(typed) > LONGEST_FAULTS:
        return ""
    said = [f"{_fault_in_words(fault)} at {seconds(fault.at)}" for fault in faults]
    return ("; " if any(", " in phrase for phrase in said) else ", ").join(said)


def _in_words(command: str) -> str:
    """Describe a simulated client's request. Any other command stays as it is."""
    request = _REQUEST.fullmatch(command)
    return f"client {request[3]} sends `{request[2]}` to the {request[1]} service" if request else command


def _fault_in_words(fault: Intervention) -> str:
    """Describe a request, or a plain `partition`, `cut` or `heal`. Any other command stays as it is."""
    if fault.is_request:
        return _in_words(fault.text)
    match parse(fault.text):
        case Partition(sides):
            return "partition the network into " + join_with_and([f"({', '.join(names_in(side))})" for side in sides])
        case OnLinks("cut", sources, targets, both, message=""):
            one = join_with_and(names_in(sources))
            other = join_with_and(names_in(targets))
            return f"cut {one} off from {other}" if both else f"cut traffic from {one} to {other}"
        case HealAll():
            return "heal the network"
    return fault.text


def _by_kind(faults: Sequence[Intervention]) -> str:
    kinds = Counter(fault.text.split()[fault.is_request] for fault in faults)  # The verb may follow a service.
    counts = [f"{times:,} `{kind}`" for kind, times in kinds.most_common(MOST_KINDS)]
    if others := sum(times for _, times in kinds.most_common()[MOST_KINDS:]):
        counts.append(f"{others:,} of other kinds")
    return f"{counted(len(faults), 'command')} in total ({', '.join(counts)})" if faults else ""


def _leaders(result: RunRecord, most: int) -> Iterator[str]:
    if result.leaders:
        shown = [f"{leader.node} (term {leader.term}, from {seconds(leader.at)})" for leader in result.leaders[:most]]
        more = f" and {len(result.leaders) - most} more" if len(result.leaders) > most else ""
        yield f"leaders: {', '.join(shown)}{more}"


def _outage_details(service: str, figures: ServiceFigures) -> Iterator[str]:
    """What the sentence on a partial outage leaves out, and the error that clients got most often."""
    if figures.peak and figures.peak.shards:
        full = value_of(figures, "longest_full_outage")
        shards = few_listed(figures.peak.shards, MOST_SHARDS)
        yield f"{service}: the longest outage affected {shards}"
        if figures.longest_full_outage:
            yield f"{service}: the longest period in which no requests at all were served lasted {full}"
        elif figures.longest_full_outage == 0:
            yield f"{service}: no outage affected the whole service"
    if figures.error:
        yield f'{service}: the most frequent error was "{figures.error}"'


def _operations(result: RunRecord) -> Iterator[str]:
    """What programs and real clients got. Their operations go on in the settle phase."""
    stats = result.stats
    outage = stats.longest_outage // MS * MS
    wait = stats.longest_wait // MS * MS
    lasted = f"the longest outage lasted {write_duration(outage)}" if outage else "there was no outage"
    if not outage and result.is_idle and result.faults and not result.clients:
        lasted = NOT_MEASURED
    elif not outage and wait >= LONG_WAIT:
        lasted = f"{lasted} of the whole service, but a request waited {write_duration(wait)}"
    if not stats.operations_ok + stats.operations_refused + stats.operations_unknown:
        yield from [f"clients: {lasted}"] if outage else []
        return
    others = (
        (stats.operations_refused, "failed"),
        (stats.operations_unknown, "had an unknown outcome"),
        (stats.operations_under_way, "had not finished when the run ended"),
    )
    counts = [f"{counted(stats.operations_ok, 'request')} succeeded", *(f"{n:,} {what}" for n, what in others if n)]
    yield f"clients: {', '.join(counts)}; {lasted}"


def _sometimes(condition: str, held: bool) -> str:
    return f"{condition}: {'yes' if held else 'not in this run'}"


def _not_done(result: RunRecord, most: int) -> Iterator[str]:
    for command in result.not_done[:most]:
        outcome = "It was rejected" if command.outcome == "refused" else "Its outcome is unknown"
        yield f"did not succeed: {_in_words(command.command)} at {seconds(command.at)}. {outcome}: {command.reason}"
    if len(result.not_done) > most:
        yield f"{counted(len(result.not_done) - most, 'more command')} did not succeed"


def _files(result: RunRecord) -> Iterator[str]:
    for line, times in Counter(result.files).items():
        yield f"file {line}{f' ({times} times)' if times > 1 else ''}"
