"""The end of a scenario that is presented, or of a saved run: when it came, and what it comes to."""

from __future__ import annotations

from copy import copy
from typing import TYPE_CHECKING

from msgspec import Struct, field

from playground.debugger.time_travel import Branch, Branches
from playground.narration import Monitor, Opening

if TYPE_CHECKING:
    from playground.live_report import Conclusion, Ending


class Finale(Struct):
    """It outlives the runs of its scenario, since going back in time makes new ones."""

    opening: Opening = field(default_factory=Opening)
    at: int = 0
    branch: Branch | None = None
    """The branch on which the scenario has ended; None until it has."""
    ending: Ending | None = None
    conclusion: Conclusion | None = None
    """None while it is being worked out."""
    trouble: str = ""
    """Why there can be no conclusion."""

    def notice(self, branches: Branches, now: int, monitor: Monitor) -> bool:
        """Call this after the script has acted. Returns whether that was its end."""
        script = branches.current.script
        scenario = branches.scenario
        if self.branch is not None or script is None or scenario is None or script.next_at() is not None or not now:
            return False
        from playground.live_report import Ending  # The checkers are slow to import.

        ending = Ending.of(scenario, script)
        if branches.current.typed or branches.current.parent is not None:
            ending = ending.without_point()
        self.end(ending, branches.current, now, monitor)
        return True

    def end(self, ending: Ending, branch: Branch, now: int, monitor: Monitor) -> None:
        """Note the end, which the `monitor` has just watched."""
        self.at = now
        self.branch = branch
        self.ending = ending._replace(
            seen={name: copy(service_monitor.harm) for name, service_monitor in monitor.services.items()}
        )

    def is_at(self, branches: Branches, now: int) -> bool:
        """Whether the moment on the screen is the end."""
        return self.branch is branches.current and now == self.at

    def known_at(self, branches: Branches, now: int) -> Conclusion | None:
        """The conclusion, if the moment on the screen is the end, or a later one of which it is still true."""
        is_lasting = self.conclusion is not None and not self.conclusion.is_late and now > self.at
        return self.conclusion if self.branch is branches.current and (now == self.at or is_lasting) else None
