"""Checks that each read of a ring store returns the acknowledged writes, and nothing that they replaced.

With R + W > N, a read that starts after a write's acknowledgement shares a replica with it, and sees the write or a
replacement (Dynamo 4.5). A read that only misses the write is a *stale read*. It is a *resurrection* if the read
returns something that an acknowledged write or delete had replaced, and either the result's clock includes that write
or the store has forgotten it. `RingChecker` passes every successful read to `Reads`.

A *dot* identifies one write, and a vector clock *knows* the dots that it includes. A read returns `Versions`: a clock,
and the concurrent values, its *siblings*. They *cover* a write if they contain it or a replacement, or if it is old
enough to have been deleted without a trace. `Written` is the record of one write, and a read's *frontier* is the set
of latest acknowledged writes to its key when the read started.

A key's *home nodes* are its N replicas. With a *sloppy quorum*, other nodes may substitute for them, and keep the write
as a *hint*. The *settle phase* ends a run: all faults are healed, and the ring must recover.
"""

from itertools import product

from algorithms.machine import counted
from algorithms.ring.commands import FILES, file_name, manifest_key
from algorithms.ring.messages import RingResponse
from algorithms.ring.preload import LOADER
from algorithms.ring.versions import Version, Versions
from playground.checks import CheckResult, Findings, StaleRead
from playground.systems.ring.checks import sentences
from playground.systems.ring.checks.dots import knows
from playground.systems.ring.checks.evidence import Evidence
from playground.systems.ring.checks.ledger import PendingRequest, Written, overlap
from playground.systems.ring.checks.revivals import Revivals
from playground.systems.ring.checks.unsynced import excuse_for
from playground.systems.ring.workload import unpadded

PROBE_KEY = "settled"
"""The key that the settle phase writes and reads."""

FRESH_READS = "fresh-reads"
NO_RESURRECTION = "no-resurrection"
STRICT_READS = "strict-reads"


