"""The event log on the command line: the events that the options choose, and what a failed run shows by itself.

It is imported only when somebody wants to see events.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import msgspec

from nodes.observation import Observer
from nodes.world import World
from playground.checks.verdict import CheckResult, Finding
from playground.cli.terminal import say, tell
from playground.events.explanation import evidence, explanation
from playground.events.happening import Happening
from playground.events.lines import event, json_lines, text_lines
from playground.events.run_log import RunLog, together, violations
from playground.events.selection import Selection, around
from playground.outside.output_file import Output
from playground.recording import Recording
from playground.runs.traffic import Traffic
from playground.session import Session, play_again
from playground.spec import Spec

if TYPE_CHECKING:
    from playground.cli.runs import EventOptions


class Recorder:
    """The event log of a run, and what it sends if that is `measured`. Attach `observers` before time 0."""

    def __init__(self, spec: Spec, measured: bool = False) -> None:
        self.log = RunLog(spec.services)
        self.traffic = Traffic(spec.services) if measured else None
        self.observers: tuple[Observer, ...] = (self.log, *((self.traffic.observe,) if self.traffic else ()))
        self._world: World | None = None

    def follow(self, session: Session) -> None:
        """Log the commands of this session, whose world has the observers."""
        self.log.commands, self.log.world, self._world = session.interventions, session.world, session.world

    def numbers(self) -> dict[str, Any]:
        """What only a measured run can count, for its report as JSON."""
        if self.traffic is None or self._world is None:
            return {}
        elections = {name: service.elections for name, service in self.log.services.items()}
        return {"elections": elections, "disk_syncs": self._world.syncs, **self.traffic.facts()}


def hand_out(
    options: EventOptions, log: RunLog, checks: Sequence[CheckResult], spec: Spec, file: Output | None
) -> None:
    """Print and write the events that the options choose."""
    end = log.lines[-1].at if log.lines else 0
    first = first_violation(checks)
    chosen_events(options, together(log.lines, violations(checks, end)), first[1].at if first else None, spec, file)


def chosen_events(
    options: EventOptions, lines: list[Happening], violated_at: int | None, spec: Spec, file: Output | None
) -> None:
    """Like `hand_out`, for lines that have the violations among them."""
    if options.around is not None:
        if violated_at is None:
            tell("--around finds nothing: no check has found a violation that has a time")
        lines = around(lines, violated_at, options.time()) if violated_at is not None else []
    services = [each.name for each in spec.services]
    selection = Selection((options.only or "").split(","), services, (*spec.nodes, *spec.clients))
    lines = [each for each in lines if selection(each)]
    if file is not None:
        file.write(json_lines(lines))
    if options.shown and lines:
        say("\n".join(text_lines(lines, len(services))))


# ---------------------------------------------------------------- violations


def first_violation(checks: Sequence[CheckResult]) -> tuple[CheckResult, Finding] | None:
    """The first finding of the checks that fail; if none does, of those that fail on purpose.

    A finding with a moment of its own comes before one that only begins somewhere, and that before one without a time.
    """
    found = [(check, finding) for check in checks for finding in check.violations]
    failed = [each for each in found if each[0].verdict == "fail"]
    return min(failed or found, key=_order, default=None)


def _order(found: tuple[CheckResult, Finding]) -> tuple[bool, bool, int]:
    finding = found[1]
    return finding.at is None, finding.lasting, finding.at or 0


def what_led(recording: Recording, checks: Sequence[CheckResult], given: str = "") -> list[str]:
    """The events before the first violation, with a heading. Repeats the run up to there.

    Where the violation only begins at its time, half of the events are those that follow it.
    """
    first = first_violation(checks)
    if first is None:
        return []
    check, finding = first
    log = replayed(recording, recording.until if finding.lasting or finding.at is None else finding.at, given)
    events = explanation(log.lines, finding, check.service)
    when = "before the end; "
    if finding.at is not None:
        when = f"{'around' if finding.lasting else 'before'} {finding.at / 1e6:.6f} s, when "
    heading = f"what happened {when}{check.name} failed (--events prints everything):"
    return [heading, *text_lines(events, len(recording.spec.services), rules=False)]


def replayed(recording: Recording, until: int, given: str = "") -> RunLog:
    """The event log of a run that nobody has logged, up to the instant `until`."""
    log = RunLog(recording.spec.services)
    session = Session(recording.spec, recording.seed, (log,), given)
    log.commands, log.world = session.interventions, session.world
    play_again(session, recording, until)
    return log


def with_evidence(checks: Sequence[CheckResult], log: RunLog, clients: Sequence[str]) -> tuple[CheckResult, ...]:
    """The checks, where the first finding of each has the events that it rests on, if the check gave no evidence."""
    return tuple(_proved(each, tuple(log.lines), clients) for each in checks)


def _proved(check: CheckResult, lines: Sequence[Happening], clients: Sequence[str]) -> CheckResult:
    if not check.findings or check.findings[0].evidence:
        return check
    first, *others = check.findings
    events = tuple(map(event, evidence(lines, first, check.service, clients)))
    found = msgspec.structs.replace(first, evidence=events)
    return msgspec.structs.replace(check, findings=(found, *others))
