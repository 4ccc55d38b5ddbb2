"""Grades a submission: a test earns its points if all checks hold under every seed, visible and hidden.

Each part also runs the search, for a fixed number of steps, and for longer if it has passed every test. The search has
no points of its own, but a part in which it or a test shows the code to be unsafe keeps less than half of its points.

A test runs under one visible and one hidden seed. If its part is not searched, it gets two of each, unless the code
runs in real time. Without a secret the hidden seeds are fixed, so only a change in behaviour changes the mark.
"""

import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack
from functools import partial
from hashlib import blake2b
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks import CheckResult, decide
from playground.config import (
    NO_OPTIONS,
    OPTIONS,
    NodeOptions,
    hosting,
    lab_secret,
    node_options,
    require_sandbox,
    sandboxed,
)
from playground.experiments import SIZES, can_search, search_node
from playground.io import BadInput, as_argument, read_text, spread, visible
from playground.labs.feedback import MISCONDUCT, Feedback, feedback
from playground.labs.hints import search_hint
from playground.labs.lab import Lab, PartSearch
from playground.labs.validation import validate, validate_requests
from playground.model import Spec
from playground.record import LIVENESS
from playground.runner import evidence_of, played, with_evidence_verdict
from playground.scripts.files import Scenario, load

POINTS = 100
"""The points of a whole lab."""
VISIBLE = (1, 2)
HIDDEN = 2
"""How many hidden seeds each test has."""
SAFETY = ("one-leader", "same-store", "consistency")
"""The checks whose failure in a test makes its part unsafe, besides the lab's rules."""
UNSAFE_SHARE = 0.4
"""What an unsafe part keeps of its points."""
STUCK_SHARE = 0.8
"""What a part keeps that has passed every test, if the search gets its servers stuck for good, or is undecided."""
PROGRAM_SLOWDOWN = 10
"""A step of a program takes about this many times as long as one of a class, so it gets fewer."""
SEARCH = "search"
"""The name of the mark for a failure that the search has found."""


class LabError(BadInput):
    """Raised if a rule or the model of the lab has raised. The submission then gets no mark."""


class Mark(NamedTuple):
    """The result of one test. `complaint` is empty if it has passed; `hint` says what it is about."""

    part: str
    name: str
    title: str
    worth: float
    complaint: str = ""
    hint: str = ""
    command: str = ""
    """It repeats a failure under a visible seed, or looks for one like that under a hidden seed."""
    story: tuple[str, ...] = ()
    """The steps of a failure that the search has found."""
    is_unsafe: bool = False
    share: float = 1.0
    """How much of its worth a pass earns."""
    searched: str = ""
    """What the search of this part has come to, if it ran and found no failure."""
    is_undecided: bool = False
    """Whether the search has seen too little for a pass."""
    check: str = ""
    """The check that the complaint is about."""
    unfolded: tuple[str, ...] = ()
    """The `story` with every step."""

    @property
    def points(self) -> float:
        return 0.0 if self.complaint else self.worth * self.share


def hidden_seeds(secret: str, test: str) -> list[int]:
    """Nobody who lacks the secret can tune a submission to them."""
    texts = (f"{secret}\0{test}\0{number}".encode(errors="replace") for number in range(HIDDEN))
    return [int.from_bytes(blake2b(text, digest_size=7).digest()) for text in texts]


def first_failure(scenario: Scenario, seeds: Sequence[int]) -> tuple[int, str] | None:
    """The first seed under which the run does not pass, and what the most telling of its checks says."""
    failure = _failure(scenario, seeds, "", {})
    return failure and (failure.seed, failure.feedback.complaint)


class _Failure(NamedTuple):
    seed: int
    feedback: Feedback
    unsafe: set[str]
    """The checks of safety that have failed."""
    checks: Sequence[CheckResult]


