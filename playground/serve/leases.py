"""Tracks the leases that real clients hold, so that a fault can target a lock holder."""

MOST_NAMES = 1_000
"""A client may use a new key for every job, so only the most recent names are kept."""


class Leases:
    """The locks with an expiry that the clients of one gateway have requested. Tracking them does not affect the run.

    A lease is named after its Redis key or its ZooKeeper path. Durations are in microseconds.
    """

    def __init__(self) -> None:
        self.requested: dict[str, int] = {}
        """The duration of each lease that was requested, whether or not it was granted."""
        self.held: dict[str, int] = {}
        """When each lease that has not been released was acquired. It may have expired since."""
        self.acquired_at = 0
        """When any lease was last granted."""
        self.last_released = ""

    def request(self, name: str, duration: int) -> None:
        """Record an attempt that has not been granted. An earlier grant of this lease must have expired."""
        self.held.pop(name, None)
        self.requested[name] = duration
        if len(self.requested) > MOST_NAMES:
            oldest = next(iter(self.requested))
            del self.requested[oldest]
            self.held.pop(oldest, None)

    def acquire(self, name: str, duration: int, now: int) -> None:
        self.request(name, duration)
        self.held[name] = now
        self.acquired_at = now

    def release(self, name: str) -> None:
        if self.held.pop(name, None) is not None:
            self.last_released = name
