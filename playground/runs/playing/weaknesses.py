"""Relates failed checks to the documented weaknesses of a cluster, and says what a user can do about them.

This is the only place that excuses a failed check. It sees the settings, the commands that were carried out and what
the checkers found, but not who gave the commands. So a script, random faults, a recording and an attempt of the
shrinker get the same verdict for the same run.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from itertools import product

from msgspec import field
from msgspec.structs import replace

from algorithms.machine import Record, counted
from playground.checks.verdict import LINEARIZABLE, CheckResult
from playground.figures.record import ServiceFigures
from playground.io.wording import join_with_and
from playground.runs.steps.line import Claim
from playground.session.language.conditions import Word
from playground.session.language.validity import checks_of
from playground.session.language.values import Ask, Command
from playground.session.plugin.checking import Checker, Weakness
from playground.session.plugin.registry import system_of
from playground.session.spec import Spec

LOST = "lost write"
STALE = "stale read"
HANGING = "hanging transaction"
HARMS = {
    **dict.fromkeys(("lost-write", "acknowledged-writes"), LOST),
    "fresh-reads": STALE,
    "duplicate": "duplicate record",
    "nonmonotonic-send": "reordered record",
    "no-resurrection": "revived value",
    "hanging-transaction": HANGING,
}
"""By check: what each of its findings is to a client."""
ASKED_BY = {"lost-writes": LOST, "stale-reads": STALE}


class Suspect(Record, frozen=True):
    """One of several weaknesses that could each have broken the same checks."""

    explanation: str
    prevention: str


def explanation_of(suspects: Sequence[Suspect], joint: str) -> str:
    """Two suspects can have one explanation, as when both the client and a request ask for acks=1."""
    return joint.join(dict.fromkeys(suspect.explanation for suspect in suspects))


class DesignFinding(Record, frozen=True):
    """A weakness that has shown in a run, with the `checks` that it has broken.

    `prevention` is a setting as `--set` takes it, or empty. The run fails unless the finding `is_accepted`.
    """

    service: str
    checks: tuple[str, ...]
    explanation: str
    prevention: str
    is_accepted: bool
    harm: dict[str, int] = field(default_factory=dict)
    """What did happen, as a noun such as `lost write`, and how often."""
    suspects: tuple[Suspect, ...] = ()
    """If the run alone cannot tell which weakness has done it: all that could have. There is no `prevention` then."""
    further_preventions: tuple[str, ...] = ()
    """The settings that are needed beside `prevention`, if several weaknesses have each done some of the harm."""
    first_cause: str = ""
    """How the first violation came about, if the checkers have traced it to the weakness."""

    def lines(self) -> Iterator[str]:
        harm = join_with_and([counted(count, noun) for noun, count in self.harm.items()]) if self.harm else ""
        if self.is_accepted:
            here = f" In this run, {self.first_cause}." if self.first_cause else ""
            yield f"expected ({self.service}): {harm and f'{harm}; '}{self.explanation}.{here}"
        else:
            yield f"The design of {self.service} allows this: {self.explanation}."
            yield f"  To accept it, add under [expect]: may_fail = {json.dumps(self.checks)}"
        settings = (self.prevention, *self.further_preventions) if self.prevention else ()
        if settings and self.is_accepted:
            yield f"  To prevent it: {' '.join(f'--set {setting}' for setting in settings)}"
        else:
            yield from (f"  To prevent it, add under {_in_toml(setting)}" for setting in settings)


def _in_toml(setting: str) -> str:
    path, _, value = setting.partition("=")
    table, _, key = path.rpartition(".")
    value = value if value in ("true", "false") else json.dumps(value)
    return f"[cluster.{table}]: {key} = {value}"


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


def _explaining(check: CheckResult, weaknesses: Sequence[Weakness]) -> list[Weakness]:
    """The weaknesses that may have broken a check; none if they leave one of its violations unexplained."""
    named = {finding.weakness for finding in check.violations}
    able = [weakness for weakness in weaknesses if check.name in weakness.checks]
    suspects = [weakness for weakness in able if not weakness.needs_evidence or weakness.name in named]
    explains_any = any(not weakness.needs_evidence for weakness in suspects)
    return suspects if explains_any or named <= {weakness.name for weakness in suspects} else []


def design_findings(
    spec: Spec,
    commands: Sequence[Command],
    failed: Sequence[CheckResult],
    figures: Mapping[str, ServiceFigures],
    checkers: Mapping[str, Sequence[Checker]],
) -> Iterator[DesignFinding]:
    """The weaknesses that explain some of the `failed` checks. `checkers` has those of each service.

    A weakness without checks shows if the `figures` of its service have lost writes or stale reads.
    """
    possible = list(weaknesses_of(spec, commands, checkers))
    accepted: set[str] = set()
    explained: dict[tuple[str, tuple[Suspect, ...]], list[CheckResult]] = {}
    for check, service in product(failed, checkers):
        if own := _explaining(check, [weakness for owner, weakness in possible if owner == service]):
            suspects = tuple(dict.fromkeys(_suspect(spec, service, weakness) for weakness in own))
            explained.setdefault((service, suspects), []).append(check)
            if spec.script_rules or any(weakness.is_accepted for weakness in own):
                accepted.add(check.name)
    for service, weakness in possible:
        if not weakness.checks and (counts := _counted_harm(figures.get(service))):
            yield DesignFinding(service, (), weakness.explanation, "", True, counts)
    for (service, suspects), checks in explained.items():
        is_certain = len(suspects) == 1
        names = tuple(check.name for check in checks)
        prevention = suspects[0].prevention if is_certain else ""
        first_cause = _first_cause(checks) if is_certain else ""
        open_suspects = () if is_certain else suspects
        yield DesignFinding(
            service=service,
            checks=names,
            explanation=explanation_of(suspects, ", or "),
            prevention=prevention,
            is_accepted=accepted.issuperset(names),
            harm=_harm_of(checks, _counted_harm(figures.get(service))),
            suspects=open_suspects,
            first_cause=first_cause,
        )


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


def _harm_of(checks: Sequence[CheckResult], counted_by_figures: Mapping[str, int]) -> dict[str, int]:
    """What the checks have found. Those that clients cannot notice are left out if others say what they did notice."""
    noticed: dict[str, int] = {}
    others: dict[str, int] = {}
    for check in checks:
        name = check.name.rpartition(":")[2]
        count = check.total or len(check.findings) or 1
        if noun := HARMS.get(name):
            noticed[noun] = counted_by_figures.get(noun, count)
        elif name == LINEARIZABLE and counted_by_figures:
            noticed |= counted_by_figures
        else:
            others[f"`{name}` violation"] = count
    return noticed or others
