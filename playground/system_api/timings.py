"""The timings of the real system that a simulated one imitates."""

from collections.abc import Mapping
from typing import NamedTuple


class RealTimings(NamedTuple):
    """The defaults that `real_timings = true` gives a system. Its own are shorter, so that nobody has to wait."""

    product: str
    """As people call it: `Kafka`."""
    settings: Mapping[str, int]
    """The settings of the servers, by name."""
    client: Mapping[str, int] = {}
    """The settings of the simulated clients."""
