"""A change of members in words: the tokens land, the arcs before them change hands, and those arcs' keys travel."""

from typing import NamedTuple

from algorithms.machine import counted
from algorithms.placement.ring import HashRing
from algorithms.ring.settings import RingSettings
from playground.io import visible
from playground.systems.ring.movement import NAMED, Movement
from playground.text import listed

_LONGEST_KEY = 12
"""The characters of a key that a sentence quotes."""


class MembershipChange(NamedTuple):
    """The change from `old` to `new`. `movement` counts the keys that existed when it began."""

    old: HashRing
    new: HashRing
    settings: RingSettings
    movement: Movement

    @property
    def subject(self) -> tuple[str, str]:
        """The node that the change is about, and `joins` or `leaves`; both empty for any other change."""
        nodes = [member.name for member in {*self.old.members} ^ {*self.new.members}]  # A new weight counts twice.
        return (nodes[0], "joins" if nodes[0] in self.new.nodes else "leaves") if len(nodes) == 1 else ("", "")

    def tokens(self) -> str:
        """The first beat."""
        (node, verb) = self.subject
        count = self._tokens
        if verb == "joins":
            return f"{node}'s {'token lands' if count == 1 else f'{count:,} tokens land'} on the ring."
        if verb == "leaves":
            return f"{node} gives up its {'token' if count == 1 else counted(count, 'token')}."
        return f"{counted(count, 'token')} {'comes or goes' if count == 1 else 'come or go'}."

    def arcs(self, are_thick: bool) -> str:
        """The second beat. An arc whose owner stays may still get another second or third replica."""
        node = self.subject[0]
        is_one = self._tokens == 1
        if node:
            tokens = f"{node}'s token" if is_one else f"{node}'s tokens"
        else:
            tokens = "that token" if is_one else "those tokens"
        arcs = f"thick arcs, before {tokens}," if are_thick else f"arcs just before {tokens}"
        verb = "move a replica" if self._counts_copies else "move"
        return f"Only keys on the {arcs} {verb}."

    def travel(self, is_done: bool, keys_now: int) -> str:
        """The third beat. It is the only one of hash mod n, which has no tokens."""
        (node, verb) = self.subject
        keys = self._moving
        total = self._keys
        if not keys:
            return "No key moved." if is_done else "No key has to move."
        names = listed([_shortened(key) for key in keys], NAMED)
        the_first = "the first " if keys_now > total else ""
        who = names if total <= NAMED else f"{len(keys):,} of {the_first}{total:,} keys"
        if total > max(NAMED, keys_now):  # Some have been deleted since.
            who = f"{len(keys):,} of the {total:,} keys of that time"
        goal = {"joins": f"to {node}", "leaves": f"away from {node}", "": "to other nodes"}
        go = "moved" if is_done else "must move"
        if self._counts_copies:
            who = self.movement.words() + (" of that time" if total > keys_now else "")
        return f"{who} {go} {goal['' if self.settings.placement == 'modulo' else verb]}."

    def percentages(self) -> tuple[str, str]:
        """The share of the copies that moves, and the share that would move with hash mod n."""
        movement = self.movement
        return _percent(movement.moved, movement.copies), _percent(movement.by_modulo, movement.copies)

    def headlines(self, is_done: bool, with_rival: bool) -> tuple[str, ...]:
        """The share of the copies that moves, and perhaps that of hash mod n. The longest wording is first."""
        verb = "moved" if is_done else "move"
        own, rival = self.percentages()
        if not with_rival:
            return f"{own} of replicas {verb}.", f"{own} {verb}"
        return (
            f"{own} of replicas {verb}; {rival} would without a ring (hash mod n).",
            f"{own} of replicas {verb}; {rival} would without a ring.",
            f"{own} {verb}; {rival} would without a ring",
            f"{own} of replicas {verb}.",
            f"{own} {verb}",
        )

    def rest(self, is_done: bool, is_brief: bool = False) -> str:
        """Why the other keys do not move. With zones, a walk may meet a node and pass it by."""
        (node, verb) = self.subject
        count = self._keys - len(self._moving)
        who, whose = ("The other key", "its") if count == 1 else (f"The other {count:,} keys", "their")
        if self._counts_copies:
            who = counted(count, "key")
        stay = "stayed" if is_done else "stays" if count == 1 else "stay"
        is_plain = verb and not self.settings.zones and self.settings.placement == "ring"
        if is_brief and is_plain and count and self._moving:
            return f"Others {'stayed' if is_done else 'stay'}: their walk misses {node}."
        walk = "never met" if is_done and verb == "leaves" else "ends before it meets"
        why = f"{whose} walk {walk} {node}" if is_plain else f"none of {whose} replicas is new"
        return f"{who} {stay}: {why}." if count and self._moving else ""

    @property
    def _counts_copies(self) -> bool:
        """A key moves only one of its N copies, so the share of the keys would overstate that of the data."""
        return self._keys > NAMED and self.settings.n > 1

    @property
    def _tokens(self) -> int:
        return len({*self.old.bounds} ^ {*self.new.bounds})

    @property
    def _keys(self) -> int:
        return self.movement.copies // min(self.settings.n, len(self.new.nodes))

    @property
    def _moving(self) -> list[str]:
        return sorted({key for key, _ in self.movement.moves})


def _percent(part: int, whole: int) -> str:
    share = part / max(1, whole)
    return "<1%" if 0 < share < 0.01 else f"{share:.0%}"


def _shortened(key: str) -> str:
    beginning = visible(key[:_LONGEST_KEY])
    return f"{beginning}…" if len(key) > _LONGEST_KEY else beginning
