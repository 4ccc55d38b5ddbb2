"""A walk through a keeper's reaction tells Zab's phases, and each sentence is true of the run."""

import re

import pytest
from helpers.step_claims import NODES, Evidence, false_steps, names
from helpers.tiers import cases
from helpers.walks import FAULTS, Walk, started

from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.zab import messages as zab
from playground.systems.keeper.lookup import carried, zxid_words
from playground.systems.keeper.narration.fault_walkthrough import zab as zab_steps


def test_a_plain_election_is_zabs_phases_and_each_stops_with_its_message_in_the_picture():
    walk = Walk(started("keeper")).do("kill leader")
    walk.run(until="votes for itself").run(until="change their votes to n4").run(until="n4 has the votes")
    for name in ("NEWEPOCH", "ACKEPOCH", "NEWLEADER", "UPTODATE"):
        assert name in [each.label for each in walk.run(until=name).follower.carriers()]
    assert walk.run().follower.is_over


def test_the_newer_history_beats_the_higher_number_and_the_other_gets_the_difference():
    # After a kill, the others would elect n3 before n4 noticed, because the cut also stops the connection reset.
    walk = Walk(started("keeper")).do("cut n5 -> n4", "create /a on c1").run(100_000).do("power-loss n5").run()
    walk.assert_told(
        "n4 changes its vote to n3 (Notification), because n3 has a newer",
        "n3 has the votes",
        "n4 lacks",
        "n3 leads epoch 2",
    )


@pytest.mark.slow
def test_a_transaction_that_only_the_old_leader_has_is_truncated():
    walk = Walk(started("keeper")).do("reconnect n5 on c1").run(100_000)
    walk.do("cut n5 -> n1 n2 n3 n4", "create /a on c1").run(50_000).do("kill n5").run(1_000_000)
    walk.do("calm").run().assert_told("leads epoch 2", "n5 starts", "FOLLOWERINFO", "(TRUNC)", "n5 has acknowledged")


def test_a_server_that_is_behind_the_leaders_log_gets_a_snapshot():
    walk = Walk(started("keeper", snap_count=4, keep_transactions=1)).do("kill n1").run()
    walk.do(*(f"create /{number} on c1" for number in range(12))).run(1_500_000, stops_at_end=False)
    walk.do("restart n1").run().assert_told("no longer reaches back", "UPTODATE")


def test_a_silent_client_loses_its_session_and_its_ephemeral_znode():
    session = started("keeper")
    session.do("create /alive --ephemeral on c1")
    session.run_until(session.world.now + 100_000)
    session.do("exists /alive --watch on c2")
    session.run_until(session.world.now + 100_000)
    walk = Walk(session).do("pause c1").run()
    walk.assert_told("not heard from c1", "deletes its ephemeral /alive", "c2 is notified")
    walk.do("resume c1").run().assert_told("c1 reaches a server again")


def test_a_minority_says_why_it_gets_no_leader_and_then_tells_no_more():
    walk = Walk(started("keeper")).do("kill n3 n4 n5").run(until="No leader can be elected")
    told = walk.texts
    assert walk.run(2_000_000).texts == told


def _read(server):
    state = server.state.zab.state
    learners = state.leading.learners.items() if state.leading else ()
    return {
        "role": state.role, "phase": state.phase, "leader": state.leader, "vote": state.vote and state.vote.leader,
        "rank": (state.current_epoch, state.last_logged, state.name), "accepted": state.accepted_epoch,
        "log": [each.zxid for each in state.log.transactions], "floor": state.log.floor,
        "committed": zxid_words(state.last_committed),
        "synchronising": {name: each.epoch.zxid for name, each in learners if each.sent is not None},
    }  # fmt: skip


def _last(run, node, is_wanted):
    return next(each for each in reversed(run.of(node)) if is_wanted(each))


def _left(run, nodes, leader):
    def fits(turn):
        return (turn.before.leader, turn.after.role, turn.after.vote) == (leader, "looking", turn.node)

    return all(any(map(fits, run.of(node))) for node in names(nodes))


def _voted(run, nodes, candidate, reason):
    """The reason is the first of epoch, zxid and number in which the candidate beats the voter."""

    def fits(turn, vote):
        epoch, zxid, name = turn.after.rank
        if vote.current_epoch != epoch:
            return vote.current_epoch > epoch and f"later epoch, {vote.current_epoch}" in reason
        if vote.zxid != zxid:
            return vote.zxid > zxid and f"newer history, up to {zxid_words(vote.zxid)}" in reason
        return candidate > name and "tie" in reason

    def has_voted(node):
        sent = reversed(run.sent(node, zab.Notification))
        return fits(*next((turn, it.vote) for turn, it in sent if (it.role, it.vote.leader) == ("looking", candidate)))

    return all(map(has_voted, names(nodes)))


def _elected(run, leader, nodes):
    voters = run.senders(leader, zab.Notification, lambda each: each.vote and each.vote.leader == leader) | {leader}
    return len(names(nodes)) >= 3 and voters >= {*names(nodes)} and run.of(leader)[-1].after.role == "leading"


def _proposed(run, below, leader, epoch):
    reports = run.senders(leader, zab.FollowerInfo, lambda each: each.accepted_epoch <= int(below))
    turn = _last(run, leader, lambda each: each.after.accepted != each.before.accepted)
    return len(reports) >= 2 and turn.before.accepted <= int(below) < turn.after.accepted == int(epoch)


