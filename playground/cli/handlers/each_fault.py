"""What `playground run --each-fault` does: it compares all single faults, and then tries a cure in the same way."""

from collections.abc import Sequence
from functools import partial
from typing import Any

from msgspec.structs import replace

from playground.cli.handlers.compare import Comparison, Request
from playground.config import parts_of
from playground.experiments import Experiment, Variant
from playground.experiments.compare import ComparisonTable, Subject, for_review
from playground.experiments.each_fault import (
    CureSearch,
    Detail,
    FaultReport,
    Survey,
    TriedCure,
    cured_lines,
    kept_failing_metrics,
    with_harm_checked,
)
from playground.experiments.sweeps import SeedResult
from playground.io import BadInput, tell
from playground.runner import is_simulated, may_end_early
from playground.scripts.files import NO_FAULT, Design, Scenario, edited, fault_duration, heading_of, single_faults
from playground.system_api import Cure
from playground.text import Document, Paragraph, Report, Section, Wrap, document_lines

SCREEN = 22
"""The lines that a terminal of 24 has between the command and the next prompt."""
CURE_LINES = 3
"""The room that the table leaves for a cure, which is not known yet when it is printed."""


class EachFault(Comparison):
    """The runs of a scenario under each single fault, and under none. Raises BadInput before anything runs."""

    usual_seeds = 1
    """Every server is hit in turn, so no role depends on luck, and what stays down hardly depends on the seed."""
    with_impact = False
    """Its table is different, and its faults can end early, which would distort the percentages."""

    def __init__(self, scenario: Scenario, settings: Sequence[str], request: Request, seed: int | None) -> None:
        self._seed = seed
        self._spec = edited(scenario, (*settings, NO_FAULT.setting)).spec
        if not any(parts_of(self._spec)):
            systems = "broker (Kafka), raft (etcd), ring (Cassandra) or keeper (ZooKeeper)"
            raise BadInput(f"--each-fault requires a {systems} service, and {scenario.name} has none")
        if not is_simulated(self._spec):
            raise BadInput('--each-fault measures only simulated clients; for programs, use "playground test"')
        faults = [NO_FAULT, *single_faults(self._spec)]
        super().__init__(scenario, settings, [(fault.setting,) for fault in faults], request, seed)
        self._faults = {variant.typed: fault for variant, fault in zip(self.scenarios, faults, strict=True)}
        self._played = self._faults
        """By scenario: the fault whose runs stand for it."""
        self._cure: TriedCure | None = None

    def run(self, is_quiet: bool, verbose: bool, is_exact: bool) -> bool:
        """Prints the answer and its table before it tries a cure, which takes longer than they do."""
        if not super().run(is_quiet, verbose, is_exact):
            if not is_quiet and not self._experiment.finished()[0]:
                self._say_unfinished(verbose)
            return False
        survey = self._survey()
        if self._error() or not survey.harmful:
            return True
        if not is_quiet:
            title = self._title("fail", f"{survey.answer()}.", Wrap.ALWAYS)
            self._say(Document(title, self._findings(title, survey, verbose)))
        try:
            cure = CureSearch(self._scenario, self._settings, survey.harmful).proposal()
            return cure is None or self._try(cure, is_exact)
        except KeyboardInterrupt:
            return False

    def _take_shortcuts(self) -> None:
        super()._take_shortcuts()
        if not self.scenarios[0].is_lean:
            return
        # The zone's run stands for its server's, since only it says what is assumed of zones.
        self._played = {typed: fault.widest(self._spec) for typed, fault in self._faults.items()}
        if may_end_early(self.scenarios[0]):
            self.scenarios = [
                replace(scenario, brief_fault=self._faults[scenario.typed]) for scenario in self.scenarios
            ]

    def _new_experiment(self) -> Experiment:
        typed_by_fault = {fault: typed for typed, fault in self._faults.items()}
        variants = []
        for design, scenario in zip(self._designs, self.scenarios, strict=True):
            played = typed_by_fault[self._played[scenario.typed]]
            variants.append(Variant(heading_of(design), scenario, same_as="" if played == scenario.typed else played))
        return Experiment(
            variants, self._seeds, measure=partial(kept_failing_metrics, duration=fault_duration(self._spec))
        )

    def _try(self, cure: Cure, is_exact: bool) -> bool:
        """Run every fault again, since a cure for one can expose the cluster to another. Returns False after Ctrl-C."""
        trial = EachFault(self._scenario, (*self._settings, *cure.settings), self._request, self._seed)
        written = trial.scenarios[0].lines
        trial.scenarios = [replace(scenario, lines=cured_lines(scenario.lines, cure)) for scenario in trial.scenarios]
        if not is_exact:
            trial._take_shortcuts()
        if not trial._sweep("mitigation runs"):
            return False
        if error := trial._error():
            tell(error)
            return True
        changed = [line for line in trial.scenarios[0].lines if line not in written]
        self._cure = TriedCure(cure.settings, changed, cure.remark, trial._survey())
        return True

    def _with_verdict(self, result: SeedResult) -> SeedResult:
        return with_harm_checked(result, self._faults[result.scenario], self._spec)

    def _survey(self) -> Survey:
        return Survey(dict(zip(self._faults.values(), self._experiment.finished(), strict=True)), self._spec)

    def _facts(self, verbose: bool) -> dict[str, Any]:
        survey = self._survey()
        report = FaultReport(survey, self._cure, Detail.FULL if verbose else Detail.USUAL)
        stayed_down: list[dict[str, Any]] = []
        kept_failing: list[dict[str, Any]] = []
        kept_lagging: list[dict[str, Any]] = []
        for effect in survey.harmful:
            run = {"fault": str(effect.fault), "seed": effect.run.seed, "service": effect.service}
            if effect.unavailabilities:
                stayed_down.append({**run, "stoppages": effect.unavailabilities})
            if effect.keeps_failing:
                kept_failing.append({**run, "percent": effect.failing_percent})
            kept_lagging += ({**run, "group": group} for group in effect.lagging_groups)
        return {
            "answer": survey.answer(),
            "assumptions": list(map(str, report.assumptions())),
            "rows": [row._asdict() for row in report.rows],
            "stayed_down": stayed_down,
            "kept_failing": kept_failing,
            "kept_lagging": kept_lagging,
            "cure": self._cure and self._cure.facts(),
            "watch": report.watch,
        }

    def _document(self, table: ComparisonTable, sign: str, subject: Subject | None = None) -> Document:
        survey = self._survey()
        title = self._title(sign, f"{survey.answer()}.", Wrap.ALWAYS)
        report = FaultReport(survey, self._cure, Detail.FULL if table.verbose else Detail.USUAL)
        if subject is not None:
            closing = report.closing([*subject.limits(), *self._early_ends()], is_full=True)
            document = Document(title, [*report.findings(is_full=True), *closing])
            return for_review(document, subject, f"Which single failure takes down {self._name}?")

        findings = self._findings(title, survey, table.verbose)
        document = Document(title, [*findings, *report.closing(self._notes(table.verbose))])
        if _fits(document, survey, table.verbose):
            return document
        return Document(title, [*findings, *FaultReport(survey, self._cure, Detail.BRIEF).closing(self._notes(False))])

    def _setups(self) -> dict[Design, Scenario]:
        """Return only the scenario without a fault, since all runs have the same cluster."""
        return {(): self.scenarios[0]}

    def _findings(self, title: Paragraph, survey: Survey, verbose: bool) -> list[Section]:
        """Return the table and the causes, in as much detail as leaves room for the closing and a cure."""
        findings = FaultReport(survey, None, Detail.FULL if verbose else Detail.USUAL).findings()
        brief = FaultReport(survey, None, Detail.BRIEF)
        document = Document(title, [*findings, *brief.closing(self._notes(verbose))])
        return findings if _fits(document, survey, verbose, CURE_LINES if survey.harmful else 0) else brief.findings()

    def _notes(self, verbose: bool) -> list[str]:
        return [*(self._shortcuts() if verbose else ()), *self._assumed()]

    def _shortcuts(self) -> list[str]:
        return [*self._early_ends(), *super()._shortcuts()]

    def _early_ends(self) -> list[str]:
        return ["Faults were ended early once their effect had stabilized."] if self.scenarios[0].brief_fault else []

    def _say_unfinished(self, verbose: bool) -> None:
        """Print the rows that are known after Ctrl-C. They get no answer, since any other fault may be worse."""
        results = {
            fault: [run for run in runs.values() if run.verdict != "error"][:1]
            for fault, runs in zip(self._faults.values(), self._experiment.results, strict=True)
        }
        survey = Survey(results, self._spec)
        if survey.effects:
            done = sum(bool(results[fault]) for fault in survey.tried)
            outcome = f"interrupted after {done} of {len(survey.tried)} faults."
            title = self._title("fail" if survey.harmful else "undecided", outcome)
            self._say(Document(title, FaultReport(survey, None, Detail.FULL if verbose else Detail.USUAL).findings()))


def _fits(document: Document, survey: Survey, verbose: bool, spare_lines: int = 0) -> bool:
    """Only the usual report on one service must fit a screen."""
    return verbose or survey.has_several or len(list(document_lines(document, Report()))) + spare_lines <= SCREEN
