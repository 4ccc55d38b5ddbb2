"""The Java driver's connections. The times are those of its `reference.conf`."""

from __future__ import annotations

from helpers.ring.client_talk import GET, PUT, SERVERS, ask, fire, outcome, reply, targets

from algorithms.connections import Disconnected, close
from algorithms.machine import Received, Send, SetTimer, Started, TimerFired, Unknown
from algorithms.ring.client_settings import RingClientSettings
from algorithms.ring.messages import ClientAck, ClientPing, NodeUp
from algorithms.ring.pool import PooledDriver
from algorithms.units import SECOND

ENDED = Received("n2", Disconnected("native", "c1"))
DUE = TimerFired("connection n2")
PING = Send("n2", ClientPing())


def driver():
    machine = PooledDriver("c1", SERVERS, RingClientSettings(coordinator="n2"))
    machine.handle(Started(), 0)
    for server in SERVERS:
        machine.handle(Received(server, ClientAck()), 0)
    return machine


def pause_in(effects):
    (timer,) = (each for each in effects if isinstance(each, SetTimer))
    return timer.shortest / SECOND, timer.longest / SECOND


def test_a_write_ends_with_its_connection_and_the_node_is_used_when_it_has_a_new_one():
    machine = driver()
    ask(machine, PUT)
    assert isinstance(outcome(machine.handle(ENDED, 0)), Unknown)
    machine.handle(DUE, 0)
    assert not targets(ask(machine))
    machine.handle(Received("n2", ClientAck()), 0)
    assert targets(ask(machine)) == ["n2"]


def test_the_pauses_between_attempts_double_up_to_a_minute():
    machine = driver()
    for pause in [(1, 1.15), (1.7, 2.3), (3.4, 4.6), (6.8, 9.2), (13.6, 18.4), (27.2, 36.8), (51, 60), (51, 60)]:
        assert pause_in(machine.handle(ENDED, 0)) == pause
        assert PING in machine.handle(DUE, 0)


def test_only_the_control_node_can_cut_a_pause_short():
    machine = driver()
    machine.handle(ENDED, 0)
    assert not machine.handle(Received("n3", NodeUp("n2")), 0)
    assert pause_in(machine.handle(Received("n1", NodeUp("n2")), 0)) == (1, 1)
    assert PING in fire(machine, "up n2")


def test_a_heartbeat_follows_30_seconds_of_silence_and_has_5_for_its_answer():
    machine = driver()
    ask(machine)
    reply(machine, "n2", "ok", 1)
    assert pause_in(machine.handle(DUE, 10 * SECOND)) == (20, 20)
    assert pause_in(machine.handle(DUE, 30 * SECOND)) == (5, 5)
    assert close("n2", "native", "c1") in machine.handle(DUE, 35 * SECOND)


def test_a_connection_with_over_256_orphans_is_replaced():
    machine = driver()
    for sequence in range(1, 258):
        assert targets(ask(machine, GET, sequence)) == ["n2"]
        fire(machine, f"deadline {sequence}")
    assert not targets(ask(machine))
    assert machine.handle(DUE, 0)[:2] == [close("n2", "native", "c1"), PING]
