"""The symbols with which the dashboard draws roles, messages, events and borders.

There are two sets of `Glyphs`, `UNICODE` and `ASCII`, and the user's settings choose one. Drawing code looks a glyph up
by its meaning: a node's `Role`, a message's `Kind`, a log line's `Sort`, or a named field. `in_ascii` converts any
other character that occurs in text.

When you add a glyph, keep to these rules:

- It has one meaning, is one cell wide, and is not a character that terminals may show as an emoji.
- No message has the glyph of a role.
- A node that is down (a cross) differs from the event of its going down (an arrow).
- A request is solid, and its response is hollow.
"""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum

from msgspec import Struct

from playground.session.events.log_line import Sort


class Role(Enum):
    """The role of a node in the service that is shown. The value is the label that the user sees."""

    LEADER = "leader"
    FOLLOWER = "follower"
    PRE_CANDIDATE = "pre-candidate"
    CANDIDATE = "candidate"
    LEARNER = "learner"
    MEMBER = "member"
    JOINING = "joins"
    LEAVING = "leaves"
    OUTSIDE = "not in the ring"
    CONTROLLER = "controller"
    SERVING = "broker"
    FENCED = "fenced"
    STOPPING = "shuts down"
    STOPPED = "shut down"
    PREPARING = "prepares"
    PROPOSING = "proposes"
    BACKING_OFF = "backs off"
    ACCEPTOR = "acceptor"
    DECIDED = "has learned"
    OUTSIDER = "outsider"
    LOOKING = "looking"
    PROSPECTIVE = "prospective"
    """Elected, but not yet established."""
    LEADING = "leading"
    SYNCHRONISING = "catches up"
    FOLLOWING = "following"
    OBSERVING = "observing"
    READ_ONLY = "read-only"
    ROUTING = "routes"
    WORKER = "worker"
    SPARE = "spare"
    UNHEALTHY = "unhealthy"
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
    borders: Mapping[Role, Border]
    """The border of a node's box, by the node's role."""
    panel: Border
    """The border of an ordinary pane."""
    selected: Border
    """The border of the selected pane."""
    troubled: Border

    # Faults and links
    frozen: str
    """A node whose process is paused."""
    isolated: str
    lost: str
    """A lost message."""
    ill: str
    """A service or a session that is not working."""
    slash: str
    arrow: str
    both: str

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
    past: str
    future: str
    head: str
    """The moment that is shown, on a timeline."""
    needle: str
    tick: str
    paused: str
    """The icon for a paused run. It is two cells wide."""
    playing: str
    """The icon for a run in progress, padded to the width of `paused`."""

    # Other signs
    logo: str
    pointer: str
    """Points at the selected item."""
    separator: str
    ellipsis: str
    left_end: str
    right_end: str
    thin: str
    """One cell of a dotted line."""
    disturbed: str
    """A link that is degraded but not cut."""
    good: str
    """A service that is working."""
    landed: str
    landed_faint: str
    stripe: str
    """A range that is moving, drawn in two colours."""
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

    def format_failure_counts(self, refused: int, unknown: int) -> str:
        """Format the counts of failed and indeterminate requests, as a suffix for the count of successful ones."""
        labels = (self.refused(refused), self.unknown(unknown))
        return "".join(f" {label}" for label in labels if label)


