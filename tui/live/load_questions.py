"""The questions "what if" about full servers. They are the same for every system, and their answers are not."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.model import THROUGHPUT
from playground.record import FULL
from tui.live.live import LiveRun
from tui.systems.what_if import FaultKind, LastFault, Question

MORE_NODES = 2
"""Two keep the number of voters odd."""
UNTIL_FULL = 4 * SECOND
UNTIL_RETRIES = 12 * SECOND
"""For how long the runs are watched. Clients retry only once the queues have grown to their timeouts."""


def load_questions(run: LiveRun, fault: LastFault, services: Sequence[str]) -> Iterator[Question]:
    """Yield more nodes for each service that has been full since the fault, and no retries if it has any."""
    for service in _full_since(run, fault, services):
        yield from _more_nodes(run, service)
        yield from _no_retries(run, service)


def _full_since(run: LiveRun, fault: LastFault, services: Sequence[str]) -> list[str]:
    """Just after a rise of the load, no service is full yet. The busiest one will be the first."""
    full = []
    peaks = {}
    for service in services:
        watched = run.monitor.services[service]
        present = watched.present_load()
        log = watched.meter.load_log(run.now)
        if present is None or log is None:
            continue
        peaks[service] = present.window.peak
        if present.window.peak >= FULL or any(overload.until > fault.at for overload in log.of_servers):
            full.append(service)
    has_just_risen = fault.kind is FaultKind.LOAD and run.now - fault.at < SECOND
    if peaks and not full and has_just_risen:
        return [max(peaks, key=peaks.__getitem__)]
    return full


def _more_nodes(run: LiveRun, service: str) -> Iterator[Question]:
    spec = run.session.spec
    if spec.members(service) != spec.nodes:  # Further nodes would not run this service.
        return
    size = len(spec.nodes)
    more = size + MORE_NODES
    has_grown = len(run.session.world.nodes) > size + len(spec.clients)
    verb = "had started with" if has_grown else "had"
    yield Question(
        words=f"{run.monitor.title(service)} {verb} {more} nodes instead of {size}",
        settings=(f"nodes={more}",),
        values=(counted(size, "node"), f"{more} nodes"),
        service=service,
        metric=THROUGHPUT,
        watch_for=UNTIL_FULL,
    )


def _no_retries(run: LiveRun, service: str) -> Iterator[Question]:
    retries = run.session.spec.load.retries
    setting = "retries=0"
    if retries is None:
        retries = getattr(run.session.timelines[service].spec.client, "busy_retries", 0)
        setting = f"{service}.client.busy_retries=0"
    if retries:
        yield Question(
            words=f"{run.monitor.title(service)}'s clients did not retry on overload",
            settings=(setting,),
            values=(counted(retries, "retry", "retries"), "no retry"),
            service=service,
            metric=THROUGHPUT,
            watch_for=UNTIL_RETRIES,
        )
