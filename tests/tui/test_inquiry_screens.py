"""Why, the diagram, violations, settings and comparisons, by keys."""

from __future__ import annotations

import asyncio
import re
from threading import Event

import pytest
from helpers.screen.piloting import main_screen, newcomer, without_frames
from helpers.screen.started import showing
from helpers.small_clusters import side_by_side
from helpers.tiers import cases

from playground.debugger.sequence.rows import Mark, Marks, Messages
from playground.debugger.sequence.wording import words_of
from playground.debugger.violations import fatal_moment
from playground.io.job import Cancelled
from playground.model.spec import Spec
from playground.scripts.files.scenario import load
from tui.app import PlaygroundApp
from tui.config import Config
from tui.control.background import Background
from tui.dialogs.waiting import Waiting
from tui.live import live
from tui.live.pace import Pace
from tui.live.runs import new_cluster_run, replay_to_end, scenario_run
from tui.screens.causes import Causes
from tui.screens.main import MainScreen
from tui.widgets.console import Console

pytestmark = pytest.mark.slow

SECOND = 1_000_000
CRASH = ("go 1s", "kill leader(raft)", "go 2s")


@pytest.fixture(autouse=True)
def go_always_arrives(monkeypatch: pytest.MonkeyPatch) -> None:
    """However slow the computer is."""
    monkeypatch.setattr(live.LiveRun, "max_blocking_time", 600.0)


def screen(scenario: str = "") -> MainScreen:
    run = (
        scenario_run(load(scenario), 1, Pace(1.0), paused=True)
        if scenario
        else new_cluster_run(Spec(), 1, Pace(1.0), paused=True)
    )
    return main_screen(run, Config())


def typed(main: MainScreen, *lines: str) -> None:
    for line in lines:
        main.console.enter(line)


async def test_why_leads_from_a_new_leader_back_to_the_moment_of_the_crash() -> None:
    main = screen()
    async with PlaygroundApp(main).run_test(size=(120, 36)) as pilot:
        typed(main, *CRASH)
        main.selection.select_leader()
        await pilot.press("w")
        short = pilot.app.screen.canvas.plain
        assert 0 < short.index("Killed n3") < short.rindex("wins the election")
        assert short.index("Killed n3") < short.index("Vote for me") < short.index("You have my vote")
        await pilot.press("d", "enter")
        assert (pilot.app.screen, main.run.now, main.selection.node) == (main, SECOND, "n3")


async def test_going_to_a_message_that_a_node_has_sent_to_itself_selects_no_link() -> None:
    main = screen("paxos-leader-crash")
    async with PlaygroundApp(main).run_test(size=(200, 60)) as pilot:
        typed(main, "go 1s")
        main.selection.select_leader()
        await pilot.press("w")
        sheet = pilot.app.screen
        points = sheet.diagram.graph.points
        own = next(each for each in points if each.received and each.received.sender.node == each.node)
        sheet.rows.diagram.rows.insert(0, Marks(own.at, [Mark(own)]))
        await pilot.press("enter")
        assert (pilot.app.screen, main.selection.node, main.selection.link) == (main, own.node, None)


@pytest.mark.parametrize("size", cases(slow=map(pytest.param, [(80, 24), (20, 5)]), long=[pytest.param((41, 14))]))
async def test_the_diagram_unfolds_scrolls_filters_and_selects(size: tuple[int, int]) -> None:
    main = screen()
    async with PlaygroundApp(main).run_test(size=size) as pilot:
        typed(main, *CRASH)
        await pilot.press("d")
        sheet = pilot.app.screen
        assert sheet.diagram.since == SECOND
        drawn = len([*sheet.rows.diagram.arrows()])
        await pilot.press("end")
        folded = len(sheet.rows.selected.arrows)
        await pilot.press("enter")
        assert len([*sheet.rows.diagram.arrows()]) == drawn + folded
        await pilot.press("minus")
        assert len([*sheet.rows.diagram.arrows()]) == drawn
        for key in ("left", "up", "down", "+", "tab", "home", "home", "right", *"/RequestVote -n1", "enter", "right"):
            sheet.action_press(key)
        await pilot.click(offset=(15, 3))
        assert (sheet.diagram.since, sheet.diagram.until) == (0, 2 * SECOND)
        assert {each.flight.kind for each in sheet.rows.diagram.arrows()} == {"RequestVote"}
        assert "n1" not in sheet.rows.diagram.nodes
        await pilot.press("w", "d", "escape")
        assert pilot.app.screen is main


