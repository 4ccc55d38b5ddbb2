"""The automatic pace shows each reaction for long enough, never keeps the viewer waiting, and changes no history.

Real time is only a number here: each frame is said to have taken a thirtieth of a second.
"""

from __future__ import annotations

from collections import Counter
from contextlib import closing
from itertools import groupby, pairwise, takewhile
from typing import NamedTuple

import pytest
from helpers.screen.hunting import spec_of
from helpers.screen.started import at_work, only_forwards
from helpers.tiers import cases

from playground.cluster.digest import Digest
from playground.cluster.session import Session, play_again
from playground.config.default_cluster import showcase
from playground.health.values import Health, Line
from playground.meters.recorder.live import LiveRecorder
from playground.model.spec import Spec
from playground.narration.live.monitor import Monitor
from playground.scripts.files.scenario import load, read_scenario
from tui import app
from tui.live.pace import AUTOMATIC, CALM, Pace
from tui.live.runs import new_cluster_run, run_at_moment, run_until_ready, scenario_run

FRAME = 1 / 30
THREE = ("ring", "raft", "broker")


class Seen(NamedTuple):
    """What one frame shows."""

    now: int
    words: str
    statuses: dict
    told: int


@pytest.fixture
def dashboard():
    runs = []

    def open_one(watched=THREE, spec=None, seed=1):
        run = only_forwards(at_work(spec or showcase(), seed, paused=False))
        runs.append(run)
        run.watched = watched
        return run

    yield open_one
    for run in runs:
        run.close()


def frames(run, seconds, frame=FRAME):
    found = []
    for _ in range(round(seconds / frame)):
        run.advance(frame)
        while not run.work(1.0):
            pass
        statuses = {name: run.monitor.status(name) for name in run.watched}
        found.append(Seen(run.now, run.pace_words(), statuses, run.monitor.told))
    return found


@pytest.mark.slow
def test_skipping_ahead_to_a_timer_takes_few_strides(dashboard):
    """Each stride has a fixed cost, and short ones would take almost as much CPU time as the simulation."""
    run = dashboard(("ring",), spec_of("ring", ()))
    run.do("kill n3")
    while run.monitor.status("ring").episode != "countdown":
        frames(run, FRAME)
    started_at, due = run.now, run.monitor.status("ring").due
    strides = set()
    while run.now < (started_at + due) // 2:
        frames(run, FRAME)
        strides.add(run.pacing.pacer.stride)
    while run.monitor.status("ring").progress is None:
        frames(run, FRAME)
    frames(run, FRAME)
    assert max(strides) >= 8 * run.pacing.pacer.stride


def until_calm(run, most):
    """The frames up to the first one after which nothing is going on. That must take at most `most` seconds."""
    found = frames(run, 0.5)
    while found[-1].words != "1/4 speed" or any(each.episode for each in found[-1].statuses.values()):
        assert len(found) * FRAME < most, found[-1]
        found += frames(run, FRAME)
    return found


def shown_for(seen, is_shown):
    return sum(map(is_shown, seen)) * FRAME


def longest_wait(seen):
    """The longest time without a new line in which no messages are shown in slow motion and no data moves."""

    def is_waiting(each):
        is_moving = any(status.progress is not None for status in each.statuses.values())
        return not is_moving and each.now - times.get(each.now, 0) > 1_000

    times = {later.now: earlier.now for earlier, later in pairwise(seen) if later.now > earlier.now}
    stretches = groupby(seen, key=lambda each: (each.told, is_waiting(each)))
    return max(len(list(stretch)) for (_, waits), stretch in stretches if waits) * FRAME


def texts(run):
    return " ".join(line.text for line in run.monitor.story)


@pytest.mark.slow
def test_the_dashboard_opens_on_a_working_cluster_at_a_calm_speed(dashboard):
    run = dashboard()
    assert run.now < 600_000
    assert 'The group "billing" is stable' in texts(run)
    began, seen = run.now, frames(run, 4)
    assert {each.words for each in seen} == {"1/4 speed"}
    assert {status.health for each in seen for status in each.statuses.values()} == {Health.OK}
    assert run.now - began == pytest.approx(4 * CALM * 1e6, rel=0.01)


def moves_keys(frame):
    return bool(frame.statuses["ring"].progress)


