"""The meters of the screen count the requests that the histories have."""

from __future__ import annotations

import re
from contextlib import closing

import pytest
from helpers.measured import MadeUp, feed
from helpers.screen.boards import Watched
from helpers.small_clusters import working

from algorithms.machine import Failed
from playground.checks.histories.history import HistoryRecorder
from playground.cluster.session import Session
from playground.cluster.timelines import state_of
from playground.meters.recorder.live import LiveRecorder
from playground.narration.live.monitor import Monitor
from playground.record.measured.requests import End, Kind
from playground.scripts.files.scenario import read_scenario
from playground.system_api.registry import system_of


@pytest.mark.slow
def test_the_counts_agree_with_the_history_in_every_system() -> None:
    spec = working()
    recorders = [
        HistoryRecorder(each.name, spec.clients, system_of(each.kind).requests.reading) for each in spec.services
    ]
    session = Session(spec, 3, tuple(each.observe for each in recorders))
    monitor = Monitor(LiveRecorder.unchecked(session))
    for at, line in ((2_000_000, "kill n1 n2 n3"), (3_000_000, "kill c1"), (4_000_000, "calm"), (8_000_000, "heal")):
        session.run_until(at)
        session.do(line)
    for recorder in recorders:
        meter = monitor.services[recorder.service].meter
        kind = state_of(session.system(recorder.service))
        ends = [
            "refused"
            if each.outcome == "fail" and kind.is_served("fail", str(dict(each.details).get("error")))
            else each.outcome
            for each in recorder.operations
            if each.f not in ("poll", "commit")
        ]
        certain = [meter.ends[each] for each in (End.OK, End.REFUSED, End.FAILED)]
        running = len(meter.open) + sum(each.kind is Kind.BLOCKING for each in meter.open_non_plain.values())
        unknown = meter.ends[End.UNKNOWN] + meter.ends[End.WAITING]
        assert [*certain, running + unknown + meter.uncounted] == [
            ends.count(each) for each in ("ok", "refused", "fail", "info")
        ]
        assert meter.figures(at).latency_p99 >= 1_000_000 or recorder.service == "ring"


def test_a_proper_no_is_not_a_failure() -> None:
    meter = MadeUp().meter()
    list(feed(meter, [("c1", 0, 0, Failed("no leader")), ("c1", 10, 10, Failed("no such key"))]))
    assert meter.ends == {End.FAILED: 1, End.REFUSED: 1}


def test_a_service_that_nobody_asks_has_no_figure_for_outages_in_the_overview() -> None:
    spec = read_scenario('title = "t"\n[cluster]\nservices = ["redis_server"]', "t", "t.toml").spec
    with closing(Watched(spec)) as board:
        board.do('redis_server: call "PING"', then=1_000_000)
        board.do("kill n1", then=board.run.now)
        overview = " ".join(board.text("charts", (120, 30)).split())
        assert "latency normal again no traffic" in overview
        assert not re.search("no outage|unavailable", overview)
        meter = board.run.monitor.services["redis_server"].meter
        assert (meter.ends.total(), meter.uncounted) == (0, 1)
