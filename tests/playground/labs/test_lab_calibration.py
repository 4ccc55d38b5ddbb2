"""The labs pass right solutions, and fail wrong ones where they are wrong."""

from __future__ import annotations

from collections.abc import Sequence

import pytest
from helpers.lab_solutions import MISTAKES, write_solutions
from helpers.own_nodes import subclass
from helpers.tiers import cases
from helpers.wrong_rafts import RIGHT, SOLUTIONS, WRONG, changed
from helpers.wrong_small_labs import BREAKS
from msgspec.structs import replace

from playground.config.own_code import with_node
from playground.experiments.own_nodes import search_node
from playground.labs.grading import SAFETY, VISIBLE, first_failure
from playground.labs.lab import Lab, built_in, find
from playground.labs.solutions import check, solutions_in
from playground.scripts.files.scenario import load


def all_of(lab: Lab) -> list[str]:
    return [test for part in lab.parts().values() for test in part]


RAFT = all_of(find("raft-lab"))
LABS = [lab.name for lab in built_in()]
TESTS = [all_of(lab) for lab in built_in()]


def failing(source: str, tests: Sequence[str], seeds: Sequence[int]) -> dict[str, tuple[int, str]]:
    scenarios = (replace(each, spec=with_node(each.spec, "mine.py", source)) for each in map(load, tests))
    return {each.name: failure for each in scenarios if (failure := first_failure(each, seeds))}


@pytest.mark.parametrize(
    "test", cases(slow=[tests[0] for tests in TESTS], long=[test for tests in TESTS for test in tests[1:]])
)
def test_the_solution_passes_every_test(test: str) -> None:
    lab = find(test.partition("/")[0])
    assert failing((SOLUTIONS / lab.skeleton.name).read_text(encoding="utf-8"), [test], [1]) == {}


@pytest.mark.slow
@pytest.mark.parametrize("name", LABS)
def test_the_skeleton_runs_and_fails_the_first_test(name: str) -> None:
    lab = find(name)
    ((_, complaint),) = failing(lab.skeleton.read_text(encoding="utf-8"), all_of(lab)[:1], [1]).values()
    assert complaint.startswith(("availability", "steps"))


@pytest.mark.parametrize("mistake", cases(slow=WRONG))
def test_a_wrong_raft_fails_in_its_part_under_a_visible_seed(mistake: str) -> None:
    test, *change = WRONG[mistake]
    assert failing(changed(change), [f"raft-lab/{test}"], VISIBLE)


@pytest.mark.slow
@pytest.mark.parametrize("lab", MISTAKES)
def test_every_wrong_solution_is_python(lab: str, tmp_path) -> None:
    write_solutions(lab, tmp_path)
    found = solutions_in(tmp_path, find(lab), None)
    assert {solution.part for solution in found} == {None, *find(lab).parts()}
    for solution in found:
        compile(solution.path.read_text("utf-8"), solution.name, "exec")


@pytest.mark.parametrize(
    ("lab", "part", "mistake"),
    cases(
        slow=[("raft-lab", "election", "counts votes of old terms")],
        long=[("paxos-lab", "restarts", "votes before it saves")],
    ),
)
def test_a_lab_proves_itself(lab: str, part: str, mistake: str, tmp_path) -> None:
    write_solutions(lab, tmp_path)
    *_, chosen = (solution for solution in solutions_in(tmp_path, find(lab), part) if f"{mistake} (" in solution.name)
    (outcome,) = check(find(lab), [chosen])
    assert outcome.is_as_expected, outcome.text


STRANGER = "lock-lab", "correct", "lets anybody release"
SMALL = [(lab, part, mistake) for lab, parts in BREAKS.items() for part in parts for mistake in parts[part]]


@pytest.mark.parametrize(
    ("lab", "part", "mistake"), cases(slow=[STRANGER], long=[each for each in SMALL if each != STRANGER])
)
def test_each_broken_rule_of_a_small_lab_fails_a_test(lab: str, part: str, mistake: str, tmp_path) -> None:
    write_solutions(lab, tmp_path)
    source = (tmp_path / "wrong" / part / f"{mistake}.py").read_text("utf-8")
    complaints = [complaint for _, complaint in failing(source, find(lab).parts()[part], [1]).values()]
    assert complaints
    assert not any(complaint.startswith("no-crash") for complaint in complaints)


@pytest.mark.parametrize(
    ("mistake", "style"),
    cases(
        slow=[("saves its log before its snapshot", "raft")],
        long=[("saves its log before its snapshot", "raft_plain"), ("saves its snapshot before its log", "raft")],
    ),
)
def test_the_search_cuts_the_power_between_a_log_and_its_snapshot(mistake: str, style: str) -> None:
    source = changed(
        MISTAKES["raft-lab"]["snapshot"][mistake][style], source=(SOLUTIONS / f"{style}.py").read_text("utf-8")
    )
    test, search = load(RAFT[-1]), find("raft-lab").search("snapshot")
    test = replace(test, spec=with_node(test.spec, "mine.py", source))
    found = search_node(
        test, search.steps, search.faults, search.servers, "snapshot", goes_on=lambda it: not it.failure
    )
    assert found.failure.check in SAFETY


def test_a_raft_cannot_leave_the_work_to_a_service() -> None:
    assert "no shared services" in str(failing(subclass("Election", "pass"), RAFT[:1], [1]))


@pytest.mark.parametrize("mistake", cases(slow=["votes for any log"], long=["forgets its vote", "never compacts"]))
def test_a_wrong_raft_passes_the_parts_before(mistake: str) -> None:
    test, *change = WRONG[mistake]
    earlier = [each for each in RAFT if each.split("/")[1] < test.split("/")[0]]
    assert failing(changed(change), earlier, [1]) == {}


@pytest.mark.parametrize("design", cases(slow=RIGHT))
def test_a_raft_of_another_design_passes(design: str) -> None:
    scripted = ("1-election/4-late-votes", "2-log/4-figure-8", "3-persistence/4-power-loss", "4-snapshot/2-restart")
    assert failing(changed(*RIGHT[design]), [f"raft-lab/{test}" for test in scripted], [1]) == {}
