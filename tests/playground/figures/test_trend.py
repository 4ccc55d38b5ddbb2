"""The charts' figures are those of the run's history."""

from __future__ import annotations

from contextlib import closing

import pytest
from helpers.measured import MS, MadeUp, feed, turn
from helpers.screen.boards import Watched

from algorithms.kv import Append
from algorithms.machine import Asked, Failed, Ok, Unknown
from nodes.faults import Kill
from nodes.observation import Injected
from playground.checks.histories.history import HistoryRecorder
from playground.figures.measure.requests import End, Kind, Request
from playground.figures.trend import MAX_INTERVALS, Performance, Stretch, Trend
from playground.runs.narration.story.monitor import Monitor
from playground.runs.scenarios.scenario import read_scenario
from playground.session.default_cluster import working
from playground.session.plugin.registry import system_of
from playground.session.session import Session
from playground.session.timelines import state_of


@pytest.mark.slow
def test_the_counts_agree_with_the_history_in_every_system() -> None:
    spec = working()
    recorders = [HistoryRecorder(each.name, spec.clients, system_of(each.kind).reading) for each in spec.services]
    session = Session(spec, 3, tuple(each.observe for each in recorders))
    monitor = Monitor(session.world, spec)
    for at, line in ((2_000_000, "kill n1 n2 n3"), (3_000_000, "kill c1"), (4_000_000, "calm"), (8_000_000, "heal")):
        session.run_until(at)
        session.do(line)
    for recorder in recorders:
        found = monitor.services[recorder.service].trend.performance(at)
        kind = state_of(session.system(recorder.service))
        ends = [
            "refused"
            if each.outcome == "fail" and kind.is_served("fail", str(dict(each.details).get("error")))
            else each.outcome
            for each in recorder.operations
            if each.f not in ("poll", "commit")
        ]
        running, *certain, unknown, other = found.counts
        assert [*certain, running + unknown + other] == [ends.count(each) for each in ("ok", "refused", "fail", "info")]
        assert found.whole.p99 >= 1_000_000 or recorder.service == "ring"


def test_memory_is_bounded_and_a_proper_no_is_not_a_failure() -> None:
    trend, hour = Trend(meter := MadeUp().meter()), 3_600_000
    for request in feed(meter, [("c1", 0, 0, Failed("no leader")), ("c1", hour, hour, Failed("no such key"))]):
        trend.add(request)
    found = trend.performance(hour * 1_000)
    assert found.counts == (0, 0, 1, 1, 0, 0)
    assert len(found.stretches) <= MAX_INTERVALS


def test_a_service_that_nobody_asks_has_no_figure_for_outages_in_the_overview() -> None:
    spec = read_scenario('title = "t"\n[cluster]\nservices = ["redis_server"]', "t", "t.toml").spec
    with closing(Watched(spec)) as board:
        board.do('redis_server: call "PING"', then=1_000_000)
        board.do("kill n1", then=board.run.now)
        assert "longest outage nobody asked" in " ".join(board.text("charts", (120, 20)).split())
        assert board.run.monitor.services["redis_server"].trend.performance(board.run.now).counts == (0, 0, 0, 0, 0, 1)


def trend_of(requests):
    trend = Trend(meter := MadeUp().meter())
    for request in feed(meter, requests):
        trend.add(request)
    return trend


def test_each_interval_has_the_rate_and_the_latencies_of_the_requests_that_end_in_it() -> None:
    early = [("c1", 0, took, Ok()) for took in (10, 20, 99)]
    found = trend_of(
        [*early, ("c1", 95, 100, Ok()), ("c1", 76, 310, Failed("late")), ("c1", 220, 221, Failed("at once"))]
    )
    assert found.performance(400 * MS) == Performance(
        width=100 * MS,
        stretches=(
            Stretch(rate=30, p50=20 * MS, p99=99 * MS),
            Stretch(rate=10, p50=5 * MS, p99=5 * MS),
            Stretch(),
            Stretch(rate=0, p50=230 * MS, p99=230 * MS),
            Stretch(),
        ),
        whole=Stretch(rate=10, p50=20 * MS, p99=234 * MS),
        counts=(0, 4, 0, 2, 0, 0),
    )


@pytest.mark.parametrize(("now", "rate"), [(101, 20), (180, 12.5)])
def test_the_last_interval_counts_as_half_over_at_least(now, rate) -> None:
    assert trend_of([("c1", 100, 101, Ok())]).performance(now * MS).stretches[-1].rate == rate


def test_a_request_that_is_overdue_counts_in_the_last_interval_only() -> None:
    trend = trend_of([("c1", 0, None, Ok())])
    assert [each.p99 for each in trend.performance(150 * MS).stretches] == [0, 150 * MS]
    assert [each.p99 for each in trend.performance(250 * MS).stretches] == [0, 0, 250 * MS]


def test_neighbouring_intervals_are_joined_when_the_run_outgrows_them() -> None:
    trend = trend_of([("c1", 0, 10, Ok()), ("c1", 100, 130, Ok()), ("c1", 200, 220, Ok())])
    end = MAX_INTERVALS * 100 * MS
    assert len(trend.performance(end - 1).stretches) == MAX_INTERVALS
    found = trend.performance(end)
    assert (found.width, found.stretches[:2]) == (
        200 * MS,
        (Stretch(10, 30 * MS, 30 * MS), Stretch(5, 20 * MS, 20 * MS)),
    )


def test_a_command_that_no_history_records_is_in_no_interval() -> None:
    trend = trend_of([])
    trend.add(Request("c1", 0, MS, End.OK, Kind.UNCOUNTED))
    assert trend.performance(MS).stretches == (Stretch(),)


def test_each_request_is_counted_under_one_outcome() -> None:
    trend = Trend(meter := MadeUp().meter())
    ended = [Ok()] * 4 + [Failed("no such key")] * 6 + [Failed("no")] * 5 + [Unknown("perhaps")] * 2
    waiting = [("c1", 0, None, Ok()), ("c1", 0, None, Ok(), Append("x", "y")), ("c2", 0, None, Ok())]
    feed(meter, [*(("c1", 0, 1, result) for result in ended), *waiting])
    meter.observe(turn(2, "c1", event=Asked(99, Ok())))
    meter.observe(Injected(500 * MS, Kill("c2")))
    found = trend.performance(500 * MS)
    assert (found.counts, found.whole.rate) == ((2, 4, 6, 5, 3, 1), 20)
