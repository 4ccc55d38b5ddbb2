"""A scenario opens paused on its description, and stops on its result, with nothing clipped at 120x36."""

import re
from contextlib import closing
from itertools import cycle

import pytest
from helpers.measured import scenario_of
from helpers.screen.boards import LOOK, Watched
from helpers.screen.pictures import SIZES, drawn, health_of
from helpers.screen.piloting import answer, press, shown
from helpers.tiers import cases
from msgspec.structs import replace
from rich.cells import cell_len, set_cell_size
from textual.geometry import Size

from playground.debugger.sharing.sharing import recorded
from playground.health.values import Line
from playground.live_report.conclusion import conclude
from playground.model.spec import Spec
from playground.scripts.files.built_in import built_in_scenarios
from playground.scripts.files.scenario import load, read_scenario
from tui.app import PlaygroundApp, prepared
from tui.config import Config
from tui.dashboard import layout
from tui.dashboard.about import _background, _entries, description_of
from tui.dashboard.board import Board, paint_part, service_in
from tui.dashboard.regions import regions
from tui.dashboard.telling import choose_telling
from tui.dashboard.tile_line import has_loss_badge
from tui.drawing.glyphs import ASCII, in_ascii
from tui.drawing.style import Look
from tui.input.keys import KEYS
from tui.live.pace import UNLIMITED, Pace
from tui.live.runs import scenario_run, scenario_run_for_viewer
from tui.screens.main import MainScreen

SIZE = Size(120, 35)
"""Without the footer."""

SCREENS = (80, 22), (120, 34), (200, 58), (45, 30)
HEAVY = (
    "broker-consume-process-produce", "broker-consumer-protocol-chaos", "broker-hot-partition", "broker-random-chaos",
    "broker-rebalance-storm", "broker-rebalance-three-protocols", "keeper-random-chaos", "one-cut-five-reactions",
    "paxos-vs-raft", "primary-backup-random-chaos", "raft-random-chaos", "ring-cascade", "ring-hot-key",
    "ring-random-chaos", "ring-strict-chaos",
)  # fmt: skip
"""They are left out, since they take longer than all the others together."""
IN_CI = ("two-designs-raft-and-primary-backup", "file-on-three-nodes", "raft-leader-crash")


def play(run):
    run.paused = False
    while not run.is_time_stopped:
        run.advance(0.03)
        run.work(5.0)


