"""Checks that every key is stored on the right nodes, and that its replicas become equal after all faults have ended.

Replicas may differ as long as there are faults. After that, the replicas of each key must be equal at least once within
ten seconds of the last event that concerns it, or within one cycle of anti-entropy if that takes longer. (Equal
versions of every key mean equal Merkle roots of every range, Dynamo 4.7.)
"""

from collections.abc import Iterable, Iterator

from algorithms.machine import counted
from algorithms.ring.connections import USER_TIMEOUT
from algorithms.ring.settings import RingSettings
from algorithms.ring.versions import VectorClock, Version, Versions
from algorithms.units import SECOND
from playground.checks import MAX_FINDINGS, CheckResult, Finding
from playground.systems.ring.checks.dots import within
from playground.systems.ring.checks.evidence import Evidence
from playground.systems.ring.checks.sentences import found, moment, more, names

REPLICAS_PLACED = "replicas-placed"
REPLICAS_CONVERGE = "replicas-converge"

CONVERGE_WITHIN = 10 * SECOND
"""How long replicas may always differ without faults (us)."""
JUST_NOW = SECOND
"""A key written this shortly before the end of a run (us) may still be on its way to its home nodes."""


def time_to_converge(evidence: Evidence) -> int:
    """How long replicas may differ without faults (us).

    A node compares with one peer in each interval, so two replicas may not meet until it has been through all others.
    With `hint_files`, a hint may take three rounds after its write has timed out or its node was seen alive again.
    TCP may go on waiting after a fault, but at most until the connection times out.
    """
    ring = evidence.tables.newest
    settings = evidence.settings
    cycle = len(ring.members) * settings.anti_entropy_interval if ring and settings.anti_entropy else 0
    hints = CONVERGE_WITHIN + 3 * settings.hint_interval if settings.hint_files else 0
    if settings.hinted_handoff and not settings.anti_entropy:  # Only hints repair. A lost parcel takes three rounds.
        hints = max(hints, 3 * settings.hint_interval)
    back_off = USER_TIMEOUT if evidence.world.transport else 0
    return back_off + max(CONVERGE_WITHIN, cycle, hints)


def waits_for_an_operator(settings: RingSettings) -> bool:
    """Whether replicas that differ when all hints are delivered may stay so."""
    return settings.manual_repair and not settings.anti_entropy


def is_same(one: Versions, other: Versions, settings: RingSettings) -> bool:
    """Whether two copies are equal. Blind writes have no use for the clock of the writes that a copy has seen."""
    return one == other or (settings.blind_writes and one.siblings == other.siblings)


class Differing:
    """A key whose replicas have not been equal yet: since when, and their content at the first comparison."""

    __slots__ = ("clocks", "since", "written")

    def __init__(self, since: int) -> None:
        self.since = since
        self.clocks: tuple[VectorClock, ...] = ()
        self.written = False
        """Whether the key was written after the first comparison."""


class Convergence:
    """Waits until the replicas of each key have been equal."""

    def __init__(self, evidence: Evidence) -> None:
        self.evidence = evidence
        self._differing: dict[str, Differing] = {}
        self._slow: dict[str, str] = {}
        """By key: how its replicas failed to become equal in time."""
        self._longest = 0
        self._equal = 0

    def start_time_limit(self) -> None:
        """Start the time limit for every key."""
        self._differing = {key: Differing(self.evidence.world.now) for key in self.evidence.holdings.copies}

    def suspend(self) -> None:
        """Suspend the check until there are no faults."""
        self._differing.clear()

    def written(self, key: str) -> None:
        """A node writes data of the key."""
        known = self._differing.get(key)
        if known is not None:
            known.written = True
        elif self.evidence.calm_since is not None:
            self._differing[key] = Differing(self.evidence.world.now)

    def look(self) -> None:
        """Remove the keys whose replicas are equal."""
        now = self.evidence.world.now
        for key, differing in list(self._differing.items()):
            copies = self._copies(key)
            if _equal(copies, self.evidence.settings) or self.evidence.forgettable(key, _siblings(copies)):
                self._longest = max(self._longest, now - differing.since)
                self._equal += 1
                del self._differing[key]
            elif differing.written and differing.clocks and _all_have(copies, differing.clocks):
                # The key is written so often that its replicas never rest, but all earlier content is on every replica.
                self._differing[key] = Differing(now)
            elif not differing.clocks:
                differing.clocks = tuple(replica.clock for replica in copies)
                differing.written = False
            elif now - differing.since > time_to_converge(self.evidence) and key not in self._slow:
                self._slow[key] = self._tell(key, differing)

    def _copies(self, key: str) -> tuple[Versions, ...]:
        held = self.evidence.holdings.copies[key]
        return tuple(held.get(node, NOTHING) for node in self.evidence.tables.homes(key))

    def _has_hints(self, key: str) -> bool:
        return bool(self.evidence.holdings.hints.get(key))

    def _tell(self, key: str, differing: Differing) -> str:
        held = self.evidence.holdings.copies[key]
        pieces = (f"{node} {_shown(held.get(node))}" for node in self.evidence.tables.homes(key))
        past = (self.evidence.world.now - differing.since) / SECOND
        return f"{key} differs on its replicas {past:.1f} s after {moment(differing.since)}: {', '.join(pieces)}"

    def result(self) -> CheckResult:
        """The verdict so far."""
        limit = f"{time_to_converge(self.evidence) / SECOND:g} s"
        if self._slow:
            key, first = next(iter(self._slow.items()))
            finding = Finding(first, self.evidence.world.now, self.evidence.tables.homes(key))
            detail = f"{first}; the limit is {limit}{more(len(self._slow))}"
            return CheckResult(REPLICAS_CONVERGE, "fail", detail, (finding,))
        if self.evidence.calm_since is None:
            return CheckResult(REPLICAS_CONVERGE, "unknown", "the run ended before everything had healed")
        late = {
            key: divergence
            for key, divergence in self._differing.items()
            if self.evidence.world.now - divergence.since >= JUST_NOW
        }
        if late:
            key, differing = next(iter(late.items()))
            if waits_for_an_operator(self.evidence.settings) and not self._has_hints(key):
                detail = f"{self._tell(key, differing)}, and no node keeps a hint for it{more(len(late))}"
                finding = Finding(detail, self.evidence.world.now, self.evidence.tables.homes(key))
                return CheckResult(REPLICAS_CONVERGE, "fail", detail, (finding,))
            detail = f"{self._tell(key, differing)}{more(len(late))}; the run ended before {limit} were over"
            return CheckResult(REPLICAS_CONVERGE, "unknown", detail)
        longest = self._longest / SECOND
        size = (
            f"checked {counted(self._equal, 'time')} after a write or the end of all faults; replicas converged within "
            f"{longest:.1f} s (limit: {limit}){_on_the_way(len(self._differing))}"
        )
        return CheckResult(REPLICAS_CONVERGE, "pass", size)


