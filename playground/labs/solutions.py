"""Checks a lab by grading the teacher's solutions: correct ones must get full marks, and wrong ones must not.

A folder of solutions has `correct/NAME.py` and `wrong/PART/NAME.py`. A solution may also be a folder of that name.
"""

from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

from playground.config import lab_secret
from playground.io import BadInput, brief, spread, visible, warn
from playground.labs import reports
from playground.labs.gradebook import status_of
from playground.labs.grading import SEARCH, LabError, Mark, grade
from playground.labs.lab import Lab, short_name
from playground.labs.validation import validate
from playground.text import join_with_and

CORRECT = "correct"
WRONG = "wrong"
LAYOUT = f"{CORRECT}/NAME.py or {WRONG}/PART/NAME.py"


class Solution(NamedTuple):
    """`part` is what gets graded, and None for the whole lab."""

    name: str
    path: Path
    is_correct: bool
    part: str | None


class Outcome(NamedTuple):
    """Whether the lab has graded a solution as it should, and the report of that for people."""

    solution: Solution
    is_as_expected: bool
    text: str


def solutions_in(folder: Path, lab: Lab, part: str | None) -> list[Solution]:
    """The correct solutions, and then the wrong ones of all parts or of this one. Raises BadInput."""
    parts = lab.chosen(part)
    where = visible(str(folder))
    found = [Solution(f"{CORRECT}/{path.name}", path, True, part) for path in _entries(folder / CORRECT)]
    if not found:
        raise BadInput(f"{where} has no correct solution; a solution is {LAYOUT} in that folder")
    strays = [path for path in _entries(folder) if path.name not in (CORRECT, WRONG)]
    for entry in _entries(folder / WRONG):
        broken = short_name(entry.name)
        if broken not in lab.parts():
            strays.append(entry)
        elif broken in parts:
            found += [Solution(f"{WRONG}/{entry.name}/{path.name}", path, False, broken) for path in _entries(entry)]
    if strays:
        valid = f"a solution is {LAYOUT}, and the parts are {', '.join(lab.parts())}"
        raise BadInput(f"{visible(str(strays[0]))} would not be graded; {valid}")
    if folder.resolve().is_relative_to(lab.folder.resolve()):
        warn(f"{where} is inside the lab's folder, which students need to grade their work; keep it beside the lab")
    if untried := [name for name in parts if not any(own.part == name and not own.is_correct for own in found)]:
        warn(f"there is no wrong solution for {join_with_and(untried)}, so nothing shows what the tests there catch")
    return found


def _entries(folder: Path) -> list[Path]:
    paths = (path for path in folder.glob("[!.]*") if path.name != "__pycache__")
    return sorted(path for path in paths if path.is_dir() or path.suffix.lower() == ".py")


def check(lab: Lab, solutions: Sequence[Solution], jobs: int = 1) -> Iterator[Outcome]:
    """Grade each solution exactly as a submission. Raises BadInput."""
    validate(lab)
    return spread(partial(_outcome, lab, lab_secret()), solutions, min(jobs, len(solutions)))


def _outcome(lab: Lab, secret: str, solution: Solution) -> Outcome:
    try:
        marks = list(grade(lab, str(solution.path), solution.part, secret=secret))
    except LabError as error:
        return Outcome(solution, False, str(error))
    score = reports.summary(marks)
    failed = [mark for mark in marks if mark.complaint]
    has_full_marks = all(mark.points == mark.worth for mark in marks)
    details = [f"    {_catch(mark)}" for mark in failed]
    details += dict.fromkeys(f"    {mark.part}: {mark.searched}" for mark in marks if mark.is_undecided)
    if solution.is_correct:
        objection = "" if has_full_marks else ", although it is correct"
    elif status_of(marks) == "broken":
        objection = ", but it never works, so it shows nothing about the tests"
    else:
        objection = ", so nothing catches its mistake" if has_full_marks else ""
    if objection and failed and failed[0].command:
        details.append(f"    see it: {failed[0].command}")
    return Outcome(solution, not objection, "\n".join((score + objection, *details)))


def _catch(mark: Mark) -> str:
    catcher = f"search of {mark.part}" if mark.name == SEARCH else f"test {mark.part}/{mark.name}"
    if mark.is_unsafe:
        catcher += " (unsafe)"
    return brief(f"{catcher}: {mark.complaint.splitlines()[0]}", reports.WIDTH)
