"""Following a request or an action on the screen: time stops at each step, and the user may strike in between."""

import re

import pytest
from helpers.screen.hunting import spec_of
from helpers.screen.piloting import answer, let_pass, newcomer, press, shown, texts, without_frames
from helpers.screen.started import showing
from helpers.small_clusters import working
from helpers.tiers import cases
from textual.actions import SkipAction

from playground.model.spec import Spec
from tui.dashboard.layout import TILE


def to_next_step(run):
    """What the frames do after Space."""
    for _ in range(1_000):
        if run.is_time_stopped:
            return
        run.advance(0.05)
        run.work(5.0)
    raise AssertionError("Time has not stopped.")


async def walk(app, pilot, until):
    """Press Space until the newest step has these words. Returns the header at each step."""
    headers = []
    for _ in range(40):
        to_next_step(app.main.run)
        app.main.playback.update_frame_timer()
        await pilot.pause()
        headers.append(shown(app).splitlines()[0])
        if until in app.main.run.following.followed.steps[-1].text:
            return headers
        await press(pilot, "space")
    raise AssertionError(shown(app))


@pytest.mark.slow
async def test_f_follows_a_write_step_by_step_and_g_reads_it_back():
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "f")
        headers = await walk(app, pilot, "gets its response")
        assert [each.rpartition("following a write: ")[2].strip() for each in headers] == [
            f"step {number}" for number in range(1, len(headers) + 1)
        ]
        assert texts(app) == ["raft: put x 5 on app1"]
        assert re.findall(r"esc: (\w+ \w+)", shown(app)) == ["stop following"], "Escape has one meaning."
        assert (app.main.view.viewpoint.zoom, "Now the write is safe" in shown(app)) == (TILE, True)
        await press(pilot, "G")
        await walk(app, pilot, "gets its response")
        assert "x is 5" in shown(app)
        await press(pilot, "escape", "space")
        assert (app.main.run.following, app.main.view.viewpoint.zoom) == (None, "")


@pytest.mark.slow
async def test_escape_stops_following_even_before_the_first_step():
    app = newcomer(spec_of("raft", ()))
    async with app.run_test(size=(120, 36)) as pilot:
        answer(app, "pause app1")
        answer(app, "follow put x 1 on app1")
        assert app.main.run.following.followed is None
        await press(pilot, "escape")
        assert app.main.run.following is None


@pytest.mark.slow
async def test_the_story_goes_on_after_the_leader_is_killed_and_after_a_step_back():
    app = newcomer(spec_of("raft", ()))
    async with app.run_test(size=(120, 36)) as pilot:
        leader = app.main.run.session.leader("raft")
        await press(pilot, "1" if leader != "n1" else "2", "f")
        await walk(app, pilot, "to its disk")
        await press(pilot, "x")
        assert texts(app)[-1] == f"kill {leader}"
        assert f"x: restart {leader}" in shown(app)
        await walk(app, pilot, "gets its response")
        steps = app.main.run.following.followed.steps
        assert any("wins the election" in each.text for each in steps)
        await press(pilot, "less_than_sign")
        assert app.main.run.following.followed.steps == tuple(step for step in steps if step.at < steps[3].at)
        assert steps[3].text == f"Killed {leader}."


@pytest.mark.slow
async def test_the_console_follows_any_request_and_refuses_what_it_cannot_give():
    app = newcomer()
    async with app.run_test(size=(80, 24)) as pilot:
        assert "Nothing changed" in answer(app, "follow resume n1")
        assert "no command" in answer(app, "follow raft: lock /l")
        assert (texts(app), app.main.run.following) == (["resume n1"], None)
        assert "following ring: put y 7" in answer(app, "follow ring: put y 7 --w 3")
        await walk(app, pilot, "W=3 is reached")
        assert "W=3 is reached" in shown(app)


async def test_the_key_that_kills_aims_at_the_leader_once_the_write_has_reached_it():
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        answer(app, "follow keeper: create /x 5")
        await walk(app, pilot, "logs the write")
        first, *_ = app.main.run.following.followed.steps
        assert app.main.view.viewpoint.node == app.main.run.session.leader("keeper") not in first.nodes


