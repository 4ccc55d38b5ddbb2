"""The sentence that says how a run ended. Checks pass once the faults are healed, so they hide what stayed down."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from algorithms.machine import counted
from playground.checks.invariants import INVARIANTS
from playground.checks.verdict import CheckResult
from playground.figures.record import ServiceFigures
from playground.figures.words.load import load_headline
from playground.figures.words.moves import expired_sentence, moved_sentence
from playground.figures.words.outages import extent_of
from playground.figures.words.sentences import what_stopped
from playground.io.escaping import visible
from playground.io.wording import join_with_and
from playground.runs.playing.overview import Overview
from playground.runs.playing.result import STEPS, RunResult
from playground.runs.playing.weaknesses import HANGING, HARMS
from playground.runs.reports.contrasts import client_by_system, failures_by_fault
from playground.runs.reports.sentences import tally, verdict_line
from playground.status.backlog import LONG_UNREAD
from playground.status.faults import together
from playground.status.slow_threshold import SLOW_THRESHOLD
from playground.status.words import as_sentence, lasting, they
from playground.status.words import listed as few_listed


def headline(result: RunResult) -> str:
    """How it ended, the worst first, and what the checks make of that if they pass.

    A run with too few requests to sum them up has a headline only if harm was done.
    """
    return _with_load(list(result.figures.values()), _ending_and_verdict(result))


def _with_load(services: Sequence[ServiceFigures], sentences: str) -> str:
    """The load comes first, unless data is lost or something stays down."""
    load = load_headline(services)
    is_graver = any(_losses(services)) or (_harm(services) and not any(service.overloads for service in services))
    return f"{sentences} {load}".strip() if is_graver else f"{load} {sentences}".strip()


def _ending_and_verdict(result: RunResult) -> str:
    overview = result.overview
    lasting_part = _lasting_damage(result)
    harm = f"{_overload(result)} {lasting_part}".lstrip() if lasting_part else ""
    moved = _changes_of_hands(list(result.figures.values()))
    ending = f"{harm} {moved}".strip()
    if not harm and overview and not overview.is_sparse:
        ending = _recovery_and_moves(overview, moved)
    if result.outcome != "pass" or result.interrupted:
        return ending
    stale = _stale_reads(result)
    if broken := broken_checks(result):
        verb = "expects" if any(check.expected == "fail" for check in broken) else "allows"
        sentences = [harm, stale, moved, f"A guarantee was broken, as the scenario {verb}."]
    elif result.excused:
        sentences = [ending, _nothing_lost(result), f"The run passes: {_allowed(result)} expected."]
    elif ending or stale or load_headline(list(result.figures.values())):
        sentences = [harm, stale, moved if harm else ending, "No guarantee was broken."]
    else:
        sentences = []
    return " ".join(filter(None, sentences))


def headline_so_far(overview: Overview) -> str:
    """The same for a run that goes on, and so has no verdict yet."""
    services = list(overview.figures.values())
    moved = _changes_of_hands(services)
    if harm := _harm(services):
        return _with_load(services, f"{harm} {moved}".strip())
    return _with_load(services, _recovery_and_moves(overview, moved))


def _recovery_and_moves(overview: Overview, moved: str) -> str:
    """If clients have noticed nothing, what has moved is the news of the run, and so it comes first."""
    sentences = [_recovery(overview), moved]
    services = [service for service in overview.figures.values() if service.requests]
    had_outage = any(service.longest_outage or _had_unasked_outage(service) for service in services)
    if not had_outage and any(service.overloads for service in services):  # "No outage" would sound like good news.
        others = _further_harm(services, 0)
        sentences[0] = _sentence(together(others)) if others else ""
    elif not had_outage and not _further_harm(services, 0):
        sentences.reverse()
    return " ".join(filter(None, sentences))


def _changes_of_hands(services: Sequence[ServiceFigures]) -> str:
    return f"{moved_sentence(services)} {expired_sentence(services)}".strip()


def own_words(result: RunResult) -> list[str]:
    """The result as the scenario's `show` steps state it. That may be false if the run has gone otherwise."""
    if result.account is None or result.outcome != "pass" or result.failed_steps:
        return []
    return [as_sentence(visible(point), result.account.names) for point in result.account.points]


