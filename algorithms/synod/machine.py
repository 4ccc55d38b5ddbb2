"""A server of single-decree Paxos: an acceptor, a proposer and a learner on one node, and the messages between them.

The cell `acceptor` keeps what the acceptor has promised and accepted, the cell `proposer` the last ballot's round. The
timers are `retry` and `back-off` of the proposer, `learn` and `inquiry` of the learner.
"""

from __future__ import annotations

from typing import assert_never

from algorithms.machine import Answer, Asked, Effect, Event, Failed, Received, Saved, Started, TimerFired, handlers
from algorithms.synod import rules
from algorithms.synod.agents import BACKOFF, INQUIRY, LEARN, RETRY, Acceptor, Learner, Outbox, Proposer
from algorithms.synod.messages import (
    Accept,
    Accepted,
    AcceptorState,
    Inquire,
    LearnRequest,
    Nack,
    Prepare,
    Promise,
    ProposeRequest,
)
from algorithms.synod.settings import SynodSettings
from algorithms.synod.view import SynodView

CELL = "acceptor"


class SynodMachine:
    """One server. All nodes are acceptors, and each of them also proposes and learns."""

    def __init__(self, name: str, acceptors: tuple[str, ...], settings: SynodSettings) -> None:
        self.name = name
        self.acceptors = acceptors
        self.quorums = settings.quorums(len(acceptors))
        self._outbox = Outbox(acceptors)
        self._saved = AcceptorState()
        self.acceptor = Acceptor(self._saved)
        self.proposer = Proposer(name, self.quorums, settings, self._outbox)
        self.learner = Learner(self.quorums.phase_2, settings, self._outbox)

    def handle(self, event: Event, now: int) -> list[Effect]:
        """One turn. The first event of a life is `Started`."""
        effects: list[Effect] = []
        self._outbox.effects = effects
        match event:
            case Received(source, message):
                rule = self.on_message.get(type(message))
                assert rule is not None, f"{source} sent {self.name} {message}"
                rule(self, source, message)
            case TimerFired(name):
                self._on_timer(name)
            case Started(saved):
                self._start(saved)
            case Asked(request_id):
                effects.append(Answer(request_id, Failed("a server of the synod takes requests as messages")))
            case _:
                assert_never(event)
        return effects

    def _start(self, saved: Saved) -> None:
        state = saved.cell(CELL)
        if isinstance(state, AcceptorState):
            self._saved = self.acceptor.state = state
            self.learner.keep_asking()
        self.proposer.start(saved)

    def _on_timer(self, timer: str) -> None:
        if timer == BACKOFF:
            self.proposer.begin()
        elif timer == RETRY:
            self.proposer.ask_again()
        elif timer == LEARN:
            self.learner.ask_acceptors()
        elif timer == INQUIRY:
            value = self.learner.inquiry_timeout()
            if value is not None:
                self.proposer.propose(value)

    # ------------------------------------------------------------ to the acceptor

    def _prepare(self, source: str, message: Prepare) -> None:
        answer = self.acceptor.prepare(message)
        self._save_acceptor()
        self._outbox.send(source, answer)
        self.proposer.heard_of(message.ballot)

    def _accept(self, source: str, message: Accept) -> None:
        answer = self.acceptor.accept(message)
        self._save_acceptor()
        if isinstance(answer, Accepted):
            self._outbox.broadcast(answer)
        else:
            self._outbox.send(source, answer)
            self._outbox.explain(rules.P1A, candidate=source, ballot=answer.ballot, promised=answer.promised)
        self.proposer.heard_of(message.ballot)

    def _inquire(self, source: str, message: Inquire) -> None:
        accepted = self.acceptor.has_accepted
        if accepted is not None:
            self._outbox.send(source, accepted)

    def _save_acceptor(self) -> None:
        """Write the acceptor's state to disk before its answer leaves: a promise that a crash can undo is none."""
        if self.acceptor.state != self._saved:
            self._saved = self.acceptor.state
            self._outbox.save(CELL, self._saved)
        self.learner.keep_asking()

    # ------------------------------------------------------------ to the proposer and the learner

    def _promise(self, source: str, message: Promise) -> None:
        self.proposer.promised(source, message)

    def _nack(self, source: str, message: Nack) -> None:
        self.proposer.refused(source, message)

    def _accepted(self, source: str, message: Accepted) -> None:
        self.proposer.accepted(source, message)
        if self.learner.accepted(source, message):
            self.proposer.stop()

    def _propose_request(self, source: str, message: ProposeRequest) -> None:
        if self.learner.await_choice(source, message):
            self.proposer.propose(message.value)

    def _learn_request(self, source: str, message: LearnRequest) -> None:
        self.learner.inquire(source, message)

    on_message = handlers(_prepare, _accept, _inquire, _promise, _nack, _accepted, _propose_request, _learn_request)

    def view(self) -> SynodView:
        """All three agents as one value."""
        state = self.acceptor.state
        proposer = self.proposer
        learner = self.learner
        return SynodView(
            self.name,
            state.promised,
            state.accepted,
            state.value,
            proposer.phase,
            proposer.ballot,
            tuple(sorted(proposer.promises)),
            tuple(sorted(proposer.accepts)),
            tuple(sorted(proposer.refusals)),
            proposer.proposing,
            proposer.wanted,
            learner.chosen,
            self.acceptors,
            self.quorums,
            learner.chosen_in,
        )
