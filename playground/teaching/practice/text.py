"""Cases as plain text: one at a time, or as a sheet for a class and its key."""

from collections.abc import Iterator, Mapping, Sequence
from textwrap import fill
from typing import assert_never

from algorithms.machine import counted
from algorithms.wording import join_with_and
from playground.teaching.practice.case import Case, CirclePicture, Kind, LogPicture, Picture, Point, Table
from playground.teaching.practice.progress import Standing
from playground.text import aligned

GAP = "   "
WIDTH = 78
CELL = 3
"""Columns for an entry of a log."""
INDENT = "   "


def paragraph(text: str) -> str:
    return fill(text, WIDTH, break_on_hyphens=False, break_long_words=False)


def picture_lines(picture: Picture) -> list[str]:
    """What the picture says, without anything that only eyes can read."""
    match picture:
        case LogPicture():
            return _log_lines(picture)
        case CirclePicture():
            groups = {"Tokens": picture.tokens, "New tokens": picture.joining, "Keys": picture.keys}
            return [f"{title}: {_points(points)}" for title, points in groups.items() if points]
        case Table():
            return aligned([picture.headings, *picture.rows], GAP)
        case _:
            assert_never(picture)


def _points(points: Sequence[Point]) -> str:
    return ", ".join(f"{point.name} at {point.position}" for point in points)


def _log_lines(picture: LogPicture) -> list[str]:
    length = max(len(row.entries) for row in picture.rows)
    places = "".join(f"{picture.first + place:>{CELL}}" for place in range(length))
    rows = [(picture.place, places, "")]
    for row in picture.rows:
        cells = "".join(f"{'x' if entry is None else entry:>{CELL}}" for entry in row.entries)
        rows.append((row.node, cells, row.remark))
    return aligned(rows, GAP)


def question_text(case: Case) -> str:
    picture = "\n".join(INDENT + line for line in picture_lines(case.picture))
    return "\n\n".join((picture, paragraph(case.given), paragraph(case.question)))


def where_taught(kind: Kind) -> str:
    """A sentence that names the kind's lessons; empty if it has none."""
    return f"Taught in {join_with_and(kind.lessons)}." if kind.lessons else ""


def explanation(case: Case) -> tuple[str, str]:
    """The reason in this case, and the rule with its source."""
    return case.reason, f"{case.rule.removesuffix('.')} ({case.source})."


def verdict(case: Case, is_right: bool) -> str:
    if is_right:
        return f"Right: {case.answer.text}."
    return f"The right answer is: {case.answer.text}."


# ---------------------------------------------------------------- for a class


def sheet(kinds: Sequence[Kind], seed: int, count: int) -> Iterator[str]:
    """The parts of a sheet with `count` cases of each kind."""
    yield f"Practice sheet, seed {seed}: {counted(count * len(kinds), 'question')}"
    for heading, case in _numbered(kinds, seed, count):
        yield f"\n\n{heading}\n\n{question_text(case)}\n\nAnswer ({case.answer.form}):"


def key(kinds: Sequence[Kind], seed: int, count: int) -> Iterator[str]:
    """The parts of the key to the `sheet` with the same arguments."""
    yield f"Key to the practice sheet, seed {seed}: {counted(count * len(kinds), 'answer')}"
    for heading, case in _numbered(kinds, seed, count):
        yield "\n".join(("", heading, f"Answer: {case.answer.text}", *map(paragraph, explanation(case))))


def _numbered(kinds: Sequence[Kind], seed: int, count: int) -> Iterator[tuple[str, Case]]:
    for place, kind in enumerate(kinds):
        for number in range(count):
            yield f"{place * count + number + 1}. {kind.title}", kind.case(seed, number)


def list_text(kinds: Sequence[Kind], standings: Mapping[str, Standing]) -> str:
    """A line for each kind, with the learner's progress."""
    rows = []
    for kind in kinds:
        standing = standings.get(kind.name)
        rows.append((kind.name, kind.title, standing.summary if standing else ""))
    return "\n".join(aligned(rows, GAP))
