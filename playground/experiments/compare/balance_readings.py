"""What a comparison of designs reads of a service's balance: what moved, how even it is, and who does the work."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from playground.health.holdings import Held, Move, Shares
from playground.model.metrics import DECLARED, Topic
from playground.record.figures import ServiceFigures
from playground.record.incidents.group_record import GroupRecord, unread_times
from playground.record.measured.moves import added_up, by_holding, expired_sessions
from playground.record.words.labels import measure_of, value_of, written

FIGURES = tuple(figure.field for figure in DECLARED if figure.topic is Topic.BALANCE)
BUSIEST = "busiest_share"
EXPIRED = "expired_sessions"
RANGES = "range_imbalance"
OF_A_MOVE = ("moved_share", "even_share", "receivers")
OF_THE_SPREAD = ("imbalance", "most_held")
LABELS = {
    "even_share": "ideal share to move",
    "receivers": "nodes that receive data",
    RANGES: "imbalance with many keys",
    "most_held": "per node",
    "most_leaders": "leaders per broker",
    "unpreferred_leaders": "without preferred leader",
    "most_partitions": "partitions per consumer",
    "idle_consumers": "idle consumers",
    "partitions_moved": "partitions reassigned",
    "partitions_stopped": "partitions paused",
    EXPIRED: "expired sessions",
}
"""The rows that are no declared figures, by their names in JSON."""
ROWS = (*OF_A_MOVE, BUSIEST, "imbalance", *LABELS, "under_replicated_for")
"""All of them, in the order of a table."""


class Value(NamedTuple):
    name: str
    number: float
    text: str
    label: str


def balance_of(figures: ServiceFigures, records: Iterable[GroupRecord] = ()) -> Iterator[Value]:
    for name in FIGURES:
        if (number := getattr(figures, name)) is not None:
            yield Value(name, number, value_of(figures, name), measure_of(name).label)
    if figures.moved_share is not None:
        yield from _of_moves([move for move in figures.moves if move.kind.is_data])
    for shares in figures.holdings:
        yield from _of_servers(shares)
        if shares.kind is Held.SESSIONS:
            yield _count(EXPIRED, len(expired_sessions(figures.moves)))
    groups = (shares for shares in figures.holdings if shares.group)
    if counts := [count for shares in groups for name, count in shares.counts.items() if name not in shares.down]:
        moves = [added_up(own) for own in by_holding(move for move in figures.moves if move.after.group)]
        yield _span("most_partitions", counts)
        yield _count("idle_consumers", counts.count(0))
        yield _count("partitions_moved", sum(move.moved for move in moves))
        yield _count("partitions_stopped", sum(len(unread_times(record.pauses)) for record in records))


def _of_moves(moves: Sequence[Move]) -> Iterator[Value]:
    """In an even spread over n nodes, each one that joins or leaves moves 1/n of the data."""
    even = sum(
        100 * max(len(it.joined), len(it.left)) / max(len(it.before.counts), len(it.after.counts)) for it in moves
    )
    if any(move.gained for move in moves):
        yield Value("even_share", even, written("moved_share", even), LABELS["even_share"])
    yield _count("receivers", len({name for move in moves for name in move.gained}))


def _of_servers(shares: Shares) -> Iterator[Value]:
    counts = list(shares.counts.values())
    if shares.range_imbalance and shares.total:
        yield Value(RANGES, shares.range_imbalance, f"{shares.range_imbalance:,}%", LABELS[RANGES])
    if shares.total and shares.kind.has_imbalance:
        yield _span("most_held", counts)._replace(label=f"{shares.kind.noun} {LABELS['most_held']}")
    elif shares.total and shares.kind is Held.LEADERS:
        yield _span("most_leaders", counts)
        yield _count("unpreferred_leaders", shares.unpreferred)


def _count(name: str, count: int) -> Value:
    return Value(name, count, f"{count:,}", LABELS[name])


def _span(name: str, counts: list[int]) -> Value:
    ends = dict.fromkeys(f"{count:,}" for count in (min(counts), max(counts)))
    return Value(name, max(counts), "-".join(ends), LABELS[name])
