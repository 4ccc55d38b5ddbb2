"""Recomputes the phase table and the summary of drawn runs from the clients' history, without the meters."""

import json
from collections import Counter
from functools import cache
from itertools import product
from typing import NamedTuple

import pytest

from nodes.observation import Turn
from playground.record.incidents.fault_index import repeated_faults
from playground.report.client_recovery import RecoveryState
from playground.report.report import report_of
from playground.runner.run import Run
from tests.helpers.drawn_scripts import drawn_script
from tests.helpers.measured import MS, SECOND, lean_scenario
from tests.helpers.tiers import cases

SHORT_QUEUES = (72, True)
"""A script whose bandwidth limit delays requests between two samples of the links."""
SLOW_SCRIPTS = [(3, False), (5, True), (9, True), (13, True), SHORT_QUEUES]
FURTHER_SCRIPTS = [*product((2, 4, 5, *range(17, 80)), [False]), *product(range(6, 80), [True])]
SCRIPTS = cases(
    quick=[(1, False), (4, True)],
    slow=SLOW_SCRIPTS,
    long=[script for script in FURTHER_SCRIPTS if script not in SLOW_SCRIPTS],
)
CONSUMER_OPERATIONS = ("poll", "commit")


class Sent(NamedTuple):
    client: str
    kind: str
    at: int
    took: int
    outcome: str  # ok, failed or pending


class Played(NamedTuple):
    run: Run
    results: object
    raft_terms: set
    running: set
    """The servers that were running at the last step."""


@cache
def played(seed, is_production):
    terms = set()
    run = Run(lean_scenario(drawn_script(seed, is_production)))
    world = run.session.world

    def note_raft_leader(seen):
        if type(seen) is Turn and seen.service == "raft" and run.script.next_at() is not None:
            view = world.view(seen.node, "raft")
            if getattr(view, "role", "") == "leader":
                terms.add(view.term)

    world.add_observer(note_raft_leader)
    running = None
    for _ in run.go_on():
        if running is None and run.script.next_at() is None:
            up = (node for node in world.nodes.values() if node.up and not node.paused)
            running = {(node.name, service) for node in up for service in node.machines}
    return Played(run, report_of(run.with_overview(run.result())).results, terms, running)


def requests_of(run, service, end, threshold):
    """The requests as they stood at the last step. One without a response counts only once it is slow."""
    pauses = [(fault.since, fault.targets) for fault in run.fault_spans() if fault.command.startswith("pause")]
    for operation in run.histories[service]:
        sent_at = operation.invoked_at
        # A request that is sent at the very end is the first of the final checks.
        if operation.f in CONSUMER_OPERATIONS or not run.services[service].meter.since <= sent_at < end:
            continue
        ended_at = end + 1 if operation.ended_at is None else operation.ended_at
        stops = [at for at, nodes in pauses if operation.client in nodes and sent_at <= at < ended_at]
        kind = "reads" if operation.f == "get" else "writes"
        if stops or ended_at > end:
            waited = min([end, *stops]) - sent_at
            if waited >= threshold:
                yield Sent(operation.client, kind, sent_at, waited, "pending")
        else:
            outcome = "ok" if operation.outcome in ("ok", "refused") else "failed"
            yield Sent(operation.client, kind, sent_at, ended_at - sent_at, outcome)


def phase_of(request, phases, fault_times, threshold):
    """The phase in which a request was sent, or that of a fault which started before it had ended or become slow."""
    caught_at = [at for at in fault_times if request.at <= at < request.at + min(request.took, threshold)]
    at = max([request.at, *caught_at])
    return max(number for number, phase in enumerate(phases) if phase.since <= at or number == 0)


