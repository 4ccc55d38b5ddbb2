"""Describes one service at one moment, by reading the internal state of all its nodes.

`ServiceState` gives the dashboard, reports and selectors such as `leader(raft)` a service's members, its leader, what
is down and why, and its health. It is a base class, and each system overrides the defaults that do not fit it. The
service's `Timeline` creates the states, and keeps the history that they need.

A *shard* is a part of the data that can fail independently, such as a partition of a topic. An *unavailability* is
work that the servers cannot do for any client. A *clause* is a piece of a sentence, which the caller completes. A
*machine* is the state machine of one server or client, its *view* is a read-only summary of it, and a *turn* is its
handling of one event. A *plug-in* is a system defined outside this project. Times are simulated microseconds.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from functools import cached_property
from typing import Any, ClassVar, NamedTuple, Protocol

from msgspec.structs import replace

from algorithms.machine import Record
from nodes.world import World
from playground.health.bottlenecks import Bottleneck
from playground.health.cause_words import in_words
from playground.health.causes import Cause, Reason, common_cause, missing_among
from playground.health.member_changes import Caveat, ChangeStatus, Obstacle
from playground.health.seats import Seat
from playground.health.servers import Servers
from playground.health.unavailability import MissingResource, Unavailability, Work
from playground.health.values import Health, Status

WHOLE = ""
"""Stands for all shards of a service. It is the only shard of one that is not sharded."""

Hop = tuple[str, str]
"""A node, and another node whose response it is waiting for."""


class Past(Protocol):
    """The part of a `Timeline` that a state may read. It is a protocol because `timeline` imports this module."""

    servers: Servers
    """Which of the service's nodes really run and reach each other."""
    spec: Any
    """The service's `ServiceSpec`, with the settings of its servers and clients."""
    workload: Any
    """The service's `WorkloadSpec`; None if it has none."""
    slow_threshold: int
    """The time after which a request counts as slow (us)."""
    seat: Seat
    """The history of the service's leadership."""
    shards: dict[Any, Seat]
    """The history of each shard's leadership."""
    elected: list[Any]
    """The first `Leadership` of each term."""
    memory: Any
    """The latest recorded value of `ServiceState.memory`; None at first."""
    behind: tuple[str, ...]
    """The value of `ServiceState.behind` at the latest sample."""
    disruptor: str
    """The value of `ServiceState.disruptor` when the leaders last could have changed."""

    @property
    def elections(self) -> int:
        """How many elections were won."""

    def progress_before(self, age: int) -> Mapping[Any, int]:
        """Return the newest sample of the progress that is at least this old (us); empty if there is none."""

    def timeout(self, setting: str, client: str = "") -> str:
        """Format a timeout setting with its value, under its name in the real system; empty if it has no such name."""

    def decided_by(self, cause: str, setting: str, client: str = "") -> str:
        """Return the `cause`, followed by the `timeout` that decides how long it lasts."""


class Member(NamedTuple):
    """One server's own view of its role and progress."""

    role: str | None = None
    """The value of `role(NODE)` in scripts."""
    term: int | None = None
    """The newest term, ballot or epoch that the server knows."""
    progress: int = 0
    """The server's commit index, or another number that grows as it learns of commits."""
    leads: bool = False
    """Whether the server believes it is the leader. It may have been deposed without knowing it."""


class Leader(NamedTuple):
    """A server that believes it is the leader. It `works` if it can also commit."""

    node: str
    term: int
    title: str
    """The term as text, such as "epoch 3"."""
    works: bool


class Route(NamedTuple):
    """The servers that one pending request needs, in a service in which any server can coordinate it."""

    shard: str
    coordinator: str
    replicas: tuple[str, ...]
    needed: int
    """How many of the `replicas` must respond."""
    request_id: int


class Heading(NamedTuple):
    """The heading of a service's dashboard tile: the kind of system, and the real system that it models."""

    title: str
    model: str


