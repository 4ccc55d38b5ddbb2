"""How long a client may wait before that counts as trouble. Times are microseconds."""

from math import ceil

from algorithms.units import SECOND
from nodes.draws import typical
from nodes.faults import Latency

SLOW_THRESHOLD = 100_000
"""A request that takes this long is slow, on a network whose links take a few milliseconds."""

HOPS = 15
"""On a slower network, it is one that takes as long as this many messages in a row."""
JOBS = 8
"""At servers with a low capacity, it is one that takes as long as this many jobs. A quorum write alone takes two."""
ROUNDED_TO = 50_000

LONG = 3
"""Trouble that lasts so many times the slow threshold is worth a sentence."""
VERY_LONG = 10
"""No retry explains a wait of so many times the slow threshold."""

LONG_WAIT_FACTOR = 5
"""So many times the slow threshold: a wait of one request, or of the consumers, that is trouble of its own."""

CLIENT_IDLE_TIME = 1_000_000
"""A client that has had no open request for this long does not use the service."""


def slow_threshold_for(latency: Latency, capacity: int = 0) -> int:
    """Return how long a request may take before it is slow, on such links and at servers with this capacity, if any."""
    threshold = max(SLOW_THRESHOLD, HOPS * typical(latency))
    if not capacity:
        return threshold
    steps = ceil(JOBS * SECOND / capacity / ROUNDED_TO)
    return max(threshold, steps * ROUNDED_TO)
