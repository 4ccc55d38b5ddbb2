"""What `playground run --compare` does: it runs one scenario under several designs and the same seeds.

`playground run --seeds` is a comparison of one design, which has no settings of its own.
"""

import math
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Any, NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks import EXIT_CODES, INVARIANTS, Outcome, decide
from playground.cli.handlers.many_runs import INTERRUPTED, follow, hired, local_jobs, read_seeds
from playground.cli.handlers.run_options import Options
from playground.cli.handlers.sweep_files import as_case
from playground.config import as_options, cluster_line, format_for_title, short_timeouts
from playground.experiments import Experiment, Variant
from playground.experiments.compare import ComparisonTable, Subject, build_comparison_document
from playground.experiments.sweeps import SeedResult, SweepProgress, can_preview, untouched_services, without_services
from playground.export import as_json
from playground.io import BUG, COMPARED_SEEDS, EXIT_INTERRUPTED, BadInput, Output, as_argument, prints_report, say, tell
from playground.model import Expect, ExpectFor, WaitUntil
from playground.record import lasting_harm_in
from playground.report import MARKS, Suite, annotate, as_junit_xml
from playground.runner import needs_invariants, refuse_unknown_checks
from playground.scripts.files import Design, Scenario, announce_cost, edited, heading_of, refuse_too_few_nodes
from playground.text import Document, Paragraph, Report, Wrap, as_markdown, document_lines, join_with_and

USUAL_SEEDS = 5
PREVIEW_GROWTH = 1.1
"""The preview is made again when the seeds have grown by this factor. Each time, it reads all runs."""


class Request(NamedTuple):
    """The options of `playground run` that concern a comparison, as they were typed."""

    texts: tuple[str, ...] = ()
    seeds: str | None = None
    jobs: int | None = None
    dask: str | None = None
    each_fault: bool = False


