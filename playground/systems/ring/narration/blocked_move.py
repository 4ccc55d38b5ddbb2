"""A change of members that cannot end without some missing nodes: whom it waits for, and the ways out."""

from collections.abc import Collection, Iterator, Mapping
from typing import NamedTuple

from algorithms.ring.range_transfer import is_all_that_is_left
from algorithms.ring.ranges import gains
from algorithms.ring.settings import RingSettings
from algorithms.ring.state import State
from algorithms.ring.table import Ring, names_of
from playground.health import SENTENCE, Servers
from playground.text import listed

ROOM = SENTENCE - 4
"""The most characters in the sentence. Wrapping wastes a few, and a command must not lose its end."""


class BlockedMove(NamedTuple):
    """The move of `ring` waits for the `awaited` nodes. `can_force` says whether the first can be removed by force."""

    ring: Ring
    awaited: list[str]
    can_force: bool

    def clause(self, servers: Servers) -> str:
        """For a report."""
        return f"the {self._change} is waiting for {servers.awaited(self.awaited)}; {self._ways_out(servers)}"

    def sentence(self, servers: Servers) -> str:
        """For the tile. If there is no room for everything, the less obvious way out stays."""
        change = self._change
        waits = f"waits for {listed(self.awaited, 3)}"
        ways_out = self._ways_out(servers)
        sentences = (f"{change[0].upper()}{change[1:]} {waits}; {ways_out}", f"The move {waits}; {ways_out}")
        shortest = f"The move {waits}; {self._force if self.can_force else ways_out}"
        return next((sentence for sentence in sentences if len(sentence) <= ROOM), shortest)

    @property
    def _change(self) -> str:
        leaving = self.ring.leaving
        joining = self.ring.joining
        if leaving and joining:
            return f"replacement of {listed(leaving)} by {listed(joining)}"
        if leaving or joining:
            return f"{'removal' if leaving else 'join'} of {listed(leaving or joining)}"
        return "change of weights"

    @property
    def _force(self) -> str:
        return f"remove node {self.awaited[0]} --force"

    def _ways_out(self, servers: Servers) -> str:
        way_back = servers.recovery_commands(self.awaited)
        return f"{way_back}, or: {self._force}" if self.can_force else way_back


def blocked_move(
    ring: Ring, states: Mapping[str, State], missing: Collection[str], settings: RingSettings
) -> BlockedMove | None:
    """None if no ranges move, or if the move can end without the `missing` nodes."""
    if not ring.coming or not missing:
        return None
    is_agreed = settings.membership == "agreed"
    absent_voters = [name for name in ring.names if name in missing]
    if is_agreed and 2 * len(absent_voters) >= len(ring.names):
        return BlockedMove(ring, absent_voters, can_force=False)  # A forced removal needs a majority too.
    needed = {*unfinished_gainers(ring, states, settings)}
    if is_agreed:
        needed.update(_missing_sources(ring, states, missing, settings))
    awaited = [name for name in ring.everyone if name in needed and name in missing]
    if not awaited:
        return None
    staying = names_of(ring.coming)
    leaving = [name for name in missing if name not in staying]
    if not (is_agreed and any(_missing_sources(ring, states, leaving, settings))):
        awaited = [name for name in awaited if name in staying]  # With these back, the others are not needed.
    can_force = awaited[0] not in staying or len(staying) > max(settings.r, settings.w)
    return BlockedMove(ring, awaited, can_force)


def unfinished_gainers(ring: Ring, states: Mapping[str, State], settings: RingSettings) -> list[str]:
    """The nodes that gain ranges in the move and have not reported that they hold them, unless it skips them."""
    held = {name for state in states.values() if state.ring == ring for name in state.transition.held}
    held.update(ring.skipped)
    return [name for name in gains(ring.members, ring.coming, settings) if name not in held]


def _missing_sources(
    ring: Ring, states: Mapping[str, State], missing: Collection[str], settings: RingSettings
) -> Iterator[str]:
    """The missing owners of each range that can come neither from the one that gives it up, nor from N - W + 1."""
    for moving in (state.moving for state in states.values() if state.ring == ring and state.moving):
        for unit, is_held, taken in zip(moving.units, moving.held, moving.taken_from, strict=True):
            sources = [name for name in unit.owners if name in taken or name not in missing]
            needed = max(1, len(unit.owners) - max(settings.w - 1, bool(unit.loser)))
            if is_all_that_is_left(unit, sources, ring.skipped):
                continue
            if not is_held and unit.loser not in sources and len(sources) < needed:
                yield from (name for name in unit.owners if name not in sources and name not in ring.skipped)
