"""Checks that reads saw what they had to see, and nothing that was replaced.

With R + W > N, a read that begins after a write's acknowledgement shares a replica with it, and sees the write or a
replacement (Dynamo 4.5). A read that only misses it is a *stale read*. It is a *resurrection* if the read returns
something that an acknowledged write or delete had replaced, and either the read knows that write or the store has
forgotten it.
"""

from __future__ import annotations

from algorithms.machine import counted
from algorithms.ring.commands import FILES, file_name, manifest_key
from algorithms.ring.messages import RingResponse
from algorithms.ring.preload import LOADER
from algorithms.ring.versions import Version, Versions
from playground.checks.findings import Findings
from playground.checks.harm import StaleRead
from playground.checks.verdict import CheckResult
from playground.systems.ring.checks.dots import knows
from playground.systems.ring.checks.evidence import Evidence
from playground.systems.ring.checks.ledger import PendingRequest, Written, overlap
from playground.systems.ring.checks.revivals import Revivals
from playground.systems.ring.checks.sentences import as_hint, found, moment, names, value, values, version
from playground.systems.ring.workload import unpadded

PROBE_KEY = "settled"
"""The key that the settle phase writes and reads."""

FRESH_READS = "fresh-reads"
NO_RESURRECTION = "no-resurrection"
STRICT_READS = "strict-reads"


