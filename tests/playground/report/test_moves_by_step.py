"""Each move of a ring's replicas, and each automatic removal of a node, belongs to the step that caused it."""

from random import Random

import pytest
from helpers.measured import script
from helpers.tiers import cases

from playground.report.moves_by_step import moves_by_boundary, step_behind
from playground.report.step_times import boundaries_of

pytestmark = pytest.mark.slow

RING = ('services=["ring"]', "ring.remove_dead_after=1s", "workload.rate=2")


def attributed(text, *settings, seed=1):
    """Return the ring's moves, each step with its moves, and the step of each node's automatic removal."""
    result = script(text, *RING, *settings, seed=seed)[1]
    boundaries = boundaries_of(result.overview)
    moves = result.figures["ring"].moves
    removals = {span.node: step_behind(span, boundaries) for span in result.overview.faults if span.setting}
    return moves, list(zip(boundaries, moves_by_boundary(moves, boundaries), strict=True)), removals


def drawn_script(seed):
    """Draw kills, joins, removals and harmless faults. The short waits make their moves overlap."""
    chance = Random(seed)
    nodes = [f"n{number}" for number in range(1, 8)]
    chance.shuffle(nodes)
    victim = nodes.pop()
    steps = [f"kill {victim}", "add node", f"remove node {nodes.pop()}", "add node", f"slow {victim} -- * 1ms"]
    steps.append(f"remove node {victim} --force")
    chosen = chance.sample(steps, chance.randint(3, 5))
    return "".join(f"{step}\nwait {chance.choice((300, 300, 1_200, 2_400))}ms\n" for step in chosen) + "wait 4s"


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 40)))
def test_a_step_gets_only_the_moves_of_the_node_that_it_adds_removes_or_kills(seed):
    moves, steps, removals = attributed(f"set nodes=7\n{drawn_script(seed)}", seed=seed)
    parts = [part for _, own in steps for part in own]
    assert sum(part.moved for part in parts) == sum(move.moved for move in moves)
    for boundary, own in steps:
        for part in own:
            (fault,) = boundary.faults
            if "add node" in fault.command:
                # Consistent hashing moves replicas only to the new node.
                assert ({*part.joined, *part.gained}, part.left) == ({*fault.targets}, [])
            else:
                assert fault.command.startswith("kill") or "remove node" in fault.command
                assert (part.joined, part.left) == ([], [*fault.targets])
    for node, place in removals.items():
        assert steps[place][0].faults[0].command == f"kill {node}"


def test_the_removal_of_a_dead_node_belongs_to_the_kill_and_not_to_a_later_join():
    (join, removal), steps, removals = attributed("at 1s kill n3\nat 1.5s add node\nwait 6s")
    assert [own for _, own in steps] == [[], [removal], [join]]
    assert removals == {"n3": 1}


@pytest.mark.parametrize(
    "fault",
    cases(
        slow=["shut down n3", "partition n3", "disk n3 fail"],
        long=["kill n3", "power-loss n3", "pause n3", "stop ring on n3", "isolate n3", "mute n3", "cut n3 -- *"],
    ),
)
def test_a_removal_belongs_to_the_fault_that_made_the_node_unreachable(fault):
    other = "drift n3 +5ppm" if fault.startswith("disk") else "cut n3 -- n1"
    text = f"at 500ms skew n3 +1ms\nat 1s {fault}\nat 1.6s {other}\nwait 4s"
    _, steps, removals = attributed(text, "workload.rate=20")
    assert removals == {"n3": 2}
    assert [len(own) for _, own in steps] == [0, 0, 1, 0]


def test_the_return_of_a_removed_node_belongs_to_its_restart():
    text = "at 1s kill n3\nat 5s restart n3\nat 5.2s slow n3 -- * 1ms\nwait 6s"
    (removal, rejoin), steps, _ = attributed(text)
    assert [own for _, own in steps] == [[], [removal], [rejoin], []]
