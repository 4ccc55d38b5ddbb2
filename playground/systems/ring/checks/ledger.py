"""Records all writes and reads as clients saw them: requests, acknowledgements, and what each write replaced.

Clients are believed, servers are not. A client's first request names the write (its dot) and what it replaces (its
context). A write is acknowledged when its client has the answer. A read begins when its client first sends it.
"""

from enum import Enum

from algorithms.machine import Record
from algorithms.ring.commands import Delete, Quorum, Read, Write
from algorithms.ring.messages import ReadRequest, RingResponse, WriteRequest
from algorithms.ring.preload import LOADER
from algorithms.ring.settings import RingSettings
from algorithms.ring.versions import Dot, VectorClock, Version
from playground.checks import Lead
from playground.systems.ring.checks.dots import knows, plus
from playground.systems.ring.checks.holdings import Holdings

KEPT = 2_000
"""The newest requests that `Ledger.forget_old` keeps."""


def overlap(r: int, w: int, n: int) -> bool:
    """R + W > N: every R of N replicas intersect every W of them (Dynamo 4.5). With the `w` of an acknowledged write,
    this decides whether a read must see it. All checks use this definition."""
    return r + w > n


class Basis(Enum):
    """What a write was made from. Under last-write-wins, that decides which other writes it may replace."""

    BLIND = "blind"
    """Its client only sets the key, as a workload and CQL do."""
    COMMAND = "command"
    """A user has asked for it, without reading the key first."""
    READ = "read"
    """A user has read the key and then asked for it, so it is an update of what was read."""


class Written:
    """One write, including its retries. `clock` contains its own dot and those that it replaces."""

    __slots__ = (
        "acked_at", "asked_at", "basis", "client", "clock", "coordinator", "dot", "dropped", "first_copy", "forgotten",
        "guaranteed", "has_failed", "is_on_no_disk", "key", "lost_unsynced", "n", "read",
        "replaced", "stale", "version", "w",
    )  # fmt: skip

    def __init__(self, client: str, at: int, request: WriteRequest, quorum: Quorum, basis: Basis = Basis.BLIND) -> None:
        self.basis = basis
        self.client = client
        self.key = request.key
        self.version = request.version
        self.dot = request.version.dot
        self.clock = plus(request.context, self.dot)
        self.n = quorum.n
        self.w = quorum.w
        self.guaranteed = overlap(quorum.r, quorum.w, quorum.n)
        """Whether reads with the default quorum must see it."""
        self.asked_at = at
        """When its client first sent it (us)."""
        self.coordinator = ""
        """The node that acknowledged it."""
        self.acked_at: int | None = None
        """When its client received the answer (us); None if it has not."""
        self.replaced = False
        """Whether an acknowledged write has replaced it."""
        self.dropped = ""
        """How it was dropped for a concurrent version or by a fault, in words; empty if it was not."""
        self.is_on_no_disk = False
        """Whether it is `dropped` because a fault took its last copy. A late message can still bring it back."""
        self.lost_unsynced: tuple[Lead, ...] = ()
        """The faults that took it from a node before that node's periodic sync, oldest first."""
        self.forgotten = ""
        """For a delete whose tombstone was collected: by which home node, and when."""
        self.first_copy = ""
        """The first node that stored it."""
        self.has_failed = False
        """Whether its client reported that it certainly had no effect."""
        self.read = False
        """Whether a read that began after the acknowledgement saw it or a replacement."""
        self.stale = False
        """Whether a read that began after the acknowledgement missed it."""

    def ended_before(self, other: Written) -> bool:
        """Whether this write was acknowledged before the other began."""
        return self.acked_at is not None and self.acked_at <= other.asked_at

    def as_strong_as(self, other: Written) -> bool:
        """Whether every read that must see `other` must see this write too."""
        return self.w >= other.w and self.n <= other.n


Frontier = tuple[Written, ...]


class PendingRequest:
    """A client request in progress. `frontier` contains the writes acknowledged before it began."""

    __slots__ = ("at", "client", "frontier", "key", "n", "r", "request")

    def __init__(
        self, client: str, at: int, request: ReadRequest | WriteRequest, quorum: Quorum, seen: Frontier
    ) -> None:
        self.client = client
        self.at = at
        self.request = request
        self.key = request.key
        self.n = quorum.n
        self.r = quorum.r
        self.frontier = seen

    def is_guaranteed(self, written: Written) -> bool:
        """Whether this read must see the write."""
        return overlap(self.r, written.w, max(self.n, written.n))