def _promised(run, nodes, epoch):
    return all(
        any(turn.before.accepted < turn.after.accepted == int(epoch) for turn, _ in run.sent(node, zab.AckEpoch))
        for node in names(nodes)
    )


def _compared(run, leader, node):
    """The leader when it last began to synchronise the node, and the end of the node's history as it was reported."""
    turn = _last(run, leader, lambda each: node in each.after.synchronising and node not in each.before.synchronising)
    return turn.after, turn.after.synchronising[node]


def _diffed(run, nodes, lack, leader):
    compared = [_compared(run, leader, node) for node in names(nodes)]
    counts = [sum(each > theirs for each in state.log) for state, theirs in compared]
    said = int(next(iter(re.findall(r"\d+", lack)), 0))
    return max(counts) == said and (min(counts) == said) != ("up to" in lack)


def _truncated(run, nodes, extra, leader, kept):
    def fits(state, theirs):
        common = max(each for each in (state.floor, *state.log) if each <= theirs)
        return common != theirs and (zxid_words(theirs), zxid_words(common)) == (extra, kept or "0_0")

    return all(fits(*_compared(run, leader, node)) for node in names(nodes))


def _is_beyond_the_log(run, leader, node):
    state, theirs = _compared(run, leader, node)
    return theirs < state.floor


def _established(run, nodes, leader, committed, epoch):
    turn = _last(run, leader, lambda each: each.after.phase == "broadcast" != each.before.phase)
    acks = run.senders(leader, zab.AckNewLeader, lambda each: each.epoch == int(epoch)) | {leader}
    is_as_said = (turn.after.rank[0], turn.after.committed) == (int(epoch), committed or "0_0")
    return len(names(nodes)) >= 3 and acks >= {*names(nodes)} and is_as_said


def _all_in_sync(run, leader, epoch):
    states = [run.working()[each] for each in run.reach(leader)]
    return len(states) >= 3 and {(it.leader, it.phase, it.rank[0]) for it in states} == {
        (leader, "broadcast", int(epoch))
    }


CLAIMS = {
    rf"{NODES} (?:hears? nothing from|ha\w+ lost the connection to|leaves?) (n\d)": _left,
    r"^(n\d) .*steps down": lambda run, leader: _left(run, leader, leader),
    rf"{NODES} starts? with a history up to (\S+)": lambda run, nodes, zxid: all(
        any(each.after.role == "looking" and zxid_words(each.after.rank[1]) == zxid for each in run.of(node))
        for node in names(nodes)
    ),
    rf"Election: {NODES} change.* to (n\d) .*because (.*)": _voted,
    rf"(n\d) has the votes of {NODES}": _elected,
    rf"{NODES} hears? .* connects? to (n\d) as": lambda run, nodes, leader: all(
        run.sent(each, zab.FollowerInfo, leader) for each in names(nodes)
    ),
    r"no epoch above (\d+) .* so (n\d) proposes epoch (\d+)": _proposed,
    rf"{NODES} promises? to follow no epoch below (\d+)": _promised,
    rf"Synchronisation: {NODES} (.*) of (n\d)'s history": _diffed,
    rf"{NODES} ha\w+ transaction (\S+), which is not in (n\d)'s .* everything(?: after (\S+))?": _truncated,
    r"(n\d)'s log no longer reaches back to the end of (n\d)'s": _is_beyond_the_log,
    rf"disks of {NODES}, a quorum, so (n\d)(?: commits all up to (\S+), and)? leads epoch (\d+)": _established,
    rf"{NODES} ha\w+ acknowledged (n\d)'s history": lambda run, nodes, leader: all(
        leader in run.senders(each, zab.UpToDate) for each in names(nodes)
    ),
    r"^(n\d) leads epoch (\d+)": _all_in_sync,
    r"No leader can be elected": lambda run: all(len(run.reach(each)) < 3 for each in run.working()),
}
WRITES = ("create /w --sequential on c1", "create /w --sequential on c2") * 3


def untrue_steps(seed):
    session = started("keeper", seed, until=0, **({"snap_count": 2, "keep_transactions": 1} if seed % 3 == 2 else {}))
    evidence = Evidence(session, KeeperMachine, _read, carried)
    session.run_until(300_000)

    def drive(walk):
        walk.do(f"cut n5 -> {('n4', 'n1 n2 n3', 'n1 n2 n3 n4')[seed % 3]}", *WRITES).run(30_000)
        walk.do("kill n5").run(350_000 + seed % 8 * 20_000)
        walk.under_random_faults(seed, (*FAULTS, *WRITES), count=5, pauses=(2_000, 25_000, 400_000, 700_000))
        assert walk.follower.is_over, walk.texts

    return false_steps(session, evidence, CLAIMS, drive)


@pytest.mark.parametrize("seed", cases(quick=[0], slow=[1, 2], long=range(3, 24)))
def test_each_sentence_on_zab_is_true_under_random_faults(seed):
    assert untrue_steps(seed) == []


@pytest.mark.slow
def test_the_property_catches_a_walk_that_gives_the_wrong_reason_for_a_vote(monkeypatch):
    monkeypatch.setattr(zab_steps, "_why_better", lambda best, own: "the higher number wins a tie")
    assert any(untrue_steps(seed) for seed in range(3))