def percentiles(requests, threshold):
    latencies = sorted(request.took for request in requests if request.outcome == "ok" or request.took >= threshold)
    if not latencies:
        return None, None, None
    return latencies[len(latencies) // 2], latencies[len(latencies) * 99 // 100], latencies[-1]


def services_of(seed, is_production):
    run, results, *_ = played(seed, is_production)
    for service, experience in results.overview.experiences.items():
        threshold = experience.slow_threshold
        yield service, list(requests_of(run, service, results.overview.until, threshold)), threshold


@pytest.mark.parametrize(("seed", "is_production"), SCRIPTS)
def test_every_count_and_latency_of_the_phase_table_follows_from_the_history(seed, is_production):
    results = played(seed, is_production).results
    phases = results.phases
    for service, requests, threshold in services_of(seed, is_production):
        commands = [fault for fault in results.overview.faults if fault.is_command and fault.touches(service)]
        commands = [fault for fault in commands if fault not in repeated_faults(results.overview.faults)]
        fault_times = {
            phase.since for phase in phases if any(0 <= it.since - phase.since < 100 * MS for it in commands)
        }
        for number, phase in enumerate(phases):
            in_phase = [request for request in requests if phase_of(request, phases, fault_times, threshold) == number]
            for row in (row for row in phase.rows if row.service == service):
                own = [it for it in in_phase if row.client in ("", it.client) and row.kind in ("", it.kind)]
                outcomes = Counter(request.outcome for request in own)
                slow = sum(request.outcome == "ok" and request.took >= threshold for request in own)
                stats = row.requests
                counts = (stats.sent, stats.failed, stats.pending, stats.slow)
                assert counts == (len(own), outcomes["failed"], outcomes["pending"], slow), (phase.label, row)
                assert (stats.latency_p50, stats.latency_p99, stats.latency_max) == percentiles(own, threshold)

            for steady in (steady for steady in phase.steady_states if steady.service == service):
                later = [request for request in in_phase if request.at > steady.since]
                assert {request.outcome for request in later} == {"ok"}
                stats = steady.requests
                assert stats.sent == len(later)
                assert (stats.latency_p50, stats.latency_p99, stats.latency_max) == percentiles(later, threshold)


@pytest.mark.parametrize(("seed", "is_production"), SCRIPTS)
def test_each_outage_of_the_phase_table_is_a_time_in_its_phase_without_a_success(seed, is_production):
    results = played(seed, is_production).results
    for service, requests, threshold in services_of(seed, is_production):
        log = results.overview.experiences[service].log
        rows = [(phase, row) for phase in results.phases for row in phase.rows if row.service == service and row.outage]
        for phase, row in rows:
            intervals = [*log.outages, *log.of_clients.get(row.client, ())]
            matching = [interval for interval in intervals if interval.length == row.outage.length]
            assert any(
                interval.since < phase.until + threshold and interval.until > phase.since for interval in matching
            )
            if not matching[0].shard:
                outage = matching[0]
                kind = "reads" if outage.is_read else "writes"
                own = [
                    it for it in requests if it.kind == kind and row.client in ("", it.client) and it.outcome == "ok"
                ]
                assert not [request for request in own if outage.since < request.at + request.took < outage.until]

        observed = [interval.length for interval in log.outages if not interval.is_presumed]
        assert max((row.outage.length for _, row in rows if row.is_total), default=0) == max(observed, default=0)


def summary_of(results, service):
    return {row.label: row.values[service] for row in results.summary if service in row.values}


@pytest.mark.parametrize(("seed", "is_production"), SCRIPTS)
def test_the_rows_on_requests_follow_from_the_history(seed, is_production):
    results = played(seed, is_production).results
    first_step_at = results.phases[1].since
    for service, requests, threshold in services_of(seed, is_production):
        summary = summary_of(results, service)
        assert summary["availability"].number == sum(request.outcome == "ok" for request in requests)
        assert f"of {len(requests):,}" in summary["availability"].text
        assert summary["latency p50/p99"].number == percentiles(requests, threshold)[0]

        later = [request for request in requests if request.at >= first_step_at]
        troubled_at = [it.at for it in later if it.outcome != "ok" or it.took >= threshold]
        recovery = results.recoveries[service]
        if recovery.state is RecoveryState.NO_IMPACT:
            assert not troubled_at
        elif recovery.state is RecoveryState.RECOVERED:
            outage_ends = [outage.until for outage in results.overview.experiences[service].outages]
            assert summary["client recovery"].number == recovery.at >= max([0, *troubled_at, *outage_ends])
            assert any(request.at > recovery.at for request in later)
        if any(
            request.outcome == "pending" and request.at + request.took == results.overview.until for request in later
        ):
            assert recovery.state is RecoveryState.NOT_RECOVERED


@pytest.mark.parametrize(("seed", "is_production"), SCRIPTS)
def test_the_rows_on_servers_follow_from_their_state(seed, is_production):
    run, results, raft_terms, running = played(seed, is_production)
    for service in results.overview.experiences:
        summary = summary_of(results, service)
        running_servers = sum((name, service) in running for name in run.scenario.spec.nodes)
        details = " ".join(summary["members"].details)
        if "partitioned" in details or "out of disk space" in details:
            assert summary["members"].number < running_servers
        else:
            assert summary["members"].number <= running_servers
            is_resized = results.overview.figures[service].moved_share
            assert is_resized or summary["members"].number == running_servers
        if running_servers < len(run.scenario.spec.nodes) and not results.overview.figures[service].moved_share:
            assert summary["replication"].number != 0, "A server that is down cannot have all the data."
        if service == "raft":
            assert summary["leadership"].number == len(raft_terms) - 1


@pytest.mark.parametrize(("seed", "is_production"), SCRIPTS)
def test_the_rows_on_records_follow_from_the_history(seed, is_production):
    run, results, *_ = played(seed, is_production)
    if "broker" not in results.overview.experiences:
        return
    summary = summary_of(results, "broker")
    operations = [operation for operation in run.histories["broker"] if operation.outcome == "ok"]
    polls = [operation for operation in operations if operation.f == "poll"]
    polled = Counter(record for poll in polls for record in json.loads(poll.result.text))
    offsets_by_value = Counter(record.partition(" ")[2] for record in polled)
    acknowledged = {operation.argument for operation in operations if operation.f == "produce"}

    deliveries = Counter(record.partition(" ")[2] for record in polled.elements())
    consumed_twice = sum(count > 1 for count in deliveries.values())  # That includes a record that was written twice.
    written_twice = sum(count > 1 for count in offsets_by_value.values())
    assert summary["duplicates"].number == consumed_twice + written_twice
    never_consumed = len(acknowledged - set(offsets_by_value))
    assert summary["lost writes"].number + summary["skipped records"].number >= never_consumed - in_flight(
        operations, polls
    )
    assert summary["skipped records"].number <= never_consumed

    # Only the consumers of `production` record their generation. One in which no record was polled does not appear.
    steps = [dict(poll.details) for poll in polls if SECOND < poll.ended_at <= results.overview.until]
    generations = {details["generation"] for details in steps if "generation" in details}
    assert summary["consumer group"].number >= len(generations) - 1


def in_flight(operations, polls):
    """The records that were acknowledged in the last second of the run, which a consumer may not have polled yet."""
    end = max(poll.ended_at for poll in polls)
    return sum(operation.f == "produce" and operation.ended_at > end - SECOND for operation in operations)
