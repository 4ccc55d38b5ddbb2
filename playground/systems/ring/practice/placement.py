"""Questions on consistent hashing: which nodes hold a key, and which keys move (Dynamo 4.2 and 4.3).

The ring is shown with the positions 0 to 99. Tokens are placed there by hand, and a key is at its real hash.
"""

from collections.abc import Sequence
from typing import NamedTuple

from algorithms.placement.fixed_buckets import TOP
from algorithms.ring.commands import AddNode, RemoveNode
from algorithms.ring.messages import ChangeRequest
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import position_of
from algorithms.wording import join_with_and
from playground.systems.ring.practice.cluster import Cluster, holders, node_names, started, write_of
from playground.teaching.practice import POSITIONS, Case, CirclePicture, Draws, Kind, Point, SomeOf

KEYS = tuple(Point(position_of(RingSettings())(key) * POSITIONS // TOP, key) for key in "ABCDEFGHJKLMPSTUVXYZ")
"""Letters that look like no digit, and do not mean N, R, W or "quit"."""

# The least distances between two tokens, between two keys, and between a key and a token, so that a small picture shows
# their order.
TOKEN_GAP = 8
KEY_GAP = 6
CLEARANCE = 3

LESSONS = ("modulo-and-ring", "file-on-three-nodes")
CLOCKWISE = "Positions go from 0 to 99, and a key is stored clockwise from its position."


def _distance(one: Point, other: Point) -> int:
    return min(_ahead(one, other), _ahead(other, one))


def _ahead(start: Point, end: Point) -> int:
    """The way clockwise."""
    return (end.position - start.position) % POSITIONS


def _tokens(draws: Draws, nodes: Sequence[str], tokens_per_node: int) -> list[Point]:
    """So many tokens for each node, at random positions."""
    owners = draws.shuffled([*nodes] * tokens_per_node)
    slack = POSITIONS - TOKEN_GAP * len(owners)
    shifts = sorted(draws.between(0, slack) for _ in owners)
    start = draws.between(0, POSITIONS - 1)
    positions = ((start + TOKEN_GAP * number + shift) % POSITIONS for number, shift in enumerate(shifts))
    return sorted(map(Point, positions, owners, strict=False))


def _keys(draws: Draws, tokens: Sequence[Point], most: int) -> list[Point]:
    keys: list[Point] = []
    for key in draws.shuffled(KEYS):
        is_clear = all(_distance(key, token) >= CLEARANCE for token in tokens)
        if is_clear and all(_distance(key, other) >= KEY_GAP for other in keys):
            keys.append(key)
    return keys[:most]


def _settings(tokens: Sequence[Point], copies: int) -> RingSettings:
    nodes = sorted({token.name for token in tokens})
    places = {node: " ".join(str(token.position) for token in tokens if token.name == node) for node in nodes}
    return RingSettings(
        n=copies,
        r=copies,
        w=copies,
        virtual_nodes=len(tokens) // len(nodes),
        initial_tokens=tuple(f"{node}={positions}" for node, positions in places.items()),
        anti_entropy=False,
    )


def _write(cluster: Cluster, coordinator: str, keys: Sequence[Point]) -> None:
    for key in keys:
        cluster.request(coordinator, write_of(key.name))
    cluster.exchange()


def _copies(count: int) -> str:
    return "Each key has one copy (N=1)." if count == 1 else f"Each key has N={count} copies, on different nodes."


# ---------------------------------------------------------------- the nodes of a key

REPLICA_PITFALLS = ("the way passes 0", "a node comes twice", "the nearest token is behind")


def _replicas(draws: Draws, pitfall: str) -> Case | None:
    nodes = node_names(draws.between(4, 5))
    copies = draws.between(2, 3)
    tokens = _tokens(draws, nodes, 2 if len(nodes) == 4 else 1)
    for key in _keys(draws, tokens, len(KEYS)):
        way = sorted(tokens, key=lambda token: _ahead(key, token))
        applies = {
            "the way passes 0": way[copies - 1].position < key.position,
            "a node comes twice": len({token.name for token in way[:copies]}) < copies,
            "the nearest token is behind": _distance(key, way[-1]) < _distance(key, way[0]),
        }
        if applies[pitfall]:
            break
    else:
        return None
    cluster = started(nodes, _settings(tokens, copies), draws)
    _write(cluster, nodes[0], [key])
    owners = holders(cluster, key.name)
    first_listed = list(dict.fromkeys(token.name for token in tokens))[:copies]
    if pitfall != "the way passes 0" and set(owners) == set(first_listed):
        return None  # It could be answered without finding the key.
    return Case(
        picture=CirclePicture(tuple(tokens), (key,)),
        given=f"A ring as in Dynamo, with all nodes up. {CLOCKWISE} {_copies(copies)}",
        question=f"Which nodes hold the key {key.name}?",
        answer=SomeOf("nodes", nodes, owners),
        reason=f"Clockwise from {key.position} come {join_with_and(_stops(way, owners))}.",
        rule="A key lies on the first N different nodes clockwise from it. After 99 comes 0.",
        source="Dynamo 4.3",
    )


def _stops(way: Sequence[Point], owners: Sequence[str]) -> list[str]:
    """The tokens on the way, up to that of the last owner."""
    stops = []
    missing = set(owners)
    for token in way:
        if missing:
            again = "" if token.name in missing else " (skipped)"
            stops.append(f"{token.name} at {token.position}{again}")
            missing.discard(token.name)
    return stops


REPLICAS = Kind(
    name="ring-replicas",
    title="Ring: which nodes hold the key?",
    pitfalls=REPLICA_PITFALLS,
    attempt=_replicas,
    in_a_row=4,
    lessons=LESSONS,
)

# ---------------------------------------------------------------- a change of members


class _Change(NamedTuple):
    joins: bool
    copies: int
    tokens_each: int


CHANGES = {
    "a node joins": _Change(joins=True, copies=1, tokens_each=1),
    "a node leaves": _Change(joins=False, copies=1, tokens_each=1),
    "two tokens join": _Change(joins=True, copies=1, tokens_each=2),
    "two tokens leave": _Change(joins=False, copies=1, tokens_each=2),
    "second copies move to a new node": _Change(joins=True, copies=2, tokens_each=1),
    "second copies leave with a node": _Change(joins=False, copies=2, tokens_each=1),
}
"""By pitfall."""

SHOWN_KEYS = 6


def _moves(draws: Draws, pitfall: str) -> Case | None:
    change = CHANGES[pitfall]
    nodes = node_names(4 if change.tokens_each > 1 else draws.between(4, 5))
    node = nodes[-1] if change.joins else draws.any(nodes)
    others = tuple(name for name in nodes if name != node)
    tokens = _tokens(draws, nodes, change.tokens_each)
    keys = sorted(_keys(draws, tokens, SHOWN_KEYS))
    if len(keys) < SHOWN_KEYS - 1:
        return None
    settings = _settings(tokens, change.copies)
    cluster = started(others, settings, draws, [node]) if change.joins else started(nodes, settings, draws)
    _write(cluster, others[0], keys)
    before = {key.name: holders(cluster, key.name) for key in keys}
    cluster.replies.clear()
    cluster.request(others[0], ChangeRequest("operator", 1, AddNode(node) if change.joins else RemoveNode(node)))
    cluster.run_until(lambda: _has_settled(cluster))
    moves = _moves_since(cluster, before)
    if not 0 < len(moves) < len(keys):
        return None
    joining = tuple(token for token in tokens if change.joins and token.name == node)
    happens = f"Now {node} joins the ring." if change.joins else f"Now {node} leaves the ring."
    return Case(
        picture=CirclePicture(tuple(token for token in tokens if token not in joining), tuple(keys), joining),
        given=f"A ring as in Dynamo. {CLOCKWISE} {_copies(change.copies)} {happens}",
        question="Which keys must be copied to a node that does not have them?",
        answer=SomeOf("keys", tuple(sorted(before)), tuple(moves)),
        reason=f"{_routes(moves)}. The other keys stay.",
        rule="A key moves only if the node that comes or goes is among the first N different nodes clockwise from it.",
        source="Dynamo 4.2, 4.9",
    )


def _has_settled(cluster: Cluster) -> bool:
    """Whether the change is complete, and no node keeps a key that it no longer owns."""
    states = [machine.state for machine in cluster.machines.values()]
    return all(state.ring.epoch > 1 and not state.ring.coming and not state.ownership.strays for state in states)


def _moves_since(cluster: Cluster, before: dict[str, tuple[str, ...]]) -> dict[str, tuple[str, str]]:
    """By key: the node that no longer has it, and the one that has it now."""
    moves = {}
    for key, old in before.items():
        new = holders(cluster, key)
        if new != old:
            (giver,) = set(old) - set(new)
            (taker,) = set(new) - set(old)
            moves[key] = (giver, taker)
    return moves


def _routes(moves: dict[str, tuple[str, str]]) -> str:
    clauses = []
    for giver, taker in dict.fromkeys(moves.values()):
        keys = sorted(key for key, route in moves.items() if route == (giver, taker))
        clauses.append(f"{taker} takes {join_with_and(keys)} in place of {giver}")
    return "; ".join(clauses)


MOVES = Kind(
    name="ring-moves", title="Ring: which keys move?", pitfalls=tuple(CHANGES), attempt=_moves, lessons=LESSONS
)
