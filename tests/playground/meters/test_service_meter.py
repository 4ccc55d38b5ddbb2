"""Which requests a meter counts, and the figures that it makes of them. Times are in ms; 100 is slow."""

from types import SimpleNamespace

import pytest
from helpers.measured import MS, SECOND, MadeUp, feed, turn

from algorithms.kv import Append, CompareAndSet, Get, Put
from algorithms.machine import Answer, Asked, CancelTimer, Failed, Invoke, Ok, Unknown
from nodes.faults import Kill, Pause, PowerLoss, Restart, Resume, Slow, StopService
from nodes.observation import Crashed, Injected
from playground.checks.verdict import LINEARIZABLE, CheckResult
from playground.health.backlog import Unread
from playground.health.state import WHOLE
from playground.meters.measurement import Measurement
from playground.meters.tally import MOST_ERRORS
from playground.record.figures import GroupFigures, Outage, ServiceFigures
from playground.record.measured.intervals import Interval
from playground.record.measured.requests import End, Kind, Request

OK = Ok(None)
FAILED = Failed("no leader")
BLOCKING = Append("x", "y")
BACKGROUND = CompareAndSet("x", 1, 2)
UNRECORDED = Ok("any record that is no command of the store")


def fed(*requests):
    meter = MadeUp().meter()
    feed(meter, requests)
    return meter


def asked(meter, command, result=None, began=0, ended=1):
    """A command from outside for c1. Returns the requests that its answer ends."""
    meter.observe(turn(began, "c1", event=Asked(99, command)))
    return [] if result is None else meter.observe(turn(ended, "c1", CancelTimer("try"), Answer(99, result)))


# ---------------------------------------------------------------- what counts


def test_nothing_is_measured_while_nobody_asks():
    nothing = dict.fromkeys(("availability", "longest_outage", "latency_p50", "latency_p99"))
    assert fed().figures(SECOND) == ServiceFigures(requests=0, served=0, title="raft", **nothing)


@pytest.mark.parametrize(
    ("command", "result", "end", "kind", "error"),
    [
        (Get("x"), OK, End.OK, Kind.PLAIN, ""),
        (Get("x"), FAILED, End.FAILED, Kind.PLAIN, "no leader"),
        (Get("x"), Failed("no such key"), End.REFUSED, Kind.PLAIN, ""),
        (Put("x", 1), Unknown("no such luck"), End.UNKNOWN, Kind.PLAIN, "no such luck"),
        (BACKGROUND, Ok(False), End.REFUSED, Kind.PLAIN, ""),
        (BLOCKING, OK, End.OK, Kind.BLOCKING, ""),
        (UNRECORDED, OK, End.OK, Kind.UNCOUNTED, ""),
        (UNRECORDED, FAILED, End.FAILED, Kind.UNCOUNTED, "no leader"),
        (UNRECORDED, Unknown("perhaps"), End.UNKNOWN, Kind.UNCOUNTED, "perhaps"),
    ],
)
def test_how_a_command_ends_and_whether_it_is_a_request(command, result, end, kind, error):
    meter = fed()
    assert asked(meter, command, result, began=3, ended=5) == [
        Request("c1", 3 * MS, 5 * MS, end, kind, error, is_read=type(command) is Get)
    ]
    is_uncounted = kind is Kind.UNCOUNTED
    assert (meter.figures(SECOND).requests, meter.uncounted) == (not is_uncounted, is_uncounted)


@pytest.mark.parametrize("command", [BACKGROUND, UNRECORDED])
def test_what_a_client_does_in_the_background_is_no_request(command):
    meter = fed()
    assert feed(meter, [("c1", 0, 500, FAILED, command)]) == []
    assert meter.uncounted == 0


@pytest.mark.parametrize("command", [Get("x"), BLOCKING])
def test_a_command_that_its_client_reports_too_begins_and_ends_once(command):
    meter = fed()
    asked(meter, command)
    meter.observe(turn(5, "c1", Invoke(99, command)))
    assert [each.began for each in meter.observe(turn(9, "c1", Answer(99, OK), Answer(99, OK)))] == [0]


def test_availability_is_the_share_of_proper_answers_among_ended_and_overdue_requests():
    results = [OK] * 3 + [Failed("no such key")] + [FAILED] * 2 + [Unknown("perhaps")]
    meter = fed(*(("c1", 0, 1, each) for each in results), ("c1", 100, None, OK), ("c1", 101, None, OK))
    found = meter.figures(200 * MS)
    assert (found.requests, found.served, found.failed, found.unknown, found.waiting) == (8, 4, 3, 1, 1)
    assert (found.availability, found.error) == (50, "no leader")