NOTHING = Versions()


def _equal(copies: tuple[Versions, ...], settings: RingSettings) -> bool:
    return all(replica is copies[0] or is_same(replica, copies[0], settings) for replica in copies[1:])


def _all_have(copies: tuple[Versions, ...], clocks: tuple[VectorClock, ...]) -> bool:
    return all(within(clock, replica.clock) for replica in copies for clock in clocks)


def _siblings(copies: Iterable[Versions]) -> Iterator[Version]:
    return (version for replica in copies for version in replica.siblings)


def _shown(held: Versions | None) -> str:
    if held is None:
        return "has nothing"
    dots = sum(interval.last - interval.first + 1 for interval in held.clock.intervals)
    return f"has {found(held.siblings)} ({counted(dots, 'write')} seen)"


# ---------------------------------------------------------------- where keys lie


def replicas_placed(evidence: Evidence) -> CheckResult:
    """Checks that every key is on all its home nodes, in distinct zones where there are enough, and on no other
    node."""
    ring = evidence.tables.newest
    if ring is None or evidence.calm_since is None:
        return CheckResult(REPLICAS_PLACED, "unknown", "the run ended before everything had healed")
    if evidence.tables.is_moving:
        return CheckResult(REPLICAS_PLACED, "unknown", f"ranges were still moving at the end, in epoch {ring.epoch}")
    zones = {member.name: member.zone for member in ring.members}
    keys = 0
    wrong = []
    busy = 0
    findings: list[Finding] = []
    for key, copies in evidence.holdings.copies.items():
        if not copies or evidence.forgettable(key, _siblings(copies.values())):
            continue
        keys += 1
        fault = _misplaced(evidence.tables.homes(key), tuple(copies), zones, evidence.settings.n)
        if fault and evidence.world.now - evidence.last_write.get(key, 0) < JUST_NOW:
            busy += 1
        elif fault:
            wrong.append(f"{key} {fault}")
            findings.append(Finding(wrong[-1], evidence.world.now, tuple(copies)))
    if wrong:
        detail = f"at {moment(evidence.world.now)} {wrong[0]}{more(len(wrong))}"
        return CheckResult(REPLICAS_PLACED, "fail", detail, tuple(findings[:MAX_FINDINGS]))
    homes = counted(min(evidence.settings.n, len(zones)), "node")
    size = f"{counted(keys - busy, 'key')}, each on its {homes} and on no other{_on_the_way(busy)}"
    return CheckResult(REPLICAS_PLACED, "pass", size)


def _on_the_way(keys: int) -> str:
    return f"; {counted(keys, 'more key')} on the way at the end" if keys else ""


def _misplaced(homes: tuple[str, ...], holders: tuple[str, ...], zones: dict[str, str], n: int) -> str:
    """What is wrong with the key's locations; empty if nothing."""
    if len(set(homes)) < min(n, len(zones)):
        return f"has the replicas {names(homes)} instead of {min(n, len(zones))} nodes"
    far_apart = min(len(homes), len(set(zones.values())))
    if len({zones[node] for node in homes}) < far_apart:
        lie = names(f"{node} ({zones[node]})" for node in homes)
        return f"is stored on {lie}, but could be in {far_apart} zones"
    if missing := [node for node in homes if node not in holders]:
        return f"is not on {names(missing)}; its replicas are {names(homes)}"
    if extra := [node for node in holders if node not in homes]:
        return f"is on {names(extra)} too; its replicas are {names(homes)}"
    return ""
