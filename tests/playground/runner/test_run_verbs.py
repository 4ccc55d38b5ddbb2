"""A run is made of a scenario, a recording or a spec, and a machine that raises ends each in the same way."""

import pickle

import pytest

from algorithms.raft.machine import RaftMachine
from playground.cluster.failure import Crash
from playground.io.errors import BadInput, RunFailed
from playground.io.folders import state_folder
from playground.io.processes import spread
from playground.runner.run import Run, played
from playground.scripts.files.scenario import load, read_scenario

SCENARIO = load("raft-leader-crash")


def test_a_recording_plays_to_the_digest_of_its_run_at_once_or_in_parts():
    first = played(SCENARIO)
    recording, parts = first.recording, Run.of(first.recording)
    for each in recording.interventions:
        parts.play_to(each.at)
    assert parts.session.interventions == first.session.interventions
    assert parts.play().digest == played(recording).digest == first.digest


def test_a_recording_goes_on_where_its_caller_has_stopped():
    first = played(read_scenario('title = "t"\nsteps = "at 1s kill n1"', "t", "t.toml"))
    running = Run.of(first.recording)
    assert next(running.go_on()) < first.recording.interventions[0].at
    assert running.play().digest == first.digest


def test_a_spec_takes_commands_and_has_the_time_to_settle_that_it_was_given():
    held = []
    for settle in (10_000, None):
        running = Run.of(SCENARIO.spec, 7, settle=settle)
        running.session.do("kill n1 n2")
        running.play_to(5_000)
        running.finish()
        held += [each.held for each in running.result().checks if each.name == "liveness"]
    assert (running.seed, held) == (7, [False, True])


@pytest.mark.parametrize("at", [0, 100_000], ids=["at the boot", "later"])
def test_a_crash_has_a_recording_that_crashes_alike_and_is_saved_only_on_demand(at, monkeypatch, tmp_path):
    handle = RaftMachine.handle
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    monkeypatch.setattr(
        RaftMachine, "handle", lambda self, event, now: 1 / 0 if now >= at else handle(self, event, now)
    )
    with pytest.raises(Crash) as first:
        played(SCENARIO)
    with pytest.raises(Crash) as second:
        played(first.value.recording)
    assert first.value.as_check() == second.value.as_check()
    assert first.value.as_check().rule.startswith("ZeroDivisionError in <lambda>")
    assert not (state_folder() / "saved").exists()
    copy = pickle.loads(pickle.dumps(first.value))
    (saved,) = (state_folder() / "saved").iterdir()
    assert (str(copy), saved.name in copy.again) == (str(first.value), True)


def test_bad_input_is_no_crash():
    with pytest.raises(BadInput), Run.guarded(SCENARIO.spec) as running:
        running.session.do("kill n99")


def fail(sentence):
    raise RunFailed(sentence, "again")


def test_a_run_that_fails_in_a_worker_is_not_taken_for_a_dead_worker():
    with pytest.raises(RunFailed, match="first"):
        list(spread(fail, ["first", "second"], 2))
