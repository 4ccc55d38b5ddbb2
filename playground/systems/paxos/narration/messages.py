"""What the messages of Multi-Paxos say."""

from algorithms.machine import counted
from algorithms.paxos import messages as paxos
from playground.system_api import Saying, Sayings, numbered
from playground.systems.replicated import REPLICATED


def _prepare(request: paxos.Prepare) -> str:
    return f"{'Promise me' if request.first_slot else 'I still prepare'} ballot {request.ballot}."


def _promise(promise: paxos.Promise) -> str:
    past = f" I report {counted(len(promise.accepted), 'value')}." if promise.accepted else ""
    return f"I promise ballot {promise.ballot}.{past}"


def _accept(request: paxos.Accept) -> str:
    return f"Accept {numbered(request.first_slot, len(request.values), 'slot')} in ballot {request.ballot}."


def _short_prepare(request: paxos.Prepare) -> str:
    return f"for slots {request.first_slot} and up" if request.first_slot else "I still prepare"


def _short_promise(promise: paxos.Promise) -> str:
    if len(promise.accepted) == 1:
        return f"I report slot {promise.accepted[0].slot}"
    return f"I report {len(promise.accepted) or 'no'} values"


def _short_accept(request: paxos.Accept) -> str:
    return numbered(request.first_slot, len(request.values), "slot")


def _accepted(answer: paxos.Accepted) -> str:
    count = answer.last_slot - answer.first_slot + 1
    return f"I accepted {numbered(answer.first_slot, count, 'slot')} in ballot {answer.ballot}."


def _catch_up(request: paxos.CatchUp) -> str:
    if request.offset:
        return f"Send the snapshot from byte {request.offset}."
    return f"What is chosen from slot {request.first_slot} on?"


def _chosen(answer: paxos.Chosen) -> str:
    if not answer.proposals:
        return f"I know the slots up to {answer.commit_index}."
    return f"This is chosen in {numbered(answer.proposals[0].slot, len(answer.proposals), 'slot')}."


def _install(chunk: paxos.InstallSnapshot) -> str:
    if chunk.offset:
        return f"Here is {'the end' if chunk.done else 'more'} of snapshot {chunk.last_included_slot}."
    return f"Take my snapshot up to slot {chunk.last_included_slot}."


SAYINGS: Sayings = {
    **REPLICATED,
    paxos.PrePrepare: Saying("Do you miss a leader too?", asks=True),
    paxos.PrePromise: Saying(lambda it: "Yes, go ahead." if it.granted else "No, I hear or expect one.", answers=True),
    paxos.Prepare: Saying(_prepare, asks=lambda it: it.first_slot > 0, short=_short_prepare),
    paxos.Promise: Saying(_promise, answers=True, short=_short_promise),
    paxos.Refused: Saying("No: I promised ballot {promised}.", answers=True),
    paxos.Accept: Saying(_accept, asks=True, short=_short_accept),
    paxos.Accepted: Saying(_accepted, answers=True),
    paxos.Heartbeat: Saying("I lead with ballot {ballot}.", asks=True, routine=True),
    paxos.HeartbeatReply: Saying("I follow ballot {ballot}.", answers=True, routine=True),
    paxos.TakeOver: Saying("Take over: prepare a ballot now."),
    paxos.CatchUp: Saying(_catch_up, asks=True),
    paxos.Chosen: Saying(_chosen, answers=True),
    paxos.InstallSnapshot: Saying(_install, answers=True),
}
