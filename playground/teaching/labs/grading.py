"""Grades a submission: a test earns its points if all checks hold under every seed, visible and hidden.

Each part also runs the search, for a fixed number of steps. It has no points of its own, but a part in which it or a
test shows the code to be unsafe keeps less than half of what its tests have earned.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from functools import partial
from hashlib import blake2b
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks.verdict import CheckResult
from playground.io.errors import BadInput
from playground.io.escaping import as_argument, visible
from playground.io.processes import spread
from playground.runs.result import LIVENESS
from playground.runs.run import played
from playground.runs.scenario import Scenario, load
from playground.search.own_nodes import can_search, search_node
from playground.session.own_code import SECRET, hosting
from playground.session.spec import Spec
from playground.teaching.labs.lab import Lab, PartSearch

POINTS = 100
"""The points of a whole lab."""
VISIBLE = (1, 2)
HIDDEN = 2
"""How many hidden seeds each test has."""
SAFETY = ("one-leader", "same-store", "consistency")
"""The checks whose failure in a test makes its part unsafe. In the search, every failure does."""
UNSAFE_SHARE = 0.4
"""What an unsafe part keeps of its points."""
SEARCH = "search"
"""The name of the mark for a failure that the search has found."""
SMALL_CLUSTERS = (3, 5)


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
    """Whether some of the search's runs do not count."""

    @property
    def points(self) -> float:
        return 0.0 if self.complaint else self.worth * self.share


def hidden_seeds(secret: str, test: str) -> list[int]:
    """Nobody who lacks the secret can tune a submission to them."""
    texts = (f"{secret}\0{test}\0{number}".encode(errors="replace") for number in range(HIDDEN))
    return [int.from_bytes(blake2b(text, digest_size=7).digest()) for text in texts]


def first_failure(scenario: Scenario, seeds: Sequence[int]) -> tuple[int, str] | None:
    """The first seed under which a check does not hold, and what the most telling of them says."""
    seed, checks = _failed_checks(scenario, seeds)
    return (seed, _complaint(checks[0])) if checks else None


def _failed_checks(scenario: Scenario, seeds: Sequence[int]) -> tuple[int, list[CheckResult]]:
    for seed in seeds:
        if checks := [each for each in played(replace(scenario, seed=seed)).result().checks if each.verdict != "pass"]:
            return seed, sorted(checks, key=lambda each: (each.verdict != "fail", each.name == LIVENESS))
    return 0, []


def _complaint(check: CheckResult) -> str:
    return f"{check.name}: {check.printable}"


def grade(lab: Lab, submission: str | None, part: str | None = None, jobs: int = 1) -> Iterator[Mark]:
    """The marks of all tests, or of those of one part. They do not depend on `jobs`. Raises BadInput.

    `submission` is a file, or a folder with a file named like the skeleton. It runs in a sandbox, and if it is missing
    from the folder or is not Python, every test fails. With None, the code of `--node` runs, and is not confined.
    """
    parts = lab.chosen(part)
    if submission is not None and not os.path.exists(submission):
        raise BadInput(f'there is no folder or file "{visible(submission)}"')
    path = os.path.join(submission, lab.skeleton.name) if submission and os.path.isdir(submission) else submission
    # A worker would not know of `--node`, and programs that run in real time should not compete for the processor.
    for marks in spread(partial(grade_part, lab, path), parts, min(jobs, len(parts)) if path else 1):
        yield from marks


def grade_part(lab: Lab, path: str | None, part: str) -> list[Mark]:
    """A mark for each test, and one more if the search finds a failure. Each part has a sandbox and a time limit."""
    tests, search = [load(each) for each in lab.parts()[part]], lab.search(part)
    with ExitStack() as stack:
        try:
            admit: Callable[[Spec], Spec] = stack.enter_context(hosting().confined(path)) if path else lambda spec: spec
        except BadInput as error:
            return unearned(lab, part, str(error))
        node = f" --node {as_argument(path)}" if path else ""
        tests = [replace(each, spec=admit(each.spec), typed=each.typed + node) for each in tests]
        is_searched = search.steps > 0 and can_search(tests[-1])
        marks = [_graded(_passed(lab, part, each), each, is_searched) for each in tests]
        # Code that passes no test has no points to lose, and the tests' hints help it more than a story.
        if is_searched and any(each.points for each in marks):
            given = as_argument(path) if path else f"--node {as_argument(hosting().class_file(tests[-1].spec))}"
            command = f"playground grade {as_argument(lab.name)} {given} --part {as_argument(part)}"
            marks = _searched(marks, tests[-1], search, command)
    return [each._replace(share=UNSAFE_SHARE) for each in marks] if any(each.is_unsafe for each in marks) else marks


def unearned(lab: Lab, part: str, complaint: str) -> list[Mark]:
    """The marks of a part whose tests cannot be run."""
    return [_passed(lab, part, load(each))._replace(complaint=complaint) for each in lab.parts()[part]]


def _passed(lab: Lab, part: str, test: Scenario) -> Mark:
    worth = POINTS / sum(map(len, lab.parts().values()))
    return Mark(part, test.name.rpartition("/")[2].lstrip("0123456789-"), test.title, worth)


def _graded(mark: Mark, test: Scenario, is_searched: bool) -> Mark:
    seeds = (*VISIBLE, *hidden_seeds(os.environ.get(SECRET, ""), mark.name))
    # The search finds more in a second than further seeds do.
    is_brief = is_searched or hosting().is_real_time(test.spec)
    seed, checks = _failed_checks(test, (seeds[0], seeds[-1]) if is_brief else seeds)
    if not checks:
        return mark
    is_unsafe = any(each.name in SAFETY and each.verdict == "fail" for each in checks)
    mark, complaint = mark._replace(hint=" ".join(test.story.split()), is_unsafe=is_unsafe), _complaint(checks[0])
    if seed in VISIBLE or not os.environ.get(SECRET):
        return mark._replace(complaint=complaint, command=f"playground run {test.typed} --seed {seed}")
    return mark._replace(complaint=f"under a hidden seed, {complaint}", command=f"playground sweep {test.typed}")


def _searched(marks: list[Mark], test: Scenario, search: PartSearch, command: str) -> list[Mark]:
    """The search's seed is no secret: its runs change with the code's behaviour, so nothing can be tuned to them."""
    part = marks[0].part
    servers = search.servers or (() if len(test.spec.nodes) <= max(SMALL_CLUSTERS) else SMALL_CLUSTERS)
    found = search_node(test, search.steps, search.faults, servers, seed=part)
    if failure := found.failure:
        size = f"{counted(failure.steps, 'step')} on {counted(failure.servers, 'server')}"
        mark = Mark(part, SEARCH, "Short random runs break nothing", 0.0, f"{failure.check} fails in {size}")
        return [*marks, mark._replace(command=command, story=failure.story, is_unsafe=True)]
    if found.troubles:
        outcome = f"? The search is undecided, which costs no points: {found.troubles[0]}"
    elif found.is_empty:
        outcome = "- The search saw nothing to check"
    else:
        outcome = f"✓ Short random runs break nothing in {search.steps:,} steps"
    return [each._replace(searched=outcome, is_undecided=bool(found.troubles)) for each in marks]
