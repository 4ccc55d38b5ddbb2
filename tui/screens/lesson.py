"""The variant of the main screen that runs a lesson, and its help window with the glossary.

`LessonScreen` only connects the parts. `LessonControl` (in `tui.screens.lesson_keys`) handles the lesson's keys, and
`LessonView` (in `tui.views.lesson`) lays out its text below the cluster. A lesson reuses the dashboard's keys, and
gives a few of them another meaning. A *goal* is a task that the reader solves by changing the cluster.
A *walk* shows a page's run step by step. The *player* tracks the reader's position in the lesson, and the *sitting* (a
`LessonSession`) connects it with its course and the saved progress.

Actions keep their dashboard names even where their meaning changes: "grow" continues the lesson, "branches" goes back
one slide, and "forth" selects the next node.
"""

from __future__ import annotations

from itertools import chain
from typing import ClassVar

from msgspec.structs import replace
from textual import events
from textual.binding import BindingType
from textual.content import Content
from textual.widgets import Input

from playground.io import this_release
from playground.teaching.lessons import LessonPlayer, sheet_of, terms_in, terms_of
from tui.config import Config
from tui.control.controls import Controls
from tui.dialogs.finder import Entry, has_all
from tui.input.keys import CLIENT_KEYS, LESSON_KEYS, Key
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
"""The label and the help text of each action whose meaning is specific to lessons."""
IN_WALKTHROUGHS = OTHER_MEANINGS | {
    "grow": ("Continue", "Play on to the next stop (also Enter). During a run, fast-forward."),
    "branches": ("Back", "Go back one scene."),
    "repeat": ("Reset", "Undo your own commands, and restore the script's run at this stop."),
    "commands": ("Commands", "Show or hide the commands up to the next stop."),
    "tutor": ("Captions", "Switch between the captions and the cluster."),
    "leave": ("Leave", "Leave the walkthrough."),
}
"""The same for the walkthrough of a script."""
ONLY_HERE = tuple(key for key in LESSON_KEYS if key.action in ("commands", "deeper", "hunt"))
"""The keys that a lesson adds to the help and the palette."""
REFUSED = ("jump_back", "jump_forth", "compare", "present", "what_if")
"""The dashboard's actions that a lesson omits from the help and the palette."""
NEED_A_COURSE = ("deeper", "hunt", "lesson_hint", "lesson_solution")
"""The actions that a walkthrough omits too, because it has neither goals nor further lessons."""

WATCH = 0.5
"""The interval, in real seconds, at which the file of a lesson that is being edited is polled for changes."""


def _binding_for(key: Key) -> BindingType:
    """Return the Textual binding for a key. One that opens an input gets priority, so that later keys reach it."""
    return key.first_binding() if key.opens else key.binding()