class Comparison:
    """The runs of one scenario under each design. Raises BadInput before anything runs if a design is impossible."""

    usual_seeds = USUAL_SEEDS
    with_impact = True
    """Whether the table always reports availability and latency, which it measures during the faults."""

    def __init__(
        self, scenario: Scenario, settings: Sequence[str], designs: Sequence[Design], request: Request, seed: int | None
    ) -> None:
        self._scenario = scenario
        self._settings = settings
        self._name = scenario.name
        self._designs = designs
        self._request = request
        self._seeds = _seeds(str(self.usual_seeds) if request.seeds is None else request.seeds, seed, scenario.seed)
        self.scenarios = [_under(scenario, settings, design) for design in designs]
        is_as_written = not (settings or request.texts or scenario.chaos)
        self._comment = scenario.story if is_as_written else ""
        """The script's comment, unless other settings may have made it false."""
        self._said = 0
        """How many lines of the report were printed ahead of it."""
        self._left_out: list[str] = []
        """The services that are not simulated."""
        self._experiment = Experiment([])

    def single_run(self) -> Scenario | None:
        """Return the scenario with its seed if there is only one run, which gets the ordinary report."""
        if any(self._designs) or len(self._seeds) > 1:
            return None
        return replace(self.scenarios[0], seed=self._seeds[0])

    def announce_cost(self) -> None:
        """Tell the user if the runs will take long. Raises BadInput if they will not fit in memory."""
        announce_cost(self.scenarios, len(self._seeds), local_jobs(self._request.jobs, self._request.dask))

    def run(self, is_quiet: bool, verbose: bool, is_exact: bool) -> bool:
        """Returns False if Ctrl-C has stopped it. With `is_exact`, each run is whole and has every check."""
        if not is_exact:
            self._take_shortcuts()
        if self._request.each_fault:
            return self._sweep("runs")

        if any(self._designs) and not is_exact and not verbose:
            self._left_out = untouched_services(self.scenarios)
        preview = partial(self._preview, verbose) if can_preview() and not is_quiet else None
        is_complete = self._sweep("runs", preview)
        if is_complete and self._needs_all_services():
            self._left_out = []
            return self._sweep("runs", preview)
        return is_complete

    def _needs_all_services(self) -> bool:
        """Whether a run without some services has failed. A failure must be that of the run which `repeat` names."""
        return bool(self._left_out) and any(run.verdict != "pass" for run in self._experiment.all_results())

    def _take_shortcuts(self) -> None:
        """All designs have the same checks, so that no cell says "passes" of one that was not made."""
        if any(self._designs) and not any(map(needs_invariants, self.scenarios)):
            self.scenarios = [replace(scenario, is_lean=True) for scenario in self.scenarios]

    def _new_experiment(self) -> Experiment:
        by_design = zip(self._designs, self.scenarios, strict=True)
        variants = [Variant(heading_of(design), without_services(own, self._left_out)) for design, own in by_design]
        return Experiment(variants, self._seeds, covers_faults=True)

    def _sweep(self, noun: str, preview: Callable[[], list[str]] | None = None) -> bool:
        experiment = self._experiment = self._new_experiment()
        progress = SweepProgress(experiment.run_count, math.inf, noun)
        previewed = 0

        def take(results: list[SeedResult]) -> str:
            nonlocal previewed
            results = list(map(self._with_verdict, results))
            for result in results:
                experiment.keep(result)
            progress.count(results)
            if self._needs_all_services():
                return "failed"
            if preview is None:
                return ""
            finished = len(self._experiment.finished()[0])
            if PREVIEW_GROWTH * previewed < finished < len(self._seeds) and not self._error():
                progress.preview = preview()
                previewed = finished
            return ""

        with hired(self._request.jobs, self._request.dask, progress.total) as workers:
            return follow(experiment.sweep(workers), workers, progress, take) != INTERRUPTED

    def _with_verdict(self, result: SeedResult) -> SeedResult:
        """Return the result with the verdict that it has here."""
        return result

    def _error(self) -> str:
        """The message about a run that a bug of ours has ended; usually empty."""
        if error := next((run for own in self._experiment.finished() for run in own if run.verdict == "error"), None):
            return f"playground: this is a bug in the playground. {error.complaint}\n  repeat: {error.repeat}"
        return ""

    def _table(self, verbose: bool) -> ComparisonTable:
        """The table of the seeds that all designs have finished."""
        columns = self._experiment.columns()
        shows_verdicts = self._has_goal and len(columns) > 1
        return ComparisonTable(columns, verbose, shows_verdicts, designs=self._designs, with_impact=self.with_impact)

    def _preview(self, verbose: bool) -> list[str]:
        """The report so far. Its headline has no verdict, since any later seed may fail."""
        table = self._table(verbose)
        headline = f"So far, after {len(table.seeds):,} of {len(self._seeds):,} seeds: {self._name}"
        document = self._document(table, "undecided")._replace(title=Paragraph(headline))
        return [line.plain for line in document_lines(document, Report())]

    def execute(self, options: Options, outputs: Mapping[str, Output]) -> int:
        """Execute the runs, report those that have finished, and return the exit code."""
        # The text report may take shortcuts, such as ending a steady run early. Programs need full runs.
        is_exact = bool(options.json or options.junit)
        is_complete = self.run(prints_report(outputs), options.verbose, is_exact)
        exit_code = self.report(outputs, options.verbose)
        return exit_code if is_complete else EXIT_INTERRUPTED

    def report(self, outputs: Mapping[str, Output], verbose: bool) -> int:
        """Print the table of the seeds that all designs have finished, and write the files. Returns the exit code."""
        if error := self._error():
            tell(error)
            return BUG
        results = self._experiment.finished()
        if not results[0]:
            if not self._said:
                tell(f"playground: no seed has finished{' in all configurations' if any(self._designs) else ''}")
            return EXIT_CODES["undecided"]
        table = self._table(verbose)
        decision = decide("unknown" if outcome == "undecided" else outcome for outcome in table.outcomes)
        sign = self._sign(decision.outcome)
        content = as_json(table, self._name, decision.outcome, self._designs, **self._facts(verbose))
        if not prints_report(outputs):
            self._say(self._document(table, sign))
        for scenario, own in zip(self.scenarios, results, strict=True):
            if failure := next((run for run in own if run.verdict != "pass"), None):
                annotate(scenario.name, scenario.where, as_case(failure), say)
        if output := outputs.get("--json"):
            output.write(content + b"\n")
        if output := outputs.get("--junit"):
            output.write(as_junit_xml(list(map(_suite, self.scenarios, results, strict=False))))
        subject = Subject(self._setups(), self._comment, self._command(table.seeds))
        if output := outputs.get("--html"):
            from playground.export import document_page  # Jinja is slow to import.

            output.write(document_page(self._document(table, sign, subject), self._name, sign))
        if output := outputs.get("--markdown"):
            output.write(as_markdown([self._document(table, sign, subject)]).encode())
        return decision.exit_code

    def _setups(self) -> dict[Design, Scenario]:
        """Return the scenarios that a design review describes, by their settings."""
        return dict(zip(self._designs, self.scenarios, strict=True))

    def _command(self, seeds: Sequence[int | str]) -> str:
        """Return the shell command that repeats the comparison with the seeds that have finished."""
        options = as_options(self._settings)
        options += "".join(f" --compare {as_argument(text)}" for text in self._request.texts)
        if self._request.each_fault:
            options += " --each-fault"
        options += f" --seeds {seeds[0]}..{seeds[-1]}"
        return f"playground run {self._scenario.typed}{options}"

    def _sign(self, outcome: Outcome) -> str:
        runs = (run for column in self._experiment.columns() for run in column.runs)
        is_degraded = not self._request.each_fault and any(lasting_harm_in(list(run.figures.values())) for run in runs)
        return "degraded" if outcome == "pass" and is_degraded else outcome

    def _title(self, sign: str, text: str, wrap: Wrap = Wrap.ON_SCREEN) -> Paragraph:
        mark, tone = MARKS[sign]
        return Paragraph(f": {text}", tone, wrap, lead=f"{mark} {self._name}")

    def _say(self, document: Document) -> None:
        """Print those lines of the report that have not been printed yet."""
        lines = [line.plain for line in document_lines(document, Report())]
        say("\n".join(lines[self._said :]))
        self._said = len(lines)

    def _shortcuts(self) -> list[str]:
        """What the runs have left out, for a verbose report."""
        return [f"The check {INVARIANTS} was not run; --json and --junit run it."] if self.scenarios[0].is_lean else []

    @property
    def _has_goal(self) -> bool:
        return any(isinstance(line.step, Expect | ExpectFor | WaitUntil) for line in self.scenarios[0].lines)

    def _facts(self, verbose: bool) -> dict[str, Any]:
        """Return further fields for JSON."""
        return {}

    def _document(self, table: ComparisonTable, sign: str, subject: Subject | None = None) -> Document:
        """Build the report: for a design review if there is a `subject`, and otherwise for the terminal."""
        notes = []
        if len(table.seeds) == 1 and not table.has_one_design:
            notes.append("Only one seed was run, so the differences may be due to chance.")
        elif len(table.seeds) == 1 and subject:
            notes.append("Only one seed was run. Other seeds can elect other leaders and give other results.")
        if self._left_out:
            advice = "" if subject else " Use -v to run everything."
            notes.append(f"Not simulated: {join_with_and(self._left_out)} (same in all configurations).{advice}")
        if subject is None:
            notes += [*(self._shortcuts() if table.verbose else ()), *self._assumed()]
        introduction = f"{self._scenario.question} {self._comment}" if self._scenario.question else ""
        title = self._title(sign, _summary(table, self._has_goal))
        return build_comparison_document(table, title, notes, introduction, subject)

    def _assumed(self) -> list[str]:
        """The cluster that all designs have, if they do. Otherwise the table's headings say how they differ."""
        for with_design in (True, False):
            lines = {
                cluster_line(one.spec, one.cluster, with_design) or short_timeouts(one.spec) for one in self.scenarios
            }
            if len(lines) == 1:
                return list(filter(None, lines))
        return []


