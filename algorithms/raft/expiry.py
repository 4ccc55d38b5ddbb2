"""A member of etcd answers a request with an error once it has had it for `ReqTimeout`.

In etcd's source, that is in `processInternalRaftRequestOnce` for writes, and in `requestCurrentIndex` for reads.

A write that has waited for a leader all that time gets another error, after which its client repeats it: `Propose`
blocks without a leader, and its context's error reaches the client unchanged.
"""

from __future__ import annotations

from algorithms.machine import CancelTimer, Effect, Event, Received, Record, Send, SetTimer, TimerFired
from algorithms.raft.etcd import request_timeout
from algorithms.raft.member import MemberMachine
from algorithms.replicated.messages import ClientRequest, ClientResponse, NotProposed, RequestTimedOut

EXPIRY = "expiry"
"""The first word of a request's timer. The others are the client's node, its id, and the sequence."""


class AnswerSent(Record, frozen=True):
    """A member tells itself that an answer has left. One that waits for a hanging disk can still time out."""

    timer: str


class ExpiringMachine(MemberMachine):
    """A member whose clients wait longer than it does. No others would see the error, so they need no such timers."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        """One turn. Overdue writes are returned first, since any turn may forget them before their timers fire."""
        state = self.state
        fired = event.name if type(event) is TimerFired else ""
        oldest = now - request_timeout(state.settings.election_timeout_shortest)
        is_due = fired.startswith(EXPIRY) or (state.held and state.held[0].arrived_at < oldest)
        effects = self._return_writes(fired, oldest) if is_due else []
        if effects and CancelTimer(fired) in effects:
            return effects
        return effects + self._handle_with_timers(event, now)

    def _handle_with_timers(self, event: Event, now: int) -> list[Effect]:
        """Handle the event. A request's timer runs from its arrival until its answer leaves."""
        match event:
            case TimerFired(name) if name.startswith(EXPIRY):
                _, client, client_id, sequence = name.split()
                return [Send(client, RequestTimedOut(client_id, int(sequence)), at_once=True)]
            case Received(_, AnswerSent(timer)):
                return [CancelTimer(timer)]
        effects = MemberMachine.handle(self, event, now)
        state = self.state
        for effect in tuple(effects):
            if type(effect) is Send and type(effect.message) is ClientResponse and effect.target in state.clients:
                timer = _timer(effect.target, effect.message.client_id, effect.message.sequence)
                effects.append(Send(state.name, AnswerSent(timer), at_once=effect.at_once))
        if type(event) is Received and type(event.message) is ClientRequest and event.source in state.clients:
            request = event.message.request
            timeout = request_timeout(state.settings.election_timeout_shortest)
            effects.append(SetTimer(_timer(event.source, request.client_id, request.sequence), timeout, timeout))
        return effects

    def _return_writes(self, fired: str, oldest: int) -> list[Effect]:
        """Give up the clients' held writes whose timer has fired, or that arrived before `oldest` (us)."""
        state = self.state
        effects: list[Effect] = []
        for waiting in [request for request in state.held if not request.is_read and request.source in state.clients]:
            request = waiting.message.request
            timer = _timer(waiting.source, request.client_id, request.sequence)
            if timer == fired or waiting.arrived_at < oldest:
                state.held.remove(waiting)
                error = NotProposed(request.client_id, request.sequence)
                effects += [CancelTimer(timer), Send(waiting.source, error, at_once=True)]
        return effects


def _timer(client: str, client_id: str, sequence: int) -> str:
    return f"{EXPIRY} {client} {client_id} {sequence}"
