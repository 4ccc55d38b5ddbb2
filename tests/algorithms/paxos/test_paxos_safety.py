"""The laws hold whatever messages, timers, disks and crashes do. Planted bugs prove the checks:
with a rule removed, some schedule breaks a law.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from random import Random
from typing import Any

import pytest
from helpers.few_examples import few_examples
from helpers.paxos.schedule import NAMES, World, world
from helpers.schedules import Broken
from helpers.tiers import cases
from hypothesis import given
from hypothesis import strategies as st

from algorithms.ballots import NO_BALLOT, Ballot
from algorithms.machine import Cell, Saved, Send
from algorithms.paxos import acceptor, leader, learner, machine, recovery
from algorithms.paxos.log import Configurations
from algorithms.paxos.machine import PaxosMachine
from algorithms.paxos.messages import AcceptorState, Configuration, Prepare, Promise, Proposal
from algorithms.paxos.proposer import assign
from algorithms.paxos.state import LeaderState, Preparation, State
from algorithms.replicated import requests

PLAIN: dict[str, Any] = {"pre_prepare": False, "leader_stickiness": False, "check_quorum": False, "alpha": 6}
"""Without anything that prevents ballots: the more there are, the more bugs they find."""

SMALL: dict[str, Any] = {"snapshot_after": 5, "keep_slots": 1, "snapshot_chunk": 100, "max_batch": 2, "alpha": 3}

SCHEDULES = st.binary(min_size=200, max_size=1_200)


@pytest.mark.slow
@few_examples
@given(SCHEDULES)
def test_safe_with_nothing_that_keeps_the_peace(schedule: bytes) -> None:
    world(NAMES[:3], **PLAIN).run(schedule)


@pytest.mark.slow
@few_examples
@given(SCHEDULES)
def test_safe_with_everything_on_and_much_compaction(schedule: bytes) -> None:
    world(**SMALL).run(schedule)


@pytest.mark.parametrize("seed", cases(quick=range(3), slow=range(3, 6), long=range(6, 30)))
def test_safe_in_long_schedules(seed: int) -> None:
    world(NAMES[: 3 + seed % 3], **{**PLAIN, **(SMALL if seed % 2 else {})}).run(schedule_of(seed))


@pytest.mark.parametrize("seed", cases(quick=[0], long=range(1, 8)))
@pytest.mark.parametrize(("phase_1", "phase_2"), [(4, 2), (5, 1), (2, 4)])
def test_safe_with_any_two_quorums_that_meet(phase_1: int, phase_2: int, seed: int) -> None:
    world(**PLAIN, phase_1_quorum=phase_1, phase_2_quorum=phase_2).run(schedule_of(seed))


def test_two_values_are_chosen_where_two_quorums_need_not_meet() -> None:
    broken = {"phase_1_quorum": 3, "phase_2_quorum": 2, "allow_broken_quorums": True}
    assert breaks(lambda: world(NAMES, **PLAIN, **broken), first=1) == "Agreement"


@cache
def schedule_of(seed: int, length: int = 6_000) -> bytes:
    rng = Random(f"{seed}:schedule")
    return bytes(int(rng.random() * 256) for _ in range(length))


# ---------------------------------------------------------------- planted bugs


def breaks(make: Callable[[], World], tries: int = 60, length: int = 20_000, first: int = 0) -> str:
    """The law that some schedule breaks; empty if none of them does.

    A test names as `first` the seed that found its bug last time. That only saves time: later ones are tried too.
    """
    for seed in range(first, first + tries):
        try:
            make().run(schedule_of(seed, length))
        except Broken as broken:
            return str(broken).partition(":")[0]
    return ""


def three() -> World:
    return world(NAMES[:3], **PLAIN)


def small() -> World:
    return world(NAMES[:4], **{**PLAIN, **SMALL})


def test_a_promise_that_is_forgotten_in_a_crash_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    boot = recovery.boot

    def forgetful(state: State, saved: Saved) -> None:
        boot(state, Saved(tuple(each for each in saved.cells if each.name != "acceptor"), saved.journals))

    monkeypatch.setattr(machine, "boot", forgetful)
    assert breaks(three) == "Promises never go back"


def test_a_quorum_that_is_one_short_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    def short(state: State, slot: int, accepts: dict[str, None]) -> bool:
        return len(accepts) >= state.quorums_for(slot).phase_2 - 1

    monkeypatch.setattr(leader, "is_chosen", short)
    assert breaks(three) == "Agreement"


def test_a_leader_that_adopts_nothing_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Preparation, "adopt", lambda self, proposal: False)
    assert breaks(three) == "Agreement"


@pytest.mark.slow
def test_adopting_what_is_heard_last_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    def last(self: Preparation, proposal: Proposal) -> None:
        self.adopted[proposal.slot] = proposal

    monkeypatch.setattr(Preparation, "adopt", last)
    assert breaks(three, first=9) == "Agreement"


def test_a_hole_that_is_closed_by_moving_up_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    def close_ranks(state: State, leading: LeaderState, preparation: Preparation) -> None:
        for slot in sorted(preparation.adopted):
            if slot > state.commit_index:
                leading.settled = assign(leading, preparation.adopted[slot].value)

    monkeypatch.setattr(leader, "finish_predecessors", close_ranks)
    assert breaks(three, first=2) == "Agreement"


@pytest.mark.slow
def test_accepting_below_the_promise_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    follow = acceptor._follow

    def obliging(state: State, source: str, ballot: Ballot) -> bool:
        return True if ballot < state.promised else follow(state, source, ballot)

    monkeypatch.setattr(acceptor, "_follow", obliging)
    assert breaks(three, first=2) == "Agreement"


def test_promising_any_ballot_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    def obliging(state: State, source: str, message: Prepare) -> None:
        if message.ballot < state.promised:
            state.acceptor.promised = message.ballot
        acceptor.prepare(state, source, message)

    monkeypatch.setitem(PaxosMachine.on_message, Prepare, obliging)
    assert breaks(three) == "Promises never go back"


def test_an_acceptance_that_does_not_wait_for_the_disk_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(acceptor, "Send", lambda target, message, at_once=True: Send(target, message, True))
    assert breaks(three) == "Durability"


def test_believing_what_was_accepted_in_another_ballot_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    def credulous(state: State, ballot: Ballot, commit_index: int) -> None:
        slot = state.commit_index
        while slot < commit_index and slot + 1 in state.acceptor.accepted:
            slot += 1
        learner.advance(state, slot)

    monkeypatch.setattr(acceptor, "learn_accepted", credulous)
    assert breaks(three, first=1) == "Agreement"


@pytest.mark.slow
def test_a_log_that_is_read_backwards_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    boot = recovery.boot

    def backwards(state: State, saved: Saved) -> None:
        boot(state, saved)
        journal = saved.journal("log")
        for each in reversed(journal.records if journal else ()):
            if isinstance(each, Proposal) and each.slot > state.commit_index:
                state.acceptor.accepted[each.slot] = each

    monkeypatch.setattr(machine, "boot", backwards)
    assert breaks(three, first=8) == "Agreement"


def test_a_promise_that_leaves_something_out_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    take = leader.take_promise

    def first_part_only(state: State, source: str, message: Promise) -> bool:
        cut = Promise(message.ballot, message.first_slot, message.accepted[:1], 0, message.commit_index)
        return take(state, source, cut)

    monkeypatch.setattr(leader, "take_promise", first_part_only)
    assert breaks(three) == "Agreement"


@pytest.mark.slow
def test_a_configuration_that_counts_at_once_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    add = Configurations.add

    def at_once(self: Configurations, slot: int, configuration: Configuration) -> None:
        add(self, max(1, slot - 6 + 1), configuration)

    monkeypatch.setattr(Configurations, "add", at_once)
    assert breaks(lambda: world(NAMES[:3], **PLAIN), first=4) == "Agreement"


@pytest.mark.slow
def test_a_leader_that_runs_ahead_of_alpha_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    init = State.__init__

    def far_sighted(self: State, *arguments: Any) -> None:
        init(self, *arguments)
        self.settings = self.settings.__class__(**{**PLAIN, "alpha": 60})

    monkeypatch.setattr(State, "__init__", far_sighted)
    assert breaks(three, first=2) == "Agreement"


def test_a_learner_that_forgets_where_the_snapshot_ends_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    boot = recovery.boot

    def without(state: State, saved: Saved) -> None:
        boot(state, Saved(tuple(each for each in saved.cells if each.name != "snapshot"), saved.journals))

    monkeypatch.setattr(machine, "boot", without)
    assert breaks(small, first=1) == "Agreement"


@pytest.mark.slow
def test_reading_without_asking_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(requests, "wait_for_round", lambda state, leading, read: requests.answer_read(state, read))
    assert breaks(three, first=21) == "Linearizability"


def test_reading_before_all_is_chosen_that_was_found_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    finish = leader.finish_predecessors

    def hasty(state: State, leading: LeaderState, preparation: Preparation) -> None:
        finish(state, leading, preparation)
        leading.settled = 0

    monkeypatch.setattr(leader, "finish_predecessors", hasty)
    assert breaks(three) == "Linearizability"


@pytest.mark.parametrize("seed", cases(slow=range(2), long=range(2, 10)))
def test_an_acceptor_state_without_its_commit_index_is_only_slower(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    boot = recovery.boot

    def humble(state: State, saved: Saved) -> None:
        found = saved.cell("acceptor")
        promised = found.promised if isinstance(found, AcceptorState) else NO_BALLOT
        others = tuple(each for each in saved.cells if each.name != "acceptor")
        boot(state, Saved((*others, Cell("acceptor", AcceptorState(promised))), saved.journals))

    monkeypatch.setattr(machine, "boot", humble)
    assert not breaks(three, tries=1, first=seed)
