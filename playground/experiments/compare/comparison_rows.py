"""Chooses the rows of a comparison's table, and orders them so that the answer comes first."""

from collections.abc import Iterable, Sequence
from itertools import permutations

from playground.experiments.compare.differences import (
    BALANCE_ROWS,
    CLIENT_OUTAGE,
    OF_A_MOVE,
    SHOWN,
    WHOLE_RUN,
    Row,
)
from playground.experiments.during_faults import CLIENT_IMPACT
from playground.experiments.experiment import Column
from playground.experiments.significance import (
    AVAILABILITY,
    CEILING,
    DAMAGE,
    FEWEST_SEEDS,
    HARM,
    LAG,
    LARGE,
    MEDIAN_LATENCY,
    OVERLOAD,
    REBALANCE_TIME,
    UNSERVED,
    VERY_LARGE,
    differ_much,
    gravity,
)
from playground.health import LONG_UNREAD, READ_TWICE
from playground.model import OF_LOAD
from playground.record import (
    DURING,
    ELECTIONS,
    EXPIRED,
    FAILED,
    GROUP,
    MEASURES,
    MIN_LATENCY_GAP,
    NETWORK,
    OUTAGE,
    RANGES,
    REQUESTS,
    SERVICE,
    SHARDS_DOWN,
    SLOW,
    STILL_DOWN,
    RunRecord,
    ServiceFigures,
)
from playground.report import COPIED_KEYS

BUSIEST = "busiest_share"
SHED = "shed_requests"
OBJECTIVES = ("served_in_time", "outage_count", "total_outage")
"""These have a row only if they add something in some run."""
REPEATED_BY_GROUPS = (LAG, "peak_lag", READ_TWICE, "rebalances", "partitions_stopped")
"""The metrics of a whole service that the rows of its consumer groups repeat."""
SHARED = (OVERLOAD, "availability", OUTAGE, STILL_DOWN, *HARM)
"""The figures that are named even if they are the same in all designs."""
MAIN = (*SHARED, *OBJECTIVES, SHARDS_DOWN, CLIENT_OUTAGE)
"""The figures that keep their rows even if only chance may make them differ."""
NEAR_CEILING = 0.1
"""By this share, the throughput of an overloaded design may differ from its ceiling without an explanation."""
FEW_POINTS = 5
"""By so many points the busiest server's share must differ for a row, if the difference is clear."""
MANY_POINTS = 20
"""The same if the difference may be chance."""
MANY_FAILURES = 0.05
"""If this fraction of a run's requests fails outside the faults, the availability of the whole run keeps its row."""
MOST_CLIENTS = 3
"""Of more clients than this, only the best and the worst get a row."""
DESCRIBES = {SHARDS_DOWN: OUTAGE, RANGES: "imbalance", "even_share": "moved_share"}
"""The rows that stand right below another, which they describe."""


