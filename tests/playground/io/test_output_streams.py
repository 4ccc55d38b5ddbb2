"""An output may go to an open stream, which keeps what it has. One that cannot be written is rejected at once."""

import errno
import json
import os
import subprocess
import sys
import tempfile
from contextlib import contextmanager
from pathlib import Path
from xml.etree import ElementTree

import pytest
from helpers.platforms import needs_linux, needs_unix
from helpers.releases import playground

from playground.io.errors import BadInput
from playground.io.output_file import Output, outputs
from playground.runner import Run

SCRIPT = 'set services=["raft"]\nset nodes=1\nput x 1\n'
HISTORY = """\
{"process":1,"type":"invoke","f":"write","value":1}
{"process":1,"type":"ok","f":"write","value":1}
{"process":1,"type":"invoke","f":"read","value":null}
{"process":1,"type":"ok","f":"read","value":1}
"""
REPORT = b'{"generator":"playground","a":1}\n'
NOBODY = 65_534


@pytest.fixture(autouse=True)
def _in_an_empty_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("a.chaos").write_text(SCRIPT, encoding="utf-8")
    Path("h.jsonl").write_text(HISTORY, encoding="utf-8")


def json_lines(text):
    return [json.loads(line) for line in text.splitlines()]


# ---------------------------------------------------------------- standard streams


@pytest.mark.parametrize(
    "command",
    [
        "run a.chaos --markdown",
        "run a.chaos --history",
        "run a.chaos --events-to",
        "run a.chaos --save",
        "check h.jsonl --svg",
        "trace a.chaos --output",
        pytest.param("check h.jsonl --html", marks=pytest.mark.slow),
        pytest.param("export a.chaos --html", marks=pytest.mark.slow),
        pytest.param("run a.chaos --seeds 2 --jobs 1 --markdown", marks=pytest.mark.slow),
    ],
)
def test_standard_output_gets_exactly_what_a_file_gets(command):
    assert playground(*command.split(), "out").code == 0
    ran = playground(*command.split(), "-")
    assert (ran.code, ran.out) == (0, Path("out").read_text(encoding="utf-8"))
    assert not Path("-").exists()


@pytest.mark.parametrize("path", ["-", "/dev/stdout"])
def test_a_report_on_standard_output_replaces_the_terminals(path):
    ran = playground("run", "a.chaos", "--json", path)
    assert (json.loads(ran.out)["verdict"], ran.err) == ("pass", "")


@pytest.mark.slow
def test_a_comparisons_report_on_standard_output_replaces_its_table():
    command = ("run", "a.chaos", "--compare", "nodes=1,3", "--seeds", 1, "--jobs", 1)
    table = playground(*command).out
    ran = playground(*command, "--markdown", "-")
    assert ran.out.startswith("<!--")
    assert table.splitlines()[0] not in ran.err


def test_the_verdict_moves_to_standard_error_if_standard_output_has_none():
    ran = playground("run", "a.chaos", "--history", "-")
    assert json_lines(ran.out)
    assert "✓ a.chaos" in ran.err


def test_a_report_on_standard_error_leaves_the_terminals_in_place():
    ran = playground("run", "a.chaos", "--junit", "/dev/stderr")
    assert ElementTree.fromstring(ran.err).get("failures") == "0"
    assert "✓ a.chaos" in ran.out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "suites"), [("run b.chaos a.chaos", 2), ("sweep b.chaos --seeds 2 --jobs 1 --no-store", 1)]
)
def test_standard_output_gets_one_document_for_all_runs_and_no_annotations(command, suites, monkeypatch):
    monkeypatch.setenv("GITHUB_ACTIONS", "true")
    Path("b.chaos").write_text(f"{SCRIPT}kill n1\nexpect leader(raft) == n1\n", encoding="utf-8")
    ran = playground(*command.split(), "--junit", "-")
    assert (ran.code, len(ElementTree.fromstring(ran.out))) == (1, suites)
    assert "::error" in ran.err


@pytest.mark.parametrize(
    "command",
    [
        "run a.chaos --junit - --markdown /dev/stdout",
        "run a.chaos --junit /dev/stderr --markdown /dev/stderr",
        "run a.chaos --json --history -",
        "run a.chaos --events --html -",
        "sweep a.chaos --json --junit -",
        "check h.jsonl --json --svg -",
        "serve raft --json --history -",
        "placement --plot --json /dev/stdout",
    ],
)
def test_two_outputs_on_one_stream_are_rejected(command):
    ran = playground(*command.split())
    assert (ran.code, ran.out) == (2, "")
    assert "would write to standard" in ran.err


@pytest.mark.slow
@needs_unix
@pytest.mark.parametrize("options", ["/dev/stdout --force >> log", "/dev/stderr 2>> log", "log >> log"])
def test_a_redirected_file_keeps_its_lines(options):
    Path("log").write_text("earlier\n", encoding="utf-8")
    command = f'"$0" -m playground run a.chaos --markdown {options} && echo later >> log'
    subprocess.run(["sh", "-c", command, sys.executable], stdout=subprocess.DEVNULL, check=True)
    assert playground("run", "a.chaos", "--markdown", "out").code == 0
    assert Path("log").read_bytes() == b"earlier\n" + Path("out").read_bytes() + b"later\n"


