"""The headline of a report: a paragraph for each affected service, the worst first, then what moved, and the verdict.

The paragraphs consist of the `findings` of the record, so a comparison can state the same ones.
"""

from collections import Counter
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks import INVARIANTS, CheckResult
from playground.health import Held
from playground.io import visible
from playground.record import (
    HANGING,
    HARMS,
    STEPS,
    LoadWindow,
    Overview,
    RunRecord,
    ServiceFigures,
    ServiceImpact,
    as_statement,
    consumer_sentences,
    expired_sentence,
    findings_of,
    harm_sentence,
    has_spare_consumers,
    idle_words,
    instant,
    is_risk,
    lasting_harm_in,
    load_headline,
    loss_clauses,
    moved_sentence,
    stale_reads_sentence,
    stuck_consumers,
    unaffected_sentences,
)
from playground.report.results import Results, results_of
from playground.report.sentences import tally, verdict_line
from playground.text import as_sentence, join_with_and, they
from playground.text import listed as few_listed

MOST_JOINED = 3
"""Of more findings on one service than this, each gets a paragraph of its own."""


def headline(result: RunRecord) -> str:
    """Return the `headline_sentences` of a finished run as one paragraph."""
    results = results_of(result.overview, result) if result.overview else None
    return " ".join(headline_sentences(result, results))


def headline_sentences(result: RunRecord, results: Results | None) -> list[str]:
    """Describe a finished run, the worst first, and add the verdict if it passes.

    A run with too few requests to summarize has a headline only if it had a lasting impact, or if data moved.
    """
    stuck = list(stuck_consumers(result.checks))
    if results is None:
        sentences = _sentences(list(result.figures.values()), stuck, impact=())
    else:
        sentences = measured_sentences(results, stuck)
    if result.outcome != "pass" or result.interrupted:
        return sentences

    services = list(result.figures.values())
    if broken := broken_checks(result):
        verb = "expects" if any(check.expected == "fail" for check in broken) else "allows"
        verdict = f"A guarantee was broken, as the scenario {verb}."
    elif not result.checks:  # The record of a live run has only the checks that have failed.
        return sentences
    elif any(service.lost_writes for service in services):
        verdict = "The scenario accepts that loss."
    elif result.excused:
        verdict = f"{_nothing_lost(result)} This configuration allows {_allowed(result)}.".lstrip()
    elif any(loss_clauses(services)):  # Skipping deleted records breaks no guarantee, but the consumers have lost them.
        return sentences
    elif any(service.stale_reads for service in services):
        verdict = "No guarantee was broken: this configuration allows stale reads."
    elif sentences:
        verdict = "No guarantee was broken."
    else:
        return []
    if result.excused and len(sentences) > 1:  # "That loss" would seem to refer to the last service.
        return [*sentences, verdict]
    # The verdict is short, and shares a line with the last item.
    return [*sentences[:-1], " ".join([*sentences[-1:], verdict])]


def measured_sentences(results: Results, found_by_checks: Sequence[str] = ()) -> list[str]:
    """Describe what a run has measured. `found_by_checks` has further clauses on lasting damage."""
    overview = results.overview
    services = {name: replace(figures, title=overview.title_of(name)) for name, figures in overview.figures.items()}
    windows = [reaction.load.calm for step in results.steps for reaction in step.reactions.values()]
    calm_windows = [window for window in windows if window]
    risks = [visible(value.headline) for row in results.summary for value in row.values.values()]
    if not results.shown_phases:
        return _sentences(list(services.values()), found_by_checks, risks, calm_windows)

    impacts = {name: ServiceImpact(overview, name, results.latency_rises.get(name, ())) for name in services}
    paragraphs = []
    unaffected = []
    for name in sorted(services, key=lambda name: impacts[name].impact.severity, reverse=True):
        findings = findings_of(overview, name, results.latency_rises.get(name, ()))
        if sentences := [finding.text for finding in findings if not is_risk(finding)]:
            sentences[-1] = " ".join([sentences[-1], *_remarks(name, impacts[name], overview)])
            paragraphs += sentences if len(sentences) > MOST_JOINED else [" ".join(sentences)]
        elif overview.has_requests(name):
            unaffected.append(impacts[name])

    is_alone = len(services) == 1
    for sentence in unaffected_sentences(unaffected, with_latency=is_alone and overview.has_load):
        paragraphs.append(" ".join([sentence, *(_leader_outcome(overview) if is_alone else ())]))
    everything = list(services.values())
    load = "" if any(figures.overloads for figures in everything) else load_headline(everything, calm_windows)
    stuck = [as_statement(clause) for clause in found_by_checks]
    return list(filter(None, [*stuck, *paragraphs, *risks, load, _changes(everything)]))


