"""The question on quorums: whether a read can miss a write (Dynamo 4.5 and 4.6).

The write reaches only some nodes. The read is then tried with every choice of the replicas that answer first.
"""

from collections.abc import Collection
from itertools import combinations, product

from algorithms.ring import rules
from algorithms.ring.commands import Quorum
from algorithms.ring.messages import Fetched, ReadRequest, RingResponse, Store
from algorithms.ring.settings import RingSettings
from playground.systems.ring.practice.cluster import Cluster, holders, node_names, started, write_of
from playground.teaching.practice import Case, Draws, Kind, Table, yes_or_no

KEY = "x"
NODES = node_names(6)

OVERLAP = "With R + W > N, every read meets one of the W replicas that have acknowledged a write."
COUNT = "R + W > N is a guarantee. Without it, a read misses a write only while R replicas lack it."
HINTS = "A sloppy quorum counts hints towards W, so R + W > N guarantees nothing until they are delivered."
TIMED_OUT = "R + W > N protects only writes that were acknowledged. One that has timed out is not undone."

RULES = {
    "R + W equals N": ("Quorums must overlap only if R + W is greater than N. Equal is not enough.", rules.READ),
    "the write has spread too little": (COUNT, rules.READ),
    "hints have counted": (HINTS, rules.STAND_IN),
    "the write has timed out": (TIMED_OUT, rules.WRITE),
    "the quorums just overlap": (OVERLAP, rules.READ),
    "the write has spread": (COUNT, rules.READ),
    "enough replicas beside the hints": (HINTS, rules.STAND_IN),
    "enough replicas despite a timeout": (TIMED_OUT, rules.WRITE),
}
"""By pitfall. In the first four, the read can miss the write. The others are their counterparts."""


def _pitfall_of(n: int, r: int, w: int, reached: int, is_sloppy: bool) -> str:
    """`reached` is the number of replicas that get the write. One more or one less must change the answer."""
    if n - reached not in (r, r - 1) or w > n:
        return ""
    can_miss = n - reached == r
    if is_sloppy:
        # Only with R=2 do both answers come about on so few nodes.
        if reached >= w or r != 2 or 2 * n - reached > len(NODES):
            return ""
        return "hints have counted" if can_miss else "enough replicas beside the hints"
    if reached < w:
        if r == 1:  # The answer would always be yes.
            return ""
        return "the write has timed out" if can_miss else "enough replicas despite a timeout"
    if reached > w:
        return "the write has spread too little" if can_miss else "the write has spread"
    return "R + W equals N" if can_miss else "the quorums just overlap"


def _stale_read(draws: Draws, pitfall: str) -> Case | None:
    r = draws.between(1, 3)  # It is drawn first, so that it says nothing about the answer.
    possible = product(range(3, 6), [r], range(1, 6), range(1, 6), (False, True))
    fitting = [scenario for scenario in possible if _pitfall_of(*scenario) == pitfall]
    if not fitting:
        return None
    n, _, w, reached, is_sloppy = draws.any(fitting)
    settings = RingSettings(
        n=n,
        r=r,
        w=w,
        virtual_nodes=1,
        initial_tokens=tuple(f"{name}={16 * place}" for place, name in enumerate(draws.shuffled(NODES))),
        sloppy_quorum=is_sloppy,
        hinted_handoff=is_sloppy,
        read_repair=False,  # One read must not change what the next one finds.
    )
    cluster = started(NODES, settings, draws)
    replicas = sorted(cluster.machines[NODES[0]].state.preference_list(KEY))
    coordinator, *others = draws.shuffled(replicas)
    is_acknowledged = _write(cluster, coordinator, lost=others[reached - 1 :])
    picture = Table(
        ("node", f"replica of {KEY}", "has the write"), tuple(_row(cluster, name, replicas) for name in NODES)
    )
    can_miss = any(_misses(cluster, coordinator, first) for first in combinations(replicas, r))
    lacking = n - len(holders(cluster, KEY))
    outcome = "The first R answers can all lack it" if can_miss else "Among any R answers, at least one has it"
    reason = f"The write is missing on {lacking} of the {n} replicas, and R is {r}. {outcome}."
    rule, cited = RULES[pitfall]
    return Case(
        picture=picture,
        given=(
            f"N={n}, W={w}, R={r}, {'sloppy' if is_sloppy else 'strict'} quorums. A write of {KEY} "
            f"{'was acknowledged' if is_acknowledged else 'has timed out'}, and spreads no further for now. "
            "Then a read asks all N replicas, which are up, and takes the first R answers."
        ),
        question="Can this read miss the write?",
        answer=yes_or_no(can_miss, yes=("miss", "misses", "missed", "possible"), no=("impossible",)),
        reason=reason,
        rule=rule,
        source=cited.source,
    )


def _write(cluster: Cluster, coordinator: str, lost: Collection[str]) -> bool:
    """Write the key, and lose the messages for these replicas. Returns whether the client has got an ok."""
    cluster.request(coordinator, write_of(KEY))
    operations = cluster.machines[coordinator].state.operations
    while True:
        cluster.exchange(lambda packet: not (isinstance(packet.message, Store) and packet.target in lost))
        if cluster.replies:
            break
        (number,) = operations
        cluster.fire(coordinator, f"op {number}")
    cluster.lose_all()
    return _response(cluster).status == "ok"


def _misses(cluster: Cluster, coordinator: str, first: Collection[str]) -> bool:
    """Whether a read finds nothing if these replicas answer first."""
    cluster.request(coordinator, ReadRequest("reader", len(cluster.replies), KEY, Quorum()))
    cluster.exchange(lambda packet: not isinstance(packet.message, Fetched) or packet.source in first)
    cluster.lose_all()
    return not _response(cluster).versions.siblings


def _response(cluster: Cluster) -> RingResponse:
    response = cluster.replies[-1]
    assert isinstance(response, RingResponse)
    return response


def _row(cluster: Cluster, name: str, replicas: Collection[str]) -> tuple[str, str, str]:
    has = "yes" if name in holders(cluster, KEY) else "no"
    for owner, _ in cluster.machines[name].state.hints.counts():
        has = f"as a hint for {owner}"
    return name, "yes" if name in replicas else "no", has


STALE_READ = Kind(
    name="ring-read",
    title="Ring: can the read miss the write?",
    pitfalls=tuple(RULES),
    attempt=_stale_read,
    in_a_row=8,
    lessons=("quorums-and-hints",),
)