def _failure(test: Scenario, seeds: Sequence[int], source: str, hints: Mapping[str, str]) -> _Failure | None:
    """A run that has seen too little for a pass earns nothing either. `source` is the text of the test's file."""
    for seed in seeds:
        running = played(replace(test, seed=seed))
        result = running.result()
        checks = with_evidence_verdict(result, evidence_of(running, result)).checks
        if failed := [check for check in checks if check.verdict != "pass"]:
            safety = (*SAFETY, *hosting().safety_rules(test.spec))
            unsafe = {check.name for check in failed if check.name in safety and check.verdict == "fail"}
            return _Failure(seed, feedback(running, failed, safety, source, hints), unsafe, failed)
    return None


def _raise_lab_errors(lab: Lab, failed: Sequence[CheckResult], where: str) -> None:
    """An exception in a rule is the student's only if a server has crashed, or lacks a required attribute."""
    if any(check.name in MISCONDUCT for check in failed):
        return
    for finding in (finding for check in failed for finding in check.findings):
        if finding.exception and not lab.asks_for(finding.which):
            cause = finding.sentence.partition("\n")[0]
            raise LabError(f"no mark, because the lab's own code failed in {where}: {cause}")


def grade(lab: Lab, submission: str | None, part: str | None = None, jobs: int = 1, secret: str = "") -> Iterator[Mark]:
    """The marks of all tests, or of those of one part. They do not depend on `jobs`. Raises BadInput.

    `submission` is a file, or a folder with a file named like the skeleton. It runs in a sandbox, and if it is missing
    from the folder or is not Python, every test fails. With None, the code of `--node` is graded. A class
    runs in the sandbox too, and a program needs consent. A worker process needs the `secret` passed in.
    """
    parts = lab.chosen(part)
    if submission is not None and not os.path.exists(submission):
        raise BadInput(f'no such file or directory "{visible(submission)}"')
    path = os.path.join(submission, lab.skeleton.name) if submission and os.path.isdir(submission) else submission
    node = OPTIONS.get().node
    if path is None and hosting().is_class(node):
        path = node
    validate(lab)
    if path is not None and os.path.isfile(path):
        require_sandbox(path)  # A worker cannot ask, and a refusal must not cost the student any points.
    secret = secret or lab_secret()
    was_unsafe = False
    # A worker would not know of `--node`, and programs that run in real time should not compete for the processor.
    for marks in spread(partial(grade_part, lab, path, secret), parts, min(jobs, len(parts)) if path else 1):
        for mark in marks:
            # One mistake may make many tests unsafe, and only the first of them is about its rule.
            yield mark._replace(hint="") if was_unsafe and mark.is_unsafe and not mark.story else mark
            was_unsafe |= mark.is_unsafe


def grade_part(lab: Lab, path: str | None, secret: str, part: str) -> list[Mark]:
    """A mark for each test, and one more if the search finds a failure. Each part has a sandbox and a time limit."""
    names = lab.parts()[part]
    search = lab.search(part)
    with sandboxed(), node_options(NO_OPTIONS if path else OPTIONS.get()), ExitStack() as stack:
        try:
            admit: Callable[[Spec], Spec] = stack.enter_context(hosting().confined(path)) if path else lambda spec: spec
        except BadInput as error:
            return unearned(lab, part, str(error))
        node = str(NodeOptions(path or ""))
        tests = [replace(test, spec=admit(test.spec), typed=test.typed + node) for test in map(load, names)]
        for test in tests:
            validate_requests(test)
        is_searched = search.steps > 0 and can_search(tests[-1])
        marks = [
            _graded(lab, mark, test, read_text(lab.file_of(name)), is_searched, secret)
            for mark, name, test in zip(_passed(lab, part, tests), names, tests, strict=True)
        ]
        # Code that passes no test has no points to lose, and the tests' hints help it more than a story.
        if is_searched and any(mark.points for mark in marks):
            given = f" {as_argument(path)}" if path else OPTIONS.get()
            command = f"playground grade {as_argument(lab.name)}{given} --part {as_argument(part)}"
            marks = _searched(lab, marks, tests[-1], search, command)
    return [mark._replace(share=UNSAFE_SHARE) for mark in marks] if any(mark.is_unsafe for mark in marks) else marks


