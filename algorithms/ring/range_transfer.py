"""Range transfer: a node fetches the ranges that it will own before it owns them (Dynamo 4.9).

A *unit* is one range that this node gains, with its present owners. `ring_changed` lists the units of a new epoch, and
`resume` fetches them, each by an anti-entropy exchange. When the node holds them all, it reports to the *settlers*, the
members that will propose the end of the move. N is the number of a key's replicas, and W that of a write quorum.

Each range is fetched from the owner whose place the node takes. So a write that is on W owners stays on W owners, with
the new one in place of the old one, and every read quorum still finds it. Fetched from another owner, the node would
lack the writes that this one has missed, and these would be left with W - 1 copies.

If the leaving owner is down, the node fetches the range from N - W + 1 of the others. Only N - W owners can lack a
write with W copies, so one of these has it. Writes with fewer copies (a request may ask for a smaller W) may exist on
the missing owner alone. The node remembers that owner as *unheard*, does not answer reads that are promised such writes
(`may_answer`), and fetches the rest when the owner returns. In Cassandra a node cannot even join while an owner is down
(consistent range movement, CASSANDRA-2434).
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from itertools import islice

from algorithms.ring import anti_entropy, rules
from algorithms.ring.exchange import Exchange
from algorithms.ring.messages import RangesHeld
from algorithms.ring.ranges import Moving, MovingSaved, Unheard, UnheardSaved, Unit, gains
from algorithms.ring.state import State
from algorithms.ring.table import Owners, Span, owners_at

SOURCES = 4
"""The most owners from which a node fetches at one time."""
SETTLERS = 3
"""The number of members that wait for the end of the move, and then propose the next epoch."""


class UnitFetch:
    """Handles the outcome of an exchange that fetches one unit from one of its owners (an `exchange.Purpose`).

    `place` is the unit's index in `Moving.units`, and `rate` the limit in bytes a second, or 0 for none.
    """

    __slots__ = ("epoch", "owner", "place", "rate")
    pull = True

    def __init__(self, place: int, owner: str, epoch: int, rate: int) -> None:
        self.place = place
        self.owner = owner
        self.epoch = epoch
        self.rate = rate

    def took(self, state: State, keys: int, size: int) -> None:
        """Count the keys and bytes that have arrived."""
        state.bytes_taken += size
        if state.moving is not None:
            state.moving.keys += keys
            state.moving.bytes += size

    def done(self, state: State, exchange: Exchange[State]) -> None:
        """Record that all of this owner's keys in the range have arrived, and go on with the transfer."""
        moving = state.moving
        if moving is None or moving.epoch != self.epoch:
            return

        del moving.under_way[self.owner]
        moving.silent.pop(self.owner, None)
        moving.taken_from[self.place][self.owner] = tuple(exchange.unheard)
        resume(state)

    def failed(self, state: State, exchange: Exchange[State], reason: str) -> None:
        """Mark the owner as silent. The timer tries again later, perhaps with another owner."""
        moving = state.moving
        if moving is not None and moving.epoch == self.epoch:
            moving.under_way.pop(self.owner, None)
            moving.silent[self.owner] = None


# ---------------------------------------------------------------- the nodes concerned


def gainers(state: State) -> tuple[str, ...]:
    """Return the nodes that gain ranges in this epoch, and must hold them before the move can end."""
    if not state.ring.coming:
        return ()
    units_by_node = gains(state.ring.members, state.ring.coming, state.settings)
    return tuple(node for node in units_by_node if node not in state.ring.skipped)


def settlers(state: State) -> tuple[str, ...]:
    """Return the nodes that wait for the end of the move: the first few members that seem alive, and the proposer."""
    alive_members = filter(state.is_alive, state.ring.names)
    first_alive = tuple(islice(alive_members, SETTLERS))
    if state.ring.proposer in first_alive:
        return first_alive
    return (*first_alive, state.ring.proposer)


# ---------------------------------------------------------------- taking over


def ring_changed(state: State, saved: MovingSaved | None = None) -> None:
    """Start to fetch the ranges that this node gains in the new epoch.

    After a restart, `saved` is the progress so far.
    """
    # Of the previous move, only the unheard owners of ranges that this node now owns still matter.
    if state.moving is not None:
        still_unheard = [unheard for unheard in state.moving.unheard if _owns(state, unheard.span)]
        _set_unheard(state, _merged(state.unheard, still_unheard))
    _drop_departed(state)
    state.moving = None
    state.cancel_timer("moving")

    if not state.ring.coming:
        return
    units_by_node = gains(state.ring.members, state.ring.coming, state.settings)
    units = units_by_node.get(state.name)
    if not units:
        return

    state.moving = Moving(state.ring.epoch, units)
    if saved is not None and saved.epoch == state.ring.epoch:
        state.moving.load(saved)

    held_count = sum(state.moving.held)
    rule = rules.RESUME_TRANSFER if held_count else rules.TRANSFER
    state.explain(rule, count=len(units), held=held_count)
    resume(state)


