"""Implement `playground test`: validate the options, test the user's code, and print and save the result.

The testing itself is in `playground.usercode.testing`. `test_code` calls its stages in order:

1. `prepare` runs the code without faults (the dry run) and plans an `Experiment`.
2. A `Retrial` replays an earlier failure, taken from a file on the command line or from the `Memory` of the last test.
3. An `Examination` searches for new failures.
4. Each failure is saved with its *recipe*, the data that a later test needs to replay it.

The code is either a *node* (one server, as a Python class or a Maelstrom program) or *plain programs* (ordinary Python
scripts, of the kind "programs"). The report goes to standard output, or to standard error if the JSON takes its place.
`tell` always prints to standard error. A `failure_file` of "" means that the command names no saved failure.
"""

import json
import math
import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from time import monotonic
from typing import Any

from msgspec.structs import replace
from rich.text import Text

from playground.checks import Remark
from playground.cluster import keep_new
from playground.config import NO_OPTIONS, node_options
from playground.experiments import refuse_empty
from playground.experiments.sweeps import SweepProgress, span
from playground.io import (
    LONG_COMPUTATIONS,
    BadInput,
    Output,
    TimeIsUp,
    as_argument,
    as_command,
    outputs,
    tell,
    visible,
    with_deadline,
    withheld_assignment,
    withheld_line,
    without_long_computations,
    without_real_io,
)
from playground.report import Suite, as_junit_xml
from playground.text import Report
from playground.usercode.hosts.program import (
    AT_LEAST_ONCE,
    masked,
    masked_data,
    replay_reminder,
    with_values,
    without_values,
)
from playground.usercode.testing import (
    EFFORT_OPTIONS,
    IN_WORDS,
    REPORT_OPTIONS,
    Examination,
    Experiment,
    Failure,
    Kind,
    Limits,
    Memory,
    Options,
    Retrial,
    Row,
    SlowDryRun,
    flags_of,
    is_a_failure_file,
    is_command,
    is_only_slow,
    kind_of,
    limits_of,
    prepare,
    profile_slow_run,
    recipe_in,
    report,
    saved,
    setup_of,
    stem_of,
    version_of,
)

STYLES = {"heading": "bold", "failure": "bold red", "fault": "yellow", "faint": "dim", "success": "bold green", "": ""}
"""The Rich style for each value of `Row.style`."""

Typed = dict[str, list[str]]
"""The command-line words of each option, by option name, such as `{"seeds": ["--seeds", "50"]}`."""

OF_A_NODE = ("workload", "steps", "varied", "real_time")
"""The options that apply only to a node, which is a Python class or a Maelstrom program."""
FOR_ALL = ("programs", "kind", "seeds", "seed", "time", "jobs", "nodes", "allow", "crashes_only", *REPORT_OPTIONS)
"""The options that apply to every kind of code. Options in neither tuple apply only to plain programs."""


