"""Each invariant of Raft and Paxos notices its broken rule at once, before any harm is done."""

from __future__ import annotations

import pytest

from algorithms.machine import Rule
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.mutation import Mutation, planted

READ = "put a 1\nwait 100ms\nget a\nwait 100ms"
TWO_READS = "put a 1\nwait 100ms\nget a\nwait 1ms\nget a\nwait 100ms"
DEPOSE = "isolate n1\nwait 1s"
DEAF_FOLLOWER = "cut n1 -> n2\nwait 400ms"
HAND_OVER = "cut n1 -> n2 of {}\ntransfer n2\nwait 400ms\nget a\nwait 100ms"
MISS_A_SNAPSHOT = "kill n2\nwait 700ms\nevery 20ms for 200ms put a 1\nwait 300ms\nrestart n2\nwait 300ms"
HOLE = """
cut n1 -> all of Heartbeat
cut n1 -> all of Accept
put a 1 on c1
wait 5ms
heal n1 -> all of Accept
put b 2 on c2
wait 10ms
kill n1
wait 1s"""
LATE_ACCEPTANCE = """
hold all -> n1 of Accepted
put a 1
wait 20ms
cut n2 -- n3
cut n2 -> n1 of PrePrepare
cut n3 -> n1 of PrePrepare
restart n1
wait until leader(paxos) == n1 within 2s
heal
wait 100ms"""
SHARED, RAFT, PAXOS = "algorithms.replicated.requests", "algorithms.raft", "algorithms.paxos"
SNAPSHOTS = "snapshot_after = 4\nkeep_entries = 1"

# The words of the finding, the system, its settings, the steps, and the change.
BUGS = [
    *(("no quorum has confirmed", system, "", TWO_READS, f"{SHARED}:wait_for_round", "leading.round + 1",
       "leading.round + (not waiting)") for system in ("raft", "paxos")),
    *(("no quorum has confirmed", system, 'reads = "lease"', HAND_OVER.format(message), f"{SHARED}:has_lease",
       " or leading.lease_given_up", "") for system, message in (("raft", "TimeoutNow"), ("paxos", "TakeOver"))),
    ("no quorum has confirmed", "raft", 'reads = "lease"', "cut all -> n1\nwait 170ms\nget a\nwait 50ms\nheal",
     f"{SHARED}:has_lease", "settings.election_timeout_shortest - ", "settings.election_timeout_longest - "),
    ("was committed when it arrived", "raft", "check_quorum = false", f"{DEPOSE}\nget a\nwait 50ms\nheal",
     f"{SHARED}:take_read", "wait_for_round(server, leading, read)", "answer_read(server, read)"),
    ("within an election timeout", "raft", "pre_vote = false", DEAF_FOLLOWER, f"{RAFT}.election:_hears_leader",
     " or state.heard_lately()", ""),
    ("within an election timeout", "paxos", "pre_prepare = false", DEAF_FOLLOWER, f"{PAXOS}.acceptor:_hears_leader",
     " or state.heard_lately()", ""),
    ('needs its timer "election"', "raft", "", DEPOSE, f"{RAFT}.state:become_follower",
     "state.effects.append(state.election_timer)", "pass"),
    ('needs its timer "check_quorum"', "paxos", "", "wait 400ms", f"{PAXOS}.leader:check_quorum",
     "_set_quorum_timer(state)", "pass"),
    ("changes its term or its vote for a pre-vote", "raft", "", "", f"{RAFT}.election:_answer_pre_vote",
     "    term = ", "    state.current_term += not state.current_term\n    term = "),
    ("resets its election timer", "raft", "", "", f"{RAFT}.election:_answer_pre_vote",
     "    term = ", "    state.effects.append(state.election_timer)\n    term = "),
    ("without asking the voter", "raft", "", "", f"{RAFT}.election:_request_votes",
     "in members(configuration)", "in members(configuration)[:2]"),
    ("does not campaign", "raft", "", "", f"{RAFT}.election:may_campaign",
     "state.joins_at", 'state.joins_at and state.name != "n1"'),
    ("without its own vote", "raft", "", "", f"{RAFT}.election:campaign", "state.voted_for = state.name", "pass"),
    ("but keeps its own term", "raft", "check_quorum = false",
     f"{DEPOSE}\nheal\ncut all -> n1 of AppendEntries\nwait 100ms", f"{RAFT}.commitment:_from_another_term",
     "term > state.current_term", "False"),
    ("has not acknowledged them", "raft", "", READ, f"{RAFT}.commitment:append_entries_response",
     "progress.accepted(message.match_index", "progress.accepted(message.match_index + 1"),
    ("that its log does not continue", "raft", SNAPSHOTS, MISS_A_SNAPSHOT, f"{RAFT}.snapshots:_install",
     "log.reset(index, term,", "log.reset(index, 0,"),
    ("does not replicate its log", "raft", "", "wait 100ms", f"{RAFT}.state:LeaderState.adopt",
     "if name != self.name]", "if name != self.name][:1]"),
    ("changes the voters before", "raft", "no_op_on_election = false", "members n1 n2\nwait 100ms",
     f"{RAFT}.membership:why_not_yet", "state.commit_index < leading.term_start", "False"),
    ("does not propose in slot", "paxos", "", HOLE, f"{PAXOS}.leader:finish_predecessors",
     "assign(leading, adopted[slot].value if slot in adopted else NoOp())",
     "slot in adopted and assign(leading, adopted[slot].value)"),
    ("counts a response to", "paxos", "", LATE_ACCEPTANCE, f"{PAXOS}.leader:accepted",
     " or message.ballot != state.ballot", ""),
    ("whose acceptors are not known yet", "paxos", "alpha = 1", "put a 1 on c1\nput b 2 on c2\nwait 100ms",
     f"{PAXOS}.proposer:send_open", "state.settings.alpha", "state.settings.alpha + 1"),
    ("has not said", "paxos", "", READ, f"{PAXOS}.acceptor:accept",
     "if message.commit_index > state.commit_index:\n        learn_accepted(state, ballot, message.commit_index)",
     "learn_accepted(state, ballot, first)"),
    ("has accepted nothing in slot", "paxos", "", HOLE, f"{PAXOS}.acceptor:_promise", "first, part, next_slot",
     "first, (), next_slot"),
    ("does not contact the acceptor", "paxos", "", "", f"{PAXOS}.election:_ask", "!= state.name", '== "n2"'),
    ("of an undecided slot", "paxos", "", "wait 100ms", f"{PAXOS}.reconfiguration:update_peers",
     "sorted(names)", "sorted(names)[:1]"),
    ('needs its timer "retry"', "synod", "", "isolate n1\npropose red at n1\nwait 500ms",
     "algorithms.synod.agents:Proposer.ask_again", "set_timer(RETRY, self._settings.retry_timeout)", "acceptors"),
    ("goes on with its ballot", "paxos", "check_quorum = false\nleader_stickiness = false\npre_prepare = false",
     DEAF_FOLLOWER, f"{PAXOS}.acceptor:prepare",
     'become_follower(state, rules.HIGHER_BALLOT.words(other=source, promised=ballot))', "pass"),
]  # fmt: skip


