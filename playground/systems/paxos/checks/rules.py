"""Checks the guarantees of Multi-Paxos for every slot ("Paxos Made Simple", sections 2 and 3) after every turn.

Checking must be cheap. Most turns are heartbeats, which accept, promise and commit nothing; they are recognized by a
few comparisons.
"""

from typing import NamedTuple

from algorithms import kv
from algorithms.ballots import NO_BALLOT, Ballot
from algorithms.machine import Append, Received, Send, Started
from algorithms.paxos.log import describe
from algorithms.paxos.machine import PaxosMachine
from algorithms.paxos.messages import Accept, Accepted, Configuration, Prepare, Promise, Proposal, Value
from algorithms.paxos.state import State
from algorithms.replicated.messages import Carried, ClientCommand, ClientRequest, ClientResponse, NoOp
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import Findings
from playground.systems.paxos.checks.disks import Disks, promised_on

AGREEMENT = "one-value-a-slot"
VALIDITY = "validity"
DURABLE = "chosen-is-durable"
UNIQUE = "ballots-unique"
KEPT = "promises-kept"
MONOTONE = "commit-index-monotone"
CHOSEN_KEPT = "chosen-is-kept"
QUORUM = "led-by-a-quorum"
LEASES = "leases-exclusive"

GUARANTEES = {
    AGREEMENT: "at most one value is ever chosen in each slot [Paxos Made Simple 2.1, 3]",
    VALIDITY: "only what was proposed is chosen: a client's command, a configuration, a no-op [Paxos Made Simple 2.1]",
    DURABLE: "what is chosen is on the disks of a quorum of phase 2 [Paxos Made Simple 2.2; Flexible Paxos]",
    CHOSEN_KEPT: "no acceptor drops a chosen value, or accepts anything else in a later ballot [Paxos Made Simple 2.2]",
    UNIQUE: "no ballot has two proposers, and no slot two values in one ballot [Paxos Made Simple 2.2]",
    KEPT: "no acceptor breaks a promise, even after a restart [Paxos Made Simple 2.2, P1a]",
    QUORUM: "a leader has the promises of a quorum of phase 1, on different disks [Paxos Made Simple 2.2, 3]",
    MONOTONE: "a running server never forgets what it knows to be chosen [Paxos Made Simple 2.3]",
    LEASES: "no read is served under a lease once another leader may have chosen a value [Paxos Made Live 5.2]",
}
NAMES = tuple(GUARANTEES)
"""The checks, in the order of a report."""

SWEEP = 1_000
"""Chosen slots that are kept at least before old ones are forgotten."""


class Choice(NamedTuple):
    """The value chosen in a slot, an upper bound for the ballot that chose it, and the first server that knew it."""

    value: Value
    ballot: Ballot
    known_by: str


class ServerState:
    """The state of one server after its last turn."""

    __slots__ = ("commit_index", "leases", "name", "promised", "role", "state")

    def __init__(self, name: str, state: State) -> None:
        self.name = name
        self.state = state
        self.leases = state.settings.reads == "lease"
        self.remember()

    def remember(self) -> None:
        """Keep the current state as the basis for the next turn."""
        state = self.state
        self.commit_index = state.commit_index
        self.promised = state.acceptor.promised
        self.role = state.role


