"""What the clients of one service get: who is stuck, and how many requests ended how. Only counts are kept."""

from __future__ import annotations

from collections import deque
from itertools import takewhile

from algorithms.machine import Answer, Asked, Failed, Invoke, Record, Unknown, counted
from nodes.observation import Turn
from playground.checks.harm import Harm
from playground.checks.histories.history import Reading
from playground.checks.stale_reads import StaleReads
from playground.status.outages import SILENCE, Outages
from playground.status.state import ServiceState
from playground.status.values import RequestCounts
from playground.status.words import lasting

BUCKET = 10_000
"""Requests that end within this time are counted together (us)."""
MAX_BUCKETS = 2_000
MAX_WAITS = 500

GRUDGE = 500_000
"""A client counts as stuck for this long after a request has failed (us), so that the health does not flicker."""

OK, SLOW, FAILED = 1, 2, 3
"""Places in a bucket, after its time."""


class Requests:
    """Counts the requests of a service's clients, whose turns go to `observe`.

    Only the requests that a history records count for outages.
    """

    def __init__(self, reading: Reading, kind: type[ServiceState], patience: int, harm: Harm | None = None) -> None:
        self._reading, self._kind = reading, kind
        self.harm = harm or Harm()
        self._stale = StaleReads()
        self.outages = Outages(patience)
        self.succeeded = 0
        self.last_served = 0
        """When the request began that succeeded last."""
        self.last_client = ""
        """Whose request that was."""
        self.last_outage = 0
        """How long the outage was that it ended; 0 if there was none, or if the clients had stopped asking."""
        self._served_at = 0
        self.last_failed = 0
        """When the newest request began that has ended without a proper answer."""
        self._open: dict[tuple[str, int], tuple[int, Record]] = {}
        """By client and request, oldest first: when it began, and its command."""
        self.lengthy: dict[tuple[str, int], Record] = {}
        """The open requests that may take any time, as for a lock, or that no history has. Only their ends count."""
        self._failed: dict[str, int] = {}
        """By client: when its latest failure was."""
        self._buckets: deque[tuple[int, ...]] = deque(maxlen=MAX_BUCKETS)
        self._waits: deque[tuple[int, int]] = deque(maxlen=MAX_WAITS)
        """The beginning and the end of the latest requests that took long."""

    def observe(self, turn: Turn) -> None:
        if type(turn.event) is Asked:
            self._begin(turn, turn.event.request_id, turn.event.command)
        for effect in turn.effects:
            if type(effect) is Invoke:
                self._begin(turn, effect.request_id, effect.command)
            elif type(effect) is Answer:
                self._take_answer(turn, effect)

    def _take_answer(self, turn: Turn, answer: Answer) -> None:
        key, result = (turn.node, answer.request_id), answer.result
        if key in self._open:
            began, command = self._open.pop(key)
            outcome, value = self._reading.outcome(command, result)
            if self._stale.end(key, outcome, value):
                self.harm.read_stale(turn.node)
            self._end(turn.node, began, turn.at, self._is_served(outcome, result))
        elif key in self.lengthy:
            command = self.lengthy.pop(key)
            if self._reading.call(command) is not None:
                outcome, _ = self._reading.outcome(command, result)
            else:
                outcome = {Failed: "fail", Unknown: "info"}.get(type(result), "ok")
            self._count(turn.at, OK if self._is_served(outcome, result) else FAILED)

    def _is_served(self, outcome: str, result: Record) -> bool:
        return self._kind.is_served(outcome, result.reason if type(result) is Failed else "")

    def abandon(self, client: str, at: int) -> None:
        """Forget the open requests of a client that is gone or paused. The service is not to blame for them."""
        for key in [key for key in self._open if key[0] == client]:
            self.outages.end(client, self._open.pop(key)[0], at, False)
            self._stale.end(key, "info")
        self._failed.pop(client, None)
        self.lengthy = {key: command for key, command in self.lengthy.items() if key[0] != client}

    def _begin(self, turn: Turn, request_id: int, command: Record) -> None:
        call = self._reading.call(command)
        if call is None:
            if type(turn.event) is Asked and turn.event.request_id == request_id:
                self.lengthy[turn.node, request_id] = command
        elif call[0] in self._kind.blocking:
            if call[0] != "poll":  # A consumer's empty polls would hide that writes fail.
                self.lengthy[turn.node, request_id] = command
        elif (turn.node, request_id) not in self._open:
            self._open[turn.node, request_id] = turn.at, command
            self.outages.begin(turn.node, turn.at)
            if not self.harm.counts_reads:
                self._stale.begin((turn.node, request_id), *call)

    def _end(self, client: str, began: int, at: int, is_served: bool) -> None:
        outage = self.outages.end(client, began, at, is_served)
        is_slow = at - began >= self.outages.patience
        if is_slow:
            self._waits.append((began, at))
        if is_served:
            self.succeeded, self.last_served, self.last_client = self.succeeded + 1, began, client
            if outage or at != self._served_at:  # One turn can answer a whole batch.
                self.last_outage, self._served_at = len(outage), at
            self._count(at, SLOW if is_slow else OK)
        else:
            self._failed[client], self.last_failed = at, max(self.last_failed, began)
            self._count(at, FAILED)

    def _count(self, at: int, place: int) -> None:
        start, buckets = at - at % BUCKET, self._buckets
        counts = list(buckets.pop()) if buckets and buckets[-1][0] == start else [start, 0, 0, 0]
        counts[place] += 1
        buckets.append(tuple(counts))

    @property
    def clients(self) -> set[str]:
        return {client for client, _ in self._open}

    def unserved(self, now: int) -> list[str]:
        """The clients that wait, or whose request has failed since the last one began that succeeded."""
        failed = (client for client, at in self._failed.items() if at >= max(self.last_served, now - SILENCE))
        return sorted({*self.clients, *failed})

    def waiting(self, now: int) -> dict[str, int]:
        """The clients with an overdue request, each with its longest wait (us)."""
        found: dict[str, int] = {}
        for (client, _), (began, _) in self._open.items():
            if now - began < self.outages.patience:
                break
            found.setdefault(client, now - began)
        return found

    def failing(self, now: int) -> list[str]:
        """The clients that have just had a request fail."""
        return sorted(client for client, at in self._failed.items() if now - at < GRUDGE)

    def tally(self, now: int, since: int) -> str:
        """How many of the requests that have ended lately, or are still open, were served."""
        since += -since % BUCKET  # Up to the start of a bucket, so that the sentence is exact.
        ended = list(takewhile(lambda bucket: bucket[0] >= since, reversed(self._buckets)))
        served = sum(bucket[OK] + bucket[SLOW] for bucket in ended)
        total = served + sum(bucket[FAILED] for bucket in ended) + len(self._open)
        if since >= now or not total:
            return f"{counted(len(self._open), 'request')} {'is' if len(self._open) == 1 else 'are'} open."
        verb = "was" if 1 in (served, total) else "were"
        return f"{served:,} of {counted(total, 'request')} {verb} served in the last {lasting(now - since)}."

    def served(self, now: int, slices: int, width: int) -> tuple[RequestCounts, ...]:
        """The requests in each of the last `slices` stretches of `width` (us), oldest first."""
        first = now // width - slices + 1
        counts = [[0, 0, 0, 0] for _ in range(slices)]
        for at, ok, slow, failed in reversed(self._buckets):
            if at // width < first:
                break
            in_slice = counts[at // width - first]
            in_slice[:3] = in_slice[0] + ok, in_slice[1] + slow, in_slice[2] + failed
        # A slow request also counts as waiting in every slice at whose end it was open.
        overdue = [(began, now + width) for began, _ in self._open.values() if now - began >= self.outages.patience]
        for began, ended in (*overdue, *reversed(self._waits)):
            if ended // width <= first:
                break
            for place in range(max(first, began // width), ended // width):
                counts[place - first][3] += 1
        return tuple(RequestCounts(*in_slice) for in_slice in counts)