@without_real_io()
def test_code(
    options: Options,
    given: Typed,
    as_typed: Callable[[dict[str, Any]], Typed] = lambda flags: {},  # noqa: PT028 - This is not a pytest test.
) -> int:
    """Test the user's code, print the report, and return the exit code.

    `given` holds the options that the user typed. `as_typed` converts the options stored in a saved failure to the
    same form. Raises BadInput if the options or the code cannot be used.
    """
    options = _reclaim_code_from_pdb(options)
    options, given = _withhold_secrets(options, given, as_typed)
    options, failure_file = _split_off_failure_file(options, given)
    retrial = None
    if failure_file:
        retrial = Retrial(recipe_in(failure_file), is_alone=True)
        options = retrial.recipe.completing(options)  # Add the options that were saved with the failure.

    kind = _validate_options(options, given)
    with_values(options.env)  # Reject a missing variable before anything runs.
    files = _output_files(options, failure_file)  # Reject unusable paths before spending time on the test.
    limits = _choose_limits(options, kind, given, failure_file)
    started_at = monotonic()
    console = Report()
    command = _format_command(options.programs, given)

    LONG_COMPUTATIONS.forget()  # This state is per process, and may describe the code of an earlier test.
    try:
        with _preparation_deadline(limits):
            experiment = _prepare(options, kind, retrial)
    except TimeIsUp as timeout:
        unprepared = _report_unprepared(timeout, options, limits)
        _print_rows(unprepared.rows, console)
        _write_reports(unprepared.facts, partial(unprepared.suite, command), files, options)
        return unprepared.decision.exit_code
    _print_rows(report.opening_rows(experiment.opening), console)

    # Time spent waiting for an infinite loop does not count against the limit.
    preparation_seconds = monotonic() - started_at - LONG_COMPUTATIONS.wasted
    limits = limits.after(preparation_seconds)
    memory = Memory(options)
    if retrial is None and not options.is_exact:  # If the user chose the runs, no earlier test may affect the result.
        retrial = memory.recall()
    examination, retrial_rows = _examine_with_restart(experiment, limits, retrial, console)

    failures = [_complete_recipe(failure, options, experiment, examination) for failure in examination.failures]
    if failure_file and not options.to:  # The failure is already saved.
        saved_paths = [failure_file] * len(failures)
    else:
        saved_paths = list(_save_failures(failures, files.get("--to"), options, kind, experiment.name))

    if failure_file:
        # A command that names the file cannot search, so the suggested search spells out the file's options.
        search_command = _format_command(options.programs, as_typed(flags_of(options)) | given)
        retry_command = f"{command} {visible(as_argument(failure_file))}"
    else:
        _remember(memory, failures, examination)
        search_command = command
        retry_command = ""

    result_rows = list(report.result_rows(examination, options, saved_paths, search_command, retry_command))
    if failures and failures[0].needed_variables:
        result_rows.append(Row(replay_reminder(failures[0].needed_variables)))
    _print_rows(result_rows, console)
    build_json = partial(report.facts, examination, saved_paths)
    build_suite = partial(report.suite, examination, retrial_rows + result_rows, command)
    _write_reports(build_json, build_suite, files, options)

    if options.pdb is not None and not examination.is_interrupted:
        from playground.usercode.testing import debug

        debug(examination, options.pdb)
    return examination.exit_code


def _prepare(options: Options, kind: Kind, retrial: Retrial | None) -> Experiment:
    """Plan the test, under the conditions of the saved failure if there is one.

    A test that tracks jobs restarts crashed programs, and so drops the check `no-crash`. A failure may have been saved
    by a release that did not recognize the jobs.
    """
    experiment = prepare(options, kind)
    if retrial is None:
        return experiment
    saved = retrial.recipe.scope
    has_new_jobs = AT_LEAST_ONCE in experiment.scope.checks and AT_LEAST_ONCE not in saved.checks
    if has_new_jobs and any(saved.beyond(experiment.scope)):
        return prepare(replace(options, allow=(*options.allow, AT_LEAST_ONCE)), kind)
    return experiment


def retest_saved_failure(path: str, node: str) -> int | None:
    """Retest the saved failure in `path` for `playground run PATH --node NODE`, and return the exit code.

    Returns None if the caller should run the file as an ordinary scenario. A JSON recording cannot be run that way.
    Neither can steps saved from another version of the code, because they refer to its messages by number.
    """
    try:
        recipe = recipe_in(path)
    except BadInput:
        return None

    is_recording = path.lower().endswith(".json")
    if not is_recording and recipe.version in ("", version_of(node)):  # Only a recipe with steps has a version.
        return None
    with node_options(NO_OPTIONS):
        return test_code(Options(programs=(node, path)), given={})


def _examine_with_restart(
    experiment: Experiment, limits: Limits, retrial: Retrial | None, console: Report
) -> tuple[Examination, list[Row]]:
    """Run an examination, and return it with the report rows about the earlier failure.

    Suspected infinite loops are aborted early, unless the code is known to need long computations. If such a loop
    turns out to be a long computation, the examination restarts with a higher CPU time limit.
    """
    if not LONG_COMPUTATIONS.are_needed:
        examination = Examination(experiment, limits)
        with without_long_computations():
            rows = _examine(examination, retrial, console)
        if examination.is_interrupted:
            return examination, rows

        # Either the sweep has seen the loop end, or `is_only_slow` reruns the failure with the higher limit.
        needs_restart = examination.sweep.has_ended_later or is_only_slow(examination.failures, examination.experiment)
        if not needs_restart:
            return examination, rows
        tell(
            "The suspected infinite loop was only a long computation. Restarting "
            "the search with a higher CPU time limit."
        )
        if retrial is not None:  # A retrial can run only once.
            retrial = Retrial(retrial.recipe, is_alone=retrial.is_alone, was_gone=retrial.was_gone)

    examination = Examination(experiment, limits)
    return examination, _examine(examination, retrial, console)