def test_only_a_plain_request_that_was_served_can_be_slow():
    meter = fed(("c1", 0, 99, OK), ("c1", 0, 100, OK), ("c1", 0, 200, FAILED), ("c1", 0, 500, OK, BLOCKING))
    assert meter.figures(SECOND).slow == 1
    assert (meter.longest_plain_wait(SECOND), meter.figures(SECOND).longest_wait) == (200 * MS, 500 * MS)


def test_the_longest_wait_is_that_of_the_oldest_open_request_if_none_has_taken_longer():
    meter = fed(("c1", 0, 20, OK), ("c1", 30, None, OK), ("c2", 75, None, OK))
    found = meter.figures(80 * MS)
    assert (meter.longest_plain_wait(80 * MS), found.longest_wait, found.at_least) == (
        50 * MS,
        50 * MS,
        ("longest_wait",),
    )


def test_a_proper_no_is_served_and_has_a_latency():
    meter = fed(("c1", 0, 5, Failed("no such key")))
    assert (meter.rate(5 * MS), meter.figures(5 * MS).latency_p50) == (1, 5 * MS)


def test_a_failure_is_troubled_at_once_but_is_a_latency_only_if_it_was_slow():
    assert Request("c1", 0, 1, End.FAILED).is_troubled(100)
    assert [Request("c1", 0, took, End.FAILED).has_latency(100) for took in (99, 100)] == [False, True]


def test_the_rate_is_that_of_the_requests_served_in_the_last_second():
    meter = fed(("c1", 0, 1, OK), ("c1", 0, 2, OK), ("c1", 0, 500, FAILED), ("c1", 0, 1_000, OK))
    assert [meter.rate(at * MS) for at in (1_000, 1_001, 1_002)] == [3, 2, 1]


@pytest.mark.parametrize(("others", "error"), [(MOST_ERRORS - 1, "often"), (MOST_ERRORS, "0")])
def test_only_so_many_different_errors_are_counted_and_an_empty_one_is_none(others, error):
    reasons = ["", "", "", *map(str, range(others)), "often", "often"]
    assert fed(*(("c1", 0, 1, Failed(each)) for each in reasons)).figures(MS).error == error


# ---------------------------------------------------------------- clients that stop


@pytest.mark.parametrize(
    "stop",
    [
        *(Injected(100 * MS, fault("c1")) for fault in (Kill, PowerLoss, Restart, Pause)),
        Injected(100 * MS, StopService("c1", "raft")),
        Crashed(100 * MS, "c1", "its disk failed"),
    ],
)
def test_a_client_that_stops_has_waited_until_then_and_only_its_slow_requests_count(stop):
    meter = fed(("c1", 0, None, OK), ("c1", 0, None, OK, BLOCKING), ("c1", 1, None, OK), ("c2", 2, None, OK))
    asked(meter, UNRECORDED, began=3)
    assert meter.observe(stop) == [Request("c1", 0, 100 * MS, End.WAITING, is_read=True)]
    assert meter.uncounted == 3
    assert meter.overdue(SECOND) == [Request("c2", 2 * MS, SECOND, End.WAITING, is_read=True)]
    assert meter.observe(turn(1_000, "c1", Answer(0, OK))) == []
    assert meter.figures(SECOND).waiting == 2


@pytest.mark.parametrize("fault", [Kill("n1"), Resume("c1"), StopService("c1", "ring")])
def test_other_faults_end_no_request(fault):
    assert not fed(("c1", 0, None, OK)).observe(Injected(SECOND, fault))


# ---------------------------------------------------------------- stale reads

OVERWRITTEN = (("c1", 0, 1, OK, Put("x", 1)), ("c1", 2, 3, OK, Put("x", 2)))


@pytest.mark.parametrize(("value", "stale"), [(1, 1), (2, 0)])
def test_a_read_of_a_replaced_value_is_stale(value, stale):
    assert fed(*OVERWRITTEN, ("c2", 4, 5, Ok(value))).stale_reads == stale


@pytest.mark.parametrize(("faults", "stale"), [([Pause("c1")], 1), ([Pause("c1"), Kill("c2")], 1), ([Kill("c1")], 0)])
def test_the_write_of_a_paused_client_still_replaces_a_value_when_it_is_acknowledged(faults, stale):
    meter = fed(OVERWRITTEN[0], ("c1", 2, None, OK, Put("x", 2)))
    for fault in faults:
        meter.observe(Injected(3 * MS, fault))
    meter.observe(turn(4, "c1", Answer(1, OK)))
    feed(meter, [("c3", 5, 6, Ok(1))])
    assert meter.stale_reads == stale