class Reads:
    """The checks `fresh-reads`, `strict-reads` and `no-resurrection`, with their findings so far.

    A checked run calls `check_read` for each read, and then asks for the three verdicts. The dashboard calls
    `count_if_stale` instead, which adds no findings, and counts in `evidence.harm`.
    """

    def __init__(self, evidence: Evidence, revivals: Revivals) -> None:
        self.evidence = evidence
        self.revivals = revivals
        self.found = Findings(evidence.world)
        """The violations of all three checks."""
        self.count = 0
        """The number of reads that were checked."""
        self._has_guaranteed_read = False
        """Whether any read had to see a client's write, because their quorums overlap."""
        self.stale = 0
        """The number of checked reads that missed an acknowledged write, whether or not their quorum allowed that."""

    def check_read(
        self, asking: PendingRequest, source: str, response: RingResponse, at: int, answered: tuple[str, ...] = ()
    ) -> None:
        """Check a completed read against its frontier, and mark each of those writes as read or as missed.

        `asking` is the read and `source` is its coordinator. `at` is when the client received the response (us), and
        `answered` lists the replicas that had responded to the coordinator.
        """
        self.count += 1
        versions = response.versions
        missed = []  # Only the writes that the quorums guarantee; `is_stale` also counts the others.
        is_stale = False
        for written in asking.frontier:
            is_guaranteed = asking.is_guaranteed(written)
            if is_guaranteed:
                written.guaranteed = True
                if written.client != LOADER:  # `LOADER` is the author of the preloaded values.
                    self._has_guaranteed_read = True

            if self.evidence.covered(written, versions.siblings):
                written.read = True
            else:
                written.stale = True
                is_stale = True
                if is_guaranteed:
                    missed.append(written)
                self._mark_if_dropped(asking, source, versions, at, written)
            self._check_for_resurrection(asking, source, versions, at, written)

        # The settle phase repeats its own read until the ring has recovered. A sloppy quorum may be stale first.
        is_settle_probe = asking.key == PROBE_KEY and self.evidence.calm_since is not None
        if is_settle_probe and self.evidence.settings.sloppy_quorum:
            return
        # A delete counts as covered once its tombstone is gone, but the value that it replaced is still an old one.
        if is_stale or any(self._misses(versions, written) for written in asking.frontier):
            self.stale += 1
        if missed:
            self._report_stale_read(asking, source, versions, at, answered, missed)

    def _report_stale_read(
        self,
        read: PendingRequest,
        coordinator: str,
        versions: Versions,
        at: int,
        responders: tuple[str, ...],
        missed: list[Written],
    ) -> None:
        """Add a finding to each check that the read violates, naming the first `missed` write that it applies to."""
        strictly_missed = [written for written in missed if self._is_strict(read, written)]
        for check, writes in ((FRESH_READS, missed), (STRICT_READS, strictly_missed)):
            if not writes:
                continue
            first = writes[0]
            sentence = _describe_stale_read(read, coordinator, versions, first)
            cause = self._explain_miss(first, coordinator, responders)
            nodes = (read.client, coordinator)
            values = sentences.values(first.version)
            self.found.add(check, sentence, nodes, cause, at, missed=values, excuse=excuse_for(writes))

    def count_if_stale(self, asking: PendingRequest, versions: Versions) -> None:
        """Count a stale read for the dashboard, whether or not its quorum guarantees a fresh result.

        Reads of a file's chunks are not counted, because the result of reading the file reports any missing chunks.
        """
        is_chunk = asking.key.startswith(FILES) and asking.key != manifest_key(file_name(asking.key))
        if is_chunk:
            return
        missed = [written for written in asking.frontier if self._misses(versions, written)]
        if not missed:
            return

        harm = self.evidence.harm
        harm.read_stale(asking.client)
        if all(self._may_miss(asking, versions, written) for written in missed):
            harm.allowed_stale += 1
        latest = max(missed, key=lambda written: written.acked_at or 0)
        example = self._build_example(asking, versions, latest)
        harm.add_example(example)
        harm.trace_stale_read(example.key, example.client, example.at, example.written or "")

    def _build_example(self, read: PendingRequest, versions: Versions, missed: Written) -> StaleRead:
        """Describe a stale read for the dashboard: what it returned, and the write that it missed."""
        returned = [sibling for sibling in versions.siblings if not sibling.deleted]
        return StaleRead(
            at=self.evidence.world.now,
            client=read.client,
            key=read.key,
            got=tuple(map(_format_value, returned)),
            written=None if missed.version.deleted else _format_value(missed.version),
            is_plain=len(returned) == 1 and self._is_older(returned[0], missed),
        )

    def _is_older(self, returned: Version, missed: Written) -> bool:
        """Return whether the `missed` write replaced the `returned` version, or was acknowledged after it."""
        if knows(missed.clock, returned.dot):
            return True
        origin = self.evidence.ledger.writes.get(missed.key, {}).get(returned.dot)
        if origin is None or origin.acked_at is None:
            return False
        return origin.acked_at < (missed.acked_at or 0)

    def _misses(self, versions: Versions, written: Written) -> bool:
        """Return whether a result has a version that this write replaced, or has no trace of the write."""
        if _has_replaced_version(versions, written):
            return True
        return not knows(versions.clock, written.dot) and not self.evidence.covered(written, versions.siblings)

    def _may_miss(self, read: PendingRequest, versions: Versions, written: Written) -> bool:
        """Return whether the quorums allow a read to miss this write. No quorum allows a resurrection."""
        if _has_replaced_version(versions, written) and self._is_resurrection(versions, written):
            return False
        return self.evidence.settings.sloppy_quorum or not read.is_guaranteed(written)

    def _is_strict(self, read: PendingRequest, written: Written) -> bool:
        """Return whether nothing excuses a read that misses this write, so that `strict-reads` applies.

        A scenario with sloppy quorums lets `fresh-reads` fail. That must not hide stale reads in those of its runs
        that draw strict quorums.
        """
        evidence = self.evidence
        settings = evidence.settings
        if settings.sloppy_quorum or evidence.last_write_wins or settings.membership == "gossip":
            return False
        # A disk may have lost synced writes, or the ring has had fewer than N members.
        if evidence.amnesia.happened or evidence.tables.was_small:
            return False

        has_default_n = read.n == written.n == settings.n
        has_strong_quorums = min(read.r, written.w) >= settings.w >= 2
        # Moving a key preserves only the store's W copies of a write, however many the write had.
        return has_default_n and has_strong_quorums and overlap(read.r, settings.w, settings.n)

    def _mark_if_dropped(
        self, read: PendingRequest, coordinator: str, versions: Versions, at: int, written: Written
    ) -> None:
        """Mark a write that the result does not cover as dropped, if the result's clock knows it.

        Such a read is not merely stale: the store has discarded the write. The end of the run would not show that,
        because the client's next write appears to replace it.
        """
        evidence = self.evidence
        if evidence.last_write_wins or evidence.amnesia.happened:
            return
        if knows(versions.clock, written.dot) and not written.dropped:
            description = f"the read of {read.client} through {coordinator} at {sentences.moment(at)}"
            written.dropped = f"{description} shows it as replaced, though no write had replaced it"

    def _explain_miss(self, written: Written, coordinator: str, responders: tuple[str, ...]) -> str:
        """Explain a missed write by naming the nodes that had it, and those that were read instead."""
        holders = self._list_holders(written)
        if not holders:
            return "no node had the write"
        stored = f"the write was stored on {sentences.names(holders)}"
        if not responders:
            return f"{stored}, but the read did not find it"

        homes = self.evidence.tables.homes_for(coordinator, written.key, written.n)
        reached = sentences.names(responders)
        if set(responders).isdisjoint(homes):
            return f"{stored}. The read counted responses from {reached}, substituting for the key's replicas"
        return f"{stored}, but the read reached only {reached}, which did not have the write"

    def _list_holders(self, written: Written) -> list[str]:
        """Return a label for each copy of a write, such as `n1` or `n4 (as a hint for n3)`."""
        all_cells = self.evidence.holdings.cells_of(written.key)
        cells = [(node, cell) for node, cell, held in all_cells if knows(held.clock, written.dot)]
        replicas = {node for node, cell in cells if not sentences.as_hint(cell)}

        holders = []
        for node, cell in cells:
            hint_suffix = sentences.as_hint(cell)
            if hint_suffix:
                target = cell.split("/")[1]  # A hint's cell is named hint/TARGET/KEY.
                if target in replicas:
                    continue  # A hint has all versions of its key, so this one exists because of a later write.
            holders.append(f"{node}{hint_suffix}")

        return sorted(holders, key=_natural_order)

    # ------------------------------------------------------------ resurrections

    def _check_for_resurrection(
        self, read: PendingRequest, coordinator: str, versions: Versions, at: int, written: Written
    ) -> None:
        """Add a finding for each version in the result that has come back after `written` replaced it."""
        for sibling in versions.siblings:
            if _replaces(written, sibling) and self._is_resurrection(versions, written):
                sentence = f"{read.client} read {_describe_replaced(sibling, written)}"
                nodes = (read.client, coordinator)
                cause = self.revivals.cause(sibling.dot, written)
                values = sentences.values(written.version)
                self.found.add(NO_RESURRECTION, sentence, nodes, cause, at, missed=values, excuse=excuse_for([written]))

    def _is_resurrection(self, versions: Versions, replacement: Written) -> bool:
        """Return whether a replaced version in this result counts as resurrected.

        If the replacement is still stored and the read only missed it, the read is merely stale.
        """
        return knows(versions.clock, replacement.dot) or self.revivals.is_forgotten(replacement)

    # ------------------------------------------------------------ verdicts

    def fresh_reads(self) -> CheckResult:
        """Return the verdict of `fresh-reads`, which applies only to reads with R + W > N."""
        settings = self.evidence.settings
        applies = self._has_guaranteed_read or overlap(settings.r, settings.w, settings.n)
        if not applies and not self.found.count(FRESH_READS):
            return CheckResult(FRESH_READS, "pass", "not applicable because no read had R+W>N", saw_nothing=True)
        pass_text = f"{counted(self.count, 'read')}, none missed an acknowledged write covered by R+W>N"
        return self.found.result(FRESH_READS, pass_text)

    def strict_reads(self) -> CheckResult:
        """Return the verdict of `strict-reads`, which fails only for stale reads that nothing excuses."""
        is_sloppy = self.evidence.settings.sloppy_quorum
        pass_text = "not guaranteed with sloppy quorums" if is_sloppy else "no unexpected stale reads"
        return self.found.result(STRICT_READS, pass_text)

    def no_resurrection(self) -> CheckResult:
        """Return the verdict of `no-resurrection`. If no read has violated it, the stored versions are checked."""
        findings = self.found if self.found.count(NO_RESURRECTION) else self._find_stored_resurrections()
        replaced_count = 0
        for writes in self.evidence.ledger.writes.values():
            replaced_count += sum(write.replaced for write in writes.values())
        return findings.result(NO_RESURRECTION, f"{counted(replaced_count, 'replaced write')}, none reappeared")

    def _find_stored_resurrections(self) -> Findings:
        """Find the replaced versions that home nodes have now, unless the replacement has not yet reached them."""
        evidence = self.evidence
        findings = Findings(evidence.world)
        for key, frontier in evidence.ledger.frontier.items():
            stored = evidence.held(key)
            for written, sibling in product(frontier, stored):
                if not _replaces(written, sibling) or self._is_only_hinted(written):
                    continue
                holders = [node for node, held in evidence.at_home(key).items() if sibling in held.siblings]
                verb = "hold" if len(holders) > 1 else "holds"
                sentence = f"{sentences.names(holders)} {verb} {_describe_replaced(sibling, written)}"
                cause = self.revivals.cause(sibling.dot, written)
                findings.add(NO_RESURRECTION, sentence, tuple(holders), cause, excuse=excuse_for([written]))
        return findings

    def _is_only_hinted(self, written: Written) -> bool:
        """Return whether a write is waiting in a hint, and no home node has had it.

        The versions that it replaces have then never been gone, so they are not resurrected.
        """
        hints = self.evidence.holdings.hints.get(written.key, {})
        home_copies = self.evidence.at_home(written.key)
        is_hinted = any(knows(held.clock, written.dot) for held in hints.values())
        is_at_home = any(knows(held.clock, written.dot) for held in home_copies.values())
        return is_hinted and not is_at_home and not written.forgotten


