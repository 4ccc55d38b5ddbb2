"""Input and output: files, streams, and texts that could control a terminal."""

from __future__ import annotations

import io
import os
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.platforms import needs_linux, needs_unix

from playground.cli.main import _main
from playground.io.errors import BadInput
from playground.io.escaping import as_argument, brief, visible, visible_json, visible_lines, written
from playground.io.input_file import read_text
from playground.io.output_file import outputs
from playground.io.terminal import Outlet

STORY = 'title = "A \\u001b[31mred\\u202e title\\nof two lines"\nsteps = "wait 1ms"\n'


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """An empty working folder with a scenario."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "story.toml").write_text(STORY, encoding="utf-8")
    return tmp_path


# ---------------------------------------------------------------- texts


def test_what_commands_a_terminal_is_shown() -> None:
    assert visible("a\x1b[31m\u202eb\x9b\r\n\udcff") == r"a\x1b[31m\u202eb\x9b\x0d\x0a\xff"
    assert visible_lines("a\n\tb\x07") == "a\n\tb\\x07"
    assert visible("ñ ✓ 語 👍") == "ñ ✓ 語 👍"


def test_what_a_mistake_repeats_is_never_long() -> None:
    assert len(brief("x" * 10_000)) == 80
    assert written(10**5_000) == "this int"


def test_json_says_the_same_without_commanding_the_terminal() -> None:
    assert visible_json('{"a":"\u202eb\x9b"}') == r'{"a":"\u202eb\u009b"}'


def test_a_path_is_quoted_for_a_shell() -> None:
    assert as_argument("a.toml") == "a.toml"
    assert as_argument("my file.toml") == "'my file.toml'"
    assert as_argument("it's\udcff.toml") == r"$'it\'s\xff.toml'"


def test_the_title_of_a_file_does_not_colour_the_report(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    _main(["run", "story.toml"])
    assert r"✓ story: A \x1b[31mred\u202e title\x0aof two lines" in capsys.readouterr().out


@pytest.mark.parametrize(
    "arguments", [["run", "\x1b[31mx"], ["\x1b[31mx"], ["run", "x", "--\x1b[31mx"], ["learn", "\x1b"]]
)
def test_a_mistake_does_not_repeat_commands_to_the_terminal(
    arguments: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    assert _main(arguments) == 2
    assert capsys.readouterr().err.rstrip("\n").isprintable()


# ---------------------------------------------------------------- reading


def test_a_byte_order_mark_is_no_part_of_the_text(folder: Path) -> None:
    (folder / "marked").write_bytes(b"\xef\xbb\xbftitle\r\nsteps")
    assert read_text("marked") == "title\nsteps"


def test_a_file_is_read_up_to_its_bound(folder: Path) -> None:
    (folder / "long").write_bytes(b"x" * 11_000)
    with pytest.raises(BadInput, match="long is too large: the limit is 10 kB"):
        read_text("long", 10_000)


@needs_unix
@pytest.mark.parametrize("command", [["run"], ["check"], ["replay"]])
@pytest.mark.parametrize("path", ["/dev/zero", ".", "\0"])
def test_what_is_no_file_is_not_read(
    folder: Path, command: list[str], path: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert _main([*command, path]) == 2
    assert len(capsys.readouterr().err.splitlines()) == 1


@needs_unix
def test_a_pipe_is_read(folder: Path) -> None:
    reading, writing = os.pipe()
    os.write(writing, STORY.encode())
    os.close(writing)
    assert _main(["run", f"/dev/fd/{reading}"]) == 0


@needs_unix
def test_a_pipe_without_a_writer_does_not_wait_for_ever(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("playground.io.input_file.PIPE_TIMEOUT", 0.01)
    os.mkfifo("pipe")
    with pytest.raises(BadInput, match="it is a pipe without a writer"):
        read_text("pipe")


@needs_unix
def test_a_pipe_may_keep_its_reader_waiting(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("playground.io.input_file.PIPE_TIMEOUT", 0.01)
    with subprocess.Popen("sleep 0.1; echo late", shell=True, stdout=subprocess.PIPE) as writer:
        assert writer.stdout is not None
        assert read_text(f"/dev/fd/{writer.stdout.fileno()}") == "late\n"


def test_a_closed_standard_input_is_a_sentence(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(sys, "stdin", None)
    assert _main(["check", "-"]) == 2
    assert "standard input is closed" in capsys.readouterr().err


# ---------------------------------------------------------------- writing


def test_a_file_of_another_kind_is_written_over_only_by_force(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (folder / "notes").write_text("mine", encoding="utf-8")
    assert _main(["run", "story.toml", "--save", "notes"]) == 2
    assert (folder / "notes").read_text(encoding="utf-8") == "mine"
    assert _main(["run", "story.toml", "--save", "notes", "--force"]) == 0
    assert _main(["replay", "notes"]) == 0


@pytest.mark.slow
@pytest.mark.parametrize("option", ["--json", "--save", "--history"])
def test_what_an_option_has_written_it_writes_again(folder: Path, option: str) -> None:
    """The workload makes the history non-empty."""
    (folder / "busy.toml").write_text('title = "T"\nsteps = "wait 1s"\n[workload]\n', encoding="utf-8")
    assert _main(["run", "busy.toml", option, "out"]) == 0
    first = (folder / "out").read_bytes()
    assert _main(["run", "busy.toml", option, "out", "--seed", "2"]) == 0
    assert first != (folder / "out").read_bytes()
    assert sorted(os.listdir()) == ["busy.toml", "out", "story.toml"]


@pytest.mark.parametrize(
    ("paths", "sentence"),
    [
        ({"--json": "story.toml"}, "--json story.toml would overwrite its own input"),
        ({"--json": "./story.toml"}, "would overwrite its own input"),
        ({"--json": "a", "--save": "./a"}, "would write to the same file"),
        ({"--json": "none/a"}, "directory none does not exist"),
        ({"--json": "."}, "is a directory"),
        ({"--json": ""}, "--json requires a file path"),
    ],
)
def test_what_cannot_be_written_is_reported_before_anything_runs(
    folder: Path, paths: dict[str, str], sentence: str
) -> None:
    with pytest.raises(BadInput, match=sentence):
        outputs(paths, force=True, inputs=("story.toml",))


# ---------------------------------------------------------------- streams


def test_a_locale_without_check_marks_gets_signs_that_it_has() -> None:
    written = io.BytesIO()
    stream = io.TextIOWrapper(written, encoding="ascii", write_through=True)
    Outlet(stream, True).write("✓ é│")
    assert written.getvalue() == rb"v \xe9|"


@pytest.mark.slow
@needs_linux
def test_a_reader_that_has_enough_does_not_change_the_exit_code(folder: Path) -> None:
    command = [sys.executable, "-m", "playground", "run", "story.toml"]
    reading, writing = os.pipe()
    os.close(reading)
    with open("/dev/full", "wb") as full:
        ran = subprocess.run(command, stdout=writing, stderr=full, check=False)
    os.close(writing)
    assert ran.returncode == 0


def test_a_terminal_that_claims_no_width_gets_a_report(
    folder: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("COLUMNS", "0")
    assert _main(["run", "raft-leader-crash"]) == 0
    assert "raft-leader-crash: A leader" in capsys.readouterr().out


@pytest.mark.slow
@needs_unix
def test_what_the_system_refuses_is_not_blamed_on_standard_output(folder: Path) -> None:
    command = f"mkdir gone; cd gone; rmdir ../gone; {sys.executable} -m playground run raft-leader-crash --json x"
    ran = subprocess.run(["bash", "-c", command], stderr=subprocess.PIPE, text=True, check=False)
    assert (ran.returncode, ran.stderr) == (2, "playground: x cannot be written: No such file or directory\n")


@pytest.mark.slow
@needs_linux
def test_a_full_disk_under_standard_output_is_reported(folder: Path) -> None:
    command = [sys.executable, "-m", "playground", "run", "story.toml"]
    with open("/dev/full", "wb") as full:
        ran = subprocess.run(command, stdout=full, stderr=subprocess.PIPE, text=True, check=False)
    assert (ran.returncode, ran.stderr) == (2, "playground: standard output: No space left on device\n")
