"""Raft's invariants report nothing for correct servers under any faults, and catch every planted bug."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from random import Random

import msgspec
import pytest

from algorithms import kv
from algorithms.machine import Append, Effect, Event, Received, TimerFired
from algorithms.raft import election
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import AppendEntries, Configuration, Entry, RequestVote
from algorithms.raft.settings import RaftSettings
from algorithms.replicated import requests
from algorithms.replicated.client import LogClient
from algorithms.replicated.client_settings import LogClientSettings
from algorithms.replicated.messages import ChangeConfiguration, NoOp
from nodes.faults import (
    Calm,
    Fault,
    Heal,
    Kill,
    Lose,
    LyingDisk,
    Partition,
    Pause,
    PowerLoss,
    Restart,
    Resume,
    WipeDisk,
)
from nodes.world import World
from playground.checks.histories.history import HistoryRecorder
from playground.checks.verdict import CheckResult, Finding, linearizability_result
from playground.systems.raft.checks.results import Rule, Violation, invariant_results, rule_name
from playground.systems.raft.checks.safety import RaftInvariants

SECOND = 1_000_000
NAMES = ("n1", "n2", "n3", "n4", "n5")
Server = Callable[[str, Configuration, RaftSettings], RaftMachine]


def cluster(seed: int, server: Server = RaftMachine, names: tuple[str, ...] = NAMES, **settings: object) -> World:
    """Raft servers of this kind, and a client; started."""
    world = World(seed)
    for name in names:
        world.add_node(name, {"raft": partial(server, name, Configuration(names), RaftSettings(**settings))})
    world.add_node("c1", {"raft": partial(LogClient, "c1", names, LogClientSettings())})
    world.start()
    return world


def watch(world: World) -> RaftInvariants:
    invariants = RaftInvariants(world)
    world.add_observer(invariants.observe)
    return invariants


def run(world: World, seconds: float, *, asking: bool = True) -> None:
    """Run the world, with a put ten times per second."""
    end = world.now + int(seconds * SECOND)
    while world.now < end:
        if asking and world.node("c1").up:
            world.ask("c1", "raft", kv.Put(f"k{world.now % 3}", world.now))
        world.run_until(min(end, world.now + SECOND // 10))


def leader(world: World) -> str:
    leading = [name for name in NAMES if name in world.nodes and role(world, name) == "leader"]
    assert leading, "somebody leads"
    return max(leading, key=lambda name: world.machine(name, "raft").state.current_term)


def role(world: World, name: str) -> str:
    machine = world.machine(name, "raft")
    return machine.state.role if machine else "down"


def rules(invariants: RaftInvariants) -> set[Rule]:
    return {violation.rule for violation in invariants.violations}


# ---------------------------------------------------------------- honest servers


def trouble(rng: Random) -> tuple[Fault, ...]:
    """A random fault, and its end."""
    name = NAMES[int(rng.random() * 5)]
    split = 1 + int(rng.random() * 3)
    order = sorted(NAMES, key=lambda _: rng.random())
    kinds: list[tuple[Fault, ...]] = [
        (Kill(name), Restart(name)),
        (PowerLoss(name), Restart(name)),
        (Pause(name), Resume(name)),
        (Partition((tuple(order[:split]), tuple(order[split:]))), Heal()),
        (*(Lose(name, other, 0.3) for other in NAMES if other != name), Heal()),
        (*(PowerLoss(each) for each in NAMES), Calm()),
    ]
    return kinds[int(rng.random() * len(kinds))]


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(6))
def test_honest_servers_break_no_rule_whatever_befalls_them(seed: int) -> None:
    world = cluster(seed, snapshot_after=8, keep_entries=2)
    invariants, rng = watch(world), Random(f"{seed}:misfortunes")
    recorder = HistoryRecorder("raft", ["c1"])
    world.add_observer(recorder.observe)
    for _ in range(12):
        *bad, good = trouble(rng)
        for fault in bad:
            world.inject(fault)
        run(world, 0.2 + rng.random())
        world.inject(good)
        run(world, rng.random())
    run(world, 3)
    assert [str(each) for each in invariants.violations] == []
    assert all(each.verdict == "pass" for each in invariant_results(invariants.violations))
    assert linearizability_result(recorder.operations).verdict == "pass"
    assert world.machine(leader(world), "raft").state.commit_index > 50


def test_watching_changes_nothing() -> None:
    watched, alone = cluster(3), cluster(3)
    watch(watched)
    for world in (watched, alone):
        run(world, 2)
    assert (watched.turns, watched.messages) == (alone.turns, alone.messages)


def test_it_may_begin_to_watch_a_world_under_way() -> None:
    world = cluster(3, snapshot_after=8)
    run(world, 3)
    invariants = watch(world)
    world.inject(Kill(leader(world)))
    run(world, 3)
    assert invariants.violations == []


# ---------------------------------------------------------------- planted bugs


class Forgetful(RaftMachine):
    """A server that forgets its vote."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        if isinstance(event, Received) and isinstance(event.message, RequestVote):
            self.state.voted_for = None
        return super().handle(event, now)


