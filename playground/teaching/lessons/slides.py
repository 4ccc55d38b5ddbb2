"""Divides a page into slides: the captions that the screen shows one by one, below the picture.

The manual calls a slide with its picture a scene. Slides are no moves, so records and progress know only pages.
"""

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from functools import lru_cache
from itertools import accumulate
from typing import Literal, NamedTuple
from weakref import WeakKeyDictionary

from markdown_it import MarkdownIt
from rich.cells import cell_len

from playground.io import BadInput
from playground.teaching.lessons.lesson import Demonstration, Goal, Lesson, Page, Quiz
from playground.teaching.lessons.links import addresses_in, with_addresses
from playground.teaching.lessons.passage import Passage
from playground.teaching.lessons.player import LessonPlayer, Stage
from playground.teaching.lessons.sheet import NO_KEYS, ending, readings, task_of, verdict, what_runs

LONGEST = 280
"""Cells of a caption, which are four rows of a small screen. A longer paragraph is divided between sentences."""

MARKDOWN = MarkdownIt("commonmark").enable("table").disable("inline")
SENTENCE_END = re.compile(r"(?<=[.?!])\s+(?=[A-Z`(]|\*+\w|[a-z]+\d)|(?<=[。？！])(?=\w)")


class Slide(NamedTuple):
    """One caption. A `block` is a table, a list or code."""

    kind: Literal["text", "block", "question", "goal", "verdict", "score", "step", "play"]
    text: tuple[Passage, ...]
    subject: str = ""
    """The words whose names are lit in the picture."""
    case: tuple[tuple[str, ...], ...] = ()
    """A table that takes the place of the picture."""
    question: str = ""
    """What a verdict answers."""
    additions: tuple[Passage, ...] = ()
    """What stands below the text only while this slide is the present one, such as the page's values."""
    preface: tuple[Passage, ...] = ()
    """What stands above the text until the page's run starts: the results of a walkthrough's previous scene."""

    @property
    def passages(self) -> tuple[Passage, ...]:
        return *self.preface, *self.text, *self.additions

    def followed_by(self, *passages: Passage) -> Slide:
        return self._replace(additions=(*self.additions, *passages))


def slides_of(player: LessonPlayer, in_words: bool = True, keys: Mapping[str, str] = NO_KEYS) -> list[Slide]:
    """The verdicts on the last run, the page's paragraphs, and its task. The arguments are those of `sheet_of`."""
    verdicts = [*_verdicts(player)]
    if player.stage is Stage.OVER:
        return [*verdicts, Slide("score", tuple(ending(player)))]
    if player.is_explaining:
        return [slide.followed_by(*readings(player)) for slide in verdicts]
    slides = [*text_slides(player.page), *_task(player, in_words, keys)]
    if not (slides or verdicts):
        slides = [Slide("text", (Passage("muted", player.say("look")),))]
    if player.lesson.notice and not player.number:
        slides[0] = slides[0].followed_by(Passage("muted", player.lesson.notice))
    if player.page.earlier_results and not player.is_running:
        slides[0] = slides[0]._replace(preface=player.page.earlier_results)
    values = tuple(readings(player))
    if slides:
        slides = [*verdicts, *(slide.followed_by(*values) for slide in slides)]
    else:
        slides = [slide.followed_by(*values) for slide in verdicts]
    commands = [] if in_words else what_runs(player, in_words=False)
    return [slide.followed_by(*commands) for slide in slides]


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
    elif isinstance(page.task, Demonstration) and not text_slides(page):
        yield Slide("text", tuple(steps) or (Passage("muted", player.say("watch")),))


def in_one_paragraph(run: list[Passage]) -> list[Passage]:
    """The heading of a run with its sentences, in fewer rows than a list. Commands stay as they are."""
    if run and run[-1].tone == "step":
        return [Passage("muted", " ".join(passage.text for passage in run))]
    return run


def text_slides(page: Page) -> list[Slide]:
    """Return the slides of a page's text or captions, without its verdicts and its task."""
    slides = list(paragraphs_of(page.text))
    for passages in page.captions:
        first, *others = passages
        if others or first.tone != "plain":
            slides.append(Slide("block", passages))
        else:
            slides += [Slide("text", (Passage("plain", part),), part) for part in _divided(first.text)]
    return slides


