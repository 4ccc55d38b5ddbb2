"""The values shown on the screen of Raft, and how they are built from a world."""

from __future__ import annotations

from collections.abc import Mapping

from msgspec import Struct

from algorithms.machine import Journal
from algorithms.raft.messages import Entry, HardState, Snapshot
from algorithms.raft.view import Peer, RaftView
from nodes.node import Node
from playground.session.spec import ServiceSpec
from tui.drawing.glyphs import Role
from tui.frame.frame import CardFace, NodeFace, PeerFace, ServiceFace, Square
from tui.frame.moment import Moment, timer_of
from tui.systems.pane import Inspection
from tui.systems.replicated import MAX_PAIRS


class LogRow(Struct, frozen=True):
    """One server's log, or the end of it. `terms[0]` is the term of the entry with index `first`."""

    name: str
    role: Role
    term: int
    commit_index: int
    last_index: int
    snapshot_index: int
    first: int
    terms: tuple[int, ...]
    peer: str = ""
    """What the leader believes about it, in words: `next 15 match 14`."""


class RaftFrame(Struct, frozen=True):
    """The logs at one moment."""

    logs: tuple[LogRow, ...] = ()
    leader: str = ""
    """The server that leads in the newest term, of all that believe to lead."""
    quorum: int = 0
    """The votes that a leader needs; 0 without a leader."""


# ---------------------------------------------------------------- from a world


ROLES = {
    "leader": Role.LEADER,
    "follower": Role.FOLLOWER,
    "pre_candidate": Role.PRE_CANDIDATE,
    "candidate": Role.CANDIDATE,
}

WINDOW = 256
"""The most entries that are read from a disk. The view of a running server has as many."""


def raft_frame(moment: Moment, spec: ServiceSpec) -> RaftFrame:
    """Build the frame of one service."""
    views = {name: moment.view(name, spec.name) for name in moment.servers}
    leaders = [view for view in views.values() if isinstance(view, RaftView) and view.role == "leader"]
    leader = max(leaders, key=lambda view: view.current_term, default=None)
    beliefs = {peer.name: peer for peer in leader.peers if peer.name != leader.name} if leader else {}
    rows = []
    for name, view in views.items():
        if isinstance(view, RaftView):
            rows.append(_row(view, _belief(beliefs.get(name))))
        elif view is None:
            rows.append(row_on_disk(moment.world.node(name), spec.name, _belief(beliefs.get(name))))
    return RaftFrame(tuple(rows), leader.name if leader else "", quorum_of(leader) if leader else 0)


def _belief(peer: Peer | None) -> str:
    return f"next {peer.next_index} match {peer.match_index}" if peer else ""


def _row(view: RaftView, peer: str) -> LogRow:
    return LogRow(
        view.name, role_of(view), view.current_term, view.commit_index, view.last_index, view.snapshot_index,
        view.window_first, view.window_terms, peer,
    )  # fmt: skip


def role_of(view: RaftView) -> Role:
    """The role for the map. A learner has no vote and no other role."""
    return Role.LEARNER if view.name in view.configuration.learners else ROLES[view.role]


def quorum_of(view: RaftView) -> int:
    """The votes that a leader needs."""
    return len(view.configuration.voters) // 2 + 1


# ---------------------------------------------------------------- a server that is down


def row_on_disk(node: Node, service: str, peer: str = "") -> LogRow:
    """The log of a server that is down, as its next life will read it."""
    saved = node.disk.saved(service)
    hard_state = next((cell.value for cell in saved.cells if isinstance(cell.value, HardState)), HardState())
    snapshot = next((cell.value for cell in saved.cells if isinstance(cell.value, Snapshot)), None)
    index = snapshot.last_included_index if snapshot else 0
    journal = next((each for each in saved.journals if _is_log(each)), None)
    records = journal.records[-WINDOW:] if journal is not None else ()
    terms = tuple(record.term for record in records if isinstance(record, Entry))
    first = journal.first + len(journal.records) - len(records) if journal is not None else index + 1
    last = max(index, first + len(terms) - 1)
    return LogRow(node.name, Role.DOWN, hard_state.current_term, 0, last, index, first, terms, peer)


