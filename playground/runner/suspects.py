"""Finds out which of several weaknesses has done the harm, by running the scenario again with each one prevented.

One run often cannot tell. If acks=1 and unclean elections are both allowed, either may have lost a record, and advice
against the wrong one would change nothing. That is rare enough to afford a few more runs.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from playground.io import BadInput
from playground.record import DesignFinding, RunRecord, Suspect, explanation_of
from playground.runner.run import Run
from playground.scripts.files import Scenario, edited

MUCH_SMALLER = 0.25
"""A setting helps if at most this share of the violations is left."""
MOST_TURNS = 500_000
"""A longer run is not repeated. Its report names all suspects, and gives no advice."""


def with_suspects_tested(result: RunRecord, scenario: Scenario) -> RunRecord:
    """The same result, in which each finding names only the weaknesses that further runs have confirmed."""
    if result.interrupted or result.turns > MOST_TURNS:
        return result
    return replace(result, by_design=tuple(_tested(finding, result, scenario) for finding in result.by_design))


def _tested(finding: DesignFinding, result: RunRecord, scenario: Scenario) -> DesignFinding:
    if not finding.suspects:
        return finding
    preventable = [suspect for suspect in finding.suspects if suspect.prevention]
    preventions = dict.fromkeys(suspect.prevention for suspect in preventable)
    trials = [[suspect for suspect in preventable if suspect.prevention == setting] for setting in preventions]
    if len(trials) > 1:
        trials.append(preventable)
    for suspects in trials:
        settings = list(dict.fromkeys(suspect.prevention for suspect in suspects))
        if _helps(settings, finding, result, scenario):
            return _blaming(finding, suspects, ", and ", settings)
    # No setting helps, so it is one of the weaknesses that no setting prevents.
    others = [suspect for suspect in finding.suspects if not suspect.prevention]
    return _blaming(finding, others, ", or ", ()) if others else finding


def _helps(settings: Sequence[str], finding: DesignFinding, result: RunRecord, scenario: Scenario) -> bool:
    try:
        with Run.guarded(edited(scenario, settings), result.seed, given=result.given) as run:
            again = run.play().result()
    except BadInput:  # The scenario cannot run with these settings, so they are no advice.
        return False
    return violations(again, finding.checks) <= MUCH_SMALLER * violations(result, finding.checks)


def violations(result: RunRecord, checks: Sequence[str]) -> int:
    """How often these checks were violated."""
    failed = (check for check in result.checks if check.name in checks and check.holds is False)
    return sum(check.total or len(check.findings) or 1 for check in failed)


def _blaming(finding: DesignFinding, suspects: Sequence[Suspect], joint: str, settings: Sequence[str]) -> DesignFinding:
    return replace(
        finding,
        explanation=explanation_of(suspects, joint),
        prevention=settings[0] if settings else "",
        further_preventions=tuple(settings[1:]),
        suspects=tuple(suspects) if len(suspects) > 1 and not settings else (),
    )
