"""An exported run has the dashboard's impact table, and ends at its last step."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

import pytest
from helpers.browser import chromium
from helpers.contrast import faint_cells, faint_texts
from helpers.lesson_pages import unpacked
from helpers.releases import playground
from helpers.screen.boards import Watched
from helpers.screen.costs import table_of

from playground.cluster.recording import Recording
from playground.debugger.saved_runs import CheckedReplay
from playground.debugger.saved_runs.saving import OriginRecorder
from playground.export.film.page import embed, render_film_page
from playground.model.spec import Spec
from playground.runner.run import Run, played
from playground.scripts.files.scenario import load, script_scenario
from tui.live.pace import AUTOMATIC
from tui.live.runs import scenario_run

pytestmark = pytest.mark.slow

LOSES_WRITES = "set acks=1\nwait 1s\npartition n1 n2 | n3 n4 n5\nwait 2s\nheal\nwait 2s\n"
LAST_STEP = 5_000_000


@pytest.fixture(scope="module")
def script():
    return script_scenario(LOSES_WRITES, "loses-writes", "loses-writes")


@pytest.fixture(scope="module")
def replay(script):
    recorder = OriginRecorder(script.spec, whole=False)
    return CheckedReplay(played(script, recorder.observers), recorder)


@pytest.fixture(scope="module")
def exported(script, replay):
    return render_film_page({"main": script}, "Lost writes", replays={"main": replay})


def branch_of(html):
    return unpacked(html, "data-film")["branches"][0]


def words(cell, separator):
    return separator.join(text for text, _ in cell)


def last_picture(board, place):
    """Return the text of a tile at the end of the run."""
    rows = {y: number for _, _, changes in board["tiles"][place]["pictures"] for y, number in changes}
    return "\n".join(board["rows"][number][0] for number in rows.values())


def test_the_table_has_the_cells_of_the_dashboard(script, exported):
    with closing(Watched(run=scenario_run(script, script.seed, AUTOMATIC))) as board:
        board.run.run_to(LAST_STEP)
        on_screen = table_of(board)
        services = board.view.tiles

    actions = branch_of(exported)["board"]["impact"]["actions"]
    assert len(actions) == 2
    for action, row in zip(actions, on_screen.rows, strict=True):
        assert row["action"].endswith(action["name"])
        assert [words(cell, "; ") for cell in action["cells"]] == [row[service] for service in services]


def test_the_totals_and_the_last_tile_have_the_lost_writes_of_the_report(replay, exported):
    run, _ = replay
    metrics = run.result().figures
    lost = metrics["broker"].lost_writes
    board = branch_of(exported)["board"]
    ring, _, broker = board["impact"]["totals"]
    assert lost
    assert [f"{lost} lost", "severe"] in broker
    assert [f"{metrics['ring'].stale_reads} stale", "degraded"] in ring
    assert f" {lost} acknowledged writes lost" in last_picture(board, 2)


def test_the_page_ends_at_the_last_step_without_the_requests_of_the_final_checks(replay, exported):
    run, _ = replay
    assert any(command.is_request for command in run.recording.interventions)
    branch = branch_of(exported)
    actions = [at for at, service, _, _ in branch["board"]["story"] if not service]
    assert (branch["until"], actions) == (LAST_STEP, [1_000_000, 3_000_000])


def test_a_saved_run_ends_at_the_same_step_as_its_scenario(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.chdir(tmp_path)
    playground("run", "raft-leader-crash", "--save", "run.json")
    assert playground("export", "run.json", "--html", "page.html").code == 0
    run = played(load("raft-leader-crash"))
    until = branch_of(Path("page.html").read_text(encoding="utf-8"))["until"]
    assert until == run.recording_before_settling.until < run.recording.until


def test_what_only_the_final_checks_find_is_shown_at_the_last_step():
    scenario = load("ring-concurrent-writes-lww")
    run = played(scenario)
    last_step = run.recording_before_settling.until
    found_at = [finding.at or 0 for check in run.result().checks for finding in check.violations]
    assert max(found_at) > last_step

    branch = branch_of(render_film_page({"main": scenario}, "Late"))
    violations = [at for at, sort, *_ in branch["events"] if sort == "wrong"]
    assert (len(violations), max(violations)) == (len(found_at), last_step)
    assert "acknowledged writes lost" in last_picture(branch["board"], 0)


SAVED_PLAY = """use screen-with-capacity
set services=["ring", "raft", "broker"]
at 1s partition n3 n5 app2 | *
at 1.5s ring: put fruit "apple" on app1
at 2s ring: get fruit on app2
at 2.5s heal
wait 500ms
"""


@pytest.fixture(scope="module")
def saved_play():
    return script_scenario(SAVED_PLAY, "saved-play", "saved-play")


def tiles_of(html):
    return [tile["name"].lower() for tile in branch_of(html)["board"]["tiles"]]


def test_a_dashboard_run_has_the_tiles_of_the_dashboard_and_those_that_its_commands_name():
    quiet = script_scenario("use screen\nwait 500ms\n", "quiet", "quiet")
    asking = script_scenario("use screen\nwait 500ms\npaxos: put x 1\nwait 100ms\n", "asking", "asking")
    assert len(quiet.spec.services) == 5
    for scenario, until, count in ((quiet, 500_000, 3), (asking, 600_000, 4)):
        run = Run(scenario)
        run.play_to(until)
        recording = run.recording
        assert (
            len(tiles_of(render_film_page({"main": scenario}, "")))
            == len(tiles_of(render_film_page({"main": recording}, "")))
            == count
        )
    assert tiles_of(render_film_page({"main": recording}, "", tiles=("keeper", "raft"))) == ["keeper", "raft"]


def test_on_a_laptop_the_page_opens_at_the_first_action_with_the_whole_table_and_no_error(saved_play, tmp_path):
    page = render_film_page({"main": saved_play}, "Play")
    assert any(verdict == "expected" for _, verdict, _ in branch_of(page)["checks"])
    (tmp_path / "run.html").write_text(page, encoding="utf-8")
    edge = "document.querySelector('{}').getBoundingClientRect().{}".format
    with chromium(tmp_path / "profile") as browser:
        browser.open((tmp_path / "run.html").as_uri(), 1280, 800)
        browser.until(lambda: browser.texts(".impact tbody tr"))
        browser.value("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(done))))")
        assert browser.value(edge(".impact tfoot", "bottom")) <= browser.value(edge(".transport", "top"))
        assert browser.value(edge(".transport", "bottom")) <= 800
        assert browser.texts(".clock")[0].startswith("1.0000 s")
        assert "fresh-reads" in browser.texts(".verdict .pass")[0]
        assert set(browser.texts(".tick.expected")) == {"!"}
        assert "✗" not in "".join(browser.texts(".tick, .verdict, .results"))


def test_an_embedded_clip_has_no_table():
    assert branch_of(embed(Recording(Spec(), 1, (), 100_000)))["board"]["impact"] is None


def test_the_table_fits_a_phone_leads_to_its_actions_and_all_text_has_the_contrast_of_level_aa(exported, tmp_path):
    assert faint_cells(branch_of(exported)["board"]) == set()
    (tmp_path / "run.html").write_text(exported, encoding="utf-8")
    with chromium(tmp_path / "profile") as browser:
        browser.open((tmp_path / "run.html").as_uri(), 390, 800, phone=True)
        browser.until(lambda: browser.texts(".impact tbody tr"))
        assert browser.value("document.documentElement.scrollWidth") == 390
        assert any("lost" in text for text in browser.texts(".impact tbody .severe"))
        browser.value("document.querySelector('.impact tbody tr:last-child td').click()")
        assert browser.texts(".clock") == ["3.0000 s of 5.0000 s"]
        assert faint_texts(browser) == []
        browser.press("m")
        assert faint_texts(browser) == []
        assert browser.reported("Runtime.exceptionThrown") == []
