"""The acceptor, the proposer and the learner of "Paxos Made Simple", section 2.

They know each other only by messages, even on the same node, so each can be read alone beside the paper. What they
send, save and time goes into the `Outbox` of the server's turn.
"""

from __future__ import annotations

from collections.abc import Iterable

from algorithms.ballots import NO_BALLOT, Ballot, Quorums
from algorithms.machine import CancelTimer, Effect, Explaining, Record, Save, Saved, Send, SetTimer, Words
from algorithms.synod import rules
from algorithms.synod.messages import (
    Accept,
    Accepted,
    AcceptorState,
    Inquire,
    LastRound,
    LearnRequest,
    Nack,
    Prepare,
    Promise,
    ProposeRequest,
    SynodResponse,
)
from algorithms.synod.settings import SynodSettings

PROPOSER_CELL = "proposer"
RETRY = "retry"
BACKOFF = "back-off"
LEARN = "learn"
INQUIRY = "inquiry"


class Outbox(Explaining):
    """The effects of the turn in progress."""

    def __init__(self, acceptors: tuple[str, ...]) -> None:
        self.acceptors = acceptors
        self.effects: list[Effect] = []

    def send(self, target: str, message: Record) -> None:
        """Send to one server or client, once everything saved so far is durable."""
        self.effects.append(Send(target, message))

    def broadcast(self, message: Record, except_to: Iterable[str] = ()) -> None:
        """Send to every acceptor, this server's own included. As all nodes play all roles, every learner hears it
        too."""
        left_out = dict.fromkeys(except_to)
        self.effects += [Send(acceptor, message) for acceptor in self.acceptors if acceptor not in left_out]

    def save(self, cell: str, value: Record) -> None:
        """Write to disk before anything sent later leaves."""
        self.effects.append(Save(cell, value))

    def set_timer(self, name: str, shortest: int, longest: int = 0) -> None:
        """Set a timer in microseconds, to a random time if `longest` is given."""
        self.effects.append(SetTimer(name, shortest, max(shortest, longest)))

    def cancel_timers(self, *names: str) -> None:
        """Cancel these timers if they are set."""
        self.effects += [CancelTimer(name) for name in names]


class Acceptor:
    """The memory of the system (section 2.2). The server writes `state` to disk before it sends an answer."""

    def __init__(self, state: AcceptorState) -> None:
        self.state = state

    def prepare(self, message: Prepare) -> Promise | Nack:
        """Phase 1b: promise to accept nothing below this ballot, and report the highest proposal accepted so far.

        A second copy of the newest request gets the same promise again.
        """
        state = self.state
        if message.ballot < state.promised:
            return Nack(message.ballot, state.promised)
        self.state = AcceptorState(message.ballot, state.accepted, state.value)
        return Promise(message.ballot, state.accepted, state.value)

    def accept(self, message: Accept) -> Accepted | Nack:
        """Phase 2b, P1a: accept a proposal unless a higher ballot was promised.

        Accepting a ballot promises it too, so the highest accepted proposal is always the latest one.
        """
        if message.ballot < self.state.promised:
            return Nack(message.ballot, self.state.promised)
        self.state = AcceptorState(message.ballot, message.ballot, message.value)
        return Accepted(message.ballot, message.value)

    @property
    def has_accepted(self) -> Accepted | None:
        """Its highest accepted proposal, for learners that ask; None without one."""
        value = self.state.value
        return Accepted(self.state.accepted, value) if value is not None else None