# ---------------------------------------------------------------- actions, and the replay of the last fault


def raft():
    return without_frames(newcomer(working(Spec())))


def newest(app):
    return app.main.run.following.followed.steps[-1]


@pytest.mark.slow
async def test_a_followed_kill_stops_at_each_step_and_a_key_goes_back_to_the_cluster_of_the_step_before():
    app = raft()
    async with app.run_test(size=(80, 24)) as pilot:
        answer(app, "follow kill leader")
        await walk(app, pilot, "becomes the leader")
        *_, voting, won = app.main.run.following.followed.steps
        assert app.main.run.session.leader("raft") == won.nodes[0]
        await press(pilot, "comma")
        assert (newest(app), app.main.run.now, app.main.run.session.leader("raft")) == (voting, voting.at, None)
        await walk(app, pilot, "becomes the leader")
        assert (newest(app), len(app.main.run.branches.all)) == (won, 1)


@pytest.mark.slow
async def test_a_typed_walk_gets_the_keys_and_ends_on_the_words_of_the_tile_without_offering_a_next_step():
    app = raft()
    async with app.run_test(size=(80, 24)) as pilot:
        await press(pilot, "colon")
        answer(app, "follow kill leader")
        await press(pilot, "space")
        assert not app.main.run.paused, "The console has not taken the key."
        await press(pilot, "space")
        assert not app.main.run.paused, "Between two steps, the key skips the wait."
        await walk(app, pilot, "The fault persists")
        outcome = app.main.run.monitor.services["raft"].outcome()
        assert newest(app).text.startswith(f"{outcome.wordings[0]}. ")
        cell = "; ".join(fact.wordings[0] for fact in app.main.view.still().costs()[-1].cells["raft"])
        assert cell.startswith("was unavailable ")
        assert f"Impact: {cell}." in " ".join(shown(app).replace("│", " ").split())
        assert "next" not in shown(app).lower().replace("0: next tab", "")
        assert "is still down" in " ".join(shown(app).replace("│", " ").split())


@pytest.mark.slow
async def test_a_replay_says_how_many_steps_it_has():
    app = raft()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "x")
        await let_pass(app, pilot, 1_200_000)
        await press(pilot, "R")
        total = app.main.run.following.count.result()
        headers = await walk(app, pilot, "The fault persists")
        told = [each.rpartition("replay: ")[2].strip() for each in headers]
        assert told == [*(f"step {number} of {total}" for number in range(1, total)), "the end"]


@pytest.mark.slow
async def test_a_followed_change_of_nodes_is_told_for_the_selected_system_under_the_typed_words():
    app = without_frames(newcomer())
    async with app.run_test(size=(120, 36)):
        for service, line in (("broker", "remove node n3"), ("raft", "add node n6")):
            app.main.selection.select_service(service)
            assert answer(app, f"follow {line}").endswith(f"following {line}")
            followed = app.main.run.following.followed
            assert (followed.service, followed.title) == (service, line)


@pytest.mark.slow
async def test_a_followed_action_shows_the_system_whose_role_it_names():
    app = without_frames(newcomer())
    async with app.run_test(size=(120, 36)):
        answer(app, "follow kill leader(paxos)")
        assert app.main.run.following.followed.service == app.main.selection.service == "paxos"


