"""The marks of a submission for people, as JSON, as JUnit's XML, and as Gradescope's `results.json`."""

import json
from collections.abc import Iterable, Iterator, Sequence
from itertools import dropwhile, groupby
from textwrap import fill, indent, shorten

from playground.labs.feedback import MISCONDUCT
from playground.labs.grading import STUCK_SHARE, UNSAFE_SHARE, Mark
from playground.labs.lab import Lab
from playground.report import Case, Suite, as_junit_xml

WIDTH = 94
"""Columns of an explanation, which is indented by six."""
MOST_EXPLAINED = 3
"""Further failed tests of a part get only their titles."""
QUOTED_LINES = 10
"""The most lines of a traceback, or of what a server has printed."""


def _score(marks: Sequence[Mark]) -> dict[str, float]:
    points = sum(mark.points for mark in marks)
    worth = sum(mark.worth for mark in marks)
    return {"score": round(points, 2), "max_score": round(worth, 2)}


def _by_part(marks: Iterable[Mark]) -> dict[str, list[Mark]]:
    return {part: list(own) for part, own in groupby(marks, key=lambda each: each.part)}


def _reduction(mark: Mark) -> str:
    flaw = "unsafe" if mark.share == UNSAFE_SHARE else "undecided" if mark.is_undecided else "liable to get stuck"
    return f"{flaw}, so its tests earn {mark.share:.0%} of their points"


def _explanation(mark: Mark) -> str:
    if not mark.complaint:
        why = f"\n{fill(mark.searched, WIDTH)}" if mark.is_undecided else ""
        return f"It passes, but this part is {_reduction(mark)}.{why}" if mark.share < 1 else ""
    first, *calls = mark.complaint.split("\n")
    told = (fill(shorten(first, 3 * WIDTH, placeholder=" ..."), WIDTH), *calls, *mark.story, fill(mark.hint, WIDTH))
    return "\n".join(filter(None, (*told, mark.command and f"see it: {mark.command}")))


def lines(mark: Mark, earlier: Sequence[Mark], is_full: bool = False) -> Iterator[str]:
    """What a person reads of one more test. Unless it `is_full`, only the first failures of a part are explained.

    A trace or a drawing is never cut by lines, because its causes come first. A trace is already folded.
    """
    own = [each for each in earlier if each.part == mark.part]
    if not own:
        yield f"{mark.part} ({_reduction(mark)})" if mark.share < 1 else mark.part
        if mark.searched and mark.share != UNSAFE_SHARE:
            yield fill(mark.searched, WIDTH, initial_indent="  ", subsequent_indent=" " * 6)
    yield f"  {'✗' if mark.complaint else '✓'} {mark.title}"
    failures = sum(bool(each.complaint) for each in own)
    if mark.story:
        yield _explanation(_with_trace(mark, is_full))  # A trace needs all 100 columns.
    elif is_full and mark.complaint:
        yield indent(_explanation(mark), " " * 6)
    elif mark.complaint and failures < MOST_EXPLAINED:
        first, *details = mark.complaint.split("\n")
        if failures:
            shown = mark._replace(complaint=first, hint="")
        elif mark.check in MISCONDUCT:
            shown = mark._replace(complaint="\n".join((first, *_ending(details, QUOTED_LINES))))
        else:
            shown = mark
        yield indent(_explanation(shown), " " * 6)


def _with_trace(mark: Mark, is_full: bool) -> Mark:
    if mark.unfolded in ((), mark.story):
        return mark
    if is_full:
        return mark._replace(story=mark.unfolded)
    return mark._replace(complaint=f"{mark.complaint} (--full shows every step)")


def _ending(lines: Sequence[str], most: int) -> tuple[str, ...]:
    """The last lines, which have the exception. They do not begin in the middle of a frame."""
    if len(lines) <= most:
        return tuple(lines)
    kept = [*dropwhile(lambda line: line.startswith(" " * 8), lines[1 - most :])] or lines[1 - most :]
    return (f"  ({len(lines) - len(kept)} earlier lines are left out; --full shows them)", *kept)


def summary(marks: Sequence[Mark]) -> str:
    """The last line: all points, and those of each part."""
    parts = ", ".join("{} {score:g}/{max_score:g}".format(part, **_score(own)) for part, own in _by_part(marks).items())
    return "{score:g} of {max_score:g} points ({})".format(parts, **_score(marks))


def as_json(lab: Lab, marks: Sequence[Mark]) -> str:
    """One object, with the parts and their tests."""

    def test(mark: Mark) -> dict[str, object]:
        failure = {"complaint": mark.complaint, "hint": mark.hint, "command": mark.command} if mark.complaint else {}
        details = {**failure, "story": mark.story} if mark.story else failure
        return {"name": mark.name, "title": mark.title, "passed": not mark.complaint, **_score([mark]), **details}

    def flags(own: Sequence[Mark]) -> dict[str, bool]:
        found = {
            "unsafe": own[0].share == UNSAFE_SHARE,
            "stuck": own[0].share == STUCK_SHARE and not own[0].is_undecided,
            "undecided": own[0].is_undecided,
        }
        return {name: True for name, is_set in found.items() if is_set}

    parts = [
        {"name": part, **_score(own), "tests": list(map(test, own)), **flags(own)}
        for part, own in _by_part(marks).items()
    ]
    return json.dumps({"lab": lab.name, **_score(marks), "parts": parts})


def as_gradescope(lab: Lab, marks: Sequence[Mark]) -> str:
    """As Gradescope's "Autograder Specifications" describe it."""
    tests = [
        {
            "name": f"{mark.part}: {mark.title}",
            "number": f"{major}.{minor}",
            **_score([mark]),
            "status": "failed" if mark.complaint else "passed",
            "output": _explanation(mark),
            "visibility": "visible",
        }
        for major, own in enumerate(_by_part(marks).values(), 1)
        for minor, mark in enumerate(own, 1)
    ]
    return json.dumps({"score": _score(marks)["score"], "output": f"{lab.title}: {summary(marks)}", "tests": tests})


def as_junit(lab: Lab, marks: Sequence[Mark]) -> str:
    suites = []
    for part, own in _by_part(marks).items():
        cases = [
            Case(
                each.name, "fail" if each.complaint else "pass", "\n".join((each.complaint, *each.story)), each.command
            )
            for each in own
        ]
        suites.append(Suite(f"{lab.name}.{part}", len(own), sum(bool(each.complaint) for each in own), 0, 0.0, cases))
    return b"".join(as_junit_xml(suites)).decode().rstrip()
