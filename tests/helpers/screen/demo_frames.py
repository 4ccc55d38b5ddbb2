"""A handmade frame with an example of everything."""

from __future__ import annotations

from msgspec.structs import replace

from playground.session.events.happening import Happening, Leadership, Sort
from tui.capture.builder import described
from tui.drawing.glyphs import Kind, Role
from tui.frame.frame import (
    Bar,
    Course,
    Details,
    Frame,
    Happenings,
    LinkFace,
    NodeFace,
    PacketFace,
    Parcel,
    PeerFace,
    ServiceFace,
    Verdict,
)
from tui.systems.raft.frame import LogRow, RaftFrame, card_of
from tui.systems.registry import pane_of

TERMS = (1, 1, 2, 2, 2, 3, 3, 3, 3, 3, 3, 3, 3, 5, 5)


def server(name: str, role: Role = Role.FOLLOWER, term: int = 5, votes: int = 0, **more: object) -> NodeFace:
    """A server with its card as in Raft's pane."""
    usual = {"last_index": 15, "commit_index": 15} | more
    face = NodeFace(name, role, term=term, **usual)  # type: ignore[arg-type]
    behind = face.last_index - face.commit_index
    return replace(face, card=card_of(role, term, face.last_index, behind, votes, 4, face.frozen, face.waiting))


def follower(name: str, left: int, **more: object) -> NodeFace:
    return server(name, timer=Bar("election", left, 300_000), **more)


NODES = (
    server("n1", Role.LEADER, commit_index=14, timer=Bar("beat", 9_000, 50_000)),
    follower("n2", 250_000, heat=1.0),
    follower("n3", 172_000, commit_index=14),
    follower("n4", 60_000),
    server("n5", Role.DOWN, 3, last_index=13, commit_index=0),
    server("n6", Role.CANDIDATE, 6, votes=1, last_index=13, commit_index=13, isolated=True,
           timer=Bar("election", 100_000, 300_000)),
    follower("n7", 200_000, frozen=True, waiting=3),
    NodeFace("c1", Role.CLIENT, client=True, waiting=2, done=12, unknown=1),
)  # fmt: skip

PACKETS = (
    PacketFace(Kind.APPEND, "n1", "n2", 0.4),
    PacketFace(Kind.ACK, "n2", "n1", 0.5),
    PacketFace(Kind.APPEND, "n1", "n3", 0.7),
    PacketFace(Kind.BEAT, "n1", "n4", 0.5),
    PacketFace(Kind.ACK, "n4", "n1", 0.3),
    PacketFace(Kind.APPEND, "n1", "n5", 0.96, lost=0.2),
    PacketFace(Kind.VOTE_REQUEST, "n6", "n3", 0.5, lost=0.8),
    PacketFace(Kind.VOTE_REQUEST, "n6", "n4", 0.3),
    PacketFace(Kind.VOTE, "n2", "n6", 0.6),
    PacketFace(Kind.CLIENT, "c1", "n1", 0.6),
)

CUT_OFF = ("n1", "n2", "n3", "n4", "n5", "n7")


def links() -> tuple[LinkFace, ...]:
    names = [node.name for node in NODES if not node.client]
    pairs = [(a, b) for place, a in enumerate(names) for b in names[place + 1 :]]
    troubled = {
        ("n3", "n6"): LinkFace("n3", "n6", True, True),
        ("n2", "n5"): LinkFace("n2", "n5", badge="+20 ms"),
        ("n2", "n4"): LinkFace("n2", "n4", there_blocked=True),
    }
    return tuple(troubled.get(pair, LinkFace(*pair)) for pair in pairs)


