"""What earlier releases offered to measure and compare runs, made from today's figures. `moved` points here."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.broker.groups.group import Group
from nodes.world import World
from playground.debug.travel.differences import recorded_and_measured
from playground.runs.playing.run import Run
from playground.runs.reports.incident import Step
from playground.runs.reports.moves_by_step import moves_by_boundary
from playground.runs.reports.step_times import Boundary
from playground.runs.scenarios.scenario import Scenario
from playground.session.recording import Recording
from playground.session.session import Session
from playground.status.holdings import Move
from playground.status.servers import Servers
from playground.status.timeline import Timeline
from playground.systems.broker.state.service import BrokerState

Figures = dict[str, float]


def checked(session: Session) -> Run:
    """A run with the history of `session` so far, with its operations and its checkers."""
    run = Run.of(session.spec, session.seed)
    run.session.given = session.given
    run.session.kept = session.kept
    run.replay(session.interventions, session.world.now)
    return run


def figures(run: Recording | Scenario) -> Figures:
    """The figures of all services together, by label. A check that fails is a figure with the value 1."""
    return recording_and_figures(run)[1]


def recording_and_figures(run: Recording | Scenario) -> tuple[Recording, Figures]:
    recording, found = recorded_and_measured(run)
    services = list(found.services.values())

    def worst_ms(name: str) -> float:
        return max(getattr(service, name) or 0 for service in services) / 1_000

    return recording, {
        "longest outage, ms": worst_ms("longest_outage"),
        "elections": sum(service.recovery.get("elections", 0) for service in services),
        "requests that succeeded": sum(service.served for service in services),
        "requests that failed": sum(service.failed - service.unknown for service in services),
        "with unknown outcome": sum(service.unknown for service in services),
        "latency p50, ms": worst_ms("latency_p50"),
        "latency p99, ms": worst_ms("latency_p99"),
        "messages": found.messages,
        "messages lost": found.messages_lost,
        **{f"{check} fails": 1 for check in found.broken},
    }


def number_text(value: float, sign: str = "") -> str:
    """A figure with one decimal at most. With `sign` "+", a positive one has its sign too."""
    return f"{value:{sign},.1f}".removesuffix(".0") if round(value, 1) else "0"


def lag(world: World, service: str, group: Group) -> int:
    """The number of readable records beyond the group's committed offsets."""
    return sum((BrokerState(Timeline.of(world, service)).committed_lags(group.name) or {}).values())


def absences(servers: Servers, missing: Sequence[str]) -> list[str]:
    """`Servers.absences` as clauses."""
    return [absence.clause for absence in servers.absences(missing)]


def moves_by_step(moves: Sequence[Move], steps: Sequence[Step]) -> dict[range, list[Move]]:
    """The moves of a run by the time of each step, which `Reaction.moves` has today."""
    boundaries = [Boundary(step.time.start, [*step.faults], [*step.ended], [*step.repairs]) for step in steps]
    return dict(zip((step.time for step in steps), moves_by_boundary(moves, boundaries), strict=True))
