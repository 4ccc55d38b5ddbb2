"""Builds the summary at the end of a report, with a column for each service.

A system has the same rows in every run, including those that are zero, so that "it did not happen" cannot be confused
with "it was not measured". A system adds rows with `Inspection.summary` or `Reporting`. Times are microseconds.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from operator import attrgetter

from msgspec.structs import replace

from algorithms.machine import Record, counted
from playground.checks import CheckResult
from playground.health import CLIENT_IDLE_TIME, CUT_OFF, Held, SummaryValue
from playground.io import visible
from playground.model import OF_LOAD
from playground.record import (
    MEASURES,
    UP,
    End,
    EndState,
    Metric,
    Overview,
    ServiceFigures,
    ServiceRecord,
    adds_nothing,
    expired_sessions,
    has_load_row,
    instant,
    lost_by_shard,
    measure_of,
    metrics_of,
    numbers_of,
    part_in,
    value_of,
)
from playground.report.client_recovery import ClientRecovery, RecoveryState
from playground.text import lasting, listed

NOT_MEASURED = "not measured"
ORDER = (
    "availability",
    "latency p50/p99",
    *(measure_of(name).label for name in OF_LOAD),
    "leadership",
    "members",
    "sessions",
    "lost writes",
    "stale reads",
    "replication",
    "last failure",
    "latency normal again",
    "client recovery",
)
"""The labels of the standard rows, which are also their keys in JSON. The rows of plug-ins follow them."""
DESCRIBED = (
    *("availability", "served_in_time", "latency_p50", "latency_p99", "lost_writes", "stale_reads"),
    *("longest_outage", "outage_count", "total_outage", "stayed_down_for"),
    *("unread_for", "peak_lag", "held_back_for", "never_read", "read_twice"),
)
"""The declared metrics that the standard rows, a system's rows or the table of outages cover. Others get a row."""
DISPLAYED_LABELS = {"availability": "requests succeeded", "client recovery": ""}
"""The labels that tables show differently, or not at all. An availability of 100% would deny a long outage in which
every request was retried until it succeeded."""
MAX_NAMED = 3
"""The number of leaders, clients or shards that a cell names."""
UNCOMMITTED_ENTRIES = 2
"""The log entries that a healthy follower can be missing without any client request, such as a new leader's no-op."""


class SummaryRow(Record, frozen=True):
    """One row of the summary. A service to which the row does not apply has no value."""

    label: str
    values: dict[str, SummaryValue]


def summary_rows(
    overview: Overview,
    recoveries: Mapping[str, ClientRecovery],
    checks: Sequence[CheckResult],
    lost_at: Mapping[str, Sequence[int]],
) -> list[SummaryRow]:
    """Build the rows of the summary. `lost_at` has the times at which each service acknowledged its lost writes."""
    by_label: dict[str, dict[str, SummaryValue]] = {}
    places = {label: (place, 0) for place, label in enumerate(ORDER)}
    for name in overview.figures:
        service = overview.service(name, checks)
        values = list(_standard_values(service, recoveries[name], lost_at.get(name, ())))
        for preceding, own in service.reporting.summary(service).items():
            values += own
            places |= {value.label: (ORDER.index(preceding), 1) for value in own}
        values += _further_metrics(service, metrics_of(name, service.figures, overview))
        for value in (*values, *service.end.own_rows):
            by_label.setdefault(value.label, {})[name] = value
    labels = sorted(by_label, key=lambda label: places.get(label, (len(ORDER), 0)))
    return [SummaryRow(label, by_label[label]) for label in labels]


