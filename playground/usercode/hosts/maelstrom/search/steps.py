"""What a run of the search consists of: steps, and the packets that they send and deliver."""

from typing import get_args

from msgspec import Struct

from algorithms.machine import Append, Erase, Save, Trim
from algorithms.maelstrom.protocol import Message
from playground.usercode.hosts.maelstrom.client import Call
from playground.usercode.hosts.maelstrom.search.clients import Request
from playground.usercode.hosts.maelstrom.settings import SERVICES_NODE

DELIVER = "deliver"
FIRE = "fire"
ASK = "ask"
RESTART = "restart"
STALL = "stall"
WAIT = "wait"
CALM = "calm"
MEMBERS = "members"
STEP = 100
"""Virtual microseconds between two steps."""

Write = Save | Append | Trim | Erase
WRITES = frozenset(get_args(Write))


class Packet(Struct, eq=False, gc=False):
    """A message of a server or a service, but not to a client. It is the `place`-th on its link, counted from 0."""

    source: str
    target: str
    message: Message
    place: int
    cause: int
    """The id of the step that sent it; 0 for one that was sent while the servers were set up."""
    sent_at: int
    deliveries: int = 0
    timer: str = ""
    """For a message of a server to itself: the timer that delivers it."""

    @property
    def is_reliable(self) -> bool:
        """Whether it arrives exactly once. Maelstrom cuts no server off from a service, or from itself."""
        return self.source == self.target or SERVICES_NODE in (self.source, self.target)


class Step(Struct, gc=False):
    """One chosen event of a run, such as a delivery or a restart. Its `id` stays when other steps are removed."""

    id: int
    kind: str
    node: str
    at: int
    packet: Packet | None = None
    timer: str = ""
    request: Request | None = None
    amount: int = 0
    """How long a wait takes or how late a timer is (us), how many of the `unsynced` writes a restart spares, or 1 if a
    change of members is a join."""
    unsynced: tuple[Write, ...] = ()
    client: str = ""
    call: Call | None = None
    is_idle: bool = False
    """Whether a program has woken up, and has neither sent nor saved anything."""

    @property
    def loses_writes(self) -> bool:
        return self.amount < len(self.unsynced)
