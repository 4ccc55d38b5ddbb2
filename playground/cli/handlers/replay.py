"""The work of `playground replay`."""

from collections.abc import Iterator
from functools import cached_property
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.checks import write_histories
from playground.cli.event_options import FILE, NO_EVENTS, EventOptions
from playground.cli.handlers.events import Recorder, chosen_events, output_events
from playground.cli.handlers.opening import to_play
from playground.cluster import RunRecord, StoredRun, Unplayable, crash_handler
from playground.debugger import accepted_by
from playground.debugger.saved_runs import (
    AsTyped,
    Comparison,
    Divergence,
    TodaysVerdict,
    about,
    account,
    applicable,
    compare,
    note_lines,
    of_the_systems,
    report_line,
    saved_events,
    saved_verdict,
    todays_verdict,
    unplayable_account,
    unverified,
    verdict_lines,
)
from playground.debugger.sharing import read_stored
from playground.io import (
    ANOTHER_RUN,
    BadInput,
    Output,
    RunFailed,
    outputs,
    read_duration,
    showing_progress,
    tell,
    this_release,
    visible,
)
from playground.runner import Run
from playground.system_api import system_of

HISTORY = "--history"
REPORT = "--json"
EVENTS = "--events"


class Options(NamedTuple):
    until: str | None = None
    events: EventOptions = NO_EVENTS
    history: str | None = None
    as_typed: bool = False
    force: bool = False
    report: str | None = None


class ReplayReport(NamedTuple):
    """The report, which ends with the digest of the run that was played, and the exit code."""

    text: str
    code: int


def replay(argument: str, options: Options) -> ReplayReport:
    """Repeat a recording or a share line, and compare it with the saved run. Raises BadInput and RunFailed."""
    options.events.check()
    until = _end(options.until) if options.until else None
    paths = {FILE: options.events.file, HISTORY: options.history, REPORT: options.report}
    files = outputs(paths, options.force, (argument,))
    try:
        work = _Replay(read_stored(argument), until, options, files)
        work.play()
    except Unplayable as error:
        _report_missing(_write_saved(error.record, until, options.events, files))
        return ReplayReport("\n".join(unplayable_account(error)), ANOTHER_RUN)
    work.write()
    return ReplayReport("\n".join(work.lines()), work.exit_code())


def _wanted(events: EventOptions, files: dict[str, Output]) -> list[str]:
    """Return the options among EVENTS, HISTORY and REPORT that the user has given."""
    wanted = [EVENTS] if events.wanted else []
    return wanted + [option for option in (HISTORY, REPORT) if option in files]


def _write_saved(record: RunRecord, until: int | None, events: EventOptions, files: dict[str, Output]) -> list[str]:
    """Output the requested parts of a file's record. Return the options for which the file has nothing."""
    origin = record.origin
    written = []
    if events.wanted and origin.events is not None:
        tell("These events were read from the saved run's file.")
        lines = [line for line in saved_events(record) if until is None or line.at <= until]
        violated_at = min((check.at for check in origin.checks if check.at is not None), default=None)
        chosen_events(events, lines, violated_at, [*record.kinds], record.nodes, files.get(FILE))
        written.append(EVENTS)
    if HISTORY in files and origin.history is not None:
        files[HISTORY].write(origin.history.content("the saved history"))
        if origin.history.omitted:
            tell(f"The last {origin.history.omitted:,} history lines exceeded the size limit and were not saved.")
        written.append(HISTORY)
    if REPORT in files and _write_saved_report(record, files[REPORT]):
        written.append(REPORT)
    return [option for option in _wanted(events, files) if option not in written]


def _write_saved_report(record: RunRecord, file: Output) -> bool:
    """Write the report in a file's record. Return False if it has none."""
    report = record.origin.report
    if report is None or report.omitted:
        return False
    file.write(report.content("the saved report"))
    return True