def _further_metrics(service: ServiceRecord, metrics: Iterable[Metric]) -> Iterator[SummaryValue]:
    """Yield a row for each declared metric, and for each part of the service, that has no description of its own."""
    by_part: dict[tuple[str, str], list[Metric]] = {}
    for metric in filter(attrgetter("is_notable"), metrics):
        part = part_in(metric.labels)
        if part and part[0] not in service.reporting.summarized:
            by_part.setdefault(part, []).append(metric)
        elif len(metric.labels) == 1 and metric.name in MEASURES and metric.name not in DESCRIBED:
            yield SummaryValue(metric.title, metric.text, int(metric.value))
    for (kind, name), own in by_part.items():
        first, *others = (f"{metric.title} {metric.text}" for metric in own)
        yield SummaryValue(f"{kind} {name}", first, int(own[0].value), tuple(others))


def summary_grid(rows: Sequence[SummaryRow], overview: Overview, *, is_narrow: bool = False) -> list[tuple[str, ...]]:
    """Return the summary as the rows of a table, starting with the names of the services.

    A table that `is_narrow` omits the remarks if it has several services.
    """
    with_remarks = not is_narrow or len(overview.figures) == 1
    grid = [("", *map(overview.label_of, overview.figures))]
    for row in rows:
        cells = [_cell(row.values.get(service), with_remarks=with_remarks) for service in overview.figures]
        if label := DISPLAYED_LABELS.get(row.label, row.label):
            grid.append((visible(label), *cells))
    return grid


def _cell(value: SummaryValue | None, *, with_remarks: bool) -> str:
    if value is None:
        return "-"
    phrases = (*value.details, *value.remarks)
    if not with_remarks:
        phrases = value.details if len(value.details) <= MAX_NAMED else ()
    return visible(f"{value.text} ({', '.join(phrases)})" if phrases else value.text)


def _standard_values(
    service: ServiceRecord, recovery: ClientRecovery, lost_at: Sequence[int]
) -> Iterator[SummaryValue]:
    figures = service.figures
    end = service.end
    kinds = {shares.kind for shares in figures.holdings}

    yield _availability(figures)
    yield _latency(figures)
    if figures.shows_load:
        for name in OF_LOAD:
            if has_load_row(name, [figures]):
                yield SummaryValue(measure_of(name).label, value_of(figures, name))
    if end.leader_noun:
        yield _leadership(end)
    yield _members(service)
    if Held.SESSIONS in kinds:
        expired = len(expired_sessions(figures.moves))
        yield SummaryValue("sessions", f"{expired:,} expired", expired)

    yield _lost_writes(service, lost_at)
    if not end.has_consumers:
        yield _stale_reads(service)

    if any(kind.is_data for kind in kinds):
        yield replace(_data_replication(figures), remarks=_hint_remarks(end))
    elif end.leader_noun:
        yield _log_replication(service)
    yield _last_failure(service)
    yield _latency_normal_again(recovery)
    yield _client_recovery(recovery)


def _shares(counts: Counter[str]) -> list[str]:
    """Describe how a count is divided among clients or shards, unless they are too many to name."""
    if len(counts) > 2 * MAX_NAMED:
        return []
    return [visible(f"{name}: {count:,}") for name, count in sorted(counts.items())]


# ---------------------------------------------------------------- requests


def _availability(figures: ServiceFigures) -> SummaryValue:
    if not figures.requests:
        return SummaryValue("availability", "no requests")
    details = []
    if figures.failed:
        details.append(f"{figures.failed:,} failed")
    if figures.waiting:
        details.append(f"{figures.waiting:,} pending")
    percentage = value_of(figures, "availability")
    per_mille = 1000 * figures.served // figures.requests
    if 990 <= per_mille < 1000:  # Near 100%, rounding down to a whole percent would multiply the failure rate.
        percentage = f"{per_mille / 10:.1f}%"
    text = f"{percentage} of {figures.requests:,}"
    remarks = []
    if not adds_nothing(numbers_of(figures), "served_in_time"):
        remarks.append(f"{value_of(figures, 'served_in_time')} {measure_of('served_in_time').label}")
    return SummaryValue("availability", text, figures.served, tuple(details), tuple(remarks))


