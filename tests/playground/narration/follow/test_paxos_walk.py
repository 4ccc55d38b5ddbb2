"""A walk through the change of a Multi-Paxos leader tells both phases, and each sentence is true of the run."""

import pytest
from helpers.step_claims import NODES, Evidence, false_steps, names
from helpers.tiers import cases
from helpers.walks import Walk, started

from algorithms.paxos.machine import PaxosMachine
from algorithms.paxos.messages import Accept, Accepted, Chosen, Prepare, PrePrepare, Promise
from playground.systems.paxos.narration import fault_walkthrough

BASIC = {"pre_prepare": False, "check_quorum": False, "leader_stickiness": False}


def test_a_new_leader_needs_both_phases_and_each_stops_with_its_message_in_the_picture():
    walk = Walk(started("paxos", **BASIC)).do("kill leader")
    for phase, name in (("1a", "Prepare"), ("1b", "Promise"), ("2a", "Accept"), ("2b", "Accepted")):
        assert name in [each.label for each in walk.run(until=f"Phase {phase}").follower.carriers()]
    walk.run().assert_told("Phase 1b", "so it leads", "Phase 2b", "is chosen", "4 of the 5 acceptors")
    assert walk.follower.is_over


@pytest.mark.parametrize("settings", [{}, BASIC])
def test_a_minority_says_why_it_gets_no_leader_and_then_tells_no_more(settings):
    walk = Walk(started("paxos", **settings)).do("kill leader", "kill any 2 of follower").run(until="No leader can")
    told = walk.texts
    assert walk.run(2_000_000).texts == told


def _read(server):
    state = server.state
    return {
        "promised": state.promised, "ballot": str(state.ballot), "role": state.role, "leader": state.leader,
        "commit": state.commit_index,
    }  # fmt: skip


def _leaders_turns(run, leader):
    """Those since it last came to lead."""
    turns = run.of(leader)
    won = max(at for at, each in enumerate(turns) if each.after.role == "leader" != each.before.role)
    return turns[won:]


def _leads(run, leader, nodes, ballot):
    promises = run.senders(leader, Promise, lambda message: str(message.ballot) == ballot)
    return (
        _leaders_turns(run, leader)[0].after.ballot == ballot and len(names(nodes)) >= 3 and promises >= {*names(nodes)}
    )


def _reported(run, leader):
    ballot = _leaders_turns(run, leader)[0].after.ballot
    turns = run.of(leader)[: -len(_leaders_turns(run, leader)) + 1 or None]
    promises = (each.got for each in turns if type(each.got) is Promise and str(each.got.ballot) == ballot)
    return {proposal.slot for each in promises for proposal in each.accepted}


def _first_accept(run, leader):
    return next(
        each for turn in _leaders_turns(run, leader) for _, each in turn.sent if type(each) in (Accept, Accepted)
    )


def _covers(message, slot):
    return message.first_slot <= int(slot) <= message.last_slot


def _chosen(run, leader, nodes, slot):
    turns = _leaders_turns(run, leader)
    got = (each for each in turns if type(each.got) is Accepted and str(each.got.ballot) == turns[0].after.ballot)
    acceptors = {each.source for each in got if _covers(each.got, slot)}
    return len(names(nodes)) >= 3 and acceptors >= {*names(nodes)} and turns[-1].after.commit >= int(slot)


CLAIMS = {
    rf"{NODES} hears? nothing from a leader .*PrePrepare": lambda run, nodes: all(
        run.sent(each, PrePrepare) for each in names(nodes)
    ),
    r"begins ballot (\d+\.(n\d)), with one Prepare for slot (\d+)": lambda run, ballot, node, slot: any(
        (str(each.ballot), each.first_slot) == (ballot, int(slot)) for _, each in run.sent(node, Prepare)
    ),
    rf"1b: {NODES} had .* promises? (\S+),": lambda run, nodes, ballot: all(
        any(str(it.ballot) == ballot and turn.before.promised < it.ballot for turn, it in run.sent(node, Promise))
        for node in names(nodes)
    ),
    rf"(n\d) has promises from {NODES}, a quorum, so it leads in ballot (\S+),": _leads,
    r"2a: no promise reported a value for slot (\d+), so (n\d)": lambda run, slot, leader: (
        int(slot) not in _reported(run, leader) and _first_accept(run, leader).first_slot == int(slot)
    ),
    r"2a: .* got slots? (\d+)\S* chosen, so (n\d)": lambda run, slot, leader: (
        _first_accept(run, leader).first_slot == int(slot)
    ),
    rf"2b: {NODES} had promised no higher ballot than (\S+), .* slot (\d+)": lambda run, nodes, ballot, slot: all(
        any(str(each.ballot) == ballot and _covers(each, slot) for _, each in run.sent(node, Accepted))
        for node in names(nodes)
    ),
    rf"(n\d) has Accepted from {NODES}, so slot (\d+) is chosen": _chosen,
    rf"{NODES} hears? from (n\d), .* than its (\S+),": lambda run, nodes, leader, ballot: all(
        any((each.after.leader, str(each.after.promised)) == (leader, ballot) for each in run.of(node))
        for node in names(nodes)
    ),
    r"(n\d) has missed chosen slots, so it has asked (n\d)": lambda run, node, other: (
        other in run.senders(node, Chosen)
    ),
    r"^(n\d) leads in ballot (\d+\.n\d)": lambda run, leader, ballot: (
        run.working()[leader].ballot == ballot
        and len(run.reach(leader)) >= 3
        and all(str(run.working()[each].promised) == ballot for each in run.reach(leader))
    ),
    r"No leader can be elected": lambda run: all(len(run.reach(each)) < 3 for each in run.working()),
}


def untrue_steps(seed):
    session = started("paxos", seed, until=0, **(BASIC if seed % 2 else {}))
    evidence = Evidence(session, PaxosMachine, _read)
    session.run_until(600_000)

    def drive(walk):
        walk.do("kill leader").run(seed % 4 * 100_000)
        walk.under_random_faults(seed, count=4, pauses=(2_000, 200_000, 400_000, 700_000))
        assert walk.follower.is_over, walk.texts

    return false_steps(session, evidence, CLAIMS, drive)


@pytest.mark.parametrize("seed", cases(quick=[1], slow=[4], long=[0, 2, 3, *range(5, 24)]))
def test_each_sentence_on_a_leader_is_true_under_random_faults(seed):
    assert untrue_steps(seed) == []


@pytest.mark.slow
def test_the_property_catches_a_walk_that_counts_a_promise_too_few(monkeypatch):
    listed = fault_walkthrough.listed
    monkeypatch.setattr(fault_walkthrough, "listed", lambda nodes, *most: listed(nodes[:2], *most))
    assert any(untrue_steps(seed) for seed in range(3))
