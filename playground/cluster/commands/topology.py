"""Who can reach whom: the sides of a partition, and the cuts that do not separate the servers completely."""

from collections.abc import Callable, Iterable
from functools import lru_cache
from typing import NamedTuple

from nodes.world import World
from playground.cluster.session import Session
from playground.health import ServiceState
from playground.text import listed

Names = tuple[str, ...]


class Side(NamedTuple):
    """Servers that no message from other servers reaches, with the clients that reach only them."""

    servers: Names
    clients: Names = ()


class Cut(NamedTuple):
    """No message gets from any of `sources` to any of `targets`, nor back unless the cut is `one_way`."""

    sources: Names
    targets: Names
    one_way: bool


class Topology(NamedTuple):
    """A healthy network has one side and no cuts. The side that was largest comes first."""

    sides: tuple[Side, ...]
    shared: Names = ()
    """Clients that reach several sides."""
    stranded: Names = ()
    """Clients that reach no server."""
    cuts: tuple[Cut, ...] = ()
    """Cuts inside a side."""
    servers: Names = ()
    """All of them, in their order without a partition."""

    @property
    def is_split(self) -> bool:
        """Whether the servers are on several sides."""
        return len(self.sides) > 1

    @property
    def is_whole(self) -> bool:
        """Whether every machine reaches every server."""
        return not (self.is_split or self.cuts or self.stranded)

    @property
    def machines(self) -> Names:
        """From left to right."""
        return (*(name for side in self.sides for name in (*side.servers, *side.clients)), *self.shared, *self.stranded)


def voting(session: Session, services: Iterable[str]) -> ServiceState:
    """The state of the first of these services that needs a quorum, or else of the first."""
    states = [session.state(name) for name in services]
    return next((state for state in states if state.voters), states[0])


class SideLabel(NamedTuple):
    """`majority` and `3 of 5`; `minority` and `2 of 5 Raft voters without n4`."""

    word: str
    voters: str
    has_quorum: bool

    def __str__(self) -> str:
        return f"{self.word}: {self.voters}"


def side_label(state: ServiceState, servers: Names, is_planned: bool = False) -> SideLabel:
    """Only servers count that run and have a vote, and on a side that exists already, only those that work together."""
    voters = state.voters or tuple(state.servers)
    here = [name for name in voters if name in servers]
    missing = [name for name in here if not state.servers.runs(name)] if is_planned else state.servers.missing(here)
    count = len(here) - len(missing)
    word = "majority" if 2 * count > len(voters) else "half" if 2 * count == len(voters) else "minority"
    has_quorum = state.has_quorum({*here} - {*missing}) if state.voters else word == "majority"
    if has_quorum != (word == "majority"):  # Flexible or joint quorums.
        word = "quorum" if has_quorum else "no quorum"
    troubles = set(map(state.servers.trouble, missing))
    is_its_own = state.voters and (len(voters) < len(state.servers) or "stopped" in troubles)
    whose = f" {state.title.removeprefix('the ') or state.service} voters" if is_its_own else ""
    # The label stands over all servers of the side, so it names those that its count leaves out.
    without = f" without {listed(missing)}" if missing else ""
    return SideLabel(word, f"{count} of {len(voters)}{whose}{without}", has_quorum)


def topology_of(world: World, servers: Names, clients: Names, first_servers: Names = ()) -> Topology:
    """Servers that were added to the `first_servers` make no side larger, so that they move none."""
    links = (
        link
        for outgoing_links in world.network.links_from.values()
        for link in outgoing_links.values()
        if not link.plain
    )
    blocked = frozenset((link.source, link.target) for link in links if link.blocked)
    return arrange(servers, clients, blocked, first_servers)


@lru_cache(maxsize=32)
def arrange(servers: Names, clients: Names, blocked: frozenset[tuple[str, str]], first_servers: Names = ()) -> Topology:
    """The topology in which the `blocked` links, each from a source to a target, pass nothing."""

    def touch(one: str, other: str) -> bool:
        return (one, other) not in blocked or (other, one) not in blocked

    groups = sorted(_connected(servers, touch), key=lambda group: -len({*group} & {*(first_servers or servers)}))
    reached = {client: [group for group in groups if any(touch(client, name) for name in group)] for client in clients}
    sides = tuple(Side(group, tuple(client for client in clients if reached[client] == [group])) for group in groups)
    in_touch = (Side(group, tuple(client for client in clients if group in reached[client])) for group in groups)
    cuts = (cut for side in in_touch for cut in _cuts(side, blocked))
    shared = tuple(client for client in clients if len(reached[client]) > 1)
    return Topology(sides, shared, tuple(client for client in clients if not reached[client]), tuple(cuts), servers)


def _connected(servers: Names, touch: Callable[[str, str], bool]) -> list[Names]:
    """The connected components, each in the order of `servers`."""
    left = list(servers)
    groups = []
    while left:
        found = [left.pop(0)]
        for name in found:  # The list grows while it is walked.
            found += [peer for peer in left if touch(name, peer)]
            left = [server for server in left if server not in found]
        groups.append(tuple(server for server in servers if server in found))
    return groups


def _cuts(side: Side, blocked: frozenset[tuple[str, str]]) -> list[Cut]:
    """Sources that miss the same targets in the same way form one cut."""
    names = (*side.servers, *side.clients)
    found: dict[tuple[Names, bool], list[str]] = {}
    for place, source in enumerate(names):
        lost = [target for target in names if (source, target) in blocked and not {source, target} <= {*side.clients}]
        one_way = tuple(target for target in lost if (target, source) not in blocked)
        both_ways = tuple(target for target in lost if target not in one_way and target in names[place:])
        for targets, is_one_way in ((both_ways, False), (one_way, True)):
            if targets:
                found.setdefault((targets, is_one_way), []).append(source)
    return [Cut(tuple(sources), targets, one_way) for (targets, one_way), sources in found.items()]
