"""Two histories side by side, at the same instant, with where they part and what came of each."""

from __future__ import annotations

from typing import NamedTuple

from textual.geometry import Size

from playground.debug.travel.comparison import divergence, figure_label, figures, number_text
from playground.debug.travel.keyframes import Keyframes
from playground.io.amounts import duration
from playground.session.events.sentences import sentence
from playground.session.recording import Recording
from playground.session.session import Session, play_again
from tui.capture.builder import take
from tui.capture.log import ScreenLog
from tui.control.controls import Controls
from tui.drawing.paper import Paper, clip
from tui.drawing.style import Look
from tui.frame.frame import Frame
from tui.frame.moment import Aim
from tui.screens.sheet import Sheet
from tui.widgets.cells import panel
from tui.widgets.cluster_map import paint_map

COLUMN = 58
"""The width of one figure with its three numbers."""


class Glimpse(NamedTuple):
    """One of the histories at one instant."""

    name: str
    frame: Frame
    event: str

    def paint(self, size: Size, look: Look) -> Paper:
        """The map, under the name and over the latest event."""
        colors = look.palette
        page = Paper(size.width, size.height, look.on_panel(colors.text))
        page.text(1, 0, self.name, look.on_panel(colors.gold, bold=True))
        page.paste(paint_map(self.frame, Size(size.width, size.height - 2), look), 0, 1)
        page.text(1, size.height - 1, clip(self.event, size.width - 2), look.on_panel(colors.text))
        return page


class Side:
    """One of the histories, which can be shown at any instant."""

    def __init__(self, name: str, recording: Recording, keyframes: Keyframes) -> None:
        self.name, self.recording, self._keyframes = name, recording, keyframes
        self._last: tuple[Session, ScreenLog] | None = None
        """Where the last glimpse was taken. The next one takes it away, since that job may be cancelled halfway."""

    def _before(self, at: int) -> tuple[Session, ScreenLog]:
        run, last, self._last = self.recording, self._last, None
        keyframe = self._keyframes.before(at, run.interventions)
        if last is not None and (keyframe.at if keyframe else 0) <= last[0].world.now <= at:
            return last
        if keyframe is None:
            log = ScreenLog(run.spec.services, run.spec.clients)
            return Session(run.spec, run.seed, (log,)), log
        session, (log, *_) = keyframe.restore()
        session.world.add_observer(log)
        return session, log

    def glimpse(self, at: int, service: str) -> Glimpse:
        """Play to this instant (us)."""
        (session, log), spec = self._before(at), self.recording.spec
        play_again(session, self.recording, at)
        service = service if service in log.services else spec.services[0].name
        frame = take(session.world, log, Aim(service, "", spec.clients, spec.services, spec.nodes))
        last = next((each for each in reversed(log.lines) if each.service in ("", service)), None)
        self._last = session, log
        return Glimpse(self.name, frame, f"{last.at / 1e6:.3f} {sentence(last)}" if last else "")


class Pair:
    """Plays two recordings with the same end, and looks at both at the instant `at` (us)."""

    def __init__(self, one: Side, other: Side, at: int, service: str) -> None:
        self.sides = one, other
        self.parting = divergence(one.recording, other.recording)
        a, b = figures(one.recording), figures(other.recording)
        pairs = {name: (a.get(name, 0), b.get(name, 0)) for name in sorted(a | b, key=lambda name: "fails" not in name)}
        self.rows = [
            (figure_label(name), number_text(ours), number_text(theirs), number_text(theirs - ours, "+"))
            for name, (ours, theirs) in pairs.items()
            if ours != theirs
        ]
        self.glimpses = [side.glimpse(at, service) for side in self.sides]


class Comparison(Sheet):
    """Keys move both histories through time."""

    def __init__(self, controls: Controls, pair: Pair) -> None:
        super().__init__(controls)
        self._sides, self._parting, self._rows, self._stride = pair.sides, pair.parting, pair.rows, 50_000
        self._show(pair.glimpses)

    def _show(self, glimpses: list[Glimpse]) -> None:
        self._glimpses, self.at = glimpses, glimpses[0].frame.now

    def _go(self, at: int) -> None:
        self.work_out(
            "playing both runs",
            lambda: [each.glimpse(at, self.controls.selection.service) for each in self._sides],
            self._show,
        )

    def draw(self, page: Paper, size: Size, look: Look) -> None:
        lines, half = self._lines(max(1, (size.width - 3) // COLUMN)), size.width // 2
        top = max(size.height // 2, size.height - len(lines) - 2)
        for place, glimpse in enumerate(self._glimpses):
            page.paste(glimpse.paint(Size(half, top), look), place * half, 0)
        remark = "One seed only; the differences may be chance."
        box = panel(Size(size.width, size.height - top), look, f"both at {self.at / 1e6:.6f} s", remark)
        for y, line in enumerate(lines[: box.height - 2], 1):
            box.text(2, y, clip(line, size.width - 4), look.on_panel(look.palette.text))
        page.paste(box, 0, top)

    def _lines(self, columns: int) -> list[str]:
        found = self._parting
        if found is None:
            return ["The runs are identical."]
        heading = (f"up to {self._sides[0].recording.until / 1e6:.3f} s", "A", "B", "B - A")
        rows = [heading] * min(columns, len(self._rows)) + self._rows
        cells = [f"{clip(name, 31):<31}{a:>8}{b:>8}{change:>8}" for name, a, b, change in rows]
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
        elif key in ("+", "-"):
            self._stride = min(self._stride * 10, 50_000_000) if key == "+" else max(self._stride // 10, 50)
        elif key == "v":
            self.controls.selection.action_service()
            self._go(self.at)
        elif key == "d" and self._parting is not None:
            self._go(self._parting.at)
        elif key in places:
            self._go(max(0, min(end, places[key])))
