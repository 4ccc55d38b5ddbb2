"""What a pane is drawn from, as values.

Times are microseconds of virtual time, and fractions lie in [0, 1].
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TypeVar

from msgspec import Struct, field

from cluster_playground.compat.panes.performance import Performance
from cluster_playground.compat.panes.signs import Sign
from playground.session.events.log_line import Sort
from playground.status.timeline import Leadership
from tui.capture.log_excerpt import LogExcerpt
from tui.drawing.glyphs import Kind, Role
from tui.frame.moment import Bar
from tui.live.verdict import Verdict
from tui.systems.display import NeighbourFace, PeerFace

Made = TypeVar("Made")

LEADERS = (Role.LEADER, Role.CONTROLLER, Role.LEADING)


class Gauge(Struct, frozen=True):
    """A bar with a number, such as the keys that a server holds. `hue` is the number of its colour; None for the
    server's.
    """

    share: float
    count: str
    """`1,204`, or `2/5` for two of five."""
    hue: int | None = None


class CardFace(Struct, frozen=True):
    """The text on a server's card, next to its name and role.

    `title` is a number that grows (a term, a ballot, a zxid). `short` has at most seven characters, `words` at most
    sixteen. Where they are empty, the gauge or a timer is drawn.
    """

    title: str = ""
    short: str = ""
    words: str = ""
    loud: bool = False
    """Something is wrong with it."""
    squares: bool = True
    """The server has a log, whose entries a large card shows."""
    gauge: Gauge | None = None
    mark: str = ""
    """The character for this server in the service's pane, in the colour `hue`."""
    hue: int = 0


class NodeFace(Struct, frozen=True):
    """A node on the map. `heat` is 1 when it has just received a message, and falls to 0 in four steps."""

    name: str
    role: Role
    client: bool = False
    frozen: bool = False
    isolated: bool = False
    term: int = 0
    last_index: int = 0
    commit_index: int = 0
    timer: Bar | None = None
    heat: float = 0.0
    waiting: int = 0
    """Of a client: requests without an outcome. Of a server: messages in its inbox."""
    done: int = 0
    refused: int = 0
    """A client's requests that certainly failed."""
    unknown: int = 0
    """A client's requests that may or may not be done."""
    card: CardFace | None = None
    """The server's card in the selected service."""
    called: str = ""
    """The system's own word for the role. Empty is the role's word."""

    @property
    def up(self) -> bool:
        return self.role is not Role.DOWN

    @property
    def word(self) -> str:
        """The role or the trouble, in words."""
        return "frozen" if self.frozen else self.called or self.role.value

    @property
    def troubled(self) -> bool:
        """Up, but frozen or isolated."""
        return self.up and (self.frozen or self.isolated)


class LinkFace(Struct, frozen=True):
    """Both directions between two nodes; `there` leads from `a` to `b`. `badge` describes all trouble except cuts."""

    a: str
    b: str
    there_blocked: bool = False
    back_blocked: bool = False
    badge: str = ""

    @property
    def usual(self) -> bool:
        """Whether nothing is wrong with it."""
        return not (self.there_blocked or self.back_blocked or self.badge)


class PacketFace(Struct, frozen=True):
    """A message under way. `lost` is None; of a lost message it grows from 0 to 1 while its trace fades."""

    kind: Kind
    source: str
    target: str
    progress: float
    lost: float | None = None

    @property
    def sign(self) -> Kind:
        """The kind whose glyph is drawn."""
        return self.kind if self.lost is None else Kind.LOST


class Parcel(Struct, frozen=True):
    """A message to or from the selected node.

    `left` is the time until it arrives, None while it is held. Commands such as `drop #48` name it by its `number`.
    """

    kind: Kind
    other: str
    words: str
    left: int | None
    number: int = 0


class Details(Struct, frozen=True):
    """The selected node, for the inspector. `facts` are (name, value) pairs in order of importance."""

    node: NodeFace
    facts: tuple[tuple[str, str], ...] = ()
    inbox: tuple[Parcel, ...] = ()
    outbox: tuple[Parcel, ...] = ()
    peers: tuple[PeerFace, ...] = ()
    neighbours: tuple[NeighbourFace, ...] = ()
    troubles: tuple[str, ...] = ()
    """What is wrong with the node's links, clock, disk and speed, in words."""
    store: tuple[tuple[str, str], ...] = ()
    rows: tuple[tuple[str, str], ...] = ()
    """Facts that need a line each, such as the replicas on a server."""


class Course(Struct, frozen=True):
    """The run from its beginning: messages delivered in each interval of `width` microseconds, and important events."""

    width: int = 1_000
    buckets: tuple[int, ...] = ()
    marks: tuple[tuple[int, Sort], ...] = ()
    reigns: tuple[Leadership, ...] = ()
    end: int = 0
    """The latest instant that this run has reached. It is later than `now` while the user looks at the past."""


