"""Implements the command `playground run`, which runs scenarios and reports on them.

A *scenario* describes a cluster, its workload and its faults. `run_all` is the entry point, and works in three steps:

1. It makes a *plan* for each argument. A plan is either one `Scenario`, or a `Comparison` of many runs, as with
   `--compare`, `--seeds` and `--each-fault`. A comparison has several *designs*, each a combination of settings.
2. It rejects conflicting options and unwritable files, so that such errors do not surface only after a long run.
3. It executes the plans. `_run_one` runs and checks a single scenario, and writes its report and its files.

Standard output is reserved for the report: `say` writes there, and `tell` writes to standard error. Modules that only
some options need are imported inside functions, so that a plain run starts quickly.
"""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

import msgspec

from nodes.observation import Observer, Watch
from playground.checks.decision import EXIT_CODES
from playground.checks.verdict import CheckResult
from playground.cli.commands import planting
from playground.cli.event_options import FILE, EventOptions
from playground.cli.handlers.run_files import history_of, saved_after_an_error
from playground.cli.handlers.run_progress import RunProgress
from playground.debug.reports.cases import Suite, annotate, junit, suite_of
from playground.io.console import Report
from playground.io.errors import BUG, BadInput
from playground.io.escaping import as_argument, visible
from playground.io.garbage import freeze_loaded_code, with_lazy_collector
from playground.io.output_file import Output, outputs
from playground.io.signals import interrupts_noted
from playground.io.terminal import say, say_file, say_json, tell
from playground.runs.playing.evidence import ProgramWatcher, decided, evidence_of, must_show_work, refuse_gap
from playground.runs.playing.result import RunResult
from playground.runs.playing.run import Run
from playground.runs.playing.suspects import with_suspects_tested
from playground.runs.reports.json_report import as_json
from playground.runs.reports.terminal import print_report
from playground.runs.scenarios.built_in import is_built_in, source_of
from playground.runs.scenarios.compared_designs import (
    Alternatives,
    designs_of,
    first_design,
    read_alternatives,
    undecided,
)
from playground.runs.scenarios.planned_load import long_run_notice, planned_requests
from playground.runs.scenarios.scenario import Scenario, load, name_for_ci
from playground.runs.scenarios.single_fault import FAULT, KILL, NO_FAULT, SingleFault
from playground.runs.scenarios.what_if import edited
from playground.session.debugging import before_each_stop, debugging_on_a_terminal
from playground.session.own_code import OPTIONS, node_of
from playground.session.recording import save
from playground.session.settings_in_force import set_lines
from playground.session.spec import Spec
from playground.session.variation import as_options, values_by_key

if TYPE_CHECKING:
    from playground.cli.handlers.compare import Comparison, Request
    from playground.cli.handlers.events import Recorder
    from playground.debug.determinism import FirstRun
    from playground.debug.reports.page import Chapter
    from playground.debug.stored.saving import Notes

INTERRUPTED = 130
"""The exit code after Ctrl-C. As in a shell, it is 128 plus the number of SIGINT."""
EXIT_CODES_BY_SEVERITY = (EXIT_CODES["pass"], EXIT_CODES["undecided"], EXIT_CODES["fail"], BUG, INTERRUPTED)
"""The exit codes of runs, in order of increasing severity. A command with several runs exits with the most severe."""


class Options(msgspec.Struct, frozen=True):
    """The options of `playground run` that apply to each scenario.

    `json`, `history`, `save`, `junit` and `html` are the paths of output files, or None if they were not requested.
    """

    seed: int | None = None
    json: str | None = None
    history: str | None = None
    save: str | None = None
    verify: bool = False
    """Whether to repeat the run in another process, and compare the digests (`--verify-determinism`)."""
    given: str = ""
    """The path of the file that a scenario's steps refer to as `input` (`--input`)."""
    force: bool = False
    """Whether to overwrite an output file even if the same option did not write it."""
    verbose: bool = False
    events: EventOptions = EventOptions()
    junit: str | None = None
    html: str | None = None
    observers: tuple[Observer, ...] = ()
    """Additional observers to attach to each run."""
    tells_effort: bool = False
    """Whether every scenario needs evidence of activity to pass, and not only those that `must_show_work` selects."""

    @property
    def prints_json(self) -> bool:
        """Whether the JSON report replaces the text report on standard output (`--json -`)."""
        return self.json == "-"