def _examine(examination: Examination, retrial: Retrial | None, console: Report) -> list[Row]:
    """Run the retrial and the search. Print the retrial's outcome as soon as it is known, and return those rows."""
    if retrial is not None:
        examination.try_first(retrial)

    is_retrial_decided = retrial is not None and not retrial.awaits_search
    if is_retrial_decided:
        _print_rows(report.retrial_rows(retrial), console)
    examination.run()
    if not is_retrial_decided:
        _print_rows(report.retrial_rows(retrial), console)
    return report.retrial_rows(retrial)


@contextmanager
def _preparation_deadline(limits: Limits) -> Iterator[None]:
    """Show a progress line during the dry run, and raise TimeIsUp if it leaves no time for any other run."""
    progress = SweepProgress(total=math.inf, limit=math.inf)
    end = monotonic() + limits.sweep_time if limits.total_time < math.inf else math.inf
    try:
        with with_deadline(end, lambda: progress.show_words(f"Running without faults ({span(progress.elapsed)})")):
            yield
    finally:
        progress.hide()


# ---------------------------------------------------------------- options


def _reclaim_code_from_pdb(options: Options) -> Options:
    """Treat the file in `test --pdb raft.py` as the code to test, although it was parsed as the value of `--pdb`."""
    if options.pdb and os.path.isfile(options.pdb.split()[0]):
        return replace(options, pdb="", programs=(options.pdb, *options.programs))
    return options


def _withhold_secrets(
    options: Options, given: Typed, as_typed: Callable[[dict[str, Any]], Typed]
) -> tuple[Options, Typed]:
    """Take the secrets out of the options, because the commands in the report end up in files and logs."""
    env = tuple(map(withheld_assignment, options.env))
    lines = {
        "programs": tuple(map(withheld_line, options.programs)),
        "servers": tuple(map(withheld_line, options.servers)),
        "client": withheld_line(options.client),
        "writes": tuple(withheld_line(line) if is_command(line) else line for line in options.writes),
    }
    shown = {name: value for name, value in lines.items() if name != "programs" and value != getattr(options, name)}
    if env:
        shown["env"] = without_values(env)
    return replace(options, env=env, **lines), given | as_typed(shown)


def _validate_options(options: Options, given: Typed) -> Kind:
    """Return the kind of code to test. Raises BadInput if there is no code, or if the options do not suit it."""
    if not options.programs and not options.servers:
        raise BadInput('specify the code to test, as in "playground test raft.py"')
    kind = kind_of(options)
    _reject_inapplicable_options(kind, options.programs, given)
    refuse_empty(options.known)
    return kind


def _choose_limits(options: Options, kind: Kind, given: Typed, failure_file: str) -> Limits:
    """Return the limits on the test's time and effort. Replaying a saved failure has no overall time limit."""
    without_time = {name: words for name, words in given.items() if name != "time"}
    untimed_command = _format_command(options.programs, without_time)
    limits = limits_of(options, are_programs=kind == "programs", untimed=untimed_command)
    if failure_file:  # A regression test must not depend on the speed of the computer.
        return limits._replace(total_time=math.inf)
    return limits


def _output_files(options: Options, failure_file: str) -> dict[str, Output]:
    """Return the files that the test may write, keyed by flag. Raises BadInput if a path cannot be used."""
    paths = {"--json": options.json, "--junit": options.junit, "--to": options.to}
    return outputs(paths, force=options.force, inputs=(*options.programs, options.scenario, failure_file))


def _split_off_failure_file(options: Options, given: Typed) -> tuple[Options, str]:
    """Remove a saved failure from `options.programs`, and return the new options and its path ("" if there is none).

    Raises BadInput if there are several saved failures, or if one is combined with an option for searching.
    """
    failure_files = [argument for argument in options.programs if is_a_failure_file(argument)]
    if len(failure_files) > 1:
        raise BadInput(
            f"only one saved failure can be replayed at a time; run a second test for {visible(failure_files[1])}"
        )

    failure_file = failure_files[0] if failure_files else ""
    for name, words in given.items():
        is_search_option = name in EFFORT_OPTIONS and name != "jobs"
        if failure_file and is_search_option:
            raise BadInput(
                f"{words[0]} applies only to a search, but with {visible(failure_file)} only the saved failure is "
                "replayed"
            )

    programs = tuple(argument for argument in options.programs if argument not in failure_files)
    return replace(options, programs=programs), failure_file


