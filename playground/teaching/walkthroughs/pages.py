"""Cuts a finished run into the pages of a lesson, one for each stop."""

from bisect import bisect_left
from collections.abc import Sequence
from typing import NamedTuple

from algorithms.machine import counted
from playground.language import parse
from playground.model import At, Group, Line, StepAction, Wait
from playground.runner import Run
from playground.teaching.lessons import Demonstration, Page, Passage, Predict, RunExcerpt
from playground.teaching.walkthroughs.directives import Framing
from playground.teaching.walkthroughs.panes import PaneChooser
from playground.teaching.walkthroughs.results import StepResult, results_of
from playground.teaching.walkthroughs.stops import Position

MOST_RESULTS = 6
"""The most results at one stop. Failures have priority."""


class PageDraft(NamedTuple):
    """The position of a page, its slides, and the line of its caption in the script (0 if it is generated)."""

    position: Position
    slides: tuple[tuple[Passage, ...], ...]
    line: int = 0
    framing: Framing = Framing()
    question: Predict | None = None


def pages_of(drafts: Sequence[PageDraft], run: Run, panes: PaneChooser) -> list[Page]:
    """Give each draft its picture, the results of the steps before it, and the commands up to the next one."""
    results: list[list[StepResult]] = [[] for _ in drafts]
    positions = [draft.position for draft in drafts]
    for result in results_of(run):
        page = _page_of(result, drafts, positions)
        if _is_shown(result, drafts[max(0, page - 1) : page + 1], run, panes):
            results[page].append(result)

    pages = []
    has_questions = any(draft.question for draft in drafts)
    for draft, following, found in zip(drafts, [*drafts[1:], drafts[-1]], results, strict=True):
        end = following.position
        names = _names_above(following.line, run) if has_questions else {}
        panel_requests = panes.panel_requests if draft.framing.has_lower_pane else set()
        in_panel = [result for result in found if result.request_id in panel_requests]
        listed, omission = _abridged([result for result in found if result not in in_panel])
        earlier = [result.passage for result in listed if not _is_below(result, draft)]
        own = [result.passage for result in listed if _is_below(result, draft)]
        pages.append(
            Page(
                line=draft.line,
                captions=draft.slides,
                earlier_results=(*omission, *earlier),
                results=tuple(own),
                responses=tuple(result.passage for result in in_panel),
                focus=panes.focus_at(draft.position, end, draft.framing),
                question=draft.question,
                task=_excerpt(run, draft.position, end, names),
            )
        )
    return pages


def _page_of(result: StepResult, drafts: Sequence[PageDraft], positions: Sequence[Position]) -> int:
    """Return the first page at or after a result. Of several at that position, it is the one just above its step."""
    page = min(bisect_left(positions, result.position), len(drafts) - 1)
    for later in range(page + 1, len(drafts)):
        if positions[later] != positions[page] or not _is_below(result, drafts[later]):
            break
        page = later
    return page


def _is_shown(result: StepResult, scenes: Sequence[PageDraft], run: Run, panes: PaneChooser) -> bool:
    """Return whether to list a result. `scenes` are the one in which its step ran, and the one that would list it."""
    hides_results = scenes[-1].framing.hides_results
    if result.request_id is None:
        return not (hides_results and result.passage.tone == "good")
    service = run.session.answers.requests[result.request_id].service
    return not hides_results and any(service in panes.tiles_of(scene.framing) for scene in scenes)


def _is_below(result: StepResult, draft: PageDraft) -> bool:
    """Return whether the result's step stands below the draft's caption in the script."""
    return 0 < draft.line < result.line


def _abridged(results: list[StepResult]) -> tuple[list[StepResult], list[Passage]]:
    """Return the results that fit on a page, and a notice if there are others."""
    if len(results) <= MOST_RESULTS:
        return results, []
    by_priority = sorted(range(len(results)), key=lambda index: (results[index].passage.tone != "bad", -index))
    kept = [results[index] for index in sorted(by_priority[: MOST_RESULTS - 1])]
    return kept, [Passage("muted", f"({counted(len(results) - len(kept), 'other result')} not shown)")]


def _excerpt(run: Run, start: Position, end: Position, names: dict[str, Group]) -> Demonstration | None:
    """Return the part of the run between two positions, or None if they are equal."""
    if start == end:
        return None
    commands = tuple(run.session.interventions[start.commands : end.commands])
    lines = [Line(0, At(command.at, (StepAction(parse(command.text)),))) for command in commands]
    idle_since = commands[-1].at if commands else start.at
    if idle_since < end.at:
        lines.append(Line(0, Wait(end.at - idle_since)))
    return Demonstration(tuple(lines), excerpt=RunExcerpt(commands, end.at, tuple(names.items())))


def _names_above(line: int, run: Run) -> dict[str, Group]:
    """Return the names of nodes that the steps above a line have defined. Line 0 stands for the end of the script."""
    for index, step in enumerate(run.scenario.lines):
        if step.number > line > 0:
            return run.script.starts[index].names
    return run.script.names
