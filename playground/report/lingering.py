"""Attributes an overload that shows up under a later step to the earlier step that has raised the load.

Overloads are not in the record of incidents. `moves_by_step` does the same for moves of data.
"""

from collections.abc import Sequence

from playground.model import SetLoad
from playground.record import FaultSpan
from playground.report.step_times import Boundary

QUEUE_BUILD_UP = 2_000_000
"""An overload that begins within this time after the load was raised is attributed to the load (us)."""


def step_that_raised_load(place: int, boundaries: Sequence[Boundary], since: int) -> int | None:
    """Return the earlier step whose raised load explains an overload that began at `since`, in the step `place`.

    An outage keeps requests from the servers, so such an overload can begin only after a repair. Queues also need time
    to build up, so it can begin after an unrelated request. Return None if the step itself is the likely cause.
    """
    boundary = boundaries[place]
    if not all(map(_is_request, boundary.faults)):
        return None
    for earlier in range(place - 1, -1, -1):
        if any(fault.until > boundary.at and _raises_load(fault) for fault in boundaries[earlier].faults):
            is_building_up = since - boundaries[earlier].at <= QUEUE_BUILD_UP
            return earlier if is_building_up or not boundary.faults else None
    return None


def _is_request(span: FaultSpan) -> bool:
    return bool(span.services) and span.since == span.until


def _raises_load(span: FaultSpan) -> bool:
    return isinstance(span.parsed, SetLoad) and span.parsed.factor > 1
