"""The outcome of the latest action in one service: what its servers did, and what its clients got.

The first comes from the state, and the second from the figures. An action is a fault, a repair, a new machine, or any
other command but a client's usual request. Times are microseconds of true time.
"""

from __future__ import annotations

from enum import Enum
from itertools import chain
from typing import NamedTuple

from algorithms.machine import Record, counted
from playground.figures.meter import ServiceMeter
from playground.figures.outages import Outages
from playground.figures.record import Outage
from playground.figures.requests import End, Kind, Request
from playground.status.patience import SILENCE
from playground.status.response import Response, Stage
from playground.status.words import in_tenths, they

PAUSE = 5
"""So many times the patience: a wait of one client, or of the consumers, that is trouble of its own."""


class Got(Enum):
    """What the clients have got since the action."""

    SERVED = "served"
    RECOVERED = "recovered"
    """Some have waited or failed, and all are served now."""
    SUFFERING = "suffering"


class Clients(NamedTuple):
    """What the clients have got, in sentences from long to short."""

    got: Got
    wordings: tuple[str, ...]

    def with_harm(self, harm: str) -> tuple[str, ...]:
        """The wordings, led by what was lost or falsified, if anything was. Good news is then left out."""
        if not harm:
            return self.wordings
        damage = f"{harm[0].upper()}{harm[1:]}."
        both = (f"{damage} {each}" for each in self.wordings if self.got is not Got.SERVED)
        return (*both, damage)


class Outcome(Record, frozen=True):
    """A tile's answer to the latest action."""

    response: Response
    clients: Clients

    @property
    def needs_help(self) -> bool:
        """Whether ending the faults would make a difference now."""
        return self.response.stage is Stage.STUCK or self.clients.got is Got.SUFFERING


