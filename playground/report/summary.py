"""Builds the summary at the end of a report, with a column for each service.

A system has the same rows in every run, including those that are zero, so that "it did not happen" cannot be confused
with "it was not measured". A plug-in adds rows with `Inspection.summary`. Times are microseconds.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from operator import attrgetter
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Record, counted
from playground.checks.verdict import CheckResult
from playground.health.backlog import LONG_UNREAD, NEVER_READ, READ_TWICE
from playground.health.holdings import Held
from playground.health.servers import CUT_OFF
from playground.health.slow_threshold import CLIENT_IDLE_TIME
from playground.health.summary_rows import SummaryValue
from playground.io.escaping import visible
from playground.model.metrics import OF_LOAD
from playground.record.end_state import UP, EndState
from playground.record.experience import Experience
from playground.record.figures import ServiceFigures, TopicFigures
from playground.record.incidents.group_record import GroupIncidentKind, GroupRecord
from playground.record.measured.moves import expired_sessions
from playground.record.measured.requests import End
from playground.record.overview import Overview
from playground.record.topics import lost_by_shard
from playground.record.words.groups import unread_phrases
from playground.record.words.labels import adds_nothing, has_load_row, measure_of, numbers_of, value_of, written
from playground.record.words.outages import instant
from playground.record.words.topics import outage_length
from playground.report.client_recovery import ClientRecovery, RecoveryState
from playground.text.phrases import lasting, listed

NOT_MEASURED = "not measured"
ORDER = (
    "availability",
    "latency p50/p99",
    *(measure_of(name).label for name in OF_LOAD),
    "leadership",
    "members",
    "sessions",
    "consumer group",
    "lost writes",
    "stale reads",
    "duplicates",
    "skipped records",
    "replication",
    "last failure",
    "latency normal again",
    "client recovery",
)
"""The labels of the standard rows, which are also their keys in JSON. The rows of plug-ins follow them."""
DISPLAYED_LABELS = {"availability": "requests succeeded", "client recovery": ""}
"""The labels that tables show differently, or not at all. An availability of 100% would deny a long outage in which
every request was retried until it succeeded."""
GROUP_PREFIX = "group "
"""Starts the label of a row for one consumer group. A service has these if it has several groups."""
TOPIC_PREFIX = "topic "
"""Starts the label of a row for one topic. A service has these if it has several topics."""
DUPLICATE_CHECK = "duplicate"
"""The check that finds records which were written more than once."""
MAX_NAMED = 3
"""The number of leaders, clients or shards that a cell names."""
UNCOMMITTED_ENTRIES = 2
"""The log entries that a healthy follower can be missing without any client request, such as a new leader's no-op."""


class SummaryRow(Record, frozen=True):
    """One row of the summary. A service to which the row does not apply has no value."""

    label: str
    values: dict[str, SummaryValue]


class _Service(NamedTuple):
    """The data from which one service's column is made."""

    figures: ServiceFigures
    experience: Experience
    end: EndState
    checks: Sequence[CheckResult]
    lost_at: Sequence[int]
    recovery: ClientRecovery
    groups: Sequence[GroupRecord]


def summary_rows(
    overview: Overview,
    recoveries: Mapping[str, ClientRecovery],
    checks: Sequence[CheckResult],
    lost_at: Mapping[str, Sequence[int]],
) -> list[SummaryRow]:
    """Build the rows of the summary. `lost_at` has the times at which each service acknowledged its lost writes."""
    by_label: dict[str, dict[str, SummaryValue]] = {label: {} for label in ORDER}
    for name, figures in overview.figures.items():
        end = overview.end_states.get(name)
        if end is None:  # A program has built the overview itself.
            continue
        own_checks = [check for check in checks if check.service == name]
        service = _Service(
            figures=figures,
            experience=overview.experiences[name],
            end=end,
            checks=own_checks,
            lost_at=lost_at.get(name, ()),
            recovery=recoveries[name],
            groups=overview.incidents[name].groups,
        )
        for value in (*_standard_values(service), *end.own_rows):
            by_label.setdefault(value.label, {})[name] = value
    labels = sorted(by_label, key=_place_of)
    return [SummaryRow(label, by_label[label]) for label in labels if by_label[label]]


