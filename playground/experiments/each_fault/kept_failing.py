"""Tells whether requests were still failing at the end of a run, or only during a failover. Times are microseconds."""

from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

from playground.record import SERVICE, TOPIC, End, Metric, Request, RunRecord, requests_to

KEPT_FAILING = "kept_failing"
"""The metric of a service or a topic whose requests still fail at the end: the percentage that was not served."""
FINAL_PART = 1 / 4
"""A fault outlasts every failover, so requests that still fail in this last part of it would keep failing."""
RECOVERY_MARGIN = 2
"""Failures have stopped if the final streak of served requests is this many times as long as any between failures."""


class UnservedRequests(NamedTuple):
    """A summary of the requests that failed, or were overdue at the end. Its times count backwards from that end."""

    percent: float
    """Their share of the requests that were sent since the first fault."""
    failed_sent_ago: int | None
    """How long ago the latest failed request was sent; None if none failed."""
    failed_ago: int | None
    """How long ago the latest failure was reported; None if none failed."""
    longest_pending: int | None
    """The wait of the oldest overdue request; None if there is none."""
    have_stopped: bool
    """Whether too many of the last requests were served for that to be a gap between failures."""

    @classmethod
    def of(cls, requests: Sequence[Request], since: int, until: int) -> UnservedRequests:
        """Summarize the requests that were sent from `since` on, in a run that ends at `until`."""
        sent = [request for request in requests if request.began >= since]
        failed = [request for request in sent if request.end in (End.FAILED, End.UNKNOWN)]
        # A request also counts as waiting if its client was killed or paused, but then it has ended earlier.
        pending = [request for request in requests if request.end is End.WAITING and request.ended >= until]
        unserved = sum(not request.is_served for request in sent)
        return cls(
            percent=100 * unserved / max(1, len(sent)),
            failed_sent_ago=min((until - request.began for request in failed), default=None),
            failed_ago=min((until - request.ended for request in failed), default=None),
            longest_pending=max((request.took for request in pending), default=None),
            have_stopped=_have_stopped(sent),
        )

    def continue_in_last(self, duration: int) -> bool:
        """Return whether requests were still failing in the last `duration` of the run.

        A late timeout of a request from an earlier failover does not count, and neither does a merely slow request.
        """
        if self.longest_pending is not None and self.longest_pending >= duration:
            return True
        if self.have_stopped or self.failed_ago is None or self.failed_sent_ago is None:
            return False
        if self.longest_pending is not None:  # At a low rate, the next failure may not have timed out yet.
            return self.failed_ago <= 2 * duration
        return self.failed_ago <= duration and self.failed_sent_ago <= 2 * duration


def _have_stopped(requests: Sequence[Request]) -> bool:
    if not requests or not requests[-1].is_served:
        return False
    streaks = groupby(requests, key=lambda request: request.is_served)
    lengths = [len(list(streak)) for is_served, streak in streaks if is_served]
    between_failures = lengths[1:-1] if requests[0].is_served else lengths[:-1]
    return lengths[-1] > RECOVERY_MARGIN * max(between_failures, default=0)


def kept_failing_metrics(run: RunRecord, duration: int) -> Iterator[Metric]:
    """Yield a metric for each service and topic whose requests fail until the end of a fault of this `duration`."""
    overview = run.overview
    if overview is None or run.has_ended_early:  # A run ends early only once it is steady.
        return
    since = min((fault.since for fault in overview.faults), default=0)
    for service, experience in overview.experiences.items():
        scopes = [({SERVICE: service}, experience.requests)]
        for name, topic in experience.figures.topics.items():
            scopes.append(({SERVICE: service, TOPIC: name}, requests_to(name, topic.shards, experience.requests)))
        for labels, requests in scopes:
            unserved = UnservedRequests.of(requests, since, overview.until)
            if unserved.continue_in_last(int(duration * FINAL_PART)):
                yield Metric(KEPT_FAILING, labels, unserved.percent, text="", title="", is_notable=False)
