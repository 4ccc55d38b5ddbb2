"""An answer to an earlier life, session, request or try does not decide the present one (dissertation 6.3)."""

from typing import get_args

import pytest
from helpers.raft.client_talk import SERVERS, answers, ask, client, fire, reply, request, sends, targets
from helpers.raft.memory import memory

from algorithms.kv import Get
from algorithms.lives import Life
from algorithms.machine import Cell, Saved, Send, SetTimer, Started
from algorithms.replicated.client import LogClient, LogClientSettings
from algorithms.replicated.server import Status

STATUSES = (*get_args(Status), "refused")


def after_a_restart():
    machine = LogClient("c1", SERVERS, LogClientSettings())
    machine.handle(Started(Saved(cells=(Cell("life", Life(1)),))), 0)
    ask(machine)
    return machine, {"client_id": "c1.1.1"}, {"client_id": "c1.2.1"}


def in_a_new_session():
    machine = client()
    ask(machine)
    reply(machine, "n1", "session_expired")
    ask(machine, request_id=8)
    return machine, {"client_id": "c1.1.1"}, {"client_id": "c1.1.2"}


def with_the_next_request():
    machine = client()
    ask(machine)
    reply(machine, "n1", "ok")
    ask(machine, request_id=8)
    return machine, {"sequence": 1}, {"sequence": 2}


@pytest.mark.parametrize("status", STATUSES)
@pytest.mark.parametrize("make", [after_a_restart, in_a_new_session, with_the_next_request])
def test_an_answer_to_a_request_that_has_ended_changes_nothing_where_one_to_the_present_request_does(make, status):
    machine, earlier, present = make()
    before = memory(machine)
    assert reply(machine, "n1", status, **earlier) == []
    assert memory(machine) == before
    assert reply(machine, "n1", status, **present) != []


def test_the_hint_of_an_earlier_try_is_not_followed():
    machine = client()
    ask(machine)
    fire(machine, "try 7")
    assert reply(machine, "n1", "not_leader", leader_hint="n3") == []
    assert targets(reply(machine, "n2", "not_leader", leader_hint="n3")) == ["n3"]


def test_the_hint_for_an_earlier_identity_is_not_followed_even_from_the_same_server():
    machine = client(sessions=False, stick_to="n1")
    ask(machine)
    fire(machine, "try 7")
    assert reply(machine, "n1", "not_leader") == []
    assert reply(machine, "n1", "not_leader", client_id="c1.1.2") != []


def test_only_the_server_of_the_last_try_can_ask_for_more_time():
    machine = client()
    ask(machine)
    fire(machine, "try 7")
    assert reply(machine, "n1", "in_progress") == []
    assert reply(machine, "n2", "in_progress") == [SetTimer("try 7", 100_000, 100_000)]


def test_a_request_for_more_time_that_the_refusal_has_overtaken_does_not_lengthen_the_pause():
    machine = client()
    ask(machine)
    reply(machine, "n1", "not_leader")
    assert reply(machine, "n1", "in_progress") == []


def test_a_second_copy_of_a_refusal_is_not_taken_for_the_answer_to_the_next_try():
    machine = client(refusals_are_final=True)
    ask(machine)
    reply(machine, "n1", "refused", retriable=True)
    assert targets(fire(machine, "try 7")) == ["n2"]
    assert reply(machine, "n1", "refused") == []
    assert len(answers(reply(machine, "n2", "refused"))) == 1


def test_an_ok_counts_even_after_the_same_server_has_refused_another_copy():
    machine = client()
    ask(machine)
    reply(machine, "n1", "not_leader")
    assert len(answers(reply(machine, "n1", "ok"))) == 1


def test_the_expiry_that_an_earlier_try_hears_of_starts_no_further_try():
    machine = client()
    ask(machine, Get("x"))
    fire(machine, "try 7")
    assert sends(reply(machine, "n1", "session_expired")) == []
    assert sends(reply(machine, "n2", "session_expired")) == [Send("n2", request(1, 1, Get("x"), "c1.1.2"))]
