"""All faults, as values. `World.inject` carries them out.

A fault names its nodes and links; selectors such as "the leader" are resolved before. Times are microseconds,
probabilities are in [0, 1], and links are directed, from `source` to `target`.

A new fault joins the union of its group, at the end of this file. `SlowDisk` and `Lose` are short examples.

| group | is carried out in | `Calm` ends it in |
| --- | --- | --- |
| `DiskFault` | `Disk.disturb`; `Disk.attempt` decides what becomes of a write | `Disk.mend` |
| `LinkFault` | `Link.disturb`, which sets a slot, and `Link._carry`, which reads it | `Link.mend` |
| `ClockFault` | `World._mistime` and `Clock.disturb` | `World._calm` |
| `LifeFault` | `World._strike`; end a life with `_crash`, which tells the observers | `World._calm` |

A fault of links also joins the union in `OfKind`, and must count in `Link.disordered`, or packets take the fast path
past it. So that `why` can name it, add it to `DELAYING` if it delays packets. If it loses them, add the reason that
`_carry` returns to `LOSING` in `losses.py`. Users read it, and it is part of digests. A loss that does not depend on
the traffic also counts in `Link.undelivered` and `Link.is_lossy`. One that does, like that of `Limit`, has a known
flaw: the screen takes the link for working. A check that expects progress must excuse it, as `no-stalled-reader` does.

If a fault makes work take longer, `remnants.py` must plan that work again when the fault is lifted.

A lasting fault of a disk or a clock may deserve a word in the inspector (`tui/capture/tree.py`). Random faults do not
use a new kind: that would change the runs of the released profiles, so only a new profile may draw it.
"""

from __future__ import annotations

from msgspec import field

from algorithms.machine import Record

# ---------------------------------------------------------------- how long a packet takes


class Constant(Record, frozen=True):
    """The same latency for every packet."""

    latency: int


class Uniform(Record, frozen=True):
    """A latency in [shortest, longest], uniformly distributed."""

    shortest: int
    longest: int


class Exponential(Record, frozen=True):
    """`floor` plus an exponentially distributed time with mean `mean`, which has a long tail."""

    mean: int
    floor: int = 0


Latency = Constant | Uniform | Exponential

# ---------------------------------------------------------------- nodes


class Kill(Record, frozen=True):
    """Kill the process. Everything that it wrote stays, synced or not, because the operating system has it."""

    node: str


class PowerLoss(Record, frozen=True):
    """Cut the power. Of the writes that were not synced only a prefix survives, perhaps with a torn last record."""

    node: str


class ShutDown(Record, frozen=True):
    """End the process in an orderly way. Each service that can is asked to hand over and to stop, with `Terminate`.

    A `Kill` follows when they have, or after `World.grace` at the latest, as a service manager would send one.
    """

    node: str


GRACE = 5_000_000
"""How long the services of a node usually get to shut down (us)."""


class Restart(Record, frozen=True):
    """Boot the node from its disk. If it is up, it is killed first."""

    node: str


class Pause(Record, frozen=True):
    """Stop the process for a while (SIGSTOP, a long garbage collection). What arrives must wait."""

    node: str


class Resume(Record, frozen=True):
    """Let a paused process continue."""

    node: str


class StopService(Record, frozen=True):
    """End the machine of one service, as `Kill` does with all. What it wrote stays on the disk."""

    node: str
    service: str


class StartService(Record, frozen=True):
    """Start the machine of a service again from the disk, on a node that is up."""

    node: str
    service: str


class SlowNode(Record, frozen=True):
    """Let each turn of the node take `service_time`. None restores the initial one."""

    node: str
    service_time: int | None


class Skew(Record, frozen=True):
    """Set the node's wall clock to `offset` ahead of true time, as NTP or an operator does.

    With `monotonic` the monotonic clock jumps there too. It promises not to, but a restored virtual machine can break
    that promise. Timers that are set keep their length in any case.
    """

    node: str
    offset: int
    monotonic: bool = False


class Drift(Record, frozen=True):
    """Let the node's clock run fast by `ppm` parts per million, or slow if that is negative.

    Timers that are set keep their length, unless a slow clock has stretched them by much.
    `ppm` must be above -1,000,000.
    """

    node: str
    ppm: int


# ---------------------------------------------------------------- disks


class SlowDisk(Record, frozen=True):
    """Let each sync take `latency`. None restores the initial one."""

    node: str
    latency: int | None


class FailDisk(Record, frozen=True):
    """Let the next write fail. The node then ends its own life, because it cannot trust its disk any more."""

    node: str


class LyingDisk(Record, frozen=True):
    """Let syncs return without making anything durable, like a volatile cache."""

    node: str
    lying: bool = True


class CorruptDisk(Record, frozen=True):
    """Flip a bit in one durable record, of a cell or journal with the word `place` in its name if that is given.

    Every record has a checksum, which is compared when a booting service reads its files. A node with a wrong one does
    not start, as etcd and ZooKeeper do not. A machine that runs does not notice: it has its data in memory.
    """

    node: str
    place: str = ""


class UnreadableDisk(Record, frozen=True):
    """Let every read fail. Services read when they start, so none starts; one that runs does not notice."""

    node: str


class FullDisk(Record, frozen=True):
    """Leave no room for further writes. The process stays alive and keeps them in memory until there is room.

    Whatever follows such a write waits with it, so nothing is acknowledged that the disk has not taken.
    """

    node: str


class MendDisk(Record, frozen=True):
    """End all faults of the disk. A flipped bit is restored."""

    node: str


