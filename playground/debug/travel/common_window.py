"""Makes all columns of a comparison cover the same time, although their faults may last differently long.

A throttled rebalance takes longer than an unthrottled one. If each column covered only its own, the quicker one would
seem to have the better or the worse latency merely because fewer of its requests count.
"""

from __future__ import annotations

import pickle
import zlib
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from playground.figures.measure.intervals import joined
from playground.runs.playing.overview import Overview
from playground.runs.reports.incident import steps_of
from playground.runs.reports.phases import Phase, fault_windows, phase_during

Windows = Mapping[str, Sequence[range]]
"""By service: the times in which a fault was active (us), in order."""


class RequestLog(NamedTuple):
    """The requests of a run, from which a phase can be made once the windows of the other runs are known."""

    windows: Windows
    slow_thresholds: Mapping[str, int]
    packed_requests: bytes
    """The requests by service. They are compressed, because a comparison keeps those of all its runs."""

    @classmethod
    def of(cls, overview: Overview) -> RequestLog:
        """Take the requests and the windows of a run."""
        experiences = overview.experiences
        windows = fault_windows(overview, steps_of(overview)) if overview.faults else {}
        thresholds = {service: experience.slow_threshold for service, experience in experiences.items()}
        requests = {service: experience.requests for service, experience in experiences.items()}
        packed = zlib.compress(pickle.dumps(requests), level=1)
        return cls(windows, thresholds, packed)

    def phase(self, windows: Windows) -> Phase | None:
        """Build one phase from the requests in these windows; None if there are no windows."""
        requests = pickle.loads(zlib.decompress(self.packed_requests))
        return phase_during(windows, requests, self.slow_thresholds)


def common_windows(logs: Sequence[RequestLog]) -> Windows:
    """Return the times in which a fault was active in any of these runs."""
    times: dict[str, list[range]] = {}
    for log in logs:
        for service, own in log.windows.items():
            times.setdefault(service, []).extend(own)
    return {service: joined(own, pause=1) for service, own in times.items()}
