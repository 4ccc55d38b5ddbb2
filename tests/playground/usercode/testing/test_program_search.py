"""`playground test` and the marker `simulated` find a program's bug, shrink it, and pass the corrected program."""

import os
import re
import shutil
from itertools import product
from pathlib import Path

import pytest
from helpers.programs import skip_shrinking
from helpers.tiers import cases
from helpers.warm import run_python

from algorithms.machine import counted
from playground.cli.main import _main
from playground.experiments.shrinking.shrinker import Shrinker
from playground.io.errors import BadInput
from playground.nemesis.profiles import PROFILES
from playground.runner.run import Run
from playground.scripts.files.scenario import load, read_scenario
from playground.usercode.testing.options import SEEDS
from playground.usercode.testing.programs.patterns import processed_pattern
from playground.usercode.testing.programs.setup import RECORD, Setup, scenario_of
from playground.usercode.testing.programs.transcript import Printed

EXAMPLES = Path(__file__).parents[4] / "examples"
FOREVER = "import time\nwhile True:\n    print('tick')\n    time.sleep(0.5)\n"
NUMBERS = ("--processed", r"issued (\d+)", "--exactly-once")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    shutil.copytree(EXAMPLES / "programs", tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.fixture
def command(capsys):
    def run(*arguments):
        code = _main(["test", "--jobs", "1", *map(str, arguments)])
        captured = capsys.readouterr()
        return code, captured.out + captured.err

    return run


def needs_at_most(count, report):
    return any(f"reproduces with {counted(faults, 'fault')}" in report for faults in range(1, count + 1))


@pytest.mark.slow
def test_a_missing_fsync_is_found_and_the_saved_failure_passes_once_it_is_corrected(command, folder):
    code, report = command("outbox.py")
    assert (code, needs_at_most(1, report)) == (1, True)
    assert "failed the at-least-once check" in report
    assert "power-loss outbox" in report
    assert _main(["run", "outbox-failure.toml"]) == 1
    scenario = load("outbox-failure.toml")  # The general shrinker keeps the programs and their cluster too.
    shrinker = Shrinker(Run.of(scenario).play().recording_before_settling, scenario.expect.settle)
    list(shrinker.attempts())
    assert shrinker.best.spec.services == scenario.spec.services
    assert [each.text for each in shrinker.best.interventions] == ["power-loss outbox"]
    shutil.copy("outbox_fixed.py", "outbox.py")
    assert _main(["run", "outbox-failure.toml"]) == 0


@pytest.mark.slow
def test_a_script_is_played_to_its_last_line_however_late_that_fails(command, folder):
    (folder / "late.py").write_text("import json, time\ntime.sleep(20)\njson.loads('')\n")
    code, report = command("late.py")
    assert code == 1
    assert "The failure occurs without any faults." in report
    assert 'late.py", line 3' in report
    assert "decoder.py" not in report


@pytest.mark.slow
def test_a_sometimes_that_no_seed_reaches_is_undecided(command, folder):
    (folder / "ticks.py").write_text(FOREVER)
    code, report = command("ticks.py", "--seeds", 2, "--sometimes", "tick", "--sometimes", "tock")
    assert code == 3
    assert 'sometimes "tick" was never true in any run' not in report
    assert 'sometimes "tock" was never true in any run' in report


@pytest.mark.slow
def test_a_crash_that_a_restart_has_covered_is_still_told(command, folder):
    once = "import os\nif not os.path.exists('began'):\n    open('began', 'w').close()\n    raise OSError('no route')\n"
    (folder / "ticks.py").write_text(once + FOREVER)
    code, report = command("ticks.py", "--seeds", 1, "--restart", "--progress", "tick")
    assert code == 0
    assert "The program on ticks crashed: OSError: no route" in report


@pytest.mark.slow
def test_a_program_that_recovers_after_a_long_timeout_of_its_own_is_not_blamed(command, folder, monkeypatch):
    source = """
import os, time
for _ in range(60 * os.path.exists("began")):
    time.sleep(1)
open("began", "w").close()
time.sleep(1)
"""
    (folder / "slow.py").write_text(source)
    code, report = command("slow.py", "--seeds", 8)
    assert (code, "slow to recover" in report, "Shrinking" in report) == (0, True, False)
    skip_shrinking(monkeypatch)
    assert command("slow.py", "--seeds", 8, "--patience", "20s")[0] == 1


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "sentence"),
    [
        ((), "specify the code to test"),
        (("outbx.py",), 'cannot find the script "outbx.py"; did you mean "outbox.py"?'),
        (("outbox.py 'open",), "invalid command line"),
        (("outbox.py", "--service", "kafak"), 'did you mean "kafka"?'),
        (("outbox.py", "--processed", "("), "is not a regular expression"),
        (("outbox.py", "--processed", "shiped"), 'no output matched the --processed pattern "shiped"'),
        (("ticks.py", "--exactly-once"), "needs to know when a record is processed"),
        (("outbox.py", "--record", "order"), "it must contain {id}"),
        (("outbox.py", "--input", "orders"), "--service kafka"),
        (("outbox.py", "--allow", "no-crush"), 'did you mean "no-crash"?'),
        (("outbox.py", "--spare", "inbox"), 'did you mean "outbox"?'),
        (("outbox.py", "--to", "outbox.py"), "would overwrite"),
    ],
)
def test_a_mistake_gets_one_sentence(command, folder, arguments, sentence):
    (folder / "ticks.py").write_text(FOREVER)
    code, report = command(*arguments)
    assert code == 2
    assert sentence in report.splitlines()[-1]


