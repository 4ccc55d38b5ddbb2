"""Lets the keys `y` and `n` answer a lesson's yes-or-no question, and asks before a key does something drastic.

`y` places its bet at once. `n` is also the key that turns pages, so it only *marks* No: the lesson asks for a
confirmation, and another key places the bet.
"""

from __future__ import annotations

from collections.abc import Mapping

from playground.teaching.lessons import NO, YES, LessonPlayer
from tui.views.lesson import LessonView

YES_OR_NO = {"y": YES, "n": NO}
"""By key: the pattern of the options that it stands for."""


class Confirmation:
    """The "are you sure?" that the last key has raised. `key_names` has the key of each action, as it is shown."""

    def __init__(self, player: LessonPlayer, key_names: Mapping[str, str]) -> None:
        self._words = player.say
        self._key_names = key_names
        self.question = ""
        """The sentence on the screen; empty if nothing waits for a confirmation."""

    def sentence(self, phrase: str, *actions: str) -> str:
        """Return the question with the id `phrase`, naming the keys of the `actions`."""
        keys = [self._key_names[action] for action in actions]
        return self._words(phrase, *keys)

    def ask(self, phrase: str, *actions: str) -> bool:
        """Show a question, and return whether it was shown already, so that this key confirms it."""
        before = self.question
        self.question = self.sentence(phrase, *actions)
        return before == self.question

    def dismiss(self) -> None:
        """Take the question off the screen."""
        self.question = ""


class YesNoKeys:
    """Decides what `y` and `n` mean on the present slide."""

    def __init__(self, player: LessonPlayer, view: LessonView, confirmation: Confirmation) -> None:
        self._player = player
        self._view = view
        self._confirmation = confirmation

    def option_for(self, key: str) -> str:
        """Return the number of the only option in sight that begins with Yes (`y`) or No (`n`); empty if none does."""
        question = self._player.asked
        if (
            question is None
            or self._view.slides_left
            or self._view.run.walk is not None
            or self._player.is_in_free_play
        ):
            return ""
        pattern = YES_OR_NO[key]
        numbers = [str(number) for number, option in enumerate(question.options, 1) if pattern.match(option.text)]
        return numbers[0] if len(numbers) == 1 else ""

    def can_mark_no(self, follows_yes: bool) -> bool:
        """Return whether `n` means No now. After a bet by digit, and after another `n`, it goes on instead."""
        is_open = follows_yes or lacks_bet(self._player)
        return is_open and bool(self.option_for("n")) and not self.is_no_marked

    def mark_no(self) -> None:
        """Offer No as the answer, for another key to confirm."""
        self._confirmation.question = self._question_about_no

    @property
    def is_no_marked(self) -> bool:
        """Whether No is offered as the answer, and waits for its confirmation."""
        return self._confirmation.question == self._question_about_no and bool(self.option_for("n"))

    @property
    def _question_about_no(self) -> str:
        return self._confirmation.sentence("sure-no", "onward", "grow")


def lacks_bet(player: LessonPlayer) -> bool:
    """Return whether the page asks a question that the reader has not answered."""
    return player.asked is not None and player.number not in player.bets