def _remarks(service: str, impact: ServiceImpact, overview: Overview) -> Iterator[str]:
    """Yield what follows the findings of a service: that its requests were unaffected, and who was elected."""
    if not impact.is_affected and overview.has_requests(service):
        yield from unaffected_sentences([impact], with_latency=False)
    yield from _leader_outcome(replace(overview, end_states={service: overview.end_states[service]}))


def _changes(services: Sequence[ServiceFigures]) -> str:
    changes = [moved_sentence(services), *_outcome_sentences(services), expired_sentence(services)]
    return " ".join(filter(None, changes))


def _sentences(
    services: Sequence[ServiceFigures],
    found_by_checks: Sequence[str],
    impact: Sequence[str],
    windows: Sequence[LoadWindow] = (),
) -> list[str]:
    """Describe a run that has too few requests for a paragraph on each service."""
    damage = harm_sentence(services, found_by_checks)
    load = load_headline(services, windows)
    # An overload explains what stayed down, so it comes first unless data was lost.
    is_load_first = any(service.overloads for service in services) and not any(loss_clauses(services))
    opening = [load, damage] if is_load_first else [damage, load]

    sentences = [*opening, *impact, stale_reads_sentence(services), consumer_sentences(services), _changes(services)]
    return list(filter(None, sentences))


def own_words(result: RunRecord) -> list[str]:
    """The result as the scenario's `show` steps state it. That may be false if the run has gone otherwise."""
    if result.account is None or result.outcome != "pass" or result.failed_steps:
        return []
    return [as_sentence(visible(point), result.account.names) for point in result.account.points]


def closing_words(result: RunRecord, verbose: bool) -> str:
    """The verdict in a few words, for the end of a report."""
    if result.outcome != "pass":
        names = [check.name for check in result.checks if check.verdict != "pass" and check.name != STEPS]
        if any(check.name == STEPS and check.verdict != "pass" for check in result.checks):
            names += dict.fromkeys(f"line {step.line}" for step in result.failed_steps) or [STEPS]
        return f"The run {'is undecided' if result.is_undecided else 'failed'}: see {few_listed(names)} above."
    expected = [check.name for check in result.checks if check.is_expected_failure]
    which = f" ({few_listed(expected)})" if expected else ""
    if not lasting_harm(result):
        return f"{tally(result)}{which}." if expected else verdict_line(result, verbose)
    harm = "data was lost" if any(loss_clauses(list(result.figures.values()))) else "the run ended in a degraded state"
    return f"{tally(result)}{which}, but {harm}."


def broken_checks(result: RunRecord) -> list[CheckResult]:
    """The checks that fail, unless by design. The invariants come last, because they say least."""
    failed = (check for check in result.checks if check.holds is False and check.name not in (STEPS, *result.excused))
    return sorted(failed, key=lambda check: (check.is_expected_failure, check.name.endswith(INVARIANTS)))


def _noticed(result: RunRecord) -> list[tuple[str, str, int]]:
    """The harm by design that clients can notice, each kind once, as its service, its noun and its count."""
    harms = (
        (finding.service, *harm) for finding in result.by_design if finding.is_accepted for harm in finding.harm.items()
    )
    return [(service, noun, count) for service, noun, count in dict.fromkeys(harms) if noun in HARMS.values()]


