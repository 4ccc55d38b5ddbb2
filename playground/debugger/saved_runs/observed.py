"""Creates the record of a run from what the dashboard has observed of it, without a replay."""

from pathlib import Path

from playground.cluster import Accepted, Origin, PackedLines, Recording, has_events, replace_record
from playground.cluster.event_log import violations
from playground.debugger.saved_runs.saving import fingerprint_of, only_allowing, report_line, verdict_of, with_script
from playground.debugger.sharing import history_of
from playground.io import this_release
from playground.language import write_condition
from playground.live_report import ObservedRun, failed_live_checks, whole_record
from playground.scripts.files import Expectations

MOST_REQUESTS = 10_000
"""The most requests for which one save builds timelines, in all branches together. They take about half a second."""


def is_observed(recording: Recording, run: ObservedRun) -> bool:
    """Return whether the run stands at the very end of the recording."""
    session = run.recorder.session
    next_at = session.world.next_at()
    if session.world.now != recording.until or (next_at is not None and next_at <= recording.until):
        return False
    return history_of(session.interventions) == history_of(recording.interventions)


def observed_origin(recording: Recording, run: ObservedRun, expect: Expectations | None, branches: int = 1) -> Origin:
    """Return the record of a run that `is_observed`, and is saved as one of so many `branches`.

    `expect` has what its scenario accepts.
    """
    recorder, archive = run
    expect = only_allowing(expect or Expectations(), recording)
    checks = failed_live_checks(recorder, expect.may_fail)
    checkpoints = archive.checkpoints.up_to(recording.until)
    stats = archive.statistics.stats(recorder, archive.operations)
    result = whole_record(recorder, checks, stats, checkpoints[-1].digest, MOST_REQUESTS // branches)
    files, libraries = fingerprint_of(recording.spec)
    return Origin(
        this_release(),
        *verdict_of(checks),
        checkpoints,
        history=archive.history(),
        events=archive.events(violations(checks, recording.until)),
        files=files,
        libraries=libraries,
        report=PackedLines.of([report_line(result)]),
        unchecked=Accepted(expect.may_fail, tuple(map(write_condition, expect.conditions))),
    )


def add_observed_record(
    path: Path, recording: Recording, source: Origin, run: ObservedRun, expect: Expectations | None, branches: int
) -> None:
    """Add the record to a file of `keep_recording` with this `source`, unless it has one. Raises BadInput."""
    if not has_events(path):
        origin = observed_origin(recording, run, expect, branches)
        replace_record(path, recording, with_script(origin, source, recording))
