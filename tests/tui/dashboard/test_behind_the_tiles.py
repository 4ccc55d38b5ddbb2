"""The events, the steps, the story and a node's details show first what concerns the user."""

from __future__ import annotations

from contextlib import closing

import pytest
from helpers.screen.boards import Watched, alone
from helpers.screen.piloting import answer, opened, press, shown
from helpers.tiers import cases

from algorithms.ring.rules import READ_SIBLINGS
from algorithms.units import SECOND
from playground.model.spec import Spec
from tui.capture.tree import machine_tree, rows_of
from tui.dashboard.narrative import lines_of
from tui.input.key_commands import Choice
from tui.live.stepping import change_sentence, step_to_next

SYSTEMS = cases(quick=["raft"], slow=["ring", "broker", "paxos", "keeper"])


@pytest.mark.parametrize("kind", SYSTEMS)
def test_a_healthy_service_has_no_events_but_routine_and_conflicts(kind):
    with alone(kind) as board:
        board.do(then=3 * SECOND)
        board.do("kill n1")
        lines = [line for line in board.run.log.log_excerpt().lines if line.at > 2 * SECOND]
        assert [line.node for line in lines if line.words.rule != READ_SIBLINGS] == ["n1"]


def test_a_read_is_an_event_where_no_workload_runs():
    with closing(Watched(Spec())) as board:
        board.do("get x", then=SECOND)
        assert "replicated.6.4.read_index" in [line.rule for line in board.run.log.log_excerpt().lines]


@pytest.mark.slow
def test_steps_skip_other_services_and_heartbeats_and_can_be_undone():
    with closing(Watched()) as board:
        run, changes = board.run, board.run.log.changes
        for _ in range(40):
            before = changes.latest["raft"].at
            assert step_to_next(run, lambda: changes.latest["raft"])
            change = changes.latest["raft"]
            assert (change.service, change.at, changes.previous["raft"]) == ("raft", run.now, before)
            assert 'sends "beat' not in change_sentence(run, change)


def test_the_actions_of_one_instant_are_sentences_and_keep_their_order():
    with alone("raft") as board:
        told = []
        for command in ("kill n1", "put x 1", "restart n1", "members n1 n2 n3", "load 3", "get x", "kill n1"):
            board.do(command)
            latest, *earlier = (line.text for line in lines_of(board.run, ()))
            assert earlier == told
            told.insert(0, latest)
        assert "app1 changes the members to n1, n2 and n3." in told


@pytest.mark.parametrize("kind", SYSTEMS)
def test_a_servers_details_begin_with_its_main_fields_and_unfold_to_the_rest(kind):
    with alone(kind) as board:
        tree = machine_tree(board.run.session.world, board.run.log, "n1", kind, None)
    folded, whole = (
        [row.path[1] for row in rows_of(tree, opened) if row.path[:-1] == ("state",)]
        for opened in ({}, {("state",): True})
    )
    assert 0 < len(folded) < len(whole)
    assert whole[: len(folded)] == folded


def test_the_values_of_a_nodes_details_stand_in_one_column():
    with alone("raft") as board:
        lines = board.text("node", (50, 30)).splitlines()[1:]
        rows = board.view.inspector.rows
        assert len({line.rindex(f"  {row.words[:8]}") for line, row in zip(lines, rows, strict=False)}) == 1


@pytest.mark.slow
async def test_wait_in_the_console_lets_that_time_pass():
    async with opened() as (app, _):
        began = app.main.run.now
        answer(app, "wait 200ms")
        app.main.run.arrive(within=SECOND)
        assert app.main.run.now == began + 200_000
        assert "break when" in answer(app, "wait until leader(raft)")


@pytest.mark.slow
async def test_a_long_menu_scrolls_and_a_click_takes_a_choice_that_has_no_key():
    async with opened(size=(80, 24)) as (app, pilot):
        choices, taken = tuple(Choice("", f"choice {number}", "") for number in range(50)), []
        app.main.controls.menus.open("many", choices, taken.append)
        await press(pilot, "end")
        y = next(y for y, line in enumerate(shown(app).splitlines()) if "choice 48" in line)
        await pilot.click(offset=(40, y))
        await pilot.pause()
        assert taken == [choices[48]]


@pytest.mark.slow
def test_a_zoomed_system_has_the_story_to_itself_and_the_tabs_name_their_key():
    with closing(Watched()) as board:
        board.do("kill leader(raft)", then=SECOND)
        board.view.service, board.view.zoom, board.view.keys = "raft", "tile", {"service": "v"}
        story = board.text("story", (120, 20))
        assert ("wins term 2" in story, "Killed" in story, "broker" in story) == (True, True, False)
        assert "broker  +2 more  v: next" in board.text("tabs", (120, 1))
        assert "broker  v: 2 more" in board.text("tabs", (68, 1))
