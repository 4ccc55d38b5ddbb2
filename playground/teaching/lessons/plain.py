"""Plays a lesson as a dialogue of lines, without a screen: for screen readers, braille displays and pipes.

Nothing is redrawn and nothing is timed. What the map would show is told by the event log.
"""

from collections.abc import Callable, Iterable, Iterator
from contextlib import closing
from itertools import takewhile
from operator import eq

from playground.cluster import Session, comparable, crash_handler
from playground.cluster.event_log import RunLog, is_routine, text_lines
from playground.io import BadInput, read_whole
from playground.language import write_command
from playground.meters import LiveRecorder
from playground.model import Spec
from playground.narration import Monitor
from playground.system_api import KEY, column_of
from playground.teaching.lessons.catalogue import Phrases
from playground.teaching.lessons.experiment import Experiment
from playground.teaching.lessons.glossary import terms_in, terms_of
from playground.teaching.lessons.passage import Passage
from playground.teaching.lessons.player import LessonPlayer, Stage, is_step
from playground.teaching.lessons.prediction import answer_in, rounded
from playground.teaching.lessons.progress import LessonSession
from playground.teaching.lessons.sheet import free_play, sheet_of
from playground.teaching.lessons.text import opening
from playground.teaching.lessons.walk import advance_and_walk, told

MOST_EVENTS = 8
BARS = " ├─┤┄"


def converse(sitting: LessonSession, lines: Iterable[str], say: Callable[[str], None]) -> None:
    """Play until the lesson or the reader's `lines` end."""
    with crash_handler(sitting.lesson.spec, sitting.lesson.seed) as handler:
        dialogue = _Dialogue(sitting, say)
        handler.recording = lambda: dialogue.player.scene.session.recording()
        with closing(dialogue.player):
            dialogue.hold(iter(lines))


def spoken(passage: Passage) -> str:
    """A passage without anything that only eyes can read."""
    if passage.tone == "table":
        return passage.text
    if passage.tone in ("code", "drawing"):
        return "\n".join(f"    {_without_bar(line)}" for line in passage.text.splitlines())
    return f"{passage.label} {passage.text}".strip()


def _case_lines(case: tuple[tuple[str, ...], ...]) -> list[str]:
    """Format the table that a question is about. Each cell follows its heading, since columns cannot be heard."""
    if not case:
        return []
    (title, *headings), *rows = case
    lines = [f"{title}:"] if title else []
    for name, *cells in rows:
        facts = (f"{heading}: {cell}" for heading, cell in zip(headings, cells, strict=True) if cell)
        lines.append(f"  {name}. {'; '.join(facts)}")
    return lines


def _without_bar(line: str) -> str:
    """Remove the bar of an operation from the start of a line. Any other line keeps its indentation."""
    text = line.lstrip(BARS)
    return line if text == line.lstrip() else text