def _latency(figures: ServiceFigures) -> SummaryValue:
    if figures.latency_p50 is None:
        return SummaryValue("latency p50/p99", NOT_MEASURED)
    text = f"{value_of(figures, 'latency_p50')}/{value_of(figures, 'latency_p99')}"
    return SummaryValue("latency p50/p99", text, figures.latency_p50)


def _last_failure(service: ServiceRecord) -> SummaryValue:
    failed = [request for request in service.experience.requests if not request.is_served]
    last = max((request for request in failed if request.end is not End.WAITING), key=attrgetter("ended"), default=None)
    if last is None:
        return SummaryValue("last failure", "none")
    remarks = () if instant(last.began) == instant(last.ended) else (f"sent at {instant(last.began)}",)
    return SummaryValue("last failure", f"at {instant(last.ended)}", last.ended, remarks=remarks)


def _latency_normal_again(recovery: ClientRecovery) -> SummaryValue:
    label = "latency normal again"
    at = recovery.latency_normal_at
    state = recovery.state_of_requests or recovery.state
    if state is RecoveryState.NO_TRAFFIC:
        return SummaryValue(label, "no traffic")
    if recovery.is_latency_high:
        return SummaryValue(label, "not yet")
    if at is None:
        return SummaryValue(label, "unaffected")
    if state is RecoveryState.NOT_RECOVERED:  # Quick errors are not normal.
        return SummaryValue(label, "not yet")
    details = ("unconfirmed",) if state is RecoveryState.UNCONFIRMED and at == recovery.at else ()
    return SummaryValue(label, f"at {instant(at)}", at, details)


def _client_recovery(recovery: ClientRecovery) -> SummaryValue:
    label = "client recovery"
    if recovery.at is None:
        return SummaryValue(label, recovery.state.value)
    if recovery.state is RecoveryState.UNCONFIRMED:
        return SummaryValue(label, "unconfirmed", details=(f"last impact at {instant(recovery.at)}",))
    remarks = []
    if recovery.step_at is not None:
        step = "repair" if recovery.follows_repair else "step"
        delay = recovery.at - recovery.step_at
        when = f"{lasting(delay)} after the {step} at {instant(recovery.step_at)}"
        remarks.append(when if delay else f"at the {step}")
    if recovery.last_failure_at is not None and recovery.last_failure_at - recovery.at >= CLIENT_IDLE_TIME:
        remarks.append(f"but earlier requests failed until {instant(recovery.last_failure_at)}")
    elif recovery.last_failure_at is not None and recovery.at - recovery.last_failure_at >= CLIENT_IDLE_TIME:
        remarks.append(f"no failures after {instant(recovery.last_failure_at)}")
    return SummaryValue(label, f"at {instant(recovery.at)}", recovery.at, remarks=tuple(remarks))


# ---------------------------------------------------------------- servers


def _leadership(end: EndState) -> SummaryValue:
    """Describe the service's leaders. If each shard has its own, their changes matter more to clients."""
    leaders = [leadership.node for leadership in end.elected]
    elections = max(0, len(leaders) - 1)
    if not leaders:
        history = "never elected"
    elif not elections:
        history = f"{leaders[0]} throughout" if end.leader else leaders[0]
    elif len(leaders) <= MAX_NAMED:
        history = " → ".join(leaders)
    else:
        history = f"{counted(elections, 'election')}, last won by {leaders[-1]}"
    vacancy = (f"no {end.leader_noun} at the end",) if leaders and not end.leader else ()

    if not end.has_shard_leaders:
        latest = (
            (f"{'last ' if elections > 1 else ''}elected at {instant(end.elected[-1].since)}",) if elections else ()
        )
        return SummaryValue("leadership", history, elections, vacancy, latest)
    changes = end.recovery.get("leader-changes", 0)
    remarks = (f"{end.leader_noun}: {history}",)
    return SummaryValue("leadership", counted(changes, "leader change"), changes, vacancy, remarks)