class SinceAction:
    """Counts the requests of one service from an action on. Give `add` each request that the `meter` returns."""

    def __init__(self, meter: ServiceMeter, at: int = 0, before: object = None) -> None:
        self._meter = meter
        self.at = at
        self.before = before
        """What the narrator has noted at the action. None if there was none: `at` is then the end of the start."""
        self._pause = PAUSE * meter.patience
        self._requests = 0
        self._slow = 0
        self._failed = 0
        self._longest_wait = 0
        self._failed_at = -SILENCE
        self._unread = 0
        """The longest time for which a record has lain unread, as far as `look` has seen."""

    def add(self, request: Request) -> None:
        if not self._meter.counts(request) or not self._concerns(request.began, request.ended):
            return
        self._requests += 1
        if request.end is End.FAILED or request.end is End.UNKNOWN:
            self._failed += 1
            self._failed_at = request.ended
        elif request.is_troubled(self._meter.patience):
            self._slow += 1
        if request.kind is Kind.PLAIN:
            self._longest_wait = max(self._longest_wait, request.took)

    def _concerns(self, began: int, ended: int) -> bool:
        """A wait that began before an action counts in full, since the action may be its cure. The start's do not."""
        return began >= self.at if self.before is None else ended > self.at

    def look(self, now: int) -> None:
        """Note how long records have lain unread. The backlog forgets short waits once they end."""
        if self._meter.backlog is not None:
            for wait in self._meter.backlog.waits(now):
                if self._concerns(wait.since, wait.until):
                    self._unread = max(self._unread, wait.length)

    def clients(self, now: int, stage: Stage) -> Clients:
        """While the servers have not reached the `stage` DONE, it is too early for good news."""
        requests = self._outage(now, stage) or self._single_requests(now)
        reading = self._reading(now)
        if requests and reading:
            worse = reading if reading.got is Got.SUFFERING and requests.got is not Got.SUFFERING else requests
            both = (f"{each} {reading.wordings[0]}" for each in requests.wordings[-2:])
            return Clients(worse.got, (*both, *worse.wordings))
        if requests:
            return requests
        if reading:
            return Clients(reading.got, (f"No write had to wait. {reading.wordings[0]}", *reading.wordings))
        if not self._meter.client_outages:
            return Clients(Got.SERVED, ())  # No client has ever asked.
        if stage is not Stage.DONE:
            return Clients(Got.SERVED, ("No client has waited so far.", "No client waited so far."))
        return Clients(Got.SERVED, ("No client has to wait." if self.before is None else "No client had to wait.",))

    def _outage(self, now: int, stage: Stage) -> Clients | None:
        """The longest outage of the service, or of a client that has fared much worse than the others."""
        shared = self._outages_in(self._meter.outages, now)
        own = {
            client: [outage for outage in self._outages_in(outages, now) if self._is_apart(outage, shared)]
            for client, outages in sorted(self._meter.client_outages.items())
        }
        every = [*shared, *chain(*own.values())]
        if not every:
            return None
        longest = max(every, key=lambda outage: outage.length)
        is_shared = longest in shared
        overdue = self._longest_overdue(now)
        # A request can outlast the outage by far, as when its client keeps asking a leader that has been replaced.
        longest_wait = max(longest.length, self._longest_wait, overdue)
        is_full = is_shared and not longest.is_partial and longest_wait < longest.length + self._pause
        time = in_tenths(longest.length if is_full else longest_wait)
        present = [outage for outage in every if _goes_on(outage, now)]
        if not present and (is_full or overdue < self._pause):
            has_just_failed = self._failed_at > max(now - SILENCE, *(outage.until for outage in every))
            return _served_again(time, is_full, are_all_served=not (overdue or has_just_failed or stage is Stage.STUCK))
        if all(length + self._pause < longest.length for length in (overdue, *(one.length for one in present))):
            return Clients(Got.SUFFERING, (f"Clients waited for {time}, and wait again.", "Clients wait again."))
        stuck = [client for client, outages in own.items() if any(outage in present for outage in outages)]
        if stuck and not is_shared:
            who_has = they(stuck, "has", "have", 2)
        elif is_full and any(outage in shared and not outage.is_partial for outage in present):
            who_has = "All clients have"
        else:
            who_has = "Some requests have"
        waited = f"{who_has} waited for {time}"
        return Clients(Got.SUFFERING, (f"{waited} so far.", f"{waited}.", f"Waiting for {time} now."))

    def _overdue(self, now: int) -> list[Request]:
        return [request for request in self._meter.overdue(now) if self._concerns(request.began, now)]

    def _longest_overdue(self, now: int) -> int:
        return max((request.took for request in self._overdue(now)), default=0)

    def _outages_in(self, outages: Outages, now: int) -> list[Outage]:
        found = outages.certain(now)
        return [outage for outage in found if _goes_on(outage, now) or self._concerns(outage.since, outage.until)]

    def _is_apart(self, outage: Outage, shared: list[Outage]) -> bool:
        """After an outage, each client needs a moment to find the way again. That is no outage of its own."""
        covered = max((other.overlap(outage.since, outage.until) for other in shared), default=0)
        return outage.length - covered >= self._pause

    def _single_requests(self, now: int) -> Clients | None:
        """Requests that were slow or failed, while others were served."""
        overdue = self._overdue(now)
        is_waiting = any(request.took >= self._pause for request in overdue)
        total = counted(self._requests + len(overdue), "request")
        if self._failed:
            got = Got.SUFFERING if is_waiting or now - self._failed_at < SILENCE else Got.RECOVERED
            return Clients(got, (f"{self._failed:,} of {total} failed.", f"{counted(self._failed, 'request')} failed."))
        slow = self._slow + len(overdue)
        if not slow:
            return None
        time = in_tenths(max([self._longest_wait, *(request.took for request in overdue)]))
        wordings = f"{counted(slow, 'request')} waited, up to {time}.", f"{slow:,} waited, up to {time}."
        return Clients(Got.SUFFERING if is_waiting else Got.RECOVERED, wordings)

    def _reading(self, now: int) -> Clients | None:
        if self._meter.backlog is None or self._unread < self._pause:
            return None
        time = in_tenths(self._unread)
        if any(wait.is_open and wait.length >= self._pause for wait in self._meter.backlog.waits(now)):
            return Clients(Got.SUFFERING, (f"Consumers are up to {time} behind.", f"Consumers lag by {time}."))
        return Clients(Got.RECOVERED, (f"Consumers were {time} behind.", f"Consumers lagged {time}."))


def _served_again(time: str, was_full: bool, are_all_served: bool) -> Clients:
    """An outage has ended. Nothing is said about the present unless it is good."""
    if was_full:
        wordings = [f"All clients waited for {time}.", f"All waited {time}."]
    else:
        wordings = [f"Some requests waited for {time}.", f"Some waited {time}."]
    if are_all_served:
        wordings.insert(0, f"{wordings[0]} All are served now.")
    return Clients(Got.RECOVERED, tuple(wordings))


def _goes_on(outage: Outage, now: int) -> bool:
    """Whether clients still ask in vain."""
    return outage.is_open and now - outage.until <= SILENCE
