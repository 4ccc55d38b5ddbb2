"""Checks that no client reads an older value after a newer one.

This is guaranteed only with strict, intersecting quorums where each read writes its result back to R home nodes
(`blocking_read_repair`); otherwise violations are only counted. Quorums alone guarantee that a read sees every
acknowledged write. A write whose answer was lost may be read once and then missed. (Terry and others, "Session
Guarantees for Weakly Consistent Replicated Data", 1994: Monotonic Reads.)
"""

from algorithms.machine import Record, counted
from algorithms.ring.messages import RingResponse
from algorithms.ring.versions import Version, Versions
from playground.checks import CheckResult, Findings
from playground.systems.ring.checks.dots import knows
from playground.systems.ring.checks.evidence import Evidence
from playground.systems.ring.checks.ledger import PendingRequest, Written, overlap
from playground.systems.ring.checks.sentences import found, moment, values, version
from playground.systems.ring.checks.unsynced import excuse_for

MONOTONIC_READS = "monotonic-reads"


class Seen(Record, frozen=True):
    """The result of a client's read of a key."""

    at: int
    source: str
    siblings: tuple[Version, ...]
    n: int
    r: int


class MonotonicReads:
    """Remembers each client's last read of each key."""

    def __init__(self, evidence: Evidence) -> None:
        self.evidence = evidence
        self.found = Findings(evidence.world)
        self.count = self.went_back = 0
        self._first = ""
        self._seen: dict[tuple[str, str], Seen] = {}

    def check_read(self, asking: PendingRequest, source: str, response: RingResponse, at: int) -> None:
        """Compare a read with the last one by the same client that ended before it began."""
        self.count += 1
        siblings = response.versions.siblings
        before = self._seen.get((asking.client, asking.key))
        now = self._seen[asking.client, asking.key] = Seen(at, source, siblings, asking.n, asking.r)
        if before is None or before.siblings == siblings:
            return
        missing = self._missing(asking.key, before, response.versions) if before.at <= asking.at else None
        if missing is not None:
            self._report(asking, before, now, missing)

    def _missing(self, key: str, before: Seen, now: Versions) -> Written | None:
        """The write seen before, if `now` contains neither it nor a version that replaced it."""
        known = self.evidence.ledger.writes.get(key, {})
        writes = (known[version.dot] for version in before.siblings if version.dot in known)
        gone = (write for write in writes if not knows(now.clock, write.dot))
        return next((write for write in gone if not self.evidence.covered(write, now.siblings)), None)

    def _report(self, asking: PendingRequest, before: Seen, now: Seen, missing: Written) -> None:
        self.went_back += 1
        sentence = (
            f"{asking.client} found {version(asking.key, missing.version)} through {before.source} at "
            f"{moment(before.at)}, and then through {now.source} only {found(now.siblings)}"
        )
        self._first = self._first or f"{sentence} at {moment(now.at)}"
        settings = self.evidence.settings
        strict = settings.blocking_read_repair and not settings.sloppy_quorum
        if strict and overlap(now.r, before.r, max(now.n, before.n)):
            nodes = asking.client, before.source, now.source
            excuse = excuse_for([missing])
            self.found.add(MONOTONIC_READS, sentence, nodes, at=now.at, missed=values(missing.version), excuse=excuse)

    def result(self) -> CheckResult:
        """The verdict so far."""
        size = f"{counted(self.count, 'read')}, {self.went_back or 'none'} returned an older value"
        first = f", which was not promised: {self._first}" if self._first else ""
        return self.found.result(MONOTONIC_READS, size + first)
