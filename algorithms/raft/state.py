"""Figure 2's "State" box: everything one Raft server knows, under the paper's names.

`current_term`, `voted_for`, `log` and `snapshot` are on disk too; all else begins anew at each boot. What a leader
keeps for its clients is in `algorithms.replicated.server`.
"""

from __future__ import annotations

from typing import ClassVar, Literal

from algorithms.machine import CancelTimer, Save, Words
from algorithms.raft import rules
from algorithms.raft.log import Log, members
from algorithms.raft.messages import AppendEntries, Configuration, HardState, Snapshot
from algorithms.raft.settings import RaftSettings
from algorithms.replicated.changes import PendingChange, answer_done
from algorithms.replicated.server import Caller, Leadership, Server
from algorithms.replicated.state_machine import StateMachine
from algorithms.replicated.window import Window

Role = Literal["follower", "pre_candidate", "candidate", "leader"]

LEADERS_TIMERS = ("heartbeat", "check_quorum", "transfer", "catch_up")


class State(Server):
    """One server."""

    __slots__ = ("current_term", "incoming", "log", "role", "snapshot", "voted_for", "votes")

    settings: RaftSettings
    leading: LeaderState | None

    heartbeats_overtake: ClassVar[bool] = False
    """Whether heartbeats and entries take different connections."""
    window_type: ClassVar[type[Window]] = Window

    def __init__(
        self, name: str, configuration: Configuration, settings: RaftSettings, state_machine: StateMachine | None = None
    ) -> None:
        assert configuration.voters, "a configuration needs a voter"
        super().__init__(name, settings, state_machine)
        # Persistent state on all servers.
        self.current_term = 0
        self.voted_for: str | None = None
        self.log = Log(configuration)
        self.snapshot: Snapshot | None = None
        # Volatile state. `commit_index`, `last_applied`, `leader` and `leading` are those of every replicated log.
        self.role: Role = "follower"
        self.votes: dict[str, bool] = {}
        """A candidate's count: who has granted its vote, and who has refused it."""
        self.incoming: Incoming | None = None

    @property
    def configuration(self) -> Configuration:
        """The newest configuration in the log, committed or not (section 6)."""
        return self.log.configuration

    @property
    def snapshot_index(self) -> int:
        """The last entry that the snapshot covers; 0 without a snapshot."""
        return self.snapshot.last_included_index if self.snapshot else 0

    def save_hard_state(self) -> None:
        """Write term and vote to disk as one record; later messages wait for it. Twice in a turn is written once."""
        save = Save("hard_state", HardState(self.current_term, self.voted_for))
        for place, effect in enumerate(self.effects):
            if isinstance(effect, Save) and effect.cell == save.cell:
                self.effects[place] = save
                return
        self.effects.append(save)

    def complete_change(self, change: Change) -> None:
        """A leader has committed the new voters, and tells the client."""
        answer_done(self, change.caller)


class Incoming:
    """A snapshot that is being received, chunk by chunk."""

    __slots__ = ("chunks", "length", "of")

    def __init__(self, term: int, last_included_index: int) -> None:
        self.of = (term, last_included_index)
        """The leader's term, which identifies the leader, and the snapshot's last index."""
        self.chunks: list[str] = []
        self.length = 0


# ---------------------------------------------------------------- volatile state on leaders


class Transmission:
    """A snapshot on its way to a follower, which has all bytes before `offset`. Those before `sent` were sent."""

    __slots__ = ("data", "offset", "sent", "snapshot")

    def __init__(self, snapshot: Snapshot, data: str) -> None:
        self.snapshot = snapshot
        self.data = data
        self.offset = 0
        self.sent = 0


class Progress:
    """What a leader knows of one server: Figure 2's nextIndex and matchIndex, and what is in flight (dissertation
    10.2).

    `match_index` is knowledge and only grows. `next_index` is a guess, which any refusal may correct: while `probing`,
    one message at a time finds out where the logs agree; after that, entries are sent without waiting for answers.
    """

    __slots__ = ("match_index", "next_index", "probing", "round", "transmission", "unheard", "window")

    def __init__(self, next_index: int, settings: RaftSettings, window_type: type[Window] = Window) -> None:
        self.next_index = next_index
        self.match_index = 0
        self.probing = True
        self.window = window_type(settings.heartbeat_interval, settings.max_in_flight_bytes)
        """The unanswered AppendEntries with entries, by last index; or the unanswered chunks of a snapshot, by end."""
        self.round = 0
        """The latest heartbeat round it has answered."""
        self.unheard = 1
        """How many quorum checks have passed since it was last heard."""
        self.transmission: Transmission | None = None

    @property
    def is_reachable(self) -> bool:
        """Whether it was heard recently, so that it pays to keep the entries it lacks."""
        return self.unheard <= 1

    def has_room(self, limit: int) -> bool:
        """Whether another AppendEntries with entries may be sent; `limit` is how many may be in flight."""
        return len(self.window.sent) < (1 if self.probing else limit) and self.window.room > 0

    def sent(self, last: int, size: int, now: int) -> None:
        """Entries up to `last` were sent. While probing, they may well be refused, so `next_index` stays."""
        self.window.add(last, size, now, 0)
        if not self.probing:
            self.next_index = last + 1

    def accepted(self, match_index: int, now: int) -> None:
        """The logs agree up to `match_index`, so everything sent up to there has arrived."""
        if match_index > self.match_index:
            self.match_index = match_index
        self.window.answered(match_index, now)
        if self.probing:
            self.probing = False
            self.window.clear()
            self.next_index = match_index + 1
        elif match_index >= self.next_index:
            self.next_index = match_index + 1

    def refused(self, next_index: int) -> None:
        """The logs disagree: probe from `next_index`. If they agreed before, messages in between were lost."""
        if self.probing:
            self.window.clear()
        else:
            self.window.lose()
        self.probing = True
        self.next_index = max(1, next_index)


