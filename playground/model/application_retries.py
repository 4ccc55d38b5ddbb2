"""The retries that an application makes on top of a client library that does not repeat failed requests.

Each attempt is a separate operation with its own request id and value, as it is for the servers. So the checkers allow
for a write that timed out and still took effect. The metrics combine a request's attempts by `first_attempt_of`.

Times are microseconds.
"""

from typing import NamedTuple

from algorithms.backoff import backoff_limit
from algorithms.machine import Answer, Failed, SetTimer, Unknown
from algorithms.retry_budget import RetryBudget

RETRY_TIMER = "application retry"
"""The start of the name of a backoff timer."""
_IDS_PER_ATTEMPT = 1_000_000_000
"""Workloads count their request ids down from -1. Each retry lowers an id by this much."""


class RetryPolicy(NamedTuple):
    """The cluster's settings `retries`, `retry_budget` and `retry_backoff`."""

    retries: int
    budget: int = 0
    backoff: int = 0


class Attempt(NamedTuple):
    """One attempt at a workload's operation. All attempts share the name, kind, key and base value."""

    request_id: int
    name: str
    kind: str
    key: str
    value: str


def retry_number_of(request_id: int) -> int:
    """Return 0 for a first attempt or a request from outside the workload, 1 for the first retry, and so on."""
    return max(0, -request_id) // _IDS_PER_ATTEMPT


def first_attempt_of(request_id: int) -> int:
    """Return the id of the first attempt of the same request."""
    return request_id + retry_number_of(request_id) * _IDS_PER_ATTEMPT


def timer_after(request_id: int) -> str:
    """Return the name of the timer that starts the retry of this attempt."""
    return f"{RETRY_TIMER} {request_id}"


class ApplicationRetries:
    """Decides which of one client's failed attempts are retried, and when."""

    def __init__(self, policy: RetryPolicy) -> None:
        self._policy = policy
        self.retry_budget = RetryBudget(policy.budget)
        self._pending: dict[int, Attempt] = {}
        self._backing_off: dict[str, Attempt] = {}
        """The next attempts, by the name of the timer that starts them."""

    def begin(self, attempt: Attempt) -> None:
        """Record the first attempt of a new request."""
        self.retry_budget.earn()
        self._pending[attempt.request_id] = attempt

    def end(self, answer: Answer) -> SetTimer | None:
        """Record an attempt's outcome. Return the timer for a retry, or None if the request has ended."""
        attempt = self._pending.pop(answer.request_id)
        retry_number = retry_number_of(attempt.request_id) + 1
        has_failed = isinstance(answer.result, Failed | Unknown)
        if not has_failed or retry_number > self._policy.retries or self.retry_budget.is_spent:
            return None

        self.retry_budget.spend()
        timer = timer_after(attempt.request_id)
        self._backing_off[timer] = attempt._replace(request_id=attempt.request_id - _IDS_PER_ATTEMPT)
        return SetTimer(timer, 0, backoff_limit(self._policy.backoff, retry_number))

    def resume(self, timer: str) -> Attempt:
        """Return the attempt whose backoff has ended."""
        attempt = self._backing_off.pop(timer)
        self._pending[attempt.request_id] = attempt
        return attempt
