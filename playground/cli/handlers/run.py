"""Implements the command `playground run`, which runs scenarios and reports on them.

A *scenario* describes a cluster, its workload and its faults. `run_all` is the entry point, and works in three steps:

1. It makes a *plan* for each argument. A plan is either one `Scenario`, or a `Comparison` of many runs, as with
   `--compare`, `--seeds` and `--each-fault`. A comparison has several *designs*, each a combination of settings.
   The output of Kafka's tools has a plan of its own, `RealCluster`.
2. It rejects conflicting options and unwritable files, so that such errors do not surface only after a long run.
3. It executes the plans. `_run_one` runs and checks a single scenario, and writes its report and its files.

`run_options` defines and validates the options, and `run_recorders` has the observers that they add to a run. `outputs`
always maps an option, such as "--save", to its file, and has only the options that were given.

`say` writes results to standard output, and `tell` writes notices to standard error. Modules that only some options
need are imported inside functions, so that a plain run starts quickly.
"""

from __future__ import annotations

import os
import time
from collections.abc import Sequence
from contextlib import closing
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from playground.checks import EXIT_CODES
from playground.cli.commands import plant_option
from playground.cli.event_options import FILE
from playground.cli.handlers.loading import load_argument
from playground.cli.handlers.run_files import history_of, saved_after_an_error
from playground.cli.handlers.run_options import (
    Options,
    output_files,
    reject_conflicting_options,
    reject_single_run_options,
)
from playground.cli.handlers.run_progress import RunProgress
from playground.cli.handlers.run_recorders import Recorders, verify_determinism, write_events, write_unchecked_events
from playground.cluster import debugging_on_a_terminal, save
from playground.config import OPTIONS, as_options, node_of, set_lines, values_by_key
from playground.io import (
    BUG,
    EXIT_INTERRUPTED,
    BadInput,
    Output,
    as_argument,
    freeze_loaded_code,
    interrupts_noted,
    prints_report,
    say,
    say_file,
    showing_progress,
    tell,
    visible,
    with_lazy_collector,
)
from playground.record import RunRecord
from playground.report import RunReports, report_of, reports_as_json, run_document
from playground.runner import (
    ProgramWatcher,
    Run,
    evidence_of,
    refuse_gap,
    requires_evidence,
    with_evidence_verdict,
    with_suspects_tested,
)
from playground.scripts.files import (
    FAULT,
    KILL,
    NO_FAULT,
    Alternatives,
    Scenario,
    SingleFault,
    announce_cost,
    designs_of,
    edited,
    first_design,
    is_built_in,
    is_kafka_output,
    load,
    read_alternatives,
    script_of_output,
    source_of,
    unfixed_alternatives,
    users_text,
)
from playground.text import Document, Report, print_document

if TYPE_CHECKING:
    from playground.cli.handlers.compare import Comparison, Request
    from playground.cli.handlers.real_cluster import RealCluster
    from playground.export import Chapter
    from playground.report import Suite

EXIT_CODES_BY_SEVERITY = (EXIT_CODES["pass"], EXIT_CODES["undecided"], EXIT_CODES["fail"], BUG, EXIT_INTERRUPTED)
"""The exit codes of runs, in order of increasing severity. A command with several runs exits with the most severe."""


class JointReports:
    """The reports that cover all runs of one command: CI annotations, and files in JUnit, Markdown and HTML.

    `outputs` has the output files by option.
    """

    def __init__(self, outputs: dict[str, Output]) -> None:
        self._outputs = outputs
        self._suites: list[Suite] = []
        self._chapters: list[Chapter] = []
        self._documents: list[Document] = []

    def add(self, running: Run, reports: RunReports, wall_seconds: float) -> None:
        """Add a finished run, and rewrite the files so that they exist even if the next run is killed."""
        result = reports.result
        if "--junit" in self._outputs or result.outcome != "pass":
            # Imported lazily, because a run that passes has no annotations.
            from playground.report import annotate, suite_of

            suite = suite_of(result, wall_seconds)
            self._suites.append(suite)
            for case in suite.cases:
                annotate(running.scenario.name, running.scenario.where, case, say)

        if "--markdown" in self._outputs:
            self._documents.append(run_document(reports.brief, is_full=True))

        if "--html" in self._outputs:
            from playground.export import chapter

            self._chapters.append(chapter(running, result, reports=reports))

        self._write({option: output for option, output in self._outputs.items() if output.is_file})

    def close(self) -> None:
        """Write the reports that go to streams, which cannot be rewritten."""
        self._write({option: output for option, output in self._outputs.items() if not output.is_file})

    def _write(self, outputs: dict[str, Output]) -> None:
        if "--junit" in outputs and self._suites:
            from playground.report import as_junit_xml

            outputs["--junit"].write(as_junit_xml(self._suites))

        if "--markdown" in outputs and self._documents:
            from playground.text import as_markdown

            outputs["--markdown"].write(as_markdown(self._documents).encode())

        if "--html" in outputs and self._chapters:
            from playground.export import render_report_page

            outputs["--html"].write(render_report_page(self._chapters))


