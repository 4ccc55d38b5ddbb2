"""The settings with which a server and its client follow etcd's rules."""

from __future__ import annotations

import pytest
from helpers.raft import client_talk
from helpers.raft.client_talk import ask, outcome, reply, targets
from helpers.raft.server_talk import THREE, append_entries, fire, get, hear, put, saved, sends

from algorithms import kv
from algorithms.machine import Failed, Received, Send, SetTimer, Started, Unknown
from algorithms.raft.messages import AppendEntries, Configuration, Entry, RequestVoteResponse
from algorithms.raft.settings import RaftSettings
from algorithms.raft.without_tcp import EtcdMachine
from algorithms.replicated.client_settings import LogClientSettings
from algorithms.replicated.messages import ClientRequest, ClientResponse, Connect, Connected
from algorithms.replicated.without_tcp import RoundRobinClient
from algorithms.units import MS, SECOND
from algorithms.without_tcp import ConnectionReset

ETCD = {
    "heartbeat_interval": 100 * MS,
    "election_timeout_shortest": SECOND,
    "election_timeout_longest": 2 * SECOND,
    "forward_requests": True,
    "pre_vote": False,
}


def member(**settings):
    machine = EtcdMachine("n1", Configuration(THREE), RaftSettings(**ETCD, **settings))
    machine.handle(Started(saved()), 0)
    return machine


def follower(**settings):
    """It follows n2."""
    machine = member(**settings)
    hear(machine, "n2", append_entries(1))
    return machine


def elect(machine):
    fire(machine, "election")
    hear(machine, "n1", RequestVoteResponse(1, True))
    return hear(machine, "n2", RequestVoteResponse(1, True))


def timers(effects):
    return {each.name: (each.shortest, each.longest) for each in effects if type(each) is SetTimer}


def committing(term, request):
    """From n3: it has committed the request at index 1."""
    return AppendEntries(term, "n3", 0, 0, (Entry(term, request.request),), 1, 1)


# ---------------------------------------------------------------- servers


def test_a_follower_forwards_a_request_and_passes_the_answer_back():
    machine, answer = follower(), ClientResponse(1, "ok", client_id="c1.1")
    assert sends(hear(machine, "c1", put("a"))) == [("n2", put("a"))]
    assert sends(hear(machine, "n2", answer)) == [("c1", answer)]
    assert not sends(hear(machine, "n2", answer))


def test_a_new_leader_gets_the_unanswered_reads_but_not_the_writes():
    machine = follower()
    hear(machine, "c1", put("a", 1))
    hear(machine, "c1", get(2))
    assert sends(hear(machine, "n3", append_entries(2, leader_id="n3")), ClientRequest) == [("n3", get(2))]


@pytest.mark.parametrize(("waited", "is_forwarded"), [(6_900 * MS, True), (7_100 * MS, False)])
def test_without_a_leader_a_request_is_held_for_five_seconds_and_two_election_timeouts(waited, is_forwarded):
    machine = member()
    assert not sends(hear(machine, "c1", put("a")))
    assert bool(sends(hear(machine, "n2", append_entries(1), waited), ClientRequest)) == is_forwarded


def test_a_follower_answers_a_write_that_a_later_leader_commits():
    machine = follower()
    hear(machine, "c1", put("a"))
    ((target, answer),) = sends(hear(machine, "n3", committing(2, put("a"))), ClientResponse)
    assert (target, answer.status) == ("c1", "ok")


def test_a_former_leader_answers_a_write_that_its_successor_commits():
    machine = member()
    elect(machine)
    hear(machine, "c1", put("a"))
    ((target, answer),) = sends(hear(machine, "n3", committing(2, put("a"))), ClientResponse)
    assert (target, answer.status) == ("c1", "ok")


def test_a_timeout_is_ten_to_nineteen_ticks_of_which_the_first_may_come_at_once():
    assert timers(hear(member(election_ticks=True), "n2", append_entries(1)))["election"] == (900 * MS, 1_900 * MS)
    assert timers(elect(member(election_ticks=True)))["check_quorum"] == (SECOND, SECOND)


def test_the_second_peer_lets_a_new_member_skip_eight_ticks():
    machine = member(initial_tick_advance=True)
    assert not timers(hear(machine, "n2", Connected(THREE)))
    assert timers(hear(machine, "n3", Connect(), 50 * MS)) == {"election": (150 * MS, 1_150 * MS)}


def test_a_lease_keeps_the_whole_election_timeout():
    machine = member(reads="lease", election_ticks=True, initial_tick_advance=True)
    hear(machine, "n2", Connect())
    assert not timers(hear(machine, "n3", Connect()))
    assert timers(hear(machine, "n2", append_entries(1)))["election"] == (SECOND, 2 * SECOND)


def test_clients_hear_of_new_voters_once_they_are_committed():
    machine = follower(kill_resets_connections=True)
    hear(machine, "c1", Connect())
    change = Entry(1, Configuration(("n1", "n2")))
    assert not sends(hear(machine, "n2", AppendEntries(1, "n2", 0, 0, (change,), 0, 1)), Connected)
    effects = hear(machine, "n2", append_entries(1, (1, 1), commit=1))
    assert sends(effects, Connected) == [("c1", Connected(("n1", "n2"), 1))]
    assert machine.reset_connections_at_exit() == [Send("c1", ConnectionReset())]


# ---------------------------------------------------------------- the client


def client(closed=()):
    machine = RoundRobinClient("c1", THREE, LogClientSettings(request_timeout=7 * SECOND))
    assert targets(machine.handle(Started(), 0)) == list(THREE)
    for server in closed:
        machine.handle(Received(server, ConnectionReset()), 0)
    return machine


def next_servers(machine, first=100):
    return [target for number in range(3) for target in targets(ask(machine, request_id=first + number))]


def test_the_client_stays_in_turn_after_an_answer():
    machine = client()
    ask(machine)
    reply(machine, "n1", "ok")
    assert next_servers(machine) == ["n2", "n3", "n1"]


def test_a_write_to_a_silent_server_waits_out_its_deadline():
    machine = client()
    set_timers = timers(ask(machine))
    assert set_timers["try 7"] > set_timers["deadline 7"]
    assert outcome(client_talk.fire(machine, "deadline 7")).reason.startswith("context deadline exceeded")


def test_a_reset_ends_a_write_and_sends_a_read_to_the_next_server():
    machine = client()
    ask(machine)
    ask(machine, kv.Get("x"), 8)
    assert type(outcome(hear(machine, "n1", ConnectionReset()))) is Unknown
    assert [target for target, _ in sends(hear(machine, "n2", ConnectionReset()), ClientRequest)] == ["n3"]


def test_a_server_is_left_out_until_it_is_connected_again():
    machine = client(closed=["n1"])
    assert "n1" not in next_servers(machine)
    assert timers(client_talk.fire(machine, "reconnect n1")) == {"reconnect n1": (1_280 * MS, 1_920 * MS)}
    hear(machine, "n1", Connected(THREE))
    assert "n1" in next_servers(machine, 200)


def test_without_a_connection_a_write_waits_and_is_surely_not_done():
    machine = client(closed=THREE)
    assert not targets(ask(machine))
    assert type(outcome(client_talk.fire(machine, "deadline 7"))) is Failed


def test_the_client_takes_the_latest_voters_as_its_endpoints():
    machine = client()
    hear(machine, "n1", Connected(("n1", "n4"), 5))
    hear(machine, "n2", Connected(THREE))
    assert set(next_servers(machine)) == {"n1", "n4"}
