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


SCENARIO = """\
title = "t"
steps = '{steps}'
[cluster]
nodes = 1
services = ["program"]
[cluster.program]
program = "app.py"
"""


def run_scenario(command, source, steps="wait 1s", more=""):
    Path("app.py").write_text(source, encoding="utf-8")
    Path("app.toml").write_text(SCENARIO.format(steps=steps) + more, encoding="utf-8")
    return playground(*command.split(), "app.toml")


@pytest.mark.parametrize("command", ["run", "run --seeds 1 --jobs 1", "sweep --seeds 1 --jobs 1"])
def test_a_scenario_without_a_property_is_undecided_too(command):
    ran = run_scenario(command, DEADLOCK)
    assert ran.code == 3, ran.both


@pytest.mark.parametrize(
    ("source", "steps", "more", "code"),
    [
        (DEADLOCK, "at 1s pause n1 for 1s", "", 3),
        (DEADLOCK, "wait 1s", '[expect]\nmay_fail = ["exercised"]', 0),
        ("print('done')\n", "wait 1s", "", 0),
        (DEADLOCK, "wait 1s", 'never = ["error"]', 0),
        (DEADLOCK, "wait 1s", 'eventually = ["done"]', 1),
        ("from cluster_playground.promises import always\nalways(True, 'it holds')\n", "wait 1s", "", 0),
    ],
    ids=["scripted faults", "only crashes", "an exit", "a setting", "a setting that fails", "a promise"],
)
def test_the_verdict_of_a_scenario_follows_what_it_asks_for(source, steps, more, code):
    ran = run_scenario("run", source, steps, more)
    assert ran.code == code, ran.both