def parts(board):
    """The text of each part, by its name. That of a description or a result has all that scrolling shows."""
    choose_telling(board.view, board.run, *SIZE)
    picture = Board().take(board.run, board.view)
    placed = regions(*SIZE, board.view)
    board.view.rows_read = 0
    texts = {name: paint_part(name, picture, region.size, LOOK).page.plain() for name, region in placed.items()}
    pane = placed[layout.PANE]
    rows = texts[layout.PANE].splitlines()
    border = rows[0]
    while "PgDn" in border:
        board.view.rows_read += 1
        border, *_, last, bottom = board.text(layout.PANE, pane.size).splitlines()
        rows[-1:] = last, bottom
    if board.view.telling == layout.OPENING:  # The steps stand in the pane's right half.
        rows = [set_cell_size(row, pane.width // 2 + 1) for row in rows]
    return texts | {layout.STORY: "\n".join(rows)}


def steps_tab(board, size):
    """The tab with the scenario's steps, on a screen that is too narrow for anything beside them."""
    board.view.description = "A scenario."
    return board.tab(layout.ABOUT, size)


def words(part):
    """What stands within a part's border, without spaces."""
    return "".join("".join(row[1:-1].split()) for row in part.splitlines()[1:-1])


def has_whole(part, text):
    return "".join(text.split()) in words(part)


def watch_at_every_size(board):
    """Play the first seconds. No row is too long for its screen, and ASCII has a sign for all that a picture shows."""
    run = board.run
    run.paused = False
    for screen, picture in zip(cycle(SCREENS), SIZES):
        run.advance(0.7)
        run.work(600.0)
        assert max(map(cell_len, board.frame(screen).splitlines())) <= screen[0]
        for service in board.view.tiles:
            text = drawn(board, service, picture, look=Look(glyphs=ASCII)).page.plain()
            assert [each for each in set(text) if in_ascii(each) == "?" != each] == []


@pytest.mark.parametrize(
    "name", cases(slow=IN_CI, long=(each for each in built_in_scenarios() if each not in IN_CI + HEAVY))
)
def test_a_built_in_scenario_plays_from_its_description_to_its_result_with_nothing_clipped(name):
    scenario = load(name)
    with closing(Watched(run=scenario_run_for_viewer(scenario, scenario.seed, Pace(1.0)))) as board:
        run, view = board.run, board.view
        view.title, view.description = scenario.title, description_of(scenario)
        view.keys = {key.action: key.shown for key in KEYS}
        assert has_whole(parts(board)[layout.STORY], scenario.story)
        watch_at_every_size(board)
        run.pace = Pace(UNLIMITED)
        if not run.is_at_the_end:
            play(run)
        assert run.is_at_the_end
        conclusion = run.finale.conclusion = conclude(run.finale.ending)
        view.pace = run.pace_words()
        seen = parts(board)
        assert words(seen[layout.STORY]).startswith("".join(conclusion.sentence.text.split()))
        assert conclusion.sentence.text not in seen[layout.HEADER]
        assert conclusion.sentence.tone == "bad" or not scenario.expect.fails
        assert conclusion.sentence.tone != "good" or not conclusion.harm
        assert [each.text for each in conclusion.notes if not has_whole(seen[layout.STORY], each.text)] == []
        assert "…" not in seen[layout.STORY]
        tiles = {service_in(part, view): text for part, text in seen.items() if service_in(part, view)}
        assert tuple(tiles) == view.tiles
        for service, text in tiles.items():
            harm = conclusion.harm.get(service)
            picture = Board().take(run, view)
            response = picture.outcome(service).response
            outcome = picture.outcome(service)
            if has_loss_badge(picture, service):
                assert " lost" in text.splitlines()[0]
                outcome = replace(outcome, harm="")
            wordings = (picture.offered(service, response.offer), *outcome.wordings)
            assert any(has_whole(text, each) for each in wordings if each)
            totals = picture.totals(service)
            figures = conclusion.result.figures.get(service)
            if totals and figures:
                assert totals == (figures.failed, figures.stale_reads, figures.lost_writes, figures.never_read or None)
            assert not (harm and health_of(text) == "✓")


@pytest.mark.slow
async def test_lost_writes_stay_red_when_the_cluster_runs_on_and_not_before_they_are_known():
    scenario = load("primary-backup-lost-write")
    app = PlaygroundApp(MainScreen(scenario_run_for_viewer(scenario, 1, Pace(UNLIMITED)), Config(), scenario.title))
    async with app.run_test(size=(120, 36)) as pilot:
        await pilot.pause()
        assert "Press space to start" in shown(app)
        play(app.main.run)
        await press(pilot, "2")
        assert "✕ see the result" in shown(app).splitlines()[0]
        assert "Data was lost: 1 acknowledged write" in shown(app)
        answer(app, "go +100ms")
        await press(pilot, "1")
        assert "Data was lost" not in shown(app)
        assert "✕ 1 acknowledged write lost" in shown(app).splitlines()[0]
        answer(app, "go 200ms")
        await press(pilot, "1")
        assert "acknowledged write lost" not in shown(app)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "service", "harm"),
    [
        ("broker-zombie-leader", "broker", "2 acknowledged writes lost"),
        ("primary-backup-lost-write", "primary_backup", "1 acknowledged write lost"),
        ("ring-concurrent-writes-lww", "ring", "2 acknowledged writes lost"),
        ("redis-lock-two-holders", "redis_server", "1 acknowledged write lost"),
        ("ring-resurrection", "ring", "1 stale read"),
        ("keeper-stale-read-and-sync", "keeper", "1 stale read"),
        ("raft-deposed-leader-read", "raft", "1 stale read"),
        ("broker-deleted-key", "broker", ""),
    ],
)
def test_lost_or_stale_data_is_never_green_also_without_a_result(name, service, harm):
    scenario = load(name)
    with closing(Watched(run=scenario_run(scenario, scenario.seed, Pace(UNLIMITED)))) as board:
        while board.run.story.due() is not None:
            board.do(then=200_000)
        assert board.run.monitor.services[service].harm.words == harm
        told = [each for each in board.run.monitor.story if "lost:" in each.text or "stale" in each.text]
        assert bool(told) == bool(harm)
        if harm:
            assert "✓" not in board.text(layout.HEADER, (120, 1)) + health_of(board.text(service, (60, 20)))
            assert re.search("[▂▄]", board.text(service, (120, 20)).splitlines()[-1])
            assert harm in board.text(service, (120, 20))


