"""The work of `playground test`: it reads the options, walks the path in `own_code`, and prints the result."""

from __future__ import annotations

import json
import math
import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from time import monotonic
from typing import Any

from msgspec.structs import replace
from rich.text import Text

from playground.cli.habits import STANDARD_OUTPUT
from playground.debug.reports.cases import Suite, junit
from playground.extras.own_code import report
from playground.extras.own_code.failure import Failure
from playground.extras.own_code.memory import Memory
from playground.extras.own_code.options import OF_THE_EFFORT, OF_THE_REPORT, Limits, Options, limits_of
from playground.extras.own_code.preparation import Experiment, prepare
from playground.extras.own_code.programs.setup import setup_of, stem_of
from playground.extras.own_code.recipe import flags_of, is_a_failure_file, recipe_in, version_of
from playground.extras.own_code.retrial import Retrial
from playground.extras.own_code.run_report import Row
from playground.extras.own_code.saving import saved
from playground.extras.own_code.search import Examination
from playground.extras.own_code.second_look import is_only_slow
from playground.extras.own_code.slowness import SlowDryRun, where_the_time_goes
from playground.extras.own_code.sources import IN_WORDS, Kind, kind_of
from playground.io.console import Report
from playground.io.deadline import TimeIsUp, deadline
from playground.io.errors import BadInput
from playground.io.escaping import as_argument, as_command, visible
from playground.io.long_computations import LONG_COMPUTATIONS, without_long_computations
from playground.io.output_file import Output, outputs
from playground.io.run_limits import without_real_io
from playground.io.terminal import say_json, tell
from playground.search.causes import refuse_empty
from playground.search.sweeps.progress import SweepProgress, span
from playground.session.own_code import NO_OPTIONS, node_options

STYLES = {"heading": "bold", "failure": "bold red", "fault": "yellow", "faint": "dim", "success": "bold green", "": ""}

Typed = dict[str, list[str]]
"""The words of each option."""

OF_A_NODE = ("workload", "steps", "varied", "real_time")
FOR_ALL = ("programs", "kind", "seeds", "seed", "time", "jobs", "nodes", "allow", *OF_THE_REPORT)
"""The options that are in none of these tuples are for plain programs."""


@without_real_io()
def test_code(
    options: Options,
    given: Typed,
    as_typed: Callable[[dict[str, Any]], Typed] = lambda flags: {},  # noqa: PT028 - This is no test.
) -> int:
    """Returns the exit code. Raises BadInput.

    `given` has the options that the user has typed, and `as_typed` gives the words for those of a saved failure.
    """
    options, file = _without_failure_file(_with_code_after_pdb(options), given)
    retrial = Retrial(recipe_in(file), is_alone=True) if file else None
    options = retrial.recipe.completing(options) if retrial else options
    if not options.programs and not options.servers:
        raise BadInput('specify the code to test, as in "playground test raft.py"')
    kind = kind_of(options)
    _refuse_useless_options(kind, options.programs, given)
    refuse_empty(options.known)
    prints_json = options.json == STANDARD_OUTPUT
    files = _output_files(options, kind, file)
    untimed = _command(options.programs, {name: words for name, words in given.items() if name != "time"})
    limits = limits_of(options, kind == "programs", untimed)
    began = monotonic()
    if file:  # A regression test must not depend on the speed of the computer.
        limits = limits._replace(total_time=math.inf)
    console = Report(stderr=prints_json)
    again = _command(options.programs, given)
    LONG_COMPUTATIONS.forget()
    try:
        with _preparing(limits):
            experiment = prepare(options, kind)
    except TimeIsUp as late:
        unprepared = _unprepared(late, options, limits)
        _print(unprepared.rows, console)
        _write(unprepared.facts, partial(unprepared.suite, again), files, prints_json)
        return unprepared.decision.exit_code
    _print(report.opening_rows(experiment.opening), console)
    limits = limits.after(monotonic() - began - LONG_COMPUTATIONS.wasted)
    memory = Memory(options)
    retrial = retrial or (None if options.is_exact else memory.recall())
    examination, rows = _examined(experiment, limits, retrial, console)
    failures = [_of_this_test(failure, options, experiment, examination) for failure in examination.failures]
    if file and not options.to:
        saved_at = [file] * len(failures)
    else:
        saved_at = list(_saved(failures, experiment.name, files.get("--to"), options.force))
    if not file:
        _remember(memory, failures, examination)
    search = again
    retry = ""
    if file:  # A search is refused beside the file, and needs the flags that the file has brought.
        search = _command(options.programs, as_typed(flags_of(options)) | given)
        retry = f"{again} {visible(as_argument(file))}"
    results = list(report.result_rows(examination, options, saved_at, search, retry))
    _print(results, console)
    rows += results
    facts = partial(report.facts, examination, saved_at)
    suite = partial(report.suite, examination, rows, again)
    _write(facts, suite, files, prints_json)
    if options.pdb is not None and not examination.is_interrupted:
        from playground.extras.own_code.debugger import debug

        debug(examination, options.pdb)
    return examination.exit_code


