"""The labs pass right solutions, and fail wrong ones where they are wrong."""

from __future__ import annotations

from collections.abc import Sequence

import pytest
from helpers.lab_solutions import MISTAKES, write_solutions
from helpers.own_nodes import subclass
from helpers.wrong_rafts import REFERENCE, RIGHT, SOLUTIONS, WRONG, changed
from msgspec.structs import replace

from playground.runs.scenarios.scenario import load
from playground.session.own_code import with_node
from playground.teaching.labs.grading import VISIBLE, first_failure
from playground.teaching.labs.lab import Lab, built_in, find
from playground.teaching.labs.solutions import check, solutions_in


def all_of(lab: Lab) -> list[str]:
    return [test for part in lab.parts().values() for test in part]


RAFT = all_of(find("raft-lab"))
each_lab = pytest.mark.parametrize("lab", built_in(), ids=lambda lab: lab.name)


def failing(source: str, tests: Sequence[str], seeds: Sequence[int]) -> dict[str, tuple[int, str]]:
    scenarios = (replace(each, spec=with_node(each.spec, "mine.py", source)) for each in map(load, tests))
    return {each.name: failure for each in scenarios if (failure := first_failure(each, seeds))}


@pytest.mark.slow
@each_lab
def test_the_solution_passes_every_test(lab: Lab) -> None:
    assert failing((SOLUTIONS / lab.skeleton.name).read_text(encoding="utf-8"), all_of(lab), [1]) == {}


@each_lab
def test_the_skeleton_runs_and_fails_the_first_test(lab: Lab) -> None:
    ((_, complaint),) = failing(lab.skeleton.read_text(encoding="utf-8"), all_of(lab)[:1], [1]).values()
    assert complaint.startswith(("availability", "steps"))


@pytest.mark.slow
@pytest.mark.parametrize("mistake", WRONG)
def test_a_wrong_raft_fails_in_its_part_under_a_visible_seed(mistake: str) -> None:
    test, *change = WRONG[mistake]
    assert failing(changed(change), [f"raft-lab/{test}"], VISIBLE)


@pytest.mark.parametrize("lab", MISTAKES)
def test_every_wrong_solution_is_python(lab: str, tmp_path) -> None:
    write_solutions(lab, tmp_path)
    found = solutions_in(tmp_path, find(lab), None)
    assert {solution.part for solution in found} == {None, *find(lab).parts()}
    for solution in found:
        compile(solution.path.read_text("utf-8"), solution.name, "exec")


@pytest.mark.long
@pytest.mark.parametrize(
    ("lab", "part", "name"),
    [
        (lab, part, name)
        for lab, parts in MISTAKES.items()
        for part, mistakes in parts.items()
        for name in ("correct/", *(f"{mistake} (" for mistake in mistakes))
    ],
    ids=lambda text: text.rstrip("/ ("),
)
def test_a_lab_proves_itself(lab: str, part: str, name: str, tmp_path) -> None:
    write_solutions(lab, tmp_path)
    chosen = [solution for solution in solutions_in(tmp_path, find(lab), part) if name in solution.name]
    assert chosen
    assert [outcome for outcome in check(find(lab), chosen) if not outcome.is_as_expected] == []


def test_a_raft_cannot_leave_the_work_to_a_service() -> None:
    assert "no shared services" in str(failing(subclass("Election", "pass"), RAFT[:1], [1]))


@pytest.mark.long
@pytest.mark.parametrize("mistake", WRONG)
def test_a_wrong_raft_passes_the_parts_before(mistake: str) -> None:
    test, *change = WRONG[mistake]
    earlier = [each for each in RAFT if each.split("/")[1] < test.split("/")[0]]
    assert failing(changed(change), earlier, VISIBLE) == {}


@pytest.mark.long
@pytest.mark.parametrize("design", RIGHT)
def test_a_raft_of_another_design_passes(design: str) -> None:
    assert failing(changed(*RIGHT[design]), RAFT, range(1, 9)) == {}


@pytest.mark.long
@pytest.mark.parametrize("test", RAFT)
def test_the_reference_passes_under_300_seeds(test: str) -> None:
    assert failing(REFERENCE, [test], range(1, 301)) == {}
