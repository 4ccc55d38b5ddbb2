"""The built-in scenarios hold, and random faults find planted bugs."""

from __future__ import annotations

import json

import msgspec
import pytest
from helpers.catching import first_finding
from helpers.tiers import cases
from tools.digests import DIGITS, OTHER_SEEDS, TABLE

from algorithms.raft.settings import RaftSettings
from algorithms.replicated.client_settings import LogClientSettings
from playground.model.catalogue import BUILT_IN
from playground.model.spec import ServiceSpec
from playground.nemesis.profiles import Chaos
from playground.record.run_record import RunRecord
from playground.runner.run import Run
from playground.scripts.files.built_in import built_in_scenarios
from playground.scripts.files.scenario import Scenario, load

SECOND = 1_000_000
DIGESTS = json.loads(TABLE.read_text(encoding="utf-8"))


def result_of(scenario: Scenario, seed: int | None = None) -> RunRecord:
    run = Run(scenario, seed)
    for _ in run.go_on():
        pass
    return run.result()


def failed(result: RunRecord) -> list[tuple[str, str]]:
    return [(check.name, check.detail) for check in result.checks if check.verdict != "pass"]


HEAVY = ("ring-hot-key", "ring-cascade")
"""Each takes as long as fifty others, for its amount of data."""
QUICK = (
    "balancer-scale-out",
    "broker-leader-crash",
    "keeper-leader-crash",
    "maelstrom-lin-kv",
    "paxos-leader-crash",
    "paxos-value-adoption",
    "primary-backup-split-brain",
    "raft-leader-crash",
    "redis-lock-two-holders",
    "ring-join",
)
"""One for each system."""


STORIES = cases(
    quick=[(name, None) for name in QUICK],
    slow=[(name, None) for name in built_in_scenarios() if name not in QUICK],
    long=[(name, seed) for name in built_in_scenarios() if name not in HEAVY for seed in OTHER_SEEDS],
)
"""A seed of None is the scenario's own."""


def test_the_quick_scenarios_cover_every_system() -> None:
    assert {service.kind for name in QUICK for service in load(name).spec.services} == set(BUILT_IN)


@pytest.mark.parametrize(("name", "seed"), STORIES)
def test_a_story_is_true_and_has_the_same_history_as_before(story, name, seed):
    """If a change of history is intended, `make digests` updates the table, and the commit says why."""
    result = story(name, seed)
    assert (result.verdict, failed(result)) == ("pass", [])
    assert result.digest[:DIGITS] == DIGESTS[result.scenario][str(result.seed)]


# ---------------------------------------------------------------- random faults


def shortened(service: ServiceSpec, seconds: int = 15) -> Scenario:
    """The scenario of random chaos with another Raft service and a shorter duration."""
    whole = load("raft-random-chaos")
    spec = msgspec.structs.replace(whole.spec, services=(service,))
    return msgspec.structs.replace(whole, spec=spec, chaos=Chaos(duration=seconds * SECOND, profile="uniform"))


SAFE = load("raft-random-chaos").spec.services[0]


@pytest.mark.parametrize("seed", cases(slow=[1], long=[2]))
def test_a_fault_schedule_passes_where_nothing_is_planted(seed: int) -> None:
    result = result_of(shortened(SAFE), seed)
    assert (result.verdict, failed(result)) == ("pass", [])


@pytest.mark.slow
@pytest.mark.parametrize(
    "service",
    [
        msgspec.structs.replace(SAFE, settings=RaftSettings(reads="local")),
        msgspec.structs.replace(SAFE, client=LogClientSettings(sessions=False)),
    ],
    ids=["reads that ask nobody", "retries without sessions"],
)
def test_a_fault_schedule_finds_a_planted_weakness(service: ServiceSpec) -> None:
    assert first_finding("linearizable", shortened(service), range(1, 6))
