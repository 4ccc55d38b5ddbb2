"""Directed links, and what they do to packets.

The packets of one service keep their order on a link, as if it had a TCP connection of its own, unless a fault reorders
them. The n-th packet of a service on a link draws the same latency whatever happened to the packets before it, so that
two histories can be compared. A message whose type says `has_own_channel` does not wait in the queue of a limited link.
"""

from __future__ import annotations

from collections import deque
from itertools import permutations
from typing import NamedTuple, assert_never

import msgspec

from algorithms.machine import Record
from algorithms.units import LONG_AGO, SECOND
from algorithms.zoning import Zoning, zone_in
from nodes.agenda import Arrival, is_of_kind
from nodes.faults import (
    Constant,
    Cut,
    Delay,
    Duplicate,
    Exponential,
    HealLink,
    Hold,
    Latency,
    Limit,
    LinkFault,
    Lose,
    OfKind,
    Release,
    Reorder,
    Slow,
    Uniform,
)
from nodes.later_fields import later_fields
from nodes.losses import BY_CHANCE, IS_CUT, IS_PARTITIONED, QUEUE_FULL
from nodes.random_streams import BatchedStream, RandomStream

NO_TIME = Constant(0)

RETRANSMISSIONS = (200_000, 400_000, 800_000, 1_600_000)
"""How long TCP waits before each further try to send a packet, microseconds. Linux begins with 200 ms as well."""

LONG_TAIL = 5
"""An exponential latency exceeds this many times its mean for fewer than one packet in a hundred."""


class Queued(NamedTuple):
    """A packet in the queue of a limited link: when it joins the queue, and when its first and last bytes leave."""

    number: int
    enters: int
    starts: int
    leaves: int


class Lane(BatchedStream):
    """The packets of one service on one link. The lane itself is the stream of their latencies."""

    __slots__ = ("disorder", "last_due")

    def __init__(self, *key: object) -> None:
        super().__init__(*key, "latency")
        self.disorder = RandomStream(*key, "disorder")
        """Decides which packets are lost, duplicated and delayed."""
        self.last_due = LONG_AGO
        """When the last packet arrives. Later ones do not overtake it."""


NO_KINDS: dict[str, Link] = {}
"""Shared and never changed: a thousand nodes have up to a million links, and an empty dict takes 64 bytes."""


