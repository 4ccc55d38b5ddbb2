"""The figures of several designs side by side: for `run --compare`, `diff` and the screen. They are the report's.

Any change of a setting also changes who happens to win the next election. So designs run under the same seeds, and a
difference is clear only if chance is unlikely to explain it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from playground.checks.decision import Outcome
from playground.cluster.commands.step_warnings import StepWarning
from playground.cluster.recording import Recording
from playground.config.production import product_names
from playground.debugger.time_travel.comparison import median_interval
from playground.experiments.compare.balance_readings import ROWS as BALANCE_ROWS
from playground.experiments.compare.balance_readings import balance_of
from playground.experiments.compare.common_window import RequestLog, common_windows
from playground.experiments.compare.fault_readings import CLIENT_IMPACT, differing_clients, value_in
from playground.experiments.compare.unserved_requests import UnservedRequests, unserved_requests
from playground.health.backlog import NEVER_READ, READ_TWICE
from playground.io.escaping import visible
from playground.model.metrics import OF_LOAD
from playground.record.account import ReportBlock
from playground.record.figures import ServiceFigures
from playground.record.incidents.group_record import GroupRecord
from playground.record.run_record import STEPS, RunRecord
from playground.record.weaknesses import DesignFinding
from playground.record.words.labels import MEASURES, adds_nothing, measure_of, numbers_of, written
from playground.record.words.sentences import RecordedOutages
from playground.report.incident_readings import IncidentSummary, incident_summaries, longest_outage
from playground.report.junit import complaint_of
from playground.report.phases import Phase
from playground.runner.run import Run
from playground.scripts.files.scenario import Expectations, Scenario
from playground.system_api.planted_bugs.catalogue import with_bug

# What stands in place of a service in the rows about the whole run.
NETWORK = "network"
CHECK = "check"
SHOWN = "show"

OUTAGE = "longest_outage"
SHARDS_DOWN = "shards_down"
STILL_DOWN = "shards_still_down"
CLIENT_OUTAGE = "outage_of_"
HARM = ("lost_writes", NEVER_READ, READ_TWICE, "stale_reads")
"""One run in which these are above 0 proves that a design allows them, so they are never put down to chance."""
FAILED = "failed"
REQUESTS = {"served": "requests served", FAILED: "failed requests", "unknown": "outcomes unknown"}
"""The labels of the counts behind the availability, by their field of `ServiceFigures`."""
ELECTIONS = "elections"
KEPT_AT_ZERO = (*MEASURES, *OF_LOAD, *REQUESTS, ELECTIONS, "messages", "messages-lost")
"""Any other figure that is 0 in all runs gets no row."""
OBJECTIVES = ("served_in_time", "outage_count", "total_outage")
"""These have a row only if they add something in some run."""
SUCCESS_RATES = ("availability", "served_in_time")
WHOLE_RUN = (*CLIENT_IMPACT, "served_in_time")
"""The metrics of the whole run that nearly repeat the availability and latency during the faults."""
ORDER = ("availability", "served_in_time", OUTAGE, SHARDS_DOWN, CLIENT_OUTAGE, *MEASURES, *BALANCE_ROWS)
UNENDED = 1e18
FEWEST_SEEDS = 4
"""With so many, all runs of one design beat all runs of an equal one in fewer than 3 of 100 comparisons."""
FAR_RATIO = 2
"""With fewer seeds, two designs clearly differ if every run of one is at least so many times as bad as any other's."""
FAR_GAP = 3
"""With three seeds, they also differ if the gap between their ranges is so many times as wide as either range."""


class MetricValue(NamedTuple):
    """One figure of one run."""

    value: float
    text: str
    label: str
    is_lower_bound: bool = False
    is_partial: bool = False
    """Whether it counts some of the shards, but not all."""
    whole: int = 0
    """Of how many it counts some, as in "2 of 6". It is 0 for any other figure."""

    @property
    def size(self) -> float:
        """What is compared and drawn. For a part it is the share, since designs can differ in the whole."""
        return self.value / self.whole if self.whole else self.value


