"""Runs as lines and scenarios, their differences, their keyframes, and their smallest failing part."""

from __future__ import annotations

from collections import deque

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from playground.cluster.recording import Intervention, Recording
from playground.cluster.session import Session
from playground.debugger.sharing.sharing import as_line, as_scenario, named, read_line
from playground.debugger.time_travel.comparison import divergence, with_settings
from playground.debugger.time_travel.keyframes import VALUE, Draft, Keyframe, Keyframes, parts_of
from playground.experiments.compare.differences import violated_checks
from playground.experiments.experiment import unjudged
from playground.experiments.significance import median_interval
from playground.io.errors import BadInput
from playground.model.spec import Spec
from playground.runner.run import played
from playground.scripts.files.scenario import load, read_scenario

SECOND = 1_000_000
RUN = Recording(Spec(), 7, (Intervention(SECOND, "kill n1"),), 2 * SECOND)


def test_a_line_survives_being_wrapped() -> None:
    line = as_line(RUN)
    assert read_line(line).recording == named(f"{line[:70]}\n {line[70:]}\n") == RUN


@pytest.mark.slow
@given(st.integers(0, 500), st.text(max_size=3))
def test_a_line_that_is_cut_short_is_refused(length: int, end: str) -> None:
    with pytest.raises(BadInput):
        read_line(as_line(RUN)[:length] + end)


def test_a_line_of_a_newer_playground_is_refused_as_that() -> None:
    with pytest.raises(BadInput, match="version 2"):
        read_line("playground2:abc")


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", ["keeper-acl-by-address", "raft-figure-8", "ring-join", "broker-zombie-producer", "file-on-three-nodes"]
)
def test_a_run_written_as_a_scenario_has_the_same_history(name: str) -> None:
    first = played(load(name))
    text = as_scenario(first.recording_before_settling, "Again", first.scenario.expect.settle)
    assert played(read_scenario(text, name, name)).digest == first.digest


def test_two_runs_part_at_the_first_thing_that_differs() -> None:
    assert divergence(RUN, RUN) is None
    found = divergence(RUN, replace(RUN, interventions=(Intervention(SECOND, "pause n1"),)))
    assert found is not None
    assert found[1:] == ("1.000000 s  n1 is killed", "1.000000 s  n1 is paused", SECOND)


@pytest.mark.slow
def test_the_notes_of_runs_that_part_are_sentences() -> None:
    first = played(load("raft-leader-crash")).recording
    found = divergence(first, with_settings(first, ["raft.pre_vote=false"]))
    assert found.other.endswith("→ n3 starts an election for term 1")


def test_a_workload_without_a_service_is_that_of_the_first() -> None:
    scenario = load("raft-leader-crash")
    assert with_settings(scenario, ["workload.rate=5"]).spec.workload == replace(scenario.spec.workload, rate=5)


@pytest.mark.slow
def test_a_setting_mends_what_a_scenario_shows() -> None:
    broken = load("raft-lease-on-the-wall-clock")
    assert "linearizable" in violated_checks(unjudged(broken)[1])
    assert "linearizable" not in violated_checks(unjudged(with_settings(broken, ["raft.lease_clock=monotonic"]))[1])


@pytest.mark.parametrize(
    "setting", ["raft.prevote=false", "raft.pre_vote", "nodes.x.y=1", "raft.reads=3", "workload=1"]
)
def test_a_wrong_setting_is_bad_input(setting: str) -> None:
    with pytest.raises(BadInput, match="--set"):
        with_settings(RUN, [setting])


@pytest.mark.parametrize(("count", "ranks"), [(5, None), (6, (1, 6)), (20, (6, 15)), (100, (40, 61))])
def test_the_interval_of_a_median_has_the_ranks_of_the_sign_test(count: int, ranks: tuple[int, int] | None) -> None:
    assert median_interval(range(1, count + 1)) == ranks


@pytest.mark.slow
def test_keyframes_over_their_budget_are_thinned_out_evenly() -> None:
    session = Session(Spec(), 1)
    session.run_until(SECOND)
    first = Keyframe(session)
    session.run_until(2 * SECOND)
    keyframes = Keyframes(budget=first.size_before(Keyframe(session)) * 9)
    for second in range(2, 42):
        session.run_until(second * SECOND)
        keyframes.add(Keyframe(session))
    times = [0, *(each.at // SECOND for each in keyframes.kept)]
    assert len(keyframes.kept) <= 9
    assert max(map(int.__sub__, times[1:], times, strict=False)) <= 10
    assert keyframes.before(40 * SECOND, RUN.interventions) is None


@pytest.mark.slow
@pytest.mark.parametrize(("is_compacted", "kept"), [(False, 6), (True, 3)])
def test_records_that_only_a_keyframe_keeps_alive_count_against_the_budget(is_compacted: bool, kept: int) -> None:
    session, log = Session(Spec(), 1), list[str]()
    keyframes = Keyframes(budget=25_000 * VALUE)
    for number in range(6):
        log[0 if is_compacted else len(log) :] = [f"{number} {each}" for each in range(10_000)]
        keyframes.add(Keyframe(session, log))
    assert len(keyframes.kept) == kept


@pytest.mark.slow
def test_keyframes_share_what_has_not_changed_and_each_keeps_its_own_content() -> None:
    session, contents = Session(Spec(), 1), {}
    log, table = deque(map(str, range(20_000)), 20_000), dict.fromkeys(range(20_000), 1)
    first = Keyframe(session, (log, table), contents=contents)
    log.append("new")
    table[10_000] = True
    second = Keyframe(session, (log, table), contents=contents)
    assert first.size_before(second) < first.size / 4
    (old_log, old_table), (new_log, new_table) = first.restore()[1], second.restore()[1]
    assert (old_log[0], old_log[-1], new_log, new_log.maxlen) == ("0", "19999", log, 20_000)
    assert (repr(old_table[10_000]), repr(new_table[10_000])) == ("1", "True")


def test_a_keyframe_shares_nothing_that_can_change_and_keeps_one_list_one() -> None:
    log, nested = list(range(20)), [(number, []) for number in range(20)]
    keyframe = Keyframe(Session(Spec(), 1), (log, log, nested))
    for _ in range(2):
        log.clear()
        nested[0][1].append("later")
        log, same, nested = keyframe.restore()[1]
        assert (log, same is log, nested[0]) == (list(range(20)), True, (0, []))


def test_a_keyframe_that_is_written_in_parts_keeps_what_they_share():
    session, draft, table = Session(Spec(), 1), Draft(), {key: {"writes": [key]} for key in range(200)}
    session.run_until(500_000)
    for part in parts_of(session.world, [table]):
        draft.write(part)
    onlookers = table, table[7], session.world.machine("n1", "raft")
    restored, (copied, row, machine) = Keyframe(session, onlookers, draft=draft).restore()
    assert copied == table
    assert row is copied[7] is not table[7]
    assert machine is restored.world.machine("n1", "raft")