LINES = (
    Happening(1, 0, Sort.NOTE, "", "a cluster of 7 started, seed 42"),
    Happening(2, 1_630_000, Sort.CLIENT, "c1", "request 5: put cart:5 9"),
    Happening(3, 2_114_000, Sort.COMMIT, "n4", "commits up to 10", "Raft 5.3"),
    Happening(4, 3_030_000, Sort.TROUBLE, "", "n2 ⇄ n5 slower by 20 ms"),
    Happening(5, 9_511_000, Sort.DOWN, "n5", "killed"),
    Happening(6, 10_020_000, Sort.TROUBLE, "", "n3 ⇄ n6 cut"),
    Happening(7, 11_432_000, Sort.ELECTION, "n6", "candidate of term 5, votes for itself", "Raft 5.2", system="raft"),
    Happening(8, 11_870_000, Sort.LEADER, "n1", "wins term 5 with 4 of 7 votes", "Raft 5.2", system="raft"),
    Happening(9, 12_391_000, Sort.CLIENT, "n1", "appends put cart:7 3 as entry 15", "Raft 5.3"),
    Happening(10, 12_430_000, Sort.LOST, "n1", "AppendEntries to n5 is lost: the node is down"),
)

LOGS = tuple(
    LogRow(node.name, node.role, node.term, node.commit_index, node.last_index, 0, 1, TERMS[: node.last_index],
           "" if node.role is Role.LEADER else "next 16 match 15")
    for node in NODES
    if not node.client
)  # fmt: skip

DETAILS = Details(
    node=NODES[2],
    facts=(("term", "5"), ("commit", "14/15"), ("voted for", "n1"), ("leader", "n1"), ("applied", "14"),
           ("snapshot", "none"), ("up", "12.4 s"), ("incarnation", "1"), ("disk", "1 unsynced")),
    inbox=(Parcel(Kind.APPEND, "n1", "append(15)", 38_000), Parcel(Kind.BEAT, "n1", "beat(15)", 60_000)),
    outbox=(Parcel(Kind.ACK, "n1", "ack(14)", 12_000),),
    troubles=("clock +3 ms", "n6 cut"),
    store=(("cart:5", "9"), ("cart:6", "1"), ("cart:7", "3")),
)  # fmt: skip

COURSE = Course(
    width=250_000,
    buckets=(0, 2, 5, 9, 12, 14, 9, 6, 3, 0, 2, 6, 12, 14, 11, 8, 5, 2, 0, 0, 0, 5, 9, 12, 8, 6, 4, 2, 3, 6, 9, 12, 14,
             11, 9, 5, 2, 1, 3, 8, 9, 12, 14, 11, 7, 4, 6, 8, 9, 11),
    marks=tuple((line.at, line.sort) for line in LINES if line.loud),
    reigns=(Leadership(400_000, "n5", 3), Leadership(9_511_000, "", 3), Leadership(11_870_000, "n1", 5)),
    end=12_430_000,
)  # fmt: skip


def service_face(name: str, kind: str, words: str, well: bool = True) -> ServiceFace:
    return described(ServiceFace(name, kind, words, well), pane_of(kind))


RAFT = (service_face("raft", "raft", "n1 leads"),)


def raft_logs(rows: tuple[LogRow, ...] = LOGS) -> dict[str, object]:
    """The panes of a frame that shows only these logs."""
    return {"raft": RaftFrame(rows, "n1", 4)}


def demo_frame(**more: object) -> Frame:
    frame = Frame(
        now=12_430_000, title="default", seed="42", service="raft", services=RAFT, pace="0.003x",
        real_speed=0.003, messages=12_431, nodes=NODES, links=links(), packets=PACKETS, under_way=11, selected="n3",
        panes=raft_logs(), happenings=Happenings(LINES, 214), details=DETAILS, course=COURSE, verdict=Verdict(6),
    )  # fmt: skip
    return replace(frame, **more)  # type: ignore[arg-type]


def leader_details() -> Details:
    peers = tuple(
        PeerFace(name, 15 if name != "n5" else 13, 16, 1 if name == "n3" else 0, None, None) for name in CUT_OFF[1:]
    )
    return Details(NODES[0], DETAILS.facts, peers=peers, store=DETAILS.store)
