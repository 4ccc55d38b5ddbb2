"""However a run leaves the dashboard, its notes are in a script and its recordings have their results."""

import os
import re
import signal
import stat
import sys
from contextlib import suppress
from functools import cache
from pathlib import Path
from random import Random

import pytest
from helpers.screen.piloting import answer, opened, press
from helpers.tiers import cases
from msgspec.structs import replace

from playground.cli.handlers.screen import open_recording, show_cluster
from playground.cli.main import _main
from playground.cluster.failure import Crash
from playground.cluster.origin import Origin, SavedScript
from playground.cluster.recording import Recording, read, save
from playground.cluster.saved_files import keep_recording
from playground.cluster.session import Session
from playground.config.default_cluster import named_cluster
from playground.config.variation import varied
from playground.debugger.saved_runs.restoring import restored_branches
from playground.debugger.saved_runs.saving import origin_of
from playground.debugger.sharing.script_links import pack
from playground.debugger.sharing.sharing import read_stored
from playground.io.folders import state_folder
from playground.io.release import this_release
from playground.runner.run import played
from playground.scripts.files.scenario import load, read_file
from playground.scripts.files.script_comments import commentary_of, tiles_in
from playground.teaching.lessons.player import decided_bets
from playground.teaching.walkthroughs import walkthrough_of
from playground.teaching.walkthroughs.stops import stops_at
from tui.app import PlaygroundApp, play
from tui.dialogs.waiting import Waiting
from tui.live.pace import Pace
from tui.live.runs import ready_cluster_run
from tui.screens.restarting import Replaced, Shown

pytestmark = pytest.mark.slow

WALKTHROUGH = """\
# Does a booking survive the leader?
# Three servers store one key.
#
# > todo: this paragraph needs its quote.
# tiles: ring
set services=["raft", "ring"]
set nodes=3
set ring.preloaded_keys=0
seed 4

# Next, a client books a seat.
raft: put seat Ada
wait 300ms

# Next, the leader crashes.
at 1.6s kill leader(raft)
wait 400ms

# The end.
"""


def small_cluster():
    return varied(named_cluster("dashboard", "test"), ["capacity=0", 'services=["raft"]', "nodes=3"])


def saved_files(pattern):
    return sorted((state_folder() / "saved").glob(pattern))


def notes_in(files):
    return {comment.text for file in files for comment in commentary_of(file.read_text(encoding="utf-8")).captions}


def assert_recordings_have_results():
    assert saved_files("*.json")
    for file in saved_files("*.json"):
        origin = read(file.read_bytes(), file.name).origin
        assert origin.verdict
        assert origin.history is not None
        assert origin.events is not None


@pytest.fixture
def user(monkeypatch):
    """Return a function that makes the next dashboard run without a terminal, and paused, under a test's control."""
    run_async = PlaygroundApp.run_async
    monkeypatch.setattr("playground.cli.handlers.screen.can_show_screen", lambda: True)
    monkeypatch.setattr(Waiting, "after", 0.0)  # Every write is still in progress when its key has been handled.

    def control(actions):
        async def auto_pilot(pilot):
            pilot.app.main.run.paused = True
            await pilot.pause()
            await actions(pilot.app, pilot)

        monkeypatch.setattr(
            PlaygroundApp, "run_async", lambda app: run_async(app, headless=True, auto_pilot=auto_pilot)
        )

    return control


def raise_bug():
    raise KeyError("planted")


EXITS = {
    "q": lambda app: app.main.tools.action_leave(),
    "ctrl+c": lambda app: (app.action_help_quit(), app.action_help_quit()),
    "ctrl+q": lambda app: app.call_later(app.action_quit),
    "SIGTERM": lambda app: signal.raise_signal(signal.SIGTERM),
    "bug": lambda app: app.call_later(raise_bug),
}
if sys.platform != "win32":
    EXITS["SIGHUP"] = lambda app: signal.raise_signal(signal.SIGHUP)


