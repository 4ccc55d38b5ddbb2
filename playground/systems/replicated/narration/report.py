"""What the reports of all replicated logs say: the longest time without a leader."""

from algorithms.units import SECOND
from nodes.world import World
from playground.health import Timeline
from playground.system_api import Section

LONG = 1_000_000
"""Longer periods without a leader are reported (us). An election takes less."""


def vacancy_section(world: World, service: str, ledger: object = None) -> Section | None:
    """None if there was always a leader soon."""
    longest = Timeline.of(world, service).seat.longest_vacancy(world.now)
    if longest.ended - longest.began < LONG:
        return None
    when = f"from {longest.began / SECOND:.3f} s to {longest.ended / SECOND:.3f} s"
    return Section(service, (f"there was no leader {when}: {longest.why or 'no candidate won an election'}",), longest)
