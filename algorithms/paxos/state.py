"""Everything that one Multi-Paxos server knows, as acceptor, proposer and learner.

The acceptor's promise and proposals and the snapshot are on disk too; all else begins anew at each boot. What a leader
keeps for its clients is in `algorithms.replicated.server`.
"""

from __future__ import annotations

from typing import Literal

from algorithms.ballots import NO_BALLOT, Ballot, Quorums, quorums_of
from algorithms.machine import Append, CancelTimer, Save, Words
from algorithms.paxos import rules
from algorithms.paxos.log import Acceptor, Configurations
from algorithms.paxos.messages import Accept, AcceptorState, Configuration, Proposal, Snapshot, Value
from algorithms.paxos.settings import PaxosSettings
from algorithms.replicated.changes import PendingChange
from algorithms.replicated.server import NEVER, Caller, Leadership, Server
from algorithms.replicated.state_machine import StateMachine
from algorithms.replicated.window import Window

Role = Literal["follower", "probing", "preparing", "leader"]

PROPOSERS_TIMERS = ("prepare", "heartbeat", "check_quorum", "transfer", "catch_up")


class State(Server):
    """One server."""

    __slots__ = (
        "acceptor", "attempt", "ballot", "configurations", "granted", "highest_round", "incoming", "learners",
        "preparation", "promised_at", "question", "relieved", "role", "served", "snapshot", "timeout", "told_commit",
        "window",
    )  # fmt: skip

    settings: PaxosSettings
    leading: LeaderState | None

    def __init__(
        self, name: str, configuration: Configuration, settings: PaxosSettings, state_machine: StateMachine | None
    ) -> None:
        super().__init__(name, settings, state_machine)
        self.configurations = Configurations(configuration)
        self.acceptor = Acceptor()
        # The learner.
        self.snapshot: Snapshot | None = None
        self.served: tuple[int, str] | None = None
        """The snapshot that another server last asked for: its last slot and its bytes."""
        self.told_commit = 0
        """The commit index in the leader's last heartbeat. A server that has not reached it by the next has missed
        something."""
        self.incoming: Incoming | None = None
        self.question: Question | None = None
        self.window = Window(settings.heartbeat_interval, settings.max_in_flight_bytes)
        """How many bytes the answer to a question may have."""
        self.timeout = 2 * settings.heartbeat_interval
        """How long to wait before the question is asked again."""
        self.learners: dict[str, tuple[int, int]] = {}
        """The servers that have asked this one: up to which slot each knows, or will by the snapshot, and when it asked
        (local time)."""
        # The proposer.
        self.role: Role = "follower"
        self.promised_at = NEVER
        """When this server last promised a proposer, which may be about to lead (local time)."""
        self.ballot = NO_BALLOT
        """Its own latest ballot."""
        self.highest_round = 0
        """The highest round of any ballot it has heard of."""
        self.attempt = 0
        self.granted: dict[str, None] = {}
        """The servers that miss a leader too; for an outsider, those that know no more than it does."""
        self.relieved = False
        """For an outsider: a quorum of the acceptors knows no more than it does. A leader or a newly learned slot
        ends that."""
        self.preparation: Preparation | None = None

    @property
    def promised(self) -> Ballot:
        """The ballot below which nothing is accepted any more."""
        return self.acceptor.promised

    @property
    def accepted(self) -> dict[int, Proposal]:
        """The accepted proposals by slot, without the slots that are compacted away."""
        return self.acceptor.accepted

    @property
    def snapshot_index(self) -> int:
        """The last slot that the snapshot covers; 0 without a snapshot."""
        return self.snapshot.last_included_slot if self.snapshot else 0

    def chosen(self, slot: int) -> Value | None:
        """The value chosen in `slot`, if this server knows it and still has it."""
        leading = self.leading
        if slot > self.commit_index and (leading is None or slot not in leading.decided):
            return None
        proposal = self.acceptor.accepted.get(slot)
        return proposal.value if proposal is not None else None

    def configuration_for(self, slot: int) -> Configuration:
        """The configuration that counts for `slot`, as far as this server knows."""
        return self.configurations.at(slot)

    def quorums_for(self, slot: int) -> Quorums:
        """The quorum sizes that count for `slot`."""
        return self.quorums_among(self.configurations.at(slot))

    def quorums_among(self, configuration: Configuration) -> Quorums:
        """The quorum sizes among these acceptors."""
        settings = self.settings
        return quorums_of(len(configuration.acceptors), settings.phase_1_quorum, settings.phase_2_quorum)

    def may_count(self) -> bool:
        """Whether this server is an acceptor in a configuration that counts, or will."""
        name = self.name
        return any(name in config.acceptors for config in self.configurations.since(self.commit_index + 1))

    def may_lead(self) -> bool:
        """Whether it may make ballots. A wiped server does not believe configurations that have been replaced."""
        if self.commit_index < self.joins_at and self.may_count():
            return False
        return self.may_count()

    def save_acceptor(self) -> None:
        """Write the promise to disk, with the commit index; later messages wait for it."""
        self.effects.append(Save("acceptor", AcceptorState(self.acceptor.promised, self.commit_index)))

    def write(self, proposals: tuple[Proposal, ...]) -> None:
        """Accept these proposals, on disk too; later messages wait for that."""
        if proposals:
            self.effects.append(Append("log", self.acceptor.take(proposals), proposals))


