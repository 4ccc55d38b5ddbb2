"""Who holds what and what has moved, as a program or a test gets them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from algorithms.units import SECOND
from playground import health
from playground.health import Held, Holding
from playground.io import BadInput
from playground.meters import BalanceMeter, FullRecorder
from playground.record import added_up, by_holding, net_hand_overs
from playground.text import join_with_and


@dataclass(frozen=True)
class Holdings:
    """The distribution of one kind of item, such as partitions, across nodes. For each node, `counts` has the number of
    its items and `items` their names. `down` lists the nodes that are not running, and `unheld` the items without an
    owner. `imbalance` is the largest count as a percentage of the mean.
    """

    kind: str
    counts: dict[str, int]
    items: dict[str, list[str]]
    down: tuple[str, ...]
    unheld: tuple[str, ...]
    imbalance: int | None


@dataclass(frozen=True)
class HandOver:
    """The reassignment of one item from its `old` owner to a `new` one. Either name is empty if there is no
    such owner.
    """

    item: str
    old: str
    new: str


@dataclass(frozen=True)
class Move:
    """A data movement or ownership change, in which `moved` of `total` items (`share` percent) got a new owner.
    `gained` counts these items by node. For the ring, `hand_overs` is empty, and `by_modulo` is the number of replicas
    that placement by hash mod n would have moved. For a rebalance or a failover, `began` is the time at which the first
    partition lost its owner.
    """

    kind: str
    group: str
    began: float
    duration: float
    has_ended: bool
    moved: int
    total: int
    share: float
    gained: dict[str, int]
    by_modulo: int | None
    hand_overs: tuple[HandOver, ...]


def holdings_of(run: FullRecorder, service: str, kind: str | None, group: str | None) -> Holdings:
    """The holdings of this kind, or else of the service's first. Raises BadInput."""
    present = run.services[service].balance.holdings()
    wanted = _held(kind) if kind else None
    found = [
        holding
        for holding in present
        if wanted in (None, holding.shares.kind) and group in (None, holding.shares.group)
    ]
    if not found:
        what = f'{wanted or Held.PARTITIONS} of the group "{group}"' if group else wanted or "holdings"
        instead = f"; it has {_choices(present)}" if present else ""
        raise BadInput(f"{service} has no {what} at the moment{instead}")
    if wanted and len(found) > 1:
        raise BadInput(f"{service} has several groups; ask for {_choices(found)}")
    holding = found[0]
    shares = holding.shares
    items: dict[str, list[str]] = {node: [] for node in shares.counts}
    for item, nodes in sorted(holding.holders.items()):
        for node in nodes:
            if (item, node) not in holding.absent:
                items.setdefault(node, []).append(item)
    dead = [name for name, node in run.session.world.nodes.items() if not node.up]
    down = tuple(name for name in shares.counts if name in (*shares.down, *dead))
    # A dead node that holds nothing must not lower the mean.
    loads = [count for name, count in shares.counts.items() if count or name not in down]
    return Holdings(
        kind=shares.kind.value,
        counts=dict(shares.counts),
        items=items,
        down=down,
        unheld=shares.unheld,
        imbalance=shares.imbalance if shares.kind.has_imbalance else health.imbalance(loads),
    )


def moves_of(meter: BalanceMeter, kind: str | None, now: int) -> list[Move]:
    """The moves of this kind, or of all. Raises BadInput."""
    wanted = _held(kind) if kind else None
    found: list[health.Move] = []
    for moves in by_holding(move for move in meter.fields()["moves"] if wanted in (None, move.kind)):
        found += _whole(moves, now) if moves[0].kind in (Held.LEADERS, Held.PARTITIONS) else moves
    return [_in_seconds(move) for move in sorted(found, key=lambda move: move.until)]


def _whole(steps: Sequence[health.Move], now: int) -> Iterator[health.Move]:
    """Join the steps of each fail-over or rebalance. It lasts until every partition has a holder again."""
    taken = []
    for step in (move for move in steps if move.hand_overs):
        taken.append(step)
        if not step.after.unheld:
            yield _joined(taken)
            taken = []
    if taken:
        yield replace(_joined(taken), until=now, is_open=True)


def _joined(steps: Sequence[health.Move]) -> health.Move:
    move = added_up(steps)
    changes = tuple(transfer for transfer in net_hand_overs(move) if transfer.old != transfer.new)
    return replace(move, hand_overs=changes, gained=Counter(change.new for change in changes if change.new))


def _held(kind: str) -> Held:
    try:
        return Held(kind)
    except ValueError:
        raise BadInput(f'nodes hold no "{kind}"; the kinds are {join_with_and(list(Held))}') from None


def _choices(present: Sequence[Holding]) -> str:
    shares = (holding.shares for holding in present)
    return " or ".join(
        f'group="{ownership.group}"' if ownership.group else f'"{ownership.kind}"' for ownership in shares
    )


def _in_seconds(move: health.Move) -> Move:
    return Move(
        kind=move.kind.value,
        group=move.after.group,
        began=move.since / SECOND,
        duration=(move.until - move.since) / SECOND,
        has_ended=not move.is_open,
        moved=move.moved,
        total=move.total,
        share=move.share,
        gained=dict(move.gained),
        by_modulo=move.by_modulo,
        hand_overs=tuple(HandOver(transfer.item, transfer.old, transfer.new) for transfer in move.hand_overs),
    )
