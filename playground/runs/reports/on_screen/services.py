"""What the result on the screen says of each service: the report's figures, its leaders, and the data that it moved."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import groupby
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Asked
from nodes.observation import Observation, Turn, Watch
from playground.checks.harm import Harm
from playground.checks.verdict import CheckResult
from playground.figures.record import ServiceFigures
from playground.runs.commands.fault_spans import resized_service
from playground.runs.playing.run import Run
from playground.session.plugin.system import Holdings
from playground.session.recording import Recording
from playground.session.session import Session
from playground.session.timelines import title_of
from playground.status.timeline import Timeline

TWICE_CHECKS = ("duplicate",)
UNITS = {
    **dict.fromkeys(("put", "cas", "append", "write", "create", "set", "txn"), "write"),
    **dict.fromkeys(("send", "produce"), "record"),
}
"""By the name of an operation in a history: what it stores."""


class Leaders(NamedTuple):
    """Who led, in order, and the longest time without a leader that could commit (us)."""

    names: tuple[str, ...]
    gap: int


class ServiceResult(NamedTuple):
    """One service at the end of a scenario. `moved` is a share, None if no member joined or left."""

    title: str
    figures: ServiceFigures
    moved: float | None
    unit: str
    """What its clients store, `write` or `record`; empty if they store nothing."""
    leaders: Leaders
    twice: int
    broken: tuple[CheckResult, ...]
    is_cleared: bool
    """Whether its checks and the whole run's hold. Otherwise it may have done harm that no check counts."""


class AtLastStep(NamedTuple):
    """What must be read of a service before the run settles."""

    unit: str
    leaders: Leaders

    @classmethod
    def of(cls, run: Run, service: str) -> AtLastStep:
        ended = (operation for operation in run.histories[service] if operation.ended is not None)
        unit = next((UNITS[operation.f] for operation in ended if operation.f in UNITS), "")
        return cls(unit, _leaders(run.session.timelines[service]))


def service_result(
    session: Session,
    service: str,
    figures: ServiceFigures,
    before: AtLastStep,
    moved: float | None,
    checks: Sequence[CheckResult],
) -> ServiceResult:
    """The service's figures, with what its `checks` have found."""
    broken = tuple(check for check in checks if check.service == service and check.holds is False)
    is_cleared = all(check.holds for check in checks if not check.service or check.service == service)
    title, twice = _title(session, service), _total(broken, TWICE_CHECKS)
    return ServiceResult(title, figures, moved, before.unit, before.leaders, twice, broken, is_cleared)


def with_seen(figures: ServiceFigures, seen: Harm) -> ServiceFigures:
    """The figures with the harm that the screen has shown, where the checks cannot count it."""
    lost = seen.lost or None if figures.lost_writes is None else figures.lost_writes
    stale = seen.stale or None if figures.stale_reads is None else figures.stale_reads
    return replace(figures, lost_writes=lost, stale_reads=stale)


def _total(broken: Sequence[CheckResult], names: Sequence[str]) -> int:
    counts = (check.total or len(check.findings) or 1 for check in broken if check.name.rpartition(":")[2] in names)
    return max(counts, default=0)


def _title(session: Session, service: str) -> str:
    """A service that is named after a setting of its clients and its value is called so: `acks=all` for `acks_all`."""
    client = next(listed.client for listed in session.spec.services if listed.name == service)
    setting, _, value = service.rpartition("_")
    if setting and (actual := getattr(client, setting, None)) is not None:
        spellings = (actual, getattr(actual, "value", ""), getattr(actual, "name", ""))
        if value in (str(spelling).lower() for spelling in spellings):
            return f"{setting}={value}"
    title = title_of(session.spec, service)
    return "the cluster" if title == service and len(session.spec.services) == 1 else title


def _leaders(timeline: Timeline) -> Leaders:
    """The leaders of a service in order; none if each shard has its own."""
    names = () if timeline.shards else (leadership.node for leadership in timeline.leaderships if leadership.node)
    seat = timeline.seat
    vacant = timeline.servers.world.now - seat.since if seat.last and not seat.leader else 0
    return Leaders(tuple(name for name, _ in groupby(names)), max(seat.longest_gap, vacant))


def watch_uncounted(session: Session) -> set[int]:
    """From now on: the requests that no history has."""
    uncounted: set[int] = set()

    def observe(seen: Observation) -> None:
        match seen:
            case Turn(event=Asked() as asked) if not session.system(seen.service).requests.reading.call(asked.command):
                uncounted.add(asked.request_id)

    session.world.add_observer(Watch(observe, nodes=session.spec.clients))
    return uncounted


def replay_and_measure(run: Run, recording: Recording) -> dict[str, float]:
    """Repeat the recording. Returns the share of its data that each sharded service moved once its members changed."""
    before: dict[str, Holdings | None] = {}
    session = run.session

    def holdings(service: str) -> Holdings | None:
        return session.system(service).inspection.holdings(session.world, service, before.get(service))

    for command in recording.interventions:
        if (service := resized_service(command)) and service not in before:
            run.replay((), command.at)
            before[service] = holdings(service)
        run.replay((command,), command.at)
    run.replay((), recording.until)
    return {name: now.moved for name, old in before.items() if old is not None and (now := holdings(name)) is not None}