def _replaces(written: Written, sibling: Version) -> bool:
    """Return whether the write replaces this version. A write's clock also knows its own dot, which does not count."""
    return sibling.dot != written.dot and knows(written.clock, sibling.dot)


def _has_replaced_version(versions: Versions, written: Written) -> bool:
    """Return whether `versions` include one that `written` replaced."""
    return any(_replaces(written, sibling) for sibling in versions.siblings)


def _natural_order(label: str) -> tuple[int, str]:
    """Return a sort key for a label that starts with a node's name, such that n2 precedes n10."""
    node = label.split()[0]
    return len(node), label


def _format_value(sibling: Version) -> str:
    """Format a version's value without its padding, and without quotes if it is one word."""
    text = sentences.value(unpadded(sibling.value))
    word = text.strip('"')
    return word if word.isalnum() else text


def _describe_stale_read(read: PendingRequest, coordinator: str, versions: Versions, written: Written) -> str:
    """Describe a read that returned `versions` and missed the acknowledged write `written`."""
    assert written.acked_at is not None, "a read must only see what was acknowledged"
    if written.version.deleted:
        write = sentences.version(written.key, written.version)
    else:
        write = f"a write of the value {sentences.found((written.version,))} to the key {written.key}"

    is_empty = all(sibling.deleted for sibling in versions.siblings)
    result = "found no value" if is_empty else f"got {sentences.found(versions.siblings)}"
    acknowledged_at = sentences.moment(written.acked_at)
    return (
        f"{write} was acknowledged at {acknowledged_at}. Later, {read.client} read {read.key} through "
        f"{coordinator} and {result}. {_describe_quorums(read, written)}"
    )


def _describe_quorums(read: PendingRequest, written: Written) -> str:
    """Describe how many replicas the write and the read each waited for."""
    replicas = max(read.n, written.n)
    if read.r == written.w:
        return f"The write and the read each waited for {read.r} of {replicas} replicas"
    return f"The write waited for {written.w} of {replicas} replicas, and the read waited for {read.r} of them"


def _describe_replaced(sibling: Version, written: Written) -> str:
    """Describe a version, and the acknowledged write that had replaced it."""
    assert written.acked_at is not None, "only an acknowledged write replaces a value permanently"
    old = sentences.version(written.key, sibling)
    new = sentences.version(written.key, written.version)
    return f"{old}, although {new} had replaced it (acknowledged at {sentences.moment(written.acked_at)})"