def _place_of(label: str) -> int:
    """Return the place of a row in `ORDER`. A group's row follows that of all groups, and a topic's the latency."""
    if label.startswith(GROUP_PREFIX):
        label = "consumer group"
    elif label.startswith(TOPIC_PREFIX):
        label = "latency p50/p99"
    return ORDER.index(label) if label in ORDER else len(ORDER)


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


def _standard_values(service: _Service) -> Iterator[SummaryValue]:
    figures = service.figures
    end = service.end
    kinds = {shares.kind for shares in figures.holdings}

    yield _availability(figures)
    yield _latency(figures)
    yield from (_one_topic(name, topic) for name, topic in figures.topics.items())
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

    yield _lost_writes(service)
    if end.has_consumers:
        yield _consumer_group(service)
        if len(service.groups) > 1:
            yield from (_one_group(group, figures) for group in service.groups)
        yield _duplicates(service)
        yield _skipped_records(service)
    else:
        yield _stale_reads(service)

    if any(kind.is_data for kind in kinds):
        yield replace(_data_replication(figures), remarks=_hint_remarks(end))
    elif end.leader_noun:
        yield _log_replication(service)
    yield _last_failure(service)
    yield _latency_normal_again(service.recovery)
    yield _client_recovery(service.recovery)


def _count(label: str, count: int | None, details: Sequence[str] = ()) -> SummaryValue:
    if count is None:
        return SummaryValue(label, NOT_MEASURED)
    return SummaryValue(label, f"{count:,}", count, tuple(details))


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


def _last_failure(service: _Service) -> SummaryValue:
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


def _member_states(service: _Service) -> dict[str, str]:
    """Return the state of each member. A server that has been removed, or has not joined, is not a member."""
    end = service.end
    spread = service.figures.spread
    names: Sequence[str] = end.voters
    if spread is not None and spread.kind.is_data:
        names = list(spread.counts)
    return {name: end.members.get(name, "down") for name in names or end.members}


def _members(service: _Service) -> SummaryValue:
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
    if pending := end.recovery_pending.get("hints", 0):
        return stored_phrase, f"{pending:,} undelivered at the end"
    cleared_at = end.recovery_finished_at.get("hints")
    if cleared_at is None:  # The servers that have them are down.
        return stored_phrase, "none delivered"
    return stored_phrase, f"last delivered or expired at {instant(cleared_at)}"


def _log_replication(service: _Service) -> SummaryValue:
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


def _lost_writes(service: _Service) -> SummaryValue:
    """Count the lost writes, by partition if the checks have dated all of them."""
    lost = service.figures.lost_writes
    by_partition = None
    if lost and service.end.has_shard_leaders:
        by_partition = lost_by_shard(service.experience.requests, service.lost_at, lost)
    return _count("lost writes", lost, _shares(by_partition) if by_partition else ())


def _one_topic(name: str, topic: TopicFigures) -> SummaryValue:
    details = []
    if topic.outage:
        details.append(f"{topic.shards_down:,} of {counted(len(topic.shards), 'partition')}")
    if topic.lost_writes:
        details.append(f"{counted(topic.lost_writes, 'write')} lost")

    remarks = []
    if not topic.requests:
        details.append(f"no traffic; set topic.{name}.traffic to add some")
    elif topic.failed:
        details.append(f"{topic.failed:,} of {counted(topic.requests, 'request')} failed")
    else:
        remarks.append(f"0 of {counted(topic.requests, 'request')} failed")
    if topic.waiting:
        details.append(f"{topic.waiting:,} pending")
    if topic.latency_p99 is not None:
        remarks.append(f"p99 {written('latency_p99', topic.latency_p99, bool(topic.waiting))}")

    text = f"longest outage {outage_length(topic)}" if topic.outage else "no outage"
    return SummaryValue(f"{TOPIC_PREFIX}{name}", text, topic.longest_outage, tuple(details), tuple(remarks))


