"""A test that checked no property is undecided, unless the user asks only for crashes."""

import json
from pathlib import Path
from xml.etree import ElementTree

import pytest
from helpers.releases import playground

pytestmark = pytest.mark.slow

DEADLOCK = "import threading\nlock = threading.Lock()\nlock.acquire()\nprint('starting')\nlock.acquire()\n"
CRASH = "import time\ntime.sleep(1)\nraise RuntimeError\n"


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def run_test(source, *options):
    Path("app.py").write_text(source, encoding="utf-8")
    return playground("test", "app.py", "--as", "programs", "--seeds", 2, *options)


def test_a_deadlocked_program_is_undecided_in_every_report():
    ran = run_test(DEADLOCK, "--json", "report.json", "--junit", "junit.xml")
    assert ran.code == 3
    assert "--crashes-only" in ran.out
    report = json.loads(Path("report.json").read_bytes())
    assert (report["verdict"], [gap["kind"] for gap in report["missing"]]) == ("undecided", ["no-property"])
    assert ElementTree.parse("junit.xml").getroot().get("errors") == "1"


@pytest.mark.parametrize(
    ("source", "options", "code"),
    [
        (DEADLOCK, ["--crashes-only"], 0),
        (CRASH, ["--crashes-only"], 1),
        (DEADLOCK, ["--crashes-only", "--allow", "no-crash"], 3),
        (DEADLOCK, ["--never", "error"], 0),
    ],
    ids=["no crash", "crash", "not even crashes", "a property"],
)
def test_the_verdict_follows_what_the_user_asked_for(source, options, code):
    assert run_test(source, *options).code == code
