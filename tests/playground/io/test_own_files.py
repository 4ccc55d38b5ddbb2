"""Without --force an option overwrites its own files, of any release and in any layout, and no others."""

import json
from pathlib import Path

import pytest

from playground.cli.main import _main
from playground.io.own_files import FORMATS, is_written_by

RELEASED = Path(__file__).parents[2] / "released"
OPTIONS = {
    "--history": "history-*",
    "--events-to": "events.jsonl",
    "--json": "report-*.json run-report.json sweep-report.json program-report.json museum.json",
    "--save": "recording-*.json explored.json",
    "--junit": "*.xml",
    "--to --shrink": "shrunk.toml",
}


def writers(path):
    return [option for option in FORMATS if is_written_by(option, str(path))]


@pytest.mark.slow
@pytest.mark.parametrize("options", OPTIONS)
def test_a_released_file_belongs_to_the_option_that_wrote_it_and_to_no_other(options):
    files = [path for pattern in OPTIONS[options].split() for path in RELEASED.glob(f"*/{pattern}")]
    assert files
    assert {path.name: writers(path) for path in files} == {path.name: options.split() for path in files}


@pytest.mark.slow
@pytest.mark.parametrize(
    "command",
    [
        "placement --nodes 3 --keys 10 --strategy ring --json",
        "run raft-leader-crash --html",
        "check history-raft.jsonl --html",
        "check history-raft.jsonl --svg",
        "trace raft-leader-crash --format svg --output",
        "trace raft-leader-crash --format shiviz --output",
        "trace raft-leader-crash --format perfetto --output",
    ],
)
def test_what_is_written_today_is_recognised(command, tmp_path, monkeypatch):
    monkeypatch.chdir(RELEASED / "0be8155")
    assert _main([*command.split(), str(tmp_path / "out")]) == 0
    assert writers(tmp_path / "out") == command.split()[-1:]


def test_a_report_that_was_formatted_and_sorted_is_still_a_report(tmp_path):
    report = json.loads((RELEASED / "0be8155" / "run-report.json").read_bytes())
    (tmp_path / "file").write_text(json.dumps(report, indent=2, sort_keys=True), encoding="utf-8")
    assert writers(tmp_path / "file") == ["--json"]


@pytest.mark.parametrize(
    "content",
    [
        b'{"process":0,"type":"invoke","f":"read","key":"x","value":null}\n{"process":0,"type":"ok","f":"read"}\n',
        b'{"nodes":["a","b"],"edges":[]}',
        b'{"scenario":"mine"}',
        b'{"at":"home"}',
        b'{"score":3}',
        b'title = "A small run, but not TOML',
        b'Pages begin with <html data-made-by="playground">.',
        b'<html><p data-made-by="playground">',
        b'{"mine":' + b"[" * 100_000,
        b"\xff\xfe\0",
    ],
    ids=range(10),
)
def test_a_file_that_only_looks_like_ours_is_not(content, tmp_path):
    (tmp_path / "file").write_bytes(content)
    assert writers(tmp_path / "file") == []
