"""The guarantees of Paxos about one value ("Paxos Made Simple", section 2.1), and the two rules that they depend on
(2.2).

Each rule is checked after every turn by evidence from outside. A violation is permanent.
"""

from algorithms.ballots import NO_BALLOT, Ballot, Quorums
from algorithms.machine import Answer, Failed, Ok, Received, Send, Started
from algorithms.synod.machine import SynodMachine
from algorithms.synod.messages import Accept, Accepted, AcceptorState, Prepare, Promise, ProposeRequest
from algorithms.units import SECOND
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import Findings
from playground.systems.synod.checks.evidence import Choice, Evidence
from playground.text import join_with_and

AGREEMENT = "agreement"
VALIDITY = "validity"
LEARNED = "learned-is-chosen"
DURABLE = "chosen-is-durable"
UNIQUE = "ballots-unique"
KEPT = "promises-kept"

GUARANTEES = {
    AGREEMENT: "only one value is chosen, and servers and clients learn no other [Paxos Made Simple 2.1]",
    VALIDITY: "only a value that has been proposed is chosen, or even accepted [Paxos Made Simple 2.1]",
    LEARNED: "no node learns a value that was not chosen [Paxos Made Simple 2.1]",
    DURABLE: "a chosen value stays on the disks of a quorum, also in later ballots [Paxos Made Simple 2.2, P2]",
    UNIQUE: "no two proposals have one ballot [Paxos Made Simple 2.2]",
    KEPT: "no acceptor breaks a promise, even after a restart [Paxos Made Simple 2.2, P1a]",
}
NAMES = tuple(GUARANTEES)
"""The checks, in the order of a report."""


