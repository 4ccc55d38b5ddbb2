"""Relates failed checks to the documented weaknesses of a cluster, and says what a user can do about them.

This is the only place that excuses a failed check. It sees the settings, the commands that were carried out and what
the checkers found, but not who gave the commands. So a script, random faults, a recording and an attempt of the
shrinker find the same weaknesses in the same run. A weakness that loses acknowledged writes, or makes consumers skip
them, is excused only if the scenario accepts that; see `accepted_losses`.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import product

from msgspec.structs import replace

from playground.checks import LINEARIZABLE, CheckResult, in_total
from playground.language import checks_of
from playground.model import Ask, Claim, Command, Spec, Word
from playground.record import (
    LOST,
    SKIPPED,
    STALE,
    DesignFinding,
    ServiceFigures,
    Suspect,
    Syntax,
    explanation_of,
    harm_of_check,
)
from playground.system_api import Checker, Weakness, system_of

ASKED_BY = {"lost-writes": LOST, "stale-reads": STALE}


def weaknesses_of(
    spec: Spec, commands: Sequence[Command], checkers: Mapping[str, Sequence[Checker]] | None = None
) -> Iterator[tuple[str, Weakness]]:
    """The weaknesses that these settings and commands expose, by service. Checks are named as in the run.

    With the `checkers` of each service, those are left out that have done no harm.
    """
    known = checks_of(spec)
    for service in spec.services:
        checking = system_of(service.kind).checking
        own = [
            command for command in commands if not isinstance(command, Ask) or command.service in (None, service.name)
        ]
        for possible in checking.weaknesses(service, spec.work(service.name), own):
            if weakness := checking.as_shown(possible, checkers[service.name]) if checkers else possible:
                checks = tuple(name if name in known else f"{service.name}:{name}" for name in weakness.checks)
                yield service.name, weakness._replace(checks=checks)


def reports_loss(name: str, service: str, spec: Spec) -> bool:
    """Return whether a failure of a service's check means that acknowledged writes may be lost or skipped."""
    owners = (system_of(candidate.kind) for candidate in spec.services if candidate.name == service)
    is_durability = any(name.rpartition(":")[2] in system.checking.durability for system in owners)
    return is_durability or harm_of_check(name) in (LOST, SKIPPED)