def test_a_forgotten_vote_breaks_election_safety() -> None:
    broken = set()
    for seed in range(3):
        quick = {
            "election_timeout_shortest": 100_000,
            "election_timeout_longest": 101_000,
            "heartbeat_interval": 30_000,
        }
        world = cluster(seed, Forgetful, pre_vote=False, leader_stickiness=False, **quick)
        invariants = watch(world)
        run(world, 0.3, asking=False)
        broken |= rules(invariants)
        for violation in invariants.violations:
            if violation.rule is Rule.ELECTION_SAFETY:
                assert len(violation.nodes) == 2
                assert violation.at <= world.now
                assert "Raft 5.2, Figure 3" in str(violation)
    assert Rule.ELECTION_SAFETY in broken


class Shortening(RaftMachine):
    """A leader that drops the last entry of its log."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        log = self.state.log
        effects = super().handle(event, now)
        if event == TimerFired("heartbeat") and log.last_index >= 4:
            effects.append(Append("log", log.last_index, ()))
            log.truncate(log.last_index)
        return effects


class Overwriting(RaftMachine):
    """A leader that replaces the last entry of its log."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        state = self.state
        effects = super().handle(event, now)
        if event == TimerFired("heartbeat") and state.log.last_index >= 4:
            index, entry = state.log.last_index, Entry(state.current_term, NoOp())
            state.log.truncate(index)
            state.log.append((entry,))
            effects.append(Append("log", index, (entry,)))
        return effects


@pytest.mark.parametrize("server", [Shortening, Overwriting])
def test_a_leader_that_changes_its_past_breaks_leader_append_only(server: Server) -> None:
    world = cluster(1, server)
    invariants = watch(world)
    run(world, 0.8)
    assert Rule.LEADER_APPEND_ONLY in rules(invariants)


class Garbling(RaftMachine):
    """A follower that writes entries other than those it receives."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        if self.state.name == "n2" and isinstance(event, Received) and isinstance(event.message, AppendEntries):
            entries = tuple(Entry(entry.term, NoOp()) for entry in event.message.entries)
            event = Received(event.source, msgspec.structs.replace(event.message, entries=entries))
        return super().handle(event, now)


def test_another_entry_under_the_same_index_and_term_breaks_log_matching() -> None:
    world = cluster(2, Garbling)
    invariants = watch(world)
    run(world, 1)
    assert {Rule.LOG_MATCHING, Rule.STATE_MACHINE_SAFETY} <= rules(invariants)
    assert all("n2" in each.nodes for each in invariants.violations if each.rule is Rule.LOG_MATCHING)


class Trusting(RaftMachine):
    """A follower that accepts entries without comparing the previous one."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        log = self.state.log
        if isinstance(event, Received) and isinstance(event.message, AppendEntries):
            message = event.message
            known = log.term_at(message.prev_log_index)
            if message.prev_log_index <= log.last_index:
                event = Received(event.source, msgspec.structs.replace(message, prev_log_term=known))
        return super().handle(event, now)