class RowChoice:
    """Decides which of `all_rows` a table shows. `ComparisonTable` explains the options."""

    def __init__(
        self,
        columns: Sequence[Column],
        all_rows: Sequence[Row],
        verbose: bool,
        always: Sequence[str],
        with_impact: bool = False,
    ) -> None:
        self._columns = columns
        self._rows = {(row.service, row.figure): row for row in all_rows}
        self._has_any_capacity = any(row.figure == OVERLOAD for row in all_rows)
        self._verbose = verbose
        self._always = always
        self._with_impact = with_impact
        self._fault_totals = {
            (row.service, row.fault_metric): row for row in all_rows if row.fault_metric and not row.client
        }
        self._with_groups = {row.service for row in all_rows if GROUP in row.labels}
        self._has_one_design = len(columns) == 1
        self._seed_count = len(columns[0].runs)

    # ------------------------------------------------------------ the order

    def rows(self) -> list[Row]:
        """One block for each service. The row that tells most begins its block, and decides the block's place.

        Latencies that are only shown for completeness follow all blocks, so that they do not bury the answer.
        """
        ranks = {key: self._rank(row) for key, row in self._rows.items() if self._has_room(row)}
        for (service, figure), rank in list(ranks.items()):
            if above := DESCRIBES.get(figure):
                ranks[service, figure] = ranks[service, above] = min(rank, ranks.get((service, above), rank))

        asides: set[tuple[str, str]] = set()
        for group in self._impact_groups(ranks):
            ranks |= dict.fromkeys(group, min(ranks[key] for key in group))
            if all(self._is_aside(self._rows[key]) for key in group):
                asides.update(group)

        shown = [row for key, row in self._rows.items() if key in ranks]
        shown.sort(key=lambda row: ranks[row.service, row.figure])
        blocks = list(dict.fromkeys(row.service for row in shown))
        return sorted(
            shown,
            key=lambda row: (row.service == NETWORK, (row.service, row.figure) in asides, blocks.index(row.service)),
        )

    def _rank(self, row: Row) -> tuple[bool, bool, int]:
        """First the clear differences, then those that may be chance, then what is equal."""
        figure = row.name if row.part or row.fault_metric else row.figure
        place = gravity(figure)
        if row.part:  # The totals of the service come before their division.
            place = max(place, gravity(OUTAGE))
        if row.figure == BUSIEST and self.tells_of_scale(row):
            return False, False, place
        if row.figure == CEILING:  # Designs that can take the same load differ in what an overload does to them.
            is_answer = self._is_resized(row.service) or self._differs_much(row) or not self._is_overloaded(row.service)
            return not is_answer, False, place
        if row.figure == OVERLOAD:
            return False, False, place
        is_equal = not row.differs and row.figure not in self._always
        may_be_chance = not row.is_clear and self._seed_count > 1
        return is_equal, may_be_chance, place

    def _impact_groups(self, keys: Iterable[tuple[str, str]]) -> list[list[tuple[str, str]]]:
        """Group the keys of the rows that stay together: a service's availabilities, its latencies, and its parts."""
        groups: dict[tuple[str, bool | str], list[tuple[str, str]]] = {}
        for key in keys:
            row = self._rows[key]
            if row.part:
                groups.setdefault((row.service, row.part[0]), []).append(key)
            elif self.is_impact(row):
                is_availability = AVAILABILITY in (row.figure, row.fault_metric)
                groups.setdefault((row.service, is_availability), []).append(key)
        return list(groups.values())

    def _is_aside(self, row: Row) -> bool:
        """Return whether this is a latency that differs too little to be part of the answer."""
        if not self.is_impact(row) or self._has_one_design or self._verbose:
            return False
        if AVAILABILITY in (row.figure, row.fault_metric):
            return False
        if not row.fault_metric:
            return not self._is_notable(row)
        return not self._client_rows(row) and not self._differs_much(row)

    # ------------------------------------------------------------ availability and latency

    def is_impact(self, row: Row) -> bool:
        """Return whether this is an availability or a latency that must be reported, even if it is the same in all."""
        if row.fault_metric:
            return not row.client or self._verbose or row in self._telling_client_rows(row)
        return self._with_impact and row.figure in CLIENT_IMPACT and not self.is_replaced(row)

    def is_similar(self, row: Row) -> bool:
        """Return whether this is a latency that is so alike in all configurations that one range describes it."""
        if not self._is_aside(row):
            return False
        if not all(reading and not reading.is_lower_bound for cell in row.cells for reading in cell.readings):
            return False
        medians = [cell.median_value for cell in row.cells]
        if max(medians) - min(medians) >= MIN_LATENCY_GAP and self._is_credible(row):
            return False
        worst = max(reading.value for reading in row.readings)
        return max(medians) <= LARGE * min(medians) and worst <= VERY_LARGE * max(medians)

    def is_replaced(self, row: Row) -> bool:
        """Return whether this is a metric of the whole run that adds nothing to the rows on the faults or groups."""
        if row.figure in REPEATED_BY_GROUPS:
            return row.service in self._with_groups
        if row.figure not in WHOLE_RUN or row.service == SHOWN:
            return False
        metric = row.figure if row.figure in CLIENT_IMPACT else AVAILABILITY
        during_faults = self._fault_totals.get((row.service, metric))
        if during_faults is None or any(cell.median is None for cell in during_faults.cells):
            return False
        if metric == AVAILABILITY:
            runs = (run for column in self._columns for run in column.runs)
            return not any(_fails_outside_faults(run, row.service) for run in runs)
        if row.figure == MEDIAN_LATENCY:
            return self._differs_much(during_faults) or not (row.is_clear and self._differs_much(row))
        return True

    def _with_clients(self, row: Row) -> list[Row]:
        """Return the row of all clients for this row's metric, followed by those of single clients."""
        if not row.fault_metric:
            return [row]
        return [self._fault_totals[row.service, row.fault_metric], *self._client_rows(row)]

    def _client_rows(self, row: Row) -> list[Row]:
        """Return the rows that split this row's metric by client."""
        of_clients = (own for own in self._rows.values() if own.client)
        return [own for own in of_clients if (own.service, own.fault_metric) == (row.service, row.fault_metric)]

    def _telling_client_rows(self, row: Row) -> list[Row]:
        """Return the rows of all clients if they are few, and otherwise those of the two extremes."""
        rows = self._client_rows(row)
        if len(rows) <= MOST_CLIENTS:
            return rows
        rows.sort(key=lambda own: sum(cell.median_value for cell in own.cells))
        return [rows[0], rows[-1]]

    # ------------------------------------------------------------ the choice

    def _has_room(self, row: Row) -> bool:
        if row.part:
            return True
        if self.is_impact(row):
            is_uniform = not any(own.differs for own in self._with_clients(row)) or self.is_similar(row)
            return self._has_one_design or not is_uniform or (not row.fault_metric and self._is_notable(row))
        if row.fault_metric or (self.is_replaced(row) and not self._verbose):
            return False
        return self._is_notable(row)

    def _is_notable(self, row: Row) -> bool:
        """Return whether a metric of the whole run deserves a row because of its values."""
        if row.shows_harm or row.figure in self._always or row.service == SHOWN:
            return True
        if row.figure in OF_LOAD:
            return self._verbose or self._tells_of_load(row)
        if row.figure == LAG and self._lags_without_outage(row):
            return True
        if self.tells_of_scale(row) and (row.differs or row.figure == BUSIEST):
            return True
        if row.figure in BALANCE_ROWS and not self._verbose:
            return self._tells_of_balance(row)
        has_news = not row.is_zero if self._has_one_design else row.differs
        if self._verbose or not has_news:
            return has_news
        if row.figure == SHARDS_DOWN:
            # A short fail-over of all shards would look worse than the lasting loss of a few.
            is_partial = any(reading.is_partial for reading in row.readings)
            return is_partial and (row.service, STILL_DOWN) not in self._rows
        if row.figure.startswith(MAIN) or row.figure == FAILED:
            return True
        if self._has_one_design:
            return row.figure in MEASURES
        if row.service == NETWORK or row.figure in REQUESTS:  # The success rate and the failures cover these.
            return False
        if self._has_capacity(row.service):  # Counts of repairs would distract, and so would tails beside sizes.
            is_telling = row.figure in MEASURES and not self._is_resized(row.service)
            return (is_telling or row.figure == "latency_p50") and self._differs_much(row)
        has_moves = (row.service, "moved_share") in self._rows
        return self._differs_much(row) and not (row.figure == COPIED_KEYS and has_moves)

    def _lags_without_outage(self, lag: Row) -> bool:
        """Return whether consumers fall behind although the service is available. No other row would reveal that."""
        for column, cell in zip(self._columns, lag.cells, strict=True):
            if cell.median is None or cell.median_value < LONG_UNREAD:
                continue
            if not column.runs[cell.median].figures[lag.service].outage:
                return True
        return False

    def tells_of_scale(self, row: Row) -> bool:
        """Among clusters of different sizes, it is news even that the latency or the busiest server's share stays.

        Messages are the price of more voters. In other systems, they are mostly those of the cluster's own upkeep.
        """
        if self._has_capacity(row.service) or (row.service == NETWORK and self._has_any_capacity):
            return False  # The ceiling tells that.
        if row.differs and not self._is_credible(row):
            return False
        if row.figure == "messages":
            services = self._columns[0].runs[0].figures
            return all(map(_has_voters, services.values())) and any(map(self._is_resized, services))
        if row.figure == BUSIEST:
            return self._is_resized(row.service) and not self._has_failed_over(row.service)
        if row.figure == "latency_p50":
            return self._is_resized(row.service) and len(self._own_medians(row)) > 1
        return False

    def strays_from_ceiling(self, row: Row) -> bool:
        """Whether this is the throughput of several sizes, and an overloaded one serves far from its ceiling."""
        ceilings = self._rows.get((row.service, CEILING))
        if row.figure != "throughput" or ceilings is None or not self._is_resized(row.service):
            return False
        overloads = self._rows[row.service, OVERLOAD]
        for served, ceiling, overload in zip(row.cells, ceilings.cells, overloads.cells, strict=True):
            distance = abs(served.median_value - ceiling.median_value)
            if overload.median_value and distance > NEAR_CEILING * ceiling.median_value:
                return True
        return False

    def _has_capacity(self, service: str) -> bool:
        return (service, OVERLOAD) in self._rows

    def _is_overloaded(self, service: str) -> bool:
        return not self._rows[service, OVERLOAD].is_zero

    def _tells_of_load(self, row: Row) -> bool:
        """Without an overload, the throughput only repeats the traffic, and the utilization the ceiling."""
        if row.figure in (SHED, REBALANCE_TIME):
            return not row.is_zero
        if row.figure == CEILING or self._is_overloaded(row.service):
            return True
        throughput = self._rows.get((row.service, "throughput"))
        return row.figure != OVERLOAD and throughput is not None and self._differs_much(throughput)

    def _tells_of_balance(self, row: Row) -> bool:
        """Whether the designs differ in it, or it was asked for, or it says what has moved."""
        shows_holdings = any(block.is_of_holdings for block in self._columns[0].runs[0].shown)
        if shows_holdings or row.figure in (*OF_A_MOVE, EXPIRED):
            return True
        if row.figure == "under_replicated_for":
            return self._differs_much(row) and not self._has_capacity(row.service)
        if self._differs_in_damage(row.service) or self._has_capacity(row.service):
            return False
        if row.figure == BUSIEST:
            medians = {cell.median_value for cell in row.cells}
            differs_much = max(medians) - min(medians) >= (FEW_POINTS if row.is_clear else MANY_POINTS)
            return differs_much and not self._has_failed_over(row.service)
        if row.figure in ("imbalance", RANGES) and not self._compares_placements(row.service):
            return False
        if row.figure == RANGES and not self._corrects_imbalance(row):
            return False
        # Which node a fault hits, and how many keys a run writes, varies by chance.
        return row.differs and self._is_credible(row)

    def _differs_in_damage(self, service: str) -> bool:
        """Whether only some designs suffer some `DAMAGE`. Rows on balance would then distract from the answer."""
        rows = (self._rows.get((service, figure)) for figure in DAMAGE)
        return any(row and _is_zero_only_in_some(row) for row in rows)

    def _compares_placements(self, service: str) -> bool:
        """Whether several designs divide data among their nodes.

        Full copies are even by themselves, and a balancer does well to give a slow worker fewer jobs.
        """
        firsts = (column.runs[0].figures.get(service) for column in self._columns)
        spreads = [own.spread for own in firsts if own and own.spread and not has_full_copies(own)]
        return sum(spread.kind.is_data for spread in spreads) > 1

    def _corrects_imbalance(self, ranges: Row) -> bool:
        """Whether a design has clearly more even ranges than another, which the run's few keys do not show."""
        keys = self._rows[ranges.service, "imbalance"]
        for one, other in permutations(range(len(self._columns)), 2):
            has_better_ranges = ranges.cells[one].median_value + FEW_POINTS <= ranges.cells[other].median_value
            if has_better_ranges and keys.cells[one].median_value >= keys.cells[other].median_value:
                return True
        return False

    def _has_failed_over(self, service: str) -> bool:
        """Whether some run has lost a leader. The busiest server's share then mostly tells when that was."""
        runs = (run for column in self._columns for run in column.runs)
        return any(_has_lost_leader(run.figures[service]) for run in runs if service in run.figures)

    def _is_resized(self, service: str) -> bool:
        return len({_size(column.runs[0].figures.get(service)) for column in self._columns}) > 1

    def _is_credible(self, row: Row) -> bool:
        """Whether a difference is clear, or the seeds are so few that none can be."""
        return row.is_clear or self._seed_count < FEWEST_SEEDS

    def _differs_much(self, row: Row) -> bool:
        medians = self._own_medians(row)
        if len(medians) < 2:
            return False
        if self._is_credible(row):
            return differ_much(min(medians), max(medians))
        # One election in place of none is no large difference, although the ratio is infinite.
        return max(medians) > VERY_LARGE * max(min(medians), 1)

    def _own_medians(self, row: Row) -> list[float]:
        """The designs' medians, but for those that only repeat an outage, as the latency of waiting requests does."""
        medians = []
        for column, cell in zip(self._columns, row.cells, strict=True):
            if cell.median is not None:
                figures = column.runs[cell.median].figures[row.service]
                reading = cell.readings[cell.median]
                if reading and reading.is_lower_bound and OUTAGE in figures.at_least:
                    continue
            medians.append(cell.median_value)
        return medians


