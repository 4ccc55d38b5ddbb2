"""When an outage starts, whose it is, and which shards it covers. Hand-built histories are in ms; 100 is slow."""

import pytest
from helpers.drawn_scripts import overlapping_script
from helpers.measured import MS, SECOND, unhealed
from helpers.outage_histories import Ask, during, healthy, played, servers, spans, witness_of
from helpers.tiers import cases

from playground.health.causes import Reason
from playground.record.measured.requests import End

RAFT = 'services=["raft"]'
BROKER = 'services=["broker"]'


def outages_of(result, service):
    return result.overview.incidents[service].outages


# ---------------------------------------------------------------- the start


@pytest.mark.parametrize(
    ("looks", "struck_at", "onset"),
    [
        pytest.param({1_040: servers("a")}, [1_040], 1_040, id="a fault takes the shard down"),
        pytest.param({1_250: servers("a")}, [1_250], 1_250, id="the request was slow already"),
        pytest.param({1_040: servers("a")}, [1_020, 1_040], 1_040, id="an earlier fault has no effect"),
        pytest.param({900: servers("a"), 1_040: servers("ab")}, [900, 1_040], 1_000, id="it was down before"),
        pytest.param({900: servers("a"), 1_020: servers(), 1_040: servers("a")}, [1_040], 1_000, id="it came back"),
        pytest.param({1_040: servers("a")}, [], 1_000, id="no fault"),
        pytest.param({}, [1_040], 1_000, id="a fault without effect"),
    ],
)
def test_a_request_in_flight_does_not_start_an_outage_before_its_fault(looks, struck_at, onset):
    context = witness_of(looks, struck_at=[at * MS for at in struck_at])
    assert context.onset(("a", False), ["c1"], during(1_000, 2_000)) == onset * MS


@pytest.mark.slow
@pytest.mark.parametrize(
    ("setting", "fault"),
    [(RAFT, "kill n1 n2 n3"), (RAFT, "slow * -- * 5s"), (BROKER, "kill n1 n2"), ('services=["ring"]', "pause all")],
)
def test_an_outage_is_as_old_as_its_fault_if_requests_are_always_in_flight(setting, fault):
    """A response that is already on its way still arrives, a few milliseconds after the fault."""
    _, result = unhealed(f"at 1s {fault}\nwait 600ms", setting, "workload.kind=closed", "workload.think=0ms")
    (figures,) = result.figures.values()
    assert 590 * MS <= figures.longest_outage <= 600 * MS
    assert figures.outage.since >= SECOND
    assert figures.longest_full_outage <= 600 * MS


@pytest.mark.slow
def test_the_outage_after_a_second_broker_dies_is_as_old_as_that_kill():
    steps = "at 990ms pause n1\nat 1.59s load 3\nat 3.09s cut n1 -- n5\nat 3.39s kill n1\nat 3.99s kill n4\nwait 600ms"
    _, result = unhealed(f"use screen-with-capacity\n{steps}", BROKER)
    ongoing = [outage.period for outage in outages_of(result, "broker") if outage.period.lasts]
    assert max(period.longest for period in ongoing) == 600 * MS


# ---------------------------------------------------------------- whose outage it is

NO_TRAFFIC = "workload.until=1ms"


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_an_idle_majority_is_unavailable_only_until_it_has_a_leader(seed):
    steps = (
        "put x 1\npartition leader app2 | rest\nwait 10ms\nput x 2 on app2\nwait 600ms\nput x 3 on app1\nget x on app1"
    )
    _, result = unhealed(steps, RAFT, NO_TRAFFIC, seed=seed)
    figures = result.figures["raft"]
    (partition,) = result.overview.faults
    leaderless_for = result.leaders[-1].at - partition.since
    assert max(figures.longest_outage, figures.longest_full_outage) <= leaderless_for + 50 * MS
    (own,) = (outage for outage in outages_of(result, "raft") if outage.period.client == "app2")
    assert not own.period.only, "app2 has sent only writes, so nothing suggests that its reads would be served."
    assert own.period.longest >= 2 * SECOND  # The client's timeout.
    assert {phase.cause.reason for phase in own.period.phases} == {Reason.CLIENT_CUT_OFF}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("service", "request_line"), [("raft", "put x 1"), ("ring", "put x 1"), ("broker", "produce orders k v")]
)
def test_an_isolated_client_does_not_make_an_idle_service_unavailable(service, request_line):
    steps = f"wait 1s\n{request_line} on app1\nwait 2s\nisolate app2\n{request_line} on app2\n{request_line} on app1"
    _, result = unhealed(steps, f'services=["{service}"]', NO_TRAFFIC)
    assert result.figures[service].longest_outage == 0
    assert {outage.period.client for outage in outages_of(result, service)} == {"app2"}