def steps_of(name, *commands):
    scenario = load(name)
    with closing(Watched(run=scenario_run_for_viewer(scenario, scenario.seed, Pace(UNLIMITED)))) as board:
        board.do(*commands)
        play(board.run)
        return [each.text for each in _entries(Board().take(board.run, board.view), 0) if each.number]


def test_a_read_that_overtakes_the_answer_to_a_write_does_not_look_stale():
    assert steps_of("raft-deposed-leader-read")[:2] == ["c1 writes x = 1: ok (after step 2).", "c2 reads x: nothing."]


def test_an_answer_that_comes_only_after_a_later_step_names_that_step():
    assert steps_of("keeper-quorum-lost") == [
        "c1 creates the znode /alive (ephemeral): ok.",
        "Kill n1 and n2.",
        "c1 writes /alive = again: ok, version 1 (after step 4).",
        "Restart n1.",
    ]


def test_a_line_that_repeats_itself_does_not_scroll_the_others_away():
    with closing(Watched(Spec())) as board:
        run = board.run
        board.do("pause n1")
        for text in (*(f"Detail {number}." for number in range(30)), *["Again."] * 300):
            run.monitor.tell(Line(run.now + 1, "raft", text))
        rows = board.text(layout.STORY, (120, 6)).splitlines()[1:-1]
        action, *latest = rows
        assert re.search(r"Paused n1\. +\(\d+ lines skipped\)", action)
        assert [row.strip(" │").split()[-1] for row in latest] == ["28.", "29.", "Again."]


def test_a_description_in_wide_characters_is_whole_and_a_narrow_screen_has_the_first_step_too():
    story = "领导者崩溃之后，其余的服务器选出新的领导者。" * 6
    scenario = read_scenario(f'title = "t"\nstory = "{story}"\nsteps = "kill n1"', "t", "t.toml")
    with closing(Watched(run=scenario_run_for_viewer(scenario, 1, Pace(1.0)))) as board:
        board.view.description = description_of(scenario)
        seen = board.whole((80, 23))
        assert story in "".join(each for each in seen if each in story)
        assert "killed n1" in seen


def test_a_description_of_one_line_is_shown_on_a_narrow_screen():
    scenario = read_scenario('title = "My outage"\nsteps = "kill n1"', "t", "t.toml")
    with closing(Watched(run=scenario_run_for_viewer(scenario, 1, Pace(1.0)))) as board:
        board.view.description = description_of(scenario)
        assert "\n My outage\n" in re.sub(" +\n", "\n", board.whole((80, 23)))


def test_a_story_of_two_rows_wraps_a_long_sentence_or_answer():
    long = "This sentence is too long for one row of a narrow terminal, so it needs a second one."
    with closing(Watched(Spec())) as board:
        board.run.monitor.tell(Line(board.run.now, "raft", long))
        assert board.tab(layout.STORY, (80, 3)).split()[-17:] == long.split()[-17:]
        board.view.message = long.upper()
        assert board.text(layout.PROMPT, (80, 2)).split() == long.upper().split()


def test_a_step_shows_the_answer_to_its_request_and_no_tick_if_there_was_none():
    steps = "wait 1s\nput x 7\nwait 1s\nget x\nwait 1s\nkill all\nput x 8 refused\nwait 5s"
    with closing(
        Watched(run=scenario_run(read_scenario(f'title = "t"\nsteps = """{steps}"""', "t", "t"), 1, Pace(1.0)))
    ) as board:
        board.do(then=8_000_000)
        rows = [" ".join(each.strip(" │").split()) for each in steps_tab(board, (80, 12)).splitlines()]
        assert {"✓ 1 A client writes x = 7: ok.", "✓ 2 A client reads x: 7."} <= set(rows)
        assert any(each.startswith("! 4 A client writes x = 8: ") for each in rows)


