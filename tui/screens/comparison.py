"""Two histories side by side, at the same instant, with where they part and what came of each."""

from __future__ import annotations

from typing import NamedTuple

from playground.debug.travel.comparison import divergence
from playground.debug.travel.differences import CHECKS, differences, measured
from playground.debug.travel.keyframes import Keyframes
from playground.io.amounts import duration
from playground.session.events.sentences import sentence
from playground.session.recording import Recording
from playground.session.session import play_again
from tui.control.controls import Controls
from tui.dashboard.board import Board
from tui.dashboard.picture import Picture, Viewpoint, draw_box, draw_hint
from tui.dashboard.tile import draw_tile
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.filming.replay import Replay
from tui.screens.sheet import Sheet

COLUMN = 58
"""The width of one figure with its three numbers."""


class Glimpse(NamedTuple):
    """One of the histories at one instant."""

    name: str
    picture: Picture
    event: str

    def draw(self, canvas: Canvas) -> None:
        """The service's tile, under the name and over the latest event."""
        canvas.machines = self.picture.machines
        canvas.fitted(1, 0, self.name, canvas.colors.gold, bold=True)
        draw_tile(canvas.part(0, 1, canvas.width, canvas.height - 2), self.picture, self.picture.view.service)
        canvas.part(1, canvas.height - 1, canvas.width - 2, 1).fitted(0, 0, self.event, canvas.colors.text)


class Side:
    """One of the histories, which can be shown at any instant."""

    def __init__(self, name: str, recording: Recording, keyframes: Keyframes) -> None:
        self.name, self.recording, self._keyframes = name, recording, keyframes

    def glimpse(self, at: int, service: str) -> Glimpse:
        """Play to this instant (us). Each glimpse has a run of its own, which a later one cannot move on."""
        recording, keyframe = self.recording, self._keyframes.before(at, self.recording.interventions)
        run = Replay(recording.spec, recording.seed, start=keyframe)
        run.stop_checking()
        play_again(run.session, recording, at)
        service = service if service in run.log.services else recording.spec.services[0].name
        last = next((each for each in reversed(run.log.lines) if each.service in ("", service)), None)
        picture = Board().take(run, Viewpoint((service,), service=service))
        return Glimpse(self.name, picture, f"{last.at / 1e6:.3f} {sentence(last)}" if last else "")


class Pair:
    """Plays two recordings with the same end, and looks at both at the instant `at` (us)."""

    def __init__(self, one: Side, other: Side, at: int, service: str) -> None:
        self.sides = one, other
        self.parting = divergence(one.recording, other.recording)
        rows = [row for row in differences(measured(one.recording), measured(other.recording)) if row.matters]
        # Room is short, so broken checks come first, and then the service whose tiles are shown.
        rows.sort(key=lambda row: (row.service != CHECKS, row.service != service))
        self.rows = [(f"{row.service}: {row.label}", row.one, row.other, row.change) for row in rows]
        self.glimpses = [side.glimpse(at, service) for side in self.sides]


class Comparison(Sheet):
    """Keys move both histories through time."""

    def __init__(self, controls: Controls, pair: Pair) -> None:
        super().__init__(controls)
        self._sides, self._parting, self._rows, self._stride = pair.sides, pair.parting, pair.rows, 50_000
        self._show(pair.glimpses)

    def _show(self, glimpses: list[Glimpse]) -> None:
        self._glimpses, self.at = glimpses, glimpses[0].picture.run.now

    def _go(self, at: int) -> None:
        self.work_out(
            "playing both runs",
            lambda: [each.glimpse(at, self.controls.selection.service) for each in self._sides],
            self._show,
        )

    def draw(self, canvas: Canvas) -> None:
        lines, half = self._lines(max(1, (canvas.width - 3) // COLUMN)), canvas.width // 2
        top = max(canvas.height * 3 // 5, canvas.height - len(lines) - 2)
        for place, glimpse in enumerate(self._glimpses):
            glimpse.draw(canvas.part(place * half, 0, half, top))
        box = canvas.part(0, top, canvas.width, canvas.height - top)
        draw_box(box, f"both at {self.at / 1e6:.6f} s")
        draw_hint(box, 0, "One seed only; the differences may be chance.")
        for y, line in enumerate(lines[: box.height - 2], 1):
            box.part(2, y, box.width - 4, 1).fitted(0, 0, line, canvas.colors.text)

    def _lines(self, columns: int) -> list[str]:
        found = self._parting
        if found is None:
            return ["The runs are identical."]
        heading = (f"up to {self._sides[0].recording.until / 1e6:.3f} s", "A", "B", "B - A")
        rows = [heading] * min(columns, len(self._rows)) + self._rows
        cells = [f"{clip(name, 25):<25}{a:>10}{b:>10}{change:>10}" for name, a, b, change in rows]
        width = max(1, min(columns, len(self._rows)))
        table = ["   ".join(cells[first : first + width]) for first in range(0, len(cells), width)]
        return [f"The runs diverge at {found.at / 1e6:.3f} s:", f"  A  {found.one}", f"  B  {found.other}", *table]

    def keys(self) -> dict[str, str]:
        return {"← →": duration(self._stride), "+ -": "Stride", "d": "Divergence", "v": "Service", "esc": "Out"}

    def press(self, key: str) -> None:
        end = self._sides[0].recording.until
        places = {"left": self.at - self._stride, "right": self.at + self._stride, "home": 0, "end": end}
        if key in ("escape", "q"):
            self.dismiss()
        elif key in ("+", "=", "-"):
            self._stride = min(self._stride * 10, 50_000_000) if key != "-" else max(self._stride // 10, 50)
        elif key == "v":
            self.controls.selection.action_service()
            self._go(self.at)
        elif key == "d" and self._parting is not None:
            self._go(self._parting.at)
        elif key in places:
            self._go(max(0, min(end, places[key])))
