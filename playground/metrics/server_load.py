"""The figures on load: how much a service has served, and how full its servers were."""

from __future__ import annotations

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.config.default_cluster import is_screen_load
from playground.metrics.measure.intervals import joined
from playground.metrics.measure.load import LoadLog
from playground.metrics.measure.overloads import QUIET
from playground.metrics.measure.summary import OutageLog
from playground.metrics.record import Overload, ServiceFigures
from playground.model.spec import LoadSpec

SUSTAINED = SECOND
"""A queue for a CPU that lasts this long is an overload."""


def with_throughput(figures: ServiceFigures, first_asked_at: int | None, now: int) -> ServiceFigures:
    """Add the requests served in a second, from the first request on."""
    if first_asked_at is None or now <= first_asked_at:
        return figures
    return replace(figures, throughput=figures.served * SECOND / (now - first_asked_at))


def is_worth_showing(load: LoadLog | None, limits: LoadSpec) -> bool:
    """Whoever sets a capacity asks about load. The dashboard always has one, and its user mostly asks about faults."""
    if load is None or not limits.capacity:
        return False
    return not is_screen_load(limits) or bool(load.of_servers)


def with_load(
    figures: ServiceFigures, load: LoadLog | None, limits: LoadSpec, log: OutageLog | None = None
) -> ServiceFigures:
    """Add the utilization, if measured, and the overloads: of the servers' capacity, or else of the CPUs in `log`."""
    overloads = load.overloads if load else ()
    if not overloads and log is not None:
        overloads = processor_overloads(log)
    overloaded_for = sum(overload.length for overload in overloads)
    if load is None:
        return replace(figures, overloads=overloads, overloaded_for=overloaded_for or None)
    return replace(
        figures,
        utilization=load.last_second().peak,
        overloaded_for=overloaded_for,
        ceiling=load.ceiling(),
        shed_requests=load.shed,
        overloads=overloads,
        latest_load=load.latest(),
        shows_load=is_worth_showing(load, limits),
    )


def processor_overloads(log: OutageLog) -> tuple[Overload, ...]:
    """Return the sustained periods in which requests could not avoid a long queue for a server's CPU."""
    queues = []
    for time, diagnosis in log.context.diagnoses.between(log.ready_at, log.until):
        queues += [(time, missing.node) for cause in diagnosis.overloaded.values() for missing in cause.missing]

    overloads = []
    for period in joined([time for time, _ in queues], pause=QUIET):  # Such a queue comes and goes between samples.
        servers = sorted({name for time, name in queues if time.start in period})
        is_open = log.until - period.stop < QUIET
        overloads.append(Overload(period.start, log.until if is_open else period.stop, tuple(servers), is_open))
    return tuple(overload for overload in overloads if overload.length >= SUSTAINED)
