"""The main screen with real clients: where they connect, and a banner whenever their time is not real time."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Sequence
from copy import copy

from textual.actions import SkipAction
from textual.widget import Widget
from textual.widgets import Static

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.debugger.time_travel import Branch
from playground.serve import TOLERATED, Port
from tui.config import Config
from tui.control.controls import Controls
from tui.input.key_commands import CannotNow
from tui.live.breakpoints import Breakpoints
from tui.live.live import LiveRun
from tui.live.pace import Pace
from tui.live.served import REAL_TIME, ServedRun
from tui.screens.main import MainScreen

BUSY = 0.001
"""Real seconds between two looks at the sockets while there are clients."""
IDLE = 0.01
"""Real seconds between two looks at the sockets while there are no clients."""
BANNER = 0.2
"""Real seconds between two updates of the banner. It counts down while no frames are drawn."""


class ServingScreen(MainScreen):
    """`live` is the run that the clients talk to."""

    DEFAULT_CSS = """
    #ports, #banner { height: auto; padding: 0 1; }
    #ports { color: $text-muted; }
    #banner { background: $warning; color: $background; text-style: bold; }
    """

    def __init__(self, live: ServedRun, config: Config) -> None:
        super().__init__(live, config, live.checked_run.scenario.title)
        self.serving = Serving(self.controls, live)
        self.controls.parts.append(self.serving)
        self.inquiry.opens_violations = False
        self.tools.irreplaceable = "real clients need this cluster"
        self.tools.has_library = False
        self.playback.waits_for_dialogs = False

    def banners(self) -> Iterable[Widget]:
        return self.serving.lines

    def on_mount(self) -> None:
        self.serving.start()

    def on_unmount(self) -> None:
        self.serving.stop()

    def show(self, everything: bool) -> None:
        super().show(everything)
        if everything:
            self.serving.show()


class Serving:
    """Serves the clients of `live`. The run that is shown may be a copy of its past."""

    def __init__(self, controls: Controls, live: ServedRun) -> None:
        self.live = live
        self._controls = controls
        self._screen = controls.screen
        self._playback = controls.playback
        self._voice = controls.voice
        self.lines = Static(id="ports", markup=False), Static(id="banner", markup=False)
        self.is_over: Callable[[], bool] = lambda: False
        """Whether the user's program or the control API has ended the run."""
        self._next_look: asyncio.TimerHandle | None = None
        controls.playback.before_new_pace.append(self._refuse_to_hurry)
        controls.playback.before_new_run.append(self._follow)
        controls.travel.shortcut = self._to_live_cluster

    @property
    def _run(self) -> LiveRun:
        return self._playback.run

    def start(self) -> None:
        self._serve()
        self._screen.set_interval(BANNER, self.show)
        self._screen.set_interval(BANNER, self._leave_if_over)

    def _leave_if_over(self) -> None:
        if self.is_over():
            self._screen.app.exit()

    def stop(self) -> None:
        if self._next_look is not None:
            self._next_look.cancel()

    def _serve(self) -> None:
        """From the event loop itself: a timer of Textual's would wait behind the screen's messages."""
        self.live.serve()
        self._next_look = asyncio.get_running_loop().call_later(BUSY if self.live.ports.peers else IDLE, self._serve)

    # ------------------------------------------------------------ showing

    def show(self) -> None:
        """Update the line with the ports, and the banner."""
        warnings = (self.live.ports.binding.warning, self._about_copy(), self._about_time())
        for widget, text in zip(self.lines, (self._about_ports(), "\n".join(filter(None, warnings))), strict=True):
            widget.display = bool(text)
            if text != widget.content:
                widget.update(text)

    def _about_ports(self) -> str:
        ports = self.live.ports
        protocols: dict[str, list[str]] = {}
        for title, group in ports.groups().items():
            protocol = ports.session.system(group[0].service).load_adapter().protocol
            protocols.setdefault(protocol, []).append(f"{title} {_numbers(group)}")
        spoken = (f"{protocol}: {', '.join(services)}" for protocol, services in protocols.items())
        return "   ".join((f"{counted(len(ports.peers), 'connection')} at {ports.binding.host}", *spoken))

    def _about_copy(self) -> str:
        if self._run is self.live:
            return ""
        return f"A detached replay. The live cluster is at {self.live.now / SECOND:.0f} s; escape returns to it."

    def _about_time(self) -> str:
        live = self.live
        left = self.live.server.time_left()
        if not live.ports.peers:
            return ""
        if live.paused and left is None:
            return "Paused, but real clients are not: they wait until their own timeouts expire."
        if live.paused:
            when = f"expires in {left / SECOND:.1f} s" if left else "has expired"
            return f"Paused, but real clients are not: the first session timeout {when}."
        if live.pace.speed < 1:
            return f"Time runs at {live.pace.speed:g}x, but not for real clients: they may time out."
        if live.server.time.speed < 1 - TOLERATED:
            return f"The host is only reaching {live.server.time.speed:.1f}x speed, which may cause client timeouts."
        return ""

    # ------------------------------------------------------------ time

    def _refuse_to_hurry(self, pace: Pace) -> None:
        """Faster than real time, the servers would expire the sessions of clients that are in good time."""
        if self._run is self.live and self.live.ports.peers and pace.speed > 1:
            raise CannotNow("real clients are connected, so the simulation cannot run faster than real time")

    def _follow(self, run: LiveRun) -> None:
        """The live run keeps its own view of which branch is the current one."""
        live = self.live
        live.is_shown = run is live
        live.branches = copy(self._run.branches)
        live.branches.current = live.home
        if live.home not in live.branches.all:
            live.branches.all.insert(0, live.home)
        if not live.is_shown:
            live.pace = REAL_TIME
            live.breakpoints = Breakpoints()  # They belong to the run that is shown.

    def _to_live_cluster(self, at: int, branch: Branch | None) -> str | None:
        """The latest moment of the clients' branch is the live cluster. Any other is a copy."""
        home = self.live.home
        if (branch or self._run.branches.current) is home and at >= (self.live.now if self.live.is_shown else home.end):
            return self._go_live()
        return None

    def action_out(self) -> None:
        """With nothing else to leave, leave the replay."""
        if self._run is not self.live and not self._controls.view.viewpoint.is_full:
            self._go_live()
        raise SkipAction

    def _go_live(self) -> str:
        self._run.update_branch()
        self._run.close()
        self._playback.continue_with(self.live)
        self.live.update_branch()
        self._voice.say(text := "this is the live cluster")
        return text


def _numbers(group: Sequence[Port]) -> str:
    """`6379-6381`, in the order of the servers."""
    numbers = [port.address[1] for port in group]
    is_range = len(numbers) > 1 and numbers == list(range(numbers[0], numbers[0] + len(numbers)))
    return f"{numbers[0]}-{numbers[-1]}" if is_range else " ".join(map(str, numbers))
