"""The work of `playground replay`."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.checks.histories.lines import write_histories
from playground.cli.event_options import FILE, NO_EVENTS, EventOptions
from playground.cli.handlers.events import Recorder, chosen_events, output_events
from playground.cli.handlers.opening import ReplayProgress, to_play
from playground.debug.stored.as_typed import AsTyped
from playground.debug.stored.comparing import Comparison, Divergence, applicable, compare, unverified
from playground.debug.stored.saving import of_the_systems, verdict_of
from playground.debug.stored.telling import about, account, saved_events, verdict_lines, without_programs
from playground.debug.travel.sharing import read_stored
from playground.io.errors import ANOTHER_RUN, BadInput, RunFailed
from playground.io.escaping import visible
from playground.io.output_file import Output, outputs
from playground.io.release import this_release
from playground.io.terminal import tell
from playground.runs.playing.result import LIVENESS, STEPS
from playground.runs.playing.run import Run
from playground.session.failure import crash_handler
from playground.session.language import read_duration
from playground.session.plugin.registry import system_of
from playground.session.recording import ProgramUnavailable, Recording, StoredRun

HISTORY = "--history"


class Options(NamedTuple):
    until: str | None = None
    events: EventOptions = NO_EVENTS
    history: str | None = None
    as_typed: bool = False
    force: bool = False


class ReplayReport(NamedTuple):
    """The report, which ends with the digest of the run that was played, and the exit code."""

    text: str
    code: int


def replay(argument: str, options: Options) -> ReplayReport:
    """Repeat a recording or a share line, and compare it with the saved run. Raises BadInput and RunFailed."""
    options.events.check()
    try:
        stored = read_stored(argument)
        unavailable = None
    except ProgramUnavailable as error:
        stored = error.stored
        unavailable = error
    recording = to_play(stored)
    end = _end(options.until) if options.until else recording.until
    paths = {FILE: options.events.file, HISTORY: options.history}
    files = outputs(paths, options.force, (argument,))
    if (
        options.as_typed
        and not any(intervention.typed for intervention in recording.interventions)
        and not stored.origin.verdict
    ):
        tell("playground: this file does not contain the commands as they were typed; using their recorded values")
    work = _Replay(stored, recording, end, options)
    if unavailable is not None:
        work.divergence = Divergence(0, 0, str(unavailable))
        work.write(files)
        return ReplayReport("\n".join(without_programs(unavailable)), ANOTHER_RUN)
    work.play()
    work.write(files)
    return ReplayReport("\n".join(work.lines()), ANOTHER_RUN if work.divergence else 0)


class _Replay:
    def __init__(self, stored: StoredRun, recording: Recording, end: int, options: Options) -> None:
        self._stored = stored
        self._recording = recording.up_to(end)
        self._end = end
        self._options = options
        self._recorder = Recorder(recording.spec) if options.events.wanted else None
        self._running: Run | None = None
        """None if the run could not be played to its end."""
        self._changes: list[str] = []
        self.divergence: Divergence | None = None

    def play(self) -> None:
        """Digests are taken at checkpoints, so a replay to another end than the saved one is compared by itself."""
        comparison = Comparison(self._stored)
        is_whole = self._end == self._stored.recording.until
        if not is_whole:
            self.divergence = compare(
                self._stored, self._end, ReplayProgress(min(self._end, self._stored.recording.until))
            )
        observers = (comparison.observe, *(self._recorder.observers if self._recorder else ()))
        spec = self._recording.spec
        seed = self._recording.seed
        try:
            with crash_handler(spec, seed) as handler, comparison.watching():
                running = Run.of(self._recording, observers=observers)
                comparison.world = running.session.world
                handler.recording = running.session.recording
                self._drive(running)
                self._running = running
        except RunFailed:
            if found := comparison.divergence if is_whole else self.divergence:
                tell("\n".join((str(found), *account(self._stored, found))))
            raise
        if is_whole or self._running is None:
            self.divergence = self.divergence or comparison.finish()
        self._blame_selectors()

    def _drive(self, running: Run) -> None:
        if self._recorder is not None:
            self._recorder.follow(running.session)
        instants = running.go_on()
        if self._options.as_typed:
            typed = AsTyped(running, self._recording)
            instants = typed.play()
            self._changes = typed.changes
        show = ReplayProgress(self._end, "--until TIME stops earlier")
        for now in instants:
            show(now)

    def _blame_selectors(self) -> None:
        """The comparison does not know of selectors, and without digests it cannot see what they have changed."""
        why = "its commands, as they were typed, evaluate differently"
        if self._changes and self.divergence is None:
            self.divergence = Divergence(0, self._end, why)
        elif self._changes and self.divergence and self._stored.origin.release == this_release():
            self.divergence = self.divergence._replace(why=why)

    @property
    def _shows_saved(self) -> bool:
        """Whether the file's own history and events are the ones to hand out."""
        return self.divergence is not None and (self._running is None or not self._options.as_typed)

    def write(self, files: dict[str, Output]) -> None:
        """Hand out the events and the history: those of the saved run, wherever the file has them."""
        origin = self._stored.origin
        spec = self._recording.spec
        running = self._running
        if self._options.events.wanted and self._shows_saved and origin.events is not None:
            tell("These events were read from the saved run's file.")
            lines = [line for line in saved_events(origin, spec.services) if line.at <= self._end]
            at = min((check.at for check in origin.checks if check.at is not None), default=None)
            chosen_events(self._options.events, lines, at, spec, files.get(FILE))
        elif self._recorder is not None and running is not None:
            self._warn("These events are")
            output_events(self._options.events, self._recorder.log, running.result().checks, spec, files.get(FILE))
        if HISTORY in files and self._shows_saved and origin.history is not None:
            files[HISTORY].write(origin.history.content("the saved history"))
            if origin.history.omitted:
                tell(f"The last {origin.history.omitted:,} history lines exceeded the size limit and were not saved.")
        elif HISTORY in files and running is not None:
            self._warn("This history is")
            files[HISTORY].write(f"{line}\n".encode() for line in write_histories(running.histories))

    def _warn(self, subject: str) -> None:
        if self.divergence is not None:
            tell(f"{subject} from today's run, which is not the saved one.")

    def lines(self) -> Iterator[str]:
        """The report."""
        origin = self._stored.origin
        running = self._running
        if self.divergence is not None:
            yield str(self.divergence)
            yield from account(self._stored, self.divergence)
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
        if self.divergence is None and origin.verdict and self._end == self._stored.recording.until:
            first, *others = verdict_lines(origin.verdict, origin.checks)
            yield f"This is the saved run ({about(self._stored)}); its {first}"
            yield from (f"  {line}" for line in others)
            yield from self._second_opinion(running)
        yield from _state(running)
        if self.divergence is not None:
            yield from (f"  {line}" for line in verdict_lines(*verdict_of(of_the_systems(running.result().checks))))
        yield f"digest {running.digest}"

    def _second_opinion(self, running: Run) -> Iterator[str]:
        """Another release may have corrected a check, or added one, and so give another verdict."""
        origin = self._stored.origin
        if origin.release == this_release():
            return
        verdict, checks = verdict_of(of_the_systems(running.result().checks))
        before = {check.name for check in origin.checks if check.held is False} - {LIVENESS, STEPS}
        if before != {check.name for check in checks if check.held is False}:
            yield "Today's checks give another verdict:"
            yield from (f"  {line}" for line in verdict_lines(verdict, checks))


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


def replay_file(path: str, until: str | None, events: EventOptions = NO_EVENTS) -> str:
    """Repeat a recording. Returns its digest and the state of the servers."""
    return replay(path, Options(until, events)).text