class _Dialogue:
    def __init__(self, sitting: LessonSession, say: Callable[[str], None]) -> None:
        self.sitting = sitting
        self.print = say
        self.player = LessonPlayer(sitting.lesson, sitting.attempt, self._open)
        self.say = self.player.say
        self.help = self.say("plain-help-walkthrough" if sitting.lesson.is_walkthrough else "plain-help")
        self.visit = 0
        self.in_words = True
        self.told: tuple[Passage, ...] = ()
        self.rows: list[str] = []
        """What has been told of a sequence diagram."""
        self.replicas: list[str] = []
        """What has last been told of the replicas of a key."""
        self.has_walked = False
        """Whether the steps of a walk have told what the last move has led to."""
        self.requests: dict[int, str] = {}
        """The reader's own, and those of the client panel, that have not ended."""

    def _open(self, spec: Spec, seed: int) -> Session:
        self.log = RunLog(spec.services)
        self.requests = {}
        self.announced: set[int] = set()
        """The ids of the requests that have been put into `requests`."""
        session = Session(spec, seed, (self.log,))
        monitor = Monitor(LiveRecorder(session))
        self.experiment = Experiment(session, monitor, Phrases(self.sitting.lesson.language))
        return session

    def hold(self, lines: Iterator[str]) -> None:
        player = self.player
        sitting = self.sitting
        greeting = sitting.greeting(player) or sitting.prerequisites(player)
        self.print("\n".join(filter(None, (player.lesson.cover.title, greeting, self.help))))
        self._tell_page()
        while player.stage is not Stage.OVER and (line := next(lines, "quit").strip()) not in ("quit", "q"):
            log = self.log
            known = self.log.total
            self.has_walked = False
            try:
                self._obey(line)
            except BadInput as error:
                self.print(str(error))
            known = known if log is self.log and not self.has_walked else self.log.total
            player.run_on()
            sitting.save()
            self._tell_conversation()
            self._tell_events(self.log.total if self.rows else known)
            self._tell_page()
        self.print(f"\n{sitting.farewell(player)}")
        if player.stage is Stage.OVER:
            self._tell_ways_on()

    def _tell_ways_on(self) -> None:
        sitting = self.sitting
        if sitting.practice:
            self.print(self.say("plain-practice", f"playground practice {' '.join(sitting.practice)} --plain"))
        for phrase, cover in sitting.offers():
            self.print(f"{self.say(phrase)} {opening(sitting.course, cover.name)} --plain")
        if sitting.leads_to_labs:
            self.print(self.say("labs"))

    def _obey(self, line: str) -> None:
        player = self.player
        match line.split():
            case [] | ["n" | "next"] if player.stage is Stage.CODING:
                self.print(self.sitting.hand_in(player))
                self.told = sheet_of(player).body
            case [] | ["n" | "next"]:
                self._go_on()
            case [key] if key == player.page.focus.press and player.asked is None:
                self._go_on()
            case ["hint" | "i"]:
                player.next_hint()
            case ["solution"]:
                player.give_up()
                self.visit = player.visits
            case ["back" | "b"]:
                player.turn_to(player.number - 1)
            case ["repeat" | "R"]:
                player.repeat()
            case ["commands" | "X"]:
                self.in_words = not self.in_words
                self.told = tuple(passage for passage in self.told if passage.tone not in ("step", "code"))
            case ["page", number]:
                player.turn_to(read_whole(number) - 1)
            case ["?", _, *_] | ["glossary", *_]:
                terms = terms_in(line.partition(" ")[2] or player.page.text, terms_of(player.scene.setup.spec))
                self.print("\n".join(f"{term}: {meaning}" for term, meaning in terms.items()) or self.say("no-term"))
            case ["status" | "help"]:
                self.told = ()
                self.print(self.help)
            case _:
                self._answer_or_act(line)

    def _go_on(self) -> None:
        player = self.player
        if player.is_in_free_play and player.asked is not None:
            player.restore()
            self.told = sheet_of(player).body  # The question is asked again.
        elif player.was_reached and not player.scene.commands:
            player.give_up()  # The next page needs the cluster as the goal leaves it.
            self.visit = player.visits
        elif player.stage is Stage.TRYING:
            player.step("wait 1s")
            self.print(self.say("plain-waiting"))  # In a quiet cluster, nothing else would answer the key.
        else:
            self._advance()

    def _advance(self) -> None:
        if steps := advance_and_walk(self.player):
            self.has_walked = True
            self.print("\n".join(map(spoken, told(steps, self.say))))

    def _answer_or_act(self, line: str) -> None:
        player = self.player
        asked = self.player.asked
        if asked is not None and (" " not in line or answer_in(asked, line)):
            player.answer(line)
            self._advance()
        elif asked is None and player.asks_for(line):
            self._advance()
        else:
            with self.experiment.acting():
                self._act(line)

    def _act(self, line: str) -> None:
        if is_step(line):
            self.player.step(line)
        else:
            done = self.player.command(line)
            # Each try is answered.
            self.told = tuple(passage for passage in self.told if passage.label != self.say("not-yet"))
            if done.request_id is not None:
                self.requests[done.request_id] = done.text
                self.announced.add(done.request_id)
                self.print(done.text)

    def _tell_conversation(self) -> None:
        """The new rows of the page's sequence diagram, as sentences."""
        scene = self.player.scene
        rows = []
        if scene.conversation is not None:
            rows = list(scene.conversation.layout(scene.session.recording(), 0).sentences())
        known = sum(1 for _ in takewhile(bool, map(eq, rows, self.rows, strict=False)))
        self.rows = rows
        if rows[known:]:
            self.print("\n".join(rows[known:]))

    def _tell_replicas(self) -> None:
        """The page's picture of one key, if it has changed."""
        scene = self.player.scene
        lines = [*scene.replicas.sentences(scene.session)] if scene.replicas is not None else []
        if lines and lines != self.replicas:
            self.print("\n".join(lines))
        self.replicas = lines

    def _tell_events(self, known: int) -> None:
        session = self.player.scene.session
        new = [line for line in self.log.lines if line.number > known and not is_routine(line)]
        telling = [line for line in new if line.loud] if len(new) > MOST_EVENTS else new
        if last := (telling or new)[-MOST_EVENTS:]:
            self.print(self.say("plain-events", len(last), len(new)))
            self.print("\n".join(text_lines(last, len(session.spec.services), rules=False)))
        self._tell_responses()

    def _tell_panel(self) -> None:
        """Print the new responses of the page's client panel, unless the page or its picture of a key has them."""
        player = self.player
        pane = player.lesson.pane_below(player.number)
        if pane.name != "clients" or self.replicas or any(page.responses for page in player.lesson.pages):
            return
        session = player.scene.session
        columns = {spec.name: column_of(session.world, spec, pane.key or KEY) for spec in session.spec.services}
        for number, ask in session.answers.requests.items():
            column = columns.get(ask.service or "")
            if number not in self.announced and column is not None and column.operation(ask) is not None:
                self.requests[number] = write_command(ask)
                self.announced.add(number)
        self._tell_responses()

    def _tell_responses(self) -> None:
        """Print the outcome of each of the `requests` that has ended."""
        session = self.player.scene.session
        session.answers.copy_outcomes_from(session.world)
        for number in list(self.requests):
            ask = session.answers.requests[number]
            outcome = session.answers.outcome(number)
            if outcome is not None:
                result = comparable(ask, outcome, session.system(ask.service or ""))
                self.print(f"{self.requests.pop(number)}: {rounded(result)}")

    def _tell_page(self) -> None:
        """A new page whole, and of the same page what has changed."""
        player = self.player
        place = "" if player.stage is Stage.OVER else self.say("page", player.number + 1, len(player.lesson.pages))
        heading = ["", place]
        if place and self.visit != player.visits and player.page.setup is not None:
            self.print("\n".join(heading))  # The state of a new cluster must not seem to belong to the previous page.
            heading = []
        self._tell_replicas()
        self._tell_panel()
        if player.is_in_free_play:
            caption = self.experiment.caption(*player.scene.session.timelines)
            self.print("\n".join(map(spoken, free_play(player, [caption]))))
            return
        body, task = sheet_of(player, self.in_words)
        if self.visit != player.visits:
            case = _case_lines(player.page.focus.case) if player.asked is not None else []
            lines = [*heading, *map(spoken, body), *case, "", *map(spoken, task)]
            lines += [self.say("plain-goal")] if player.stage is Stage.TRYING else []
        else:
            lines = [spoken(passage) for passage in (*body, *task) if passage not in self.told]
        self.visit = player.visits
        self.told = (*body, *task)
        if lines:
            self.print("\n".join(lines).rstrip())