class JointReports:
    """The reports that cover all runs of one command: CI annotations, a JUnit file and an HTML page.

    `outputs` has the output files by option, and `speak` prints one line of annotation.
    """

    def __init__(self, outputs: dict[str, Output], speak: Callable[[str], None]) -> None:
        self._outputs = outputs
        self._print_line = speak
        self._suites: list[Suite] = []
        self._chapters: list[Chapter] = []

    def add(self, running: Run, result: RunResult, wall_seconds: float) -> None:
        """Add a finished run, and rewrite the files so that they exist even if the next run crashes."""
        suite = suite_of(result, wall_seconds)
        self._suites.append(suite)
        for case in suite.cases:
            annotate(running.scenario, case, self._print_line)

        junit_file = self._outputs.get("--junit")
        if junit_file:
            junit_file.write(junit(self._suites))

        html_file = self._outputs.get("--html")
        if html_file:
            from playground.debug.reports.page import chapter, page

            self._chapters.append(chapter(running, result))
            html_file.write(page(self._chapters))


# ---------------------------------------------------------------- entry points


def run_all(
    names: list[str],
    options: Options,
    profile: str | None = None,
    settings: Sequence[str] = (),
    comparing: Request | None = None,
) -> int:
    """Run each named scenario, once or as a comparison, and return the most severe exit code.

    `profile` selects the random faults, and `settings` has the values of `--set`. `comparing` has the options that ask
    for multiple runs, such as `--compare` and `--seeds`, or is None if there are none.
    """
    options.events.check()

    is_varied = bool(profile or settings or comparing)
    if not is_varied:
        exit_code = _retry_saved_failure(names, options)
        if exit_code is not None:
            return exit_code

    plans = [_plan(name, options, profile, settings, comparing) for name in names]
    outputs = _output_files(options, names)
    _reject_conflicting_options(plans, options)
    _announce_long_runs(plans)

    print_annotation = tell if options.prints_json else say
    joint_reports = JointReports(outputs, speak=print_annotation)

    exit_codes = []
    freeze_loaded_code()
    with with_lazy_collector():
        for plan in plans:
            if isinstance(plan, Scenario):
                # Keep any `--plant` option, so that the report's `repeat:` command injects the same bug.
                scenario = msgspec.structs.replace(plan, typed=plan.typed + planting())
                exit_code = _run_one(scenario, options, outputs, joint_reports)
            else:
                exit_code = _run_comparison(plan, options, outputs)
            exit_codes.append(exit_code)
            if exit_code == INTERRUPTED:
                break
    return max(exit_codes, key=EXIT_CODES_BY_SEVERITY.index)


def print_script(names: Sequence[str]) -> int:
    """Print the source of a built-in scenario (`--show-script`), and return the exit code."""
    if len(names) != 1:
        raise BadInput("--show-script works with one scenario only")

    name = name_for_ci(load(names[0]))  # The name of a system stands for its first scenario.
    if not is_built_in(name):
        raise BadInput(f'--show-script prints a scenario from "playground list", and {visible(names[0])} is not listed')

    say_file(source_of(name).rstrip("\n"))
    return 0


def print_settings(names: Sequence[str], settings: Sequence[str]) -> int:
    """Print all settings of a scenario's cluster as a script header (`--show-settings`). Return the exit code."""
    if len(names) != 1:
        raise BadInput("--show-settings works with one scenario only")

    scenario = edited(load(names[0], settings), settings)
    lines = []
    if scenario.cluster:
        lines.append(f"use {scenario.cluster}")
    lines += set_lines(scenario.spec)
    say("\n".join(visible(line) for line in lines))
    return 0


def _retry_saved_failure(names: list[str], options: Options) -> int | None:
    """Treat `run FILE --node CODE` as `test CODE FILE`, if FILE is a saved failure.

    Return the exit code, or None if the command is not of that form.
    """
    node_options = OPTIONS.get()
    is_single_file = len(names) == 1 and os.path.isfile(names[0])
    if not node_options.node or not is_single_file:
        return None
    if node_options.changes or options.events.wanted or options.json or _output_files(options, names):
        return None

    from playground.cli.handlers.test import retest_saved_failure

    return retest_saved_failure(names[0], node_options.node)