def retried(path: str, node: str) -> int | None:
    """For `playground run PATH --node NODE`: the exit code of a test of that saved failure, or None for a scenario.

    A recording is no scenario, and nor are steps that name the messages of other code by their numbers.
    """
    try:
        recipe = recipe_in(path)
    except BadInput:
        return None
    if not path.lower().endswith(".json") and recipe.version in ("", version_of(node)):
        return None
    with node_options(NO_OPTIONS):
        return test_code(Options(programs=(node, path)), {})


def _examined(
    experiment: Experiment, limits: Limits, retrial: Retrial | None, console: Report
) -> tuple[Examination, list[Row]]:
    """Endless loops are cut short unless the code is known to compute for long. If it turns out to, all begins anew."""
    if not LONG_COMPUTATIONS.are_needed:
        examination = Examination(experiment, limits)
        with without_long_computations():
            rows = _examine(examination, retrial, console)
        if examination.is_interrupted:
            return examination, rows
        if not (examination.sweep.has_ended_later or is_only_slow(examination.failures, examination.experiment)):
            return examination, rows
        tell(
            "The suspected infinite loop was only a long computation. Restarting "
            "the search with a higher CPU time limit."
        )
        retrial = retrial and Retrial(retrial.recipe, retrial.is_alone, retrial.was_gone)
    examination = Examination(experiment, limits)
    return examination, _examine(examination, retrial, console)


def _examine(examination: Examination, retrial: Retrial | None, console: Report) -> list[Row]:
    """Run it, and print what has become of the earlier failure as soon as that is known. Returns those rows."""
    if retrial is not None:
        examination.try_first(retrial)
    is_known = retrial is not None and not retrial.awaits_search
    if is_known:
        _print(report.retrial_rows(retrial), console)
    examination.run()
    if not is_known:
        _print(report.retrial_rows(retrial), console)
    return report.retrial_rows(retrial)


@contextmanager
def _preparing(limits: Limits) -> Iterator[None]:
    """Show progress in the block. Raises TimeIsUp when no time is left for any other run."""
    progress = SweepProgress(math.inf, math.inf)
    end = monotonic() + limits.sweep_time if limits.total_time < math.inf else math.inf
    try:
        with deadline(end, lambda: progress.show_words(f"Running without faults ({span(progress.elapsed)})")):
            yield
    finally:
        progress.hide()


# ---------------------------------------------------------------- options


def _with_code_after_pdb(options: Options) -> Options:
    """In `test --pdb raft.py`, the file is the code, and no value of the option."""
    if options.pdb and os.path.isfile(options.pdb.split()[0]):
        return replace(options, pdb="", programs=(options.pdb, *options.programs))
    return options


def _output_files(options: Options, kind: Kind, failure_file: str) -> dict[str, Output]:
    """The files that the test may write, by their options. Raises BadInput."""
    json_path = None if options.json == STANDARD_OUTPUT else options.json
    paths = {"--json": json_path, "--junit": options.junit, "--to": options.to}
    if kind == "programs" and not failure_file:
        paths["--to"] = options.to or f"{stem_of(setup_of(options).lines[0])}-failure.toml"
    return outputs(paths, options.force, (*options.programs, options.scenario, failure_file))


