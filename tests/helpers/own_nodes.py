"""Short runs of servers that a test writes itself."""

from __future__ import annotations

from textwrap import dedent, indent

from msgspec.structs import replace

from playground.config.own_code import hosting
from playground.language import parse_step
from playground.model.line import Line
from playground.record.run_record import RunRecord
from playground.runner.evidence import evidence_of, with_evidence_verdict
from playground.runner.run import Run
from playground.scripts.files.scenario import Expectations, Scenario, load

IMPORTS = "from algorithms.maelstrom.examples import *\n"


def subclass(base: str, body: str) -> str:
    """The text of a file with a class that changes a built-in example. The body starts in line 3."""
    return f"{IMPORTS}class Mine({base}):\n{indent(dedent(body).strip(), '    ')}\n"


def scenario(
    workload: str, source: str | None = None, changes: str = "", steps: str = "", command: str = ""
) -> Scenario:
    """A second of the workload, or the steps between semicolons, with this class or this program in lockstep."""
    found = hosting().varied(load(f"maelstrom-{workload}"), f"time=1s,{changes}")
    lines = tuple(Line(1, parse_step(each)) for each in steps.split(";") if each) or found.lines
    spec = hosting().with_node(found.spec, command or "mine.py", source, True) if source or command else found.spec
    return replace(found, spec=spec, lines=lines, expect=Expectations(settle=3_000_000))


def verdict(test: Scenario) -> RunRecord:
    """The result of a run, decided on its evidence as the commands do."""
    running = Run(test).play()
    result = running.result()
    return with_evidence_verdict(result, evidence_of(running, result))


def failures(result: RunRecord) -> dict[str, str]:
    """What the checks say that do not hold."""
    return {each.name: each.detail for each in result.checks if each.verdict != "pass"}
