"""Each check of a Paxos log catches its planted bug, and finds nothing in a correct server."""

from __future__ import annotations

from dataclasses import dataclass

import msgspec
import pytest
from helpers.catching import first_finding

from algorithms.ballots import Ballot
from algorithms.kv import Put
from algorithms.machine import Effect, Event, Saved
from algorithms.paxos import acceptor, leader, machine, proposer, recovery
from algorithms.paxos.machine import PaxosMachine, PaxosServer
from algorithms.paxos.messages import Accept
from algorithms.paxos.settings import PaxosSettings
from algorithms.paxos.state import LeaderState, Preparation, Progress, State
from algorithms.replicated import requests
from algorithms.replicated.messages import ClientCommand
from playground.checks.verdict import CheckResult
from playground.cluster.session import Session
from playground.model.spec import Spec, service_of
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import read_scenario
from playground.systems.paxos.checks import NAMES
from playground.systems.paxos.checks.watcher import PaxosWatcher

SECOND = 1_000_000
CHAOS = """
title = "T"
[cluster]
services = ["paxos"]
nodes = 3
clients = 2
[cluster.paxos]
pre_prepare = false
leader_stickiness = false
check_quorum = false
snapshot_after = 30
keep_slots = 5
[workload]
keys = 3
rate = 40
[chaos]
profile = "uniform"
start = "500ms"
duration = "12s"
gap = "150ms"
longest = "1s"
without = ["lying-disk", "members"]
"""


def found(check: str, seeds: range = range(8)) -> str:
    """What the check says under random faults, with the first seed that breaks it."""
    return first_finding(check, read_scenario(CHAOS, "t", "t.toml"), seeds)


def checked(seed: int) -> tuple[CheckResult, ...]:
    result = run(read_scenario(CHAOS, "t", "t.toml"), seed)
    return tuple(each for each in result.checks if each.name in NAMES)


@pytest.mark.slow
def test_nothing_is_found_where_nothing_is_planted() -> None:
    checks = checked(1)
    assert tuple(each.name for each in checks) == NAMES
    assert all(each.verdict == "pass" for each in checks), checks


@pytest.mark.slow
def test_two_values_in_a_slot_are_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Preparation, "adopt", lambda self, proposal: None)
    assert found("one-value-a-slot")


def test_a_quorum_that_is_one_short_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    def short(state: State, slot: int, accepts: dict[str, None]) -> bool:
        return len(accepts) >= state.quorums_for(slot).phase_2 - 1

    monkeypatch.setattr(leader, "is_chosen", short)
    sentence = found("chosen-is-durable", range(1))
    assert "stored only on" in sentence
    assert "a quorum is 2 of 3" in sentence


@pytest.mark.slow
def test_an_acceptor_that_forgets_its_promise_in_a_crash_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    boot = recovery.boot

    def forgetful(state: State, saved: Saved) -> None:
        boot(state, Saved(tuple(each for each in saved.cells if each.name != "acceptor"), saved.journals))

    monkeypatch.setattr(machine, "boot", forgetful)
    assert "had promised" in found("promises-kept")


@pytest.mark.slow
def test_two_values_in_one_ballot_are_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    offer_lost_again = leader.offer_lost_again

    def another(state: State, leading: LeaderState, name: str, progress: Progress, round: int) -> None:
        if progress.window.is_lost(round):
            leading.last_batch = None
            leading.values.update({slot: invented(slot) for slot in leading.values})
        offer_lost_again(state, leading, name, progress, round)

    monkeypatch.setattr(leader, "offer_lost_again", another)
    assert "was proposed" in found("ballots-unique")


def test_a_value_that_no_client_has_asked_for_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    propose = PaxosServer.propose
    monkeypatch.setattr(PaxosServer, "propose", lambda self, payload: propose(self, invented(7)))
    assert "no client has asked for it" in found("validity", range(1))


def invented(sequence: int) -> ClientCommand:
    return ClientCommand("c9.1.1", sequence, sequence, Put("x", sequence))


def test_proposing_in_anothers_ballot_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    def stolen(ballot: Ballot, *rest: object) -> Accept:
        return Accept(Ballot(ballot.round, "n9"), *rest)  # type: ignore[arg-type]

    monkeypatch.setattr(proposer, "Accept", stolen)
    monkeypatch.setattr(acceptor, "_follow", lambda state, source, ballot: True)
    assert "which is n9's" in found("ballots-unique", range(1))


def test_forgetting_what_is_chosen_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    handle = PaxosMachine.handle

    def forgetful(self: PaxosMachine, event: Event, now: int) -> list[Effect]:
        before = self.state.commit_index
        effects = handle(self, event, now)
        if self.state.commit_index > before == 20 and self.state.role == "follower":
            self.state.commit_index = 19
        return effects

    monkeypatch.setattr(PaxosMachine, "handle", forgetful)
    run_of = watched()
    run_of.session.run_until(500_000)
    for number in range(30):
        run_of.session.do(f"put x {number}")
        run_of.session.run_until(run_of.session.world.now + 20_000)
    assert any(each.startswith("commit-index-monotone: ") for each in run_of.watcher.violations)


