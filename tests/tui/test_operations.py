"""The overview's figures are those of the run's history."""

from __future__ import annotations

from contextlib import closing

import pytest
from helpers.screen.boards import Watched

from algorithms.kv import Get
from algorithms.machine import Answer, Failed, Invoke, Ok, Record, TimerFired
from nodes.faults import Pause
from nodes.observation import Injected, Turn
from playground.checks.histories.history import HistoryRecorder
from playground.runs.scenario import read_scenario
from playground.runs.statistics import latencies, percentile
from playground.session.default_cluster import working
from playground.session.plugin.registry import system_of
from playground.session.session import Session
from playground.session.timelines import state_of
from playground.status.outages import PATIENCE
from playground.status.requests import Requests
from playground.status.state import ServiceState
from tui.capture.log import ScreenLog
from tui.capture.operations import MAX_INTERVALS, Operations

OK, FAILED = Ok(None), Failed("no leader")


@pytest.mark.slow
def test_counts_and_percentiles_agree_with_the_history_in_every_system() -> None:
    spec = working()
    log = ScreenLog(spec.services, spec.clients)
    recorders = [HistoryRecorder(each.name, spec.clients, system_of(each.kind).reading) for each in spec.services]
    session = Session(spec, 3, (log, *(each.observe for each in recorders)))
    for at, line in ((2_000_000, "kill n1 n2 n3"), (3_000_000, "kill c1"), (4_000_000, "calm"), (8_000_000, "heal")):
        session.run_until(at)
        session.do(line)
    for recorder in recorders:
        found, kind = log.operations[recorder.service].performance(at), state_of(session.system(recorder.service))
        asked = tuple(each for each in recorder.operations if each.f != "poll")
        ends = [
            "refused"
            if each.outcome == "fail" and kind.is_served("fail", str(dict(each.details).get("error")))
            else each.outcome
            for each in asked
        ]
        running, *certain, unknown, _ = found.counts
        assert [*certain, running + unknown] == [ends.count(each) for each in ("ok", "refused", "fail", "info")]
        exact = [percentile(latencies(asked), each) for each in (50, 99)]
        assert [found.whole.p50, found.whole.p99] == pytest.approx(exact, rel=0.05)


def test_memory_is_bounded_and_a_proper_no_is_not_a_failure() -> None:
    operations = Operations(system_of("redis_server"))
    for at, result in ((0, FAILED), (3_600_000_000, Failed("WRONGTYPE"))):
        operations.observe(Turn(at, "c1", "redis", TimerFired("work"), (Invoke(1, Get("x")), Answer(1, result))))
    found = operations.performance(at)
    assert found.counts == (0, 0, 1, 1, 0, 0)
    assert len(found.stretches) <= MAX_INTERVALS


def test_the_request_of_a_paused_client_stays_open() -> None:
    log = ScreenLog.of(working())
    log(Turn(0, "c1", "raft", TimerFired("work"), (Invoke(1, Get("x")),)))
    log(Injected(1_000, Pause("c1")))
    paused = log.operations["raft"].performance(2_000_000)
    log(Turn(2_000_000, "c1", "raft", TimerFired("work"), (Answer(1, OK),)))
    resumed = log.operations["raft"].performance(2_000_000)
    assert [each.counts[:2] for each in (paused, resumed)] == [(1, 0), (0, 1)]


@pytest.mark.parametrize(
    ("requests", "outage"),
    [
        pytest.param([(0, 10, OK), (900, 910, OK)], 0, id="nobody asks in between"),
        pytest.param([(100, 400, OK)], 300, id="the only request waits"),
        pytest.param([(0, 900, OK), (200, 210, OK)], 0, id="one is stuck while the next is served"),
        pytest.param([(0, 1, FAILED), (200, 201, FAILED), (400, 410, OK)], 410, id="all fail at once"),
        pytest.param([(0, 500, FAILED), (3_600_000, 3_600_010, OK)], 500, id="an hour of silence after a failure"),
    ],
)
def test_an_outage_lasts_while_clients_ask_in_vain(requests: list[tuple[int, int, Record]], outage: int) -> None:
    seen = Requests(system_of("raft").reading, ServiceState, PATIENCE)
    effects = {began: Invoke(began, Get("x")) for began, _, _ in requests}
    effects |= {ended: Answer(began, result) for began, ended, result in requests}
    for at in sorted(effects):
        seen.observe(Turn(at * 1_000, "c1", "raft", TimerFired("work"), (effects[at],)))
    assert seen.outages.longest(max(effects) * 1_000) == outage * 1_000


def test_a_service_that_nobody_asks_is_as_unavailable_as_on_the_timeline() -> None:
    spec = read_scenario('title = "t"\n[cluster]\nservices = ["redis_server"]', "t", "t.toml").spec
    with closing(Watched(spec)) as board:
        board.do('redis_server: call "PING"', then=1_000_000)
        assert "%" not in board.text("charts", (120, 20))
        board.do("kill n1", then=board.run.now)
        assert " 50% " in board.text("charts", (120, 20))
        assert board.run.log.operations["redis_server"].performance(board.run.now).counts == (0, 0, 0, 0, 0, 1)
