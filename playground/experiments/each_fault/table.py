"""The table of `--each-fault`: a row for the faults that have had alike effects on a service, the worst first."""

from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Sequence
from enum import Enum, auto
from typing import NamedTuple

from algorithms.machine import counted
from playground.experiments.each_fault.effects import Effect
from playground.health import Work
from playground.io import visible
from playground.record import MOST_TOPICS, GroupIncidentKind, expired_sessions, time_range
from playground.scripts.files import KINDS, NO_FAULT, SingleFault
from playground.text import join_with_and, lasting, listed


class Detail(Enum):
    """How much a report says."""

    BRIEF = auto()
    """For one screen: only the gravest work that stops tells rows apart, and all harmless faults share one."""
    USUAL = auto()
    FULL = auto()
    """Each fault has a row of its own."""


class FaultRow(NamedTuple):
    """The cells of one row. `service` is empty if the row is about whole runs."""

    service: str
    faults: str
    effect: str
    lost: str


def grouped[T](items: Iterable[T], key: Callable[[T], Hashable]) -> list[list[T]]:
    """The items with equal keys, in the order of the first of each."""
    groups: dict[Hashable, list[T]] = {}
    for item in items:
        groups.setdefault(key(item), []).append(item)
    return list(groups.values())


def either(words: Sequence[str]) -> str:
    """`a`, `a or b`, `a, b or c`."""
    *others, last = words
    return f"{', '.join(others)} or {last}" if others else last


def worst_of(effects: Iterable[Effect]) -> Effect:
    return max(effects, key=lambda effect: effect.gravity)


def rows_of(effects: Sequence[Effect], tried: Sequence[SingleFault], detail: Detail) -> list[FaultRow]:
    """The rows for these effects, of which each service has one for each fault."""
    merged = [[effect] for effect in effects] if detail is Detail.FULL else _merged(effects, detail)
    merged.sort(key=lambda alike: worst_of(alike).gravity, reverse=True)
    return [row_of(alike, faults_in_words([effect.fault for effect in alike], tried)) for alike in merged]


def row_of(effects: Sequence[Effect], faults: str) -> FaultRow:
    """Their numbers become ranges."""
    return FaultRow(effects[0].service, faults, _told(effects), _lost(effects))


def _merged(effects: Sequence[Effect], detail: Detail) -> list[list[Effect]]:
    """Targets share a row if their effects have one outline. Kinds do if they have the same such targets."""

    def outline(effect: Effect) -> Hashable:
        stopped = effect.stopped[:1] if detail is Detail.BRIEF else effect.stopped
        # Without this, a zone's outage would be blamed on any server.
        sort = (effect.servers > 1, effect.contacts > 0) if effect.has_recovered else None
        harms = (bool(effect.lost), effect.keeps_failing, effect.strands_consumers)
        return effect.service, stopped, harms, effect.is_undecided, sort

    def likeness(own: Sequence[Effect]) -> Hashable:
        # How long a recovery takes is what tells one harmless kind from another.
        recovery = "" if own[0].stopped or own[0].keeps_failing else _told(own)
        return tuple(effect.fault.place for effect in own), outline(own[0]), recovery

    of_one_kind = grouped(effects, lambda effect: (effect.fault.kind, outline(effect)))
    return [[effect for own in kinds for effect in own] for kinds in grouped(of_one_kind, likeness)]


# ---------------------------------------------------------------- cells


def faults_in_words(faults: Collection[SingleFault], tried: Sequence[SingleFault]) -> str:
    """Faults in which each kind has the same targets, as in `kill or pause n1 or n2`."""
    if NO_FAULT in faults:
        return "no fault"
    kinds = [kind for kind in KINDS if any(fault.kind == kind for fault in faults)]
    is_any = {*kinds} == {fault.kind for fault in tried}
    return f"{'any fault on' if is_any else either(kinds)} {targets_in_words(faults, tried)}"


def targets_in_words(faults: Collection[SingleFault], tried: Sequence[SingleFault]) -> str:
    """`n1 or n2`, `any server`, `n1 or zone a`, or `any server or zone`."""
    words: list[str] = []
    for is_zone, noun in ((False, "server"), (True, "zone")):
        known = list(dict.fromkeys(fault.place for fault in tried if fault.is_zone == is_zone))
        hit = [place for place in known if any(fault.place == place for fault in faults)]
        if len(hit) == len(known) > 1:
            words.append(noun if words == ["any server"] else f"any {noun}")
        else:
            words += hit
    return either(words)