class Proposer:
    """Issues proposals until a value is chosen (sections 2.2 and 2.4). `phase` is `idle`, `prepare`, `accept` or
    `waiting`."""

    def __init__(self, name: str, quorums: Quorums, settings: SynodSettings, outbox: Outbox) -> None:
        self.name = name
        self.quorums = quorums
        self.wanted: str | None = None
        """The value it was asked to propose; if there were several, the first."""
        self.phase = "idle"
        self.ballot = NO_BALLOT
        self.proposing: str | None = None
        """The value of its proposal, from phase 2 on."""
        self.promises: dict[str, Promise] = {}
        self.accepts: dict[str, None] = {}
        self.refusals: dict[str, None] = {}
        self._highest = NO_BALLOT
        """The highest ballot it has heard of."""
        self._settings = settings
        self._outbox = outbox

    def start(self, saved: Saved) -> None:
        """Boot: begin above the ballots of earlier lives."""
        last = saved.cell(PROPOSER_CELL)
        if isinstance(last, LastRound):
            self.ballot = Ballot(last.round, self.name)

    def propose(self, value: str) -> None:
        """Propose `value`, unless it is proposing one already. It does not matter which one is chosen."""
        if self.wanted is None:
            self.wanted = value
        if self.phase == "idle":
            self.begin()

    def begin(self) -> None:
        """Phase 1a: send a prepare request with a new ballot.

        The round is on disk before the request leaves. Otherwise a proposer that crashes could use a ballot twice, with
        two values (section 2.5).
        """
        message = self.prepare(self._highest)
        self._outbox.save(PROPOSER_CELL, LastRound(message.ballot.round))
        self._outbox.broadcast(message)
        self._outbox.set_timer(RETRY, self._settings.retry_timeout)
        self._outbox.explain(rules.PHASE_1A, ballot=message.ballot)

    def prepare(self, highest: Ballot) -> Prepare:
        """Start over with a ballot above its own and above `highest`."""
        self.ballot = Ballot(max(self.ballot.round, highest.round) + 1, self.name)
        self.phase = "prepare"
        self.proposing = None
        self.promises = {}
        self.accepts = {}
        self.refusals = {}
        return Prepare(self.ballot)

    def promised(self, source: str, promise: Promise) -> None:
        """Phase 2a: once a quorum has promised the ballot, send an accept request to all acceptors."""
        if self.phase != "prepare" or promise.ballot != self.ballot:
            return
        self.promises[source] = promise
        if len(self.promises) < self.quorums.phase_1:
            return
        self.proposing = self.choice()
        self.phase = "accept"
        self._outbox.broadcast(Accept(self.ballot, self.proposing))
        self._outbox.set_timer(RETRY, self._settings.retry_timeout)
        self._explain_proposal()

    def choice(self) -> str:
        """P2c: the value of the highest proposal reported with the promises; its own only if none was reported.

        If a value was chosen in a lower ballot, a quorum accepted it, and one acceptor of that quorum is among those
        that have promised. So the proposer hears of it. Lower proposals that were never chosen may be reported as well,
        but every ballot after the choice followed this same rule, so the highest of them carries the chosen value. If
        nothing was chosen yet, the promises prevent that it still happens in a lower ballot.
        """
        highest = self.adopted
        value = highest.value if highest is not None else self.wanted
        assert value is not None, f"{self.name} proposes and was never asked to"
        return value

    @property
    def adopted(self) -> Promise | None:
        """The promise whose value it must take; None if no acceptor has reported an accepted proposal."""
        reported = [promise for promise in self.promises.values() if promise.accepted > NO_BALLOT]
        return max(reported, key=lambda promise: promise.accepted, default=None)

    def _explain_proposal(self) -> None:
        adopted = self.adopted
        self._outbox.explain(
            rules.P2C if adopted else rules.FREE_CHOICE,
            value=self.proposing,
            ballot=self.ballot,
            acceptors=tuple(sorted(self.promises)),
            accepted=adopted.accepted if adopted else NO_BALLOT,
        )

    # ------------------------------------------------------------ other proposers

    def refused(self, source: str, nack: Nack) -> None:
        """An acceptor has promised a higher ballot, so this one can no longer win there."""
        self._highest = max(self._highest, nack.promised)
        if nack.ballot == self.ballot and self._is_trying:
            self.refusals[source] = None
            self._make_way(nack.promised, rules.REJECTED.words(other=source, ballot=nack.ballot))

    def heard_of(self, ballot: Ballot) -> None:
        """Another proposer's request has reached this node's acceptor. If its ballot is higher, give this one up."""
        self._highest = max(self._highest, ballot)
        if self._is_trying and ballot > self.ballot:
            self._make_way(ballot, rules.PASSED.words(ballot=self.ballot))

    @property
    def _is_trying(self) -> bool:
        return self.phase in ("prepare", "accept")

    def _make_way(self, ballot: Ballot, why: Words) -> None:
        """Abandon the ballot, and try a higher one after a random pause.

        Without the pause, two proposers can overtake each other in phase 1 for ever, and nothing is chosen (section
        2.4).
        """
        if self._settings.backoff:
            self.phase = "waiting"
            self._outbox.cancel_timers(RETRY)
            self._outbox.set_timer(BACKOFF, self._settings.backoff_shortest, self._settings.backoff_longest)
            self._outbox.explain(rules.OVERTAKEN, reason=why, promised=ballot)
        else:
            self._outbox.explain(rules.OVERTAKEN_WITHOUT_BACKOFF, reason=why, promised=ballot)
            self.begin()

    # ------------------------------------------------------------ losses, and the end

    def accepted(self, source: str, accepted: Accepted) -> None:
        """Remember who has accepted its proposal, so as not to ask it again. The learner finds out what is chosen."""
        if accepted.ballot == self.ballot:
            self.accepts[source] = None

    def ask_again(self) -> None:
        """The timer `retry` fired: repeat the request to the acceptors that have not answered."""
        if self.phase == "prepare":
            self._outbox.broadcast(Prepare(self.ballot), except_to=self.promises)
        elif self.phase == "accept" and self.proposing is not None:
            self._outbox.broadcast(Accept(self.ballot, self.proposing), except_to=self.accepts)
        else:
            return
        self._outbox.set_timer(RETRY, self._settings.retry_timeout)

    def stop(self) -> None:
        """A value has been chosen."""
        if self.phase != "idle":
            self.phase = "idle"
            self._outbox.cancel_timers(RETRY, BACKOFF)


