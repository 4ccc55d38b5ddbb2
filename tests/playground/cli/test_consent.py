"""No file starts a program, or reads a file outside its directory, without the user's consent."""

from __future__ import annotations

import io
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from playground import BadInput, open_cluster, run_simulated
from playground.cli.main import _main
from playground.scripts.files.built_in import LABS
from playground.scripts.files.scenario import load
from playground.testing.markers import read_markers

RUN_PROGRAMS = "PLAYGROUND_RUN_PROGRAMS"
QUESTION = "Allow that? [y/N]"
MARK = "import ctypes\nctypes.CDLL(None).mkdir(b'ran', 0o700)\nimport beside\nprint('started')\n"
"""Only native code can change a real file from within a simulated program."""
CLUSTER = '[cluster]\nnodes = 2\nservices = ["program"]\nprogram = {program = "mark.py", on = ["n2: mark.py 2"]}\n'
FRONT_MATTER = 'title = "t"\nabout = "a"\norder = 1\nseed = 1\n'
SCRIPT_HEADER = 'set services=["program"]\nset nodes=1\n'
FILES = {
    "mark.py": MARK,
    "beside.py": "",
    "theirs.toml": f'title = "t"\nsteps = "wait 10ms"\n{CLUSTER}',
    "theirs.chaos": f"{SCRIPT_HEADER}set program.program=mark.py\nwait 10ms\n",
    "theirs.md": f"+++\n{FRONT_MATTER}{CLUSTER}+++\n\nText.\n\n```run\nwait 10ms\n```\n\nEnd.\n",
}

needs_posix = pytest.mark.skipif(os.name != "posix", reason="it needs the C library, a shell script or a symbolic link")


class Terminal(io.StringIO):
    def isatty(self):
        return True


@pytest.fixture(autouse=True)
def _in_a_directory(tmp_path, monkeypatch):
    (tmp_path / "work").mkdir()
    monkeypatch.chdir(tmp_path / "work")
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.setenv("PLAYGROUND_APPROVED_PROGRAMS", "")
    monkeypatch.delenv(RUN_PROGRAMS, raising=False)
    for name, text in FILES.items():
        Path(name).write_text(text, encoding="utf-8")


def playground(line):
    """Run a command as if in a new process, which has only the state directory to go by."""
    os.environ["PLAYGROUND_APPROVED_PROGRAMS"] = ""
    return _main(line.split())


def questions(action, answer="y\n"):
    """Count the questions that an action asks on a terminal."""
    os.environ["PLAYGROUND_APPROVED_PROGRAMS"] = ""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(sys, "stdin", Terminal(answer))
        patch.setattr(sys, "stderr", output := Terminal())
        action()
    return output.getvalue().count(QUESTION)


@pytest.mark.parametrize("file", ["theirs.toml", "theirs.chaos"])
@pytest.mark.parametrize("command", ["run", "open", "export --html x.html", "share", "sweep", "why", "shrink", "trace"])
def test_without_a_terminal_a_program_is_rejected_with_the_way_to_allow_it(command, file, capsys):
    assert playground(f"{command} {file}") == 2
    error = capsys.readouterr().err
    assert ("mark.py" in error, f"{RUN_PROGRAMS}=1" in error, Path("ran").exists()) == (True, True, False)


@pytest.mark.parametrize("file", ["theirs.toml", "theirs.chaos"])
@pytest.mark.parametrize("changed", ["file", "mark.py", "beside.py"])
def test_one_answer_holds_until_the_file_or_its_program_changes(file, changed):
    assert [questions(lambda: load(file)) for _ in range(2)] == [1, 0]
    with open(file if changed == "file" else changed, "a", encoding="utf-8") as edited:
        edited.write("# edited\n")
    assert questions(lambda: load(file)) == 1


def test_web_needs_consent_for_a_node_before_it_serves_since_a_tab_cannot_ask(monkeypatch, capsys):
    monkeypatch.setattr("playground.cli.handlers.browser.find_spec", lambda name: None)  # It could not serve anyway.
    cluster = '[cluster]\nservices = ["maelstrom"]\nmaelstrom.node = "mark.py"\n'
    Path("node.toml").write_text(f'title = "t"\n{cluster}', encoding="utf-8")
    assert playground("web node.toml") == 2
    assert RUN_PROGRAMS in capsys.readouterr().err


