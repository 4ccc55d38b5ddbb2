"""The two runs of an answer to "what if" side by side, playing through the fault under the answer's sentence."""

from __future__ import annotations

from algorithms.units import SECOND
from playground.cluster import play_again
from playground.debugger.time_travel import Branch
from playground.io import measure_progress
from playground.text import lasting
from tui.control.controls import Controls
from tui.dashboard.what_if import BEFORE, draw_sentence, run_names
from tui.drawing.canvas import Canvas
from tui.filming.replay import Replay
from tui.live.answering import Answer
from tui.screens.comparison import BothRuns, HistoryFrame, Side, glimpses

ROOMY = 28
"""From so many rows on, the sentence has an empty row above and below it."""
LONGEST_LEAD = SECOND // 2
"""The runs start to play at most so long before the fault."""
FRAMES = 200
"""The runs play through the time that the answer shows in so many frames, unless that would need longer steps."""
LONGEST_STEP = SECOND // 25
"""A frame that simulates more would delay the keys."""


def sides_of(answer: Answer, seed: int | str) -> tuple[Side, Side]:
    """Both runs for as long as they were watched, with their faults at the same instant."""
    start = answer.runs[0].since
    branches = (answer.branch, answer.repetition.finish())
    sides = []
    for name, branch, run in zip(run_names(answer.question), branches, answer.runs, strict=True):
        recording = branch.recording(seed).up_to(run.experience.history.until)
        sides.append(Side(name, recording, branch.keyframes, branch, run.since - start))
    one, other = sides
    return one, other


def time_to_play(answer: Answer) -> range:
    """Return the time of the user's run that the answer's strips show."""
    since = answer.runs[0].since
    lead = min(LONGEST_LEAD, answer.time_shown // BEFORE)
    return range(max(0, since - lead), since + answer.time_shown)


def first_glimpses(answer: Answer, seed: int | str) -> list[HistoryFrame]:
    """Return the frames of the service that the answer is about, just before the fault."""
    repetition = answer.repetition
    run = Replay(repetition.session.spec, seed, is_archived=True)
    run.session.kept = repetition.session.kept
    before = max(0, answer.runs[1].since - LONGEST_LEAD)
    began = repetition.session.world.now
    whole = max(0, repetition.end - began) + before + LONGEST_LEAD
    measure_progress(lambda: (repetition.session.world.now - began + run.now) / whole)
    one, other = sides_of(answer, seed)
    # Without a keyframe, each arrow key would play the new run from time 0.
    run.branches.current.keyframes = other.keyframes
    play_again(run.session, other.recording, before)
    run.save_keyframe()
    return glimpses((one, other), time_to_play(answer).start, answer.service)


class Watching(BothRuns):
    """Plays both runs from the `first_glimpses` on. Space pauses and resumes them."""

    def __init__(self, controls: Controls, answer: Answer, first: list[HistoryFrame]) -> None:
        super().__init__(controls, sides_of(answer, controls.run.session.seed), first)
        self._answer = answer
        self._time = time_to_play(answer)
        self.is_playing = True

    def on_mount(self) -> None:
        self._timer = self.set_interval(1 / self.controls.config.frames, self.play_frame)

    def play_frame(self) -> None:
        """Advance both runs by one frame. That is a fixed time, so a slow computer plays them more slowly."""
        if not self.is_playing or not self.on_top:
            return
        step = min(LONGEST_STEP, len(self._time) // FRAMES)
        at = min(self._time.stop, self.at + step)
        frames = zip(self.sides, self.glimpses, strict=True)
        self._set_frames([side.frame_at(at, self.service, frame.run) for side, frame in frames])
        self._set_playing(at < self._time.stop)
        self.canvas.repaint()

    def _set_playing(self, is_playing: bool) -> None:
        """Start or stop the timer too, so that a paused screen uses no CPU."""
        self.is_playing = is_playing
        if is_playing:
            self._timer.resume()
        else:
            self._timer.pause()

    def press(self, key: str) -> None:
        """Handle space, which plays again from the start if the runs have ended. A move through time pauses them."""
        if key == " ":
            self._set_playing(not self.is_playing)
            if self.is_playing and self.at >= self._time.stop:
                self._seek(self._time.start)
        elif key in ("left", "right", "home", "end", "d"):
            self._set_playing(False)
        super().press(key)

    def draw(self, canvas: Canvas) -> None:
        colors = canvas.colors
        gap = int(canvas.height >= ROOMY)
        top = gap + draw_sentence(canvas.part(2, gap, canvas.width - 4, canvas.height), self._answer) + gap
        half = canvas.width // 2
        for place, (side, glimpse) in enumerate(zip(self.sides, self.glimpses, strict=True)):
            own = canvas.part(place * half, top, half, canvas.height - top - 1)
            own.fitted(2, 0, side.name, colors.gold if place else colors.text, bold=True)
            glimpse.draw(own.part(0, 1, half, own.height))
        row = canvas.part(2, canvas.height - 1, canvas.width - 4, 1)
        x = row.fitted(0, 0, self._moment(), colors.text)
        row.fitted(x + 1, 0, " ".join(self.remarks("the new run")))

    def _moment(self) -> str:
        fault = self._answer.fault
        if not fault.words:
            return f"Both at {self.instant}."
        if self.at < fault.at:
            return f"{lasting(fault.at - self.at)} before {fault.words}."
        return f"{lasting(self.at - fault.at)} after {fault.words}."

    def go_on_in(self, branch: Branch) -> None:
        self.controls.run.branches.all.append(branch)
        super().go_on_in(branch)

    def services(self) -> tuple[str, ...]:
        return self.controls.view.viewpoint.tiles

    def keys(self) -> dict[str, str]:
        return {
            "space": "Pause" if self.is_playing else "Play",
            "← →": "Step",
            "v": "Next system",
            "enter": "Switch to new run",
            "esc": "Close",
        }
