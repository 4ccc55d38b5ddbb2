"""The files that a sweep leaves: JSON, JUnit, a page, and its first failure as a small scenario.

They are written from the store run by run, so their size takes no memory.
"""

import json
from collections.abc import Iterator, Mapping, Sequence
from itertools import chain, islice
from typing import Any

from msgspec.structs import replace

from playground.experiments.sweeps import SeedResult, Store, Summary, Total, facts, name_of
from playground.io import BadInput, Output, outputs, say, tell
from playground.record import EXERCISED
from playground.report import Case, Suite, annotate, as_junit_xml
from playground.scripts.files import Scenario

MOST_ON_A_PAGE = 200
"""Failures."""
SHRINKING = 120
"""Seconds at most."""


class Files:
    """`paths` are by option, None where it was not given. Raises BadInput at once if one cannot be written."""

    def __init__(self, paths: Mapping[str, str | None], force: bool, inputs: tuple[str, ...]) -> None:
        self._outputs = outputs(paths, force, inputs)

    def write(self, store: Store, summary: Summary, scenarios: Sequence[Scenario]) -> None:
        """Write them. Those that need no further run come first, in case somebody presses Ctrl-C again."""
        if output := self._outputs.get("--json"):
            output.write(map(str.encode, _as_json(store, summary)))
        if output := self._outputs.get("--junit"):
            figures = {total["scenario"]: total.get("figures", {}) for total in facts(summary)["scenarios"]}
            totals = ((total, store.runs(summary.id, total.scenario)) for total in summary.totals)
            output.write(as_junit_xml([_suite(total, runs, figures[name_of(total)]) for total, runs in totals]))
        failures = list(islice(store.runs(summary.id, failed=True), MOST_ON_A_PAGE))
        named = {scenario.typed: scenario for scenario in scenarios}
        for total in summary.totals:
            for case in _never(total):
                annotate(named[total.scenario].name, named[total.scenario].where, case, say)
        first = next((_as_run(named[failure.scenario], failure) for failure in failures if failure.digest), None)
        if output := self._outputs.get("--html"):
            from playground.export import sweep_page

            output.write(sweep_page(facts(summary), failures, first))
        if (output := self._outputs.get("--shrink")) and first is not None:
            self._shrink(first, output)

    def _shrink(self, scenario: Scenario, output: Output) -> None:
        from playground.cli.handlers.shrink import shrink_run

        try:
            shrink_run(scenario, "", SHRINKING, output)
        except BadInput as error:
            tell(f"playground: seed {scenario.seed} was not shrunk: {error}")


def _as_run(scenario: Scenario, run: SeedResult) -> Scenario:
    return replace(scenario.with_profile(run.profile or None), seed=run.seed)


def as_case(run: SeedResult) -> Case:
    """A run for JUnit and for annotations."""
    return Case(f"seed {run.seed}", run.verdict, run.complaint, run.repeat, run.cpu_seconds)


def _never(total: Total) -> list[Case]:
    return [Case(step, "fail", gap, _repeat(total)) for step, gap in zip(total.never, total.gaps, strict=True)]


def _unseen(total: Total) -> list[Case]:
    """Seeds that all pass must not make a green file if together they show nothing."""
    return [Case(EXERCISED, "unknown", total.emptiness, _repeat(total))] if total.emptiness else []


def _repeat(total: Total) -> str:
    return f"playground sweep {total.scenario} --seeds {total.first_seed}..{total.last_seed}"


def _suite(total: Total, runs: Iterator[SeedResult], figures: Mapping[str, Mapping[str, Any]]) -> Suite:
    never = _never(total)
    unseen = _unseen(total)
    cases = chain(map(as_case, runs), never, unseen)
    failures = total.runs - total.passed - total.errors + len(never)
    tests = total.runs + len(never) + len(unseen)
    properties = {
        f"{service}.{name}.{which}": spread[which]
        for service, spreads in figures.items()
        for name, spread in spreads.items()
        for which in ("median", "worst")
    }
    return Suite(name_of(total), tests, failures, total.errors + len(unseen), total.cpu_seconds, cases, properties)


def print_json(store: Store, summary: Summary, failed: bool = False) -> None:
    """Print a sweep with its runs, or those that `failed`, as one object."""
    Output("--json", "-").write(map(str.encode, _as_json(store, summary, failed)))


def _as_json(store: Store, summary: Summary, failed: bool = False) -> Iterator[str]:
    yield json.dumps(facts(summary) | {"runs": []}).removesuffix("]}")
    names = {total.scenario: name_of(total) for total in summary.totals}
    for number, run in enumerate(store.runs(summary.id, failed=failed)):
        lists = {"checks": run.checks.split(), "missed": run.missed.splitlines()}
        stored = {name: value for name, value in run._asdict().items() if name != "details"}
        yield (", " if number else "") + json.dumps(
            stored | lists | {"scenario": names.get(run.scenario, run.scenario), "repeat": run.repeat}
        )
    yield "]}\n"
