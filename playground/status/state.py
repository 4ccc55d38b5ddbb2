"""Describes one service at one moment, as someone who can see inside every node would.

`ServiceState` answers the questions of tiles, reports and selectors such as `leader(raft)`: who the members are, who
leads, what is down and why, and how healthy the service is. It is a base class: each system overrides the answers that
it knows better. The service's `Timeline` makes the states, and remembers what they need to know of the past.

A *shard* is a part of the data that can fail alone, such as a partition of a topic. An *unavailability* is work that
the servers cannot do, whoever asks. A *clause* is a piece of a sentence, which the caller builds into a whole one.
"""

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
from playground.status.unavailability import MissingResource, Unavailability, Work
from playground.status.values import Health, Status

WHOLE = ""
"""Stands for all shards of a service. It is the only shard of one that is not sharded."""


class Past(Protocol):
    """The part of a `Timeline` that a state may read. It is a protocol because `timeline` imports this module."""

    servers: Servers
    spec: Any
    slow_threshold: int
    seat: Seat
    shards: dict[Any, Seat]
    elected: list[Any]
    memory: Any
    behind: tuple[str, ...]

    @property
    def elections(self) -> int:
        """How many elections were won."""

    def progress_before(self, age: int) -> Mapping[Any, int]:
        """Return the newest sample of the progress that is at least this old (us); empty if there is none."""

    def timeout(self, setting: str, client: str = "") -> str:
        """Return a timeout setting in words, by its real name and with its value; empty if it has no real name."""

    def decided_by(self, cause: str, setting: str, client: str = "") -> str:
        """Return the `cause`, followed by the `timeout` that decides how long it lasts."""


class Member(NamedTuple):
    """One server's role and progress, as it sees them itself."""

    role: str | None = None
    """The answer to `role(NODE)`."""
    term: int | None = None
    """The newest term, ballot or epoch that it knows."""
    progress: int = 0
    """A number that grows with what it knows to be committed."""
    leads: bool = False


class Leader(NamedTuple):
    """A server that believes it is the leader. It `works` if it can also commit."""

    node: str
    term: int
    title: str
    """The term in words, such as "epoch 3"."""
    works: bool