UNICODE = Glyphs(
    name="unicode",
    braille=True,
    roles={
        Role.LEADER: "♛", Role.FOLLOWER: "●", Role.PRE_CANDIDATE: "◇", Role.CANDIDATE: "◆", Role.LEARNER: "○",
        Role.MEMBER: "●", Role.JOINING: "◐", Role.LEAVING: "◑", Role.OUTSIDE: "○", Role.CLIENT: "@", Role.OTHER: "●",
        Role.DOWN: "✕", Role.CONTROLLER: "♛", Role.SERVING: "●", Role.FENCED: "⊟", Role.STOPPING: "◑",
        Role.STOPPED: "○", Role.PREPARING: "◆", Role.PROPOSING: "◈", Role.BACKING_OFF: "◇", Role.ACCEPTOR: "●",
        Role.DECIDED: "✓", Role.OUTSIDER: "○", Role.LOOKING: "◆", Role.PROSPECTIVE: "◈", Role.LEADING: "♛",
        Role.SYNCHRONISING: "◐", Role.FOLLOWING: "●", Role.OBSERVING: "○", Role.READ_ONLY: "⊟",
        Role.ROUTING: "◈", Role.WORKER: "●", Role.SPARE: "○", Role.UNHEALTHY: "⊟",
    },
    kinds={
        Kind.APPEND: "▮", Kind.BEAT: "♡", Kind.ACK: "▯", Kind.REFUSAL: "⊘", Kind.VOTE_REQUEST: "◥", Kind.VOTE: "◹",
        Kind.NO_VOTE: "⊖", Kind.SNAPSHOT: "▦", Kind.CLIENT: "▲", Kind.ANSWER: "△", Kind.STORE: "▼", Kind.STORED: "▽",
        Kind.HINT: "◪", Kind.FETCH: "▣", Kind.FETCHED: "▢", Kind.COMPARE: "≡", Kind.KEYS: "▤", Kind.PING: "∘",
        Kind.TABLE: "◍", Kind.PROPOSAL: "✦", Kind.AGREEMENT: "✧", Kind.OTHER: "∙", Kind.PRODUCE: "◣",
        Kind.PRODUCED: "◺", Kind.RECORDS: "▬", Kind.PULL: "◦", Kind.METADATA: "▰", Kind.GROUP: "◎",
        Kind.TRANSACTION: "◩", Kind.LOOKUP: "◔", Kind.ADMIN: "◬", Kind.PREPARE: "◢", Kind.PROMISE: "◿",
        Kind.ACCEPT: "◤", Kind.ACCEPTED: "◸", Kind.NOTIFICATION: "◊", Kind.EPOCH: "⊙", Kind.SYNC: "▥",
        Kind.TRANSACTION_PROPOSAL: "◧", Kind.COMMIT: "⊕", Kind.SESSION: "◫", Kind.WATCH_EVENT: "◕",
        Kind.SEGMENT: "⋄", Kind.LOST: "⊗",
    },
    sorts={
        Sort.NOTE: "·", Sort.ELECTION: "◆", Sort.LEADER: "♛", Sort.COMMIT: "✓", Sort.EPOCH: "⊙", Sort.MOVE: "»",
        Sort.SUSPICION: "¿", Sort.CLIENT: "▲", Sort.DOWN: "↓", Sort.UP: "↑", Sort.TROUBLE: "╱", Sort.HEALED: "↺",
        Sort.LOST: "⊗", Sort.WRONG: "※", Sort.COMMAND: "▲",
    },
    borders={
        Role.LEADER: border("╔╗╝╚═║═"), Role.FOLLOWER: border("╭╮╯╰─│─"), Role.PRE_CANDIDATE: border("╒╕╯╰═│─"),
        Role.CANDIDATE: border("╒╕╛╘═│═"), Role.LEARNER: border("╭╮╯╰╌┊╌"), Role.MEMBER: border("╭╮╯╰─│─"),
        Role.JOINING: border("╓╖╜╙─║─"), Role.LEAVING: border("╒╕╯╰═┊╌"), Role.OUTSIDE: border("┌┐┘└┈┊┈"),
        Role.CLIENT: border("┌┐┘└─│─"), Role.OTHER: border("╭╮╯╰─│─"), Role.DOWN: border("┌┐┘└╌╎╌"),
        Role.CONTROLLER: border("╔╗╝╚═║═"), Role.SERVING: border("╭╮╯╰─│─"), Role.FENCED: border("┌┐┘└┈┊┈"),
        Role.STOPPING: border("╒╕╯╰═┊╌"), Role.STOPPED: border("┌┐┘└╌┊╌"), Role.PREPARING: border("╒╕╛╘═│═"),
        Role.PROPOSING: border("╒╕╯╰═│─"), Role.BACKING_OFF: border("╓╖╜╙─║─"), Role.ACCEPTOR: border("╭╮╯╰─│─"),
        Role.DECIDED: border("╔╗╝╚═║═"), Role.OUTSIDER: border("┌┐┘└┈┊┈"), Role.LOOKING: border("╒╕╛╘═│═"),
        Role.PROSPECTIVE: border("╒╕╯╰═│─"), Role.LEADING: border("╔╗╝╚═║═"), Role.SYNCHRONISING: border("╓╖╜╙─║─"),
        Role.FOLLOWING: border("╭╮╯╰─│─"), Role.OBSERVING: border("╭╮╯╰╌┊╌"), Role.READ_ONLY: border("┌┐┘└┈┊┈"),
        Role.ROUTING: border("╒╕╯╰═│─"), Role.WORKER: border("╭╮╯╰─│─"), Role.SPARE: border("╭╮╯╰╌┊╌"),
        Role.UNHEALTHY: border("┌┐┘└┈┊┈"),
    },
    panel=border("╭╮╯╰─│─"),
    selected=border("┏┓┛┗━┃━"),
    troubled=border("┌┐┘└┄┆┄"),
    frozen="‖", isolated="◌", lost="⊗", ill="!", slash="╱", arrow="→", both="⇄",
    bar_full="━", bar_half="╸", bar_rest="─", missing="·", block="■", open_block="□", compacted="░", sparks=" ▁▂▃▄▅▆▇█",
    past="─", future="┄", head="◉", needle="▏", tick="┴", paused="❚❚", playing="► ", logo="◈", pointer="▸",
    separator="│", ellipsis="…", left_end="▐", right_end="▌", thin="·", disturbed="≈", good="✓",
    landed="★", landed_faint="☆", stripe="▞", chosen="◉",
)  # fmt: skip
"""The glyphs for terminals that can display Unicode."""

