"""Checks that a change of members moves no more data than necessary.

The minimum is the size of every key whose home nodes change, once for each node that it gains, as of the beginning of
the change. Ten per cent more is allowed. So is movement for other reasons: writes that are sent or that first
reach an owner during the change, keys whose replicas differed (two of them may have to be copied), one chunk, and one
more for each crash during the change. A version may come twice: along with a new sibling, or after a crash has taken
it. What a node fetches because of an earlier change is excused too.
"""

from algorithms.machine import counted
from algorithms.placement.ring import HashRing
from algorithms.ring.expulsion import newly_expelled
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import Compare, KeysFetched
from algorithms.ring.table import Ring, placement
from algorithms.ring.versions import NOTHING, Dot, Version, Versions
from algorithms.ring.view import RingView
from algorithms.units import SECOND
from playground.checks import MAX_FINDINGS, CheckResult, Finding
from playground.systems.ring.checks.dots import knows, together, value_bytes
from playground.systems.ring.checks.evidence import Evidence
from playground.systems.ring.checks.sentences import more

LEAST_MOVED = "least-moved"
SHARE = 0.1
"""The permitted excess over the minimum."""


class Change:
    """A change of members in progress."""

    __slots__ = (
        "before", "began", "counted", "exchanges", "excuse", "fetched", "gained", "gone", "latest", "least",
        "lives_ended", "old", "rings",
    )  # fmt: skip

    def __init__(self, old: Ring, began: int) -> None:
        self.old = old
        self.began = began
        self.rings: tuple[HashRing, HashRing] | None = None
        """The present and the future assignment of ranges."""
        self.least = 0
        """The minimum number of bytes of values to move."""
        self.excuse = 0
        """Bytes that may move for other reasons."""
        self.gained: dict[str, tuple[str, ...]] = {}
        """By key: the nodes that gain it."""
        self.counted: set[tuple[str, Dot, str]] = set()
        """The writes that are part of `least` or `excuse`: the key, the dot, and a node that gains the key."""
        self.before: dict[str, int] = {}
        """By node: its counter of received bytes at the beginning."""
        self.gone: dict[str, int] = {}
        """By node: the bytes received in lives that have ended."""
        self.lives_ended = 0
        self.latest: dict[str, int] = {}
        """By node: its counter when it last received keys."""
        self.exchanges: set[tuple[str, int]] = set()
        """The exchanges that fetch the ranges of this change: the node that asks, and the number."""
        self.fetched: dict[tuple[str, Dot, str], int] = {}
        """By key, dot and node: the life in which the node first fetched that version."""


