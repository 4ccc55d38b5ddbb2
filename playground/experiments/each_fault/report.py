"""The sections of the report of `--each-fault`: the table, the causes, and the cure that was tried."""

from collections.abc import Hashable, Iterable, Iterator, Sequence
from functools import cached_property
from itertools import islice
from typing import Any, NamedTuple

from playground.cluster import StepWarning
from playground.config import parts_of
from playground.experiments.each_fault.answer import NOUNS, Survey, failed_checks, what_fails, with_same_targets
from playground.experiments.each_fault.by_topic import topic_sentences
from playground.experiments.each_fault.effects import Effect
from playground.experiments.each_fault.table import (
    Detail,
    FaultRow,
    either,
    faults_in_words,
    grouped,
    outages_in_words,
    row_of,
    rows_of,
    worst_of,
)
from playground.experiments.sweeps import SeedResult
from playground.health import MissingResource, Unavailability, Work, in_words
from playground.io import visible
from playground.language import write_step
from playground.model import Line
from playground.record import LOST, of_requests
from playground.report import assumption_list, complaint_of
from playground.runner import CLIENT_LINKS, first_of_each_topic
from playground.scripts.files import ISOLATE, KILL, NO_FAULT, fault_duration
from playground.system_api import system_of
from playground.text import Command, Legend, Paragraph, Section, Table, bullets, join_with_and, lasting, two_texts

MOST_SHARDS = 2
"""So many shards are named in a cause."""
MOST_CAUSES = MOST_ROWS = 3
"""In a brief report."""


class TriedCure(NamedTuple):
    """Other settings and steps, and what each fault has done with them."""

    settings: Sequence[str]
    lines: Sequence[Line]
    remark: str
    survey: Survey

    def in_words(self, with_outages: bool = True) -> str:
        changes = join_with_and(
            [*self.settings, *(f'"{write_step(line.step)}" in line {line.number}' for line in self.lines)]
        )
        if not self.survey.survives:
            return f"No mitigation was found. In a rerun with {changes}, {self.survey.answer()}."
        outages = list(self._outages()) if with_outages else []
        impact = f", with {join_with_and(outages)}" if outages else ""
        survives = f"In a rerun with {changes}, the cluster survives every fault{impact}."
        harm = self.survey.failure() if self.survey.failed else self.survey.reservations()
        still = f"However, {harm}." if harm else ""
        return " ".join(filter(None, (survives, still, self.remark)))

    def _outages(self) -> Iterator[str]:
        measured = (effect for effect in self.survey.effects if effect.figures.requests)
        kinds = grouped(grouped(measured, lambda effect: effect.fault.kind), outages_in_words)
        has_named_outage = False
        for alike in kinds:
            time = outages_in_words(alike[0])
            outage = f"an outage of {time}" if time and not has_named_outage else time or "no outage"
            has_named_outage = has_named_outage or bool(time)
            yield f"{outage} for {either([NOUNS[own[0].fault.kind] for own in alike])}" if kinds[1:] else outage

    def facts(self) -> dict[str, Any]:
        """For JSON."""
        lines = [{"line": line.number, "step": write_step(line.step)} for line in self.lines]
        return {"settings": self.settings, "lines": lines, "survives": self.survey.survives, "text": self.in_words()}