def resume(state: State) -> None:
    """Fetch the next ranges, one at a time from each owner, and set the timer to look again."""
    moving = state.moving
    if moving is None:
        return

    _mark_held(state, moving)
    if moving.done:
        _report(state, moving)
        return

    for place, unit in enumerate(moving.units):
        if len(moving.under_way) >= SOURCES:
            break
        if not moving.held[place] and place not in moving.under_way.values():
            _fetch(state, moving, place, unit)
    state.set_timer("moving", state.settings.exchange_timeout)


def _mark_held(state: State, moving: Moving) -> None:
    """Mark the units that have become complete, and save the progress. An owner's silence can complete one, too."""
    completed = [place for place, held in enumerate(moving.held) if not held and _is_complete(state, moving, place)]
    for place in completed:
        moving.held[place] = True
        moving.unheard += _unheard_of(state, moving.units[place], moving.taken_from[place])
    if completed:
        state.save("moving", moving.saved())


def _fetch(state: State, moving: Moving, place: int, unit: Unit) -> None:
    """Start to fetch a unit from the first of its possible sources that is not busy with another."""
    for owner in _sources_of(state, moving, place, unit):
        if owner not in moving.under_way:
            moving.under_way[owner] = place
            purpose = UnitFetch(place, owner, moving.epoch, _rate_per_source(state))
            anti_entropy.begin(state, owner, unit.span, purpose)
            return

    # With gossip, a node gives up a range whose owners are all down. Otherwise it waits for them.
    if state.settings.membership == "gossip" and not any(state.is_alive(owner) for owner in unit.owners):
        state.explain(rules.LOST_RANGE, owners=tuple(unit.owners))
        moving.held[place] = True


def _sources_of(state: State, moving: Moving, place: int, unit: Unit) -> list[str]:
    """List the owners to fetch a unit from: the leaving one if it answers, or else the others, silent ones last."""
    if _is_responsive(state, moving, unit.loser):
        return [unit.loser]
    taken_from = moving.taken_from[place]
    remaining = [owner for owner in unit.owners if owner not in taken_from and state.is_alive(owner)]
    return sorted(remaining, key=lambda owner: owner in moving.silent)


