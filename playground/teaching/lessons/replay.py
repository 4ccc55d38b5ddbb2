"""The player with which submissions are graded. It repeats moves at their instants, under the rules of their record.

Up to version 2 of the record, a lesson went on with whatever the reader had made of its cluster. It held the reader up
once if that would spoil the page, and left the bets on a spoilt run undecided. Later records have a move `restore`
before they go on from such a cluster, so these rules never apply to them.
"""

from msgspec.structs import replace

from playground.teaching.lessons.lesson import Demonstration, Goal, Page
from playground.teaching.lessons.player import LessonPlayer, Stage
from playground.teaching.lessons.prediction import truths
from playground.teaching.lessons.scene import Scene, scene_at


class RecordPlayer(LessonPlayer):
    """Lets no time pass and restores no cluster unless it is told to."""

    _was_warned = False

    @property
    def has_manual_time(self) -> bool:
        return True

    def _would_be_free_play(self) -> bool:
        return False

    def _in_standard_spelling(self, text: str) -> str:
        """An older record may hold another spelling, which was refused then."""
        return text

    def advance(self) -> None:
        self._note("next")
        if self._meddled and not self._was_warned and self.goal is None and self.stage in (Stage.READING, Stage.ASKING):
            self._was_warned = self._would_be_spoilt()
            if self._was_warned:
                return
        self._go_on()

    def _end_page(self) -> None:
        has_run = self.stage is Stage.RUNNING
        is_spoilt = has_run and (self._is_spoilt(self.scene) if self._meddled else bool(self.scene.failures))
        if is_spoilt and self._meddled:
            self._turn_page()
        else:
            super()._end_page()
        self._was_warned |= is_spoilt

    def _arrive(self) -> None:
        super()._arrive()
        self._was_warned = bool(self.broken_claims)

    def _needs_new_scene(self, page: Page) -> bool:
        goal = page.task
        if page.setup is not None or not (self._meddled and isinstance(goal, Goal)):
            return page.setup is not None
        is_decided = self.scene.meets(goal) or self.scene.dead_end_of(goal) is not None
        return goal.faults is not None or bool(goal.forbidden or page.preparation) or is_decided

    def _would_be_spoilt(self) -> bool:
        if self.broken_claims:
            return True
        if not isinstance(self.page.task, Demonstration) or self.scene.setup.chaos is not None:
            return False
        future = self.scene.fork()
        future.perform(self.page)
        return self._is_spoilt(future)

    def _is_spoilt(self, scene: Scene) -> bool:
        """Whether the run of this page has ended otherwise in `scene` than the lesson means it to."""
        if scene.failures:
            return True
        for following in self.lesson.pages[self.number + 1 : self.number + 2]:
            if following.setup is None and not following.preparation and _breaks_claim(following, scene):
                return True
        questions = [question for question in self.lesson.answered_by(self.number).values() if question.options]
        if not questions:
            return False
        meant = scene_at(self.lesson, self.number, replace(scene.setup, bug=""))  # The bug is planted already.
        meant.perform(self.page)
        return any(truths(question, scene) != truths(question, meant) for question in questions)


def _breaks_claim(page: Page, scene: Scene) -> bool:
    return not all(scene.holds(premise.condition) for premise in page.premises)