# ---------------------------------------------------------------- descriptors, pipes and devices


@needs_unix
@pytest.mark.parametrize("force", [False, True])
@pytest.mark.parametrize("path", ["/dev/fd/{}", "link", pytest.param("/proc/self/fd/{}", marks=needs_linux)])
def test_a_descriptor_is_written_at_its_position(path, force):
    with open("log", "wb", buffering=0) as log:
        os.symlink(f"/dev/fd/{log.fileno()}", "link")
        log.write(b"earlier\n")
        Output("--json", path.format(log.fileno()), force).write(b'{"a":1}')
        log.write(b"later\n")
    assert Path("log").read_bytes() == b"earlier\n" + REPORT + b"later\n"


@needs_linux
def test_the_descriptor_of_another_process_is_appended_to():
    Path("log").write_bytes(b"earlier\n")
    with open("log", "ab") as log, subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=log) as other:
        Output("--json", f"/proc/{other.pid}/fd/1", force=True).write(b'{"a":1}')
    assert Path("log").read_bytes() == b"earlier\n" + REPORT


@needs_unix
def test_a_named_pipe_gets_one_document_for_all_runs():
    os.mkfifo("pipe")
    with open(os.open("pipe", os.O_RDONLY | os.O_NONBLOCK), "rb") as reader:
        assert playground("run", "a.chaos", "a.chaos", "--junit", "pipe").code == 0
        assert len(ElementTree.fromstring(reader.read())) == 2
    with pytest.raises(BadInput, match="the same file"):
        outputs({"--json": "pipe", "--junit": "./pipe"})


@needs_unix
def test_a_pipe_whose_reader_has_left_does_not_change_the_exit_code():
    reading, writing = os.pipe()
    os.close(reading)
    with open(writing, "wb"):
        assert playground("run", "a.chaos", "--junit", f"/dev/fd/{writing}").code == 0


@needs_unix
def test_several_outputs_may_be_discarded():
    ran = playground("run", "a.chaos", "--junit", os.devnull, "--json", os.devnull)
    assert ran.code == 0
    assert "✓ a.chaos" in ran.out


# ---------------------------------------------------------------- what cannot be written


@contextmanager
def unprivileged():
    """Let permission bits apply, which do not stop root."""
    user = os.geteuid()
    try:
        os.seteuid(user or NOBODY)
    except OSError:
        pytest.skip("This container has no other user.")
    try:
        yield
    finally:
        os.seteuid(user)


@needs_unix
@pytest.mark.parametrize("force", [False, True])
@pytest.mark.parametrize("path", ["closed/new", "closed/writable", "link"])
def test_a_read_only_directory_is_rejected_at_once(path, force):
    with tempfile.TemporaryDirectory() as name:  # Another user cannot enter pytest's directories.
        folder = Path(name)
        folder.chmod(0o777)
        (folder / "closed").mkdir()
        (folder / "closed/writable").touch()
        (folder / "closed/writable").chmod(0o666)
        (folder / "link").symlink_to("closed/new")
        (folder / "closed").chmod(0o555)
        with unprivileged():
            Output("--json", str(folder / "new"), force)
            with pytest.raises(BadInput, match=r"cannot be written: .*closed"):
                Output("--json", str(folder / path), force)
        assert sorted(os.listdir(folder)) == ["closed", "link"]


@pytest.mark.parametrize(
    "command",
    [
        "run a.chaos --junit out",
        "run a.chaos --seeds 2 --markdown out",
        "sweep a.chaos --html out",
        "shrink a.chaos --to out",
        "trace a.chaos --output out",
        "export a.chaos --html out",
        "serve raft --save out",
        pytest.param("web --static out/site", marks=pytest.mark.slow),
    ],
)
def test_a_read_only_file_system_is_reported_before_the_run(command, monkeypatch):
    def read_only(**_):
        raise OSError(errno.EROFS, "Read-only file system")

    monkeypatch.setattr(tempfile, "mkstemp", read_only)
    monkeypatch.setattr(Run, "__init__", lambda *_, **__: pytest.fail("The run has started."))
    ran = playground(*command.split())
    assert (ran.code, ran.out) == (2, "")
    assert "Read-only file system" in ran.err


@needs_unix
def test_a_path_that_leads_to_nothing_writable_is_rejected_at_once():
    os.symlink("loop", "loop")
    os.symlink("missing/out", "dangling")
    with open("a.chaos", "rb") as read_only:
        for path in ("loop", "dangling", "a" * 1_000, "a.chaos/out", "/dev/fd/999", f"/dev/fd/{read_only.fileno()}"):
            with pytest.raises(BadInput, match="cannot be written"):
                Output("--json", path, force=True)
