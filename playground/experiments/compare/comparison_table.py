"""A comparison of designs for people: a table of what differs, a line for what does not, and the reasons."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks import Outcome, decide
from playground.cluster import StepWarning
from playground.experiments.compare.comparison_lanes import ComparedLanes, compared_lanes
from playground.experiments.compare.comparison_rows import (
    BUSIEST,
    SHARED,
    RowChoice,
    has_full_copies,
    telling_rows,
)
from playground.experiments.compare.differences import FaultRows, Row, differences
from playground.experiments.experiment import Column
from playground.experiments.significance import AVAILABILITY, CEILING, LAG, OVERLOAD, REBALANCE_TIME
from playground.health import NEVER_READ, READ_TWICE
from playground.io import visible
from playground.record import (
    GROUP,
    MEASURES,
    NETWORK,
    OUTAGE,
    RunRecord,
    ServiceFigures,
    ServiceFinding,
    lasting_overload,
    longest_outage,
    measure_of,
    of_held_back,
    of_misread,
    of_stayed_down,
    sentences_of,
    time_range,
)
from playground.report import MARKS, by_hand_words, complaint_of
from playground.scripts.files import Design
from playground.text import join_with_and

CHANCE = "~"
DURING_FAULTS = "Success rates and latencies cover the requests sent during the faults."
DURING_REBALANCE = (
    "Success rates and latencies cover the requests sent during the faults, or during the quickest rebalance."
)
BY_FAULT = "The per-fault medians may not add up to the medians for the whole run."
UNREAD_NOTE = 'A partition is unread while no consumer is reading it; "all partitions" is the sum of those times.'
OF_THE_SPREAD = ("imbalance", "most_held")
MOST_FAULTS = 4
"""A brief table has rows for so many faults. It keeps the worst."""
NONE = {OVERLOAD: "no overload", OUTAGE: "no outage", "lost_writes": "no lost writes", "stale_reads": "no stale reads"}


class FindingInRun(NamedTuple):
    """A finding, with the configuration and the seed of its run."""

    finding: ServiceFinding
    heading: str
    seed: int | str


class ComparisonTable:
    """The table that compares the metrics of several configurations, with the notes below it.

    Lost data, failed checks and the metrics in `always` always have a row. With `verbose`, so has every metric that
    differs, and one sentence lists the others. A single configuration has a row for each metric that is not 0.

    With `with_impact`, availability and latency are always reported: in a row, or in the sentence on equal metrics.
    They cover the faults if the experiment has measured that, and otherwise the whole run. A script with several faults
    also gets the outage and the failed requests of each.

    If a consumer group is interrupted in any run, each group of its service has its own rows, even if they are equal.

    `designs` has the settings of each column, if its heading consists of them. A narrow table then stacks them.
    """

    def __init__(
        self,
        columns: Sequence[Column],
        verbose: bool = False,
        shows_verdicts: bool = False,
        always: Sequence[str] = (),
        designs: Sequence[Design] = (),
        with_impact: bool = False,
    ) -> None:
        self.columns = columns
        self.verbose = verbose
        self.designs = designs
        self.has_one_design = len(columns) == 1
        self.all_rows, self.all_faults = differences(columns)
        self.group_rows = [row for row in self.all_rows if GROUP in row.labels]
        self._choice = RowChoice(columns, self.all_rows, verbose, always, with_impact)
        self.rows = self._choice.rows()
        self.faults, self._omitted_faults = _chosen_faults(self.all_faults, verbose)
        self.covers_faults = any(row.fault_metric for row in self.all_rows)
        """Whether availability and latency are those during the faults."""
        self.seeds = [run.seed for run in columns[0].runs]
        self.outcomes = [_outcome(column) for column in columns]
        self.shows_verdicts = shows_verdicts or set(self.outcomes) != {"pass"}

    def name_of(self, service: str) -> str:
        """Return a service's name for people: that of the real system, if it imitates the same one in all columns."""
        first_runs = [run for column in self.columns for run in column.runs[:1]]
        having = (run for run in first_runs if service in run.figures)
        names = {run.overview.label_of(service) if run.overview else service for run in having}
        return names.pop() if len(names) == 1 else service

    def _subject(self, row: Row, heading: str) -> str:
        """Name a row's service in one configuration, as in `etcd (nodes=3)`. A single configuration has no heading."""
        name = self.name_of(row.service)
        return f"{name} ({heading})" if heading else name

    def cells(self, row: Row) -> list[str]:
        """With one seed any difference may be chance, which a sentence says once."""
        if len(self.seeds) <= 1:
            return [cell.text for cell in row.cells]
        return [f"{cell.text} {CHANCE}" if cell.may_be_chance else cell.text for cell in row.cells]

    def verdicts(self) -> list[str]:
        """Return each configuration's verdict as the text of a cell."""
        return list(map(_verdict, self.columns))

    def grid(self) -> list[tuple[str, ...]]:
        """The headings and the rows as text."""
        corner = f"median (worst) of {len(self.seeds):,}" if len(self.seeds) > 1 else ""
        grid = [(corner, *(visible(column.heading) for column in self.columns))]
        if self.shows_verdicts:
            grid.append(("verdict", *self.verdicts()))
        # The long name of the network, which has the last row, would take room from all columns.
        names = (self.name_of(row.service) for row in self.shown_rows() if row.service != NETWORK)
        width = max(map(len, names), default=0)
        grid += self._block(self.rows, width)
        for fault in self.faults:
            grid.append((f"{fault.heading}:", *("" for _ in self.columns)))
            grid += self._block(fault.rows, width)
        return grid

    def shown_rows(self) -> list[Row]:
        """Return the rows of the whole run, and then those of each fault."""
        return [*self.rows, *(row for fault in self.faults for row in fault.rows)]

    def _block(self, rows: Sequence[Row], width: int) -> Iterator[tuple[str, ...]]:
        last = ""
        for row in rows:
            name = "" if row.service == last else self.name_of(row.service)
            yield (f"{name:<{width}}  {row.title}", *self.cells(row))
            last = row.service

    def lanes(self) -> list[ComparedLanes]:
        """Return the lanes of each consumer group that was interrupted."""
        return list(compared_lanes(self.columns, self.group_rows, self.designs, self.verbose))

    # ------------------------------------------------------------ below the table

    @property
    def coverage(self) -> str:
        """The sentence on which requests the rows on availability and latency cover, if not those of the whole run."""
        has_rebalance = any(row.figure == REBALANCE_TIME for row in self.rows)
        return DURING_REBALANCE if has_rebalance else DURING_FAULTS

    def notes(self, with_advice: bool = True) -> Iterator[str]:
        """Yield how to read the table, and what it omits. `with_advice` adds the options that would show more."""

        def advised(fact: str, advice: str) -> str:
            return f"{fact} {advice}" if with_advice else fact

        if self.covers_faults:
            yield self.coverage
        if self.group_rows:
            yield UNREAD_NOTE
        if self.faults and len(self.seeds) > 1:
            yield BY_FAULT
        if self._omitted_faults:
            faults = f"{counted(self._omitted_faults, 'more fault')} with less impact"
            yield f"Use -v to see {faults}." if with_advice else f"Not shown: {faults}."
        if len(self.seeds) > 1 and any(cell.may_be_chance for row in self.shown_rows() for cell in row.cells):
            yield advised(f"{CHANCE} marks a difference that may be noise.", "Use more --seeds to confirm it.")
        yield from map(visible, self.full_copies())
        yield from self.same_in_all()
        services = (own for column in self.columns for run in column.runs for own in run.figures.values())
        if not self.rows and not self.has_one_design and not any(own.requests for own in services):
            yield advised(
                "There was no traffic, so there is nothing to compare.", "Run one configuration to see how to add load."
            )
        reported = [*self.rows, *self.equal_rows()]
        hidden = (row for row in self.all_rows if row.differs and row.figure in MEASURES and row not in reported)
        if labels := list(dict.fromkeys(row.title for row in hidden if not self._choice.is_replaced(row))):
            yield advised(f"Not shown: {', '.join(labels)}.", "Use -v to see all rows.")
        remarks = (*(self._capacity() if with_advice else ()), *self._past_the_ceiling(), *self._tokens(with_advice))
        yield from map(visible, dict.fromkeys(remarks))

    def causes(self, of_all: bool) -> list[str]:
        """Explain the results. Outages are explained for the worst configuration only, unless `of_all` is set."""
        causes = (
            *self._overloads(),
            *self._causes_of_outages(of_all),
            *self._findings_without_rows(),
            *self._causes_of_lag(),
            *self._unasked(),
            *self._misread(),
            *self._weaknesses(),
        )
        return list(map(visible, dict.fromkeys(causes)))

    def uncovered_findings(self) -> dict[tuple[str, str], list[FindingInRun]]:
        """By service and kind: the findings in the runs' headlines that no reported metric quantifies."""
        reported = {(row.service, row.name) for row in (*self.rows, *self.equal_rows()) if not row.is_zero}
        found: dict[tuple[str, str], list[FindingInRun]] = {}
        for column in self.columns:
            for run in column.runs:
                for finding in run.findings:
                    is_covered = all((finding.service, name) in reported for name in finding.metrics)
                    if not finding.metrics or not is_covered:
                        own = FindingInRun(finding, column.heading, run.seed)
                        found.setdefault((finding.service, finding.kind), []).append(own)
        return found

    def _findings_without_rows(self) -> Iterator[str]:
        """Quote the first run that has each of the `uncovered_findings`, and count the runs that have one like it."""
        by_subject: dict[str, list[str]] = {}
        for (service, _), occurrences in self.uncovered_findings().items():
            first = occurrences[0]
            seed = f"seed {first.seed}" if len(self.seeds) > 1 else ""
            which = ", ".join(filter(None, (first.heading, seed)))
            subject = self.name_of(service)
            if which:
                subject += f" ({which}; {self._frequency(occurrences)})"
            by_subject.setdefault(subject, []).append(first.finding.text)
        return (f"{subject}: {' '.join(sentences)}" for subject, sentences in by_subject.items())

    def _frequency(self, occurrences: Sequence[FindingInRun]) -> str:
        runs = dict.fromkeys((own.heading, own.seed) for own in occurrences)
        if len(runs) == 1:
            return "only in this run"
        if len(runs) == len(self.columns) * len(self.seeds):
            return "similar in all runs"
        counts = Counter(heading for heading, _ in runs)
        if self.has_one_design:
            return f"similar in {len(runs)} of {len(self.seeds)} runs"
        if len(self.seeds) == 1:
            return f"similar with {join_with_and(list(counts)[1:])}"
        parts = [f"{count} of {len(self.seeds)} with {heading}" for heading, count in counts.items()]
        return f"runs with a similar finding: {join_with_and(parts)}"

    def warnings(self, with_advice: bool = True) -> list[str]:
        """List the steps that had less effect than it seems."""
        found = (warning for warning in self._step_warnings() if not warning.is_assumption)
        return [visible(str(warning) if with_advice else f"{warning.place}{warning.text}.") for warning in found]

    def equal_rows(self) -> list[Row]:
        """Return the rows that are worth reporting, but are not in the table because their cells are alike."""
        choice = self._choice
        omitted = (row for row in self.all_rows if row not in self.rows)
        equal = [row for row in omitted if not row.differs or choice.is_similar(row)]
        if self.verbose:
            return equal
        own = (row for row in equal if not choice.is_replaced(row))
        return [row for row in own if row.figure in SHARED or choice.is_impact(row) or choice.tells_of_scale(row)]

    def same_in_all(self) -> list[str]:
        """The sentence on equal figures, if there are any. It names their services unless all agree."""
        services: dict[tuple[str, str, str], list[str]] = {}
        for row in self.equal_rows():
            value = _range_of_medians(row) if row.differs else row.cells[0].text
            label = row.title
            if row.is_zero and row.figure in NONE:
                label, value = "", NONE[row.figure]
            elif AVAILABILITY in (row.figure, row.fault_metric) and not row.client:
                label, value = "", f"{value} of {label}"
            services.setdefault((row.figure, label, value), []).append(self.name_of(row.service))
        having = Counter(row.figure for row in self.all_rows)
        parts: dict[tuple[str, str], str] = {}
        for (figure, label, value), own in services.items():
            where = "" if len(own) == having[figure] else f" in {join_with_and(own)}"
            if (figure, label) in parts:
                parts[figure, label] += f", {value}{where}"
            else:
                parts[figure, label] = f"{label} {value}{where}".lstrip()
        opening = "In every run" if self.has_one_design else "In all configurations"
        if len(self.columns) == 2 and all(len(column.runs) == 1 for column in self.columns):
            opening = "In both runs"
        return [f"{opening}: {'; '.join(parts.values())}."] if parts else []

    def _median_runs(self, row: Row) -> list[tuple[str, ServiceFigures]]:
        """Each design's heading, and the service's figures in the run that is the median of this row."""
        return [
            (column.heading, column.runs[cell.median].figures[row.service])
            for column, cell in zip(self.columns, row.cells, strict=True)
            if cell.median is not None
        ]

    def _capacity(self) -> Iterator[str]:
        """Equal latencies would suggest that more nodes gain nothing."""
        if any(row.figure == BUSIEST and self._choice.tells_of_scale(row) for row in self.rows):
            yield "The busiest node shows how well the load is spread. To find the saturation point: set capacity=100"

    def _past_the_ceiling(self) -> Iterator[str]:
        """Overloaded clusters of different sizes can seem to gain more than their share from each node."""
        for row in filter(self._choice.strays_from_ceiling, self.rows):
            yield (
                f'{self.name_of(row.service)}: compare cluster sizes by "{measure_of(CEILING).label}". Above that '
                "rate, throughput can be higher (other servers have spare capacity) or lower (saturated servers "
                "waste work)."
            )

    def _overloads(self) -> Iterator[str]:
        """Who is still full at the end, and why, in the median run of the design that served least."""
        for row in (row for row in self.rows if row.figure == OVERLOAD):
            lasting = [run for run in self._median_runs(row) if run[1].is_lower_bound(OVERLOAD)]
            if lasting:
                heading, figures = min(lasting, key=lambda run: run[1].availability or 0)
                yield f"{self._subject(row, heading)}: {lasting_overload(figures)}"

    def full_copies(self) -> Iterator[str]:
        """Why a small ring is even whatever its tokens are: under all designs, or beside a row on its balance."""
        with_balance = {row.service for row in self.rows if row.figure in (BUSIEST, *OF_THE_SPREAD)}
        for row in (row for row in self.all_rows if row.figure == "imbalance"):
            full = [heading for heading, own in self._median_runs(row) if has_full_copies(own)]
            fact = "each node holds every key (no more nodes than replicas)."
            if len(full) == len(self.columns) > 1:
                yield f"{self.name_of(row.service)}: {fact}"
            elif full and row.service in with_balance:
                yield f"{self._subject(row, join_with_and(full))}: {fact}"

    def _tokens(self, with_advice: bool) -> Iterator[str]:
        """Where a ring's tokens have come from, if the table has its balance."""
        for row in (row for row in self.rows if row.figure in OF_THE_SPREAD):
            runs = self._median_runs(row)
            rings = [(heading, own.spread) for heading, own in runs if own.spread and not has_full_copies(own)]
            if by_hand := [heading for heading, shares in rings if shares.placed_by_hand]:
                where = "" if len(by_hand) == len(rings) else f" with {join_with_and(by_hand)}"
                yield by_hand_words(row.service, where) if with_advice else f"Tokens are assigned manually{where}."
            if any(shares.range_imbalance for _, shares in rings):
                advice = f" To try another, change {row.service}.hash." if with_advice else ""
                yield f"All seeds use the same token layout.{advice}"

    def _causes_of_outages(self, of_all: bool) -> Iterator[str]:
        """Why a service was down, in the median run of its worst design; with `of_all`, of every design."""
        for row in (row for row in self.all_rows if row.figure == OUTAGE):
            runs = []
            for column, cell in zip(self.columns, row.cells, strict=True):
                run = None if cell.median is None else column.runs[cell.median]
                if run and (run.figures[row.service].outage or run.figures[row.service].cut_off):
                    outages = run.outages_of(row.service)
                    if longest := longest_outage(outages):  # The row has its length, even if no request met it.
                        outages = {longest: outages[longest]}
                    runs.append((column.heading, run.figures[row.service], outages))
            if runs and not of_all:
                runs = [max(runs, key=lambda run: run[1].longest_outage or 0)]
            distinct: dict[str, str] = {}  # Configurations with the same outage get one sentence.
            for heading, figures, outages in runs:
                if unattributed := next(sentences_of(row.service, figures, outages), ""):
                    distinct.setdefault(unattributed, next(sentences_of(self._subject(row, heading), figures, outages)))
            yield from distinct.values()

    def _causes_of_lag(self) -> Iterator[str]:
        """Why records lay unread, in the median run of the worst design, if the table has that row."""
        explained = {row.service for row in self.rows if row.name == LAG}
        for row in (row for row in self.all_rows if row.figure == LAG and row.service in explained):
            heading, figures = max(self._median_runs(row), key=lambda run: run[1].unread_for or 0)
            if (unread := figures.unread) and unread.cause and not figures.outage:
                yield f"{self._subject(row, heading)}: consumers lag while {unread.cause}."

    def _unasked(self) -> Iterator[str]:
        """What stayed down or was held back, in the median run of the worst design, if the table has that row."""
        for row in (row for row in self.rows if row.figure in ("stayed_down_for", "held_back_for")):
            heading, figures = max(self._median_runs(row), key=lambda run: getattr(run[1], row.figure) or 0)
            words = of_held_back if row.figure == "held_back_for" else of_stayed_down
            yield from words(self._subject(row, heading), figures)

    def _misread(self) -> Iterator[str]:
        """Why a group never got records, or got them twice, in the run in which they were most."""
        for row in (row for row in self.all_rows if row.figure in (NEVER_READ, READ_TWICE) and row.shows_harm):
            runs = ((column.heading, run.figures) for column in self.columns for run in column.runs)
            own = [(heading, services[row.service]) for heading, services in runs if row.service in services]
            heading, figures = max(own, key=lambda run: getattr(run[1], row.figure) or 0)
            yield from of_misread(self._subject(row, heading), figures, row.figure)

    def _weaknesses(self) -> Iterator[str]:
        """The documented weaknesses that explain failed checks, and how to accept those that have failed a run."""
        checks: dict[tuple[str, str], dict[str, None]] = {}
        advice: dict[str, None] = {}
        for finding in (finding for column in self.columns for run in column.runs for finding in run.by_design):
            if finding.is_accepted:
                checks.setdefault((finding.service, finding.explanation), {}).update(dict.fromkeys(finding.checks))
            else:
                advice.update(dict.fromkeys(map(str.strip, finding.lines())))
        for (service, explanation), excused_checks in checks.items():
            names = join_with_and([f"`{check}`" for check in excused_checks])
            allowed = f", so {names} may fail" if excused_checks else ""
            yield f"expected ({self.name_of(service)}): {explanation}{allowed}."
        yield from advice

    def assumptions(self) -> list[StepWarning]:
        """What the runs have assumed."""
        return [warning for warning in self._step_warnings() if warning.is_assumption]

    def _step_warnings(self) -> Iterator[StepWarning]:
        """Each remark once. One that holds only under some designs names them."""
        found: dict[tuple[int, str, str], dict[str, StepWarning]] = {}
        for column in self.columns:
            for warning in (warning for run in column.runs for warning in run.shortfalls):
                key = warning.line, warning.kind, warning.text if warning.is_assumption else ""
                found.setdefault(key, {}).setdefault(column.heading, warning)
        for by_heading in found.values():
            heading, first = next(iter(by_heading.items()))
            if len(by_heading) == len(self.columns):
                yield first
            elif first.is_assumption:
                yield replace(first, text=f"{'; '.join(by_heading)}: {first.text}")
            else:
                yield replace(first, line=0, text=f"{heading}, {first.place}{first.text}")

    def failures(self) -> Iterator[tuple[str, str]]:
        """For each design that has not passed: what its first such run found, and the command that repeats it."""
        for column in self.columns:
            if run := next((run for run in column.runs if run.outcome != "pass"), None):
                which = f"{column.heading}, seed {run.seed}" if column.heading else f"seed {run.seed}"
                sentence = f"{which}: {'; '.join(complaints_of(run))}"
                yield f"{MARKS[run.outcome][0]} {visible(sentence)}", repeat_of(run)

    def worst_runs(self) -> dict[str, list[str]]:
        """By the command that repeats a run: the metrics of the table in which it was its configuration's worst.

        A metric that is the same with every seed has no worst run.
        """
        figures: dict[str, list[str]] = {}
        for place, column in enumerate(self.columns):
            for row in self.rows:
                cell = row.cells[place]
                varies = len({reading.text for reading in cell.readings if reading}) > 1
                if varies and cell.worst is not None and (repeat := repeat_of(column.runs[cell.worst])):
                    figures.setdefault(repeat, []).append(f"{self.name_of(row.service)} {row.title}")
        return figures


