"""What the messages of single-decree Paxos say."""

from algorithms.synod import messages as synod
from playground.system_api import Saying, Sayings, literal


def _proposal(message: synod.Accept | synod.Accepted) -> str:
    return f"{literal(message.value)} in ballot {message.ballot}"


def _short_promise(promise: synod.Promise) -> str:
    return "I accepted nothing" if promise.value is None else f"I accepted {promise.value} in {promise.accepted}"


def _promise(promise: synod.Promise) -> str:
    past = "" if promise.value is None else f" I accepted {literal(promise.value)} in {promise.accepted}."
    return f"I promise ballot {promise.ballot}.{past}"


def _response(response: synod.SynodResponse) -> str:
    return (
        "I know of no chosen value." if response.chosen is None else f"The chosen value is {literal(response.chosen)}."
    )


SAYINGS: Sayings = {
    synod.Prepare: Saying("Promise me ballot {ballot}.", asks=True, short="I begin {ballot}"),
    synod.Promise: Saying(_promise, answers=True, short=_short_promise),
    synod.Accept: Saying(lambda it: f"Accept {_proposal(it)}.", asks=True, short="{value} in {ballot}"),
    synod.Accepted: Saying(lambda it: f"I accepted {_proposal(it)}.", answers=True, short="{value} in {ballot}"),
    synod.Nack: Saying("No: I promised ballot {promised}.", answers=True, short="no, I promised {promised}"),
    synod.Inquire: Saying("Tell me if you accepted a value.", routine=True),
    synod.ProposeRequest: Saying(lambda it: f"Propose {literal(it.value)}.", asks=True),
    synod.LearnRequest: Saying("Which value is chosen?", asks=True),
    synod.SynodResponse: Saying(_response, answers=True),
}