def _seeds(text: str, first: int | None, own: int) -> range:
    is_range = ".." in text
    if is_range and first is not None:
        raise BadInput(f"--seeds {text} already sets the first seed; omit --seed")
    seeds = read_seeds(text, None if is_range else own if first is None else first)
    if seeds.stop - seeds.start not in COMPARED_SEEDS:
        raise BadInput(f"playground run accepts at most {COMPARED_SEEDS.most:,} seeds; use playground sweep for more")
    return seeds


def _under(scenario: Scenario, settings: Sequence[str], design: Design) -> Scenario:
    where = f"with {format_for_title(design)}" if design else "--set"
    scenario = edited(scenario, (*settings, *design), where)
    if design:
        refuse_too_few_nodes(scenario, where)
    refuse_unknown_checks(scenario)
    return scenario


def _summary(table: ComparisonTable, has_goal: bool) -> str:
    seeds = counted(len(table.seeds), "seed")
    if not table.has_one_design:
        return f"{_passing(table, has_goal)}, with {seeds} each"
    passing = sum(run.outcome == "pass" for run in table.columns[0].runs)
    return f"{passing:,} of {seeds} {'passes' if passing == 1 else 'pass'}"


def _passing(table: ComparisonTable, has_goal: bool) -> str:
    count = len(table.columns)
    passing = table.outcomes.count("pass")
    if passing < count:
        return f"{passing} of {count} configurations {'passes' if passing == 1 else 'pass'}"
    if not has_goal:
        return f"{counted(count, 'configuration')} under the same faults"
    return "both configurations pass" if count == 2 else f"all {count} configurations pass"


def _suite(scenario: Scenario, runs: Sequence[SeedResult]) -> Suite:
    failures = sum(run.verdict == "fail" for run in runs)
    seconds = sum(run.cpu_seconds for run in runs)
    return Suite(scenario.typed, len(runs), failures, 0, seconds, map(as_case, runs))
