"""Shows the coach's advice for the first minute in a line of its own."""

from __future__ import annotations

from textual.dom import DOMNode

from tui.live.coach import Coach
from tui.widgets.keybar import CoachLine


class Coaching:
    """The line is in sight while there is a `coach`."""

    def __init__(self, screen: DOMNode) -> None:
        self._screen = screen
        self.line = CoachLine(id="coach")
        self.coach: Coach | None = None

    def begin(self, coach: Coach) -> None:
        """Show this coach's advice from now on."""
        self.coach = coach
        self._screen.add_class("coached")

    def show(self, selected: str, pane: str) -> None:
        """Update the advice. The coach leaves when it has none, or when its last one has been followed."""
        if self.coach is not None:
            advice = self.coach.advice(selected)
            self.line.show(advice)
            if not advice or (self.coach.is_at_last_step and pane == "overview"):
                self.dismiss()

    def dismiss(self) -> None:
        """Hide the line for good."""
        self.coach = None
        self._screen.remove_class("coached")
