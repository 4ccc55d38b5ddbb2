"""Simulated consumer groups rebalance as the stored ones of a real Kafka broker did. No broker is started."""

import sys
from pathlib import Path
from statistics import median

import pytest
from helpers.tiers import cases

sys.path.append(str(Path(__file__).parent))  # The benchmarks are scripts, which find `real_systems` beside them.

from beside_real_groups import BUSY, DEPLOY, MEASURED, SEEDS, pairs_of
from real_systems import store
from real_systems.group_trial import GroupEvent, of_busy_group, unread_times

from playground.systems.broker.rebalance_protocol import KIP_848, PROTOCOLS

NAMES = [f"{experiment}/{protocol}" for experiment in (BUSY, DEPLOY) for protocol in PROTOCOLS]
IN_CI = f"{DEPLOY}/cooperative"
TYPICAL_SEED = 1
"""The results are multimodal, so not every seed need agree. The long tier compares the median of all `SEEDS`."""
KNOWN_DIFFERENCES = {
    (f"{BUSY}/eager", "first_partition_after"),
    (f"{BUSY}/eager", "all_partitions_after"),
    (f"{DEPLOY}/eager", "unread_for"),
    (f"{DEPLOY}/eager", "unread_longest"),
}
"""The metrics that do not agree. The manual gives the reason."""
EARLIER_TRIAL = (51.2, 41.5, 61.7, 61.4, 57.1)
"""The seconds until the new member of five other saturated KIP-848 groups on Kafka 4.3.2 had all its partitions."""


def test_every_experiment_was_run_five_times_under_stated_conditions():
    measured = store.read(MEASURED)
    assert sorted(measured) == sorted(NAMES)
    for entry in measured.values():
        assert entry["versions"]["kafka"]
        assert 0 <= entry["cpu_idle_percent"] <= 100
        assert {len(values) for values in entry["figures"].values()} == {entry["runs"]}
        assert entry["runs"] >= 5


def test_a_partition_is_unread_during_its_owners_listener_and_while_it_has_no_owner():
    events = [
        GroupEvent(0, "c1", "assigned", "0,1,2"),
        GroupEvent(0, "c2", "assigned", "3,4,5"),
        GroupEvent(10, "c1", "revoking", "2"),
        GroupEvent(11, "c1", "revoked", "2"),
        GroupEvent(14, "c3", "assigned", "2"),
    ]
    assert unread_times(events, began=5) == {"0": 1, "1": 1, "2": 4, "3": 0, "4": 0, "5": 0}


def test_an_empty_assignment_is_no_first_partition():
    assignments = [GroupEvent(at, "c3", "assigned", detail) for at, detail in ((2, "-"), (5, "2"), (9, "5"), (12, "-"))]
    found = of_busy_group([GroupEvent(1, "c3", "start", "-"), *assignments])
    assert found == {"first_partition_after": 4, "all_partitions_after": 8}


@pytest.mark.slow
def test_the_new_member_of_a_saturated_kip_848_group_waits_as_long_as_in_kafka():
    """One run predicts the first partition. Whether the second comes with it, or 30 s later, is a matter of chance."""
    (pair,) = [pair for pair in pairs_of(f"{BUSY}/{KIP_848}", [1]) if pair.figure == "first_partition_after"]
    assert pair.agrees


@pytest.mark.parametrize(
    ("name", "seeds"), cases(slow=[(IN_CI, [TYPICAL_SEED])], long=[(name, SEEDS) for name in NAMES])
)
def test_the_simulation_agrees_with_the_real_broker(name, seeds):
    for pair in pairs_of(name, seeds):
        if (name, pair.figure) not in KNOWN_DIFFERENCES:
            assert pair.agrees, pair
        elif pair.figure != "unread_longest":  # Only this one differs in every run.
            assert any(min(pair.real) <= value <= max(pair.real) for value in pair.simulated), pair
        if (name, pair.figure) == (f"{BUSY}/{KIP_848}", "all_partitions_after"):
            assert pair._replace(real=EARLIER_TRIAL).agrees, pair


def test_the_real_broker_shows_what_the_example_claims():
    real = {protocol: store.read(MEASURED)[f"{DEPLOY}/{protocol}"]["figures"] for protocol in PROTOCOLS}
    unread = {protocol: metrics["unread_total"] for protocol, metrics in real.items()}
    assert min(unread, key=lambda protocol: median(unread[protocol])) == KIP_848
    assert max(unread, key=lambda protocol: max(unread[protocol]) - min(unread[protocol])) == KIP_848
    assert [protocol for protocol, metrics in real.items() if any(metrics["read_twice"])] == ["cooperative"]
