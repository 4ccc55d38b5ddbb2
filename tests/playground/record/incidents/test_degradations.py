"""A slow request counts under the fault that delayed it, and the table accounts for it."""

from functools import cache

import pytest
from helpers.measured import lean_scenario

from algorithms.units import SECOND
from nodes.observation import Turn
from playground.record import MANY
from playground.report.outage_table import faults_text, outage_table
from playground.runner.run import Run

pytestmark = pytest.mark.slow

KILL = "kill n5"
LIMIT = "limit n4 -> * 2kB/s"
KILL_AND_LIMIT = f"at 1s load 3\nat 2500ms {KILL}\nat 2800ms {LIMIT} for 1s\nwait 2s", 8271
PAUSE = "pause n3"
LOSS = "lose app2 -- * 30%"
CASSANDRA = 'use production\nset services=["ring"]\nset nodes=3\nset workload.rate=4\n'
PAUSE_AND_LOSS = f"{CASSANDRA}at 1s {PAUSE}\nat 2500ms {LOSS}\nwait 10s", 8958


@cache
def played(text, seed):
    """Return a run's overview, and the first coordinator of each request to the ring, by client and send time."""
    run = Run(lean_scenario(text), seed)
    world = run.session.world
    first_attempts = {}

    def observe(seen):
        if type(seen) is Turn and seen.node.startswith("app"):
            for request in world.nodes[seen.node].machines["ring"].client.pending_requests:
                first_attempts.setdefault((seen.node, request.request_id), (seen.at, request.server))

    world.add_observer(observe)
    for _ in run.go_on():
        if run.script.next_at() is None:
            break
    coordinators = {(client, at): server for (client, _), (at, server) in first_attempts.items()}
    return run.with_overview(run.result()).overview, coordinators


def commands(incident):
    return [fault.command for fault in incident.faults]


@pytest.mark.parametrize(
    ("case", "node", "stop", "other"), [(KILL_AND_LIMIT, "n5", KILL, LIMIT), (PAUSE_AND_LOSS, "n3", PAUSE, LOSS)]
)
def test_only_the_requests_that_went_to_a_stopped_node_count_under_its_fault(case, node, stop, other):
    overview, coordinators = played(*case)
    incidents = overview.incidents["ring"].all
    assert {command for incident in incidents for command in commands(incident)} == {stop, other}
    for incident in incidents:
        for request in incident.requests:
            assert commands(incident) == [stop if coordinators[request.client, request.began] == node else other]


def test_requests_that_another_fault_delays_during_an_outage_get_a_row():
    overview, _ = played(*KILL_AND_LIMIT)
    rows = [row for row in outage_table(overview, verbose=False).rows if row.service == "broker"]
    assert [row.faults for row in rows] == [KILL, LIMIT]


def test_the_table_counts_the_slow_requests_of_the_rows_that_it_omits():
    overview, coordinators = played(*KILL_AND_LIMIT)
    kill, _ = overview.incidents["ring"].all
    lost = [at for (_, at), server in coordinators.items() if server == "n5" and at >= kill.trigger.at]
    table = outage_table(overview, verbose=False)
    assert [row.faults for row in table.rows if row.service == "ring"] == [LIMIT]
    assert any(f" {len(lost)} slow" in note for note in table.notes)


def test_a_request_that_a_crash_fails_before_any_sample_counts_under_the_fault_behind_the_crash():
    overview, _ = played(f"{CASSANDRA}at 1s disk n1 fail\nwait 2s", 7485)
    (incident,) = (incident for incident in overview.incidents["ring"].all if incident.failed)
    assert commands(incident) == ["disk n1 fail"]
    assert [phase.cause.nodes for phase in incident.period.phases] == [{"n1"}]


def test_all_slow_requests_in_the_midst_of_a_single_fault_count_under_it():
    overview, _ = played("at 1s lose * -- * 15% for 2s\nwait 2s", 6777)
    (incident,) = overview.incidents["ring"].all
    assert len(incident.slow) == overview.figures["ring"].slow


def test_the_table_omits_no_incident_with_a_request_that_took_a_second():
    steps = "at 1500ms isolate n4 for 1500ms\nat 2241ms slow n5 -- * 200ms for 3s\nat 2724ms isolate n3 for 700ms"
    overview, _ = played(f'set services=["ring"]\n{steps}\nwait 2s', 5563)
    incidents = overview.incidents["ring"].all
    long = [incident for incident in incidents if any(request.took >= SECOND for request in incident.requests)]
    assert any(len(incident.requests) < MANY for incident in long)
    rows = outage_table(overview, verbose=False).rows
    assert {faults_text(incident) for incident in long} <= {row.faults for row in rows}
