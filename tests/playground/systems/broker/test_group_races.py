"""Races between the members of a cooperative group and their coordinator, played with all checks."""

from __future__ import annotations

import pytest

from algorithms.broker.messages import JoinGroupRequest
from algorithms.units import MS
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.systems.broker import lookup

pytestmark = pytest.mark.slow

CLUSTER = """
[cluster]
services = ["broker"]
nodes = 3
clients = 3
[cluster.broker]
initial_topics = ["orders"]
num_partitions = {partitions}
offsets_topic_num_partitions = 1
group_initial_rebalance_delay = "0ms"
[cluster.broker.client]
partition_assignment_strategy = "cooperative_sticky"
"""
FIRST_MEMBER = """
wait 1s
group g add c1 orders
wait until generation(g) == 1 and group-state(g) == Stable within 3s
"""


def started(steps: str, partitions: int, client_settings: str = "") -> Run:
    cluster = CLUSTER.format(partitions=partitions) + client_settings
    return Run(read_scenario(f'title = "t"\nsteps = """{FIRST_MEMBER}{steps}"""\n{cluster}', "t", "t"), 1)


def do(running: Run, *steps: str | int) -> None:
    """Carry out commands, and wait for each number of milliseconds."""
    session = running.session
    for step in steps:
        if isinstance(step, str):
            session.do(step)
        else:
            session.run_until(session.world.now + step * MS)


def next_join(running: Run) -> int:
    """Wait until a JoinGroupRequest is under way, and return the number of that message."""
    world = running.session.world
    while not (joins := [each for _, each in world.in_flight() if type(each.message) is JoinGroupRequest]):
        world.step()
    return joins[0].number


def failures(running: Run) -> list[str]:
    return [each.detail for each in running.result().checks if each.held is False]


def test_a_partition_gets_its_new_owner_although_the_old_one_restarts_as_a_static_member() -> None:
    steps = """
    group g add c2 orders
    wait until owned(g, c2) == 2 and group-state(g) == Stable within 3s
    wait 10ms
    hold * -> c2 of SyncGroupResponse
    group g add c3 orders
    wait until generation(g) == 4 and group-state(g) == Stable within 3s
    restart c2
    heal
    group g add c2 orders
    wait until owned(g, c3) == 1 within 2s
    """
    running = started(steps, 4, "static_membership = true")
    running.play()
    assert failures(running) == []


def test_a_member_that_a_late_join_has_taken_through_a_generation_does_not_set_its_group_back() -> None:
    """The late request claims nothing, so c2 gets the partition while c3 still has it."""
    running = started("", partitions=2)
    running.play_to(1_500 * MS)
    do(running, "group g add c3 orders")
    late = next_join(running)
    do(running, f"hold #{late}", 2_000, "cut c3 -> * of HeartbeatRequest", "hold c3 -> * of OffsetCommitRequest")
    do(running, "produce orders k first --partition 1 on c1", 100, "cut * -> c3 of FetchResponse")
    do(running, "produce orders k second --partition 1 on c1", "group g add c2 orders", 20, f"release #{late}", 1_000)
    group = lookup.groups(running.session.world, "broker")["g"]
    assert (group.generation, [each.offset for each in group.offsets.values()][-1]) == (4, 2)
    do(running, "heal c3 -> * of OffsetCommitRequest", 1_000)
    assert group.generation > 4
    assert failures(running) == []


def test_a_static_member_that_joins_again_does_not_undo_its_own_late_commit() -> None:
    steps = """
    wait 10ms
    hold c1 -> * of OffsetCommitRequest
    produce orders k first on c2
    wait 100ms
    produce orders k second on c2
    wait until consumed(c1) == 2 within 1s
    cut * -> c1 of FetchResponse
    group g add c1 orders
    wait 1500ms
    heal c1 -> * of OffsetCommitRequest
    wait until committed(g, orders/0) == 2 within 1s
    # The consumer may get one more response, which has room for one batch.
    when c1 receives FetchResponse cut * -> c1 of FetchResponse
    heal * -> c1 of FetchResponse
    wait 2s
    expect committed(g, orders/0) == 2
    """
    running = started(steps, 1, "static_membership = true\nfetch_max_bytes = 1")
    running.play()
    assert failures(running) == []
