"""Makes all columns of a comparison cover the same time, although their faults may last differently long.

A fault counts until it has ended in every column, so that no failure is left out. A rebalance counts only while it runs
in all of them. A throttle spreads the same work over a longer time, and over that time the idle rest of an unthrottled
run would hide how much it delayed its clients.
"""

from __future__ import annotations

import pickle
import zlib
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from algorithms.units import SECOND
from playground.record.measured.intervals import joined
from playground.record.overview import Overview
from playground.report.incident import steps_of
from playground.report.phases import Phase, fault_windows, phase_during, rebalance_windows

SHORTEST_WINDOW = SECOND
"""A shorter time has too few requests for a percentile."""

Windows = Mapping[str, Sequence[range]]
"""By service: the times in which a fault was active (us), in order."""


class RequestLog(NamedTuple):
    """The requests of a run, from which a phase can be made once the windows of the other runs are known."""

    windows: Windows
    rebalances: Windows
    """The `windows` in which only a rebalance was running."""
    slow_thresholds: Mapping[str, int]
    packed_requests: bytes
    """The requests by service. They are compressed, because a comparison keeps those of all its runs."""

    @classmethod
    def of(cls, overview: Overview) -> RequestLog:
        """Take the requests and the windows of a run."""
        experiences = overview.experiences
        steps = steps_of(overview) if overview.faults else []
        windows = fault_windows(overview, steps) if steps else {}
        rebalances = {service: rebalance_windows(steps, overview.figures[service]) for service in windows}
        thresholds = {service: experience.slow_threshold for service, experience in experiences.items()}
        requests = {service: experience.requests for service, experience in experiences.items()}
        packed = zlib.compress(pickle.dumps(requests), level=1)
        return cls(windows, rebalances, thresholds, packed)

    def phase(self, windows: Windows) -> Phase | None:
        """Build one phase from the requests in these windows; None if there are no windows."""
        requests = pickle.loads(zlib.decompress(self.packed_requests))
        return phase_during(windows, requests, self.slow_thresholds)


def common_windows(logs: Sequence[RequestLog]) -> Windows:
    """Return the times in which a fault was active in any of these runs, or data was moving in all of them."""
    common = {}
    for service in dict.fromkeys(service for log in logs for service in log.windows):
        rebalances_by_run = [log.rebalances.get(service, ()) for log in logs]
        times: list[range] = []
        for log in logs:
            times += (_while_all_rebalance(time, rebalances_by_run) for time in log.windows.get(service, ()))
        common[service] = joined(times, pause=1)
    return common


def _while_all_rebalance(time: range, rebalances_by_run: Sequence[Sequence[range]]) -> range:
    """Shorten the time of a rebalance to that of the quickest one that started with it. Keep any other time."""
    if not any(time in own for own in rebalances_by_run):
        return time
    lengths = [len(other) for own in rebalances_by_run for other in own if other.start == time.start]
    if len(lengths) < len(rebalances_by_run):
        return time
    return time[: max(min(lengths), SHORTEST_WINDOW)]
