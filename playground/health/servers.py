"""Determines which servers of a service are running and can reach each other, and describes those that cannot.

`Servers` reads the simulated world directly, so it knows of a crash or a cut link before any server has detected it.
Service states and narrators use it for their status text. Its methods return facts (`runs`, `talk`, `missing`), or
format them as a *clause* that the caller builds into a sentence (`gap`, `absence`) or as a short *headline*
(`short_absence`).

A server *runs* if its process is up and not paused. Two nodes can *talk* if both run and messages pass in both
directions. A server is *missing* if it does not run or cannot talk to the others, and its *trouble* is the reason, such
as "down" or "cut off" (partitioned). Links can be cut in one direction only: a *listener* *hears* a *speaker* if
messages pass from the speaker to the listener.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import product
from typing import NamedTuple

from algorithms.machine import counted
from nodes.node import Node
from nodes.work import NO_LIMIT
from nodes.world import World
from playground.health.values import HEADLINE
from playground.text import listed, they

MAX_NODES_FOR_LINK_SCAN = 32
"""The largest cluster in which every link is examined. The cost is quadratic, and is paid at each sample."""
_MAX_NAMES = 3
"""The number of nodes after which a clause about unavailable nodes may shorten its list."""
_MAX_SUBJECT_LENGTH = len("n1 and n2")
"""The longest list of names in a headline, in characters. A longer one is replaced by a count."""

# Troubles. They are displayed as they are, and also compared.
CUT_OFF = "cut off"
"""The server runs, so only the network can be why it is missing."""
PARTLY_CUT_OFF = "partly cut off"
"""The server is cut off, but can still talk to some of the others."""
SPLIT = "network is split"
"""The servers that are cut off are not a minority, so neither side is called the missing one."""
_PAUSED = "paused"


def degradation(node: Node) -> str:
    """Return what degrades a running node: `disk full`, `slow` or `slow disk`; empty if nothing does."""
    if node.disk.full:
        return "disk full"
    if is_slow(node):
        return "slow"
    return "slow disk" if has_slow_disk(node) else ""


def is_slow(node: Node) -> bool:
    """Return whether a fault has lowered the node's capacity or raised its processing time per message."""
    # `NO_LIMIT` is 0, which means unlimited and not the lowest capacity.
    if node.work and any(NO_LIMIT < queue.capacity < queue.usual_capacity for queue in node.work.values()):
        return True
    return node.service_time > node.usual_service_time


def has_slow_disk(node: Node) -> bool:
    """Return whether a fault has raised the latency of the node's disk."""
    return node.disk.latency > node.disk.usual_latency


class UnavailableNodes(NamedTuple):
    """Nodes that are missing for the same reason. If `trouble` is `SPLIT`, no side counts as the missing one."""

    trouble: str
    nodes: tuple[str, ...] = ()
    cut_off_from: tuple[str, ...] = ()
    """The other running servers, if the `nodes` are cut off and the others are not a majority."""

    @property
    def clause(self) -> str:
        """A description such as `n3 is down` or `n2 and n3 are cut off from n1`."""
        if self.trouble == SPLIT:
            return f"the {SPLIT}"
        clause = f"{they(self.nodes, 'is', 'are', _MAX_NAMES)} {self.trouble}"
        if self.cut_off_from:
            clause += f" from {listed(self.cut_off_from, _MAX_NAMES)}"
        return clause


class LinkGap(NamedTuple):
    """A node that cannot talk to some `others`. `is_heard` is true if its own messages still reach them all."""

    node: str
    others: tuple[str, ...]
    is_heard: bool

    @property
    def clause(self) -> str:
        """A description such as `c1 cannot reach n2`."""
        verb = "hear" if self.is_heard else "reach"
        return f"{self.node} cannot {verb} {listed(self.others)}"


