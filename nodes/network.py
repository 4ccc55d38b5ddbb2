"""The simulated network: directed links, and the faults that delay, lose, duplicate and reorder their packets.

`Network` holds a `Link` for each ordered pair of nodes. For each packet, the world calls `Link.plain_arrival_time` (the
fast path) or `Link.carry` to find out when it arrives. Scheduling that arrival is the caller's job. Times are
microseconds.

A *lane* carries the packets of one service on one link. They keep their order, as on a TCP connection, unless a fault
reorders them. The n-th packet of a lane draws the same latency whatever happened to the packets before it, so that two
histories can be compared.

A fault that affects only one kind of message (`OfKind`) is kept on a *kind link*: a second `Link` that those messages
cross after the main one. A link with a bandwidth limit has a queue. Messages with `has_own_channel`, such as
keep-alives on a separate connection, bypass that queue and may overtake the packets in it.
"""

from __future__ import annotations

from collections import deque
from itertools import permutations
from typing import Final, NamedTuple, assert_never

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
from nodes.losses import BY_CHANCE, IS_CUT, IS_PARTITIONED, QUEUE_FULL
from nodes.random_streams import BatchedStream, RandomStream

NO_TIME = Constant(0)
"""The usual latency of a kind link. Any other latency there replaces that of the main link."""

RETRANSMISSIONS = (200_000, 400_000, 800_000, 1_600_000)
"""How long TCP waits before each retransmission of a packet. Linux also starts with 200 ms."""

LONG_TAIL = 5
"""The multiple of its mean that an exponential latency exceeds for fewer than 1% of packets."""

_NEVER: Final = -1
"""The `Link.last_exposed_at` of a link whose faults have not seen a packet yet."""


class Queued(NamedTuple):
    """A packet in the queue of a link with a bandwidth limit.

    `number` is its `Arrival.number`. It joins the queue at `enters`. Its first byte is sent at `starts`, and its last
    at `leaves`.
    """

    number: int
    enters: int
    starts: int
    leaves: int


class Lane(BatchedStream):
    """The state of one service's packets on one link. The lane is also the random stream of their latencies."""

    __slots__ = ("disorder", "last_due")

    def __init__(self, *key: object) -> None:
        super().__init__(*key, "latency")
        self.disorder = RandomStream(*key, "disorder")
        """The random stream that decides which packets are lost, duplicated and reordered."""
        self.last_due = LONG_AGO
        """The arrival time of the lane's last packet, which later packets must not overtake."""


NO_KINDS: dict[str, Link] = {}
"""The shared, never modified `Link.kinds` of all links without kind links.

A thousand nodes have up to a million links, and an empty dict for each would take 64 bytes.
"""


