"""Leads through the tour. It learns what the user did from the recorded commands, so keys and console both count."""

from __future__ import annotations

import os
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from textual.actions import SkipAction
from textual.dom import DOMNode

from playground.io import PRIVATE, data_folder
from tui.control.playback import Playback
from tui.control.selection import Selection
from tui.control.voice import Voice
from tui.dashboard.client_state import ClientPanel
from tui.dashboard.picture import Spotlight, Viewpoint
from tui.dashboard.tour import ELECTING, Tour
from tui.input.actions import consumers
from tui.live.live import LiveRun


def _receipt() -> Path:
    """The file whose existence says that this user has finished or dismissed the tour."""
    return data_folder() / "tour-seen"


def is_newcomer() -> bool:
    """Whether the tour should start by itself."""
    return not os.path.exists(_receipt())


def _remember_tour() -> None:
    with suppress(OSError):  # On a read-only disk the tour merely comes back.
        _receipt().parent.mkdir(parents=True, exist_ok=True)
        _receipt().touch(PRIVATE)


class Touring:
    """Keeps the `tour` in step with the user, and puts its text into the dashboard's prompt."""

    def __init__(
        self, screen: DOMNode, playback: Playback, selection: Selection, voice: Voice, keys: Mapping[str, str]
    ) -> None:
        self._screen = screen
        self._playback = playback
        self._selection = selection
        self._voice = voice
        self._keys = keys
        self.prompt: tuple[str, str] | None = None
        """The text of the tour's step, and the keys that it suggests."""
        self.tour: Tour | None = None
        self._left: Tour | None = None
        """The tour that the user has left before its end."""
        self._is_aiming = False
        """Whether the view's spotlight is the tour's. Otherwise it may be a lesson's."""
        self._commands = 0
        self._known: set[tuple[int, str]] = set()
        """The commands that it has seen, with their instants. They happen again when the user replays the past."""
        self._subject = self._tile = ""
        """The node and the service that the tour has selected last."""
        self._writer = ""
        """The client that the tour has chosen last in the client panel; "" if it has not set up the panel."""
        self._holds_time = False
        """Whether time stands because the tour has stopped it. The user's next command then lets it run."""
        self._was_covered = False
        self._is_remembered = False
        self._was_elsewhere = False
        """Whether the last picture was of the past or of a followed request. The key that ends those does no more."""
        playback.before_new_run.append(self._went_elsewhere)

    def begin(self) -> bool:
        """Start the tour, or resume it. Returns False if this cluster lacks something that it shows."""
        run = self._playback.run
        # Not the selected one: the tour's words are about the first.
        service = next((name for name, display in run.log.displays.items() if ELECTING in display.actions), "")
        if not (service and self._selection.service_for_action("grow") and consumers(run.session)):
            return False
        self.tour = self._left or Tour(service, self._keys, has_capacity=run.session.spec.load.capacity > 0)
        self._left = None
        self._commands = len(run.session.interventions)
        self._subject = ""
        self._tile = ""
        self._screen.add_class("coached")
        return True

    def _end(self) -> None:
        self.tour = None
        self.prompt = None
        self._let_time_run()
        self._screen.remove_class("coached")
        _remember_tour()

    def leave(self) -> None:
        """Close the tour, if it is open, and say how to get it back."""
        if (tour := self.tour) is not None:
            self._left = None if tour.is_at_ending else tour
            self._end()
            # The user no longer wants to watch the step's reaction.
            self._playback.run.pacing.allows_slow_motion = False
            again = "take it again" if tour.is_at_ending else "resume it"
            self._voice.say(f"You have left the tour. Press {self._keys['tutor']} to {again}.")

    def aim(self, view: Viewpoint) -> None:
        """Show and select what the tour speaks of."""
        tour = self.tour
        run = self._playback.run
        is_following = run.following is not None and run.following.shown
        view.tour = None if is_following else self.prompt  # The keys then belong to the followed request.
        if tour is None:
            if self._is_aiming:
                view.spotlight = Spotlight()
            self._is_aiming = False
            return
        self._is_aiming = True
        view.spotlight = tour.spotlight(run)
        self._set_up_panel(tour, view.client_panel)
        service = tour.service(run)
        # A zoom stays where the user has put it, and the console keeps the service to which its requests go.
        if service != self._tile and not (view.zoom or run.following or self._screen.has_class("typing")):
            self._tile = service
            self._selection.select_service(service)

    def _set_up_panel(self, tour: Tour, panel: ClientPanel) -> None:
        """Choose the client for the write that the tour suggests, and close the panel after the partition steps."""
        writer = tour.writer(self._playback.run)
        if writer and writer != self._writer:
            self._writer = panel.client = writer
        elif self._writer and not tour.is_in_partition_steps:
            self._writer = ""
            panel.is_open = False

    def action_tutor(self) -> None:
        """Leave the tour, or start or resume it."""
        if self.tour is not None:
            self.leave()
        elif not self.begin():
            self._voice.warn(f"The tour needs the default cluster. Press {self._keys['library']} for the lessons.")
        else:
            self._voice.say("")
        self._voice.paint()

    def action_library(self, words: str = "") -> None:
        """The list of scenarios and lessons is the tour's end."""
        if self.tour is not None and self.tour.is_at_ending:
            self._end()
            self._voice.paint()
        raise SkipAction

    def action_pause(self) -> None:
        """Go on from a result, if the tour asks for this key."""
        tour = self.tour
        run = self._playback.run
        if tour is None or not (tour.is_at_result and tour.step.action == "pause") or self._was_elsewhere:
            raise SkipAction
        tour.go_on(run)
        self._holds_time = run.paused
        self._voice.say("")
        self._voice.paint()

    def _let_time_run(self) -> None:
        """End the tour's own stop. One that the user has made, or a followed request, stays."""
        run = self._playback.run
        held = self._holds_time
        self._holds_time = False
        if held and run.following is None and not run.closed:
            run.paused = False
            self._screen.call_next(self._playback.update_frame_timer)

    def follow(self) -> None:
        """Catch up with the user and the run, select the node that a new step is about, and show the step."""
        tour = self.tour
        run = self._playback.run
        if tour is None:
            return
        self._catch_up(tour, run)
        self._was_elsewhere = run.following is not None or run.is_past
        if not (self._was_elsewhere or run.rushing_to or run.seeking) and tour.has_result(run):
            run.settle()  # The sentence is about the instant at which time stands.
            tour.advance_on_result(run)
            if tour.is_at_result:
                self._holds_time = not run.paused
                run.paused = True
        if tour.is_complete and not self._is_remembered:  # The user may quit without leaving the tour.
            self._is_remembered = True
            _remember_tour()
        subject = tour.node_to_select(run)
        if subject and subject != self._subject:
            self._selection.node = subject
        self._subject = subject
        self.prompt = tour.text(run), self._ways(tour, run)

    def _catch_up(self, tour: Tour, run: LiveRun) -> None:
        self._holds_time &= run.paused
        new = run.session.interventions[self._commands :]
        self._commands = len(run.session.interventions)
        new = [intervention for intervention in new if (intervention.at, intervention.text) not in self._known]
        self._known.update((intervention.at, intervention.text) for intervention in new)
        for command in new:
            tour.acted(command.text, run, command.at)
        if self._was_covered and not run.is_covered:
            tour.is_window_open = False
        self._was_covered = run.is_covered
        if new or not tour.is_at_result:
            self._let_time_run()

    def _ways(self, tour: Tour, run: LiveRun) -> str:
        """How to go on, and how to leave. A window and the console keep the keys to themselves."""
        out = self._keys["out"].capitalize()
        leave = f"{self._keys['tutor']}: leave the tour."
        if self._screen.has_class("typing") and not run.is_covered:
            return f"{out}: close the console. Then {leave}"
        way_on = tour.next_key_prompt(run, self._selection.node)
        return f"{way_on} {out}, then {leave}" if run.is_covered else f"{way_on} {leave}"

    def _went_elsewhere(self, run: LiveRun) -> None:
        self._commands = len(run.session.interventions)
