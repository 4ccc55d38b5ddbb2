"""The automatic operator: it evicts a node that stays dead, and lets it join again when it is back.

Dynamo (4.8.1) leaves both to a person, because most outages are short and a rebalance is expensive. Ceph's monitors do
it by themselves after `mon_osd_down_out_interval`. Here the setting `remove_dead_after` turns it on.

The operator is no machine of its own, which a fault could take away. Each member that takes a node for dead counts
down, polls the others, and proposes the change like any other (`epochs`). An evicted node does the same for its return.
The steps are `watch`, `poll`, `who_is_dead` on each member, and `dead_nodes`.

A node that dies while it joins has its join taken back. An evicted node that is back first hands its old keys to their
owners, and joins again after twice `hint_interval`.
"""

from __future__ import annotations

from collections.abc import Collection
from enum import Enum, auto

from algorithms.ring import epochs, rules
from algorithms.ring.commands import AddNode, RemoveNode
from algorithms.ring.messages import DeadNodes, WhoIsDead
from algorithms.ring.proposal import OperatorPlan
from algorithms.ring.settings import RingSettings
from algorithms.ring.state import State
from algorithms.ring.table import Ring, names_of

TIMER = "operator"
"""The timer of the countdown, and then of the repeated poll."""


class Obstacle(Enum):
    """Why a dead node stays in the ring."""

    NO_MAJORITY = auto()
    """Half of the members or more are dead, so the others cannot agree on a change."""
    CHANGE_UNDER_WAY = auto()
    """Ranges are still moving for an earlier change."""
    TOO_FEW_NODES = auto()
    """Fewer nodes would be left than a key has replicas."""
    ONLY_COPIES = auto()
    """W or more members are dead, so an acknowledged write may be on their disks alone."""
    SEVERAL_DEAD = auto()
    """The keys of one dead member could have to move to another one, and that move would never end."""


def obstacle(ring: Ring, node: str, dead: Collection[str], settings: RingSettings) -> Obstacle | None:
    """Return what forbids evicting `node`, which is one of the `dead`; None if nothing does."""
    dead_members = sum(name in dead for name in ring.names)
    if 2 * dead_members >= len(ring.members):
        return Obstacle.NO_MAJORITY
    if len(ring.goal) <= settings.n:
        return Obstacle.TOO_FEW_NODES

    if node not in ring.names:
        return None  # It died while it joined. It owns nothing yet, and the move cannot end without it.

    if ring.coming:
        return Obstacle.CHANGE_UNDER_WAY
    if dead_members >= settings.w:
        return Obstacle.ONLY_COPIES
    if dead_members > 1:
        return Obstacle.SEVERAL_DEAD
    return None


def watch(state: State) -> None:
    """Start or stop the countdown to an eviction or a return. It is called after each turn.

    The countdown starts anew after an obstacle. When a partition heals, the nodes of the other side come back one by
    one, and the last of them would otherwise be evicted at once.
    """
    change = _wanted_change(state)
    plan = state.transition.plan
    planned_change = plan.change if plan else None
    if change == planned_change:
        return

    if change is None:
        state.transition.plan = None
        state.cancel_timer(TIMER)
        return

    state.transition.plan = OperatorPlan(change)
    if isinstance(change, RemoveNode):
        state.set_timer(TIMER, state.settings.remove_dead_after)
    else:
        # Meanwhile the members hear from it, and it hands its old keys to their present owners (`strays`).
        state.set_timer(TIMER, 2 * state.settings.hint_interval)


def _wanted_change(state: State) -> AddNode | RemoveNode | None:
    """Return this node's own return if it is evicted, or else the eviction of a dead node, if one is possible."""
    ring = state.ring
    for member in ring.evicted:
        if member.name != state.name:
            continue
        # A node may cancel its own eviction, which cannot end while a second node is down. Other moves go first.
        is_still_leaving = member in ring.members
        if is_still_leaving or not ring.coming:
            return AddNode(member.name, member.weight)

    dead = state.membership.dead
    for node in dead:
        if node not in names_of(ring.goal) or state.name not in ring.names:
            continue  # That node is on its way out already, or this one is no member and has no say.
        if obstacle(ring, node, dead, state.settings) is None:
            return RemoveNode(node)
    return None


def poll(state: State) -> None:
    """Ask the members who is dead, once the countdown is over, and ask again until they agree."""
    plan = state.transition.plan
    if plan is None or plan.is_confirmed:
        return

    # Each poll has a number of its own, so that late answers to an earlier one do not count.
    state.operation_count += 1
    plan.poll = state.operation_count
    plan.answers = {}

    for member in state.ring.names:
        state.send(member, WhoIsDead(plan.poll))
    state.set_timer(TIMER, 2 * state.settings.exchange_timeout)


def who_is_dead(state: State, source: str, message: WhoIsDead) -> None:
    """Answer a poll. The answer waits for the disk, since a member whose disk is stuck cannot take over keys."""
    state.send(source, DeadNodes(message.poll, tuple(state.membership.dead)))


def dead_nodes(state: State, source: str, message: DeadNodes) -> None:
    """Propose the change once the answers to the latest poll support it."""
    plan = state.transition.plan
    if plan is None or plan.poll != message.poll or plan.is_confirmed:
        return

    plan.answers[source] = plan.change.node in message.nodes
    if not _is_supported(state.ring, plan):
        return

    plan.is_confirmed = True
    if isinstance(plan.change, RemoveNode):
        state.explain(rules.EVICT, peer=plan.change.node)
    else:
        state.explain(rules.REJOIN)
    if state.proposal is None:
        epochs.propose_next(state)


def _is_supported(ring: Ring, plan: OperatorPlan) -> bool:
    """Whether a majority takes the node for dead or, if it is to return, for alive.

    A member is evicted only if all others have answered: one of them may have failed too recently to count as dead.
    """
    node = plan.change.node
    is_eviction = isinstance(plan.change, RemoveNode)
    if is_eviction and node in ring.names:
        silent_members = [name for name in ring.names if name not in plan.answers]
        if silent_members != [node]:
            return False

    say_dead = sum(plan.answers.values())
    say_alive = len(plan.answers) - say_dead
    supporters = say_dead if is_eviction else say_alive
    return 2 * supporters > len(ring.members)
