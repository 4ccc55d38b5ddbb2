"""Takes the frames that views show."""

from __future__ import annotations

from typing import Any

from tui.capture.builder import take
from tui.control.playback import SLOW_PANES, Playback
from tui.control.selection import Selection
from tui.frame.frame import Frame
from tui.frame.moment import Aim
from tui.live.live import LiveRun


class Camera:
    """`heading` says what is shown."""

    def __init__(self, playback: Playback, selection: Selection, heading: str) -> None:
        self._playback, self._selection, self.heading = playback, selection, heading
        self.frame: Frame | None = None
        """The latest frame."""

    def take(self, quick: bool = False, run: LiveRun | None = None, **wanted: Any) -> Frame:
        """The frame of this moment, of the shown run or of `run`. `wanted` are fields of `Aim` that the view sets."""
        run = run or self._playback.run
        self.frame = take(run.session.world, run.log, self.aim(run, **wanted), self.frame, quick=quick)
        return self.frame

    def aim(self, run: LiveRun, **wanted: Any) -> Aim:
        """What the user looks at in `run`."""
        selection, spec = self._selection, run.session.spec
        return Aim(
            service=selection.service,
            selected=selection.node,
            clients=spec.clients,
            services=spec.services,
            nodes=spec.nodes,
            chosen=selection.items(run),
            selected_link=selection.link,
            filter=selection.filter,
            routine=selection.routine,
            title=self.heading,
            paused=run.standing,
            pace=run.pace.short(),
            speed=run.pace.speed,
            real_speed=run.real_speed,
            end=run.end if run.end > run.now else 0,
            verdict=run.verdict,
            **{"everything": selection.everything, "overview": False} | wanted,
        )

    def resting(self, *in_sight: str) -> tuple[str, ...]:
        """For `Aim.resting`. While time runs, services out of sight take turns: only the top line needs them."""
        run = self._playback.run
        if run.standing:
            return ()
        others = [name for name in run.log.services if name not in in_sight]
        turn = self._playback.frames // SLOW_PANES
        return tuple(name for place, name in enumerate(others) if place != turn % len(others))
