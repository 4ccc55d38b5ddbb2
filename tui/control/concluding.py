"""Works out the result of a scenario that has ended, in a thread, while the screen goes on taking keys."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from textual.message_pump import MessagePump

from playground.io import BadInput, Job
from tui.control.background import Background
from tui.control.playback import Playback
from tui.control.voice import Voice
from tui.live.finale import Finale

if TYPE_CHECKING:
    from playground.live_report import Conclusion

INTERVAL = 0.1
"""Real seconds between two looks at the work."""


class Concluding:
    """Call `look` before each picture."""

    def __init__(self, screen: MessagePump, playback: Playback, voice: Voice) -> None:
        self._screen = screen
        self._playback = playback
        self._voice = voice
        self._has_begun = False

    def look(self) -> None:
        """Begin the work once the scenario has ended."""
        finale = self._playback.run.finale
        if self._has_begun or finale is None or finale.ending is None or finale.conclusion is not None:
            return
        from playground.live_report import conclude

        self._has_begun = True
        job = Job(partial(conclude, finale.ending))

        def take() -> None:
            if job.has_ended():
                timer.stop()
                self._take(finale, job)
                self._voice.paint()

        if job.has_ended(within=Background.max_blocking_time):
            self._take(finale, job)
        else:
            timer = self._screen.set_interval(INTERVAL, take)

    def _take(self, finale: Finale, job: Job[Conclusion]) -> None:
        try:
            finale.conclusion = job.result()
        except BadInput as mistake:
            finale.trouble = str(mistake)
