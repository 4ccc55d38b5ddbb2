"""Work that can take long, such as loading or saving a run. Questions are in `background`."""

from __future__ import annotations

from collections.abc import Callable

from textual.dom import DOMNode

from playground.io import Job
from tui.control.playback import Playback
from tui.control.voice import Voice
from tui.input.key_commands import CannotNow


class Jobs:
    """Runs jobs beside the screen."""

    def __init__(self, screen: DOMNode, playback: Playback, voice: Voice) -> None:
        self._screen = screen
        self._playback = playback
        self._voice = voice

    def work_out[T](self, doing: str, work: Callable[[], T], then: Callable[[T], str]) -> str:
        """Do `work`, which must leave the shown run alone, and pass its result to `then`. Returns what that says.

        If it takes more than a moment, the run pauses, this returns `doing`, and the user can wait or cancel.
        """
        from tui.dialogs.waiting import Waiting

        app = self._screen.app
        voice = self._voice
        if any(isinstance(screen, Waiting) for screen in app.screen_stack):
            raise CannotNow("an earlier query is still running")
        job = Job(work)
        if job.has_ended(within=Waiting.after):
            return then(job.result())
        self._playback.stand_still()
        waiting = Waiting(doing, job, lambda: voice.attempt(lambda: voice.say(then(job.result()))))

        def report_cancellation(has_ended: bool | None) -> None:
            if not has_ended:
                voice.say(f"Cancelled while {doing}.")

        app.push_screen(waiting, report_cancellation)
        return f"{doing} ..."

    def meanwhile[T](self, doing: str, job: Job[T], then: Callable[[T], str]) -> str:
        """As `work_out`, for a job that needs no waiting for: the run and the keys go on."""
        from tui.dialogs.progress import INTERVAL
        from tui.dialogs.waiting import Waiting

        if job.has_ended(within=Waiting.after):
            return then(job.result())

        def look() -> None:
            if job.has_ended():
                timer.stop()
                self._voice.attempt(tell)

        def tell() -> None:
            if words := then(job.result()):
                self._voice.tell(words, good=True)

        timer = self._screen.set_interval(INTERVAL, look)
        return doing

    def repaint_after[T](self, job: Job[T]) -> None:
        """Paint the screen once the job has ended. While time stands, no frame would show its result."""
        from tui.dialogs.progress import INTERVAL

        def look() -> None:
            if job.has_ended():
                timer.stop()
                self._voice.paint()

        timer = self._screen.set_interval(INTERVAL, look)
