"""The table of the faults that any cluster can have. A system may add its own (`FaultModel.faults`).

They stay within the fault model of consensus algorithms: crashes and restarts, disks that fail or are slow, wrong
clocks, and links that do anything to a packet but change it. No disk is wiped, and a node whose disk lies about syncs
never loses power. A server that forgets what it has promised is outside that model (Raft, paper section 5.2 and
Figure 2, "persistent state"), so losing an acknowledged write would not be a bug.
"""

from collections.abc import Callable, Iterable
from typing import Literal, NamedTuple

from algorithms.units import MS
from nodes.faults import Exponential, Uniform
from playground.model import (
    Argument,
    Ask,
    Command,
    Group,
    HealAll,
    Named,
    OnLinks,
    OnNodes,
    Partition,
    nodes_of,
    verb_of,
)
from playground.model.catalogue import PROGRAM
from playground.nemesis.choices import Choices

Arguments = tuple[Argument, ...]


class Kind(NamedTuple):
    """A kind of fault. `name` is how scenarios and options call it; `begin` and `end` are verbs of commands."""

    name: str
    hits: Literal["server", "client", "link", "network"]
    begin: str
    end: str
    summary: str
    amount: Callable[[Choices], Arguments] | None = None
    """Draws the arguments of `begin`."""
    swarm_amount: Callable[[Choices], Arguments] | None = None
    """Replaces `amount` in a swarm, which prefers small values."""
    restored: Arguments = ()
    """The arguments of `end`."""
    takes_out: bool = False
    """Whether its victims count against the fault budget."""
    is_late: bool = False
    """Whether it makes servers disagree about how far things have come."""
    is_one_way: bool = False
    picks_a_message: bool = False
    """Whether it concerns one type of message only."""
    comes_with: str = ""
    """A scenario cannot list such a kind. It takes part, except in `uniform`, wherever this other kind is permitted."""
    of_leader: str = ""
    """It is this other kind, aimed at the leader."""


def _latency(choices: Choices) -> Arguments:
    if choices.sometimes(0.5):
        return (Exponential(choices.milliseconds(2, 100), MS),)
    shortest = choices.milliseconds(1, 50)
    return (Uniform(shortest, shortest + choices.milliseconds(0, 150)),)


