"""Chooses the buttons in a lesson's footer: only the keys that matter on the present slide.

The methods pass around dictionaries from an action to the id of its label. In place of an action there may be keys that
cannot be clicked, such as "0-3".
"""

from __future__ import annotations

from collections.abc import Mapping

from rich.cells import cell_len

from playground.teaching.lessons import Stage, first_command
from tui.control.controls import Controls
from tui.input.keys import BY_ACTION, SHORT_LABELS
from tui.live.lesson import LessonScript
from tui.screens.lesson_ending import Ending
from tui.views.lesson import LessonView
from tui.widgets.keybar import Button

GIVE_WAY = ("leave", "back", "break")
"""The labels of the buttons that a full footer drops, in this order."""
FOR_A_GOAL = ("pause", "forth", "heal", "links", "partition", "grow", "kill")
"""The dashboard's actions that the footer can offer for a goal. They give way next, in this order."""
GUARDED = ("next", "play", "more", "next-lesson")
"""The labels of the continue key when it does something that is ignored just after a run."""


class LessonFooter:
    """Makes the buttons of a lesson. `key_names` has the key of each action, as it is shown."""

    def __init__(
        self, controls: Controls, taught: LessonScript, view: LessonView, ending: Ending, key_names: Mapping[str, str]
    ) -> None:
        self._screen = controls.screen
        self._sitting = taught.sitting
        self._player = taught.player
        self._words = taught.player.say
        self._view = view
        self._ending = ending
        self._key_names = key_names

    def keypad(self) -> list[Button]:
        """Return the buttons for typing an answer, since a touch screen has no keys for digits."""
        digits = [Button(character, "", f"type('{character}')") for character in "1234567890.?"]
        delete = Button("del", "", "type('')")
        enter = self._button("onward", "type")._replace(action="submit")
        return [*digits, delete, enter]

    def buttons(self, page: int, wanted_action: str, is_guarded: bool = False) -> list[Button]:
        """Return the buttons for the `page` on the screen. The key of any `wanted_action` comes first.

        While the continue key `is_guarded`, its place is blank, so that the other buttons do not move. No button
        can be clicked meanwhile.
        """
        if self._screen.has_class("typing"):
            return [self._button("out", "out")]

        view = self._view
        keys = self._keys_of_slide(wanted_action) if view.run.walk is None else self._keys_of_walk()
        if not view.is_reading:
            keys["tutor"] = "lesson"
        if page or view.index or view.run.walk is not None:
            keys["branches"] = "back"
        if self._can_break_things():
            keys["node_menu"] = "break"
        keys |= {"help": "help", "leave": "leave"}

        buttons = [self._button(action, label_id) for action, label_id in keys.items()]
        if is_guarded and view.run.walk is None and keys.get("onward") in GUARDED:
            buttons = [_blank(button) if button.action == "onward" else button for button in buttons]
        if is_guarded and view.run.walk is None:  # A late click on a button of the run must not hit its successor.
            buttons = [button._replace(action="") for button in buttons]
        if wanted_action:
            buttons.insert(0, self._wanted_button(wanted_action))
        return buttons

    def _can_break_things(self) -> bool:
        """Return whether a walkthrough is at a stop. Its captions, unlike a lesson's, never say that the reader may."""
        player = self._player
        return player.lesson.is_walkthrough and player.stage is not Stage.RUNNING and self._view.run.walk is None

    def labels(self, usual: dict[str, str]) -> dict[str, str]:
        """Translate the labels of the dashboard's keys that the open goal needs, and blank all others."""
        needed = []
        if self._view.is_at_open_goal and not (self._screen.has_class("typing") or self._player.hides_commands):
            needed = [action for action in self._view.actions_for_goal if action in FOR_A_GOAL]
            needed += ["forth", "pause"] if needed else ["pause"]

        labels = usual | {"pause": "Run" if self._view.run.is_time_stopped else "Pause"}
        labels |= {action: BY_ACTION[action].label for action in SHORT_LABELS}  # Translations know the full labels.
        shown = dict.fromkeys(labels, "")
        for action, label in labels.items():
            if action in needed:
                shown[action] = self._words.label(label)
        return shown

    def _button(self, action: str, label_id: str) -> Button:
        label = self._words(f"key-{label_id}").capitalize()
        gives_way = GIVE_WAY.index(label_id) + 1 if label_id in GIVE_WAY else 0
        if action in self._key_names:
            return Button(self._key_names[action], label, action, gives_way)
        return Button(action, label, "", gives_way)

    def _wanted_button(self, action: str) -> Button:
        verb = first_command(self._player.page).split()[0]
        label = verb.capitalize() if verb in ("restart", "resume") else BY_ACTION[action].label
        return Button(self._key_names[action], self._words.label(label), action)

    def _keys_of_walk(self) -> dict[str, str]:
        run = self._view.run
        walk = run.walk
        if walk is not None and run.is_page_held and not (walk.following.has_unseen or walk.back):
            return {"onward": "next"}
        return {"onward": "step", "out": "skip"}

    def _keys_of_slide(self, wanted_action: str) -> dict[str, str]:
        player = self._player
        question = player.asked
        if player.is_in_free_play:
            return {"onward": "restore", "console": "console"}
        onward = {} if wanted_action else {"onward": "next"}
        if self._view.slides_left and player.stage is not Stage.RUNNING:
            return onward
        more = {"onward": "more"} if self._view.has_more else {}

        match player.stage:
            case Stage.ASKING if question is not None:
                keys = {f"0-{len(question.options)}": "bet"} if question.options else {"onward": "type"}
                if player.number in player.bets:
                    keys |= onward
                return keys | more
            case Stage.RUNNING if self._view.run.following is not None:
                return {"pause": "next", "onward": "hurry"}
            case Stage.RUNNING:
                return {"onward": "hurry"}
            case Stage.TRYING:
                keys = onward if player.was_reached else {}
                aids = {"console": "console", "lesson_hint": "hint", "lesson_solution": "solution", "repeat": "repeat"}
                return keys | more | aids
            case Stage.CODING:
                return {"onward": "try", "lesson_hint": "hint", "lesson_solution": "solution"}
            case Stage.OVER:
                practice = {"practice": "practice"} if self._sitting.practice else {}
                following = {"onward": "next-lesson"} if self._ending.offers else {}
                detours = {action: offer.phrase for action, offer in self._ending.detours.items()}
                return following | detours | practice | {"tutor": "cluster"}
            case _ if player.lesson.is_walkthrough and player.page.task is not None:
                return {"onward": "play"} | more
            case _:
                return onward | more


def _blank(button: Button) -> Button:
    return Button(" " * cell_len(button.shown), "", "", room=cell_len(button.label))