def test_neither_a_no_nor_the_variable_is_remembered(monkeypatch):
    assert questions(lambda: playground("run theirs.toml"), "\n") == 1
    assert not Path("ran").exists()
    monkeypatch.setenv(RUN_PROGRAMS, "1")
    assert questions(lambda: load("theirs.toml")) == 0
    monkeypatch.delenv(RUN_PROGRAMS)
    assert questions(lambda: load("theirs.toml")) == 1


def test_consent_does_not_extend_to_a_copy_in_another_directory():
    shutil.copytree(".", "../copy")
    assert [questions(lambda path=path: load(path)) for path in ("theirs.toml", "../copy/theirs.toml")] == [1, 1]


def test_nothing_is_asked_while_the_screen_has_the_terminal(monkeypatch):
    monkeypatch.setattr(Terminal, "fileno", lambda self: -1)  # As in Textual's replacement for standard error.
    with pytest.raises(BadInput, match=RUN_PROGRAMS):
        questions(lambda: load("theirs.toml"))


@needs_posix
@pytest.mark.parametrize("line", ["run theirs.toml", "learn theirs.md --text", "learn theirs.md --check"])
def test_a_programs_interpreter_does_not_start_before_consent(line):
    Path("bin").mkdir()
    Path("bin/python").write_text("#!/bin/sh\nmkdir ran\n", encoding="utf-8")
    Path("bin/python").chmod(0o755)
    for name in ("theirs.toml", "theirs.md"):
        Path(name).write_text(FILES[name].replace('"mark.py"', '"bin/python mark.py"'), encoding="utf-8")
    playground(line)
    assert not Path("ran").exists()


@needs_posix
@pytest.mark.parametrize("line", ["mark.py", ".venv/bin/python mark.py"])
def test_a_new_or_changed_interpreter_needs_consent_again(line, monkeypatch):
    monkeypatch.delenv("VIRTUAL_ENV", raising=False)
    assert questions(lambda: load("theirs.toml")) == 1
    Path("theirs.toml").write_text(FILES["theirs.toml"].replace('"mark.py"', f'"{line}"'), encoding="utf-8")
    Path(".venv/bin").mkdir(parents=True)
    Path(".venv/pyvenv.cfg").touch()
    for version in (1, 2):
        Path(".venv/bin/python").write_text(f"#!/bin/sh\n# {version}\n", encoding="utf-8")
        assert [questions(lambda: load("theirs.toml")) for _ in range(2)] == [1, 0]


@needs_posix
@pytest.mark.slow
def test_a_program_on_the_command_line_needs_no_consent_and_neither_does_its_recording(monkeypatch):
    Path("plain.chaos").write_text(f"{SCRIPT_HEADER}wait 10ms\n", encoding="utf-8")
    assert playground("run plain.chaos --set program.program=mark.py --save run.json") == 0
    assert Path("ran").exists()
    assert playground("replay run.json") == 0
    monkeypatch.setenv("XDG_STATE_HOME", str(Path("elsewhere").absolute()))
    assert playground("replay run.json") == 3


@pytest.mark.slow
def test_a_failure_that_was_saved_here_runs_without_a_question(monkeypatch):
    Path("app.py").write_text("import time\ntime.sleep(0.1)\nraise RuntimeError('broken')\n", encoding="utf-8")
    Path("rules.py").write_text("from playground import always\n@always\ndef fine(servers): return True\n", "utf-8")
    assert playground("test app.py --as programs --seeds 1 --jobs 1 --rules rules.py --to failure.toml") == 1
    lines = ("run failure.toml", "test app.py failure.toml --jobs 1")
    assert [playground(line) for line in lines] == [1, 1]
    monkeypatch.setenv("XDG_STATE_HOME", str(Path("elsewhere").absolute()))
    assert [playground(line) for line in lines] == [2, 2]


@pytest.mark.slow
def test_the_commands_for_a_failure_of_ones_own_program_work_after_each_edit(capsys, monkeypatch):
    def edit(text):
        Path("app.py").write_text(f"import time\ntime.sleep(0.1)\n{text}\n", encoding="utf-8")

    edit("raise RuntimeError")
    assert playground("test app.py --as programs --crashes-only --seeds 1 --jobs 1") == 1
    assert "playground run app-failure.toml" in capsys.readouterr().out
    edit("import beside\nraise RuntimeError")
    assert [playground(f"{command} app-failure.toml") for command in ("run", "why")] == [1, 0]
    edit("print('fixed')")
    assert playground("run app-failure.toml") == 0

    # The consent covers only this file with this program.
    assert playground("run theirs.toml") == 2
    saved = Path("app-failure.toml").read_text(encoding="utf-8")
    Path("altered.toml").write_text(saved.replace('"app.py"', '"app.py --other"'), encoding="utf-8")
    edit("print('edited again')")
    assert playground("run altered.toml") == 2
    shutil.copytree(".", "../copy")
    monkeypatch.chdir("../copy")
    assert playground("run app-failure.toml") == 2