class Link:
    """The link from one node to another, with its active faults. `usual` is its latency without faults.

    A `tcp` link approximates TCP: it retransmits lost packets, drops duplicates, and lets a late packet delay those
    behind it.

    The state has three parts:

    - The faults, which `disturb` sets and `clear_faults` resets. Their attributes are declared in `clear_faults`.
    - The packets in flight: the order of each lane, and the bandwidth queue. `forget_packets` resets them, and
      `clear_faults` does not.
    - `plain` and `is_disturbed`, which are cached summaries of the faults. Code that sets a fault's attribute directly
      must call `update_plain`, or packets will take the fast path past the fault.

    Sending a packet (`carry`, `plain_arrival_time`, `lets_through`) advances the lane's random streams, so those
    methods must not be used to inspect a link.
    """

    __slots__ = (
        "_floor",
        "_lanes",
        "_mean",
        "_seed",
        "_span",
        "backlog",
        "cut",
        "duplicate",
        "extra",
        "has_lost",
        "held",
        "is_disturbed",
        "kinds",
        "last_exposed_at",
        "latency",
        "limit",
        "loss",
        "parted",
        "plain",
        "queue",
        "reorder",
        "sent_until",
        "source",
        "target",
        "tcp",
        "usual",
        "window",
    )  # fmt: skip

    def __init__(self, source: str, target: str, usual: Latency, seed: int | str, tcp: bool = False) -> None:
        self.source = source
        self.target = target
        self.usual = usual
        self.tcp = tcp
        self._seed = seed
        self._lanes: dict[str, Lane] = {}
        self.kinds: dict[str, Link] = NO_KINDS
        """The kind links, by the name of the kind of message whose faults they hold."""
        self.has_lost = False
        """Whether random loss has ever dropped a packet."""
        self.last_exposed_at = _NEVER
        """The last time at which a packet was exposed to this link's faults."""
        self.forget_packets()
        self.clear_faults()

    # ------------------------------------------------------------ faults and packet order

    def clear_faults(self) -> None:
        """Lift all faults, including those for single kinds of messages."""
        self.cut = False
        """Whether a `Cut` blocks this direction."""
        self.parted = False
        """Whether a partition separates the two nodes."""
        self.held = False
        """Whether packets are held back until a `Release`."""
        self.kinds = NO_KINDS
        self.extra = 0
        """The delay that `Slow` adds to every packet."""

        # The probabilities per packet.
        self.loss = 0.0
        self.duplicate = 0.0
        self.reorder = 0.0

        self.window = 0
        """The maximum extra delay of a reordered packet."""
        self.limit = 0
        """The bandwidth in bytes per second, or 0 if it is unlimited."""
        self.queue = 0
        """The capacity of the bandwidth queue, in bytes."""
        self.set_latency(self.usual)

    def forget_packets(self) -> None:
        """Record that no packets are in flight or queued any more, so that the next packet does not wait for any."""
        self.sent_until = LONG_AGO
        """The time at which the last queued byte leaves, if the bandwidth is limited."""
        self.backlog: deque[Queued] | None = None
        """The packets in the bandwidth queue, possibly including some that have already left it."""
        self.forget_order()
        for link in self.kinds.values():
            link.forget_packets()

    def forget_order(self) -> None:
        """Let the next packet of each lane arrive as if no others were in flight."""
        for lane in self._lanes.values():
            lane.last_due = LONG_AGO
        for link in self.kinds.values():
            link.forget_order()

    def is_in_order(self, packet: Arrival, arrives: int) -> bool:
        """Return whether later packets of the lane wait for this packet, whose arrival time is `arrives`."""
        if getattr(packet.message, "has_own_channel", False):
            return False
        return arrives <= self._lane_for_packet(packet).last_due

    def line_up(self, packet: Arrival, arrives: int) -> int:
        """Put a packet at the end of its lane, and return its arrival time, which is `arrives` or later."""
        lane = self._lane_for_packet(packet)
        lane.last_due = max(lane.last_due, arrives)
        return lane.last_due

    def _lane_for_packet(self, packet: Arrival) -> Lane:
        """Return the last lane that the packet crosses, which is on its kind link if it has one."""
        link = self._kind_link_for(packet.message) or self
        return link._lanes.get(packet.service) or link._create_lane(packet.service)

    def _kind_link_for(self, message: Record) -> Link | None:
        """Return the first kind link that matches the message, or None if none does."""
        for kind, link in self.kinds.items():
            if is_of_kind(message, kind):
                return link
        return None

    def set_limit(self, bytes_per_second: int, queue: int) -> None:
        """Limit the bandwidth, with a queue of `queue` bytes. A `bytes_per_second` of 0 removes the limit.

        This treats the queue as empty. `lifted_faults.replan_link` then reschedules the packets that were in it. The
        caller must also call `update_plain`.
        """
        self.limit = bytes_per_second
        self.queue = queue
        self.sent_until = LONG_AGO

    def disturb(self, fault: LinkFault) -> None:
        """Apply a fault or a repair to this link."""
        match fault:
            case Cut():
                self.cut = True
            case Delay(latency=latency):  # None restores the usual latency.
                self.set_latency(latency or self.usual)
            case Slow(extra=extra):
                self.extra = extra
            case Lose(probability=probability):
                self.loss = probability
            case Duplicate(probability=probability):
                self.duplicate = probability
            case Reorder(probability=probability, window=window):
                self.reorder = probability
                self.window = window
            case Limit(bytes_per_second=bytes_per_second, queue=queue):
                self.set_limit(bytes_per_second, queue)
            case Hold() | Release():
                self._set_held(fault)
            case HealLink():
                self.clear_faults()
            case OfKind(kind, kind_fault):
                self._disturb_kind(kind, kind_fault)
            case _:
                assert_never(fault)
        self.update_plain()

    def has(self, fault: LinkFault) -> bool:
        """Return whether the link is already in the state that this fault would put it in."""
        if isinstance(fault, OfKind):
            # A kind without faults has no link, so ask a temporary one.
            kind_link = self.kinds.get(fault.kind) or Link(self.source, self.target, NO_TIME, seed=0)
            return kind_link.has(fault.fault)

        # List the faults that would change nothing, and look for this one among them.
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
        # Repeating a limit can change something, since `set_limit` empties the queue. So only its absence is listed.
        if not self.limit:
            in_effect.append(Limit(*ends, 0))
        if not (self.blocked or self.is_disturbed):
            in_effect.append(HealLink(*ends))
        return fault in in_effect

    def _set_held(self, fault: Hold | Release) -> None:
        """Start or stop holding packets back. A `Release` also applies to all kind links."""
        self.held = isinstance(fault, Hold)
        if not self.held:
            for kind in tuple(self.kinds):
                self._disturb_kind(kind, fault)

    def _disturb_kind(self, kind: str, fault: LinkFault) -> None:
        """Apply a fault to the kind link for `kind`, which is kept only as long as it has a fault."""
        kind_link = self.kinds.get(kind)
        if kind_link is None:
            kind_link = Link(self.source, self.target, NO_TIME, f"{self._seed} {kind}", tcp=self.tcp)
        kind_link.disturb(fault)

        # Build a new dict, because the current one may be the shared `NO_KINDS`.
        self.kinds = {name: link for name, link in self.kinds.items() if name != kind}
        has_fault = not kind_link.plain or kind_link.latency != NO_TIME
        if has_fault:
            self.kinds[kind] = kind_link

    def set_latency(self, latency: Latency) -> None:
        """Use this latency distribution for future packets."""
        self.latency = latency

        # A latency is `_floor` plus a uniform draw below `_span`, or plus an exponential draw with the mean `_mean`.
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
        """Recompute `plain` and `is_disturbed`. Call this after every change to the link's faults."""
        self.plain = not (self.blocked or self.disordered or self._mean)
        """Whether packets can take the fast path, `plain_arrival_time`, which cannot draw exponential latencies."""
        self.is_disturbed = self.disordered or self.latency != self.usual
        """Whether any fault is active other than a cut or a partition."""

    # ------------------------------------------------------------ inspection

    @property
    def disordered(self) -> bool:
        """Whether any fault is active other than a cut, a partition or a changed latency."""
        return bool(self.is_slow or self.loss_share or self.duplicate or self.reorder or self.held or self.kinds)

    @property
    def loss_share(self) -> float:
        """The fraction of packets that is lost at random. Any new fault that drops packets must be counted here."""
        return self.loss

    @property
    def is_slow(self) -> bool:
        """Whether a fault adds time to the latency of every packet."""
        return bool(self.extra or self.limit)

    @property
    def delays_packets(self) -> bool:
        """Whether a fault may delay a packet, ignoring the faults of kind links."""
        return bool(self.is_slow or self.reorder or self.held or self.latency != self.usual)

    @property
    def undelivered_probability(self) -> float:
        """The probability that one transmission is lost or held. The dashboard and the checks rely on it.

        This ignores whatever depends on the traffic: kind links, a full queue and TCP retransmissions.
        """
        return 1.0 if self.blocked or self.held else self.loss_share

    @property
    def blocked(self) -> bool:
        """Whether a cut or a partition blocks all packets."""
        return self.cut or self.parted

    @property
    def is_lossy(self) -> bool:
        """Whether the link is blocked or loses packets at random, ignoring kind links and a full queue."""
        return self.blocked or self.loss_share > 0

    @property
    def loses_packets(self) -> bool:
        """Whether the link delivers nothing, or has a random loss and has actually lost a packet."""
        if self.undelivered_probability >= 1:
            return True
        return self.loss_share > 0 and self.has_lost

    @property
    def has_touched_packets(self) -> bool:
        """Whether a fault may have lost, delayed or duplicated a packet. A loss still counts after `clear_faults`."""
        if self.has_lost or self.latency != self.usual:
            return True
        if any(kind_link.has_touched_packets for kind_link in self.kinds.values()):
            return True

        has_fault = self.blocked or self.held or self.extra or self.limit or self.duplicate or self.reorder
        return bool(has_fault) and self.last_exposed_at > _NEVER

    def has_carried(self, service: str) -> bool:
        """Return whether the service has ever sent a packet on this link."""
        return service in self._lanes

    def last_arrival(self, service: str) -> int:
        """Return the arrival time of the service's last packet, which its next packet cannot overtake."""
        return self._lanes[service].last_due if self.has_carried(service) else LONG_AGO

    @property
    def one_way(self) -> int:
        """The mean one-way delay of a packet, excluding the time spent in a queue."""
        return self._floor + self._span // 2 + self._mean + self.extra

    @property
    def longest_delay(self) -> int:
        """The approximate maximum time for which a packet can delay later ones, excluding the time in a queue."""
        longest = 0
        for link in (self, *self.kinds.values()):
            longest += link._floor + link._span + LONG_TAIL * link._mean + link.extra
            if link.reorder and self.tcp:  # Without TCP, later packets overtake a reordered one.
                longest += link.window
        return longest

    def shortest_delay(self, message: Record) -> int:
        """Return the minimum one-way delay of a packet with this message."""
        shortest = self._floor + self.extra
        kind_link = self._kind_link_for(message)
        if kind_link is None:
            return shortest
        if kind_link.latency != NO_TIME:
            shortest = self.extra  # The kind's latency replaces the link's.
        return shortest + kind_link.shortest_delay(message)

    # ------------------------------------------------------------ carrying packets

    def lets_through(self, service: str, at: int) -> bool:
        """Draw whether a packet without a message, such as a TCP acknowledgement, gets through at the time `at`."""
        if not self.undelivered_probability:
            return True
        self.last_exposed_at = at
        lane = self._lanes.get(service) or self._create_lane(service)
        arrives = lane.disorder.random() >= self.undelivered_probability
        if not arrives and self.undelivered_probability < 1:
            self.has_lost = True
        return arrives

    def _create_lane(self, service: str) -> Lane:
        """Create and store a service's lane. Callers look in `_lanes` first, which saves a call for each packet."""
        lane = Lane(self._seed, "link", self.source, self.target, service)
        self._lanes[service] = lane
        return lane

    def plain_arrival_time(self, service: str, leaves: int) -> int:
        """Draw the arrival time of a packet that is sent at `leaves`. This fast path requires a `plain` link."""
        lane = self._lanes.get(service) or self._create_lane(service)
        due = leaves + self._floor
        if self._span:
            due += lane.below(self._span)

        if due < lane.last_due:  # Do not overtake the previous packet.
            return lane.last_due
        lane.last_due = due
        return due

    def reseed(self, seed: int | str) -> None:
        """Use another seed for the lanes that do not exist yet."""
        self._seed = seed

    def carry(self, service: str, at: int, message: Record, number: int = 0) -> tuple[int, ...] | str:
        """Decide what happens to a packet that is sent at the time `at`, taking all faults into account.

        `number` is the packet's `Arrival.number`, which identifies it if the bandwidth changes while it is queued.

        Return its arrival times (none if it is held, several if it is duplicated), or the reason why it is lost.
        """
        kind_link = self._kind_link_for(message)
        if kind_link is not None:
            return self._carry_with_kind_link(kind_link, service, at, message, number)
        return self._carry(service, at, message, number)

    def _carry_with_kind_link(
        self, kind_link: Link, service: str, at: int, message: Record, number: int
    ) -> tuple[int, ...] | str:
        """Carry a packet over this link and then over `kind_link`. The result is as for `carry`."""
        first_hop = self._carry(service, at, message, number, skip_latency=kind_link.latency != NO_TIME)
        if isinstance(first_hop, str):
            return first_hop

        arrivals: list[int] = []
        loss_reasons: list[str] = []
        for due in first_hop:
            second_hop = kind_link.carry(service, due, message, number)
            if isinstance(second_hop, str):
                loss_reasons.append(second_hop)
            else:
                arrivals.extend(second_hop)

        if loss_reasons and not arrivals:
            return loss_reasons[0]
        if self.tcp and arrivals:  # Over TCP, a delayed message also delays later messages of other kinds.
            lane = self._lanes[service]
            lane.last_due = max(lane.last_due, arrivals[0])
        return tuple(arrivals)

    def _carry(
        self, service: str, at: int, message: Record, number: int, skip_latency: bool = False
    ) -> tuple[int, ...] | str:
        """Carry a packet over this link alone, ignoring its kind links. The result is as for `carry`.

        `skip_latency` omits this link's latency, for a message whose kind link has a latency of its own.
        """
        self.last_exposed_at = at
        lane = self._lanes.get(service) or self._create_lane(service)

        # Draw a latency even if it goes unused, so that faults do not shift the latencies of later packets.
        delay = self._draw_latency(lane)
        if skip_latency:
            delay = 0

        if self.blocked:
            return IS_CUT if self.cut else IS_PARTITIONED
        if self.loss:
            retransmission_delay = self._retransmitting(lane)
            if retransmission_delay is None:
                return BY_CHANCE
            delay += retransmission_delay

        leaves_at = at
        if self.limit:
            if not self.held and getattr(message, "has_own_channel", False):
                return (at + delay + self.extra,)
            last_byte_at = self._queue_for_bandwidth(at, message, number)
            if last_byte_at is None:
                return QUEUE_FULL
            leaves_at = last_byte_at
        if self.held:
            return ()  # The caller keeps the packet until a `Release`.

        arrives_at = self._draw_arrival_time(lane, leaves_at + delay)
        if self.duplicate and not self.tcp and lane.disorder.random() < self.duplicate:
            # Use the `disorder` stream, so that a duplicate does not shift the latencies of later packets.
            duplicate_delay = self._draw_latency(lane.disorder)
            return arrives_at, self._draw_arrival_time(lane, leaves_at + duplicate_delay)
        return (arrives_at,)

    def _retransmitting(self, lane: Lane) -> int | None:
        """Draw the delay that retransmissions add to a packet, or return None if every attempt is lost.

        Without TCP there is only one attempt.
        """
        # Each attempt has the timeout that follows if it is lost. Nothing follows the last attempt.
        timeouts = (*RETRANSMISSIONS, 0) if self.tcp else (0,)
        delay = 0
        for timeout in timeouts:
            if lane.disorder.random() >= self.loss:
                return delay
            self.has_lost = True
            delay += timeout
        return None

    def _draw_latency(self, rng: RandomStream) -> int:
        """Draw a latency from the link's current distribution."""
        if self._mean:
            return self._floor + int(rng.exponential() * self._mean)
        if self._span:
            return self._floor + rng.below(self._span)
        return self._floor

    def _queue_for_bandwidth(self, at: int, message: Record, number: int) -> int | None:
        """Queue a message behind the bandwidth limit. Return when its last byte leaves, or None if the queue is full.

        An empty queue accepts any message, because one that is larger than the queue would otherwise never pass.
        The queue of a TCP link has no limit.
        """
        size = size_of(message)
        starts_at = max(at, self.sent_until)
        if starts_at > at and not self.tcp:
            queued_bytes = (starts_at - at) * self.limit // SECOND
            if queued_bytes + size > self.queue:
                return None

        leaves_at = starts_at + size * SECOND // self.limit
        self.enqueue(Queued(number, at, starts_at, leaves_at))
        return self.sent_until

    def enqueue(self, packet: Queued) -> None:
        """Append a packet to the bandwidth queue, and forget the packets that have already left it."""
        if self.backlog is None:
            self.backlog = deque()
        while self.backlog and self.backlog[0].leaves < packet.enters:
            self.backlog.popleft()
        self.backlog.append(packet)
        self.sent_until = packet.leaves

    def _draw_arrival_time(self, lane: Lane, due: int) -> int:
        """Draw when a packet that is `due` really arrives, after `extra`, reordering and the packets ahead of it.

        The result becomes the lane's `last_due`, unless the packet is reordered on a link without TCP.
        """
        due += self.extra
        if self.reorder and lane.disorder.random() < self.reorder:
            due += lane.disorder.below(self.window + 1)
            if not self.tcp:
                return due  # The lane's order is bypassed, so later packets may overtake this one.

        lane.last_due = max(due, lane.last_due)
        return lane.last_due


