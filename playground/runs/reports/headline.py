"""The sentence that says how a run ended. Checks pass once the faults are healed, so they hide what stayed down."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from algorithms.machine import counted
from playground.checks.invariants import INVARIANTS
from playground.checks.verdict import CheckResult
from playground.figures.record import ServiceFigures
from playground.figures.words.sentences import what_stopped
from playground.io.escaping import visible
from playground.io.wording import listed
from playground.runs.playing.result import STEPS, RunResult
from playground.runs.playing.weaknesses import HANGING, HARMS
from playground.status.faults import together
from playground.status.words import lasting, they


def headline(result: RunResult) -> str:
    """How it ended, the worst first, and what the checks make of that if they pass.

    A run without an overview has too few requests to sum them up, so it has a headline only if harm was done.
    """
    harm = lasting_harm(result)
    services = [each for each in result.figures.values() if each.requests]
    ending = harm or (_recovery(services) if result.overview else "")
    if result.outcome != "pass" or result.interrupted:
        return ending
    stale = _stale_reads(result)
    if broken := broken_checks(result):
        verb = "expects" if any(check.expected == "fail" for check in broken) else "allows"
        sentences = [harm, stale, f"A guarantee was broken, as the scenario {verb}."]
    elif result.excused:
        sentences = [ending, f"The run passes: {_allowed(result)} by design."]
    elif ending or stale:
        sentences = [harm, stale, "" if harm else ending, "No guarantee was broken."]
    else:
        sentences = []
    return " ".join(filter(None, sentences))


def broken_checks(result: RunResult) -> list[CheckResult]:
    """The checks that fail, unless by design. The invariants come last, because they say least."""
    failed = (check for check in result.checks if check.holds is False and check.name not in (STEPS, *result.excused))
    return sorted(failed, key=lambda check: (check.is_expected_failure, check.name.endswith(INVARIANTS)))


def _stale_reads(result: RunResult) -> str:
    stale = _total(list(result.figures.values()), lambda each: each.stale_reads, "stale read")
    return f"Clients got {stale}." if stale else ""


def _allowed(result: RunResult) -> str:
    """`9 stale reads in the ring are`, with the verb."""
    harms = [(each.service, *harm) for each in result.by_design if each.is_accepted for harm in each.harm.items()]
    if any(noun == HANGING for _, noun, _ in harms):
        return "that harm is"
    if any(each.lost_writes for each in result.figures.values()):
        return "that loss is"
    if not harms:
        return "what its checks found is"
    titles = {name: figures.title for name, figures in result.figures.items()}
    parts = [f"{counted(count, noun)} in {titles.get(service, service)}" for service, noun, count in harms]
    return f"{listed(parts)} {'is' if sum(count for *_, count in harms) == 1 else 'are'}"


def lasting_harm(result: RunResult) -> str:
    """The data that is lost or blocked, and what was down or behind at the last step; empty if there is neither."""
    services = list(result.figures.values())
    clauses = [*_losses(services), *_stuck_consumers(result)]
    if at_the_end := [*_down(services), *_unserved(services), *_behind(services)]:
        clauses.append(f"at the end, {together(at_the_end)}")
    return _sentence("; ".join(clauses)) if clauses else ""


def _sentence(clause: str) -> str:
    return f"{clause[0].upper()}{clause[1:]}."


def _losses(services: Sequence[ServiceFigures]) -> Iterator[str]:
    if lost := _total(services, lambda each: each.lost_writes, "acknowledged write"):
        yield f"data is lost: {lost}"
    if missed := _total(services, lambda each: each.never_read, "record"):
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
    return listed(parts) if parts else ""


def _down(services: Sequence[ServiceFigures]) -> Iterator[str]:
    subjects = [subject for service in services for subject in _what_is_down(service)]
    subjects.sort(key=lambda subject: subject[1])  # In "reads from A, B and C", B and C would be misread.
    if subjects:
        is_plural = len(subjects) > 1 or subjects[0][1]
        yield f"{listed([words for words, _ in subjects])} {'are' if is_plural else 'is'} still down"


def _what_is_down(figures: ServiceFigures) -> Iterator[tuple[str, bool]]:
    """Each in words, and whether these are a plural."""
    periods = [each for each in figures.periods if each.lasts and not each.client]
    if not periods:
        stayed = (each for each in figures.further_stoppages if each in figures.stayed_down)
        for each in stayed:
            whose = "new clients' " if each.has_fenced_leader else ""
            yield f"{whose}{what_stopped(each, figures.shard_noun)} in {figures.title}", True
        return
    count = len({shard for each in periods for shard in each.shards})
    total = max(each.shard_count for each in periods)
    is_part = all(each.shards for each in periods) and count < total
    place = f"{count:,} of {figures.title}'s {counted(total, figures.shard_noun)}" if is_part else figures.title
    kinds = {each.only for each in periods if is_part or not each.shards} or {each.only for each in periods}
    if kinds == {"reads"}:
        yield f"reads from {place}", True
    elif kinds == {"writes"}:
        yield f"writes to {place}", True
    else:
        yield place, is_part and count > 1


def _unserved(services: Sequence[ServiceFigures]) -> Iterator[str]:
    stranded = [(each, service.title) for service in services for each in service.periods if each.lasts and each.client]
    if stranded:
        clients = sorted({period.client for period, _ in stranded})
        titles = list(dict.fromkeys(title for _, title in stranded))
        yield f"requests of {listed(clients)} to {listed(titles)} are not served"


def _behind(services: Sequence[ServiceFigures]) -> Iterator[str]:
    names = [f'"{visible(name)}"' for service in services for name, group in service.groups.items() if group.is_behind]
    if names:
        yield f"the {'group' if len(names) == 1 else 'groups'} {they(names, 'is', 'are')} behind"


def _recovery(services: Sequence[ServiceFigures]) -> str:
    """For a run without lasting harm."""
    if all(each.longest_outage is None for each in services):
        return "No outage was measured."
    worst = max(services, key=lambda each: each.longest_outage or 0)
    if worst.longest_outage:
        place = f", in {worst.title}," if len(services) > 1 else ""
        text = f"Nothing is down at the end; the longest outage{place} lasted {lasting(worst.longest_outage)}"
    else:
        text = "No request met an outage" if any(map(_had_unasked_outage, services)) else "No system had an outage"
    others = []
    if clients := sorted({client for each in services for client in each.cut_off}):
        others.append(f"{they(clients, 'was', 'were')} not served for a time")
    if failed := sum(each.failed for each in services):
        others.append(f"{counted(failed, 'request')} failed")
    if waiting := sum(each.waiting for each in services):
        others.append(f"{counted(waiting, 'request')} had no answer yet")
    if not others:
        return f"{text}."
    return f"{text}. Also, {together(others)}." if worst.longest_outage else f"{text}, but {together(others)}."


def _had_unasked_outage(figures: ServiceFigures) -> bool:
    return bool(figures.further_stoppages) or any(not period.is_asked for period in figures.periods)
