"""The work of `playground test`: it reads the options, walks the path in `testing.own_code`, and prints the result."""

from __future__ import annotations

import json
import math
import os
import shlex
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from time import monotonic
from typing import Any

from rich.text import Text

from playground.cli.habits import STANDARD_OUTPUT, read_seconds
from playground.debug.reports.cases import Suite, junit
from playground.io.console import Report
from playground.io.deadline import TimeIsUp, deadline
from playground.io.errors import BadInput
from playground.io.escaping import as_command, brief, visible
from playground.io.output_file import Output, outputs
from playground.io.processes import cores
from playground.io.ranges import WHOLE
from playground.io.terminal import say_json, tell
from playground.search.causes import refuse_empty
from playground.search.own_nodes import can_search
from playground.search.sweeps.progress import SweepProgress, span
from playground.serving.remedies import remedy_for
from playground.session.language import read_duration
from playground.session.own_code import NodeOptions
from playground.session.plugin.catalogue import PROGRAM
from playground.testing.own_code import report
from playground.testing.own_code.examination import ENDLESS, Examination, Limits
from playground.testing.own_code.recognition import IN_WORDS, Kind, recognise
from playground.testing.own_code.rehearsal import Plan, plan_for_node, plan_for_programs
from playground.testing.own_code.saving import how_to_look, saved, written
from playground.testing.programs.report import Row, as_toml
from playground.testing.programs.search import SHRINK_TIME, Found
from playground.testing.programs.setup import PROMISES, RECORD, Setup, stem_of

SEEDS = 100
STEPS = 600_000
SEARCH_TIME, SWEEP_TIME, SHORT_SHRINK_TIME = 18.0, 28.0, 10.0
"""Real seconds. Unless the user sets a limit, the fast search ends at the first and the sweep at the second. The work
on a failure may take the third in addition."""
STYLES = {"heading": "bold", "failure": "bold red", "fault": "yellow", "faint": "dim", "success": "bold green", "": ""}

OF_A_NODE = ("workload", "steps", "varied", "real_time")
OF_THE_REPORT = ("to", "force", "json", "junit", "verbose", "pdb")
FOR_ALL = ("programs", "kind", "seeds", "seed", "time", "jobs", "nodes", *OF_THE_REPORT)
"""The options that are in none of these tuples are for plain programs."""


def test_code(options: dict[str, Any], given: dict[str, list[str]]) -> int:
    """Returns the exit code. `given` has the words of each option that the user has typed. Raises BadInput."""
    if options["pdb"] and os.path.isfile(options["pdb"].split()[0]):  # As in `test --pdb raft.py`.
        options |= {"pdb": "", "programs": (options["pdb"], *options["programs"])}
    if not options["programs"] and not options["servers"]:
        raise BadInput('name the code to test, as in "playground test raft.py"')
    kind = recognise(options["programs"], options["kind"])
    _refuse_useless_options(kind, options["programs"], given)
    refuse_empty(options["known"])
    prints_json = options["json"] == STANDARD_OUTPUT
    paths = {"--json": None if prints_json else options["json"], "--junit": options["junit"], "--to": options["to"]}
    if kind == "programs":
        setup = _setup(options)
        paths["--to"] = options["to"] or f"{stem_of(setup.lines[0])}-failure.toml"
    files = outputs(paths, options["force"], (*options["programs"], options["scenario"]))
    limits, began = _limits(options, kind, given), monotonic()
    console, again = Report(stderr=prints_json), _command(options["programs"], given)
    try:
        with _rehearsing(limits):
            plan = plan_for_programs(setup, options["profile"]) if kind == "programs" else _node_plan(options, kind)
    except TimeIsUp:
        unrehearsed = report.Unrehearsed(" ".join(options["programs"]) or "The code", limits)
        _print(unrehearsed.rows, console)
        _write(unrehearsed.facts, partial(unrehearsed.suite, again), files, prints_json)
        return unrehearsed.decision.exit_code
    _print(report.opening_rows(plan.opening), console)
    examination = Examination(plan, limits.after(monotonic() - began)).run()
    rows, saved_at = _told(examination, files.get("--to"), options, again)
    _print(rows, console)
    facts, suite = partial(report.facts, examination, saved_at), partial(report.suite, examination, rows, again)
    _write(facts, suite, files, prints_json)
    if options["pdb"] is not None and not examination.is_interrupted:
        from playground.testing.own_code.debugger import debug

        debug(examination, options["pdb"])
    return examination.exit_code


