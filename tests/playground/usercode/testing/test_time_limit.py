"""When the time of `playground test` is up, it tells what it has found, and counts nothing that has not ended.

The clock stands still until a test lets it jump, so nothing here depends on the computer's speed.
"""

import json
import shutil
from concurrent.futures import Future
from math import inf
from pathlib import Path
from time import monotonic

import pytest

from playground.cli.main import _main
from playground.config.own_code import hosting
from playground.experiments.sweeps.batch import SeedResult
from playground.experiments.sweeps.sweep import Sweep
from playground.io import deadline
from playground.io.processes import Workers
from playground.scripts.files.scenario import load
from playground.usercode.hosts.maelstrom.search import searching
from playground.usercode.hosts.maelstrom.search.shrinking import Shrinker
from playground.usercode.testing import sweep as seed_sweep
from playground.usercode.testing.search import Examination

MORE_TIME = "more time: playground test {} --jobs 1 --time 50min"


class Clock:
    def __init__(self, monkeypatch):
        self.now, self._monkeypatch = monotonic(), monkeypatch
        for module in (deadline, searching):
            monkeypatch.setattr(module, "monotonic", lambda: self.now)

    def jumps_in(self, owner, name, seconds):
        original = getattr(owner, name)

        def late(*arguments):
            self.now += seconds
            return original(*arguments)

        self._monkeypatch.setattr(owner, name, late)


@pytest.fixture
def clock(monkeypatch):
    return Clock(monkeypatch)


@pytest.fixture
def tested(tmp_path, monkeypatch, capsys):
    """The exit code, the report and the JSON of a test whose search ends at 150 s, its sweep at 300, and all at 360."""
    shutil.copytree(Path(__file__).with_name("broken"), tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)

    def of(file, flaw="none", *options):
        flaws = tmp_path / "flaws.py"
        flaws.write_text(flaws.read_text().replace('FLAW = "none"', f'FLAW = "{flaw}"'))
        code = _main(["test", file, "--jobs", "1", "--time", "300s", "--json", "facts.json", *options])
        return code, capsys.readouterr().out, json.loads(Path("facts.json").read_text())

    yield of
    hosting().dismiss()


def test_a_dry_run_that_does_not_end_is_undecided(tested, clock):
    clock.now += 1_000
    code, report, facts = tested("node_class.py")
    assert (code, facts["verdict"], facts["missing"][0]["kind"]) == (3, "undecided", "out-of-time")
    assert MORE_TIME.format("node_class.py") in report


def test_runs_that_do_not_end_are_no_evidence(tested, clock):
    clock.jumps_in(searching, "run_batch", 1_000)
    code, report, facts = tested("node_class.py")
    assert (code, facts["steps"], facts["seeds"]) == (3, 0, 0)
    assert MORE_TIME.format("node_class.py") in report


@pytest.mark.slow
def test_a_pass_without_any_seed_says_so(tested, clock):
    clock.jumps_in(Examination, "_sweep", 1_000)
    code, report, facts = tested("node_class.py", "none", "--steps", "1000")
    assert (code, facts["seeds"]) == (0, 0)
    assert "No full simulation finished within the time limit" in report


@pytest.mark.slow
def test_a_failure_is_told_although_its_shrinking_was_broken_off(tested, clock):
    clock.jumps_in(Shrinker, "shrink", 260)
    code, report, facts = tested("node_class.py", "stalls-early")
    assert (code, facts["failures"][0]["check"]) == (1, "liveness")
    assert "Shrinking stopped at the time limit" in report


@pytest.mark.slow
def test_a_failure_that_was_not_confirmed_forbids_a_pass(tested, clock):
    clock.jumps_in(searching, "replay_in_simulator", 1_000)
    code, report, _ = tested("node_class.py", "stalls-early")
    assert code == 3
    assert "a run failed, but there was no time to reproduce the failure (for " in report


@pytest.mark.slow
@pytest.mark.parametrize(("step", "words"), [("failure_of", "no time to reproduce"), ("shrunk", "KeyError")])
def test_a_failing_seed_is_told_however_far_it_got(tested, clock, step, words):
    clock.jumps_in(seed_sweep, step, 1_000)
    code, report, facts = tested("redis_worker.py", "crashes-in-the-background")
    assert (code, facts["failures"][0]["check"]) == (1, "no-crash")
    assert words in report


@pytest.mark.slow
def test_a_pass_names_the_seed_that_was_given_up(tested, clock):
    clock.jumps_in(seed_sweep.SeedSweep, "_examine", 200)
    code, report, facts = tested("redis_worker.py", "none", "--crashes-only")
    assert (code, facts["seeds"] > 0) == (0, True)
    assert f"Seed {facts['seeds'] + 1} was aborted" in report
    assert "given-up" in [remark["kind"] for remark in facts["tried"]["remarks"]]


def test_only_failures_overtake_a_seed_that_does_not_end(clock):
    class Stalling(Workers):
        capacity = 4

        def submit(self, work, packed, seeds, version):
            future, seed = Future(), seeds[0]
            if seed > 1:
                future.set_result([SeedResult("", seed, "fail" if seed == 3 else "pass")])
            return future

    sweep, seeds = Sweep([load("maelstrom-echo")], range(1, 5), Stalling()), []
    end = clock.now + 2.5
    clock.jumps_in(sweep, "_collect", 1)
    with pytest.raises(deadline.TimeIsUp):
        seeds.extend(result.seed for result in sweep.in_order(end))
    assert seeds == [3]


def test_progress_is_shown_without_any_limit(clock):
    ticks = []
    with deadline.with_deadline(inf, lambda: ticks.append(clock.now)), deadline.with_deadline(inf):
        for _ in range(3):
            deadline.check_time()
            deadline.check_time()
            clock.now += 1
    assert len(ticks) == 3
