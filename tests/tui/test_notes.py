"""Notes on the dashboard are saved as captions at their instants, and leave the run as it is."""

from pathlib import Path
from random import Random

import pytest
from helpers.cheap_runs import replayed_digest
from helpers.screen.piloting import answer, opened, press
from helpers.screen.started import showing
from helpers.tiers import cases

from playground.cluster.session import Session
from playground.config.default_cluster import named_cluster, showcase
from playground.config.variation import varied
from playground.debugger.sharing.as_script import script_of_run
from playground.debugger.sharing.links import script_in
from playground.debugger.time_travel.branches import Caption
from playground.model.spec import Spec, service_of
from playground.runner.run import Run, played
from playground.scripts.files.scenario import read_file
from playground.scripts.files.script_comments import commentary_of
from playground.teaching.walkthroughs import walkthrough_of
from playground.teaching.walkthroughs.linked import linked_walkthrough
from playground.teaching.walkthroughs.stops import stops_at

TEXTS = ("The leader is down.", "kill n1", "exit: 0", "TODO", "> quoted", "...", "# a", "tiles: ring", '"a" or "b"')
TEXTS += ("set nodes=3", 'title = "x"', "Why?", "[bold]领导者[/]")
COMMANDS = ("kill n1", "restart n1", "heal", "isolate n2", "raft: put x 1", "raft: get x")


def small_cluster():
    return varied(named_cluster("dashboard", "test"), ["capacity=0", 'services=["raft"]', "nodes=3"])


def captions_of(script):
    """Return where a script's walkthrough stops, and its finished run."""
    run = played(read_file(script, "a.chaos"))
    stops = stops_at(commentary_of(script).captions, run)
    return [Caption(*stop.position, stop.text) for stop in stops], run


@pytest.mark.parametrize("seed", cases(quick=[1, 2], slow=range(3, 6), long=range(6, 100)))
def test_drawn_notes_come_back_at_their_positions_and_change_neither_digest_nor_verdict(seed):
    draw = Random(seed)
    session = Session(small_cluster(), seed)
    session.run_until(500_000)
    notes = []
    for _ in range(10):
        session.run_until(session.world.now + draw.choice((0, 0, 1, 120_000)))
        if draw.random() < 0.5:
            session.do(draw.choice(COMMANDS))
        else:
            notes.append(Caption(session.world.now, len(session.interventions), draw.choice(TEXTS)))
    session.run_until(session.world.now + draw.choice((0, 50_000)))
    recording = session.recording()

    captions, run = captions_of(script_of_run(recording, captions=notes))
    plain = played(read_file(script_of_run(recording), "a.chaos"))
    assert captions == notes
    assert (run.digest, run.result().verdict) == (plain.digest, plain.result().verdict)


def test_a_note_does_not_turn_a_pending_trigger_into_a_failure():
    session = Session(small_cluster(), 1)
    session.run_until(500_000)
    session.do("when n1 sends InstallSnapshot kill n1")
    session.run_until(700_000)
    _, run = captions_of(script_of_run(session.recording(), captions=[Caption(600_000, 1, "Nothing happens.")]))
    assert run.result().verdict == "pass"


@pytest.mark.slow
@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 20)))
async def test_a_saved_branch_has_exactly_the_notes_of_its_own_history(seed):
    draw = Random(seed)
    expected = []
    async with opened(spec=small_cluster()) as (app, _):
        for number in range(4):
            for _ in range(2):
                answer(app, f"wait {draw.choice((30, 200))}ms")
                text = f"{draw.choice(TEXTS)} {number}"
                answer(app, f"note {text}")
                expected.append((app.main.run.now, text))
            answer(app, f"go -{draw.choice((10, 100))}ms")
            answer(app, draw.choice(COMMANDS))
            expected = [(at, text) for at, text in expected if at <= app.main.run.now]
        answer(app, "wait 100ms")
        answer(app, "save mine.chaos")
        recording = app.main.run.session.recording()
    assert "playground learn mine.chaos" in app.main.tools.saving.on_quitting()

    script = Path("mine.chaos").read_text(encoding="utf-8")
    captions, _ = captions_of(script)
    assert [(caption.at, caption.text) for caption in captions] == expected
    run = Run.of(read_file(script, "mine.chaos"))
    run.play_to(recording.until)
    assert run.digest == replayed_digest(recording)


@pytest.mark.slow
async def test_a_note_follows_all_commands_of_one_key_and_quitting_keeps_it(tmp_path):
    async with opened(spec=showing("ring", "broker")) as (app, pilot):
        await press(pilot, "n")
        assert "Esc and then S" in answer(app, "note A node was added.")  # In the console, S is only a letter.
        commands = len(app.main.run.session.interventions)
        await press(pilot, "x")
        assert "A node was added." in answer(app, "note")
    assert "playground learn" in app.main.tools.saving.on_quitting()
    (file,) = tmp_path.rglob("session.chaos")
    (caption,), _ = captions_of(file.read_text())
    assert caption.commands == commands > 1


@pytest.mark.slow
async def test_a_script_is_not_saved_as_markdown():
    async with opened(spec=small_cluster()) as (app, _):
        assert "save demo.chaos" in answer(app, "save demo.md")
    assert not Path("demo.md").exists()


@pytest.mark.slow
async def test_a_service_a_node_a_key_and_a_bookmark_may_be_called_note():
    async with opened(spec=Spec(nodes=("note", "n2", "n3"), services=(service_of("raft", "note"),))) as (app, _):
        for line in ("note: put note 1", "note : get note", "kill note", "mark note", "go note"):
            answer(app, line)
        assert len(app.main.run.session.interventions) == 3
        assert "no script can describe" in answer(app, "note Hello.")


@pytest.mark.slow
@pytest.mark.parametrize("seen", [("ring", "raft", "broker"), ("paxos", "ring"), ("broker",)])
def test_the_walkthrough_has_the_tiles_that_were_visible(seen):
    session = Session(showcase(), 1)
    session.run_until(600_000)
    session.do("keeper: create /a")
    session.run_until(700_000)
    walkthrough = walkthrough_of(script_of_run(session.recording(), seen))
    assert {page.focus.tiles for page in walkthrough.lesson.pages} == {seen}


@pytest.mark.slow
async def test_share_copies_a_link_to_the_walkthrough_of_a_run_with_notes():
    async with opened(spec=small_cluster()) as (app, _):
        answer(app, "note Only this.")
        answer(app, "share")
        link = app.clipboard.removeprefix("playground learn ").strip('"')
    pages = linked_walkthrough(script_in(link)).lesson.pages
    assert pages[1].captions[0][0].text == "Only this."


@pytest.mark.slow
async def test_a_line_about_a_node_is_not_taken_for_a_mistyped_note():
    async with opened(spec=small_cluster()) as (app, _):
        assert "note" not in answer(app, "node n1")
        assert "note" in answer(app, "ntoe Hello")