class PaxosRules:
    """All rules of one service. Attach it with `world.add_observer(rules.observe)`.

    It belongs to one world and is not pickled with it. It can be attached at any time; earlier events are not checked.
    """

    def __init__(self, world: World, service: str) -> None:
        self.world = world
        self.service = service
        self.findings = Findings(world)
        self._disks = Disks(world, service)
        self._watched: dict[str, ServerState] = {}
        self._chosen: dict[int, Choice] = {}
        """The choices by slot."""
        self._floor = 0
        """Every acceptor has what is below this slot in its snapshot, and it is forgotten here."""
        self._frontier = 0
        """The last slot up to which some server has known all slots to be chosen."""
        self._acceptors: dict[str, None] = {}
        """The acceptors of the slots after the frontier, including those that are being added."""
        self._durable: dict[str, dict[int, None]] = {}
        """By acceptor: the slots whose chosen values were found on its disk."""
        self._proposed: dict[tuple[Ballot, int], Value] = {}
        """By ballot and slot: the value that an acceptor has accepted or was asked to accept."""
        self._asked: dict[str, int] = {}
        """By client: the newest sequence of a command that it has sent."""
        self._told: dict[str, Ballot] = {}
        """By acceptor: the newest promise that another node has received."""
        self._begun: dict[Ballot, tuple[str, int]] = {}
        """By ballot: the proposer that started it, and in which life."""
        self._heard_of: dict[Ballot, None] = {}
        """Ballots that an acceptor has received. A ballot lost in a crash of its proposer, before it was on disk, does
        not count."""
        self._newest_leader: tuple[Ballot, int] = (NO_BALLOT, 0)
        """The newest ballot that has had a leader, and since when."""
        self._from_the_start = world.now == 0
        for name in world.names:
            self._begin(name)
        preset = (proposal.value for watched in self._watched.values() for proposal in watched.state.accepted.values())
        self._asked.update(
            (command.client_id, command.sequence) for command in preset if isinstance(command, ClientCommand)
        )

    def _begin(self, name: str) -> None:
        """Start to track the current life of `name`, if it runs a Paxos server."""
        machine = self.world.machine(name, self.service)
        if isinstance(machine, PaxosMachine):
            self._watched[name] = ServerState(name, machine.state)

    # ------------------------------------------------------------ observing

    def observe(self, observation: Observation) -> None:
        if type(observation) is not Turn or observation.service != self.service:
            return
        if type(observation.event) is Started:
            self._begin(observation.node)
            if observation.node in self._watched:
                self._let_go(observation.node)
                self._check_promise(observation.node)
                self._check_disk(self._watched[observation.node])
            return
        watched = self._watched.get(observation.node)
        if watched is None:
            self._hear_client(observation)
            return
        state = watched.state
        if type(observation.event) is Received:
            self._received(observation, observation.event, watched)
        if state.acceptor.promised is not watched.promised:
            self._check_promise(observation.node)
        for effect in observation.effects:
            if type(effect) is Append:
                self._accepted(watched, effect)
            elif type(effect) is Send and (type(effect.message) is Accept or type(effect.message) is Prepare):
                self._proposes(observation.node, effect.message)
        if state.role == "leader" != watched.role:
            self._leads(watched, state)
        if state.commit_index != watched.commit_index:
            self._commits(watched, state)
        watched.remember()

    def _let_go(self, name: str) -> None:
        """Forget a removed acceptor. It may return without its data, since no quorum depends on it any more and it is
        often wiped before it is added again."""
        if self._acceptors and name not in self._acceptors:
            self._told.pop(name, None)
            self._durable.pop(name, None)

    def _received(self, turn: Turn, event: Received, watched: ServerState) -> None:
        """Check a received message. The most frequent ones, a leader's heartbeats and their answers, prove nothing."""
        message = event.message
        if type(message) is Accepted or type(message) is Promise:
            self._hear_acceptor(event.source, message)
        elif type(message) is Accept or type(message) is Prepare:
            self._heard_of[message.ballot] = None
            if message.ballot is not watched.promised and message.ballot < watched.promised:
                self._check_answer(turn, watched, message)
        elif watched.leases and type(message) is ClientRequest:
            self._check_read(turn, watched, message)

    def _hear_client(self, turn: Turn) -> None:
        for effect in turn.effects:
            if type(effect) is Send and type(effect.message) is ClientRequest:
                request = effect.message.request
                if request.sequence > self._asked.get(request.client_id, -1):
                    self._asked[request.client_id] = request.sequence

    # ------------------------------------------------------------ promises

    def _hear_acceptor(self, source: str, message: Promise | Accepted) -> None:
        if message.ballot > self._told.get(source, NO_BALLOT):
            self._told[source] = message.ballot

    def _check_promise(self, name: str) -> None:
        """Rule P1a: a promise that another node has received is never withdrawn."""
        told = self._told.get(name, NO_BALLOT)
        now = self._watched[name].state.promised
        if now < told:
            sentence = f"{name} had promised {told}, but now has {_promise(now)}"
            self.findings.add(KEPT, sentence, (name, told.proposer), "its disk has lost the promise")
            self._told[name] = now

    def _check_answer(self, turn: Turn, watched: ServerState, message: Prepare | Accept) -> None:
        """Rule P1a: nothing below the promise is promised or accepted."""
        told = [effect.message for effect in turn.effects if isinstance(effect, Send)]
        if any(isinstance(response, Promise | Accepted) and response.ballot == message.ballot for response in told):
            what = "accepts" if isinstance(message, Accept) else "promises"
            sentence = f"{turn.node} {what} {message.ballot}, having promised {watched.promised}"
            self.findings.add(KEPT, sentence, (turn.node, message.ballot.proposer))

    # ------------------------------------------------------------ ballots

    def _proposes(self, name: str, message: Accept | Prepare) -> None:
        ballot = message.ballot
        if ballot.proposer != name:
            sentence = f"{name} proposes in {ballot}, which is {ballot.proposer}'s"
            self.findings.add(UNIQUE, sentence, (name, ballot.proposer))
        if isinstance(message, Prepare):
            self._begins(ballot, name)
            return
        for slot, value in enumerate(message.values, message.first_slot):
            self._one_value(name, ballot, slot, value)

    def _begins(self, ballot: Ballot, name: str) -> None:
        ours = name, self.world.node(name).life
        first = self._begun.get(ballot, ours)
        self._begun[ballot] = ours
        if first != ours and ballot in self._heard_of:
            who = first[0] if first[0] != name else "itself before it restarted"
            sentence = f"{name} uses the ballot {ballot}, and so did {who}"
            self.findings.add(UNIQUE, sentence, (name,), "its disk has lost the promise that came before it")

    def _accepted(self, watched: ServerState, append: Append) -> None:
        for record in append.records:
            if isinstance(record, Proposal):
                self._one_value(watched.name, record.ballot, record.slot, record.value)
                choice = self._chosen.get(record.slot)
                if choice is not None and choice.value is not record.value and choice.value != record.value:
                    self._replaces(watched, record, choice)

    def _one_value(self, name: str, ballot: Ballot, slot: int, value: Value) -> None:
        first = self._proposed.setdefault((ballot, slot), value)
        if first is not value and first != value:
            sentence = f"{name} has {describe(value)} in slot {slot} by {ballot}, where {describe(first)} was proposed"
            self.findings.add(UNIQUE, sentence, (name, ballot.proposer))

    def _leads(self, watched: ServerState, state: State) -> None:
        """Count the promises of a new leader on the disks of the acceptors, independently of the proposer's own
        count."""
        name = watched.name
        ballot = state.ballot
        self._newest_leader = max(self._newest_leader, (ballot, self.world.now))
        for configuration in state.configurations.since(state.commit_index + 1):
            acceptors = configuration.acceptors
            needed = state.quorums_among(configuration).phase_1
            disks = {acceptor: self.world.node(acceptor).disk for acceptor in acceptors if acceptor in self.world.nodes}
            promised = [acceptor for acceptor, disk in disks.items() if promised_on(disk, self.service) >= ballot]
            if len(promised) < needed:
                sentence = f"{name} leads in {ballot}, which only {', '.join(promised) or 'no acceptor'} has promised"
                self.findings.add(QUORUM, f"{sentence}; a quorum is {needed} of {len(acceptors)}", (name,))

    def _check_read(self, turn: Turn, watched: ServerState, message: ClientRequest) -> None:
        """Check a read that is answered immediately, which depends on the lease alone."""
        (ballot, since) = self._newest_leader
        command = message.request.command
        if not isinstance(command, kv.Get) or ballot <= watched.state.ballot:
            return
        told = [effect.message for effect in turn.effects if isinstance(effect, Send)]
        if any(isinstance(response, ClientResponse) and response.status == "ok" for response in told):
            what = f"{turn.node} serves a read of {command.key} by its lease of ballot {watched.state.ballot}"
            cause = f"{ballot.proposer} was promised {ballot} by {since / 1e6:.3f} s, before the lease had ended"
            leader = ballot.proposer
            self.findings.add(LEASES, f"{what}, and {leader} leads in {ballot}", (turn.node, leader), cause)

    # ------------------------------------------------------------ what is chosen

    def _commits(self, watched: ServerState, state: State) -> None:
        """Check what a server newly knows to be chosen."""
        name = watched.name
        if state.commit_index < watched.commit_index:
            sentence = f"{name} knew {watched.commit_index} slots to be chosen, but now only {state.commit_index}"
            self.findings.add(MONOTONE, sentence, (name,))
            return
        first = max(watched.commit_index, state.acceptor.base_slot, self._floor - 1) + 1
        for slot in range(first, state.commit_index + 1):
            value = state.chosen(slot)
            if value is None:
                continue
            known = self._chosen.get(slot)
            if known is None:
                self._first_chosen(name, state, slot, value)
            elif known.value is not value and known.value != value:
                other = f"{known.known_by} had learned that {known.ballot} chose {describe(known.value)}"
                sentence = f"in slot {slot} {name} considers {describe(value)} chosen, but {other}"
                self.findings.add(AGREEMENT, sentence, (name, known.known_by))
        if state.commit_index > self._frontier:
            self._frontier = state.commit_index
            standing = state.configurations.since(state.commit_index + 1)
            self._acceptors = dict.fromkeys(name for config in standing for name in config.acceptors)
            if self._frontier >= self._floor + SWEEP:
                self._forget_compacted()

    def _forget_compacted(self) -> None:
        """Forget the slots that no acceptor's log has any more, or memory would grow for as long as the world runs."""
        counted = [server for server in self._watched.values() if server.name in self._acceptors]
        floor = min((server.state.acceptor.base_slot for server in counted), default=0)
        if floor > self._floor:
            self._floor = floor
            self._chosen = {slot: choice for slot, choice in self._chosen.items() if slot >= floor}
            self._proposed = {key: value for key, value in self._proposed.items() if key[1] >= floor}
            for name, slots in self._durable.items():
                self._durable[name] = {slot: None for slot in slots if slot >= floor}

    def _first_chosen(self, name: str, state: State, slot: int, value: Value) -> None:
        ballot = state.ballot if state.leading is not None else max(state.promised, self._newest_leader[0])
        self._chosen[slot] = Choice(value, ballot, name)
        if not self._is_valid(value):
            sentence = f"{describe(value)} is chosen in slot {slot} by {ballot}, and no client has asked for it"
            self.findings.add(VALIDITY, sentence, (name,))
        acceptors = state.configuration_for(slot).acceptors
        needed = state.quorums_for(slot).phase_2
        having = self._disks.holders(acceptors, slot, value)
        for acceptor, accepted_in in having.items():
            if accepted_in >= ballot:  # One that has it from an older ballot may still accept another value.
                self._durable.setdefault(acceptor, {})[slot] = None
        if len(having) < needed:
            where = f"only on {', '.join(having)}" if having else "on no acceptor"
            sentence = f"{name} considers slot {slot} chosen by {ballot}, but its value is stored {where}"
            self.findings.add(DURABLE, f"{sentence}; a quorum is {needed} of {len(acceptors)}", (name,))

    def _replaces(self, watched: ServerState, record: Proposal, choice: Choice) -> None:
        """Rule P2: ballots above the one that chose a value propose no other value. (An acceptor that missed the choice
        may still accept another value in an older ballot.)"""
        slot = record.slot
        ballot = record.ballot
        name = watched.name
        if ballot >= choice.ballot or slot <= watched.commit_index:
            chosen = f"where {describe(choice.value)} was chosen by {choice.ballot}"
            sentence = f"{name} accepts {describe(record.value)} in slot {slot} by {ballot}, {chosen}"
            cause = f"{ballot.proposer} proposes it, and phase 1 should have told it what was chosen"
            self.findings.add(CHOSEN_KEPT, sentence, (name, ballot.proposer), cause)

    def _check_disk(self, watched: ServerState) -> None:
        """Check that a restarted acceptor still has the chosen values, or a snapshot that covers them."""
        state = watched.state
        name = watched.name
        for slot in self._durable.pop(name, {}):
            proposal = state.accepted.get(slot)
            choice = self._chosen[slot]
            if slot > state.snapshot_index and (proposal is None or proposal.value != choice.value):
                has = f"with {describe(proposal.value)}" if proposal is not None else "without it"
                what = f"{describe(choice.value)}, chosen in slot {slot} by {choice.ballot}"
                sentence = f"{name} had {what}, but restarted {has}"
                self.findings.add(CHOSEN_KEPT, sentence, (name,), "its disk has lost what it had synced")
                return

    def _is_valid(self, value: Value) -> bool:
        if isinstance(value, ClientCommand):
            return not self._from_the_start or value.sequence <= self._asked.get(value.client_id, -1)
        return isinstance(value, NoOp | Configuration | Carried)


def _promise(ballot: Ballot) -> str:
    return str(ballot) if ballot > NO_BALLOT else "no promise at all"
