"""The event log on the command line. It is imported only when somebody wants to see events."""

from collections.abc import Sequence
from typing import Any

from algorithms.machine import counted
from nodes.observation import Observer
from playground.checks import CheckResult
from playground.cli.event_options import EventOptions
from playground.cluster import Session
from playground.cluster.event_log import (
    INTRODUCTION,
    RunLog,
    Selection,
    around,
    common_lines,
    json_lines,
    system_lines,
    text_lines,
    together,
    violations,
)
from playground.debugger import first_violation
from playground.io import Output, say, tell
from playground.meters import Traffic
from playground.model import LogLine, Spec
from playground.model.catalogue import BUILT_IN


class Recorder:
    """The event log of a run, and what it sends if that is `measured`. Attach `observers` before time 0."""

    def __init__(self, spec: Spec, measured: bool = False) -> None:
        self.log = RunLog(spec.services)
        self.traffic = Traffic(spec.services) if measured else None
        self.observers: tuple[Observer, ...] = (self.log, *((self.traffic.observe,) if self.traffic else ()))
        self._session: Session | None = None

    def follow(self, session: Session) -> None:
        """Log the commands of this session, whose world has the observers."""
        self.log.follow(session)
        self._session = session

    def numbers(self) -> dict[str, Any]:
        """What only a measured run can count, for its report as JSON."""
        if self.traffic is None or self._session is None:
            return {}
        elected = {name: timeline.elections for name, timeline in self._session.timelines.items()}
        return {"leaders_elected": elected, "disk_syncs": self._session.world.syncs, **self.traffic.facts()}


def output_events(
    options: EventOptions, log: RunLog, checks: Sequence[CheckResult], spec: Spec, file: Output | None
) -> None:
    """Print and write the events that the options choose."""
    end = log.lines[-1].at if log.lines else 0
    first = first_violation(checks)
    lines = together(log.lines, violations(checks, end))
    services = [service.name for service in spec.services]
    chosen_events(options, lines, first[1].at if first else None, services, (*spec.nodes, *spec.clients), file)


def chosen_events(
    options: EventOptions,
    lines: list[LogLine],
    violated_at: int | None,
    services: Sequence[str],
    nodes: Sequence[str],
    file: Output | None,
) -> None:
    """Like `output_events`, for lines that have the violations among them."""
    if options.around is not None:
        if violated_at is None:
            tell("--around matched no events because no check reported a violation with a timestamp")
        lines = around(lines, violated_at, options.time()) if violated_at is not None else []
    selection = Selection((options.only or "").split(","), services, nodes)
    lines = [line for line in lines if selection(line)]
    if file is not None:
        file.write(json_lines(lines))
    if not options.shown:
        return
    shown = lines if options.routine else [line for line in lines if not selection.hides(line)]
    if shown:
        say("\n".join(text_lines(shown, len(services), options.ids)))
    if len(shown) < len(lines):
        say(f"Add --routine to see {counted(len(lines) - len(shown), 'routine event')} as well.")


def list_sentences(systems: Sequence[str], in_full: bool) -> None:
    """Print an example of each event of these systems, or of all. Raises BadInput."""
    lines = [*(() if systems else common_lines(in_full)), *system_lines(systems or BUILT_IN, in_full)]
    say("\n".join((INTRODUCTION, *lines)) if lines else "These systems define no event descriptions.")