def test_programs_get_nodes_with_names_that_commands_can_use():
    lines = ("jobs/my-worker.py -v", "a.py", "a.py", "it.py", "admin.py", "n1.py", "python3 -m shop.api")
    assert [*Setup(programs=lines).program_nodes()] == ["my_worker", "a1", "a2", "it1", "admin1", "app_n1", "api"]


@pytest.mark.parametrize(
    ("lines", "processed", "only_received"),
    [
        (("got record-1", "INFO shipped record-1"), "INFO shipped record-7", "got record-7"),
        (('<- {"id": "record-1"}', "record-1 is done"), "record-7 is done", '<- {"id": "record-7"}'),
        (("got record-1", "sent record-1", "got record-2"), "sent record-7", "got record-7"),
        (("record-1",), "record-7", "started"),
    ],
)
def test_the_last_line_about_a_record_says_that_it_is_processed(lines, processed, only_received):
    pattern, _ = processed_pattern([Printed(0, "a", each) for each in lines], RECORD)
    assert re.findall(pattern, processed) == ["record-7"]
    assert not re.search(pattern, only_received)


@pytest.mark.slow
def test_the_faults_of_programs_end_keep_to_one_server_and_spare_whom_they_are_told(folder):
    (folder / "ticks.py").write_text(FOREVER)
    scenario = scenario_of(Setup(programs=("ticks.py",), servers=("ticks.py",), spare=("ticks",)), with_faults=True)
    scenario = scenario.with_profile("programs")
    verbs = set()
    for seed in range(12):
        out = set()
        for each in Run.of(scenario, seed).play().recording_before_settling.interventions:
            verb, node, *_ = each.text.split()
            (out.remove if verb in ("restart", "resume", "heal") else out.add)(node)
            assert len(out - {"ticks"}) <= 1
            assert (verb, node) not in (("kill", "ticks"), ("power-loss", "ticks"))
            verbs.add(verb)
        assert not out
    assert {"kill", "pause", "cut"} <= verbs


def test_a_scenario_with_programs_gets_their_profile_and_others_cannot_have_it():
    cluster = "title = 't'\n[chaos]\n[cluster]\nservices = ['program']\nprogram.program = 'outbox.py'\n"
    chaos = read_scenario(cluster, "s", "s.toml").chaos
    assert (chaos.profile, chaos.longest) == ("programs", PROFILES["programs"].times.longest)
    with pytest.raises(BadInput, match="this cluster has none"):
        load("raft-leader-crash").with_profile("programs")


