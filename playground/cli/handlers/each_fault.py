"""What `playground run --each-fault` does: it compares all single faults, and then tries a cure in the same way."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from msgspec.structs import replace

from playground.cli.handlers.compare import Comparison, Presentation, Request
from playground.debug.reports.comparison_files import grid_as_page
from playground.debug.reports.comparison_table import ComparisonTable
from playground.io.errors import BadInput
from playground.io.terminal import tell
from playground.runs.playing.run import is_simulated
from playground.runs.reports.layout import wrapped
from playground.runs.reports.terminal import width_of_tables
from playground.runs.scenarios.scenario import Scenario
from playground.runs.scenarios.single_fault import NO_FAULT, single_faults
from playground.runs.scenarios.what_if import edited
from playground.search.each_fault.answer import Survey
from playground.search.each_fault.cures import CureSearch, cured_lines
from playground.search.each_fault.effects import with_harm_checked
from playground.search.each_fault.report import FaultReport, TriedCure
from playground.search.each_fault.table import Detail
from playground.search.sweeps.batch import SeedResult
from playground.session.plugin.cures import Cure
from playground.session.production import parts_of

SCREEN = 22
"""The lines that a terminal of 24 has between the command and the next prompt."""


class EachFault(Comparison):
    """The runs of a scenario under each single fault, and under none. Raises BadInput before anything runs."""

    usual_seeds = 1
    """Every server is hit in turn, so no role depends on luck, and what stays down hardly depends on the seed."""

    def __init__(self, scenario: Scenario, settings: Sequence[str], request: Request, seed: int | None) -> None:
        self._scenario = scenario
        self._settings = settings
        self._seed = seed
        self._spec = edited(scenario, (*settings, NO_FAULT.setting)).spec
        if not any(parts_of(self._spec)):
            systems = "broker (Kafka), raft (etcd) or ring (Cassandra)"
            raise BadInput(f"--each-fault needs a service of the kind {systems}, and {scenario.name} has none")
        if not is_simulated(self._spec):
            raise BadInput('--each-fault measures only simulated clients; for programs, use "playground test"')
        faults = [NO_FAULT, *single_faults(self._spec)]
        super().__init__(scenario, settings, [(fault.setting,) for fault in faults], request, seed)
        self._faults = {each.typed: fault for each, fault in zip(self.scenarios, faults, strict=True)}
        self._cure: TriedCure | None = None

    def run(self) -> bool:
        if not self._sweep("runs"):
            return False
        survey = self._survey()
        if self._error() or not survey.harmful:
            return True
        cure = CureSearch(self._scenario, self._settings, survey.harmful).proposal()
        return cure is None or self._try(cure)

    def _try(self, cure: Cure) -> bool:
        """Run every fault again, since a cure for one can expose the cluster to another. Returns False after Ctrl-C."""
        trial = EachFault(self._scenario, (*self._settings, *cure.settings), self._request, self._seed)
        written = trial.scenarios[0].lines
        trial.scenarios = [replace(each, lines=cured_lines(each.lines, cure)) for each in trial.scenarios]
        if not trial._sweep("runs of a cure"):
            return False
        if error := trial._error():
            tell(error)
            return True
        changed = [line for line in trial.scenarios[0].lines if line not in written]
        self._cure = TriedCure(cure.settings, changed, cure.remark, trial._survey())
        return True

    def _checked(self, result: SeedResult) -> SeedResult:
        return with_harm_checked(result, self._faults[result.scenario], self._spec)

    def _survey(self) -> Survey:
        return Survey(dict(zip(self._faults.values(), self._finished(), strict=True)), self._spec)

    def _presented(self, table: ComparisonTable, opening: str) -> Presentation:
        survey = self._survey()
        report = FaultReport(survey, self._cure, Detail.FULL if table.verbose else Detail.USUAL)
        facts = {
            "answer": survey.answer(),
            "rows": [row._asdict() for row in report.rows],
            "stayed_down": [
                {"fault": str(each.fault), "seed": each.run.seed, "service": each.service, "stoppages": each.stoppages}
                for each in survey.harmful
                if each.stoppages
            ],
            "cure": self._cure and self._cure.facts(),
            "watch": report.watch,
        }
        notes = [*report.notes(), f"To watch one: {report.watch}", *self._assumed()]
        headline = f"{opening} {survey.answer()}."
        lines = self._lines(headline, report)
        if len(lines) > SCREEN and not table.verbose and not survey.has_several:
            lines = self._lines(headline, FaultReport(survey, self._cure, Detail.BRIEF))
        return Presentation(headline, lines, partial(grid_as_page, report.grid(), notes=notes), facts)

    def _lines(self, headline: str, report: FaultReport) -> list[str]:
        width = width_of_tables()
        assumed = (line for sentence in self._assumed() for line in wrapped(sentence, width))
        return [*wrapped(headline, width), *report.lines(width), *assumed]
