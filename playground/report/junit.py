"""Results as build servers want them: the test cases of a JUnit file, and the annotations of GitHub Actions."""

import os
import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from html import escape
from typing import NamedTuple

from algorithms.machine import counted
from playground.checks import CheckResult
from playground.io import WorkflowCommand, visible_lines, write_duration
from playground.model import Claim
from playground.record import (
    MEASURES,
    STEPS,
    Outage,
    Period,
    RunRecord,
    ServiceFigures,
    extent_of,
    longest_outage,
    numbers_of,
)
from playground.report.sentences import check_lines, failed_lines
from playground.scripts.steps import which_step


class Case(NamedTuple):
    """A check of a run, or a seed of a sweep. `verdict` is `pass`, `fail`, or anything else for an error."""

    name: str
    verdict: str
    complaint: str
    repeat: str
    seconds: float = 0.0
    output: str = ""
    """What a case that passes has measured."""

    @property
    def text(self) -> str:
        """What is wrong, and how to see it again."""
        return f"{self.complaint}\nrepeat: {self.repeat}"


class Suite(NamedTuple):
    """The cases of one scenario. The numbers are given, because the cases may be read only once."""

    name: str
    tests: int
    failures: int
    errors: int
    seconds: float
    cases: Iterable[Case]
    properties: Mapping[str, object] = {}
    """The figures, by names such as `raft.longest_outage`. Times are microseconds, as in JSON."""


def complaint_of(check: CheckResult) -> str:
    """What a check has found, in one line: its first finding in place of a drawing."""
    first, _, drawing = check.detail.partition("\n")
    if check.findings:
        finding = check.findings[0]
        first = finding.in_words if drawing else first.replace(str(finding), finding.in_words, 1)
    return f"{check.name}: {first}"


def _in_full(check: CheckResult) -> str:
    """The wording of the run's report. The violation comes first, because build servers show only that line."""
    if check.verdict == "pass":
        return check.detail
    first, *others = check_lines(check, verbose=True)
    return "\n".join((*others, first))


def suite_of(result: RunRecord, seconds: float) -> Suite:
    """A run, with a case for each check and for each `expect`. A check that could not decide is an error."""
    cases = [case for check in result.checks for case in _cases_of(check, result)]
    verdicts = [case.verdict for case in cases]
    properties: dict[str, object] = {}
    for service, figures in result.figures.items():
        outages = figures.periods
        if result.overview is not None:
            outages = tuple(outage.period for outage in result.overview.incidents[service].outages)
        properties |= {f"{service}.{name}": value for name, value in _properties(figures, outages).items()}
    failures = verdicts.count("fail")
    errors = verdicts.count("unknown")
    return Suite(result.typed or result.scenario, len(cases), failures, errors, seconds, cases, properties)


def _cases_of(check: CheckResult, result: RunRecord) -> Iterator[Case]:
    """Yield the case of a check. `steps` has one more for each `expect` line, and for each other line that fails."""
    failed = {claim.line: claim for claim in failed_lines(result)} if check.name == STEPS else {}
    expectations = result.expectations if check.name == STEPS else ()
    sentences = {finding.which: finding.sentence for finding in reversed(check.findings)}

    def failure(name: str, claim: Claim) -> Case:
        line = which_step(claim.line)
        sentence = sentences.get(line, f"{line}: {claim.text} ({claim.detail})")
        causes = (f"cause: {cause}" for cause in claim.causes)
        complaint = "\n".join((f"violation: {sentence}, at {write_duration(claim.at)}", *causes))
        return Case(name, "fail", complaint, result.repeat)

    others = [claim for claim in failed.values() if not claim.is_expectation]
    if not failed:
        yield Case(check.name, check.verdict, _in_full(check), result.repeat)
    elif not others:
        yield Case(STEPS, "pass", "", result.repeat)
    for claim in others:
        yield failure(STEPS if claim is others[0] else f"{STEPS} ({which_step(claim.line)})", claim)

    for claim in expectations:
        name = f"{which_step(claim.line)}: {claim.text}"
        if claim.line in failed and failed[claim.line].is_expectation:
            yield failure(name, failed[claim.line])
        elif claim.held:  # Otherwise the scenario allows its failure.
            yield Case(name, "pass", "", result.repeat, output=claim.detail)


