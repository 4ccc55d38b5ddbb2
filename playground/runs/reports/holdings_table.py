"""The table of who holds what: each node before the first move, and at the last step."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from playground.figures.record import ServiceFigures
from playground.io.escaping import visible
from playground.status.holdings import Held, Move, Shares

HEADING = "who holds what"
GAP = 2


class Development(NamedTuple):
    """One holding of a service over a whole run."""

    service: str
    moves: Sequence[Move]
    after: Shares

    @property
    def before(self) -> Shares:
        """The holding before it first changed hands."""
        return self.moves[0].before if any(move.gained or move.joined for move in self.moves) else self.after

    @property
    def label(self) -> str:
        return visible(self.after.label_in(self.service))

    @property
    def nodes(self) -> list[str]:
        return list(self.before.counts | self.after.counts)

    @property
    def is_rebalanced(self) -> bool:
        """Whether its members have changed. A mere fail-over keeps them."""
        return self.before.counts.keys() != self.after.counts.keys()

    @property
    def has_changed(self) -> bool:
        return self.before.counts != self.after.counts or self.after.kind is Held.JOBS


def developments(services: Mapping[str, ServiceFigures], only_changed: bool = True) -> list[Development]:
    """The holdings that a table or a plot can show."""
    found = (
        Development(service, [move for move in figures.moves if move.after.name == shares.name], shares)
        for service, figures in services.items()
        for shares in figures.holdings
        if shares.is_worth_a_row
    )
    return [each for each in found if each.has_changed or not only_changed]


def holdings_tables(found: Sequence[Development], width: int) -> Iterator[list[tuple[str, ...]]]:
    """One for the servers and one for the consumers, each with its headings. Too many nodes give only the extremes."""
    servers = [each for each in found if not each.after.group]
    consumers = [each for each in found if each.after.group]
    for own, heading in ((servers, HEADING), (consumers, "who reads what")):
        if own:
            rows = _by_node(own, heading)
            needed = sum(max(map(len, column)) + GAP for column in zip(*rows, strict=True)) - GAP
            yield rows if needed <= width else _extremes(own, heading)


def _by_node(found: Sequence[Development], heading: str) -> list[tuple[str, ...]]:
    nodes = list(dict.fromkeys(name for each in found for name in each.nodes))
    down = {name for each in found for name in each.after.down}
    rows = [(heading, *(f"{name} down" if name in down else name for name in nodes), _ratio_heading(found))]
    for each in found:
        cells = (change_of(each, name) if name in each.nodes else "-" for name in nodes)
        rows.append((each.label, *cells, _ratio(each)))
    return rows


def _extremes(found: Sequence[Development], heading: str) -> list[tuple[str, ...]]:
    rows: list[tuple[str, ...]] = [(heading, "nodes", "fewest", "most", _ratio_heading(found))]
    for each in found:
        counts = each.after.counts
        ends = (min(counts, key=counts.__getitem__), max(counts, key=counts.__getitem__))
        cells = (f"{name}: {change_of(each, name)}" for name in ends)
        rows.append((each.label, _change(len(each.before.counts), len(counts)), *cells, _ratio(each)))
    return rows


def _ratio_heading(found: Iterable[Development]) -> str:
    return "max/mean" if any(each.after.kind.has_imbalance for each in found) else ""


def _ratio(each: Development) -> str:
    after = each.after.imbalance or 0
    return f"{_change(each.before.imbalance or after, after)}%" if each.after.kind.has_imbalance else ""


def change_of(each: Development, node: str) -> str:
    """`143→118`, or one number if it has stayed."""
    return _change(each.before.counts.get(node, 0), each.after.counts.get(node, 0))


def _change(before: int, after: int) -> str:
    return f"{after:,}" if before == after else f"{before:,}→{after:,}"


def token_notes(found: Iterable[Development]) -> list[str]:
    return [by_hand_words(each.service) for each in found if each.after.placed_by_hand]


def by_hand_words(service: str, where: str = "") -> str:
    """A few tokens that were placed evenly beat many hashed ones, so they decide every answer on balance."""
    return f"This cluster has hand-placed tokens{where}. To hash all: set {service}.initial_tokens=[]"