@pytest.mark.parametrize("way", EXITS)
def test_every_exit_saves_the_notes_of_every_branch_and_the_results_of_every_recording(user, way, capfd):
    async def actions(app, pilot):
        for line in ("wait 100ms", "kill n1", "save", "note First.", "go -50ms", "kill n2", "note Second."):
            answer(app, line)
        EXITS[way](app)

    user(actions)
    with suppress(Crash):
        play(small_cluster())

    assert notes_in(saved_files("*.chaos")) == {"First.", "Second."}
    assert_recordings_have_results()
    printed = "".join(capfd.readouterr())
    for file in saved_files("*.chaos"):
        assert str(file) in printed
        assert sys.platform == "win32" or stat.S_IMODE(file.stat().st_mode) == 0o600


async def restart(app, pilot):
    app.post_message(Replaced(Shown(ready_cluster_run(small_cluster(), 3, Pace(1.0))), ""))
    earlier = app.main
    while app.main is earlier or not app.main.is_mounted:
        await pilot.pause()
    app.main.run.paused = True


@pytest.mark.parametrize("seed", cases(slow=[2], long=[1, *range(3, 60)]))
def test_every_note_of_a_random_session_ends_up_in_a_script_that_runs(user, seed, monkeypatch):
    draw = Random(seed)
    notes = set()
    monkeypatch.setattr(Waiting, "after", 60.0)  # A branch with other settings is ready before the next line.

    async def actions(app, pilot):
        for number in range(16):
            if draw.random() < 0.4:
                notes.add(f"Note {number}.")
                answer(app, f"note Note {number}.")
            names = app.main.run.branches.names
            lines = (
                "wait 60ms",
                "go -40ms",
                "go end",
                "kill n1",
                "restart n1",
                "put x 1",
                "setting network.latency=2ms",
            )
            lines += (f"switch {draw.choice(names)}", f"prune {draw.choice(names)}", "save", f"save {number}.toml")
            line = draw.choice((*lines, ""))
            if line:
                answer(app, line)
            else:
                await restart(app, pilot)
        EXITS[draw.choice(list(EXITS))](app)

    user(actions)
    with suppress(Crash):
        play(small_cluster())

    scripts = [*saved_files("*.chaos"), *Path().glob("*.chaos")]
    assert notes_in(scripts) == notes
    for script in scripts:
        played(load(str(script)))
    if saved_files("*.json"):
        assert_recordings_have_results()


async def test_notes_are_saved_on_exit_after_a_failed_save():
    async with opened(spec=small_cluster()) as (app, _):
        answer(app, "note Keep this.")
        assert "saved" not in answer(app, f"save {'x' * 300}.chaos")
    app.main.tools.saving.on_quitting()
    assert notes_in(saved_files("*.chaos")) == {"Keep this."}


async def test_without_a_directory_for_saved_runs_the_script_is_still_written_and_later_notes_are_printed():
    state_folder().mkdir(parents=True, exist_ok=True)
    (state_folder() / "saved").write_text("not a directory")
    async with opened(spec=small_cluster()) as (app, pilot):
        answer(app, "note First.")
        await press(pilot, "S")
        answer(app, "note Second.")
    assert "Second." in app.main.tools.saving.on_quitting()
    assert notes_in([Path("session.chaos")]) == {"First."}


async def test_a_full_disk_leaves_no_truncated_file():
    resource = pytest.importorskip("resource")
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    async with opened(spec=small_cluster()) as (app, _):
        answer(app, "kill n1")
    resource.setrlimit(resource.RLIMIT_FSIZE, (100, limits[1]))
    try:
        notice = app.main.tools.saving.on_quitting()
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    assert "Not saved" in notice
    assert os.listdir(state_folder() / "saved") == []


async def test_saving_a_run_again_keeps_the_results_in_its_file():
    async with opened(spec=small_cluster()) as (app, _):
        answer(app, "kill n1")
        recording = app.main.run.session.recording()
    file = keep_recording(recording, replace(origin_of(recording), verdict="fail"))
    content = file.read_bytes()
    assert file.name in app.main.tools.saving.on_quitting()
    assert file.read_bytes() == content


async def test_a_save_in_the_past_keeps_the_later_notes():
    async with opened(spec=small_cluster()) as (app, _):
        for line in ("note Later.", "go -100ms", "note Earlier.", "save mine.chaos"):
            answer(app, line)
    app.main.tools.saving.on_quitting()
    assert notes_in([Path("mine.chaos")]) == {"Earlier.", "Later."}


@cache
def run_of(script):
    """Return a script's finished run. Many ways of saving write the same script."""
    return played(read_file(script, "a.chaos"))


