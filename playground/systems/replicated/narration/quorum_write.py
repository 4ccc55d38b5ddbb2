"""The way of a write through a replicated log: leader, disks, quorum, commit. Raft, Paxos and Zab share it.

Everything is read from the servers' logs after each turn, so the story stays true whichever way the write travels: in
a retry, under a new leader, or in a snapshot.
"""

from abc import ABC, abstractmethod
from collections.abc import Sequence

from algorithms.machine import Append, Record, Saved, Send, Started, Trim
from nodes.observation import Turn
from playground.system_api import Remark, Tone, Trail
from playground.text import listed, they


class Logs(ABC):
    """Reads the logs of one consensus. A place is an index, a slot or a zxid; a node must be a running server."""

    machine: type
    """The class of a server's machine."""
    sent_with = ""
    """Ends the sentence in which the leader sends the entry, as " with AppendEntries" does."""
    confirmed_with = ""
    """The same for a follower's confirmation."""
    announcement = ""
    """A sentence on how the followers hear of a commit, if the protocol has a message for that alone."""
    appends = "appends the {noun} to its log as {place}"

    def __init__(self, trail: Trail) -> None:
        self.trail = trail

    @abstractmethod
    def places(self, node: str) -> tuple[int, ...]:
        """Where its log has the write. A retry at a new leader can put it there twice."""

    @abstractmethod
    def committed(self, node: str) -> int:
        """The last place that it knows to be committed."""

    @abstractmethod
    def leadership(self, node: str) -> str:
        """`term 3` while it thinks that it leads; otherwise empty."""

    @abstractmethod
    def confirmed(self, leader: str, place: int) -> Sequence[str]:
        """The servers of which the leader knows that they have this place on disk."""

    @abstractmethod
    def voters(self, node: str) -> Sequence[str]:
        """The servers that count, as far as it knows."""

    def carries(self, message: Record) -> bool:
        """Whether a message that the leader sends as it logs the write has the write."""
        return True

    def needed(self, node: str) -> int:
        """How many voters make a quorum."""
        return len(self.voters(node)) // 2 + 1

    def quorums(self, node: str) -> Sequence[tuple[Sequence[str], int]]:
        """The voters and how many of them are needed. In a joint configuration: first the old ones, then the new."""
        return [(self.voters(node), self.needed(node))]

    def has_another(self, node: str, place: int) -> bool:
        """Whether its log is known to have something else in this place."""
        return False

    def deciding(self, leader: str, place: int) -> int:
        """The place whose copies this leader counts in order to commit `place`."""
        return place

    def name(self, place: int) -> str:
        """`entry 21`."""
        return f"entry {place}"


