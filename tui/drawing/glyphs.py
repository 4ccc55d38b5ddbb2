"""The symbols with which the dashboard draws roles, messages, events and borders.

There are two sets of `Glyphs`, `UNICODE` and `ASCII`, and the user's settings choose one. Drawing code looks a glyph up
by its meaning: a node's `Role`, a message's `Kind`, a log line's `Sort`, or a named field. `in_ascii` converts any
other character that occurs in text.

A new role, kind or sort needs a row in its table below, which gives both variants. Keep to these rules:

- A glyph is one cell wide, and is not a character that terminals may show as an emoji.
- No two kinds of message share a glyph. Roles may, if they correspond, as the leaders of different systems do.
- No message has the glyph of a role.
- A node that is down (a cross) differs from the event of its going down (an arrow).
- A request is solid, and its response is hollow.
"""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum
from typing import NamedTuple

from msgspec import Struct

from playground.model import Sort


class Role(Enum):
    """The role of a node in the service that is shown. The value is the label that the user sees."""

    # Consensus, as in Raft
    LEADER = "leader"
    FOLLOWER = "follower"
    PRE_CANDIDATE = "pre-candidate"
    CANDIDATE = "candidate"
    LEARNER = "learner"
    # Membership of a hash ring
    MEMBER = "member"
    JOINING = "joins"
    LEAVING = "leaves"
    OUTSIDE = "not in the ring"
    # Brokers, as in Kafka
    CONTROLLER = "controller"
    SERVING = "broker"
    FENCED = "fenced"
    STOPPING = "shuts down"
    STOPPED = "shut down"
    # Paxos
    PREPARING = "prepares"
    PROPOSING = "proposes"
    BACKING_OFF = "backs off"
    ACCEPTOR = "acceptor"
    DECIDED = "has learned"
    OUTSIDER = "outsider"
    # Atomic broadcast, as in ZooKeeper
    LOOKING = "looking"
    PROSPECTIVE = "prospective"
    """Elected, but not yet established."""
    LEADING = "leading"
    SYNCHRONISING = "catches up"
    FOLLOWING = "following"
    OBSERVING = "observing"
    READ_ONLY = "read-only"
    # Load balancing
    ROUTING = "routes"
    WORKER = "worker"
    SPARE = "spare"
    UNHEALTHY = "unhealthy"
    # Any system
    CLIENT = "client"
    OTHER = "up"
    DOWN = "down"


class Kind(Enum):
    """The category of a message, which determines its glyph. The value is the label that the user sees."""

    APPEND = "append"
    BEAT = "beat"
    """A heartbeat."""
    ACK = "ack"
    REFUSAL = "refusal"
    VOTE_REQUEST = "vote?"
    VOTE = "vote"
    NO_VOTE = "no vote"
    SNAPSHOT = "snapshot"
    CLIENT = "client"
    ANSWER = "answer"
    STORE = "store"
    STORED = "stored"
    HINT = "hint"
    FETCH = "fetch"
    FETCHED = "fetched"
    COMPARE = "compare"
    KEYS = "keys"
    PING = "ping"
    TABLE = "ring"
    PROPOSAL = "propose"
    AGREEMENT = "agree"
    PRODUCE = "produce"
    PRODUCED = "produced"
    RECORDS = "records"
    PULL = "replica fetch"
    METADATA = "metadata"
    GROUP = "group"
    TRANSACTION = "transaction"
    LOOKUP = "lookup"
    ADMIN = "admin"
    PREPARE = "prepare"
    PROMISE = "promise"
    ACCEPT = "accept?"
    ACCEPTED = "accepted"
    NOTIFICATION = "notification"
    EPOCH = "epoch"
    SYNC = "sync"
    TRANSACTION_PROPOSAL = "proposal"
    COMMIT = "commit"
    SESSION = "session"
    WATCH_EVENT = "watch event"
    SEGMENT = "channel"
    """A control message of a channel itself: an acknowledgement or a reset."""
    OTHER = "message"
    LOST = "lost"
    """The mark that a message of any kind leaves where it was lost."""


class Border(Struct, frozen=True):
    """The characters of a box: its corners clockwise from the upper left, then its top, sides and bottom."""

    upper_left: str
    upper_right: str
    lower_right: str
    lower_left: str
    top: str
    side: str
    bottom: str