@contextmanager
def _rehearsing(limits: Limits) -> Iterator[None]:
    """Show progress in the block. Raises TimeIsUp when no time is left for any other run."""
    progress = SweepProgress(math.inf, math.inf)
    end = monotonic() + limits.sweep_time if limits.total_time < math.inf else math.inf
    try:
        with deadline(end, lambda: progress.show_words(f"Trying it without faults ({span(progress.elapsed)})")):
            yield
    finally:
        progress.hide()


# ---------------------------------------------------------------- options


def _refuse_useless_options(kind: Kind, programs: Sequence[str], given: dict[str, list[str]]) -> None:
    """An option that is dropped in silence would make a pass say more than it does."""
    for name, words in given.items():
        if name in FOR_ALL or (name in OF_A_NODE) == (kind != "programs"):
            continue
        if kind == "programs":
            raise BadInput(f"{words[0]} is for a class or a Maelstrom program; if this is one, add --as node")
        what = f"{visible(programs[0])} is {IN_WORDS[kind]}"
        raise BadInput(f"{words[0]} is for plain programs, and {what}; if it is a plain program, add --as programs")


def _command(programs: Sequence[str], given: dict[str, list[str]]) -> str:
    """The command that makes the same runs, for hints that add an option to it."""
    words = (word for name, words in given.items() if name not in ("programs", *OF_THE_REPORT) for word in words)
    return visible(f"playground test {as_command((*programs, *words))}")


def _limits(options: dict[str, Any], kind: Kind, given: dict[str, list[str]]) -> Limits:
    """The whole test takes 40 s at most, unless the user asks for a time or for an amount of work."""
    first = 1 if options["seed"] is None else options["seed"]
    seconds = read_seconds(options["time"]) if options["time"] else 0
    is_one_run = options["seed"] is not None and kind == "programs"
    count = options["seeds"] or (ENDLESS if seconds else 1 if is_one_run else SEEDS)
    is_usual = not (seconds or options["seeds"] or options["keep_going"] or is_one_run)
    sweep_time = seconds or (SWEEP_TIME if is_usual else math.inf)
    shrink_time = SHORT_SHRINK_TIME if is_usual else SHRINK_TIME
    for_a_failure = min(max(seconds / 3, SHORT_SHRINK_TIME), 2 * SHRINK_TIME)
    untimed = _command(options["programs"], {name: words for name, words in given.items() if name != "time"})
    return Limits(
        jobs=options["jobs"] or cores(),
        seed=first,
        steps=options["steps"] or (int(WHOLE.most) if seconds else STEPS),
        search_time=seconds / 2 if seconds else math.inf if options["steps"] else SEARCH_TIME,
        seeds=range(first, first + count),
        sweep_time=sweep_time,
        shrink_time=shrink_time,
        known=options["known"],
        keeps_going=options["keep_going"],
        total_time=math.inf if options["steps"] and not seconds else sweep_time + for_a_failure,
        more_time=f"give it more time: {untimed} --time {math.ceil(max(seconds, SWEEP_TIME) / 6)}min",
    )


def _node_plan(options: dict[str, Any], kind: Kind) -> Plan:
    named = (f"{key}={options[key]}" for key in ("workload", "nodes") if options[key])
    changes = ",".join((*options["varied"], *named))
    return plan_for_node(options["programs"][0], kind, NodeOptions(changes=changes, real_time=options["real_time"]))


