"""A lesson as one web page that needs no server.

The page has the terminal's *scenes*, and shows one at a time: a caption, and beside it a *clip* of one or more frames.
Every run is recorded when the page is made. A bet selects its verdict, and a wrong one adds the counter-run in which it
would have been right. Without JavaScript the whole text is there, and no picture.
"""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import closing
from html import escape
from typing import Literal, NamedTuple

from markdown_it import MarkdownIt
from msgspec.structs import replace

from playground.cluster import crash_handler
from playground.export import CELLS_SCRIPT, packed
from playground.teaching.lessons.attempt import Attempt
from playground.teaching.lessons.catalogue import Phrases
from playground.teaching.lessons.free_hint import has_free_hint
from playground.teaching.lessons.glossary import terms_in, terms_of
from playground.teaching.lessons.lesson import CounterRun, Demonstration, Goal, Lesson, Predict, Quiz
from playground.teaching.lessons.passage import Passage, split_at_code
from playground.teaching.lessons.player import LessonPlayer, Stage
from playground.teaching.lessons.prediction import NO_IDEA, Bet
from playground.teaching.lessons.scene import attempted
from playground.teaching.lessons.sheet import checklist, needed, rules, solution, steps_of, verdict, what_runs
from playground.teaching.lessons.slides import Slide, last_scenes, slides_of
from playground.teaching.lessons.vocabulary import code, preview
from playground.teaching.lessons.walk import step_passage, walked_service
from playground.teaching.lessons.wording import why_refused
from playground.text import render, source
from tui.views.lesson_camera import LessonCamera
from tui.views.lesson_frames import Album, Frame

MARKDOWN = MarkdownIt("commonmark", {"html": False}).enable("table")
PAGE = "teaching/lessons/web.html"
BOXES = {"met": "☑", "unmet": "☐"}
TYPED = "typed"
"""The value of the button that hands in a typed answer."""

_NO_SLIDE = Slide("text", ())
"""Stands for a caption that names nothing in the picture."""


class WebScene(NamedTuple):
    """A caption in HTML, with its clip."""

    caption: str
    frames: list[Frame]
    plays: Literal["", "on-leaving", "on-arrival"] = ""
    """When the clip plays. Until it is left, a scene that plays `on-leaving` shows its first frame."""
    marks: Mapping[str, object] = {}
    """Data attributes: `of` and `bet` for a scene that only one bet leads to, `press` for the key that plays the clip,
    and `next` for the label of the button that leaves the scene."""


def web_page(lesson: Lesson, links: Iterable[tuple[str, str]] = (), live: str = "") -> str:
    """Return the HTML of a lesson. `links`, as texts and addresses, follow its end. An address may be empty.

    `live` is the lesson's address in the browser version, such as `play/index.html#lesson=zab`. Each goal then links to
    its scene there. Without it, the page names the command for a terminal.
    """
    album = Album()
    scenes = scenes_of(lesson, album, live)
    return render(
        PAGE,
        language=lesson.language,
        cover=lesson.cover,
        scripts=(source(CELLS_SCRIPT), source("teaching/lessons/web.js")),
        say=Phrases(lesson.language),
        scenes=scenes,
        clips=packed(album.packed_with(scene.frames for scene in scenes)),
        links=links,
    )


def scenes_of(lesson: Lesson, album: Album, live: str = "") -> list[WebScene]:
    """Play a lesson with its own solutions, and return its scenes. Their frames refer to rows in `album`."""
    counters = _counters(lesson, album)
    with crash_handler(lesson.spec, lesson.seed) as crashes:
        camera = LessonCamera(album, crashes)
        with closing(LessonPlayer(lesson, opener=camera.open)) as player:
            player.stays_for_answers = True
            return list(_Author(player, camera, counters, live).scenes())


def _counters(lesson: Lesson, album: Album) -> dict[tuple[int, str], WebScene]:
    """By page and answer: the run in which it comes true. They are made first, as each may plant another bug."""
    found: dict[tuple[int, str], WebScene] = {}
    for index, page in enumerate(lesson.pages):
        for counter in page.task.counters if isinstance(page.task, Demonstration) else ():
            scene, bets = _counter_run(lesson, index, counter, album)
            for bet in bets:
                found = {(bet.page, answer): scene for answer in bet.truths} | found
    return found


def _counter_run(lesson: Lesson, index: int, counter: CounterRun, album: Album) -> tuple[WebScene, list[Bet]]:
    """Play a counter-run in place of the run of the page `index`. Return its scene, and the bets that it decides."""
    say = Phrases(lesson.language)
    run = Demonstration(counter.lines)
    pages = [*lesson.pages[:index], replace(lesson.pages[index], task=run)]
    opening = lesson.opening(index)
    pages[opening] = replace(pages[opening], setup=counter.setup)
    attempt = Attempt(lesson.name, lesson.edition, page=index, furthest=index)

    with crash_handler(counter.setup.spec, counter.setup.seed) as crashes:
        camera = LessonCamera(album, crashes)
        with closing(LessonPlayer(replace(lesson, pages=tuple(pages)), attempt, camera.open)) as player:
            camera.aim(player)
            frames = [camera.still(player, _NO_SLIDE)]
            player.advance()
            frames += camera.record(player, _NO_SLIDE)
            frames.append(camera.still(player, _NO_SLIDE))  # The question is decided, so it hides nothing any more.

    heading = say("web-counter", counter.text) if counter.text else say("web-other")
    steps = _steps(run, steps_of(run, counter.setup.spec, lesson.language), say)
    return WebScene(_html([Passage("plain", heading)]) + steps, frames, "on-arrival"), player.decided


