"""The presenter's mode, in which time stops at each outcome."""

from __future__ import annotations

from tui.control.playback import Playback
from tui.control.travel import Travel, outcome_words
from tui.control.voice import Voice
from tui.dashboard.picture import Viewpoint
from tui.input.key_commands import CannotNow
from tui.live.live import LiveRun


class Presenting:
    """Nothing here changes a history. Call `look` before each picture."""

    def __init__(self, playback: Playback, travel: Travel, voice: Voice, view: Viewpoint) -> None:
        self._playback = playback
        self._travel = travel
        self._voice = voice
        self._view = view
        self._announced: object = None
        self._advice = ""
        """What the status line says about a stop. It is taken back when time goes on."""
        playback.before_new_run.append(self._pass_on)

    @property
    def is_on(self) -> bool:
        """Whether time stops at each outcome."""
        return self._view.is_presenting

    def _pass_on(self, run: LiveRun) -> None:
        """A run with real clients goes on out of sight, and must not stop there."""
        old = self._playback.run
        old.stops.at_outcomes = False
        run.stops.at_outcomes = self.is_on
        if run.finale is not None and run.finale.branch is run.branches.current:
            run.stops.instants.append(run.finale.at)

    def look(self) -> None:
        """Say why time has stopped. On the lecture screen the caption does that, and a command resumes time."""
        run = self._playback.run
        has_new_command = run.stops.has_new_command
        run.stops.has_new_command = False
        if self._view.is_lecture:
            self._drop_repeated_result(run)
            is_waiting = has_new_command and run.paused and run.following is None
            if is_waiting and run.immediate_result(self._view.service) is None:
                run.paused = False
                self._playback.update_frame_timer()
        elif self.is_on and run.paused and self._announced != (run, run.now):
            self._announce(run)
        if self._advice and not run.paused:
            if self._voice.said == self._advice:
                self._voice.say("")
            self._advice = ""

    def _drop_repeated_result(self, run: LiveRun) -> None:
        """Clear the status line if a jump has put a result there, which the caption has too."""
        said = self._voice.said
        if said and any(line.text == said for line in run.results_since(run.now, run.watched)):
            self._voice.say("")

    def _advise(self, text: str) -> None:
        self._advice = text
        self._voice.say(text)

    def _key(self, action: str) -> str:
        name = self._view.keys[action]
        return name.capitalize() if len(name) > 1 else name

    def action_present(self) -> None:
        """Begin or end the presenter's mode."""
        self._voice.attempt(self._toggle)

    def _toggle(self) -> None:
        if not self._playback.run.can_go_back:
            raise CannotNow("Lessons already pause at each page.")
        self.turn(not self.is_on)
        if self.is_on:
            on = self._key("pause")
            back = self._key("jump_back")
            self._voice.say(f"Pausing at each outcome. {on}: continue. {back}: previous outcome.")
        else:
            self._voice.say("No longer pausing at each outcome.")

    def turn(self, is_on: bool) -> None:
        """Switch the mode without a word."""
        run = self._playback.run
        self._view.is_presenting = run.stops.at_outcomes = is_on
        self._travel.unit = "outcome" if is_on else "fault"
        self._announced = run, run.now

    def _announce(self, run: LiveRun) -> None:
        self._announced = run, run.now
        if run.following is None and (words := outcome_words(run, run.results_since(run.now, run.watched), run.now)):
            self._advise(words)
