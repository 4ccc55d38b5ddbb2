"""Range transfer: a node fetches the ranges that it will own before it owns them (Dynamo 4.9).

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


class Taking:
    """The purpose of fetching one unit from one of its owners."""

    __slots__ = ("epoch", "owner", "place", "rate")
    pull = True

    def __init__(self, place: int, owner: str, epoch: int, rate: int) -> None:
        self.place = place
        self.owner = owner
        self.epoch = epoch
        self.rate = rate

    def took(self, state: State, keys: int, size: int) -> None:
        """Count the keys."""
        state.bytes_taken += size
        if state.moving is not None:
            state.moving.keys += keys
            state.moving.bytes += size

    def done(self, state: State, exchange: Exchange[State]) -> None:
        """All keys of this owner in the range are here."""
        moving = state.moving
        if moving is None or moving.epoch != self.epoch:
            return
        del moving.under_way[self.owner]
        moving.silent.pop(self.owner, None)
        moving.taken_from[self.place][self.owner] = tuple(exchange.unheard)
        resume(state)

    def failed(self, state: State, exchange: Exchange[State], reason: str) -> None:
        """Try again later, perhaps with another owner."""
        moving = state.moving
        if moving is not None and moving.epoch == self.epoch:
            moving.under_way.pop(self.owner, None)
            moving.silent[self.owner] = None


# ---------------------------------------------------------------- the nodes concerned


def gainers(state: State) -> tuple[str, ...]:
    """The nodes that gain ranges in this epoch."""
    return tuple(gains(state.ring.members, state.ring.coming, state.settings)) if state.ring.coming else ()


def settlers(state: State) -> tuple[str, ...]:
    """The nodes that wait for the end of the move: the first few members that seem to be alive, and the proposer."""
    alive = filter(state.is_alive, state.ring.names)
    return tuple(dict.fromkeys((*islice(alive, SETTLERS), state.ring.proposer)))


# ---------------------------------------------------------------- taking over


def ring_changed(state: State, saved: MovingSaved | None = None) -> None:
    """Start to fetch the ranges that this node gains in the new epoch. After a restart, `saved` is the progress so
    far."""
    if state.moving is not None:
        own = (each for each in state.moving.unheard if _owns(state, each.span))
        _set_unheard(state, tuple(dict.fromkeys((*state.unheard, *own))))
    _drop_departed(state)
    state.moving = None
    state.cancel_timer("moving")
    if not state.ring.coming:
        return
    units = gains(state.ring.members, state.ring.coming, state.settings).get(state.name, ())
    if not units:
        return
    state.moving = Moving(state.ring.epoch, units)
    if saved is not None and saved.epoch == state.ring.epoch:
        state.moving.load(saved)
    held = sum(state.moving.held)
    state.explain(rules.RESUME_TRANSFER if held else rules.TRANSFER, count=len(units), held=held)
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
    """Find the units that are complete. Besides an answer, an owner's silence can complete one."""
    new = [place for place, held in enumerate(moving.held) if not held and _is_complete(state, moving, place)]
    for place in new:
        moving.held[place] = True
        moving.unheard += _unheard_of(state, moving.units[place], moving.taken_from[place])
    if new:
        state.save("moving", moving.saved())