class LessonScreen(MainScreen):
    """The main screen during a lesson. `greeting` is shown in the status line when the screen opens.

    A screen shows clusters of only one spec, so a new screen replaces it when the spec or the lesson changes.

    From `MainScreen` it inherits `controls` (all controllers), `view` (the dashboard), `tools` (the help and other
    windows), `status` (the status line) and `_footer`. Most methods here override its hooks, and delegate to `lesson`.
    """

    CSS_PATH: ClassVar = ["main.tcss", "lesson.tcss"]  # type: ignore[assignment]
    BINDINGS: ClassVar[list[BindingType]] = [_binding_for(key) for key in LESSON_KEYS]

    reads_keys = True

    def __init__(self, run: LessonRun, config: Config, greeting: str = "") -> None:
        super().__init__(run, config, heading=run.taught.player.lesson.name)
        self._greeting = greeting

        self.lesson = lesson = LessonControl(self.controls, self.view, run.taught, self._replace_with_lesson)
        # Actions are offered to these in order, and only then to the dashboard.
        self.controls.parts = [WalkControl(self.controls), *self.controls.parts, lesson, lesson.view]
        # A lesson has no client panel, and gives its keys other meanings.
        self.controls.parts.remove(self.controls.client)
        self.controls.parts.remove(self.controls.own_key)
        panel_actions = {key.action for key in CLIENT_KEYS}
        keys = (key for key in self.controls.keys if key.action not in panel_actions)
        self.controls.keys = tuple(_adapt_key(key, lesson.player.lesson.is_walkthrough) for key in (*keys, *ONLY_HERE))
        self._typing = CommandTyping(self, lesson)

        self.tools.irreplaceable = "the lesson needs this cluster"
        self.tools.practice_topics = lesson.sitting.practice
        if lesson.sitting.lesson.is_trusted:  # A teacher's course may have a language that the library lacks.
            self.tools.language = lesson.sitting.course.language
        self.tools.help = lambda: LessonHelp(self.controls, lesson.player, lesson.sitting.prerequisites(lesson.player))

    def on_mount(self) -> None:
        """Add the answer field, and start polling the lesson's file if it is watched.

        Textual calls `MainScreen.on_mount` after this handler.
        """
        self.mount(self.lesson.line, after=self.view.widget)
        if self._greeting:
            self.call_after_refresh(self.status.say, self._greeting)
        if self.lesson.sitting.is_watched:
            self.set_interval(WATCH, self.lesson.reload)

    def warm_up(self) -> None:
        """Also compute the release's identifier in advance. It hashes all the code, and a lesson's record needs it."""
        super().warm_up()
        this_release()

    def show(self, everything: bool) -> None:
        """Update the lesson's slide along with the dashboard."""
        self.lesson.around_frame(super().show, everything)

    def labels(self) -> dict[str, str]:
        """Return the labels of the dashboard's keys. Keys that the open goal does not need get an empty label."""
        return self.lesson.labels(super().labels())

    def translated(self, label: str) -> str:
        """Return a key's label in the lesson's language."""
        return self.lesson.words.label(label)

    def footer_names(self) -> dict[str, str]:
        """Return the footer's key names. Digits answer questions in a lesson, so the arrow keys select nodes."""
        return super().footer_names() | {"forth": self.controls.key_names["forth"]}

    def _buttons(self) -> tuple[Button, ...]:
        """Return the buttons that the open goal needs, followed by the lesson's own.

        A crowded footer first drops the lesson's least important buttons, and then those for the goal.
        """
        # `gives_way` is the round in which a button is dropped. The first rounds belong to the lesson's `GIVE_WAY`.
        drop_order = {action: rank for rank, action in enumerate(FOR_A_GOAL, start=len(GIVE_WAY) + 1)}
        goal_buttons = [button._replace(gives_way=drop_order[button.action]) for button in super()._buttons()]
        return *goal_buttons, *self.lesson.buttons()

    def on_tutor_moved(self) -> None:
        """Update the footer after the lesson's text has scrolled."""
        self._footer.show(self._buttons())

    async def action_perform(self, action: str) -> None:
        """Offer an action to the lesson before the dashboard gets it.

        The key that a slide waits for starts the page's scripted run, whichever node is selected.
        """
        was_consumed = self.lesson.takes(action)  # May start the run.
        if not was_consumed:
            await super().action_perform(action)

    action_at_once = action_perform  # Repeated, or priority bindings would still call the base class's method.

    def farewell(self) -> str:
        """Save the reader's progress, and return a message about what was saved."""
        return self.lesson.sitting.farewell(self.lesson.player)

    async def intercepts(self, event: events.Key) -> bool:
        """Consume the key if it is part of a command typed outside the console, and return whether it was."""
        return await self._typing.takes(event)

    def on_key(self, event: events.Key) -> None:
        """Pass on the keys that may answer a question."""
        self.lesson.read_key(event)

    def on_input_submitted(self, event: Input.Submitted) -> None:
        """Submit the answer that the reader has typed."""
        if event.input is self.lesson.line:
            self.lesson.action_submit()

    def on_input_changed(self, event: Input.Changed) -> None:
        """Notify the lesson that the typed answer has changed."""
        if event.input is self.lesson.line:
            self.lesson.typed()

    def _replace_with_lesson(self, run: LessonRun, greeting: str) -> None:
        """Replace this screen by a new one for `run`, and close any windows that have opened above it."""
        screen = LessonScreen(run, self.config, greeting)
        while self.app.screen is not self:
            self.app.pop_screen()
        # A continue key that was meant for the old screen's run must not skip a slide on the new one.
        screen.lesson.was_running = self.lesson.was_running
        self.app.main = screen  # type: ignore[attr-defined]
        self.app.switch_screen(screen)


def _adapt_key(key: Key, is_walkthrough: bool) -> Key:
    """Return a key as the help and the palette describe it during a lesson or a walkthrough."""
    meanings = IN_WALKTHROUGHS if is_walkthrough else OTHER_MEANINGS
    omitted = (*REFUSED, *NEED_A_COURSE) if is_walkthrough else REFUSED
    label, help_text = meanings.get(key.action, (key.label, key.help))
    shown = key.shown
    if shown == "enter":  # Enter continues the lesson, so name the action's other key.
        shown = key.keys.partition(",")[0]  # `keys` is a comma-separated list, such as "F,enter".
    is_listed = key.is_listed and key.action not in omitted
    return replace(key, label=label, help=help_text, shown=shown, is_listed=is_listed)


class LessonHelp(Help):
    """The help window of a lesson, which lists the current page's glossary terms before the usual entries.

    It replaces three attributes of `Help`: `_title` and `_about`, the heading and the introduction, and `_first`, the
    keys that are listed first. `player.say` looks up a phrase in the lesson's language.
    """

    def __init__(self, controls: Controls, player: LessonPlayer, prerequisites: str = "") -> None:
        super().__init__(controls)
        self._title = player.say("key-glossary")
        self._about = f"{player.say('glossary-help')} {prerequisites}".strip()

        lesson_keys: list[Key] = []
        for action in ("grow", "branches", "repeat", "commands"):
            lesson_keys += [key for key in controls.keys if key.action == action]
        self._first = (*lesson_keys, *self._first)

        self._terms = terms_of(controls.run.session.spec)
        passages = chain.from_iterable(sheet_of(player))
        page_text = " ".join(f"{passage.label} {passage.text}" for passage in passages)
        self._page_terms = terms_in(page_text, self._terms)

    def entries(self, words: str) -> list[Entry]:
        """Return the entries that match the search `words`. A search covers the whole glossary, not only this page."""
        if words:
            terms = {term: meaning for term, meaning in self._terms.items() if has_all(words, term)}
        else:
            terms = self._page_terms

        glossary = [
            Entry(Content.assemble((f"{term:>10}  ", "bold $success"), meaning)) for term, meaning in terms.items()
        ]
        return [*glossary, *super().entries(words)]
