"""What the messages of single-decree Paxos look like, and what the event log learns from them."""

from __future__ import annotations

from algorithms.machine import Record
from algorithms.synod import messages as synod
from tui.drawing.glyphs import Kind
from tui.systems.display import Label

KINDS: dict[type[Record], Kind] = {
    synod.Prepare: Kind.PREPARE, synod.Promise: Kind.PROMISE, synod.Nack: Kind.REFUSAL,
    synod.Accept: Kind.ACCEPT, synod.Accepted: Kind.ACCEPTED, synod.Inquire: Kind.LOOKUP,
    synod.ProposeRequest: Kind.CLIENT, synod.LearnRequest: Kind.CLIENT, synod.SynodResponse: Kind.ANSWER,
}  # fmt: skip


def synod_words(message: Record) -> str:
    match message:
        case synod.Prepare(ballot):
            return f"prepare {ballot}"
        case synod.Promise(ballot, accepted, value):
            return f"promise {ballot}" + (f", has {value} of {accepted}" if value is not None else "")
        case synod.Nack(ballot, promised):
            return f"rejects {ballot}: {promised}"
        case synod.Accept(ballot, value):
            return f"accept? {ballot} {value}"
        case synod.Accepted(ballot, value):
            return f"accepted {ballot} {value}"
        case synod.Inquire():
            return "what is accepted?"
        case synod.ProposeRequest(value=value):
            return f"propose {value}"
        case synod.LearnRequest():
            return "what is chosen?"
        case synod.SynodResponse(chosen=chosen):
            return f"{chosen} is chosen" if chosen is not None else "knows no value"
        case _:
            return ""


MESSAGES = {message_type: Label(kind, synod_words) for message_type, kind in KINDS.items()}
