"""The timeouts in play in a cluster. A fault that ends before one runs out never reaches the code behind it."""

from functools import cache
from typing import get_type_hints

from algorithms.machine import Microseconds, Record
from algorithms.units import MS
from nodes.agenda import TimerDue
from nodes.world import World
from playground.model import Spec

SHORTEST = 500 * MS
"""Every profile has faults that outlast a shorter timeout."""


def stated_timeouts(spec: Spec, most: int) -> list[int]:
    """The times in the settings of servers and clients, up to `most`, in ascending order (us)."""
    records = (
        record
        for service in spec.services
        for record in (service.settings, service.client, *(client.settings for client in service.special))
    )
    times = (getattr(record, name) for record in records for name in _times_of(type(record)))
    return sorted({timeout for timeout in times if SHORTEST <= timeout <= most})


def running_timeouts(world: World, most: int) -> list[int]:
    """What is left of the timers that run now, likewise. This shows the timeouts of code that has no settings."""
    left = (at - world.now for at, _, item in world.agenda.timers if type(item) is TimerDue)
    return sorted({timeout for timeout in left if SHORTEST <= timeout <= most})


@cache
def _times_of(settings: type[Record]) -> tuple[str, ...]:
    hints = get_type_hints(settings, include_extras=True)
    return tuple(name for name in settings.__struct_fields__ if hints[name] == Microseconds)
