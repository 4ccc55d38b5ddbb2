"""Correct runs that look like violations. Each scenario in `false_alarms` needs one exemption of a check.

The exemption is taken out again to prove that the scenario reaches it.
"""

from __future__ import annotations

from pathlib import Path

import pytest
from helpers.measured import scenario_of
from helpers.tiers import cases

from algorithms.machine import Rule
from nodes.observation import Watch
from playground.cluster.session import Session
from playground.experiments.sweeps.unmeasured import without_unused_meters
from playground.model.spec import Spec, service_of
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import load
from playground.system_api.planted_bugs.mutation import Mutation, planted
from playground.systems.broker.checks.checker import BrokerChecker

FOLDER = Path(__file__).with_name("false_alarms")
OLDER_BALLOT = "paxos.checks.rules:PaxosRules._first_chosen", "accepted_in >= ballot", "True"
WITHOUT_EXEMPTION = {
    "raft-follower-of-a-deposed-leader": (
        ("raft.checks.safety:RaftInvariants._overwrites", " if commit_term <= term", ""),
        "committed-is-kept",
        "n2 held the committed entry 2",
    ),
    "raft-new-leader-without-a-no-op": (
        ("raft.state:RaftSettling._waits_for_a_write", "state.commit_index < self._reached", "False"),
        "liveness",
        "not every server has the leader's log",
    ),
    "raft-entry-compacted-as-it-is-committed": (
        ("raft.checks.safety:RaftInvariants._commit", "last > self._frontier", "last != self._frontier"),
        "committed-is-durable",
        "n1 commits the entry 2 of term 1",
    ),
    "paxos-second-promise-reports-more": (
        ("paxos.checks.invariants:PaxosInvariants._adopts", ".setdefault(", ".__setitem__("),
        "lemmas",
        "does not propose in slot 2",
    ),
    "paxos-replaced-after-the-choice": (OLDER_BALLOT, "chosen-is-kept", "restarted with put x 2"),
    "paxos-replaced-before-the-choice": (OLDER_BALLOT, "chosen-is-kept", "restarted with put x 2"),
    "broker-reset-to-an-earlier-log-start": (
        ("broker.checks.groups:GroupRules._follow_resets", "listed.offset < committed", "False"),
        "committed-offsets",
        "went back from 1 to 0",
    ),
    "broker-reset-behind-a-commit-under-way": (
        ("broker.checks.groups:GroupRules._follow_resets", "self._seeks.highest((group, listed.partition))", "0"),
        "committed-offsets",
        "went back from 1 to 0",
    ),
    "broker-first-batch-retried-after-its-deletion": (
        ("broker.checks.final_read:LastReader._first_copy", "log is not None", "False"),
        "nonmonotonic-send",
        "second was sent after first",
    ),
    "broker-marker-refused-after-its-deletion": (
        ("broker.checks.invariants:BrokerInvariants._lacks", "marked >= epoch", "False"),
        "lemmas",
        "stops trying to write the transaction marker",
    ),
    "broker-transactions-read-again-after-a-reset": (
        ("broker.checks.processing:Processing._may_read_again", "record.offset in offsets", "False"),
        "processed-once",
        "processed offset 0 of orders/0 twice",
    ),
    "broker-only-replica-waits-for-its-disk": (
        ("broker.checks.replication:Replication._compare", "known is None and", "False and"),
        "equal-replicas",
        "holds v2",
    ),
    "broker-follower-of-a-deposed-leader": (
        ("broker.checks.retained:RetainedLogs._owed", "if replica is None or", "if True or"),
        "committed-stays",
        "n7: the batch with v1",
    ),
    "broker-two-epochs-in-one-turn": (
        ("broker.checks.coordinator_logs:committed_when_sent", ", *offsets)", ",)"),
        "lemmas",
        "to use producer epoch 0",
    ),
    "broker-commit-for-the-previous-group": (
        ("broker.checks.groups:GroupRules._answered", "self._commits_for[client]", '"b"'),
        "committed-offsets",
        "went back from 2 to 1",
    ),
    "broker-coordinator-paused-in-a-rebalance": (
        ("broker.checks.groups:GroupRules._look_for_orphans", "self._cannot_rebalance(name) or", ""),
        "no-orphaned-partition",
        "has owned orders/1 for 7 s",
    ),
    "broker-poll-and-stop-in-one-turn": (
        ("broker.checks.processing:Processing.turn", "group = effect.command.group", "pass"),
        "processed-once",
        "never processed offset 1",
    ),
    "broker-follower-starts-over-with-old-metadata": (
        ("broker.checks.retained:RetainedLogs._may_trim", " and state.name in self._in_sync.get(log, ())", ""),
        "committed-stays",
        "n5: the batch with v0",
    ),
    "broker-joining-follower-loses-its-log": (
        ("broker.checks.invariants:BrokerInvariants._has_restarted_since", "0 <= proposal", "False and proposal"),
        "lemmas",
        "n5 has only 0 of 1 records",
    ),
    "broker-throttled-move-outlasts-the-run": (
        ("broker.state.throttles:ThrottleLifter.lift", "if image is None", "if True"),
        "liveness",
        "of 3 replicas in sync",
    ),
    "broker-deleted-records-come-back": (
        ("broker.checks.retained:RetainedLogs._note_start", "if replica.leading is not None", "if False"),
        "unseen",
        "v0 is at offset 0",
    ),
    "keeper-two-read-only-sessions": (
        ("keeper.checks.sessions:SessionRules.forget", "self.of(client).session_id = 0", "pass"),
        "session-fifo",
        "sent request 1 after request 2",
    ),
    "ring-write-under-way-when-a-move-begins": (
        ("ring.checks.movement:LeastMoved.stores", "if node in owners", "if False"),
        "least-moved",
        "the least possible was 0",
    ),
    "keeper-missed-change-is-hidden": (
        ("keeper.checks.watches:WatchRules._is_hidden", "if client in self._away and", "if False and"),
        "watch-before-read",
        'before the watch event "data changed" for /a',
    ),
    "keeper-multi-deletes-a-hidden-znode": (
        ("keeper.checks.access:AccessRules.acls_at", "return found or", "return [] or"),
        "watch-before-read",
        '"children changed" for /box',
    ),
    "keeper-multi-creates-and-deletes": (
        ("keeper.checks.access:AccessRules.acls_at", "acl = part.acl", "pass"),
        "watch-before-read",
        'before the watch event "created" for /a',
    ),
    "keeper-hidden-change-leaves-a-watch": (
        ("keeper.checks.watches:WatchRules.event", " and not is_old", ""),
        "watch-before-read",
        "no change since it set the watch",
    ),
    "keeper-watch-of-a-read-only-session": (
        (
            "keeper.checks.checker:KeeperChecker._heard",
            "self.servers.origins.connected(client)",
            "session_id < 0 and self.watches.forget(client)",
        ),
        "watch-before-read",
        "no change since it set the watch",
    ),
    "keeper-login-after-a-hidden-change": (
        ("keeper.checks.watches:WatchRules.pong", "self._silence(client, key)", "pass"),
        "watch-before-read",
        'before the watch event "data changed" for /a',
    ),
    "broker-consumer-gets-no-fetch-through": (
        ("broker.checks.stalled_readers:Readers._is_apart", "way.undelivered_probability", "way.loss"),
        "no-stalled-reader",
        "c2 has been at offset 0",
    ),
    "broker-consumer-behind-a-thin-link": (
        ("broker.checks.stalled_readers:Readers._is_apart", "is_thin or ", ""),
        "no-stalled-reader",
        "c2 has been at offset 0",
    ),
    "keeper-two-snapshots-in-one-turn": (
        ("keeper.checks.servers:ServerRules._moved", "*saved,", "*(),"),
        "total-order",
        "n2 delivered 0x1_00000004 right after",
    ),
    "keeper-shut-down-gets-a-vote": (
        ("keeper.checks.invariants:KeeperInvariants._votes", " or state.has_stopped", ""),
        "lemmas",
        "n1 has a newer history",
    ),
    "keeper-shut-down-gets-a-write": (
        ("keeper.checks.invariants:KeeperInvariants._fences", "if state.has_stopped", "if False"),
        "lemmas",
        "forgets that the resource r has seen",
    ),
    "keeper-missed-deletion-has-no-acl": (
        ("keeper.checks.access:AccessRules.event", "if may_be_missed and event", "if False and event"),
        "acls-are-asked",
        'got the watch event "deleted" for /a',
    ),
    "ring-only-table-lost-with-the-power": (
        ("ring.checks.replicas:replicas_placed", "evidence.tables.is_moving", "ring.coming"),
        "replicas-placed",
        "ranges were still moving",
    ),
    "ring-write-lost-with-a-full-disk": (
        ("ring.checks.checker:RingChecker._fault", "elif disk.full:", "elif False:"),
        "replicas-placed",
        "x is not on",
    ),
    "ring-coordinator-restarts-with-an-older-table": (
        ("ring.checks.checker:RingChecker._server", "type(event) is Started", "False"),
        "distinct-replicas",
        "after hearing from 0 replicas",
    ),
    "ring-unacknowledged-delete-is-collected": (
        ("ring.checks.durable:DurableCopies._check_durable", "self._was_deleted_and_collected(written)", "False"),
        "durable-copies",
        "since n1 lost power",
    ),
    "ring-slow-anti-entropy": (
        ("ring.checks.replicas:time_to_converge", "max(CONVERGE_WITHIN, cycle, hints)", "CONVERGE_WITHIN"),
        "replicas-converge",
        "the limit is 10 s",
    ),
    "ring-range-fetched-again-after-a-power-loss": (
        ("ring.checks.movement:LeastMoved._repeated", " or first_life < life", ""),
        "least-moved",
        "70 bytes of values moved",
    ),
    "ring-siblings-fetched-twice": (
        ("ring.checks.movement:LeastMoved._repeated", "knows(held.clock, version.dot) or ", ""),
        "least-moved",
        "102 bytes of values moved",
    ),
    "ring-former-owner-returns-during-the-next-move": (
        ("ring.checks.movement:LeastMoved.fetches", "(node, answer.exchange) in change.exchanges", "True"),
        "least-moved",
        "35 bytes of values moved",
    ),
}
"""By scenario: the change that takes the exemption out, the check that then objects, and some of its words."""


