"""What the servers of a replicated log have in common, whichever consensus orders the log.

`LogMachine` is the machine that the world hosts: it hands each event to its rule. `Server` is the state of one server,
with the verbs by which rules act on the world; Raft's and Multi-Paxos' `State` extend it. The abstract methods of
`Server` are all that the rules for clients (`requests.py`) ask of a consensus.

Every server applies the same records in the same order, each at an index of its own (from 1). What was applied at an
index on any server is applied there on every server, for ever.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Callable, Iterable, Mapping
from typing import Any, ClassVar, Literal, Protocol

from algorithms import kv
from algorithms.listing import ListKeys, page_of_keys
from algorithms.machine import (
    Answer,
    Append,
    Asked,
    CancelTimer,
    Effect,
    Event,
    Explaining,
    Failed,
    Journal,
    Note,
    Ok,
    Received,
    Record,
    Rule,
    Saved,
    Send,
    SetTimer,
    Started,
    TimerFired,
    Torn,
    WallClock,
)
from algorithms.replicated import rules
from algorithms.replicated.messages import Carried, ChangeConfiguration, ClientCommand, ClientResponse, KeepAlive
from algorithms.replicated.state_machine import StateMachine

Status = Literal["ok", "not_leader", "session_expired", "in_progress"]

NEVER = -(1 << 62)
"""A local time before all others."""

CANCEL_ELECTION = CancelTimer("election")


class ServerSettings(Protocol):
    """The settings that the shared rules read."""

    @property
    def election_timeout_shortest(self) -> int: ...
    @property
    def election_timeout_longest(self) -> int: ...
    @property
    def heartbeat_interval(self) -> int: ...
    @property
    def lease_drift_bound(self) -> int: ...
    @property
    def lease_clock(self) -> str: ...
    @property
    def max_sessions(self) -> int: ...
    @property
    def reads(self) -> str: ...


# ---------------------------------------------------------------- what a leader keeps for clients


class Caller(Record, frozen=True):
    """The client that waits for an answer, and the sequence it waits for."""

    source: str
    client_id: str
    sequence: int

    def retries(self, earlier: Caller) -> bool:
        """Whether this is another try of the same request."""
        return self.client_id == earlier.client_id and self.sequence == earlier.sequence


class Read(Record, frozen=True):
    """A read that waits until a quorum has answered heartbeat round `round`, or a later one (dissertation 6.4)."""

    caller: Caller
    key: str
    round: int = 0


class Reads:
    """The reads that wait, and the lease that spares others the wait."""

    __slots__ = ("held", "lease_began", "rounds_begun", "waiting")

    def __init__(self) -> None:
        self.held: list[Read] = []
        """Reads that arrived before the log was committed up to `Leadership.settled`."""
        self.waiting: deque[Read] = deque()
        self.rounds_begun: deque[tuple[int, int]] = deque()
        """Unanswered heartbeat rounds and the local time at which each began; only with lease reads."""
        self.lease_began: int | None = None
        """When the latest round began that a quorum has answered (local time); None without a lease."""

    def forget_lease(self) -> None:
        """Drop the lease: the members of the new quorum have promised nothing yet."""
        self.lease_began = None
        self.rounds_begun.clear()


class Transfer:
    """A leadership transfer in progress (dissertation 3.10). `caller` is None if the carrying machine asked for it."""

    __slots__ = ("caller", "target", "told")

    def __init__(self, caller: Caller | None, target: str) -> None:
        self.caller = caller
        self.target = target
        self.told = False
        """Whether the target was told to campaign; from then on it may do so at any time."""


class Leadership:
    """What any leader keeps in memory. It is created at the election and dropped as a whole when the leader steps down,
    so nothing outlives its term or ballot."""

    def __init__(self, settled: int) -> None:
        self.settled = settled
        """Once the log is committed up to here, the leader knows everything that its predecessors committed."""
        self.round = 0
        """The number of the latest heartbeat round."""
        self.waiting: dict[int, Caller] = {}
        """The caller of each command that is not applied yet, by index."""
        self.requests: dict[tuple[str, int], int] = {}
        """The index of each of these commands, by client id and sequence."""
        self.reads = Reads()
        self.transfer: Transfer | None = None
        self.lease_given_up = False
        """Whether a successor was told to campaign. It may hear of it late, so no lease holds in this term any more."""

    def answer_to(self, index: int) -> Caller | None:
        """Remove and return the caller of the command at `index`, which has been applied."""
        caller = self.waiting.pop(index, None)
        if caller is not None:
            del self.requests[caller.client_id, caller.sequence]
        return caller


# ---------------------------------------------------------------- one server


class Server(Explaining, ABC):
    """The state of one server, as far as it does not depend on the consensus."""

    __slots__ = (
        "changes_done", "changes_given_up", "commit_index", "effects", "election_timer", "heard_at", "heartbeat_timer",
        "joins_at", "last_applied", "leader", "leading", "name", "now", "settings", "state_machine", "terminating",
        "wall_offset",
    )  # fmt: skip

    def __init__(self, name: str, settings: ServerSettings, state_machine: StateMachine | None) -> None:
        self.name = name
        self.settings = settings
        self.state_machine = state_machine or StateMachine(settings.max_sessions)
        self.commit_index = 0
        """Every entry up to here is committed, and this server knows it."""
        self.last_applied = 0
        self.leader: str | None = None
        """The leader, as far as this server knows."""
        self.leading: Leadership | None = None
        """Set while this server leads."""
        self.heard_at = NEVER
        """When the leader was last heard (local time); NEVER once the election timer has fired since."""
        self.terminating: tuple[int, ...] = ()
        """The requests to shut down, while they wait for another server to lead."""
        self.changes_done: dict[str, int] = {}
        """By client id: the sequence of its latest change of members that this server has answered as done."""
        self.changes_given_up: dict[tuple[str, int], str] = {}
        """By client id and sequence: why this server has given up each change. A client may have several open."""
        self.joins_at = 0
        """For a server whose disk was wiped after the members had changed: an index by which they had. A shorter log
        has an outdated configuration, under which a second cluster could be founded."""
        # The turn in progress. The timers' effects never change, so they are made once.
        self.now = 0
        self.wall_offset = 0
        self.effects: list[Effect] = []
        self.election_timer = SetTimer(
            "election", settings.election_timeout_shortest, settings.election_timeout_longest
        )
        self.heartbeat_timer = SetTimer("heartbeat", settings.heartbeat_interval, settings.heartbeat_interval)

    @property
    def store(self) -> kv.Store:
        """The store, with every committed command applied."""
        return self.state_machine.store

    def lease_time(self, now: int, wall_offset: int) -> int:
        """What the clock that measures leases shows when the monotonic one shows `now`."""
        return now + wall_offset if self.settings.lease_clock == "wall" else now

    def heard_lately(self) -> bool:
        """Whether a leader was heard within the shortest election timeout; False if the clock was set back since."""
        return 0 <= self.now - self.heard_at < self.settings.election_timeout_shortest

    # ------------------------------------------------------------ what a consensus provides

    @abstractmethod
    def propose(self, payload: ClientCommand | Carried) -> int:
        """Add `payload` to the log; the result is its index. Only a leader is asked to."""

    @abstractmethod
    def begin_round(self) -> None:
        """Send a heartbeat with the next round number to every follower."""

    @abstractmethod
    def confirmed_round(self) -> int:
        """The latest heartbeat round that a quorum has answered."""

    @abstractmethod
    def change_configuration(self, caller: Caller, request: ChangeConfiguration) -> None:
        """Begin to change the members of the quorum, or answer why not."""

    @abstractmethod
    def why_no_transfer(self, target: str) -> str:
        """Why `target` can never lead; empty if it can."""

    @abstractmethod
    def successor(self) -> str | None:
        """The other voter that has answered the latest round, with the most of the log; None if there is none."""

    @abstractmethod
    def is_reconfiguring(self) -> bool:
        """Whether a change of the configuration is in progress."""

    @abstractmethod
    def bring_up_to_date(self, target: str) -> None:
        """Send `target`, which is to lead, what it lacks."""

    @abstractmethod
    def takeover_message(self, target: str) -> Record | None:
        """The message that makes `target` campaign at once; None while it lacks part of the log."""

    # ------------------------------------------------------------ acting on the world

    def note(self, text: str, rule: Rule) -> None:
        """Note a decision in a plain text, as a plug-in's subclass may."""
        self.effects.append(Note(text, rule.source, rule.id))

    def send(self, target: str, message: Record) -> None:
        """Send once everything saved so far is durable."""
        self.effects.append(Send(target, message))

    def send_at_once(self, target: str, message: Record) -> None:
        """Send without waiting for the disk: only what stays true if the disk loses its last writes."""
        self.effects.append(Send(target, message, True))

    def send_keep_alives(self, followers: Iterable[str], term: int) -> None:
        """Show the followers that their leader is alive, on a channel where nothing waits behind a large message."""
        for name in followers:
            self.send_at_once(name, KeepAlive(term))

    def answer_keep_alive(self, leader: str, message: KeepAlive) -> None:
        """The leader is alive, though its other messages may be stuck behind a large one."""
        self.heard_at = self.now
        self.effects.append(self.election_timer)
        self.send(leader, message)

    def apply(self, payload: Record, index: int) -> None:
        """Apply a committed entry. Only the leader that proposed a command answers its client."""
        if isinstance(payload, ClientCommand):
            applied = self.state_machine.apply(payload, index)
            caller = self.leading.answer_to(index) if self.leading is not None else None
            if caller is not None and applied.status != "over":
                self.reply(caller, applied.status, applied.value)
        elif isinstance(payload, Carried):
            self.state_machine.carry(payload.record, index)

    def reply(self, caller: Caller, status: Status, value: kv.Value = None, hint: str | None = None) -> None:
        """Answer a client. Neither a committed result nor a refusal depends on this server's disk."""
        response = ClientResponse(caller.sequence, status, value, hint, client_id=caller.client_id)
        self.effects.append(Send(caller.source, response, at_once=True))

    def refuse(self, caller: Caller, reason: str, retriable: bool = False) -> None:
        """Answer that the request was not carried out. With `retriable`, it may succeed a little later."""
        response = ClientResponse(caller.sequence, "refused", None, None, reason, caller.client_id, retriable)
        self.effects.append(Send(caller.source, response, True))

    def turn_away(self, caller: Caller) -> None:
        """Answer that this server does not lead, and which one does or is about to. The request was not carried out."""
        hint = self.leader if self.leader != self.name else None
        if self.leading is not None and self.leading.transfer is not None:
            hint = self.leading.transfer.target
        self.reply(caller, "not_leader", hint=hint)

    def turn_all_away(self, ended: Leadership, change: Caller | None) -> None:
        """A leadership has ended: turn away the requests that were surely not carried out.

        These are reads, transfers, and a configuration `change` that is not in the log. A command in the log may still
        be committed by a later leader; its caller gets no answer, as none would be true.
        """
        for read in (*ended.reads.held, *ended.reads.waiting):
            self.turn_away(read.caller)
        if change is not None:
            self.turn_away(change)
        if ended.transfer is not None and ended.transfer.caller is not None:
            self.reply(ended.transfer.caller, "not_leader", hint=ended.transfer.target)

    def terminate(self) -> None:
        """Agree to the requests to shut down, which ends this machine."""
        self.explain(rules.SHUT_DOWN)
        self.effects += [Answer(request_id, Ok()) for request_id in self.terminating]
        self.terminating = ()

    # ------------------------------------------------------------ booting

    def whole_records[R: Record](self, journal: Journal, kind: type[R], rule: Rule) -> tuple[R, ...]:
        """The records of the log on disk, without the last one if that is torn; it is dropped on disk too."""
        records = journal.records
        if records and isinstance(records[-1], Torn):
            torn = journal.first + len(records) - 1
            self.explain(rule.worded(rules.TORN_RECORD), index=torn)
            self.effects.append(Append("log", torn, (), sync=False))
            records = records[:-1]
        whole = tuple(record for record in records if isinstance(record, kind))
        assert len(whole) == len(records), "only the last record of a log can be torn"
        return whole