def complaints_of(run: RunRecord) -> list[str]:
    """Return a sentence for each check that has not passed."""
    return [complaint_of(check) for check in run.checks if check.verdict != "pass"]


def repeat_of(run: RunRecord) -> str:
    """Return the command that repeats a run; empty if it has no file or name."""
    return run.repeat if run.typed else ""


def _chosen_faults(faults: Sequence[FaultRows], verbose: bool) -> tuple[list[FaultRows], int]:
    """Return the faults that get rows, and the number of other faults that had an impact too.

    The rows of a single fault would only repeat those of the whole run.
    """
    if len(faults) < 2:
        return [], 0
    if verbose:
        return list(faults), 0
    telling = [fault._replace(rows=rows) for fault in faults if (rows := telling_rows(fault.rows))]
    worst = sorted(telling, key=lambda fault: fault.impact.severity, reverse=True)[:MOST_FAULTS]
    return [fault for fault in telling if fault in worst], len(telling) - len(worst)


def _range_of_medians(row: Row) -> str:
    """Format the lowest and the highest median of a latency, such as `8-9 ms`."""
    medians = [cell.median_value for cell in row.cells]
    return time_range(int(min(medians)), int(max(medians)))


def _outcome(column: Column) -> Outcome:
    return decide("unknown" if run.outcome == "undecided" else run.outcome for run in column.runs).outcome


def _verdict(column: Column) -> str:
    outcome = _outcome(column)
    if outcome == "pass":
        return f"{MARKS[outcome][0]} passes"
    count = sum(run.outcome == outcome for run in column.runs)
    return f"{MARKS[outcome][0]} {'fails' if outcome == 'fail' else outcome} in {count} of {len(column.runs)}"
