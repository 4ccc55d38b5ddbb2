"""The log of one server: what it has accepted in each slot, and which acceptors count for the slot.

Nothing here touches the disk. Slots are numbered from 1.
"""

from __future__ import annotations

from collections.abc import Iterator

from algorithms.ballots import NO_BALLOT
from algorithms.paxos.messages import Configuration, ConfigurationFrom, Proposal, Value
from algorithms.replicated.client_view import words
from algorithms.replicated.messages import Carried, ClientCommand, NoOp


class Acceptor:
    """One promise for all slots, and in each slot the last proposal accepted there.

    The journal `log` has the proposals in the order in which they were accepted, numbered from 1.
    """

    __slots__ = ("accepted", "base_slot", "last_slot", "next_number", "places", "promised")

    def __init__(self) -> None:
        self.promised = NO_BALLOT
        self.accepted: dict[int, Proposal] = {}
        self.places: dict[int, int] = {}
        """For each of these slots, the number of its latest record in the journal."""
        self.base_slot = 0
        """Slots up to here are compacted away: they are chosen, and in a snapshot."""
        self.last_slot = 0
        """The last slot in which anything was accepted."""
        self.next_number = 1

    def take(self, proposals: tuple[Proposal, ...]) -> int:
        """Accept these, which come next in the journal. Returns the number of the first."""
        first = self.next_number
        for number, proposal in enumerate(proposals, first):
            slot = proposal.slot
            self.accepted[slot] = proposal
            self.places[slot] = number
            if slot > self.last_slot:
                self.last_slot = slot
        self.next_number = first + len(proposals)
        return first

    def proposals(self, first: int, last: int) -> Iterator[Proposal]:
        """The proposals accepted in slots `first` to `last`, in order, without the holes."""
        accepted = self.accepted
        return (accepted[slot] for slot in range(max(first, self.base_slot + 1), last + 1) if slot in accepted)

    def forget(self, slot: int) -> int:
        """Drop all slots up to `slot`. Returns the first number of the journal that is still needed."""
        # The range of slots can be far longer than the log: a forced recovery skips a million.
        for old in [old_slot for old_slot in self.accepted if self.base_slot < old_slot <= slot]:
            del self.accepted[old]
            self.places.pop(old, None)
        self.base_slot = max(self.base_slot, slot)
        self.last_slot = max(self.last_slot, slot)
        return min(self.places.values(), default=self.next_number)


class Configurations:
    """The configuration of the oldest slot that matters, and all later ones (Paxos Made Simple, section 3, end).

    A configuration chosen in slot i counts from slot i + alpha on. A server that knows every slot up to k therefore
    knows who counts up to slot k + alpha, and nothing may be proposed beyond that.
    """

    __slots__ = ("_known",)

    def __init__(self, first: Configuration) -> None:
        self._known: tuple[ConfigurationFrom, ...] = (ConfigurationFrom(1, first),)

    @property
    def newest(self) -> ConfigurationFrom:
        """The last one known to be chosen."""
        return self._known[-1]

    def at(self, slot: int) -> Configuration:
        """The one that counts for `slot`, as far as is known."""
        known = self._known
        place = len(known) - 1
        while place and known[place].slot > slot:
            place -= 1
        return known[place].configuration

    def since(self, slot: int) -> tuple[Configuration, ...]:
        """The one that counts for `slot`, and all later ones."""
        if self._known[-1].slot <= slot:
            return (self._known[-1].configuration,)
        return (self.at(slot), *(entry.configuration for entry in self._known if entry.slot > slot))

    def from_slot(self, slot: int) -> tuple[ConfigurationFrom, ...]:
        """The configurations that a snapshot needs if `slot` comes next."""
        before = [entry for entry in self._known if entry.slot <= slot]
        return (before[-1] if before else self._known[0], *(entry for entry in self._known if entry.slot > slot))

    def add(self, slot: int, configuration: Configuration) -> None:
        """Let `configuration` count from `slot` on."""
        kept = tuple(entry for entry in self._known if entry.slot < slot)
        self._known = (*kept, ConfigurationFrom(slot, configuration))

    def become(self, known: tuple[ConfigurationFrom, ...]) -> None:
        """Take over the configurations of a snapshot."""
        self._known = known


def describe(value: Value) -> str:
    """A value in words: `put x 1`, `no-op`, `acceptors n1 n2 n3`."""
    match value:
        case ClientCommand():
            return words(value.command)
        case NoOp():
            return "no-op"
        case Configuration(acceptors):
            return f"acceptors {' '.join(acceptors)}"
        case Carried(record):
            return type(record).__name__


def span(first: int, last: int) -> str:
    """`slot 7`, `slots 7-9`."""
    return f"slot {first}" if first == last else f"slots {first}-{last}"
