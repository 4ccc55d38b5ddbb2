"""A full simulation that has failed, as a report needs it: its faults with their ends, and what was printed."""

import time
from collections.abc import Callable
from contextlib import suppress
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Started
from nodes.observation import Observation, Turn, Watch
from playground.checks import CheckResult, Remark
from playground.cluster import Intervention, Recording
from playground.experiments import cause_of, failed_checks
from playground.experiments.shrinking import Shrinker, whole_faults
from playground.io import OVER_LIMIT, BadInput, TimeIsUp, part_way, with_deadline
from playground.model import Spec
from playground.model.catalogue import PROGRAM
from playground.nemesis import Lives
from playground.record import STEPS, RunRecord
from playground.runner import Run
from playground.scripts.files import Expectations, Scenario
from playground.usercode.hosts.program import Activity, torn_files, traced
from playground.usercode.testing.programs.trace import Trace, TraceEvent
from playground.usercode.testing.programs.transcript import Printed, Transcript

TIME_LIMIT = "The time limit"


class Fault(NamedTuple):
    """A command, and the one that ends it if there is one."""

    begin: Intervention
    end: Intervention | None = None


class Background(NamedTuple):
    """What else the programs of a failing run have done."""

    crashes: tuple[tuple[str, str, int], ...] = ()
    """The node, the exception and how often, the most frequent first."""
    claims: frozenset[tuple[str, str]] = frozenset()
    """The node and the line of each claim to lead a term."""
    forgetful: tuple[str, ...] = ()
    """The servers whose programs never write a file."""
    pitfalls: tuple[Remark, ...] = ()
    """One of each kind."""
    switches: frozenset[str] = frozenset()
    """The lines that report a thread switch."""


class FailedRun(NamedTuple):
    """A run up to its settle phase, the check that it breaks, and what its programs have printed."""

    run: Recording
    expect: Expectations
    check: CheckResult
    lines: list[Printed]
    result: RunRecord
    settings: tuple[str, ...] = ()
    """The settings that its seed has drawn."""
    background: Background = Background()
    waited: int = 0
    """The longer patience with which it fails too (us); 0 if none was tried."""
    stopped_by: str = ""
    """What has ended the shrinking early."""
    whole: Recording | None = None
    """The run with its settle phase."""
    restarted: tuple[str, ...] = ()
    """The nodes that have booted again before the violation."""
    events: tuple[TraceEvent, ...] = ()

    def has_led_to_it(self, at: int) -> bool:
        """Whether what happens at this instant can be a cause. A `lasting` violation is dated by its beginning."""
        return all(found.at is None or found.lasting or at <= found.at for found in self.check.violations[:1])

    @property
    def faults(self) -> list[Fault]:
        commands = self.run.interventions
        return [Fault(*(commands[place] for place in places)) for places in whole_faults(self.run)]

    @property
    def faults_before_it(self) -> list[Fault]:
        """The faults that can be a cause of the violation."""
        return [fault for fault in self.faults if self.has_led_to_it(fault.begin.at)]


def failure_of(scenario: Scenario, seed: int, cause: str = "") -> FailedRun | None:
    """Play the seed, and return its failure; None if it has none, or none with this `cause`. Raises RunFailed."""
    return _played(scenario, seed, cause, scenario.expect)


def _played(source: Scenario | Recording, seed: int | str, cause: str, expect: Expectations) -> FailedRun | None:
    return played(source, seed, lambda check: cause in ("", cause_of(check)), expect)[1]


