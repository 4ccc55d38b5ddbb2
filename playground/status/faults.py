"""Names the faults that lie behind a trouble, so that a cause can begin with them: `n4 is slow, so ...`.

The caller knows its system, and says which nodes the trouble depends on. A fault elsewhere is not named, because a
reader who takes it away would still have the trouble.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from itertools import combinations

from algorithms.machine import counted
from nodes.network import Link
from nodes.node import Node
from playground.status.servers import Servers, has_slow_disk, is_slow, is_slow_link
from playground.status.words import listed, they

MOST_ENDS = 2
"""Weak links are named after their nodes if so few nodes are an end of all of them."""


def so(faults: Sequence[str], mechanism: str) -> str:
    """The faults, and then what they lead to. If none is in force any more, only what is seen remains."""
    return f"{together(faults)}, so {mechanism}" if faults else mechanism


def together(clauses: Sequence[str]) -> str:
    """`n3 is down and n4 is slow`. A comma keeps `and` apart from one that joins names."""
    if len(clauses) <= 1:
        return "".join(clauses)
    is_plain = len(clauses) == 2 and not any(" and " in clause for clause in clauses)
    return f"{', '.join(clauses[:-1])}{' and ' if is_plain else ', and '}{clauses[-1]}"


def absences(servers: Servers, missing: Sequence[str]) -> list[str]:
    """Why these servers are missing: a clause for those that are down, one for those that are cut off, and so on."""
    by_trouble: dict[str, list[str]] = {}
    for name in missing:
        by_trouble.setdefault(servers.trouble(name), []).append(name)
    return [_absence(servers, names) for names in by_trouble.values()]


def _absence(servers: Servers, names: Sequence[str]) -> str:
    return "the network is split" if servers.is_split(names) else servers.absence(names)


def queue_time(node: Node) -> int:
    """How long a message that arrives now waits for the node's processor (us). A paused node is not overloaded."""
    return 0 if node.paused else len(node.inbox) * node.service_time


def overloads(servers: Servers, among: Iterable[str], patience: int) -> list[str]:
    """A clause for the nodes that work at their usual speed, and whose queue alone makes a request slow."""
    nodes = (servers.world.node(name) for name in among if servers.runs(name))
    busy = [node.name for node in nodes if not is_slow(node) and queue_time(node) >= patience]
    if len(busy) > 1 and 2 * len(busy) > len(servers):  # Which ones they are changes from look to look.
        return ["the servers are overloaded"]
    return [they(busy, "is overloaded", "are overloaded")] if busy else []


def hindrances(servers: Servers, among: Sequence[str], clients: Collection[str] = ()) -> list[str]:
    """The faults that make these servers late, or their messages to each other and to these clients."""
    nodes = [servers.world.node(name) for name in among if servers.runs(name)]
    found = weak_links(servers, [*(node.name for node in nodes), *clients])
    if slow := [node.name for node in nodes if is_slow(node)]:
        found.append(they(slow, "is slow", "are slow"))
    if slow := [node.name for node in nodes if has_slow_disk(node)]:
        found.append(they(slow, "has a slow disk", "have slow disks"))
    return found


def weak_links(servers: Servers, among: Sequence[str]) -> list[str]:
    """A clause for the lossy links between these nodes, and one for the slow ones."""
    lossy = []
    slow = []
    for link in servers.disturbed_links():
        if link.source not in among or link.target not in among:
            continue
        if link.loss:
            lossy.append(link)
        elif is_slow_link(link):
            slow.append(link)
    if not (lossy or slow):
        return []
    own = [name for name in among if name in servers]
    return [_links_in_words(links, quality, own) for quality, links in (("lossy", lossy), ("slow", slow)) if links]


def _links_in_words(links: Sequence[Link], quality: str, servers: Sequence[str]) -> str:
    pairs = list(dict.fromkeys(tuple(sorted((link.source, link.target))) for link in links))
    if len(pairs) == 1:
        return f"the link between {listed(pairs[0])} is {quality}"
    if len(servers) > 2 and {*combinations(sorted(servers), 2)} <= {*pairs}:
        return f"all links are {quality}"
    ends = Counter(name for pair in pairs for name in pair)
    busiest = [name for name, _ in ends.most_common(MOST_ENDS)]
    for count in range(1, len(busiest) + 1):
        if all({*pair} & {*busiest[:count]} for pair in pairs) and ends[busiest[count - 1]] > 1:
            whose = f"{busiest[0]}'s links" if count == 1 else f"the links of {listed(sorted(busiest[:count]))}"
            return f"{whose} are {quality}"
    return f"{counted(len(pairs), 'link')} are {quality}"
