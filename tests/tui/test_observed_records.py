"""The dashboard saves what it has observed, without a replay, and that is the record which a replay would give."""

import json
from contextlib import suppress
from pathlib import Path
from random import Random
from threading import Event

import pytest
from helpers.counted_work import counted_calls
from helpers.play import random_move
from helpers.releases import other_code, playground
from helpers.screen.piloting import answer, opened
from helpers.tiers import cases

from playground.cluster import origin as origin_module
from playground.cluster.recording import read, save
from playground.cluster.session import Session
from playground.config.default_cluster import named_cluster
from playground.config.variation import varied
from playground.debugger.saved_runs.observed import is_observed, observed_origin
from playground.debugger.saved_runs.saving import origin_of
from playground.io.errors import BadInput
from playground.io.folders import state_folder
from playground.live_report import archive
from playground.meters.recorder import live as live_recorder
from playground.runner.expectations import expectations_for_replay
from playground.scripts.files.scenario import load
from tui.dialogs.waiting import Waiting
from tui.input.key_commands import CannotNow
from tui.live import trials
from tui.live.pace import Pace
from tui.live.runs import branch_with_settings, ready_cluster_run, run_at_moment, scenario_run

MS = 1_000
SERVICES = (["raft", "ring", "broker"], ["raft"], ["broker"], ["ring"])
ACCEPTS_ITS_LOSS = """\
set services=["broker"]
set acks=1
isolate partition-leader(orders/0) for 2s
wait 1s
expect lost-writes() > 0
"""


@pytest.fixture(autouse=True)
def _in_a_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))


def cluster(services):
    return varied(named_cluster("dashboard", "test"), [f"services={json.dumps(services)}", "nodes=4"])


def decoded(packed):
    return [json.loads(line) for line in packed.content("the lines").splitlines()]


def without_violations(packed):
    return [event for event in decoded(packed) if event["sort"] != "wrong"]


def assert_same_record(recording, observed):
    assert is_observed(recording, observed)
    ours = observed_origin(recording, observed, None)
    replayed = origin_of(recording)
    assert ours.checkpoints == replayed.checkpoints
    assert ours.history.content("") == replayed.history.content("")
    assert without_violations(ours.events) == without_violations(replayed.events)

    (report,), (whole_report,) = decoded(ours.report), decoded(replayed.report)
    assert report.keys() >= whole_report.keys() - {"by_design"}  # That explains failed final checks.
    for field in ("digest", "turns", "messages", "stats", "services", "fault_spans", "intervals"):
        assert report.get(field) == whole_report.get(field)


def played(scenario):
    """Show a scenario to the end of its steps, and write the dashboard's recording to run.json."""
    run = scenario_run(scenario, scenario.seed, Pace(1.0))
    try:
        while (at := run.story.due()) is not None:
            run.run_to(at)
    finally:
        run.close()
    recording = run.session.recording()
    origin = observed_origin(recording, run.observed, expectations_for_replay(scenario))
    Path("run.json").write_bytes(save(recording, origin))
    return origin


@pytest.mark.parametrize("seed", cases(slow=range(4), long=range(4, 24)))
def test_every_branch_of_a_random_session_has_the_record_of_its_replay(seed, monkeypatch):
    monkeypatch.setattr(archive, "LINES_PER_PIECE", 8)
    chance = Random(seed)
    run = ready_cluster_run(cluster(SERVICES[seed % len(SERVICES)]), seed, Pace(1.0))
    try:
        for move in range(4):
            run.run_to(run.now + chance.randrange(100 * MS, 400 * MS))
            if move == 2:
                run.save_keyframe()
                run.run_to(run.now + 100 * MS)
                run = run_at_moment(run, run.now - 50 * MS)
                run.do("pause n2")
            with suppress(BadInput, CannotNow):
                for command in random_move(chance, run.session):
                    run.do(command)
        run.run_to(run.now + 300 * MS)
        run.update_branch()
        branch_with_settings(run, ["nodes=5"], as_decided=False, service="")
    finally:
        run.close()

    assert len(run.branches.all) == 3
    for branch in run.branches.all:
        assert_same_record(branch.recording(seed), branch.observed)


@pytest.mark.slow
def test_once_old_requests_are_dropped_the_report_has_the_true_totals_and_no_timeline(monkeypatch):
    monkeypatch.setattr(live_recorder, "MAX_REQUESTS", 10)
    run = ready_cluster_run(cluster(["raft"]), 1, Pace(1.0))
    run.do("kill leader")
    run.run_to(run.now + 2_000 * MS)
    run.close()
    recording = run.session.recording()

    (report,) = decoded(observed_origin(recording, run.observed, None).report)
    (whole_report,) = decoded(origin_of(recording).report)
    assert "report" not in report
    assert report["figures"]["raft"]["requests"] > 10
    assert report["figures"] == whole_report["figures"]


@pytest.mark.slow
async def test_saving_and_quitting_simulate_nothing():
    async with opened(spec=cluster(["raft"])) as (app, _):
        for line in ("wait 100ms", "kill n1", "wait 100ms", "go -150ms", "kill n2", "wait 100ms", "go -20ms"):
            answer(app, line)
        saving = app.main.tools.saving
        with counted_calls(Session.__init__, Session.__getstate__, Session.repeat) as calls:
            saving.save()
            saving.on_quitting()

    assert not calls
    files = list((state_folder() / "saved").glob("*.json"))
    assert len(files) == 3  # The moment that was shown, and both branches.
    for file in files:
        recording, origin, _ = read(file.read_bytes(), file.name)
        assert origin.digest == origin_of(recording, whole=False).digest


