"""Going back and forth in time gives what straight play gives, in every system, in scenarios and across branches."""

from __future__ import annotations

import json
import zlib
from base64 import b64decode
from contextlib import closing
from itertools import count
from pathlib import Path
from random import Random

import pytest
from helpers.screen.piloting import main_screen
from helpers.tiers import cases

from playground.cluster.digest import Digest
from playground.debugger.time_travel.landmarks import landmark
from playground.model.spec import Spec
from playground.runner.run import played
from playground.scripts.files.scenario import load
from tui.app import PlaygroundApp
from tui.config import Config
from tui.live import keyframe_saver, live, stride, world_runner
from tui.live.live import LiveRun
from tui.live.pace import Pace
from tui.live.runs import new_cluster_run, run_at_moment, scenario_run

SECOND = 1_000_000


@pytest.fixture(autouse=True)
def keyframes_by_turns(monkeypatch: pytest.MonkeyPatch) -> None:
    """So that nothing here depends on how fast the computer is."""
    monkeypatch.setattr(keyframe_saver, "TIME_PER_KEYFRAME", 0)
    monkeypatch.setattr(keyframe_saver, "FEWEST_TURNS", 150)
    monkeypatch.setattr(live.LiveRun, "max_blocking_time", 600.0)
    monkeypatch.setattr(stride, "LONGEST_STRIDE", 150_000)
    monkeypatch.setattr(stride, "LONG_STRIDE_SECONDS", 600.0)


def state(run: LiveRun) -> object:
    """What a person can see now, and the digest of the next 200 ms."""
    world, digest = run.session.world, Digest()
    views = [world.view(node, service.name) for node in world.names for service in run.session.spec.services]
    seen = world.turns, views, world.in_flight(), list(run.log.lines), dict(run.log.changes.previous), run.verdict
    world.add_observer(digest.observe)
    run.run_to(run.now + 200_000)
    world.remove_observer(digest.observe)
    return seen, digest.hexdigest()


