"""A reader's session with a walkthrough. It belongs to no course, and stores nothing."""

from collections.abc import Callable
from pathlib import Path

from playground.io import IN_BROWSER
from playground.teaching.lessons import Course, Lesson, LessonPlayer, LessonSession, Offer
from playground.teaching.walkthroughs.building import Walkthrough


class WalkthroughSession(LessonSession):
    """A walkthrough in the form that the screen and the plain dialogue play. `read_again` rebuilds it for `--watch`."""

    def __init__(
        self, walkthrough: Walkthrough, name: str, read_again: Callable[[], Walkthrough] | None = None
    ) -> None:
        self._walkthrough = walkthrough
        self._read_again = read_again
        super().__init__(Course(), name)
        self.practice = ()
        self.shows_warnings = False
        """Whether the greeting has the first warning, which is meant for the script's author."""

    def _load(self) -> tuple[Lesson, str]:
        return self._walkthrough.lesson, ""

    @property
    def path(self) -> Path:
        return Path(self.name)

    def _reopened(self) -> LessonSession:
        walkthrough = self._read_again() if self._read_again else self._walkthrough
        return WalkthroughSession(walkthrough, self.name, self._read_again)

    def offers(self) -> list[Offer]:
        return []

    def greeting(self, player: LessonPlayer) -> str:
        warnings = (*self._walkthrough.questions.flaws, *self._walkthrough.warnings)
        return f"Warning: {warnings[0]}" if warnings and self.shows_warnings else ""

    def farewell(self, player: LessonPlayer) -> str:
        return "" if IN_BROWSER else f"For the full report: {self._walkthrough.repeat}"