# ---------------------------------------------------------------- planning


def _plan(
    name: str, options: Options, profile: str | None, settings: Sequence[str], comparing: Request | None
) -> Scenario | Comparison:
    """Decide what to run for one argument. `--compare` and `--set` override a script's value for the same setting."""
    option_alternatives = read_alternatives(comparing.texts, "--compare") if comparing else ()
    for compared in option_alternatives:
        if compared.key in values_by_key(settings):
            raise BadInput(f"--set and --compare both specify {visible(compared.key)}; use only one of them")

    explicit_settings = (*settings, *first_design(option_alternatives))
    tries_each_fault = comparing is not None and comparing.each_fault
    settings_to_load = (*explicit_settings, NO_FAULT.setting) if tries_each_fault else explicit_settings
    scenario = load(name, settings_to_load).with_profile(profile)

    script_alternatives = scenario.source.alternatives if scenario.source else ()
    alternatives = (*undecided(script_alternatives, explicit_settings), *option_alternatives)

    if comparing and tries_each_fault:
        return _plan_each_fault(scenario, options, settings, alternatives, comparing)
    if alternatives or comparing:
        return _plan_comparison(scenario, options, settings, alternatives, comparing)
    return edited(scenario, settings)


def _plan_each_fault(
    scenario: Scenario,
    options: Options,
    settings: Sequence[str],
    alternatives: Sequence[Alternatives],
    comparing: Request,
) -> Comparison:
    """Plan `--each-fault`, which runs the scenario once for every single fault."""
    from playground.cli.handlers.each_fault import EachFault

    if alternatives:
        example_options = as_options(first_design(alternatives))
        raise BadInput(f"--each-fault tests one configuration; choose it with{example_options}")
    if FAULT in values_by_key(settings):
        raise BadInput(f"--set {FAULT} selects a single run, so it cannot be combined with --each-fault")

    example_fault = SingleFault(KILL, scenario.spec.nodes[0])
    example_option = as_options([example_fault.setting]).strip()
    _reject_single_run_options(options, f"{example_option} in place of --each-fault")
    return EachFault(scenario, settings, comparing, options.seed)


def _plan_comparison(
    scenario: Scenario,
    options: Options,
    settings: Sequence[str],
    alternatives: Sequence[Alternatives],
    comparing: Request | None,
) -> Comparison:
    """Plan the runs of several designs, several seeds, or both."""
    if not alternatives and comparing and comparing.seeds is None:
        raise BadInput("--jobs and --dask distribute multiple runs, so they require --seeds or --compare")

    from playground.cli.handlers.compare import Comparison, Request

    how_to_choose_one = as_options(first_design(alternatives)).strip()
    if not how_to_choose_one:
        how_to_choose_one = "--seed in place of --seeds"
    _reject_single_run_options(options, how_to_choose_one)

    designs = designs_of(alternatives, "--compare")
    request = Request() if comparing is None else comparing
    return Comparison(scenario, settings, designs, request, options.seed)


def _announce_long_runs(plans: Sequence[Scenario | Comparison]) -> None:
    """Warn the user if the planned requests will take long to simulate. A comparison counts with one seed only."""
    request_count = 0.0
    for plan in plans:
        scenarios = [plan] if isinstance(plan, Scenario) else plan.scenarios
        for scenario in scenarios:
            request_count += planned_requests(scenario.spec, scenario.lines)

    notice = long_run_notice(request_count)
    if notice:
        tell(notice)


def _reject_single_run_options(options: Options, how_to_choose_one: str) -> None:
    """Raise BadInput if an option of a comparison applies only to a single run.

    `how_to_choose_one` names the options that would select a single run, for the error message.
    """
    uses_files = options.history or options.save or options.given
    if uses_files or options.verify or options.events.wanted or planting():
        flags = "--history, --save, --input, --events, --plant and --verify-determinism"
        raise BadInput(f"{flags} are for one run; choose it with {how_to_choose_one}")