class SynodRules:
    """All rules of one service. Attach `observe` to the world, and call `look` regularly."""

    def __init__(self, world: World, service: str, quorums: Quorums) -> None:
        self.findings = Findings(world)
        self.evidence = Evidence(world, service, quorums)
        self._world = world
        self._service = service
        self._quorums = quorums
        self._checked = 0
        """The number of choices that have been checked."""
        self._heard: dict[str, str] = {}
        """By value claimed to be chosen: who claims it, in words."""
        self._learned: dict[str, str] = {}
        """By running server: the value that it has learned in its current life."""
        self._begun: dict[Ballot, tuple[str, int]] = {}
        """By ballot: the proposer that started it, and in which life."""
        self._heard_of: dict[Ballot, None] = {}
        """Ballots that an acceptor has received. A ballot lost in a crash of its proposer, before it was on disk, does
        not count."""
        self._issued: dict[Ballot, str] = {}
        self._sent: dict[tuple[str, int], str] = {}
        """By client and request: the value of a proposal that the client has sent, and that has not ended."""
        self._lost = False

    def observe(self, observation: Observation) -> None:
        if isinstance(observation, Turn) and observation.service == self._service:
            self.evidence.confirm()
            self._check_acceptor(observation)
            self._check_proposer(observation)
            self.evidence.take(observation)
            self._check_choices()
            if isinstance(observation.event, Started):
                self._learned.pop(observation.node, None)
                self._check_disks()
            self._check_learner(observation.node)
            self._check_client(observation)

    def look(self) -> None:
        """Check the disks, which can lose data without a turn."""
        self.evidence.confirm()
        self._check_choices()
        self._check_disks()

    def _when(self) -> str:
        return f"at {self._world.now / SECOND:.3f} s"

    # ------------------------------------------------------------ promises and ballots

    def _check_acceptor(self, turn: Turn) -> None:
        """Rule P1a. `promised` is what was reported or durable before this turn."""
        promised = self.evidence.promised.get(turn.node, NO_BALLOT)
        match turn.event:
            case Started(saved):
                state = saved.cell("acceptor")
                found = state.promised if isinstance(state, AcceptorState) else NO_BALLOT
                if found < promised:
                    sentence = f"{turn.node} had promised ballot {promised}, but restarted with {_told(found)}"
                    self.findings.add(KEPT, sentence, (turn.node,))
            case Received(_, Prepare(ballot) | Accept(ballot)) if ballot < promised:
                if any(
                    isinstance(effect, Send) and isinstance(effect.message, Promise | Accepted)
                    for effect in turn.effects
                ):
                    what = "accepts" if isinstance(turn.event.message, Accept) else "promises"
                    sentence = f"{turn.node} {what} {ballot}, having promised {promised}"
                    self.findings.add(KEPT, sentence, (turn.node,))

    def _check_proposer(self, turn: Turn) -> None:
        if isinstance(turn.event, Received) and isinstance(turn.event.message, Prepare | Accept):
            self._heard_of[turn.event.message.ballot] = None
        for effect in turn.effects:
            match effect:
                case Send(_, Prepare(ballot)):
                    self._begins(ballot, turn.node)
                case Send(_, Accept(ballot, value)):
                    self._begins(ballot, turn.node)
                    first = self._issued.setdefault(ballot, value)
                    if first != value:
                        self._issued[ballot] = value
                        sentence = f"{turn.node} proposes {value} in {ballot}, where {first} was proposed"
                        self.findings.add(UNIQUE, sentence, (turn.node,))

    def _begins(self, ballot: Ballot, name: str) -> None:
        ours = name, self._world.node(name).life
        first = self._begun.get(ballot, ours)
        self._begun[ballot] = ours
        if first != ours and ballot in self._heard_of:
            who = first[0] if first[0] != name else "itself before it restarted"
            nodes = tuple(dict.fromkeys((first[0], name)))
            self.findings.add(UNIQUE, f"{name} uses the ballot {ballot}, and so did {who}", nodes)

    # ------------------------------------------------------------ what is chosen

    def _check_choices(self) -> None:
        evidence = self.evidence
        for ballot, value in evidence.fresh:
            if value not in evidence.proposed:
                who = tuple(evidence.accepts[ballot, value])
                sentence = f"{', '.join(who)} accepted {value} in {ballot}, which no client has asked for"
                self.findings.add(VALIDITY, sentence, who)
        evidence.fresh.clear()
        for choice in evidence.choices[self._checked :]:
            self._hear(choice.value, _words(choice), choice.acceptors)
            self._check_disks()
        self._checked = len(evidence.choices)

    def _hear(self, value: str, words: str, nodes: tuple[str, ...]) -> None:
        """Record the claim, or the conclusion from evidence, that `value` is chosen."""
        if value not in self._heard:
            if self._heard:
                self.findings.add(AGREEMENT, f"{next(iter(self._heard.values()))}, but {words}", nodes)
            self._heard[value] = words

    def _check_disks(self) -> None:
        """Check that a quorum still has the chosen value, in its ballot or a higher one: a choice binds all later
        ballots."""
        choices = self.evidence.choices
        if not choices or self._lost:
            return
        first = choices[0]
        holding = [name for name in self._world.names if self._holds(name, first)]
        if len(holding) < self._quorums.phase_2:
            self._lost = True
            where = f"only on {join_with_and(holding)}" if holding else "on no acceptor"
            self.findings.add(DURABLE, f"{_words(first)}, but is now stored {where}", first.acceptors)

    def _holds(self, name: str, choice: Choice) -> bool:
        return any(
            state.accepted >= choice.ballot and state.value == choice.value for state in self.evidence.on_disk(name)
        )

    # ------------------------------------------------------------ who learns it

    def _check_learner(self, name: str) -> None:
        machine = self._world.machine(name, self._service)
        learned = machine.learner.chosen if isinstance(machine, SynodMachine) else None
        if learned is None:
            self._learned.pop(name, None)
        elif self._learned.get(name) != learned:
            self._learned[name] = learned
            self._told(learned, f"{name} has learned {learned} {self._when()}", name)

    def _check_client(self, turn: Turn) -> None:
        if isinstance(self._world.machine(turn.node, self._service), SynodMachine):
            return
        if isinstance(turn.event, Started):
            self._sent = {key: value for key, value in self._sent.items() if key[0] != turn.node}
        for effect in turn.effects:
            if isinstance(effect, Send) and isinstance(effect.message, ProposeRequest):
                self._sent[turn.node, effect.message.sequence] = effect.message.value
            elif isinstance(effect, Answer):
                self._check_outcome(turn.node, effect)

    def _check_outcome(self, client: str, answer: Answer) -> None:
        """No server ever refuses a proposal, so one that was sent has never failed for certain."""
        sent = self._sent.pop((client, answer.request_id), None)
        if isinstance(answer.result, Failed) and sent is not None:
            sentence = f"{client} reports that its proposal of {sent} has failed, though it may still be chosen"
            self.findings.add(VALIDITY, sentence, (client,))
        elif isinstance(answer.result, Ok) and answer.result.value is not None:
            value = str(answer.result.value)
            self._told(value, f"{client} was told {value} {self._when()}", client)

    def _told(self, value: str, words: str, node: str) -> None:
        if all(choice.value != value for choice in self.evidence.choices):
            self.findings.add(LEARNED, f"{words}, but no quorum had accepted it", (node,))
        self._hear(value, words, (node,))


def _words(choice: Choice) -> str:
    who = join_with_and(choice.acceptors)
    return f"{choice.value} was chosen at {choice.at / SECOND:.3f} s (ballot {choice.ballot}, accepted by {who})"


def _told(ballot: Ballot) -> str:
    return f"the lower promise {ballot}" if ballot > NO_BALLOT else "no promise at all"
