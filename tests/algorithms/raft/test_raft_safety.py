"""Figure 3: the five properties hold whatever messages, timers, disks and crashes do. Planted bugs prove the checks:
with a rule removed, some schedule breaks a property."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from random import Random
from typing import Any

import pytest
from helpers.few_examples import few_examples
from helpers.raft.schedule import NAMES, World, maker
from helpers.schedules import Broken
from helpers.tiers import cases
from hypothesis import given
from hypothesis import strategies as st

from algorithms.machine import Append, Saved, Send, Words
from algorithms.raft import commitment, election, log, machine, recovery, replication, rules
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import AppendEntries, Configuration, RequestVote
from algorithms.raft.state import State

PLAIN: dict[str, Any] = {"pre_vote": False, "leader_stickiness": False, "check_quorum": False}
"""Without anything that prevents elections: the more there are, the more bugs they find."""

SMALL: dict[str, Any] = {
    "snapshot_after": 5,
    "keep_entries": 1,
    "snapshot_chunk": 100,
    "max_in_flight": 2,
    "max_batch": 2,
}

SCHEDULES = st.binary(min_size=200, max_size=1_200)


@few_examples
@given(SCHEDULES)
def test_safe_with_nothing_that_keeps_the_peace(schedule: bytes) -> None:
    World(maker(NAMES[:3], **PLAIN)).run(schedule)


@few_examples
@given(SCHEDULES)
def test_safe_with_everything_on_and_much_compaction(schedule: bytes) -> None:
    World(maker(**SMALL)).run(schedule)


@pytest.mark.parametrize("seed", cases(quick=range(6), slow=range(6, 12), long=range(12, 40)))
def test_safe_in_long_schedules(seed: int) -> None:
    World(maker(NAMES[: 3 + seed % 3], **PLAIN, **(SMALL if seed % 2 else {}))).run(schedule_of(seed))


def schedule_of(seed: int) -> bytes:
    rng = Random(f"{seed}:schedule")
    return bytes(int(rng.random() * 256) for _ in range(3_000))


# ---------------------------------------------------------------- planted bugs
#
# Figure 8 needs too rare a schedule to be found by chance; the transcript `figure_8_without_the_rule` has it.


def breaks(make: Callable[[str], RaftMachine], tries: int = 100, first: int = 0) -> str:
    """The law that some schedule breaks; empty if none of them does.

    A test names as `first` the seed that found its bug last time. That only saves time: later ones are tried too.
    """
    for seed in range(first, first + tries):
        try:
            World(make).run(schedule_of(seed))
        except Broken as broken:
            return str(broken).partition(":")[0]
    return ""


def test_a_vote_that_is_forgotten_in_a_crash_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    boot = recovery.boot
    monkeypatch.setattr(machine, "boot", lambda state, saved: boot(state, Saved(saved.cells[1:], saved.journals)))
    assert breaks(maker(NAMES[:3], **PLAIN), first=5) == "Election Safety"


def test_a_vote_for_anybody_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(election, "_why_not_its_log", lambda state, message: None)
    assert breaks(maker(NAMES[:3], **PLAIN), first=7) == "Leader Completeness"


def test_two_votes_in_a_term_are_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    def only_its_log(state: State, message: RequestVote) -> Words | None:
        if message.term < state.current_term:
            return rules.STALE_CANDIDATE.words(term=state.current_term)
        return election._why_not_its_log(state, message)

    monkeypatch.setattr(election, "_why_not", only_its_log)
    assert breaks(maker(NAMES[:3], **PLAIN), first=9) == "Election Safety"


def test_truncating_what_does_not_conflict_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    def careless(state: State, source: str, message: AppendEntries) -> None:
        replication.append_entries(state, source, message)
        last, ours = message.prev_log_index + len(message.entries), state.log
        if message.term == state.current_term and ours.base_index <= last < ours.last_index:
            ours.truncate(last + 1)
            state.effects.append(Append("log", last + 1, ()))

    monkeypatch.setitem(RaftMachine.on_message, AppendEntries, careless)
    assert breaks(maker(NAMES[:3], **PLAIN), first=44) == "Leader Completeness"


def test_a_minority_that_commits_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(commitment, "agreed", lambda configuration, values: sorted(values.values())[-2])
    assert breaks(maker(NAMES[:5], **PLAIN), first=1) == "Leader Completeness"


def test_a_joint_configuration_that_counts_as_the_new_one_alone_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    agreed = log.agreed

    def new_alone(configuration: Configuration, values: Mapping[str, int]) -> int:
        return agreed(Configuration(configuration.voters), values)

    monkeypatch.setattr(commitment, "agreed", new_alone)
    monkeypatch.setattr(log, "agreed", new_alone)
    assert breaks(maker(NAMES[:3], **PLAIN), first=35) == "Leader Completeness"


def test_an_acknowledgement_that_does_not_wait_for_the_disk_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(replication, "Send", lambda target, message, at_once=True: Send(target, message, True))
    assert breaks(maker(NAMES[:3], **PLAIN), first=13) == "Leader Completeness"