# ---------------------------------------------------------------- looks at the servers


@pytest.mark.parametrize(("turns", "is_seen"), [((25, 50), True), ((25, 49), False), ((90, 100), True)])
def test_the_servers_are_looked_at_every_50_ms(turns, is_seen):
    service = MadeUp(is_sharded=True)
    meter = service.meter()
    feed(meter, [("c1", 0, None, OK, Put("a", 1))])
    meter.observe(turn(turns[0], "c1"))
    service.down_writes = {"a": "no leader"}
    meter.observe(turn(turns[1], "c1"))
    found = meter.figures(200 * MS)
    assert (found.longest_outage, found.outage and found.outage.cause) == (
        (200 * MS, "no leader") if is_seen else (0, None)
    )
    assert found.shard_noun == "shard"


def test_a_slow_request_is_not_put_down_to_a_fault_that_is_in_force():
    meter = MadeUp(Slow("n1", "n2", MS)).meter()
    feed(meter, [("c1", 0, 150, OK), ("c1", 200, 350, OK)])
    found = meter.figures(SECOND)
    assert (found.hindrance, found.why_slow) == ("", "")
    assert (found.longest_outage, found.longest_full_outage) == (0, 150 * MS)


def test_a_client_that_waits_while_another_is_served_is_cut_off():
    found = fed(("c1", 10, 510, OK), *(("c2", at, at + 1, OK) for at in range(0, 600, 50))).figures(600 * MS)
    own = Outage(10 * MS, 510 * MS)
    assert (found.longest_outage, found.client_outages, found.cut_off) == (0, {"c1": own, "c2": None}, {"c1": own})


def test_the_clients_of_the_workload_are_the_regulars():
    meter = MadeUp().meter(SimpleNamespace(clients=("c1",)))
    feed(meter, [("c2", 0, 1, OK), ("c1", 10, None, OK)])
    assert meter.figures(510 * MS).longest_outage == 500 * MS


# ---------------------------------------------------------------- lower bounds

OUTAGES = {"longest_outage", "longest_full_outage", "total_outage"}


@pytest.mark.parametrize(
    ("requests", "longest_wait", "at_least"),
    [
        pytest.param([("c1", 0, 300, OK)], 300, set(), id="all has ended"),
        pytest.param([("c1", 0, 1, OK), ("c1", 999, None, OK)], 1, {"longest_wait"}, id="a wait equals the longest"),
        pytest.param([("c1", 0, 300, OK), ("c1", 950, None, OK)], 300, set(), id="a shorter wait"),
        pytest.param(
            [("c1", 0, 300, OK), ("c1", 800, None, OK)],
            300,
            {"latency_p50", "latency_p99", "total_outage"},
            id="a shorter outage",
        ),
        pytest.param(
            [("c1", 0, 1, OK), ("c1", 2, 3, OK), ("c1", 600, None, OK)],
            400,
            {*OUTAGES, "longest_wait", "latency_p99"},
            id="the longest goes on",
        ),
        pytest.param([("c1", 0, None, OK, BLOCKING)], 1_000, {"longest_wait"}, id="a request blocks"),
        pytest.param(
            [("c1", 0, 1, FAILED), ("c1", 400, 401, FAILED)], 401, {*OUTAGES, "longest_wait"}, id="failures go on"
        ),
        pytest.param(
            [("c1", 0, 1, FAILED), ("c1", 400, 401, FAILED), ("c1", 500, 501, OK)], 501, set(), id="they have ended"
        ),
        pytest.param(
            [("c1", 0, 200, FAILED), ("c1", 300, 301, OK), ("c1", 400, 600, FAILED), ("c1", 601, 602, OK)],
            301,
            {"latency_p50", "latency_p99"},
            id="half have waited in vain",
        ),
    ],
)
def test_a_figure_is_a_lower_bound_if_what_it_measures_has_not_ended(requests, longest_wait, at_least):
    service = MadeUp()
    service.down_reads = service.down_writes = {WHOLE: "no leader"}  # So each long wait is an outage.
    meter = service.meter()
    feed(meter, requests)
    found = meter.figures(SECOND)
    assert (found.longest_wait, set(found.at_least)) == (longest_wait * MS, at_least)


def test_a_command_that_no_history_records_is_no_wait():
    meter = fed()
    asked(meter, UNRECORDED)
    assert meter.figures(SECOND).longest_wait is None


def unread(group, since, until, is_open=False):
    return Unread(group, "a", since * MS, until * MS, is_open)