@pytest.mark.slow
@pytest.mark.parametrize("way_out", ["space", "escape"])
async def test_r_replays_the_last_fault_step_by_step_and_returns_to_the_present(way_out):
    app = raft()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "x")
        killed = app.main.run.now
        await let_pass(app, pilot, 2_000_000)
        present, commands, leader = app.main.run.now, texts(app), app.main.run.session.leader("raft")
        assert "R Replay" in shown(app)
        await press(pilot, "R")
        assert (app.main.run.now, newest(app).text.split()[0]) == (killed, "Killed")
        await walk(app, pilot, "becomes the leader")
        assert newest(app).nodes == (leader,)
        assert "esc: back to the present" in shown(app)
        if way_out == "space":
            await walk(app, pilot, "The fault persists")
        await press(pilot, way_out)
        while app.main.run.following is not None and app.main.run.now < present:
            app.main.run.advance(0.05)
            app.main.run.work(5.0)
            app.main.playback.update_frame_timer()
            assert not app.main.run.paused or app.main.run.following is None
        run = app.main.run
        assert (run.now, texts(app), run.following, len(run.branches.all)) == (present, commands, None, 1)


def replayed(app):
    """Press Space to the end of a replay. Returns the steps that were shown, by service and in their order."""
    steps = {}
    for _ in range(400):
        run = app.main.run
        if run.following is None:
            return steps
        if not run.paused:
            run.advance(3.0)
            run.work(60.0)
            app.main.playback.update_frame_timer()
            continue
        steps[run.following.service] = run.following.followed.steps
        assert app.main.selection.service == run.following.service
        try:
            app.main.controls.following.action_pause()
        except SkipAction:
            app.main.playback.action_pause()
    raise AssertionError(steps)


@pytest.mark.parametrize(
    ("keys", "then", "services"),
    cases(
        slow=[(["m"], 500_000, {"broker"})],
        long=[
            (["x"], 6_000_000, {"raft", "broker", "ring"}),
            (["x"], 0, {"raft", "broker", "ring"}),
            (["n"], 2_000_000, {"broker", "ring"}),
            (["p", "s"], 2_000_000, {"raft", "broker", "ring"}),
            (["cut n1 -- n3"], 2_000_000, {"raft", "broker", "ring"}),
            (["ring: remove node n1"], 2_000_000, {"ring"}),
        ],
    ),
)
async def test_r_replays_the_last_action_in_each_system_that_reacted_and_no_older_one(keys, then, services):
    app = without_frames(newcomer(showing()))
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape")
        answer(app, "restart n5")
        await let_pass(app, pilot, 800_000)
        for key in keys:
            if len(key) == 1:
                await press(pilot, key)
            else:
                answer(app, key)
        acted = app.main.run.now
        await let_pass(app, pilot, then)
        commands = texts(app)
        await press(pilot, "R")
        steps = replayed(app)
        assert set(steps) == services
        assert all(step.at >= acted for each in steps.values() for step in each)
        assert app.main.run.now >= acted + then
        assert (texts(app), len(app.main.run.branches.all)) == (commands, 1)


@pytest.mark.slow
async def test_a_replay_that_waits_for_a_dead_majority_ends_at_the_present():
    app = raft()
    async with app.run_test(size=(120, 36)) as pilot:
        answer(app, "kill leader")
        answer(app, "kill any 2 of follower")
        await let_pass(app, pilot, 3_000_000)
        present = app.main.run.now
        await press(pilot, "R")
        await walk(app, pilot, "No leader can be elected")
        await walk(app, pilot, "The fault persists")
        await press(pilot, "space")
        assert (app.main.run.now, app.main.run.following) == (present, None)


@pytest.mark.slow
async def test_a_replay_that_has_stopped_beyond_the_present_goes_on_as_a_walk():
    app = newcomer(spec_of("ring", ()))
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "3", "x")
        await let_pass(app, pilot, 300_000)
        await press(pilot, "R")
        await walk(app, pilot, "stays a member until")
        await press(pilot, "space")
        app.main.playback.update_frame_timer()
        await walk(app, pilot, "replicas must move")
        assert app.main.run.following.present is None


@pytest.mark.slow
async def test_a_command_in_a_replay_starts_a_branch_and_the_walk_goes_on_there():
    app = raft()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "x")
        await let_pass(app, pilot, 1_000_000)
        await press(pilot, "R", "x")
        assert (len(app.main.run.branches.all), app.main.run.following.present) == (2, None)
        assert any("Restarted" in each.text for each in app.main.run.following.followed.steps)