class Ledger:
    """The writes of all keys."""

    def __init__(self, settings: RingSettings) -> None:
        self.settings = settings
        self._last_write_wins = settings.conflicts == "last_write_wins"
        self._bases: dict[tuple[str, str], Basis] = {}
        """By client and key: the basis of the next write, if a user's commands have given it one."""
        self.writes: dict[str, dict[Dot, Written]] = {}
        """By key and dot, in the order in which they were sent."""
        self.frontier: dict[str, Frontier] = {}
        """By key: the acknowledged writes not replaced by an acknowledged write with an equally strong quorum."""
        self._asking: dict[tuple[str, int], PendingRequest] = {}
        self._known: dict[tuple[str, int], None] = {}
        """All requests so far, so that a delayed copy of a completed request does not restart it."""

    def preloaded(self, key: str, version: Version, owner: str) -> None:
        """The key had this value on all its replicas at the start. That counts as an acknowledged write."""
        request = WriteRequest(LOADER, 0, key, version, VectorClock(), Quorum(0, 0, self.settings.n))
        self.writes[key] = {version.dot: Written(LOADER, 0, request, self.quorum(request.quorum))}
        self.acknowledged(request, owner, 0)

    def quorum(self, asked: Quorum) -> Quorum:
        """The quorum of a request, including defaults."""
        usual = self.settings
        return Quorum(asked.n or usual.n, asked.r or usual.r, asked.w or usual.w)

    def commanded(self, client: str, command: Record) -> None:
        """A user gives this command to a client."""
        if not self._last_write_wins or self.settings.blind_writes:
            return
        if isinstance(command, Read):
            self._bases[client, command.key] = Basis.READ
        elif isinstance(command, Write | Delete):
            self._bases.setdefault((client, command.key), Basis.COMMAND)

    def record_request(self, client: str, at: int, request: ReadRequest | WriteRequest) -> bool:
        """A client sends a request. Returns whether it is the first attempt."""
        name = request.client_id, request.sequence
        if name in self._known:
            return False
        quorum = self.quorum(request.quorum)
        if isinstance(request, WriteRequest):
            known = self.writes.setdefault(request.key, {})
            basis = self._bases.pop((client, request.key), Basis.BLIND)
            known.setdefault(request.version.dot, Written(client, at, request, quorum, basis))
        seen = self.frontier.get(request.key, ())
        self._known[name] = None
        self._asking[name] = PendingRequest(client, at, request, quorum, seen)
        return True

    def forget_old(self, holdings: Holdings) -> None:
        """From time to time, forget all but the newest requests. An answer to an older one is not checked.

        A write stays while it is in progress, on a disk or in the frontier, however old it is.
        """
        if len(self._known) < 2 * KEPT:
            return
        self._known = dict.fromkeys(list(self._known)[-KEPT:])
        self._asking = {name: pending_request for name, pending_request in self._asking.items() if name in self._known}
        requests = (pending_request.request for pending_request in self._asking.values())
        in_progress = {request.version.dot for request in requests if isinstance(request, WriteRequest)}
        for key, known in self.writes.items():
            if len(known) <= 1:
                continue
            needed = {version.dot for _, _, held in holdings.cells_of(key) for version in held.siblings}
            needed.update(write.dot for write in self.frontier.get(key, ()))
            self.writes[key] = {dot: write for dot, write in known.items() if dot in needed or dot in in_progress}

    def asking(self, response: RingResponse) -> PendingRequest | None:
        """The request in progress that this response completes successfully; None if there is none."""
        return self._asking.get((response.client_id, response.sequence)) if response.status == "ok" else None

    def write_of(self, response: RingResponse) -> Written | None:
        """The write that this response answers, unless it has been acknowledged; None if it answers no write."""
        asking = self._asking.get((response.client_id, response.sequence))
        if asking is None or not isinstance(asking.request, WriteRequest):
            return None
        return self.writes[asking.key].get(asking.request.version.dot)

    def complete_request(self, response: RingResponse) -> PendingRequest | None:
        """Complete a request. Returns None if it was already complete, or did not succeed."""
        if response.status != "ok":
            return None
        return self._asking.pop((response.client_id, response.sequence), None)

    def acknowledged(self, request: WriteRequest, source: str, at: int) -> Written:
        """The client has received the acknowledgement of its write."""
        written = self.writes[request.key][request.version.dot]
        written.coordinator = source
        written.acked_at = at
        self._advance(written)
        return written

    def replaces(self, one: Written, other: Written) -> bool:
        """Whether `one` may take the place of `other`: its client had seen that write.

        Under last-write-wins, a write also replaces those that had ended when it began, unless it is an update of an
        older value. Of two that overlap, either may count as the later one, so their timestamps decide. But a user who
        sends two writes at once means to see one of them dropped.
        """
        if knows(one.clock, other.dot):
            return True
        if not self._last_write_wins or one.basis is Basis.READ:
            return False
        if knows(other.clock, one.dot) or one.ended_before(other):
            return False
        if other.ended_before(one):
            return True
        is_newer = (one.version.written_at, one.dot) > (other.version.written_at, other.dot)
        return is_newer and Basis.BLIND in (one.basis, other.basis)

    def _advance(self, new: Written) -> None:
        """Add an acknowledged write to the frontier, and remove those that it replaced."""
        kept = []
        covered = False
        for write in self.frontier.get(new.key, ()):
            if self.replaces(new, write) and write is not new:
                write.replaced = True
                if new.as_strong_as(write):
                    continue
            elif self.replaces(write, new):
                new.replaced = True
                covered = covered or write.as_strong_as(new)
            kept.append(write)
        self.frontier[new.key] = tuple(kept) if covered else (*kept, new)
