"""The type of a frame's `performances`. Times are microseconds."""

from __future__ import annotations

from msgspec import Struct, field


class Stretch(Struct, frozen=True):
    """A service over some time: served requests per second, and two percentiles of the latency."""

    rate: float = 0.0
    p50: int = 0
    p99: int = 0


OUTCOMES = ("running", "ok", "refused", "failed", "unknown", "other")


class Performance(Struct, frozen=True):
    """A service as its clients saw it: in each interval of `width` from time 0 on, and over the whole run."""

    width: int = 1
    stretches: tuple[Stretch, ...] = ()
    whole: Stretch = field(default_factory=Stretch)
    counts: tuple[int, ...] = (0,) * len(OUTCOMES)
    """The number of requests for each of `OUTCOMES`."""
