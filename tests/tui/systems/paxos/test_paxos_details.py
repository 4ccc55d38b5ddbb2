"""The ballots that the synod's picture counts."""

from __future__ import annotations

from algorithms.ballots import Ballot
from algorithms.machine import TimerFired
from algorithms.synod.messages import Prepare
from nodes.observation import Turn
from playground.systems.synod.story import MAX_BALLOTS, SynodLog


def test_a_ballot_counts_once_however_many_acceptors_it_goes_to() -> None:
    log, turn = SynodLog(), Turn(1, "n1", "synod", TimerFired("retry"), ())
    for number in range(1, MAX_BALLOTS + 11):
        for _ in range(5):
            log.on_send[Prepare](turn, "n2", Prepare(Ballot(number, "n1")))
    assert (log.begun, len(log.ballots), log.ballots[-1]) == (
        MAX_BALLOTS + 10,
        MAX_BALLOTS,
        Ballot(MAX_BALLOTS + 10, "n1"),
    )