class LeastMoved:
    """Follows the newest table from one completed change to the next."""

    def __init__(self, evidence: Evidence) -> None:
        self.evidence = evidence
        self.changes = 0
        self.least = self.taken = 0
        self._change: Change | None = None
        self._wrong: list[Finding] = []

    def table_changed(self, old: Ring | None, new: Ring) -> None:
        """A table newer than any seen so far has appeared."""
        if old is not None and newly_expelled(old, new):
            self._change = None  # The owners have changed without a move, so the count begins anew.
        change = self._change
        if new.coming:
            if change is None and old is not None:
                change = self._change = Change(old, self.evidence.world.now)
                change.before = {name: self._counter(name) for name in self.evidence.world.names}
                change.latest = change.before.copy()
            if change is not None:
                self._more_to_gain(change, new)
        elif change is not None:
            self._change = None
            if old is not None and new.members == old.coming:
                self._check_change(change, new)

    def _more_to_gain(self, change: Change, new: Ring) -> None:
        """Count what nodes gain from this goal in addition to earlier goals of the same change."""
        settings = self.evidence.settings
        change.rings = placement(new.members, settings), placement(new.coming, settings)
        for key, copies in self.evidence.holdings.copies.items():
            owners, gainers = self._hands(change.rings, key)
            already = change.gained.get(key, ())
            gained = [node for node in gainers if node not in already]
            if gained:
                change.gained[key] = (*already, *gained)
                held = tuple(copies[node] for node in owners if node in copies)
                self._count(change, held, len(gained))
                dots = [version.dot for copy in held for version in copy.siblings]
                change.counted.update((key, dot, node) for dot in dots for node in gained)
            for owner in owners if already else ():  # The key may have been written under a goal in between.
                self.stores(owner, key, copies.get(owner, NOTHING))

    def _hands(self, rings: tuple[HashRing, HashRing], key: str) -> tuple[tuple[str, ...], list[str]]:
        """The owners of the key, and the nodes that will become owners."""
        n = self.evidence.settings.n
        position = rings[0].position(key)
        owners, coming = (ring.preference_list_at(ring.range_of(position), n) for ring in rings)
        return owners, [node for node in coming if node not in owners]

    def _count(self, change: Change, copies: tuple[Versions, ...], times: int) -> None:
        distinct = list(dict.fromkeys(copies)) if any(replica is not copies[0] for replica in copies) else copies[:1]
        least = value_bytes(together(distinct, self.evidence.last_write_wins))
        change.least += times * least
        if len(distinct) > 1:
            change.excuse += times * sum(value_bytes(replica.siblings) for replica in distinct)

    # ------------------------------------------------------------ meanwhile

    def written(self, key: str, version: Version) -> None:
        """A client writes. Nodes that gain the key may have to copy this version, or the key again."""
        change = self._change
        if change is not None and change.rings is not None:
            self._excuse(change, key, version, self._hands(change.rings, key)[1])

    def stores(self, node: str, key: str, held: Versions) -> None:
        """A node is about to store its copy. An owner's may have a write that was under way when the move began."""
        change = self._change
        if change is None or change.rings is None:
            return
        owners, gainers = self._hands(change.rings, key)
        for version in held.siblings if node in owners else ():
            if nodes := [gainer for gainer in gainers if (key, version.dot, gainer) not in change.counted]:
                self._excuse(change, key, version, nodes)

    def _excuse(self, change: Change, key: str, version: Version, nodes: list[str]) -> None:
        change.counted.update((key, version.dot, node) for node in nodes)
        copies = self.evidence.holdings.copies.get(key, {})
        most = max((value_bytes(replica.siblings) for replica in copies.values()), default=0)
        change.excuse += len(nodes) * (value_bytes((version,)) + most)

    def on_range_comparison(self, node: str, peer: str, question: Compare) -> None:
        """A node compares a range with a peer. It may be behind, or still lack the writes of a former owner."""
        change = self._change
        machine = self.evidence.world.machine(node, self.evidence.service)
        if change is None or question.epoch <= change.old.epoch or not isinstance(machine, RingMachine):
            return
        if all((source.owner, source.span) != (peer, question.span) for source in machine.state.unheard):
            change.exchanges.add((node, question.exchange))

    def fetches(self, node: str, answer: KeysFetched) -> None:
        """A node has received keys, and is about to store them."""
        change = self._change
        if change is None:
            return
        counter = self._counter(node)
        taken = counter - change.latest.get(node, 0)
        change.latest[node] = counter
        if taken > 0:
            is_of_this_change = (node, answer.exchange) in change.exchanges
            change.excuse += min(taken, self._repeated(change, node, answer)) if is_of_this_change else taken

    def _repeated(self, change: Change, node: str, answer: KeysFetched) -> int:
        """The bytes of the versions in the answer that the node has already, or had fetched before a crash."""
        life = self.evidence.world.node(node).life
        size = 0
        for key, versions in zip(answer.keys, answer.versions, strict=True):
            held = self.evidence.holdings.copies.get(key, {}).get(node, NOTHING)
            for version in versions.siblings:
                first_life = change.fetched.setdefault((key, version.dot, node), life)
                if knows(held.clock, version.dot) or first_life < life:
                    size += value_bytes((version,))
        return size

    def on_process_ended(self, node: str) -> None:
        """A node's life ends, and its counter with it."""
        change = self._change
        if change is None:
            return
        change.lives_ended += 1
        taken = self._counter(node) - change.before.get(node, 0)
        change.before[node] = change.latest[node] = 0
        change.gone[node] = change.gone.get(node, 0) + max(0, taken)

    def on_data_lost(self, node: str) -> None:
        """The node has lost data that it had received, and must copy it again."""
        if self._change is not None:
            self._change.gone[node] = 0

    def _counter(self, node: str) -> int:
        view = self.evidence.world.view(node, self.evidence.service)
        return view.bytes_taken if isinstance(view, RingView) else 0

    # ------------------------------------------------------------ the end of a change

    def _check_change(self, change: Change, new: Ring) -> None:
        now = sum(max(0, self._counter(name) - change.before.get(name, 0)) for name in self.evidence.world.names)
        taken = now + sum(change.gone.values())
        self.changes += 1
        self.least += change.least
        self.taken += taken
        chunks = self.evidence.settings.transfer_chunk * (1 + change.lives_ended)
        allowed = int((change.least + change.excuse) * (1 + SHARE)) + chunks
        if taken > allowed:
            sentence = (
                f"epoch {new.epoch}: {_difference(change.old, new)}, and {taken:,} bytes of values moved in "
                f"{(self.evidence.world.now - change.began) / SECOND:.1f} s; the least possible was {change.least:,}, "
                f"and the limit is {allowed:,}, which allows for concurrent writes, crashes and a margin of 10%"
            )
            gainers = sorted({node: None for nodes in change.gained.values() for node in nodes})
            self._wrong.append(Finding(sentence, self.evidence.world.now, tuple(gainers)))

    def result(self) -> CheckResult:
        """The verdict so far."""
        if self._wrong:
            detail = f"{self._wrong[0].sentence}{more(len(self._wrong))}"
            return CheckResult(LEAST_MOVED, "fail", detail, tuple(self._wrong[:MAX_FINDINGS]))
        if not self.changes:
            return CheckResult(LEAST_MOVED, "pass", "no membership change was completed")
        moved = f"{self.taken:,} bytes of values moved (minimum at the start: {self.least:,})"
        return CheckResult(LEAST_MOVED, "pass", f"{counted(self.changes, 'membership change')}: {moved}")


def _difference(old: Ring, new: Ring) -> str:
    """`n6 joined`, `n2 left`, `n3 has another weight`."""
    before, after = ({member.name: member.weight for member in ring.members} for ring in (old, new))
    return ", ".join(
        [
            *(f"{name} joined" for name in after if name not in before),
            *(f"{name} left" for name in before if name not in after),
            *(f"{name} has weight {after[name]:g}" for name in after if name in before and after[name] != before[name]),
        ]
    )
