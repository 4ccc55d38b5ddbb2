"""Without --force, a command replaces only its own unedited output. A file that nobody named replaces nothing."""

import json
import os
import random
import shutil
import stat
from pathlib import Path

import pytest
from helpers.platforms import needs_unix
from helpers.releases import playground

from playground.cluster.recording import Recording
from playground.cluster.saved_files import keep_new, keep_recording
from playground.io.errors import BadInput
from playground.io.output_file import Output
from playground.model.spec import Spec

SCRIPT = 'set services=["raft"]\nwait 500ms\n'
COMMANDS = [
    "run a.chaos --markdown",
    "run a.chaos --save",
    "run a.chaos --json",
    "run a.chaos --junit",
    "run a.chaos --history",
    "trace a.chaos --format perfetto --output",
]


@pytest.fixture(autouse=True)
def _in_an_empty_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("a.chaos").write_text(SCRIPT, encoding="utf-8")


@pytest.mark.slow
@pytest.mark.parametrize("command", COMMANDS)
def test_a_command_replaces_its_own_output_until_somebody_edits_it(command, tmp_path, monkeypatch):
    words = command.split()
    assert playground(*words, "first").code == 0

    # A CI job may get the file from a checkout, and has a new home directory each time.
    shutil.copyfile("first", "out")
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "another-home"))
    assert playground(*words, "out", "--seed", 2).code == 0

    edited = Path("out").read_bytes().replace(b"1", b"2", 1)
    Path("out").write_bytes(edited)
    rejected = playground(*words, "out")
    assert (rejected.code, Path("out").read_bytes()) == (2, edited)
    assert "--force" in rejected.err
    assert playground(*words, "out", "--force").code == 0
    assert playground(*words, "out").code == 0


@pytest.mark.parametrize(
    ("command", "content"),
    [
        ("run a.chaos --history", '{"process":"a","type":"invoke","f":"read","key":"x","value":null}\n'),
        ("trace a.chaos --format perfetto --output", '{"traceEvents": []}'),
    ],
)
def test_another_programs_file_in_the_same_format_is_kept(command, content):
    Path("out").write_text(content, encoding="utf-8")
    assert playground(*command.split(), "out").code == 2
    assert Path("out").read_text(encoding="utf-8") == content


def test_a_recording_that_the_dashboard_saved_is_kept():
    path = keep_recording(Recording(Spec(), 1, (), 0))
    assert playground("run", "a.chaos", "--save", path).code == 2


@pytest.mark.parametrize("seed", range(20))
def test_any_content_is_recognised_and_any_edit_is_noticed(seed):
    draw = random.Random(seed)
    pieces = [bytes(draw.choices(b"ab \t\n", k=draw.randrange(5))) for _ in range(draw.randrange(4))] + [b"a"]
    draw.shuffle(pieces)
    Output("--json", "out").write(iter(pieces))
    written = Path("out").read_bytes()
    assert written.rstrip() == b"".join(pieces).rstrip()
    Output("--json", "out")
    with pytest.raises(BadInput, match="--force"):
        Output("--save", "out")

    at = draw.randrange(len(written))
    for edited in (written[:at] + b"x" + written[at:], written[:at] + written[at + 1 :], written + b"\n"):
        Path("out").write_bytes(edited)
        with pytest.raises(BadInput, match="--force"):
            Output("--json", "out")


def test_the_checksum_does_not_change_the_data():
    Output("--history", "out").write([b'{"a":1}\n', b'{"a":2}\n'])
    assert [json.loads(line) for line in Path("out").read_bytes().splitlines()] == [{"a": 1}, {"a": 2}]


@pytest.mark.parametrize("option", ["--markdown", "save"])
def test_a_file_that_appears_during_the_run_is_kept(option):
    output = Output(option, "out")
    Path("out").write_bytes(b"mine")
    with pytest.raises(BadInput, match="already exists"):
        output.write(b"report")
    assert Path("out").read_bytes() == b"mine"


def test_an_unnamed_file_takes_a_free_name_unless_it_is_already_saved():
    paths = [keep_new(Path("saved"), "run", ".txt", content) for content in (b"a", b"b", b"a")]
    assert [path.name for path in paths] == ["run.txt", "run-2.txt", "run.txt"]
    assert {path.read_bytes() for path in Path("saved").iterdir()} == {b"a", b"b"}


@needs_unix
def test_only_its_owner_can_read_a_recording_that_was_saved_unasked():
    path = keep_recording(Recording(Spec(), "private", (), 0))
    assert stat.S_IMODE(path.stat().st_mode) == 0o600


def test_a_failed_save_leaves_no_file(monkeypatch):
    def disk_is_full(*_):
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(os, "replace", disk_is_full)
    with pytest.raises(BadInput, match="No space left"):
        keep_new(Path("saved"), "run", ".txt", b"a")
    assert not os.listdir("saved")


@pytest.mark.slow
@needs_unix
def test_a_second_failure_does_not_replace_the_first():
    first = Path("app-failure.toml")
    Path("app.py").write_text("import time\ntime.sleep(1)\nraise RuntimeError('one')\n", encoding="utf-8")
    assert playground("test", "app.py", "--as", "programs", "--seeds", 1).code == 1
    annotated = b"# Seen in production.\n" + first.read_bytes()
    first.write_bytes(annotated)

    Path("app.py").write_text("import time\ntime.sleep(2)\nraise ValueError('two')\n", encoding="utf-8")
    ran = playground("test", "app.py", "--as", "programs", "--seeds", 1)
    assert (ran.code, first.read_bytes()) == (1, annotated)
    assert "app-failure-2.toml" in ran.out
    assert stat.S_IMODE(Path("app-failure-2.toml").stat().st_mode) == 0o600
