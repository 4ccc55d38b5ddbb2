"""Advances the simulation frame by frame, and handles the keys for pause, step and speed.

`Playback` is one of the main screen's controllers, whose `action_NAME` methods handle the keys. On each tick of a
timer, it lets a `Driver` advance the run and then repaints the screen. The other controllers use it to reach the
current run and to execute commands on it.

Time is stopped while the run is *paused* by the user, *covered* by a window, or *held* by a lesson. The timer is
stopped meanwhile; `LiveRun.is_time_stopped` is true in all three cases.

Output goes through `Voice`: `say` writes to the status line, `tell` also writes to the console, and `paint` repaints.
`attempt` calls a function, shows any CannotNow or BadInput from it in the status line, and repaints.
"""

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
from tui.live.received_lines import ReceivedLines

if TYPE_CHECKING:
    from playground.narration import Answer
    from tui.dashboard.picture import Viewpoint


FRAMES_PER_FULL_REPAINT = 3
"""Frames between two full repaints. The frames in between repaint only what moves."""

FRAMES_PER_CALM_PICTURE = 3
CALM_FRAMES_PER_FULL_REPAINT = 4 * FRAMES_PER_CALM_PICTURE
"""A calm dashboard skips most frames, and most of its pictures omit the parts that only news can change."""

FAST_FORWARD_REPAINT = 0.33
"""Real seconds between two pictures of a fast-forward. They only show its progress, and each one delays its end."""


