"""The one record of a bug in a user's code, whichever search has found it."""

import json
import textwrap
import tomllib
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from playground.checks import CheckResult
from playground.cluster import Origin, PackedLines, Recording, save
from playground.debugger.saved_runs import origin_of
from playground.debugger.sharing import as_scenario, tidied
from playground.experiments import Counterexample, save_with_story
from playground.io import Mask
from playground.usercode.hosts.maelstrom import Schedule
from playground.usercode.hosts.program import ServerSettings, masked, masked_data, needed_variables, without_values
from playground.usercode.testing.plan import Circumstance
from playground.usercode.testing.recipe import Recipe
from playground.usercode.testing.severity import has_crash, is_outage
from playground.usercode.testing.sweep import Found

NUMBERED = "The steps refer to messages by number, so this scenario works only with this version of the code."


class Failure(NamedTuple):
    """A shrunk run in which `check` fails. `sentence` says what went wrong."""

    check: str
    sentence: str
    recording: Recording
    before_settling: Recording
    """The same without the final healing, after which the code must recover. That may take `settle` (us)."""
    settle: int
    circumstances: frozenset[Circumstance]
    description: str
    """For the file of a scenario."""
    trace: Counterexample | Found
    """Numbered steps from the schedule search, or the faults and the output of a full simulation."""
    recipe: Recipe
    may_fail: tuple[str, ...] = ()

    @classmethod
    def of_schedule(cls, found: Counterexample) -> Failure:
        schedule = msgspec.json.decode(found.schedule, type=Schedule)
        return cls(
            check=found.check,
            sentence=found.sentence,
            recording=found.recording,
            before_settling=found.before_settling,
            settle=found.settle,
            circumstances=_circumstances(found.recording, any(step.kind == "restart" for step in found.told.steps)),
            description="\n".join((NUMBERED, *found.story)),
            trace=found,
            recipe=Recipe(check=found.check, exception=schedule.exception, schedule=schedule),
        )

    @classmethod
    def of_simulation(cls, found: Found) -> Failure:
        smallest = found.smallest
        check = found.smallest.check
        description = str(check.violations[0] if check.violations else check.detail)
        return cls(
            check=check.name,
            sentence=check.violations[0].sentence if check.violations else check.detail,
            recording=smallest.whole or smallest.run,
            before_settling=smallest.run,
            settle=smallest.expect.settle,
            circumstances=_circumstances(smallest.run, bool(smallest.restarted), bool(smallest.faults_before_it)),
            description=textwrap.fill(masked(Mask()(description), _env_of(smallest.run)), 116),
            trace=found,
            recipe=Recipe(
                check=check.name,
                exception=exception_in(check),
                seed=int(smallest.run.seed),
                faults=smallest.run.interventions,
                until=smallest.run.until,
                has_drawn_settings=bool(smallest.settings),
                has_crash=has_crash(smallest.result),
                seeds_needed=found.seeds_needed,
            ),
            may_fail=smallest.expect.may_fail,
        )

    @property
    def seed(self) -> int | str | None:
        """Of the full simulation that has failed first."""
        return self.trace.first.run.seed if isinstance(self.trace, Found) else None

    @property
    def needs_no_fault(self) -> bool:
        """Whether it is known to happen without any."""
        if isinstance(self.trace, Counterexample):
            return self.trace.needs_no_fault
        return not self.trace.smallest.faults_before_it

    @property
    def cause(self) -> str:
        """What tells it from another failure of the same code."""
        return self.trace.cause if isinstance(self.trace, Found) else ": ".join(self.recipe.identity)

    @property
    def is_undecided(self) -> bool:
        """Whether its check has only failed to decide."""
        return isinstance(self.trace, Found) and self.trace.smallest.check.verdict != "fail"

    @property
    def is_outage(self) -> bool:
        """Whether it is a crash or a stall, and no worse."""
        return self._result is not None and is_outage(self._result)

    @property
    def is_survived(self) -> bool:
        """Whether only threads or tasks have ended, and not by the user's own `assert`."""
        findings = self._result.findings if self._result and self.is_outage else ()
        return bool(findings) and all(finding.is_survived for finding in findings)

    @property
    def _result(self) -> CheckResult | None:
        return self.trace.result if isinstance(self.trace, Counterexample) else self.trace.smallest.check

    @property
    def needed_variables(self) -> list[str]:
        """The environment variables that must be set to run its file, which does not have their values."""
        services = _without_env_values(self.recording).spec.services
        of_programs = (service for service in services if isinstance(service.settings, ServerSettings))
        return [name for service in of_programs for name in needed_variables(service)]

    def suffix_for(self, path: str) -> str:
        """The format of a file: `.toml` for a scenario, `.json` for a recording. Only that can keep numbered steps."""
        usual = ".json" if self.seed is None else ".toml"
        return next((suffix for suffix in (".json", ".toml") if path.lower().endswith(suffix)), usual)

    def content(self, path: str) -> bytes:
        """Return the content for a file of this name. It has only the names of the programs' environment variables."""
        if self.suffix_for(path) == ".toml":
            is_of_a_test = self.recipe.tested is not None
            comments = self.recipe.as_comments if is_of_a_test else ""
            return (self._as_scenario() + comments).encode()
        if isinstance(self.trace, Counterexample):
            return save_with_story(self.recording, self.trace.told, self.recipe.packed)
        origin = _masked_origin(origin_of(self.recording), _env_of(self.recording))
        return save(_without_env_values(self.recording), replace(origin, recipe=self.recipe.packed))

    def _as_scenario(self) -> str:
        title = f"A small run that breaks {self.check}"
        run = _without_env_values(self.before_settling)
        text = tidied(as_scenario(run, title, self.settle, f"{self.description}\n"))
        if not self.may_fail:
            return text
        table = "" if "expect" in tomllib.loads(text) else "\n[expect]\n"  # It is the last one.
        return f"{text}{table}may_fail = {json.dumps(self.may_fail)}\n"


