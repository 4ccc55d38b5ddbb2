"""The action that started an incident."""

from __future__ import annotations

from typing import NamedTuple

from playground.metrics.fault_spans import FaultSpan


class Trigger(NamedTuple):
    """The start of a fault or, if `is_end` is set, its end. `at` is in microseconds."""

    fault: FaultSpan
    at: int
    is_end: bool = False
