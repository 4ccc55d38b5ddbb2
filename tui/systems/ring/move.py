"""How far a rebalance has come, and what it does to the copies of each node."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from playground.health import CUT_OFF
from playground.systems.ring import Countdown, RingLog, RingState
from tui.frame.scene import Scene
from tui.systems.actions import latest_action_at
from tui.systems.ring.spread import Spread, belonging

LANDING, MARKING, TRAVELLING, DONE = range(1, 5)
"""The beats of a rebalance: the nodes learn of the new tokens, all know them, copies arrive, and it has ended."""

AFTERWARDS = 15_000_000
"""For so long the picture still shows a rebalance that has ended, unless an action follows it (us)."""


class Move(NamedTuple):
    """The latest rebalance."""

    is_shown: bool = False
    """Whether it is under way, or recent enough for the picture to mark what it has changed."""
    beat: int = DONE
    arrived: int = 0
    total: int = 0
    """The copies that must move. It is 0 afterwards, and while rival tables make it unknown."""
    waiting: frozenset[str] = frozenset()
    """The keys of which a copy has yet to arrive."""


class Holding(NamedTuple):
    """The copies of one node. `kept`, `gained`, `leaving` and `missing` are the separate parts of its bar."""

    node: str
    held: int
    """All copies on its disk."""
    kept: int
    gained: int
    """The copies that have arrived in the rebalance that is shown."""
    leaving: int
    """The copies that belong elsewhere, also if it has already deleted them in the rebalance that is shown."""
    missing: int
    """The copies that belong here, and are not here yet."""
    before: int | None
    """What it held before the rebalance that is shown; None without one, or if keys have come or gone since."""
    trouble: str
    """`down`, `stopped`, `paused`, `cut off`, or empty."""


def log_of(scene: Scene) -> RingLog:
    log = scene.log
    assert isinstance(log, RingLog), f"{scene.spec.name} is a ring store with the log of another kind."
    return log


def cut_off_in(scene: Scene) -> tuple[str, ...]:
    """The servers that a partition separates from the first side."""
    return tuple(name for side in scene.topology.sides[1:] for name in side.servers)


def move_of(scene: Scene, spread: Spread) -> Move:
    """The count of copies is the one that the tile's line has."""
    if not spread.is_moving:
        return Move(is_shown=_is_recent(scene, spread))
    state = scene.state
    assert isinstance(state, RingState), f"{scene.spec.name} is a ring store with the state of another kind."
    arrived, total = state.copies if spread.beats else (0, 0)  # Of two rival tables, only one has figures.
    if arrived:
        beat = TRAVELLING
    elif all(server.ring == spread.ring for server in state.states.values()):
        beat = MARKING
    else:
        beat = LANDING
    return Move(is_shown=True, beat=beat, arrived=arrived, total=total, waiting=frozenset(_waiting(spread)))


def _is_recent(scene: Scene, spread: Spread) -> bool:
    """A store of a few named keys is there to explain its latest change, so it shows that for ever."""
    if spread.old == spread.new:
        return False
    rebalance = log_of(scene).rebalance
    if spread.has_few_keys or not scene.shows("table"):
        return True
    if rebalance is None:
        return False
    if rebalance.ended is None:
        return True
    if scene.world.now > rebalance.ended + AFTERWARDS:
        return False
    return (latest_action_at(scene.session) or 0) <= rebalance.ended


def _waiting(spread: Spread) -> Iterator[str]:
    for key, receivers in spread.moves.items():
        if any(key not in spread.stored.get(node, ()) for node in receivers):
            yield key


def holdings_of(scene: Scene, spread: Spread, move: Move) -> tuple[Holding, ...]:
    """A holding for each server, in the order of the cluster."""
    keys = frozenset(spread.keys)
    due = belonging(keys, spread.new, spread.settings.n)
    was_due = belonging(keys, spread.old, spread.settings.n) if move.is_shown else due
    planned = {}
    if move.is_shown and spread.beats is not None:
        planned = {share.node: share for share in spread.beats.movement.shares}
    cut_off = cut_off_in(scene)
    holdings = []
    for node, stored in spread.stored.items():
        own = keys.intersection(stored)
        goal = due.get(node, set())
        former = was_due.get(node, set())
        share = planned.get(node)
        is_as_planned = share is not None and (share.before, share.after) == (len(former), len(goal))
        holding = Holding(
            node=node,
            held=len(stored),
            kept=len(own & goal & former),
            gained=len(own & goal - former),
            leaving=len((own | former) - goal),
            missing=len(goal - own),
            before=len(former) if is_as_planned else None,
            trouble=spread.idle.get(node, CUT_OFF if node in cut_off else ""),
        )
        if spread.is_sample:
            before, after = (share.before, share.after) if share else (holding.held, holding.held)
            holding = _from_counts(holding, before, after)
        elif not goal and holding.held > len(former):  # An earlier move has filled a node that is now leaving.
            holding = holding._replace(before=None)
        holdings.append(holding)
    is_partly_known = any(holding.before is None and holding.node in planned for holding in holdings)
    if is_partly_known and not (spread.is_moving or spread.is_sample):  # A lone arrow would look like an ongoing move.
        return tuple(holding._replace(before=None) for holding in holdings)
    return tuple(holdings)


def _from_counts(holding: Holding, before: int, after: int) -> Holding:
    """The parts of a bar in a store too large to compare key by key. They show only the net gain or loss."""
    gained = max(0, min(holding.held, after) - before)
    leaving = max(0, before - after)
    still_held = max(0, min(leaving, holding.held - after))
    return holding._replace(
        kept=holding.held - gained - still_held,
        gained=gained,
        leaving=leaving,
        missing=max(0, after - holding.held),
        before=None if before == after else before,
    )


def countdown_of(scene: Scene, spread: Spread) -> Countdown | None:
    """The countdown to a dead node's removal, while it runs."""

    def look() -> object:
        state = scene.state
        return state.eviction if isinstance(state, RingState) else None

    eviction = scene.cached("eviction", spread, look)
    return eviction if isinstance(eviction, Countdown) and eviction.left else None