class Network:
    """The links between all nodes. Links are created on first use, because a large cluster never uses most."""

    def __init__(self, usual: Latency, seed: int | str) -> None:
        self.usual = usual
        """The latency of a link without faults."""
        self._seed = seed
        self.links_from: dict[str, dict[str, Link]] = {}
        """The links created so far, by source and target. Every node is a key, in the order of `add`."""
        self.tcp_nodes: tuple[str, ...] = ()
        """The nodes whose links behave like TCP. Set this before they are added."""
        self.zoning: Zoning = ()
        """The assignment of nodes to zones. Set this and `between_zones` before any link is used."""
        self.between_zones = usual
        """The latency without faults between nodes in different zones."""

    def add(self, node: str) -> None:
        """Add a node, which can then exchange packets with all others."""
        self.links_from[node] = {}

    def link(self, source: str, target: str) -> Link:
        """Return the link from `source` to `target`, creating it on first use.

        Raise KeyError if either node is unknown, or if they are equal.
        """
        links = self.links_from[source]
        if target not in links:
            if target == source or target not in self.links_from:
                raise KeyError(target)
            tcp = source in self.tcp_nodes or target in self.tcp_nodes
            links[target] = Link(source, target, self._usual_latency(source, target), self._seed, tcp=tcp)
        return links[target]

    def _usual_latency(self, source: str, target: str) -> Latency:
        """Return the latency between two nodes without faults, which depends on their zones."""
        if not self.zoning:
            return self.usual

        source_zone = zone_in(self.zoning, source)
        target_zone = zone_in(self.zoning, target)
        if source_zone and target_zone and source_zone != target_zone:
            return self.between_zones
        return self.usual

    def links(self) -> list[Link]:
        """List the links created so far, in the order of their nodes. The others have no faults."""
        positions = {node: position for position, node in enumerate(self.links_from)}
        position_of = positions.__getitem__

        links = []
        for links_by_target in self.links_from.values():
            for target in sorted(links_by_target, key=position_of):
                links.append(links_by_target[target])
        return links

    def reseed(self, seed: int | str) -> None:
        """Use another seed for the random streams that have not been used yet."""
        self._seed = seed
        for link in self.links():
            link.reseed(seed)

    def heal(self) -> None:
        """Lift the faults of all links."""
        for link in self.links():
            link.clear_faults()

    def blocked(self, source: str, target: str) -> bool:
        """Return whether a cut or a partition blocks the link from `source` to `target`."""
        link = self.links_from[source].get(target)
        return link is not None and link.blocked

    def carries(self, source: str, target: str) -> bool:
        """Return whether packets can arrive: the link is neither blocked nor held, and does not lose them all."""
        link = self.links_from[source].get(target)
        return link is None or link.plain or link.undelivered_probability < 1

    def partition(self, groups: tuple[tuple[str, ...], ...]) -> list[Link]:
        """Replace the current partition by one between `groups`, and return the links that are newly blocked.

        Two nodes are separated if they share no group. Nodes that are in no group can still reach all others.
        """
        ordered_members = [node for node in self.links_from if any(node in group for group in groups)]

        parted_links = []
        for source, target in permutations(ordered_members, 2):
            share_a_group = any(source in group and target in group for group in groups)
            if not share_a_group:
                parted_links.append(self.link(source, target))
        newly_blocked = [link for link in parted_links if not link.blocked]  # Before the old partition is lifted.

        for link in self.links():
            link.parted = False
            link.update_plain()
        for link in parted_links:
            link.parted = True
            link.update_plain()
        return newly_blocked


def size_of(message: Record) -> int:
    """Return a message's size in bytes, for bandwidth limits and statistics: that of its encoding as MessagePack.

    A message may stand for contents that it does not hold, such as a file chunk. Its field `payload` is their size.
    """
    return len(msgspec.msgpack.encode(message)) + int(getattr(message, "payload", 0))