def unearned(lab: Lab, part: str, complaint: str) -> list[Mark]:
    """The marks of a part whose tests cannot be run."""
    return [mark._replace(complaint=complaint) for mark in _passed(lab, part, list(map(load, lab.parts()[part])))]


def _passed(lab: Lab, part: str, tests: Sequence[Scenario]) -> Iterator[Mark]:
    for test, share in zip(tests, lab.marking(part).shares, strict=True):
        yield Mark(part, test.name.rpartition("/")[2].lstrip("0123456789-"), test.title, POINTS * share)


def _graded(lab: Lab, mark: Mark, test: Scenario, source: str, is_searched: bool, secret: str) -> Mark:
    seeds = (*VISIBLE, *hidden_seeds(secret, mark.name))
    # The search finds more in a second than further seeds do.
    is_brief = is_searched or hosting().is_real_time(test.spec)
    failure = _failure(test, (seeds[0], seeds[-1]) if is_brief else seeds, source, lab.hints(mark.part))
    if failure is None:
        return mark
    _raise_lab_errors(lab, failure.checks, f"the test {mark.part}/{mark.name}")
    is_unsafe = bool(failure.unsafe.difference(lab.marking(mark.part).goals))
    mark = mark._replace(hint=failure.feedback.hint, check=failure.feedback.check, is_unsafe=is_unsafe)
    complaint = failure.feedback.complaint
    if failure.seed in VISIBLE or not secret:
        return mark._replace(complaint=complaint, command=f"playground run {test.typed} --seed {failure.seed}")
    return mark._replace(complaint=f"under a hidden seed, {complaint}", command=f"playground sweep {test.typed}")


def _searched(lab: Lab, marks: list[Mark], test: Scenario, search: PartSearch, command: str) -> list[Mark]:
    """The search's seed is no secret: its runs change with the code's behaviour, so nothing can be tuned to them."""
    part = marks[0].part
    has_passed = not any(mark.complaint for mark in marks)
    steps = max(search.steps, search.full_marks_steps) if has_passed else search.steps
    if not hosting().class_file(test.spec):
        steps //= PROGRAM_SLOWDOWN
    servers = search.servers or (() if len(test.spec.nodes) <= max(SIZES) else SIZES)
    strict = replace(test, expect=replace(test.expect, may_fail=()))  # One test's excuses are not those of its part.
    searching = partial(search_node, strict, steps, search.faults, servers, seed=part)
    found = searching(checks_progress=has_passed)
    unsafe = found.failure
    if has_passed and unsafe and unsafe.check == LIVENESS:
        # Getting stuck has ended the search, and must not hide what costs more.
        unsafe = searching(checks_progress=False).failure
    if failure := unsafe or found.failure:
        _raise_lab_errors(lab, [failure.result] if failure.result else [], f"the search of {part}")
        is_unsafe = unsafe is not None and unsafe.check not in lab.marking(part).goals
        size = f"{counted(failure.steps, 'step')} on {counted(failure.servers, 'server')}"
        mark = Mark(
            part=part,
            name=SEARCH,
            title="Short random runs break nothing",
            worth=0.0,
            complaint=f"{failure.check} fails in {size}",
            hint=search_hint(failure.told, lab.hints(part), search.hint),
            command=command,
            story=failure.story,
            is_unsafe=is_unsafe,
            check=failure.check,
            unfolded=failure.unfolded,
        )
        return [tested._replace(share=STUCK_SHARE if has_passed else 1.0) for tested in (*marks, mark)]
    decision = decide((), found.evidence)
    is_undecided = decision.outcome == "undecided"
    if is_undecided:
        outcome = " ".join((f"The search is undecided: {decision.reason}.", *decision.advice()[:1]))
    else:
        outcome = f"Short random runs break nothing in {steps:,} steps"
    # Full marks say that the search has found nothing, so code must not gain by keeping it from looking.
    share = STUCK_SHARE if is_undecided and has_passed else 1.0
    searched = f"{decision.mark} {outcome}"
    return [mark._replace(searched=searched, is_undecided=is_undecided, share=share) for mark in marks]
