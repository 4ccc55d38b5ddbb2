"""Runs the cluster frame by frame, and has the keys for time: pause, step and speed."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import TYPE_CHECKING

from textual.message_pump import MessagePump
from textual.timer import Timer

from tui.config import Config
from tui.control.voice import Voice
from tui.input.actions import idle_clients
from tui.input.key_commands import CannotNow, left_after_healing
from tui.live.driver import Driver
from tui.live.live import LiveRun
from tui.live.pace import AUTOMATIC, Pace

if TYPE_CHECKING:
    from playground.runs.narration.console import Answer


SLOW_PANES = 3
"""What moves is painted in every frame, everything else in every third."""


class Playback:
    """Owns the run that is shown. Other controllers ask for `run` each time, because going back replaces it."""

    def __init__(self, run: LiveRun, config: Config, voice: Voice, keys: Mapping[str, str]) -> None:
        self.run = run
        self.frames = 0
        """How many frames have passed."""
        self.painted_whole_at = 0
        """The last frame in which everything was painted. A key does that too, and saves the next frames the work."""
        self.before_new_run: list[Callable[[LiveRun], None]] = []
        """Called with a run that is about to replace `run`."""
        self.before_new_pace: list[Callable[[Pace], None]] = []
        """Called with the pace that the user asks for. One that raises CannotNow refuses it."""
        self.after_new_pace: list[Callable[[], None]] = []
        self.selected_service: Callable[[], str] = lambda: self.run.watched[0]
        self.waits_for_dialogs = True
        """Whether time stands while a window is open. It cannot if real clients use the cluster."""
        self._is_covered = False
        self._config = config
        self._voice = voice
        self._keys = keys
        self._timer: Timer | None = None
        self._driver: Driver | None = None

    # ------------------------------------------------------------ frames

    def start(self, screen: MessagePump) -> None:
        """Start the frames on a timer of the screen, once the first picture is out."""
        self._driver = Driver(self.run, asyncio.get_running_loop())
        self._timer = screen.set_interval(1 / self._config.frames, self._frame, pause=True)
        # The first refresh only gives the widgets their sizes.
        screen.call_after_refresh(screen.call_after_refresh, self._begin)

    def _begin(self) -> None:
        if self._timer is not None and self._driver is not None and not self.run.paused:
            self._driver.begin()
            self._timer.resume()

    def _frame(self) -> None:
        """Let the world run on for one frame, and show it."""
        assert self._driver is not None, "Frames begin when the screen is mounted."
        self._driver.frame()
        self.frames += 1
        everything = self.frames >= self.painted_whole_at + SLOW_PANES
        if self.run.standing:
            self.go_or_stand()
        elif everything or not self.run.is_keeping:  # The world waits for a keyframe, but animations go on.
            self._voice.paint(everything=everything)

    def go_or_stand(self) -> None:
        """Start or stop the frames. While time stands still there are none, so a paused screen costs nothing."""
        assert self._timer is not None, "Keys come when the screen is mounted."
        assert self._driver is not None, "Keys come when the screen is mounted."
        self.run.is_covered = self._is_covered
        if self.run.standing:
            self.run.settle()
            self.run.seeking = self.run.seeking and not (self.run.paused or self.run.is_held)
            self._timer.pause()
        else:
            self._driver.begin()
            self._timer.resume()
        self._voice.paint()

    def cover(self, is_covered: bool) -> None:
        """A window has opened over the screen, or the last one has closed. Time then goes on if it ran before."""
        if self.waits_for_dialogs and is_covered != self._is_covered and not self.run.closed:
            self._is_covered = is_covered
            self.go_or_stand()

    def continue_with(self, run: LiveRun) -> None:
        """Show another run. The old one must be closed."""
        for listener in self.before_new_run:
            listener(run)
        self.run = run
        self._driver = Driver(run, asyncio.get_running_loop())
        self.go_or_stand()

    # ------------------------------------------------------------ commands and their outcomes

    def act(self, command: str) -> None:
        """Carry out the command of a key or menu, and report it."""
        self._voice.attempt(lambda: self._act(command))

    def _act(self, command: str) -> None:
        """The story tells what has changed, unless the steps of a followed request take its place."""
        run = self.run
        answer = self.carry_out(command, run.session.spec.services[0].name, "key")
        said = answer.first_line if run.following is not None or answer.is_void else ""
        left = left_after_healing(run.session.world, self._keys) if command == "heal" else ""
        self._voice.say(f"{said} {left}".strip())

    def carry_out(self, command: str, service: str, where: str) -> Answer:
        """Give a command as the console does while `service` is selected."""
        from playground.runs.advice.situation import Situation
        from playground.runs.narration.console import answer_to

        run = self.run
        spare = idle_clients(self.run.session)
        run.arrive()
        run.settle()
        machines = [name for name in run.session.world.names if name not in spare]
        situation = Situation(run.session, service, machines, run.watched)
        with run.one_action():
            return answer_to(situation, command, lambda line: run.do(line, where), run.run_to)

    def report(self) -> None:
        """Tell which requests have ended and which breakpoint was hit. Raises the exception that ended the run."""
        run = self.run
        if run.failure is not None:
            raise run.failure
        for number, _, outcome in run.answers():
            from tui.live.answer_line import answer_line

            self._voice.tell(*answer_line(run, number, outcome))
        if run.hit:
            self._voice.tell(f"paused at {run.now / 1e6:.2f} s by {run.hit}", False)
            run.hit = ""

    # ------------------------------------------------------------ pausing

    def stand_still(self) -> None:
        """Pause, unless time stands already for another reason than a window."""
        if not (self.run.paused or self.run.is_held):
            self.action_pause()

    def action_pause(self) -> None:
        self._voice.attempt(self._pause)

    def _pause(self) -> None:
        self.refuse_if_held()
        self.run.paused = not self.run.paused
        if not self.run.paused:
            self._voice.say("")  # What was said while time stood, such as "Back at 2 s", was about that moment.
        self.go_or_stand()

    def refuse_if_held(self) -> None:
        """Raises CannotNow while a lesson holds time still."""
        if self.run.story and self.run.story.holds():
            raise CannotNow("Paused by the lesson. See its last line for the next key.")

    def action_step(self) -> None:
        """Run to the next change in the selected service, pause, and say what it was."""
        self._voice.attempt(self._step)

    def _step(self) -> None:
        from tui.live.stepping import change_sentence, step_to_next

        self.refuse_if_held()
        run = self.run
        service = self.selected_service()
        latest = run.log.changes.latest
        has_changed = step_to_next(run, lambda: latest.get(service))
        what = change_sentence(run, latest[service]) if has_changed else "Nothing has changed."
        self._voice.say(f"{run.now / 1e6:.6f} s, in {run.monitor.title(service)}: {what}")
        self.go_or_stand()

    # ------------------------------------------------------------ speed

    def action_faster(self) -> None:
        """Increase the speed by one step."""
        self.set_pace(self.run.pace.faster())

    def action_slower(self) -> None:
        """Decrease the speed by one step."""
        self.set_pace(self.run.pace.slower())

    def action_automatic_pace(self) -> None:
        """Let the speed follow what happens."""
        self.set_pace(AUTOMATIC)

    def set_pace(self, pace: Pace) -> None:
        self._voice.attempt(lambda: self._set_pace(pace))

    def _set_pace(self, pace: Pace) -> None:
        for guard in self.before_new_pace:
            guard(pace)
        self.run.pace = replace(pace, hurry=self._config.hurry)
        for listener in self.after_new_pace:
            listener()
        self._voice.say(self.run.pace.words())