def played(
    source: Scenario | Recording,
    seed: int | str,
    is_wanted: Callable[[CheckResult], bool],
    expect: Expectations,
    has_switches: bool = True,
) -> tuple[RunRecord, FailedRun | None]:
    """The result of a run, and its first failure that is wanted. Raises RunFailed."""
    transcript = Transcript()
    boots = list[Turn]()

    def note_boot(seen: Observation) -> None:
        if type(seen) is Turn and type(seen.event) is Started and seen.at:
            boots.append(seen)

    observers = transcript.watch, note_boot
    with traced(has_switches), Run.guarded(source, seed, observers=observers, settle=expect.settle) as running:
        lives = Lives[Activity](running.session.world, PROGRAM)
        running.session.world.add_observer(Watch(lives.observe, PROGRAM))
        trace = Trace(running.session.world, running.session.spec.nodes)
        running.session.world.add_observer(Watch(trace.observe, PROGRAM))
        running.play()
        if isinstance(source, Recording):
            running.finish()
        result = running.result()
    failed = [check for check in failed_checks(result.checks) if is_wanted(check)]
    if not failed:
        return result, None
    settings = running.scenario.swarm_draw.settings if running.scenario.swarm_draw else ()
    run = running.recording_before_settling
    at = next((finding.at for finding in failed[0].findings if not finding.lasting), None)
    restarted = tuple(dict.fromkeys(boot.node for boot in boots if at is None or boot.at <= at))
    found = FailedRun(run, expect, failed[0], transcript.lines, result, settings, _background(lives, run.spec))
    return result, found._replace(whole=running.recording, restarted=restarted, events=tuple(trace.events))


def _background(lives: Lives[Activity], spec: Spec) -> Background:
    savers = {node for node, life in lives.all if life.has_saved}
    pitfalls = (*(pitfall for _, life in lives.all for pitfall in life.pitfalls), *torn_files(lives.all))
    return Background(
        tuple((node, failure, times) for (node, failure), times in lives.crashes().most_common()),
        frozenset((node, line) for node, life in lives.all for line in life.claiming_lines),
        tuple(node for node in spec.nodes if node not in savers),
        tuple({pitfall.kind: pitfall for pitfall in pitfalls}.values()),
        frozenset(line for _, life in lives.all for line in life.switches),
    )


def shrunk(failure: FailedRun, least_time: int, seconds: float, are_peers: bool = False) -> FailedRun:
    """The smallest run that fails in the same way. No attempt begins after `seconds`.

    `least_time` and `are_peers` are those of `Shrinker.attempts_for_programs`.
    """
    if failure.check.name == STEPS:  # A recording has the commands, but not what the steps expect.
        return failure
    if not failure.faults and any(finding.exception in OVER_LIMIT for finding in failure.check.findings):
        return failure  # There is no fault to remove, and each attempt would take seconds.
    end = time.monotonic() + seconds
    settle = failure.expect.settle
    try:
        shrinker = Shrinker(failure.run, settle, failure.check.name, expect=failure.expect)
    except BadInput:  # The check is undecided.
        return failure
    is_late = True
    with suppress(TimeIsUp), with_deadline(part_way(0.5)):  # The result has yet to be confirmed.
        is_late = any(time.monotonic() > end for _ in shrinker.attempts_for_programs(least_time, are_peers))
    smallest = _again(failure, shrinker.best) or failure
    return smallest._replace(settings=failure.settings, stopped_by=TIME_LIMIT if is_late else "")


def without_drawn_settings(failure: FailedRun, usual: Spec) -> FailedRun:
    """The same failure on the `usual` cluster, if it happens there too."""
    plain = _again(failure, replace(failure.run, spec=usual)) if failure.settings else None
    return plain._replace(stopped_by=failure.stopped_by) if plain else failure


def without_harmless_switches(failure: FailedRun) -> FailedRun:
    """The failure without the lines about thread switches, if it also occurs when no thread is interrupted."""
    run = failure.run
    switches = failure.background.switches
    if not switches:
        return failure
    with suppress(TimeIsUp, BadInput):  # A fault may be impossible in the other run.
        result, _ = played(run, run.seed, lambda check: False, failure.expect, has_switches=False)
        if cause_of(failure.check) in map(cause_of, failed_checks(result.checks)):
            return failure._replace(lines=[line for line in failure.lines if line.text not in switches])
    return failure


def _again(failure: FailedRun, run: Recording) -> FailedRun | None:
    return _played(run, run.seed, cause_of(failure.check), failure.expect)
