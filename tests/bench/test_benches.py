"""The benchmarks run. Their figures are not checked here, because they depend on the load of the machine."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.tiers import cases
from helpers.warm import run_python

HERE = Path(__file__).parent

SMALL = {
    "throughput.py": (["--rounds", "1"], "the world, invariants watched"),
    "idle.py": (["--seconds", "20", "--rounds", "1"], "the world on its Trio host"),
    "turns.py": (["--pairs", "1", "--rows", "null"], "the world against a bare heap"),
    "seeds.py": (["--seeds", "1", "--systems", "synod"], "synod-random-chaos"),
    "hunting.py": (["--every", "100", "--seconds", "0.01"], "caught of 1"),
    "own_raft.py": (["--only", "stale-read", "--seconds", "0.01"], "caught of 1"),
    "own_cluster.py": (["--seeds", "1"], "elections a second"),
    "time_to_bug.py": (["--only", "stale-read", "--seeds", "1"], "median"),
    "shrinking.py": (["--only", "answered-before-the-sync"], "1 of 1 failures"),
    "branching.py": (["--only", "vote-not-saved", "--seconds", "0.01"], "caught of 1"),
    "shares.py": (["--seeds", "1", "--systems", "synod"], "Shares of a seed's time"),
    "chaos_script.py": (["--rounds", "1"], "outage.chaos"),
    "growth.py": (["--factor", "2", "--dimensions", "captions", "--rounds", "1"], "simulated events"),
    "startup.py": (["--rounds", "1"], "playground --version"),
    "screen.py": (["--frames", "3", "--only", "frames", "--map"], "at the default speed"),
    "sweep.py": (["--seeds", "10", "--rows", "overhead"], "ms a seed"),
    "memory.py": (["--seconds", "1", "--systems", "raft"], "Memory after"),
    "long_page.py": (["--seconds", "2"], "the page / the run"),
    "beside_real.py": (["etcd-leader-killed", "--seeds", "1"], "metrics agree"),
    "travel.py": (["--turns", "2000", "--minutes", "0.1", "--moments", "1"], "any moment, median"),
    "what_if.py": (["--seconds", "2", "--only", "leader"], "an answer, median"),
    "questions.py": (["--seconds", "2", "--rounds", "1"], "w, the election"),
    "each_fault.py": (["--only", "drawn", "--designs", "1"], "the table"),
    "real_cluster.py": (["--partitions", "100", "--drawn", "0"], "drawn cluster 0"),
    "comparisons.py": (["--drawn", "0"], "the first table"),
    "trio_program.py": (["--seconds", "0.5", "--rounds", "1"], "asking for figures"),
    "grading.py": (["--lab", "echo-lab"], "100 of 100 points"),
    "election_time.py": (["--trials", "4", "--no-plot", "--svg", "figure.svg"], "150-155 ms"),
    "ring_lookup.py": (["--nodes", "10", "--keys", "1000", "--rounds", "1"], "ours beside uhashring"),
    "ring_requests.py": (["--requests", "10", "--sizes", "3", "5"], "wall us a request"),
    "broker_checker.py": (["--operations", "4000"], "wanted 30 s in all"),
    "broker_idle.py": (["--brokers", "3", "--partitions", "6", "--seconds", "2"], "virtual seconds a second"),
    "broker_rebalance.py": (["--partitions", "4"], "cooperative_sticky"),
    "broker_throughput.py": (["--batches", "4"], "produce and consume"),
    "keeper_checker.py": (["--operations", "4000"], "wanted 30 s in all"),
    "history_checker.py": (["--operations", "1000", "--rows", "EDN"], "Linearizable: 1,000 operations"),
    "checker_growth.py": (["--operations", "50", "--models", "list-append"], "all lost"),
    "serving.py": (["--connections", "4", "--rate", "20", "--seconds", "0.5"], "requests a second"),
    "programs.py": (["--rounds", "5", "--rows", "echo"], "round trips a second"),
    "five_systems.py": (["--seconds", "1", "--nodes", "3", "--systems", "raft", "ring"], "side by side"),
    "paxos_vs_raft.py": (["--seconds", "0.1"], "per committed command"),
    "beside_happysim.py": (["--seconds", "5", "--rounds", "1"], "beside happysimulator"),
    "ring_idle.py": (["--nodes", "10", "--seconds", "1"], "an idle ring of 10 nodes"),
    "ring_join.py": (["--nodes", "10", "--keys", "1000"], "keys taken over"),
}


@pytest.mark.parametrize("name", cases(slow=["ring_join.py"], long=[name for name in SMALL if name != "ring_join.py"]))
def test_a_benchmark_runs_and_prints_its_figures(name: str, tmp_path: Path) -> None:
    options, printed = SMALL[name]
    ran = run_python(HERE / name, *options, cwd=tmp_path)
    assert ran.returncode in (0, 1), ran.stderr
    assert "Traceback" not in ran.stderr, ran.stderr
    assert printed in ran.stdout


@pytest.mark.slow
@pytest.mark.parametrize("name", ["five_systems.py", "history_checker.py", "own_raft.py"])
def test_a_benchmark_that_uses_the_test_helpers_starts_alone(name: str, tmp_path: Path) -> None:
    """A warm process has already imported the package, so only a new one shows that tests/playground hides it."""
    ran = subprocess.run([sys.executable, HERE / name, "--help"], cwd=tmp_path, capture_output=True, text=True)
    assert ran.returncode == 0, ran.stderr


def test_every_benchmark_is_among_them() -> None:
    from_all = (HERE / "all.py").read_text(encoding="utf-8")
    assert all(name in from_all for name in SMALL)


@pytest.mark.slow
def test_the_table_has_the_figures_of_the_chosen_benchmarks_and_marks_one_that_fails(tmp_path: Path) -> None:
    chosen = ["broker_checker --operations 400", "startup --no-such-option"]
    ran = run_python(HERE / "all.py", *chosen, "--out", tmp_path)
    checker, startup = json.loads((tmp_path / "bench.json").read_bytes())["results"]
    assert (ran.returncode, checker["has_failed"], startup["has_failed"]) == (1, False, True)
    assert [(each["unit"], each["at_most"]) for each in checker["figures"]] == [("s", 30)]
    row = "| `broker_checker.py --operations 400` | checking 400 operations of brokers |"
    assert row in (tmp_path / "bench.md").read_text(encoding="utf-8")


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="needs a pseudo-terminal")
def test_the_first_picture_has_the_words_that_its_benchmark_waits_for() -> None:
    program = "import screen; screen.LONGEST_START = 120; screen.first_paint(*screen.TILES)"
    subprocess.run([sys.executable, "-c", program], cwd=HERE, check=True)


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="needs a pseudo-terminal")
def test_a_word_that_never_appears_ends_the_benchmark_of_the_screen() -> None:
    program = "import screen; screen.LONGEST_START = 0.1; screen.first_paint(('-c', 'input()'), b'never')"
    ran = subprocess.run([sys.executable, "-c", program], cwd=HERE, capture_output=True, text=True, check=False)
    assert ran.stderr.endswith(": never.\n")