class Playback:
    """The controller that owns the run on the screen, and decides when time passes.

    Going back in time replaces `run`, so other controllers must read it each time and not keep it. `keys` maps each
    action to the name of its key.

    Call `start` when the screen is mounted, before any method that pauses, resumes or replaces the run. After setting
    `run.paused` directly, call `update_frame_timer`: a stopped timer does not restart by itself.
    """

    def __init__(
        self, run: LiveRun, config: Config, voice: Voice, keys: Mapping[str, str], viewpoint: Viewpoint
    ) -> None:
        self.run = run
        self.frames = 0
        """The number of frames so far."""
        self.painted_whole_at = 0
        """The frame of the last full repaint. A key press also repaints fully, which postpones the next one."""

        self.before_new_run: list[Callable[[LiveRun], None]] = []
        """Called with a run that is about to replace `run`."""
        self.before_new_pace: list[Callable[[Pace], None]] = []
        """Called with the pace that the user requests. A callback can reject it by raising CannotNow."""
        self.after_new_pace: list[Callable[[], None]] = []
        """Called after the user has changed the pace."""
        self.selected_service: Callable[[], str] = lambda: self.run.watched[0]
        """Returns the service that the step key applies to."""
        self.waits_for_dialogs = True
        """Whether time stops while a window is open. It must not if real clients use the cluster."""

        self._is_covered = False
        """Whether a window stops time. This is kept here as well as in the run, so that a new run inherits it."""
        self._config = config
        self._voice = voice
        self._keys = keys
        self._viewpoint = viewpoint
        self._skipped_frames = 0
        """The latest frames in a row that neither advanced the run nor painted it."""
        self._received = ReceivedLines(run)
        self._timer: Timer | None = None
        self._driver: Driver | None = None
        """Runs the world between frames. This and `_timer` are None until `start`."""

    # ------------------------------------------------------------ frames

    def start(self, screen: MessagePump) -> None:
        """Create the frame timer on `screen`, and start it once the screen has been painted for the first time."""
        self._driver = Driver(self.run, asyncio.get_running_loop())
        self._timer = screen.set_interval(1 / self._config.frames, self._run_frame, pause=True)
        # Wait for two refreshes, because the first only gives the widgets their sizes.
        screen.call_after_refresh(screen.call_after_refresh, self._start_frames)

    def _start_frames(self) -> None:
        """Start the frame timer, unless the run is paused."""
        if self._timer is None or self._driver is None or self.run.paused:
            return
        self._driver.begin()
        self._timer.resume()

    def _run_frame(self) -> None:
        """Advance the run by one frame, and repaint."""
        assert self._driver is not None, "Frames begin when the screen is mounted."
        self.frames += 1
        if self._is_calm and self._skipped_frames + 1 < FRAMES_PER_CALM_PICTURE:
            self._skipped_frames += 1
            return

        self._driver.frame(skipped=self._skipped_frames / self._config.frames)
        self._skipped_frames = 0
        if self.run.is_time_stopped:  # The run has stopped by itself, for example at a breakpoint.
            self.update_frame_timer()
        elif self.frames - self.painted_whole_at >= self._frames_per_full_repaint():
            # While a keyframe is being saved the world does not advance, but full repaints keep animations going.
            self._voice.paint()
        elif not (self.run.is_fast_forwarding or self.run.keyframe_saver.is_saving):
            self._voice.paint(everything=False)

    @property
    def _is_calm(self) -> bool:
        """Whether nothing on the screen needs every frame. One longer stretch of simulation then costs less."""
        return self.run.is_calm and not self._viewpoint.zoom

    def _frames_per_full_repaint(self) -> float:
        """Return the number of frames between two full repaints in the run's current state."""
        if self.run.is_fast_forwarding:
            return FAST_FORWARD_REPAINT * self._config.frames
        if self._is_calm and not self._viewpoint.is_lesson:  # A lesson updates its widgets in full repaints.
            return CALM_FRAMES_PER_FULL_REPAINT
        return FRAMES_PER_FULL_REPAINT

    def update_frame_timer(self) -> None:
        """Start or stop the frame timer to match the run's state, and repaint.

        There are no frames while time is stopped, so a paused screen uses no CPU.
        """
        assert self._timer is not None, "Keys come when the screen is mounted."
        assert self._driver is not None, "Keys come when the screen is mounted."

        self.run.is_covered = self._is_covered
        if self.run.is_time_stopped:
            self.run.settle()
            if self.run.seeking and (self.run.paused or self.run.is_held):
                self.run.seeking = False  # A window, in contrast, only suspends the search for a breakpoint.
            self._timer.pause()
        else:
            self._driver.begin()  # The next frame must not count the time for which the timer was stopped.
            self._timer.resume()
        self._voice.paint()

    def cover(self, is_covered: bool) -> None:
        """Stop time when a window opens over the screen. When the last one closes, resume if time was running."""
        if self.waits_for_dialogs and is_covered != self._is_covered and not self.run.closed:
            self._is_covered = is_covered
            self.update_frame_timer()

    def continue_with(self, run: LiveRun) -> None:
        """Replace the current run with `run`. The current run must already be closed."""
        for listener in self.before_new_run:
            listener(run)
        self.run = run
        self._received = ReceivedLines(run)
        self._driver = Driver(run, asyncio.get_running_loop())
        self.update_frame_timer()

    # ------------------------------------------------------------ commands and their outcomes

    def act(self, command: str) -> None:
        """Execute the command of a key or a menu entry, and show any error in the status line."""
        self._voice.attempt(lambda: self._execute_key_command(command))

    def _execute_key_command(self, command: str) -> None:
        """Execute a command, and report in the status line whatever the narration does not."""
        run = self.run
        first_service = run.session.spec.services[0].name
        answer = self.carry_out(command, first_service, where="key")

        # The narration reports what changed, unless nothing did or a followed request is shown in its place.
        message = ""
        had_no_effect = answer.is_void
        if run.following is not None or had_no_effect:
            message = answer.first_line
        if command == "heal":
            remaining_faults = left_after_healing(run.session.world, self._keys)
            message += f" {remaining_faults}"
        self._voice.say(message.strip())

    def carry_out(self, command: str, service: str, where: str) -> Answer:
        """Execute a command as the console does while `service` is selected, and return the console's response.

        `where` names the source of the command, such as "key" or "console".
        """
        from playground.narration import answer_to
        from playground.scripts.hints import Situation

        run = self.run
        idle = idle_clients(run.session)
        # Both can advance the world, so they must precede the description of it in `Situation`.
        run.arrive()
        run.settle()

        machines = [name for name in run.session.world.names if name not in idle]
        situation = Situation(run.session, service, machines, run.watched)
        with run.one_action():
            return answer_to(situation, command, lambda line: run.do(line, where), run.run_to)

    def report(self) -> None:
        """Report completed requests, received records and any breakpoint that was hit, each only once.

        If an exception has ended the run, raise it instead.
        """
        run = self.run
        if run.failure is not None:
            raise run.failure

        for request_id, _, outcome in run.requests.pop_completed():  # This returns each request only once.
            from tui.live.answer_line import answer_line

            text, is_good = answer_line(run, request_id, outcome)
            self._voice.tell(text, good=is_good)

        for text, is_from_command in self._received.pop_lines():
            if is_from_command:
                self._voice.tell(text, good=True)
            else:
                self._voice.log(text)

        if run.hit:
            self._voice.tell(f"paused at {run.now / 1e6:.2f} s by {run.hit}", good=False)
            run.hit = ""

    # ------------------------------------------------------------ pausing

    def stand_still(self) -> None:
        """Pause the run, unless it is already paused or held by a lesson."""
        if not (self.run.paused or self.run.is_held):
            self.action_pause()

    def action_pause(self) -> None:
        """Pause or resume the run."""
        self._voice.attempt(self._toggle_pause)

    def _toggle_pause(self) -> None:
        self.refuse_if_held()
        self.run.paused = not self.run.paused
        if not self.run.paused:
            self._voice.say("")  # A message such as "Back at 2 s" is out of date once time moves on.
        self.update_frame_timer()

    def refuse_if_held(self) -> None:
        """Raise CannotNow if a lesson has paused the run."""
        if self.run.story and self.run.story.holds():
            raise CannotNow("Paused by the lesson. See its last line for the next key.")

    def action_step(self) -> None:
        """Run to the next change in the selected service, pause, and describe the change."""
        self._voice.attempt(self._step)

    def _step(self) -> None:
        from tui.live.stepping import change_sentence, step_to_next

        self.refuse_if_held()
        run = self.run
        service = self.selected_service()
        latest_changes = run.log.changes.latest  # The log updates this dictionary while the run steps.
        has_changed = step_to_next(run, lambda: latest_changes.get(service))

        description = change_sentence(run, latest_changes[service]) if has_changed else "Nothing has changed."
        self._voice.say(f"{run.now / 1e6:.6f} s, in {run.monitor.title(service)}: {description}")
        self.update_frame_timer()

    # ------------------------------------------------------------ speed

    def action_faster(self) -> None:
        """Increase the speed by one step."""
        self.set_pace(self.run.pace.faster())

    def action_slower(self) -> None:
        """Decrease the speed by one step."""
        self.set_pace(self.run.pace.slower())

    def action_automatic_pace(self) -> None:
        """Switch to the automatic pace, which adapts the speed to what happens."""
        self.set_pace(AUTOMATIC)

    def set_pace(self, pace: Pace) -> None:
        """Change the pace and report it in the status line, unless a `before_new_pace` callback rejects it."""
        self._voice.attempt(lambda: self._set_pace(pace))

    def _set_pace(self, pace: Pace) -> None:
        for guard in self.before_new_pace:
            guard(pace)
        self.run.pace = replace(pace, hurry=self._config.hurry)  # Keep the configured speed-up for idle waits.
        for listener in self.after_new_pace:
            listener()
        self._voice.say(self.run.pace.words())