def test_an_entry_behind_another_than_in_the_leaders_log_breaks_log_matching() -> None:
    """A deposed leader has entries that no other server has. A later leader appends its own after them."""
    broken = set()
    for seed in range(3):
        world = cluster(seed, Trusting, check_quorum=False)
        invariants = watch(world)
        run(world, 1)
        old = leader(world)
        world.inject(Partition(((old,), tuple(name for name in NAMES if name != old))))
        run(world, 1.5)
        world.inject(Kill(leader(world)))
        run(world, 1.5)
        world.inject(Heal())
        run(world, 1)
        broken |= rules(invariants)
    assert Rule.LOG_MATCHING in broken


class Gullible(RaftMachine):
    """A server that votes for every candidate, however old its log is."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        if isinstance(event, Received) and isinstance(event.message, RequestVote):
            vote = msgspec.structs.replace(event.message, last_log_index=1 << 40, last_log_term=1 << 40)
            event = Received(event.source, vote)
        return super().handle(event, now)


def test_a_vote_for_an_old_log_breaks_leader_completeness() -> None:
    broken = set()
    for seed in range(5):
        world = cluster(seed, Gullible, pre_vote=False)
        invariants = watch(world)
        run(world, 1, asking=False)
        old = leader(world)
        late, *others = (name for name in NAMES if name != old)
        world.inject(Partition(((late,), (old, *others))))
        run(world, 1)
        world.inject(Kill(old))
        world.inject(Heal())
        run(world, 2)
        broken |= rules(invariants)
    assert Rule.LEADER_COMPLETENESS in broken


class Hasty(RaftMachine):
    """A leader that commits entries that no other server has."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        effects = super().handle(event, now)
        state = self.state
        if state.role == "leader" and state.commit_index < state.log.last_index:
            state.commit_index = state.log.last_index
        return effects


def test_a_commit_without_a_majority_is_not_durable_and_breaks_state_machine_safety() -> None:
    world = cluster(4, Hasty, check_quorum=False)
    invariants = watch(world)
    run(world, 1)
    first = invariants.violations[0]
    assert first.rule is Rule.COMMITTED_IS_DURABLE
    assert len(first.nodes) >= 3
    old = leader(world)
    world.inject(Partition(((old,), tuple(name for name in NAMES if name != old))))
    run(world, 3)
    assert Rule.STATE_MACHINE_SAFETY in rules(invariants)


class Unsynced(RaftMachine):
    """A server that acknowledges entries before they are on disk."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        effects = super().handle(event, now)
        return [msgspec.structs.replace(each, sync=False) if isinstance(each, Append) else each for each in effects]


def test_an_acknowledgement_before_the_disk_has_it_breaks_durability() -> None:
    world = cluster(5, Unsynced)
    invariants = watch(world)
    run(world, 1)
    assert rules(invariants) == {Rule.COMMITTED_IS_DURABLE}


def test_a_lying_disk_is_taken_at_its_word() -> None:
    world = cluster(5)
    invariants = watch(world)
    for name in NAMES[:3]:
        world.inject(LyingDisk(name))
    run(world, 1)
    assert invariants.violations == []


class Backsliding(RaftMachine):
    """A server that sometimes forgets its commit index."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        effects = super().handle(event, now)
        if self.state.name == "n3" and self.state.commit_index == 5:
            self.state.commit_index = 2
        return effects


def test_a_commit_index_that_goes_back_is_reported() -> None:
    world = cluster(6, Backsliding)
    invariants = watch(world)
    run(world, 2)
    assert Rule.COMMIT_INDEX_MONOTONE in rules(invariants)
    assert invariants.violations[0].nodes == ("n3",)


class Inventive(RaftMachine):
    """A server whose store differs from the others."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        if self.state.name == "n4":
            self.state.store.apply(kv.Put("k", "n4's own"))
        return super().handle(event, now)


def test_another_store_behind_the_same_entry_breaks_state_machine_safety() -> None:
    world = cluster(7, Inventive, snapshot_after=5)
    invariants = watch(world)
    run(world, 2)
    assert rules(invariants) == {Rule.STATE_MACHINE_SAFETY}


class Discarding(RaftMachine):
    """A follower that drops the last entry of its log long after it was committed."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        effects = super().handle(event, now)
        log = self.state.log
        if self.state.name == self.state.leader or log.last_index != self.state.commit_index or log.last_index != 9:
            return effects
        log.truncate(9)
        return [*effects, Append("log", 9, ())]