def _env_of(run: Recording) -> tuple[str, ...]:
    all_settings = (service.settings for service in run.spec.services)
    return next((settings.env for settings in all_settings if isinstance(settings, ServerSettings)), ())


def _without_env_values(run: Recording) -> Recording:
    services = []
    for service in run.spec.services:
        settings = service.settings
        if isinstance(settings, ServerSettings):
            settings = replace(settings, env=without_values(settings.env))
        services.append(replace(service, settings=settings))
    return replace(run, spec=replace(run.spec, services=tuple(services)))


def _masked_origin(origin: Origin, env: tuple[str, ...]) -> Origin:
    """Mask the values of `env` in what the programs have printed and sent."""

    def masked_lines(packed: PackedLines | None) -> PackedLines | None:
        if packed is None or not env:
            return packed
        items = (masked_data(json.loads(line), env) for line in packed.content("the run").splitlines())
        repacked = PackedLines.of([msgspec.json.encode(item) + b"\n" for item in items])
        return replace(repacked, omitted=packed.omitted + repacked.omitted)

    checks = tuple(replace(check, detail=masked(check.detail, env)) for check in origin.checks)
    return replace(
        origin,
        checks=checks,
        events=masked_lines(origin.events),
        history=masked_lines(origin.history),
        report=masked_lines(origin.report),
    )


def exception_in(check: CheckResult) -> str:
    return check.findings[0].exception if check.findings else ""


def _circumstances(run: Recording, has_restart: bool, has_faults: bool = True) -> frozenset[Circumstance]:
    facts: dict[Circumstance, bool] = {
        "several-servers": len(run.spec.nodes) > 1,
        "restart": has_restart,
        "no-fault": not has_faults,
    }
    return frozenset(name for name, holds in facts.items() if holds)
