"""A lesson as one web page that needs no server.

Every run is recorded when the page is made. A bet reveals its verdict and plays what happens; a wrong one also offers
the counter-run in which it would have been right. Without JavaScript the whole text is there, and nothing is played.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from contextlib import closing
from html import escape

from markdown_it import MarkdownIt

from playground.debug.causes.diagram import as_svg
from playground.debug.export.page import SCRIPT, embed
from playground.debug.sequence.conversation import Conversation
from playground.io.pages import render, source
from playground.status.details import SPOILERS, Detail
from playground.teaching.lessons.catalogue import Phrases
from playground.teaching.lessons.check import guarded
from playground.teaching.lessons.free_hint import has_free_hint
from playground.teaching.lessons.glossary import terms_in, terms_of
from playground.teaching.lessons.lesson import Demonstration, Goal, Lesson, Predict, Quiz
from playground.teaching.lessons.player import LessonPlayer, Stage
from playground.teaching.lessons.prediction import NO_IDEA, Bet, truths
from playground.teaching.lessons.scene import Scene, attempted, scene_at
from playground.teaching.lessons.sheet import (
    Passage,
    checklist,
    diagram_of,
    moment_of,
    needed,
    readings,
    rules,
    solution,
    steps_of,
    verdict,
    what_runs,
)
from playground.teaching.lessons.vocabulary import code, preview
from playground.teaching.lessons.walk import advance_and_walk, told
from playground.teaching.lessons.wording import why_refused

MARKDOWN = MarkdownIt("commonmark", {"html": False}).enable("table")
PAGE = "teaching/lessons/web.html"
BOXES = {"met": "☑", "unmet": "☐"}
DIAGRAM_WIDTH = 80
TYPED = "typed"
"""The value of the button that hands in a typed answer."""


def web_page(lesson: Lesson, links: Iterable[tuple[str, str]] = ()) -> str:
    """The HTML of a lesson. `links`, as texts and addresses, follow its end. An address may be empty."""
    counters = _counters(lesson)
    with guarded(lesson.setup_of(0)) as opener, closing(LessonPlayer(lesson, opener=opener)) as player:
        sections = "\n".join(_Author(player, counters).sections())
    # The first waits for the players that the second makes.
    scripts = (source("teaching/lessons/web.js"), source(SCRIPT))
    return render(PAGE, language=lesson.language, cover=lesson.cover, scripts=scripts, sections=sections, links=links)


def _counters(lesson: Lesson) -> dict[tuple[int, str], str]:
    """By page and answer: the run in which it comes true. They are made first, as each may plant another bug."""
    say = Phrases(lesson.language)
    found = dict[tuple[int, str], str]()
    for index, page in enumerate(lesson.pages):
        for counter in page.task.counters if isinstance(page.task, Demonstration) else ():
            with closing(scene_at(lesson, index, counter.setup)) as scene:
                began = scene.now
                scene.play(counter.lines)
                caption = say("web-counter", counter.text) if counter.text else say("web-other")
                run = Demonstration(counter.lines)
                commands = _steps(run, steps_of(run, counter.setup.spec, lesson.language), say)
                clip = _folded(caption, commands + _clip(scene, began, lesson.hidden_on(index)))
                for at, asked in lesson.answered_by(index).items():
                    found = {(at, answer): clip for answer in truths(asked, scene)} | found
    return found


class _Author:
    """Plays the lesson in its own way, and writes down what a reader would see."""

    def __init__(self, player: LessonPlayer, counters: dict[tuple[int, str], str]) -> None:
        self.player = player
        self.say = player.say
        self.counters = counters

    @property
    def _hidden(self) -> frozenset[Detail]:
        return self.player.lesson.hidden_on(self.player.number)

    def sections(self) -> Iterator[str]:
        """A section that asks something hides all later ones until it is answered."""
        player = self.player
        if player.lesson.notice:
            yield _html([Passage("muted", player.lesson.notice)])
        while player.stage is not Stage.OVER:
            page = player.page
            scene = player.scene
            began = player.scene.now
            hidden = self._hidden
            conversation = scene.conversation
            parts = [*self._text()]
            if isinstance(page.task, Demonstration) or isinstance(page.question, Predict):
                run = player.lesson.next_run(player.number)[1]
                told_of_run = what_runs(player, in_words=True)
                parts += [_html(told_of_run[:1]), _steps(run, told_of_run[1:], self.say)]
            if page.question is not None:
                parts.append(self._question(page.question))
            if player.goal is not None:
                parts += self._goal(player.goal)
            yield f"<section>{''.join(parts)}</section>"
            steps = _html(told(advance_and_walk(player), self.say))
            player.run_on()
            clip = ""
            if isinstance(page.task, Demonstration):
                clip = _drawn(conversation, scene) or _clip(scene, began, hidden, page.focus.service)
            verdicts = "".join(verdict for bet in player.decided for verdict in self._verdicts(bet))
            yield f"<section>{verdicts}{steps}{clip}</section>"

    def _text(self) -> Iterator[str]:
        player = self.player
        page = self.player.page
        if page.preparation:
            scene = player.scene
            yield _drawn(scene.conversation, scene) or _clip(scene, scene.began, self._hidden, page.focus.service)
        yield MARKDOWN.render(page.text)
        if page.focus.press:
            yield _html([Passage("muted", self.say("web-press"))])
        if terms := terms_in(page.text, terms_of(player.scene.setup.spec)):
            meanings = (Passage("plain", meaning, f"{term}:") for term, meaning in terms.items())
            yield _folded(f"? {', '.join(terms)}", _html(meanings), "terms")
        yield _html(readings(player))
        if page.focus.moment is not None:
            yield _clip(player.scene, moment_of(player), self._hidden, page.focus.service, "Home")
        if page.focus.pane == "diagram":
            yield f"<figure>{as_svg(diagram_of(player))}</figure>"

    def _question(self, asked: Predict | Quiz) -> str:
        label = self.say("predict" if isinstance(asked, Predict) else "quiz")
        answers = {str(number): option.text for number, option in enumerate(asked.options, 1)}
        answers |= {} if asked.options else {TYPED: self.say("web-check")}
        answers[NO_IDEA] = self.say("no-idea" if asked.options else "web-reveal")
        line = "" if asked.options else f'<input aria-label="{escape(self.say("your-bet"))}">'
        buttons = (f'<button value="{answer}">{_inline(text)}</button>' for answer, text in answers.items())
        ask = _html([Passage("ask", asked.text, label)])
        return f'<fieldset data-page="{self.player.number}">{ask}{line}{"".join(buttons)}</fieldset>'

    def _verdicts(self, decided: Bet) -> Iterator[str]:
        """One for each possible bet. The script compares a typed answer, and fills it in unless it is exact."""
        asked = decided.asked
        bets = {str(number): str(number) for number in range(1, len(asked.options) + 1)}
        for name, given in ({NO_IDEA: NO_IDEA} | (bets or {"right": decided.truths[0], "wrong": "…"})).items():
            bet = Bet(decided.page, asked, given, decided.truths)
            counter = "" if bet.is_right else self.counters.get((bet.page, given), "")
            marks = f'data-of="{bet.page}" data-bet="{name}"{"" if name == NO_IDEA else " hidden"}'
            if name == "right" and isinstance(asked, Predict):
                marks += f' data-truth="{escape(given)}" data-tolerance="{asked.tolerance}"'
                if asked.tolerance:
                    close = _html(verdict(bet, self.say, near="…"))
                    yield f'<aside data-of="{bet.page}" data-bet="close" hidden>{close}</aside>'
            yield f"<aside {marks}>{_html(verdict(bet, self.say))}{counter}</aside>"

    def _goal(self, goal: Goal) -> Iterator[str]:
        player = self.player
        say = self.say
        began = self.player.scene.now
        needs = checklist(goal, player)
        live = Passage("muted", say("web-try", f"playground learn {player.lesson.name}"))
        task = Passage("ask", goal.text, say("your-turn"))
        commands = needed(player.as_typed(goal), say)
        terms = [*needs, *rules(goal, say), live]
        if has_free_hint(player.lesson, goal):
            yield "<aside>" + _html([task, *terms]) + _folded(say("free-hint"), _html(commands))
        else:
            yield "<aside>" + _html([task, *commands, *terms])
        for number, hint in enumerate(goal.hints, 1):
            yield _folded(say("hint", number, len(goal.hints)), _html([Passage("plain", hint)]))
        player.give_up()
        player.run_on()
        shown = _html([solution(player.as_typed(goal))]) + _clip(player.scene, began, self._hidden)
        shown += _html(checklist(goal, player))
        yield _folded(say("solution"), shown + "".join(self._wrong_solutions(goal))) + "</aside>"

    def _wrong_solutions(self, goal: Goal) -> Iterator[str]:
        """A reader of the page cannot try them, so it says what would come of each."""
        player = self.player
        say = self.say
        for wrong in goal.wrong_solutions:
            scene = attempted(player.lesson, player.number, goal, wrong.lines)
            outcome = [Passage("code", code(wrong.lines)), Passage("plain", why_refused(goal, scene, say))]
            yield _folded(say("web-wrong", wrong.text), _html(outcome))


def _steps(run: Demonstration, steps: list[Passage], say: Phrases) -> str:
    """A run as a list of sentences, with its commands folded away below."""
    commands = _html([Passage("code", preview(run))])
    if any(step.tone == "code" for step in steps):
        return commands
    items = "".join(f"<li>{_inline(step.text)}</li>" for step in steps)
    return f"<ol>{items}</ol>{_folded(say('key-commands'), commands, 'terms')}"


def _drawn(conversation: Conversation | None, scene: Scene) -> str:
    """A sequence diagram as far as it has grown; nothing without one."""
    if conversation is None:
        return ""
    return _html([Passage("drawing", conversation.layout(scene.session.recording(), DIAGRAM_WIDTH).text())])


def _clip(scene: Scene, since: int, hidden: frozenset[Detail], service: str = "", rest: str = "End") -> str:
    """What has happened in a scene since that instant; nothing if no time has passed.

    It shows `service`, or that of the last request. Until it is played it is where the player's key `rest` leads.
    It keeps the tile's sentences even if those are `hidden`, since no caption stands below it.
    """
    if scene.now <= since:
        return ""
    names = [service_spec.name for service_spec in scene.setup.spec.services]
    asked = (ask.service for ask in reversed(scene.session.answers.requests.values()))
    number = names.index(service or next(asked, None) or names[0])
    player = embed(scene.session.recording(), since=since, hidden=hidden - SPOILERS, replicas=scene.replicas)
    return f'<div class="clip" data-service="{number}" data-rest="{rest}">{player}</div>'


def _folded(summary: str, content: str, kind: str = "") -> str:
    return f'<details class="{kind}"><summary>{_inline(summary)}</summary>{content}</details>'


def _html(passages: Iterable[Passage]) -> str:
    parts = []
    for tone, text, label in passages:
        if tone == "prose":
            parts.append(MARKDOWN.render(text))
        elif tone in ("code", "drawing"):
            parts.append(f'<pre class="{tone}">{escape(text)}</pre>')
        elif tone in BOXES:
            parts.append(f'<p class="{tone}"><b role="img" aria-label="{escape(label)}">{BOXES[tone]}</b> ')
            parts.append(f"{_inline(text)}</p>")
        else:
            parts.append(f'<p class="{tone}"><b>{escape(label)}</b> {_inline(text)}</p>')
    return "".join(parts)


def _inline(text: str) -> str:
    return re.sub(r"`([^`]+)`", r"<code>\1</code>", escape(text))
