"""How Multi-Paxos replaces its leader, step by step: phase 1 for all slots at once, then phase 2 (section 3)."""

from collections.abc import Sequence

from algorithms.ballots import NO_BALLOT
from algorithms.machine import Note, Received, Record
from algorithms.paxos import rules
from algorithms.paxos.machine import PaxosMachine
from algorithms.paxos.messages import (
    Accept,
    Accepted,
    CatchUp,
    Chosen,
    Heartbeat,
    Prepare,
    PrePrepare,
    PrePromise,
    Promise,
    Refused,
    TakeOver,
)
from algorithms.paxos.state import State
from algorithms.replicated import rules as shared
from nodes.observation import Turn
from playground.system_api import Remark, Trail, notes, sends, values
from playground.systems.replicated import QuorumReaction, why_no_leader
from playground.text import listed, they

REFUSALS = (rules.ANSWER_PRE_PREPARE, rules.P1A, rules.STICKINESS, rules.WIPED)
TOLD_AS_NOTED = (
    rules.BOOT, rules.TORN, rules.OUTSIDER, rules.INSTALL_SNAPSHOT, rules.CHANGE_DONE, rules.LEARN_FIRST,
    rules.GIVE_UP_CHANGE, rules.FORCED, rules.LOST_DISK, rules.TWO_VALUES, shared.TRANSFER, shared.TRANSFER_ABORTED,
)  # fmt: skip
"""Rare events, for which the algorithm's own sentence will do."""

WAIT_FOR_A_COMMAND = 600_000
"""How long the walk waits for a new leader to have something to propose (us)."""