class RunFigures(NamedTuple):
    """What a run came to. `broken` are the checks that fail, on purpose or not."""

    services: Mapping[str, ServiceFigures] = {}
    messages: int = 0
    messages_lost: int = 0
    broken: tuple[str, ...] = ()
    seed: int | str = 1
    repeat: str = ""
    outcome: Outcome = "pass"
    complaints: tuple[str, ...] = ()
    """A sentence for each check that has not passed."""
    by_design: tuple[DesignFinding, ...] = ()
    step_warnings: tuple[StepWarning, ...] = ()
    starting: tuple[str, ...] = ()
    """The services whose longest outage is their start, and no reaction to a fault."""
    idle_checks: tuple[str, ...] = ()
    """The checks that pass only because they had nothing to check."""
    shown: Mapping[str, ReportBlock] = {}
    """The answer of each `show` line, by its label."""
    shows_holdings: bool = False
    fault_phase: Phase | None = None
    """The requests that were sent during the faults; None without faults, or if they were not measured."""
    incidents: Mapping[str, IncidentSummary] = {}
    """The record of each service; empty until `with_incidents` adds it, which an ordinary sweep does not need."""
    request_log: RequestLog | None = None
    """What it takes to make the `fault_phase` for another window."""
    products: Mapping[str, str] = {}
    """The real system that each service imitates, which is its name in text for people."""
    unserved: Mapping[str, Mapping[str, UnservedRequests]] = {}
    """By service and topic; added by `with_incidents`. Empty if the run ended early because it was steady."""

    def with_incidents(self, run: Run, result: RunRecord) -> RunFigures:
        """Return a copy with the record of the run's incidents. Random faults are too many to get a row each."""
        overview = result.overview or run.with_overview(result).overview
        products = product_names(run.session.spec)
        if overview is None:
            return self._replace(products=products)
        commands = () if result.has_random_faults else run.session.interventions
        since = min((fault.since for fault in overview.faults), default=0)
        experiences = {} if run.has_ended_early else overview.experiences
        unserved = {name: unserved_requests(own, since, overview.until) for name, own in experiences.items()}
        return self._replace(incidents=incident_summaries(overview, commands), products=products, unserved=unserved)

    def outages_of(self, service: str) -> RecordedOutages:
        """Return the outages of a service as its report lists them, or without a record, those in its figures."""
        summary = self.incidents.get(service)
        return summary.outages if summary else dict.fromkeys(self.services[service].periods, ())

    def groups_of(self, service: str) -> dict[str, GroupRecord]:
        """Return the records of a service's consumer groups by name."""
        summary = self.incidents.get(service)
        return {record.name: record for record in summary.groups} if summary else {}

    @classmethod
    def of(cls, result: RunRecord) -> RunFigures:
        broken = tuple(check.name for check in result.checks if check.holds is False and check.name != STEPS)
        repeat = result.repeat if result.typed else ""
        complaints = tuple(complaint_of(check) for check in result.checks if check.verdict != "pass")
        idle_checks = tuple(check.name for check in result.checks if check.saw_nothing)
        shows_holdings = any(block.is_of_holdings for block in result.shown)
        return cls(
            result.figures,
            result.stats.messages_sent,
            result.stats.messages_lost,
            broken,
            result.seed,
            repeat,
            result.outcome,
            complaints,
            result.by_design,
            result.shortfalls,
            _down_at_start(result),
            idle_checks=idle_checks,
            shown=_answers(result),
            shows_holdings=shows_holdings,
            products=result.overview.products if result.overview else {},
        )


def _answers(result: RunRecord) -> dict[str, ReportBlock]:
    """A label that comes again gets a number."""
    found = {}
    seen: Counter[str] = Counter()
    for block in result.shown:
        if block.answer:
            seen[block.label] += 1
            number = f" ({seen[block.label]})" if seen[block.label] > 1 else ""
            found[block.label + number] = block
    return found


def _down_at_start(result: RunRecord) -> tuple[str, ...]:
    """A run with one service may have no overview. There, the outage must have ended before the first fault."""
    if overview := result.overview:
        return tuple(filter(overview.is_down_at_start, overview.figures))
    first = min((fault.at for fault in result.faults), default=0)
    return tuple(name for name, figures in result.figures.items() if figures.outage and figures.outage.until <= first)


class Column(NamedTuple):
    """A design and its runs. All columns of a table have the same seeds, in the same order."""

    heading: str
    runs: Sequence[RunFigures]


class Cell(NamedTuple):
    """A figure under one design. `readings` has one for each run, which is None if it was not measured there."""

    text: str
    readings: tuple[MetricValue | None, ...]
    median: int | None = None
    """The place of the run with the median. Of two in the middle, it is the worse."""
    worst: int | None = None
    may_be_chance: bool = False
    """Whether it differs from an earlier column by no more than the seeds could explain."""

    @property
    def is_steady(self) -> bool:
        """Whether every seed gives the same, and there are several."""
        return len(set(self.readings)) == 1 < len(self.readings)

    @property
    def median_value(self) -> float:
        """0 if no run has the figure."""
        reading = None if self.median is None else self.readings[self.median]
        return reading.value if reading else 0