def scenario(system, settings, steps):
    """In a quiet cluster, n1 leads after 200 ms, and n2 is the next to time out."""
    return f"""title = "t"
        steps = '''wait 300ms\n{steps}'''
        [cluster]
        services = ["{system}"]
        nodes = 3
        clients = 2
        quiet = true
        [cluster.{system}]
        {settings}"""


def check(system, settings, steps, name="lemmas"):
    text = scenario(system, settings, steps)
    (found,) = (each for each in Run(read_scenario(text, "t", "t"), 1).play().result().checks if each.name == name)
    return found


@pytest.mark.parametrize("bug", BUGS, ids=[f"{system}: {words}" for words, system, *_ in BUGS])
def test_a_broken_rule_is_noticed_and_the_correct_run_passes(bug):
    words, system, settings, steps, target, old, new = bug
    assert check(system, settings, steps).verdict == "pass"
    with planted(Mutation("m", "", "", "", Rule("", ""), target, old, new, ())):
        found = check(system, settings, steps)
    assert [each for each in found.findings if words in each.sentence], found.detail


def test_a_proposal_that_was_sent_must_not_be_reported_as_failed():
    steps = "isolate n1\npropose red at n1\nwait 6s"
    assert check("synod", "", steps, "validity").verdict == "pass"
    target = "algorithms.synod.client:Request.without_answer"
    with planted(Mutation("m", "", "", "", Rule("", ""), target, "Unknown(", "Failed(", ())):
        assert "its proposal of red has failed" in check("synod", "", steps, "validity").detail


def test_a_leader_may_answer_a_read_in_the_turn_in_which_it_is_removed():
    steps = "hold n2 -> n1 of HeartbeatReply\nmembers n2\nwait 10ms\nrelease n2 -> n1 of HeartbeatReply\nwait 1ms\n"
    steps += "cut n2 -> n1 of HeartbeatReply\nwait 30ms\nheal\nget a\nwait 20ms\nexpect leader(paxos) != n1"
    found = Run(read_scenario(scenario("paxos", "alpha = 2", steps), "t", "t"), 1).play().result().checks
    assert [each.detail for each in found if each.verdict != "pass"] == []