def comments_of(script):
    """Return a script's title, introduction and tiles, and its captions with the instants at which they stop."""
    scenario = read_file(script, "a.chaos")
    commentary = commentary_of(script)
    stops = [(stop.position.at, stop.text) for stop in stops_at(commentary.captions, run_of(script))]
    return scenario.question, commentary.introduction, tiles_in(script), stops


def play_file(name):
    show_cluster(name, seed=None, speed=None, glyphs=None, from_zero=False, coach=False)


OPENINGS = {
    "play": lambda: play_file("a.chaos"),
    "play a link": lambda: play_file(f"https://example.org/#script={pack(WALKTHROUGH, 'a.chaos')}"),
    "open": lambda: open_recording("a.chaos", why=False, check=""),
}


@pytest.mark.parametrize(
    ("opening", "line"),
    [("play", "note"), ("play", "go 1.5s"), ("play", "go 9s"), ("play a link", "note"), ("open", "note")],
)
def test_a_script_that_is_saved_again_has_all_its_comments_at_the_same_instants(user, opening, line):
    async def actions(app, pilot):
        assert app.main.view.viewpoint.tiles == ("ring",)
        answer(app, line)
        assert "The end." in answer(app, "note")
        answer(app, "save again.chaos")
        app.exit(0)

    Path("a.chaos").write_text(WALKTHROUGH)
    user(actions)
    OPENINGS[opening]()
    assert comments_of(Path("again.chaos").read_text()) == comments_of(WALKTHROUGH)
    assert not saved_files("session*.chaos")  # The captions are in the original, so the exit has none to save.


def test_a_command_and_a_note_in_the_middle_of_a_script_are_saved_with_the_rest_of_it(user):
    async def actions(app, pilot):
        for line in ("go 1.4s", "ring: put fruit pear", "note Mine.", "save again.chaos"):
            answer(app, line)
        app.exit(0)

    Path("a.chaos").write_text(WALKTHROUGH)
    user(actions)
    play_file("a.chaos")
    script = Path("again.chaos").read_text()
    first, *others = comments_of(WALKTHROUGH)[-1]
    assert comments_of(script)[-1] == [first, (1_400_000, "Mine."), *others]
    assert "pear" in script


QUESTION = "# ```predict\n# Up?\n# - Yes. {up(old)}\n#   why Not\n#     killed.\n# - No. {not up(old)}\n# ```\n"
ASKING = f"""\
set services=["ring", "raft"]
set nodes=3
set ring.preloaded_keys=0
let old = leader(raft)
# zoom: raft
# A crash.
{QUESTION}kill old
wait 20ms
{QUESTION}restart old
"""


@cache
def questions_of(script):
    """Return each question of a script with its answer, and the tiles of its scene."""
    lesson = walkthrough_of(script).lesson
    return [(bet.asked, bet.truths, lesson.pages[bet.page].focus.tiles) for bet in decided_bets(lesson).values()]


ANSWERED_AT_THE_END = f"""\
set services=["raft"]
set nodes=3
{QUESTION.replace("old", "n1")}wait 500ms
kill n1
wait 100ms
"""


@pytest.mark.parametrize("script", [ASKING, ANSWERED_AT_THE_END], ids=["names", "end"])
@pytest.mark.parametrize(("opening", "line"), [("play", "go 200ms"), ("play", "go 9s"), ("open", "note")])
def test_a_script_that_is_saved_again_has_its_questions_and_their_answers(user, script, opening, line):
    async def actions(app, pilot):
        answer(app, line)
        answer(app, "save again.chaos")
        app.exit(0)

    Path("a.chaos").write_text(script)
    user(actions)
    OPENINGS[opening]()
    assert questions_of(Path("again.chaos").read_text()) == questions_of(script)


CHECKED = """\
set services=["raft"]
set nodes=3
set expect.settle=7s
set expect.may_fail=liveness
wait 1s
let old = leader
expect up(old) for 100ms
show leader(raft)
# Next, the leader crashes.
kill old
expect not up(old)
wait until leader(raft) != old within 3s
# A new leader has taken over.
show leader(raft)
sometimes up(old)
expect up(old)
expect outage() < 3s
"""


