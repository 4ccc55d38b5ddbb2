"""Without --force, a command replaces only an earlier output. A file that nobody named replaces nothing."""

import base64
import hashlib
import json
import os
import re
import shutil
import stat
import subprocess
import tomllib
from pathlib import Path
from xml.dom import minidom
from xml.etree import ElementTree

import pytest
from helpers.platforms import needs_unix
from helpers.releases import playground

from playground.cluster.recording import Recording
from playground.cluster.saved_files import keep_new, keep_recording
from playground.io import markers
from playground.io.errors import BadInput
from playground.io.markers import Format
from playground.io.output_file import Output
from playground.model.spec import Spec

SCRIPT = 'set services=["raft"]\nset nodes=1\nput x 1\n'
FAILING = f"{SCRIPT}wait 10ms\nkill n1\nexpect leader(raft) == n1\n"

SAMPLES = {
    "json": ("--json", None, '{"verdict":"pass","note":"é","checks":[{"name":"a"}]}'),
    "lines": ("--history", None, '{"type":"invoke","value":1}\n{"type":"ok","value":1}\n'),
    "junit": ("--junit", None, '<?xml version="1.0"?>\n<testsuites name="playground" tests="1">\n<a/>\n</testsuites>'),
    "html": ("--html", None, '<!doctype html>\n<html lang="en" data-made-by="playground">\n<p>a</p> \n</html>\n\n'),
    "svg": (
        "--svg",
        None,
        '<svg data-made-by="playground" role="img">\n<text>a</text>\n</svg>\n',
    ),
    "markdown": ("--markdown", None, "# ✓ a \n\n| a | b |\n| --- | --: |\n| 1 | -2 |\n\n"),
    "mermaid": ("--output", Format.MERMAID, "sequenceDiagram\n    p1->>p2: 1\n"),
    "text": ("--reports", None, "Lab report\nScore: 1 point  \n"),
    "recording": ("--save", None, '{\n "type": "Recording",\n "seed": 1\n}'),
    "scenario": ("--to", None, 'title = "a"\nsteps = """\nput x 1 \n"""\n'),
}
SAVED_RUNS = ("recording", "scenario")
EDITABLE = ("markdown", "mermaid", "text", "scenario")


@pytest.fixture(autouse=True)
def _in_an_empty_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("a.chaos").write_text(SCRIPT, encoding="utf-8")


def write(name):
    option, form, text = SAMPLES[name]
    Output(option, "out", form=form).write(text.encode())
    return Path("out").read_text(encoding="utf-8")


def assert_is_kept_from(name, content):
    Path("out").write_bytes(content.encode())
    with pytest.raises(BadInput, match="--force"):
        write(name)
    assert Path("out").read_bytes() == content.encode()


def saved_again(name, text):
    """Yield the bytes of the text as editors, Git and formatters save it."""
    yield text.rstrip().encode()
    yield text.replace("\n", "\r\n").encode()
    yield text.replace("\n", " \n").encode() + b"\n"
    yield text.encode("utf-8-sig")
    yield text.encode("utf-16")
    if name in ("json", "recording"):
        yield json.dumps(json.loads(text), indent=4, sort_keys=True).encode()
    if name == "lines":
        yield "\n".join(json.dumps(json.loads(line), indent=2, sort_keys=True) for line in text.splitlines()).encode()
    if name in ("junit", "svg"):
        yield minidom.parseString(text).toprettyxml().encode()
        yield ElementTree.tostring(ElementTree.fromstring(text))
        yield ElementTree.canonicalize(text).replace('"', "'").encode()
    if name == "markdown":
        yield text.replace("| --- | --: |", "|-------|------:|").replace("| 1 |", "|   1   |").encode()


# ---------------------------------------------------------------- markers


@pytest.mark.parametrize("name", SAMPLES)
def test_an_output_is_recognized_however_it_was_saved_again(name):
    written = write(name)
    for content in saved_again(name, written):
        Path("out").write_bytes(content)
        assert write(name) == written


@pytest.mark.parametrize("name", SAMPLES)
def test_an_output_has_no_trailing_white_space_and_no_blank_last_line(name):
    *lines, rest = write(name).split("\n")
    assert [line.rstrip() for line in lines] == lines
    assert lines[-1]
    assert not rest


@pytest.mark.parametrize("earlier", SAMPLES)
def test_any_output_replaces_a_report_but_only_a_saved_run_replaces_a_saved_run(earlier):
    content = write(earlier)
    for later in SAMPLES:
        if earlier in SAVED_RUNS and later not in SAVED_RUNS:
            assert_is_kept_from(later, content)
        else:
            Path("out").write_bytes(content.encode())
            assert (write(later) == content) == (later == earlier)


@pytest.mark.parametrize("name", EDITABLE)
def test_an_edited_text_is_kept(name):
    text = write(name)
    for edited in (f"Mine\n{text}", f"{text}Mine\n", re.sub(r" 1\b", " -1", text, count=1), text * 2):
        assert_is_kept_from(name, edited)


