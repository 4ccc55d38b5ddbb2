"""What one life of a node's program has done, for the checks and the rehearsal. None of it affects the run."""

import re
from collections import Counter

from playground.checks import Remark
from playground.io import Mask
from playground.usercode.hosts.program.calls import (
    ERROR,
    NOTHING,
    Change,
    Flushed,
    Opened,
    Protobuf,
    Raised,
    Renamed,
    Resized,
    Spun,
    Timeout,
    Used,
    Wrote,
)
from playground.usercode.hosts.program.tracebacks import Tracebacks

MOST_PATHS = 20

# The groups that a pattern of leaders may have.
NEXT = "next"
TERM = "term"
LEADER = "leader"

DENIED = re.compile(
    r"(?:\b(?:not|never|cannot|no longer|(?:fail\w*|unable|try\w*) to)|n't) (?:[a-z]+ )?$", re.IGNORECASE
)
"""The end of what comes before a claim, as in `failed to become leader`."""


class Activity:
    """The machine fills it in. `leader` is the setting of that name."""

    def __init__(self, leader: str = "", is_leader_guessed: bool = False) -> None:
        self.lines = 0
        """How many it has printed, without errors and tracebacks."""
        self.has_saved = False
        """Whether it has written to a file."""
        self.heard = Counter[str]()
        """By node: how often bytes of that node's program have arrived at an open socket."""
        self.replies = 0
        """How often bytes of a simulated system have."""
        self.addresses: list[Used] = []
        self.timeouts: list[Timeout] = []
        self.imported: list[str] = []
        """The client libraries that it has imported, unless its warm parent had."""
        self.stand_ins: list[str] = []
        """The libraries in whose place it has got the runtime's own."""
        self.has_finished = False
        """Whether it has run to its end, by itself and without a failure."""
        self.crashes: list[str] = []
        """What has ended the program each time. A supervisor may have started it again."""
        self.raised: list[Raised] = []
        self.breakpoints: list[Remark] = []
        """A remark for each that it has passed over."""
        self.pitfalls: list[Remark] = []
        """What it has met of `pitfalls`."""
        self.switches: dict[str, None] = {}
        """The notes about its thread switches."""
        self.spins = Counter[str]()
        """In a run that is traced: how often a loop has `Spun` at each place."""
        self.redirected: dict[str, int] = {}
        """As in `calls.Redirected`: the usual port by address."""
        self.created: dict[str, None] = {}
        """The paths of its first files and folders."""
        self.written_at: dict[int, str] = {}
        """By file: the place at which it was last opened for writing."""
        self.log_files: set[int] = set()
        """The files that a logging library has opened."""
        self.unsynced: set[int] = set()
        """The files that have changed since their last `fsync`."""
        self.fatal_file: Opened | None = None
        """The file after whose reading it has crashed while it started."""
        self.has_prompt = False
        """Whether it has waited for a line from its terminal."""
        self.writes = 0
        """The writes that were typed at its prompt, or whose command has ended well."""
        self.write_failure = ""
        self.protobufs: dict[bytes, str] = {}
        """In a run that is traced: the fields of its messages for gRPC, by their bytes."""
        self.tracebacks = Tracebacks()
        self.claims = Claims(leader, is_leader_guessed)

    @property
    def has_tried(self) -> bool:
        """Whether it has tried to reach anybody, even at an address that leads nowhere."""
        return bool(self.redirected) or any(not address.is_bound for address in self.addresses)

    @property
    def claiming_lines(self) -> list[str]:
        """The first line in which it has claimed each term."""
        return list(self.claims.made.values())

    def take_change(self, change: Change) -> None:
        self.has_saved = True
        if isinstance(change, Wrote | Resized):
            self.unsynced.add(change.file)
        elif isinstance(change, Flushed):
            self.unsynced.discard(change.file)
        if type(change) is Renamed and len(self.created) < MOST_PATHS:
            self.created |= {path: None for path, file in change.names if file != NOTHING}

    def take_trace(self, call: Protobuf | Spun) -> None:
        if isinstance(call, Protobuf):
            self.protobufs[call.body] = call.text
        else:
            self.spins[call.place] += 1

    def take_line(self, line: str, level: str = "") -> None:
        if not self.tracebacks.take(line):
            self.lines += level != ERROR
            self.claims.read(line, level)


class Claims:
    """Reads in the lines of one program which terms it says it leads."""

    def __init__(self, pattern: str, is_guessed: bool = False) -> None:
        self._is_guessed = is_guessed
        self._pattern = re.compile(pattern) if pattern else None
        self._mask = Mask()
        self._next = ""
        """The term for which it has last stood."""
        self.made: dict[tuple[str, str], str] = {}
        """By term and leader, which is empty for the program itself: the first line that says so."""

    @property
    def own(self) -> str:
        """The last term that it has led; empty if there is none."""
        return next((term for term, leader in reversed(self.made) if not leader), "")

    def read(self, line: str, level: str = "") -> None:
        """A warning counts, since an election follows a failure. So words of failure elsewhere in the line do too."""
        if self._pattern is None:
            return
        match = self._pattern.search(self._mask.for_matching(self._pattern, line))
        if match is None:
            return
        if self._is_guessed and (level == ERROR or DENIED.search(match.string[: match.start()])):
            return
        named = match.groupdict()
        if named.get(NEXT):
            self._next = named[NEXT]
            return
        others = (text for number, text in enumerate(match.groups(), 1) if number != match.re.groupindex.get(LEADER))
        if term := named.get(TERM) or next(filter(None, others), self._next):
            self.made.setdefault((term, named.get(LEADER) or ""), line)