def _reject_conflicting_options(plans: Sequence[Scenario | Comparison], options: Options) -> None:
    """Raise BadInput if two results would go to the same file, or to standard output."""
    if len(plans) > 1:
        has_comparison = not all(isinstance(plan, Scenario) for plan in plans)
        if has_comparison and (options.junit or options.html):
            raise BadInput("with --seeds or a comparison, --junit and --html work with one scenario only")

        single_scenario_paths = (options.json, options.history, options.save, options.given, options.events.file)
        if any(single_scenario_paths):
            raise BadInput(f"--json, --history, --save, {FILE} and --input work with one scenario only")

    if options.prints_json and options.events.shown:
        raise BadInput(f"--json - and --events both use stdout; write the events to a file with {FILE} FILE")


def _output_files(options: Options, names: list[str]) -> dict[str, Output]:
    """Return the output files, by option. Raise BadInput if one of them cannot be written."""
    paths = {
        "--json": None if options.prints_json else options.json,
        "--history": options.history,
        "--save": options.save,
        FILE: options.events.file,
        "--junit": options.junit,
        "--html": options.html,
    }
    return outputs(paths, force=options.force, inputs=(*names, options.given))


# ---------------------------------------------------------------- running


def _run_comparison(comparison: Comparison, options: Options, outputs: dict[str, Output]) -> int:
    """Execute the runs of a comparison, report those that have finished, and return the exit code."""
    # The text report may take shortcuts, such as ending a steady run early. Machine-readable output needs full runs.
    is_exact = bool(options.json or options.junit)
    is_complete = comparison.run(options.prints_json, options.verbose, is_exact)
    exit_code = comparison.report(outputs, options.prints_json, options.verbose)
    return exit_code if is_complete else INTERRUPTED


class _Recorders:
    """The observers that options add to a run. Each is None, and its module is not imported, unless it is needed."""

    def __init__(self, scenario: Scenario, options: Options, outputs: dict[str, Output]) -> None:
        self.events: Recorder | None = None
        """The recorder of the event log, for `--events` and `--json`."""
        self.notes: Notes | None = None
        """The collector of the metadata that `--save` stores with the recording."""
        self.first_run: FirstRun | None = None
        """The record of this run that `--verify-determinism` compares with a second run."""
        self.observers: list[Observer | Watch] = []

        if options.events.wanted or options.json:
            from playground.cli.handlers import events

            self.events = events.Recorder(scenario.spec, measured=options.json is not None)
            self.observers += self.events.observers

        if "--save" in outputs:
            from playground.debug.stored import saving

            seed = scenario.seed if options.seed is None else options.seed
            self.notes = saving.Notes(scenario.drawn_for_seed(seed).spec)
            self.observers += self.notes.observers

        self.observers += options.observers

        if options.verify:
            from playground.debug import determinism

            self.first_run = determinism.FirstRun()
            self.observers.append(self.first_run.observe)

    def follow(self, run: Run) -> None:
        """Attach the recorders to the run's session, which did not exist when they were created."""
        if self.events is not None:
            self.events.follow(run.session)
        if self.notes is not None:
            self.notes.follow(run.session)


def _run_one(scenario: Scenario, options: Options, outputs: dict[str, Output], joint_reports: JointReports) -> int:
    """Run and check one scenario, write its report and its files, and return the exit code."""
    started_at = time.perf_counter()
    recorders = _Recorders(scenario, options, outputs)
    progress = RunProgress(scenario)
    observers = (*recorders.observers, *progress.observers)

    with (
        debugging_on_a_terminal(),
        contextlib.closing(progress),
        Run.guarded(scenario, options.seed, observers=observers, given=options.given) as run,
        saved_after_an_error(
            lambda: run,
            outputs,
            {FILE: lambda: _write_unchecked_events(recorders.events, run, options, outputs)},
        ),
    ):
        recorders.follow(run)
        programs = ProgramWatcher(run)
        interrupted = _run_to_end(run, progress)
        result = run.result(interrupted=interrupted)

    # Add the analyses that only a report needs.
    if not interrupted and (options.tells_effort or must_show_work(run)):
        result = decided(result, evidence_of(run, result, programs))
    result = run.with_overview(result)
    result = with_suspects_tested(result, scenario)

    event_counts: dict[str, Any] = {}
    if recorders.events is not None:
        result = _write_events(recorders.events, scenario.spec, result, options, outputs)
        event_counts = recorders.events.numbers()
    wall_seconds = time.perf_counter() - started_at

    if recorders.notes is not None:
        saved_run = save(run.recording, recorders.notes.origin(run, result))
        outputs["--save"].write(saved_run + b"\n")

    determinism_lines: Sequence[str] = ()
    if recorders.first_run is not None and not interrupted:
        result, determinism_lines = _verify_determinism(recorders.first_run, scenario, options, result)

    _write_reports(run, result, wall_seconds, options, outputs, event_counts)
    for line in determinism_lines:
        tell(line)
    joint_reports.add(run, result, wall_seconds)

    if interrupted:
        return INTERRUPTED
    if result.verdict != "pass":
        # A user's program is not at fault if it failed on a request that the simulator does not support.
        refuse_gap(programs.gap(result), "the run has failed")
    return result.exit_code