def _stale_reads(service: _Service) -> SummaryValue:
    stale = service.figures.stale_reads
    by_client = Counter(service.experience.stale_clients)
    if not stale or by_client.total() != stale:
        return _count("stale reads", stale)
    remarks = (*_shares(by_client), f"the last at {instant(service.experience.stale_at[-1])}")
    return SummaryValue("stale reads", f"{stale:,}", stale, remarks=remarks)


def _consumer_group(service: _Service) -> SummaryValue:
    figures = service.figures
    if not figures.groups:
        return SummaryValue("consumer group", "none")
    rebalances = service.end.recovery.get("rebalances", 0)
    text = counted(rebalances, "rebalance")
    if len(service.groups) > 1:
        return SummaryValue("consumer group", f"{text} in {len(service.groups):,} groups", rebalances)

    unread = [phrase for group in service.groups for phrase in _unread_phrase(group)]
    lag = value_of(figures, "unread_for") if figures.unread_for else "0 ms"
    lag_phrase = f"max lag {lag} and {counted(figures.peak_lag or 0, 'record')}"
    # Lag counts only the records that consumers can read.
    held_back = [f"records invisible for {value_of(figures, 'held_back_for')}"] if figures.held_back_for else []
    if (figures.unread_for or 0) >= LONG_UNREAD:
        return SummaryValue("consumer group", text, rebalances, details=(lag_phrase,), remarks=(*unread, *held_back))
    return SummaryValue("consumer group", text, rebalances, remarks=(*unread, lag_phrase, *held_back))


def _one_group(group: GroupRecord, figures: ServiceFigures) -> SummaryValue:
    own = figures.groups[group.name]
    is_open = own.longest is not None and own.longest.is_open
    lag = written("unread_for", own.unread_for, is_open) if own.unread_for else "0 ms"
    details = (f"max lag {lag} and {counted(own.peak_lag, 'record')}",)

    remarks = list(_unread_phrase(group))
    if own.held_back:
        remarks.append(f"records invisible for {written('held_back_for', own.held_back.length, own.held_back.is_open)}")
    for kind, noun in ((READ_TWICE, "consumed twice"), (NEVER_READ, "skipped")):
        misread = [records for records in figures.misread if (records.group, records.kind) == (group.name, kind)]
        if count := sum(records.count for records in misread):
            remarks.append(f"{count:,} {noun}")
    rebalances = group.history.rebalance_count
    label = f"{GROUP_PREFIX}{group.name}"
    return SummaryValue(label, counted(rebalances, "rebalance"), rebalances, details, tuple(remarks))


def _unread_phrase(group: GroupRecord) -> list[str]:
    """Describe the time for which the group's partitions were unread in the whole run; empty if they never were."""
    return unread_phrases(group.pauses, len(group.history.lanes), marks_sums=True)[:1]


def _skipped_records(service: _Service) -> SummaryValue:
    """Count the records that groups were owed and will never get. Those before a group's start are not owed."""
    details = []
    for group in service.groups:
        if missed := group.count_records(GroupIncidentKind.LATE_START):
            details.append(f"{group.name} started after the first {missed:,}")
    return _count("skipped records", service.figures.never_read, details)


def _duplicates(service: _Service) -> SummaryValue:
    checks = [check for check in service.checks if check.name.rpartition(":")[2] == DUPLICATE_CHECK]
    consumed_twice = service.figures.read_twice
    if not checks and consumed_twice is None:
        return _count("duplicates", None)

    written_twice = sum(check.total for check in checks if check.holds is False)
    consumed_twice = consumed_twice or 0
    late = service.figures.read_twice_in_healing
    details = []
    if late == consumed_twice > 0:
        details.append("consumed after the last step" if written_twice else "all after the last step")
    elif late:
        details.append(f"{late:,} more after the last step")

    kinds = {"written twice": written_twice, "consumed twice": consumed_twice - late or late}
    parts = [f"{count:,} {kind}" for kind, count in kinds.items() if count]
    return SummaryValue("duplicates", ", ".join(parts) or "0", written_twice + consumed_twice, tuple(details))
