"""The names of Paxos's messages: every message has a kind, and both phases look the same in the log and the synod."""

from __future__ import annotations

import pytest

from algorithms import kv
from algorithms.ballots import NO_BALLOT, Ballot
from algorithms.machine import Record
from algorithms.paxos import messages as log
from algorithms.replicated.messages import ClientCommand, NoOp
from algorithms.synod import messages as synod
from tui.drawing.glyphs import Kind
from tui.systems.paxos.display import DISPLAY
from tui.systems.paxos.messages import KINDS
from tui.systems.synod.display import DISPLAY as SYNOD
from tui.systems.synod.messages import KINDS as SYNOD_KINDS

SEVEN = Ballot(7, "n3")
PUT = ClientCommand("c1.1", 4, 4, kv.Put("x", 1))


def test_every_message_of_the_log_and_the_synod_has_a_kind() -> None:
    assert set(KINDS) == {each for each in log.Message.__args__ if each.__module__ == log.__name__}
    assert set(SYNOD_KINDS) == set(synod.Message.__args__)


WORDS: list[tuple[Record, Kind, str]] = [
    (log.Prepare(SEVEN, 12), Kind.PREPARE, "prepare 7.n3 from 12"),
    (log.Promise(SEVEN, 12, (log.Proposal(12, SEVEN, NoOp()),), 0, 11), Kind.PROMISE, "promise 7.n3, has 1 value"),
    (log.PrePromise(1, False, SEVEN, 11), Kind.NO_VOTE, "there is a leader"),
    (log.Refused(SEVEN, Ballot(8, "n2")), Kind.REFUSAL, "rejects 7.n3: 8.n2"),
    (log.Accept(SEVEN, 12, (PUT,), 11), Kind.ACCEPT, "accept? 7.n3 slot 12: put x 1"),
    (log.Accept(SEVEN, 12, (PUT, NoOp()), 11), Kind.ACCEPT, "accept? 7.n3 slots 12-13"),
    (log.Accepted(SEVEN, 12, 12), Kind.ACCEPTED, "accepted 7.n3 slot 12"),
    (log.Heartbeat(SEVEN, 11, 1), Kind.BEAT, "heartbeat(11)"),
    (log.Chosen((), 11), Kind.COMMIT, "chosen up to 11"),
    (synod.Prepare(SEVEN), Kind.PREPARE, "prepare 7.n3"),
    (synod.Promise(SEVEN, NO_BALLOT, None), Kind.PROMISE, "promise 7.n3"),
    (synod.Promise(SEVEN, Ballot(5, "n1"), "blue"), Kind.PROMISE, "promise 7.n3, has blue of 5.n1"),
    (synod.Accept(SEVEN, "blue"), Kind.ACCEPT, "accept? 7.n3 blue"),
    (synod.Accepted(SEVEN, "blue"), Kind.ACCEPTED, "accepted 7.n3 blue"),
    (synod.SynodResponse("c1.1", 1, None), Kind.ANSWER, "knows no value"),
]


@pytest.mark.parametrize(("message", "kind", "words"), WORDS, ids=[words for _, _, words in WORDS])
def test_a_message_of_paxos_has_a_kind_and_words(message: Record, kind: Kind, words: str) -> None:
    pane = SYNOD if type(message).__module__ == synod.__name__ else DISPLAY
    assert (pane.kind(message), pane.words(message)) == (kind, words)


def test_only_heartbeats_are_quiet() -> None:
    assert [kind for message, kind, _ in WORDS if DISPLAY.is_quiet(message)] == [Kind.BEAT]