class _Author:
    """Plays the lesson in its own way, and writes down what a reader would see."""

    def __init__(
        self, player: LessonPlayer, camera: LessonCamera, counters: dict[tuple[int, str], WebScene], live: str
    ) -> None:
        self.player = player
        self.camera = camera
        self.say = player.say
        self.counters = counters
        self.live = live

    def scenes(self) -> Iterator[WebScene]:
        """Yield the scenes of all pages, the verdicts on the last one's run, and a walkthrough's own verdict."""
        player = self.player
        while player.stage is not Stage.OVER:
            self.camera.aim(player)
            slides = slides_of(player)
            *earlier, last = self._stills(slides)
            yield from earlier
            if player.is_explaining:
                yield last
                player.advance()
            elif player.goal is not None:
                yield last._replace(marks={"next": self.say("web-solution")})
                yield self._solution(player.goal, slides[-1])
                player.advance()
            else:
                yield from self._run(last, slides[-1])

        *verdicts, ending = slides_of(player)
        if player.lesson.is_walkthrough:
            self.camera.aim(player)
            yield from self._stills(verdicts)
            yield WebScene(_html(ending.text), [self.camera.still(player, _NO_SLIDE)])
        else:
            self.camera.follow(player)
            yield from self._stills(verdicts)

    def _stills(self, slides: list[Slide]) -> Iterator[WebScene]:
        """Yield a scene for each slide of the current page. The counter-runs of a verdict follow it."""
        bets = iter(self.player.decided)
        for index, slide in enumerate(slides):
            frames = [self.camera.still(self.player, slide)]
            if slide.kind != "verdict":
                yield WebScene(self._caption(slides, index), frames)
                continue
            bet = next(bets)
            yield WebScene("".join(self._verdicts(bet)) + _html(slide.additions), frames)
            for (page, answer), counter in self.counters.items():
                if page == bet.page and answer not in bet.truths:
                    yield counter._replace(marks={"of": page, "bet": answer})

    def _run(self, last: WebScene, slide: Slide) -> Iterator[WebScene]:
        """Finish the page. Yield its `last` scene with the run's frames, or followed by the steps of a walk."""
        player = self.player
        page = player.page
        if page.focus.press:
            last = last._replace(marks={"press": page.focus.press})

        service = walked_service(player.lesson, player.number)
        if service is not None:
            yield last
            for number, (step, frames) in enumerate(self.camera.walk(player, slide, service), 1):
                yield WebScene(_html([step_passage(step, number, self.say)]), frames, "on-arrival")
            return

        player.advance()
        frames = self.camera.record(player, slide)
        if not frames:
            yield last
        elif last.plays:  # It is a counter-run, which has its own clip.
            yield last
            yield WebScene(_html([Passage("muted", self.say("watch"))]), frames, "on-leaving")
        else:
            yield last._replace(frames=last.frames + frames, plays="on-leaving")

    def _caption(self, slides: list[Slide], index: int) -> str:
        """Return the HTML for a slide that is not a verdict."""
        player = self.player
        page = player.page
        slide = slides[index]
        parts = []
        if index and self.camera.depends_on(slide, slides[index - 1]):
            parts.append(f'<div class="earlier">{_html(slides[index - 1].text)}</div>')

        if slide.preface:
            parts.append(f'<div class="results">{_html(slide.preface)}</div>')
        if slide.kind == "goal" and player.goal is not None:
            parts += self._goal(player.goal)
        elif slide.kind == "question" and page.question is not None:
            parts += [self._next_run(), self._question(page.question)]
        else:
            parts.append(_html(slide.text))
        additions = _html(slide.additions)
        parts.append(f'<div class="results">{additions}</div>' if page.results else additions)

        slides_left = len(slides) - 1 - index
        if page.focus.press and not slides_left:
            parts.append(_html([Passage("muted", self.say("web-press"))]))
        if player.goal is not None and slides_left <= 1:  # The text before a goal tells the reader what to type.
            parts.append(self._invitation(slides_left))
        if terms := terms_in(slide.subject, terms_of(player.scene.setup.spec)):
            meanings = (Passage("plain", meaning, f"{term}:") for term, meaning in terms.items())
            parts.append(_folded(self.say("web-terms", ", ".join(terms)), _html(meanings), "terms"))
        return "".join(parts)

    def _invitation(self, slides_left: int) -> str:
        """Return HTML that says where the reader can type commands. The page has `slides_left` after this one."""
        lesson = self.player.lesson
        if not self.live:
            return _html([Passage("muted", self.say("web-try", f"playground learn {lesson.name}"))])

        scene = last_scenes(self.player)[self.player.number] - slides_left
        address = escape(f"{self.live}&scene={scene}")
        link = f'<a class="try" href="{address}">{escape(self.say("web-try-here"))}</a>'
        return f'<p class="muted">{link} {escape(self.say("web-try-live"))}</p>'

    def _next_run(self) -> str:
        """Describe the run that answers the page's question; nothing for a quiz, or if the lesson hides its steps."""
        player = self.player
        passages = what_runs(player, in_words=True)
        if not passages:
            return ""
        heading, *steps = passages
        _, run = player.lesson.next_run(player.number)
        return _html([heading]) + _steps(run, steps, self.say)

    def _question(self, asked: Predict | Quiz) -> str:
        label = self.say("predict" if isinstance(asked, Predict) else "quiz")
        answers = {str(number): option.text for number, option in enumerate(asked.options, 1)}
        answers |= {} if asked.options else {TYPED: self.say("web-check")}
        answers[NO_IDEA] = self.say("no-idea" if asked.options else "web-reveal")
        line = "" if asked.options else f'<input aria-label="{escape(self.say("your-bet"))}">'
        buttons = []
        for answer, text in answers.items():
            key = "0" if answer == NO_IDEA else answer
            shortcut = f"<kbd>{key}</kbd>" if asked.options else ""
            buttons.append(f'<button value="{answer}">{shortcut}{_inline(text)}</button>')
        ask = _html([Passage("ask", asked.text, label)])
        return f'<fieldset data-page="{self.player.number}">{ask}{line}{"".join(buttons)}</fieldset>'

    def _verdicts(self, decided: Bet) -> Iterator[str]:
        """One for each possible bet. The script compares a typed answer, and fills it in unless it is exact."""
        asked = decided.asked
        bets = {str(number): str(number) for number in range(1, len(asked.options) + 1)}
        for name, given in ({NO_IDEA: NO_IDEA} | (bets or {"right": decided.truths[0], "wrong": "…"})).items():
            bet = Bet(decided.page, asked, given, decided.truths)
            marks = f'data-of="{bet.page}" data-bet="{name}"{"" if name == NO_IDEA else " hidden"}'
            if name == "right" and isinstance(asked, Predict):
                marks += f' data-truth="{escape(given)}" data-tolerance="{asked.tolerance}"'
                if asked.tolerance:
                    close = _html(verdict(bet, self.say, near="…"))
                    yield f'<aside data-of="{bet.page}" data-bet="close" hidden>{close}</aside>'
            yield f"<aside {marks}>{_html(verdict(bet, self.say))}</aside>"

    def _goal(self, goal: Goal) -> Iterator[str]:
        player = self.player
        say = self.say
        needs = checklist(goal, player)
        task = Passage("ask", goal.text, say("your-turn"))
        commands = needed(player.as_typed(goal), say)
        terms = [*needs, *rules(goal, say)]
        if has_free_hint(player.lesson, goal):
            yield _html([task, *terms]) + _folded(say("free-hint"), _html(commands))
        else:
            yield _html([task, *commands, *terms])
        for number, hint in enumerate(goal.hints, 1):
            yield _folded(say("hint", number, len(goal.hints)), _html([Passage("plain", hint)]))

    def _solution(self, goal: Goal, slide: Slide) -> WebScene:
        """Run the lesson's solution of the open goal."""
        player = self.player
        frames = [self.camera.still(player, slide)]
        player.give_up()
        frames += self.camera.record(player, slide)
        frames.append(self.camera.still(player, slide))

        task = Passage("ask", goal.text)
        commands = [Passage("muted", self.say("solution")), solution(player.as_typed(goal))]
        caption = _html([task, *commands, *checklist(goal, player)]) + "".join(self._wrong_solutions(goal))
        return WebScene(caption, frames, "on-arrival")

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


def _folded(summary: str, content: str, kind: str = "") -> str:
    return f'<details class="{kind}"><summary>{_inline(summary)}</summary>{content}</details>'


def _html(passages: Iterable[Passage]) -> str:
    parts = []
    for tone, text, label, is_literal in passages:
        if tone == "gap":
            continue
        if tone == "prose":
            parts.append(MARKDOWN.render(text))
        elif tone in ("code", "drawing", "table"):
            parts.append(f'<pre class="{tone}">{escape(text)}</pre>')
        elif tone in BOXES:
            parts.append(f'<p class="{tone}"><b role="img" aria-label="{escape(label)}">{BOXES[tone]}</b> ')
            parts.append(f"{_inline(text)}</p>")
        else:
            parts.append(f'<p class="{tone}"><b>{escape(label)}</b> {_inline(text, is_literal)}</p>')
    return "".join(parts)


def _inline(text: str, is_literal: bool = False) -> str:
    parts = map(escape, split_at_code(text, is_literal))
    return "".join(f"<code>{part}</code>" if place % 2 else part for place, part in enumerate(parts))
