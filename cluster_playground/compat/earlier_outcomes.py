"""What release 0.8.0 said about the latest action, made from today's figures. `moved` points here."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum
from typing import TYPE_CHECKING, NamedTuple

from playground.figures.measure.requests import Request
from playground.figures.meter import ServiceMeter
from playground.figures.record import Cost
from playground.status.response import Stage
from playground.status.values import Line
from playground.status.words import lasting
from tui.dashboard.narrative import action_at, given_at

if TYPE_CHECKING:
    from tui.live.live import LiveRun

PROMPTLY = 300_000


class Got(Enum):
    """What the clients have got since the action."""

    SERVED = "served"
    RECOVERED = "recovered"
    SUFFERING = "suffering"


class Clients(NamedTuple):
    """What the clients have got, in sentences from long to short."""

    got: Got
    wordings: tuple[str, ...]

    def with_harm(self, harm: str) -> tuple[str, ...]:
        """The wordings, led by what was lost or falsified, if anything was."""
        if not harm:
            return self.wordings
        damage = f"{harm[0].upper()}{harm[1:]}."
        return (*(f"{damage} {wording}" for wording in self.wordings), damage)


class Part(NamedTuple):
    """One statement of a tile."""

    wordings: Sequence[str]
    color: str
    is_bold: bool = False
    key: str = ""


class SinceAction:
    """Counts the requests of one service from an action on."""

    def __init__(self, meter: ServiceMeter, at: int = 0, before: object = None) -> None:
        self._meter = meter
        self._mark = meter.mark(at)
        self.at = at
        self.before = before

    def add(self, request: Request) -> None:
        """The meter has counted it already."""

    def look(self, now: int) -> None:
        """The meter looks by itself."""

    def clients(self, now: int, stage: Stage) -> Clients:
        cost = self._meter.cost(self._mark, now)
        if cost.still_waiting or cost.behind_by:
            got = Got.SUFFERING
        elif cost.figures.failed or cost.figures.slow:
            got = Got.RECOVERED
        else:
            got = Got.SERVED
        return Clients(got, (cost_sentence(cost, goes_on=stage is not Stage.DONE),))


def cost_sentence(cost: Cost, goes_on: bool) -> str:
    """The figures that are not zero, as one sentence. It says "so far" if the cost `goes_on`."""
    figures = cost.figures
    paid = [f"down for {lasting(figures.longest_outage)}"] if figures.longest_outage else []
    counts = {"failed": figures.failed, "stale": figures.stale_reads, "lost": figures.lost_writes, "slow": figures.slow}
    paid += [f"{count:,} {label}" for label, count in counts.items() if count]
    phrases = ", ".join(paid) or "no outage, and no failed request"
    return f"The cost since {cost.since / 1e6:.1f} s{', so far' if goes_on else ''}: {phrases}."


def last_action(run: LiveRun) -> Line | None:
    """The latest action after the start."""
    at = given_at(run, run.monitor.episode.acted_at)
    return action_at(run, at) if at else None


def last_change(run: LiveRun, since: int) -> int | None:
    """The instant of the latest action, if that came after `since`."""
    at = given_at(run, run.monitor.episode.acted_at)
    return at if at > since else None
