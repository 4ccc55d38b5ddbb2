"""Answers a question in a thread, while the screen goes on taking keys."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from textual.actions import SkipAction
from textual.screen import Screen
from textual.timer import Timer

from playground.io import Job
from tui.control.playback import Playback
from tui.control.voice import Voice
from tui.dialogs.progress import INTERVAL, Progress

KEY_SECONDS = 0.04
"""Real seconds for which a job rests after a key."""


class Background:
    """The status line shows the progress. Escape cancels, and so does a new question or a change to the run."""

    max_blocking_time = 0.0
    """Real seconds for which a question may hold up the screen, so that a quick answer comes at once."""

    def __init__(self, screen: Screen[Any], playback: Playback, voice: Voice) -> None:
        self._screen = screen
        self._playback = playback
        self._voice = voice
        self.job: Job[Any] | None = None
        self._timer: Timer | None = None

    def ask[T](self, doing: str, work: Callable[[], T], then: Callable[[T], str]) -> str:
        """Pause, do `work`, which must leave the run alone, and pass its result to `then`. Returns what to say now."""
        self.cancel()
        self._playback.stand_still()
        job = Job(work)
        if job.has_ended(within=self.max_blocking_time):
            return then(job.result())
        progress = Progress(doing, job, self._playback.run.end)
        asked_at = self._moment()

        def look() -> None:
            if self.job is not job:
                return
            if self._moment() != asked_at:
                self.cancel()
                if self._voice.said.startswith(progress.words):  # The answer to a key matters more.
                    self._say("The query was cancelled because the run has changed.")
            elif not job.has_ended():
                self._say(f"{progress.update()}. Esc cancels.")
            elif self._screen.app.screen is self._screen:
                self.cancel()
                self._voice.say("")
                self._voice.attempt(lambda: self._voice.say(then(job.result())))

        self.job = job
        self._timer = self._screen.set_interval(INTERVAL, look)
        self._say(f"{progress.update()}. Esc cancels.")
        return f"{doing} ..."

    def _say(self, text: str) -> None:
        if text != self._voice.said:
            self._voice.say(text)

    def give_way(self) -> None:
        """A key has come. Python runs one thread at a time, so beside the job it would take twice as long."""
        if self.job is not None:
            self.job.rest(KEY_SECONDS)

    def _moment(self) -> object:
        run = self._playback.run
        return run, run.now, run.is_time_stopped, len(run.session.interventions)

    def cancel(self) -> None:
        """Give up the question, if there is one."""
        if self.job is not None and self._timer is not None:
            self.job.cancel()
            self._timer.stop()
        self.job = self._timer = None

    def action_out(self) -> None:
        """Escape cancels the question before it leaves anything else."""
        if self.job is None:
            raise SkipAction
        self.cancel()
        self._say("The query was cancelled.")
