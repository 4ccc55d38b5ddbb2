"""The record of a run: one frozen value with everything that a report or a comparison states about it."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec import field
from msgspec.structs import replace

from algorithms.machine import Record
from playground.checks.decision import EXIT_CODES, Outcome, decide
from playground.checks.evidence import Evidence, Remark
from playground.checks.histories.history import NotDone
from playground.checks.verdict import CheckResult
from playground.cluster.commands.step_warnings import StepWarning
from playground.cluster.recording import Intervention
from playground.io.escaping import as_argument
from playground.model.line import Claim
from playground.record.account import Account, ReportBlock, RunSetup
from playground.record.figures import ServiceFigures
from playground.record.overview import Overview
from playground.record.real_clients import ClientReport
from playground.record.weaknesses import DesignFinding
from playground.system_api.system import Section

LIVENESS = "liveness"
IDLE_CORE = "a healthy majority served nobody"
"""The `Finding.which` of a failure of liveness that only the fault schedule can tell, and its commands alone cannot."""
STEPS = "steps"
EXERCISED = "exercised"
"""The check that is undecided if a run has too little evidence for a pass. Other runs do not have it."""


class LeaderTerm(Record, frozen=True):
    """A leader: its node, its term, and since when it has led (microseconds)."""

    at: int
    term: int
    node: str


class Stats(Record, frozen=True):
    """Counts of a run. Times are microseconds."""

    leaders: int
    highest_term: int
    messages_sent: int
    messages_lost: int
    faults: int
    crashes: int
    boots: int
    operations_ok: int
    operations_refused: int
    operations_unknown: int
    operations_under_way: int
    longest_gap: int
    """The longest time between two successes of any service, whether or not a client asked meanwhile."""
    longest_outage: int = 0
    """The longest outage of any service, followed beyond the last step to its end."""
    longest_wait: int = 0
    """The longest time that a client has waited for the end of one request."""
    crashed_nodes: tuple[str, ...] = ()
    """The nodes that have crashed by themselves or failed to start, each once. `crashes` counts every time."""


class RunRecord(Record, frozen=True):
    """The result of a run. `verdict` is `pass` or `fail`; times are microseconds of simulated time."""

    scenario: str
    title: str
    seed: int | str
    verdict: str
    digest: str
    turns: int
    messages: int
    virtual_time: int
    checks: tuple[CheckResult, ...]
    stats: Stats
    leaders: tuple[LeaderTerm, ...]
    because: str = ""
    interrupted: bool = False
    typed: str = ""
    """The argument with which `playground run` finds the scenario."""
    given: str = ""
    """The path of the run's input file."""
    sections: tuple[Section, ...] = ()
    """Parts of the report that concern single services."""
    shown: tuple[ReportBlock, ...] = ()
    """The tables and answers that `show` steps requested."""
    files: tuple[str, ...] = ()
    """For each file that was read, whether it came back unchanged."""
    not_done: tuple[NotDone, ...] = ()
    """The scenario's own commands that were refused or have an unknown outcome."""
    warnings: tuple[str, ...] = ()
    """Risks that commands have taken, such as what a forced recovery may have lost."""
    drawn: tuple[str, ...] = ()
    """What the seed has drawn, unless the profile of the random faults is `uniform`."""
    sometimes: tuple[tuple[str, bool], ...] = ()
    """Each `sometimes` step, and whether its condition has held."""
    clients: tuple[ClientReport, ...] = ()
    """What each real client of a served run has gone through."""
    faults: tuple[Intervention, ...] = ()
    """The commands that injected or ended faults, before the settle phase."""
    has_random_faults: bool = False
    requests: tuple[Intervention, ...] = ()
    """The other commands before the settle phase, such as a change of members or a single write."""
    effort: Evidence | None = None
    """What was tried, where a command reports that."""
    unserved: int = 0
    """If no request succeeded before the settle phase: how many were made in vain."""
    gaps: tuple[Remark, ...] = ()
    """What the evidence lacks, if that has made the run undecided."""
    overview: Overview | None = None
    """What the timeline, strips and table show. For a single service of a TOML scenario, see `Run.with_overview`."""
    by_design: tuple[DesignFinding, ...] = ()
    """The documented weaknesses that explain failed checks, unless the scenario itself expects or allows these."""
    is_idle: bool = False
    """Whether no client has sent a request before the settle phase."""
    figures: dict[str, ServiceFigures] = field(default_factory=dict)
    """What the clients of each service got. Programs and real clients have none: a history lacks their requests."""
    shortfalls: tuple[StepWarning, ...] = ()
    """What the steps of a chaos script have left undone, and what a run of `production` has assumed."""
    short_timeouts: str = ""
    """The warning that the run's timeouts are shorter than those of the real systems, if a reader needs it."""
    cluster_line: str = ""
    """Which named cluster the run has assumed."""
    failed_steps: tuple[Claim, ...] = ()
    """The steps that the check `steps` complains of."""
    background: tuple[str, ...] = ()
    """The services that a brief report leaves out."""
    account: Account | None = None
    """What a report tells of the steps; see `Run.with_overview`. Programs and real clients have none."""
    setup: RunSetup | None = None
    """The cluster and the script, for a report; see `Run.with_overview`."""

    def is_summed_up(self, block: ReportBlock) -> bool:
        """Whether the timeline has a line in place of this table."""
        return bool(block.summary) and self.account is not None

    @property
    def assumptions(self) -> list[StepWarning]:
        """The remarks that stand beside the verdict."""
        return [warning for warning in self.shortfalls if warning.is_assumption]

    @property
    def excused(self) -> list[str]:
        """The checks whose failure is reported as a finding."""
        return [name for finding in self.by_design for name in finding.excused]

    @property
    def held(self) -> bool | None:
        """Whether every checked property held, whatever was expected; None if none failed and one is undecided."""
        found = [check.held for check in self.checks]
        if False in found:
            return False
        return None if None in found else True

    @property
    def outcome(self) -> Outcome:
        """`pass`, `fail` or `undecided`: what every report says. `verdict` counts an undecided run as `fail`."""
        return outcome_of(self.checks)

    @property
    def is_undecided(self) -> bool:
        """Whether the run has not passed although no check has failed."""
        return self.outcome == "undecided"

    @property
    def exit_code(self) -> int:
        """The outcome, for a shell."""
        return EXIT_CODES[self.outcome]

    @property
    def arguments(self) -> str:
        """What names this run on the command line of `run`, `why` and `shrink`."""
        given = f" --input {as_argument(self.given)}" if self.given else ""
        return f"{self.typed} --seed {self.seed}{given}"

    @property
    def repeat(self) -> str:
        """The command that repeats the run."""
        return f"playground run {self.arguments}"


def outcome_of(checks: Iterable[CheckResult]) -> Outcome:
    return decide(check.verdict for check in checks).outcome


def without_background(result: RunRecord) -> RunRecord:
    """The result for a brief report."""
    if result.overview is None or not result.background:
        return result
    figures = {name: own for name, own in result.figures.items() if name not in result.background}
    experiences = {name: result.overview.experiences[name] for name in figures}
    return replace(
        result,
        figures=figures,
        overview=replace(result.overview, figures=figures, experiences=experiences),
        shortfalls=tuple(warning for warning in result.shortfalls if warning.service not in result.background),
        sections=tuple(section for section in result.sections if section.service in figures),
    )