class Learner:
    """Finds out which value was chosen, and answers the clients that wait for it (section 2.3)."""

    def __init__(self, quorum: int, settings: SynodSettings, outbox: Outbox) -> None:
        self.quorum = quorum
        """How many acceptors choose a value by accepting one proposal."""
        self.chosen: str | None = None
        self.chosen_in = NO_BALLOT
        self.newest: Accepted | None = None
        """The highest proposal that some acceptor is known to have accepted."""
        self._accepts: dict[Ballot, dict[str, None]] = {}
        self._settings = settings
        self._outbox = outbox
        self._asks = False
        """Whether the timer `learn` is set."""
        self._waiting: dict[tuple[str, str, int], bool] = {}
        """The open requests, by client node, client id and sequence; True for those that only ask what is chosen."""

    def accepted(self, source: str, accepted: Accepted) -> bool:
        """Count an acceptance; True if it shows that the value is chosen, and that was not known yet.

        Acceptances are counted by ballot. Each stays true whatever the acceptor accepts later.
        """
        if self.newest is None or accepted.ballot > self.newest.ballot:
            self.newest = accepted
        acceptors = self._accepts.setdefault(accepted.ballot, {})
        acceptors[source] = None
        if self.chosen is not None or len(acceptors) < self.quorum:
            self.keep_asking()
            return False
        self.chosen = accepted.value
        self.chosen_in = accepted.ballot
        who = tuple(self.acceptors_of(accepted.ballot))
        self._outbox.explain(rules.CHOSEN, value=accepted.value, acceptors=who, ballot=accepted.ballot)
        self._outbox.cancel_timers(LEARN, INQUIRY)
        self._answer_all()
        return True

    def acceptors_of(self, ballot: Ballot) -> tuple[str, ...]:
        """The acceptors that are known to have accepted this ballot, sorted."""
        return tuple(sorted(self._accepts.get(ballot, {})))

    # ------------------------------------------------------------ lost messages

    def keep_asking(self) -> None:
        """A proposal was begun: ask the acceptors now and then what became of it, as their messages may get lost."""
        if self.chosen is None and not self._asks and self._settings.learn_interval:
            self._asks = True
            self._outbox.set_timer(LEARN, self._settings.learn_interval)

    def ask_acceptors(self) -> None:
        """The timer `learn` fired."""
        self._asks = False
        self._outbox.broadcast(Inquire())
        self.keep_asking()

    def inquiry_timeout(self) -> str | None:
        """The timer `inquiry` fired: the acceptors were asked for a client, and their answers did not settle it.

        A value that was accepted somewhere may have been chosen by acceptors that cannot be reached now. Only a new
        proposal can find out, so the result is the value to propose. If nothing was accepted, the clients are told so.
        """
        if self.newest is None:
            self._answer_none()
            return None
        self._outbox.explain(rules.FIND_OUT, value=self.newest.value)
        return self.newest.value

    # ------------------------------------------------------------ clients

    def await_choice(self, source: str, request: ProposeRequest) -> bool:
        """A client waits until a value is chosen. False if one is already, and the client has its answer."""
        return self._wait(source, request, only_asks=False)

    def inquire(self, source: str, request: LearnRequest) -> None:
        """A client asks what is chosen: ask the acceptors, unless that was done for another client already."""
        asked = any(self._waiting.values())
        if self._wait(source, request, only_asks=True) and not asked:
            self._outbox.broadcast(Inquire())
            self._outbox.set_timer(INQUIRY, self._settings.retry_timeout)

    def _wait(self, source: str, request: ProposeRequest | LearnRequest, only_asks: bool) -> bool:
        self._waiting[source, request.client_id, request.sequence] = only_asks
        if self.chosen is not None:
            self._answer_all()
            return False
        return True

    def _answer_all(self) -> None:
        waiting = self._waiting
        self._waiting = {}
        for client, client_id, sequence in waiting:
            self._outbox.send(client, SynodResponse(client_id, sequence, self.chosen))

    def _answer_none(self) -> None:
        """No acceptor that can be reached has accepted anything."""
        for key in [key for key, only_asks in self._waiting.items() if only_asks]:
            del self._waiting[key]
            self._outbox.send(key[0], SynodResponse(key[1], key[2], None))