def outcome_of(script):
    """Return what a script expects of its run, the results of its checks, and the values that it shows."""
    run = run_of(script)
    claims = [(claim.at, claim.held) for claim in run.script.claims]
    return run.scenario.expect, claims, [block.answer for block in run.script.shown], run.script.sometimes


@pytest.mark.parametrize(("opening", "line"), [("play", "note"), ("play", "go 1.2s"), ("open", "note")])
def test_a_script_that_is_saved_again_checks_and_shows_the_same(user, opening, line):
    async def actions(app, pilot):
        answer(app, line)
        answer(app, "save again.chaos")
        app.exit(0)

    Path("a.chaos").write_text(CHECKED)
    user(actions)
    OPENINGS[opening]()
    script = Path("again.chaos").read_text()
    assert outcome_of(script) == outcome_of(CHECKED)
    assert comments_of(script) == comments_of(CHECKED)


EVERYTHING = f"""\
# Does a booking survive the leader?
# Three servers store one key.
# tiles: raft
set services=["ring", "raft"]
set nodes=3
set ring.preloaded_keys=0
set expect.settle=7s
set expect.may_fail=liveness
wait 600ms
let old = leader(raft)
# Next, a follower crashes.
{QUESTION}kill follower(raft)
wait 100ms
show leader(raft)
# Next, it restarts.
restart it
wait 100ms
expect leader(raft) == old
# The end.
"""


def contents_of(script):
    return comments_of(script), questions_of(script), outcome_of(script)


def use_dashboard(user, opening, *lines):
    """Open the dashboard, enter the lines and quit. Return the first message in the status line."""
    seen = []

    async def actions(app, pilot):
        await pilot.pause()
        seen.append(app.main.status.plain)
        for line in lines:
            main = app.main
            answer(app, line)
            while line.startswith("load ") and (app.main is main or not app.main.is_mounted):
                await pilot.pause()
        app.exit(0)

    user(actions)
    opening()
    return seen[0]


def opening_of(argument):
    return lambda: open_recording(argument, why=False, check="")


def take_recording():
    """Move the recording that the dashboard has saved into the working directory, and return its name."""
    (file,) = saved_files("*.json")
    return str(file.replace("taken.json"))


def by_run(user, capfd, *options):
    _main(["run", "a.chaos", "--save", "a.json", *options])
    return "a.json"


def by_share(user, capfd, *options):
    _main(["share", "a.chaos", *options])
    return re.search(r"playground1:\S+", capfd.readouterr().out)[0]


def by_dashboard(user, capfd, opening, *lines):
    use_dashboard(user, OPENINGS[opening], *lines, "save")
    return take_recording()


SAVINGS = {
    "run --save": (by_run,),
    "share --line": (by_share, "--line"),
    "share --at": (by_share, "--at", "650ms"),
    "open and save": (by_dashboard, "open"),
    "play a part and save": (by_dashboard, "play", "go 650ms"),
}


@pytest.mark.parametrize("way", SAVINGS)
def test_a_recording_and_the_recording_of_that_hold_everything_that_their_script_had(user, way, capfd):
    Path("a.chaos").write_text(EVERYTHING)
    saving, *arguments = SAVINGS[way]
    use_dashboard(user, opening_of(saving(user, capfd, *arguments)), "save")
    use_dashboard(user, opening_of(take_recording()), "save again.chaos")
    assert contents_of(Path("again.chaos").read_text()) == contents_of(EVERYTHING)


def test_the_console_loads_a_recording_with_its_script(user, capfd):
    Path("a.chaos").write_text(EVERYTHING)
    use_dashboard(user, lambda: play(small_cluster()), f"load {by_run(user, capfd)}", "save again.chaos")
    assert contents_of(Path("again.chaos").read_text()) == contents_of(EVERYTHING)


def test_a_recording_keeps_the_checks_of_a_script_that_options_have_changed(user, capfd):
    Path("a.chaos").write_text('set services=["raft"]\nset nodes=3\nwait 500ms\nkill n4\nexpect not up(n4)\n')
    recording = by_run(user, capfd, "--set", "nodes=4", "--set", "expect.may_fail=liveness")
    use_dashboard(user, opening_of(recording), "save again.chaos")
    expect, claims, *_ = outcome_of(Path("again.chaos").read_text())
    assert (expect.may_fail, claims) == (("liveness",), [(500_000, True)])