class Reads:
    """Checks every completed read."""

    def __init__(self, evidence: Evidence, revivals: Revivals) -> None:
        self.evidence = evidence
        self.revivals = revivals
        self.found = Findings(evidence.world)
        self.count = 0
        self._is_promised = False
        """Whether any read had to see a client's write, because their quorums overlap."""
        self.stale = 0
        """The reads that missed an acknowledged write, whether or not their quorum promised it."""

    def came_back(
        self, asking: PendingRequest, source: str, response: RingResponse, at: int, answered: tuple[str, ...] = ()
    ) -> None:
        """Compare a read with what was acknowledged when it began. `answered` are the replicas that it has heard."""
        self.count += 1
        versions = response.versions
        missed = []
        is_stale = False
        for written in asking.frontier:
            guaranteed = asking.is_guaranteed(written)
            self._is_promised |= guaranteed and written.client != LOADER
            written.guaranteed = written.guaranteed or guaranteed
            if self.evidence.covered(written, versions.siblings):
                written.read = True
            else:
                written.stale = is_stale = True
                missed += [written] if guaranteed else []
                self._look_for_a_loss(asking, source, versions, at, written)
            self._look_for_the_dead(asking, source, versions, at, written)
        # The settle phase repeats its own read until the ring has recovered, which a sloppy quorum need not have yet.
        if asking.key == PROBE_KEY and self.evidence.calm_since is not None and self.evidence.settings.sloppy_quorum:
            return
        # A delete counts as covered once its tombstone is gone, but the value that it replaced is still an old one.
        self.stale += is_stale or any(self._misses(versions, written) for written in asking.frontier)
        if missed:
            strict = [written for written in missed if self._is_strict(asking, written)]
            for check, writes in ((FRESH_READS, missed), (STRICT_READS, strict)):
                if writes:
                    first = writes[0]
                    sentence = _stale(asking, source, versions, first)
                    where = self._where(first, source, answered)
                    self.found.add(check, sentence, (asking.client, source), where, at, missed=values(first.version))

    def count_if_stale(self, asking: PendingRequest, versions: Versions) -> None:
        """For the screen, a read is stale whether or not its quorum promises a fresh one.

        A chunk is no read of the user's. The file's own answer says which of them did not come back.
        """
        if asking.key.startswith(FILES) and asking.key != manifest_key(file_name(asking.key)):
            return
        missed = [written for written in asking.frontier if self._misses(versions, written)]
        if not missed:
            return
        harm = self.evidence.harm
        harm.read_stale(asking.client)
        if all(self._may_miss(asking, versions, written) for written in missed):
            harm.allowed_stale += 1
        harm.add_example(self._example(asking, versions, max(missed, key=lambda written: written.acked_at or 0)))

    def _example(self, asking: PendingRequest, versions: Versions, missed: Written) -> StaleRead:
        got = [version for version in versions.siblings if not version.deleted]
        return StaleRead(
            at=self.evidence.world.now,
            client=asking.client,
            key=asking.key,
            got=tuple(map(_shown, got)),
            written=None if missed.version.deleted else _shown(missed.version),
            is_plain=len(got) == 1 and self._is_older(got[0], missed),
        )

    def _is_older(self, got: Version, missed: Written) -> bool:
        """Whether the missed write has replaced this version, or was acknowledged after it."""
        if knows(missed.clock, got.dot):
            return True
        own = self.evidence.ledger.writes.get(missed.key, {}).get(got.dot)
        return own is not None and own.acked_at is not None and own.acked_at < (missed.acked_at or 0)

    def _misses(self, versions: Versions, written: Written) -> bool:
        """Whether a result has something that this write replaced, or has no trace of the write."""
        if _has_replaced(versions, written):
            return True
        return not knows(versions.clock, written.dot) and not self.evidence.covered(written, versions.siblings)

    def _may_miss(self, asking: PendingRequest, versions: Versions, written: Written) -> bool:
        """Whether the quorums allow a read to miss this write. None allows a resurrection."""
        if _has_replaced(versions, written) and self._is_a_resurrection(versions, written):
            return False
        return self.evidence.settings.sloppy_quorum or not asking.is_guaranteed(written)

    def _is_strict(self, asking: PendingRequest, written: Written) -> bool:
        """Whether nothing excuses a read that misses this write.

        A scenario with sloppy quorums lets `fresh-reads` fail. That must not hide the stale reads of those of its runs
        that draw strict quorums. A move keeps the store's W copies of a write, however many the write had.
        """
        evidence = self.evidence
        usual = self.evidence.settings
        if usual.sloppy_quorum or evidence.last_write_wins or usual.membership == "gossip":
            return False
        is_strong = asking.n == written.n == usual.n and min(asking.r, written.w) >= usual.w >= 2
        is_whole = not evidence.amnesia.happened and not evidence.tables.was_small
        return is_strong and is_whole and overlap(asking.r, usual.w, usual.n)

    def _look_for_a_loss(
        self, asking: PendingRequest, source: str, versions: Versions, at: int, written: Written
    ) -> None:
        """A result that knows a write and has neither it nor a replacement is not stale: the write was discarded.

        The end of the run would not show that, because the reader's next write seems to replace it.
        """
        evidence = self.evidence
        if knows(versions.clock, written.dot) and not (evidence.last_write_wins or evidence.amnesia.happened):
            read = f"the read of {asking.client} through {source} at {moment(at)}"
            written.dropped = written.dropped or f"{read} shows it as replaced, though no write had replaced it"

    def _where(self, written: Written, coordinator: str, answered: tuple[str, ...]) -> str:
        """The nodes that had the write, and those that were read instead.

        A hint has all versions of its key. If the node that it is for has the write, it is there for a later one.
        """
        stores = self.evidence.holdings.cells_of(written.key)
        cells = [(node, cell) for node, cell, held in stores if knows(held.clock, written.dot)]
        copies = {node for node, cell in cells if not as_hint(cell)}
        holders = [
            f"{node}{as_hint(cell)}" for node, cell in cells if not as_hint(cell) or cell.split("/")[1] not in copies
        ]
        holders.sort(key=lambda holder: (len(holder.split()[0]), holder))
        if not holders:
            return "no node had the write"
        stored = f"the write was stored on {names(holders)}"
        if not answered:
            return f"{stored}, but the read did not find it"
        if {*answered}.isdisjoint(self.evidence.tables.homes_for(coordinator, written.key, written.n)):
            return f"{stored}. The read counted responses from {names(answered)}, substituting for the key's replicas"
        return f"{stored}, but the read reached only {names(answered)}, which did not have the write"

    # ------------------------------------------------------------ what was gone

    def _look_for_the_dead(self, asking: PendingRequest, source: str, versions: Versions, at: int, by: Written) -> None:
        for sibling in versions.siblings:
            if sibling.dot != by.dot and knows(by.clock, sibling.dot) and self._is_a_resurrection(versions, by):
                sentence = f"{asking.client} read {_replaced(sibling, by)}"
                nodes = (asking.client, source)
                cause = self.revivals.cause(sibling.dot, by)
                self.found.add(NO_RESURRECTION, sentence, nodes, cause, at, missed=values(by.version))

    def _is_a_resurrection(self, versions: Versions, by: Written) -> bool:
        """Whether a replaced version has come back. If the replacement is still stored and the read only missed it, the
        read is merely stale."""
        return knows(versions.clock, by.dot) or self.revivals.is_forgotten(by)

    # ------------------------------------------------------------ verdicts

    def fresh_reads(self) -> CheckResult:
        """The result with its sentence."""
        settings = self.evidence.settings
        applies = self._is_promised or overlap(settings.r, settings.w, settings.n)
        if not applies and not self.found.count(FRESH_READS):
            return CheckResult(FRESH_READS, "pass", "not applicable because no read had R+W>N", saw_nothing=True)
        size = f"{counted(self.count, 'read')}, none missed an acknowledged write covered by R+W>N"
        return self.found.result(FRESH_READS, size)

    def strict_reads(self) -> CheckResult:
        """The result with its sentence."""
        is_sloppy = self.evidence.settings.sloppy_quorum
        fine = "not guaranteed with sloppy quorums" if is_sloppy else "no unexpected stale reads"
        return self.found.result(STRICT_READS, fine)

    def no_resurrection(self) -> CheckResult:
        """The result with its sentence. Versions that were never read count if the home nodes have them now."""
        found = self.found if self.found.count(NO_RESURRECTION) else self._at_the_homes()
        replaced = sum(write.replaced for known in self.evidence.ledger.writes.values() for write in known.values())
        return found.result(NO_RESURRECTION, f"{counted(replaced, 'replaced write')}, none reappeared")

    def _at_the_homes(self) -> Findings:
        """Replaced versions that the home nodes have now, unless the replacement has yet to reach them."""
        evidence = self.evidence
        said = Findings(self.evidence.world)
        for key, frontier in evidence.ledger.frontier.items():
            there = evidence.held(key)
            for by in frontier:
                for sibling in there:
                    if sibling.dot != by.dot and knows(by.clock, sibling.dot) and not self._is_on_its_way(by):
                        holders = _holders(evidence.at_home(key), sibling)
                        sentence = (
                            f"{names(holders)} {'hold' if len(holders) > 1 else 'holds'} {_replaced(sibling, by)}"
                        )
                        said.add(NO_RESURRECTION, sentence, tuple(holders), self.revivals.cause(sibling.dot, by))
        return said

    def _is_on_its_way(self, by: Written) -> bool:
        """Whether the write waits in a hint, and no home node has had it. What it replaces has then never been gone."""
        hints = self.evidence.holdings.hints.get(by.key, {})
        homes = self.evidence.at_home(by.key)
        is_hinted, is_home = (
            any(knows(held.clock, by.dot) for held in replicas.values()) for replicas in (hints, homes)
        )
        return is_hinted and not is_home and not by.forgotten