def _run_to_end(run: Run, progress: RunProgress) -> bool:
    """Run the simulation to its end while displaying progress. Return True if Ctrl-C interrupted it.

    A run stops only between *turns* (a node's handling of one event), because half a turn could look like a violation.
    """
    with interrupts_noted() as interrupted:
        before_each_stop(progress.close)
        for now in run.go_on():
            progress.move(now)
            if interrupted():
                return True
    return False


def _verify_determinism(
    first_run: FirstRun, scenario: Scenario, options: Options, result: RunResult
) -> tuple[RunResult, list[str]]:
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


# ---------------------------------------------------------------- reporting


def _write_events(
    recorder: Recorder, spec: Spec, result: RunResult, options: Options, outputs: dict[str, Output]
) -> RunResult:
    """Print or save the event log. Return the result with the relevant events attached to its findings."""
    from playground.cli.handlers.events import hand_out
    from playground.debug.event_report import with_evidence

    checks = with_evidence(result.checks, recorder.log, spec.clients)
    hand_out(options.events, recorder.log, checks, spec, outputs.get(FILE))
    return msgspec.structs.replace(result, checks=checks)


def _write_unchecked_events(recorder: Recorder | None, run: Run, options: Options, outputs: dict[str, Output]) -> None:
    """Save the event log of a run that an error has aborted before its checks."""
    from playground.cli.handlers.events import hand_out

    assert recorder is not None, "events were asked for, and none were recorded"
    hand_out(options.events, recorder.log, (), run.scenario.spec, outputs[FILE])


def _write_reports(
    run: Run,
    result: RunResult,
    wall_seconds: float,
    options: Options,
    outputs: dict[str, Output],
    event_counts: dict[str, Any],
) -> None:
    """Write the files of `--history` and `--json`, and print the report as JSON or as text."""
    if "--history" in outputs:
        outputs["--history"].write(history_of(run, result.not_done))
    if "--json" in outputs:
        outputs["--json"].write(as_json(result, wall_seconds, event_counts) + b"\n")

    if options.prints_json:
        say_json(as_json(result, wall_seconds, event_counts).decode())
        return

    failure_trace: Sequence[str] = ()
    if result.verdict == "fail" and not options.events.shown:
        from playground.debug.event_report import story_of

        failure_trace = story_of(run, result)

    advice = _save_unrepeatable_failure(run, result, outputs)
    print_report(result, wall_seconds, Report(), options.verbose, failure_trace, advice)


def _save_unrepeatable_failure(run: Run, result: RunResult, outputs: dict[str, Output]) -> str:
    """Save the recording of a failed run that its seed cannot reproduce, since nothing else can explain it.

    Return the command to suggest to the user, or "" for any other run.
    """
    if result.verdict != "fail":
        return ""
    is_reproducible = all(getattr(section.facts, "reproducible", True) for section in result.sections)
    if is_reproducible:
        return ""

    from playground.extras.own_code.saving import written

    try:
        node = node_of(run.scenario.spec)
        save_file = outputs.get("--save")
        path = save_file.path if save_file else written(save(run.recording), None, node, ".json")
    except BadInput:
        return f"{result.repeat} --save run.json"
    return f"playground why {as_argument(path)}"
