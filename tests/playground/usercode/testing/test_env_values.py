"""A value from `--env` reaches the programs, and none of the files that a test writes."""

import json
import os
from pathlib import Path

import pytest
from helpers.releases import playground

from playground.cluster.origin import PackedLines
from playground.usercode.hosts.program.env import masked

pytestmark = pytest.mark.slow

SECRET = "correct <horse> & battery"
APP = """import os, time
time.sleep(1)
if os.environ["API_TOKEN"].endswith("battery"):
    raise RuntimeError("rejected: " + os.environ["API_TOKEN"])
"""
TEST = ("test", "app.py", "--as", "programs", "--seeds", 1)


@pytest.fixture(autouse=True)
def _app(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("API_TOKEN", raising=False)
    monkeypatch.setenv("PLAYGROUND_RUN_PROGRAMS", "1")
    Path("app.py").write_text(APP, encoding="utf-8")


@pytest.mark.parametrize(("file", "command", "code"), [("found.toml", "run", 1), ("found.json", "replay", 0)])
def test_files_have_only_the_name_and_a_replay_takes_the_value_from_the_environment(file, command, code, monkeypatch):
    """`replay` exits with 0 if the run repeats exactly, whatever its verdict."""
    ran = playground(*TEST, "--env", f"API_TOKEN={SECRET}", "--to", file, "--junit", "junit.xml", "--json", "report")
    assert ran.code == 1
    assert "API_TOKEN" not in os.environ
    for name in (file, "junit.xml", "report"):
        text = Path(name).read_text(encoding="utf-8")
        assert ("API_TOKEN" in text, "horse" in text) == (True, False), name
    if command == "replay":
        origin = json.loads(Path(file).read_bytes())["origin"]
        for part in ("events", "report"):
            content = PackedLines(**origin[part]).content("")
            assert (b"rejected" in content, b"horse" in content) == (True, False), part

    unset = playground(command, file)
    if command == "replay":  # A recording shows its saved results even if it cannot run.
        assert (unset.code, "variable API_TOKEN" in unset.out, "no-crash" in unset.out) == (3, True, True)
    else:
        assert (unset.code, "API_TOKEN" in unset.err) == (2, True)
    monkeypatch.setenv("API_TOKEN", SECRET)
    replayed = playground(command, file)
    assert (replayed.code, "no-crash" in replayed.out) == (code, True)


def test_a_name_alone_passes_on_the_value_from_the_environment(monkeypatch):
    assert playground(*TEST, "--env", "API_TOKEN").code == 2
    monkeypatch.setenv("API_TOKEN", SECRET)
    assert playground(*TEST, "--env", "API_TOKEN").code == 1


def test_a_failure_that_was_saved_with_the_value_still_runs():
    playground(*TEST, "--env", f"API_TOKEN={SECRET}")
    saved = Path("app-failure.toml")
    saved.write_text(saved.read_text("utf-8").replace('"API_TOKEN"', f'"API_TOKEN={SECRET}"'), "utf-8")
    assert playground("run", saved).code == 1


def test_long_values_are_masked_and_the_longest_first():
    entries = ["DEBUG=1", "KEY=abcdefgh", "URL=redis://abcdefgh@n1"]
    assert masked("1 redis://abcdefgh@n1 abcdefgh", entries) == "1 $URL $KEY"


def test_a_short_value_is_masked_as_a_word_if_its_name_is_that_of_a_secret():
    entries = ["DB_PASSWORD=pass", "API_TOKEN=1", "MAX_TOKENS=5", "SECRET="]
    assert masked("rejected db://me:pass@n1 and 1.", entries) == "rejected db://me:$DB_PASSWORD@n1 and $API_TOKEN."
    for text in ("pass", "5 checks passed in pass.py at 0.1 s"):
        assert masked(text, entries) == text