class FaultReport:
    """All that follows the answer."""

    def __init__(self, survey: Survey, cure: TriedCure | None, detail: Detail) -> None:
        self._survey = survey
        self._cure = cure
        self._detail = detail

    @cached_property
    def rows(self) -> list[FaultRow]:
        survey = self._survey
        failures = [
            FaultRow("", faults_in_words(faults, survey.tried), what_fails(survey.failed[faults[0]]), "")
            for alike in grouped(survey.failed, lambda fault: what_fails(survey.failed[fault]))
            for faults in with_same_targets(alike)
        ]
        seeds = grouped(survey.effects, lambda effect: (effect.service, effect.fault))
        worst = list(map(worst_of, seeds))
        grave = rows_of([effect for effect in worst if not effect.has_recovered], survey.tried, self._detail)
        harmless = [effect for effect in worst if effect.has_recovered]
        if self._detail is Detail.BRIEF and len(grave) > MOST_ROWS + 1:
            return [
                *grave[:MOST_ROWS],
                FaultRow("", "...", f"{len(grave) - MOST_ROWS} more failing rows", ""),
            ]
        if self._detail is Detail.BRIEF and grave and harmless:
            return [*grave, *failures, row_of(harmless, "any other fault")]
        return [*grave, *failures, *rows_of(harmless, survey.tried, self._detail)]

    def grid(self) -> list[tuple[str, ...]]:
        """The headings and the rows as text."""
        survey = self._survey
        seeds = len(survey.results[NO_FAULT])
        effect = f"effect (worst of {seeds:,} seeds)" if seeds > 1 else "effect"
        if self._detail is Detail.BRIEF:
            effect += "; -v shows more"
        headings = FaultRow("", f"fault (for {lasting(fault_duration(survey.spec))})", effect, "lost writes")
        rows = [row._replace(service=survey.name_of(row.service)) for row in (headings, *self.rows)]
        return [row if survey.has_several else row[1:] for row in rows]

    def findings(self, *, is_full: bool = False) -> list[Section]:
        """Return the table and its causes, which do not depend on the cure."""
        legend = Legend(
            f"Each fault was injected in a separate run, for {lasting(fault_duration(self._survey.spec))}. "
            "Faults with similar effects share a row. A range covers all faults in its row. "
            '"Remain unavailable", "keep failing" and "keep lagging" mean for as long as the fault lasts. '
            '"Lost writes" counts acknowledged writes that were lost; "-" means not measured.'
        )
        assumptions = assumption_list(self.assumptions(), with_advice=not is_full)
        causes = list(self.explanations()) or (["No cause was identified."] if is_full else [])
        return [
            Section("Results", [Table(self.grid(), two_texts), legend, assumptions], is_spaced=False),
            Section("Causes", [bullets(causes)], is_spaced=False),
        ]

    def closing(self, notes: Iterable[str], *, is_full: bool = False) -> list[Section]:
        """Return the cure, what the table does not cover, the worst run, and `notes` on how the runs were made."""
        worst = [Command("To watch a run:", self.watch), Command("repeat:", self.worst_run.repeat if is_full else "")]
        return [
            Section("Mitigation", list(map(Paragraph, self.mitigation())), is_spaced=False),
            Section("Caveats", [bullets(self.limits(with_advice=not is_full))], is_spaced=False),
            Section("The worst run", worst, is_spaced=False),
            Section("Assumptions", [bullets(notes)], is_spaced=False),
        ]

    def assumptions(self) -> list[StepWarning]:
        """What any run has assumed. The notes explain an isolation themselves."""
        found = (
            warning
            for runs in self._survey.results.values()
            for run in runs
            for warning in run.details.record.shortfalls
        )
        return first_of_each_topic(
            warning for warning in found if warning.is_assumption and warning.topic != CLIENT_LINKS.topic
        )

    def explanations(self) -> Iterator[str]:
        """Yield the causes of what the table shows."""
        survey = self._survey
        is_brief = self._detail is Detail.BRIEF
        yield from map(visible, islice(self._causes(), MOST_CAUSES if is_brief else None))
        yield from topic_sentences(survey.effects)
        if survey.failed:
            fault, run = next(iter(survey.failed.items()))
            name = failed_checks(run)[0]
            check = next(check for check in run.details.record.checks if check.name == name)
            yield visible(f"{faults_in_words([fault], survey.tried)}: {complaint_of(check)}")
        if spared := survey.spared(Work.WRITES) or survey.spared(Work.READS):
            places = list(dict.fromkeys(fault.place for fault in spared))
            yield f"Losing {either(places)} is tolerated only because of the replica placement."

    def mitigation(self) -> Iterator[str]:
        """Yield the result of the rerun with a mitigation, if the cluster needs one."""
        if self._cure:
            yield visible(self._cure.in_words(with_outages=self._detail is not Detail.BRIEF))
        elif self._survey.harmful:
            yield "No mitigation was tested."

    def limits(self, with_advice: bool) -> Iterator[str]:
        """Yield what the table does not cover. `with_advice` adds the commands that would correct a step."""
        survey = self._survey
        yield from self._caveats()
        yield from self._isolation()
        for warning in survey.results[NO_FAULT][0].details.record.shortfalls:
            if not warning.is_assumption:
                yield visible(str(warning) if with_advice else f"{warning.place}{warning.text}.")
        services = [service.name for service, _ in parts_of(survey.spec)]
        if idle := [name for name in services if survey.spec.work(name) is None]:
            idle_names = join_with_and(idle)
            yield f"Without a workload for {idle_names}, only existing data is checked and outages are not measured."
        if others := [service.name for service in survey.spec.services if service.name not in services]:
            yield f"Not shown: {join_with_and(others)}."

    def _caveats(self) -> Iterator[str]:
        """What a reader would wrongly conclude from the table alone."""
        spec = self._survey.spec
        for service, _ in parts_of(spec):
            stopped = {
                work for effect in self._survey.harmful if effect.service == service.name for work in effect.stopped
            }
            yield from system_of(service.kind).fault_model.caveats(service, spec.members(service.name), stopped)

    def _isolation(self) -> Iterator[str]:
        """Which links of clients it cuts. That decides the row of a zone, so even a brief report says it."""
        isolations = [fault for fault in self._survey.tried if fault.kind == ISOLATE]
        if not any(fault.is_zone for fault in isolations):
            if isolations and self._detail is not Detail.BRIEF:
                yield "An isolated server cannot reach other servers, but clients can still reach it."
        elif self._survey.spec.client_zones:
            yield "Isolating a zone also isolates the clients that client_zones places in it."
        else:
            yield "Clients can still reach an isolated zone; set client_zones to change this."

    def _causes(self) -> Iterator[str]:
        """One example of each cause. That of a kill is preferred, since it is the easiest to follow.

        If nothing fails, it is that of the worst run's main trouble.
        """
        survey = self._survey
        harmful = sorted(survey.harmful, key=lambda effect: (effect.fault != NO_FAULT, effect.fault.kind != KILL))
        for own in grouped(harmful, lambda effect: effect.service):
            service = own[0].service
            place = f" in {survey.name_of(service)}" if survey.has_several else ""
            findings = (finding for effect in own for finding in effect.run.by_design if finding.service == service)
            if loss := next((finding for finding in findings if LOST in finding.harm), None):
                yield f"Lost writes{place}: {loss.explanation}."
            unavailabilities = (
                unavailability
                for work in Work
                for effect in own
                for unavailability in effect.unavailabilities
                if unavailability.work is work
            )
            for alike in grouped(unavailabilities, _root):
                yield f"{_subject(alike)}{place} are unavailable: {alike[0].cause}."
            if failing := [effect for effect in own if effect.keeps_failing]:
                yield self._why_failing(worst_of(failing), place)
            if lagging := [effect for effect in own if effect.strands_consumers]:
                yield self._why_lagging(worst_of(lagging), place)
        if not harmful and not survey.failed:
            worst = survey.worst
            fault = faults_in_words([worst.fault], survey.tried)
            outages = worst.run.outages_of(worst.service)
            subject = f"Worst case for {survey.name_of(worst.service)} ({fault})"
            yield from islice(of_requests(subject, worst.figures, outages), 1)

    def _why_failing(self, effect: Effect, place: str) -> str:
        """Describe one run in which requests keep failing, with the cause if it is known."""
        fault = faults_in_words([effect.fault], self._survey.tried)
        fact = f"Requests{place} keep failing although enough servers are available ({fault})"
        incidents = effect.run.unpack().incidents[effect.service].all
        failing = (incident.period for incident in incidents if incident.failed or incident.pending)
        latest = max(failing, key=lambda period: period.until, default=None)
        return f"{fact}: {in_words(latest.phases[-1].cause)}." if latest and latest.phases else f"{fact}."

    def _why_lagging(self, effect: Effect, place: str) -> str:
        """Describe one run in which a consumer group keeps lagging, with the cause if it is known."""
        lag = effect.lasting_lags[0]
        fault = faults_in_words([effect.fault], self._survey.tried)
        fact = f'The group "{lag.group}"{place} keeps lagging ({fault})'
        return f"{fact}: {lag.cause}." if lag.cause else f"{fact}."

    @property
    def watch(self) -> str:
        """The command that shows the worst run on the dashboard."""
        return f"playground play {self.worst_run.scenario} --seed {self.worst_run.seed}"

    @property
    def worst_run(self) -> SeedResult:
        """The run with the most severe effect, or else the first that has failed a check."""
        survey = self._survey
        if survey.failed and not survey.harmful:
            return next(iter(survey.failed.values()))
        worst = survey.worst
        return next(result for result in survey.results[worst.fault] if result.seed == worst.run.seed)


def _root(unavailability: Unavailability) -> Hashable:
    """Return what unavailabilities with one cause share. Commits and transactions have replicas of their own."""
    is_apart = (
        unavailability.work in (Work.COMMITS, Work.TRANSACTIONS) and unavailability.lack is not MissingResource.MAJORITY
    )
    return unavailability.lack, unavailability.replicas, unavailability.needed, is_apart and unavailability.work


def _subject(unavailabilities: Sequence[Unavailability]) -> str:
    """The work that one cause stops. If its example has few shards, they tell which topic is meant."""
    works = join_with_and(
        [work for work in Work if any(unavailability.work is work for unavailability in unavailabilities)]
    ).capitalize()
    shards = () if unavailabilities[0].lack is MissingResource.MAJORITY else unavailabilities[0].shards
    return f"{works} ({join_with_and(shards)})" if 0 < len(shards) <= MOST_SHARDS else works