# ---------------------------------------------------------------- entry points


@showing_progress("Running")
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
    outputs = output_files(options, names)
    reject_conflicting_options(plans, options)
    _announce_long_runs(plans)

    exit_codes = []
    # Make garbage collection cheaper. Freeze before the first cluster exists, because frozen objects are never freed.
    freeze_loaded_code()
    with with_lazy_collector(), closing(JointReports(outputs)) as joint_reports:
        for plan in plans:
            if isinstance(plan, Scenario):
                # Keep any `--plant` option, so that the report's `repeat:` command injects the same bug.
                scenario = msgspec.structs.replace(plan, typed=plan.typed + plant_option())
                exit_code = _run_one(scenario, options, outputs, joint_reports)
            else:
                exit_code = plan.execute(options, outputs)
            exit_codes.append(exit_code)
            if exit_code == EXIT_INTERRUPTED:
                break
    return max(exit_codes, key=EXIT_CODES_BY_SEVERITY.index)


def print_script(names: Sequence[str]) -> int:
    """Print a built-in scenario, or the script for Kafka's output (`--show-script`). Return the exit code."""
    if len(names) != 1:
        raise BadInput("--show-script works with one scenario only")

    text = users_text(names[0])
    if text is not None and is_kafka_output(text):
        say_file(script_of_output(text, visible(names[0])).rstrip("\n"))
        return 0

    name = load(names[0], (), text).typed  # The name of a system stands for its first scenario.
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

    Return the exit code, or None if the file should be run as an ordinary scenario.
    """
    node_options = OPTIONS.get()  # The options for the user's own server code, such as `--node`.
    is_single_file = len(names) == 1 and os.path.isfile(names[0])
    if not node_options.node or not is_single_file:
        return None
    if node_options.changes or options.events.wanted or options.json or output_files(options, names):
        return None

    from playground.cli.handlers.test import retest_saved_failure

    return retest_saved_failure(names[0], node_options.node)


# ---------------------------------------------------------------- planning


def _plan(
    name: str, options: Options, profile: str | None, settings: Sequence[str], comparing: Request | None
) -> Scenario | Comparison | RealCluster:
    """Decide what to run for one argument. `--compare` and `--set` override a script's value for the same setting."""
    text = users_text(name)
    if text is not None and is_kafka_output(text) and FAULT not in values_by_key(settings):
        from playground.cli.handlers.real_cluster import RealCluster

        return RealCluster(name, text, options, profile, settings, comparing)

    option_alternatives = read_alternatives(comparing.texts, "--compare") if comparing else ()
    for compared in option_alternatives:
        if compared.key in values_by_key(settings):
            raise BadInput(f"--set and --compare both specify {visible(compared.key)}; use only one of them")

    # Loading needs settings only to resolve the nodes and zones that a script names, so any one design will do.
    explicit_settings = (*settings, *first_design(option_alternatives))
    tries_each_fault = comparing is not None and comparing.each_fault
    settings_to_load = (*explicit_settings, NO_FAULT.setting) if tries_each_fault else explicit_settings
    scenario = load_argument(name, settings_to_load, text).with_profile(profile)

    script_alternatives = scenario.source.alternatives if scenario.source else ()
    not_overridden = unfixed_alternatives(script_alternatives, explicit_settings)
    alternatives = (*not_overridden, *option_alternatives)

    if comparing and tries_each_fault:
        return _plan_each_fault(scenario, options, settings, alternatives, comparing)
    if alternatives or comparing:
        comparison = _plan_comparison(scenario, options, settings, alternatives, comparing)
        # Programs read JSON and JUnit, whose shape must not depend on the number of seeds.
        return comparison if options.json or options.junit else comparison.single_run() or comparison
    return edited(scenario, settings)  # This is where `--set` is applied.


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
    reject_single_run_options(options, f"{example_option} in place of --each-fault")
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
    reject_single_run_options(options, how_to_choose_one)

    designs = designs_of(alternatives, "--compare")
    request = Request() if comparing is None else comparing
    return Comparison(scenario, settings, designs, request, options.seed)


def _announce_long_runs(plans: Sequence[Scenario | Comparison | RealCluster]) -> None:
    """Tell the user what long runs will cost. Raises BadInput for one that will not fit in memory."""
    if scenarios := [plan for plan in plans if isinstance(plan, Scenario)]:
        announce_cost(scenarios)
    for plan in plans:
        if not isinstance(plan, Scenario):
            plan.announce_cost()


# ---------------------------------------------------------------- running


