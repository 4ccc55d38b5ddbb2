"""The overview's figures are those of the run's history."""

from __future__ import annotations

import pytest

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
        found, ends = log.operations[recorder.service].performance(at), [each.outcome for each in recorder.operations]
        running, *certain, unknown = found.counts
        assert [*certain, running + unknown] == [ends.count(each) for each in ("ok", "refused", "fail", "info")]
        exact = [percentile(latencies(recorder.operations), each) for each in (50, 99)]
        assert [found.whole.p50, found.whole.p99] == pytest.approx(exact, rel=0.05)
    assert 1_800_000 < log.operations["raft"].performance(at).whole.unavailable < 3_000_000


@pytest.mark.parametrize(
    ("requests", "unavailable"),
    [
        pytest.param([(0, 10, OK), (900, 910, OK)], 0, id="nobody asks in between"),
        pytest.param([(100, 400, OK)], 300, id="the only request waits"),
        pytest.param([(0, 900, OK), (200, 210, OK)], 0, id="one is stuck while the next is served"),
        pytest.param([(0, 1, FAILED), (200, 201, FAILED), (400, 410, OK)], 410, id="all fail at once"),
        pytest.param([(0, 500, FAILED), (3_600_000, 3_600_010, OK)], 500, id="an hour of silence after a failure"),
    ],
)
def test_a_service_is_unavailable_while_clients_ask_in_vain(
    requests: list[tuple[int, int, Record]], unavailable: int
) -> None:
    operations = Operations(system_of("raft"))
    effects = {began: Invoke(began, Get("x")) for began, _, _ in requests}
    effects |= {ended: Answer(began, result) for began, ended, result in requests}
    for at in sorted(effects):
        operations.observe(Turn(at * 1_000, "c1", "raft", TimerFired("work"), (effects[at],)))
    found = operations.performance(max(effects) * 1_000)
    assert found.whole.unavailable == sum(each.unavailable for each in found.stretches) == unavailable * 1_000
    assert len(found.stretches) <= MAX_INTERVALS


def test_a_request_that_takes_its_usual_time_on_a_slow_network_is_no_outage() -> None:
    spec = read_scenario('title = "t"\n[cluster.network]\nlatency = "40ms"', "t", "t.toml").spec
    operations = ScreenLog.of(spec).operations["raft"]
    for at, effect in ((0, Invoke(1, Get("x"))), (160_000, Answer(1, OK))):
        operations.observe(Turn(at, "c1", "raft", TimerFired("work"), (effect,)))
    assert operations.performance(at).whole.unavailable == 0


def test_the_time_for_which_a_client_is_paused_is_no_outage() -> None:
    log = ScreenLog.of(working())
    log(Turn(0, "c1", "raft", TimerFired("work"), (Invoke(1, Get("x")),)))
    log(Injected(1_000, Pause("c1")))
    paused = log.operations["raft"].performance(2_000_000)
    log(Turn(2_000_000, "c1", "raft", TimerFired("work"), (Answer(1, OK),)))
    resumed = log.operations["raft"].performance(2_000_000)
    assert [(each.whole.unavailable, *each.counts[:2]) for each in (paused, resumed)] == [(0, 1, 0), (0, 0, 1)]
