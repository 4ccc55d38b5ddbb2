"""What the ring's automatic operator is doing about the nodes that count as dead, for the status and the story."""

from collections.abc import Sequence
from math import ceil
from typing import NamedTuple, assert_never

from algorithms.ring.eviction import TIMER, Obstacle, obstacle
from algorithms.ring.state import State
from algorithms.ring.table import Ring
from nodes.world import World
from playground.text import they


class Countdown(NamedTuple):
    """The time until the first member asks the others to remove `node` (us). It is 0 once one has asked."""

    node: str
    left: int
    others: tuple[str, ...] = ()
    """The other members that count as dead."""

    @property
    def seconds(self) -> int:
        return ceil(self.left / 1e6)

    @property
    def sentence(self) -> str:
        if self.left:
            return f"Unless {self.node} returns, it will be removed."
        return f"{self.node} will be removed once all other nodes respond and most agree."


class HeldBack(NamedTuple):
    """The operator leaves these dead nodes in the ring."""

    nodes: tuple[str, ...]
    obstacle: Obstacle
    replicas: int

    @property
    def sentence(self) -> str:
        return f"{they(self.nodes, 'is', 'are')} not removed: {self.why}."

    @property
    def why(self) -> str:
        match self.obstacle:
            case Obstacle.NO_MAJORITY:
                return "a majority is required"
            case Obstacle.CHANGE_UNDER_WAY:
                return "another change is running"
            case Obstacle.TOO_FEW_NODES:
                return f"each key needs {self.replicas} nodes"
            case Obstacle.ONLY_COPIES:
                return "that could lose writes"
            case Obstacle.SEVERAL_DEAD:
                return "all others must be up"
            case _:
                assert_never(self.obstacle)


def eviction_of(world: World, service: str, ring: Ring, side: Sequence[State]) -> Countdown | HeldBack | None:
    """What the members on this side do about the others; None until one of them takes exactly those for dead."""
    away = {*ring.everyone} - {server.name for server in side}
    nodes = tuple(member.name for member in ring.goal if member.name in away)
    watchers = [
        server for server in side if server.ring == ring and away == {*server.membership.dead} & {*ring.everyone}
    ]
    if not nodes or not watchers:
        return None
    countdowns = []
    for state in watchers:
        if plan := state.transition.plan:
            timer = world.timer(state.name, service, TIMER)  # The story sees a turn before its timer is set.
            left = max(0, timer.due - world.now) if timer else state.settings.remove_dead_after
            others = tuple(name for name in nodes if name != plan.change.node)
            countdowns.append(Countdown(plan.change.node, 0 if plan.poll else left, others))
    if countdowns:
        return min(countdowns, key=lambda countdown: countdown.left)
    settings = watchers[0].settings
    reason = obstacle(ring, nodes[0], away, settings)
    return HeldBack(nodes, reason, settings.n) if reason else None
