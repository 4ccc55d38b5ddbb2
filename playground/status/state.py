"""What one service looks like now, to someone who sees the whole cluster."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from functools import cached_property
from typing import Any, ClassVar, NamedTuple, Protocol

from msgspec.structs import replace

from algorithms.machine import Record
from nodes.world import World
from playground.status.cause_words import in_words
from playground.status.causes import Cause, Reason, common_cause, missing_among
from playground.status.seats import Seat
from playground.status.servers import Servers
from playground.status.stoppage import Lack, Stoppage, Work
from playground.status.values import Health, Status

WHOLE = ""
"""Stands for all shards of a service. It is the only shard of one that is not sharded."""


class Past(Protocol):
    """What a state may read of the `Timeline` that makes it."""

    servers: Servers
    spec: Any
    patience: int
    seat: Seat
    shards: dict[Any, Seat]
    elected: list[Any]
    memory: Any
    behind: tuple[str, ...]

    @property
    def elections(self) -> int: ...

    def progress_before(self, age: int) -> Mapping[Any, int]: ...

    def timeout(self, setting: str, client: str = "") -> str: ...

    def decided_by(self, cause: str, setting: str, client: str = "") -> str: ...


class Member(NamedTuple):
    """One server, by its own account."""

    role: str | None = None
    """The answer to `role(NODE)`."""
    term: int | None = None
    """The newest term, ballot or epoch that it knows."""
    progress: int = 0
    """A number that grows with what it knows to be committed."""
    leads: bool = False


class Leader(NamedTuple):
    """A server that thinks that it leads. It `works` if it can also commit."""

    node: str
    term: int
    title: str
    """The term in words, such as "epoch 3"."""
    works: bool


class Heading(NamedTuple):
    """What a system is, as the title of its tile, and the real system that it is like."""

    title: str
    model: str


class ServiceState:
    """The members, leaders, progress and health of a service at one moment.

    The defaults fit any system whose views have a field `role`. A subclass overrides what it knows better.

    A state only reads, computes each answer when it is first asked for, and is valid until the world goes on. What it
    needs to know of the past is in `timeline`.
    """

    title: ClassVar[str] = ""
    """What sentences call a service that is named after its system, such as "Raft" or "the ring"."""
    term_noun: ClassVar[str] = "term"
    has_leaders: ClassVar[bool] = False
    """Whether a member can lead. Only then does the timeline follow the service's turns."""
    has_shards: ClassVar[bool] = False
    """Whether clients talk to the `shard_leaders`, and not to the service's leader."""
    lists_leaders: ClassVar[bool] = False
    """Whether a report lists its leaders. Other systems say that in their own section."""
    blocking: ClassVar[tuple[str, ...]] = ()
    """Operations that may wait for ever in a healthy service, such as taking a lock, as histories name them."""
    background: ClassVar[tuple[str, ...]] = ()
    """Operations that are no requests if a client begins them by itself, such as a consumer's polls."""
    shard_noun: ClassVar[str] = ""
    """What a part of the data is called that can fail alone, such as "partition"; empty if there are no such parts."""
    refusals: ClassVar[tuple[str, ...]] = ()
    """How the reasons of `Failed` begin that are proper answers, such as that a key does not exist."""

    def __init__(self, timeline: Past) -> None:
        self.timeline = timeline
        self.servers = timeline.servers
        self.world = timeline.servers.world
        self.service = timeline.servers.service
        self.settings: Any = timeline.spec.settings

    @classmethod
    def title_with(cls, settings: Any) -> str:
        """The `title` of a service with these settings. One that runs a user's code is called after that."""
        return cls.title

    @classmethod
    def heading_with(cls, settings: Any) -> Heading | None:
        """The heading of a tile with these settings; None if the `title` says enough."""
        return None

    # ------------------------------------------------------------ one machine

    @classmethod
    def member(cls, machine: Any) -> Member | None:
        """What a machine of the service is; None if it is no server."""
        view = machine.view()
        role = getattr(view, "role", None)
        term = getattr(view, "term", None)
        return Member(role, term if isinstance(term, int) else None, leads=role == "leader")

    @classmethod
    def mark(cls, machine: Any) -> object:
        """A value that changes whenever a server's turn can change who leads. It is taken after every turn."""
        member = cls.member(machine)
        return member and member.leads and (member.term,)

    @classmethod
    def is_served(cls, outcome: str, reason: str) -> bool:
        """Whether a request with this outcome in a history, and this reason if it failed, got a proper answer."""
        return outcome in ("ok", "refused") or (outcome == "fail" and reason.startswith(cls.refusals))

    # ------------------------------------------------------------ members and leaders

    @classmethod
    def members_in(cls, world: World, service: str) -> dict[str, Member]:
        """The `member` of each server by name, for callers that have a world and no session."""
        found = {}
        for name, node in world.nodes.items():
            if service in node.machines and (member := cls.member(node.machines[service])) is not None:
                found[name] = member
        return found

    @classmethod
    def with_role(cls, members: Mapping[str, Member], role: str) -> tuple[str, ...]:
        """The members that have this role, newest term first."""
        found = [name for name, member in members.items() if member.role == role]
        return tuple(sorted(found, key=lambda name: -(members[name].term or 0)))

    @cached_property
    def members(self) -> dict[str, Member]:
        """The servers whose machines exist, also those that are paused."""
        found = self.members_in(self.world, self.service)
        clients = self.servers.clients
        return {name: member for name, member in found.items() if name not in clients}

    def in_role(self, role: str) -> tuple[str, ...]:
        """The servers that a selector such as `leader(raft)` stands for, newest term first."""
        return self.with_role(self.members, role)

    @cached_property
    def leaders(self) -> tuple[Leader, ...]:
        """All who think that they lead, newest first. The others have been replaced, and may not know it yet."""
        found = (self.as_leader(name) for name, member in self.members.items() if member.leads)
        return tuple(sorted(found, key=lambda leader: (leader.term, leader.node), reverse=True))

    def as_leader(self, name: str) -> Leader:
        """The leadership of a member that `leads`."""
        term = self.members[name].term or 0
        return Leader(name, term, f"{self.term_noun} {term}", self.servers.runs(name))

    @cached_property
    def leader(self) -> str:
        """The newest leader that works; empty if there is none."""
        return next((leader.node for leader in self.leaders if leader.works), "")

    @property
    def why_leaderless(self) -> str:
        """A clause that says what prevents an election; empty if nothing does."""
        return ""

    @property
    def shard_leaders(self) -> Mapping[Any, str]:
        """For each part of the data that has a leader of its own: that leader, or "" unless it works."""
        return {}

    @property
    def has_stuck_shards(self) -> bool:
        """Whether some or all data takes no writes. The `status` says why, and a stray success changes nothing."""
        return False

    @property
    def voters(self) -> tuple[str, ...]:
        """The servers that count in a quorum; empty if the service needs none."""
        return ()

    def has_quorum(self, names: Collection[str]) -> bool:
        """Whether those of these servers that run could elect a leader."""
        return 2 * sum(name in names and self.servers.runs(name) for name in self.voters) > len(self.voters)

    # ------------------------------------------------------------ shards, and why they are down

    @classmethod
    def shards_of(cls, timeline: Past, client: str, request_id: int, command: Record) -> tuple[str, ...]:
        """The `shards` that a request needs, which the client has just begun."""
        return ()

    @property
    def shards(self) -> Collection[str]:
        """The names of all shards; none unless the system has a `shard_noun`."""
        return ()

    def why_down(self, is_read: bool) -> Mapping[str, Cause]:
        """The shards that can serve no client's reads, or writes, each with its cause. `WHOLE` stands for all."""
        servers = self.servers
        if any(map(servers.runs, servers.names)):
            return {}
        return {WHOLE: Cause(Reason.NO_SERVER, missing_among(servers, servers.names), subject="server")}

    def out_of_reach(self, client: str, is_read: bool) -> Mapping[str, Cause]:
        """If this client reaches a quorum for only some of the shards that work: the others, each with its cause."""
        return {}

    def why_stranded(self, client: str) -> Cause | None:
        """If this client uses one server at a time: why it has none that works."""
        return None

    @classmethod
    def held_up(cls, timeline: Past, contacts: Mapping[str, str], down: Collection[str]) -> Mapping[str, Cause]:
        """The shards that are not `down`, and whose writes wait for a reason that only the clients' state shows.

        It is asked at every look, so it must be cheap.
        """
        return {}

    def down_shards(self, is_read: bool) -> Mapping[str, str]:
        """`why_down` in words. A plug-in may override this instead, with clauses that stay the same while they hold."""
        return {shard: in_words(cause) for shard, cause in self.why_down(is_read).items()}

    @classmethod
    def states_causes(cls) -> bool:
        """Whether it gives its own clauses in `down_shards`."""
        return cls.down_shards is not ServiceState.down_shards

    @cached_property
    def causes(self) -> Mapping[bool, Mapping[str, Cause]]:
        """For reads (True) and for writes: the answer of `why_down`, or of a plug-in's `down_shards`."""
        if not self.states_causes():
            return {is_read: self.why_down(is_read) for is_read in (False, True)}
        return {
            is_read: {shard: Cause(Reason.STATED, subject=text) for shard, text in self.down_shards(is_read).items()}
            for is_read in (False, True)
        }

    @classmethod
    def inputs(cls, machine: Any) -> object:
        """A cheap value that changes whenever a turn of this machine can change `why_down` or `stoppages`.

        The figures keep those answers until a fault comes or one of these values changes. A subclass that has its
        own answers, and not this method, is asked at every look.
        """
        has_own_answers = cls.why_down is not ServiceState.why_down or cls.stoppages is not ServiceState.stoppages
        return object() if has_own_answers or cls.has_leaders else None

    @property
    def contacts(self) -> Mapping[str, str]:
        """By shard: the one server to which clients must send its requests, if there is such a server."""
        return {WHOLE: self.leader} if self.has_leaders and self.leader and not self.clients_take_turns else {}

    def stoppages(self) -> list[Stoppage]:
        """The work that the servers cannot do now, whoever asks. By default, that of the `down_shards`."""
        found = []
        told: set[str] = set()
        for work in (Work.WRITES, Work.READS):
            if not (down := self.causes[work is Work.READS]):
                continue
            names = (self.shards or down) if WHOLE in down else down
            if shards := tuple(name for name in names if name not in told):
                cause = down.get(WHOLE) or common_cause(down[shard] for shard in shards)
                stoppage = self.stoppage_of(work, in_words(cause))
                found.append(replace(stoppage, shards=shards, shard_count=len(self.shards), why=cause))
                told.update(shards)
        return found

    def stoppage_of(self, work: Work, cause: str) -> Stoppage:
        """What the `down_shards` lack for their reads or their writes."""
        return Stoppage(work, Lack.REPLICAS, cause)

    def servers_of(self, shard: str) -> list[str]:
        """The servers that requests to this shard wait for. `WHOLE` stands for any shard."""
        return self.servers.names

    @cached_property
    def retry_time(self) -> int | None:
        """After how long a client sends an unanswered request again (us); None if it never does."""
        return getattr(self.timeline.spec.client, self.client_timeout.removeprefix("client."), None)

    def retried_requests(self) -> int:
        """How many open requests their clients have sent more than once.

        The settings cannot tell: a client whose deadline is shorter than its `retry_time` never retries.
        """
        return sum(tries > 1 for client in self.servers.clients for tries in self._tries_at(client))

    def _tries_at(self, client: str) -> Iterable[int]:
        machine = self.world.nodes[client].machines.get(self.service)
        return () if machine is None else self.tries_of(getattr(machine, "client", machine))

    @classmethod
    def tries_of(cls, client: Any) -> Iterable[int]:
        """For each open request of a client's machine: how often it has been sent. By default, as its view says."""
        outstanding = getattr(client.view(), "outstanding", ())
        return [getattr(request, "tries", 1) for request in outstanding] if isinstance(outstanding, tuple) else ()

    def why_overloaded(self) -> Cause | None:
        """If the servers queue work themselves, after the node's processor: why requests cannot avoid a long queue."""
        return None

    @cached_property
    def client_timeout(self) -> str:
        """The setting that says how long a client waits for a silent server."""
        return "client.try_timeout"

    def timeout_of(self, client: str) -> int:
        """This client's own value of the `client_timeout` (us); 0 if it has none."""
        return getattr(self.timeline.spec.client_settings(client), self.client_timeout.removeprefix("client."), 0)

    @property
    def clients_take_turns(self) -> bool:
        """Whether clients spread their requests over the servers, so that a missing one costs only a share."""
        return False

    # ------------------------------------------------------------ progress and health

    @property
    def progress(self) -> Mapping[Any, int]:
        """How much is committed: under "" in the whole service, or by shard. The timeline keeps recent values."""
        return {"": max((member.progress for member in self.members.values()), default=0)}

    @property
    def behind(self) -> tuple[str, ...]:
        """The members, or groups of readers, that lag behind the `progress`."""
        return ()

    def blocked_moves(self) -> tuple[str, ...]:
        """A clause for each change of members or replicas that cannot end now: whom it waits for, and the way out."""
        return ()

    @property
    def memory(self) -> Any:
        """What later states find as `timeline.memory`, for what the servers forget while they are down."""
        return None

    @property
    def status(self) -> Status:
        """The health of the servers, and its reason. The monitor lowers it if clients are stuck."""
        servers = self.servers
        names = self.servers.names
        missing = servers.missing(names)
        if len(missing) == len(names):
            return Status(Health.DOWN, "no server runs", "No server is running.")
        if missing:
            return Status(Health.DEGRADED, servers.short_absence(missing), f"{servers.absence(missing)}.")
        if cut := servers.broken_link(names):
            return Status(Health.DEGRADED, servers.short_cuts(names), f"{cut}.")
        return Status(Health.OK, "healthy", f"{self.leader} leads." if self.leader else "All servers are running.")

    @property
    def unsettled(self) -> str:
        """The first thing that the service still has to work out, as a clause; empty if it is calm."""
        down = [name for name in self.servers.names if name not in self.members]
        return self.servers.absence(down) if down else ""
