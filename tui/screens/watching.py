"""The two runs of an answer to "what if" side by side, during the fault and under the answer's sentence."""

from __future__ import annotations

from playground.cluster import play_again
from playground.debugger.time_travel import Branch
from playground.io import measure_progress
from playground.text import lasting
from tui.control.controls import Controls
from tui.dashboard.what_if import draw_sentence, run_names
from tui.drawing.canvas import Canvas
from tui.filming.replay import Replay
from tui.live.answering import SOON, Answer
from tui.screens.comparison import BothRuns, HistoryFrame, Side, glimpses

ROOMY = 28
"""From so many rows on, the sentence has an empty row above and below it."""


def sides_of(answer: Answer, seed: int | str) -> tuple[Side, Side]:
    """Both runs for as long as they were watched, with their faults at the same instant."""
    start = answer.effects[0].since
    branches = (answer.branch, answer.repetition.finish())
    one, other = (
        Side(name, branch.recording(seed).up_to(effect.history.until), branch.keyframes, branch, effect.since - start)
        for name, branch, effect in zip(run_names(answer.question), branches, answer.effects, strict=True)
    )
    return one, other


def first_glimpses(answer: Answer, seed: int | str) -> list[HistoryFrame]:
    """The service that the answer is about, at the moment that shows the difference best."""
    repetition = answer.repetition
    run = Replay(repetition.session.spec, seed)
    run.session.kept = repetition.session.kept
    before = max(0, answer.effects[1].since - SOON)
    began = repetition.session.world.now
    whole = max(0, repetition.end - began) + before + SOON
    measure_progress(lambda: (repetition.session.world.now - began + run.now) / whole)
    one, other = sides_of(answer, seed)
    # Without a keyframe, each arrow key would play the new run from time 0.
    run.branches.current.keyframes = other.keyframes
    play_again(run.session, other.recording, before)
    run.save_keyframe()
    return glimpses((one, other), answer.effects[0].since + answer.telling_moment, answer.service)


class Watching(BothRuns):
    """It opens with the `first_glimpses`."""

    def __init__(self, controls: Controls, answer: Answer, first: list[HistoryFrame]) -> None:
        super().__init__(controls, sides_of(answer, controls.run.session.seed), first)
        self._answer = answer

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
        return {"← →": "Earlier, later", "v": "Next system", "enter": "Switch to new run", "esc": "Close"}