def border(text: str) -> Border:
    """Build a border from seven characters, in the order of the fields of `Border`."""
    return Border(*text)


class Glyphs(Struct, frozen=True, eq=False):
    """A complete set of glyphs, for one kind of terminal."""

    name: str
    """The name by which the user selects this set."""
    braille: bool
    """Whether links are drawn in Braille dots. Otherwise they are drawn in ordinary characters, such as `thin`."""

    roles: Mapping[Role, str]
    kinds: Mapping[Kind, str]
    sorts: Mapping[Sort, str]
    """The sign before each sort of line in the event log."""

    # Borders
    panel: Border
    """The border of an ordinary pane."""
    selected: Border
    """The border of the selected pane."""

    # Faults and links
    frozen: str
    """A node whose process is paused."""
    isolated: str
    """A node that is isolated from all other servers."""
    lost: str
    """A lost message."""
    ill: str
    """A service or a session that is not working."""
    arrow: str

    # Bars and stored data
    bar_full: str
    """A filled cell of a progress bar."""
    bar_half: str
    """A half-filled cell of a progress bar."""
    bar_rest: str
    """An empty cell of a progress bar."""
    missing: str
    """Data that a node does not have."""
    block: str
    """Data that a node stores."""
    open_block: str
    """Data that is not settled yet, such as a replica that is moving."""
    compacted: str
    """A compacted part of a log, or a chunk that is being transferred."""
    sparks: str
    """The levels of a sparkline, from empty to full."""

    # Time
    head: str
    """The moment that is shown, on a timeline."""
    paused: str
    """The icon for a paused run. It is two cells wide."""
    playing: str
    """The icon for a run in progress, padded to the width of `paused`."""

    # Other signs
    logo: str
    """The sign at the start of the header."""
    pointer: str
    """Points at the selected item."""
    separator: str
    """A vertical line between two items of a row."""
    ellipsis: str
    """Something that is omitted or still pending."""
    thin: str
    """One cell of a dotted line."""
    disturbed: str
    """A link that is degraded but not cut."""
    good: str
    """A service that is working."""
    landed: str
    """A star, which marks the controller of a broker cluster."""
    chosen: str
    """The position of the selected key."""

    def refused(self, number: int) -> str:
        """Format a count of requests that definitely failed, with its sign. Return "" for 0."""
        if not number:
            return ""
        sign = self.kinds[Kind.REFUSAL]
        return f"{sign}{number:,}"

    def unknown(self, number: int) -> str:
        """Format a count of requests that may or may not have taken effect, with its sign. Return "" for 0."""
        return f"?{number:,}" if number else ""


# ------------------------------------------------------------ the two sets


class _Variants(NamedTuple):
    """The same symbol in each of the two sets."""

    unicode: str
    ascii: str


def _unicode_column[Key](table: Mapping[Key, _Variants]) -> dict[Key, str]:
    return {key: variants.unicode for key, variants in table.items()}


def _ascii_column[Key](table: Mapping[Key, _Variants]) -> dict[Key, str]:
    return {key: variants.ascii for key, variants in table.items()}


