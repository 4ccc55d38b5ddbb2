"""Faults that the systems and their checks once had. Each scenario in `corrected` states the right behaviour.

Where a machine was wrong, its old behaviour is planted again, and a check other than the scenario's steps must notice.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from algorithms.machine import Rule
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import load
from playground.system_api.planted_bugs.mutation import Mutation, planted

pytestmark = pytest.mark.slow

FOLDER = Path(__file__).with_name("corrected")
FAILS = "failed-wait-is-hidden"
PASS = sorted(each.stem for each in FOLDER.glob("*.toml") if each.stem != FAILS)


def failures(name, seed=1):
    result = run(load(str(FOLDER / f"{name}.toml")), seed)
    return {check.name: check for check in result.checks if check.verdict != "pass"}


@pytest.mark.parametrize("name", PASS)
def test_a_corrected_fault_stays_corrected(name):
    assert failures(name) == {}


def test_a_report_names_every_failed_step_at_the_time_at_which_it_failed():
    (steps,) = failures(FAILS).values()
    assert [each.at for each in steps.findings] == [1_500_000, 5_500_000]
    assert (
        "(timed out after 1s: znode(/never) is false), at 1.5s; line 6: keeper: lock /l on c2 (refused: "
        in steps.detail
    )
    assert steps.detail.endswith(", at 5.5s")


KEEPER, LOCK = "algorithms.keeper.client", "algorithms.keeper.recipes.lock:LockRecipe"
LATE_TRY = "algorithms.replicated.changes:answer_if_late", "if caller.sequence > done and ", "if True or "
OLD_BEHAVIOUR = [
    (
        "cooperative-revoke-commits-unasked",
        (
            "algorithms.broker.client.commits:Commits.before_rebalance",
            " or not self._session.settings.enable_auto_commit",
            "",
        ),
        "committed-offsets",
        "although auto commit is off",
    ),
    (
        "cleanup-refused-by-read-only-server",
        ("algorithms.keeper.recipes.znodes:CleanUp.needs_quorum", "True", "False"),
        "locks-move-on",
        "neither holds the lock nor waits for it",
    ),
    (
        "waiter-at-read-only-server",
        (f"{KEEPER}.state:Tenancy.needs_quorum", "self.may_have_znode and", "False and"),
        "read-only-clients",
        "c1 took /l although its server was read-only",
    ),
    (
        "read-only-client-never-moves-on",
        (f"{KEEPER}.session:ping", "_look_for_quorum(client)", "pass"),
        "read-only-clients",
        "asks no other server",
    ),
    (
        "holder-at-read-only-server-writes",
        (f"{KEEPER}.commands:_write_guarded", 'client.status != "connected"', "not client.is_up"),
        "read-only-clients",
        "c1 wrote under its lock",
    ),
    (
        "reader-asks-for-the-write-lock",
        (f"{LOCK}._satisfies", "return is_exclusive or", "return True or"),
        "mutual-exclusion",
        "both sessions are alive",
    ),
    (
        "semaphore-permits-disagree",
        (f"{LOCK}._decide", "min((self.permits, *(contender.permits for contender in before)))", "self.permits"),
        "mutual-exclusion",
        "both sessions are alive",
    ),
    *(
        (
            name,
            (f"{KEEPER}.state:Tenancy.fail", "and self.may_have_left", "and False"),
            "failures-are-true",
            "had failed, but it deleted",
        )
        for name in ("unlock-failed-but-done", "leave-failed-but-done")
    ),
    *(
        (
            name,
            (f"{KEEPER}.commands:_unless_leaving", "if recipe is not None and", "if False and"),
            "failures-are-true",
            "its only other request there was to leave",
        )
        for name in ("unlock-then-lock-at-once", "leave-then-join-at-once")
    ),
    (
        "wiped-founder-starts-a-second-cluster",
        ("algorithms.raft.election:may_campaign", "state.log.last_index >= state.joins_at", "True"),
        "election-safety",
        "n1 is elected in term 1",
    ),
    (
        "paxos-wiped-founder-starts-a-second-cluster",
        ("algorithms.paxos.state:State.may_lead", "self.commit_index < self.joins_at", "False"),
        "one-value-a-slot",
        "in slot 1",
    ),
    (
        "paxos-new-acceptor-never-hears-that-it-counts",
        ("algorithms.paxos.acceptor:pre_prepare", "if state.relieved and", "if False and"),
        "liveness",
        "there is no leader",
    ),
    (
        "raft-follower-votes-during-a-lease",
        ("algorithms.raft.election:request_vote", "_why_not_during_a_lease(state, message)", "None"),
        "leases-exclusive",
        "n1 serves a read of x",
    ),
    ("raft-late-change-undoes-a-later-one", LATE_TRY, "lemmas", "begins to make n1 n2 n3 n4 the members, though"),
    ("paxos-late-change-undoes-a-later-one", LATE_TRY, "lemmas", "begins to make n1 n2 n3 n4 the members, though"),
    (
        "older-pool-overtakes-newer",
        ("algorithms.balancer.balancer:Balancer._change_pool", "version < self.versions.get(client, version)", "False"),
        "newest-pool",
        "n1 went back to the pool n2",
    ),
    (
        "retries-stick-to-one-worker",
        (
            "algorithms.balancer.balancer:Balancer._try",
            "[name for name in others if request.tried.count(name) == fewest]",
            "[name for name in healthy if name not in request.tried] or healthy",
        ),
        "retries-rotate",
        "to n2 again",
    ),
    (
        "leaver-keeps-counted-hints",
        ("algorithms.ring.leaving:pass_on", "if not hints:", "if True:"),
        "lemmas",
        "without passing on its hint for x",
    ),
    (
        "ring-power-loss-at-the-end-of-a-move",
        ("algorithms.ring.epochs:adopt", "range_transfer.keep_unheard(state)", "pass"),
        "fresh-reads",
        "the write was stored on n3",
    ),
    (
        "ring-blocking-read-rests-on-a-hint",
        ("algorithms.ring.reads:fetch", "_store_hinted(state, message.key, hinted)", "pass"),
        "monotonic-reads",
        "c2 found x = 1",
    ),
    *(
        (
            name,
            ("algorithms.ring.client:RingClient._refused", "TOO_FEW_NODES in reason", "False"),
            "failures-are-true",
            "c1 reported that x = 1 had failed",
        )
        for name in ("ring-refused-n-fits-later", "ring-refused-w-fits-later")
    ),
    (
        "ring-refused-change-is-made",
        ("algorithms.ring.client:RingClient._refused", "change.weight > 0", "False"),
        "failures-are-true",
        "c1 reported that its membership change for n4 had failed, but it is part of ring epoch",
    ),
    (
        "ring-refused-before-the-deadline",
        ("algorithms.ring.client:RingClient._give_up", "if request.is_read", "if True"),
        "failures-are-true",
        "c1 reported that x = 1 had failed",
    ),
]


def bug(target, old, new):
    return planted(Mutation("old-behaviour", "", "", "", Rule("", ""), target, old, new, ()))


@pytest.mark.parametrize(("name", "change", "check", "words"), OLD_BEHAVIOUR, ids=[each[0] for each in OLD_BEHAVIOUR])
def test_a_check_notices_the_old_behaviour(name, change, check, words):
    with bug(*change):
        assert words in failures(name)[check].detail


def test_a_change_that_is_given_up_and_begun_again_is_noticed():
    silent = "algorithms.replicated.changes:PendingChange.reassure", 'server.reply(self.caller, "in_progress")', "pass"
    with bug(*silent), bug(*LATE_TRY):
        assert "it has ended that request before" in failures("adding-a-dead-server-ends-unknown")["lemmas"].detail


def test_a_back_off_that_outlasts_its_fault_is_noticed(monkeypatch):
    monkeypatch.setattr("algorithms.ring.handoff.LONGEST_WAIT", 16_000_000)
    with bug("algorithms.ring.swim:_reached", "parcels[node].start_over(state.now)", "pass"):
        assert "n1 keeps 1 hint for n2" in failures("hint-waits-16s-after-a-heal")["liveness"].detail