class ServiceFace(Struct, frozen=True):
    """A service, its state in a few words, and whether it is healthy. `kind` is the name of its system."""

    name: str
    kind: str = ""
    words: str = ""
    well: bool = True
    starting: bool = False
    """Not healthy yet, since it has only started: it has never had a leader."""
    on_cards: str = ""
    figures: str = ""
    kinds: tuple[Kind, ...] = ()
    notation: tuple[Sign, ...] = ()
    """These four are as in the system's `Pane`."""

    @property
    def ails(self) -> bool:
        """Whether it has become unhealthy."""
        return not (self.well or self.starting)


class Frame(Struct, frozen=True):
    """Everything the panes show at one moment."""

    now: int = 0
    title: str = ""
    seed: str = ""
    service: str = ""
    """The selected service, whose roles the map shows."""
    services: tuple[ServiceFace, ...] = ()
    """All services, in the spec's order."""
    tabs: bool = False
    """The panes of the services share one place, so each pane lists the other services."""
    paused: bool = False
    pace: str = ""
    """The requested speed in a few characters: `300x slower`."""
    real_speed: float = 0.0
    messages: int = 0
    flash: int = 0
    """How long an event counts as new."""
    nodes: tuple[NodeFace, ...] = ()
    links: tuple[LinkFace, ...] = ()
    """A link for every pair of servers, and for a client where something is wrong."""
    packets: tuple[PacketFace, ...] = ()
    under_way: int = 0
    """Packets under way between two nodes, including those that the map leaves out."""
    everything: bool = True
    """Whether the map shows the packets of all services."""
    of_others: int = 0
    """Packets that the map leaves out because they belong to other services."""
    signs: Mapping[Kind, int] = field(default_factory=dict)
    """The signs that were on the map lately, each with the last such instant."""
    selected: str = ""
    selected_link: tuple[str, str] | None = None
    panes: Mapping[str, object] = field(default_factory=dict)
    """The content of each service's pane, by the service's name, in the spec's order."""
    overview: OverviewFrame | None = None
    """Every service on every node, if the cluster has several services."""
    log_excerpt: LogExcerpt = field(default_factory=LogExcerpt)
    details: Details | None = None
    course: Course = field(default_factory=Course)
    verdict: Verdict = field(default_factory=Verdict)

    def notation(self, service: str = "") -> list[Sign]:
        """The abbreviations of one service's system, or of all."""
        return [sign for face in self.services if service in ("", face.name) for sign in face.notation]

    def pane(self, made: type[Made]) -> Made | None:
        """The content for a pane that shows frames of this type: the selected service's, else the first one."""
        looked_at = self.panes.get(self.service)
        if isinstance(looked_at, made):
            return looked_at
        return next((pane for pane in self.panes.values() if isinstance(pane, made)), None)

    @property
    def leader(self) -> NodeFace | None:
        """The node that leads in the newest term, of all that believe to lead."""
        leaders = (node for node in self.nodes if node.role in LEADERS)
        return max(leaders, key=lambda node: node.term, default=None)

    @property
    def servers(self) -> tuple[NodeFace, ...]:
        return tuple(node for node in self.nodes if not node.client)


# ---------------------------------------------------------------- the overview


OLD = 1.0
"""The age of an event that is no longer new."""


class Square(Struct, frozen=True):
    """One service on one server. `numbers` are its figures (`T5 i42`), the most important first.

    `since` is when it took this role, as far as it was observed. `age` grows from 0 to 1.
    """

    role: Role
    numbers: tuple[str, ...] = ()
    trouble: bool = False
    since: int = 0
    age: float = OLD


class Asking(Struct, frozen=True):
    """One service as one client sees it: requests that succeeded, are open, failed, or may be done. `state` is empty if
    all is well.
    """

    done: int = 0
    waiting: int = 0
    refused: int = 0
    unknown: int = 0
    state: str = ""


class ServerLine(Struct, frozen=True):
    """A server, with its state in each service, in the order of the services."""

    node: str
    up: bool
    frozen: bool
    isolated: bool
    squares: tuple[Square, ...]


class ClientLine(Struct, frozen=True):
    """A client, with its requests to each service; None for a service that it does not use."""

    node: str
    up: bool
    askings: tuple[Asking | None, ...]


class News(Struct, frozen=True):
    """The latest important event of a service."""

    at: int = 0
    node: str = ""
    text: str = ""


class OverviewFrame(Struct, frozen=True):
    """The whole cluster at one moment. The names of the services are in the frame itself."""

    servers: tuple[ServerLine, ...] = ()
    clients: tuple[ClientLine, ...] = ()
    news: tuple[News, ...] = ()
    """One for each service."""
    performances: tuple[Performance, ...] = ()
    """One for each service."""
    faults: tuple[tuple[int, Sort], ...] = ()