_ROLE_GLYPHS = {
    Role.LEADER: _Variants("♛", "L"),
    Role.FOLLOWER: _Variants("●", "o"),
    Role.PRE_CANDIDATE: _Variants("◇", "c"),
    Role.CANDIDATE: _Variants("◆", "C"),
    Role.LEARNER: _Variants("○", "u"),
    Role.MEMBER: _Variants("●", "o"),
    Role.JOINING: _Variants("◐", "+"),
    Role.LEAVING: _Variants("◑", "-"),
    Role.OUTSIDE: _Variants("○", "u"),
    Role.CLIENT: _Variants("@", "@"),
    Role.OTHER: _Variants("●", "o"),
    Role.DOWN: _Variants("✕", "x"),
    Role.CONTROLLER: _Variants("♛", "L"),
    Role.SERVING: _Variants("●", "o"),
    Role.FENCED: _Variants("⊟", "%"),
    Role.STOPPING: _Variants("◑", "-"),
    Role.STOPPED: _Variants("○", "u"),
    Role.PREPARING: _Variants("◆", "C"),
    Role.PROPOSING: _Variants("◈", "$"),
    Role.BACKING_OFF: _Variants("◇", "c"),
    Role.ACCEPTOR: _Variants("●", "o"),
    Role.DECIDED: _Variants("✓", "v"),
    Role.OUTSIDER: _Variants("○", "u"),
    Role.LOOKING: _Variants("◆", "C"),
    Role.PROSPECTIVE: _Variants("◈", "$"),
    Role.LEADING: _Variants("♛", "L"),
    Role.SYNCHRONISING: _Variants("◐", "+"),
    Role.FOLLOWING: _Variants("●", "o"),
    Role.OBSERVING: _Variants("○", "u"),
    Role.READ_ONLY: _Variants("⊟", "%"),
    Role.ROUTING: _Variants("◈", "$"),
    Role.WORKER: _Variants("●", "o"),
    Role.SPARE: _Variants("○", "u"),
    Role.UNHEALTHY: _Variants("⊟", "%"),
}
"""The glyph of every `Role`."""

_KIND_GLYPHS = {
    Kind.APPEND: _Variants("▮", "A"),
    Kind.BEAT: _Variants("♡", "b"),
    Kind.ACK: _Variants("▯", "a"),
    Kind.REFUSAL: _Variants("⊘", "n"),
    Kind.VOTE_REQUEST: _Variants("◥", "Q"),
    Kind.VOTE: _Variants("◹", "q"),
    Kind.NO_VOTE: _Variants("⊖", "0"),
    Kind.SNAPSHOT: _Variants("▦", "S"),
    Kind.CLIENT: _Variants("▲", "R"),
    Kind.ANSWER: _Variants("△", "r"),
    Kind.STORE: _Variants("▼", "W"),
    Kind.STORED: _Variants("▽", "w"),
    Kind.HINT: _Variants("◪", "H"),
    Kind.FETCH: _Variants("▣", "F"),
    Kind.FETCHED: _Variants("▢", "f"),
    Kind.COMPARE: _Variants("≡", "h"),
    Kind.KEYS: _Variants("▤", "K"),
    Kind.PING: _Variants("∘", "i"),
    Kind.TABLE: _Variants("◍", "t"),
    Kind.PROPOSAL: _Variants("✦", "P"),
    Kind.AGREEMENT: _Variants("✧", "p"),
    Kind.OTHER: _Variants("∙", "m"),
    Kind.PRODUCE: _Variants("◣", "D"),
    Kind.PRODUCED: _Variants("◺", "d"),
    Kind.RECORDS: _Variants("▬", "B"),
    Kind.PULL: _Variants("◦", ","),
    Kind.METADATA: _Variants("▰", "M"),
    Kind.GROUP: _Variants("◎", "G"),
    Kind.TRANSACTION: _Variants("◩", "T"),
    Kind.LOOKUP: _Variants("◔", "U"),
    Kind.ADMIN: _Variants("◬", "J"),
    Kind.PREPARE: _Variants("◢", "1"),
    Kind.PROMISE: _Variants("◿", "2"),
    Kind.ACCEPT: _Variants("◤", "3"),
    Kind.ACCEPTED: _Variants("◸", "4"),
    Kind.NOTIFICATION: _Variants("◊", "N"),
    Kind.EPOCH: _Variants("⊙", "E"),
    Kind.SYNC: _Variants("▥", "Y"),
    Kind.TRANSACTION_PROPOSAL: _Variants("◧", "Z"),
    Kind.COMMIT: _Variants("⊕", "k"),
    Kind.SESSION: _Variants("◫", "s"),
    Kind.WATCH_EVENT: _Variants("◕", "e"),
    Kind.SEGMENT: _Variants("⋄", ";"),
    Kind.LOST: _Variants("⊗", "*"),
}
"""The glyph of every `Kind` of message."""

