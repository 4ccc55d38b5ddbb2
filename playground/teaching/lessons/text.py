"""Lessons as text: the list of a course, and a lesson for reading on paper."""

import textwrap
from collections.abc import Iterable, Iterator, Mapping, Sequence

from playground.io import BadInput, as_argument
from playground.teaching.first_steps import SECTIONS
from playground.teaching.lessons.catalogue import HOME, Phrases
from playground.teaching.lessons.lesson import ENGLISH, Demonstration, Goal, Lesson, Predict
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.onward import next_to_take
from playground.teaching.lessons.passage import Passage, split_at_code
from playground.teaching.lessons.player import decided_bets
from playground.teaching.lessons.progress import AttemptSummary
from playground.teaching.lessons.sheet import needed, rules, verdict
from playground.teaching.lessons.vocabulary import preview
from playground.teaching.lessons.walk import steps_on, told
from playground.teaching.lessons.wording import demands
from playground.text import aligned, escaped, escaped_around_code, fenced


def list_text(course: Course, standings: Mapping[str, AttemptSummary], notes: Sequence[str] = ()) -> str:
    """The course with a tick at the finished lessons, the `notes`, and the lesson to take next."""
    say = Phrases(course.language)
    rows = _rows(course, standings)
    lines = [course.notice]
    if course.folder == HOME:
        for heading, names in SECTIONS.items():
            lines += ["", say(heading), *(rows[name] for name in names)]
    else:
        lines += _under_their_parts(course, rows)
    if notes:
        lines += ["", *notes]
    upcoming = next_to_take(course, {key for key, summary in standings.items() if summary.done})
    end = say("list-next", opening(course, upcoming.name)) if upcoming else say("list-end")
    return "\n".join([*lines, "", end]).lstrip("\n")


def _under_their_parts(course: Course, rows: Mapping[str, str]) -> Iterator[str]:
    part = ""
    for cover in course.listed.values():
        if cover.part not in ("", part):
            part = cover.part
            yield from ("", part)
        yield rows[cover.name]


def _rows(course: Course, standings: Mapping[str, AttemptSummary]) -> dict[str, str]:
    """The line of each lesson in the list, by its name."""
    rows = {}
    width = max(len(cover.name) for cover in course.covers)
    for number, cover in course.listed.items():
        at = standings.get(course.key(cover.name), AttemptSummary())
        say = Phrases(course.language_of(cover.name))
        minutes = say("minutes", cover.minutes) if cover.minutes else ""
        # A built-in lesson keeps its released number, which is not its place in the course.
        place = "" if course.folder == HOME else f"{number:3} "
        line = f"{'✓' if at.done else ' '}{place} {cover.name:{width}} {minutes}  {cover.title}"
        if at.done:
            line += f" ({say('list-done', at.score.points, at.score.most)})"
        elif at.page:
            line += f" ({say('list-begun', (at.page - 1) / at.pages)})"
        rows[cover.name] = line
    return rows


def opening(course: Course, name: str) -> str:
    """The command that opens a lesson."""
    folder = f" --course {as_argument(str(course.folder))}" if course.folder != HOME else ""
    language = f" --lang {course.language}" if course.language != ENGLISH else ""
    return f"playground learn {as_argument(name)}{folder}{language}"


def table_text(records: list[dict[str, object]]) -> str:
    """The rows of `progress.rows` for people."""
    forms = {
        "lesson": "{lesson}",
        "page": "{page}/{pages}",
        "points": "{points}/{most}",
        "answers": "{right}/{questions}",
        "goals": "{reached}/{goals}",
        "hints": "{hints}",
        "shown": "{shown}",
        "seconds": "{seconds}",
    }
    table = [list(forms), *([form.format(**record) for form in forms.values()] for record in records if record["page"])]
    lines = aligned(table) if table[1:] else []
    return "\n".join([*lines, f"{sum(bool(record['done']) for record in records)} of {len(records)} lessons finished"])


def text_of(lesson: Lesson) -> str:
    """The lesson as Markdown, without answers, hints and solutions. In a walkthrough, the answers follow their runs."""
    say = Phrases(lesson.language)
    bets = decided_bets(lesson) if lesson.is_walkthrough and lesson.questions else {}
    parts: list[str] = []
    for number in range(len(lesson.pages)):
        parts += _parts(lesson, number, say)
        parts.append(_walk(lesson, number, say))
        parts += [_markdown(verdict(bets[page], say)) for page in lesson.answered_by(number) if page in bets]
    if lesson.verdict is None:
        parts += _how_to_hand_in(lesson, say)
    else:
        parts.append(_markdown([lesson.verdict]))
    heading = [f"# {escaped(lesson.cover.title)}", f"*{escaped(lesson.cover.about)}*"]
    return "\n\n".join([*heading, *filter(None, (lesson.notice, *parts))])


def _markdown(passages: Iterable[Passage]) -> str:
    """Format passages that are not Markdown themselves, one per line, so that they are rendered as they are."""
    lines = []
    for passage in passages:
        if passage.tone == "table":
            lines.append(f"\n{fenced(passage.text)}\n")
        else:
            text = escaped_around_code(split_at_code(passage.text, passage.is_literal))
            lines.append(f"{passage.label} {text}".strip())  # A label is ours, and may number a list.
    return "\n".join(lines).strip()


def _walk(lesson: Lesson, number: int, say: Phrases) -> str:
    if lesson.pages[number].question is not None:
        return ""  # The steps would answer it, and teachers hand this text out as an exam.
    try:
        steps = steps_on(lesson, number)
    except BadInput:  # The text of a lesson can be read without the consent to run its programs.
        return ""
    return _markdown(told(steps, say))


def _how_to_hand_in(lesson: Lesson, say: Phrases) -> list[str]:
    goals = lesson.goals.values()
    sentences = []
    if lesson.questions:
        sentences.append(say("hand-in-answers"))
    if any(goal.exercise is None for goal in goals):
        sentences.append(say("hand-in-commands"))
    if sentences:
        sentences.insert(0, say("hand-in-file", f"{lesson.name}.txt"))
    files = dict.fromkeys(goal.exercise.file for goal in goals if goal.exercise is not None)
    sentences += [say("hand-in-code", file) for file in files]
    return [f"## {say('hand-in-heading')}", "\n".join(sentences)] if sentences else []


def _parts(lesson: Lesson, index: int, say: Phrases) -> Iterator[str]:
    page = lesson.pages[index]
    yield page.text
    for passages in (page.responses, page.earlier_results, *page.captions, page.results):
        yield _markdown(passages)
    if isinstance(page.task, Demonstration):
        yield say("runs-next")
        yield textwrap.indent(preview(page.task), "    ")
    if page.question is not None:
        texts = [page.question.text, *(option.text for option in page.question.options)]
        if lesson.is_walkthrough:  # A script's comments are not Markdown.
            texts = [escaped_around_code(split_at_code(text)) for text in texts]
        question, *options = texts
        yield f"**{say('question-number', list(lesson.questions).index(index) + 1)}**"
        yield f"**{say('predict' if isinstance(page.question, Predict) else 'quiz')}** {question}"
        yield "\n".join(f"{number}. {option}" for number, option in enumerate(options, 1))
    if isinstance(page.task, Goal):
        yield f"**{say('goal-number', list(lesson.goals).index(index) + 1)}**"
        yield f"**{say('your-turn')}** {page.task.text}"
        yield from (passage.text for passage in needed(page.task, say))
        listed = (*demands(page.task, say), *(passage.text for passage in rules(page.task, say)))
        yield "\n".join(f"- {requirement}" for requirement in listed)