TESTS = """
import asyncio, time
import pytest

@pytest.mark.simulated(seeds=2)
@pytest.mark.parametrize("text", ["$HOME {node}"])
async def test_time_is_virtual(text, tmp_path):
    began = time.monotonic()
    await asyncio.sleep(100)
    (tmp_path / "file").write_text(text)
    assert time.monotonic() - began >= 100
    assert (tmp_path / "file").read_text() == "$" "HOME {" "node}"

class TestClock:
    @pytest.mark.simulated(seeds=50)
    def test_a_sleep_is_exact(self):
        began = time.monotonic()
        time.sleep(1)
        assert round(time.monotonic() - began) == 1

@pytest.mark.simulated
def test_a_fixture_stays_outside(monkeypatch):
    pass
"""


@pytest.mark.slow
def test_plain_tests_run_as_programs(folder):
    (folder / "test_mine.py").write_text(TESTS)
    alone = os.environ | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}  # The other plugins take seconds to import.
    told = run_python("-m", "pytest", "-p", "cluster_playground.pytest_plugin", "test_mine.py", env=alone).stdout
    assert "2 failed, 1 passed" in told
    assert re.search(r"test_a_sleep_is_exact has failed: AssertionError: assert \d+ == 1", told)
    assert "pause test" in told
    assert '"monkeypatch" is of type MonkeyPatch' in told
    assert _main(["run", re.search(r"playground run (\S+)", told)[1]]) == 1


@pytest.mark.parametrize(
    ("arguments", "check"),
    cases(
        slow=[(("outbox.py", "--seed", "9"), "at-least-once")],
        long=[
            (("consumer.py",), "at-least-once"),
            (("producer.py",), "duplicate"),
            (("invoices.py", "invoices.py", *NUMBERS), "at-most-once"),
        ],
    ),
)
def test_the_default_faults_find_the_bug_of_each_example(command, arguments, check):
    code, report = command(*arguments, "--seeds", SEEDS)  # The usual number, but without the limit of real time.
    assert code == 1
    assert f"failed the {check} check" in report
    assert needs_at_most(3, report)


CORRECTED = {
    "consumer_fixed.py": ("--no-restart", "--in-order"),
    "producer_fixed.py": (),
    "invoices_fixed.py": ("invoices_fixed.py", *NUMBERS),
    "outbox_fixed.py": (),
    "transactions.py": ("--progress", "committed", "--no-restart"),
}


@pytest.mark.parametrize(("script", "seeds"), cases(slow=[("outbox_fixed.py", 2)], long=product(CORRECTED, [5])))
def test_the_corrected_examples_pass(command, script, seeds):
    code, report = command(script, *CORRECTED[script], "--seeds", seeds)
    assert code == 0, report


@pytest.mark.parametrize(
    ("example", "script", "options", "expected"),
    cases(
        slow=[("fencing", "broken.py", (), 1), ("fencing", "fixed.py", (), 0)],
        long=[
            ("early_commit", "broken.py", (), 1),
            ("early_commit", "fixed.py", (), 0),
            ("idempotence", "broken.py", (), 1),
            ("idempotence", "fixed.py", (), 0),
            ("short_timeout", "broken.py", (), 0),
            ("short_timeout", "broken.py", ("--real-timings",), 1),
            ("short_timeout", "fixed.py", ("--real-timings",), 0),
        ],
    ),
)
def test_the_examples_for_served_clusters_run_unchanged(command, monkeypatch, example, script, options, expected):
    skip_shrinking(monkeypatch)
    source = EXAMPLES / "clients" / example
    code, report = command(source / script, "--scenario", source / "faults.toml", "--seeds", 1, *options)
    assert code == expected, report


@pytest.mark.slow
def test_a_consumer_may_name_a_record_of_the_input_by_its_whole_value(command, folder):
    source = (folder / "consumer_fixed.py").read_text()
    source = source.replace("await ship(json.loads(record.value))", "promises.processed(record.value)")
    (folder / "whole.py").write_text(source.replace("import json", "from cluster_playground import promises"))
    code, report = command("whole.py", "--seeds", 1, "--record", f"{'x' * 100} {{id}}")
    assert code == 0, report
