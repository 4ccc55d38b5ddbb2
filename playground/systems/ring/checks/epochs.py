"""The invariants of membership changes: how the next table is chosen, and how it may differ from the one before."""

from algorithms.placement.ring import Member
from algorithms.ring.commands import AddNode, RemoveNode, SetWeight
from algorithms.ring.leaving import MAX_HINT_INTERVALS
from algorithms.ring.messages import (
    Accept,
    Accepted,
    Ballot,
    ChangeRequest,
    HintsKept,
    Prepare,
    Promise,
    RangesHeld,
    RingResponse,
    Store,
)
from algorithms.ring.ranges import gains
from algorithms.ring.state import State
from algorithms.ring.table import Ring
from algorithms.ring.versions import Dot
from nodes.observation import Turn
from playground.checks import sent, source_of
from playground.systems.ring.checks.dots import knows, within
from playground.systems.ring.checks.part import Part

PAXOS = "Paxos Made Simple 2.2"
MOVES = "Dynamo 4.9"
DURABILITY = "durability of acknowledged writes"


class Epochs(Part):
    """Counts the votes and the reports of all nodes itself."""

    def begin(self) -> None:
        self._newest = 1
        """The highest epoch that any node has entered."""
        self._votes: dict[int, dict[tuple[Ballot, Ring], set[str]]] = {}
        """By epoch, ballot and table: the members that have accepted it."""
        self._counted: dict[int, set[tuple[str, Ballot, str]]] = {}
        """By epoch: the acceptances that have arrived, each as its proposer, ballot and sender."""
        self._reported: dict[int, set[str]] = {}
        """By epoch: the nodes that have said that they hold their new ranges."""
        self._proposed: dict[str, list[Ring]] = {}
        """By node: the tables that it has proposed in its present epoch and life."""
        self._held_up: dict[str, int] = {}
        """By node: until when a leaving node has asked it not to end the move (us since the boot)."""

    def booted(self, name: str) -> None:
        self._proposed[name] = []
        self._held_up[name] = 0

    # ------------------------------------------------------------ choosing a table

    def prepares(self, turn: Turn, state: State, prepare: Prepare) -> None:
        proposed = self._proposed[turn.node]
        if state.proposal is None or (proposed and proposed[-1] is state.proposal.ring):
            return
        proposed.append(state.proposal.ring)
        if (
            state.proposal.ring.members != _remaining(state.ring, state.proposal.ring)
            and state.now < self._held_up[turn.node]
        ):
            self.broken(turn.node, "proposes to finish a change while a leaving node still has hints", DURABILITY)

    def proposes(self, turn: Turn, state: State, promise: Promise) -> None:
        accept = next(sent(turn, Accept), None)
        if accept is None or state.proposal is None:
            return
        promises = state.proposal.promises.values()
        rings = {
            (ballot.round, ballot.proposer): reply.accepted for reply in promises if (ballot := reply.accepted_ballot)
        }
        asked = accept.ring.epoch, accept.ballot
        if 2 * sum(reply.granted and (reply.epoch, reply.ballot) == asked for reply in promises) <= len(
            state.ring.members
        ):
            self.broken(turn.node, f"proposes epoch {promise.epoch} without the promises of a majority", PAXOS)
        elif rings and rings[max(rings)] not in (None, accept.ring):
            self.broken(turn.node, f"ignores the table that an acceptor reported for epoch {promise.epoch}", PAXOS)

    def accepts(self, turn: Turn, state: State, accept: Accept) -> None:
        if any(response.granted for response in sent(turn, Accepted)):
            votes = self._votes.setdefault(accept.ring.epoch, {})
            votes.setdefault((accept.ballot, accept.ring), set()).add(turn.node)

    def counts(self, turn: Turn, state: State, vote: Accepted) -> None:
        if vote.granted and vote.epoch > self._newest:
            self._counted.setdefault(vote.epoch, set()).add((turn.node, vote.ballot, source_of(turn)))

    def answers(self, turn: Turn, state: State, request: ChangeRequest, response: RingResponse) -> None:
        """A change that is confirmed is in the table. One that is refused cannot be chosen later."""
        dot = Dot(request.client_id, request.sequence)
        node = request.change.node
        if response.status == "refused" and any(knows(ring.changes, dot) for ring in self._proposed[turn.node]):
            self.broken(turn.node, f"rejects a change of {node}, though its own proposal may still be chosen", PAXOS)
        elif response.status == "ok" and not knows(state.ring.changes, dot) and not _has(state.ring, request):
            self.broken(turn.node, f"confirms a change of {node} that is not in its membership table", PAXOS)

    # ------------------------------------------------------------ entering an epoch

    def reports(self, turn: Turn, state: State, report: RangesHeld) -> None:
        self._reported.setdefault(report.epoch, set()).add(turn.node)

    def enters(self, turn: Turn, state: State, before: Ring) -> None:
        ring = state.ring
        self._proposed[turn.node] = []
        if ring.epoch < before.epoch:
            self.broken(turn.node, f"goes back from epoch {before.epoch} to {ring.epoch}", PAXOS)
        if ring.epoch > self._newest:
            self._newest = ring.epoch
            if state.settings.membership == "agreed" and not self.amnesia.happened:
                self._is_chosen(state, before)
                self._follows(state, before)
        if _stays(before, turn.node):
            self.leaves(turn, state, begins=True)

    def _is_chosen(self, state: State, before: Ring) -> None:
        ring = state.ring
        members = set(before.names)
        counted = self._counted.pop(ring.epoch, set())
        most = 0
        for (ballot, table), voters in self._votes.pop(ring.epoch, {}).items():
            if table == ring:
                most = max(most, sum((state.name, ballot, voter) in counted for voter in voters & members))
        if ring.epoch != before.epoch + 1 or 2 * most <= len(members):
            self.broken(state.name, f"enters epoch {ring.epoch} before a majority has accepted its table", PAXOS)

    def _follows(self, state: State, before: Ring) -> None:
        ring = state.ring
        name = state.name
        reported = self._reported.pop(before.epoch, set())
        reported.update(before.skipped)
        if ring.members != _remaining(before, ring):
            late = [node for node in gains(before.members, ring.members, state.settings) if node not in reported]
            if late or ring.members != before.coming:
                who = late[0] if late else "every new owner"
                self.broken(name, f"changes the owners in epoch {ring.epoch} before {who} holds its ranges", MOVES)
        if lost := [node for node in (*before.names, *before.departed) if node not in (*ring.names, *ring.departed)]:
            self.broken(name, f"forgets the former member {lost[0]} in epoch {ring.epoch}", MOVES)
        if {*ring.evicted} - {*before.evicted} and len(ring.goal) < state.settings.n:
            self.broken(name, f"evicts a node in epoch {ring.epoch}, and leaves fewer nodes than replicas", DURABILITY)
        is_forced = bool({*ring.expelled} - {*before.expelled})
        has_failed = ring.failure is not None and ring.failure.node in before.decommissioning
        is_automatic = has_failed or ring.evicted != before.evicted
        is_requested = is_forced or (ring.goal != before.goal and not is_automatic)
        if not within(before.changes, ring.changes) or (is_requested and ring.changes == before.changes):
            self.broken(name, f"enters epoch {ring.epoch} with a table that omits a completed request", PAXOS)

    # ------------------------------------------------------------ leaving

    def hints_kept(self, turn: Turn, state: State, message: HintsKept) -> None:
        if message.is_over:
            self._held_up[turn.node] = 0
        elif message.epoch >= state.ring.epoch:
            self._held_up[turn.node] = state.now + MAX_HINT_INTERVALS * state.settings.hint_interval

    def leaves(self, turn: Turn, state: State, begins: bool = False) -> None:
        """A node is switched off once it has left. Until then it holds up the move and offers its hints."""
        if _stays(state.ring, turn.node):
            return
        hints = state.hints.of_first_target() if state.is_cassandra else state.hints.counted()
        if not hints:
            return
        has_heir = any(member.name != hints[0].target and state.is_alive(member.name) for member in state.ring.goal)
        is_silent = turn.node in state.ring.names and not any(sent(turn, HintsKept))
        if is_silent or (begins and has_heir and not any(store.hint_for for store in sent(turn, Store))):
            what = f"leaves the ring without passing on its hint for {hints[0].key}"
            if hints[0].counted:
                what += ", which counted towards W"
            self.broken(turn.node, what, DURABILITY)


def _remaining(before: Ring, after: Ring) -> tuple[Member, ...]:
    """The members of `before` that `after` has not removed by force. Any other difference needs a move."""
    return tuple(member for member in before.members if member.name not in after.expelled)


def _stays(ring: Ring, name: str) -> bool:
    return any(member.name == name for member in ring.goal)


def _has(ring: Ring, request: ChangeRequest) -> bool:
    change = request.change
    weights = [member.weight for member in ring.goal if member.name == change.node]
    if isinstance(change, SetWeight):
        return weights == [change.weight]
    if isinstance(change, RemoveNode) and change.force:
        return change.node not in ring.everyone
    return bool(weights) == isinstance(change, AddNode)