class Incoming:
    """A snapshot that is being received, part by part."""

    __slots__ = ("chunks", "last_included_slot", "length", "source")

    def __init__(self, source: str, last_included_slot: int) -> None:
        self.source = source
        self.last_included_slot = last_included_slot
        self.chunks: list[str] = []
        self.length = 0


class Question:
    """A question to another server about what is chosen, while the answer is missing."""

    __slots__ = ("again_at", "heard", "limit", "source")

    def __init__(self, source: str, limit: int) -> None:
        self.source = source
        self.again_at = 0
        """When to ask again (local time)."""
        self.limit = limit
        """How many bytes the answer may have."""
        self.heard = 0
        """Bytes of a snapshot that have arrived. At `limit`, the answer is complete."""


# ---------------------------------------------------------------- a proposer


class Preparation:
    """Phase 1 of one ballot, for all slots at once. A leader keeps it, for acceptors that are added later."""

    __slots__ = ("adopted", "asked", "ballot", "handover", "known", "promised", "timeout", "told_at", "who_knows")

    def __init__(self, ballot: Ballot, handover: Ballot, timeout: int, told_at: int = NEVER) -> None:
        self.ballot = ballot
        self.handover = handover
        """The ballot of the leader that asked for this one, if any."""
        self.asked: dict[str, int] = {}
        """The acceptors that were asked, and the first slot that the answer still has to cover; 0 once it is
        complete."""
        self.timeout = timeout
        """How long to wait before missing answers are asked for again; it doubles each time."""
        self.promised: dict[str, None] = {}
        """The acceptors whose answer is complete."""
        self.told_at = told_at
        """When they were last told that this ballot is being prepared (local time)."""
        self.known = 0
        """Up to which slot some acceptor knows what is chosen."""
        self.who_knows = ""
        self.adopted: dict[int, Proposal] = {}
        """In each slot, the reported proposal with the highest ballot."""

    def adopt(self, proposal: Proposal) -> bool:
        """P2c: keep a reported proposal unless one with a higher ballot was reported for its slot."""
        best = self.adopted.get(proposal.slot)
        if best is not None and best.ballot >= proposal.ballot:
            return False
        self.adopted[proposal.slot] = proposal
        return True


