"""Leads through the tour. It learns what the user did from the recorded commands, so keys and console both count."""

from __future__ import annotations

import os
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from textual.actions import SkipAction
from textual.dom import DOMNode

from playground.io.folders import data_folder
from tui.control.playback import Playback
from tui.control.selection import Selection
from tui.control.voice import Voice
from tui.dashboard.picture import Spotlight, Viewpoint
from tui.dashboard.tour import Tour, action_of
from tui.input.actions import consumers
from tui.live.live import LiveRun
from tui.widgets.keybar import CoachLine


def _receipt() -> Path:
    """The file whose existence says that this user has finished or dismissed the tour."""
    return data_folder() / "tour-seen"


def is_newcomer() -> bool:
    """Whether the tour should start by itself."""
    return not os.path.exists(_receipt())


class Touring:
    """Its `line` is in sight while there is a `tour`."""

    def __init__(
        self, screen: DOMNode, playback: Playback, selection: Selection, voice: Voice, keys: Mapping[str, str]
    ) -> None:
        self._screen, self._playback, self._selection = screen, playback, selection
        self._voice, self._keys = voice, keys
        self.line = CoachLine(id="coach")
        self.tour: Tour | None = None
        self._left: Tour | None = None
        """The tour that the user has left before its end."""
        self._spotlight = Spotlight()
        self._subjects: list[tuple[int, str]] = []
        self._commands = 0
        self._subject = self._tile = ""
        """The node and the service that the tour has selected last."""
        playback.before_new_run.append(self._went_elsewhere)

    def begin(self) -> bool:
        """Start the tour, or resume it. Returns False if this cluster lacks something that it shows."""
        run = self._playback.run
        # Not the selected one: the tour's words are about the first.
        service = next((name for name, display in run.log.displays.items() if "elect" in display.actions), "")
        if not (service and self._selection.able("grow") and consumers(run.session)):
            return False
        self.tour, self._left = self._left or Tour(service, self._keys), None
        self._commands, self._subject, self._tile = len(run.session.interventions), "", ""
        self._screen.add_class("coached")
        return True

    def _end(self) -> None:
        self.tour = None
        self._light(Spotlight())
        self._screen.remove_class("coached")
        with suppress(OSError):  # On a read-only disk the tour merely comes back.
            _receipt().parent.mkdir(parents=True, exist_ok=True)
            _receipt().touch()

    def leave(self) -> None:
        """Close the tour, if it is open, and say how to get it back."""
        if self.tour is not None:
            self._left = self.tour
            self._end()
            self._voice.say(f"You have left the tour. Press {self._keys['tutor']} to resume it.")

    def aim(self, view: Viewpoint) -> None:
        """Show and select what the tour speaks of. Where there has been none, the spotlight may be a lesson's."""
        if self._subjects:
            is_new = self._spotlight.service not in ("", self._tile)
            # A zoom stays where the user has put it, and the console keeps the service to which its requests go.
            if is_new and not view.zoom and not self._screen.has_class("typing"):
                self._tile = self._spotlight.service
                self._selection.look_at(self._tile)
            view.spotlight, view.subjects = self._spotlight, self._subjects

    def _light(self, spotlight: Spotlight) -> None:
        if spotlight.service != self._spotlight.service:
            # The lines of this instant are on the screen already, unless this is the first picture.
            self._subjects.append((self._playback.run.now - (not self._subjects), spotlight.service))
        self._spotlight = spotlight

    def action_tutor(self) -> None:
        """Leave the tour, or start or resume it."""
        if self.tour is not None:
            self.leave()
        elif not self.begin():
            self._voice.warn(f"The tour needs the default cluster. Press {self._keys['library']} for the lessons.")
        else:
            self._voice.say("")
        self._voice.paint()

    def action_library(self) -> None:
        """The list of scenarios and lessons is the tour's end."""
        self.acted("library")
        self._voice.paint()
        raise SkipAction

    def acted(self, action: str) -> None:
        """The user has done something that is no command."""
        if self.tour is not None:
            self.tour.acted(action, self._playback.run)

    def follow(self) -> None:
        """Catch up with the run, select the node that a new step is about, and show the step."""
        tour, run = self.tour, self._playback.run
        if tour is None:
            return
        done = run.session.interventions
        for command in done[self._commands :]:
            verb, *nodes = command.text.split()
            tour.acted(
                action_of(command.typed or command.text),
                run,
                *(nodes if verb in ("kill", "restart") else ()),
                at=command.at,
            )
        self._commands = len(done)
        if run.following is not None:
            tour.acted("follow_write", run)
        tour.follow(run)
        subject = tour.subject(run)
        if subject and subject != self._subject:
            self._selection.node = subject
        self._subject = subject
        if tour.is_over:
            self._end()
        else:
            self._light(tour.spotlight(run))
            text = tour.text(run, self._selection.node)
            if run.paused and run.following is None and (not tour.action or (tour.action == "kill" and not subject)):
                text += f" Time is paused: {self._keys['pause']} resumes it."
            self.line.show(f"Tour, {tour.progress}: {tour.explanations(text)}", text)

    def _went_elsewhere(self, run: LiveRun) -> None:
        self._commands = len(run.session.interventions)
        if (run.rushing_to or run.now) < self._playback.run.now:
            # What happens again from here is told as the present step wants it.
            self._subjects = [(min(since, run.rushing_to or run.now), service) for since, service in self._subjects]
            self.acted("jump_back")