@pytest.mark.parametrize(("lines", "commands"), [((), 3), (("go 650ms",), 2)], ids=["beside", "branch"])
def test_the_script_of_a_recording_continues_unless_its_branch_had_left_it(user, lines, commands):
    Path("a.chaos").write_text(EVERYTHING)
    use_dashboard(user, OPENINGS["play"], "go 680ms", *lines, "ring: put fruit pear")
    recordings = {len(read_stored(str(file)).recording.interventions): file for file in saved_files("*.json")}
    use_dashboard(user, opening_of(str(recordings[2])), "go +200ms", "save again.chaos")
    script = Path("again.chaos").read_text()
    assert len(run_of(script).recording_before_settling.interventions) == commands
    assert questions_of(script) == questions_of(EVERYTHING)


def without_script(path):
    """Rewrite a recording as release 2.0.0 saved it."""
    stored = read_stored(path)
    origin = replace(stored.origin, script=None, release=replace(stored.origin.release, version="2.0.0"))
    Path(path).write_bytes(save(stored.recording, origin))
    return path


def test_an_older_recording_reports_what_it_is_missing_and_gives_no_question_without_its_name(user, capfd):
    Path("a.chaos").write_text(
        EVERYTHING.replace("# Next, it restarts.\n", f"# Next, it restarts.\n{QUESTION.replace('old', 'n1')}")
    )
    notice = use_dashboard(user, opening_of(without_script(by_run(user, capfd))), "save again.chaos")
    assert "title, introduction, tiles, let, expect or show" in notice
    assert re.search("Omitted from again.chaos: 1 question .* title", "".join(capfd.readouterr()))
    assert questions_of(Path("again.chaos").read_text())[0][:2] == questions_of(Path("a.chaos").read_text())[1][:2]


def test_an_older_recording_still_accepts_its_loss_when_it_is_saved_again(user):
    released = Path(__file__).parents[1] / "released" / "8456c2d64" / "lost-write.json"
    use_dashboard(user, opening_of(str(released)), "go end", "save")
    assert read_stored(take_recording()).origin.verdict == "pass"


def test_the_script_in_a_recording_reads_no_file_without_consent(monkeypatch):
    monkeypatch.delenv("PLAYGROUND_RUN_PROGRAMS")
    Path("secret.txt").write_text("secret")
    script = SavedScript('# A title?\nset services=["ring"]\nat 1ms file put secret.txt\n')
    recording = Recording(read_file('set services=["ring"]\nwait 1s\n', "a.chaos").spec, 1, (), 0)
    branches = restored_branches(recording, Origin(this_release(), script=script))
    assert branches.current.script is None
    assert "secret.txt" in branches.preface.notice
    assert branches.preface.saved == script


def test_a_scenario_that_is_saved_from_a_script_has_its_title_and_accepts_the_same(user):
    Path("a.chaos").write_text(EVERYTHING)
    use_dashboard(user, OPENINGS["open"], "save again.toml")
    saved, original = load("again.toml"), load("a.chaos")
    assert (saved.title, saved.story, saved.expect.may_fail) == (original.title, original.story, ("liveness",))
    assert saved.expect.settle == original.expect.settle


def test_the_exit_names_the_file_that_is_missing_the_checks_of_its_script(user, capsys):
    async def actions(app, pilot):
        answer(app, "save again.toml")
        app.exit(0)

    Path("a.chaos").write_text(CHECKED)
    user(actions)
    play_file("a.chaos")
    printed = capsys.readouterr()
    assert "Omitted from again.toml: 8 steps" in printed.out + printed.err


def test_the_recording_of_a_crash_in_the_simulation_has_the_results_up_to_the_crash(user, monkeypatch):
    execute = Session._execute

    def execute_with_bug(session, command, *arguments):
        done = execute(session, command, *arguments)
        if "kill n2" in done.text:
            raise_bug()
        return done

    async def actions(app, pilot):
        app.call_later(answer, app, "kill n2")

    monkeypatch.setattr(Session, "_execute", execute_with_bug)
    user(actions)
    with pytest.raises(Crash) as crash:
        play(small_cluster())
    (file,) = saved_files("*.json")
    assert file.name in crash.value.again
    assert_recordings_have_results()
    assert read(file.read_bytes(), file.name).origin.verdict == "fail"