def _told(effects: Sequence[Effect]) -> str:
    first = effects[0]
    if first.stopped:
        gravest, *others = (work for work in first.stopped if all(work in effect.stopped for effect in effects))
        text = f"{_stopped(gravest, effects)} remain unavailable"
        return f"{text}, as do {join_with_and(others)}" if others else text
    if first.keeps_failing:
        return f"{_range([effect.failing_percent for effect in effects])}% of requests keep failing or get no response"
    if first.is_undecided:
        return f"not recovered after {lasting(first.duration)}"
    return "; ".join(_passing_troubles(effects))


def _stopped(work: Work, effects: Sequence[Effect]) -> str:
    """The work, with the number of its shards unless all are down."""
    unavailabilities = [
        [unavailability for unavailability in effect.unavailabilities if unavailability.work is work]
        for effect in effects
    ]
    whole = max(unavailability.shard_count for own in unavailabilities for unavailability in own)
    counts = [sum(len(unavailability.shards) or whole for unavailability in own) for own in unavailabilities]
    if min(counts) >= whole:
        return str(work)
    shards = f"{_range(counts)} of {counted(whole, effects[0].figures.shard_noun)}"
    down = {shard for own in unavailabilities for unavailability in own for shard in unavailability.shards}
    if topics := [name for name, topic in effects[0].figures.topics.items() if down.intersection(topic.shards)]:
        shards += f" (in {visible(listed(topics, MOST_TOPICS))})"
    return f"{work} {'from' if work is Work.READS else 'to'} {shards}"


def _passing_troubles(effects: Sequence[Effect]) -> Iterator[str]:
    """What clients go through while the servers can serve."""
    figures = [effect.figures for effect in effects]
    if not any(metrics.requests for metrics in figures):
        yield "nothing remains unavailable"
        return
    yield f"unavailable for {time}" if (time := outages_in_words(effects)) else "no outage"
    if any(effect.strands_consumers for effect in effects):
        yield "consumers keep lagging"
    if skipped := skipped_records(effects):
        yield skipped
    if any(failed := [metrics.failed for metrics in figures]):
        yield f"{_range(failed)} {'request fails' if {*failed} == {1} else 'requests fail'}"
    if any(stale := [metrics.stale_reads or 0 for metrics in figures]):
        yield f"{_range(stale)} stale {'read' if max(stale) == 1 else 'reads'}"
    yield from _consumer_troubles(effects)
    if any(expired := [len(expired_sessions(metrics.moves)) for metrics in figures]):
        yield f"{_range(expired)} {'session expires' if {*expired} == {1} else 'sessions expire'}"


def _consumer_troubles(effects: Sequence[Effect]) -> Iterator[str]:
    """Yield what consumer groups go through until they recover."""
    if any(pauses := [effect.longest_unread for effect in effects]):
        yield f"partitions are not consumed for {_times_in_words(pauses)}"
    recovered = [effect for effect in effects if not effect.strands_consumers]
    if any(lags := [effect.longest_group_incident(GroupIncidentKind.LAG) for effect in recovered]):
        yield f"consumers lag for {_times_in_words(lags)}"
    if any(stalls := [effect.longest_group_incident(GroupIncidentKind.STALLED_COMMITS) for effect in effects]):
        yield f"offset commits stall for {_times_in_words(stalls)}"
    if any(duplicates := [effect.duplicates for effect in effects]):
        yield f"{_range(duplicates)} {'duplicate' if max(duplicates) == 1 else 'duplicates'}"


def skipped_records(effects: Sequence[Effect]) -> str:
    """Describe the records that consumers never receive, as a clause; empty if there are none."""
    missed = [effect.figures.never_read or 0 for effect in effects]
    if not any(missed):
        return ""
    return f"consumers never receive {_range(missed)} {'record' if max(missed) == 1 else 'records'}"


def outages_in_words(effects: Sequence[Effect]) -> str:
    """`30 s`, `8.1-12 s` or `up to 1.2 s`; empty if there was no outage."""
    return _times_in_words([effect.outage for effect in effects])


def _times_in_words(times: Sequence[int]) -> str:
    if not all(times):
        return f"up to {lasting(max(times))}" if any(times) else ""
    return time_range(min(times), max(times))


def _lost(effects: Sequence[Effect]) -> str:
    is_measured = any(effect.figures.lost_writes is not None for effect in effects)
    return _range([effect.lost for effect in effects]) if is_measured else "-"


def _range(numbers: Sequence[int]) -> str:
    least = min(numbers)
    most = max(numbers)
    return f"{most:,}" if least == most else f"{least:,}-{most:,}"
