"""Commands as values, whichever way they were entered.

A fault refers to its row in `faults.py` and to the affected nodes or links; a request contains what a client is asked
to do. `resolve` replaces every selector by names, and only resolved commands are carried out and recorded. Times are
microseconds, shares lie in [0, 1].
"""

from __future__ import annotations

from enum import Enum

from algorithms import kv
from algorithms.machine import Record
from nodes.faults import Latency

# ---------------------------------------------------------------- which nodes


class Named(Record, frozen=True):
    name: str


class InRole(Record, frozen=True):
    """`leader(raft)`: a node whose machine of `service` has this role when the command is carried out."""

    role: str
    service: str


class Choice(Enum):
    """The other selectors. `EVERYONE` includes the clients and is for an end of a link or a side of a partition."""

    RANDOM = "random"
    MAJORITY = "majority"
    MINORITY = "minority"
    REST = "rest"
    ALL = "all"
    EVERYONE = "*"


class Some(Record, frozen=True):
    """Servers selected by `choice`, at random where several qualify."""

    choice: Choice


class PlaceSelector(Record, frozen=True):
    """`owner(x)`, `replica(x, 2)`, `partition-leader(orders/0)`: the node that a system names for this key.

    `number` counts a key's replicas from 1 on, the owner first.
    """

    place: str
    key: str
    number: int = 1


class InZone(Record, frozen=True):
    """`zone a`: the servers of this zone, and the clients that live in it."""

    zone: str


class But(Record, frozen=True):
    """`follower(raft) but n1`: what `who` selects, but never `without`."""

    who: Who
    without: Who


class AnyOf(Record, frozen=True):
    """`any 2 of rest`: this many different nodes, chosen at random among all that `who` could select."""

    number: int
    who: Who


Who = Named | InRole | PlaceSelector | InZone | Some | But | AnyOf
Group = tuple[Who, ...]

CONSUMERS = "consumers"
"""The selector of all running consumers. It is kept as a name, since a node may be called that."""
ZONE = "zone"


def without_zones(group: Group) -> Group:
    """The group if a node may be called `zone`. Then `kill zone n1` names two nodes, as it did before zones."""
    return tuple(part for who in group for part in _as_two_names(who))


def _as_two_names(who: Who) -> Group:
    match who:
        case InZone(zone):
            return Named(ZONE), Named(zone)
        case But(inner, without):
            (*before, last) = _as_two_names(inner)
            (first, *after) = _as_two_names(without)
            return *before, But(last, first), *after
        case AnyOf(number, inner):
            first, *after = _as_two_names(inner)
            return AnyOf(number, first), *after
        case _:
            return (who,)


def with_zones(group: Group) -> Group:
    """The reverse of `without_zones`, for a cluster that turns out to have no such node."""
    found: list[Who] = []
    for who in group:
        if found and (joined := _joined(found[-1], who)):
            found[-1] = joined
        else:
            found.append(who)
    return tuple(found)


def _joined(one: Who, other: Who) -> Who | None:
    """One selector, if the first ends in the word `zone` and the second begins with a name."""
    match one, other:
        case Named(word), Named(zone) if word == ZONE:
            return InZone(zone)
        case Named(), But(inner, without) if joined := _joined(one, inner):
            return But(joined, without)
        case But(inner, without), Named() if joined := _joined(without, other):
            return But(inner, joined)
        case AnyOf(number, inner), Named() if joined := _joined(inner, other):
            return AnyOf(number, joined)
        case _:
            return None


# ---------------------------------------------------------------- faults

Argument = int | float | str | Latency | None


class OnNodes(Record, frozen=True):
    """Applies the fault of this name (see `faults.description_of`) to each of `nodes`, in order."""

    fault: str
    nodes: Group
    arguments: tuple[Argument, ...] = ()


class OnLinks(Record, frozen=True):
    """Applies the fault of this name (see `faults.description_of`) to the links from each of `sources` to each of
    `targets`; with `both`, also to the reverse links. With `message` it concerns only messages of this type."""

    fault: str
    sources: Group
    targets: Group
    both: bool = False
    arguments: tuple[Argument, ...] = ()
    message: str = ""


class OnMessage(Record, frozen=True):
    """Applies the fault of this name (see `faults.description_of`) to the message under way with this number."""

    fault: str
    number: int
    arguments: tuple[int, ...] = ()


class Partition(Record, frozen=True):
    """Nodes communicate only within their group. A node in two groups is a bridge."""

    groups: tuple[Group, ...]


class HealAll(Record, frozen=True):
    """Restores every link to its initial state."""


class Calm(Record, frozen=True):
    """Ends every fault and boots the nodes that are down."""


class SetLoad(Record, frozen=True):
    """Makes all workloads send `factor` times as many requests as their settings say."""

    factor: float


class OnPoint(Record, frozen=True):
    """`fault` happens when `who` does something; see `nodes.faults.When`. `it` in the fault is that node."""

    who: Who
    trigger: str
    what: str
    fault: OnNodes | OnLinks | Partition | HealAll | Calm
    always: bool = False


# ---------------------------------------------------------------- what a client is asked for


class Reach(Record, frozen=True):
    """The quorums of one request (Dynamo 4.5): `n` replicas are asked, `r` or `w` must answer. 0 means the default."""

    n: int = 0
    r: int = 0
    w: int = 0


class PluginRequest(Record, frozen=True):
    """A request to a system from another package, such as `token: pass n2 5`. Its verbs are not reserved words.

    `Requests.commands` converts it to a record.
    """

    verb: str
    arguments: tuple[kv.Value, ...] = ()


class Several(Record, frozen=True):
    """`add 3 consumers`: a request that is given `count` times, for another node or client each time.

    Scripts and the console take it apart (`cluster.commands.several`), so a recording has only single requests.
    """

    request: Record
    count: int


class Ask(Record, frozen=True):
    """`client` sends a request to `service`. None means the first client of the spec, and the first service that
    supports the request.

    `request` is a command of an algorithm, or a record from a system's `verbs`, which may contain selectors.
    """

    request: Record
    client: str | None = None
    service: str | None = None
    reach: Reach = Reach()


Command = OnNodes | OnLinks | OnMessage | OnPoint | Partition | HealAll | Calm | SetLoad | Ask


def name_of(who: Who) -> str:
    """The node that a resolved command names."""
    assert isinstance(who, Named), f"{who} has not been resolved."
    return who.name


def names_in(group: Group) -> tuple[str, ...]:
    """The nodes that a group has by name. Its selectors are left out."""
    return tuple(who.name for who in group if isinstance(who, Named))
