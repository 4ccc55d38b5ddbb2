"""The keys of a walk through a page's run: the next step, a step back, and leaving it."""

from __future__ import annotations

from textual.actions import SkipAction

from tui.control.controls import Controls
from tui.live.lesson import LessonRun, PageWalk


class WalkControl:
    """Its actions come before all others, and pass the key on while the page has no walk."""

    def __init__(self, controls: Controls) -> None:
        self._controls = controls
        self._playback = controls.playback

    def _walking(self) -> tuple[LessonRun, PageWalk]:
        run = self._controls.run
        if not isinstance(run, LessonRun) or run.walk is None or run.closed:
            raise SkipAction
        return run, run.walk

    def action_pause(self) -> None:
        """Show the next step. Between two steps, skip the wait for it."""
        run, walk = self._walking()
        if walk.back:
            walk.back -= 1
        elif not run.is_time_stopped:
            run.run_to_next_step()
        elif walk.following.has_unseen:
            walk.following.show_next()
        elif run.is_page_held or (walk.following.is_over and not walk.following.service):
            self.action_out()  # Not so at the end of a reaction, which the run's next command continues.
        else:
            run.paused = False
        self._playback.update_frame_timer()

    action_grow = action_onward = action_pause

    def action_step_back(self) -> None:
        """Show the step before, with the cluster as it was then."""
        run, walk = self._walking()
        if walk.step > 1:
            walk.back = walk.back + 1
            run.paused = True
        else:
            self._controls.voice.warn(run.taught.player.say("first-step"))
        self._playback.update_frame_timer()

    def action_branches(self) -> None:
        """Go back a step. From the first one, the lesson goes back to its text."""
        _, walk = self._walking()
        if walk.step <= 1:
            raise SkipAction
        self.action_step_back()

    def action_out(self) -> None:
        """Leave the walk. The run goes on."""
        run, _ = self._walking()
        if self._controls.screen.has_class("typing"):
            raise SkipAction
        run.stop_following()
        run.paused = False
        self._playback.update_frame_timer()

    def action_lesson_hint(self) -> None:
        """The player may be on the next page already, whose goal the reader has not seen."""
        run, _ = self._walking()
        self._controls.voice.warn(run.taught.player.say("no-goal"))

    action_lesson_solution = action_lesson_hint
