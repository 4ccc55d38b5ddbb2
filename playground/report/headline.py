"""The headline of a report: a paragraph for each affected service, the worst first, then what moved, and the verdict.

The checks run after all faults are cleared, so they alone would hide what stayed down. `impact` has the sentences on
outages, failed requests and latency.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Sequence

from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks.invariants import INVARIANTS
from playground.checks.verdict import CheckResult
from playground.health.backlog import LONG_UNREAD, Unread
from playground.health.faults import together
from playground.io.escaping import visible
from playground.record.figures import LoadWindow, ServiceFigures
from playground.record.overview import Overview
from playground.record.run_record import STEPS, RunRecord
from playground.record.weaknesses import HANGING, HARMS, harm_of_check
from playground.record.words.groups import group_headline, group_title
from playground.record.words.impact import ServiceImpact, unaffected_sentences
from playground.record.words.load import load_headline, overload_sentence
from playground.record.words.moves import expired_sentence, moved_sentence
from playground.record.words.sentences import what_stopped
from playground.record.words.topics import topic_outages_sentence
from playground.report.outcomes import leader_outcome, outcome_sentences
from playground.report.results import Results, results_of
from playground.report.sentences import tally, verdict_line
from playground.text.phrases import as_sentence, at_least, lasting, they
from playground.text.phrases import listed as few_listed
from playground.text.values import join_with_and


def headline(result: RunRecord) -> str:
    """Return the `headline_sentences` of a finished run as one paragraph."""
    results = results_of(result.overview, result) if result.overview else None
    return " ".join(headline_sentences(result, results))


def headline_sentences(result: RunRecord, results: Results | None) -> list[str]:
    """Describe a finished run, the worst first, and add the verdict if it passes.

    A run with too few requests to summarize has a headline only if it had a lasting impact, or if data moved.
    """
    stuck_consumers = list(_stuck_consumers(result))
    if results is None:
        sentences = _sentences(list(result.figures.values()), stuck_consumers, impact=())
    else:
        sentences = measured_sentences(results, stuck_consumers)
    if result.outcome != "pass" or result.interrupted:
        return sentences

    services = list(result.figures.values())
    if broken := broken_checks(result):
        verb = "expects" if any(check.expected == "fail" for check in broken) else "allows"
        verdict = f"A guarantee was broken, as the scenario {verb}."
    elif any(service.lost_writes for service in services):
        verdict = "The scenario accepts that loss."
    elif result.excused:
        verdict = f"{_nothing_lost(result)} This configuration allows {_allowed(result)}.".lstrip()
    elif any(_losses(services)):  # Skipping deleted records breaks no guarantee, but the consumers have lost them.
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
    if not results.phases:
        return _sentences(list(services.values()), found_by_checks, risks, calm_windows)

    impacts = {name: ServiceImpact(overview, name, results.latency_rises.get(name, ())) for name in services}
    paragraphs = []
    unaffected = []
    for name in sorted(services, key=lambda name: impacts[name].impact.severity, reverse=True):
        paragraph = _paragraph(name, services[name], impacts[name], results)
        if paragraph:
            paragraphs.append(paragraph)
        elif _has_requests(name, overview):
            unaffected.append(impacts[name])

    is_alone = len(services) == 1
    for sentence in unaffected_sentences(unaffected, with_latency=is_alone and overview.has_load):
        paragraphs.append(" ".join([sentence, *(leader_outcome(overview) if is_alone else ())]))
    everything = list(services.values())
    load = "" if any(figures.overloads for figures in everything) else load_headline(everything, calm_windows)
    stuck = [_sentence(clause) for clause in found_by_checks]
    return list(filter(None, [*stuck, *paragraphs, *risks, load, _changes(everything)]))


def _has_requests(service: str, overview: Overview) -> bool:
    return bool(overview.figures[service].requests) and service not in overview.idle


def _paragraph(service: str, figures: ServiceFigures, impact: ServiceImpact, results: Results) -> str:
    """Describe one service: lost data first, then its worst outage and the outcome. It is empty if all went well."""
    overview = results.overview
    has_incidents = impact.is_affected and _has_requests(service, overview)
    losses = list(_losses([figures]))
    remaining = list(_behind([figures]))
    if not (has_incidents and impact.states_what_lasts):
        remaining = [*_down([figures]), *_unserved([figures]), *remaining]

    sentences = [_sentence("; ".join(losses)) if losses else ""]
    is_overload_first = impact.is_due_to_overload or not has_incidents
    if figures.overloads and is_overload_first:
        sentences.append(overload_sentence(figures))
    if has_incidents:
        sentences.append(impact.text())
    if has_incidents or service in overview.idle:  # Idle topics have outages even without any requests.
        sentences.append(topic_outages_sentence(figures))
    if figures.overloads and not is_overload_first:
        sentences.append(overload_sentence(figures, with_requests=False))
    if remaining:
        sentences.append(f"At the end, {together(remaining)}.")
    groups = overview.incidents[service].groups
    sentences += [_stale_reads([figures]), *(text for group in groups for text in group_headline(group))]
    sentences.append(_consumers([figures]))
    if not any(sentences):
        return ""

    if not impact.is_affected and _has_requests(service, overview):
        sentences += unaffected_sentences([impact], with_latency=False)
    end_states = {service: overview.end_states[service]} if service in overview.end_states else {}
    sentences += leader_outcome(replace(overview, end_states=end_states))
    return " ".join(filter(None, sentences))


def _changes(services: Sequence[ServiceFigures]) -> str:
    changes = [moved_sentence(services), *outcome_sentences(services), expired_sentence(services)]
    return " ".join(filter(None, changes))


def _sentences(
    services: Sequence[ServiceFigures],
    found_by_checks: Sequence[str],
    impact: Sequence[str],
    windows: Sequence[LoadWindow] = (),
) -> list[str]:
    """Describe a run that has too few requests for a paragraph on each service."""
    damage = _harm(services, found_by_checks)
    load = load_headline(services, windows)
    # An overload explains what stayed down, so it comes first unless data was lost.
    is_load_first = any(service.overloads for service in services) and not any(_losses(services))
    opening = [load, damage] if is_load_first else [damage, load]

    sentences = [*opening, *impact, _stale_reads(services), _consumers(services), _changes(services)]
    return list(filter(None, sentences))


def _consumers(services: Sequence[ServiceFigures]) -> str:
    """Report the records that were consumed twice, and any consumer lag that no outage of its length explains."""
    sentences = []
    for service in services:
        lag = service.unread_for or 0
        if lag - (service.longest_outage or 0) >= LONG_UNREAD:
            records = counted(service.peak_lag or 0, "record")
            place = service.title
            if len(service.groups) > 1:
                group = max(service.groups, key=lambda name: service.groups[name].unread_for)
                place = group_title(group)
                records = counted(service.groups[group].peak_lag, "record")
            time = f"at least {at_least(lag)}" if service.is_lower_bound("unread_for") else lasting(lag)
            sentences += [f"Consumer lag in {place} reached {time} ({records}).", _hot_partition(service.unread)]
        sentences.append(_duplicates(service))
    return " ".join(filter(None, sentences))


def _hot_partition(longest: Unread | None) -> str:
    if longest is None or not longest.hot_share:
        return ""
    traffic = f"{visible(longest.shard)}, which received {longest.hot_share}% of its topic's records"
    return f"The longest lag was in {traffic}. Only one consumer of a group can read a partition."


def _duplicates(service: ServiceFigures) -> str:
    late = service.read_twice_in_healing
    in_time = (service.read_twice or 0) - late
    if not in_time:
        return f"Consumers received {counted(late, 'record')} twice after the last step." if late else ""
    more = f" (and {late:,} more after the last step)" if late else ""
    return f"Consumers received {counted(in_time, 'record')} twice{more}."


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
    harm = "data was lost" if any(_losses(list(result.figures.values()))) else "the run ended in a degraded state"
    return f"{tally(result)}{which}, but {harm}."


def broken_checks(result: RunRecord) -> list[CheckResult]:
    """The checks that fail, unless by design. The invariants come last, because they say least."""
    failed = (check for check in result.checks if check.holds is False and check.name not in (STEPS, *result.excused))
    return sorted(failed, key=lambda check: (check.is_expected_failure, check.name.endswith(INVARIANTS)))


def _stale_reads(services: Sequence[ServiceFigures]) -> str:
    stale = _total(services, lambda service: service.stale_reads, "stale read")
    return f"Clients got {stale}." if stale else ""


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
    return lasting_harm_in(list(result.figures.values()), list(_stuck_consumers(result)))


def lasting_harm_in(services: Sequence[ServiceFigures], found_by_checks: Sequence[str] = ()) -> str:
    """Describe the lasting damage to these services, or else the overloads that still delay their clients."""
    overloaded = [service for service in services if service.is_lower_bound("overloaded_for") and service.waiting]
    return _harm(services, found_by_checks) or load_headline(overloaded)


def _harm(services: Sequence[ServiceFigures], found_by_checks: Sequence[str] = ()) -> str:
    clauses = [*_losses(services), *found_by_checks]
    if at_the_end := [*_down(services), *_unserved(services), *_behind(services)]:
        clauses.append(f"at the end, {together(at_the_end)}")
    return _sentence("; ".join(clauses)) if clauses else ""


def _sentence(clause: str) -> str:
    return f"{clause[0].upper()}{clause[1:]}."


def _losses(services: Sequence[ServiceFigures]) -> Iterator[str]:
    if lost := _total(services, lambda service: service.lost_writes, "acknowledged write"):
        yield f"data was lost: {lost}"
    if missed := _total(services, lambda service: service.never_read, "record"):
        yield f"consumers skipped {missed}"


def _stuck_consumers(result: RunRecord) -> Iterator[str]:
    checks = (check for check in result.checks if harm_of_check(check.name) == HANGING)
    if count := sum(check.total for check in checks):
        yield f"consumers of committed records are stuck at {counted(count, HANGING)}"


def _total(services: Sequence[ServiceFigures], figure: Callable[[ServiceFigures], int | None], noun: str) -> str:
    """`3 writes in the ring and 4 in the broker`; empty if no service has any."""
    parts: list[str] = []
    for service in services:
        if count := figure(service):
            amount = f"{count:,}" if parts else counted(count, noun)
            parts.append(f"{amount} in {service.title}")
    return join_with_and(parts) if parts else ""


def _down(services: Sequence[ServiceFigures]) -> Iterator[str]:
    subjects = [subject for service in services for subject in _what_is_down(service)]
    subjects.sort(key=lambda subject: subject[1])  # In "reads from A, B and C", B and C would be misread.
    if subjects:
        is_plural = len(subjects) > 1 or subjects[0][1]
        yield f"{join_with_and([words for words, _ in subjects])} {'are' if is_plural else 'is'} still unavailable"


def _what_is_down(figures: ServiceFigures) -> Iterator[tuple[str, bool]]:
    """Each in words, and whether these are a plural."""
    periods = [period for period in figures.periods if period.lasts and not period.client]
    if not periods:
        stayed = (
            unavailability for unavailability in figures.further_stoppages if unavailability in figures.stayed_down
        )
        for unavailability in stayed:
            whose = "new clients' " if unavailability.has_fenced_leader else ""
            yield f"{whose}{what_stopped(unavailability, figures.shard_noun)} in {figures.title}", True
        return
    count = len({shard for period in periods for shard in period.shards})
    total = max(period.shard_count for period in periods)
    is_part = all(period.shards for period in periods) and count < total
    place = f"{count:,} of {figures.title}'s {counted(total, figures.shard_noun)}" if is_part else figures.title
    if is_part and any(period.has_all_asked and not period.only for period in periods):
        # A count would suggest that the others are served.
        yield f"every {figures.shard_noun} that clients ask for in {figures.title}", False
        return
    kinds = {period.only for period in periods if is_part or not period.shards} or {period.only for period in periods}
    if kinds == {"reads"}:
        yield f"reads from {place}", True
    elif kinds == {"writes"}:
        yield f"writes to {place}", True
    else:
        yield place, is_part and count > 1


def _unserved(services: Sequence[ServiceFigures]) -> Iterator[str]:
    stranded = [
        (period, service.title) for service in services for period in service.periods if period.lasts and period.client
    ]
    if stranded:
        clients = sorted({period.client for period, _ in stranded})
        titles = list(dict.fromkeys(title for _, title in stranded))
        verb = "is" if len(titles) == 1 else "are"
        yield f"{join_with_and(titles)} {verb} unavailable to {join_with_and(clients)}"


def _behind(services: Sequence[ServiceFigures]) -> Iterator[str]:
    names = [f'"{visible(name)}"' for service in services for name, group in service.groups.items() if group.is_behind]
    if names:
        yield f"the {'group' if len(names) == 1 else 'groups'} {they(names, 'is', 'are')} behind"