class ExposedWeaknesses:
    """The weaknesses that a run's settings and commands have exposed. `checkers` has those of each service."""

    def __init__(self, spec: Spec, commands: Sequence[Command], checkers: Mapping[str, Sequence[Checker]]) -> None:
        self._spec = spec
        self._by_service: dict[str, list[Weakness]] = {service: [] for service in checkers}
        for service, weakness in weaknesses_of(spec, commands, checkers):
            self._by_service[service].append(weakness)

    def with_unexplained_first(self, check: CheckResult) -> CheckResult:
        """Start the check's result with a violation in a topic that has no weakness, since a report shows only one."""
        able = self._able_to_break(check, check.service)
        for place, finding in enumerate(check.findings):
            if not any(weakness.explains(finding) for weakness in able):
                if place == 0 or not finding.topic:
                    break
                findings = (finding, *check.findings[:place], *check.findings[place + 1 :])
                return replace(check, findings=findings, detail=f"{finding}{in_total(check.total)}")
        return check

    def findings(
        self,
        failed: Sequence[CheckResult],
        figures: Mapping[str, ServiceFigures],
        accepts_loss: Callable[[CheckResult], bool],
        syntax: Syntax,
    ) -> Iterator[DesignFinding]:
        """Yield the weaknesses that explain some of the `failed` checks.

        A weakness without checks shows if the `figures` of its service have stale reads.
        """
        spec = self._spec
        accepted: set[str] = set()
        explained: dict[tuple[str, tuple[Suspect, ...]], list[CheckResult]] = {}
        for check, service in product(failed, self._by_service):
            if own := self._explaining(check, service):
                suspects = tuple(dict.fromkeys(_suspect(spec, service, weakness) for weakness in own))
                explained.setdefault((service, suspects), []).append(check)
                is_tolerated = spec.script_rules or any(weakness.is_accepted for weakness in own)
                if is_tolerated and (not reports_loss(check.name, service, spec) or accepts_loss(check)):
                    accepted.add(check.name)

        for service, weaknesses in self._by_service.items():
            stale_reads = _counted_harm(figures.get(service)).get(STALE)
            for weakness in weaknesses:
                if stale_reads and not weakness.checks:
                    yield DesignFinding(service, (), weakness.explanation, "", True, {STALE: stale_reads})

        for (service, suspects), checks in explained.items():
            is_certain = len(suspects) == 1
            names = tuple(check.name for check in checks)
            is_accepted = accepted.issuperset(names)
            yield DesignFinding(
                service=service,
                checks=names,
                explanation=explanation_of(suspects, ", or "),
                prevention=suspects[0].prevention if is_certain else "",
                is_accepted=is_accepted,
                harm=_harm_of(checks, figures.get(service)),
                suspects=() if is_certain else suspects,
                first_cause=_first_cause(checks) if is_certain else "",
                tolerated=() if is_accepted else tuple(name for name in names if name in accepted),
                syntax=syntax,
            )

    def _able_to_break(self, check: CheckResult, service: str) -> list[Weakness]:
        return [weakness for weakness in self._by_service.get(service, ()) if check.name in weakness.checks]

    def _explaining(self, check: CheckResult, service: str) -> list[Weakness]:
        """The weaknesses that may have broken a check; none if they leave one of its violations unexplained."""
        able = self._able_to_break(check, service)
        if not all(any(weakness.explains(finding) for weakness in able) for finding in check.violations):
            return []
        return [weakness for weakness in able if any(map(weakness.explains, check.violations))]


def _first_cause(checks: Sequence[CheckResult]) -> str:
    return next((finding.cause for check in checks for finding in check.findings if finding.weakness), "")


def _suspect(spec: Spec, service: str, weakness: Weakness) -> Suspect:
    if spec.production and weakness.real_remedy:
        return Suspect(f"{weakness.explanation}; {weakness.real_remedy}", "")
    return Suspect(weakness.explanation, weakness.prevention and f"{service}.{weakness.prevention}")


def with_weaknesses(claim: Claim, findings: Sequence[DesignFinding]) -> Claim:
    """A failed claim, with the weaknesses that have caused the lost writes or stale reads that it asks about."""
    causes = dict.fromkeys(claim.causes)
    for call in claim.calls:
        for finding in findings:
            if ASKED_BY.get(call.function) in finding.harm and call.arguments in ((), (Word(finding.service),)):
                causes[f"{finding.service}: {finding.explanation}."] = None
    return replace(claim, causes=tuple(causes))


def _counted_harm(figures: ServiceFigures | None) -> dict[str, int]:
    counts = {LOST: figures.lost_writes, STALE: figures.stale_reads} if figures else {}
    return {noun: count for noun, count in counts.items() if count}


def _harm_of(checks: Sequence[CheckResult], figures: ServiceFigures | None) -> dict[str, int]:
    """What the checks have found. Those that clients cannot notice are left out if others say what they did notice."""
    counted_by_figures = _counted_harm(figures)
    noticed: dict[str, int] = {}
    others: dict[str, int] = {}
    for check in checks:
        name = check.name.rpartition(":")[2]
        count = check.total or len(check.findings) or 1
        noun = harm_of_check(name)
        is_only_in_final_checks = noun == STALE and figures is not None and figures.stale_reads == 0
        if noun and not is_only_in_final_checks:
            noticed[noun] = counted_by_figures.get(noun, count)
        elif name == LINEARIZABLE and counted_by_figures:
            noticed |= counted_by_figures
        else:
            others[f"`{name}` violation"] = count
    return noticed or others
