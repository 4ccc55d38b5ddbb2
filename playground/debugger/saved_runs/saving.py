"""Creates the record of a run, its `Origin`, for the file that stores it."""

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from msgspec.structs import replace

from nodes.observation import Observer
from playground.checks import CheckResult, NotDone, write_histories
from playground.cluster import (
    EXCEPTION,
    Checkpoints,
    Crash,
    Origin,
    PackedLines,
    Recording,
    SavedCheck,
    SavedNote,
    Session,
    StoredRun,
    Verdict,
    has_events,
    how_to_see,
    keep_recording,
    replace_record,
)
from playground.cluster.event_log import RunLog, json_lines, together, violations
from playground.debugger.sharing import Preface, upcoming_captions
from playground.io import BadInput, RunFailed, brief, this_release
from playground.model import Spec
from playground.record import LIVENESS, STEPS, RunRecord, outcome_of
from playground.report import as_json, complaint_of
from playground.runner import Run, check_names, played
from playground.scripts.files import Expectations, Scenario
from playground.system_api import system_of, with_bug

LONGEST_DETAIL = 500
MOST_NAMED = 5


class OriginRecorder:
    """The collector of a run's record. Give the run its `observers`, and then `follow` the run's session.

    Unless `whole`, the history, the event log and the report are omitted, as they are in a share line.
    """

    def __init__(self, spec: Spec, whole: bool = True) -> None:
        self._checkpoints = Checkpoints()
        self._log = RunLog(spec.services) if whole else None
        self.observers: tuple[Observer, ...] = (self._checkpoints.observe, *([self._log] if self._log else []))

    def follow(self, session: Session) -> None:
        """Let the event log name the commands of this session."""
        if self._log is not None:
            self._log.follow(session)

    def origin(self, running: Run, result: RunRecord, checks: Sequence[CheckResult] | None = None) -> Origin:
        """The origin of the run, which has ended. `checks` replace those of the result."""
        checks = result.checks if checks is None else checks
        end = running.session.world.now
        running.session.run_until(end)  # A replay finishes the last instant, which Ctrl-C may have cut short.
        files, libraries = fingerprint_of(running.session.spec)
        checkpoints = self._checkpoints.up_to(end)
        origin = Origin(this_release(), *verdict_of(checks), checkpoints, files=files, libraries=libraries)
        source = script_of(running)
        origin = replace(origin, script=source.script, notes=source.notes)
        if self._log is not None:
            history = _packed_history(running, result.not_done)
            events = _packed_events(self._log, checks, end)
            report = PackedLines.of([report_line(replace(result, checks=tuple(checks)))])
            origin = replace(origin, history=history, events=events, report=report)
        given = len(result.faults) + len(result.requests)
        has_settled = result.digest == running.digest and given < len(running.session.interventions)
        return replace(origin, settles_from=given) if has_settled else origin

    def origin_after_error(self, running: Run, error: Exception) -> Origin:
        """Return the record up to an exception. It has no digests, because the run's last instant is incomplete."""
        if isinstance(error, BadInput | RunFailed) and not isinstance(error, Crash):
            checks = [CheckResult(EXCEPTION, "unknown", f"the run could not continue: {error}")]
        else:
            crash = error if isinstance(error, Crash) else Crash(error, running.recording)
            checks = [crash.as_check()]
        origin = Origin(this_release(), *verdict_of(checks), script=Preface.of(running.scenario).saved)
        if self._log is not None:
            # The exception may have come from the event log or the history, and the run must be saved all the same.
            with suppress(Exception):
                origin = replace(origin, events=_packed_events(self._log, checks, running.session.world.now))
            with suppress(Exception):
                origin = replace(origin, history=_packed_history(running, ()))
        return origin


def script_of(run: Run | Scenario) -> Origin:
    """Return an origin with only the chaos script, if there is one. A finished run also has its captions as notes."""
    if isinstance(run, Scenario):
        return Origin(this_release(), script=Preface.of(run).saved)
    notes = tuple(_captions_of(run)) if run.has_ended else ()
    return replace(script_of(run.scenario), notes=notes)


def _captions_of(run: Run) -> Iterator[SavedNote]:
    """Place each caption at the start of the step below it, or at the end of the steps if there is none."""
    for caption in upcoming_captions(run.scenario):
        if caption.step is None:
            steps = run.recording_before_settling
            yield SavedNote(steps.until, len(steps.interventions), caption.text, caption.markup)
        elif start := run.script.starts.get(caption.step):
            yield SavedNote(start.at, start.commands, caption.text, caption.markup)


def with_script(origin: Origin, source: Origin, recording: Recording) -> Origin:
    """Give a recording's origin the script and the notes of `source`, which belongs to the same or a longer run."""
    return replace(origin, script=source.script, notes=notes_within(source, recording))


def notes_within(origin: Origin, recording: Recording) -> tuple[SavedNote, ...]:
    """Return the notes that the recording reaches."""
    commands = len(recording.interventions)
    return tuple(note for note in origin.notes if note.at <= recording.until and note.commands <= commands)


def report_line(result: RunRecord) -> bytes:
    """Encode a result like `playground run --json`, with a wall time of 0, so that equal runs give equal files."""
    return as_json(result, wall_seconds=0) + b"\n"


