"""The charts' figures are those of the run's history."""

from __future__ import annotations

from contextlib import closing

import pytest
from helpers.measured import feed, healthy_meter
from helpers.screen.boards import Watched

from algorithms.machine import Failed
from playground.checks.histories.history import HistoryRecorder
from playground.figures.trend import MAX_INTERVALS, Trend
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
    trend, hour = Trend(meter := healthy_meter("redis_server")), 3_600_000
    for request in feed(meter, [("c1", 0, 0, Failed("no leader")), ("c1", hour, hour, Failed("WRONGTYPE"))]):
        trend.add(request)
    found = trend.performance(hour * 1_000)
    assert found.counts == (0, 0, 1, 1, 0, 0)
    assert len(found.stretches) <= MAX_INTERVALS


def test_a_service_that_nobody_asks_is_as_unavailable_as_on_the_timeline() -> None:
    spec = read_scenario('title = "t"\n[cluster]\nservices = ["redis_server"]', "t", "t.toml").spec
    with closing(Watched(spec)) as board:
        board.do('redis_server: call "PING"', then=1_000_000)
        assert "%" not in board.text("charts", (120, 20))
        board.do("kill n1", then=board.run.now)
        assert " 50% " in board.text("charts", (120, 20))
        assert board.run.monitor.services["redis_server"].trend.performance(board.run.now).counts == (0, 0, 0, 0, 0, 1)