ASCII = Glyphs(
    name="ascii",
    braille=False,
    roles={
        Role.LEADER: "L", Role.FOLLOWER: "o", Role.PRE_CANDIDATE: "c", Role.CANDIDATE: "C", Role.LEARNER: "u",
        Role.MEMBER: "o", Role.JOINING: "+", Role.LEAVING: "-", Role.OUTSIDE: "u", Role.CLIENT: "@", Role.OTHER: "o",
        Role.DOWN: "x", Role.CONTROLLER: "L", Role.SERVING: "o", Role.FENCED: "%", Role.STOPPING: "-",
        Role.STOPPED: "u", Role.PREPARING: "C", Role.PROPOSING: "$", Role.BACKING_OFF: "c", Role.ACCEPTOR: "o",
        Role.DECIDED: "v", Role.OUTSIDER: "u", Role.LOOKING: "C", Role.PROSPECTIVE: "$", Role.LEADING: "L",
        Role.SYNCHRONISING: "+", Role.FOLLOWING: "o", Role.OBSERVING: "u", Role.READ_ONLY: "%",
        Role.ROUTING: "$", Role.WORKER: "o", Role.SPARE: "u", Role.UNHEALTHY: "%",
    },
    kinds={
        Kind.APPEND: "A", Kind.BEAT: "b", Kind.ACK: "a", Kind.REFUSAL: "n", Kind.VOTE_REQUEST: "Q", Kind.VOTE: "q",
        Kind.NO_VOTE: "0", Kind.SNAPSHOT: "S", Kind.CLIENT: "R", Kind.ANSWER: "r", Kind.STORE: "W", Kind.STORED: "w",
        Kind.HINT: "H", Kind.FETCH: "F", Kind.FETCHED: "f", Kind.COMPARE: "h", Kind.KEYS: "K", Kind.PING: "i",
        Kind.TABLE: "t", Kind.PROPOSAL: "P", Kind.AGREEMENT: "p", Kind.OTHER: "m", Kind.PRODUCE: "D",
        Kind.PRODUCED: "d", Kind.RECORDS: "B", Kind.PULL: ",", Kind.METADATA: "M", Kind.GROUP: "G",
        Kind.TRANSACTION: "T", Kind.LOOKUP: "U", Kind.ADMIN: "J", Kind.PREPARE: "1", Kind.PROMISE: "2",
        Kind.ACCEPT: "3", Kind.ACCEPTED: "4", Kind.NOTIFICATION: "N", Kind.EPOCH: "E", Kind.SYNC: "Y",
        Kind.TRANSACTION_PROPOSAL: "Z", Kind.COMMIT: "k", Kind.SESSION: "s", Kind.WATCH_EVENT: "e",
        Kind.SEGMENT: ";", Kind.LOST: "*",
    },
    sorts={
        Sort.NOTE: ".", Sort.ELECTION: "C", Sort.LEADER: "L", Sort.COMMIT: "v", Sort.EPOCH: "E", Sort.MOVE: ">",
        Sort.SUSPICION: "?", Sort.CLIENT: "R", Sort.DOWN: "V", Sort.UP: "^", Sort.TROUBLE: "/", Sort.HEALED: "&",
        Sort.LOST: "*", Sort.WRONG: "!", Sort.COMMAND: "R",
    },
    borders={
        Role.LEADER: border("####==="), Role.FOLLOWER: border("....-|-"), Role.PRE_CANDIDATE: border("++''=|-"),
        Role.CANDIDATE: border("++++=|="), Role.LEARNER: border("....-:-"), Role.MEMBER: border("....-|-"),
        Role.JOINING: border("++++-I-"), Role.LEAVING: border("++..=:-"), Role.OUTSIDE: border("++++.:."),
        Role.CLIENT: border("++++-|-"), Role.OTHER: border("....-|-"), Role.DOWN: border("++++-:-"),
        Role.CONTROLLER: border("####==="), Role.SERVING: border("....-|-"), Role.FENCED: border("++++.:."),
        Role.STOPPING: border("++..=:-"), Role.STOPPED: border("++++-:."), Role.PREPARING: border("++++=|="),
        Role.PROPOSING: border("++''=|-"), Role.BACKING_OFF: border("++++-I-"), Role.ACCEPTOR: border("....-|-"),
        Role.DECIDED: border("####==="), Role.OUTSIDER: border("++++.:."), Role.LOOKING: border("++++=|="),
        Role.PROSPECTIVE: border("++''=|-"), Role.LEADING: border("####==="), Role.SYNCHRONISING: border("++++-I-"),
        Role.FOLLOWING: border("....-|-"), Role.OBSERVING: border("....-:-"), Role.READ_ONLY: border("++++.:."),
        Role.ROUTING: border("++''=|-"), Role.WORKER: border("....-|-"), Role.SPARE: border("....-:-"),
        Role.UNHEALTHY: border("++++.:."),
    },
    panel=border("++++-|-"),
    selected=border("@@@@#@#"),
    troubled=border("....~:~"),
    frozen="=", isolated=")", lost="*", ill="!", slash="/", arrow=">", both="=",
    bar_full="=", bar_half="-", bar_rest=".", missing=".", block="#", open_block="_", compacted="%", sparks=" .:-=+*%#",
    past="-", future=".", head="O", needle="|", tick="'", paused="||", playing="> ", logo="#", pointer=">",
    separator="|", ellipsis="~", left_end="[", right_end="]", thin=".", disturbed="~", good="v",
    landed="*", landed_faint="+", stripe="%", chosen="@",
)  # fmt: skip
"""The glyphs for terminals and fonts that are limited to ASCII."""