class CatchingUp:
    """A new server's replication rounds, each up to what the log held when it began (dissertation 4.2.1)."""

    __slots__ = ("began_at", "round", "target")

    def __init__(self, target: int, began_at: int) -> None:
        self.round = 1
        self.target = target
        self.began_at = began_at
        """Local time."""


class Change(PendingChange):
    """A configuration change that a client waits for."""

    __slots__ = ("force", "joint", "learning", "round", "seen", "voters")

    def __init__(self, state: State, caller: Caller, voters: tuple[str, ...], force: bool) -> None:
        super().__init__(state, caller)
        self.voters = voters
        self.force = force
        self.learning: dict[str, CatchingUp] = {}
        """The new servers that still have to catch up with the log."""
        self.round = 0
        """The heartbeat round that a majority of the new voters must answer before they count; 0 until it begins."""
        self.joint = False
        """Whether C_old,new is in the log. From then on, the change may take effect even if this leader fails."""
        self.seen: tuple[tuple[int, int], ...] = ()
        """How far the new servers were at the last look."""


class LeaderState(Leadership):
    """One leadership. `peers` are all other servers, sorted by name."""

    def __init__(
        self,
        name: str,
        configuration: Configuration,
        last_index: int,
        settings: RaftSettings,
        window_type: type[Window] = Window,
    ) -> None:
        self.term_start = last_index + 1
        """The first index of this term. Once it is committed, so is everything before it."""
        super().__init__(settled=self.term_start)
        self.name = name
        self.settings = settings
        self._window_type = window_type
        self.own = Progress(last_index + 1, settings)
        """How much of the log is on the leader's own disk."""
        self.own.match_index = last_index
        self.progress: dict[str, Progress] = {}
        self.peers: tuple[tuple[str, Progress], ...] = ()
        self.change: Change | None = None
        self.last_batch: tuple[AppendEntries, int] | None = None
        """The last message with entries and its size in bytes: the next follower often needs the same."""
        self.adopt(configuration, last_index + 1)

    def adopt(self, configuration: Configuration, next_index: int) -> None:
        """Lead the members of `configuration`. A new member is first sent the entry at `next_index`."""
        known = self.progress
        names = [name for name in members(configuration) if name != self.name]
        self.reads.forget_lease()
        self.peers = tuple(
            (name, known.get(name) or Progress(next_index, self.settings, self._window_type)) for name in names
        )
        self.progress = {**dict(self.peers), self.name: self.own}

    def match_indexes(self) -> dict[str, int]:
        """Up to which index each server's log agrees and is on disk."""
        return {name: progress.match_index for name, progress in self.progress.items()}

    def rounds(self) -> dict[str, int]:
        """The latest heartbeat round each server has answered. The leader answers itself at once."""
        rounds = {self.name: self.round}
        for name, progress in self.peers:
            rounds[name] = progress.round
        return rounds


# ---------------------------------------------------------------- back to follower


def see_newer_term(state: State, term: int, whose: str) -> None:
    """All servers: a message with a newer term turns any server into a follower (section 5.1)."""
    become_follower(state, term, rules.NEWER_TERM.words(other=whose, term=term, old_term=state.current_term))


def become_follower(state: State, term: int, why: Words) -> None:
    """Convert to follower. A newer term starts without a vote, and is on disk before anything is said in it."""
    was = state.role
    state.role = "follower"
    state.leader = None
    state.votes = {}
    if term > state.current_term:
        state.current_term = term
        state.voted_for = None
        state.save_hard_state()
    if was != "follower":
        what = {"leader": rules.STEP_DOWN, "candidate": rules.GIVE_UP_CANDIDACY}.get(was, rules.GIVE_UP_PRE_VOTE)
        state.effects.append(what.note(why.rule, reason=why))
    if state.leading is not None:
        ended = state.leading
        state.leading = None
        state.effects.extend([CancelTimer(name) for name in LEADERS_TIMERS])
        state.effects.append(state.election_timer)
        change = ended.change
        state.turn_all_away(ended, change.caller if change is not None and not change.joint else None)