def _without_failure_file(options: Options, given: Typed) -> tuple[Options, str]:
    """The options with only code as their programs, and the file among those; empty if there is none."""
    files = [line for line in options.programs if is_a_failure_file(line)]
    if files[1:]:
        raise BadInput(f"only one saved failure can be replayed at a time; run a second test for {visible(files[1])}")
    if files and (useless := [words[0] for name, words in given.items() if name in OF_THE_EFFORT and name != "jobs"]):
        raise BadInput(
            f"{useless[0]} applies only to a search, but with {visible(files[0])} only the saved failure is replayed"
        )
    return replace(options, programs=tuple(line for line in options.programs if line not in files)), "".join(files)


def _refuse_useless_options(kind: Kind, programs: Sequence[str], given: Typed) -> None:
    """An option that is dropped in silence would make a pass say more than it does."""
    for name, words in given.items():
        if name in FOR_ALL or (name in OF_A_NODE) == (kind != "programs"):
            continue
        if kind == "programs":
            raise BadInput(f"{words[0]} applies only to a class or a Maelstrom program; if this is one, add --as node")
        what = f"{visible(programs[0])} is {IN_WORDS[kind]}"
        raise BadInput(
            f"{words[0]} applies only to plain programs, but {what}; if it is a plain program, add --as programs"
        )


def _command(programs: Sequence[str], given: Typed) -> str:
    """The command that makes the same runs, for hints that add an option to it."""
    words = (word for name, words in given.items() if name not in ("programs", *OF_THE_REPORT) for word in words)
    return visible(f"playground test {as_command((*programs, *words))}")


# ---------------------------------------------------------------- the result


def _unprepared(late: TimeIsUp, options: Options, limits: Limits) -> report.Unprepared:
    """The result for code whose dry run has taken all the time."""
    remarks = where_the_time_goes(late.scenario, None, limits.sweep_time) if isinstance(late, SlowDryRun) else ()
    return report.Unprepared(" ".join(options.programs) or "The code", limits, remarks)


def _of_this_test(failure: Failure, options: Options, first: Experiment, examination: Examination) -> Failure:
    """The failure with all that a later test needs. `first` is the experiment before any run has widened it."""
    retrial = examination.retrial
    was_widened = examination.experiment is not first or bool(
        retrial and retrial.failure and retrial.recipe.was_widened
    )
    version = version_of(options.programs[0]) if failure.recipe.schedule else ""
    known = {"flags": flags_of(options), "tested": first.scope, "was_widened": was_widened, "version": version}
    return failure._replace(recipe=replace(failure.recipe, **known))


def _remember(memory: Memory, failures: Sequence[Failure], examination: Examination) -> None:
    if failures and examination.decision.outcome == "fail":
        memory.keep(failures[0].recipe)
    elif examination.retrial is not None and examination.decision.outcome == "pass":
        memory.keep(examination.retrial.recipe, is_gone=True)


def _saved(failures: Sequence[Failure], name: str, output: Output | None, force: bool) -> Iterator[str]:
    """The path of each failure. That is empty if it could not be saved: the report still counts."""
    for number, failure in enumerate(failures):
        try:
            yield saved(failure, _numbered(output, number, force), name)
        except BadInput as error:
            tell(f"playground: {error}")
            yield ""


def _numbered(first: Output | None, number: int, force: bool) -> Output | None:
    """Further causes get files like `consumer-failure-2.toml`. Raises BadInput if such a file is in the way."""
    if first is None or not number:
        return first
    stem, suffix = os.path.splitext(first.path)
    return Output("--to", f"{stem}-{number + 1}{suffix}", force, ())


def _write(
    facts: Callable[[], dict[str, Any]], suite: Callable[[], Suite], files: dict[str, Output], prints_json: bool
) -> None:
    if prints_json or "--json" in files:
        text = json.dumps(facts(), ensure_ascii=False)
        if prints_json:
            say_json(text)
        else:
            files["--json"].write(f"{text}\n".encode())
    if "--junit" in files:
        files["--junit"].write(junit([suite()]))


def _print(rows: Sequence[Row], console: Report) -> None:
    for text, style in rows:
        console.print(Text(text, STYLES[style]), soft_wrap=True)