class Progress:
    """What a leader knows of one other server."""

    __slots__ = ("active", "commit_index", "next_slot", "round", "window")

    def __init__(self, settings: PaxosSettings) -> None:
        self.next_slot = 1
        """The next slot whose value it is to be sent, unless that is chosen by then."""
        self.window = Window(settings.heartbeat_interval, settings.max_in_flight_bytes)
        """The unanswered Accepts, by last slot."""
        self.commit_index = 0
        """Its commit index, as it last reported."""
        self.round = 0
        """The latest heartbeat round it has answered."""
        self.active = False
        """Whether it was heard since the last quorum check."""


class Change(PendingChange):
    """A configuration change that a client waits for."""

    __slots__ = ("acceptors", "force", "learning", "proposed", "round", "seen")

    def __init__(
        self, state: State, caller: Caller, acceptors: tuple[str, ...], learning: tuple[str, ...], force: bool
    ) -> None:
        super().__init__(state, caller)
        self.acceptors = acceptors
        self.force = force
        self.learning = learning
        """The new acceptors, which first have to learn what is chosen."""
        self.proposed = False
        """Whether it has a slot. From then on, it may take effect even if this leader fails."""
        self.round = 0
        """The heartbeat round that a quorum of `acceptors` must answer before they are proposed; 0 until it begins."""
        self.seen: tuple[int, ...] = ()
        """How far the new acceptors were at the last look."""


class LeaderState(Leadership):
    """One leadership. `peers` are the other servers that the leader sends to, sorted by name."""

    def __init__(self, next_slot: int, settings: PaxosSettings) -> None:
        super().__init__(settled=next_slot - 1)
        self.settings = settings
        self.peers: tuple[tuple[str, Progress], ...] = ()
        self.progress: dict[str, Progress] = {}
        self.next_slot = next_slot
        """The slot that the next value gets."""
        self.values: dict[int, Value] = {}
        """The values of the slots after the commit index."""
        self.accepts: dict[int, dict[str, None]] = {}
        """The acceptors that have accepted the value, for each slot that was sent and is not decided."""
        self.decided: dict[int, None] = {}
        """Slots after the commit index that are chosen, while one before them is not."""
        self.sent = next_slot - 1
        """The last slot whose value may be sent to the acceptors."""
        self.last_batch: tuple[Accept, int] | None = None
        """The last Accept and its size in bytes: the next acceptor often needs the same."""
        self.change: Change | None = None
        self.leaving: dict[str, None] = {}
        """Former acceptors that do not know yet that they no longer count."""

    def set_peers(self, names: tuple[str, ...]) -> None:
        """Make these the peers."""
        known = self.progress
        self.peers = tuple((name, known.get(name) or Progress(self.settings)) for name in names)
        self.progress = dict(self.peers)


# ---------------------------------------------------------------- ballots


def see(state: State, ballot: Ballot) -> None:
    """Remember the highest round, so that the next ballot of this server is above it."""
    if ballot.round > state.highest_round:
        state.highest_round = ballot.round


def promise_ballot(state: State, ballot: Ballot) -> None:
    """Promise to accept nothing below `ballot`, in any slot. It is on disk before any answer leaves."""
    see(state, ballot)
    state.acceptor.promised = ballot
    state.promised_at = state.now
    state.save_acceptor()


def become_follower(state: State, why: Words) -> None:
    """Give up the ballot, if this server prepares or leads, and follow."""
    was = state.role
    leading = state.leading
    if state.preparation is None:
        if was == "probing":
            state.role = "follower"
        return
    state.role = "follower"
    state.leader = None
    state.preparation = None
    state.leading = None
    what = rules.ABANDON_BALLOT if state.ballot.round else rules.STOP_TRYING
    what = rules.STOP_LEADING if was == "leader" else what
    state.effects.append(what.note(why.rule, ballot=state.ballot, reason=why))
    state.effects.extend([CancelTimer(name) for name in PROPOSERS_TIMERS])
    state.effects.append(state.election_timer)
    if leading is not None:
        for slot, caller in leading.waiting.items():
            if slot > leading.sent:  # No acceptor has the value yet.
                state.turn_away(caller)
        change = leading.change
        state.turn_all_away(leading, change.caller if change is not None and not change.proposed else None)
