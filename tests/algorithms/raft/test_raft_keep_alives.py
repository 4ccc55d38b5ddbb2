"""Heartbeats that do not wait behind entries (`heartbeat_channel`), and ones that wait for the disk, as in etcd."""

from helpers.raft.server_talk import append_entries, fire, get, hear, leader, put, sends, server, settled_leader

from algorithms.machine import Append, Send, SetTimer
from algorithms.raft.messages import AppendEntries
from algorithms.replicated.messages import KeepAlive


def test_keep_alives_are_sent_only_with_a_channel_of_their_own():
    assert sends(fire(settled_leader(), "heartbeat"), KeepAlive) == []
    effects = fire(settled_leader(heartbeat_channel=True), "heartbeat")
    assert sends(effects, KeepAlive) == [("n2", KeepAlive(1)), ("n3", KeepAlive(1))]


def test_a_follower_answers_the_keep_alive_of_its_leader_only_and_puts_its_election_off():
    machine = server()
    hear(machine, "n2", append_entries(1))
    assert hear(machine, "n3", KeepAlive(1)) == []
    assert hear(machine, "n2", KeepAlive(1)) == [SetTimer("election", 150_000, 300_000), Send("n2", KeepAlive(1))]


def test_the_answer_to_a_keep_alive_keeps_the_leader_in_office_if_it_comes_from_a_member():
    machine = leader()
    hear(machine, "n2", KeepAlive(1))
    fire(machine, "check_quorum")
    assert machine.state.role == "leader"
    hear(machine, "n9", KeepAlive(1))
    fire(machine, "check_quorum")
    assert machine.state.role == "follower"


def test_the_answer_to_a_keep_alive_confirms_no_read():
    machine = settled_leader(heartbeat_channel=True)
    hear(machine, "c1", get())
    assert hear(machine, "n2", KeepAlive(1)) == []


def test_a_leader_whose_syncs_delay_it_sends_an_entry_before_it_writes_it():
    effects = hear(settled_leader(sync_delays_heartbeats=True), "c1", put("a"))
    assert [type(each) for each in effects] == [Send, Send, Append, Send]
    assert [type(message) for _, message in sends(effects[:2])] == [AppendEntries, AppendEntries]


def test_its_heartbeats_wait_for_the_disk():
    effects = fire(settled_leader(sync_delays_heartbeats=True), "heartbeat")
    assert [each.at_once for each in effects if isinstance(each, Send)] == [False, False]
