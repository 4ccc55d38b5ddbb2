"""Divides a page into slides: the captions that the screen shows one by one, below the picture.

The manual calls a slide with its picture a scene. Slides are no moves, so records and progress know only pages.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import lru_cache
from typing import Literal, NamedTuple

from markdown_it import MarkdownIt
from rich.cells import cell_len

from playground.teaching.lessons.lesson import Demonstration, Goal, Lesson, Quiz
from playground.teaching.lessons.player import LessonPlayer, Stage
from playground.teaching.lessons.sheet import (
    NO_KEYS,
    Passage,
    changes_of,
    ending,
    readings,
    task_of,
    verdict,
    what_runs,
)

LONGEST = 280
"""Cells of a caption, which are four rows of a small screen. A longer paragraph is divided between sentences."""

MARKDOWN = MarkdownIt("commonmark").enable("table")
SENTENCE_END = re.compile(r"(?<=[.?!])\s+(?=[A-Z`(]|\*+\w|[a-z]+\d)|(?<=[。？！])(?=\w)")


class Slide(NamedTuple):
    """One caption. A `block` is a table, a list or code."""

    kind: Literal["text", "block", "question", "goal", "verdict", "score", "step"]
    text: tuple[Passage, ...]
    subject: str = ""
    """The words whose names are lit in the picture."""
    case: tuple[tuple[str, ...], ...] = ()
    """A table that takes the place of the picture."""
    question: str = ""
    """What a verdict answers."""
    additions: tuple[Passage, ...] = ()
    """What stands below the text only while this slide is the present one, such as the page's values."""

    @property
    def passages(self) -> tuple[Passage, ...]:
        return *self.text, *self.additions

    def followed_by(self, *passages: Passage) -> Slide:
        return self._replace(additions=(*self.additions, *passages))


def slides_of(player: LessonPlayer, in_words: bool = True, keys: Mapping[str, str] = NO_KEYS) -> list[Slide]:
    """The verdicts on the last run, the page's paragraphs, and its task. The arguments are those of `sheet`."""
    verdicts = [*_verdicts(player)]
    if player.stage is Stage.OVER:
        return [*verdicts, Slide("score", (*ending(player), *changes_of(player)))]
    slides = [*paragraphs_of(player.page.text), *_task(player, in_words, keys)]
    if not (slides or verdicts):
        slides = [Slide("text", (Passage("muted", player.say("look")),))]
    if player.lesson.notice and not player.number:
        slides[0] = slides[0].followed_by(Passage("muted", player.lesson.notice))
    values = tuple(readings(player))
    if slides:
        slides = [*verdicts, *(each.followed_by(*values) for each in slides)]
    else:
        slides = [each.followed_by(*values) for each in verdicts]
    commands = [] if in_words else what_runs(player, in_words=False)
    return [each.followed_by(*commands, *changes_of(player)) for each in slides]


def _verdicts(player: LessonPlayer) -> Iterator[Slide]:
    for bet in player.decided:
        question, *answer = verdict(bet, player.say)
        yield Slide("verdict", tuple(answer), answer[-1].text, player.lesson.pages[bet.page].focus.case, question.text)


def _task(player: LessonPlayer, in_words: bool, keys: Mapping[str, str]) -> Iterator[Slide]:
    """A run is told only if a question depends on it, or if its page says nothing else."""
    page = player.page
    steps = in_one_paragraph(what_runs(player, in_words=True)) if in_words else []
    if isinstance(page.task, Goal):
        yield Slide("goal", task_of(player, keys), page.task.text)
    elif page.question is not None:
        case = page.focus.case if player.asked else ()
        yield Slide("question", (*steps, *task_of(player)), page.question.text, case)
    elif isinstance(page.task, Demonstration) and not paragraphs_of(page.text):
        yield Slide("text", tuple(steps) or (Passage("muted", player.say("watch")),))


def in_one_paragraph(run: list[Passage]) -> list[Passage]:
    """The heading of a run with its sentences, in fewer rows than a list. Commands stay as they are."""
    if run and run[-1].tone == "step":
        return [Passage("muted", " ".join(each.text for each in run))]
    return run


@lru_cache(maxsize=128)
def paragraphs_of(text: str) -> tuple[Slide, ...]:
    """A slide for each paragraph or block of this Markdown. A heading stays with what follows it."""
    lines = text.split("\n")
    slides: list[Slide] = []
    headings: list[Passage] = []
    for token in MARKDOWN.parse(text):
        if token.level or token.map is None or token.type in ("hr", "html_block"):
            continue
        source = "\n".join(lines[token.map[0] : token.map[1]])
        if token.type == "heading_open":
            headings.append(Passage("prose", source))
            continue
        is_paragraph = token.type == "paragraph_open"
        for part in _divided(source) if is_paragraph else [source]:
            passages = (*headings, Passage("prose", part))
            slides.append(Slide("text", passages, part) if is_paragraph else Slide("block", passages))
            headings = []
    return (*slides, Slide("text", tuple(headings))) if headings else tuple(slides)


def _divided(paragraph: str) -> list[str]:
    """Halve a long paragraph at the end of a sentence, until its parts are short enough."""
    ends = [end for end in SENTENCE_END.finditer(paragraph) if _is_closed(paragraph[: end.start()])]
    if cell_len(paragraph) <= LONGEST or not ends:
        return [paragraph]
    middle = min(ends, key=lambda end: abs(2 * end.start() - len(paragraph)))
    return [*_divided(paragraph[: middle.start()]), *_divided(paragraph[middle.end() :])]


def _is_closed(text: str) -> bool:
    """Whether no emphasis, code, quotation or bracket is open at the end of this Markdown."""
    are_paired = all(text.count(sign) % 2 == 0 for sign in ("**", "*", "`", '"'))
    return are_paired and sum(map(text.count, "([（“")) == sum(map(text.count, ")]）”"))


def slide_counts(lesson: Lesson) -> list[int]:
    """How many slides each page has for a reader who goes straight through."""
    counts, verdicts = [], 0
    for number, page in enumerate(lesson.pages):
        paragraphs = len(paragraphs_of(page.text))
        has_task = bool(page.question or isinstance(page.task, Goal) or (page.task and not paragraphs))
        counts.append(max(1, verdicts + paragraphs + has_task))
        verdicts = 1 if isinstance(page.question, Quiz) else len(lesson.answered_by(number))
    return counts
