"""The result of a run, what a scenario's expectations make of its checks, and its JSON form."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import partial
from typing import Any

import msgspec

from algorithms.machine import Record
from algorithms.units import SECOND
from playground.checks.decision import EXIT_CODES, Outcome, decide
from playground.checks.evidence import Evidence, Remark
from playground.checks.histories.history import NotDone
from playground.checks.verdict import CheckResult
from playground.io.escaping import as_argument
from playground.runs.real_clients import ClientReport
from playground.runs.shown import ReportBlock
from playground.runs.statistics import LeaderTerm, Stats
from playground.session.plugin.system import Section
from playground.session.recording import Intervention

LIVENESS = "liveness"
STEPS = "steps"
EXERCISED = "exercised"
"""The check that is undecided if a run has too little evidence for a pass. Other runs do not have it."""
FAILS = "fails, as it"
"""How the text of an expected failure begins. To recognise one, ask `CheckResult.is_expected_failure`."""


class RunResult(Record, frozen=True):
    """The result of a run. `verdict` is `pass` or `fail`; times are microseconds of virtual time."""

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

    @property
    def held(self) -> bool | None:
        """Whether every checked property held, whatever was expected; None if none failed and one is undecided."""
        found = [check.held for check in self.checks]
        return False if False in found else None if None in found else True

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


def expected(check: CheckResult, fails: tuple[str, ...], may_fail: tuple[str, ...]) -> CheckResult:
    """Adjust a check's result for a scenario that demonstrates a weakness."""
    replace = partial(msgspec.structs.replace, check, found=check.verdict)
    if check.name in fails:
        if check.verdict == "fail":
            return replace(expected="fail", verdict="pass", detail=f"{FAILS} must here: {check.detail}")
        instead = "it held" if check.held else "that was not decided"
        detail = f"this scenario must break it, and {instead}: {check.detail}"
        return replace(expected="fail", verdict="fail", detail=detail)
    if check.name in may_fail and check.verdict == "fail":
        return replace(expected="either", verdict="pass", detail=f"{FAILS} may here: {check.detail}")
    return replace(expected="either") if check.name in may_fail else check


def own_detail(check: CheckResult) -> str:
    """The printable text of a check without the words that `expected` puts before it for the readers of JSON."""
    is_adjusted = check.found is not None and (check.expected == "fail" or check.is_expected_failure)
    return check.printable.partition(": ")[2] if is_adjusted else check.printable


def as_json(result: RunResult, wall_seconds: float, counted: Mapping[str, Any] | None = None) -> bytes:
    """The report as one JSON object. Optional fields come last; `counted` is added to the statistics."""
    return msgspec.json.encode(
        {
            "scenario": result.scenario,
            "seed": result.seed,
            "verdict": result.outcome,
            "held": result.held,
            "digest": result.digest,
            "turns": result.turns,
            "messages": result.messages,
            "virtual_seconds": result.virtual_time / SECOND,
            "wall_seconds": round(wall_seconds, 6),
            "checks": [_check(check) for check in result.checks],
            "stats": {
                **msgspec.structs.asdict(result.stats),
                "operations_failed": result.stats.operations_failed,
                **(counted or {}),
            },
            **_further(result),
        }
    )


def _check(check: CheckResult) -> dict[str, Any]:
    """With its findings, if it has any, and when, where and on what evidence the first one was made."""
    told: dict[str, Any] = {"name": check.name, "verdict": check.verdict, "detail": check.detail}
    told |= {"held": check.held, "expected": check.expected}
    if not check.findings:
        return told | {"saw_nothing": True} if check.saw_nothing else told
    first = check.findings[0]
    found = [
        {"sentence": each.sentence, "at": each.at, "nodes": each.nodes, "cause": each.cause} for each in check.findings
    ]
    facts = {"at": first.at, "nodes": first.nodes, "rule": check.rule, "promise": check.promise}
    return told | facts | {"evidence": plain(first.evidence), "findings": found}


def _further(result: RunResult) -> dict[str, Any]:
    """The optional fields: details of services, shown values, files, and commands that did not succeed."""
    found = {
        "services": {each.service: plain(each.facts) for each in result.sections},
        "shown": [plain(each) for each in result.shown],
        "clients": [plain(each) for each in result.clients],
        "files": list(result.files),
        "unserved": result.unserved,
        "warnings": list(result.warnings),
        "drawn": list(result.drawn),
        "tried": result.effort and result.effort.facts(),
        "missing": [gap.facts() for gap in result.gaps],
        "sometimes": dict(result.sometimes),
        "not_done": [plain(each) for each in result.not_done],
    }
    return {key: value for key, value in found.items() if value}


def plain(value: Any) -> Any:
    """A record as a JSON object, without its type's name."""
    if isinstance(value, Record):
        return {key: plain(each) for key, each in msgspec.structs.asdict(value).items()}
    return [plain(each) for each in value] if isinstance(value, tuple) else value