def objections(name, seed):
    checks = run(without_unused_meters(load(str(FOLDER / f"{name}.toml"))), seed).checks
    return {check.name: check.detail for check in checks if check.verdict != "pass"}


@pytest.mark.parametrize("seed", cases(slow=[1], long=[2]))
@pytest.mark.parametrize("name", sorted(each.stem for each in FOLDER.glob("*.toml")))
def test_a_correct_run_passes_because_of_its_exemption(name, seed):
    (target, old, new), check, words = WITHOUT_EXEMPTION[name]
    assert objections(name, seed) == {}
    with planted(Mutation("no-exemption", "", "", "", Rule("", ""), f"playground.systems.{target}", old, new, ())):
        found = objections(name, seed)
    assert list(found) == [check]
    assert words in found[check]


@pytest.mark.parametrize("are_others_down", [False, True])
def test_no_write_is_lost_while_a_wiped_leader_has_yet_to_register(are_others_down):
    session = Session(Spec(services=(service_of("broker"),)), 1)
    checker = BrokerChecker(session.world, "broker", session.spec.services[0].settings, session.spec.clients)
    session.world.add_observer(Watch(checker.observe, "broker"))
    for command in ("broker: topic create orders --partitions 1", "produce orders a 1 --acks all"):
        session.do(command)
        session.run_until(session.world.now + 1_500_000)
    (leader,) = session.state("broker").shard_leaders.values()
    for command in (f"kill {'all' if are_others_down else leader}", f"disk {leader} wipe", f"restart {leader}"):
        session.do(command)
    session.run_until(session.world.now)
    assert {each.name: each.verdict for each in checker.results(session.world)}["lost-write"] == "pass"
    assert len(checker.collector.history) == 1


