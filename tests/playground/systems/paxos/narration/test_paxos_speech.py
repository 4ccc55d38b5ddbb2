"""What the messages of Multi-Paxos say in a lesson's picture."""

from __future__ import annotations

import pytest

from algorithms.ballots import Ballot
from algorithms.machine import Record
from algorithms.paxos.messages import Accept, Prepare, Promise, Proposal
from algorithms.replicated.messages import NoOp
from playground.system_api.speech import Speech

BALLOT = Ballot(2, "n3")


def promise_with(*slots: int) -> Promise:
    return Promise(BALLOT, 3, tuple(Proposal(slot, BALLOT, NoOp()) for slot in slots), next_slot=0, commit_index=2)


@pytest.mark.parametrize(
    ("message", "words"),
    [
        (Prepare(BALLOT, 3), "for slots 3 and up"),
        (Prepare(BALLOT, 0), "I still prepare"),
        (promise_with(), "I report no values"),
        (promise_with(4), "I report slot 4"),
        (promise_with(4, 6), "I report 2 values"),
        (Accept(BALLOT, 3, (NoOp(),), commit_index=2), "slot 3"),
    ],
)
def test_short_words_are_about_slots_and_leave_out_the_ballot(message: Record, words: str) -> None:
    assert Speech("playground.systems.paxos.narration.messages").short(message) == words
