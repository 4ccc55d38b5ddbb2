"""Registers Raft with the playground, as the value `SYSTEM`.

A `System` consists of parts, whose interfaces are documented in `playground.system_api`. Raft's parts create its
servers and clients (`RaftMachines`), describe its messages (`RaftMessaging`), read its state (`RaftInspection`), check
its runs (`RaftChecking`) and guide random fault injection (`RaftFaultModel`). What Raft shares with Multi-Paxos comes
from `playground.systems.replicated.system`.

A *machine* is a deterministic state machine that runs on a node. A `Factory` creates one at each boot; here it is a
`partial` of the machine's class. A `Spec` describes the whole cluster, and a `ServiceSpec` one service in it.
With `spec.production`, the servers imitate etcd instead of following the paper. The *settle phase* ends a run: all
faults are healed, and the service must recover.

A string such as "playground.systems.raft.capacity" names a module that is imported on first use. Times are
microseconds.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple, get_args

from algorithms.connections import Disconnected
from algorithms.machine import Append, Record, Save, Saved, Trim
from algorithms.raft.etcd import request_timeout
from algorithms.raft.expiry import AnswerSent, ExpiringMachine
from algorithms.raft.machine import RaftMachine
from algorithms.raft.member import MemberMachine
from algorithms.raft.messages import (
    AppendEntries,
    Configuration,
    Entry,
    HardState,
    Message,
    Snapshot,
)
from algorithms.raft.publishing import Published
from algorithms.raft.rafthttp import LinkHeartbeat, OpenStream
from algorithms.raft.settings import RaftSettings
from algorithms.raft.without_tcp import EtcdMachine, imitates_etcd
from algorithms.replicated.client import LogClient
from algorithms.replicated.etcdctl import OperatorsClient
from algorithms.replicated.messages import Connect, Connected, GoAway, NotProposed, Publish, RequestTimedOut
from algorithms.replicated.without_tcp import RoundRobinClient
from algorithms.without_tcp import ConnectionReset
from nodes.node import Factory
from nodes.world import World
from playground.checks import INVARIANTS, HistoryRecorder
from playground.io import COUNT, SOME, Range
from playground.model import KvWorkload
from playground.system_api import VOTERS, Checker, Cure, Demo, Exposure, Messaging, Showing, Variable, for_all_clients
from playground.systems.raft.checks.checker import CHECKS, AlwaysTrue
from playground.systems.raft.checks.safety import RaftInvariants
from playground.systems.raft.checks.weaknesses import weaknesses
from playground.systems.raft.members import MembersInspection, RaftRequests
from playground.systems.raft.narration.event_log import RaftLog
from playground.systems.raft.narration.what_happened import RaftNarrator
from playground.systems.raft.production import ETCD_TIMINGS, PRODUCTION
from playground.systems.raft.state import RaftSettling, RaftState
from playground.systems.replicated import (
    DEMO,
    RANGES,
    LogChecking,
    LogFaultModel,
    LogHolders,
    LogMachines,
    OneCopy,
    SameStore,
    check_election_timeout,
    log_views,
    preset_entries,
    store_on_a_log,
    vacancy_section,
)

if TYPE_CHECKING:
    from playground.io import Table
    from playground.model import PresetSpec, ServiceSpec, Spec
    from playground.system_api import Running

_BYTE_LIMIT_RANGE = Range(1_024, COUNT.most)
"""The valid values of a setting that limits the bytes sent to a follower."""


class _SavedLog(NamedTuple):
    """A summary of the log on one disk. Summaries are ordered by how up to date their logs are."""

    last_term: int
    last_index: int
    reconfigured_by: int
    """An index by which the log has its latest configuration; 0 if that is the initial configuration."""


def _summarize_log(saved: Saved, initial: Configuration) -> _SavedLog:
    """Summarize the snapshot and the log entries on a disk. `initial` is the cluster's first configuration."""
    snapshot = saved.cell("snapshot")
    log = saved.journal("log")
    end = (0, 0)  # The term and index of the last entry, which Raft compares in this order.
    reconfigured_by = 0

    if isinstance(snapshot, Snapshot):
        end = (snapshot.last_included_term, snapshot.last_included_index)
        if snapshot.configuration != initial:
            reconfigured_by = snapshot.last_included_index

    if log is not None:
        for index, entry in enumerate(log.records, log.first):
            if not isinstance(entry, Entry):
                continue
            end = max(end, (entry.term, index))
            if isinstance(entry.payload, Configuration):
                reconfigured_by = max(reconfigured_by, index)

    last_term, last_index = end
    return _SavedLog(last_term, last_index, reconfigured_by)


