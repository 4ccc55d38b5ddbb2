"""The observers that options of `playground run` attach to a single run, and the use of what they have recorded.

They serve `--events`, `--json`, `--save` and `--verify-determinism`. Create `Recorders` before the run and pass its
`observers` to the run. Call `follow` as soon as the run exists, and the functions of this module once it has stopped.

`outputs` maps each option to its output file, and `FILE` is the name of the option `--events-to`. Modules that only
some options need are imported inside functions, so that a plain run starts quickly.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from nodes.observation import Observer, Watch
from playground.checks import CheckResult
from playground.cli.event_options import FILE
from playground.cli.handlers.run_options import Options
from playground.cluster import Origin, save
from playground.io import Output, visible
from playground.model import Spec
from playground.record import RunRecord
from playground.runner import Run
from playground.scripts.files import Scenario

if TYPE_CHECKING:
    from playground.cli.handlers.events import Recorder
    from playground.debugger import FirstRun
    from playground.debugger.saved_runs import OriginRecorder


class Recorders:
    """The observers that options add to a run. Each is None, and its module is not imported, unless it is needed."""

    def __init__(self, scenario: Scenario, options: Options, outputs: dict[str, Output]) -> None:
        self.events: Recorder | None = None
        """The recorder of the event log, for `--events` and `--json`."""
        self.origin: OriginRecorder | None = None
        """The collector of the record that `--save` stores."""
        self.first_run: FirstRun | None = None
        """The record of this run that `--verify-determinism` compares with a second run."""
        self.observers: list[Observer | Watch] = []

        if options.events.wanted or options.json:
            from playground.cli.handlers import events

            self.events = events.Recorder(scenario.spec, measured=options.json is not None)
            self.observers += self.events.observers

        if "--save" in outputs:
            from playground.debugger.saved_runs import OriginRecorder

            seed = scenario.seed if options.seed is None else options.seed
            self.origin = OriginRecorder(scenario.drawn_for_seed(seed).spec)
            self.observers += self.origin.observers

        self.observers += options.observers

        if options.verify:
            from playground.debugger import FirstRun

            self.first_run = FirstRun()
            self.observers.append(self.first_run.observe)

    def follow(self, run: Run) -> None:
        """Attach the recorders to the run's session, which did not exist when they were created."""
        if self.events is not None:
            self.events.follow(run.session)
        if self.origin is not None:
            self.origin.follow(run.session)

    def recording_with_record(self, run: Run, result: RunRecord) -> bytes:
        """Return the content of the file of `--save`."""
        assert self.origin is not None, "--save was given, and nothing was recorded"
        return save(run.recording, self.origin.origin(run, result)) + b"\n"

    def origin_after_error(self, run: Run, error: Exception) -> Origin:
        """Return the record of a run that an error has aborted before its checks."""
        assert self.origin is not None, "--save was given, and nothing was recorded"
        return self.origin.origin_after_error(run, error)


def write_events(
    recorder: Recorder, spec: Spec, result: RunRecord, options: Options, outputs: dict[str, Output]
) -> RunRecord:
    """Print or save the event log. Return the result with the relevant events attached to its findings."""
    from playground.cli.handlers.events import output_events
    from playground.debugger import with_evidence

    checks = with_evidence(result.checks, recorder.log, spec.clients)
    output_events(options.events, recorder.log, checks, spec, outputs.get(FILE))
    return msgspec.structs.replace(result, checks=checks)


def write_unchecked_events(recorder: Recorder | None, run: Run, options: Options, outputs: dict[str, Output]) -> None:
    """Save the event log of a run that an error has aborted before its checks."""
    from playground.cli.handlers.events import output_events

    assert recorder is not None, "events were asked for, and none were recorded"
    output_events(options.events, recorder.log, (), run.scenario.spec, outputs[FILE])


def verify_determinism(
    first_run: FirstRun, scenario: Scenario, options: Options, result: RunRecord
) -> tuple[RunRecord, list[str]]:
    """Repeat the run in another process, and compare the digests (the hashes of the two histories).

    Return the result, with a failed check added if the digests differ, and the lines that report the comparison.
    """
    second_run = first_run.repeat(scenario, options.seed, options.given)
    if second_run.digest == result.digest:
        return result, ["  ✓ determinism: a second run gave the same digest"]

    lines = [f"  ✗ determinism: a second run gave a different digest: {second_run.digest}"]
    lines += [f"    {visible(line)}" for line in second_run.difference]

    difference = [line.strip() for line in second_run.difference]
    detail = " ".join(["a second run gave a different digest.", *difference])
    checks = (*result.checks, CheckResult("determinism", "fail", detail))
    return msgspec.structs.replace(result, verdict="fail", checks=checks), lines
