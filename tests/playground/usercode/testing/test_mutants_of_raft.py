"""No Raft with a broken rule of Figure 2 passes a run in which it breaks a guarantee."""

import os

import pytest
from helpers.raft_mutants import MUTANTS, add_a_witness, copy_the_rafts, generate_stubs, plant, witnessed
from helpers.tiers import cases

from playground.checks.decision import decide
from playground.experiments.causes import OF_CONSENSUS
from playground.experiments.sweeps.batch import run_seed
from playground.usercode.testing.options import Options
from playground.usercode.testing.preparation import prepare
from playground.usercode.testing.programs.transcript import Transcript

WORK = {"raft.py": {"writes": ("put.py {key} {value}",)}, "threads.py": {"client": "client.py"}, "grpc_raft.py": {}}
SEEDS, SEEDS_IF_RARE = 40, 12
RARE = (
    "stands on in a newer term",
    "clears its vote at every message",
    "forgets its vote",
    "commits all that it gets",
    "commits an older term by counting",
)
"""These seldom get to break a guarantee, so they need not be caught. The witness must then have seen nothing."""
ALL = [(script, mutant) for script in MUTANTS for mutant in MUTANTS[script]]
SAMPLE = [
    ("raft.py", "keeps its term in an election"),
    ("raft.py", "stores other commands"),
    ("threads.py", "votes twice"),
    ("grpc_raft.py", "commits without a majority"),
]
LONG = ALL if os.environ.get("RAFT_MUTANTS") == "all" else SAMPLE
"""A mutant takes up to a minute, so all are tried only on request."""


@pytest.mark.parametrize(("script", "mutant"), cases(slow=[("threads.py", "leads on in a newer term")], long=LONG))
def test_a_mutant_is_caught_in_the_first_run_in_which_it_breaks_a_guarantee(tmp_path, monkeypatch, script, mutant):
    copy_the_rafts(tmp_path)
    monkeypatch.chdir(tmp_path)
    generate_stubs()
    plant(script, *MUTANTS[script][mutant])
    add_a_witness(script)
    options = Options(programs=tuple(f"{script} {me}" for me in range(3)), **WORK[script])
    experiment = prepare(options, "programs")
    if doubts := experiment.plan.evidence.doubts:
        assert doubts[0].kind in ("logs-differ", "one-term")
        return
    for seed in range(1, 1 + (SEEDS_IF_RARE if mutant in RARE else SEEDS)):
        transcript = Transcript()
        result = run_seed(experiment.scenario, seed, [transcript.watch])
        if {*result.checks.split()} & {*OF_CONSENSUS}:
            return
        is_undecided = any(gap.kind == "lost-entries" for gap in decide((), result.details.evidence).gaps)
        assert is_undecided or not witnessed(transcript.lines), f"seed {seed}"
    assert mutant in RARE