def _member_states(service: ServiceRecord) -> dict[str, str]:
    """Return the state of each member. A server that has been removed, or has not joined, is not a member."""
    end = service.end
    spread = service.figures.spread
    names: Sequence[str] = end.voters
    if spread is not None and spread.kind.is_data:
        names = list(spread.counts)
    return {name: end.members.get(name, "down") for name in names or end.members}


def _members(service: ServiceRecord) -> SummaryValue:
    states = _member_states(service)
    by_state: dict[str, list[str]] = {}
    for name, state in states.items():
        by_state.setdefault("partitioned" if state == CUT_OFF else state, []).append(name)

    up = len(by_state.pop(UP, ()))
    details = tuple(f"{listed(names, MAX_NAMED)} {state}" for state, names in by_state.items())
    # A partitioned server is up, so "up" would be wrong for the count that excludes it.
    word = "connected" if "partitioned" in by_state else UP
    return SummaryValue("members", f"{up:,} of {len(states):,} {word}", up, details)


def _data_replication(figures: ServiceFigures) -> SummaryValue:
    """Describe the replicas of a system that divides its data among the servers."""
    periods = figures.shortages
    if ongoing := [period for period in periods if period.is_open]:
        period = ongoing[-1]
        items = counted(period.count, "key" if period.kind is Held.COPIES else "partition")
        return SummaryValue("replication", f"{items} under-replicated", period.count)
    if periods:
        return SummaryValue("replication", f"restored at {instant(max(period.until for period in periods))}", 0)
    return SummaryValue("replication", "complete", 0)


def _hint_remarks(end: EndState) -> tuple[str, ...]:
    """Describe the hinted handoff of a ring; empty if no hint was stored."""
    stored = end.recovery.get("hints", 0)
    if not stored:
        return ()
    stored_phrase = f"{counted(stored, 'hint')} stored"
    cleared_at = end.recovery_finished_at.get("hints")
    if cleared_at is None:
        return stored_phrase, "none delivered"
    if pending := end.recovery_pending.get("hints", 0):  # A node merges its hints for one replica of a key.
        return stored_phrase, f"undelivered for {counted(pending, 'replica')} at the end"
    return stored_phrase, f"last delivered or expired at {instant(cleared_at)}"


def _log_replication(service: ServiceRecord) -> SummaryValue:
    """Count the members that have the leader's log, except for the entries of the last second."""
    end = service.end
    states = _member_states(service)
    if not end.leader:
        return SummaryValue("replication", "stalled (no leader)")

    last_second = service.experience.log.until - CLIENT_IDLE_TIME
    recent_requests = sum(request.ended >= last_second for request in service.experience.requests)
    required = end.progress[end.leader] - recent_requests - UNCOMMITTED_ENTRIES
    in_sync = sum(state == UP and end.progress.get(name, -1) >= max(0, required) for name, state in states.items())
    return SummaryValue("replication", f"{in_sync:,} of {len(states):,} in sync", len(states) - in_sync)


# ---------------------------------------------------------------- data


def _lost_writes(service: ServiceRecord, lost_at: Sequence[int]) -> SummaryValue:
    """Count the lost writes, by partition if the checks have dated all of them."""
    lost = service.figures.lost_writes
    by_partition = None
    if lost and service.end.has_shard_leaders:
        by_partition = lost_by_shard(service.experience.requests, lost_at, lost)
    return SummaryValue.of_count("lost writes", lost, _shares(by_partition) if by_partition else ())


def _stale_reads(service: ServiceRecord) -> SummaryValue:
    stale = service.figures.stale_reads
    by_client = Counter(service.experience.stale_clients)
    if not stale or by_client.total() != stale:
        return SummaryValue.of_count("stale reads", stale)
    remarks = (*_shares(by_client), f"the last at {instant(service.experience.stale_at[-1])}")
    return SummaryValue("stale reads", f"{stale:,}", stale, remarks=remarks)
