"""The connections of etcd's members and of its client. The times are those of rafthttp and gRPC."""

from __future__ import annotations

from helpers.raft.client_talk import ask, outcome, reply, targets
from helpers.raft.server_talk import THREE, append_entries, fire, hear, put, saved, sends

from algorithms.connections import Disconnected
from algorithms.kv import Get
from algorithms.machine import Answer, Asked, Ok, SetTimer, Started, Terminate, Unknown
from algorithms.raft.member import MemberMachine
from algorithms.raft.messages import (
    AppendEntries,
    AppendEntriesResponse,
    Configuration,
    RequestVoteResponse,
    TimeoutNow,
)
from algorithms.raft.publishing import Published
from algorithms.raft.rafthttp import LinkHeartbeat, OpenStream
from algorithms.raft.settings import RaftSettings
from algorithms.replicated.client_settings import LogClientSettings
from algorithms.replicated.messages import Connect, Connected, GoAway, RequestTimedOut
from algorithms.replicated.round_robin import GrpcClient
from algorithms.units import MS, SECOND


def member(heartbeat=100 * MS):
    settings = RaftSettings(SECOND, 2 * SECOND, heartbeat, pre_vote=False, forward_requests=True, election_ticks=True)
    machine = MemberMachine("n1", Configuration(THREE), settings)
    machine.handle(Started(saved()), 0)
    return machine


def leader():
    """A leader that serves clients. n2 has its no-op, and the entry that publishes it."""
    machine = member()
    hear(machine, "n2", LinkHeartbeat("message"))
    fire(machine, "election")
    for voter in ("n1", "n2"):
        hear(machine, voter, RequestVoteResponse(1, True))
    hear(machine, "n2", AppendEntriesResponse(1, True, 1, 1))
    hear(machine, "n2", AppendEntriesResponse(1, True, 2, 2))
    hear(machine, "n1", Published())
    return machine


def timers(effects):
    return {each.name: (each.shortest, each.longest) for each in effects if type(each) is SetTimer}


def dialled(effects):
    return [(target, each.channel) for target, each in sends(effects, OpenStream)]


# ---------------------------------------------------------------- members


def test_a_stream_is_replaced_after_five_seconds_of_silence():
    machine = member()
    hear(machine, "n2", append_entries(1), SECOND)
    effects = fire(machine, "read_timeout", 5 * SECOND)
    assert dialled(effects) == [("n2", "msgappv2"), ("n3", "msgappv2"), ("n3", "message")]
    assert timers(effects) == {"read_timeout": (SECOND, SECOND)}


def test_a_peer_that_refuses_is_dialled_ten_times_a_second():
    machine = member()
    assert timers(hear(machine, "n2", Disconnected("message", "n1", "refused"), 4 * MS)) == {"dial": (96 * MS, 96 * MS)}
    assert dialled(fire(machine, "dial", 100 * MS)) == [("n2", "message")]


def test_a_heartbeat_expects_no_entry_that_it_may_overtake():
    machine = leader()
    hear(machine, "c1", put("a"))
    assert dict(sends(fire(machine, "heartbeat"), AppendEntries))["n2"].prev_log_index == 2


def test_a_new_stream_gets_the_entries_that_were_lost_with_the_old_one():
    machine = leader()
    hear(machine, "c1", put("a"))
    hear(machine, "n2", OpenStream("msgappv2", 2 * SECOND, needs_one=False))
    ((_, again),) = sends(hear(machine, "n2", AppendEntriesResponse(1, True, 2, 3)), AppendEntries)
    assert [entry.payload for entry in again.entries] == [put("a").request]


def test_a_member_accepts_clients_only_once_it_has_published_itself():
    machine = member()
    assert not sends(hear(machine, "c1", Connect()))
    assert not sends(hear(machine, "n2", append_entries(1)), Connected)
    assert sends(hear(machine, "n1", Published()), Connected) == [("c1", Connected(THREE))]


def test_a_leader_hands_over_after_its_clients_have_left_and_stops_when_its_successor_leads():
    machine = leader()
    hear(machine, "c1", Connect())
    assert sends(machine.handle(Asked(9, Terminate()), 0)) == [("c1", GoAway())]
    assert sends(hear(machine, "c1", Disconnected("grpc", "c1"))) == [("n2", TimeoutNow(1))]
    assert Answer(9, Ok()) not in fire(machine, "shut_down")
    hear(machine, "n2", append_entries(2))
    assert Answer(9, Ok()) in fire(machine, "shut_down")


def test_a_second_has_six_whole_ticks_of_150_ms():
    assert timers(hear(member(150 * MS), "n2", append_entries(1)))["election"] == (5 * 150 * MS, 11 * 150 * MS)


# ---------------------------------------------------------------- the client


def client_with_a_write_at_n1():
    machine = GrpcClient("c1", THREE, LogClientSettings())
    machine.handle(Started(), 0)
    for server in THREE:
        hear(machine, server, Connected(THREE))
    assert targets(ask(machine)) == ["n1"]
    return machine


def test_the_client_connects_again_at_once_and_then_after_growing_pauses():
    machine, refused = client_with_a_write_at_n1(), Disconnected("grpc", "c1", "refused")
    effects = hear(machine, "n1", Disconnected("grpc", "c1"))
    assert type(outcome(effects)) is Unknown
    assert sends(effects) == [("n1", Connect())]
    assert timers(hear(machine, "n1", refused)) == {"reconnect n1": (SECOND, SECOND)}
    fire(machine, "reconnect n1")
    assert timers(hear(machine, "n1", refused)) == {"reconnect n1": (1_280 * MS, 1_920 * MS)}


def test_a_client_that_is_sent_away_closes_after_its_last_answer():
    machine = client_with_a_write_at_n1()
    assert not sends(hear(machine, "n1", GoAway()))
    assert [targets(ask(machine, request_id=number)) for number in range(3)] == [["n2"], ["n3"], ["n2"]]
    assert sends(reply(machine, "n1", "ok")) == [("n1", Disconnected("grpc", "c1"))]


def test_after_a_members_timeout_a_write_is_unknown_and_a_read_goes_to_the_next_member():
    machine = client_with_a_write_at_n1()
    assert targets(ask(machine, Get("x"), request_id=8)) == ["n2"]
    assert type(outcome(hear(machine, "n1", RequestTimedOut("c1.1.1", 1)))) is Unknown
    assert targets(hear(machine, "n2", RequestTimedOut("c1.1.1", 2))) == ["n3"]
    assert not hear(machine, "n2", RequestTimedOut("c1.1.1", 2))