def _report_missing(options: list[str]) -> None:
    for option in options:
        tell(f"playground: {option} has no output, because the file does not contain that part of the saved run")


class _Replay:
    """One replay of a stored run, up to the time `until` or else to its end."""

    def __init__(self, stored: StoredRun, until: int | None, options: Options, files: dict[str, Output]) -> None:
        self._stored = stored
        self._end = stored.recording.until if until is None else until
        self._is_whole = self._end == stored.recording.until
        self._recording = to_play(stored).up_to(self._end)
        self._options = options
        self._files = files
        self._recorder = Recorder(self._recording.spec) if options.events.wanted else None
        self._running: Run | None = None
        """None if the run could not be played to its end."""
        self._changes: list[str] = []
        self._divergence: Divergence | None = None

    def play(self) -> None:
        """Replay and compare. If a bug ends the replay, the saved run is still output."""
        has_typed_commands = any(intervention.typed for intervention in self._stored.recording.interventions)
        if self._options.as_typed and not has_typed_commands and not self._stored.origin.verdict:
            tell("playground: this file does not contain the commands as they were typed; using their recorded values")

        comparison = Comparison(self._stored)
        try:
            with showing_progress("Replaying", self._end):
                self._play(comparison)
        except RunFailed:
            divergence = comparison.divergence if self._is_whole else self._divergence
            if divergence is not None:
                tell(str(divergence))
            if divergence is not None or self._stored.origin.verdict:
                tell("\n".join(account(self._stored.record, divergence)))
                _write_saved(self._stored.record, self._end, self._options.events, self._files)
            raise
        if self._is_whole or self._running is None:
            self._divergence = self._divergence or comparison.finish()
        self._blame_selectors()

    def _play(self, comparison: Comparison) -> None:
        if not self._is_whole:  # Digests are taken at checkpoints, so another end needs a comparison of its own.
            self._divergence = compare(self._stored, self._end)
        observers = (comparison.observe, *(self._recorder.observers if self._recorder else ()))
        with crash_handler(self._recording.spec, self._recording.seed) as handler, comparison.watching():
            running = Run.of(self._recording, observers=observers, expect=accepted_by(self._stored.origin))
            comparison.world = running.session.world
            handler.recording = running.session.recording
            self._drive(running)
            self._running = running

    def _drive(self, running: Run) -> None:
        if self._recorder is not None:
            self._recorder.follow(running.session)
        instants = running.go_on()
        if self._options.as_typed:
            typed = AsTyped(running, self._recording)
            instants = typed.play()
            self._changes = typed.changes
        for _ in instants:
            pass

    def _blame_selectors(self) -> None:
        """The comparison does not know of selectors, and without digests it cannot see what they have changed."""
        why = "its commands, as they were typed, evaluate differently"
        if self._changes and self._divergence is None:
            self._divergence = Divergence(0, self._end, why)
        elif self._changes and self._divergence and self._stored.origin.release == this_release():
            self._divergence = self._divergence._replace(why=why)

    def write(self) -> None:
        """Output the events, the history and the report: those of the saved run, wherever the file has them."""
        record = self._stored.record
        events = self._options.events
        running = self._running
        if running is None:
            _report_missing(_write_saved(record, self._end, events, self._files))
            return

        wanted = _wanted(events, self._files)
        has_whole_report = self._is_whole and record.origin.unchecked is None
        if self._divergence is not None:
            if not self._options.as_typed:
                wanted = _write_saved(record, self._end, events, self._files)
        elif self._is_of_another_release:  # It may have described the same run in other words.
            wanted = _write_saved(record, self._end, events, self._files)
        elif has_whole_report and REPORT in wanted and _write_saved_report(record, self._files[REPORT]):
            wanted.remove(REPORT)  # The saved report also has the steps and expectations, which a replay lacks.
        self._write_todays(running, wanted)

    def _write_todays(self, running: Run, wanted: list[str]) -> None:
        if EVENTS in wanted and self._recorder is not None:
            self._warn("These events are")
            checks = running.result().checks
            output_events(self._options.events, self._recorder.log, checks, self._recording.spec, self._files.get(FILE))
        if HISTORY in wanted:
            self._warn("This history is")
            self._files[HISTORY].write(f"{line}\n".encode() for line in write_histories(running.histories))
        if REPORT in wanted:
            tell("This report was computed from today's run, and not read from the file.")
            result = running.with_overview(running.result())
            self._files[REPORT].write(report_line(replace(result, checks=tuple(of_the_systems(result.checks)))))

    def _warn(self, subject: str) -> None:
        if self._divergence is not None:
            tell(f"{subject} from today's run, which is not the saved one.")

    def lines(self) -> Iterator[str]:
        """Yield the report."""
        origin = self._stored.origin
        running = self._running
        if self._divergence is not None:
            yield str(self._divergence)
            yield from account(self._stored.record, self._divergence)
            if running is None:
                yield applicable(self._recording).ending
                yield "--as-typed skips the commands that no longer apply."
                return
            how = "the commands as they were typed" if self._options.as_typed else "commands"
            yield f"Today's run from the same seed and {how}:"
            yield from (f"  {change}" for change in self._changes)
        elif warning := unverified(self._stored):
            yield warning
        assert running is not None, "Only a run that has diverged may end early."

        if self._divergence is None and origin.verdict and self._is_whole:
            yield from self._as_saved()
        yield from _state(running)
        if self._divergence is not None:
            yield from (f"  {line}" for line in verdict_lines(self._today.verdict, self._today.checks))
            if self._is_of_another_release:
                yield self._today.comparison
        yield f"digest {running.digest}"

    def _as_saved(self) -> Iterator[str]:
        """Describe a replay that equals the saved run. Another release may have had other checks."""
        origin = self._stored.origin
        first, *others = verdict_lines(saved_verdict(origin), origin.checks)
        yield f"This is the saved run ({about(self._stored.record)}); its {first}"
        yield from (f"  {line}" for line in others)
        yield from note_lines(origin)
        if origin.unchecked is not None:
            yield "With the final checks:"
            yield from (f"  {line}" for line in verdict_lines(self._today.verdict, self._today.checks))
        elif self._is_of_another_release and not self._today.has_same_failures:
            yield "Today's checks give another verdict:"
            yield from (f"  {line}" for line in verdict_lines(self._today.verdict, self._today.checks))

    @property
    def _is_of_another_release(self) -> bool:
        """Whether another release has saved a verdict with which that of the replay can be compared."""
        origin = self._stored.origin
        return origin.release != this_release() and bool(origin.verdict) and self._is_whole and bool(self._running)

    @cached_property
    def _today(self) -> TodaysVerdict:
        assert self._running is not None, "Only a replay that has reached its end has a verdict."
        return todays_verdict(self._running, self._stored.origin)

    def exit_code(self) -> int:
        """Return 0 for the saved run or, if another release saved it, for the same verdict and failed checks."""
        if not self._is_of_another_release:
            return ANOTHER_RUN if self._divergence else 0
        is_same = self._today.is_same if self._divergence else self._today.has_same_failures
        return 0 if is_same else ANOTHER_RUN


def _state(running: Run) -> Iterator[str]:
    session = running.session
    seed = visible(str(session.seed))
    yield f"seed {seed}, {counted(len(session.interventions), 'command')}, {session.world.now / SECOND:.6f} s"
    for service in session.spec.services:
        before = f"{service.name}, " if len(session.spec.services) > 1 else ""
        yield from (
            f"  {before}{visible(line)}"
            for line in system_of(service.kind).inspection.status(session.world, service.name)
        )


def _end(until: str) -> int:
    end = read_duration(until)
    if end < 0:
        raise BadInput(f"a run starts at 0s, so it cannot stop at {until}")
    return end
