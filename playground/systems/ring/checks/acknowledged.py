"""Checks that every acknowledged write still exists, or was replaced by one that does: Jepsen's set-full, for
registers.

The evidence is what clients received and what disks contain. A write is *lost* if neither it nor a replacement is on
its home nodes; *stale* if a read after its acknowledgement missed it, although it still exists; *never read* if there
was no such read; otherwise *stable*.
"""

from collections.abc import Mapping

from algorithms.machine import counted
from algorithms.ring.versions import Versions
from algorithms.units import SECOND
from algorithms.wording import join_with_and
from playground.checks import MAX_FINDINGS, CheckResult, Excuse, Finding
from playground.systems.ring.checks.dots import knows
from playground.systems.ring.checks.evidence import Evidence
from playground.systems.ring.checks.ledger import Written
from playground.systems.ring.checks.replicas import time_to_converge
from playground.systems.ring.checks.sentences import moment, names, version
from playground.systems.ring.checks.translator import value_text
from playground.systems.ring.checks.unsynced import excuse_for

ACKNOWLEDGED_WRITES = "acknowledged-writes"
GUARANTEE = "Dynamo 4.5: R + W > N"
SMALL_QUORUM = "small quorum"
"""The name of the weakness that loses a write for which R + W ≤ N."""
LEAST_ERROR = 1_000
"""A stamp that is closer to the true time shows no wrong clock (us)."""


def acknowledged_writes(evidence: Evidence) -> CheckResult:
    """The current verdict. A write replaced by an acknowledged one shares the verdict of that one."""
    return _fates(evidence).result()


def has_vanished_writes(evidence: Evidence) -> bool:
    """Whether an acknowledged write is lost although no other write has won over it."""
    return any(written.guaranteed and not written.dropped for written in _fates(evidence).lost)


def _fates(evidence: Evidence) -> Findings:
    found = Findings(evidence)
    for known in evidence.ledger.writes.values():
        for written in known.values():
            if written.acked_at is not None:
                found.check(written)
    return found


def count_lost(evidence: Evidence) -> int:
    """How many acknowledged writes are lost."""
    return len(_fates(evidence).lost)


def watch_for_drops(evidence: Evidence, node: str, key: str, held: Versions) -> None:
    """For last-write-wins stores, record the acknowledged writes that are lost because the node now stores `held`.

    Checking at the end would be too late: a client that reads the winner seems to know of the loser, and replaces both.
    """
    for written in evidence.ledger.frontier.get(key, ()):
        if not written.dropped and not written.replaced and knows(held.clock, written.dot):
            if evidence.covered(written, held.siblings) or not held.siblings:
                continue
            winner = version(key, held.siblings[-1])
            rival = evidence.ledger.writes[key].get(held.siblings[-1].dot)
            when = f"at {moment(evidence.world.now)}"
            if rival is not None and (clocks := _wrong_clocks(rival, written)):
                evidence.wrong_clocks |= clocks
                why = clocks_in_words(clocks)
                written.dropped = f"{node} kept the earlier write {winner} {when}, because {why}"
                cause = f"{why}, so {node} kept an earlier write to {key}"
            else:
                evidence.has_lost_updates = True
                written.dropped = f"{node} overwrote it {when} with the concurrent write {winner}"
                kept = f"the write to {key} with the later timestamp"
                cause = f"{node} kept only {kept}, whose writer had not seen the other"
            evidence.harm.lose(1, cause, node)
            evidence.harm.trace_loss(key, value_text(written.version), evidence.world.now)


def _wrong_clocks(winner: Written, loser: Written) -> dict[str, int]:
    """If the earlier write has the higher stamp: the client whose stamp is furthest from the true time, and by what."""
    if winner.asked_at >= loser.asked_at:
        return {}
    errors = ((write.client, write.version.written_at - write.asked_at) for write in (loser, winner))
    client, error = max(errors, key=lambda pair: abs(pair[1]))
    return {client: error} if abs(error) >= LEAST_ERROR else {}


def clocks_in_words(clocks: Mapping[str, int]) -> str:
    """`app1's clock is 5 s behind`."""
    clauses = []
    for client, error in clocks.items():
        time = f"{abs(error) / SECOND:,.3f}".rstrip("0").removesuffix(".")
        clauses.append(f"{client}'s clock is {time} s {'ahead' if error > 0 else 'behind'}")
    return join_with_and(clauses)


