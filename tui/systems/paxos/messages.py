"""What a message of Multi-Paxos looks like, and what the event log learns from it.

The four messages of the two phases look as in the synod: triangles, solid if a proposer sends them, hollow if an
acceptor does.
"""

from __future__ import annotations

from algorithms.machine import Record, counted
from algorithms.paxos import messages as log
from algorithms.replicated.client_view import words
from algorithms.replicated.messages import Carried, ClientCommand
from tui.drawing.glyphs import Kind
from tui.systems import replicated
from tui.systems.display import Label

KINDS: dict[type[Record], Kind] = {
    log.PrePrepare: Kind.VOTE_REQUEST, log.PrePromise: Kind.VOTE,
    log.Prepare: Kind.PREPARE, log.Promise: Kind.PROMISE, log.Refused: Kind.REFUSAL,
    log.Accept: Kind.ACCEPT, log.Accepted: Kind.ACCEPTED,
    log.Heartbeat: Kind.BEAT, log.HeartbeatReply: Kind.BEAT, log.TakeOver: Kind.OTHER,
    log.CatchUp: Kind.LOOKUP, log.Chosen: Kind.COMMIT, log.InstallSnapshot: Kind.SNAPSHOT,
}  # fmt: skip


def pre_promise_kind(message: log.PrePromise) -> Kind:
    """A vote if the server has lost contact with the leader as well."""
    return Kind.VOTE if message.granted else Kind.NO_VOTE


def paxos_words(message: Record) -> str:
    """A message between servers in a few words."""
    return _phase_words(message) or _other_words(message)


def _phase_words(message: Record) -> str:
    match message:
        case log.Prepare(ballot=ballot, first_slot=first):
            return f"prepare {ballot} from {first}" if first else f"still preparing {ballot}"
        case log.Promise(ballot=ballot, accepted=accepted):
            return f"promise {ballot}" + (f", has {counted(len(accepted), 'value')}" if accepted else "")
        case log.Refused(ballot=ballot, promised=promised):
            return f"rejects {ballot}: {promised}"
        case log.Accept(ballot=ballot, first_slot=first, values=values):
            return f"accept? {ballot} {_slots(first, first + len(values) - 1)}" + _value(values)
        case log.Accepted(ballot=ballot, first_slot=first, last_slot=last):
            return f"accepted {ballot} {_slots(first, last)}"
        case _:
            return ""


def _slots(first: int, last: int) -> str:
    return f"slot {first}" if first >= last else f"slots {first}-{last}"


def _value(values: tuple[log.Value, ...]) -> str:
    return f": {format_slot_value(values[0])}" if len(values) == 1 else ""


def format_slot_value(value: log.Value) -> str:
    match value:
        case ClientCommand(command=command):
            return words(command)
        case log.Configuration(acceptors=acceptors):
            return f"acceptors {' '.join(acceptors)}"
        case Carried(record=record):
            return type(record).__name__
        case _:
            return "no-op"


def _other_words(message: Record) -> str:
    match message:
        case log.PrePrepare():
            return "is the leader gone?"
        case log.PrePromise(granted=granted):
            return "the leader is gone" if granted else "there is a leader"
        case log.Heartbeat(commit_index=commit):
            return f"heartbeat({commit})"
        case log.HeartbeatReply(commit_index=commit):
            return f"heard, at {commit}"
        case log.TakeOver():
            return "take over"
        case log.CatchUp(first_slot=first):
            return f"what is chosen from {first}?"
        case log.Chosen(proposals=proposals) if proposals:
            return f"chosen: {_slots(proposals[0].slot, proposals[-1].slot)}"
        case log.Chosen(commit_index=commit):
            return f"chosen up to {commit}"
        case log.InstallSnapshot(last_included_slot=slot, offset=offset):
            return f"snapshot({slot}) from {offset}"
        case _:
            return ""


MESSAGES: dict[type[Record], Label] = {
    **replicated.MESSAGES,
    **{
        message_type: Label(kind, paxos_words)
        for message_type, kind in KINDS.items()
        if message_type.__module__ == log.__name__
    },
    log.PrePromise: Label(pre_promise_kind, paxos_words),
}