@lru_cache(maxsize=128)
def paragraphs_of(text: str) -> tuple[Slide, ...]:
    """A slide for each paragraph or block of this Markdown. A heading stays with what follows it."""
    lines = text.split("\n")
    addresses = addresses_in(text)
    slides: list[Slide] = []
    headings: list[Passage] = []
    for token in MARKDOWN.parse(text):
        if token.level or token.map is None or token.type in ("hr", "html_block"):
            continue
        source = "\n".join(lines[token.map[0] : token.map[1]])
        if token.type == "heading_open":
            headings.append(Passage("prose", with_addresses(source, addresses)))
            continue
        is_paragraph = token.type == "paragraph_open"
        for part in _divided(source) if is_paragraph else [source]:
            linked = part if token.type == "fence" else with_addresses(part, addresses)
            passages = (*headings, Passage("prose", linked))
            slides.append(Slide("text", passages, part) if is_paragraph else Slide("block", passages))
            headings = []
    return (*slides, Slide("text", tuple(headings))) if headings else tuple(slides)


def _divided(paragraph: str) -> list[str]:
    """Halve a long paragraph at the end of a sentence, until its parts are short enough."""

    def parts(start: int, stop: int, ends: list[re.Match[str]]) -> list[str]:
        if not ends or cell_len(paragraph[start:stop]) <= LONGEST:
            return [paragraph[start:stop]]
        middle = min(range(len(ends)), key=lambda place: abs(2 * ends[place].start() - start - stop))
        gap = ends[middle]
        return parts(start, gap.start(), ends[:middle]) + parts(gap.end(), stop, ends[middle + 1 :])

    return parts(0, len(paragraph), list(_sentence_ends(paragraph)))


def _sentence_ends(paragraph: str) -> Iterator[re.Match[str]]:
    """The gaps between sentences at which no emphasis, code, quotation or bracket is open."""
    signs: Counter[str] = Counter()
    counted = 0
    for end in SENTENCE_END.finditer(paragraph):
        signs.update(paragraph[counted : end.start()])
        signs["**"] += paragraph.count("**", counted, end.start())
        counted = end.start()
        are_paired = all(signs[sign] % 2 == 0 for sign in ("**", "*", "`", '"'))
        if are_paired and sum(signs[sign] for sign in "([（“") == sum(signs[sign] for sign in ")]）”"):
            yield end


def slide_counts(lesson: Lesson) -> list[int]:
    """How many slides each page has for a reader who goes straight through."""
    counts = []
    verdicts = 0
    for number, page in enumerate(lesson.pages):
        counts.append(max(1, verdicts + _count_own_slides(page)))
        verdicts = 1 if isinstance(page.question, Quiz) else len(lesson.answered_by(number))
    return counts


_LAST_SCENES: WeakKeyDictionary[LessonPlayer, list[int]] = WeakKeyDictionary()


def last_scenes(player: LessonPlayer) -> list[int]:
    """Return the number of each page's last slide, from 1. They are counted once, since every picture needs them."""
    if player not in _LAST_SCENES:
        _LAST_SCENES[player] = list(accumulate(slide_counts(player.lesson)))
    return _LAST_SCENES[player]


def _count_own_slides(page: Page) -> int:
    """Count the slides of a page without the verdicts on the previous one."""
    paragraphs = len(text_slides(page))
    has_task = bool(page.question or isinstance(page.task, Goal) or (page.task and not paragraphs))
    return paragraphs + has_task


def locate_scene(lesson: Lesson, scene: int) -> tuple[int, int]:
    """Return the indexes of the page and the slide that the screen numbers `scene`, from 1. Raises BadInput.

    The slide is counted from the page's end, as a negative index, because a reader who has placed no bets sees no
    verdicts. The scene of a verdict gives the page's first slide.
    """
    end = 0
    for number, count in enumerate(slide_counts(lesson)):
        end += count
        if scene <= end:
            from_end = end - scene + 1
            return number, -from_end if from_end <= _count_own_slides(lesson.pages[number]) else 0
    raise BadInput(f"the lesson {lesson.name} has no scene {scene}; valid scenes: 1 to {end}")