@pytest.mark.parametrize(
    ("seed", "victims"),
    cases(slow=[(1, "leader(raft)")], long=[(2, "n1 leader(raft)"), (3, "leader(raft) n5"), (4, "n2"), (5, "n4")]),
)
def test_after_each_kill_the_election_can_be_followed_and_keys_move_within_eight_seconds(dashboard, seed, victims):
    run = dashboard(seed=seed)
    for victim in victims.split():
        old = run.session.leader("raft")
        run.do(f"kill {victim}")
        seen = frames(run, 8)
        assert any(map(moves_keys, seen))
        if not run.session.world.node(old).up:
            assert run.session.leader("raft") not in (None, old)
            assert shown_for(seen, lambda each: each.statuses["raft"].headline == "no leader") >= 0.8
            assert shown_for(seen, lambda each: each.statuses["raft"].headline.startswith("election")) >= 2
            assert "slowed down for Raft's election" in {each.words for each in seen}
        seen += until_calm(run, 15)
        assert shown_for(seen, moves_keys) >= 3


@pytest.mark.parametrize(
    ("before", "command", "most"),
    cases(
        slow=[("", "kill c2", 12)],
        long=[
            ("", "kill leader(raft)", 15),
            ("", "kill leader(raft) n2", 8),
            ("", "partition leader(raft) follower(raft) | rest", 20),
            ("partition leader(raft) follower(raft) | rest", "heal", 20),
            ("kill leader(raft)", "calm", 15),
            ("", "ring: add node n6", 20),
            ("", "consume orders --group billing on c3", 10),
        ],
    ),
)
def test_no_reaction_keeps_the_viewer_waiting(dashboard, before, command, most):
    run = dashboard()
    if before:
        run.do(before)
        run.run_to(run.now + 1_600_000)
    run.do(command)
    seen = until_calm(run, most)
    assert longest_wait(seen) <= 2
    assert shown_for(seen, lambda each: each.words == "pausing briefly") >= 0.7


@pytest.mark.slow
def test_keys_are_seen_to_move(dashboard):
    run = dashboard()
    run.do("ring: add node n6")
    seen = until_calm(run, 12)
    assert shown_for(list(takewhile(lambda each: not moves_keys(each), seen)), bool) <= 2
    assert 3 <= shown_for(seen, moves_keys) <= 8


@pytest.mark.slow
def test_a_group_is_seen_to_rebalance(dashboard):
    run = dashboard()
    run.do("consume orders --group billing on c3")
    assert shown_for(until_calm(run, 10), lambda each: each.words == "slowed down for the broker's rebalance") >= 2


def test_each_beat_of_a_join_lasts_long_enough_to_be_read():
    """The first two take a few milliseconds of virtual time."""
    beats = Counter()
    with closing(scenario_run(load("ring-node-joins"), 1, AUTOMATIC, paused=False)) as run:
        while not beats["keys travel"]:
            frames(run, FRAME)
            state = run.session.state("ring")
            if state.ring.coming:
                is_known = all(each.ring == state.ring for each in state.states.values())
                beats["keys travel" if state.copies[0] else "arcs" if is_known else "tokens"] += FRAME
    assert 1 <= beats["tokens"] <= 3
    assert 1 <= beats["arcs"] <= 3


@pytest.mark.slow
def test_time_slows_down_only_for_what_is_on_the_screen(dashboard):
    run = dashboard(watched=("ring",))
    run.do("kill leader(raft)")
    assert not any("Raft" in each.words or "broker" in each.words for each in frames(run, 5))
    assert "is declared dead" in texts(run)


@pytest.mark.slow
@pytest.mark.parametrize(("watched", "is_drawn"), [(THREE, False), (("broker",), True)])
def test_time_slows_for_the_election_of_a_controller_only_where_it_is_drawn(dashboard, watched, is_drawn):
    run = dashboard(watched=watched)
    run.do(f"kill {run.session.state('broker').leader}")
    words = set()
    killed_at = run.now
    while "their controller" not in " ".join(each.text for each in run.monitor.story if each.at > killed_at):
        assert run.now < killed_at + 5_000_000
        words |= {each.words for each in frames(run, 0.2)}
    assert ("slowed down for the broker's election" in words) == is_drawn


def test_an_outcome_that_repeats_itself_holds_time_only_once(dashboard):
    run, holds = dashboard(watched=("raft",), spec=Spec()), []
    for text in ("n1 leads in term 7.", "n1 leads in term 8.", "n2 leads in term 9."):
        run.monitor.tell(Line(run.now, "raft", text, is_outcome=True))
        holds.append(frames(run, 1)[0].words == "pausing briefly")
    assert holds == [True, False, True]