def _has_replaced(versions: Versions, by: Written) -> bool:
    return any(version.dot != by.dot and knows(by.clock, version.dot) for version in versions.siblings)


def _shown(written: Version) -> str:
    """A value without its padding, and without quotes if it is one word."""
    text = value(unpadded(written.value))
    word = text.strip('"')
    return word if word.isalnum() else text


def _stale(asking: PendingRequest, source: str, versions: Versions, written: Written) -> str:
    assert written.acked_at is not None, "a read must only see what was acknowledged"
    key = written.key
    change = version(written.key, written.version)
    write = change if written.version.deleted else f"a write of the value {found((written.version,))} to the key {key}"
    got = (
        "found no value" if all(version.deleted for version in versions.siblings) else f"got {found(versions.siblings)}"
    )
    return (
        f"{write} was acknowledged at {moment(written.acked_at)}. Later, {asking.client} read {asking.key} through "
        f"{source} and {got}. {_quorums(asking, written)}"
    )


def _quorums(asking: PendingRequest, written: Written) -> str:
    replicas = max(asking.n, written.n)
    if asking.r == written.w:
        return f"The write and the read each waited for {asking.r} of {replicas} replicas"
    return f"The write waited for {written.w} of {replicas} replicas, and the read waited for {asking.r} of them"


def _holders(copies: dict[str, Versions], version: Version) -> list[str]:
    return [node for node, held in copies.items() if version in held.siblings]


def _replaced(dead: Version, by: Written) -> str:
    assert by.acked_at is not None, "only an acknowledged write replaces for good"
    what = version(by.key, by.version)
    return f"{version(by.key, dead)}, although {what} had replaced it (acknowledged at {moment(by.acked_at)})"
