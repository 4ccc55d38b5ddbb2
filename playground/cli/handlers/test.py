"""The work of `playground test`."""

from __future__ import annotations

import math
import os
import shlex
from collections.abc import Callable
from typing import Any

from rich.text import Text

from algorithms.machine import counted
from playground.cli.habits import read_seconds
from playground.io.console import Report
from playground.io.errors import BadInput
from playground.io.escaping import as_argument, brief, visible
from playground.io.output_file import Output
from playground.io.processes import cores
from playground.io.terminal import tell
from playground.runs.chaos.profiles import profile_of
from playground.runs.chaos.subject import survives_full_restart
from playground.runs.scenario import Scenario
from playground.search.causes import refuse_empty
from playground.search.sweeps.progress import SweepProgress, span
from playground.serving.remedies import remedy_for
from playground.session.language import read_duration
from playground.session.plugin.catalogue import PROGRAM
from playground.session.plugin.registry import system_of
from playground.session.spec import Spec
from playground.testing.programs.rehearsal import Plan, plan_of
from playground.testing.programs.report import Row, as_toml, cause_rows, failure_rows, passed_rows
from playground.testing.programs.search import Found, Search
from playground.testing.programs.setup import PROMISES, RECORD, Setup, stem_of

SEEDS, ENDLESS = 100, 100_000
STYLES = {"heading": "bold", "failure": "bold red", "fault": "yellow", "faint": "dim", "success": "bold green", "": ""}


def test_programs(options: dict[str, Any]) -> int:
    """Returns the exit code. Raises BadInput."""
    setup = _setup(options)
    stem = stem_of(setup.lines[0])
    output = Output("--to", options["to"] or f"{stem}-failure.toml", options["force"], (setup.scenario,))
    limit = read_seconds(options["time"]) if options["time"] else math.inf
    count = options["seeds"] or (ENDLESS if options["time"] else SEEDS if options["seed"] is None else 1)
    first = 1 if options["seed"] is None else options["seed"]
    progress = SweepProgress(math.inf if options["time"] and not options["seeds"] else count, limit)
    refuse_empty(options["known"])
    plan = plan_of(setup)
    plan = plan._replace(scenario=plan.scenario.with_profile(options["profile"]))
    _print(_opening(setup, plan))
    search, is_interrupted = Search(plan.scenario, options["known"], options["keep_going"]), False

    def goes_on() -> bool:
        progress.done, progress.failed = search.tried, sum(each.runs for each in search.outcomes.groups.values())
        progress.show()
        return progress.elapsed < limit

    def on_failure(seed: int) -> None:
        progress.hide()
        tell(f"Seed {seed} fails after {span(progress.elapsed)}. Shrinking it...")

    try:
        search.run(range(first, first + count), options["jobs"] or cores(), goes_on=goes_on, on_failure=on_failure)
    except KeyboardInterrupt:
        is_interrupted = True
    finally:
        progress.hide()
    for number, found in enumerate(search.found):
        _report(found, plan.scenario.spec, _numbered(output, number, options["force"]), setup.restart is not None)
    code = _conclude(search, plan, progress.elapsed, options["keep_going"])
    return 130 if is_interrupted else code


def _setup(options: dict[str, Any]) -> Setup:
    if not options["programs"] and not options["servers"]:
        raise BadInput('name the program to test, as in "playground test consumer.py"')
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


def _opening(setup: Setup, plan: Plan) -> list[Row]:
    return [
        Row(visible(f"Testing {setup.in_words()}{_cluster_words(plan.scenario)}, in virtual time."), "heading"),
        *(Row(f"  {visible(each)}") for each in (*plan.conclusions, *_wide_faults(plan.scenario))),
    ]


def _wide_faults(scenario: Scenario) -> list[str]:
    chaos, spec = scenario.chaos, scenario.spec
    if chaos is None or not profile_of(chaos).wide_runs or len(spec.nodes) < 2 or not survives_full_restart(spec):
        return []
    races = ", stage races among them" if len(spec.nodes) > 2 else ""
    return [f"Some seeds take down several servers{races} or vary their settings; --profile programs does not."]


def _cluster_words(scenario: Scenario) -> str:
    systems = (system_of(each.kind) for each in scenario.spec.services)
    protocols = " and ".join(each.load_adapter().protocol for each in systems if each.adapter)
    return protocols and f" against {protocols} on {counted(len(scenario.spec.nodes), 'server')}"


def _conclude(search: Search, plan: Plan, seconds: float, keeps_going: bool) -> int:
    if not search.found:
        _print([Row(""), *passed_rows(search, plan, seconds)])
        if search.has_failed or search.never_true:
            return 1
        return search.outcomes.decision.exit_code
    if keeps_going:
        _print([Row(""), *cause_rows(search)])
    else:
        known = as_argument(search.found[0].cause)
        _print([Row(f"To look for other failures, add --keep-going or --known {visible(known)}.", "faint")])
    return 1


def _numbered(first: Output, number: int, force: bool) -> Callable[[], Output]:
    """Further causes get files like `consumer-failure-2.toml`. One that is in the way is refused when it is written."""
    stem, suffix = os.path.splitext(first.path)
    return lambda: Output("--to", f"{stem}-{number + 1}{suffix}", force, ()) if number else first


def _report(found: Found, spec: Spec, output: Callable[[], Output], knows_restart: bool) -> None:
    smallest, check = found.smallest, found.smallest.check
    try:
        file = output()
        file.write(as_toml(smallest).encode())
        path = file.path
    except BadInput as error:  # The failure is worth more than its file.
        path = ""
        tell(f"playground: {error}")
    rows = [Row(""), *failure_rows(found.first, smallest, path)]
    is_assertion = AssertionError.__name__ in check.detail
    if check.name == "no-crash" and smallest.faults and not knows_restart and not is_assertion:
        rows.append(
            Row("If a supervisor restarts this program, add --restart to look for worse than a crash.", "faint")
        )
    elif check.service not in ("", PROGRAM):
        if remedy := remedy_for(check, spec):
            rows.append(Row(f"To prevent {check.name}, {remedy}.", "faint"))
        rows.append(Row(f"If your programs can bear this, add --allow {check.name}.", "faint"))
    _print(rows)


def _print(rows: list[Row]) -> None:
    console = Report()
    for text, style in rows:
        console.print(Text(text, STYLES[style]), soft_wrap=True)