class Heading(NamedTuple):
    """The heading of a service's tile: what the system is, and the real system that it models."""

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
        """Return the `title` of a service with these settings. One that runs a user's code is named after that."""
        return cls.title

    @classmethod
    def heading_with(cls, settings: Any) -> Heading | None:
        """Return the heading of the service's tile with these settings; None if the `title` says enough."""
        return None

    # ------------------------------------------------------------ one machine

    @classmethod
    def member(cls, machine: Any) -> Member | None:
        """Return the role and term of one of the service's machines; None if it is no server."""
        view = machine.view()
        role = getattr(view, "role", None)
        term = getattr(view, "term", None)
        if not isinstance(term, int):
            term = None
        return Member(role, term, leads=role == "leader")

    @classmethod
    def mark(cls, machine: Any) -> object:
        """Return a value that changes whenever a server's turn can change who leads. It is taken after every turn."""
        member = cls.member(machine)
        if member is None:
            return None
        if not member.leads:
            return False
        return (member.term,)  # In a tuple, so that a leader's term of 0 or None differs from the answers above.

    @classmethod
    def is_served(cls, outcome: str, reason: str) -> bool:
        """Return whether a request got a proper answer, given its `outcome` in a history and any failure's `reason`."""
        if outcome == "fail":
            return reason.startswith(cls.refusals)
        return outcome in ("ok", "refused")

    # ------------------------------------------------------------ members and leaders

    @classmethod
    def members_in(cls, world: World, service: str) -> dict[str, Member]:
        """Return the `member` of each server by name, for callers that have a world and no session."""
        members = {}
        for name, node in world.nodes.items():
            if service not in node.machines:
                continue
            member = cls.member(node.machines[service])
            if member is not None:
                members[name] = member
        return members

    @classmethod
    def with_role(cls, members: Mapping[str, Member], role: str) -> tuple[str, ...]:
        """Return the names of the `members` that have this role, newest term first."""
        names = [name for name, member in members.items() if member.role == role]
        names.sort(key=lambda name: members[name].term or 0, reverse=True)
        return tuple(names)

    @cached_property
    def members(self) -> dict[str, Member]:
        """The servers that are running or paused, by name."""
        members = self.members_in(self.world, self.service)
        clients = self.servers.clients
        return {name: member for name, member in members.items() if name not in clients}

    def in_role(self, role: str) -> tuple[str, ...]:
        """Return the servers that a selector such as `leader(raft)` stands for, newest term first."""
        return self.with_role(self.members, role)

    @cached_property
    def leaders(self) -> tuple[Leader, ...]:
        """Every server that believes it leads, newest first. The older ones are deposed, and may not know it yet."""
        leaders = [self.as_leader(name) for name, member in self.members.items() if member.leads]
        leaders.sort(key=lambda leader: (leader.term, leader.node), reverse=True)
        return tuple(leaders)

    def as_leader(self, name: str) -> Leader:
        """Describe a member that `leads` as a `Leader`."""
        term = self.members[name].term or 0
        return Leader(name, term, f"{self.term_noun} {term}", self.servers.runs(name))

    @cached_property
    def leader(self) -> str:
        """The name of the newest leader that works; empty if there is none."""
        for leader in self.leaders:
            if leader.works:
                return leader.node
        return ""

    @property
    def why_leaderless(self) -> str:
        """What prevents an election, as a clause; empty if nothing does."""
        return ""

    @property
    def shard_leaders(self) -> Mapping[Any, str]:
        """The leader of each shard that has its own; "" for a shard whose leader does not work."""
        return {}

    @property
    def has_stuck_shards(self) -> bool:
        """Whether some or all shards take no writes. The `status` says why, and a stray success changes nothing."""
        return False

    @property
    def voters(self) -> tuple[str, ...]:
        """The servers that count in a quorum; empty if the service needs none."""
        return ()

    def has_quorum(self, names: Collection[str]) -> bool:
        """Return whether the running servers among `names` could elect a leader."""
        voters = self.voters
        votes = sum(voter in names and self.servers.runs(voter) for voter in voters)
        return 2 * votes > len(voters)

    # ------------------------------------------------------------ shards, and why they are down

    @classmethod
    def shards_of(cls, timeline: Past, client: str, request_id: int, command: Record) -> tuple[str, ...]:
        """Return the `shards` needed by a request that the client has just begun."""
        return ()

    @property
    def shards(self) -> Collection[str]:
        """The names of all shards; none unless the system has a `shard_noun`."""
        return ()

    def why_down(self, is_read: bool) -> Mapping[str, Cause]:
        """Return the shards that can serve no client's reads (or writes), with causes. `WHOLE` stands for all."""
        servers = self.servers
        if any(servers.runs(name) for name in servers.names):
            return {}
        missing = missing_among(servers, servers.names)
        return {WHOLE: Cause(Reason.NO_SERVER, missing, subject="server")}

    def out_of_reach(self, client: str, is_read: bool) -> Mapping[str, Cause]:
        """Return the working shards whose quorum this client cannot reach, with causes, if it can reach others."""
        return {}

    def why_stranded(self, client: str) -> Cause | None:
        """Return why a client that uses one server at a time has none that works; None if that is not so."""
        return None

    @classmethod
    def held_up(cls, timeline: Past, contacts: Mapping[str, str], down: Collection[str]) -> Mapping[str, Cause]:
        """Return the shards that are not `down`, but whose writes wait for a reason that only the clients' state shows.

        This is called at every routine diagnosis of the servers, so it must be cheap.
        """
        return {}

    def down_shards(self, is_read: bool) -> Mapping[str, str]:
        """Return `why_down` with each cause as a clause.

        A plug-in may override this instead of `why_down`. Its clauses must stay the same for as long as they hold.
        """
        return {shard: in_words(cause) for shard, cause in self.why_down(is_read).items()}

    @classmethod
    def states_causes(cls) -> bool:
        """Return whether the subclass words its causes itself, by overriding `down_shards`."""
        return cls.down_shards is not ServiceState.down_shards

    @cached_property
    def causes(self) -> Mapping[bool, Mapping[str, Cause]]:
        """The shards that are down, with their causes: for reads under the key True, and for writes under False."""
        return {is_read: self._causes_for(is_read) for is_read in (False, True)}

    def _causes_for(self, is_read: bool) -> Mapping[str, Cause]:
        """Ask `why_down`, or `down_shards` if a plug-in has overridden that instead."""
        if not self.states_causes():
            return self.why_down(is_read)
        clauses = self.down_shards(is_read)
        return {shard: Cause(Reason.STATED, subject=clause) for shard, clause in clauses.items()}

    @classmethod
    def inputs(cls, machine: Any) -> object:
        """Return a cheap cache key that changes whenever this machine's turn can change `why_down` or
        `unavailabilities`.

        The figures cache those answers until a fault comes or one of the keys changes. A subclass that overrides the
        answers, but not this method, is asked afresh at every diagnosis.
        """
        has_own_answers = (
            cls.why_down is not ServiceState.why_down or cls.unavailabilities is not ServiceState.unavailabilities
        )
        if has_own_answers or cls.has_leaders:
            return object()  # It equals no earlier key, so nothing is cached.
        return None

    @property
    def contacts(self) -> Mapping[str, str]:
        """The one server to which clients must send a shard's requests, for each shard that has such a server."""
        if self.has_leaders and self.leader and not self.clients_take_turns:
            return {WHOLE: self.leader}
        return {}

    def unavailabilities(self) -> list[Unavailability]:
        """Return the work that the servers cannot do now, whoever asks. By default, that of the `down_shards`.

        A shard that is down for both writes and reads is listed only under writes.
        """
        unavailabilities = []
        listed: set[str] = set()
        for work in (Work.WRITES, Work.READS):
            down = self.causes[work is Work.READS]
            shards = tuple(shard for shard in self._expand_whole(down) if shard not in listed)
            if not shards:
                continue
            listed.update(shards)

            cause = down.get(WHOLE)
            if cause is None:
                cause = common_cause(down[shard] for shard in shards)
            unavailability = self.unavailability_of(work, in_words(cause))
            unavailabilities.append(replace(unavailability, shards=shards, shard_count=len(self.shards), why=cause))
        return unavailabilities

    def _expand_whole(self, shards: Collection[str]) -> Collection[str]:
        """Replace `WHOLE` with the names of all shards, if the service has any."""
        if WHOLE in shards and self.shards:
            return self.shards
        return shards

    def unavailability_of(self, work: Work, cause: str) -> Unavailability:
        """Return the `Unavailability` that says what the `down_shards` lack for their reads or their writes."""
        return Unavailability(work, MissingResource.REPLICAS, cause)

    def servers_of(self, shard: str) -> list[str]:
        """Return the servers that requests to this shard wait for. `WHOLE` stands for any shard."""
        return self.servers.names

    # ------------------------------------------------------------ clients

    @cached_property
    def retry_time(self) -> int | None:
        """The time after which a client sends an unanswered request again (us); None if it never does."""
        setting = self.client_timeout.removeprefix("client.")
        return getattr(self.timeline.spec.client, setting, None)

    def retried_requests(self) -> int:
        """Count the open requests that their clients have sent more than once.

        The settings cannot tell: a client whose deadline is shorter than its `retry_time` never retries.
        """
        retried = 0
        for client in self.servers.clients:
            retried += sum(tries > 1 for tries in self._tries_at(client))
        return retried

    def _tries_at(self, client: str) -> Iterable[int]:
        machine = self.world.nodes[client].machines.get(self.service)
        if machine is None:
            return ()
        unwrapped = getattr(machine, "client", machine)
        return self.tries_of(unwrapped)

    @classmethod
    def tries_of(cls, client: Any) -> Iterable[int]:
        """Return how often a client's machine has sent each of its open requests. By default, its view says so."""
        outstanding = getattr(client.view(), "outstanding", ())
        if not isinstance(outstanding, tuple):
            return ()
        return [getattr(request, "tries", 1) for request in outstanding]

    def why_overloaded(self) -> Cause | None:
        """Return why requests cannot avoid a long queue; None if they can.

        This is for servers that queue work themselves, after the node's processor.
        """
        return None

    @cached_property
    def client_timeout(self) -> str:
        """The name of the setting that says how long a client waits for a silent server."""
        return "client.try_timeout"

    def timeout_of(self, client: str) -> int:
        """Return this client's own value of the `client_timeout` (us); 0 if it has none."""
        settings = self.timeline.spec.client_settings(client)
        setting = self.client_timeout.removeprefix("client.")
        return getattr(settings, setting, 0)

    @property
    def clients_take_turns(self) -> bool:
        """Whether clients spread their requests over the servers, so that a missing one costs only a share."""
        return False

    # ------------------------------------------------------------ progress and health

    @property
    def progress(self) -> Mapping[Any, int]:
        """How much is committed, by shard, or under "" for the whole service. The timeline keeps recent values."""
        return {"": max((member.progress for member in self.members.values()), default=0)}

    @property
    def behind(self) -> tuple[str, ...]:
        """The members, or groups of readers, that lag behind the `progress`."""
        return ()

    def blocked_moves(self) -> tuple[str, ...]:
        """Return a clause for each blocked change of members or replicas: whom it waits for, and the way out."""
        return ()

    @property
    def memory(self) -> Any:
        """What to keep for later states, as `timeline.memory`, since servers forget it while they are down."""
        return None

    @property
    def status(self) -> Status:
        """The health of the servers, and its reason. The monitor lowers it if clients are stuck."""
        servers = self.servers
        names = servers.names
        missing = servers.missing(names)

        if len(missing) == len(names):
            return Status(Health.DOWN, "no servers running", "No server is running.")
        if missing:
            return Status(Health.DEGRADED, servers.short_absence(missing), f"{servers.absence(missing)}.")
        if cut := servers.broken_link(names):
            return Status(Health.DEGRADED, servers.short_cuts(names), f"{cut}.")

        sentence = f"{self.leader} leads." if self.leader else "All servers are running."
        return Status(Health.OK, "healthy", sentence)

    @property
    def unsettled(self) -> str:
        """The first thing that the service still has to work out, as a clause; empty if it is calm."""
        down = [name for name in self.servers.names if name not in self.members]
        return self.servers.absence(down) if down else ""
