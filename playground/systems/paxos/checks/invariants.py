"""The steps of the argument in "Paxos Made Simple" that the checks of chosen values see only by their consequences."""

from collections.abc import Iterable, Iterator, Mapping

from algorithms.ballots import Ballot
from algorithms.machine import Received, Send
from algorithms.paxos.machine import PaxosMachine
from algorithms.paxos.messages import (
    Accept,
    Accepted,
    AcceptorState,
    Configuration,
    Heartbeat,
    HeartbeatReply,
    Prepare,
    Promise,
    Proposal,
    TakeOver,
)
from algorithms.paxos.state import LeaderState, State
from nodes.observation import Turn
from nodes.world import World
from playground.checks import Derived, sent, source_of
from playground.systems.paxos.checks import general
from playground.systems.replicated import HEARTBEAT, TIMED_OUT, Electorates, ReadInvariants

PAPER = "Paxos Made Simple"


class PaxosInvariants(ReadInvariants[State]):
    """The invariants of promises, of the values that a proposer adopts, and of the slots in which a configuration
    counts."""

    machine = PaxosMachine
    sees_only_servers = True
    cell = "acceptor"
    claims = general.CLAIMS

    def __init__(self, world: World, service: str) -> None:
        super().__init__(world, service)
        self._counted: dict[tuple[str, str], Ballot] = {}
        """By proposer and acceptor: the last ballot in which the promise was complete."""
        self._leading: dict[str, Ballot] = {}
        self._reported: dict[str, dict[tuple[str, int], tuple[Proposal, ...]]] = {}
        """By proposer in phase 1, acceptor and first slot asked for: the proposals in the first answer.

        A second answer does not count, though the acceptor may have learned values of a higher ballot by then.
        """
        self.receiving[Promise] = self._adopts
        self.receiving[Prepare] = self._prepares
        self.receiving[Heartbeat] = self.receiving[Accept] = self._follows
        self.receiving[HeartbeatReply] = self.receiving[Accepted] = self._hears

    def promised(self, state: State) -> Ballot:
        return state.acceptor.promised

    def promise_in(self, saved: AcceptorState) -> object:
        return saved.promised

    def persistent(self, state: State) -> Mapping[str, object]:
        return general.persistent(state)

    def derived(self, state: State) -> Iterable[Derived]:
        return general.derived(state)

    def timers(self, state: State) -> Iterator[str]:
        if (leading := state.leading) is None:
            if state.commit_index >= state.joins_at and state.may_count():
                yield "election"
            if state.preparation is not None:
                yield "prepare"
            return
        yield "heartbeat"
        if state.settings.check_quorum:
            yield "check_quorum"
        if leading.transfer is not None:
            yield "transfer"
        if leading.change is not None and not leading.change.proposed:
            yield "catch_up"

    def electorates(self, state: State) -> Electorates:
        slot = state.commit_index + 1
        return [(state.configuration_for(slot).acceptors, state.quorums_for(slot).phase_2)]

    def promise_changed(self, turn: Turn, state: State, before: Ballot) -> None:
        if state.promised < before:
            self.broken(turn.node, f"lowers its promise from {before} to {state.promised}", f"{PAPER}, P1a")
        elif state.role == "preparing":
            own = state.acceptor.proposals(state.commit_index + 1, state.acceptor.last_slot)
            self._reported[turn.node] = {(turn.node, 0): tuple(own)}

    def _prepares(self, turn: Turn, state: State, request: Prepare) -> None:
        before = self.promised_before(turn.node)
        if state.promised > before and state.settings.leader_stickiness and request.handover != before:
            self.must_be_free(turn, state, source_of(turn))

    def _follows(self, turn: Turn, state: State, message: Heartbeat | Accept) -> None:
        promised = state.acceptor.promised
        ballot = message.ballot
        if ballot is not promised and ballot < promised:
            if any(sent(turn, HeartbeatReply)) or any(sent(turn, Accepted)):
                self.broken(turn.node, f"follows {ballot}, having promised {promised}", f"{PAPER}, P1a")
        elif state.leader == ballot.proposer != turn.node:
            self.hears_leader(turn, state)
        for slot in range(self.commit_indexes[turn.node] + 1, state.commit_index + 1):
            if slot > message.commit_index or (slot in state.accepted and state.accepted[slot].ballot != ballot):
                what = f"treats its value in slot {slot} as chosen, but the leader of {ballot} has not said so"
                self.broken(turn.node, what, f"{PAPER} 2.3")

    def _hears(self, turn: Turn, state: State, answer: HeartbeatReply | Accepted) -> None:
        tenure = self.tenures.get(turn.node)
        leading = state.leading
        source = source_of(turn)
        if tenure is None:
            return
        if answer.ballot == state.ballot:
            if type(answer) is HeartbeatReply:
                tenure.hear(source, answer.round)
            elif type(answer) is Accepted and answer.last_slot > tenure.acknowledged.get(source, 0):
                tenure.acknowledged[source] = answer.last_slot
            return
        slots = range(answer.first_slot, answer.last_slot + 1) if isinstance(answer, Accepted) else ()
        unheard = (slot for slot in slots if slot > tenure.acknowledged.get(source, 0))
        if turn.effects or (leading is not None and any(source in leading.accepts.get(slot, ()) for slot in unheard)):
            self.broken(turn.node, f"counts a response to {answer.ballot} for {state.ballot}", f"{PAPER} 2.2")

    def _adopts(self, turn: Turn, state: State, promise: Promise) -> None:
        """Check the promises that phase 1 counts. Those that come after it, or again, change nothing."""
        preparation = state.preparation
        pair = (turn.node, source_of(turn))
        if preparation is not None and promise.ballot == state.ballot and turn.node not in self.tenures:
            self._reported.get(turn.node, {}).setdefault((pair[1], promise.first_slot), promise.accepted)
        if preparation is None or pair[1] not in preparation.promised or self._counted.get(pair) == state.ballot:
            return
        self._counted[pair] = state.ballot
        if promise.ballot != state.ballot:
            self.broken(turn.node, f"counts a promise of {promise.ballot} for {state.ballot}", f"{PAPER} 2.2")
        for proposal in promise.accepted if self._leading.get(turn.node) != state.ballot else ():
            adopted = preparation.adopted.get(proposal.slot)
            if adopted is not None and adopted.ballot < proposal.ballot:
                slot = proposal.slot
                what = f"keeps the proposal of {adopted.ballot} for slot {slot}, though {proposal.ballot} is reported"
                self.broken(turn.node, what, f"{PAPER}, P2c")

    def turn(self, turn: Turn, state: State) -> None:
        ReadInvariants.turn(self, turn, state)
        if state.preparation is not None and state.acceptor.promised != state.ballot:
            what = f"goes on with its ballot {state.ballot}, having promised {state.promised}"
            self.broken(turn.node, what, f"{PAPER}, P1a")
        if state.leading is None and turn.event == TIMED_OUT:
            self._speaks_up(turn, state)
        elif state.leading is not None:
            self._leads(turn, state, state.leading)
            self._leading[turn.node] = state.ballot
            if state.preparation is not None and state.commit_index < state.preparation.known:
                what = f"leads without knowing what was chosen up to slot {state.preparation.known}"
                self.broken(turn.node, what, f"{PAPER} 3")

    def _speaks_up(self, turn: Turn, state: State) -> None:
        """Even a server that is no acceptor must ask. It may have become one, and no leader may be left to say so."""
        asked = [effect.target for effect in turn.effects if type(effect) is Send]
        for name in _counting(state) if not state.relieved else ():
            if name != turn.node and name not in asked:
                self.broken(turn.node, f"times out, but does not contact the acceptor {name}", f"{PAPER} 2.4")

    def _leads(self, turn: Turn, state: State, leading: LeaderState) -> None:
        for name in _counting(state) if turn.event == HEARTBEAT else ():
            if name != turn.node and name not in leading.progress:
                self.broken(turn.node, f"sends nothing to {name}, an acceptor of an undecided slot", f"{PAPER} 3")
        if turn.node in self._reported:
            self._must_propose_what_was_reported(turn.node, state, leading)
        if leading.sent > state.commit_index + state.settings.alpha:
            self.broken(turn.node, f"proposes slot {leading.sent}, whose acceptors are not known yet", f"{PAPER} 3")
        if leading.transfer is not None and turn.node in self.tenures and any(sent(turn, TakeOver)):
            self.tenures[turn.node].has_handed_over = True

    def _must_propose_what_was_reported(self, name: str, state: State, leading: LeaderState) -> None:
        """A value may also come from a higher ballot that an acceptor outside the quorum has reported."""
        reports = [(source, proposal) for (source, _), part in self._reported.pop(name).items() for proposal in part]
        if state.preparation is None or state.settings.allow_broken_quorums:
            return
        reported = [proposal for _, proposal in reports]
        for source, proposal in reports:
            if source in state.preparation.promised and proposal.slot > state.commit_index:
                higher = [
                    other.value for other in reported if other.slot == proposal.slot and other.ballot >= proposal.ballot
                ]
                if leading.values.get(proposal.slot) not in higher:
                    what = f"does not propose in slot {proposal.slot} the value that {source} has reported for it"
                    self.broken(name, what, f"{PAPER}, P2c")

    def committed(self, turn: Turn, state: State, before: int) -> None:
        """Values may have been proposed up to alpha slots ahead, so the acceptors of these slots are fixed."""
        has_heard_acceptor = type(turn.event) is Received and type(turn.event.message) is Accepted
        if turn.node in self.tenures and state.leading is not None and not has_heard_acceptor:
            self.broken(turn.node, "learns a chosen value from another server while it leads", f"{PAPER} 2.3")
        slot = state.commit_index
        if type(state.chosen(slot)) is Configuration and state.configurations.newest.slot < slot + state.settings.alpha:
            what = f"lets the acceptors chosen in slot {slot} count from slot {state.configurations.newest.slot} on"
            self.broken(turn.node, what, f"{PAPER} 3")


def _counting(state: State) -> list[str]:
    """The acceptors of all slots that are not known to be chosen."""
    return [name for config in state.configurations.since(state.commit_index + 1) for name in config.acceptors]