class Row(NamedTuple):
    """A figure of a service, or a check that fails somewhere. `is_clear` if two designs clearly differ in it."""

    service: str
    figure: str
    label: str
    cells: tuple[Cell, ...]
    is_clear: bool
    fault_metric: str = ""
    """If the row covers only the requests during the faults: which of the `CLIENT_IMPACT` metrics it has."""
    client: str = ""
    """The client to which such a row is limited, if any."""
    group: str = ""
    group_metric: str = ""
    """If the row covers only the consumer `group`: which of the metrics in `group_rows` it has."""
    topic: str = ""
    """The topic to which the row is limited, if any."""

    @property
    def is_fault_total(self) -> bool:
        """Whether the row covers the requests of all clients during the faults."""
        return bool(self.fault_metric) and not self.client

    @property
    def differs(self) -> bool:
        return len({cell.text for cell in self.cells}) > 1

    @property
    def is_zero(self) -> bool:
        return not any(reading and reading.value for cell in self.cells for reading in cell.readings)

    @property
    def shows_harm(self) -> bool:
        return self.service == CHECK or (self.figure in HARM and not self.is_zero)


def measured(run: Recording | Scenario) -> RunFigures:
    """Play the run and measure it."""
    return recorded_and_measured(run)[1]


def recorded_and_measured(run: Recording | Scenario) -> tuple[Recording, RunFigures]:
    """Play the run once, for both its recording and its figures. Nothing is expected of it, so it gets no verdict."""
    plant = run.plant if isinstance(run, Recording) else None
    if isinstance(run, Scenario):
        run = replace(run, expect=Expectations(run.expect.settle, tabulates_loss=True))
    with with_bug(plant), Run.guarded(run) as running:
        result = running.play().result()
        services = result.figures or running.figures()
        figures = RunFigures.of(result).with_incidents(running, result)
    figures = figures._replace(services=services, outcome="pass", complaints=())
    return run if isinstance(run, Recording) else running.recording, figures


def with_common_windows(columns: Sequence[Column]) -> list[Column]:
    """Return the columns with a `fault_phase` that covers the same time in all runs of one seed."""
    runs_by_column = [list(column.runs) for column in columns]
    for place, runs in enumerate(zip(*runs_by_column, strict=True)):
        windows = common_windows([run.request_log for run in runs if run.request_log])
        for own_runs, run in zip(runs_by_column, runs, strict=True):
            if run.request_log and run.request_log.windows != windows:
                own_runs[place] = run._replace(fault_phase=run.request_log.phase(windows))
    return [Column(column.heading, runs) for column, runs in zip(columns, runs_by_column, strict=True)]


def differences(columns: Sequence[Column]) -> list[Row]:
    """A row for each figure that some run has, by service, and then one for each check that fails in some run."""
    runs = [run for column in columns for run in column.runs]
    rows: list[Row] = []
    for service in dict.fromkeys((*(service for run in runs for service in run.services), NETWORK)):
        figures = [run.services[service] for run in runs if service in run.services]
        clients = sorted({client for own in figures for client in own.cut_off})
        shows_load = any(own.shows_load for own in figures)
        readings = [[dict(_readings(run, service, clients, shows_load)) for run in column.runs] for column in columns]
        names = dict.fromkeys(name for column in readings for run in column for name in run)
        numbers = [numbers_of(own) for own in figures]
        telling = [name for name in names if not numbers or not all(adds_nothing(metrics, name) for metrics in numbers)]
        own = (row_of(service, name, readings) for name in telling)
        whole_run = [row for row in own if row.figure in KEPT_AT_ZERO or not row.is_zero]
        during_faults = list(_fault_rows(service, columns))
        rows += sorted((*during_faults, *whole_run), key=lambda row: _place(row.figure))
    for label in dict.fromkeys(label for run in runs for label in run.shown):
        rows.append(Row(SHOWN, label, visible(label), tuple(_shown(label, column.runs) for column in columns), True))
    for check in dict.fromkeys(check for run in runs for check in run.broken):
        rows.append(Row(CHECK, check, check, tuple(_failures(check, column.runs) for column in columns), True))
    if any(row.fault_metric for row in rows):
        return list(map(_labelled_as_whole_run, rows))
    return rows


def _labelled_as_whole_run(row: Row) -> Row:
    """Distinguish a metric of the whole run from the same metric during the faults."""
    if row.figure not in WHOLE_RUN or row.service == SHOWN:
        return row
    return row._replace(label=f"{row.label} (whole run)")