class Findings:
    """The fate of each write."""

    def __init__(self, evidence: Evidence) -> None:
        self.evidence = evidence
        self.counts = {"stable": 0, "stale": 0, "never read": 0}
        self.lost: list[Written] = []
        self.under_way: list[Written] = []
        self.unguaranteed = 0

    def check(self, written: Written) -> None:
        """Classify one acknowledged write."""
        if self.is_lost(written):
            self.lost.append(written)
        elif not written.guaranteed:
            self.unguaranteed += 1
        elif self._is_away(written):
            self.under_way.append(written)
        else:
            self.counts["stale" if written.stale else "stable" if written.read else "never read"] += 1

    def is_lost(self, written: Written) -> bool:
        return bool(written.dropped) or (self._is_away(written) and not self._may_come(written))

    def _is_away(self, written: Written) -> bool:
        return not written.replaced and not self.evidence.covered(written, self.evidence.held(written.key))

    def _may_come(self, written: Written) -> bool:
        """Whether another node still has the write, and has not had enough time to hand it over."""
        calm = self.evidence.calm_since
        soon = calm is None or self.evidence.world.now - calm < time_to_converge(self.evidence)
        return soon and bool(_others(self.evidence, written))

    def result(self) -> CheckResult:
        """The result with its sentence."""
        total = sum(self.counts.values()) + len(self.lost) + len(self.under_way)
        shares = ", ".join(f"{count:,} {what}" for what, count in self.counts.items())
        size = f"{counted(total, 'acknowledged write')}: {shares}"
        if self.unguaranteed:
            size += f" ({self.unguaranteed:,} more with R+W≤N)"
        if self.lost:
            self.lost.sort(key=_has_known_weakness)  # Those must not hide a loss that has another cause.
            findings = tuple(map(self._finding, self.lost[:MAX_FINDINGS]))
            detail = f"{self._tell(self.lost)}; {size} [{GUARANTEE}]"
            began_at = tuple(write.acked_at for write in self.lost if write.acked_at)
            return CheckResult(ACKNOWLEDGED_WRITES, "fail", detail, findings, total=len(self.lost), began_at=began_at)
        if self.under_way:
            return CheckResult(ACKNOWLEDGED_WRITES, "unknown", f"{self._tell(self.under_way)}; {size}")
        return CheckResult(ACKNOWLEDGED_WRITES, "pass", size)

    def _tell(self, missing: list[Written]) -> str:
        """Describe the first missing write."""
        written = missing[0]
        fate = "lost" if missing is self.lost else "not yet delivered"
        count = f"1 write is {fate}:" if len(missing) == 1 else f"{len(missing):,} writes are {fate}. For example,"
        assert written.acked_at is not None, "only acknowledged writes are checked"
        return (
            f"{count} {version(written.key, written.version)} was acknowledged to {written.client} "
            f"by {written.coordinator} at {moment(written.acked_at)}, but {written.dropped or self._missing(written)}"
        )

    def _finding(self, written: Written) -> Finding:
        sentence = f"{version(written.key, written.version)} was acknowledged and is lost"
        cause = written.dropped or f"it {self._missing(written)}"
        nodes = written.client, written.coordinator
        if excuse := _unsynced_excuse(written):
            weakness, cause, leads = excuse
            return Finding(sentence, written.acked_at, nodes, cause, lasting=True, leads=leads, weakness=weakness)
        weakness = SMALL_QUORUM if _is_due_to_small_quorum(written) else ""
        return Finding(sentence, written.acked_at, nodes, cause, lasting=True, weakness=weakness)

    def _missing(self, written: Written) -> str:
        others = _others(self.evidence, written)
        where = f"; {names(others)} has it" if others else ""
        homes = names(self.evidence.tables.homes(written.key))
        return f"is not on its replicas {homes}, and neither is a newer write{where}"


def _has_known_weakness(lost: Written) -> bool:
    return _is_due_to_small_quorum(lost) or _unsynced_excuse(lost) is not None


def _unsynced_excuse(lost: Written) -> Excuse | None:
    """Return the faults that took the write before it was synced, unless another write has won over it."""
    is_overwritten = lost.dropped and not lost.is_on_no_disk
    return None if is_overwritten else excuse_for([lost])


def _is_due_to_small_quorum(lost: Written) -> bool:
    return not lost.guaranteed and not lost.dropped


def _others(evidence: Evidence, written: Written) -> list[str]:
    """The nodes that have the write although they should not, and in what form."""
    homes = evidence.tables.homes(written.key)
    return [
        f"{node}{how}"
        for node, how, held in evidence.holdings.elsewhere(written.key, homes)
        if node not in evidence.tables.expelled and any(version.dot == written.dot for version in held.siblings)
    ]
