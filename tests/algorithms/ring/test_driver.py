"""The default policies of Cassandra's Java driver."""

from __future__ import annotations

from helpers.ring.client_talk import GET, PUT, SERVERS, ask, fire, has_ended, outcome, reply, targets
from helpers.ring.server_talk import NODES, timers

from algorithms.machine import Failed, Received, Started, TimerFired, Unknown
from algorithms.ring.client_settings import RingClientSettings
from algorithms.ring.commands import AddNode
from algorithms.ring.messages import ClientAck
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import first_ring, placement
from algorithms.ring.without_tcp import Driver
from algorithms.units import MS, SECOND
from algorithms.without_tcp import ConnectionReset

UNAVAILABLE = "UnavailableException: 2 replicas required, 1 alive"


def driver(servers=SERVERS, closed=()):
    machine = Driver("c1", servers, RingClientSettings(request_timeout=2 * SECOND))
    assert targets(machine.handle(Started(), 0)) == list(servers)
    for node in closed:
        machine.handle(Received(node, ConnectionReset()), 0)
    return machine


def served_by(machine, first=1, count=6):
    """The coordinators of reads that are answered at once. `first` is the next sequence."""
    asked = set()
    for sequence in range(first, first + count):
        (target,) = targets(ask(machine, GET, 100 + sequence))
        reply(machine, target, "ok", sequence)
        asked.add(target)
    return asked


def test_the_coordinators_are_the_replicas_of_the_key():
    ring = placement(first_ring(NODES, RingSettings()).members, RingSettings())
    assert served_by(driver(NODES)) == set(ring.homes(GET.key, 3))


def test_a_node_with_an_unanswered_request_gets_no_more_until_it_answers():
    machine = driver()
    (paused,) = targets(ask(machine))
    assert paused not in served_by(machine, first=2)
    assert outcome(fire(machine, "deadline 1")).reason.startswith("DriverTimeoutException")
    assert paused not in served_by(machine, first=8)
    machine.handle(Received(paused, ClientAck()), 0)
    assert paused in served_by(machine, first=14)


def test_of_two_replicas_a_silent_one_keeps_its_turn_until_the_heartbeat_fails():
    machine = driver(closed=["n3"])
    (paused,) = targets(ask(machine))
    fire(machine, "deadline 1")
    machine.handle(TimerFired(f"ping {paused}"), 34 * SECOND)
    assert paused in targets([*ask(machine, GET, 8), *ask(machine, GET, 9)])
    assert outcome(machine.handle(TimerFired(f"ping {paused}"), 35 * SECOND)).reason.startswith("HeartbeatException")
    assert paused not in served_by(machine, first=4)


def test_the_timeout_fires_at_a_tick_of_the_timer_and_before_any_retry():
    set_timers = timers(ask(driver()))
    assert set_timers["deadline 1"] == (2 * SECOND, 2 * SECOND + 100 * MS)
    assert set_timers["try 1"][0] > set_timers["deadline 1"][1]


def test_only_the_first_unavailable_goes_to_another_node():
    machine = driver()
    (first,) = targets(ask(machine, GET))
    (second,) = targets(reply(machine, first, "refused", reason=UNAVAILABLE))
    assert second != first
    assert not has_ended(reply(machine, first, "refused", reason=UNAVAILABLE))
    assert outcome(reply(machine, second, "refused", reason=UNAVAILABLE)) == Failed(UNAVAILABLE)


def test_without_another_node_all_have_failed():
    machine = driver(closed=["n1", "n2"])
    ask(machine, GET)
    failure = outcome(reply(machine, "n3", "refused", reason=UNAVAILABLE))
    assert failure == Failed(f"AllNodesFailedException: {UNAVAILABLE}")


def test_a_write_that_has_timed_out_is_not_repeated():
    machine = driver()
    (target,) = targets(ask(machine, PUT))
    reason = "WriteTimeoutException: 1 of 2 replicas acknowledged"
    assert outcome(reply(machine, target, "uncertain", reason=reason)) == Unknown(reason)


def test_a_reset_ends_the_requests_on_that_connection():
    machine = driver()
    (target,) = targets(ask(machine, PUT))
    ended = outcome(machine.handle(Received(target, ConnectionReset()), 0))
    assert type(ended) is Unknown
    assert ended.reason.startswith("ClosedConnectionException")
    assert target not in served_by(machine, first=2)


def test_without_a_connection_a_write_fails_at_once():
    failure = outcome(ask(driver(closed=SERVERS), PUT))
    assert type(failure) is Failed
    assert failure.reason.startswith("NoNodeAvailableException")


def test_a_change_of_members_is_retried():
    machine = driver()
    (first,) = targets(ask(machine, AddNode("n4")))
    assert targets(fire(machine, "try 1")) not in ([], [first])