def _fault_rows(service: str, columns: Sequence[Column]) -> Iterator[Row]:
    """Yield a service's availability and latency during the faults, each also by client if the clients differ."""
    for metric in CLIENT_IMPACT:
        clients: set[str] = set()
        for column in columns:
            clients |= differing_clients([run.fault_phase for run in column.runs], service, metric)

        for client in ("", *sorted(clients)):
            readings = [[_fault_reading(run, service, client, metric) for run in column.runs] for column in columns]
            if any(map(any, readings)):
                figure = f"{metric}_during_faults_of_{client}" if client else f"{metric}_during_faults"
                yield row_of(service, metric, readings)._replace(figure=figure, fault_metric=metric, client=client)


def _fault_reading(run: RunFigures, service: str, client: str, metric: str) -> dict[str, MetricValue]:
    """Return a metric during the faults under its name, or nothing if the run does not have it."""
    row = run.fault_phase.row(service, client) if run.fault_phase else None
    if row is None or (value := value_in(row.requests, metric)) is None:
        return {}
    label = measure_of(metric).label
    if client:
        label += f" for {client}"
    is_lower_bound = metric in row.requests.at_least
    return {metric: MetricValue(value, written(metric, value, is_lower_bound), label, is_lower_bound)}


def _place(figure: str) -> int:
    return next((place for place, name in enumerate(ORDER) if figure.startswith(name)), len(ORDER))


def _readings(
    run: RunFigures, service: str, clients: Sequence[str], shows_load: bool
) -> Iterator[tuple[str, MetricValue]]:
    """The figures of a service by name, with the outages that these `clients` had while others were served.

    `shows_load` says whether any run of the comparison has the figures on load.
    """
    if service == NETWORK:
        for name, count in (("messages", run.messages), ("messages-lost", run.messages_lost)):
            yield name, MetricValue(count, written(name, count), measure_of(name).label)
    if (figures := run.services.get(service)) is None:
        return
    for name, value in numbers_of(replace(figures, shows_load=shows_load)).items():
        is_open = figures.is_lower_bound(name)
        when = " at start" if name == OUTAGE and service in run.starting else ""
        yield name, MetricValue(value, written(name, value, is_open) + when, measure_of(name).label, is_open)
    for metric in balance_of(figures, run.groups_of(service).values()):
        yield metric.name, MetricValue(metric.number, metric.text, metric.label, figures.is_lower_bound(metric.name))
    for name, label in REQUESTS.items():
        count = getattr(figures, name)
        yield name, MetricValue(count, written(name, count), label)
    # The record omits an outage that is only presumed, which can be the only one.
    outage = figures.outage and (longest_outage(run.outages_of(service)) or figures.outage)
    is_countable = outage is None or outage.shard_count > 0  # Without a running node, nobody knows the ring's ranges.
    if figures.shard_noun and figures.longest_outage is not None and is_countable:
        down = (len(outage.shards) or outage.shard_count) if outage else 0
        text = f"{down} of {outage.shard_count}" if outage else "none"
        label = f"{figures.shard_noun}s affected"
        whole = outage.shard_count if outage else 0
        yield SHARDS_DOWN, MetricValue(down, text, label, is_partial=bool(outage and outage.shards), whole=whole)
        yield STILL_DOWN, _still_down(run.outages_of(service), figures.shard_noun)
    for client in clients:
        own = figures.cut_off.get(client)
        length, is_open = (own.length, own.is_open) if own else (0, False)
        yield (
            CLIENT_OUTAGE + client,
            MetricValue(length, written(OUTAGE, length, is_open), f"outage for {client} only", is_open),
        )


def _still_down(outages: RecordedOutages, noun: str) -> MetricValue:
    """The shards that were down at the last step."""
    label = f"{noun}s left unavailable"
    periods = [period for period in outages if period.lasts and not period.client]
    if not periods:
        return MetricValue(0, "none", label)
    whole = max(period.shard_count for period in periods)
    down = whole
    if all(period.shards for period in periods):
        down = len({shard for period in periods for shard in period.shards})
    return MetricValue(down, f"{down} of {whole}", label, is_partial=down < whole, whole=whole)