@pytest.mark.slow
def test_another_value_behind_a_choice_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    """A new leader that ignores the promises of phase 1 proposes its own value in a slot where another is chosen."""

    def deaf(state: State, leading: LeaderState, preparation: Preparation) -> None:
        for slot in sorted(preparation.adopted):
            if slot == leading.next_slot:
                proposer.assign(leading, invented(slot))

    monkeypatch.setattr(leader, "finish_predecessors", deaf)
    assert "phase 1 should have told it what was chosen" in found("chosen-is-kept")


def test_what_an_acceptor_has_lost_from_its_disk_is_caught() -> None:
    run_of = watched()
    run_of.session.run_until(500_000)
    run_of.session.do("disk n2 lie")
    for number in range(9):
        run_of.session.do(f"put x {number}")
        run_of.session.run_until(run_of.session.world.now + 20_000)
    run_of.session.do("power-loss n2")
    run_of.session.do("restart n2")
    (sentence,) = (each for each in run_of.watcher.violations if each.startswith("chosen-is-kept"))
    assert "n2 had put x" in sentence
    assert "restarted without it; cause: its disk has lost what it had synced" in sentence


def test_a_removed_acceptor_may_be_wiped() -> None:
    """A removed acceptor is often wiped before it is added again."""
    run_of = watched()
    run_of.session.run_until(500_000)
    run_of.session.do("transfer n1")
    run_of.session.run_until(SECOND)
    run_of.session.do("members n1 n2 n3 n4")
    run_of.session.run_until(2 * SECOND)
    for command in ("kill n5", "disk n5 wipe", "restart n5"):
        run_of.session.do(command)
    run_of.session.run_until(3 * SECOND)
    assert not run_of.watcher.violations


def test_a_promise_counted_twice_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(leader, "is_prepared", lambda state, preparation: len(preparation.promised) > 1)
    run_of = watched(PaxosSettings(pre_prepare=False))
    run_of.session.do("partition n1 n2 | n3 n4 | n5")
    run_of.session.run_until(900_000)
    (sentence,) = (each for each in run_of.watcher.violations if each.startswith("led-by-a-quorum"))
    assert "has promised; a quorum is 3 of 5" in sentence


@pytest.mark.slow
def test_an_acceptance_below_a_promise_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    def polite(state: State, source: str, ballot: Ballot) -> bool:
        return True

    monkeypatch.setattr(acceptor, "_follow", polite)
    assert "having promised" in found("promises-kept")


def test_a_ballot_that_is_made_in_two_lives_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    boot = recovery.boot

    def forgetful(state: State, saved: Saved) -> None:
        boot(state, Saved(tuple(each for each in saved.cells if each.name != "acceptor"), saved.journals))
        state.highest_round = 0

    monkeypatch.setattr(machine, "boot", forgetful)
    run_of = watched(PaxosSettings(pre_prepare=False))
    run_of.session.run_until(500_000)
    leader = run_of.session.leader("paxos")
    run_of.session.do(f"isolate {leader}")
    run_of.session.do(f"restart {leader}")
    run_of.session.run_until(1_000_000)
    assert any("itself before it restarted" in each for each in run_of.watcher.violations)


def test_a_read_by_a_lease_that_has_ended_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(requests, "has_lease", lambda state, leading, now: True)
    run_of = watched(PaxosSettings(reads="lease", check_quorum=False))
    run_of.session.run_until(500_000)
    run_of.session.do("put x 1")
    run_of.session.run_until(600_000)
    old = run_of.session.leader("paxos")
    others = " ".join(name for name in ("n1", "n2", "n3", "n4", "n5") if name != old)
    run_of.session.do(f"partition {old} c1 | {others}")
    for _ in range(40):
        run_of.session.do("get x on c1")
        run_of.session.run_until(run_of.session.world.now + 20_000)
    (sentence,) = (each for each in run_of.watcher.violations if each.startswith("leases-exclusive"))
    assert f"{old} serves a read of x by its lease of ballot 1.{old}" in sentence


# ---------------------------------------------------------------- watched live


@dataclass
class Watched:
    """A session watched live, as the screen does."""

    session: Session
    watcher: PaxosWatcher


def watched(settings: PaxosSettings | None = None) -> Watched:
    service = msgspec.structs.replace(service_of("paxos"), settings=settings or PaxosSettings())
    session = Session(Spec(services=(service,)), 1)
    watcher = PaxosWatcher(session.world, "paxos")
    session.world.add_observer(watcher.observe)
    return Watched(session, watcher)


def test_the_screen_reports_a_violation_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(leader, "is_chosen", lambda state, slot, accepts: True)
    run_of = watched()
    run_of.session.run_until(500_000)
    run_of.session.do("put x 1")
    run_of.session.run_until(600_000)
    assert run_of.watcher.rules == len(NAMES)
    assert run_of.watcher.violations[0].startswith("chosen-is-durable: ")


def test_it_may_begin_with_a_world_under_way() -> None:
    session = Session(Spec(services=(service_of("paxos"),)), 1)
    session.run_until(500_000)
    session.do("put x 1")
    session.run_until(600_000)
    watcher = PaxosWatcher(session.world, "paxos")
    session.world.add_observer(watcher.observe)
    session.do("put x 2")
    session.run_until(1_000_000)
    assert watcher.violations == ()
    machines = (session.world.machine(name, "paxos") for name in session.world.names)
    assert any(isinstance(each, PaxosMachine) and each.state.commit_index > 1 for each in machines)