class WipeDisk(Record, frozen=True):
    """Erase the disk. The node must be down."""

    node: str


# ---------------------------------------------------------------- links


class Partition(Record, frozen=True):
    """Separate groups of nodes. A node that is in two groups can reach both.

    It replaces an earlier partition. Nodes that are in no group, such as clients, can reach all others.
    """

    groups: tuple[tuple[str, ...], ...]


class Cut(Record, frozen=True):
    """Cut the link in this direction. Packets under way are lost."""

    source: str
    target: str


class Mute(Record, frozen=True):
    """Cut every link from the node. It still hears the others."""

    node: str


class Deafen(Record, frozen=True):
    """Cut every link to the node. The others still hear it."""

    node: str


class Delay(Record, frozen=True):
    """Change the latency of the link. None restores the initial one."""

    source: str
    target: str
    latency: Latency | None


class Slow(Record, frozen=True):
    """Let every packet take `extra` longer. 0 ends that."""

    source: str
    target: str
    extra: int


class Lose(Record, frozen=True):
    """Lose packets with this probability."""

    source: str
    target: str
    probability: float


class Duplicate(Record, frozen=True):
    """Deliver packets twice with this probability."""

    source: str
    target: str
    probability: float


class Reorder(Record, frozen=True):
    """Delay packets by up to `window` with this probability. Only these can be overtaken by later ones."""

    source: str
    target: str
    probability: float
    window: int


class Limit(Record, frozen=True):
    """Limit the bandwidth of the link; 0 is no limit. A packet that does not fit into the queue is lost."""

    source: str
    target: str
    bytes_per_second: int
    queue: int = 65_536


class Hold(Record, frozen=True):
    """Keep all packets back, also those under way, until the link is released, healed or cut."""

    source: str
    target: str


class Release(Record, frozen=True):
    """End a `Hold`. What was held arrives now, in order."""

    source: str
    target: str


class HealLink(Record, frozen=True):
    """Restore the link to its initial state in this direction. What was held arrives now."""

    source: str
    target: str


class OfKind(Record, frozen=True):
    """Let a fault of a link concern only one kind of message.

    `kind` is the name of the message's type. Such messages can be overtaken by others, but not by each other.
    """

    kind: str
    fault: Cut | Delay | Slow | Lose | Duplicate | Reorder | Limit | Hold | Release | HealLink

    @property
    def source(self) -> str:
        """Where the link begins."""
        return self.fault.source

    @property
    def target(self) -> str:
        """Where the link ends."""
        return self.fault.target


class Heal(Record, frozen=True):
    """Restore all links to their initial state. Nodes, disks and clocks stay as they are.

    The queue of a limited link drains at once. `remnants.py` says what becomes of packets on a slow link.
    """


class Calm(Record, frozen=True):
    """End the faults: links, disks and speeds get their initial state, clocks do not drift, and all nodes are up.

    A clock that is wrong stays wrong by as much. No `When` is waited for any more.
    """


# ---------------------------------------------------------------- single messages and timers


class DeliverMessage(Record, frozen=True):
    """Let a message under way arrive now, also one that is held. `number` is `Arrival.number`."""

    number: int


class HoldMessage(Record, frozen=True):
    """Keep a message under way back until it is delivered, or its link is released, healed or cut."""

    number: int


class DropMessage(Record, frozen=True):
    """Lose a message under way."""

    number: int


class DoubleMessage(Record, frozen=True):
    """Let a message under way arrive twice, one right after the other. Of a held one, a copy arrives now."""

    number: int


class DelayMessage(Record, frozen=True):
    """Let a message under way arrive `extra` later. Others do not wait for it."""

    number: int
    extra: int


class FireTimer(Record, frozen=True):
    """Let a timer run out now, if it is set."""

    node: str
    service: str
    timer: str


class PostponeTimer(Record, frozen=True):
    """Let a timer run out `extra` later, if it is set."""

    node: str
    service: str
    timer: str
    extra: int


# ---------------------------------------------------------------- at a point


class When(Record, frozen=True):
    """Carry out `faults` when the node does something, the first time or, with `always`, every time.

    `trigger` is "receives" or "sends" with the name of a message's type, or "saves" or "syncs" with that of a cell, a
    journal or the type of what is written there. Faults come right after the turn: writes are not synced yet, and
    messages that wait for the disk have not left. After "syncs" the write is durable, and those messages still wait.
    """

    node: str
    trigger: str = field(name="deed")
    what: str
    faults: tuple[Fault, ...]
    always: bool = False


LifeFault = Kill | PowerLoss | ShutDown | Restart | Pause | Resume
ServiceFault = StopService | StartService
ClockFault = SlowNode | Skew | Drift
DiskFault = SlowDisk | FailDisk | LyingDisk | CorruptDisk | UnreadableDisk | FullDisk | MendDisk | WipeDisk
LinkFault = Cut | Delay | Slow | Lose | Duplicate | Reorder | Limit | Hold | Release | HealLink | OfKind
MessageFault = DeliverMessage | HoldMessage | DropMessage | DoubleMessage | DelayMessage
TimerFault = FireTimer | PostponeTimer
NetworkFault = LinkFault | Mute | Deafen | Partition | Heal

Fault = LifeFault | ServiceFault | ClockFault | DiskFault | NetworkFault | MessageFault | TimerFault | When | Calm

DELAYING = (Slow, Delay, Hold, Reorder, Limit, HoldMessage, DelayMessage)
"""The faults that can make a packet late."""
