"""The record of a run: one frozen value with everything that a report or a comparison states about it."""

from __future__ import annotations

import pickle
import zlib
from collections.abc import Collection, Iterable, Mapping
from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple

from msgspec import field
from msgspec.structs import replace

from algorithms.machine import Record
from playground.checks import EXIT_CODES, CheckResult, Evidence, NotDone, Outcome, Remark, decide
from playground.cluster import Intervention, StepWarning
from playground.io import as_argument
from playground.model import Claim
from playground.record.account import Account, ReportBlock, RunSetup
from playground.record.figures import ServiceFigures
from playground.record.overview import Overview
from playground.record.real_clients import ClientReport
from playground.record.service_record import SERVICE, Labels, Metric, ServiceFinding
from playground.record.weaknesses import DesignFinding
from playground.system_api import Section

if TYPE_CHECKING:
    from playground.record.incidents.group_record import GroupRecord
    from playground.record.incidents.record import Incidents
    from playground.record.words.sentences import RecordedOutages

LIVENESS = "liveness"
IDLE_CORE = "a healthy majority served nobody"
"""The `Finding.which` of a failure of liveness that only the fault schedule can tell, and its commands alone cannot."""
STEPS = "steps"
NETWORK = "network"
"""Stands in place of a service in the labels of the metrics on all messages."""
EXERCISED = "exercised"
"""The check that is undecided if a run has too little evidence for a pass. Other runs do not have it."""


class LeaderTerm(Record, frozen=True):
    """A leader: its node, its term, and since when it has led (microseconds)."""

    at: int
    term: int
    node: str


class Stats(Record, frozen=True):
    """Counts of a run. Times are microseconds."""

    leaders: int = 0
    highest_term: int = 0
    messages_sent: int = 0
    messages_lost: int = 0
    faults: int = 0
    crashes: int = 0
    boots: int = 0
    operations_ok: int = 0
    operations_refused: int = 0
    operations_unknown: int = 0
    operations_under_way: int = 0
    longest_gap: int = 0
    """The longest time between two successes of any service, whether or not a client asked meanwhile."""
    longest_outage: int = 0
    """The longest outage of any service, followed beyond the last step to its end."""
    longest_wait: int = 0
    """The longest time that a client has waited for the end of one request."""
    crashed_nodes: tuple[str, ...] = ()
    """The nodes that have crashed by themselves or failed to start, each once. `crashes` counts every time."""


class Packed(NamedTuple):
    """What a packed record has in place of its requests: their compressed form, and all that was derived from them."""

    overview: bytes
    incidents: Mapping[str, Incidents]
    metrics: tuple[Metric, ...]
    findings: tuple[ServiceFinding, ...]


class RunRecord(Record, frozen=True, dict=True, gc=True):
    """The result of a run. `verdict` is `pass` or `fail`; times are microseconds of simulated time."""

    scenario: str = ""
    title: str = ""
    seed: int | str = 1
    verdict: str = "pass"
    digest: str = ""
    turns: int = 0
    messages: int = 0
    virtual_time: int = 0
    checks: tuple[CheckResult, ...] = ()
    stats: Stats = Stats()
    leaders: tuple[LeaderTerm, ...] = ()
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
    has_ended_early: bool = False
    """Whether the last wait was cut short because the run had reached a steady state."""
    impossible: tuple[Intervention, ...] = ()
    """In a rerun without some faults: the other commands that could not be executed."""
    packed: Packed | None = None
    expectations: tuple[Claim, ...] = ()
    """The result of each `expect` line."""

    # What is derived from the overview is built on first use. A search for failures needs none of it.

    @property
    def incidents(self) -> Mapping[str, Incidents]:
        """The outages and degradations of each service; empty without an overview."""
        if self.packed:
            return self.packed.incidents
        return self.overview.incidents if self.overview else {}

    @cached_property
    def metrics(self) -> tuple[Metric, ...]:
        """All numbers of the run, with labels for their scopes. Random faults are too many to have their own."""
        if self.packed:
            return self.packed.metrics
        from playground.record.metrics import count_metric, fault_metrics, metrics_of

        metrics: list[Metric] = []
        for service, figures in self.figures.items():
            metrics += metrics_of(service, figures, self.overview)
        for name, count in (("messages", self.stats.messages_sent), ("messages-lost", self.stats.messages_lost)):
            metrics.append(count_metric(name, {SERVICE: NETWORK}, count, name.replace("-", " "), hides_zero=False))
        if self.overview and not self.has_random_faults:
            metrics += fault_metrics(self.overview)
        return tuple(metrics)

    @cached_property
    def findings(self) -> tuple[ServiceFinding, ...]:
        """The impacts that the run's headline states, service by service."""
        if self.packed:
            return self.packed.findings
        from playground.record.findings import all_findings

        return tuple(all_findings(self.overview, self.checks)) if self.overview else ()

    def metric(self, name: str, labels: Labels) -> Metric | None:
        """Return the metric that has this name and exactly these labels; None if it was not measured."""
        return next((metric for metric in self.metrics if metric.name == name and metric.labels == labels), None)

    def outages_of(self, service: str) -> RecordedOutages:
        """Return the outages of a service and of its clients, each divided by cause."""
        if service not in self.incidents:
            return dict.fromkeys(self.figures[service].periods, ())
        return {outage.period: outage.by_cause for outage in self.incidents[service].outages}

    def groups_of(self, service: str) -> dict[str, GroupRecord]:
        """Return the records of a service's consumer groups by name."""
        return {group.name: group for group in self.incidents[service].groups} if service in self.incidents else {}

    def pack(self, further: Iterable[Metric] = ()) -> RunRecord:
        """Return a copy with `further` metrics that takes little memory, because its requests are compressed.

        Its overview has no experiences, and its incidents have no requests, until `unpack` restores them.
        """
        incidents = {}
        for service, record in self.incidents.items():
            incidents[service] = record._replace(all=[incident._replace(requests=()) for incident in record.all])
        compressed = zlib.compress(pickle.dumps(self.overview), level=1)
        packed = Packed(compressed, incidents, (*self.metrics, *further), self.findings)
        return replace(self, overview=self.overview and replace(self.overview, experiences={}), packed=packed)

    def unpack(self) -> RunRecord:
        """Return the record as it was before `pack`."""
        if self.packed is None:
            return self
        return replace(self, overview=pickle.loads(zlib.decompress(self.packed.overview)), packed=None)

    def of_services(self, names: Collection[str]) -> RunRecord:
        """Return the record without any other services. It must not be packed."""
        figures = {name: own for name, own in self.figures.items() if name in names}
        others = self.figures.keys() - figures.keys()
        overview = self.overview
        if overview is not None:
            experiences = {name: overview.experiences[name] for name in figures}
            overview = replace(overview, figures=figures, experiences=experiences)
        return replace(
            self,
            figures=figures,
            overview=overview,
            shortfalls=tuple(warning for warning in self.shortfalls if warning.service not in others),
            sections=tuple(section for section in self.sections if section.service not in others),
        )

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
    return result.of_services(result.figures.keys() - {*result.background})