def test_an_election_that_nobody_can_win_does_not_hold_time_back(dashboard):
    run = dashboard(watched=("raft",), spec=Spec())
    run.do("kill n1 n2 n3")
    assert {each.words for each in frames(run, 4)} == {"1/4 speed"}


@pytest.mark.slow
def test_an_election_that_never_ends_is_given_up(dashboard):
    run = dashboard(watched=("raft",), spec=Spec())
    run.do("cut * -- * of RequestVoteResponse")
    run.do("kill leader(raft)")
    assert {each.words for each in frames(run, 25)[-90:]} == {"1/4 speed"}


def test_plus_and_minus_take_over_from_the_present_speed(dashboard):
    run = dashboard(watched=("raft",), spec=Spec())
    run.do("kill leader(raft)")
    while run.pace.speed > 0.01:
        frames(run, FRAME)
    run.pace = run.pace.slower()
    assert {each.words for each in frames(run, 1)} == {"1/300 speed"}
    run.pace = AUTOMATIC
    assert frames(run, FRAME)[0].words == "slowed down for Raft's election"
    run.paused = True
    assert run.pace_words() == "paused"


@pytest.mark.slow
def test_a_scenario_is_fast_forwarded_to_its_next_step_and_holds_there():
    scenario = read_scenario('title = "t"\nsteps = """at 10s kill n1\nwait 1s"""', "t", "t.toml")
    run = scenario_run(scenario, 1, AUTOMATIC)
    try:
        assert run.next_step() == ("Kill n1", 10_000_000)
        seen = frames(run, 14)
    finally:
        run.close()
    assert "fast-forward to the next step" in {each.words for each in seen}
    assert shown_for(seen, lambda each: each.now == 10_000_000) >= 0.7


def account(monitor):
    return list(monitor.story), [(monitor.lane(name), monitor.status(name)) for name in monitor.services]


@pytest.mark.parametrize("is_alone", cases(slow=[True], long=[False]))
def test_neither_history_nor_story_depends_on_the_pace_or_on_going_back(is_alone):
    spec = spec_of("raft", ()) if is_alone else showcase()
    run, digests = new_cluster_run(spec, 3, AUTOMATIC), (Digest(), Digest())
    try:
        run.session.world.add_observer(digests[0].observe)
        run_until_ready(run)
        run.do("kill leader(raft)")
        frames(run, 4, frame=0.05)
        run.save_keyframe()
        frames(run, 12, frame=0.071)
        end, first, served = run.now, account(run.monitor), run.monitor.served("raft", 20, 100_000)
        plain = Session(run.session.spec, 3)
        monitor = Monitor(LiveRecorder(plain))
        plain.world.add_observer(digests[1].observe)
        play_again(plain, run.session.recording())
        assert account(monitor) == first
        assert digests[0].hexdigest() == digests[1].hexdigest()

        run.watched = ("raft",)
        run = run_at_moment(run, end - 300_000)
        assert (run.watched, run.pace.automatic) == (("raft",), True)
        run.run_to(end)
        assert (account(run.monitor), run.monitor.served("raft", 20, 100_000)) == (first, served)

        run = run_at_moment(run, 300_000)
        run.do("pause n1")
        run.run_to(end)
        assert [line.text for line in run.monitor.story if not line.service] == ["Paused n1."]
    finally:
        run.close()


@pytest.mark.parametrize(
    ("environment", "flag", "expected"),
    [
        ({}, None, AUTOMATIC),
        ({}, 2.0, Pace(2.0, hurry=20.0)),
        ({"PLAYGROUND_SPEED": "0.5"}, None, Pace(0.5, hurry=20.0)),
        ({"PLAYGROUND_HURRY": "20"}, None, Pace(0.02, hurry=20.0)),
    ],
)
def test_the_pace_is_automatic_unless_a_speed_or_a_hurry_is_configured(monkeypatch, environment, flag, expected):
    paces = []

    async def show(opened, ending):
        paces.append(opened.main.run.pace)
        opened.close()
        return 0

    monkeypatch.setattr(app, "_show", show)
    for name, value in environment.items():
        monkeypatch.setenv(name, value)
    app.play(scenario=read_scenario('title = "t"', "t", "t.toml"), speed=flag)
    assert paces == [expected]