def _rate_per_source(state: State) -> int:
    """Share the transfer rate among the sources, in bytes a second. 0 means no limit."""
    if not state.settings.transfer_rate:
        return 0
    return max(1, state.settings.transfer_rate // SOURCES)


def _is_responsive(state: State, moving: Moving, owner: str) -> bool:
    """Whether there is such an owner, and it seems alive and has answered the last fetch."""
    return bool(owner) and state.is_alive(owner) and owner not in moving.silent


def _is_complete(state: State, moving: Moving, place: int) -> bool:
    """Whether the unit came from the leaving owner or, while that is silent, from N - W + 1 others.

    With W = 1 that would be all owners, the silent one included; then all others are enough. So they are if the
    table skips some of the owners, even if none is left.
    """
    unit = moving.units[place]
    taken_from = moving.taken_from[place]
    if unit.loser in taken_from:
        return True
    if _is_responsive(state, moving, unit.loser):
        return False

    enough = 1 if state.settings.membership == "gossip" else len(unit.owners) - state.settings.w + 1
    other_owners = len(unit.owners) - 1 if unit.loser else len(unit.owners)
    needed = max(1, min(enough, other_owners))
    return len(taken_from) >= needed or is_all_that_is_left(unit, taken_from, state.ring.skipped)


def is_all_that_is_left(unit: Unit, sources: Collection[str], skipped: Collection[str]) -> bool:
    """Whether some owners are skipped, and all others but the leaving one are among the `sources`."""
    others = [owner for owner in unit.owners if owner != unit.loser]
    return any(owner in skipped for owner in others) and all(owner in sources or owner in skipped for owner in others)


def _owns(state: State, span: Span) -> bool:
    """Whether this node is one of the span's N owners in the present table."""
    return state.name in owners_at(state.hash_ring, span.last, state.settings.n)


def _report(state: State, moving: Moving) -> None:
    """Report that all ranges are on disk here (the message waits for it), and repeat that until the epoch ends."""
    for settler in settlers(state):
        state.send(settler, RangesHeld(moving.epoch))
    state.set_timer("moving", 2 * state.settings.exchange_timeout)


# ---------------------------------------------------------------- unheard owners


class UnheardOwnerFetch:
    """Handles the outcome of an exchange that fetches what an unheard owner may have alone (an `exchange.Purpose`)."""

    pull = True

    def __init__(self, unheard: Unheard, rate: int) -> None:
        self.unheard = unheard
        self.rate = rate

    def took(self, state: State, keys: int, size: int) -> None:
        """Count the bytes that have arrived."""
        state.bytes_taken += size

    def done(self, state: State, exchange: Exchange[State]) -> None:
        """Stop waiting for this owner, and wait instead for the owners that it has not heard itself.

        This node is not one of them, whatever the peer says: two nodes would wait for each other for ever.
        """
        heard = self.unheard
        remaining = [unheard for unheard in state.unheard if unheard != heard]
        inherited = [Unheard(owner, heard.span, heard.narrowest) for owner in exchange.unheard if owner != state.name]
        _set_unheard(state, _merged(remaining, inherited))
        _fetch_unheard(state)

    def failed(self, state: State, exchange: Exchange[State], reason: str) -> None:
        """Do nothing, because the timer `unheard` tries again."""


def _unheard_of(state: State, unit: Unit, taken_from: dict[str, Owners]) -> tuple[Unheard, ...]:
    """Return the owners that may have more of a complete unit: the leaving one, or those it had not heard itself."""
    if unit.loser in taken_from:
        owners = taken_from[unit.loser]
    elif unit.loser:
        owners = (unit.loser,)
    else:
        return ()

    # A write with a single copy may be on an unheard owner alone, even if W is 1.
    narrowest = max(2, state.settings.w)
    return tuple(Unheard(owner, unit.span, narrowest) for owner in owners if owner != state.name)


def keep_unheard(state: State) -> None:
    """Save the unheard owners of the ranges that this node owns from now on. Call it before the new table is saved.

    A boot ignores the move of an earlier epoch, so a power loss between the two writes must not leave the table alone.
    """
    of_move = state.moving.unheard if state.moving else ()
    still_unheard = [unheard for unheard in of_move if unheard.owner in state.everyone and _owns(state, unheard.span)]
    ranges = _merged(state.unheard, still_unheard)
    if ranges != state.unheard:
        # After a crash, the new table alone would not say which former owners have yet to hand over their keys.
        _set_unheard(state, ranges)


def _merged(first: Sequence[Unheard], second: Sequence[Unheard]) -> tuple[Unheard, ...]:
    """Join two lists in their order, without duplicates."""
    return tuple(dict.fromkeys((*first, *second)))


def _set_unheard(state: State, ranges: tuple[Unheard, ...]) -> None:
    """Replace the list of unheard owners, and save it if it has changed."""
    if ranges == state.unheard:
        return
    if not ranges:
        state.explain(rules.FORMER_OWNERS_HEARD)
    state.unheard = ranges
    state.save("unheard", UnheardSaved(ranges))


def _drop_departed(state: State) -> None:
    """Stop waiting for nodes that have left the ring: what only they had is lost unless they come back."""
    if state.name in state.everyone:
        remaining = tuple(unheard for unheard in state.unheard if unheard.owner in state.everyone)
    else:
        remaining = ()  # This node has left the ring itself.
    _set_unheard(state, remaining)
    _set_unheard_timer(state)


def _set_unheard_timer(state: State) -> None:
    if state.unheard:
        state.set_timer("unheard", state.settings.hint_interval)


def retry_unheard(state: State) -> None:
    """Ask the unheard owners again, when the timer `unheard` has run out."""
    _set_unheard_timer(state)
    _fetch_unheard(state)


def _fetch_unheard(state: State) -> None:
    """Fetch the next range from each unheard owner that seems to be alive."""
    busy_owners = [
        exchange.peer for exchange in state.exchanges.values() if isinstance(exchange.purpose, UnheardOwnerFetch)
    ]
    for unheard in state.unheard:
        if unheard.owner not in busy_owners and state.is_alive(unheard.owner):
            busy_owners.append(unheard.owner)
            purpose = UnheardOwnerFetch(unheard, state.settings.transfer_rate)
            anti_entropy.begin(state, unheard.owner, unheard.span, purpose)


def may_answer(state: State, key: str, narrowest: int) -> bool:
    """Whether this node has every write of the key that `narrowest` replicas have acknowledged.

    The ranges that it is still taking over count as well: a coordinator may know of the next epoch already.
    """
    ranges = state.unheard
    if state.moving is not None:
        ranges += state.moving.unheard
    if not ranges:
        return True

    position = state.storage.position(key)
    return not any(narrowest < unheard.narrowest and unheard.span.has(position) for unheard in ranges)
