"""Redis on the screen: its picture, and the labels of its messages."""

from __future__ import annotations

from algorithms.redis_server.messages import FailoverRequest, FailoverVote, FullSync, ReplicaAck, Replicate
from playground.protocols.redis_server import PORT, NotPrimary, Reply, Request
from playground.usercode.hosts.program import Ack, Data, Fin, Probe, Reset, Syn
from tui.drawing.glyphs import Kind
from tui.systems.display import Display, Label
from tui.systems.redis_server.tile import draw_tile

DISPLAY = Display(
    name="redis_server",
    help="Shows which node accepts writes, and the latest writes on each node.",
    picture=draw_tile,
    messages={
        # An acknowledgement does not show whether it is for a write, so the whole exchange keeps its pace.
        Replicate: Label(
            lambda message: Kind.APPEND if message.entries else Kind.BEAT,
            lambda message: f"write {message.offset + len(message.entries)}",
            quiet=False,
        ),
        FullSync: Label(Kind.SNAPSHOT, "all data"),
        ReplicaAck: Label(Kind.ACK, lambda ack: f"has write {ack.offset}", quiet=False),
        FailoverRequest: Label(Kind.VOTE_REQUEST, lambda request: f"epoch {request.epoch}?"),
        FailoverVote: Label(Kind.VOTE, "vote"),
        Request: Label(Kind.CLIENT, lambda request: request.words[0][:12].decode("ascii", "replace")),
        Reply: Label(Kind.ANSWER, "reply"),
        NotPrimary: Label(Kind.REFUSAL, lambda rejection: f"ask {rejection.primary}"),
        Data: Label(lambda segment: Kind.CLIENT if segment.target_port == PORT else Kind.ANSWER, "data"),
        Syn: Label(Kind.OTHER, "SYN"),
        Fin: Label(Kind.OTHER, "FIN"),
        Ack: Label(Kind.ACK, "ACK"),
        Probe: Label(Kind.OTHER, "keep-alive"),
        Reset: Label(Kind.REFUSAL, "RST"),
    },
)