@pytest.mark.slow
def test_a_service_that_none_of_its_clients_can_reach_is_unavailable():
    _, result = unhealed("at 1s isolate app1 app2\nwait 2s", RAFT)
    assert result.figures["raft"].longest_outage == pytest.approx(2 * SECOND, abs=100 * MS)


@pytest.mark.slow
def test_a_response_from_another_shard_does_not_end_the_outage_of_a_client():
    steps = "use production\nat 1s cut app1 -- n1 for 2500ms\nwait 3s"
    _, result = unhealed(steps, BROKER, "nodes=3", "workload.rate=4", seed=6767)
    experience = result.overview.experiences["broker"]
    served = [request for request in experience.requests if request.client == "app1" and request.is_served]
    intervals = experience.log.of_clients["app1"]
    assert len(intervals) == 2, "n1 leads two partitions."
    for interval in intervals:
        ends = [request.ended for request in served if interval.shard in request.shards]
        assert interval.until == min(end for end in ends if end > interval.since)


def test_a_client_that_is_cut_off_does_not_prolong_the_outage_of_a_shard():
    looks = {0: servers("a"), 500: servers(isolated=["c2"])}
    asks = [Ask(0, 700, End.FAILED), Ask(600, 3_000, End.FAILED, client="c2"), *healthy(3_000)]
    assert spans(played(asks, looks), 3_000) == [(0, 700)]


@pytest.mark.slow
def test_reads_are_not_unavailable_because_only_writes_were_sent_between_them():
    """Full disks stop a majority from appending to the log. Reads do not need that."""
    _, result = unhealed("at 1s disk n1 n2 n3 full\nwait 2s", RAFT, seed=304)
    experience = result.overview.experiences["raft"]
    assert all(request.took < 100 * MS for request in experience.requests if request.is_read)
    assert [outage.period.only for outage in outages_of(result, "raft")] == ["writes"]


# ---------------------------------------------------------------- which shards share an outage


@pytest.mark.slow
def test_partitions_that_go_down_with_a_second_broker_have_only_its_fault_and_its_time():
    """With 2 replicas and a minimum ISR of 2, a partition is down exactly while one of its brokers is."""
    topic = ("topic.clicks.replicas=2", "topic.clicks.min_isr=2", "topic.clicks.traffic=10")
    _, result = unhealed("at 2s pause n1 for 2300ms\nat 2900ms isolate n5 for 2400ms\nwait 3s", BROKER, *topic)
    _, isolation = result.overview.faults
    later = [it for it in outages_of(result, "broker") if any(own.since >= isolation.since for own in it.intervals)]
    assert later
    assert all(outage.period.since >= isolation.since for outage in later)
    assert (isolation,) in {outage.faults for outage in later}


@pytest.mark.slow
def test_partial_outages_that_leave_no_range_available_are_a_total_outage():
    """One of four nodes is no quorum for any range. It remains alone from the kill until the pause ends."""
    steps = "at 2s remove node n3\nat 4100ms shut down n1 for 9300ms\nat 6100ms pause n4 for 8400ms"
    _, result = unhealed(f"use production\n{steps}\nat 7400ms kill n5 for 9s\nwait 3s", 'services=["ring"]')
    _, _, pause, kill = result.overview.faults
    (total,) = result.overview.incidents["ring"].total_outages
    assert kill.since <= total.since < kill.since + 100 * MS
    assert total.until == pytest.approx(pause.until, abs=100 * MS)
    starts = {outage.period.since // (100 * MS) for outage in outages_of(result, "ring")}
    assert starts <= {pause.since // (100 * MS), kill.since // (100 * MS)}


@pytest.mark.slow
@pytest.mark.parametrize("seed", cases(slow=[14, 27, 239, 415, 416], long=[1, *range(200, 239)]))
def test_no_outage_is_older_than_its_first_fault_and_no_request_is_served_in_a_total_one(seed):
    _, result = unhealed(overlapping_script(seed), seed=seed)
    for service, record in result.overview.incidents.items():
        assert [it for it in record.outages if it.faults and it.period.since < it.faults[0].since] == []
        served_at = [request.ended for request in result.overview.experiences[service].requests if request.is_served]
        assert [at for total in record.total_outages for at in served_at if total.since < at < total.until] == []
