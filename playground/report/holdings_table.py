"""The table of who holds what: each node before the first move, and at the last step."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import NamedTuple

from playground.health import Held, Move, Shares
from playground.io import visible
from playground.record import ServiceFigures, has_spare_consumers, idle_words
from playground.text import WIDEST, Paragraph, Table, grid

HEADING = "distribution"
GAP = 2
MOST_ROWS = 12
"""A table of more nodes has only the extremes."""
FEW_POINTS = 5
"""By so many points the imbalance of a ring's keys must differ from that of its ranges for a note."""


class HoldingHistory(NamedTuple):
    """One holding of a service over a whole run."""

    service: str
    moves: Sequence[Move]
    after: Shares
    product: str = ""
    """The name to display instead of the service's, if it imitates a real system."""

    @property
    def before(self) -> Shares:
        """The holding before it first changed hands."""
        return self.moves[0].before if any(move.gained or move.joined for move in self.moves) else self.after

    @property
    def label(self) -> str:
        return visible(self.after.label_in(self.product or self.service))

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

    @property
    def has_idle_consumers(self) -> bool:
        """Whether it is a consumer group with members for which no partition is left."""
        return has_spare_consumers(self.after)


def developments(services: Mapping[str, ServiceFigures], only_changed: bool = True) -> list[HoldingHistory]:
    """The holdings that a table or a plot can show."""
    found = (
        HoldingHistory(service, [move for move in figures.moves if move.after.name == shares.name], shares)
        for service, figures in services.items()
        for shares in figures.holdings
        if shares.is_worth_a_row
    )
    return [change for change in found if change.has_changed or change.has_idle_consumers or not only_changed]


def holdings_tables(found: Sequence[HoldingHistory]) -> Iterator[Table]:
    """Yield a table for the servers and one for the consumers.

    The nodes are its columns if they fit, or else its rows. Too many nodes give only the extremes.
    """
    servers = [change for change in found if not change.after.group]
    consumers = [change for change in found if change.after.group]
    for own, heading in ((servers, HEADING), (consumers, "assignment")):
        if own:
            yield Table(fitting_rows(own, heading, WIDEST), partial(_fitted, own, heading))


def _fitted(found: Sequence[HoldingHistory], heading: str, table: Table, width: int) -> list[Paragraph]:
    return grid(table._replace(rows=fitting_rows(found, heading, width)), width)


def fitting_rows(found: Sequence[HoldingHistory], heading: str, width: int) -> list[tuple[str, ...]]:
    """Return the headings and the rows of the form of the table that fits into this width."""
    rows = _by_node(found, heading)
    columns = list(zip(*rows, strict=True))
    needed = sum(max(map(len, column)) + GAP for column in columns) - GAP
    if needed <= width:
        return rows
    if len({name for change in found for name in change.nodes}) > MOST_ROWS:
        return _extremes(found, heading)
    return [column for column in columns if any(column)]


def _by_node(found: Sequence[HoldingHistory], heading: str) -> list[tuple[str, ...]]:
    nodes = list(dict.fromkeys(name for change in found for name in change.nodes))
    down = {name for change in found for name in change.after.down}
    rows = [(heading, *(f"{name} down" if name in down else name for name in nodes), _ratio_heading(found))]
    for change in found:
        cells = (change_of(change, name) if name in change.nodes else "-" for name in nodes)
        rows.append((change.label, *cells, _ratio(change)))
    return rows


def _extremes(found: Sequence[HoldingHistory], heading: str) -> list[tuple[str, ...]]:
    rows: list[tuple[str, ...]] = [(heading, "nodes", "fewest", "most", _ratio_heading(found))]
    for change in found:
        counts = change.after.counts
        ends = (min(counts, key=counts.__getitem__), max(counts, key=counts.__getitem__))
        cells = (f"{name}: {change_of(change, name)}" for name in ends)
        rows.append((change.label, _change(len(change.before.counts), len(counts)), *cells, _ratio(change)))
    return rows


def _ratio_heading(found: Iterable[HoldingHistory]) -> str:
    return "max/mean" if any(change.after.kind.has_imbalance for change in found) else ""


def _ratio(history: HoldingHistory) -> str:
    after = history.after.imbalance or 0
    return f"{_change(history.before.imbalance or after, after)}%" if history.after.kind.has_imbalance else ""


def change_of(history: HoldingHistory, node: str) -> str:
    """`143→118`, or one number if it has stayed."""
    return _change(history.before.counts.get(node, 0), history.after.counts.get(node, 0))


def _change(before: int, after: int) -> str:
    return f"{after:,}" if before == after else f"{before:,}→{after:,}"


def idle_notes(found: Iterable[HoldingHistory]) -> list[str]:
    """A sentence on each group that has had idle consumers from the start. Otherwise its last move has one."""
    unmoved = (change.after for change in found if change.has_idle_consumers and not change.moves)
    return [visible(f'In the group "{group.group}", {idle_words(group)}.') for group in unmoved]


def token_notes(found: Iterable[HoldingHistory]) -> list[str]:
    """Where a ring's balance comes from, if not from its rule for tokens: from the settings, or from its few keys."""
    notes = []
    for change in found:
        of_ranges = change.after.range_imbalance
        if change.after.placed_by_hand:
            notes.append(by_hand_words(change.service))
        elif of_ranges and abs((change.after.imbalance or of_ranges) - of_ranges) >= FEW_POINTS:
            notes.append(f"With many more keys, max/mean for {change.service} would approach {of_ranges}%.")
    return notes


def by_hand_words(service: str, where: str = "") -> str:
    """A few tokens that were placed evenly beat many hashed ones, so they decide every answer on balance."""
    return f"Tokens are assigned manually{where}. To use hashed tokens: set {service}.initial_tokens=[]"