def test_a_committed_entry_that_is_dropped_later_is_reported() -> None:
    """The entry was correctly committed at first, so only continued checking finds the loss."""
    world = cluster(6, Discarding)
    invariants = watch(world)
    run(world, 2)
    first = next(each for each in invariants.violations if each.rule is Rule.COMMITTED_IS_KEPT)
    assert "held the committed entry 9 of term 1, but its log now ends at 8" in first.sentence
    assert "told it to" in first.cause


def test_a_log_that_comes_back_shorter_than_it_was_on_disk_is_reported() -> None:
    world = cluster(6)
    invariants = watch(world)
    world.inject(LyingDisk("n2"))
    run(world, 1)
    world.inject(PowerLoss("n2"))
    world.inject(Restart("n2"))
    run(world, 0.1)
    assert rules(invariants) == {Rule.COMMITTED_IS_KEPT}
    assert invariants.violations[0].nodes == ("n2",)
    assert invariants.violations[0].cause == "its disk has lost what it had synced"


def test_a_removed_server_may_be_wiped() -> None:
    """A removed server is often wiped before it is added again."""
    world = cluster(6)
    invariants = watch(world)
    run(world, 1)
    removed = next(name for name in NAMES if name != leader(world))
    others = tuple(name for name in NAMES if name != removed)
    wiped = (Kill(removed), WipeDisk(removed), Restart(removed))
    for members in (others, NAMES):
        world.ask("c1", "raft", ChangeConfiguration(0, members))
        run(world, 1)
        if members == others:
            for fault in wiped:
                world.inject(fault)
            run(world, 1)
    assert invariants.violations == []
    for fault in wiped:
        world.inject(fault)
    run(world, 0.1)
    assert Rule.COMMITTED_IS_KEPT in rules(invariants), "it counts again"


def test_a_leader_without_a_majority_of_votes_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(election, "has_majority", lambda configuration, votes: list(votes.values()).count(True) > 1)
    world = cluster(3)
    invariants = watch(world)
    world.inject(Partition((("n1", "n2"), ("n3", "n4", "n5"))))
    run(world, 1, asking=False)
    found = [each.sentence for each in invariants.violations if each.rule is Rule.ELECTED_BY_MAJORITY]
    assert "only n1, n2 of n1, n2, n3, n4, n5 voted for it" in found[0]


@pytest.mark.parametrize("endless", [False, True])
def test_a_read_by_a_lease_that_has_ended_is_reported(monkeypatch: pytest.MonkeyPatch, endless: bool) -> None:
    if endless:
        monkeypatch.setattr(requests, "has_lease", lambda state, leading, now: True)
    world = cluster(3, reads="lease", check_quorum=False)
    invariants = watch(world)
    run(world, 1)
    old = leader(world)
    world.inject(Partition(((old, "c1"), tuple(name for name in NAMES if name != old))))
    for _ in range(50):
        world.ask("c1", "raft", kv.Get("k0"))
        world.run_until(world.now + 20_000)
    assert rules(invariants) == ({Rule.LEASES_EXCLUSIVE} if endless else set())
    assert all(each.nodes == (old, leader(world)) for each in invariants.violations)


# ---------------------------------------------------------------- verdicts


def test_a_report_has_one_line_for_each_rule_and_tells_the_first_violation() -> None:
    one = Violation(1_500_000, 77, Rule.LOG_MATCHING, ("n1", "n2"), "They differ.")
    results = invariant_results([one, one])
    assert [each.name for each in results] == [rule_name(rule) for rule in Rule]
    failed = [each for each in results if each.verdict == "fail"]
    assert failed == [
        CheckResult(
            "log-matching",
            "fail",
            "1.500 s, n1, n2: They differ "
            "[Raft 5.3, Figure 3: logs that share an entry's index and term are identical up to it] (2 in total)",
            (Finding("They differ", 1_500_000, ("n1", "n2")),) * 2,
            promise="Raft 5.3, Figure 3: logs that share an entry's index and term are identical up to it",
            total=2,
        )
    ]


def test_a_violation_tells_its_cause() -> None:
    violation = Violation(1_000, 7, Rule.LOG_MATCHING, ("n1", "n2"), "They differ.", "a lying disk")
    assert "They differ; cause: a lying disk [" in str(violation)