class Link:
    """The link from one node to another. On a `plain` link no fault is active, and `passes` is enough.

    On a `tcp` link a lost packet is sent again, a second copy is dropped, and a late packet holds up those behind it.
    """

    __slots__ = (
        "_floor", "_lanes", "_mean", "_seed", "_span", "backlog", "cut", "duplicate", "extra", "has_lost", "held",
        "is_disturbed", "kinds", "latency", "limit", "loss", "met_at", "parted", "plain", "queue", "reorder",
        "sent_until", "source", "target", "tcp", "usual", "window",
    )  # fmt: skip

    def __init__(self, source: str, target: str, usual: Latency, seed: int | str, tcp: bool = False) -> None:
        self.source = source
        self.target = target
        self.usual = usual
        self.tcp = tcp
        self._seed = seed
        self._lanes: dict[str, Lane] = {}
        self.kinds: dict[str, Link] = NO_KINDS
        """By kind of message: a second link, which its packets cross after this one, with the faults of that kind."""
        self.has_lost = False
        """Whether chance has ever taken a packet."""
        self.met_at = -1
        """When a fault of this link last had a packet to act on."""
        self.empty()
        self.mend()

    def mend(self) -> None:
        """Restore the initial state."""
        self.cut = self.parted = self.held = False
        self.kinds = NO_KINDS
        self.extra = 0
        self.loss = self.duplicate = self.reorder = 0.0
        self.window = self.limit = self.queue = 0
        self.set_latency(self.usual)

    def empty(self) -> None:
        """Note that no packet is under way any more, so that the next one need not wait for any."""
        self.sent_until = LONG_AGO
        self.backlog: deque[Queued] | None = None
        """The packets in the queue of a limit, and perhaps some that have just left it."""
        self.forget_order()
        for link in self.kinds.values():
            link.empty()

    def forget_order(self) -> None:
        """Let the next packet of each lane arrive as if no other were under way."""
        for lane in self._lanes.values():
            lane.last_due = LONG_AGO
        for link in self.kinds.values():
            link.forget_order()

    def is_in_order(self, packet: Arrival, arrives: int) -> bool:
        """Whether later packets of its lane wait for this packet, which is planned for the instant `arrives`."""
        if getattr(packet.message, "has_own_channel", False):
            return False
        return arrives <= self._lane_of(packet).last_due

    def line_up(self, packet: Arrival, arrives: int) -> int:
        """Put a packet at the end of its lane. Returns when it arrives there: at `arrives`, or later."""
        lane = self._lane_of(packet)
        lane.last_due = max(lane.last_due, arrives)
        return lane.last_due

    def _lane_of(self, packet: Arrival) -> Lane:
        link = self._link_of_kind(packet.message) or self
        return link._lanes.get(packet.service) or link._lane(packet.service)

    def _link_of_kind(self, message: Record) -> Link | None:
        for kind, link in self.kinds.items():
            if is_of_kind(message, kind):
                return link
        return None

    def set_limit(self, bytes_per_second: int, queue: int) -> None:
        """Limit the bandwidth; 0 is no limit. `lifted_faults.replan_link` then moves the waiting packets to the
        queue."""
        self.limit = bytes_per_second
        self.queue = queue
        self.sent_until = LONG_AGO

    def disturb(self, fault: LinkFault) -> None:
        """Carry out a fault."""
        match fault:
            case Cut():
                self.cut = True
            case Delay(_, _, latency):
                self.set_latency(latency or self.usual)
            case Slow(_, _, extra):
                self.extra = extra
            case Lose(_, _, probability):
                self.loss = probability
            case Duplicate(_, _, probability):
                self.duplicate = probability
            case Reorder(_, _, probability, window):
                self.reorder = probability
                self.window = window
            case Limit(_, _, bytes_per_second, queue):
                self.set_limit(bytes_per_second, queue)
            case Hold() | Release():
                self._hold(fault)
            case HealLink():
                self.mend()
            case OfKind(kind, of_kind):
                self._disturb_kind(kind, of_kind)
            case _:
                assert_never(fault)
        self.update_plain()

    def has(self, fault: LinkFault) -> bool:
        """Whether the link is already as this fault would leave it."""
        if isinstance(fault, OfKind):
            of_kind = self.kinds.get(fault.kind) or Link(self.source, self.target, NO_TIME, 0)
            return of_kind.has(fault.fault)
        ends = self.source, self.target
        latency = None if self.latency == self.usual else self.latency
        in_effect: list[LinkFault] = [
            Delay(*ends, latency),
            Slow(*ends, self.extra),
            Lose(*ends, self.loss),
            Duplicate(*ends, self.duplicate),
            Reorder(*ends, self.reorder, self.window),
        ]
        if self.cut:
            in_effect.append(Cut(*ends))
        if self.held:
            in_effect.append(Hold(*ends))
        elif not self.kinds:
            in_effect.append(Release(*ends))
        if not self.limit:  # In the first fault edition, even the same limit again empties the queue.
            in_effect.append(Limit(*ends, 0))
        if not (self.blocked or self.is_disturbed):
            in_effect.append(HealLink(*ends))
        return fault in in_effect

    def _hold(self, fault: Hold | Release) -> None:
        """A release ends the holds of single kinds, too."""
        self.held = isinstance(fault, Hold)
        for kind in () if self.held else tuple(self.kinds):
            self._disturb_kind(kind, fault)

    def _disturb_kind(self, kind: str, fault: LinkFault) -> None:
        link = self.kinds.get(kind) or Link(self.source, self.target, NO_TIME, f"{self._seed} {kind}", self.tcp)
        link.disturb(fault)
        self.kinds = {name: link for name, link in self.kinds.items() if name != kind}
        if not link.plain or link.latency != NO_TIME:
            self.kinds[kind] = link

    def set_latency(self, latency: Latency) -> None:
        """Use this latency from now on."""
        self.latency = latency
        match latency:
            case Constant(time):
                self._floor = time
                self._span = 0
                self._mean = 0
            case Uniform(shortest, longest):
                self._floor = shortest
                self._span = longest - shortest + 1
                self._mean = 0
            case Exponential(mean, floor):
                self._floor = floor
                self._span = 0
                self._mean = mean
        self.update_plain()

    def update_plain(self) -> None:
        """Update `plain` and `is_disturbed`. Call it after every change."""
        self.plain = not (self.blocked or self.disordered or self._mean)
        self.is_disturbed = self.disordered or self.latency != self.usual
        """Whether a fault is active, other than a cut or a partition."""

    @property
    def disordered(self) -> bool:
        """Whether a fault is active, other than a cut, a partition or another latency."""
        return bool(self.is_slow or self.loss_share or self.duplicate or self.reorder or self.held or self.kinds)

    @property
    def loss_share(self) -> float:
        """The share of its packets that chance takes."""
        return self.loss

    @property
    def is_slow(self) -> bool:
        """Whether a fault adds time to the latency of every packet."""
        return bool(self.extra or self.limit)

    @property
    def delays_packets(self) -> bool:
        """Whether a fault may make a packet late."""
        return bool(self.is_slow or self.reorder or self.held or self.latency != self.usual)

    @property
    def undelivered(self) -> float:
        """The chance that one transmission is lost or held, whatever it carries. The screen and the checks go by it.

        It leaves out what depends on the traffic: `kinds`, a full queue, and that TCP sends again.
        """
        return 1.0 if self.blocked or self.held else self.loss_share

    @property
    def blocked(self) -> bool:
        """Whether no packet passes."""
        return self.cut or self.parted

    @property
    def is_lossy(self) -> bool:
        """Whether any packet can get lost, whatever it carries."""
        return self.blocked or self.loss_share > 0

    @property
    def loses_packets(self) -> bool:
        """Whether it delivers nothing, or has a loss that has shown."""
        return self.undelivered >= 1 or (self.loss_share > 0 and self.has_lost)

    @property
    def has_touched_packets(self) -> bool:
        """Whether its present faults may have lost, delayed or doubled a packet yet."""
        if self.has_lost or self.latency != self.usual or any(link.has_touched_packets for link in self.kinds.values()):
            return True
        touches_all = self.blocked or self.held or self.extra or self.limit or self.duplicate or self.reorder
        return bool(touches_all) and self.met_at >= 0

    @property
    def one_way(self) -> int:
        """How long a packet takes on average, without the time in a queue (us)."""
        return self._floor + self._span // 2 + self._mean + self.extra

    @property
    def longest_delay(self) -> int:
        """About the longest that a packet can hold up later ones, without the time in a queue (us)."""
        longest = 0
        for link in (self, *self.kinds.values()):
            longest += link._floor + link._span + LONG_TAIL * link._mean + link.extra
            if link.reorder and self.tcp:  # Without TCP, later packets overtake a reordered one.
                longest += link.window
        return longest

    def shortest_delay(self, message: Record) -> int:
        """The least time that a packet with this message takes (us)."""
        shortest = self._floor + self.extra
        of_kind = self._link_of_kind(message)
        if of_kind is None:
            return shortest
        if of_kind.latency != NO_TIME:
            shortest = self.extra  # The kind's latency replaces the link's.
        return shortest + of_kind.shortest_delay(message)

    def lets_through(self, service: str, at: int) -> bool:
        """Draw whether a packet without a message arrives, such as an acknowledgement."""
        if not self.undelivered:
            return True
        self.met_at = at
        lane = self._lanes.get(service) or self._lane(service)
        arrives = lane.disorder.random() >= self.undelivered
        self.has_lost |= not arrives and self.undelivered < 1
        return arrives

    def _lane(self, service: str) -> Lane:
        lane = self._lanes[service] = Lane(self._seed, "link", self.source, self.target, service)
        return lane

    def passes(self, service: str, leaves: int) -> int:
        """When a packet that leaves at `leaves` arrives. The link must be plain."""
        lane = self._lanes.get(service) or self._lane(service)
        due = leaves + self._floor
        if self._span:
            due += lane.below(self._span)
        if due < lane.last_due:
            return lane.last_due
        lane.last_due = due
        return due

    def reseed(self, seed: int | str) -> None:
        """Let the streams of services that have not used the link yet come from another seed."""
        self._seed = seed

    def carry(self, service: str, at: int, message: Record, number: int = 0) -> tuple[int, ...] | str:
        """The times at which a packet that leaves at `at` arrives, none if it is held, or the reason why it is lost.

        `number` is `Arrival.number`, by which the packet is found again if the bandwidth changes while it waits.
        """
        of_kind = self._link_of_kind(message)
        if of_kind is not None:
            return self._carry_with(of_kind, service, at, message, number)
        return self._carry(service, at, message, number)

    def _carry_with(self, link: Link, service: str, at: int, message: Record, number: int) -> tuple[int, ...] | str:
        """The packet crosses this link, and then the `link` of its kind."""
        carried = self._carry(service, at, message, number, at_once=link.latency != NO_TIME)
        if isinstance(carried, str):
            return carried
        further = [link.carry(service, due, message, number) for due in carried]
        lost = [outcome for outcome in further if isinstance(outcome, str)]
        arrives = tuple(due for outcome in further if not isinstance(outcome, str) for due in outcome)
        if self.tcp and arrives:
            self._lanes[service].last_due = max(self._lanes[service].last_due, arrives[0])
        return lost[0] if lost and not arrives else arrives

    def _carry(
        self, service: str, at: int, message: Record, number: int, at_once: bool = False
    ) -> tuple[int, ...] | str:
        """`at_once` leaves out the latency, because messages of this kind have one of their own."""
        self.met_at = at
        lane = self._lanes.get(service) or self._lane(service)
        takes = self._time(lane)
        if at_once:
            takes = 0
        if self.blocked:
            return IS_CUT if self.cut else IS_PARTITIONED
        if self.loss:
            retransmitting = self._retransmitting(lane)
            if retransmitting is None:
                return BY_CHANCE
            takes += retransmitting
        if self.limit and not self.held and getattr(message, "has_own_channel", False):
            return (at + takes + self.extra,)
        leaves = self._leaves(at, message, number) if self.limit else at
        if leaves is None:
            return QUEUE_FULL
        if self.held:
            return ()
        first = self._due(lane, leaves + takes)
        if self.duplicate and not self.tcp and lane.disorder.random() < self.duplicate:
            return first, self._due(lane, leaves + self._time(lane.disorder))
        return (first,)

    def _retransmitting(self, lane: Lane) -> int | None:
        """The time that losses add to a packet's way; None if no try gets through."""
        waited = 0
        for wait in (*RETRANSMISSIONS, 0) if self.tcp else (0,):
            if lane.disorder.random() >= self.loss:
                return waited
            self.has_lost = True
            waited += wait
        return None

    def _time(self, rng: RandomStream) -> int:
        """A latency for the next packet."""
        if self._mean:
            return self._floor + int(rng.exponential() * self._mean)
        return self._floor + rng.below(self._span) if self._span else self._floor

    def _leaves(self, at: int, message: Record, number: int) -> int | None:
        """When the last byte has left a link with a limit; None if the queue has no room for the message.

        With an empty queue any message passes. Otherwise one that is larger than the queue would be lost every time.
        A message may name contents instead of holding them, such as a chunk of a file; `payload` is their size.
        """
        start = max(at, self.sent_until)
        size = len(later_fields().left_out(msgspec.msgpack.encode(message))) + getattr(message, "payload", 0)
        if start > at and not self.tcp and (start - at) * self.limit // SECOND + size > self.queue:
            return None
        self.enqueue(Queued(number, at, start, start + size * SECOND // self.limit))
        return self.sent_until

    def enqueue(self, packet: Queued) -> None:
        """Put a packet at the end of the limit's queue, and forget those that have left."""
        if self.backlog is None:
            self.backlog = deque()
        while self.backlog and self.backlog[0].leaves < packet.enters:
            self.backlog.popleft()
        self.backlog.append(packet)
        self.sent_until = packet.leaves

    def _due(self, lane: Lane, due: int) -> int:
        due += self.extra
        if self.reorder and lane.disorder.random() < self.reorder:
            due += lane.disorder.below(self.window + 1)
            if not self.tcp:
                return due
        lane.last_due = due = max(due, lane.last_due)
        return due


class Network:
    """The links between the nodes. Each is made when it is first needed, because most in a large cluster never are."""

    def __init__(self, usual: Latency, seed: int | str) -> None:
        self.usual = usual
        self._seed = seed
        self.links_from: dict[str, dict[str, Link]] = {}
        """The store behind `link` and `links`, by source and target. It has every node in order, but not every link."""
        self.tcp_nodes: tuple[str, ...] = ()
        """The nodes whose links behave like TCP. Set it before they are added."""
        self.zoning: Zoning = ()
        self.between_zones = usual
        """The usual latency between nodes that are in different zones. Set both before a link is used."""

    def add(self, node: str) -> None:
        """Link `node` with all others, in both directions."""
        self.links_from[node] = {}

    def link(self, source: str, target: str) -> Link:
        """The link from `source` to another node `target`. Both must exist."""
        links = self.links_from[source]
        if target not in links:
            if target == source or target not in self.links_from:
                raise KeyError(target)
            tcp = source in self.tcp_nodes or target in self.tcp_nodes
            links[target] = Link(source, target, self._usual_between(source, target), self._seed, tcp)
        return links[target]

    def _usual_between(self, source: str, target: str) -> Latency:
        if not self.zoning:
            return self.usual
        one = zone_in(self.zoning, source)
        other = zone_in(self.zoning, target)
        return self.between_zones if one and other and one != other else self.usual

    def links(self) -> list[Link]:
        """The links made so far, in the order of their nodes. No fault has touched the others."""
        place = {node: number for number, node in enumerate(self.links_from)}.__getitem__
        return [links[target] for links in self.links_from.values() for target in sorted(links, key=place)]

    def reseed(self, seed: int | str) -> None:
        """Let the streams that have not been used yet come from another seed."""
        self._seed = seed
        for link in self.links():
            link.reseed(seed)

    def heal(self) -> None:
        """Restore all links to their initial state."""
        for link in self.links():
            link.mend()

    def blocked(self, source: str, target: str) -> bool:
        """Whether a cut or a partition is between two nodes."""
        link = self.links_from[source].get(target)
        return link is not None and link.blocked

    def carries(self, source: str, target: str) -> bool:
        """Whether packets can arrive: the link is neither blocked nor held, and does not lose them all."""
        link = self.links_from[source].get(target)
        return link is None or link.plain or link.undelivered < 1

    def partition(self, groups: tuple[tuple[str, ...], ...]) -> list[Link]:
        """Separate the nodes named in `groups`. Returns the links that this blocks."""
        named = [node for node in self.links_from if any(node in group for group in groups)]
        parted = [
            self.link(source, target)
            for source, target in permutations(named, 2)
            if not any(source in group and target in group for group in groups)
        ]
        changed = [link for link in parted if not link.blocked]
        for link in self.links():
            link.parted = False
            link.update_plain()
        for link in parted:
            link.parted = True
            link.update_plain()
        return changed
