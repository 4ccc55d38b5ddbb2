"""Adds up the moves of data, leaderships and locks between nodes."""

from collections import Counter
from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from playground.health import HandOver, Held, MemberChange, Move


def expired_sessions(moves: Iterable[Move]) -> list[HandOver]:
    """A session passes to no other client, and one that its client closes is no move."""
    return [handover for move in moves if move.kind is Held.SESSIONS for handover in move.hand_overs]


def by_holding(moves: Iterable[Move]) -> list[list[Move]]:
    """The moves of each kind and group, in the order of `Held`."""
    found: dict[tuple[Held, str], list[Move]] = {}
    for move in moves:
        found.setdefault(move.after.name, []).append(move)
    return sorted(found.values(), key=lambda own: list(Held).index(own[0].kind))


def added_up(moves: Sequence[Move]) -> Move:
    """Successive moves of one holding as one. A join and a leave do not cancel."""
    gained: Counter[str] = Counter()
    for move in moves:
        gained.update(move.gained)
    rivals = [move.by_modulo for move in moves if move.gained]
    by_modulo = sum(filter(None, rivals)) if rivals and None not in rivals else None
    hand_overs = tuple(hand_over for move in moves for hand_over in move.hand_overs)
    return Move(
        since=moves[0].since,
        until=moves[-1].until,
        before=moves[0].before,
        after=moves[-1].after,
        gained=dict(gained),
        total=max(move.total for move in moves),
        pending=moves[-1].pending,
        hand_overs=hand_overs,
        by_modulo=by_modulo,
        is_open=moves[-1].is_open,
        leaving=moves[-1].leaving,
    )


def part_of(move: Move, changes: Sequence[MemberChange]) -> Move:
    """Return the part of a ring's move that some of its `changes` have caused, as a move of its own."""
    others = {*move.joined, *move.left} - {change.node for change in changes}
    if not others and len(changes) == len(move.changes):
        return move
    gained: Counter[str] = Counter()
    for change in changes:
        gained.update(change.gained)

    # Other nodes must neither join nor leave in this part.
    gone = others.intersection(move.left)
    before = {node: count for node, count in move.before.counts.items() if node not in gone}
    before |= {node: 0 for node in move.joined if node in others}
    after = {node: count for node, count in move.after.counts.items() if node not in gone}
    return replace(
        move,
        since=changes[0].since,
        before=replace(move.before, counts=before),
        after=replace(move.after, counts=after),
        gained=dict(gained),
        pending=sum(change.pending for change in changes),
        by_modulo=None,  # It is known only for the whole move.
        leaving=tuple(node for node in move.leaving if node not in gone),
        changes=tuple(changes),
    )


def net_hand_overs(move: Move) -> list[HandOver]:
    """For items with one holder: each that was touched, from its first holder to its last."""
    first = {handover.item: handover.old for handover in reversed(move.hand_overs)}
    last = {handover.item: handover.new for handover in move.hand_overs}
    return [HandOver(item, first[item], last[item]) for item in sorted(last, key=lambda item: (len(item), item))]
