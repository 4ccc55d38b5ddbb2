"""An invariant fails in the turn that breaks its rule, also in a run in which no harm comes of that."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from helpers.catching import finding
from helpers.tiers import cases
from msgspec.structs import replace

from playground.checks.findings import Findings
from playground.experiments.sweeps.unmeasured import without_unused_meters
from playground.runner.run import played
from playground.scripts.files.scenario import load, read_scenario
from playground.system_api.planted_bugs.catalogue import planted_bug
from playground.system_api.planted_bugs.mutation import Mutation, planted

pytestmark = pytest.mark.slow


def invariants(bug: Mutation, scenario: str) -> str:
    with planted(bug):
        return finding("lemmas", load(scenario))


@pytest.mark.parametrize(
    ("bug", "scenario", "sentence"),
    [
        ("vote-dropped-on-stepping-down", "raft-one-way-leader", "takes back its vote"),
        ("old-term-committed", "raft-figure-8", "by counting its replicas"),
        ("joint-phase-skipped", "raft-grows-from-three-to-five", "may decide"),
        ("log-cut-before-the-snapshot", "raft-snapshot-laggard", "could not boot after a crash"),
        ("read-without-asking", "raft-deposed-leader-read-index", "no quorum has confirmed"),
        ("old-round-confirmed", "raft-deposed-leader-read-index", "confirms heartbeat round"),
        ("leader-counted-early", "paxos-leader-crash", "has not synced that proposal"),
        ("alpha-skipped", "paxos-reconfiguration", "count from slot"),
        ("vote-on-the-ring-not-saved", "ring-join", "without syncing"),
        ("others-not-asked-about-tombstones", "ring-old-hint", "may have an older value"),
        ("new-leader-acknowledged-early", "keeper-leader-crash", "but has synced only epoch"),
        ("old-generation-commits", "broker-zombie-commit", "the outdated generation"),
        ("epoch-not-raised", "primary-backup-synchronous-crash", "without leaving epoch"),
        ("backups-not-awaited", "primary-backup-synchronous-crash", "without waiting for"),
    ],
)
def test_an_invariant_names_the_rule_that_a_planted_bug_breaks(bug: str, scenario: str, sentence: str) -> None:
    assert sentence in invariants(planted_bug(bug).mutation, scenario)


def test_a_server_must_come_back_with_its_vote() -> None:
    change = {"target": "algorithms.raft.recovery:boot", "old": "hard_state.voted_for", "new": "None"}
    assert "as its vote" in invariants(replace(planted_bug("vote-not-saved").mutation, **change), "raft-leader-crash")


def test_a_primary_must_record_its_takeover() -> None:
    bug = replace(planted_bug("epoch-not-raised").mutation, old="self._save(", new="(")
    assert "has not synced that version" in invariants(bug, "primary-backup-synchronous-crash")


def test_a_broker_must_come_back_with_the_start_of_its_log() -> None:
    target = "algorithms.broker.log.partition_log:PartitionLog.restore"
    bug = replace(planted_bug("old-generation-commits").mutation, target=target, old="min(start,", new="max(start,")
    assert "as its start of" in invariants(bug, "broker-leader-crash")


def test_a_ring_node_must_come_back_with_its_keys() -> None:
    change = {"target": "algorithms.ring.machine:_load", "old": "state.storage.load(saved)", "new": "pass"}
    steps = 'title = "t"\nsteps = """put a 1\nwait 1s\nrestart all"""\n[cluster]\nservices = ["ring"]'
    with planted(replace(planted_bug("stray-erased-early").mutation, **change)):
        assert "as its keys at a" in finding("lemmas", read_scenario(steps, "t", "t"))


STAGED = {
    "pre-vote-in-the-old-term": (
        'services = ["raft"]\npreset.n1 = { current_term = 3, terms = [1] }',
        "fire election on n1",
        "and says yes to",
    ),
    "old-pre-vote-unanswered": (
        'services = ["raft"]\npreset.n2 = { current_term = 3, terms = [1] }',
        "fire election on n1",
        "does not tell",
    ),
    "old-promise-counted": (
        'services = ["synod"]\nnodes = 3',
        "hold n2 n3 -> n1; propose red at n1; wait 50ms; restart n1; propose red at n1; wait 50ms; release * -> n1",
        "without the promises of a quorum",
    ),
    "any-owner-is-source-enough": (
        'services = ["ring"]\nnodes = 4',
        "wait 1s; add node n5; cut n5 -- n4; wait 5s",
        "without the writes of",
    ),
    "clients-zxid-not-compared": (
        'services = ["keeper"]\nnodes = 3\nclients = 1',
        "wait 2s; let behind = follower(keeper); hold leader(keeper) -> behind; create /a; wait 50ms; reconnect behind",
        "which has seen",
    ),
}
"""By planted bug: the cluster, the steps, and what an invariant then says."""


@pytest.mark.parametrize("bug", STAGED)
def test_a_few_steps_reach_the_rules_that_no_scenario_does(bug: str) -> None:
    cluster, steps, sentence = STAGED[bug]
    lines = steps.replace("; ", "\n")
    scenario = read_scenario(f'title = "t"\nsteps = """{lines}\nwait 200ms"""\n[cluster]\n{cluster}', "t", "t")
    assert finding("lemmas", scenario) == ""
    with planted(planted_bug(bug).mutation):
        assert sentence in finding("lemmas", scenario)


def test_a_client_must_give_up_its_lock_with_its_session() -> None:
    steps = "wait 2s\nlock /a\nwait 1s\npause c1\nwait 20s\nresume c1\nwait 3s"
    text = f'title = "t"\nsteps = """{steps}"""\n[cluster]\nservices = ["keeper"]'
    with planted(planted_bug("lock-outlives-its-session").mutation):
        assert "knows that its session has ended" in finding("mutual-exclusion", read_scenario(text, "t", "t"))


def test_a_client_must_give_up_an_earlier_lock_too() -> None:
    steps = "lock /a\nwait 2s\nlock /b\nwait 1s\nunlock /b\nwait 1s\npause c1\nwait 20s\nresume c1\nwait 3s"
    text = f'title = "t"\nsteps = """{steps}"""\n[cluster]\nservices = ["keeper"]'
    with planted(planted_bug("lock-outlives-its-session").mutation):
        assert "still holds /a" in finding("mutual-exclusion", read_scenario(text, "t", "t"))


CHANGES = {
    "raft.commitment:append_entries_response": (
        "message.term != state.current_term",
        "message.term > state.current_term",
        "acts on a message of term",
    ),
    "raft.log:Log.truncate": ("[0] >= index", "[0] > index", "as its index of the configuration"),
    "raft.commitment:advance_commit_index": (
        "agreed(state.log.configuration,",
        "agreed(type(state.log.configuration)(state.log.configuration.voters),",
        "without a majority of",
    ),
    "paxos.proposer:is_prepared": ("state.commit_index < preparation.known", "False", "leads without knowing"),
    "broker.storage:truncate": ("replica.producers.rebuild(", "(", "but a rebuild gives"),
    "broker.transactions.markers:markers_answered": (
        "(Error.NONE,",
        "(Error.NONE, Error.NOT_LEADER_OR_FOLLOWER,",
        "stops trying to write the transaction marker",
    ),
    "broker.transactions.coordinator:elected": (
        "replica.high_watermark >= replica.log.end_offset",
        "True",
        "before its previous change is committed",
    ),
    "keeper.zab.history:truncate": (
        "state.effects.append(Append(LOG, state.log.truncate(zxid), ()))",
        "state.log.truncate(zxid)",
        "but not on disk",
    ),
    "keeper.leader:begin": (
        "leadership.tracker.begin(session.session_id, session.timeout, state.now)",
        "pass",
        "can never expire",
    ),
    "ring.machine:_load": ("state.hints.load(saved)", "pass", "as its hints"),
    "ring.operation:Operation.has_quorum": (
        " and (not self.next_owners or self._are_enough(self.next_owners))",
        "",
        "without a quorum of its future owners",
    ),
    "ring.machine:_is_of_this_epoch": (
        "return False",
        "return isinstance(message, Store | Fetch)",
        "the outdated epoch",
    ),
}
"""By function: a piece of it, what replaces that, and what an invariant then says."""


def changed(function: str):
    old, new, _ = CHANGES[function]
    return planted(replace(planted_bug("vote-not-saved").mutation, target=f"algorithms.{function}", old=old, new=new))


def scenario_for(function: str):
    """The actions that lead to the function's bug, whatever the seed."""
    return load(str(Path(__file__).with_name("broken_invariants") / f"{re.sub(r'[.:_]+', '-', function).lower()}.toml"))


@pytest.mark.parametrize("seed", cases(slow=[1], long=[2]))
@pytest.mark.parametrize("function", CHANGES)
def test_an_invariant_notices_a_bug_that_is_not_among_the_planted_ones(function: str, seed: int) -> None:
    scenario, sentence = without_unused_meters(scenario_for(function)), CHANGES[function][2]
    assert finding("lemmas", scenario, seed) == ""
    with changed(function):
        assert sentence in finding("lemmas", scenario, seed)


@pytest.mark.parametrize("seed", cases(slow=[1], long=[2, 3]))
def test_a_coordinator_that_serves_too_early_is_also_noticed_at_a_fetch(seed: int, monkeypatch) -> None:
    """Another invariant fails first, and a report has only that one. So the test collects all findings."""
    found = []
    monkeypatch.setattr(Findings, "add", lambda _, name, sentence, *more, **options: found.append(sentence))
    scenario = replace(scenario_for("broker.transactions.coordinator:elected:fetch"), seed=seed)
    played(scenario)
    assert found == []
    with changed("broker.transactions.coordinator:elected"):
        played(scenario)
    assert any("on the basis of records" in sentence for sentence in found)
