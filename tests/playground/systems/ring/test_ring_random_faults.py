"""Under random faults, members of a ring join and leave, and enough nodes remain for a key's replicas."""

from __future__ import annotations

import pytest
from helpers.fault_schedules import (
    SERVERS,
    cluster,
    commands,
    concerned,
    drawn,
    must_be_one_fault_kind,
    must_be_sentences,
)
from helpers.few_examples import few_examples
from hypothesis import given, settings
from hypothesis import strategies as st

from playground.language import write_step
from playground.model.line import Line
from playground.model.values import Ask, Named
from playground.scripts.files.scenario import read_scenario
from playground.systems.ring.faults.kinds import NEWCOMERS, RingFaults
from playground.systems.ring.language.verbs import AddNode, RemoveNode, SetWeight

pytestmark = pytest.mark.slow

RING = cluster("ring")


def asked(lines: tuple[Line, ...], kind: type) -> set[str]:
    """The nodes that are added, removed or given a weight."""
    found = [each.request for each in commands(lines) if isinstance(each, Ask) and isinstance(each.request, kind)]
    return {each.node.name if isinstance(each.node, Named) else each.node for each in found}  # type: ignore[attr-defined]


@pytest.mark.parametrize("kind", RingFaults.kinds)
def test_every_fault_of_a_ring_can_be_had_alone(kind: str) -> None:
    must_be_one_fault_kind(drawn(RING, 1, kind))


def test_without_leaders_nobody_asks_for_one() -> None:
    texts = [write_step(line.step) for seed in range(10) for line in drawn(RING, seed)]
    assert not [text for text in texts if "leader" in text or "transfer" in text or "members" in text]


@few_examples
@given(st.integers(0, 10**6), st.integers(1, 5))
def test_as_many_nodes_stay_for_ever_as_a_key_has_replicas(seed: int, n: int) -> None:
    lines = drawn(cluster("ring", n=n), seed)
    assert len(asked(lines, RemoveNode) & set(SERVERS)) <= len(SERVERS) - n


@few_examples
@given(st.integers(0, 10**6))
def test_only_those_that_may_leave_are_added_again(seed: int) -> None:
    lines = drawn(RING, seed)
    newcomers = asked(lines, AddNode) - set(SERVERS)
    assert newcomers <= {"n6", "n7"}
    assert len(newcomers) <= NEWCOMERS
    assert asked(lines, SetWeight) <= {*SERVERS, "n6", "n7"}


def test_members_come_and_go_and_are_weighed() -> None:
    lines = tuple(line for seed in range(10) for line in drawn(RING, seed))
    for kind in (AddNode, RemoveNode, SetWeight):
        assert len(asked(lines, kind)) > 2


@few_examples
@given(st.integers(0, 10**6))
def test_over_a_ring_too_a_liar_keeps_its_power(seed: int) -> None:
    lines = drawn(RING, seed)
    assert not concerned(lines, "disk lie") & concerned(lines, "power-loss")


@settings(max_examples=5)
@given(st.integers(0, 10**6), st.integers(1, 5))
def test_every_line_of_a_fault_schedule_over_a_ring_is_a_sentence(seed: int, size: int) -> None:
    must_be_sentences(drawn(cluster("ring", servers=SERVERS[:size], n=1), seed))


@pytest.mark.parametrize(
    ("steps", "cluster_line", "ring_line", "chaos_line", "is_drawn"),
    [
        ("", "", "", "", True),
        ("delete k1", "", "", "", False),
        ("", 'clients = 2\ngateways = ["c2"]', "", "", False),
        ("", "", 'tombstone_grace = "1h"', "", False),
        ("", "", "", 'fixed = ["settings"]', False),
    ],
)
def test_a_short_grace_is_drawn_only_if_the_workload_makes_all_deletes_and_the_grace_is_open(
    steps: str, cluster_line: str, ring_line: str, chaos_line: str, is_drawn: bool
) -> None:
    text = (
        f'title = "t"\nsteps = "{steps}"\n[cluster]\nservices = ["ring"]\n{cluster_line}\n[cluster.ring]\n{ring_line}\n'
        f'[workload]\ndelete = 1\n[chaos]\nprofile = "rounds"\n{chaos_line}'
    )
    scenario = read_scenario(text, "t", "t")
    graces = [scenario.drawn_for_seed(seed).spec.services[0].settings.tombstone_grace for seed in range(12)]
    assert (200_000 in graces) == is_drawn