async def test_the_diagrams_filter_can_name_another_service() -> None:
    main = main_screen(new_cluster_run(side_by_side(), 1, Pace(1.0), paused=True), Config())
    async with PlaygroundApp(main).run_test() as pilot:
        typed(main, "go 400ms")
        main.selection.select_service("raft")
        await pilot.press("d")
        sheet = pilot.app.screen
        for key in (*"/ring", "enter"):
            sheet.action_press(key)
        assert {each.flight.sender.service for each in sheet.rows.diagram.arrows()} == {"ring"}


async def test_a_broken_invariant_opens_by_itself_once() -> None:
    main = screen("raft-figure-8-counting-any-term")
    async with PlaygroundApp(main).run_test(size=(120, 36)) as pilot:
        main.run.run_to(SECOND)
        main.paint()
        await pilot.pause()
        assert isinstance(pilot.app.screen, Causes)
        assert pilot.app.screen.answer.heading.startswith("The check `leader-completeness`")
        await pilot.press("escape", "full_stop")
        assert pilot.app.screen is main


async def test_a_failure_opens_at_its_fatal_moment_with_the_reasons() -> None:
    recording, check = fatal_moment(load("primary-backup-split-brain"), "linearizable")
    main = main_screen(new_cluster_run(recording.spec, recording.seed, Pace(1.0)), Config())
    replay_to_end(main.run, recording)
    main.inquiry.fatal = check
    async with PlaygroundApp(main).run_test(size=(120, 36)) as pilot:
        for _ in range(1_000):
            await pilot.pause()
            if isinstance(pilot.app.screen, Causes):
                break
        assert pilot.app.screen.answer.heading.startswith("The check `linearizable`")
        assert main.run.now == check.violations[0].at


async def test_a_setting_mends_a_stale_read_and_the_comparison_shows_it() -> None:
    main = screen("raft-deposed-leader-read")
    async with PlaygroundApp(main).run_test(size=(120, 36)) as pilot:
        typed(main, "go 2s")
        await pilot.press("exclamation_mark")
        assert "cannot be placed" in pilot.app.screen.canvas.plain
        await pilot.press("escape")
        typed(main, "setting clients=9", "setting raft.reads=read_index")
        await pilot.press("exclamation_mark")
        assert "no check failed" in main.status.plain
        await pilot.press("V", "d", "right", "minus", "left")
        shown = " ".join(pilot.app.screen.canvas.plain.split())
        assert "check: linearizable fails passes" in shown
        assert "raft: stale reads 1 0" in shown
        assert main.run.branches.names == ["main", "b1"]


async def test_every_line_of_a_long_proof_can_be_read_on_a_small_screen() -> None:
    main = screen("raft-deposed-leader-read")
    async with PlaygroundApp(main).run_test(size=(60, 14)) as pilot:
        typed(main, "go 2s")
        await pilot.press("exclamation_mark")
        sheet, seen = pilot.app.screen, ""
        for _ in range(30):
            seen += sheet.canvas.plain
            sheet.action_press("j")
        texts = (sheet.answer.heading, *sheet._proof, *map(words_of, sheet.rows.diagram.rows))
        assert [word for word in re.findall(r"\w+", " ".join(texts)) if word not in seen] == []


async def test_a_plain_election_of_five_nodes_fits_the_smallest_screen() -> None:
    main = screen()
    async with PlaygroundApp(main).run_test(size=(80, 24)) as pilot:
        typed(main, *CRASH)
        await pilot.press("d")
        shown = pilot.app.screen.canvas.plain
        story = ("Killed n3", "times out", "Would you vote", "Vote for me", "You have my vote", "wins", "follow")
        assert sorted(story, key=shown.index) == list(story)
        assert not pilot.app.screen.rows.below


async def test_selectors_are_decided_anew_under_another_setting_unless_they_are_kept() -> None:
    main = screen()
    async with PlaygroundApp(main).run_test():
        other = 'setting raft.members=["n1"]'
        typed(main, *CRASH, other, "switch main", f"{other} --as-decided")
        assert [each.interventions[0].text for each in main.run.branches.all] == ["kill n3", "kill n1", "kill n3"]


