"""What programs put on the links: the segments of connections (RFC 9293, section 3.1) and datagrams (RFC 768)."""

from algorithms.machine import Record


class Segment(Record, frozen=True):
    """A packet of a connection. `connection` is a random number that tells it from earlier ones between these ports.

    Places in a stream count from 0 in each direction. Each byte takes one, and so do its opening and its end.
    """

    source_port: int
    target_port: int
    connection: int
    place: int = 0
    """The first place that this segment fills."""
    acknowledged: int = 0
    """Everything before this place has arrived at the sender."""
    limit: int = 0
    """The sender has room for segments that begin before this place."""
    data: bytes = b""
    offer: int = 0
    """A random number of the accepting side, which takes a late copy of a `Syn` for a new connection."""


class Syn(Segment, frozen=True):
    """Opens a connection, or accepts one."""


class Data(Segment, frozen=True):
    """Carries bytes."""


class Fin(Segment, frozen=True):
    """The sender has no more bytes."""


class Ack(Segment, frozen=True):
    """Only acknowledges."""


class Probe(Segment, frozen=True):
    """A keep-alive, which only asks for an acknowledgement."""


class Reset(Segment, frozen=True):
    """The sender has no such connection."""


class Datagram(Record, frozen=True):
    """Bytes that may get lost, arrive twice or overtake others."""

    source_port: int
    target_port: int
    data: bytes


class Dial(Record, frozen=True):
    """A program of the service `caller` connects to a simulated system. This never leaves the program's node."""

    call: int
    caller: str
    service: str
    server: str


class Dialled(Record, frozen=True):
    """The answer to a `Dial`: the gateway's number for the connection, or 0 if it was refused."""

    call: int
    connection: int


class Knock(Record, frozen=True):
    """Tells the switchboard of a `Syn`, which a node without its process refuses. This never leaves the node."""

    caller: str
    node: str
    syn: Syn


class LineProbe(Record, frozen=True):
    """A keep-alive on a connection to a simulated system. The switchboard returns it if the server would answer."""

    connection: int


class ServerAdded(Record, frozen=True):
    """Tells a program's machine of a server that the cluster did not begin with. This never leaves the node."""

    server: str
    address: str


class Listens(Record, frozen=True):
    """Tells the switchboard that a program has bound an address of the shared host. This never leaves the node."""

    service: str
    address: str
    port: int
    is_tcp: bool


class PortUse(Record, frozen=True):
    """Tells the switchboard that a port without `SO_REUSEADDR` has one connection more or less."""

    service: str
    port: int
    change: int
    closes_first: bool = False


class PortBusy(Record, frozen=True):
    """Tells a machine that has booted for how long an earlier connection keeps a port in use (us)."""

    port: int
    duration: int


class Directory(Record, frozen=True):
    """All such addresses, as in `calls.Neighbours`. The switchboard tells them to each program's machine."""

    ports: tuple[tuple[str, int, bool, str], ...]


PACKETS = (Syn, Data, Fin, Ack, Probe, Reset, Datagram)