# Random numbers refer to the rows by their places, so a new one goes last.
_TABLE = (
    Kind("kill", "server", "kill", "restart", "a server crashes, and restarts later", takes_out=True),
    Kind("kill-leader", "server", "kill", "restart", "the leader crashes", of_leader="kill"),
    Kind("power-loss", "server", "power-loss", "restart", "a crash that loses unsynced writes", takes_out=True),
    Kind("bounce", "server", "restart", "", "a server crashes, and restarts immediately"),
    Kind("pause", "server", "pause", "resume", "a server's process is suspended", takes_out=True),
    Kind("pause-leader", "server", "pause", "resume", "the leader's process is suspended", of_leader="pause"),
    Kind(
        "slow-node", "server", "slow-node", "slow-node", "a server takes up to 20 ms to handle each event",
        amount=lambda it: (it.between(100, 20 * MS),),
        swarm_amount=lambda it: (it.scaled(100, 10 * MS),),
        restored=(None,),
    ),
    Kind(
        "skew", "server", "skew", "", "a wall clock jumps by up to 500 ms",
        amount=lambda it: (it.milliseconds(-500, 500),),
    ),
    Kind(
        "drift", "server", "drift", "drift", "a clock runs up to 10% fast or slow",
        amount=lambda it: (it.between(-100_000, 100_000),),
        restored=(0,),
    ),
    Kind(
        "slow-disk", "server", "disk slow", "disk ok", "a disk sync takes up to 500 ms",
        amount=lambda it: (it.milliseconds(5, 500),),
        swarm_amount=lambda it: (it.scaled(10 * MS, 500 * MS),),
    ),
    Kind("failing-disk", "server", "disk fail", "restart", "a failed disk write crashes a server", takes_out=True),
    Kind("lying-disk", "server", "disk lie", "disk honest", "syncs succeed without making data durable"),
    Kind("halves", "network", "partition", "heal", "a partition isolates a minority", takes_out=True),
    Kind("leader-in-minority", "network", "partition", "heal", "the leader is in a minority", of_leader="halves"),
    Kind("bridge", "network", "partition", "heal", "only one server reaches both sides of a partition"),
    Kind("isolate", "server", "isolate", "heal", "a server is isolated from the other servers", takes_out=True),
    Kind("deaf-leader", "network", "cut", "heal", "the leader can send, but not receive", of_leader="deafen"),
    Kind("cut", "link", "cut", "heal", "links are cut"),
    Kind("one-way-cut", "link", "cut", "heal", "links are cut in one direction", is_one_way=True),
    Kind(
        "slow-link", "link", "slow", "heal", "packets are up to 400 ms late",
        amount=lambda it: (it.milliseconds(5, 400),),
    ),
    Kind("delay", "link", "delay", "heal", "latencies vary widely", amount=_latency),
    Kind("lose", "link", "lose", "heal", "up to 80% of packets are lost", amount=lambda it: (it.between(5, 80) / 100,)),
    Kind(
        "duplicate", "link", "duplicate", "heal", "packets arrive twice",
        amount=lambda it: (it.between(5, 100) / 100,),
    ),
    Kind(
        "reorder", "link", "reorder", "heal", "packets overtake each other",
        amount=lambda it: (it.between(5, 90) / 100, it.milliseconds(1, 200)),
    ),
    Kind(
        "limit", "link", "limit", "heal", "the bandwidth of links is limited",
        amount=lambda it: (it.between(1, 50) * 1_000, it.between(2, 64) * 1_000),
    ),
    Kind(
        "mute", "link", "cut", "heal", "a server cannot send",
        takes_out=True, is_one_way=True, comes_with="one-way-cut",
    ),
    Kind(
        "deafen", "link", "cut", "heal", "a server cannot receive",
        takes_out=True, is_one_way=True, comes_with="one-way-cut",
    ),
    Kind("swizzle", "link", "cut", "heal", "cut-off servers return one by one", takes_out=True, comes_with="cut"),
    Kind(
        "lose-kind", "link", "cut", "heal", "one type of message is lost",
        is_late=True, picks_a_message=True, comes_with="lose",
    ),
    Kind(
        "slow-kind", "link", "slow", "heal", "one type of message is late",
        is_late=True, picks_a_message=True, comes_with="reorder",
    ),
    Kind("strobe", "server", "skew", "", "a wall clock jumps back and forth", comes_with="skew"),
    Kind("full-disk", "server", "disk full", "disk ok", "a disk is full", takes_out=True, comes_with="failing-disk"),
    Kind("client-crash", "client", "kill", "restart", "a client crashes", comes_with="kill"),
    Kind("client-pause", "client", "pause", "resume", "a client stands still", comes_with="pause"),
    Kind("client-cut", "client", "cut", "heal", "a client is cut off", comes_with="cut"),
    Kind("hold", "link", "hold", "release", "packets must wait", is_late=True, is_one_way=True, comes_with="reorder"),
    Kind(
        "hold-kind", "link", "hold", "release", "one type of message is held back",
        is_late=True, picks_a_message=True, comes_with="reorder",
    ),
    Kind(
        "echo", "link", "duplicate", "heal", "copies of one type of message arrive much later",
        is_late=True, picks_a_message=True, comes_with="duplicate",
    ),
)  # fmt: skip

KINDS = {kind.name: kind for kind in _TABLE}
BY_VERB = {kind.begin: kind for kind in reversed(_TABLE) if not kind.of_leader}
"""The plain kind that each verb begins."""

LISTED = tuple(kind.name for kind in _TABLE if not kind.comes_with)
"""The kinds that a scenario can list."""
OF_LEADERS = tuple(kind for kind in LISTED if KINDS[kind].of_leader)
"""These kinds require a service with a leader."""
OF_ALL = tuple(kind for kind in LISTED if kind not in OF_LEADERS)
"""These kinds are possible in every cluster."""

SHUT_DOWN = "shut down"
"""The verb of the request that sends a program SIGTERM. It begins a fault, which a restart ends."""

PARTITIONS = ("halves", "bridge", "isolate")
GROUPS = {
    "partition": PARTITIONS,
    "network": ("cut", "one-way-cut", "slow-link", "delay", "lose", "duplicate", "reorder"),
    "crash": ("kill", "power-loss", "bounce", "slow-disk"),
}
"""Words for several kinds."""


def named(names: Iterable[str]) -> Group:
    return tuple(map(Named, names))


def takes_out(kind: str) -> bool:
    """Like `Kind.takes_out`. A system's own kinds have no row, and do not count."""
    return kind in KINDS and KINDS[kind].takes_out


def ending(command: Command) -> Command | None:
    """The command that ends this one; None if it begins no fault, or one that needs no end."""
    if isinstance(command, Partition):
        return HealAll()
    if isinstance(command, Ask) and command.service == PROGRAM and verb_of(command.request) == SHUT_DOWN:
        return OnNodes("restart", tuple(nodes_of(command.request)))
    kind = BY_VERB.get(command.fault) if isinstance(command, OnNodes | OnLinks) else None
    if kind is None or not kind.end:
        return None
    if isinstance(command, OnLinks):
        return OnLinks(kind.end, command.sources, command.targets, command.both, (), command.message)
    assert isinstance(command, OnNodes), "Only these two have a verb."
    end = OnNodes(kind.end, command.nodes, kind.restored)
    return None if end == command else end