_SORT_GLYPHS = {
    Sort.NOTE: _Variants("·", "."),
    Sort.ELECTION: _Variants("◆", "C"),
    Sort.LEADER: _Variants("♛", "L"),
    Sort.COMMIT: _Variants("✓", "v"),
    Sort.EPOCH: _Variants("⊙", "E"),
    Sort.MOVE: _Variants("»", ">"),
    Sort.SUSPICION: _Variants("¿", "?"),
    Sort.CLIENT: _Variants("▲", "R"),
    Sort.DOWN: _Variants("↓", "V"),
    Sort.UP: _Variants("↑", "^"),
    Sort.TROUBLE: _Variants("╱", "/"),
    Sort.HEALED: _Variants("↺", "&"),
    Sort.LOST: _Variants("⊗", "*"),
    Sort.WRONG: _Variants("※", "!"),
    Sort.COMMAND: _Variants("▲", "R"),
}
"""The glyph of every `Sort` (category) of line in the event log."""

UNICODE = Glyphs(
    name="unicode",
    braille=True,
    roles=_unicode_column(_ROLE_GLYPHS),
    kinds=_unicode_column(_KIND_GLYPHS),
    sorts=_unicode_column(_SORT_GLYPHS),
    panel=border("╭╮╯╰─│─"),
    selected=border("┏┓┛┗━┃━"),
    frozen="‖",
    isolated="◌",
    lost="⊗",
    ill="!",
    arrow="→",
    bar_full="━",
    bar_half="╸",
    bar_rest="─",
    missing="·",
    block="■",
    open_block="□",
    compacted="░",
    sparks=" ▁▂▃▄▅▆▇█",
    head="◉",
    paused="❚❚",
    playing="► ",
    logo="◈",
    pointer="▸",
    separator="│",
    ellipsis="…",
    thin="·",
    disturbed="≈",
    good="✓",
    landed="★",
    chosen="◉",
)
"""The glyphs for terminals that can display Unicode."""

ASCII = Glyphs(
    name="ascii",
    braille=False,
    roles=_ascii_column(_ROLE_GLYPHS),
    kinds=_ascii_column(_KIND_GLYPHS),
    sorts=_ascii_column(_SORT_GLYPHS),
    panel=border("++++-|-"),
    selected=border("@@@@#@#"),
    frozen="=",
    isolated=")",
    lost="*",
    ill="!",
    arrow=">",
    bar_full="=",
    bar_half="-",
    bar_rest=".",
    missing=".",
    block="#",
    open_block="_",
    compacted="%",
    sparks=" .:-=+*%#",
    head="O",
    paused="||",
    playing="> ",
    logo="#",
    pointer=">",
    separator="|",
    ellipsis="~",
    thin=".",
    disturbed="~",
    good="v",
    landed="*",
    chosen="@",
)
"""The glyphs for terminals and fonts that are limited to ASCII."""

SETS = {glyphs.name: glyphs for glyphs in (UNICODE, ASCII)}
"""The sets of glyphs, by name."""

# ------------------------------------------------------------ other characters in text

_SUBSTITUTES = {
    ">": "→≥►▸»",
    "<": "←≤◂◄",
    "=": "⇄▅▄▃═",
    "-": "–—─╌┄",
    "x": "×✕",
    "~": "…╍⋯",
    ".": "·╮╭⠪┌┐",
    "u": "µ",
    "|": "┃│├",
    ":": "┆┊",
    "#": "║•≠▮▒█▇▆■",
    "v": "✓↓",
    "*": "◆",
    "`": "└",
    "'": "┘╯╰",
    "L": "♛",
    "0": "∅",
    "@": "◉",
    "^": "↑▲",
    "&": "↺",
    "X": "╳",
    "o": "●○",
    "%": "░▚",
    "_": "▁▂□",
    "+": "┤┼┬┴",
    "/": "╱",
    "\\": "╲",
}
"""Each ASCII substitute, with all the characters that it stands for."""


def _translation_table() -> dict[int, str]:
    table: dict[int, str] = {}
    for substitute, chars in _SUBSTITUTES.items():
        for char in chars:
            table[ord(char)] = substitute
    return table


PLAIN = _translation_table()
"""A `str.translate` table with an ASCII substitute for the non-ASCII characters that occur in text."""


def in_ascii(char: str) -> str:
    """Return a one-cell ASCII substitute for a character, or "?" if `PLAIN` has none. ASCII is returned unchanged."""
    if char.isascii():
        return char
    return char.translate(PLAIN).encode("ascii", errors="replace").decode()
