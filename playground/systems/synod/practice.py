"""The questions on Paxos for `playground practice`: what an acceptor answers, and which value a proposer must take.

Five real servers hold ballots that each reach only some acceptors ("Paxos Made Simple", section 2.2).
"""

from collections import Counter
from collections.abc import Collection
from itertools import combinations

from algorithms.ballots import NO_BALLOT
from algorithms.machine import Record
from algorithms.synod import rules
from algorithms.synod.machine import SynodMachine
from algorithms.synod.messages import Accept, Accepted, AcceptorState, Nack, Prepare, Promise, ProposeRequest
from algorithms.synod.settings import SynodSettings
from playground.teaching.practice import REJECT, Case, Draws, Kind, MachineHarness, OneOf, Packet, Table

SERVERS = ("n1", "n2", "n3", "n4", "n5")
MAJORITY = 3
VALUES = ("red", "blue", "green", "white", "pink")
LESSONS = ("paxos-for-one-value",)
BALLOTS = "The ballot 2.n3 is round 2 of the proposer n3. Ballots are compared by round, and then by name."


class _Ballots:
    """Each server proposes at most once, with a value of its own."""

    def __init__(self, draws: Draws) -> None:
        self.bench = MachineHarness({name: SynodMachine(name, SERVERS, SynodSettings()) for name in SERVERS}, draws)
        self.wanted = dict(zip(draws.shuffled(SERVERS), draws.shuffled(VALUES), strict=True))
        """By proposer, in the order in which they begin."""
        self._draws = draws

    def state(self, acceptor: str) -> AcceptorState:
        return self.bench.machines[acceptor].acceptor.state

    def prepare(self, proposer: str, acceptors: Collection[str]) -> list[Packet]:
        """Begin a ballot whose Prepare reaches these acceptors. Returns their answers, which have not arrived yet."""
        requests = self.bench.request(proposer, ProposeRequest("c1", 1, self.wanted[proposer]))
        return [answer for request in requests if request.target in acceptors for answer in self.bench.deliver(request)]

    def hold(self, proposer: str) -> None:
        """A ballot whose requests reach only some acceptors. The others are delayed, and no learner hears anything."""
        draws = self._draws
        acceptors = draws.shuffled(SERVERS)
        if draws.sometimes(0.7):  # Two values come about only if a proposer misses the first.
            acceptors.sort(key=lambda name: self.state(name).value is not None)
        for answer in self.prepare(proposer, acceptors[:MAJORITY]):
            self.bench.deliver(answer)
        reached = draws.some(draws.between(1, 2), SERVERS)
        self.bench.exchange(
            lambda packet: isinstance(packet.message, Accept) and packet.source == proposer and packet.target in reached
        )


def _accepted(state: AcceptorState) -> str:
    return "nothing" if state.value is None else f"{state.value} in {state.accepted}"


# ---------------------------------------------------------------- an acceptor's answer

PREPARE_RULE = (
    "An acceptor promises a ballot that is above its last promise, and reports its highest accepted proposal."
)
ACCEPT_RULE = "An acceptor accepts any proposal, unless it has promised a higher ballot."

ACCEPTOR_PITFALLS = (
    "nothing to report",
    "something to report",
    "a prepare above the accepted ballot",
    "another value is accepted",
    "the prepare never came",
    "a proposal above the accepted ballot",
    "the first proposal comes too late",
)


def _acceptor(draws: Draws, pitfall: str) -> Case | None:
    ballots = _Ballots(draws)
    for proposer in list(ballots.wanted)[: draws.between(3, 5)]:
        ballots.hold(proposer)
    for packet in draws.shuffled(ballots.bench.pending):
        if packet.source != packet.target and _acceptor_pitfall(ballots.state(packet.target), packet) == pitfall:
            return _acceptor_case(ballots, packet)
    return None


def _acceptor_pitfall(state: AcceptorState, packet: Packet) -> str:
    """No Prepare is for the promised ballot itself: the paper ignores one, and implementations answer it again."""
    match packet.message:
        case _ if state.promised == NO_BALLOT:
            return ""
        case Prepare(ballot) if ballot > state.promised:
            return "nothing to report" if state.value is None else "something to report"
        case Prepare(ballot) if state.accepted < ballot < state.promised:
            return "a prepare above the accepted ballot"
        case Accept(ballot) if ballot > state.promised:
            return "the prepare never came"
        case Accept(ballot, value) if ballot == state.promised and state.value not in (None, value):
            return "another value is accepted"
        case Accept(ballot) if ballot < state.promised and state.value is None:
            return "the first proposal comes too late"
        case Accept(ballot) if state.accepted < ballot < state.promised:
            return "a proposal above the accepted ballot"
    return ""