def _fetch(state: State, moving: Moving, place: int, unit: Unit) -> None:
    """Fetch from the leaving owner if it answers, or else from the next one that does; silent owners come last."""
    able = [owner for owner in unit.owners if owner not in moving.taken_from[place] and state.is_alive(owner)]
    if _answers(state, moving, unit.loser):
        able = [unit.loser]
    for owner in sorted(able, key=lambda owner: owner in moving.silent):
        if owner not in moving.under_way:
            moving.under_way[owner] = place
            rate = max(1, state.settings.transfer_rate // SOURCES) if state.settings.transfer_rate else 0
            anti_entropy.begin(state, owner, unit.span, Taking(place, owner, moving.epoch, rate))
            return
    if state.settings.membership == "gossip" and not any(state.is_alive(owner) for owner in unit.owners):
        state.explain(rules.LOST_RANGE, owners=tuple(unit.owners))
        moving.held[place] = True


def _answers(state: State, moving: Moving, owner: str) -> bool:
    return bool(owner) and state.is_alive(owner) and owner not in moving.silent


def _is_complete(state: State, moving: Moving, place: int) -> bool:
    """Whether the unit came from the leaving owner or, while that is silent, from N - W + 1 others.

    With W = 1 that would be all owners, the silent one included; then all others are enough.
    """
    unit = moving.units[place]
    if unit.loser in moving.taken_from[place] or _answers(state, moving, unit.loser):
        return unit.loser in moving.taken_from[place]
    enough = 1 if state.settings.membership == "gossip" else len(unit.owners) - state.settings.w + 1
    others = len(unit.owners) - bool(unit.loser)
    return len(moving.taken_from[place]) >= max(1, min(enough, others))


def _owns(state: State, span: Span) -> bool:
    return state.name in owners_at(state.hash_ring, span.last, state.settings.n)


def _report(state: State, moving: Moving) -> None:
    """Report that all ranges are on disk here (the message waits for it), and repeat that until the epoch ends."""
    for settler in settlers(state):
        state.send(settler, RangesHeld(moving.epoch))
    state.set_timer("moving", 2 * state.settings.exchange_timeout)


# ---------------------------------------------------------------- unheard owners


class Hearing:
    """The purpose of fetching the writes that a former owner may have alone."""

    pull = True

    def __init__(self, unheard: Unheard, rate: int) -> None:
        self.unheard = unheard
        self.rate = rate

    def took(self, state: State, keys: int, size: int) -> None:
        """Count the bytes."""
        state.bytes_taken += size

    def done(self, state: State, exchange: Exchange[State]) -> None:
        """Everything that this owner had is here. Owners that it has not heard itself are now unheard here, too.

        This node is not one of them, whatever the peer says: two nodes would wait for each other for ever.
        """
        span = self.unheard.span
        narrowest = self.unheard.narrowest
        more = (Unheard(owner, span, narrowest) for owner in exchange.unheard if owner != state.name)
        others = (each for each in state.unheard if each != self.unheard)
        _set_unheard(state, tuple(dict.fromkeys((*others, *more))))
        _fetch_unheard(state)

    def failed(self, state: State, exchange: Exchange[State], reason: str) -> None:
        """The timer tries again."""


def _unheard_of(state: State, unit: Unit, taken_from: dict[str, Owners]) -> tuple[Unheard, ...]:
    """The owners that may have more of a complete unit: the leaving one, or those that it had not heard itself."""
    owners = taken_from.get(unit.loser, (unit.loser,) if unit.loser else ())
    return tuple(Unheard(owner, unit.span, max(2, state.settings.w)) for owner in owners if owner != state.name)


def keep_unheard(state: State) -> None:
    """Save the unheard owners of the ranges that this node owns from now on. Call it before the new table is saved.

    A boot ignores the move of an earlier epoch, so a power loss between the two writes must not leave the table alone.
    """
    waited_for = state.moving.unheard if state.moving else ()
    own = (each for each in waited_for if each.owner in state.everyone and _owns(state, each.span))
    ranges = tuple(dict.fromkeys((*state.unheard, *own)))
    if ranges != state.unheard:
        # After a crash, the new table alone would not say which former owners have yet to hand over their keys.
        _set_unheard(state, ranges)


def _set_unheard(state: State, ranges: tuple[Unheard, ...]) -> None:
    if ranges == state.unheard:
        return
    if not ranges:
        state.explain(rules.FORMER_OWNERS_HEARD)
    state.unheard = ranges
    state.save("unheard", UnheardSaved(ranges))


def _drop_departed(state: State) -> None:
    """Stop waiting for nodes that have left the ring: what only they had is lost unless they come back."""
    owns = state.name in state.everyone
    _set_unheard(state, tuple(each for each in state.unheard if owns and each.owner in state.everyone))
    _set_unheard_timer(state)


def _set_unheard_timer(state: State) -> None:
    if state.unheard:
        state.set_timer("unheard", state.settings.hint_interval)


def retry_unheard(state: State) -> None:
    """The timer `unheard` ran out."""
    _set_unheard_timer(state)
    _fetch_unheard(state)


def _fetch_unheard(state: State) -> None:
    """Fetch the next range from each unheard owner that seems to be alive."""
    busy = [each.peer for each in state.exchanges.values() if isinstance(each.purpose, Hearing)]
    for unheard in state.unheard:
        if unheard.owner not in busy and state.is_alive(unheard.owner):
            busy.append(unheard.owner)
            anti_entropy.begin(state, unheard.owner, unheard.span, Hearing(unheard, state.settings.transfer_rate))


def may_answer(state: State, key: str, narrowest: int) -> bool:
    """Whether this node has every write of the key that `narrowest` replicas have acknowledged.

    The ranges that it is still taking over count as well: a coordinator may know of the next epoch already.
    """
    unheard = (*state.unheard, *state.moving.unheard) if state.moving else state.unheard
    if not unheard:
        return True
    position = state.storage.position(key)
    return not any(narrowest < each.narrowest and each.span.has(position) for each in unheard)