class ServiceState:
    """The members, leaders, progress and health of a service at one moment.

    A state never changes the simulation. It caches some values on first use, so it is valid only until the simulation
    advances; create a new one after that. It reads history from `timeline`. Class methods need no state, for callers
    that have only a machine or a world.

    The defaults fit any system whose machines have a `role` field in their views. A subclass overrides:

    - `member`, if its views do not give the role and the term;
    - `has_leaders`, `as_leader` and `voters`, if it elects a leader (`ElectionState` does this for quorum systems);
    - `shard_noun`, `shards` and `shards_of`, if its data is sharded;
    - `why_down`, if it can be down while a server runs, and then also `inputs`, so that the result can be cached;
    - `status` and `unsettled`, for problems other than missing servers and cut links.
    """

    title: ClassVar[str] = ""
    """The display name of a service that is named after its system, such as "Raft" or "the ring"."""
    term_noun: ClassVar[str] = "term"
    """The system's word for a term, such as "epoch"."""
    has_leaders: ClassVar[bool] = False
    """Whether a member can lead. Only then does the timeline follow the service's turns."""
    has_shards: ClassVar[bool] = False
    """Whether clients talk to the `shard_leaders`, and not to the service's leader."""
    has_routes: ClassVar[bool] = False
    """Whether `pending_routes` gives the servers that each shard's requests need."""
    lists_leaders: ClassVar[bool] = False
    """Whether a report lists the service's leaders. Other systems list them in their own section."""
    blocking: ClassVar[tuple[str, ...]] = ()
    """The operations, by their names in a history, that may block indefinitely in a healthy service, such as a lock."""
    background: ClassVar[tuple[str, ...]] = ()
    """Operations that do not count as requests when a client starts them itself, such as a consumer's polls."""
    shard_noun: ClassVar[str] = ""
    """The system's word for a shard, such as "partition"; empty if the system has no shards."""
    refusals: ClassVar[tuple[str, ...]] = ()
    """Prefixes of the `Failed` reasons that count as valid responses, such as that a key does not exist."""

    def __init__(self, timeline: Past) -> None:
        self.timeline = timeline
        self.servers = timeline.servers
        self.world = timeline.servers.world
        self.service = timeline.servers.service
        self.settings: Any = timeline.spec.settings

    @classmethod
    def title_with(cls, settings: Any) -> str:
        """Return the `title` of a service with these settings. A service that runs user code is named after it."""
        return cls.title

    @classmethod
    def heading_with(cls, settings: Any) -> Heading | None:
        """Return the heading of the service's tile with these settings; None if the `title` is enough."""
        return None

    # ------------------------------------------------------------ one machine

    @classmethod
    def member(cls, machine: Any) -> Member | None:
        """Return the role and term of one of the service's machines; None if it is not a server."""
        view = machine.view()
        role = getattr(view, "role", None)
        term = getattr(view, "term", None)
        if not isinstance(term, int):
            term = None
        return Member(role, term, leads=role == "leader")

    @classmethod
    def mark(cls, machine: Any) -> object:
        """Return a key that changes whenever a server's turn can change who leads. It is compared after every turn.

        By default it is None for a machine that is not a server, False for one that does not lead, and else the term.
        """
        member = cls.member(machine)
        if member is None:
            return None
        if not member.leads:
            return False
        return (member.term,)  # In a tuple, so that a leader's term of 0 or None differs from the results above.

    @classmethod
    def ballot(cls, machine: Any) -> tuple[int, str] | None:
        """Return a server's term and its vote in that term; None if it has not voted, or if votes cannot split."""
        return None

    @classmethod
    def is_served(cls, outcome: str, reason: str) -> bool:
        """Return whether a request got a valid response, given its `outcome` in a history and any failure `reason`.

        A rejection that the service is meant to give, such as one of the `refusals`, is a valid response.
        """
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
    def disruptor(self) -> str:
        """The follower whose needlessly raised term will depose the leader, or has just done so; empty if none."""
        return ""

    def has_split_vote(self, candidate: str, term: int) -> bool:
        """Return whether a candidate reaches a quorum, but its votes in `term` are divided so that no one can win."""
        return False

    @property
    def shard_leaders(self) -> Mapping[Any, str]:
        """The leader of each shard that has its own; "" for a shard whose leader does not work."""
        return {}

    @property
    def isolated_leaders(self) -> Mapping[Any, str]:
        """The assigned leader of each shard for which `shard_leaders` has none, if that server runs."""
        return {}

    @property
    def has_stuck_shards(self) -> bool:
        """Whether some or all shards cannot take writes, despite an occasional success. The `status` explains why."""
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
        """Return the `shards` needed by a request that the client has just started; none by default."""
        return ()

    @classmethod
    def topic_in(cls, command: Record) -> str:
        """Return the topic that a request names; empty if it names none."""
        return ""

    @classmethod
    def topic_of(cls, shard: str) -> str:
        """Return the topic to which a shard belongs; empty if the system has no topics."""
        return ""

    @property
    def shards(self) -> Collection[str]:
        """The names of all shards; none unless the system has a `shard_noun`."""
        return ()

    def why_down(self, is_read: bool) -> Mapping[str, Cause]:
        """Return the cause for each shard that cannot serve reads (or writes) to any client. `WHOLE` stands for all."""
        servers = self.servers
        if any(servers.runs(name) for name in servers.names):
            return {}
        missing = missing_among(servers, servers.names)
        return {WHOLE: Cause(Reason.NO_SERVER, missing, subject="server")}

    def out_of_reach(self, client: str, is_read: bool) -> Mapping[str, Cause]:
        """Return the working shards whose quorum this client cannot reach, with causes, if it can reach others."""
        return {}

    def why_stranded(self, client: str) -> Cause | None:
        """Return why a client that uses one server at a time has no working server; None if that does not apply."""
        return None

    @classmethod
    def held_up(cls, timeline: Past, contacts: Mapping[str, str], down: Collection[str]) -> Mapping[str, Cause]:
        """Return the shards that are not `down`, but whose writes wait for a cause visible only in the clients.

        `contacts` is the value of the property of that name. This is called at every periodic diagnosis of the servers,
        so it must be cheap.
        """
        return {}

    def down_shards(self, is_read: bool) -> Mapping[str, str]:
        """Return `why_down` with each cause as a clause.

        A plug-in may override this instead of `why_down`. Its clauses must stay the same for as long as they hold.
        """
        return {shard: in_words(cause) for shard, cause in self.why_down(is_read).items()}

    @classmethod
    def states_causes(cls) -> bool:
        """Return whether the subclass formats its causes itself, by overriding `down_shards`."""
        return cls.down_shards is not ServiceState.down_shards

    @cached_property
    def causes(self) -> Mapping[bool, Mapping[str, Cause]]:
        """The shards that are down with their causes, keyed by `is_read`: True for reads, and False for writes."""
        return {is_read: self._causes_for(is_read) for is_read in (False, True)}

    def _causes_for(self, is_read: bool) -> Mapping[str, Cause]:
        """Return the causes from `why_down`, or from `down_shards` if a plug-in has overridden that instead."""
        if not self.states_causes():
            return self.why_down(is_read)
        clauses = self.down_shards(is_read)
        return {shard: Cause(Reason.STATED, subject=clause) for shard, clause in clauses.items()}

    @classmethod
    def inputs(cls, machine: Any) -> object:
        """Return a cheap key for caching the results of `why_down` and `unavailabilities`.

        The key must change whenever this machine's turn can change those results. The metrics reuse them until a fault
        occurs or a key changes. This default disables caching if the service has leaders or overrides either method.
        Otherwise its key is always None, because only a fault can change the default results.
        """
        has_overrides = (
            cls.why_down is not ServiceState.why_down or cls.unavailabilities is not ServiceState.unavailabilities
        )
        if has_overrides or cls.has_leaders:
            return object()  # It equals no earlier key, so nothing is cached.
        return None

    @property
    def contacts(self) -> Mapping[str, str]:
        """The one server to which clients must send a shard's requests, for each shard that has such a server."""
        if self.has_leaders and self.leader and not self.clients_take_turns:
            return {WHOLE: self.leader}
        return {}

    def unavailabilities(self) -> list[Unavailability]:
        """Return the work that the servers cannot do for any client. By default, it is derived from `causes`.

        A shard that is down for both writes and reads is listed only under writes.
        """
        unavailabilities = []
        listed: set[str] = set()
        for work in (Work.WRITES, Work.READS):
            is_read = work is Work.READS
            down = self.causes[is_read]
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
        """Describe an outage of this work, with the resource that it is missing. `cause` is a clause."""
        return Unavailability(work, MissingResource.REPLICAS, cause)

    def servers_of(self, shard: str) -> list[str]:
        """Return the servers that requests to this shard wait for. `WHOLE` stands for any shard."""
        return list(self.voters) or self.servers.names

    @property
    def spare_replicas(self) -> int:
        """How many of the `servers_of` a shard can be slow or missing without delaying its requests."""
        return max(0, len(self.voters) - 1) // 2

    @classmethod
    def protocol_bottlenecks(cls, timeline: Past) -> Iterable[Bottleneck]:
        """Return the delays that the protocol itself causes. This is called at every sample, so it must be cheap."""
        return ()

    @property
    def disk_blocks_heartbeats(self) -> bool:
        """Whether a leader sends no heartbeats while it waits for its disk."""
        return False

    # ------------------------------------------------------------ clients

    @classmethod
    def pending_hops(cls, timeline: Past, client: str) -> list[Hop]:
        """Return the hops on which a running client's requests are pending, other than those to the leader or replicas.

        The default reads the client's `awaited_servers`, if it has them. This is called at every sample during a fault.
        """
        machine = timeline.servers.world.nodes[client].machines[timeline.servers.service]
        unwrapped = getattr(machine, "client", machine)  # A workload wraps its client.
        return [(client, server) for server in getattr(unwrapped, "awaited_servers", ())]

    @classmethod
    def pending_routes(cls, timeline: Past, client: str) -> list[Route]:
        """Return the routes of a running client's oldest pending requests, if the service `has_routes`."""
        return []

    @cached_property
    def retry_time(self) -> int | None:
        """The time after which a client sends an unanswered request again (us); None if it never does."""
        setting = self.client_timeout.removeprefix("client.")
        return getattr(self.timeline.spec.client, setting, None)

    def retried_requests(self) -> int:
        """Count the pending requests that their clients have sent more than once.

        The settings do not determine this: a client whose deadline is shorter than its `retry_time` never retries.
        """
        retried = 0
        for client in self.servers.clients:
            retried += sum(tries > 1 for tries in self._tries_at(client))
        return retried

    def _tries_at(self, client: str) -> Iterable[int]:
        """Return the number of attempts for each pending request of this client; empty if the client is down."""
        machine = self.world.nodes[client].machines.get(self.service)
        if machine is None:
            return ()
        unwrapped = getattr(machine, "client", machine)  # A workload wraps its client.
        return self.tries_of(unwrapped)

    @classmethod
    def tries_of(cls, client: Any) -> Iterable[int]:
        """Return the number of attempts for each pending request of a client, by default from its view."""
        outstanding = getattr(client.view(), "outstanding", ())
        if not isinstance(outstanding, tuple):
            return ()
        return [getattr(request, "tries", 1) for request in outstanding]

    def why_overloaded(self) -> Cause | None:
        """Return why requests cannot avoid a long queue; None if they can.

        This is for servers that queue work themselves, behind the node's CPU.
        """
        return None

    @cached_property
    def client_timeout(self) -> str:
        """The name of the setting for how long a client waits for an unresponsive server, prefixed with `client.`."""
        return "client.try_timeout"

    def timeout_of(self, client: str) -> int:
        """Return this client's own value of the `client_timeout` (us); 0 if it has none."""
        settings = self.timeline.spec.client_settings(client)
        setting = self.client_timeout.removeprefix("client.")
        return getattr(settings, setting, 0)

    @property
    def clients_take_turns(self) -> bool:
        """Whether clients spread their requests over the servers, so that a missing server affects only a fraction."""
        return False

    # ------------------------------------------------------------ progress and health

    @property
    def progress(self) -> Mapping[Any, int]:
        """How much is committed, by shard, or under `WHOLE` if there are none. The timeline keeps recent values."""
        return {WHOLE: max((member.progress for member in self.members.values()), default=0)}

    @property
    def behind(self) -> tuple[str, ...]:
        """The members, or consumer groups, that lag behind the `progress`."""
        return ()

    def blocked_moves(self) -> tuple[str, ...]:
        """Return a clause for each blocked change of members or replicas: what it waits for, and how to unblock it."""
        return ()

    @property
    def survivors(self) -> tuple[str, ...]:
        """The voters that `members --force` can keep while the quorum is lost; none if that does not apply."""
        return ()

    @classmethod
    def caveat_of(cls, request: Record) -> Caveat | None:
        """Return what an operator must know about this request, in any cluster; None if there is nothing."""
        return None

    moving_verbs: ClassVar[tuple[str, ...]] = ()
    """The verbs of the membership changes that start a move of data, if production allows only one at a time."""

    def obstacle_to(self, request: Record) -> Obstacle | None:
        """Return what an operator must wait for before sending a request with one of `moving_verbs`, or None."""
        return None

    def change_status(self, request: Record) -> ChangeStatus | None:
        """Return how far a resolved administrative request has come; None if that is unknown."""
        return None

    @property
    def memory(self) -> Any:
        """A value to keep for later states as `timeline.memory`, because it cannot be read from crashed servers."""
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
            return Status(Health.DEGRADED, servers.cut_links_headline(names), f"{cut}.")

        sentence = f"{self.leader} leads." if self.leader else "All servers are running."
        return Status(Health.OK, "healthy", sentence)

    @property
    def health(self) -> Health:
        """The health of the `status`. A waiting step reads it every millisecond, so a subclass may take a shortcut."""
        return self.status.health

    @property
    def unsettled(self) -> str:
        """The first reason why the service has not converged, as a clause; empty if it has."""
        down = [name for name in self.servers.names if name not in self.members]
        return self.servers.absence(down) if down else ""
