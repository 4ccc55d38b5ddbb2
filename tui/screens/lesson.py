"""The main screen with a lesson, and its help.

The keys are in `tui.screens.lesson_keys`, the layout is in `tui.views.lesson`.
"""

from __future__ import annotations

from typing import ClassVar

from msgspec.structs import replace
from textual import events
from textual.binding import BindingType
from textual.content import Content
from textual.widgets import Input

from playground.io.release import this_release
from playground.teaching.lessons import LessonPlayer
from playground.teaching.lessons.glossary import terms_in, terms_of
from playground.teaching.lessons.sheet import sheet
from tui.config import Config
from tui.control.controls import Controls
from tui.dialogs.finder import Entry, has_all
from tui.input.keys import LESSON_KEYS, Key
from tui.live.lesson import LessonRun
from tui.screens.help import Help
from tui.screens.lesson_footer import FOR_A_GOAL, GIVE_WAY
from tui.screens.lesson_keys import LessonControl
from tui.screens.lesson_typing import CommandTyping
from tui.screens.lesson_walk import WalkControl
from tui.screens.main import MainScreen
from tui.widgets.keybar import Button

OTHER_MEANINGS = {key.action: (key.label, key.help) for key in LESSON_KEYS} | {
    "grow": ("Continue", "Go to the next scene. During a run, fast-forward. At a goal, add a node."),
    "tutor": ("Lesson", "Switch between the lesson and the cluster."),
    "step_back": ("Step back", "Show the previous step of a walkthrough."),
    "leave": ("Leave", "Leave the lesson."),
}
"""By action: its label and its help in a lesson."""
ONLY_HERE = tuple(key for key in LESSON_KEYS if key.action in ("commands", "deeper", "hunt"))
"""The keys that a lesson adds to the help and the palette."""
REFUSED = ("jump_back", "jump_forth", "compare", "present", "what_if")

WATCH = 0.5
"""Real seconds between two looks at the file of a lesson that is being written."""


class LessonScreen(MainScreen):
    """One screen shows clusters of one spec. For another spec or another lesson it is replaced."""

    CSS_PATH: ClassVar = ["main.tcss", "lesson.tcss"]  # type: ignore[assignment]
    BINDINGS: ClassVar[list[BindingType]] = [key.first_binding() if key.opens else key.binding() for key in LESSON_KEYS]

    reads_keys = True

    def __init__(self, run: LessonRun, config: Config, greeting: str = "") -> None:
        super().__init__(run, config, run.taught.player.lesson.name)
        self._greeting = greeting
        self.lesson = lesson = LessonControl(self.controls, self.view, run.taught, self._hand_over)
        self.controls.parts = [WalkControl(self.controls), *self.controls.parts, lesson, lesson.view]
        self.controls.keys = (*map(_in_a_lesson, self.controls.keys), *ONLY_HERE)
        self._typing = CommandTyping(self, lesson)
        self.tools.irreplaceable = "the lesson needs this cluster"
        self.tools.practice_topics = lesson.sitting.practice
        if lesson.sitting.lesson.is_trusted:  # A teacher's course may have a language that the library lacks.
            self.tools.language = lesson.sitting.course.language
        self.tools.help = lambda: LessonHelp(self.controls, lesson.player, lesson.sitting.prerequisites(lesson.player))

    def on_mount(self) -> None:
        """Textual calls the main screen's handler after this one."""
        self.mount(self.lesson.line, after=self.view.widget)
        if self._greeting:
            self.call_after_refresh(self.status.say, self._greeting)
        if self.lesson.sitting.is_watched:
            self.set_interval(WATCH, self.lesson.reload)

    def warm_up(self) -> None:
        """A lesson's record names the release, by a hash of all its code."""
        super().warm_up()
        this_release()

    def show(self, everything: bool) -> None:
        self.lesson.around_frame(super().show, everything)

    def labels(self) -> dict[str, str]:
        return self.lesson.labels(super().labels())

    def translated(self, label: str) -> str:
        return self.lesson.words.label(label)

    def footer_names(self) -> dict[str, str]:
        """Digits answer questions here, so the arrows select."""
        return super().footer_names() | {"forth": self.controls.key_names["forth"]}

    def _buttons(self) -> tuple[Button, ...]:
        """The keys that a goal needs come first. In a full footer, they give way after the lesson's least ones."""
        rounds = {action: number for number, action in enumerate(FOR_A_GOAL, len(GIVE_WAY) + 1)}
        usual = (button._replace(gives_way=rounds[button.action]) for button in super()._buttons())
        return *usual, *self.lesson.buttons()

    def on_tutor_moved(self) -> None:
        self._footer.show(self._buttons())

    async def action_perform(self, action: str) -> None:
        """The key that a scene waits for starts the scene's run, whichever node is selected."""
        if not self.lesson.takes(action):
            await super().action_perform(action)

    action_at_once = action_perform

    def farewell(self) -> str:
        """Save, and say what is kept."""
        return self.lesson.sitting.farewell(self.lesson.player)

    async def intercepts(self, event: events.Key) -> bool:
        return await self._typing.takes(event)

    def on_key(self, event: events.Key) -> None:
        self.lesson.read_key(event)

    def on_input_submitted(self, event: Input.Submitted) -> None:
        if event.input is self.lesson.line:
            self.lesson.action_submit()

    def on_input_changed(self, event: Input.Changed) -> None:
        if event.input is self.lesson.line:
            self.lesson.typed()

    def _hand_over(self, run: LessonRun, greeting: str) -> None:
        """Give this screen's place to another, and close whatever has opened above it meanwhile."""
        screen = LessonScreen(run, self.config, greeting)
        while self.app.screen is not self:
            self.app.pop_screen()
        screen.lesson.was_running = self.lesson.was_running
        self.app.main = screen  # type: ignore[attr-defined]
        self.app.switch_screen(screen)


def _in_a_lesson(key: Key) -> Key:
    """The key as help and the palette name it here. Enter goes on, so it is no key for anything else."""
    label, help = OTHER_MEANINGS.get(key.action, (key.label, key.help))
    shown = key.keys.partition(",")[0] if key.shown == "enter" else key.shown
    return replace(key, label=label, help=help, shown=shown, is_listed=key.is_listed and key.action not in REFUSED)


class LessonHelp(Help):
    """The glossary, before the usual help. A search finds the terms of other pages too."""

    def __init__(self, controls: Controls, player: LessonPlayer, prerequisites: str = "") -> None:
        super().__init__(controls)
        self._title = player.say("key-glossary")
        self._about = f"{player.say('glossary-help')} {prerequisites}".strip()
        own = [
            key
            for action in ("grow", "branches", "repeat", "commands")
            for key in controls.keys
            if key.action == action
        ]
        self._first = (*own, *self._first)
        self._terms = terms_of(controls.run.session.spec)
        self._used = terms_in(
            " ".join(f"{passage.label} {passage.text}" for part in sheet(player) for passage in part), self._terms
        )

    def entries(self, words: str) -> list[Entry]:
        terms = (
            {term: meaning for term, meaning in self._terms.items() if has_all(words, term)} if words else self._used
        )
        lines = (Content.assemble((f"{term:>10}  ", "bold $success"), meaning) for term, meaning in terms.items())
        return [*(Entry(line) for line in lines), *super().entries(words)]