def _packed_history(running: Run, not_done: Iterable[NotDone]) -> PackedLines:
    return PackedLines.of([f"{line}\n".encode() for line in write_histories(running.histories, not_done)])


def _packed_events(log: RunLog, checks: Sequence[CheckResult], end: int) -> PackedLines:
    """Pack the events with the violations. A log that is too long keeps those around the first violation."""
    violated = violations(checks, end)
    lines = together(log.lines, violated)
    wanted = bisect_left(lines, violated[0].at, key=lambda line: line.at) if violated else len(lines)
    return PackedLines.of([json_lines([line]) for line in lines], wanted)


def origin_of(
    recording: Recording, result: RunRecord | None = None, whole: bool = True, expect: Expectations | None = None
) -> Origin:
    """Replay a run of this release for its origin. The verdict is that of `result`, or else of the systems' checks.

    `expect` has what the scenario that made the run accepts of those checks; see `expectations_for_replay`.

    A run that ends in an exception must still be saved. Its verdict is "fail", unless it did not even start.
    """
    recorder = OriginRecorder(recording.spec, whole)
    if expect is not None:
        expect = only_allowing(expect, recording)
    running: Run | None = None
    try:
        with with_bug(recording.plant), Run.guarded(recording, observers=recorder.observers, expect=expect) as running:
            recorder.follow(running.session)
            running.play()
            if result is not None:
                return recorder.origin(running, result)
            result = running.with_overview(running.result()) if whole else running.result()
            return recorder.origin(running, result, of_the_systems(result.checks))
    except (BadInput, RunFailed) as error:
        return Origin(this_release()) if running is None else recorder.origin_after_error(running, error)


def only_allowing(expect: Expectations, recording: Recording) -> Expectations:
    """Allow the failures that are required, since the recording may end too early to show them."""
    may_fail = tuple(name for name in check_names(recording.spec) if name in (*expect.fails, *expect.may_fail))
    return Expectations(may_fail=may_fail, conditions=expect.conditions)


def keep_with_record(
    recording: Recording,
    result: RunRecord | None = None,
    source: Origin | None = None,
    expect: Expectations | None = None,
) -> Path:
    """Save a run among the user's files, with the verdict that `origin_of` gives, and return its path. Raises BadInput.

    The recipe, and the script and notes of `source`, are written first, because the replay for the record may be
    interrupted. A file that already has the run keeps its record, which may be that of an earlier release.
    """
    source = source or Origin(this_release())
    path = keep_recording(recording, source)
    if not has_events(path):
        replace_record(path, recording, with_script(origin_of(recording, result, expect=expect), source, recording))
    return path


def how_to_replay(recording: Recording, result: RunRecord | None = None) -> str:
    """Save a run with its record, and return the command that replays it, or why it could not be saved."""
    with suppress(BadInput):  # `how_to_see` reports it.
        keep_with_record(recording, result)
    return how_to_see(recording)


def stored_run_of(scenario: Scenario) -> StoredRun:
    """Play the scenario, for its recording and what a share line says about it. Raises BadInput."""
    recorder = OriginRecorder(scenario.spec, whole=False)
    running = played(scenario, recorder.observers)
    return StoredRun(running.recording, recorder.origin(running, running.result()))


def of_the_systems(checks: Sequence[CheckResult]) -> list[CheckResult]:
    """The checks that apply to a recording, which ends where it was saved and has no steps."""
    return [check for check in checks if check.name not in (LIVENESS, STEPS)]


def verdict_of(checks: Sequence[CheckResult]) -> tuple[Verdict, tuple[SavedCheck, ...]]:
    """The verdict of a run with these checks, and those among them that have something to report."""
    telling = tuple(_saved(check) for check in checks if not check.holds or check.verdict != "pass")
    return outcome_of(checks), telling


def _saved(check: CheckResult) -> SavedCheck:
    detail = brief(complaint_of(check).removeprefix(f"{check.name}: "), LONGEST_DETAIL)
    at = check.findings[0].at if check.findings else None
    return SavedCheck(check.name, check.verdict, check.holds, check.expected, detail, at)


def fingerprint_of(spec: Spec) -> tuple[dict[str, str], dict[str, str]]:
    """The `files` and the `libraries` of an origin."""
    files: dict[str, str] = {}
    libraries: dict[str, str] = {}
    for service in spec.services:
        hashes, versions = system_of(service.kind).user_code.fingerprint(service)
        files |= hashes
        libraries |= versions
    return files, libraries


def changes_since(stored: StoredRun) -> str:
    """A clause that names the files and libraries that have changed; empty if none has."""
    origin = stored.origin
    if not origin.files and not origin.libraries:
        return ""
    files, libraries = fingerprint_of(stored.recording.spec)
    changes = [f"{brief(path)} has changed" for path, saved in origin.files.items() if files.get(path) != saved]
    for name, saved in origin.libraries.items():
        if libraries.get(name) != saved:
            now = f"is {libraries[name]} now" if name in libraries else "is not used or not installed now"
            changes.append(f"{brief(name)} was {brief(saved)} and {now}")
    more = f", and {len(changes) - MOST_NAMED} more" if len(changes) > MOST_NAMED else ""
    return ", and ".join(changes[:MOST_NAMED]) + more
