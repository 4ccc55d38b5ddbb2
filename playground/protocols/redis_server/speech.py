"""What Redis servers and their clients say."""

from collections import deque

from algorithms.redis_server.messages import FailoverRequest, FailoverVote, FullSync, ReplicaAck, Replicate
from playground.protocols.redis_server.client import take_text
from playground.protocols.redis_server.messages import NotPrimary, Reply, Request
from playground.system_api import Saying, Sayings, literal, numbered, shortened_name
from playground.usercode.hosts.program import SAYINGS as PACKETS


def _replicate(message: Replicate) -> str:
    if not message.entries:
        return f"I am the primary of epoch {message.configuration.epoch}."
    return f"Apply {numbered(message.offset + 1, len(message.entries), 'write')}."


def _acknowledge(ack: ReplicaAck) -> str:
    if ack.is_stuck:
        return f"Send me what follows write {ack.offset}."
    return f"I am at write {ack.offset}, in epoch {ack.configuration.epoch}."


def _request(request: Request) -> str:
    return f"Run {' '.join(shortened_name(word.decode(errors='replace')) for word in request.words)}."


def _reply(reply: Reply) -> str:
    text = take_text(deque([reply.data]))
    return f"That failed: {text}" if reply.data.startswith(b"-") else f"The result is {literal(text)}."


SAYINGS: Sayings = {
    **PACKETS,
    Replicate: Saying(_replicate, asks=True, routine=lambda it: not it.entries),
    FullSync: Saying("Replace all your data with mine.", asks=True),
    ReplicaAck: Saying(_acknowledge, answers=True, routine=lambda it: not it.is_stuck),
    FailoverRequest: Saying("Vote for me in epoch {epoch}."),  # A server that refuses stays silent.
    FailoverVote: Saying("You have my vote in epoch {epoch}.", answers=True),
    Request: Saying(_request, asks=True),
    Reply: Saying(_reply, answers=True),
    NotPrimary: Saying("I am a replica. Ask {primary}.", answers=True),
}