async def test_jumps_go_by_faults_events_and_marks() -> None:
    main = screen()
    async with PlaygroundApp(main).run_test() as pilot:
        typed(main, *CRASH, "mark late")
        await pilot.press("less_than_sign")
        assert main.run.now == SECOND - 1
        await pilot.press("greater_than_sign")
        assert main.run.now == SECOND
        typed(main, "go next event")
        assert main.run.log.lines[-1].rule == "raft.dissertation.9.6"  # The first pre-vote after the crash.
        at = main.run.now
        await pilot.press("greater_than_sign", "less_than_sign")
        assert main.run.now == at
        typed(main, "go next mark", "go previous violation")
        assert main.run.now == 2 * SECOND
        assert "No violation found before" in main.console.plain


@pytest.mark.parametrize("key", ["escape", "x", "space"])
async def test_a_long_replay_takes_keys_and_ends_with_escape_or_a_change(monkeypatch, key: str) -> None:
    monkeypatch.setattr(Background, "max_blocking_time", 0.0)
    main = screen()
    async with PlaygroundApp(main).run_test() as pilot, asyncio.timeout(300):
        typed(main, *CRASH, "go before", "kill n1")
        main.run.branches.all[0].end = 10**6 * SECOND
        before, node = main.run.session.recording(), main.selection.node
        main.inquiry.action_compare()
        job = main.inquiry.background.job
        pilot.app.simulate_key("j")
        while main.selection.node == node or "Comparing the two runs, now at" not in main.status.plain:
            await asyncio.sleep(0.01)
        assert main.run.session.recording() == before
        pilot.app.simulate_key(key)
        with pytest.raises(Cancelled):
            await asyncio.to_thread(job.result)
        assert pilot.app.screen is main


async def test_an_answer_that_comes_during_help_opens_afterwards(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Background, "max_blocking_time", 0.0)
    main, is_known = screen(), Event()
    async with PlaygroundApp(main).run_test() as pilot, asyncio.timeout(300):
        main.inquiry.background.ask("thinking", is_known.wait, str)
        await pilot.press("question_mark")
        is_known.set()
        await pilot.pause(0.2)
        assert main.status.plain.startswith("Thinking")
        await pilot.press("escape")
        while main.status.plain != "True":
            await asyncio.sleep(0.01)


async def test_a_late_answer_is_shown_when_it_comes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Waiting, "after", 0.0)
    main, is_known = screen(), Event()
    async with PlaygroundApp(main).run_test() as pilot, asyncio.timeout(300):
        assert main.controls.jobs.work_out("thinking", is_known.wait, str) == "thinking ..."
        main.console.on_console_said(Console.Said("load raft-leader-crash"))
        assert main.status.plain == "an earlier query is still running"
        is_known.set()
        while pilot.app.screen is not main:
            await asyncio.sleep(0.01)
        assert main.status.plain == "True"


async def test_only_a_click_on_its_window_cancels_a_job_and_the_status_line_reports_that(monkeypatch) -> None:
    monkeypatch.setattr(Waiting, "after", 0.0)
    main, is_known = screen(), Event()
    async with PlaygroundApp(main).run_test() as pilot:
        main.controls.jobs.work_out("thinking", is_known.wait, str)
        await pilot.pause()
        await pilot.click(offset=(1, 1))
        assert isinstance(pilot.app.screen, Waiting)
        await pilot.click("#waiting")
        await pilot.pause()
        is_known.set()
        assert pilot.app.screen is main
        assert "Cancelled" in main.status.plain


async def test_harm_that_no_check_forbids_is_not_denied() -> None:
    main = screen()
    async with PlaygroundApp(main).run_test(size=(120, 36)) as pilot:
        main.run.monitor.services["raft"].harm.read_stale("c1")
        await pilot.press("exclamation_mark")
        assert "1 stale read, but no check forbids that" in main.status.plain


