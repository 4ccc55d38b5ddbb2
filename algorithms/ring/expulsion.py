"""Removal by force, like Cassandra's `nodetool assassinate`: the node's ranges pass to others, and no key is copied.

An ordinary change waits until the new owners hold their ranges, which is for ever if it needs a node that stays dead.
A forced removal takes one epoch and waits for no move. The new owners answer reads at once, and get the keys only by
read repair and anti-entropy. A write that no other node has is lost.
"""

from __future__ import annotations

import msgspec

from algorithms.ring import handoff, rules
from algorithms.ring.state import State
from algorithms.ring.table import Ring


def without(ring: Ring, node: str) -> Ring:
    """The table with `node` expelled. A move that is under way goes on among the others, if anything is left of it."""
    members = tuple(member for member in ring.members if member.name != node)
    goal = tuple(member for member in ring.goal if member.name != node)
    return msgspec.structs.replace(
        ring,
        members=members,
        coming=() if goal == members else goal,
        departed=tuple(sorted({*ring.departed, node})) if node in ring.names else ring.departed,
        expelled=(*ring.expelled, node),
    )


def newly_expelled(before: Ring, after: Ring) -> tuple[str, ...]:
    """The nodes that were removed by force between two tables."""
    return tuple(name for name in after.expelled if name not in before.expelled)


def discard_data(state: State) -> None:
    """Erase the keys and hints of a node that learns of its forced removal. Call it before the new table is saved.

    It stands for the operator, who gives such a node up or wipes it. Otherwise the node would hand on its keys like
    any former member, and a run that ends by restarting all nodes would never show what the removal has lost.
    """
    state.explain(rules.DATA_DISCARDED, count=len(state.storage))
    for key in tuple(state.storage.keys):
        state.drop(key)
    for target in state.hints.targets():
        for hint in state.hints.of(target):
            handoff.drop(state, hint)
