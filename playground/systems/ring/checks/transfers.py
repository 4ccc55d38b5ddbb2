"""The invariants of comparisons and range transfers: an exchange that is done has brought all that the peer held."""

from typing import NamedTuple

from algorithms.machine import Received, TimerFired
from algorithms.ring.messages import Compare, Differ, FetchKeys, KeysFetched
from algorithms.ring.ranges import Moving, MovingSaved, Unheard
from algorithms.ring.state import State
from algorithms.ring.strays import EXCHANGE
from algorithms.ring.table import Span, owners_at
from algorithms.ring.versions import Versions
from nodes.observation import Turn
from playground.checks import sent, source_of
from playground.systems.ring.checks.copies import Copies
from playground.systems.ring.checks.holdings import KEY
from playground.systems.ring.checks.part import Part
from playground.systems.ring.checks.sentences import names

SOURCE = "Dynamo 4.9"
MOST_KEYS = 200
"""The keys of a larger store are not compared, because that would slow down every exchange."""
OPEN = 2_000
"""How many exchanges are remembered. Older ones have timed out long ago."""


class Offer(NamedTuple):
    """What a peer held when it answered the first question of an exchange."""

    peer: str
    span: Span | None
    keys: dict[str, Versions]


class TransferProgress:
    """What one node has fetched and handed on in its present epoch and life."""

    def __init__(self, moving: Moving | None, held: list[bool]) -> None:
        self.moving = moving
        self.held = held
        self.fetched: set[tuple[str, Span | None]] = set()
        self.parcels: dict[str, int] = {}
        """By home: the number of the parcel of strays that it has not confirmed."""


class Transfers(Part):
    """Follows each exchange from its first answer to its end."""

    def begin(self) -> None:
        self._offers: dict[tuple[str, int], Offer] = {}
        """By the node that asks, and the number of its exchange."""
        self._takers: dict[str, TransferProgress] = {}
        self._unheard: dict[str, tuple[Unheard, ...]] = {}

    def booted(self, name: str, state: State) -> None:
        self._takers[name] = TransferProgress(state.moving, [*state.moving.held] if state.moving else [])
        self._unheard[name] = state.unheard
        for offer in self._offers.values():
            if offer.peer == name:
                offer.keys.clear()  # The answer may have been lost with the writes that it waited for.

    def ring_changed(self, state: State) -> None:
        """A new owner goes on waiting for the former owners that it has not heard."""
        before = self._takers[state.name].moving
        moving = state.moving
        self._takers[state.name] = TransferProgress(moving, [False] * len(moving.units) if moving else [])
        for source in before.unheard if before else ():
            owns = state.name in owners_at(state.hash_ring, source.span.last, state.settings.n)
            if owns and source.owner in state.everyone and source not in state.unheard:
                self.broken(state.name, f"forgets that it lacks the writes of the former owner {source.owner}", SOURCE)

    # ------------------------------------------------------------ exchanges

    def compares(self, turn: Turn, state: State, question: Compare) -> None:
        name = (source_of(turn), question.exchange)
        keys = state.storage.keys
        if question.step == 1 and name not in self._offers and any(sent(turn, Differ)):
            self._offers[name] = Offer(turn.node, question.span, keys.copy() if len(keys) <= MOST_KEYS else {})
            if len(self._offers) > OPEN:
                del self._offers[next(iter(self._offers))]

    def is_done(self, turn: Turn, state: State, copies: Copies) -> None:
        """The turn has completed an exchange."""
        offer = self._offers.pop((turn.node, _exchange_of(turn)), None)
        if offer is None:
            return
        self._takers[turn.node].fetched.add((offer.peer, offer.span))
        if self.amnesia.happened or state.last_write_wins or state.settings.membership == "gossip":
            return
        own = state.storage.keys
        for key, theirs in offer.keys.items():
            if (ours := own.get(key)) is not theirs and ours != theirs and _is_exchanged(state, offer, key):
                is_gone = any(copies.has_erased(offer.peer, KEY + key, version) for version in theirs.siblings)
                if not is_gone and not copies.has_had(turn.node, KEY + key, theirs):
                    self.broken(turn.node, f"ends an exchange without {offer.peer}'s versions of {key}", "Dynamo 4.7")

    # ------------------------------------------------------------ strays

    def offers(self, turn: Turn, state: State, question: FetchKeys) -> None:
        if question.exchange == EXCHANGE:
            parcels = state.handover.parcels
            self._takers[turn.node].parcels.update((home, parcel.number) for home, parcel in parcels.items())

    def confirms(self, turn: Turn, state: State, answer: KeysFetched) -> None:
        """The homes mostly have the strays already, which hides a parcel that was taken for confirmed."""
        home = source_of(turn)
        parcels = self._takers[turn.node].parcels
        if answer.exchange != EXCHANGE or home not in parcels:
            return
        if parcels[home] == answer.step:
            del parcels[home]
        elif (parcel := state.handover.parcels.get(home)) is None or parcel.number != parcels[home]:
            self.broken(turn.node, f"mistakes a late reply from {home} for the confirmation of other keys", SOURCE)

    # ------------------------------------------------------------ ranges

    def takes_over(self, state: State, saved: MovingSaved) -> None:
        """A range comes from the owner that gives it up, or from so many others that no write has missed them all."""
        moving = state.moving
        taker = self._takers[state.name]
        if moving is None or state.settings.membership == "gossip":
            return
        spare = Moving(moving.epoch, moving.units)
        spare.load(saved)
        if (spare.held, spare.unheard) != (moving.held, moving.unheard):
            self.broken(
                state.name, "saves a list of transferred ranges that differs from the one in memory", "stable storage"
            )
        new = [place for place, held in enumerate(moving.held) if held and not taker.held[place]]
        taker.held = [*moving.held]
        for unit in (moving.units[place] for place in new if not self.amnesia.happened):
            unasked = [owner for owner in unit.owners if (owner, unit.span) not in taker.fetched]
            if unit.loser and unit.loser not in unasked:
                continue
            staying = [owner for owner in unasked if owner != unit.loser]
            are_skipped = bool(staying) and all(owner in state.ring.skipped for owner in staying)
            are_too_many = len(unasked) >= min(max(2, state.settings.w), len(unit.owners)) and not are_skipped
            is_awaited = any((source.owner, source.span) == (unit.loser, unit.span) for source in moving.unheard)
            if are_too_many or (unit.loser and not is_awaited):
                self.broken(state.name, f"takes over a range without the writes of {names(unasked)}", SOURCE)

    def stops_waiting(self, state: State) -> None:
        """The node has saved another list of the former owners that it has not heard."""
        before = self._unheard[state.name]
        self._unheard[state.name] = state.unheard
        if state.name not in state.everyone or self.amnesia.happened:
            return
        fetched = self._takers[state.name].fetched
        left = set(state.unheard)
        for source in before:
            if source not in left and source.owner in state.everyone and (source.owner, source.span) not in fetched:
                self.broken(state.name, f"forgets that it lacks the writes of the former owner {source.owner}", SOURCE)


def _exchange_of(turn: Turn) -> int:
    event = turn.event
    if type(event) is Received and isinstance(event.message, Differ | KeysFetched):
        return event.message.exchange
    number = event.name.partition(" ")[2] if type(event) is TimerFired else ""
    return int(number) if number.isdigit() else -1


def _is_exchanged(state: State, offer: Offer, key: str) -> bool:
    if offer.span is not None:
        return offer.span.has(state.storage.position(key))
    owners = state.preference_list(key)
    return state.name in owners and offer.peer in owners
