"""The simulation agrees with the stored values of real Kafka, etcd and Cassandra. No real system is started."""

import sys
from pathlib import Path

import pytest
from helpers.tiers import cases

sys.path.append(str(Path(__file__).parent))  # The benchmarks are scripts, which find `real_systems` beside them.

from real_systems import store
from real_systems.comparison import KNOWN_DIFFERENCES, SEEDS, Pair, pairs_of
from real_systems.experiment import all_experiments

NAMES = [experiment.name for experiment in all_experiments()]
LEAST_RUNS = 5
QUICK = ("etcd-majority-returns",)
VARYING = ("cassandra-replica-returns", "kafka-consumer-leaves-eager")
"""These vary so much between runs that one seed does not stand for the median."""


def test_every_experiment_was_run_five_times_on_a_named_version():
    measured = store.read()
    assert sorted(measured) == sorted(NAMES)
    for entry in measured.values():
        assert entry["versions"]
        assert {len(values) for values in entry["figures"].values()} == {entry["runs"]}
        assert entry["runs"] >= LEAST_RUNS


@pytest.mark.parametrize(
    ("name", "seeds"),
    cases(
        quick=[(name, [1]) for name in QUICK],
        slow=[(name, SEEDS if name in VARYING else [1]) for name in NAMES if name not in QUICK],
        long=[(name, SEEDS) for name in NAMES if name not in VARYING],
    ),
)
def test_the_simulation_agrees_with_the_real_system(name, seeds):
    differing = {pair.figure: pair for pair in pairs_of(name, seeds) if not pair.agrees}
    known = {figure for experiment, figure in KNOWN_DIFFERENCES if experiment == name}
    assert differing.keys() <= known, differing


@pytest.mark.parametrize(
    ("figure", "simulated", "real", "agrees"),
    [
        ("outage", [7.6], [9.0, 10.0, 30.0], True),
        ("outage", [7.4], [9.0, 10.0, 30.0], False),
        ("outage", [0.0], [0.4], True),
        ("outage", [0.0], [0.6], False),
        ("lost", [1], [400], True),
        ("lost", [0], [0, 1, 1], False),
        ("errors", [["A"]], [["A"], ["A", "B"], ["A"]], True),
        ("errors", [["A"]], [["A", "B"], ["A", "B"], ["A"]], False),
        ("first_error_after", [None], [120.0], False),
    ],
)
def test_what_counts_as_agreement(figure, simulated, real, agrees):
    assert Pair("any", figure, simulated, real).agrees is agrees