def closing_words(result: RunResult, verbose: bool) -> str:
    """The verdict in a few words, for the end of a report."""
    if result.outcome != "pass":
        names = [check.name for check in result.checks if check.verdict != "pass" and check.name != STEPS]
        if any(check.name == STEPS and check.verdict != "pass" for check in result.checks):
            names += dict.fromkeys(f"line {step.line}" for step in result.failed_steps) or [STEPS]
        return f"The run {'is undecided' if result.is_undecided else 'failed'}: see {few_listed(names)} above."
    if not lasting_harm(result):
        return verdict_line(result, verbose)
    harm = "data was lost" if any(_losses(list(result.figures.values()))) else "the run ended in a degraded state"
    return f"{tally(result)}; {harm}."


def broken_checks(result: RunResult) -> list[CheckResult]:
    """The checks that fail, unless by design. The invariants come last, because they say least."""
    failed = (check for check in result.checks if check.holds is False and check.name not in (STEPS, *result.excused))
    return sorted(failed, key=lambda check: (check.is_expected_failure, check.name.endswith(INVARIANTS)))


def _stale_reads(result: RunResult) -> str:
    stale = _total(list(result.figures.values()), lambda service: service.stale_reads, "stale read")
    return f"Clients got {stale}." if stale else ""


def _overload(result: RunResult) -> str:
    """A slow processor fails requests everywhere, so the few shards that count as down would understate it."""
    clauses = [
        f"{service.title} was overloaded, and {service.failed:,} of its {counted(service.requests, 'request')} failed"
        for service in result.figures.values()
        if service.hindrance and service.failed and not service.overloads
    ]
    return _sentence("; ".join(clauses)) if clauses else ""


def _noticed(result: RunResult) -> list[tuple[str, str, int]]:
    """The harm by design that clients can notice, each kind once, as its service, its noun and its count."""
    harms = (
        (finding.service, *harm) for finding in result.by_design if finding.is_accepted for harm in finding.harm.items()
    )
    return [(service, noun, count) for service, noun, count in dict.fromkeys(harms) if noun in HARMS.values()]


def _nothing_lost(result: RunResult) -> str:
    """A check of the servers' own state can fail although the clients have lost nothing."""
    lost = [
        result.figures[finding.service].lost_writes for finding in result.by_design if finding.service in result.figures
    ]
    if not lost or _noticed(result) or any(service.lost_writes for service in result.figures.values()):
        return ""
    return "No write is known to be lost." if None in lost else "No write was lost."


def _allowed(result: RunResult) -> str:
    """`9 stale reads in the ring are`, with the verb."""
    harms = _noticed(result)
    if any(noun == HANGING for _, noun, _ in harms):
        return "that harm is"
    if any(service.lost_writes for service in result.figures.values()):
        return "that loss is"
    if not harms:
        return "what its checks found is"
    titles = {name: figures.title for name, figures in result.figures.items()}
    parts = [f"{counted(count, noun)} in {titles.get(service, service)}" for service, noun, count in harms]
    return f"{join_with_and(parts)} {'is' if sum(count for *_, count in harms) == 1 else 'are'}"


def lasting_harm(result: RunResult) -> str:
    """The `_lasting_damage`, or else the overloads that clients still feel at the last step."""
    felt = [
        service for service in result.figures.values() if service.is_lower_bound("overloaded_for") and service.waiting
    ]
    return _lasting_damage(result) or load_headline(felt)


def _lasting_damage(result: RunResult) -> str:
    """The data that is lost or blocked, and what was down or behind at the last step; empty if there is neither."""
    return _harm(list(result.figures.values()), list(_stuck_consumers(result)))


def _harm(services: Sequence[ServiceFigures], found_by_checks: Sequence[str] = ()) -> str:
    clauses = [*_losses(services), *found_by_checks]
    if at_the_end := [*_down(services), *_unserved(services), *_behind(services)]:
        clauses.append(f"at the end, {together(at_the_end)}")
    return _sentence("; ".join(clauses)) if clauses else ""


def _sentence(clause: str) -> str:
    return f"{clause[0].upper()}{clause[1:]}."


def _losses(services: Sequence[ServiceFigures]) -> Iterator[str]:
    if lost := _total(services, lambda service: service.lost_writes, "acknowledged write"):
        yield f"data is lost: {lost}"
    if missed := _total(services, lambda service: service.never_read, "record"):
        yield f"consumers never get {missed}"