@pytest.mark.parametrize(
    "name",
    cases(
        slow=["raft-random-chaos", "primary-backup-split-brain", "file-on-three-nodes"],
        long=[
            "one-cut-five-reactions",
            "raft-no-leader-stays",
            "synod-random-chaos",
            "keeper-recipes-at-work",
            "broker-transaction",
        ],
    ),
)
def test_any_order_of_moments_shows_what_straight_play_shows(name: str) -> None:
    rng = Random(name)
    instants = [at + rng.randrange(SECOND // 4) for at in range(0, 3 * SECOND, 600_000)]
    run, straight = scenario_run(load(name), 1, Pace(1.0)), {}
    try:
        for at in instants:
            run.run_to(at)
            straight[at] = state(run)
        run.close()
        run = scenario_run(load(name), 1, Pace(1.0))
        for at in (instants[2], instants[1], instants[4], *rng.sample(instants, len(instants))):
            run = run_at_moment(run, at)
            assert state(run) == straight[at]
        assert run.branches.keyframes.kept
    finally:
        run.close()


def test_a_command_in_the_past_starts_a_branch_and_the_old_future_is_kept() -> None:
    run = new_cluster_run(Spec(), 1, Pace(1.0))
    run.run_to(2 * SECOND)
    run.do("kill n1")
    run.run_to(4 * SECOND)
    main = state(run)
    run = run_at_moment(run, SECOND)
    run.do("kill n2")
    run.run_to(4 * SECOND)
    other = state(run)
    for name, expected in (("main", main), ("b1", other), ("main", main)):
        run = run_at_moment(run, 4 * SECOND, run.branches.named(name))
        assert state(run) == expected
    run.do("kill n3")
    run.close()
    assert [(depth, each.name) for depth, each in run.branches.tree()] == [(0, "main"), (1, "b1")]


@pytest.mark.slow
async def test_keys_and_console_move_between_moments_and_branches(tmp_path: Path) -> None:
    main = main_screen(new_cluster_run(Spec(), 1, Pace(1.0), paused=True), Config())
    async with PlaygroundApp(main).run_test(size=(120, 36)) as pilot:
        for line in ("go 1s", "kill n1", "go +1s", "mark late", "go before", "kill n2", "rename other", "go late"):
            main.console.enter(line)
        assert (main.run.now, main.run.branches.current.name) == (2 * SECOND, "main")
        await pilot.press("full_stop")
        at = main.run.now
        await pilot.press("full_stop", "comma")
        assert main.run.now == at
        await pilot.press("b", "2")
        assert (main.run.now, main.run.branches.current.name) == (SECOND - 1, "other")
        main.console.enter(f"export {tmp_path / 'both.html'}")
        packed = (tmp_path / "both.html").read_text(encoding="utf-8").partition('data-film="')[2].partition('"')[0]
        assert [each["name"] for each in json.loads(zlib.decompress(b64decode(packed)))["branches"]] == [
            "main",
            "other",
        ]
        path = tmp_path / "other.toml"
        for line in (f"save {path}", f"save {path}", "prune other", "prune main", "go late", "go", "share"):
            main.console.enter(line)
        assert played(load(str(path))).recording_before_settling == main.run.session.recording()
        for complaint in (
            "already exists",
            "switch to another one",
            'unknown bookmark "late"',
            "To pause or resume the run",
        ):
            assert complaint in main.console.plain
        assert pilot.app.clipboard.startswith("playground open playground1:")


@pytest.mark.slow
def test_the_previous_fault_is_found_however_many_keyframes_ago_it_was() -> None:
    run = new_cluster_run(Spec(), 1, Pace(1.0))
    for at, line in ((SECOND // 2, "kill n1"), (3 * SECOND, "kill n2")):
        run.run_to(at)
        run.do(line)
        run.save_keyframe()
    run.run_to(9 * SECOND)
    run.update_branch()
    run.close()
    assert len(run.branches.keyframes.kept) > 4
    found = [landmark(run.branches, 1, now, "fault", False, "raft") for now in (9 * SECOND, 4 * SECOND, 3 * SECOND)]
    assert found == [3 * SECOND, 3 * SECOND, SECOND // 2]


@pytest.mark.parametrize("command", ["", "kill n2"])
def test_a_keyframe_is_made_in_steps_and_given_up_if_a_command_comes_between(command, monkeypatch):
    """On this clock, each call of `work` has time for one step."""
    ticks = count().__next__
    for module in (live, keyframe_saver, world_runner):
        monkeypatch.setattr(module, "perf_counter", ticks)
    with closing(new_cluster_run(Spec(), 1, Pace(1.0))) as run:
        run.advance(2.0)
        while not run.keyframe_saver.is_saving:
            run.work(1.5)
        at = run.now
        for _ in range(10):
            run.work(1.5)
        assert (run.keyframe_saver.is_saving, run.now, run.branches.keyframes.kept) == (True, at, [])
        if command:
            run.do(command)
        while run.keyframe_saver.is_saving:
            run.work(1.5)
        assert [each.at for each in run.branches.keyframes.kept] == ([] if command else [at])


async def test_a_line_typed_during_a_jump_acts_at_its_end_and_undoes_nothing() -> None:
    main = main_screen(new_cluster_run(Spec(), 1, Pace(1.0), paused=True), Config())
    async with PlaygroundApp(main).run_test(size=(120, 36)):
        main.console.enter("go 300ms")
        main.console.enter("kill n1")
        main.run.max_blocking_time = 0
        main.console.enter("go +500ms")
        assert main.run.rushing_to == 800_000
        main.console.enter("kill n2")
        done = [(each.at, each.text) for each in main.run.session.interventions]
        assert (done, main.run.branches.names) == ([(300_000, "kill n1"), (800_000, "kill n2")], ["main"])


def test_a_long_jump_from_the_past_first_leaves_the_past_and_then_goes_on() -> None:
    first = new_cluster_run(Spec(), 1, Pace(1.0), paused=True)
    first.run_to(400_000)
    first.do("kill n1")
    run = run_at_moment(first, 100_000)
    run.max_blocking_time = 0
    run.rush_to(60 * SECOND)
    assert run.is_past
    run.do("kill n2")
    assert ([each.text for each in run.session.interventions], run.branches.names) == (["kill n1", "kill n2"], ["main"])
    assert run.now < SECOND
    first.close()
    run.close()


@pytest.mark.slow
def test_a_loss_has_the_same_line_in_the_story_after_going_back() -> None:
    scenario = load("broker-acks-1-loss")
    run = scenario_run(scenario, scenario.seed, Pace(1.0), paused=True)
    run.run_to(3 * SECOND)
    story = list(run.monitor.story)
    lost_at = next(line.at for line in story if " lost: " in line.text)
    for at in (lost_at - 20_000, lost_at + 10_000):
        run = run_at_moment(run, at)
        run.run_to(3 * SECOND)
        assert list(run.monitor.story) == story
    run.close()


def test_a_jump_forwards_never_shows_an_earlier_time(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(keyframe_saver, "FEWEST_TURNS", 10**9)
    first = new_cluster_run(Spec(), 1, Pace(1.0), paused=True)
    first.run_to(400_000)
    first.max_blocking_time = 0
    run = run_at_moment(first, 60 * SECOND)
    assert (run.now, run.rushing_to) == (400_000, 60 * SECOND)
    run.close()


async def test_the_words_about_a_moment_go_when_time_runs_on() -> None:
    main = main_screen(new_cluster_run(Spec(), 1, Pace(1.0), paused=True), Config())
    async with PlaygroundApp(main).run_test(size=(120, 36)) as pilot:
        main.console.enter("go 300ms")
        main.console.enter("go 200ms")
        assert main.controls.status.plain == "Back at 0.20 s. Space replays from here."
        await pilot.press("space")
        assert not main.controls.status.plain


def test_a_request_gets_its_answer_after_a_jump_forwards() -> None:
    first = new_cluster_run(Spec(), 1, Pace(1.0), paused=True)
    first.run_to(400_000)
    asked = first.do("put x 1").text
    run = run_at_moment(first, SECOND)
    run.arrive()
    assert [text for _, text, _ in run.requests.pop_completed()] == [asked]
    run.close()