def _nothing_lost(result: RunRecord) -> str:
    """A check of the servers' own state can fail although the clients have lost nothing."""
    lost = [
        result.figures[finding.service].lost_writes for finding in result.by_design if finding.service in result.figures
    ]
    if not lost or _noticed(result):
        return ""
    return "No write is known to be lost." if None in lost else "No write was lost."


def _allowed(result: RunRecord) -> str:
    """Name the expected impact, as in `the 9 stale reads`."""
    harms = _noticed(result)
    if any(noun == HANGING for _, noun, _ in harms):
        return "that harm"
    if not harms:
        return "some checks to fail" if len(result.excused) > 1 else "one check to fail"
    counts: Counter[str] = Counter()
    for _, noun, count in harms:
        counts[noun] += count
    parts = [counted(count, noun) for noun, count in counts.items()]
    return f"the {join_with_and(parts)}"


def lasting_harm(result: RunRecord) -> str:
    """Describe the data that is lost or blocked, and what was down or behind at the last step; empty if nothing was."""
    return lasting_harm_in(list(result.figures.values()), list(stuck_consumers(result.checks)))


def _outcome_sentences(services: Sequence[ServiceFigures]) -> Iterator[str]:
    """Yield when data had moved and was fully replicated again, which voters and locks changed, and who is idle."""
    yield from _data_outcome(services)
    for figures in services:
        yield from _voter_outcome(figures)
        yield from _lock_outcome(figures)
        yield from _idle_consumers(figures)


def _leader_outcome(overview: Overview) -> Iterator[str]:
    """Yield the last election of each service whose clients use its leader, or that the faults have caused none."""
    for end in overview.end_states.values():
        elections = len(end.elected) - 1
        if elections > 0 and not end.has_shard_leaders:
            last = end.elected[-1]
            count = f", in the last of {elections:,} elections" if elections > 1 else ""
            yield f"{last.node} was elected leader at {instant(last.since)}{count}."
        elif elections == 0 and end.leader and overview.faults and not end.has_shard_leaders:
            yield f"{end.leader} remained the leader."


def _data_outcome(services: Sequence[ServiceFigures]) -> Iterator[str]:
    moves = [move for figures in services for move in figures.moves if move.kind.is_data and move.gained]
    unfinished = {move.kind for move in moves if move.is_open and move.pending}
    if Held.COPIES in unfinished:
        yield "Data was still moving when the run ended."
    elif unfinished:  # Its replicas may all have caught up.
        yield "A reassignment was still in progress when the run ended."
    elif any(move.is_open for move in moves):
        yield "All data had been copied when the run ended, but the change had not completed."
    elif moves:
        yield f"The last move ended at {instant(max(move.until for move in moves))}."

    under_replicated = [figures.title for figures in services if any(period.is_open for period in figures.shortages)]
    if under_replicated:
        yield f"Some data in {join_with_and(under_replicated)} was still under-replicated at the end."


def _idle_consumers(figures: ServiceFigures) -> Iterator[str]:
    for group in figures.holdings:
        if has_spare_consumers(group):
            yield visible(f'In the group "{group.group}", {idle_words(group)}.')


def _voter_outcome(figures: ServiceFigures) -> Iterator[str]:
    moves = [move for move in figures.moves if move.kind is Held.VOTES and (move.joined or move.left)]
    if not moves:
        return
    last = moves[-1]
    change = they(last.joined, "joined", "joined") if last.joined else they(last.left, "left", "left")
    voters = counted(len(last.after.counts), "voter")
    yield f"{change} {figures.title} at {instant(last.until)} (now {voters})."


def _lock_outcome(figures: ServiceFigures) -> Iterator[str]:
    """Yield the handover of a lock, if there was exactly one. More of them are the routine of a workload."""
    moves = [move for move in figures.moves if move.kind is Held.LOCKS]
    handovers = [(move.until, handover) for move in moves for handover in move.hand_overs if handover.new]
    if len(handovers) == 1:
        at, handover = handovers[0]
        if handover.old and handover.new != handover.old:
            yield visible(f"The lock {handover.item} passed from {handover.old} to {handover.new} at {instant(at)}.")