def test_what_a_step_has_waited_for_stands_above_the_next_step():
    with closing(Watched(run=scenario_run_for_viewer(load("primary-backup-lost-write"), 1, Pace(UNLIMITED)))) as board:
        play(board.run)
        text = steps_tab(board, (99, 20))
        assert text.index("Kill n1") < text.index("takes over") < text.index("reads x")


def test_a_long_list_of_steps_opens_at_its_first_and_counts_the_hidden_ones():
    steps = "wait 1s\nkill n1\nwait 1s\nrestart n1\n" * 5
    scenario = read_scenario(f'title = "t"\nsteps = """{steps}"""', "t", "t")
    with closing(Watched(run=scenario_run_for_viewer(scenario, 1, Pace(1.0), from_zero=True))) as board:
        text = steps_tab(board, (80, 5))
        assert "1  Kill n1." in text
        assert "6 more steps" in text


def test_a_scenario_without_steps_has_no_end():
    with closing(scenario_run_for_viewer(read_scenario('title = "t"', "t", "t.toml"), 1, Pace(1.0))) as run:
        run.paused = False
        run.advance(0.03)
        run.work(5.0)
        assert (run.now, run.paused) == (run.finale.opening.at + 30_000, False)


@pytest.mark.slow
def test_a_shared_run_opens_on_its_result_although_a_client_still_waits():
    apps = []

    def keep(main, saved_run):
        apps.append(PlaygroundApp(main, saved_run))
        return apps[0]

    with prepared(recording=recorded(load("raft-leader-crash")), make_app=keep) as show:
        show.close()
    with closing(Watched(run=apps[0].main.run)) as board:
        assert board.run.monitor.status("raft").headline == "c1 is waiting"
        board.run.finale.conclusion = conclude(board.run.finale.ending)
        texts = parts(board)
        assert "✓" in texts[layout.HEADER]
        assert "degraded" not in texts[layout.HEADER]
        assert " Result " in texts[layout.STORY]
        assert layout.ABOUT not in board.view.tabs


@pytest.mark.slow
def test_a_write_that_a_later_leader_brings_back_is_not_counted_as_lost():
    """The second leader lacks x1. The first one then returns with x1, and lacks y1."""
    scenario = load("broker-fast-double-failover")
    with closing(Watched(run=scenario_run_for_viewer(scenario, scenario.seed, Pace(UNLIMITED)))) as board:
        play(board.run)
        told = [line.text for line in board.run.monitor.story]
        assert "1 lost write reappeared from a server that had retained it." in told
        assert conclude(board.run.finale.ending).harm == {"broker": "1 acknowledged write lost"}


def test_past_its_end_a_scenario_says_where_its_result_is():
    with closing(Watched(run=scenario_run_for_viewer(load("raft-leader-crash"), 1, Pace(UNLIMITED)))) as board:
        play(board.run)
        end = board.run.now
        board.do(then=1_000)
        board.view.description = "A scenario."
        board.view.keys = {key.action: key.shown for key in KEYS}
        assert f'"go {end / 1e6:.6f}s" shows its result' in board.text(layout.PROMPT, (120, 1))


def test_the_steps_say_when_the_load_ends_and_give_no_rate_for_a_closed_loop():
    assert _background(load("raft-leader-crash")) == [
        "Workload: c1 sends 20 requests per second, until 4 s at the latest."
    ]
    assert _background(load("ring-hot-key")) == ["Workload: each client sends requests, until 6 s at the latest."]


@pytest.mark.parametrize("typed", [(), ("restart n2",)])
def test_a_scenario_states_its_point_only_if_nobody_has_interfered(typed):
    scenario = load("raft-retry-once")
    with closing(Watched(run=scenario_run_for_viewer(scenario, scenario.seed, Pace(UNLIMITED)))) as board:
        board.do(*typed)
        play(board.run)
        assert ("counted once" in str(conclude(board.run.finale.ending).notes)) == (not typed)