class PaxosReaction(QuorumReaction):
    """Tells each ballot with its promises, and phase 2 for the first slot that a new leader proposes."""

    def __init__(self, trail: Trail) -> None:
        super().__init__(trail)
        self._ballot = NO_BALLOT
        """The ballot of the last leader that was told, until its first slot is chosen."""
        self._won_at = 0
        self._slot = 0
        """That slot; 0 until it is proposed."""
        self._goal = (NO_BALLOT, 0)
        """A leader's ballot, and the slot up to which the others must know what is chosen for the walk to end."""
        self._hopeless: list[str] = []
        """The servers whose ballots were told although they reach no quorum."""
        self._refusals: dict[tuple[str, str], Note] = {}

    def notice_action(self) -> None:
        super().notice_action()
        self._goal = (NO_BALLOT, 0)
        self._hopeless = []
        self._refusals = {}

    def _working(self) -> dict[str, State]:
        return {name: self.trail.machine(name).state for name in self.trail.working(PaxosMachine)}

    def take(self, turn: Turn) -> None:
        machine = self.trail.machine(turn.node)
        if not isinstance(machine, PaxosMachine):
            return
        for note in notes(turn):
            if note.rule == rules.PHASE_1A.id and "slot" in values(note) and self._reaches_quorum(machine.state):
                self.count_attempt("ballots")
            if note.words is not None and not self.is_repeating:
                self._take_note(turn, machine.state, note)
        if self._ballot != NO_BALLOT and not self.is_repeating:
            self._take_phase_2(turn, machine.state)

    def _take_note(self, turn: Turn, state: State, note: Note) -> None:
        assert note.words is not None, "Only notes with a rule are told."
        rule = note.words.rule
        node = turn.node
        if rule == rules.PRE_PREPARE:
            self._tell_timeout(turn, state, note)
        elif rule == rules.PHASE_1A:
            self._tell_prepare(turn, state, note)
        elif rule == rules.PHASE_1B:
            self._tell_promise(turn, note)
        elif rule == rules.LEAD:
            self._tell_lead(turn, state, note)
        elif rule == rules.FOLLOW:
            self._tell_following(turn, note)
        elif rule == rules.CATCH_UP and type(turn.event) is Received and isinstance(turn.event.message, Chosen):
            text = (
                f"{node} has missed chosen slots, so it has asked {turn.event.source} for them, and gets them (Chosen)."
            )
            self.merge(turn, (rule, node), lambda _: text, rule=note.rule)
        elif rule == rules.STOP_LEADING or (rule == rules.ABANDON_BALLOT and self._was_hopeful(node, note)):
            self.merge_note(turn, note, tone="waiting")
        elif rule.id in (rejection.id for rejection in REFUSALS) and "candidate" in values(note):
            self._tell_refusal(turn, note)
        elif rule.id in (noted_rule.id for noted_rule in TOLD_AS_NOTED):
            self.merge_note(turn, note)

    def _proposers(self, note: Note) -> Sequence[str]:
        """The server that began the note's ballot, if that was told."""
        return self.actors((Prepare, values(note)["ballot"]))

    def _was_hopeful(self, node: str, note: Note) -> bool:
        return node in self._proposers(note) and node not in self._hopeless

    # ------------------------------------------------------------ phase 1

    def _tell_timeout(self, turn: Turn, state: State, note: Note) -> None:
        """Of the servers on a side without a quorum, the first is told."""
        if self.within_reach(turn.node, self.actors(PrePrepare)) and not self._reaches_quorum(state):
            return

        def sentence(nodes: Sequence[str]) -> str:
            asks = "they ask" if nodes[1:] else "it asks"
            silence = f"{they(nodes, 'hears', 'hear')} nothing from a leader for an election timeout"
            return f"{silence}, so {asks} whether the others have lost it too (PrePrepare)."

        self.merge(turn, PrePrepare, sentence, rule=note.rule)

    def _tell_prepare(self, turn: Turn, state: State, note: Note) -> None:
        name = turn.node
        ballot = values(note)["ballot"]
        slot = values(note)["slot"]
        if not self._reaches_quorum(state):  # It would go on for ever.
            if self.within_reach(name, self._hopeless):
                return
            self._hopeless.append(name)
        message = turn.event.message if type(turn.event) is Received else None
        if isinstance(message, TakeOver):
            cause = f"the leader hands over to {name}, so it"
        elif isinstance(message, PrePromise):
            cause = f"a quorum has lost the leader, so {name}"
        else:
            cause = f"{name} hears from no leader, so it"
        text = f"Phase 1a: {cause} begins ballot {ballot}, with one Prepare for slot {slot} and all later slots."
        self.merge(turn, (Prepare, ballot), lambda _: text, rule=note.rule)

    def _tell_promise(self, turn: Turn, note: Note) -> None:
        ballot = values(note)["ballot"]
        proposer = self._working().get(ballot.proposer)
        if not self._proposers(note) or (proposer is not None and proposer.role == "leader"):
            return

        def sentence(nodes: Sequence[str]) -> str:
            action = (
                "they promise {}, and report what they have" if nodes[1:] else "it promises {}, and reports what it has"
            )
            reason = f"{listed(nodes)} had promised no higher ballot"
            return f"Phase 1b: {reason}, so {action.format(ballot)} accepted in those slots (Promise)."

        def awaits() -> bool:
            return self.trail.is_under_way(Prepare, ballot.proposer)

        self.merge(turn, (Promise, ballot), sentence, awaits=awaits, rule=note.rule)

    def _tell_refusal(self, turn: Turn, note: Note) -> None:
        """A server that is refused may ask again for ever, so only its first reason under each rule is told."""
        if self._refusals.setdefault((note.rule, values(note)["candidate"]), note) == note:
            self.merge_note(turn, note, lambda: self.trail.is_under_way(PrePrepare), "waiting")

    def _tell_lead(self, turn: Turn, state: State, note: Note) -> None:
        assert state.preparation is not None, "A leader keeps its phase 1."
        promises = f"{turn.node} has promises from {listed(sorted(state.preparation.promised), 5)}, a quorum"
        text = f"{promises}, so it leads in ballot {state.ballot}, and needs only phase 2 from now on."
        self.merge(turn, (rules.LEAD, state.ballot), lambda _: text, tone="good", rule=note.rule)
        self._ballot = state.ballot
        self._won_at = turn.at
        self._slot = 0

    def _tell_following(self, turn: Turn, note: Note) -> None:
        """The first message of a leader whose victory was just told is no news."""
        leader = values(note)["leader"]
        ballot = values(note)["ballot"]
        if self.actors((rules.LEAD, ballot)):
            return

        def sentence(nodes: Sequence[str]) -> str:
            heard = f"{they(nodes, 'hears', 'hear')} from {leader}, and {'have' if nodes[1:] else 'has'} promised"
            return (
                f"{heard} no higher ballot than its {ballot}, so {leader} is {'their' if nodes[1:] else 'its'} leader."
            )

        self.merge(turn, note.words, sentence, awaits=lambda: self.trail.is_under_way(Heartbeat), rule=note.rule)

    # ------------------------------------------------------------ phase 2

    def _take_phase_2(self, turn: Turn, state: State) -> None:
        ballot = self._ballot
        leading = state.leading
        is_leader = leading is not None and state.ballot == ballot
        if leading is not None and is_leader and not self._slot and leading.accepts:
            self._slot = min(leading.accepts)
            self._tell_accept(turn)
        if not self._slot:
            return
        slot = self._slot
        if not is_leader and any(self._is_first(message) for _, message in sends(turn, Accepted)):

            def sentence(nodes: Sequence[str]) -> str:
                reason = f"{listed(nodes)} had promised no higher ballot than {ballot}"
                return f"Phase 2b: {reason}, so {'they accept' if nodes[1:] else 'it accepts'} slot {slot} (Accepted)."

            if not self.trail.has_told((Accepted, ballot)):
                self.merge(turn, (Accepted, ballot), sentence, awaits=self._is_accept_under_way)
        elif leading is not None and is_leader and state.commit_index >= slot:
            quorum = listed(sorted(leading.accepts.get(slot, ())), 5) or "a quorum"
            text = f"{turn.node} has Accepted from {quorum}, so slot {slot} is chosen, and {turn.node} applies it."
            self.merge(turn, (Chosen, ballot), lambda _: text, tone="good", rule=rules.CHOSEN.id)
            self._ballot = NO_BALLOT
            self._slot = 0

    def _tell_accept(self, turn: Turn) -> None:
        name = turn.node
        found = next(notes(turn, rules.P2C), None)
        if found is None:
            text = f"Phase 2a: no promise reported a value for slot {self._slot}, so {name} sends a new one (Accept)."
        else:
            reason = f"an earlier leader may have got {values(found)['slots']} chosen"
            empty = [f"slot {slot}" for note in notes(turn, rules.HOLES) for slot in values(note)["holes"]]
            holes = f", and a no-op for {listed(empty)}, where they report nothing" if empty else ""
            text = f"Phase 2a: {reason}, so {name} sends Accept with what the promises report there{holes}."
        self.merge(turn, (Accept, self._ballot), lambda _: text, rule=found.rule if found else "")

    def _is_first(self, message: Accept | Accepted) -> bool:
        """Whether the message is about the new leader's first slot."""
        last = message.last_slot if isinstance(message, Accepted) else message.first_slot + len(message.values) - 1
        return message.ballot == self._ballot and message.first_slot <= self._slot <= last

    def _is_accept_under_way(self) -> bool:
        packets = (packet for packet in self.trail.world.agenda.packets() if packet.service == self.trail.service)
        return any(isinstance(packet.message, Accept) and self._is_first(packet.message) for packet in packets)

    # ------------------------------------------------------------ how things stand

    def _acceptors(self, state: State) -> tuple[str, ...]:
        return state.configuration_for(state.commit_index + 1).acceptors

    def _needed(self, state: State) -> int:
        """A leader needs a quorum of phase 2 to go on; any other server needs both quorums to get that far."""
        quorums = state.quorums_for(state.commit_index + 1)
        return quorums.phase_2 if state.leading is not None else max(quorums.phase_1, quorums.phase_2)

    def _reach(self, state: State) -> list[str]:
        return self.within_reach(state.name, self._acceptors(state))

    def _reaches_quorum(self, state: State) -> bool:
        return len(self._reach(state)) >= self._needed(state)

    def _leaders(self) -> list[State]:
        """The servers that take themselves for the leader, the highest ballot first."""
        leaders = (server for server in self._working().values() if server.leading is not None)
        return sorted(leaders, key=lambda leader: leader.ballot, reverse=True)

    def _leader(self) -> State | None:
        return next(filter(self._reaches_quorum, self._leaders()), None)

    def is_stuck(self) -> bool:
        has_tried = bool(self.actors(PrePrepare) or self._hopeless)
        return has_tried and not any(map(self._reaches_quorum, self._working().values()))

    def unfinished(self) -> str:
        servers = self._working()
        leader = self._leader()
        if leader is None or leader.leading is None:
            return self._why_no_leader(list(servers.values()))
        name = leader.name
        for old in self._leaders():
            if old is not leader and (old.settings.check_quorum or self.trail.can_talk(old.name, name)):
                return f"{old.name} still considers itself the leader, in ballot {old.ballot}."
        if leader.leading.transfer is not None or leader.leading.change is not None:
            return f"{name} has not finished the {'change of acceptors' if leader.leading.change else 'handover'}."
        if self._goal[0] != leader.ballot:
            self._goal = leader.ballot, leader.commit_index
        reached = (servers[node] for node in self._reach(leader))
        if behind := [server.name for server in reached if not self._has_caught_up(server, leader)]:
            return f"{they(behind, 'has', 'have')} not caught up with the leader {name} yet."
        is_new = self.trail.world.now - self._won_at < WAIT_FOR_A_COMMAND
        if self._ballot == leader.ballot and (self._slot or is_new) and not self.is_repeating:
            return f"{name} has not got a slot chosen in ballot {leader.ballot} yet."
        return ""

    def _has_caught_up(self, server: State, leader: State) -> bool:
        is_following = (server.leader, server.promised) == (leader.name, leader.ballot)
        return is_following and server.commit_index >= self._goal[1]

    def _why_no_leader(self, servers: Sequence[State]) -> str:
        if not servers:
            return "No server is running, so there can be no leader."
        if any(map(self._reaches_quorum, servers)):
            return "No leader is in touch with a quorum, and no ballot has won one yet."
        best = max(servers, key=lambda server: len(self._reach(server)))
        quorums = best.quorums_for(best.commit_index + 1)
        return why_no_leader(
            len(self._reach(best)), self._acceptors(best), "acceptors", max(quorums.phase_1, quorums.phase_2)
        )

    def conclusion(self) -> str:
        leader = self._leader()
        if leader is None:
            return ""
        reached = self._reach(leader)
        acceptors = self._acceptors(leader)
        leads = f"{leader.name} leads in ballot {leader.ballot}"
        if missing := [acceptor for acceptor in acceptors if acceptor not in reached]:
            count = f"{len(reached)} of the {len(acceptors)} acceptors"
            return f"{leads}: without {listed(missing)} it reaches {count}, which is a quorum."
        return f"{leads}, and all acceptors follow it."

    # ------------------------------------------------------------ for the picture

    def carried(self, source: str, target: str, message: Record) -> str | None:
        """Servers that are cut off send for ever, so their messages are not among the walk's."""
        if self.is_repeating or not self.trail.can_talk(source, target):
            return None
        match message:
            case Accept() | Accepted():
                return type(message).__name__ if self._is_first(message) else None
            case PrePromise(granted=is_granted):
                return "me too" if is_granted else "no"
            case PrePrepare() | Prepare() | Promise() | Refused() | TakeOver() | CatchUp() | Chosen():
                return type(message).__name__
        return None

    def remarks(self) -> Sequence[Remark]:
        waiting = (server for server in self._working().values() if server.role == "follower" and server.leader is None)
        return [Remark(server.name, f"promised {server.promised}") for server in waiting if server.promised.round]
