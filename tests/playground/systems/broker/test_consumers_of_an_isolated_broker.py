"""Kafka's consumers can stay with an isolated broker for any time. That is lag, and breaks no guarantee."""

import pytest
from msgspec.structs import replace

from algorithms.broker.client.fetcher import Fetcher
from algorithms.broker.messages import MetadataRequest
from algorithms.broker.tcp.channels import channel_of
from algorithms.connections import Disconnected
from algorithms.machine import Send
from algorithms.units import SECOND
from nodes.observation import Turn
from playground.runner.run import Run, played
from playground.scripts.files.scenario import Scenario, read_file
from playground.systems.broker.lookup import clients
from playground.systems.broker.state import lag_causes
from playground.systems.broker.state.lag_causes import LagCause, LagReason

KAFKA = 'use production; set services=["broker"]; set nodes=3; set consumers=6; set workload.broker.rate=3'
QUICK = "set metadata.max.age.ms=1000; set request.timeout.ms=2000; set default.api.timeout.ms=4000"
"""With these, `no-stalled-reader` allows 5 s."""
ISOLATION = "wait 2s; isolate n2; wait 25s"

pytestmark = pytest.mark.slow


def scenario_of(lines: str) -> Scenario:
    return replace(read_file(f"{KAFKA}; {lines}".replace("; ", "\n"), "test.chaos"), is_lean=True)


def failed_checks(run: Run) -> list[str]:
    return [check.name for check in run.checks() if check.verdict != "pass"]


def test_a_consumer_that_asks_only_the_isolated_broker_lags_and_no_interval_is_blamed(monkeypatch):
    causes = []

    def recording(*arguments, why_unread=lag_causes.why_unread):
        causes.append(why_unread(*arguments))
        return causes[-1]

    monkeypatch.setattr(lag_causes, "why_unread", recording)
    run = Run.of(scenario_of(f"{QUICK}; {ISOLATION}"))
    run.play_to(26 * SECOND)
    machines = clients(run.session.world, "broker").items()
    stuck = [name for name, client in machines if "n2" in map(client.session.leader, client.consumer.reading())]
    assert stuck
    last = next(cause for cause in reversed(causes) if isinstance(cause, LagCause) and cause.client in stuck)
    assert (last.reason, last.timeout) == (LagReason.OLD_METADATA_SOURCE, "")
    assert run.play().result().verdict == "pass"


def test_a_consumer_that_knows_the_leader_and_does_not_fetch_is_caught_during_an_isolation(monkeypatch):
    run = Run.of(scenario_of(f"{QUICK}; {ISOLATION}"))
    run.play_to(15 * SECOND)
    assert failed_checks(run) == []
    monkeypatch.setattr(Fetcher, "fetch", lambda _: None)
    run.play_to(26 * SECOND)
    assert failed_checks(run) == ["no-stalled-reader"]


def test_a_consumer_that_ignores_a_new_leader_is_caught_once_all_brokers_know_that_leader():
    run = Run.of(scenario_of(f"{QUICK}; wait 2s; kill n2; wait 25s"))
    run.play_to(SECOND)
    for client in clients(run.session.world, "broker").values():
        if client.consumer.group:
            client.session.take_metadata = lambda _: None
    run.play_to(26 * SECOND)
    assert failed_checks(run) == ["no-stalled-reader"]


def sends_of_clients(settings: str) -> list[tuple[int, str, Send]]:
    """Move partitions between consumers, and return what the clients send, each with its time and its client."""
    seen = []
    run = played(scenario_of(f"{settings}; remove 3 consumers; wait 4s; add 3 consumers; wait 12s"), [seen.append])
    turns = (turn for turn in seen if type(turn) is Turn and turn.at > 0)
    turns = (turn for turn in turns if turn.node in run.session.spec.clients)
    return [(turn.at, turn.node, effect) for turn in turns for effect in turn.effects if type(effect) is Send]


@pytest.mark.parametrize("acks", ["all", "0"])
def test_a_client_closes_only_idle_connections_and_then_refreshes_its_metadata(acks):
    sends = sends_of_clients(f"set acks={acks}; set connections.max.idle.ms=4000")
    closes = [(at, client, send) for at, client, send in sends if type(send.message) is Disconnected]
    assert closes
    for closed_at, client, close in closes:
        own = [(at, send) for at, sender, send in sends if sender == client and send is not close]
        recent = (send for at, send in own if closed_at - 4 * SECOND < at < closed_at and send.target == close.target)
        assert close.message.channel not in {channel_of(send.message, False).name for send in recent}
        assert any(type(send.message) is MetadataRequest and closed_at <= at < closed_at + SECOND for at, send in own)


def test_a_client_without_a_limit_keeps_its_connections():
    sends = sends_of_clients("set connections.max.idle.ms=-1")
    assert not any(type(send.message) is Disconnected for *_, send in sends)


def test_the_limit_is_kafkas_nine_minutes():
    assert scenario_of("wait 1s").spec.services[0].client.connections_max_idle == 9 * 60 * SECOND