def _acceptor_case(ballots: _Ballots, packet: Packet) -> Case:
    name = packet.target
    request = packet.message
    state = ballots.state(name)
    reply = ballots.bench.deliver(packet)[0].message
    right, reason = _what_it_answers(name, state, packet, reply)
    if isinstance(request, Accept):
        arrives = f"Accept({request.ballot}, {request.value})"
        question = f"Does {name} accept the proposal, or reject it?"
        options = {"accept": ("accepts", "accepted"), "reject": REJECT}
    else:
        assert isinstance(request, Prepare)
        arrives = f"Prepare({request.ballot})"
        question = (
            f"What does {name} answer: a promise that is empty, a promise with a value in it, or does it reject "
            "the request?"
        )
        options = {
            "empty": ("nothing", "none", "not value"),
            "value": ("values", *filter(None, [state.value])),
            "reject": REJECT,
        }
    return Case(
        picture=Table(("acceptor", "promised", "accepted"), ((name, str(state.promised), _accepted(state)),)),
        given=f"Paxos for one value. {BALLOTS} Now {arrives} reaches {name}.",
        question=question,
        answer=OneOf(options, right),
        reason=reason,
        rule=ACCEPT_RULE if isinstance(request, Accept) else PREPARE_RULE,
        source=rules.P1A.source,
    )


def _what_it_answers(name: str, before: AcceptorState, packet: Packet, reply: Record) -> tuple[str, str]:
    """The right option, and its reason. An acceptor has a sentence only for a refusal."""
    match reply:
        case Nack(ballot, promised):
            return "reject", rules.P1A.words(candidate=packet.source, ballot=ballot, promised=promised).sentence(name)
        case Accepted(ballot, value):
            return "accept", f"{name} accepts {value}: ballot {ballot} is not below its promise {before.promised}."
        case Promise(ballot, accepted, value):
            promise = f"{name} promises {ballot}, which is above {before.promised}"
            if value is None:
                return "empty", f"{promise}. It has accepted nothing, so it has nothing to report."
            return "value", f"{promise}, and reports that it has accepted {value} in {accepted}."
    raise AssertionError(f"An acceptor does not answer {reply}.")


# ---------------------------------------------------------------- a proposer's value

VALUE_PITFALLS = (
    "the commonest value is older",
    "a silent acceptor has a newer one",
    "only a silent one has any",
    "two values",
    "the commonest value is newer",
    "three values",
)


def _value(draws: Draws, pitfall: str) -> Case | None:
    ballots = _Ballots(draws)
    *earlier, proposer = list(ballots.wanted)[: draws.between(3, 5)]
    for earlier_proposer in earlier:
        ballots.hold(earlier_proposer)
    states = {name: ballots.state(name) for name in SERVERS}
    quorums = draws.shuffled(combinations(SERVERS, MAJORITY))
    heard = next((quorum for quorum in quorums if _value_pitfall(states, quorum) == pitfall), None)
    if heard is None:
        return None
    promises = ballots.prepare(proposer, heard)
    if not all(isinstance(packet.message, Promise) for packet in promises):
        return None
    for promise in promises:
        sent = ballots.bench.deliver(promise)
    proposal = sent[0].message
    assert isinstance(proposal, Accept)
    note = ballots.bench.last_note(rules.P2C, rules.FREE_CHOICE)
    assert note is not None, "A proposer explains its value."
    own = ballots.wanted[proposer]
    shown = {own, *(state.value for state in states.values())}
    options = {value: ("own", "any", "free") if value == own else () for value in sorted(VALUES) if value in shown}
    rows = [(name, _accepted(states[name]), "has arrived" if name in heard else "-") for name in SERVERS]
    return Case(
        picture=Table(("acceptor", "accepted", f"promise for {proposal.ballot}"), tuple(rows)),
        given=(
            f"Paxos for one value, with five acceptors. {BALLOTS} {proposer} proposes {own} if it is free to. "
            "It knows only what the three promises say, and waits for no more."
        ),
        question=f"Which value does {proposer} propose in ballot {proposal.ballot}?",
        answer=OneOf(options, proposal.value),
        reason=note.sentence,
        rule="A proposer takes the value of the highest ballot in the promises, and its own only if they have none.",
        source=rules.P2C.source,
    )


def _value_pitfall(states: dict[str, AcceptorState], heard: tuple[str, ...]) -> str:
    newest = max(states.values(), key=lambda state: state.accepted)
    reported = [states[name] for name in heard if states[name].value is not None]
    if not reported:
        return "only a silent one has any" if newest.value is not None else ""
    highest = max(reported, key=lambda state: state.accepted)
    counts = Counter(state.value for state in reported)
    if len(counts) == 1:
        return ""  # Every way of picking among the reported values would be right.
    if len(counts) == 3:
        return "three values"
    is_newest = highest.value == newest.value
    if len(reported) == 2:
        return "two values" if is_newest else "a silent acceptor has a newer one"
    if counts[highest.value] == 1:
        return "the commonest value is older"
    # Otherwise the highest ballot of the whole table would be right in most cases.
    return "" if is_newest else "the commonest value is newer"


KINDS = (
    Kind(
        name="paxos-acceptor",
        title="Paxos: what does an acceptor answer?",
        pitfalls=ACCEPTOR_PITFALLS,
        attempt=_acceptor,
        in_a_row=7,
        lessons=LESSONS,
    ),
    Kind(
        name="paxos-value",
        title="Paxos: which value must be proposed?",
        pitfalls=VALUE_PITFALLS,
        attempt=_value,
        in_a_row=8,
        lessons=LESSONS,
    ),
)