def with_backlog(*waits):
    meter = fed()
    meter.backlog = SimpleNamespace(waits=lambda now: list(waits), peak_lags={"g": 7, "h": 9, "idle": 0})
    return meter.figures(9 * SECOND)


def test_the_backlog_sees_the_clients_turns():
    meter = fed()
    seen = []
    meter.backlog = SimpleNamespace(observe=seen.append)
    meter.observe(turn(1, "c1"))
    assert seen == [turn(1, "c1")]


def test_each_group_has_its_longest_wait_and_the_service_has_the_worst_of_all():
    longest = unread("g", 1_000, 4_000)
    other = unread("h", 0, 10)
    found = with_backlog(longest, unread("g", 3_500, 5_000), other)
    assert (found.unread, found.unread_for, found.peak_lag) == (longest, 3 * SECOND, 9)
    assert found.groups == {
        "g": GroupFigures(7, longest, behind=unread("g", 1_000, 5_000)),
        "h": GroupFigures(9, other, behind=other),
        "idle": GroupFigures(0, None, None),
    }


@pytest.mark.parametrize(
    ("ended", "still_open", "is_lower_bound"),
    [(5, 10, True), (10, 5, False), (2_000, 999, False), (2_000, 1_000, True)],
)
def test_unread_for_is_a_lower_bound_if_the_longest_wait_or_a_long_one_goes_on(ended, still_open, is_lower_bound):
    found = with_backlog(unread("g", 0, ended), unread("g", 9_000 - still_open, 9_000, is_open=True))
    assert found.at_least == ("unread_for",) * is_lower_bound


# ---------------------------------------------------------------- a whole run


def measured(*requests):
    measurement = Measurement(MadeUp().meter())
    feed(measurement, requests)
    return measurement


def test_an_experience_has_the_requests_that_count_by_their_beginnings_and_ends_where_it_is_held():
    served = [("c2", at, at + 1, OK) for at in range(10, 500, 50)]
    measurement = measured(("c1", 0, None, OK), ("c2", 5, 70, OK), *served)
    asked(measurement, UNRECORDED, OK, began=480, ended=481)
    measurement.hold(500 * MS)
    measurement.observe(turn(600, "c1", Answer(0, OK)))
    found = measurement.experience(SECOND)
    assert found.requests[0] == Request("c1", 0, 500 * MS, End.WAITING, is_read=True)
    assert [each.began // MS for each in found.requests[1:]] == [5, *range(10, 500, 50)]
    assert (found.outages, found.client_outages) == ([], {"c1": [Interval(WHOLE, True, 0, 500 * MS, is_open=True)]})


def harm(requests, lost=0, checkers=(), checks=()):
    measurement = measured(*requests)
    checking = SimpleNamespace(lost_writes=lambda checkers, checks: lost)
    found = measurement.with_harm(measurement.experience(SECOND), checking, checkers, checks)
    return found.lost_writes, found.stale_reads


FRESH = (*OVERWRITTEN, ("c2", 4, 5, Ok(2)))
STALE = (*OVERWRITTEN, ("c2", 4, 5, Ok(1)))


@pytest.mark.parametrize(
    ("requests", "figures"),
    [
        pytest.param((), (None, None), id="nobody asked"),
        pytest.param(OVERWRITTEN, (0, None), id="nobody read"),
        pytest.param((*OVERWRITTEN, ("c2", 4, 5, FAILED)), (0, None), id="no read succeeded"),
        pytest.param([("c2", 4, 5, OK)], (0, None), id="nobody wrote"),
        pytest.param(FRESH, (0, 0), id="the read was fresh"),
        pytest.param(STALE, (0, 1), id="the read was stale"),
    ],
)
def test_no_harm_is_reported_only_if_there_could_have_been_some(requests, figures):
    assert harm(requests) == figures


def test_harm_that_a_checker_has_counted_is_reported_whatever_the_meter_saw():
    checkers = (object(), SimpleNamespace(stale_reads=3))
    assert harm((), lost=2, checkers=checkers) == harm(STALE, lost=2, checkers=checkers) == (2, 3)


@pytest.mark.parametrize(
    ("name", "verdict", "stale"), [(LINEARIZABLE, "fail", None), (LINEARIZABLE, "pass", 0), ("other", "fail", 0)]
)
def test_finding_no_stale_read_proves_nothing_in_a_history_that_is_not_linearizable(name, verdict, stale):
    checks = [CheckResult(name, verdict, "")]
    assert (harm(FRESH, checks=checks), harm(STALE, checks=checks)) == ((0, stale), (0, 1))
