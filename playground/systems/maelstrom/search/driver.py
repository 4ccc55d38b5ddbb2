"""What both strategies do with a cluster: make requests, let a group talk, and ask a majority what it knows.

Nothing here knows an algorithm. The `role` that a server reports only saves steps: it tells when an election is over.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from itertools import chain
from random import Random

from algorithms.machine import Failed
from algorithms.maelstrom.protocol import CONVERGENT
from nodes.disk import Image
from playground.systems.maelstrom.local_services import Stored
from playground.systems.maelstrom.search.clients import CAS, READ, WRITE, Caller, Wish
from playground.systems.maelstrom.search.cluster import Cluster, Packet
from playground.systems.maelstrom.settings import SERVICES_NODE

LEADING = ("leader", "primary")
NOT_LEADING = ("follower", "candidate", "pre_candidate", "pre-candidate", "precandidate", "backup")
FIRST_VALUE = 101
"""Values are larger than terms and indexes, so that a story cannot confuse them."""
KEYS = {
    "lin-kv": (1, 1, 1, 1, 2, 3),
    "kafka": (1, 1, 2),
    "txn-list-append": (1, 2, 2, 3),
    "txn-rw-register": (1, 2, 2, 3),
}
"""How many keys a run may use."""
PATIENCE = 8
"""Some servers count ticks, and act only after several."""
QUIET = 12
"""Hops after which an exchange is broken off."""


class Driver:
    """One run. It draws its keys and its mix of requests."""

    def __init__(self, cluster: Cluster, rng: Random) -> None:
        self.cluster, self.rng, self.names = cluster, rng, cluster.names
        self.allows, self.workload = cluster.plan.tolerance, cluster.plan.settings.workload
        self.majority = len(self.names) // 2 + 1
        self.keys = rng.sample(range(4), rng.choice(KEYS.get(self.workload, (1,))))
        has_cas = self.workload == "kafka" or (self.workload == "lin-kv" and cluster.plan.has_cas)
        self._kinds = [WRITE, WRITE, *[READ] * rng.choice((1, 1, 2)), *[CAS] * rng.choice((0, 0, 2)) * has_cas]
        self._value = FIRST_VALUE - 1
        self._audited: object = None
        self.loss = self.copies = 0.0
        """The shares of the packets within a group that `talk` loses, and delivers twice."""

    def rate(self, is_allowed: bool, *rates: float) -> float:
        """One of the rates for a kind of fault; 0 if it is not allowed."""
        return self.rng.choice(rates) if is_allowed else 0

    def chance(self, share: float) -> bool:
        return self.rng.random() < share

    # ------------------------------------------------------------ requests

    def ask(self, node: str, kind: str = "") -> Caller | None:
        """Make a request, by default of a random kind."""
        if self.workload == "election":
            return None
        rng, parts = self.rng, None
        if self.workload.startswith("txn"):
            most = min(3, self.cluster.plan.settings.max_txn_length)
            keys = self.keys[:most] if kind else rng.choices(self.keys, k=rng.randint(1, most))
            parts = tuple((kind or rng.choice((READ, WRITE)), key, self._unique()) for key in keys)
        wish = Wish(kind or rng.choice(self._kinds), rng.choice(self.keys), self._unique(), parts or ())
        return self.cluster.ask(node, wish)

    def _unique(self) -> int:
        self._value += 1
        return self._value

    # ------------------------------------------------------------ groups

    def around(self, node: str, size: int, *preferred: Collection[str]) -> list[str]:
        """A random group of this size that begins with the server. Those in the first of `preferred` come next."""
        others = [each for each in self.names if each != node]
        self.rng.shuffle(others)
        return [node, *sorted(others, key=lambda each: [each not in group for group in preferred])[: size - 1]]

    def talk(self, group: Collection[str], hops: int = QUIET, until_leads: str = "") -> None:
        """Deliver what is sent within the group, and to and from services. The rest is lost, or comes later."""
        cluster, fresh = self.cluster, self.cluster.fresh
        for _ in range(hops):
            if not fresh or (until_leads and self.leads(until_leads)):
                return
            for packet in [fresh.popleft() for _ in range(len(fresh))]:
                if SERVICES_NODE in (packet.source, packet.target):
                    self._deliver_in_order(packet, group)
                elif packet.source in group and packet.target in group and not self.chance(self.loss):
                    cluster.deliver(packet)
                    if self.chance(self.copies) and not (until_leads and self.leads(until_leads)):
                        cluster.deliver(packet)

    def _deliver_in_order(self, packet: Packet, group: Collection[str]) -> None:
        if packet.source in group or packet.target in group or not self.allows.delays:
            for each in self.cluster.links[packet.source, packet.target][: packet.place + 1]:
                if not each.deliveries:
                    self.cluster.deliver(each)

    def time_out(self, node: str) -> bool:
        """Let the first timer of the server run out."""
        timers = self.cluster.hosts[node].timers
        return bool(timers) and self.cluster.fire(node, min(timers, key=timers.__getitem__))

    def _provoke(self, node: str) -> bool:
        """Let timers run out until the server sends something. Returns False if it has none."""
        before = len(self.cluster.fresh)
        for count in range(PATIENCE):
            if len(self.cluster.fresh) > before or not self.time_out(node):
                return count > 0
        return True

    def restart(self, node: str) -> None:
        unsynced = len(self.cluster.hosts[node].unsynced)
        self.cluster.restart(node, self.rng.randrange(unsynced) if unsynced else 0)

    # ------------------------------------------------------------ taking over

    def leads(self, node: str) -> bool | None:
        """None if the server does not say."""
        role = self.cluster.hosts[node].server.status.role
        return True if role in LEADING else False if role in NOT_LEADING else None

    def learn_news(self, node: str, informed: Sequence[str]) -> None:
        """A former leader reaches one of these servers, which may tell it that it has been deposed."""
        if informed and self.leads(node) is not False and self.time_out(node):
            self.talk((node, self.rng.choice(informed)), 2)

    def take_over(self, node: str, group: Sequence[str], tries: int) -> bool:
        """Let the server's timers run out while the group hears it, until it leads or takes a request."""
        for attempt in range(tries):
            if self.leads(node):
                return True
            if attempt and self.chance(0.2):  # Some algorithms wait until several servers have lost their patience.
                for other in group[1:]:
                    self.time_out(other)
            if not self._provoke(node):
                return self.leads(node) is None
            if self.leads(node) is not None:
                self.talk(group, until_leads=node)
                continue
            self.talk(group, self.rng.choice((2, 2, 4, QUIET)))
            if self.chance(0.25) or not _is_refused(self.ask(node)):
                return True
        return bool(self.leads(node))

    # ------------------------------------------------------------ the end

    def ignorant(self) -> list[str]:
        """The servers whose disks lack the value that clients have last seen stored; none if that is not known."""
        value, hosts = self.cluster.clients.newest, self.cluster.hosts.values()
        if value is None or not any(each.has_data for each in hosts):
            return []
        text = str(value)
        found = [each.name for each in hosts if not any(text in record for record in _texts(each.disk))]
        return found if len(found) < len(hosts) else []

    def audit_if_suspicious(self) -> None:
        """Audit if a majority seems not to have what clients have seen. Each value is audited once."""
        newest = self.cluster.clients.newest
        if newest != self._audited and len(ignorant := self.ignorant()) >= self.majority:
            self.audit(ignorant, len(ignorant))
            self._audited = self.cluster.clients.newest

    def audit(self, preferred: Collection[str], candidates: int, first: str = "") -> None:
        """Let a majority go on without the others, and read everything through it.

        So many of its servers try to take over, beginning with `first`.
        """
        if self.workload in (*CONVERGENT, "election"):
            return
        self.loss = self.copies = 0
        first = first or self.rng.choice(sorted(preferred) or self.names)
        group = (
            self.around(first, self.majority, preferred) if self.allows.loses else self.around(first, len(self.names))
        )
        for node in [each for each in group if self.cluster.hosts[each].is_stalled]:
            self.restart(node)
        for node in group[:candidates]:
            if self.leads(node):  # It may have been deposed.
                self.time_out(node)
                self.talk(group)
            if self.take_over(node, group, 3) and self._is_served(node, group, READ):
                if self.workload != "lin-kv":  # A lost write may only show in what the next one gets.
                    self._is_served(node, group, WRITE)
                for _ in range(len(self.keys) - (self.workload == "lin-kv")):
                    self._is_served(node, group, READ)
                return

    def _is_served(self, node: str, group: Sequence[str], kind: str) -> bool:
        caller = self.ask(node, kind)
        if caller is None:
            return self.workload == "lock"  # Nobody there has a lock to release.
        self.talk(group)
        for _ in range(3):
            if caller.outcome is None and self.time_out(node):
                self.talk(group)
        return caller.outcome is not None and not _is_refused(caller)


def _is_refused(caller: Caller | None) -> bool:
    return caller is not None and isinstance(caller.outcome, Failed)


def _texts(disk: Image) -> Iterator[str]:
    records = chain(disk.cells.values(), *(each.records for each in disk.journals.values()))
    return (each.text for each in records if isinstance(each, Stored))
