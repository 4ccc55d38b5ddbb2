"""Collects what acceptors have accepted and promised, and so which values were chosen.

An acceptance or promise counts once it is on the acceptor's disk or another node has received a message about it. From
then on it counts for ever, whatever happens to the acceptor (Paxos Made Simple, section 2.2). A lying disk is believed.
"""

from collections.abc import Iterator

from algorithms.ballots import NO_BALLOT, Ballot, Quorums
from algorithms.machine import Asked, Invoke, Received, Record, Save, Started
from algorithms.synod.commands import Propose
from algorithms.synod.machine import CELL, SynodMachine
from algorithms.synod.messages import Accepted, AcceptorState, Promise, ProposeRequest
from nodes.observation import Turn
from nodes.world import World


class Choice(Record, frozen=True):
    """A quorum has accepted this proposal, as of `at` (true us). `acceptors` are sorted."""

    ballot: Ballot
    value: str
    at: int
    acceptors: tuple[str, ...]


class Evidence:
    """The evidence about one service. It includes what was on disk and what servers had learned at the start."""

    def __init__(self, world: World, service: str, quorums: Quorums) -> None:
        self._world = world
        self._service = service
        self._quorums = quorums
        self.proposed: dict[str, None] = {}
        """Every value that a client has proposed."""
        self.promised: dict[str, Ballot] = {}
        """By acceptor: the highest ballot that it has promised."""
        self.accepts: dict[tuple[Ballot, str], dict[str, None]] = {}
        """By proposal: the acceptors that have accepted it. Entries are never removed."""
        self.fresh: list[tuple[Ballot, str]] = []
        """Proposals accepted for the first time. The checker removes them."""
        self.choices: list[Choice] = []
        """Every chosen proposal, in order. All should have the same value."""
        self._pending: dict[str, list[AcceptorState]] = {}
        """By acceptor: saved states that are not yet known to be durable."""
        for name in world.names:
            self._begin(name)

    def _begin(self, name: str) -> None:
        for state in self.on_disk(name):
            self._believe(name, state)
        machine = self._world.machine(name, self._service)
        if isinstance(machine, SynodMachine):
            self._pending[name] = [machine.acceptor.state]
            view = machine.view()
            if view.chosen is not None and all(choice.value != view.chosen for choice in self.choices):
                self.choices.append(Choice(view.chosen_in, view.chosen, self._world.now, view.acceptors))
            for value in filter(None, (view.accepted_value, view.proposing, view.wanted, view.chosen)):
                self.proposed[value] = None

    # ------------------------------------------------------------ what happens

    def confirm(self) -> None:
        """Find the states that have become durable. Call this before checking a turn."""
        for name in [name for name, states in self._pending.items() if states]:
            self._confirm(name, tuple(self.on_disk(name)))

    def _confirm(self, name: str, durable: tuple[AcceptorState, ...]) -> None:
        states = self._pending[name]
        last = max((place for place, state in enumerate(states) if state in durable), default=-1)
        for state in states[: last + 1]:
            self._believe(name, state)
        del states[: last + 1]

    def on_disk(self, name: str) -> Iterator[AcceptorState]:
        """The states on the disk of `name` that would survive a power loss, or that a lying disk claims would."""
        disk = self._world.node(name).disk
        durable = disk.durable.cells.get((self._service, CELL))
        lied = (write for owner, write in disk.lied_about() if owner == self._service)
        for record in (durable, *(write.value for write in lied if isinstance(write, Save))):
            if isinstance(record, AcceptorState):
                yield record

    def take(self, turn: Turn) -> None:
        """Take the evidence in this turn. What it saves counts only later."""
        match turn.event:
            case Asked(_, Propose(value)) | Received(_, ProposeRequest(value=value)):
                self.proposed[value] = None
            case Started(saved):
                recovered = saved.cell(CELL)
                if isinstance(recovered, AcceptorState) and turn.node in self._pending:
                    self._confirm(turn.node, (recovered,))
                self._pending[turn.node] = []
            case Received(source, Promise(ballot)):
                self._promise(source, ballot)
            case Received(source, Accepted(ballot, value)):
                self._accept(source, ballot, value)
        for effect in turn.effects:
            if isinstance(effect, Save) and isinstance(effect.value, AcceptorState):
                self._pending.setdefault(turn.node, []).append(effect.value)
            elif isinstance(effect, Invoke) and isinstance(effect.command, Propose):
                self.proposed[effect.command.value] = None

    # ------------------------------------------------------------ what is known by it

    def _believe(self, name: str, state: AcceptorState) -> None:
        self._promise(name, state.promised)
        if state.value is not None:
            self._accept(name, state.accepted, state.value)

    def _promise(self, name: str, ballot: Ballot) -> None:
        self.promised[name] = max(ballot, self.promised.get(name, NO_BALLOT))

    def _accept(self, name: str, ballot: Ballot, value: str) -> None:
        who = self.accepts.get((ballot, value))
        if who is None:
            who = self.accepts[ballot, value] = {}
            self.fresh.append((ballot, value))
        if name not in who:
            who[name] = None
            if len(who) == self._quorums.phase_2:
                self.choices.append(Choice(ballot, value, self._world.now, tuple(sorted(who))))
