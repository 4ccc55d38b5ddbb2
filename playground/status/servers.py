"""Which servers of a service run and can talk to each other, as someone sees it who sees the whole cluster."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from algorithms.machine import counted
from nodes.node import Node
from nodes.work import NO_LIMIT
from nodes.world import World
from playground.status.values import HEADLINE
from playground.status.words import listed, they

SMALL = 32
"""In a cluster of more servers, it takes too long to examine every link at each look."""

CUT_OFF = "cut off"
PARTLY_CUT_OFF = "partly cut off"
SPLIT = "network is split"


def degradation(node: Node) -> str:
    """What holds back a node that runs: `disk full`, `slow` or `slow disk`; empty if nothing does."""
    if node.disk.full:
        return "disk full"
    if is_slow(node):
        return "slow"
    return "slow disk" if has_slow_disk(node) else ""


def is_slow(node: Node) -> bool:
    """Whether a fault makes it take longer for each message."""
    if node.work and any(NO_LIMIT < queue.capacity < queue.usual_capacity for queue in node.work.values()):
        return True
    return node.service_time > node.usual_service_time


def has_slow_disk(node: Node) -> bool:
    """Whether a fault makes its writes take longer."""
    return node.disk.latency > node.disk.usual_latency


class UnavailableNodes(NamedTuple):
    """Nodes that are missing for one `trouble`. If that is `SPLIT`, no side counts as the missing one."""

    trouble: str
    nodes: tuple[str, ...] = ()
    cut_off_from: tuple[str, ...] = ()

    @property
    def clause(self) -> str:
        if self.trouble == SPLIT:
            return f"the {SPLIT}"
        whence = f" from {listed(self.cut_off_from, 3)}" if self.cut_off_from else ""
        return f"{they(self.nodes, 'is', 'are', 3)} {self.trouble}{whence}"


class LinkGap(NamedTuple):
    """A node that cannot talk to some `others`. It `is_heard` if its own messages arrive."""

    node: str
    others: tuple[str, ...]
    is_heard: bool

    @property
    def clause(self) -> str:
        return f"{self.node} cannot {'hear' if self.is_heard else 'reach'} {listed(self.others)}"


class Servers:
    """The servers of `service`: its machines on all nodes but the `clients`."""

    def __init__(self, world: World, service: str, clients: Sequence[str]) -> None:
        self.world = world
        self.service = service
        self.clients = clients

    def __contains__(self, name: object) -> bool:
        return name not in self.clients

    def __iter__(self) -> Iterator[str]:
        return iter(self.names)

    def __len__(self) -> int:
        return len(self.names)

    @property
    def names(self) -> list[str]:
        """All of them, also those that are down."""
        nodes = self.world.nodes
        return [name for name, node in nodes.items() if name not in self.clients and self.service in node.factories]

    def runs(self, name: str) -> bool:
        """Whether the node's machine exists and takes turns."""
        node = self.world.nodes.get(name)
        return node is not None and self.service in node.machines and not node.paused

    def refuses(self, name: str) -> bool:
        """Whether the server's process has ended, and its operating system tells that to whoever connects."""
        node = self.world.nodes.get(name)
        transport = self.world.transport
        if node is None or transport is None or self.service in node.machines or self.service not in transport.services:
            return False
        return node.has_power and transport.services[self.service].resets

    def hears(self, listener: str, speaker: str) -> bool:
        """Whether both run, and messages pass in this direction."""
        return self.runs(listener) and self.runs(speaker) and self.world.network.carries(speaker, listener)

    def talk(self, one: str, other: str) -> bool:
        """Whether both run, and messages pass in both directions."""
        carries = self.world.network.carries
        return self.runs(one) and self.runs(other) and carries(other, one) and carries(one, other)

    def reached(self, name: str, others: Iterable[str]) -> list[str]:
        """The nodes of `others` that `name` can `talk` to, which includes itself."""
        if not self.runs(name):
            return []
        carries = self.world.network.carries
        return [other for other in others if self.runs(other) and carries(name, other) and carries(other, name)]

    def gap(self, name: str, *others: str) -> str:
        """Why they cannot `talk`: `c1 cannot reach n2 and n3`, or `c1 cannot hear n2` if its messages do arrive."""
        return self.gap_of(name, *others).clause

    def gap_of(self, name: str, *others: str) -> LinkGap:
        """The `gap` as a record."""
        return LinkGap(name, others, is_heard=all(self.hears(other, name) for other in others))

    def sides(self, among: Sequence[str]) -> list[list[str]]:
        """The nodes of `among` that run, in groups that can `talk` directly or through each other; largest first."""
        left = [name for name in among if self.runs(name)]
        found = []
        while left:
            side = [left.pop(0)]
            for name in side:  # The list grows while it is walked.
                near = dict.fromkeys(self.reached(name, left)) if left else {}
                if near:
                    side += near
                    left = [other for other in left if other not in near]
            found.append(list(filter(set(side).__contains__, among)))
        return sorted(found, key=len, reverse=True)

    def missing(self, among: Sequence[str]) -> list[str]:
        """The nodes of `among` that do not run, or that cannot talk to the one with the best connections."""
        running = [name for name in among if self.runs(name)]
        best: list[str] = []
        for name in running:
            if len(running) > SMALL and name in best:
                continue
            best = max(best, self.reached(name, running), key=len)
            if len(best) == len(running):
                break
        return [name for name in among if name not in best]

    def cuts(self, among: Sequence[str]) -> list[tuple[str, str]]:
        """Listener and speaker of each link that is cut, in one direction; none if the cluster is large."""
        if len(among) > SMALL:
            return []
        found: dict[frozenset[str], tuple[str, str]] = {}
        for speaker in among:
            for listener in among:
                if not self.world.network.carries(speaker, listener):
                    found.setdefault(frozenset((listener, speaker)), (listener, speaker))
        return list(found.values())

    def broken_link(self, among: Sequence[str]) -> str:
        """`n4 cannot hear n1`, or `talk to` if mutual, for the first of the `cuts` and those that share an end."""
        cuts = self.cuts(among)
        if not cuts:
            return ""
        listener, speaker = cuts[0]
        deaf = [name for name in among if self.runs(name) and not self.hears(name, speaker)]
        unheard = [name for name in among if self.runs(name) and not self.hears(listener, name)]
        # Name both groups if no link between them works, and otherwise only the larger one.
        if deaf and unheard and not any(self.hears(one, other) for one in deaf for other in unheard):
            listeners = deaf
            speakers = unheard
        elif len(deaf) > len(unheard):
            listeners = deaf
            speakers = [speaker]
        else:
            listeners = [listener]
            speakers = unheard
        is_mutual = not any(self.hears(other, one) for one in listeners for other in speakers)
        return f"{listed(listeners)} cannot {'talk to' if is_mutual else 'hear'} {listed(speakers or [speaker])}"

    def short_cuts(self, among: Sequence[str]) -> str:
        """A headline. It has no count, since the screen also draws the cuts of clients and of dead nodes."""
        return "a link is cut" if len(self.cuts(among)) == 1 else "links are cut"

    def full(self, among: Iterable[str]) -> list[str]:
        """The nodes of `among` that run, and can save nothing."""
        return [name for name in among if self.runs(name) and self.world.node(name).disk.full]

    def full_disks(self, among: Iterable[str]) -> str:
        """`n1 has a full disk`, for those that are `full`; empty if none is."""
        full = self.full(among)
        return they(full, "has a full disk", "have full disks") if full else ""

    def are_hindered(self, among: Sequence[str]) -> bool:
        """Whether a fault can make answers between these nodes late or lose them, even if all can `talk`."""
        links = (link for name in among for link in self.world.network.links_from[name].values())
        is_disturbed = any(link.is_disturbed and link.target in among for link in links)
        return is_disturbed or any(degradation(self.world.node(name)) for name in among)

    def first_timer(self, timer: str, among: Iterable[str]) -> tuple[int, str]:
        """When this timer runs out first on one of these servers, and on which; (0, "") if it is set on none."""
        timers = ((self.world.timer(name, self.service, timer), name) for name in among)
        return min(((running.due, name) for running, name in timers if running is not None), default=(0, ""))

    def trouble(self, name: str) -> str:
        """Why a server is missing: `down`, `stopped` while its machine is up, `paused` or `cut off`."""
        node = self.world.nodes.get(name)
        if node is None or not node.up:
            return "down"
        if self.service not in node.machines:
            return "stopped"
        return "paused" if node.paused else CUT_OFF

    def absence(self, names: Sequence[str]) -> str:
        """`n3 is down`, `n3 and n5 are cut off`, or `n3 and n5 are out of reach` if the causes differ.

        If they are half of the running servers or more, the others are named too: `n2 and n3 are cut off from n1`.
        """
        return self.absence_of(names).clause

    def absence_of(self, names: Sequence[str]) -> UnavailableNodes:
        """The `absence` as a record."""
        trouble = self._common_trouble(names, "out of reach")
        rest = self._outnumbered(names) if trouble in (CUT_OFF, PARTLY_CUT_OFF) else []
        return UnavailableNodes(trouble, tuple(names), tuple(rest))

    def absences(self, names: Sequence[str]) -> tuple[UnavailableNodes, ...]:
        """Why these nodes are missing: a record for those that are down, one for those that are cut off, and so on."""
        by_trouble: dict[str, list[str]] = {}
        for name in names:
            by_trouble.setdefault(self.trouble(name), []).append(name)
        return tuple(
            UnavailableNodes(SPLIT) if self.is_split(own) else self.absence_of(own) for own in by_trouble.values()
        )

    def awaited(self, names: Sequence[str]) -> str:
        """`n3, which is down`, or `n3 and n5, which are cut off`: the missing servers that something waits for."""
        return f"{listed(names)}, which {'is' if len(names) == 1 else 'are'} {self._common_trouble(names, 'missing')}"

    def way_back(self, names: Sequence[str]) -> str:
        """The commands that bring these missing servers back: `restart n2 n3`, or `resume n2 and heal`."""
        paused = [name for name in names if self.trouble(name) == "paused"]
        cut_off = [name for name in names if self.trouble(name) == CUT_OFF]
        full = [name for name in self.full(names) if name not in cut_off]  # A broker counts as missing then.
        down = [name for name in names if name not in (*paused, *cut_off, *full)]
        forms = ("restart {}", down), ("resume {}", paused), ("disk {} ok", full)
        commands = [form.format(" ".join(nodes)) for form, nodes in forms if nodes]
        return listed([*commands, "heal"] if cut_off else commands)

    def short_absence(self, names: Sequence[str]) -> str:
        """For a headline: `n3 down`, `2 nodes cut off`, or `network is split` if no side can speak for the others."""
        if self._outnumbered(names):
            return SPLIT if self.sides(self.names)[1:] else self.short_cuts(list(filter(self.runs, self.names)))
        trouble = self._common_trouble(names, "missing")
        if len(listed(names)) <= len("n1 and n2") and len(f"{listed(names)} {trouble}") <= HEADLINE:
            return f"{listed(names)} {trouble}"
        return f"{counted(len(names), 'node')} {trouble}"

    def is_split(self, names: Sequence[str]) -> bool:
        """Whether these missing servers run, and are so many that no side of the network can speak for the others."""
        return all(map(self.runs, names)) and bool(self._outnumbered(names)) and len(self.sides(self.names)) > 1

    def _outnumbered(self, names: Sequence[str]) -> list[str]:
        """The other servers that run, if they are no more than those of `names` that run."""
        running = list(filter(self.runs, self.names))
        rest = [name for name in running if name not in names]
        return rest if 2 * len(rest) <= len(running) else []

    def _common_trouble(self, names: Sequence[str], mixed: str) -> str:
        """The `trouble` that all these servers share, or `mixed` if theirs differ."""
        troubles = {self.trouble(name) for name in names}
        if troubles != {CUT_OFF}:
            return troubles.pop() if len(troubles) == 1 else mixed
        largest = next(iter(self.sides(self.names)), [])
        rest = self._outnumbered(names) or [name for name in largest if name not in names]
        troubles = {PARTLY_CUT_OFF if self.reached(name, rest) else CUT_OFF for name in names}
        return troubles.pop() if len(troubles) == 1 else mixed