@pytest.mark.parametrize(("fault", "verdict"), [("", "pass"), ("kill", "fail")])
def test_a_record_with_acks_1_is_lost_only_when_its_leader_is(fault, verdict):
    session = Session(Spec(services=(service_of("broker"),)), 1)
    checker = BrokerChecker(session.world, "broker", session.spec.services[0].settings, session.spec.clients)
    session.world.add_observer(Watch(checker.observe, "broker"))
    for command in ("broker: topic create orders --partitions 1", "produce orders a 1 --acks all"):
        session.do(command)
        session.run_until(session.world.now + 1_500_000)
    (leader,) = session.state("broker").shard_leaders.values()
    for follower in session.spec.nodes:
        if follower != leader:
            session.do(f"cut {leader} -> {follower}")
    session.do("produce orders b 2 --acks 1")
    session.run_until(session.world.now + 50_000)
    assert [send.outcome for send in checker.collector.history] == ["ok", "ok"]
    if fault:
        session.do(f"{fault} {leader}")
        session.run_until(session.world.now + 5_000_000)
    assert {each.name: each.verdict for each in checker.results(session.world)}["lost-write"] == verdict


@pytest.mark.slow
def test_a_read_that_was_held_until_the_election_is_not_taken_for_its_later_copy():
    """etcd's servers hold a read while there is no leader, and its client sends it again to another server."""
    settings = 'set services=["raft"]\nset nodes=3\nset workload.raft.keys=1\nset workload.raft.rate=60\n'
    scenario = scenario_of(f"use production\n{settings}at 0s kill leader for 100ms\nwait 2500ms\n")
    assert run(scenario, 22).verdict == "pass"
    target = "playground.systems.replicated.checks.invariants:ReadInvariants._begin_tenure"
    with planted(Mutation("no-exemption", "", "", "", Rule("", ""), target, "in copies", "in ()", ())):
        assert [check.name for check in run(scenario, 22).checks if check.verdict == "fail"] == ["lemmas"]