def _is_log(journal: Journal) -> bool:
    return bool(journal.records) and isinstance(journal.records[0], Entry)


# ---------------------------------------------------------------- on the map, at the top, in the overview


def raft_faces(moment: Moment, _: RaftFrame) -> Mapping[str, NodeFace]:
    """The cards of all servers. They are rebuilt for every picture, so that timers and votes are up to date."""
    found = {name: _face(moment, moment.world.node(name)) for name in moment.servers}
    return {name: face for name, face in found.items() if face is not None}


def _face(moment: Moment, node: Node) -> NodeFace | None:
    service = moment.aim.service
    view = moment.view(node.name, service)
    if isinstance(view, RaftView):
        return raft_face(moment.world.now, node, service, view)
    if node.up:
        return None
    row = row_on_disk(node, service)
    card = card_of(Role.DOWN, row.term)
    return NodeFace(node.name, Role.DOWN, term=row.term, last_index=row.last_index, card=card)


def raft_face(now: int, node: Node, service: str, view: RaftView) -> NodeFace:
    """The card of a running server, without the facts that are the same in all services."""
    role, waiting = role_of(view), len(node.inbox)
    behind = view.last_index - view.commit_index
    votes = sum(1 for peer in view.peers if peer.vote)
    return NodeFace(
        name=node.name, role=role, frozen=node.paused, term=view.current_term, last_index=view.last_index,
        commit_index=view.commit_index, timer=timer_of(now, node, service, "election"), waiting=waiting,
        card=card_of(role, view.current_term, view.last_index, behind, votes, quorum_of(view), node.paused, waiting),
    )  # fmt: skip


def card_of(
    role: Role, term: int, last: int = 0, behind: int = 0, votes: int = 0, quorum: int = 0, frozen: bool = False,
    waiting: int = 0,
) -> CardFace:  # fmt: skip
    """The term, and the most important fact for this role. For a follower, that is its timer."""
    title = f"T{term}"
    if role is Role.DOWN:
        return CardFace(title, "down", "no process")
    if frozen:
        return CardFace(title, "frozen", f"{waiting} waiting" if waiting else "process paused")
    match role:
        case Role.LEADER:
            return CardFace(title, f"log {last}", f"{behind} not committed" if behind > 0 else "all committed")
        case Role.CANDIDATE:
            return CardFace(title, f"votes {votes}", f"{votes} of {quorum} votes")
        case Role.PRE_CANDIDATE:
            return CardFace(title, f"asks {votes}", f"asks: {votes} of {quorum}")
        case _:
            return CardFace(title)


def raft_summary(name: str, raft: RaftFrame) -> ServiceFace:
    """The service's health."""
    return ServiceFace(name, "raft", f"{raft.leader} leads" if raft.leader else "no leader", bool(raft.leader))


def raft_squares(raft: RaftFrame) -> Mapping[str, Square]:
    """The servers in the overview."""
    return {row.name: Square(row.role, (f"T{row.term}", f"i{row.commit_index}")) for row in raft.logs}


# ---------------------------------------------------------------- in the inspector


def inspect_server(view: RaftView) -> Inspection:
    """The facts about a server. Beliefs about other servers are included unless it is a follower."""
    configuration = view.configuration
    facts = [
        ("term", str(view.current_term)),
        ("commit", f"{view.commit_index}/{view.last_index}"),
        ("voted for", view.voted_for or "none"),
        ("leader", view.leader or "unknown"),
        ("applied", str(view.last_applied)),
        ("snapshot", str(view.snapshot_index) if view.snapshot_index else "none"),
        ("voters", " ".join(configuration.voters)),
    ]
    if configuration.old_voters:
        facts.append(("old voters", " ".join(configuration.old_voters)))
    peers = () if view.role == "follower" else tuple(_peer(each) for each in view.peers if each.name != view.name)
    store = tuple((pair.key, str(pair.value)) for pair in view.store.pairs[:MAX_PAIRS])
    return Inspection(tuple(facts), store=store, peers=peers)


def _peer(peer: Peer) -> PeerFace:
    return PeerFace(peer.name, peer.match_index, peer.next_index, peer.in_flight, peer.vote, peer.snapshot_offset)
