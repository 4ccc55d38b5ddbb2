"""Redis on the screen: its picture, and the labels of its messages."""

from __future__ import annotations

from algorithms.redis_server.messages import FailoverRequest, FailoverVote, FullSync, ReplicaAck, Replicate
from playground.extras.hosts.program.packets import Ack, Data, Fin, Probe, Reset, Syn
from playground.extras.protocols.redis_server.messages import PORT, NotPrimary, Reply, Request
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
            lambda each: Kind.APPEND if each.entries else Kind.BEAT,
            lambda each: f"write {each.offset + len(each.entries)}",
            quiet=False,
        ),
        FullSync: Label(Kind.SNAPSHOT, "all data"),
        ReplicaAck: Label(Kind.ACK, lambda each: f"has write {each.offset}", quiet=False),
        FailoverRequest: Label(Kind.VOTE_REQUEST, lambda each: f"epoch {each.epoch}?"),
        FailoverVote: Label(Kind.VOTE, "vote"),
        Request: Label(Kind.CLIENT, lambda each: each.words[0][:12].decode("ascii", "replace")),
        Reply: Label(Kind.ANSWER, "reply"),
        NotPrimary: Label(Kind.REFUSAL, lambda each: f"ask {each.primary}"),
        Data: Label(lambda each: Kind.CLIENT if each.target_port == PORT else Kind.ANSWER, "data"),
        Syn: Label(Kind.OTHER, "SYN"),
        Fin: Label(Kind.OTHER, "FIN"),
        Ack: Label(Kind.ACK, "ACK"),
        Probe: Label(Kind.OTHER, "keep-alive"),
        Reset: Label(Kind.REFUSAL, "RST"),
    },
)