def _properties(figures: ServiceFigures, outages: Sequence[Period]) -> dict[str, object]:
    counts = {name: getattr(figures, name) for name in ("requests", "served", "failed", "waiting")}
    outage = figures.outage and (longest_outage(outages) or figures.outage)
    texts = {"outage_extent": outage and _extent(outage, figures.shard_noun)}
    texts["at_least"] = " ".join(name for name in figures.at_least if name in MEASURES)
    return {**counts, **numbers_of(figures), **{name: text for name, text in texts.items() if text}}


def _extent(outage: Period | Outage, noun: str) -> str:
    """Format what was down, as in `12 of 12 partitions` or `writes only`; empty for all of a service without shards."""
    partial = extent_of(Outage(outage.since, outage.until, False, outage.shards, outage.shard_count, outage.only), noun)
    if partial or outage.shard_count < 2:
        return partial
    return f"{outage.shard_count:,} of {counted(outage.shard_count, noun)}"


# ---------------------------------------------------------------- JUnit


def as_junit_xml(suites: Sequence[Suite]) -> Iterator[bytes]:
    """Yield the file piece by piece, in the dialect of pytest, which Jenkins, GitLab and GitHub's actions read.

    No two cases have the same suite and name, because GitLab shows only one of them, and so may hide a failure.
    """
    yield f'<?xml version="1.0" encoding="utf-8"?>\n<testsuites name="playground" {_numbers(suites)}>\n'.encode()
    suite_names = Counter[str]()
    for suite in suites:
        suite_name = _unique(_xml(suite.name), suite_names)
        yield f'<testsuite name="{suite_name}" {_numbers([suite])} skipped="0">\n'.encode()
        if suite.properties:
            pairs = (f'name="{_xml(name)}" value="{_xml(str(value))}"' for name, value in suite.properties.items())
            yield f"<properties>{''.join(f'<property {pair}/>' for pair in pairs)}</properties>\n".encode()
        case_names = Counter[str]()
        for case in suite.cases:
            yield _element(suite_name, _unique(_xml(case.name), case_names), case).encode()
        yield b"</testsuite>\n"
    yield b"</testsuites>\n"


def _numbers(suites: Sequence[Suite]) -> str:
    counts = (f'{name}="{sum(getattr(suite, name) for suite in suites)}"' for name in ("tests", "failures", "errors"))
    return f'{" ".join(counts)} time="{sum(suite.seconds for suite in suites):.3f}"'


def _unique(name: str, uses: Counter[str]) -> str:
    """Return the name, with a number such as `(2)` if it is among the `uses` so far, and count this use."""
    uses[name] += 1
    return name if uses[name] == 1 else _unique(f"{name} ({uses[name]})", uses)


def _element(suite_name: str, case_name: str, case: Case) -> str:
    """Format a case under these names, which are already escaped."""
    opening = f'<testcase classname="{suite_name}" name="{case_name}" time="{case.seconds:.3f}"'
    if case.verdict == "pass":
        output = f"<system-out>{_xml(case.output)}</system-out>"
        return f"{opening}>{output}</testcase>\n" if case.output else f"{opening}/>\n"
    tag = "failure" if case.verdict == "fail" else "error"
    message = case.complaint.partition("\n")[0]
    return f'{opening}><{tag} message="{_xml(message)}">{_xml(case.text)}</{tag}></testcase>\n'


def _xml(text: str) -> str:
    """XML has no way at all to write control characters, U+FFFE and U+FFFF."""
    return escape(re.sub("[\ufffe\uffff]", "\ufffd", visible_lines(text)))


# ---------------------------------------------------------------- GitHub Actions


def annotate(name: str, where: str, case: Case, speak: Callable[[str], None]) -> None:
    """Under GitHub Actions, print the workflow command that shows a failure, at its line if `where` is a file."""
    if case.verdict == "pass" or os.environ.get("GITHUB_ACTIONS", "") in ("", "false"):
        return
    properties = {"title": f"{name}: {case.name}"}
    if os.path.isfile(where):
        line = re.search(rf"{re.escape(where)}, line (\d+)", case.complaint)
        with suppress(ValueError):  # It is on another drive, and so not in the repository.
            file = os.path.relpath(where, os.environ.get("GITHUB_WORKSPACE") or ".").replace(os.sep, "/")
            properties = {"file": file, "line": line[1] if line else "1", **properties}
    listed = ",".join(f"{key}={_quoted(value, ':,')}" for key, value in properties.items())
    speak(WorkflowCommand(f"::error {listed}::{_quoted(case.text)}"))


def _quoted(text: str, also: str = "") -> str:
    return re.sub(f"[%\r\n{also}]", lambda found: f"%{ord(found[0]):02X}", text)