# ---------------------------------------------------------------- the machine


def _list_keys(server: Server, source: str, message: Record) -> None:
    """The one message that concerns only the store, whatever replicates it."""
    assert isinstance(message, ListKeys), f"{source} sent {server.name} {message}"
    server.effects.append(Send(source, page_of_keys(message, server.store)))


class LogMachine(WallClock, ABC):
    """The machine of one server. `on_message` and `on_timer` name the rule for each message and each timer."""

    hands_over = True

    state: Server
    on_message: ClassVar[Mapping[type, Callable[[Any, str, Any], None]]]
    on_timer: ClassVar[Mapping[str, Callable[[Any], None]]]

    def handle(self, event: Event, now: int) -> list[Effect]:
        """One turn. The first event of a life is `Started`; `now` is local time in microseconds."""
        state = self.state
        state.now = now
        state.wall_offset = self.wall_offset
        effects: list[Effect] = []
        state.effects = effects
        if type(event) is Received:
            message = event.message
            rule = self.on_message.get(type(message), _list_keys)
            rule(state, event.source, message)
        elif type(event) is TimerFired:
            timeout = self.on_timer.get(event.name)
            assert timeout is not None, f"{state.name} has no timer {event.name}"
            timeout(state)
        elif type(event) is Started:
            self.boot(event.saved)
        elif type(event) is Asked:
            self.asked(event.request_id, event.command)
        if state.terminating and state.leading is None:
            state.terminate()
        return effects

    @abstractmethod
    def boot(self, saved: Saved) -> None:
        """Resume from what the last life left on disk."""

    @abstractmethod
    def asked(self, request_id: int, command: Record) -> None:
        """The machine that carries this one, or an operator on its node, asks for `command`."""

    def carry(self, request_id: int, record: Carried) -> None:
        """Propose a record of the machine that carries this one, and answer with the index it may be committed at."""
        state = self.state
        leads = state.leading is not None and state.leading.transfer is None
        result = Ok(state.propose(record)) if leads else Failed("this server is not the leader")
        state.effects.append(Answer(request_id, result))