def _run_one(scenario: Scenario, options: Options, outputs: dict[str, Output], joint_reports: JointReports) -> int:
    """Run and check one scenario, write its report and its files, and return the exit code."""
    started_at = time.perf_counter()
    recorders = Recorders(scenario, options, outputs)
    run, result, programs, interrupted = _simulate(scenario, options, outputs, recorders)

    # Add the analyses that only a report needs.
    if not interrupted and (options.tells_effort or requires_evidence(run, result)):
        # `with_evidence_verdict` withholds a pass from a run that has had too little activity to prove anything.
        result = with_evidence_verdict(result, evidence_of(run, result, programs))
    result = run.with_overview(result)
    with showing_progress("Testing the suspected causes"):
        result = with_suspects_tested(result, scenario)  # This may run the scenario again.

    event_counts: dict[str, Any] = {}
    if recorders.events is not None:
        result = write_events(recorders.events, scenario.spec, result, options, outputs)
        event_counts = recorders.events.numbers()
    wall_seconds = time.perf_counter() - started_at

    if "--save" in outputs:
        outputs["--save"].write(recorders.recording_with_record(run, result))

    determinism_lines: Sequence[str] = ()
    if recorders.first_run is not None and not interrupted:
        result, determinism_lines = verify_determinism(recorders.first_run, scenario, options, result)

    reports = RunReports(result)
    with showing_progress("Writing the report", run.session.world.now):  # A failure and a page need a replay.
        _write_reports(run, reports, wall_seconds, options, outputs, event_counts)
        for line in determinism_lines:
            tell(line)
        joint_reports.add(run, reports, wall_seconds)

    if interrupted:
        return EXIT_INTERRUPTED
    if result.verdict != "pass":
        # Raise BadInput if a user's program made a request that is not simulated, since it is then not at fault.
        refuse_gap(programs.gap(result), "the run has failed")
    return result.exit_code


class _Simulation(NamedTuple):
    """A run that has stopped, with the result of its checks."""

    run: Run
    result: RunRecord
    programs: ProgramWatcher
    """The observer of the user's own programs, if the cluster runs any."""
    interrupted: bool


def _simulate(scenario: Scenario, options: Options, outputs: dict[str, Output], recorders: Recorders) -> _Simulation:
    """Run and check a scenario. If the run crashes, still write its recording, history and event log, if requested."""
    progress = RunProgress(scenario)
    observers = (*recorders.observers, *progress.observers)

    with (
        debugging_on_a_terminal(),
        progress.shown(),
        Run.guarded(scenario, options.seed, observers=observers, given=options.given) as run,
        saved_after_an_error(
            lambda: run,
            outputs,
            recorders.origin_after_error,
            {FILE: lambda: write_unchecked_events(recorders.events, run, options, outputs)},
        ),
    ):
        recorders.follow(run)
        programs = ProgramWatcher(run)
        interrupted = _run_to_end(run, progress)
        result = run.result(interrupted=interrupted)
    return _Simulation(run, result, programs, interrupted)


def _run_to_end(run: Run, progress: RunProgress) -> bool:
    """Run the simulation to its end while displaying progress. Return True if Ctrl-C interrupted it.

    A run stops only between *turns* (a node's handling of one event), because half a turn could look like a violation.
    """
    with interrupts_noted() as interrupted:
        for now in run.go_on():
            progress.log(now)
            if interrupted():
                return True
    return False


# ---------------------------------------------------------------- reporting


def _write_reports(
    run: Run,
    reports: RunReports,
    wall_seconds: float,
    options: Options,
    outputs: dict[str, Output],
    event_counts: dict[str, Any],
) -> None:
    """Write the files of `--history` and `--json`, and print the text report unless another replaces it.

    With the text report, this also saves the recording of a failure that cannot be reproduced.
    """
    result = reports.result
    if "--history" in outputs:
        outputs["--history"].write(history_of(run, result.not_done))
    if "--json" in outputs:
        outputs["--json"].write(reports_as_json(reports, wall_seconds, event_counts) + b"\n")

    if prints_report(outputs):
        return

    failure_trace: Sequence[str] = ()
    if result.verdict == "fail" and not options.events.shown:
        from playground.debugger import story_of

        failure_trace = story_of(run, result)

    advice = _save_unrepeatable_failure(run, result, outputs)
    report = report_of(result, verbose=True) if options.verbose else reports.brief
    print_document(run_document(report, wall_seconds=wall_seconds, story=failure_trace, advice=advice), Report())


def _save_unrepeatable_failure(run: Run, result: RunRecord, outputs: dict[str, Output]) -> str:
    """Save the recording of a failed run that its seed cannot reproduce, since nothing else can explain it.

    Return the command to suggest to the user, or "" for any other run.
    """
    if result.verdict != "fail":
        return ""
    # Only some services report whether they are reproducible. The others are assumed to be.
    is_reproducible = all(getattr(section.facts, "reproducible", True) for section in result.sections)
    if is_reproducible:
        return ""

    from playground.debugger.saved_runs import origin_of
    from playground.usercode.testing import written

    try:
        node = node_of(run.scenario.spec)
        if save_file := outputs.get("--save"):
            path = save_file.path_for_commands
        else:
            content = save(run.recording, origin_of(run.recording, result))
            path = written(content, output=None, node=node, suffix=".json")
    except BadInput:  # The recording could not be saved, so suggest running again with `--save`.
        return f"{result.repeat} --save run.json"
    return f"playground why {as_argument(path)}"
