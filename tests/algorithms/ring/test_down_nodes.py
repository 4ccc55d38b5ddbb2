"""With `avoid_down_nodes`, a client leaves out the nodes that do not answer, and pings them until they do."""

from __future__ import annotations

import pytest
from helpers.ring.client_talk import GET, ask, client, fire, reply, targets
from helpers.ring.server_talk import booted, explained, sent, timers, told

from algorithms.machine import CancelTimer, Received
from algorithms.ring import rules
from algorithms.ring.messages import ClientAck, ClientPing

UNAVAILABLE = "UnavailableException: 2 replicas required, 1 alive"


def without_n2(**settings):
    """A client whose first try, at n2, has timed out."""
    machine = client(**{"avoid_down_nodes": True, **settings})
    assert targets(ask(machine, GET)) == ["n2"]
    return machine, fire(machine, "try 1")


def next_coordinators(machine, count=4):
    return [target for number in range(count) for target in targets(ask(machine, GET, 100 + number))]


def test_a_silent_node_gets_no_requests_and_the_others_share_them_evenly():
    assert next_coordinators(without_n2()[0]) == ["n1", "n3", "n1", "n3"]


def test_without_the_setting_a_silent_node_keeps_its_turn_and_is_not_pinged():
    machine, effects = without_n2(avoid_down_nodes=False)
    assert list(timers(effects)) == ["try 1"]
    assert next_coordinators(machine) == ["n1", "n2", "n3", "n1"]


def test_the_pauses_between_pings_double_up_to_a_limit():
    machine, effects = without_n2()
    pauses = [timers(effects)["ping n2"]]
    for _ in range(4):
        effects = fire(machine, "ping n2")
        assert sent(effects, ClientPing) == [("n2", ClientPing())]
        pauses.append(timers(effects)["ping n2"])
    assert pauses == [(850 * each, 1150 * each) for each in (200, 400, 800, 1600, 1600)]


def test_a_node_that_answers_a_ping_gets_requests_again():
    machine, _ = without_n2()
    ((target, answer),) = sent(told(booted(), "c1", ClientPing()), ClientAck)
    assert target == "c1"
    assert CancelTimer("ping n2") in machine.handle(Received("n2", answer), 0)
    assert "n2" in next_coordinators(machine)


def test_an_answer_after_the_end_of_its_request_also_shows_that_the_node_is_up():
    machine, _ = without_n2()
    reply(machine, "n3", "ok")
    reply(machine, "n2", "ok")
    assert "n2" in next_coordinators(machine)


def test_one_lost_request_does_not_mark_a_node_that_answers_others():
    machine = client(avoid_down_nodes=True)
    assert next_coordinators(machine) == ["n2", "n3", "n1", "n2"]
    reply(machine, "n2", "ok", sequence=4)
    assert "ping n2" not in timers(fire(machine, "try 1"))


def test_a_deadline_that_comes_before_the_timeout_of_the_try_marks_the_node():
    machine = client(avoid_down_nodes=True)
    ask(machine, GET)
    assert "ping n2" in timers(fire(machine, "deadline 1"))


def test_when_all_nodes_are_down_the_client_asks_each_in_turn():
    machine, _ = without_n2()
    asked = [target for _ in range(5) for target in targets(fire(machine, "try 1"))]
    assert sorted(asked[2:]) == ["n1", "n2", "n3"]


def test_a_node_that_has_left_the_ring_is_pinged_no_more():
    machine, _ = without_n2()
    reply(machine, "n3", "ok", members=("n1", "n3"))
    assert fire(machine, "ping n2") == []


def test_a_client_that_is_tied_to_one_node_pings_nobody():
    _, effects = without_n2(coordinator="n2")
    assert (targets(effects), list(timers(effects))) == (["n2"], ["try 1"])


def test_only_the_first_unavailable_coordinator_is_followed_by_the_next_at_once():
    machine = client(avoid_down_nodes=True)
    ask(machine)
    assert targets(reply(machine, "n2", "refused", reason=UNAVAILABLE)) == ["n3"]
    assert targets(reply(machine, "n3", "refused", reason=UNAVAILABLE)) == []


def test_a_node_is_marked_down_once_and_up_once():
    machine = client(("n1",), avoid_down_nodes=True)
    ask(machine, GET)
    assert explained(fire(machine, "try 1"), rules.MARKED_DOWN) == [{"server": "n1"}]
    assert list(timers(fire(machine, "try 1"))) == ["try 1"]
    assert explained(machine.handle(Received("n1", ClientAck()), 0), rules.MARKED_UP) == [{"server": "n1"}]
    assert machine.handle(Received("n1", ClientAck()), 0) == []


def test_a_node_that_has_answered_before_the_try_is_marked_all_the_same():
    machine = client(avoid_down_nodes=True)
    machine.handle(Received("n2", ClientAck()), 0)
    ask(machine, GET)
    assert "ping n2" in timers(fire(machine, "try 1"))


def test_a_request_with_a_home_marks_nobody():
    machine = client(avoid_down_nodes=True)
    machine.home = "n2"
    ask(machine, GET)
    assert list(timers(fire(machine, "try 1"))) == ["try 1"]


@pytest.mark.parametrize(("avoids", "reason"), [(True, "ReadTimeoutException: 1 of 2"), (False, UNAVAILABLE)])
def test_other_refusals_and_other_clients_wait_before_the_next_try(avoids, reason):
    machine = client(avoid_down_nodes=avoids)
    ask(machine, GET)
    assert targets(reply(machine, "n2", "refused", reason=reason)) == []