async def test_keys_trace_further_back_and_run_all_checks(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("playground.debugger.time_travel.keyframes.FEW_TURNS", 0)
    main = screen()
    async with PlaygroundApp(main).run_test(size=(120, 36)) as pilot:
        typed(main, "go 500ms")
        main.run.save_keyframe()
        typed(main, *CRASH)
        main.selection.select_leader()
        await pilot.press("w")
        assert "not traced before" in pilot.app.screen.canvas.plain
        await pilot.press("b")
        assert "not traced before" not in pilot.app.screen.canvas.plain
        await pilot.press("escape")
        typed(main, "go 1500ms", "kill n1")
        await pilot.press("V")
        assert "Only the live checks" in pilot.app.screen.canvas.plain
        await pilot.press("c")
        assert "Only the live checks" not in pilot.app.screen.canvas.plain


@pytest.mark.parametrize("fault", ["kill", "pause"])
async def test_why_on_a_stopped_or_unchanged_server_explains_the_new_leader(fault: str) -> None:
    main = screen()
    async with PlaygroundApp(main).run_test(size=(120, 36)) as pilot:
        typed(main, "go 1s")
        old = main.run.session.leader("raft")
        typed(main, f"{fault} {old}", "go 2s")
        new = main.run.session.leader("raft")
        follower = max({*main.run.session.spec.nodes} - {old, new})
        for node in (old, follower):
            main.selection.select(node)
            await pilot.press("w")
            assert f"{new} wins the election" in pilot.app.screen.answer.heading
            assert f"stops receiving messages from {old}" in pilot.app.screen.canvas.plain
            await pilot.press("escape")
        typed(main, f"{fault} {follower}", "go 2500ms")
        await pilot.press("w")
        _title, _, text = pilot.app.screen.canvas.plain.partition("\n")
        page = " ".join(text.split())
        assert page.startswith(f'The last action that affected {follower} was "{fault.rstrip("e")}ed {follower}"')
        assert "No major change followed in Raft." in page


async def test_the_diagram_has_help_and_goes_on_to_the_next_system() -> None:
    main = main_screen(new_cluster_run(side_by_side(), 1, Pace(1.0), paused=True), Config())
    async with PlaygroundApp(main).run_test(size=(80, 24)) as pilot:
        typed(main, "go 400ms")
        first = main.selection.service
        await pilot.press("d", "question_mark")
        sheet = pilot.app.screen
        assert "next system" in " ".join(sheet.canvas.plain.split())
        await pilot.press("escape", "v")
        assert "esc Out" in sheet.canvas.plain
        assert sheet.diagram.services == [main.selection.service] != [first]


async def test_the_diagram_visits_the_visible_systems_first_and_then_every_other() -> None:
    app = without_frames(newcomer())
    async with app.run_test(size=(120, 36)) as pilot:
        main = app.main
        tiles = main.view.viewpoint.tiles
        services = [service.name for service in main.run.session.spec.services]
        assert 1 < len(tiles) < len(services)

        main.selection.pick_service(tiles[-1])
        await pilot.press("d")
        visited = []
        for _ in services:
            visited += pilot.app.screen.diagram.services
            await pilot.press("v")
        assert set(visited[: len(tiles)]) == set(tiles)
        assert sorted(visited) == sorted(services)
        assert pilot.app.screen.diagram.services == [tiles[-1]]


async def test_why_says_that_a_role_is_older_than_the_last_action_or_comes_from_a_boot() -> None:
    main = screen()
    async with PlaygroundApp(main).run_test(size=(120, 36)) as pilot:
        typed(main, "go 1s")
        leader = main.run.session.leader("raft")
        follower = max({*main.run.session.spec.nodes} - {leader})
        typed(main, f"kill {follower}", "go 1100ms", f"restart {follower}", "go 1200ms")
        for node, words in ((leader, f'{leader} has had the role "leader" in Raft'), (follower, f"{follower} boots")):
            main.selection.select(node)
            await pilot.press("w")
            assert words in pilot.app.screen.canvas.plain
            await pilot.press("escape")


async def test_why_skips_a_deposed_controllers_changes_and_names_partitions_as_the_tile_does() -> None:
    app = without_frames(newcomer(showing("broker")))
    main = app.main
    async with app.run_test(size=(120, 36)) as pilot:
        typed(main, "go 500ms")
        old = main.run.session.timelines["broker"].leader
        typed(main, f"pause {old}", "go 1500ms", f"resume {old}", "go 1800ms")
        main.selection.select_service("broker")
        main.selection.select(old)
        await pilot.press("w")
        assert f"Controller {old} changes" not in pilot.app.screen.answer.heading
        await pilot.press("escape", "d")
        sheet = pilot.app.screen
        assert "orders" not in sheet.canvas.plain
        await pilot.press("slash", "p", "0", "enter")
        assert {type(row) for row in sheet.rows.diagram.rows if "p0" in words_of(row)} == {Marks, Messages}