def _setup(options: dict[str, Any]) -> Setup:
    same = ("scenario", "services", "nodes", "topics", "input", "env", "restart", "allow", "spare", "lossy")
    return Setup(
        programs=tuple(map(_command_line, options["programs"])),
        servers=tuple(map(_command_line, options["servers"])),
        client=_command_line(options["client"]),
        record=options["record"] or RECORD,
        duration=_time("--duration", options["duration"]) if options["duration"] else None,
        promises={key: options[key] for key in PROMISES if options[key]},
        real_timings=options["real_timings"],
        **{key: options[key] for key in same},
    )


def _command_line(argument: str) -> str:
    """A path may have spaces or backslashes."""
    return shlex.quote(argument) if os.path.isfile(argument) else argument


def _time(option: str, text: str) -> int:
    if (time := read_duration(text)) < 1_000:
        raise BadInput(f"{option} takes a time such as 10s, not {brief(text)}")
    return time


# ---------------------------------------------------------------- the result


def _told(
    examination: Examination, output: Output | None, options: dict[str, Any], again: str
) -> tuple[list[Row], list[str]]:
    """The report, and the path of each failure. That is empty if it could not be saved: the report still counts."""
    plan, failure = examination.plan, examination.failure
    if failure is None and not examination.sweep.found:
        return report.verdict_rows(examination, options["verbose"], len(plan.opening)), []
    rows, paths = list[Row](), list[str]()
    if failure is not None:
        rows += report.story_rows(examination, failure, options["verbose"])
        try:
            paths.append(saved(failure, output, plan.name))
            rows.append(Row(how_to_look(paths[0], plan.name)))
        except BadInput as error:
            paths.append("")
            tell(f"playground: {error}")
        return [*rows, *_debugger_hint(plan, options, again)], paths
    for number, found in enumerate(examination.sweep.found):
        try:
            file = _numbered(output, number, options["force"])
            paths.append(written(as_toml(found.smallest).encode(), file, plan.name, ".toml"))
        except BadInput as error:
            paths.append("")
            tell(f"playground: {error}")
        rows += [Row(""), *report.seed_rows(examination, found, paths[-1])]
        rows += _hints(found, plan, options["restart"] is not None, again)
    return [*rows, *_debugger_hint(plan, options, again), *report.closing_rows(examination, again)], paths


def _debugger_hint(plan: Plan, options: dict[str, Any], again: str) -> list[Row]:
    if options["pdb"] is not None or not (plan.programs or can_search(plan.scenario)):
        return []
    return [Row(f"To stop there in the debugger: {again} --pdb")]


def _numbered(first: Output | None, number: int, force: bool) -> Output | None:
    """Further causes get files like `consumer-failure-2.toml`. Raises BadInput if such a file is in the way."""
    if first is None or not number:
        return first
    stem, suffix = os.path.splitext(first.path)
    return Output("--to", f"{stem}-{number + 1}{suffix}", force, ())


def _hints(found: Found, plan: Plan, knows_restart: bool, again: str) -> Iterator[Row]:
    """The options that take a test of programs past this failure."""
    check = found.smallest.check
    if plan.programs is None:
        return
    is_assertion = any(finding.exception == AssertionError.__name__ for finding in check.findings[:1])
    has_crashed = check.name == "no-crash" and found.smallest.faults and found.smallest.background.crashes
    if has_crashed and not knows_restart and not is_assertion:
        yield Row(f"If a supervisor restarts this program, look for worse than a crash: {again} --restart", "faint")
    elif check.service not in ("", PROGRAM):
        if remedy := remedy_for(check, plan.scenario.spec):
            yield Row(f"To prevent {check.name}, {remedy}.", "faint")
        yield Row(f"If your programs can bear this: {again} --allow {check.name}", "faint")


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
