"""What is known about a request or an action that somebody follows. The step list and the pictures draw these."""

from typing import Literal

from algorithms.machine import Record

Tone = Literal["plain", "waiting", "good", "bad"]


class Step(Record, frozen=True):
    """One thing that happened, in a sentence. `nodes` are those that act in it."""

    at: int
    text: str
    tone: Tone = "plain"
    nodes: tuple[str, ...] = ()
    rule: str = ""
    """The id of the algorithm's rule by which they act, if a note cites one."""
    is_outcome: bool = False
    """Whether it is the last step of a reaction, which says what came of the action."""


class Remark(Record, frozen=True):
    """A few words beside a node, on what it has done with the request: "has x=5", "writing to disk"."""

    node: str
    text: str
    tone: Tone = "plain"


class Carrier(Record, frozen=True):
    """A packet in flight that belongs to the request. `number` is that of its `Arrival`."""

    number: int
    label: str


class Followed(Record, frozen=True, kw_only=True):
    """A followed request or action at one moment."""

    service: str
    client: str
    """Empty if an action is followed."""
    title: str
    """The command as it is typed: "put x 5"."""
    label: str
    """Its name in a packet or in a cell of a log: "x=5"."""
    is_write: bool = True
    steps: tuple[Step, ...] = ()
    latest: Step | None = None
    """What holds now: the newest step, or what a resting request still waits for. None once that is outdated."""
    ahead: tuple[str, ...] = ()
    """What comes next if nothing goes wrong."""
    remarks: tuple[Remark, ...] = ()
    carriers: tuple[Carrier, ...] = ()
    holders: tuple[str, ...] = ()
    """The servers that store the write."""
    answer: str = ""
    """What the client got, in a word or two; empty while it waits."""
    is_over: bool = False
    key: str = ""
    """A key, or the path of a znode."""
    index: int | None = None
    """Its place in a log: an index, a slot, a zxid or an offset."""
    topic: str = ""
    partition: int | None = None
    position: int | None = None
    """The hash of the key, on a ring."""
    replicas: tuple[str, ...] = ()
    """The servers that should store it, if not all do."""
    places: tuple[tuple[str, tuple[int, ...]], ...] = ()
    """Each holder with the places at which its log has the write. After a retry, they differ from log to log."""

    @property
    def acting(self) -> tuple[str, ...]:
        """The nodes that the newest step is about."""
        return () if self.latest is None else self.latest.nodes

    def is_at(self, node: str, index: int) -> bool:
        """Whether this cell of the node's log is the write. An earlier try at another index does not count."""
        return index == self.index and node in self.holders and index in dict(self.places).get(node, (index,))

    def remark(self, node: str) -> Remark | None:
        """What stands beside this node."""
        return next((remark for remark in self.remarks if remark.node == node), None)

    def carrier(self, number: int) -> str | None:
        """The label of the packet with this number; None if it is other traffic."""
        return next((carrier.label for carrier in self.carriers if carrier.number == number), None)