def _has_later_client_deadline(service: ServiceSpec, spec: Spec) -> bool:
    """Return whether any client's request timeout is longer than the servers' own."""
    settings: Any = service.settings
    client_timeouts = (getattr(service.client_settings(client), "request_timeout", 0) for client in spec.clients)
    return max(client_timeouts, default=0) > request_timeout(settings.election_timeout_shortest)


class RaftMachines(LogMachines):
    """Raft's settings, and the factories for its servers and clients.

    `variables` are the settings that the dashboard's "what if" form offers, and `ranges` bound the numeric settings.
    A factory comes from `server` or the inherited `client`, and then passes through `in_cluster`.
    """

    settings = RaftSettings
    variables = (
        VOTERS,
        Variable(
            "election_timeout_shortest",
            "election timeout",
            "A follower waits this long for its leader, or up to twice as long, before it starts an election.",
            choices=("75ms", "150ms", "300ms", "500ms", "1s", "2s"),
            doubled="election_timeout_longest",
        ),
    )
    ranges = {
        **RANGES,
        "max_in_flight": SOME,  # At least 1.
        "learner_rounds": SOME,
        "max_batch_bytes": _BYTE_LIMIT_RANGE,
        "max_in_flight_bytes": _BYTE_LIMIT_RANGE,
    }

    def server(self, name: str, nodes: tuple[str, ...], settings: RaftSettings) -> Factory:
        """Return the factory for a server. One that is not in `nodes` is outside the configuration until added."""
        machine = EtcdMachine if imitates_etcd(settings) else RaftMachine
        return partial(machine, name, Configuration(tuple(sorted(nodes))), settings)

    def in_cluster(self, factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
        """Replace a server or client with the variant that this cluster needs, such as one for TCP."""
        if not isinstance(factory, partial):
            return factory
        if spec.production and factory.func in (RaftMachine, EtcdMachine):
            member = ExpiringMachine if _has_later_client_deadline(service, spec) else MemberMachine
            return partial(member, *factory.args)

        if factory.func is LogClient:
            client_settings = factory.args[-1]  # The arguments are (name, nodes, settings).
            # A client can use the servers in turn only if they forward its requests to the leader.
            if client_settings.round_robin and getattr(service.settings, "forward_requests", False):
                client = OperatorsClient if spec.production else RoundRobinClient
                return partial(client, *factory.args)
        return factory

    def validate(self, table: Table, settings: Record, nodes: tuple[str, ...]) -> None:
        """Raise BadInput if the settings of the servers or of the clients contradict each other."""
        super().validate(table, settings, nodes)
        if isinstance(settings, RaftSettings):
            check_election_timeout(table, settings.election_timeout_shortest, settings.election_timeout_longest)

    def preset(self, preset: PresetSpec) -> Sequence[Save | Append | Trim]:
        """Return the disk writes that create a preset log, none of whose entries is known to be committed."""
        entries = tuple(Entry(term, payload) for _, term, payload in preset_entries(preset))
        return (Save("hard_state", HardState(preset.current_term)), Append("log", 1, entries))

    def after_wipe(self, world: World, service: str, node: str) -> Factory:
        """Return the factory for a server whose disk was wiped.

        A server cannot tell an empty disk from its first boot, and would assume the initial members. So it gets
        `joins_at`: the index up to which it must catch up to know the members, from the newest log on any disk.
        """
        factory: Any = world.node(node).factories[service]
        disks = (world.node(name).disk.saved(service) for name in world.names)
        newest_log = max(_summarize_log(saved, factory().state.configuration) for saved in disks)
        return partial(factory, joins_at=newest_log.reconfigured_by)


class RaftMessaging(Messaging):
    """Raft's message types, and how the event log describes them. `sayings` names the module with their texts."""

    sayings = "playground.systems.raft.narration.messages"
    types = (
        *get_args(Message),
        Connect,
        Connected,
        GoAway,
        RequestTimedOut,
        NotProposed,
        AnswerSent,
        Publish,
        Published,
        OpenStream,
        LinkHeartbeat,
        Disconnected,
        ConnectionReset,
    )
    log = RaftLog

    def term_of(self, message: Record) -> int | None:
        """Return the term in which the sender leads, or None. Only `AppendEntries` counts as proof of leadership."""
        return message.term if isinstance(message, AppendEntries) else None


class RaftInspection(MembersInspection):
    """Read-only access to a Raft service's state, for conditions, reports and the dashboard."""

    roles = ("leader", "follower", "candidate", "pre_candidate")
    state = RaftState
    narrator = RaftNarrator
    holders = staticmethod(LogHolders)
    section = staticmethod(vacancy_section)

    def status(self, world: World, service: str) -> tuple[str, ...]:
        """Return one line for each running server, with its role, term and commit index."""
        views = log_views(world, service).items()
        return tuple(f"{node}: {view.role} of term {view.term}, committed {view.commit_index}" for node, view in views)


class RaftChecking(LogChecking):
    """The safety checks for Raft, and the rules for its recovery at the end of a run.

    `durability` names the checks that together show that no acknowledged write was lost. `weaknesses` lists what given
    settings do not guarantee. `settling` runs the settle phase, and `watcher` is the only check on the dashboard.
    """

    names = (*CHECKS, INVARIANTS)
    models = "playground.systems.raft.checks.models"
    planted_bugs = "playground.systems.raft.checks.planted_bugs"
    durability = ("leader-completeness", "state-machine-safety", "election-safety")
    weaknesses = staticmethod(weaknesses)
    settling = staticmethod(RaftSettling)
    watcher = staticmethod(RaftInvariants)

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        """Create the checkers for one run, in the order of the report."""
        # Imported here so that the dashboard, which needs only the watcher, starts sooner.
        from playground.systems.raft.checks.invariants import RaftProtocolInvariants

        return (
            AlwaysTrue(RaftInvariants(world, service.name)),  # The properties of the Raft paper's Figure 3.
            SameStore(service.name),  # Servers that have applied the same entries have the same store.
            OneCopy(history),  # Linearizability.
            RaftProtocolInvariants(world, service.name),  # The invariants of votes, commits and configurations.
        )

    def last_resort(self, session: Running, service: str) -> bool:
        """Intervene as an operator when the service has not recovered in time, and return whether anything was done.

        If so many voters were wiped that the others cannot remove them, the others continue alone, as with etcd's
        --force-new-cluster.
        """
        state = session.state(service)
        if isinstance(state, RaftState) and state.needs_force:
            session.do(state.removal, "the settle phase")
            return True
        return super().last_resort(session, service)

    def repair_time(self, world: World, service: str) -> int:
        """Return the extra time that recovery may take because `fast_backup` is off.

        A leader may then go back through its whole log, one entry per round trip. The estimate allows one heartbeat
        interval for each entry of the longest log.
        """
        longest = 0
        for name in world.names:
            machine = world.machine(name, service)
            if isinstance(machine, RaftMachine) and not machine.state.settings.fast_backup:
                state = machine.state
                entry_count = state.log.last_index - state.log.base_index
                longest = max(longest, entry_count * state.settings.heartbeat_interval)
        return longest


class RaftFaultModel(LogFaultModel):
    """The settings that random testing may vary, and the faults that Raft is expected to survive.

    In the three tables, each row lists alternatives of which a run draws at most one, written as `--set` takes them.
    An empty string changes nothing, and repeating it makes the other alternatives rarer. `rare_variations` are drawn
    less often. `small_variations` let a few dozen requests reach rare paths, such as snapshots.

    `unfair_with` pairs a kind of fault with a setting under which Raft does not claim to survive it.
    """

    races = "playground.systems.raft.faults.races"
    variations = (
        ("", "reads=log", "reads=lease lease_drift_bound=50ms", "pre_vote=false leader_stickiness=false"),
        ("max_batch=1", "max_batch=2 max_in_flight=2"),
        ("election_timeout_longest=180ms",),
        ("", "fast_backup=false"),
        ("client.request_timeout=400ms",),
        ("snapshot_after=10 keep_entries=2",),
    )
    rare_variations = (
        ("heartbeat_channel=true",),
        ("max_sessions=3",),
        ("single_server_changes=true",),
        ("max_kept_entries=5",),
        ("check_quorum=false",),
        ("client.try_timeout=20ms",),
    )
    small_variations = (
        ("", "snapshot_after=4 keep_entries=1", "snapshot_after=12 keep_entries=4"),
        ("", "snapshot_chunk=65536"),
        ("", "max_batch=1"),
        ("", "", "", "pre_vote=false"),
        ("", "", "", "", "max_sessions=1"),
    )
    # Without stickiness, a removed server deposes every leader (dissertation 4.2.3).
    unfair_with = (("members", "leader_stickiness=false"),)

    def election_timeout(self, settings: RaftSettings) -> int | None:
        """Return the longest election timeout, or None if these settings do not keep a healthy majority available.

        Without pre-vote, leader stickiness and check-quorum, one server that receives no messages can stop a majority
        (Howard and Abraham 2020). Without `fast_backup`, a leader needs a round trip for each entry that a follower is
        missing, and no timeout bounds that.
        """
        is_live = settings.pre_vote and settings.check_quorum and settings.leader_stickiness and settings.fast_backup
        return settings.election_timeout_longest if is_live else None

    def reaction_time(self, service: ServiceSpec) -> int:
        """Return the time by which every timeout that a fault starts has expired, including the clients'."""
        client: Any = service.client
        return super().reaction_time(service) + int(client.request_timeout)

    def cure(self, service: ServiceSpec, exposure: Exposure) -> Cure | None:
        """Return the changes with which the service survives the loss of any one zone or server; None if none helps.

        No setting can replace a majority. Beyond that, clients must stop sending requests to an unresponsive member.
        """
        if not exposure.keeps_majority(exposure.members):
            return None
        clients = (service.client, *(special.settings for special in service.special))
        if not any(getattr(client, "round_robin", False) for client in clients):
            return Cure()
        remark = "etcd's client has no such setting: the application must time out and retry on another member."
        return Cure(for_all_clients(service, "round_robin", "false"), remark=remark)


SYSTEM = store_on_a_log(
    "Raft",
    name="raft",
    client_libraries=("redis",),
    machines=RaftMachines(),
    requests=RaftRequests(),
    messaging=RaftMessaging(),
    inspection=RaftInspection("Raft"),
    checking=RaftChecking(),
    fault_model=RaftFaultModel(),
    script_timings=ETCD_TIMINGS,
    production=PRODUCTION,
    capacity="playground.systems.raft.capacity",
    following="playground.systems.raft.narration.request_walkthrough",
    client_panel="playground.systems.raft.narration.client_panel",
    replicas="playground.systems.raft.narration.one_key",
    typed_client="playground.systems.raft.typed_client",
    demo=Demo(
        workload=DEMO,
        showing=Showing(place=2, workload=KvWorkload(keys=3, get=1, cas=0, append=0, start=250_000)),
    ),
)
