"""Relates failed checks to the documented weaknesses of a cluster, and says what a user can do about them."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence

from algorithms.machine import Record
from playground.checks.verdict import CheckResult
from playground.session.language.validity import checks_of
from playground.session.language.values import Ask, Command
from playground.session.plugin.checking import Weakness
from playground.session.plugin.registry import system_of
from playground.session.spec import Spec


class DesignFinding(Record, frozen=True):
    """A weakness that has shown in a run, with the `checks` that it has broken.

    `prevention` is a setting as `--set` takes it, or empty. The run fails unless the finding `is_accepted`.
    """

    service: str
    checks: tuple[str, ...]
    explanation: str
    prevention: str
    is_accepted: bool

    def lines(self) -> Iterator[str]:
        if self.is_accepted:
            yield f"by design ({self.service}): {self.explanation}."
        else:
            yield f"The design of {self.service} allows this: {self.explanation}."
            yield f"  To accept it, add under [expect]: may_fail = {json.dumps(self.checks)}"
        if self.prevention and self.is_accepted:
            yield f"  To prevent it: --set {self.prevention}"
        elif self.prevention:
            path, _, value = self.prevention.partition("=")
            table, _, key = path.rpartition(".")
            value = value if value in ("true", "false") else json.dumps(value)
            yield f"  To prevent it, add under [cluster.{table}]: {key} = {value}"


def weaknesses_of(spec: Spec, commands: Sequence[Command]) -> Iterator[tuple[str, Weakness]]:
    """The weaknesses that these settings and commands expose, by service. Checks are named as in the run."""
    known = checks_of(spec)
    for service in spec.services:
        own = [
            command for command in commands if not isinstance(command, Ask) or command.service in (None, service.name)
        ]
        for weakness in system_of(service.kind).checking.weaknesses(service, spec.work(service.name), own):
            checks = tuple(name if name in known else f"{service.name}:{name}" for name in weakness.checks)
            yield service.name, weakness._replace(checks=checks)


def design_findings(
    spec: Spec, commands: Sequence[Command], failed: Sequence[CheckResult], harmed: Sequence[str]
) -> Iterator[DesignFinding]:
    """The weaknesses that explain some of the `failed` checks. The first that can explain a check gets it.

    A weakness without checks shows if its service is among those `harmed` by lost writes or stale reads.
    """
    left = [check.name for check in failed]
    for service, weakness in weaknesses_of(spec, commands):
        if checks := tuple(name for name in left if name in weakness.checks):
            left = [name for name in left if name not in checks]
            prevention = weakness.prevention and f"{service}.{weakness.prevention}"
            yield DesignFinding(service, checks, weakness.explanation, prevention, spec.script_rules)
        elif not weakness.checks and service in harmed:
            yield DesignFinding(service, (), weakness.explanation, "", True)
