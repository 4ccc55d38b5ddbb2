"""A table that compares the services of a run under the same faults.

All services are measured in the same way: by what their servers and clients sent, by the answers that clients got, and
by the leaders in their timelines. A scenario asks for it with `compare = true`. JSON has the whole table; people get
its `traffic_rows` below the figures of every run with several services.
"""

from collections.abc import Mapping

from algorithms.machine import Record, Send
from algorithms.units import MS
from nodes.network import size_of
from nodes.observation import Observation, Turn
from playground.health import Timeline
from playground.io import write_duration
from playground.record import COLUMNS, ReportBlock, ServiceFigures
from playground.system_api import System

KILO = 1_000


class Tally:
    """Counts what the machines of one service have sent."""

    def __init__(self, service: str, kind: System, clients: tuple[str, ...]) -> None:
        self.service = service
        self.kind = kind
        self._clients = clients
        self.messages = 0
        """Messages between different nodes, clients included."""
        self.moved = 0
        """Bytes from server to server."""
        self.terms: dict[int, None] = {}
        """The terms that had a leader by the messages, for a plug-in whose state names no leaders."""

    def observe(self, observation: Observation) -> None:
        """Count the messages of one observation."""
        if not isinstance(observation, Turn) or observation.service != self.service:
            return
        for effect in observation.effects:
            if isinstance(effect, Send) and effect.target != observation.node:
                self._sent(observation.node, effect.target, effect.message)

    def _sent(self, source: str, target: str, message: Record) -> None:
        self.messages += 1
        if source in self._clients or target in self._clients:
            return
        self.moved += size_of(message)
        term = self.kind.messaging.term_of(message)
        if term is not None:
            self.terms[term] = None


def scoreboard(
    tallies: tuple[Tally, ...],
    figures: Mapping[str, ServiceFigures],
    at: int,
    timelines: Mapping[str, Timeline] | None = None,
) -> ReportBlock:
    """The table for a report, followed by the guarantee of each service.

    `kB moved` counts what servers sent each other, `refused` counts requests that were certainly not done, `unknown`
    those that perhaps were. The services' `timelines` count the leaders.
    """
    rows = tuple(_row(tally, figures[tally.service], (timelines or {}).get(tally.service)) for tally in tallies)
    lines = tuple(f"{tally.service}: {tally.kind.guarantee}" for tally in tallies)
    return ReportBlock(at, "the same faults, side by side", COLUMNS, rows, lines)


def _leaders(tally: Tally, timeline: Timeline | None) -> str:
    if timeline is not None and timeline.kind.has_leaders:
        return str(timeline.elections)
    return str(len(tally.terms)) if tally.terms or tally.kind.inspection.roles else "-"


def _row(tally: Tally, figures: ServiceFigures, timeline: Timeline | None) -> tuple[str, ...]:
    return (
        tally.service,
        "none" if figures.longest_outage == 0 else _time(figures.longest_outage),
        _leaders(tally, timeline),
        f"{tally.messages:,}",
        f"{tally.moved / KILO:,.0f}",
        str(figures.served),
        str(figures.failed - figures.unknown),
        str(figures.unknown),
        _time(figures.latency_p50),
        _time(figures.latency_p99),
    )


def _time(duration: int | None) -> str:
    """Rounded to a tenth of a millisecond, from 10 ms on to a whole one."""
    if duration is None:
        return "-"
    step = MS if duration >= 10 * MS else MS // 10
    return write_duration(duration // step * step)
