"""The report of `--each-fault`: one sentence with the answer, the table, the causes, and the cure that was tried."""

from __future__ import annotations

from collections.abc import Collection, Hashable, Iterator, Sequence
from functools import cached_property
from itertools import islice
from typing import Any, NamedTuple

from playground.figures.wording import troubles
from playground.io.escaping import visible
from playground.io.wording import listed
from playground.runs.playing.result import STEPS
from playground.runs.playing.weaknesses import LOST
from playground.runs.reports.layout import wrapped
from playground.runs.scenarios.single_fault import (
    ISOLATE,
    KILL,
    NO_FAULT,
    PAUSE,
    SHUT_DOWN,
    SingleFault,
    fault_duration,
)
from playground.runs.steps.line import Line
from playground.search.each_fault.effects import Effect, Results, effects_of
from playground.search.each_fault.table import (
    Detail,
    FaultRow,
    either,
    faults_in_words,
    grouped,
    lines_of,
    outages_in_words,
    row_of,
    rows_of,
    targets_in_words,
    worst_of,
)
from playground.search.sweeps.batch import SeedResult
from playground.session.language import write_step
from playground.session.production import parts_of
from playground.session.spec import Spec
from playground.status.stoppage import Lack, Stoppage, Work
from playground.status.words import lasting

PARTICIPLES = {SHUT_DOWN: "shut down", KILL: "killed", PAUSE: "paused", ISOLATE: "isolated"}
NOUNS = {SHUT_DOWN: "a shutdown", KILL: "a kill", PAUSE: "a pause", ISOLATE: "an isolation"}
MOST_SHARDS = 2
"""So many shards are named in a cause."""
MOST_CAUSES = MOST_ROWS = 3
"""In a brief report."""


class Survey:
    """What each fault has done to one design. The run without a fault counts only where it has gone wrong."""

    def __init__(self, results: Results, spec: Spec) -> None:
        self.results = results
        self.spec = spec
        self.tried = [fault for fault in results if fault != NO_FAULT]
        self.effects = [each for each in effects_of(results, spec) if each.fault != NO_FAULT or not each.has_recovered]
        self.harmful = [each for each in self.effects if each.is_harmful]
        self.undecided = [each for each in self.effects if each.is_undecided]
        self.failed = {fault: run for fault, own in results.items() for run in reversed(own) if run.checks}
        """For each fault under which a check or a step has not passed: the first such run."""
        self.has_several = len({each.service for each in self.effects}) > 1

    @property
    def survives(self) -> bool:
        return not self.harmful and not self.undecided

    @property
    def worst(self) -> Effect:
        return max(self.effects, key=lambda each: (each.gravity, each.fault.kind == KILL))

    def answer(self) -> str:
        """The gravest findings, as a sentence without its capital and its full stop."""
        if self.harmful:
            return "; ".join(self._harms())
        if self.undecided:
            worst = worst_of(self.undecided)
            when = self._when([each.fault for each in self.undecided if each.service == worst.service])
            return f"{worst.service} has not recovered after {lasting(worst.duration)} {when}"
        if self.failed:
            return f"nothing stays down, but {self.failure()}"
        domain = "server or zone" if any(fault.is_zone for fault in self.tried) else "server"
        longest = max((each.outage for each in self.effects if not each.strands_clients), default=0)
        outage = f", with outages of up to {lasting(longest)}" if longest else ""
        return f"survives the failure of any one {domain}{outage}"

    def failure(self) -> str:
        """What is in `failed`, as a clause."""
        first = _what_fails(next(iter(self.failed.values())))
        return f"{first} {self._when([fault for fault, run in self.failed.items() if _what_fails(run) == first])}"

    def _harms(self) -> Iterator[str]:
        if losing := [each for each in self.harmful if each.lost]:
            yield from self._clauses("acknowledged writes", "are lost", losing)
        for work in Work:
            if stopping := [each for each in self.harmful if work in each.stopped]:
                yield from self._clauses("a group's commits" if work is Work.COMMITS else work, "stop", stopping)
                return

    def _clauses(self, subject: str, verb: str, effects: Sequence[Effect]) -> Iterator[str]:
        """One for the services that suffer under the same faults."""
        services: dict[str, list[str]] = {}
        for own in grouped(effects, lambda each: each.service):
            services.setdefault(self._when([each.fault for each in own]), []).append(own[0].service)
        for when, names in services.items():
            yield f"{subject} {verb} in {listed(names)} {when}" if self.has_several else f"{subject} {verb} {when}"

    def _when(self, faults: Collection[SingleFault]) -> str:
        """A condition that is enough for it: the kinds of fault that do it to most targets. The table has the rest."""
        if NO_FAULT in faults:
            return "even without a fault"
        widest = max(_with_same_targets(faults), key=lambda own: len({fault.place for fault in own}))
        kinds = list(dict.fromkeys(fault.kind for fault in widest))
        is_any = {SHUT_DOWN, KILL, PAUSE} <= {*kinds}
        how = "away, even for maintenance" if is_any else either([PARTICIPLES[kind] for kind in kinds])
        return f"if {targets_in_words(widest, self.tried)} is {how}"