SETS = {glyphs.name: glyphs for glyphs in (UNICODE, ASCII)}
"""The sets of glyphs, by name."""

PLAIN = str.maketrans({
    "→": ">", "←": "<", "⇄": "=", "–": "-", "—": "-", "×": "x", "…": "~", "·": ".", "≥": ">", "≤": "<", "µ": "u",
    "┃": "|", "┆": ":", "║": "#",
    "✓": "v", "✕": "x", "│": "|", "─": "-", "◆": "*", "└": "`", "┘": "'", "├": "|", "♛": "L", "∅": "0", "◉": "@",
    "•": "#", "↑": "^", "↓": "v", "↺": "&", "◂": "<", "╳": "X", "≠": "#", "●": "o", "░": "%", "▮": "#", "╌": "-",
    "╍": "~", "▄": "=", "▇": "#", "▆": "#", "▃": "=", "▁": "_", "╮": ".", "╭": ".", "╯": "'", "╰": "'", "┤": "+",
    "┼": "+", "┬": "+", "┴": "+", "○": "o", "⠪": ".", "▚": "%", "╱": "/", "╲": "\\", "▲": "^", "■": "#", "□": "_",
    "►": ">", "▸": ">", "»": ">", "◄": "<", "⋯": "~", "═": "=", "┌": ".", "┐": ".",
})  # fmt: skip
"""A `str.translate` table with an ASCII substitute for the non-ASCII characters that occur in text."""


def in_ascii(char: str) -> str:
    """Return a one-cell ASCII substitute for a character, or "?" if `PLAIN` has none. ASCII is returned unchanged."""
    if char.isascii():
        return char
    return char.translate(PLAIN).encode("ascii", "replace").decode()