class Servers:
    """A live, read-only view of the servers of `service`, which are its machines on all nodes except `clients`.

    Nothing is cached, so one instance stays valid throughout a run. Iterating yields the servers' `names`. Queries
    about particular nodes, such as `runs` and `talk`, accept clients too.
    """

    def __init__(self, world: World, service: str, clients: Sequence[str]) -> None:
        self.world = world
        self.service = service
        self.clients = clients

    def __contains__(self, name: object) -> bool:
        """Return whether `name` is not a client. Unlike iteration, this does not check that the node has a server."""
        return name not in self.clients

    def __iter__(self) -> Iterator[str]:
        return iter(self.names)

    def __len__(self) -> int:
        return len(self.names)

    @property
    def names(self) -> list[str]:
        """The names of all servers, including those that are down."""
        nodes = self.world.nodes
        return [name for name, node in nodes.items() if name not in self.clients and self.service in node.factories]

    # ------------------------------------------------------------ who runs, and who can talk

    def runs(self, name: str) -> bool:
        """Return whether the service's process on this node is up and not paused."""
        node = self.world.nodes.get(name)
        return node is not None and self.service in node.machines and not node.paused

    def refuses(self, name: str) -> bool:
        """Return whether connections to this server are refused, because its process has ended but its host is up."""
        node = self.world.nodes.get(name)
        transport = self.world.transport
        if node is None or transport is None or self.service in node.machines or self.service not in transport.services:
            return False
        return node.has_power and transport.services[self.service].resets

    def hears(self, listener: str, speaker: str) -> bool:
        """Return whether both nodes run, and messages pass from `speaker` to `listener`."""
        return self.runs(listener) and self.runs(speaker) and self.world.network.carries(speaker, listener)

    def talk(self, one: str, other: str) -> bool:
        """Return whether both nodes run, and messages pass in both directions."""
        carries = self.world.network.carries
        return self.runs(one) and self.runs(other) and carries(other, one) and carries(one, other)

    def reached(self, name: str, others: Iterable[str]) -> list[str]:
        """Return the nodes of `others` that `name` can talk to, including `name` itself if it is among them."""
        if not self.runs(name):
            return []
        carries = self.world.network.carries
        return [other for other in others if self.runs(other) and carries(name, other) and carries(other, name)]

    def gap(self, name: str, *others: str) -> str:
        """Describe a broken connection: `c1 cannot reach n2`, or `c1 cannot hear n2` if c1's messages do arrive."""
        return self.gap_of(name, *others).clause

    def gap_of(self, name: str, *others: str) -> LinkGap:
        """Return the broken connection between `name` and `others` as a `LinkGap`."""
        return LinkGap(name, others, is_heard=all(self.hears(other, name) for other in others))

    def sides(self, among: Sequence[str]) -> list[list[str]]:
        """Group the running nodes of `among` into the sides of a network partition, largest first.

        The nodes of one side can talk to each other directly or through other nodes of that side.
        """
        unvisited = [name for name in among if self.runs(name)]
        sides = []
        while unvisited:
            side = [unvisited.pop(0)]
            for name in side:  # A breadth-first search: the list grows during the loop.
                if not unvisited:
                    break
                neighbours = dict.fromkeys(self.reached(name, unvisited))
                if neighbours:
                    side += neighbours
                    unvisited = [other for other in unvisited if other not in neighbours]
            members = set(side)
            sides.append([name for name in among if name in members])
        return sorted(sides, key=len, reverse=True)

    def missing(self, among: Sequence[str]) -> list[str]:
        """Return the nodes of `among` that do not run, or that cannot talk to the best-connected node.

        With more than `MAX_NODES_FOR_LINK_SCAN` running nodes this is an approximation: a node that the best one so far
        reaches is not tried itself.
        """
        running = [name for name in among if self.runs(name)]
        most_reached: list[str] = []
        for name in running:
            if len(running) > MAX_NODES_FOR_LINK_SCAN and name in most_reached:
                continue
            reached = self.reached(name, running)
            if len(reached) > len(most_reached):
                most_reached = reached
            if len(most_reached) == len(running):
                break
        return [name for name in among if name not in most_reached]

    def cuts(self, among: Sequence[str]) -> list[tuple[str, str]]:
        """Return a (listener, speaker) pair for each cut link between these nodes.

        A link that is cut in both directions is listed once. With more than `MAX_NODES_FOR_LINK_SCAN` nodes, the result
        is always empty.
        """
        if len(among) > MAX_NODES_FOR_LINK_SCAN:
            return []
        cut_by_pair: dict[frozenset[str], tuple[str, str]] = {}
        for speaker in among:
            for listener in among:
                if not self.world.network.carries(speaker, listener):
                    cut_by_pair.setdefault(frozenset((listener, speaker)), (listener, speaker))
        return list(cut_by_pair.values())

    def broken_link(self, among: Sequence[str]) -> str:
        """Describe the first cut link, together with those that share one of its ends; empty if no link is cut.

        The clause reads `n4 cannot hear n1`, or `n4 cannot talk to n1` if both directions are cut.
        """
        cuts = self.cuts(among)
        if not cuts:
            return ""
        listener, speaker = cuts[0]

        # Widen the link to all nodes that cannot hear its speaker, and to all that its listener cannot hear.
        deaf = [name for name in among if self.runs(name) and not self.hears(name, speaker)]
        unheard = [name for name in among if self.runs(name) and not self.hears(listener, name)]

        # Name both groups if no link between them works, and otherwise only the larger one.
        if deaf and unheard and not self._any_hears(deaf, unheard):
            listeners = deaf
            speakers = unheard
        elif len(deaf) > len(unheard):
            listeners = deaf
            speakers = [speaker]
        else:
            listeners = [listener]
            speakers = unheard

        verb = "hear" if self._any_hears(speakers, listeners) else "talk to"
        return f"{listed(listeners)} cannot {verb} {listed(speakers or [speaker])}"

    def _any_hears(self, listeners: Sequence[str], speakers: Sequence[str]) -> bool:
        return any(self.hears(listener, speaker) for listener, speaker in product(listeners, speakers))

    def cut_links_headline(self, among: Sequence[str]) -> str:
        """Return a headline for cut links.

        It has no count, because the dashboard also draws the cut links of clients and of crashed nodes.
        """
        return "a link is cut" if len(self.cuts(among)) == 1 else "links are cut"

    # ------------------------------------------------------------ disks, slowness and timers

    def full(self, among: Iterable[str]) -> list[str]:
        """Return the running nodes of `among` whose disks are full."""
        return [name for name in among if self.runs(name) and self.world.node(name).disk.full]

    def full_disks(self, among: Iterable[str]) -> str:
        """Return a clause such as `n1 has a full disk`; empty if no running node of `among` has one."""
        full = self.full(among)
        return they(full, "has a full disk", "have full disks") if full else ""

    def are_hindered(self, among: Sequence[str]) -> bool:
        """Return whether a fault can delay or lose responses between these nodes, even if all of them can talk."""
        for name in among:
            links = self.world.network.links_from[name].values()
            if any(link.is_disturbed and link.target in among for link in links):
                return True
        return any(degradation(self.world.node(name)) for name in among)

    def first_timer(self, timer: str, among: Iterable[str]) -> tuple[int, str]:
        """Return when and on which of these servers the named timer first expires; (0, "") if it is set on none."""
        expiries = []
        for name in among:
            pending = self.world.timer(name, self.service, timer)
            if pending is not None:
                expiries.append((pending.due, name))
        return min(expiries, default=(0, ""))

    # ------------------------------------------------------------ describing missing servers

    def trouble(self, name: str) -> str:
        """Return why a missing server is missing: `down`, `stopped` (its host is up), `paused` or `cut off`.

        The caller must know that the server is missing: the result is `cut off` for every server that runs.
        """
        node = self.world.nodes.get(name)
        if node is None or not node.up:
            return "down"
        if self.service not in node.machines:
            return "stopped"
        return _PAUSED if node.paused else CUT_OFF

    def absence(self, names: Sequence[str]) -> str:
        """Describe missing servers: `n3 is down`, or `n3 and n5 are out of reach` if the causes differ.

        If they are cut off and make up at least half of the running servers, the others are named too:
        `n2 and n3 are cut off from n1`.
        """
        return self.absence_of(names).clause

    def absence_of(self, names: Sequence[str]) -> UnavailableNodes:
        """Return the missing servers with their common trouble, for callers that need more than the clause."""
        trouble = self._common_trouble(names, "out of reach")
        others = self._others_unless_majority(names) if trouble in (CUT_OFF, PARTLY_CUT_OFF) else []
        return UnavailableNodes(trouble, tuple(names), tuple(others))

    def absences(self, names: Sequence[str]) -> tuple[UnavailableNodes, ...]:
        """Group missing nodes by cause: one record for those that are down, one for those cut off, and so on."""
        by_trouble: dict[str, list[str]] = {}
        for name in names:
            by_trouble.setdefault(self.trouble(name), []).append(name)

        absences = []
        for group in by_trouble.values():
            absences.append(UnavailableNodes(SPLIT) if self.is_split(group) else self.absence_of(group))
        return tuple(absences)

    def awaited(self, names: Sequence[str]) -> str:
        """Describe missing servers as the object of "waiting for", such as `n3, which is down`."""
        verb = "is" if len(names) == 1 else "are"
        trouble = self._common_trouble(names, "missing")
        return f"{listed(names)}, which {verb} {trouble}"

    def recovery_commands(self, names: Sequence[str]) -> str:
        """Return the commands that bring missing servers back, such as `restart n2 n3` or `resume n2 and heal`."""
        paused = [name for name in names if self.trouble(name) == _PAUSED]
        cut_off = [name for name in names if self.trouble(name) == CUT_OFF]
        full = [name for name in self.full(names) if name not in cut_off]  # A full disk can make a broker missing.
        down = [name for name in names if name not in (*paused, *cut_off, *full)]

        templates = (
            ("restart {}", down),
            ("resume {}", paused),
            ("disk {} ok", full),
        )
        commands = [template.format(" ".join(nodes)) for template, nodes in templates if nodes]
        if cut_off:
            commands.append("heal")
        return listed(commands)

    def short_absence(self, names: Sequence[str]) -> str:
        """Return a headline for missing servers, such as `n3 down`, `2 nodes cut off` or `network is split`."""
        if self._others_unless_majority(names):  # No side is the cluster, so the headline is about the network.
            if len(self.sides(self.names)) > 1:
                return SPLIT
            return self.cut_links_headline(list(filter(self.runs, self.names)))

        trouble = self._common_trouble(names, "missing")
        subject = listed(names)
        headline = f"{subject} {trouble}"
        if len(subject) <= _MAX_SUBJECT_LENGTH and len(headline) <= HEADLINE:
            return headline
        return f"{counted(len(names), 'node')} {trouble}"

    def is_split(self, names: Sequence[str]) -> bool:
        """Return whether the network is partitioned, and these missing servers all run and are not a minority."""
        if not all(map(self.runs, names)) or not self._others_unless_majority(names):
            return False
        return len(self.sides(self.names)) > 1

    def _others_unless_majority(self, names: Sequence[str]) -> list[str]:
        """Return the other running servers, provided that they make up at most half of all that run; else nothing.

        A majority counts as the cluster, so "n3 is cut off" is clear by itself. Without one, the text must name the
        other side too.
        """
        running = list(filter(self.runs, self.names))
        others = [name for name in running if name not in names]
        return others if 2 * len(others) <= len(running) else []

    def _common_trouble(self, names: Sequence[str], fallback: str) -> str:
        """Return the `trouble` that all these servers share, or `fallback` if they differ.

        A server that is cut off but still reaches some of the others counts as `PARTLY_CUT_OFF`.
        """
        troubles = {self.trouble(name) for name in names}
        if troubles == {CUT_OFF}:
            largest_side = next(iter(self.sides(self.names)), [])
            others = self._others_unless_majority(names) or [name for name in largest_side if name not in names]
            troubles = set()
            for name in names:
                troubles.add(PARTLY_CUT_OFF if self.reached(name, others) else CUT_OFF)
        return troubles.pop() if len(troubles) == 1 else fallback
