"""The built-in scenarios hold, and random faults find planted bugs."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator

import msgspec
import pytest
from digests import DIGITS, OTHER_SEEDS, TABLE
from helpers.catching import first_finding

from algorithms.raft.settings import RaftSettings
from algorithms.replicated.client_settings import LogClientSettings
from playground.runs.chaos.schedule import Chaos
from playground.runs.playing.run import Run, RunResult
from playground.runs.scenarios.scenario import Scenario, built_in, load
from playground.session.plugin.catalogue import BUILT_IN
from playground.session.spec import ServiceSpec

SECOND = 1_000_000
DIGESTS = json.loads(TABLE.read_text(encoding="utf-8"))


def result_of(scenario: Scenario, seed: int | None = None) -> RunResult:
    run = Run(scenario, seed)
    for _ in run.go_on():
        pass
    return run.result()


def failed(result: RunResult) -> list[tuple[str, str]]:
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


def stories() -> Iterator[object]:
    """Other seeds than a scenario's own are long tests."""
    for name in built_in():
        for seed in (None, *OTHER_SEEDS):
            marks = [pytest.mark.long] if seed or name in HEAVY else [] if name in QUICK else [pytest.mark.slow]
            yield pytest.param((name, seed), marks=marks, id=f"{name}-{seed or 'its own seed'}")


@pytest.fixture(scope="module", params=list(stories()))
def result(request: pytest.FixtureRequest, story: Callable[..., RunResult]) -> RunResult:
    """The scope keeps the two tests of a run next to each other, so that one process gets both."""
    return story(*request.param)


def test_the_quick_scenarios_cover_every_system() -> None:
    assert {service.kind for name in QUICK for service in load(name).spec.services} == set(BUILT_IN)


def test_a_story_is_true(result: RunResult) -> None:
    """A scenario must hold for other seeds than its own. `make stories` tries fifty."""
    assert (result.verdict, failed(result)) == ("pass", [])


def test_a_story_has_the_same_history_as_before(result: RunResult) -> None:
    """If a change is intended, `make digests` updates the table, and the commit says why."""
    assert result.digest[:DIGITS] == DIGESTS[result.scenario][str(result.seed)]


# ---------------------------------------------------------------- random faults


def shortened(service: ServiceSpec, seconds: int = 15) -> Scenario:
    """The scenario of random chaos with another Raft service and a shorter duration."""
    whole = load("raft-random-chaos")
    spec = msgspec.structs.replace(whole.spec, services=(service,))
    return msgspec.structs.replace(whole, spec=spec, chaos=Chaos(duration=seconds * SECOND, profile="uniform"))


SAFE = load("raft-random-chaos").spec.services[0]


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, 2])
def test_a_fault_schedule_passes_where_nothing_is_planted(seed: int) -> None:
    result = result_of(shortened(SAFE), seed)
    assert (result.verdict, failed(result)) == ("pass", [])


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
