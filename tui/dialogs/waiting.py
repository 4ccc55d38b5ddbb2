"""What the screen shows during long work that no key may disturb, such as loading a run."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, ClassVar

from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.widgets import Static

from playground.io import Job
from tui.dialogs.modal import Modal
from tui.dialogs.progress import INTERVAL, Progress


class Waiting(Modal[bool]):
    """Closes and calls `then` when the job has ended. If it is closed in any other way, it cancels the job.

    Its result is true if the job has ended.
    """

    CSS_PATH = "waiting.tcss"
    BINDINGS: ClassVar[list[BindingType]] = [Binding("escape,q,ctrl+c", "dismiss", show=False, priority=True)]

    after = 0.15
    """Real seconds. A job that ends sooner is waited for without this screen, which would only flicker."""

    def __init__(self, doing: str, job: Job[Any], then: Callable[[], None]) -> None:
        super().__init__()
        self.job = job
        self._then = then
        self._progress = Progress(doing, job)
        self._box = Static(self._progress.update(), id="waiting", markup=False)
        self._box.border_subtitle = "Esc cancels (or click here)"

    def compose(self) -> ComposeResult:
        yield self._box

    def on_mount(self) -> None:
        self.set_interval(INTERVAL, self._look)

    async def on_mouse_down(self, event: events.MouseDown) -> None:
        """Only a click on the window cancels the job. One beside it is more likely a sign of impatience."""
        event.prevent_default()
        if self._box.region.contains(event.screen_x, event.screen_y):
            self.dismiss()

    def _look(self) -> None:
        if self.job.has_ended() and self.on_top:
            self.dismiss(True)
            self._then()
        elif self._progress.words != (words := self._progress.update()):
            self._box.update(words)

    def on_unmount(self) -> None:
        self.job.cancel()