def row_of(service: str, figure: str, readings: Sequence[Sequence[dict[str, MetricValue]]]) -> Row:
    """Build the row of a figure from the readings of each run in each column."""
    cells = [_cell(figure, tuple(run.get(figure) for run in column)) for column in readings]
    label = next(reading.label for cell in cells for reading in cell.readings if reading)
    is_clear = False
    # Tokens and assignments do not depend on the seed.
    is_certain = figure in HARM or (figure in BALANCE_ROWS and all(cell.is_steady for cell in cells))
    for place, cell in enumerate(cells):
        others = [other for other in cells[:place] if other.text != cell.text]
        clear = [is_certain or _clearly_differ(other, cell) or _are_far_apart(figure, other, cell) for other in others]
        cells[place] = cell._replace(may_be_chance=not all(clear))
        is_clear = is_clear or any(clear)
    return Row(service, figure, label, tuple(cells), is_clear)


def _cell(figure: str, readings: tuple[MetricValue | None, ...]) -> Cell:
    """The median, and in parentheses the worst if that reads differently."""
    sign = -1 if figure == "served" or measure_of(figure).is_more_better else 1
    taken = [
        (sign * measurement.size, measurement.is_lower_bound, -place, measurement.text)
        for place, measurement in enumerate(readings)
        if measurement
    ]
    if not taken:
        return Cell("-", readings)
    taken.sort()
    (*_, middle, median) = taken[len(taken) // 2]
    (*_, last, worst) = taken[-1]
    return Cell(median if median == worst else f"{median} ({worst})", readings, -middle, -last)


def _clearly_differ(one: Cell, other: Cell) -> bool:
    """Whether all runs of one design are below all of the other, or the 95% interval of the difference excludes 0."""
    pairs = [(_rank(a), _rank(b)) for a, b in zip(one.readings, other.readings, strict=True) if a and b]
    if not pairs:  # Only one of the designs has this figure.
        return True
    ours, theirs = zip(*pairs, strict=True)
    if len(pairs) >= FEWEST_SEEDS and (max(ours) < min(theirs) or max(theirs) < min(ours)):
        return True
    bounds = median_interval([b - a for a, b in pairs])
    return bounds is not None and (bounds[0] > 0 or bounds[1] < 0)


def _are_far_apart(figure: str, one: Cell, other: Cell) -> bool:
    """Return whether the ranges of two designs are so far apart that even a few seeds show the difference."""
    ours = [reading for reading in one.readings if reading]
    theirs = [reading for reading in other.readings if reading]
    seeds = min(len(ours), len(theirs))
    if seeds < 2:
        return False

    lower, upper = sorted((ours, theirs), key=lambda readings: readings[0].size)
    is_all_open = all(reading.is_lower_bound for reading in (*lower, *upper))
    if any(reading.is_lower_bound for reading in lower) and not is_all_open:
        return False  # What has not ended could still reach the other range.

    sizes = [sorted(reading.size for reading in readings) for readings in (lower, upper)]
    if figure in SUCCESS_RATES:  # 96% and 82% are close, but 4% and 18% of the requests are not.
        sizes = [sorted(100 - size for size in own) for own in reversed(sizes)]
    low, high = sizes
    gap = high[0] - low[-1]
    if gap <= 0:
        return False
    # Whether a fault hits the server that matters is often luck, so two zeros prove nothing.
    if high[0] >= FAR_RATIO * low[-1] and (seeds > 2 or low[-1] > 0):
        return True
    widest = max(low[-1] - low[0], high[-1] - high[0])
    return seeds > 2 and not is_all_open and gap > FAR_GAP * widest


def _rank(reading: MetricValue) -> float:
    """What has not ended may go on for any time, so two such readings cannot be told apart."""
    return UNENDED if reading.is_lower_bound else reading.size


def _shown(label: str, runs: Sequence[RunFigures]) -> Cell:
    """Nobody has said which answer is the worse, so numbers give their range, and others the most frequent."""
    blocks = [run.shown.get(label) for run in runs]
    answers = Counter(block.answer if block else "-" for block in blocks)
    usual, count = answers.most_common(1)[0]
    if len(answers) == 1:
        return Cell(usual, ())
    numbers = sorted((block.number, block.answer) for block in blocks if block and block.number is not None)
    if len(numbers) == len(runs):
        return Cell(f"{numbers[0][1]} to {numbers[-1][1]}", ())
    return Cell(f"{usual} in {count} of {len(runs)}", ())


def _failures(check: str, runs: Sequence[RunFigures]) -> Cell:
    if runs and all(check in run.idle_checks for run in runs):
        return Cell("does not apply", (), worst=None)
    failing = [place for place, run in enumerate(runs) if check in run.broken]
    text = "fails" if len(runs) == 1 else f"fails in {len(failing)} of {len(runs)}"
    return Cell(text if failing else "passes", (), worst=min(failing, default=None))
