"""Counts what the clients of each service got in a run, for the result on the screen."""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter
from collections.abc import Mapping, Sequence
from itertools import groupby
from typing import NamedTuple

from algorithms.machine import Asked
from nodes.observation import Booted, Observation, Turn, Watch
from playground.checks.harm import Harm
from playground.checks.histories.history import Operation
from playground.checks.stale_reads import stale_reads
from playground.checks.verdict import CheckResult
from playground.io.escaping import visible
from playground.runs.results.fault_spans import resized_service
from playground.runs.run import Run
from playground.runs.statistics import is_awaited, latencies, longest_of, longest_outage
from playground.session.plugin.system import Holdings
from playground.session.recording import Recording
from playground.session.session import Session
from playground.session.timelines import state_of, title_of
from playground.status.timeline import Timeline

LOST_CHECKS = ("lost-write", "acknowledged-writes")
"""The checks each of whose findings is a write that was acknowledged and is gone."""
STALE_CHECKS = ("fresh-reads", "strict-reads")
"""The checks each of whose findings is a stale read."""
TWICE_CHECKS = ("duplicate",)
UNITS = {
    **dict.fromkeys(("put", "cas", "append", "write", "create", "set", "txn"), "write"),
    **dict.fromkeys(("send", "produce"), "record"),
}
"""By the name of an operation in a history: what it stores."""
FEWEST_FOR_USUAL = 10


class Leaders(NamedTuple):
    """Who led, in order, and the longest time without a leader that could commit (us)."""

    names: tuple[str, ...]
    gap: int


class Figures(NamedTuple):
    """The figures of one service. Times are microseconds; `moved` is a share, None if no member joined or left."""

    title: str
    answered: int
    failed: int
    unknown: int
    stale: int
    longest_wait: int
    usual: int
    moved: float | None
    error: str
    """The most frequent reason for which a request was not served."""
    unit: str
    """What its clients store, `write` or `record`; empty if they store nothing."""
    leaders: Leaders
    waiting: int
    """Requests that were open at the last step."""
    is_overdue: bool
    """Whether those are worth telling. A workload always has some, so there one must be slow."""
    lost: int = 0
    twice: int = 0
    broken: tuple[CheckResult, ...] = ()
    is_cleared: bool = False
    """Whether its checks and the whole run's hold. Otherwise it may have done harm that no check counts."""


def figures_of(
    run: Run, service: str, history: Sequence[Operation], moved: float | None, boots: Mapping[str, Sequence[int]]
) -> Figures:
    """What the clients have got by the last step. A poll that is meant to wait is left out, and so is a preset."""
    system, world, timeline = run.session.system(service), run.session.world, run.session.timelines[service]
    kind = state_of(system)
    asked = [operation for operation in history if operation.f != "poll" or operation.f not in kind.blocking]
    asked = [operation for operation in asked if not str(operation.process).startswith("preset/")]
    ended = [
        (operation, str(dict(operation.details).get("error", ""))) for operation in asked if operation.ended is not None
    ]
    unserved = [operation.outcome for operation, reason in ended if not kind.is_served(operation.outcome, reason)]
    errors = Counter(reason for operation, reason in ended if reason and not kind.is_served(operation.outcome, reason))
    by_client: dict[tuple[str, int], list[Operation]] = {}
    for operation in asked:  # A client that has restarted is a new one: it did not wait while it was down.
        life = bisect_right(boots.get(operation.client, ()), operation.invoked_at or 0)
        by_client.setdefault((operation.client, life), []).append(operation)
    outages = (longest_outage(tuple(operations), system, 1, world) for operations in by_client.values())
    waits = [world.now - (operation.invoked_at or 0) for operation in asked if is_awaited(operation, world)]
    return Figures(
        title=_title(run.session, service),
        answered=len(ended) - len(unserved),
        failed=unserved.count("fail"),
        unknown=unserved.count("info") + len(asked) - len(ended) - len(waits),  # With those of killed clients.
        waiting=len(waits),
        is_overdue=any(wait >= timeline.patience or run.session.spec.work(service) is None for wait in waits),
        stale=len(stale_reads(history)),
        longest_wait=max((longest_of(asked, world), *outages)),
        usual=_usual(asked),
        moved=moved,
        error=visible(max(errors, key=errors.__getitem__, default="")),
        unit=next((UNITS[operation.f] for operation, _ in ended if operation.f in UNITS), ""),
        leaders=_leaders(timeline),
    )


def with_checks(figures: Figures, service: str, checks: Sequence[CheckResult], seen: Harm) -> Figures:
    """The figures with the harm that the service's checks have found, or that the screen has `seen`."""
    broken = tuple(check for check in checks if check.service == service and check.holds is False)
    lost, stale = (
        max(_total(broken, LOST_CHECKS), seen.lost),
        max(_total(broken, STALE_CHECKS) or figures.stale, seen.stale),
    )
    is_cleared = all(check.holds for check in checks if not check.service or check.service == service)
    return figures._replace(
        lost=lost, stale=stale, twice=_total(broken, TWICE_CHECKS), broken=broken, is_cleared=is_cleared
    )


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


def _usual(asked: Sequence[Operation]) -> int:
    """The time within which half of all requests succeeded; 0 if fewer did, or if there are too few to tell."""
    took, middle = latencies(tuple(asked)), len(asked) // 2
    return took[middle] if len(asked) >= FEWEST_FOR_USUAL and middle < len(took) else 0


def watch_clients(session: Session) -> tuple[Mapping[str, Sequence[int]], set[int]]:
    """From now on: the instants at which each node boots, and the requests that no history has."""
    boots: dict[str, list[int]] = {}
    uncounted: set[int] = set()

    def observe(seen: Observation) -> None:
        match seen:
            case Booted():
                boots.setdefault(seen.node, []).append(seen.at)
            case Turn(event=Asked() as asked) if not session.system(seen.service).requests.reading.call(asked.command):
                uncounted.add(asked.request_id)

    session.world.add_observer(Watch(observe, nodes=session.spec.clients))
    return boots, uncounted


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