def _with_same_targets(faults: Collection[SingleFault]) -> list[list[SingleFault]]:
    """The faults in groups, in each of which every kind has the same targets."""
    of_one_kind = grouped(dict.fromkeys(faults), lambda fault: fault.kind)
    groups = grouped(of_one_kind, lambda own: tuple(fault.place for fault in own))
    return [[fault for own in kinds for fault in own] for kinds in groups]


def _what_fails(run: SeedResult) -> str:
    check = run.checks.split()[0]
    subject = "a line of the script" if check == STEPS else f"the check {check}"
    return f"{subject} {'is undecided' if run.details.is_undecided else 'fails'}"


class TriedCure(NamedTuple):
    """Other settings and steps, and what each fault has done with them."""

    settings: Sequence[str]
    lines: Sequence[Line]
    remark: str
    survey: Survey

    def in_words(self, with_outages: bool = True) -> str:
        changes = listed([*self.settings, *(f'"{write_step(line.step)}" in line {line.number}' for line in self.lines)])
        if not self.survey.survives:
            return f"No cure was found. With {changes} (tried), {self.survey.answer()}."
        outages = ", ".join(self._outages()) if with_outages else ""
        survives = f"With {changes} it survives (tried){outages and ': '}{outages}."
        still = f"But {self.survey.failure()}." if self.survey.failed else ""
        return " ".join(filter(None, (survives, still, self.remark)))

    def _outages(self) -> Iterator[str]:
        measured = (each for each in self.survey.effects if each.figures.requests and not each.strands_clients)
        kinds = grouped(grouped(measured, lambda each: each.fault.kind), outages_in_words)
        for place, alike in enumerate(kinds):
            time = outages_in_words(alike[0])
            outage = f"an outage of {time}" if time and not place else time or "no outage"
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
            FaultRow("", faults_in_words(faults, survey.tried), _what_fails(survey.failed[faults[0]]), "")
            for alike in grouped(survey.failed, lambda fault: _what_fails(survey.failed[fault]))
            for faults in _with_same_targets(alike)
        ]
        seeds = grouped(survey.effects, lambda each: (each.service, each.fault))
        worst = list(map(worst_of, seeds))
        grave = rows_of([each for each in worst if not each.has_recovered], survey.tried, self._detail)
        harmless = [each for each in worst if each.has_recovered]
        if self._detail is Detail.BRIEF and len(grave) > MOST_ROWS + 1:
            return [*grave[:MOST_ROWS], FaultRow("", "...", f"{len(grave) - MOST_ROWS} more rows do not pass", "")]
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
        headings = FaultRow("", f"fault (for {lasting(fault_duration(survey.spec))})", effect, "lost")
        return [row if survey.has_several else row[1:] for row in (headings, *self.rows)]

    def lines(self, width: int) -> Iterator[str]:
        """The table and its notes within this width, and then the command, which is never broken."""
        yield from lines_of(self.grid(), width)
        for sentence in self.notes():
            yield from wrapped(sentence, width)
        yield f"To watch one: {self.watch}"

    def notes(self) -> Iterator[str]:
        """The causes, the cure, and what the table does not cover."""
        survey = self._survey
        is_brief = self._detail is Detail.BRIEF
        yield from map(visible, islice(self._causes(), MOST_CAUSES if is_brief else None))
        for fault, run in list(survey.failed.items())[:1]:
            yield visible(f"{faults_in_words([fault], survey.tried)}: {run.details.run.complaints[0]}")
        if self._cure:
            yield visible(self._cure.in_words(with_outages=not is_brief))
        elif survey.harmful:
            yield "No cure was tried."
        yield from (visible(str(each)) for each in survey.results[NO_FAULT][0].details.run.shortfalls)
        services = [service.name for service, _ in parts_of(survey.spec)]
        if idle := [name for name in services if survey.spec.work(name) is None]:
            yield f"Without a workload for {listed(idle)}, this covers only the data that exists, and no outage."
        if others := [service.name for service in survey.spec.services if service.name not in services]:
            yield f"Left out of the table: {listed(others)}."

    def _causes(self) -> Iterator[str]:
        """One example of each cause. That of a kill is preferred, since it is the easiest to follow.

        If nothing fails, they are those of the worst run's troubles.
        """
        survey = self._survey
        harmful = sorted(survey.harmful, key=lambda each: (each.fault != NO_FAULT, each.fault.kind != KILL))
        for own in grouped(harmful, lambda each: each.service):
            service = own[0].service
            place = f" in {service}" if survey.has_several else ""
            findings = (each for effect in own for each in effect.run.by_design if each.service == service)
            if loss := next((each for each in findings if LOST in each.harm), None):
                yield f"Lost writes{place}: {loss.explanation}."
            stoppages = (each for work in Work for effect in own for each in effect.stoppages if each.work is work)
            for alike in grouped(stoppages, _root):
                yield f"{_subject(alike)}{place}: {alike[0].cause}."
        if not harmful and not survey.failed:
            worst = survey.worst
            for sentence, outage in troubles(worst.service, worst.figures):
                if outage not in worst.figures.cut_off.values():  # A single client's mostly repeats the service's.
                    yield f"{faults_in_words([worst.fault], survey.tried)}, {sentence}"

    @property
    def watch(self) -> str:
        """The command that shows the worst run on the dashboard."""
        survey = self._survey
        if survey.failed and not survey.harmful:
            run = next(iter(survey.failed.values()))
        else:
            worst = survey.worst
            run = next(each for each in survey.results[worst.fault] if each.seed == worst.run.seed)
        return f"playground play {run.scenario} --seed {run.seed}"


def _root(stoppage: Stoppage) -> Hashable:
    """What stoppages with one cause have in common. Commits and transactions have replicas of their own."""
    is_apart = stoppage.work in (Work.COMMITS, Work.TRANSACTIONS) and stoppage.lack is not Lack.MAJORITY
    return stoppage.lack, stoppage.replicas, stoppage.needed, is_apart and stoppage.work


def _subject(stoppages: Sequence[Stoppage]) -> str:
    """The work that one cause stops. If its example has few shards, they tell which topic is meant."""
    works = listed([work for work in Work if any(each.work is work for each in stoppages)]).capitalize()
    shards = () if stoppages[0].lack is Lack.MAJORITY else stoppages[0].shards
    return f"{works} ({listed(shards)})" if 0 < len(shards) <= MOST_SHARDS else works