def has_full_copies(figures: ServiceFigures) -> bool:
    """Whether each member holds all the data."""
    return figures.spread is not None and figures.spread.is_fully_replicated and figures.imbalance == 100


def telling_rows(rows: Sequence[Row]) -> list[Row]:
    """Of one fault's rows, return each harmed service's outage and failed requests. Slow requests mostly get no row."""
    harmed = {row.service for row in rows if row.name != SLOW and not row.is_zero}
    telling = []
    for row in rows:
        if row.name != SLOW:
            is_telling = row.service in harmed
        elif harmed:
            is_telling = row.service not in harmed and row.is_clear
        else:
            is_telling = not row.is_zero
        if is_telling:
            telling.append(row)
    return telling


def _fails_outside_faults(run: RunRecord, service: str) -> bool:
    """Return whether many requests failed before or after the faults, as in an overload that outlasts its trigger."""
    during_faults = run.metric(UNSERVED, {SERVICE: service, DURING: "faults"})
    if during_faults is None:
        return False
    figures = run.figures[service]
    failed_outside = figures.requests - figures.served - during_faults.value
    return failed_outside > MANY_FAILURES * figures.requests


def _is_zero_only_in_some(row: Row) -> bool:
    medians = [cell.median_value for cell in row.cells]
    return any(medians) and not all(medians)


def _has_voters(figures: ServiceFigures) -> bool:
    return bool(figures.holdings) and not figures.spread


def _has_lost_leader(figures: ServiceFigures) -> bool:
    if _has_voters(figures):
        return bool(figures.recovery.get(ELECTIONS))
    # Without an outage, a partition's leader has changed by plan, and the share shows what that has gained.
    return bool(figures.recovery.get("leader-changes") and figures.longest_outage)


def _size(figures: ServiceFigures | None) -> int:
    """The number of members of a service, as far as its holdings tell."""
    return len(figures.holdings[0].counts) if figures and figures.holdings else 0