@pytest.mark.parametrize("name", SAMPLES)
def test_a_file_that_merely_contains_an_output_is_kept(name):
    text = write(name)
    for own in (f"Build 1\n{text}", f"{text}Build 2\n", json.dumps({"log": text})):
        assert_is_kept_from(name, own)


def test_a_collection_of_json_reports_is_kept():
    text = write("json")
    for own in (text * 2, f"[{text}]", f'{{"baseline": {text}}}', f'{{"build": 1}}\n{text}'):
        assert_is_kept_from("json", own)


@pytest.mark.parametrize(
    ("name", "content"),
    [
        ("lines", '{"process":"a","type":"invoke","f":"read","key":"x","value":null}\n'),
        ("json", '{"generator": "another program", "traceEvents": []}'),
        ("junit", '<testsuites name="playground-tests"><testsuite name="playground"/></testsuites>'),
        ("html", '<html><body><svg data-made-by="playground"/></body></html>'),
        ("scenario", "# Written by playground 2.1.0\nput x 1\n"),
    ],
)
def test_another_file_in_the_same_format_is_kept(name, content):
    assert_is_kept_from(name, content)


@pytest.mark.parametrize("name", ["json", "junit", "recording"])
def test_a_file_that_is_too_large_to_read_is_recognized_by_its_start(name, monkeypatch):
    written = write(name)
    monkeypatch.setattr(markers, "MOST_READ", len(written) - 10)
    assert write(name) == written


def test_a_marker_changes_no_data():
    first, second = map(json.loads, write("lines").splitlines())
    assert (first, second) == ({"generator": "playground", "type": "invoke", "value": 1}, {"type": "ok", "value": 1})
    assert tomllib.loads(write("scenario")) == tomllib.loads(SAMPLES["scenario"][2])


def test_the_checker_ignores_the_marker_of_a_history():
    assert playground("run", "a.chaos", "--history", "out").code == 0
    marked = playground("check", "out")
    Path("out").write_bytes(Path("out").read_bytes().replace(b'"generator":"playground",', b""))
    assert playground("check", "out") == marked


# ---------------------------------------------------------------- commands

CI_JOB = [
    "run b.chaos --json r.json --junit r.xml --html r.html --markdown r.md --history h.jsonl --events-to e.jsonl"
    " --save run.json",
    "sweep b.chaos --seeds 2 --jobs 1 --no-store --json r.json --junit r.xml --html r.html",
    "run b.chaos --seeds 2 --jobs 1 --json c.json --junit r.xml --html c.html --markdown c.md",
    "replay run.json --json replayed.json --history h.jsonl --events-to e.jsonl",
    "check h.jsonl --svg h.svg --html h.html",
    "shrink b.chaos --to small.chaos",
    "export run.json --html film.html",
    *(f"trace run.json -o trace.{suffix}" for suffix in ("svg", "txt", "mmd", "log", "json")),
]


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("git"), reason="It needs Git.")
def test_a_ci_job_writes_its_reports_twice_in_one_checkout_and_git_accepts_them(tmp_path_factory, monkeypatch):
    def git(*arguments):
        own = os.environ | {"GIT_CONFIG_GLOBAL": os.devnull, "GIT_CONFIG_NOSYSTEM": "1"}
        own = {name: value for name, value in own.items() if name not in ("GIT_DIR", "GIT_INDEX_FILE")}
        ran = subprocess.run(["git", *arguments], env=own, capture_output=True, encoding="utf-8", check=False)
        assert ran.returncode == 0, ran.stdout + ran.stderr

    Path("b.chaos").write_bytes(FAILING.encode())
    git("init")
    codes = []
    for _ in range(2):
        monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path_factory.mktemp("new-home")))
        for command in CI_JOB:
            ran = playground(*command.split())
            assert ran.code in (0, 1), ran.err
            codes.append(ran.code)
            git("add", "--intent-to-add", ".")
            git("diff", "--check")
        git("add", ".")
    assert codes[: len(CI_JOB)] == codes[len(CI_JOB) :]


@pytest.mark.slow
def test_the_scripts_of_a_page_still_have_the_hashes_that_allow_them():
    assert playground("export", "a.chaos", "--html", "out").code == 0
    page = Path("out").read_text(encoding="utf-8")
    scripts = re.findall(r"<script>(.*?)</script>", page, re.DOTALL)
    hashes = [base64.b64encode(hashlib.sha256(script.encode()).digest()).decode() for script in scripts]
    assert hashes == re.findall(r"'sha256-([^']+)'", page) != []


def test_only_force_replaces_an_edited_report():
    command = ("run", "a.chaos", "--markdown", "out")
    assert playground(*command).code == 0
    edited = Path("out").read_bytes() + b"We accept this risk.\n"
    Path("out").write_bytes(edited)
    assert (playground(*command).code, Path("out").read_bytes()) == (2, edited)
    assert playground(*command, "--force").code == 0
    assert playground(*command).code == 0


def test_a_recording_that_the_dashboard_saved_is_kept():
    path = keep_recording(Recording(Spec(), 1, (), 0))
    assert playground("run", "a.chaos", "--save", path).code == 2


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