@pytest.mark.slow
def test_the_saved_failure_of_a_simulated_test_runs_after_an_edit():
    text = "import pytest\n@pytest.mark.simulated(seeds=1)\ndef test_it():\n    assert {}\n"
    Path("test_mine.py").write_text(text.format(False), encoding="utf-8")
    alone = os.environ | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}  # The other plugins take seconds to import.
    command = [sys.executable, "-m", "pytest", "-p", "cluster_playground", "test_mine.py", "--chaos-reports", "found"]
    assert subprocess.run(command, env=alone, capture_output=True, check=False).returncode == 1
    (saved,) = Path("found").glob("*.toml")
    Path("test_mine.py").write_text(text.format(True), encoding="utf-8")
    assert playground(f"run {saved.as_posix()}") == 0


@pytest.mark.slow
def test_a_saved_run_of_a_program_that_was_only_allowed_needs_consent_after_an_edit():
    assert questions(lambda: playground("run theirs.toml --save run.json")) == 1
    assert playground("replay run.json") == 0
    Path("beside.py").write_text("# edited\n", encoding="utf-8")
    assert questions(lambda: playground("replay run.json")) == 1


def test_the_api_follows_the_rule():
    async def main():
        async with open_cluster("theirs.toml"):
            pass

    with pytest.raises(BadInput, match=RUN_PROGRAMS):
        run_simulated(main)


def test_a_marker_may_name_a_scenario_of_its_own_project():
    arguments = Path("test_it.py").absolute(), "test_it", {"scenario": "theirs.toml"}, None, None
    with pytest.raises(BadInput, match=RUN_PROGRAMS):
        read_markers(*arguments, project=Path("other").absolute())
    assert read_markers(*arguments, project=Path.cwd())


def test_the_rules_of_a_lab_need_consent_unless_it_is_built_in(capsys):
    shutil.copytree(LABS / "echo-lab", "lab")
    Path("lab/rules.py").write_text("from playground import always\nopen('ran', 'w').close()\n", encoding="utf-8")
    for line in ("grade lab lab", "run lab/1-correct/1-echo.toml --node lab/echo.py"):
        assert playground(line) == 2
        assert "rules.py" in capsys.readouterr().err
    assert not Path("ran").exists()
    assert playground(f"run ring-lab/1-place/1-three-servers --node {LABS / 'ring-lab' / 'ring.py'}") != 2


@needs_posix
@pytest.mark.parametrize(
    ("path", "is_asked"),
    [
        ("scripts/data.txt", False),
        ("input", False),
        ("private.txt", True),
        ("scripts/../private.txt", True),
        ("scripts/link.txt", True),
        ("scripts/.key", True),
        ("scripts-2/data.txt", True),
    ],
)
def test_a_script_reads_only_visible_files_in_its_own_directory_unasked(path, is_asked):
    for name in ("scripts/data.txt", "scripts/.key", "scripts-2/data.txt", "private.txt"):
        Path(name).parent.mkdir(exist_ok=True)
        Path(name).write_text("text", encoding="utf-8")
    Path("scripts/link.txt").symlink_to("../private.txt")
    Path("scripts/put.chaos").write_text(f"after 1s: ring: file put {path}\n", encoding="utf-8")
    assert questions(lambda: load("scripts/put.chaos")) == is_asked


def test_a_lesson_reads_no_file_outside_its_directory_unasked(capsys):
    Path("../private.txt").write_text("text", encoding="utf-8")
    lesson = FILES["theirs.md"].replace(CLUSTER, '[cluster]\nservices = ["ring"]\n')
    Path("put.md").write_text(lesson.replace("wait 10ms", "file put ../private.txt"), encoding="utf-8")
    assert playground("learn put.md --plain") == 2
    assert "PLAYGROUND_READ_FILES=1" in capsys.readouterr().err
