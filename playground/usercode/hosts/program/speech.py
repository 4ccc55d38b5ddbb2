"""What the packets of users' programs say. Their bytes are shown as text, as far as their format is known."""

from algorithms.machine import counted
from playground.system_api import Saying, Sayings
from playground.usercode.hosts.program.packets import Ack, Data, Datagram, Fin, Probe, Reset, Syn
from playground.usercode.hosts.program.payloads import in_words


def _content(packet: Data | Datagram) -> str:
    return in_words(packet.data, {}) or counted(len(packet.data), "byte")


def _content_first(packet: Data | Datagram) -> dict[str, object]:
    return {"data": _content(packet), "source_port": packet.source_port, "target_port": packet.target_port}


SAYINGS: Sayings = {
    Syn: Saying(
        lambda it: "We are connected." if it.acknowledged else f"Let me connect to port {it.target_port}.",
        asks=lambda it: not it.acknowledged,
        answers=lambda it: it.acknowledged > 0,
    ),
    Data: Saying(_content, fields=_content_first),
    Datagram: Saying(_content, fields=_content_first),
    Fin: Saying("I have nothing more to send."),
    Ack: Saying("Your packet has arrived.", answers=True, routine=True),
    Probe: Saying("Are you still connected?", asks=True, routine=True),
    Reset: Saying("There is no such connection.", answers=True),
}