@pytest.mark.slow
def test_a_check_that_fails_after_a_good_result_is_shown_and_not_counted_as_passed():
    scenario = load("raft-leader-crash")
    with closing(Watched(run=scenario_run_for_viewer(scenario, scenario.seed, Pace(UNLIMITED)))) as board:
        play(board.run)
        board.run.finale.conclusion = conclude(board.run.finale.ending)
        board.do("kill all", "disk all wipe", "restart all", then=400_000)
        header = board.text(layout.HEADER, (120, 1))
        assert ("A check failed" in header, "checks pass" in header) == (True, False)


def test_no_step_gets_the_outcome_of_a_fault_that_it_undoes_in_the_same_instant():
    steps = "wait 1s\ncut n1 n2 n3 -- n4 n5\ncut n1 -- n2 n3\ncut n2 -- n3\nwait 10ms\nheal\nkill all\nwait 10ms"
    scenario = read_scenario(f'title = "t"\nsteps = """{steps}"""', "t", "t")
    with closing(Watched(run=scenario_run(scenario, 1, Pace(1.0)))) as board:
        board.do(then=1_100_000)
        assert any("a majority again" in each.text and each.is_outcome for each in board.run.monitor.story)
        assert "again" not in steps_tab(board, (99, 20))


def test_no_step_gets_the_outcome_of_a_fault_of_the_users():
    scenario = read_scenario('title = "t"\nsteps = """wait 1s\nput x 1\nwait 5s"""', "t", "t")
    with closing(Watched(run=scenario_run(scenario, 1, Pace(1.0)))) as board:
        board.do(then=1_100_000)
        board.do("kill leader(raft)", then=1_000_000)
        assert any("wins term 2" in each.text for each in board.run.monitor.story)
        assert "wins term 2" not in steps_tab(board, (99, 20))


def test_a_paused_client_is_answered_after_the_step_that_resumes_it():
    assert steps_of("keeper-expired-lock-holder")[6].endswith("ok (after step 8).")


def test_a_quick_answer_names_the_fault_that_came_before_it():
    assert steps_of("paxos-forgotten-promise")[5].endswith("blue is chosen (after step 9).")


def test_a_wait_shows_its_limit_and_a_tick_claims_only_that_a_loop_or_a_trigger_is_set():
    steps = "every 1s for 5s get x\nwhen n2 syncs hard_state kill it\nwait until not up(n1) within 3s"
    scenario = read_scenario(f'title = "t"\nsteps = """{steps}"""', "t", "t")
    with closing(Watched(run=scenario_run(scenario, 1, Pace(1.0)))) as board:
        board.do(then=1_000)
        text = steps_tab(board, (99, 20))
        for each in ("✓ 1  Start a loop: every 1 s", "✓ 2  Set a trigger: as soon as", "n1 is down, for at most 3 s."):
            assert each in text


def test_the_request_of_a_client_that_is_down_is_not_sent():
    assert steps_of("primary-backup-lost-write", "kill c1")[3] == "A client reads x: not sent, since c1 is down."


@pytest.mark.slow
def test_harm_of_the_final_checks_is_no_fact_of_the_run_that_goes_on():
    scenario = load("raft-forced-recovery")
    with closing(Watched(run=scenario_run_for_viewer(scenario, scenario.seed, Pace(UNLIMITED)))) as board:
        board.do("pause n1")
        play(board.run)
        result = board.run.finale.conclusion = conclude(board.run.finale.ending)
        assert result.harm
        assert "off screen" in result.notes[-1].text
        board.do(then=100_000)
        assert "fail" not in parts(board)[layout.HEADER]


@pytest.mark.parametrize(("fault", "is_green"), [("kill leader(raft)", False), ("kill follower(raft)", True)])
def test_a_result_that_reports_an_outage_is_not_green(fault, is_green):
    scenario = scenario_of(f'use dashboard\nset capacity=0\nset services=["raft"]\nwait 1s\n{fault}\nwait 1s')
    with closing(scenario_run_for_viewer(scenario, 1, Pace(UNLIMITED))) as run:
        play(run)
        conclusion = conclude(run.finale.ending)
    assert (conclusion.result.figures["raft"].outage is None) == is_green
    assert ("green" in str(conclusion.lines(120)[0].style)) == is_green
