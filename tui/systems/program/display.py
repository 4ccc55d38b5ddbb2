"""How the screen shows real programs."""

from __future__ import annotations

import re

from playground.usercode.hosts.program import Ack, Data, Datagram, Fin, Probe, Reset, Syn
from tui.drawing.glyphs import Kind
from tui.drawing.paper import clip
from tui.systems.display import Display, Label
from tui.systems.program.tile import tile

LONGEST = 16
"""Characters of a packet's first line."""
GRPC_METHOD = re.compile(rb"(?s)Request.{2,7}/[\w.]+/(\w+)")
TYPE = re.compile(rb"""["'](?:type|kind|op|cmd|method|action|msg_type|message_type)["']: ?["']([\w.-]+)["']""")


def beginning(packet: Data | Datagram) -> str:
    """The type of a message in JSON, a method of gRPC, or the first line of a text; otherwise the size."""
    if not packet.data[:1].isalpha() and (found := TYPE.search(packet.data, 0, 400)):
        return clip(found[1].decode(), LONGEST)
    if (method := GRPC_METHOD.search(packet.data, 0, 200)) is not None:
        return clip(method[1].decode(), LONGEST)
    line = packet.data[: 2 * LONGEST].partition(b"\n")[0].strip().decode("latin-1")
    return clip(line, LONGEST) if line and line.isascii() and line.isprintable() else f"{len(packet.data)} B"


def direction(packet: Data | Datagram) -> Kind:
    """Servers listen on low ports, and clients get high ones."""
    return Kind.CLIENT if packet.target_port <= packet.source_port else Kind.ANSWER


DISPLAY = Display(
    name="program",
    help="Shows each node's program, open ports, connections and latest output. The event log has the full output. A "
    "Raft implementation shows roles, terms and logs instead: each cell shows an entry's term, and a bar marks "
    "the commit index.",
    messages={
        Data: Label(direction, beginning),
        Datagram: Label(direction, beginning),
        Syn: Label(Kind.OTHER, "SYN"),
        Fin: Label(Kind.OTHER, "FIN"),
        Ack: Label(Kind.ACK, "ACK"),
        Probe: Label(Kind.OTHER, "keep-alive"),
        Reset: Label(Kind.REFUSAL, "RST"),
    },
    picture=tile,
)