@pytest.mark.slow
def test_a_run_in_the_middle_of_an_instant_or_at_another_moment_is_not_taken_for_the_recording():
    run = ready_cluster_run(cluster(["raft"]), 1, Pace(1.0))
    run.close()
    earlier = run.session.recording()
    run.session.run_until(run.now + MS)
    assert not is_observed(earlier, run.observed)

    run.session.do("raft: put x 1")
    assert not is_observed(run.session.recording(), run.observed)
    run.session.run_until(run.now)
    assert is_observed(run.session.recording(), run.observed)


@pytest.mark.slow
def test_a_live_violation_is_saved_under_its_check_and_its_events_are_those_that_are_kept(monkeypatch):
    monkeypatch.setattr(archive, "LINES_PER_PIECE", 2)
    monkeypatch.setattr(origin_module, "MOST_KEPT", 3_000)
    origin = played(load("paxos-forgotten-promise"))

    assert origin.verdict == "pass"  # The scenario expects these failures.
    assert {(check.name, check.held) for check in origin.checks} == {("agreement", False), ("promises-kept", False)}
    events = decoded(origin.events)
    assert origin.events.omitted
    assert min(check.at for check in origin.checks) in [event["at"] for event in events if event["sort"] == "wrong"]
    assert [event["at"] for event in events] == sorted(event["at"] for event in events)


@pytest.mark.slow
def test_a_live_violation_that_nothing_accepts_fails_the_run():
    scenario = load("paxos-forgotten-promise")
    run = scenario_run(scenario, scenario.seed, Pace(1.0))
    while (at := run.story.due()) is not None:
        run.run_to(at)
    run.close()
    assert observed_origin(run.session.recording(), run.observed, None).verdict == "fail"


@pytest.mark.slow
def test_a_replay_adds_the_final_checks_and_another_release_still_has_the_saved_run():
    origin = played(load("raft-deposed-leader-read"))
    assert (origin.verdict, origin.checks) == ("pass", ())  # Only a final check sees the stale read.

    same = playground("replay", "run.json", "--json", "today.json")
    saved, _, final = same.out.partition("final checks:")
    assert same.code == 0
    assert "live checks only" in saved
    assert "linearizable (an expected failure)" in final
    assert "linearizable" in [check["name"] for check in json.loads(Path("today.json").read_text())["checks"]]

    with other_code():
        assert playground("replay", "run.json").code == 0  # A check that has not run before is no change.
    with other_code(late_from=0):
        other = playground("replay", "run.json", "--json", "saved.json", "--history", "saved.jsonl")
    assert "This is not the saved run" in other.out
    report = json.loads(Path("saved.json").read_text())
    assert report["digest"] == origin.digest
    assert "final checks have not run" in report["warnings"][0]
    assert len(Path("saved.jsonl").read_text().splitlines()) == len(decoded(origin.history))


@pytest.mark.slow
def test_the_final_checks_of_a_replay_accept_the_loss_that_the_script_expects():
    Path("loss.chaos").write_text(ACCEPTS_ITS_LOSS)
    played(load("loss.chaos"))
    assert "lost-write (an expected failure)" in playground("replay", "run.json").out.partition("final checks:")[2]


def script_passes():
    return playground("run", "session.chaos").code == 0


@pytest.mark.slow
async def test_a_script_whose_requests_have_ended_needs_no_trial():
    async with opened(spec=cluster(["raft"])) as (app, _):
        for line in ("put x 1", "wait 200ms", "kill n1 n2 n3", "get x", "wait 12s"):
            answer(app, line)
        with counted_calls(Session.__init__) as calls:
            app.main.tools.saving.save()
    assert not calls
    assert script_passes()


@pytest.mark.slow
@pytest.mark.parametrize("ending", ["finished", "edited", "cancelled"])
async def test_a_script_is_written_before_its_trial_which_then_corrects_it_unless_it_was_edited(ending, monkeypatch):
    may_start = Event()
    correct = trials._correct
    monkeypatch.setattr(trials, "_correct", lambda *arguments: may_start.wait() and correct(*arguments))
    monkeypatch.setattr(Waiting, "after", 0.0)

    async with opened(spec=cluster(["raft"])) as (app, _):
        for line in ("kill n1 n2 n3", "wait 500ms", "raft: members n4", "wait 10ms"):
            answer(app, line)
        saving = app.main.tools.saving
        saving.save()
        saving._writes.scripts[0].finish()
        script = Path("session.chaos")
        assert "members n4" in script.read_text()
        assert "refused" not in script.read_text()

        if ending == "edited":
            script.write_text("# My own.\n")
        if ending == "cancelled":
            saving.max_trial_wait = 0.0
        else:
            may_start.set()
        printed = saving.on_quitting()
        may_start.set()

    assert ("no trial run" in printed) == (ending == "cancelled")
    if ending == "finished":
        assert script_passes()
    if ending == "edited":
        assert script.read_text() == "# My own.\n"