class QuorumWrite:
    """Tells the servers' part. `effect` is what applying the write does, as in "sets x to 5".

    What may change nothing, such as a compare-and-set, has another `noun` than "write", and is never called safe.
    """

    def __init__(self, logs: Logs, label: str, effect: str, noun: str = "write") -> None:
        self._logs = logs
        self._trail = logs.trail
        self._label = label
        self._effect = effect
        self._noun = noun
        self.places: dict[str, tuple[int, ...]] = {}
        """By server that has the write. One that is down keeps its entry, as its disk does."""
        self._leaders = {name: logs.leadership(name) for name in self._trail.running(logs.machine)}
        self.confirmed: Sequence[str] = ()
        self._applied: dict[str, None] = {}
        self._voters: Sequence[str] = ()
        self._quorums: Sequence[tuple[Sequence[str], int]] = ()
        self._passed = {name: logs.committed(name) for name in self._leaders}
        """By server: how far it has committed without the write. After disks have lied, a new leader reuses places."""
        self.leader = ""
        """The leader that has dealt with the write last."""
        self.place: int | None = None
        self.is_committed = False
        self._committed_at = -1

    def take(self, turn: Turn) -> None:
        """Look at the server that has taken this turn."""
        node = turn.node
        if type(turn.event) is Started:
            self._applied.pop(node, None)
            self._passed.pop(node, None)
        self._look_at_leadership(node)
        if type(turn.event) is Started or any(type(effect) in (Append, Trim) for effect in turn.effects):
            self._look_at_log(turn)
        if self.is_committed:
            self._look_at_applied(node)
        elif node in self.places:
            self._look_at_quorum(node)
        else:
            self._passed[node] = self._logs.committed(node)

    def _has_committed(self, node: str, place: int) -> bool:
        """Whether the server has committed the write in this place, and not some other entry."""
        if self._logs.committed(node) >= place and self._logs.has_another(node, place):
            self._passed[node] = self._logs.committed(node)
        return self._passed.get(node, 0) < place <= self._logs.committed(node)

    def _look_at_leadership(self, node: str) -> None:
        before = self._leaders.get(node, "")
        now = self._logs.leadership(node)
        self._leaders[node] = now
        if not now or now == before or (self.is_committed and self._trail.outcome is not None):
            return
        text = f"{node} wins the election, and leads in {now}."
        if node in self.places:
            self.leader = node
            self.place = self.places[node][0]
            self.confirmed = ()
            fate = f"so the {self._noun} survives" if self.is_committed else "and can still commit it"
            if not self.is_committed and self._logs.deciding(node, self.place) != self.place:
                fate = "but may commit it only along with an entry of its own term"
            text += f" It has {self._logs.name(self.place)}, {fate}."
        elif self.places and not self._logs.places(node):  # Paxos may learn of it from the deciding promise.
            text += f" Its log does not have the {self._noun}."
        self._trail.tell(text, node)

    # ------------------------------------------------------------ who has it

    def _look_at_log(self, turn: Turn) -> None:
        node = turn.node
        before = self.places.get(node, ())
        now = self._logs.places(node)
        if now == before:
            return
        if now:
            self.places[node] = now
        is_final = node in self._applied or (self.is_committed and before[:1] == (self.place,))
        if new := [position for position in now if position not in before]:
            self._trail.note_write(turn)
            self._gained(turn, new[-1], bool(before))
        elif not now and not (is_final and self._has_committed(node, self.place or 0)):  # Else a snapshot has it.
            del self.places[node]
            self._dropped(turn, before[0])

    def _gained(self, turn: Turn, place: int, is_second: bool) -> None:
        node = turn.node
        logs = self._logs
        name = self._logs.name(place)
        if is_second:
            if self._leaders[node]:
                text = f"{node} logs the retry too, as {name}. With client sessions, only one copy takes effect."
                self._trail.tell_once(("second", place), text, node)
        elif self._leaders[node] and not self.is_committed:
            self.leader = node
            self.place = place
            self.confirmed = ()
            sent = [effect.target for effect in turn.effects if type(effect) is Send and logs.carries(effect.message)]
            others = [
                voter for voter in logs.voters(node) if voter != node and voter in sent
            ]  # None to one far behind.
            crashes = self._trail.world.node(node).disk.fails_next
            onward = f", and sends it to {listed(others, 5)}{logs.sent_with}" if others and not crashes else ""
            risk = " It is not safe yet." if self._noun == "write" else ""
            self._trail.tell(f"{node} {logs.appends.format(noun=self._noun, place=name)}{onward}.{risk}", node)
        elif not self.is_committed and not self._trail.can_write(node):
            self._trail.tell(f"{node} gets {name}, but cannot store it on disk.", node, tone="waiting")
        elif not self.is_committed:
            text = f"{node} gets {name}, and writes it to its disk before it confirms{self._logs.confirmed_with}."
            self._trail.tell_once(("copy", self.leader, place), text, node)

    def _dropped(self, turn: Turn, place: int) -> None:
        node = turn.node
        name = self._logs.name(place)
        if type(turn.event) is Started:
            text = f"{node} is back without {name}: its disk has not kept it."
        elif self.is_committed and place == self.place:
            text = f"{node} drops {name}, although it was committed."
        else:
            text = f"{node} drops {name}, which was never committed: the new leader's log wins."
        if not self.places:
            text += f" No server has the {self._noun} now."
        self._trail.tell(text, node, tone="bad" if self.is_committed and not self.places else "waiting")

    # ------------------------------------------------------------ quorum and commit

    def _look_at_quorum(self, node: str) -> None:
        logs = self._logs
        place = self.places[node][0]
        is_leader = bool(self._leaders[node])
        deciding = logs.deciding(node, place) if is_leader else place
        confirmed = logs.confirmed(node, deciding) if is_leader else ()
        if self._has_committed(node, place):
            self._commit(node, place, deciding, confirmed)
        elif is_leader and node == self.leader:
            new = [voter for voter in confirmed if voter not in self.confirmed and voter != node]
            self.confirmed = confirmed
            self._voters = logs.voters(node)
            self._quorums = logs.quorums(node)
            if new and not self._is_enough():
                that = f"With {node} itself, that" if node in confirmed else "That"
                needed = "a majority of each is" if self._quorums[1:] else f"{self._quorums[0][1]} are"
                count = f"{that} makes {self._count()}, and {needed} needed"
                self._trail.tell(f"{new[0]} confirms that {logs.name(deciding)} is on its disk. {count}.", node)

    def _is_enough(self) -> bool:
        return all(len({*voters} & {*self.confirmed}) >= needed for voters, needed in self._quorums)

    def _count(self) -> str:
        """`2 of 5`, or `3 of 5 old members and 1 of 3 new ones`."""
        old, *new = (f"{len({*voters} & {*self.confirmed})} of {len(voters)}" for voters, _ in self._quorums)
        return f"{old} old members and {new[0]} new ones" if new else old

    def _commit(self, node: str, place: int, deciding: int, confirmed: Sequence[str]) -> None:
        logs = self._logs
        name = self._logs.name(place)
        last = [voter for voter in confirmed if voter not in self.confirmed]
        self.is_committed = True
        self.leader = node
        self.place = place
        self.confirmed = confirmed
        self._applied[node] = None
        self._committed_at = self._trail.world.now
        counted = self._quorums
        self._voters = logs.voters(node)
        self._quorums = logs.quorums(node)
        is_safe = self._noun == "write" and not self._trail.liars(self.holders())
        tone: Tone = "good" if is_safe else "plain"
        if not self._is_enough():
            self._trail.tell(f"{node} learns that {name} is committed, and {self._effect}.", node, tone=tone)
            return
        quorum = "a majority" if all(needed == len(voters) // 2 + 1 for voters, needed in self._quorums) else "a quorum"
        count = f"{self._count()}, {quorum}{' of each' if self._quorums[1:] else ''}"
        if not last or len(counted) > len(self._quorums):  # The same turn may end a joint configuration.
            count = "Enough servers have confirmed it"
        elif others := [voter for voter in last if voter != node]:
            count = f"{they(others, 'confirms', 'confirm')} it: {count}"
        else:
            count = f"{node}'s own disk has it: {count}"
        if deciding != place:
            name = f"{logs.name(deciding)}, and with it {name},"
        text = f"{count}. So {node} commits {name} and {self._effect}."
        if logs.announcement and any(voter != node for voter in confirmed):
            text += f" {logs.announcement}"
        if is_safe:
            text += " Now the write is safe."
        self._trail.tell(text, node, *confirmed, tone=tone)

    def _look_at_applied(self, node: str) -> None:
        assert self.place is not None, "A committed write has a place."
        if node in self._applied or not self._has_committed(node, self.place):
            return
        self._applied[node] = None
        self.places.setdefault(node, (self.place,))  # It may have come in a snapshot.
        if node in self._voters and not any(self._trail.machine(voter) for voter in self._behind()):
            others = [voter for voter in self._voters if self._trail.machine(voter) and voter != self.leader]
            if self._trail.has_told("applied") or not others:
                text = f"{node} has caught up, and applies {self._logs.name(self.place)} too."
                self._trail.tell_once(("applied", node), text, node)
            else:
                heard = f"{they(others, 'has', 'have', 5)} learned of the commit"
                self._trail.tell_once("applied", f"{heard}, and applied the {self._noun} too.", *others)

    def _behind(self) -> list[str]:
        return [voter for voter in self._voters if voter not in self._applied]

    # ------------------------------------------------------------ for the tracer

    def holders(self) -> tuple[str, ...]:
        """Without those whose disks were erased while they are down."""
        nodes = map(self._trail.world.node, self.places)
        return tuple(node.name for node in nodes if node.up or node.disk.saved(self._trail.service) != Saved((), ()))

    def guarantee(self) -> str:
        """What the client's answer is worth."""
        spare = min((len(voters) - needed for voters, needed in self._quorums), default=0)
        copies = len({*self.holders()} & {*self._voters})
        if not (self.is_committed and 0 < spare < copies) or all(needed <= spare for _, needed in self._quorums):
            return ""
        return f"The write survives the loss of any {spare} of the {len(self._voters)} servers."

    def loss(self) -> str:
        return "no server has it" if self.place is not None and not self.holders() else ""

    def remarks(self) -> list[Remark]:
        return [self._remark(name) for name in self._trail.running(self._logs.machine) if self.place is not None]

    def _remark(self, node: str) -> Remark:
        is_counting = not self.is_committed or self._trail.world.now == self._committed_at
        if node == self.leader and self._logs.leadership(node) and self.confirmed and is_counting:
            words = f"{len(self.confirmed)} of {len(self._voters)} confirmed"
            return Remark(node, words, "good" if self.is_committed else "waiting")
        if node in self._applied and self._logs.committed(node) >= (self.place or 0):
            return Remark(node, f"applied {self._label}", "good")
        if node not in self.places:
            return Remark(node, "not yet" if self.places and node in self._voters else "lacks it")
        if self._trail.is_syncing(node):
            return Remark(node, "writing to disk" if self._trail.can_write(node) else "not on disk", "waiting")
        if self._trail.liars([node]):
            return Remark(node, "disk lies", "waiting")
        return Remark(node, f"{self._label} on disk", "good")

    def ahead(self) -> list[str]:
        stages = (
            (self.place is None, f"The leader logs the {self._noun} and sends it to the other servers."),
            (not self.is_committed, "Once enough servers have confirmed it, the leader commits it."),
            (self._trail.outcome is None, "The client receives the response."),
            (not self.is_committed or self._behind(), "The other servers learn of the commit."),
        )
        return [text for is_open, text in stages if is_open]

    def unfinished(self) -> str:
        if not self.holders():
            return ""
        if not self.is_committed:
            up = sorted(filter(self._trail.machine, self.places))  # A power loss may have taken it from the others.
            who = they(up, "has", "have") if up else "Only servers that are down may have"
            return f"{who} the {self._noun}, uncommitted."
        behind = self._behind()
        return f"{they(behind, 'has', 'have')} not applied the {self._noun} yet." if behind else ""