def _stuck_consumers(result: RunResult) -> Iterator[str]:
    checks = (check for check in result.checks if HARMS.get(check.name.rpartition(":")[2]) == HANGING)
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
        yield f"{join_with_and([words for words, _ in subjects])} {'are' if is_plural else 'is'} still down"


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
        yield f"requests of {join_with_and(clients)} to {join_with_and(titles)} are not served"


def _behind(services: Sequence[ServiceFigures]) -> Iterator[str]:
    names = [f'"{visible(name)}"' for service in services for name, group in service.groups.items() if group.is_behind]
    if names:
        yield f"the {'group' if len(names) == 1 else 'groups'} {they(names, 'is', 'are')} behind"


def _recovery(overview: Overview) -> str:
    """How a run without lasting harm has gone."""
    services = [service for service in overview.figures.values() if service.requests]
    if all(service.longest_outage is None for service in services):
        return "No outage was measured."
    outages = [_longest_outage(overview, name) for name, service in overview.figures.items() if service.requests]
    longest = max(length for length, _ in outages)
    is_start_left_out = longest < max(service.longest_outage or 0 for service in services)
    when = " after the start" if is_start_left_out else ""
    if longest:
        text = f"The longest outage{when} lasted {_outage_by_system(services, outages)}. Nothing is down at the end"
    else:
        text = "No request met an outage" if any(map(_had_unasked_outage, services)) else "No system had an outage"
        text += when

    of_client = client_by_system(services)
    of_failures = "" if any(service.overloads for service in services) else failures_by_fault(overview)
    if others := _further_harm(services, longest, with_clients=not of_client, with_failures=not of_failures):
        text += f", but {together(others)}"
    return " ".join(filter(None, (of_client, of_failures, f"{text}.")))


def _outage_by_system(services: Sequence[ServiceFigures], outages: Sequence[tuple[int, str]]) -> str:
    """`231 ms in Raft and 1 s in the broker (4 of 6 partitions); the ring had none`."""
    parts = []
    spared = []
    for figures, (length, extent) in zip(services, outages, strict=True):
        if length:
            place = f" in {figures.title}" if len(services) > 1 else ""
            detail = f" ({extent})" if extent else ""
            parts.append(f"{lasting(length)}{place}{detail}")
        elif figures.longest_outage is not None and not figures.cut_off and not _had_unasked_outage(figures):
            spared.append(figures.title)
    return f"{join_with_and(parts)}; {join_with_and(spared)} had none" if spared else join_with_and(parts)


def _further_harm(
    services: Sequence[ServiceFigures], longest: int, *, with_clients: bool = True, with_failures: bool = True
) -> list[str]:
    """A clause for each harm beside the `longest` outage."""
    others = []
    clients = sorted({client for service in services for client in service.cut_off})
    if clients and with_clients:
        own = [period for service in services for period in service.periods if period.client]
        if own and all(period.pauses for period in own):
            others.append(f"{few_listed(clients)} got late answers")
        else:
            others.append(f"{they(clients, 'was', 'were')} not served for a time")
    failed = sum(service.failed for service in services if not service.overloads)
    if failed and with_failures:
        others.append(f"{counted(failed, 'request')} failed")
    if waiting := sum(service.waiting for service in services if not service.overloads):
        others.append(f"{counted(waiting, 'request')} had no answer yet")
    unread = max((service.unread_for or 0 for service in services), default=0)
    if unread - longest >= LONG_UNREAD:
        others.append(f"consumer lag reached {lasting(unread)}")
    if any(under_replication.is_open for service in services for under_replication in service.shortages):
        others.append("some data is still under-replicated")
    return others


def _longest_outage(overview: Overview, service: str) -> tuple[int, str]:
    """Its length, and its extent if it was partial. The time in which the cluster starts is no outage of a fault."""
    figures = overview.figures[service]
    if figures.outage and not figures.outage.is_open and overview.is_down_at_start(service):
        started = min([figures.outage.until, *(fault.since for fault in overview.faults)])
        later = max(outage.overlap(started, overview.until) for outage in overview.experiences[service].outages)
        return later if later >= SLOW_THRESHOLD else 0, ""
    peak = figures.peak
    extent = extent_of(peak, figures.shard_noun) if peak and (peak.shards or peak.only) else ""
    return figures.longest_outage or 0, extent


def _had_unasked_outage(figures: ServiceFigures) -> bool:
    return bool(figures.further_stoppages) or any(not period.is_asked for period in figures.periods)
