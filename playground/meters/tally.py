"""Running totals of a service's finished requests, for its `meter`. Times are microseconds."""

from collections import Counter, deque

from algorithms.units import SECOND
from playground.record import DEADLINE, End, Latencies, Request, Spans

MOST_ERRORS = 100
"""How many different error messages are counted. Some name a key, so without a limit there could be any number."""


class Tally:
    """Counts requests by outcome, latency and error, without keeping the requests themselves."""

    def __init__(self, slow_threshold: int) -> None:
        self._slow_threshold = slow_threshold
        self.ends: Counter[End] = Counter()
        self.slow = 0
        """How many requests were served, but took `slow_threshold` or longer."""
        self.in_time = 0
        """How many requests were served within the `DEADLINE`."""
        self.too_late = 0
        """How many requests missed the `DEADLINE`, or were not served at all."""
        self.longest_wait = 0
        self.latencies = Latencies()
        self.failures = Spans(slow_threshold)
        """The periods in which requests failed or ended with an unknown outcome."""
        self.last_failed = 0
        """When the latest of those requests began."""
        self.served_at: deque[int] = deque()
        """When each request of the last second was served."""
        self._errors: Counter[str] = Counter()

    def add(self, request: Request) -> None:
        """Count a request that has ended."""
        took = request.took
        is_served = request.is_served
        self.ends[request.end] += 1
        self.longest_wait = max(self.longest_wait, took)
        if request.has_latency(self._slow_threshold):
            self.latencies.add(took, is_served)

        is_in_time = request.meets(DEADLINE)
        if is_in_time:
            self.in_time += 1
        elif is_in_time is not None:
            self.too_late += 1

        if request.end in (End.FAILED, End.UNKNOWN):
            self.failures.add(request.began, request.ended)
            self.last_failed = max(self.last_failed, request.began)

        if is_served:
            if request.is_troubled(self._slow_threshold):
                self.slow += 1
            self.served_at.append(request.ended)
            while self.served_at[0] <= request.ended - SECOND:
                self.served_at.popleft()
        elif request.error:
            has_room = len(self._errors) < MOST_ERRORS
            if has_room or request.error in self._errors:
                self._errors[request.error] += 1

    @property
    def most_common_error(self) -> str:
        """The error that most unserved requests ended with; empty if there is none."""
        return max(self._errors, key=self._errors.__getitem__, default="")

    def percent_in_time(self, overdue: list[Request]) -> float | None:
        """Return the percentage of requests served within the `DEADLINE`; None if none has met or missed it yet.

        The `overdue` requests are still open. Each counts as a miss once its deadline has passed.
        """
        missed_while_open = sum(request.meets(DEADLINE) is False for request in overdue)
        decided = self.in_time + self.too_late + missed_while_open
        if not decided:
            return None
        return 100 * self.in_time / decided
