"""Glyphs, each with one meaning, in two sets.

Every glyph is one cell wide, and none is a character that terminals may show as an emoji. No message has the
glyph of a role, and a node that is down (a cross) differs from the event of its going down (an arrow).
A request is solid and its reply is hollow.
"""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum

from msgspec import Struct

from playground.session.events.log_line import Sort


class Role(Enum):
    """What a node is in the service shown. The value is the word for it."""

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
    """What kind of message it is. The value is the word for it."""

    APPEND = "append"
    BEAT = "beat"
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
    """A message of a channel itself: an acknowledgement or a reset."""
    OTHER = "message"
    LOST = "lost"
    """What is left of a message of any kind where it was lost."""


class Border(Struct, frozen=True):
    """The corners clockwise from the upper left, then the top, the sides and the bottom."""

    upper_left: str
    upper_right: str
    lower_right: str
    lower_left: str
    top: str
    side: str
    bottom: str


def border(text: str) -> Border:
    """Build a border from seven characters, in the order of the fields."""
    return Border(*text)


class Glyphs(Struct, frozen=True, eq=False):
    """One set. If `braille` is set, links are drawn in Braille dots, else in `thin` and `tail` characters."""

    name: str
    braille: bool
    roles: Mapping[Role, str]
    kinds: Mapping[Kind, str]
    sorts: Mapping[Sort, str]
    borders: Mapping[Role, Border]
    panel: Border
    selected: Border
    troubled: Border
    frozen: str
    isolated: str
    lost: str
    ill: str
    """A service or a session that does not work."""
    slash: str
    arrow: str
    both: str
    bar_full: str
    bar_half: str
    bar_rest: str
    missing: str
    block: str
    open_block: str
    compacted: str
    sparks: str
    """From empty to full."""
    past: str
    future: str
    head: str
    needle: str
    tick: str
    paused: str
    playing: str
    logo: str
    pointer: str
    separator: str
    ellipsis: str
    left_end: str
    right_end: str
    thin: str
    disturbed: str
    good: str
    landed: str
    landed_faint: str
    stripe: str
    """A range that is moving, in two colours."""
    chosen: str
    """The position of the chosen key."""

    def refused(self, number: int) -> str:
        """The number of requests that certainly failed; empty for none."""
        return f"{self.kinds[Kind.REFUSAL]}{number:,}" if number else ""

    def unknown(self, number: int) -> str:
        """The number of requests that may or may not be done; empty for none."""
        return f"?{number:,}" if number else ""

    def otherwise(self, refused: int, unknown: int) -> str:
        """Both numbers, to follow the number of successful requests."""
        return "".join(f" {label}" for label in (self.refused(refused), self.unknown(unknown)) if label)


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

SETS = {glyphs.name: glyphs for glyphs in (UNICODE, ASCII)}

PLAIN = str.maketrans({
    "→": ">", "←": "<", "⇄": "=", "–": "-", "—": "-", "×": "x", "…": "~", "·": ".", "≥": ">", "≤": "<", "µ": "u",
    "┃": "|", "┆": ":", "║": "#",
    "✓": "v", "✕": "x", "│": "|", "─": "-", "◆": "*", "└": "`", "┘": "'", "├": "|", "♛": "L", "∅": "0", "◉": "@",
    "•": "#", "↑": "^", "↓": "v", "↺": "&", "◂": "<", "╳": "X", "≠": "#", "●": "o", "░": "%", "▮": "#", "╌": "-",
    "╍": "~", "▄": "=", "▇": "#", "▆": "#", "▃": "=", "▁": "_", "╮": ".", "╭": ".", "╯": "'", "╰": "'", "┤": "+",
    "┼": "+", "┬": "+", "┴": "+", "○": "o", "⠪": ".", "▚": "%", "╱": "/", "╲": "\\", "▲": "^", "■": "#", "□": "_",
    "►": ">", "▸": ">", "»": ">", "◄": "<", "⋯": "~", "═": "=", "┌": ".", "┐": ".",
})  # fmt: skip
"""ASCII for characters that occur in texts."""


def in_ascii(char: str) -> str:
    """The character in ASCII, as one cell."""
    return char if char.isascii() else char.translate(PLAIN).encode("ascii", "replace").decode()