def _reject_inapplicable_options(kind: Kind, programs: Sequence[str], given: Typed) -> None:
    """Raise BadInput if an option does not apply to this kind of code.

    Ignoring such an option would make a passing test appear to cover more than it does.
    """
    for name, words in given.items():
        if name in FOR_ALL:
            continue
        if kind == "programs" and name in OF_A_NODE:
            raise BadInput(f"{words[0]} applies only to a class or a Maelstrom program; if this is one, add --as node")
        if kind != "programs" and name not in OF_A_NODE:
            raise BadInput(
                f"{words[0]} applies only to plain programs, but {visible(programs[0])} is {IN_WORDS[kind]}; "
                "if it is a plain program, add --as programs"
            )


def _format_command(programs: Sequence[str], given: Typed) -> str:
    """Return the command that repeats the same runs, without output options, for use in hints."""
    arguments = list(programs)
    for name, words in given.items():
        if name != "programs" and name not in REPORT_OPTIONS:
            arguments += words
    return visible(f"playground test {as_command(arguments)}")


# ---------------------------------------------------------------- the result


def _report_unprepared(timeout: TimeIsUp, options: Options, limits: Limits) -> report.Unprepared:
    """Return the report for code whose dry run used up the time limit. This reruns its start to profile it."""
    remarks: tuple[Remark, ...] = ()
    if isinstance(timeout, SlowDryRun):
        remarks = profile_slow_run(timeout.scenario, seed=None, time_of_test=limits.sweep_time)
    name = " ".join(options.programs) or "The code"
    return report.Unprepared(name, limits, remarks)


def _complete_recipe(failure: Failure, options: Options, original: Experiment, examination: Examination) -> Failure:
    """Return the failure with the options, scope and code version that a later test needs to replay it.

    `original` is the experiment as first planned. The examination may since have *widened* it, that is, replaced it
    with one that covers behavior that the dry run did not show.
    """
    retrial = examination.retrial
    was_widened = examination.experiment is not original
    if retrial and retrial.failure and retrial.recipe.was_widened:
        was_widened = True

    # A schedule (the steps that the schedule search took) fits only the version of the code that produced it.
    version = version_of(options.programs[0]) if failure.recipe.schedule else ""
    recipe = replace(
        failure.recipe, flags=flags_of(options), tested=original.scope, was_widened=was_widened, version=version
    )
    return failure._replace(recipe=recipe)


def _remember(memory: Memory, failures: Sequence[Failure], examination: Examination) -> None:
    """Store the first failure for the next test to replay, or mark the earlier failure as fixed after a pass."""
    if failures and examination.decision.outcome == "fail":
        memory.keep(failures[0].recipe)
    elif examination.retrial is not None and examination.checks_passed:
        memory.keep(examination.retrial.recipe, is_gone=True)


def _save_failures(
    failures: Sequence[Failure], output: Output | None, options: Options, kind: Kind, name: str
) -> Iterator[str]:
    """Save each failure and yield its path. If saving fails, print the error and yield "", so the report survives."""
    for index, failure in enumerate(failures):
        try:
            if output is not None and index == 0:
                yield saved(failure, output, name)
            elif output is not None and output.is_file:
                yield _save_under_free_name(failure, Path(output.path))
            elif kind == "programs":
                first_program = setup_of(options).lines[0]
                yield _save_under_free_name(failure, Path(f"{stem_of(first_program)}-failure.toml"))
            else:
                yield saved(failure, None, name)
        except BadInput as error:
            tell(f"playground: {error}")
            yield ""


def _save_under_free_name(failure: Failure, path: Path) -> str:
    """Save the failure at `path`, or with a number if that is taken, as in `consumer-failure-2.toml`."""
    content = failure.content(failure.suffix_for(str(path)))
    return str(keep_new(path.parent, path.stem, path.suffix, content))


def _write_reports(
    build_json: Callable[[], dict[str, Any]],
    build_suite: Callable[[], Suite],
    files: dict[str, Output],
    options: Options,
) -> None:
    """Build and write the JSON and JUnit reports, each only if it was requested."""
    if "--json" in files:
        text = json.dumps(masked_data(build_json(), options.env), ensure_ascii=False)
        files["--json"].write(f"{text}\n".encode())
    if "--junit" in files:
        suite = build_suite()
        cases = [case._replace(complaint=masked(case.complaint, options.env)) for case in suite.cases]
        files["--junit"].write(as_junit_xml([suite._replace(cases=cases)]))


def _print_rows(rows: Sequence[Row], console: Report) -> None:
    for text, style in rows:
        console.print(Text(text, STYLES[style]), soft_wrap=True)
