"""Makes a failing run of programs small: fewer faults, and less input.

The general shrinker also removes nodes, services and settings, and needs hundreds of attempts. Here the programs and
their cluster are the subject of the test, and stay. A dozen attempts are enough for the few faults of a run.
"""

from __future__ import annotations

import re
import time
from collections import Counter
from collections.abc import Collection
from typing import NamedTuple

from msgspec.structs import replace

from playground.checks.verdict import CheckResult
from playground.io.errors import BadInput
from playground.runs.result import STEPS, RunResult
from playground.runs.run import Run
from playground.runs.scenario import Expectations, Scenario
from playground.search.shrinking.edits import is_request
from playground.session.language.wire import WIRE_COMMANDS
from playground.session.plugin.registry import PROGRAM
from playground.session.recording import Intervention, Recording
from playground.testing.programs.transcript import Printed, Transcript

ENDINGS = {"kill": "restart", "power-loss": "restart", "pause": "resume", "cut": "heal", "slow": "heal"}
"""The command that ends each fault."""
FREQUENT = 4
"""More requests of one verb than this are input. Fewer may set the cluster up."""


class Fault(NamedTuple):
    """A command, and the one that ends it if there is one."""

    begin: Intervention
    end: Intervention | None = None


class Failure(NamedTuple):
    """A run up to its settle phase, the check that it breaks, and what its programs have printed."""

    run: Recording
    expect: Expectations
    check: CheckResult
    lines: list[Printed]

    @property
    def faults(self) -> list[Fault]:
        found: list[Fault] = []
        for command in (each for each in self.run.interventions if _is_fault(each)):
            place = next((place for place, each in enumerate(found) if _is_ended_by(each, command)), None)
            if place is None:
                found.append(Fault(command))
            else:
                found[place] = Fault(found[place].begin, command)
        return found


def _is_fault(command: Intervention) -> bool:
    """A fault at the wire is written like a request."""
    return not is_request(command) or _verb(command) in WIRE_COMMANDS


def _is_ended_by(fault: Fault, command: Intervention) -> bool:
    (verb, _, nodes), (ending, _, ended) = fault.begin.text.partition(" "), command.text.partition(" ")
    return fault.end is None and ENDINGS.get(verb) == ending and f"{nodes} ".startswith(f"{ended} ")


def failed_checks(result: RunResult) -> list[CheckResult]:
    """The most telling first: a crash explains a lost record, and either explains why the cluster has not settled."""
    return sorted((each for each in result.checks if each.verdict != "pass"), key=lambda each: each.service != PROGRAM)


def failure_of(scenario: Scenario, seed: int) -> Failure | None:
    """None if the seed passes."""
    transcript = Transcript()
    with Run.guarded(scenario, seed, observers=(transcript.watch,)) as running:
        failed = failed_checks(running.play().result())
    return Failure(running.recording_before_settling, scenario.expect, failed[0], transcript.lines) if failed else None


class ProgramShrinker:
    """`best` is the smallest run so far that fails in the same way. No attempt begins after `seconds`.

    A run ends with its last command, but not before `least_time` (us), so that programs without input get to work.
    """

    def __init__(self, failure: Failure, least_time: int, seconds: float) -> None:
        self.best, self._end = failure, time.monotonic() + seconds
        verbs = Counter(_verb(each) for each in failure.run.interventions if not _is_fault(each))
        self._frequent = {verb for verb, count in verbs.items() if count > FREQUENT}
        self._least_time = least_time

    def shrink(self) -> Failure:
        if self.best.check.name == STEPS:  # A recording has the commands, but not what the steps expect.
            return self.best
        self._fewer_faults()
        self._less_input()
        self._fewer_faults(only_single=True)
        return self.best

    def _fewer_faults(self, only_single: bool = False) -> None:
        if not only_single and self.best.faults and self._try_without_faults(self.best.faults):
            return
        size = 1 if only_single else max(1, len(self.best.faults) // 2)
        while size and len(self.best.faults) > 1:
            end = len(self.best.faults)
            while end > 0:  # Later ones go first: their absence cannot change what came before.
                if len(chosen := self.best.faults[max(0, end - size) : end]) < len(self.best.faults):
                    self._try_without_faults(chosen)
                end -= size
            size //= 2

    def _try_without_faults(self, faults: list[Fault]) -> bool:
        return self._try_without([command for each in faults for command in each if command is not None])

    def _less_input(self) -> None:
        """Keep only what arrives around the faults."""
        faults, found_at = self.best.faults, self.best.check.violations[0].at or 0
        last = faults[-1].begin.at if faults else found_at
        for margin in (0, 1_000_000):
            if self._try_without([each for each in self._input() if each.at > last + margin]):
                break
        first = min(faults[0].begin.at if faults else found_at, found_at or last)
        for margin in (100_000, 1_000_000):
            if self._try_without([each for each in self._input() if each.at < first - margin]):
                break

    def _input(self) -> list[Intervention]:
        return [each for each in self.best.run.interventions if is_request(each) and _verb(each) in self._frequent]

    def _try_without(self, commands: Collection[Intervention]) -> bool:
        if not commands or time.monotonic() > self._end:
            return False
        before = self.best
        kept = tuple(each for each in before.run.interventions if each not in commands)
        until = min(before.run.until, max([self._least_time, *(each.at for each in kept[-1:])]))
        run, transcript = replace(before.run, interventions=kept, until=until), Transcript()
        try:
            with Run.guarded(run, observers=(transcript.watch,), settle=before.expect.settle) as running:
                running.play().finish()
                checks = running.result().checks
        except BadInput:  # A command has become impossible.
            return False
        for check in checks:
            if check.verdict == before.check.verdict and _kind(check) == _kind(before.check):
                self.best = Failure(running.recording_before_settling, before.expect, check, transcript.lines)
        return self.best is not before


def _verb(request: Intervention) -> str:
    """The first word is the service."""
    return request.text.split()[1]


def _kind(check: CheckResult) -> tuple[str, ...]:
    """Two crashes are the same if they have the same exception and the same line."""
    sentence = check.violations[0].sentence if check.violations and check.name == "no-crash" else ""
    return check.name, *re.findall(r"failed: \w+|line \d+\)$", sentence)
