"""`SYSTEM`: how the playground builds, asks, inspects, checks and disturbs Raft."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING, Any, get_args

from algorithms.connections import Disconnected
from algorithms.machine import Append, Record, Save, Saved, Trim
from algorithms.raft.etcd import request_timeout
from algorithms.raft.expiry import AnswerSent, ExpiringMachine, ReturningMachine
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
from algorithms.raft.rafthttp import LinkHeartbeat, OpenStream
from algorithms.raft.reconfiguration import StrictMachine, StrictReturningMachine
from algorithms.raft.settings import RaftSettings
from algorithms.raft.without_tcp import EtcdMachine, imitates_etcd
from algorithms.replicated.client import LogClient
from algorithms.replicated.etcdctl import OperatorsClient
from algorithms.replicated.messages import Connect, Connected, GoAway, NotProposed, RequestTimedOut
from algorithms.replicated.round_robin import GrpcClient
from algorithms.replicated.without_tcp import RoundRobinClient
from algorithms.without_tcp import ConnectionReset
from nodes.node import Factory
from nodes.world import World
from playground.checks.histories.history import HistoryRecorder
from playground.checks.invariants import INVARIANTS
from playground.io.ranges import COUNT, SOME, Range
from playground.session.plugin.cures import Cure, Exposure
from playground.session.plugin.machines import VOTERS, Variable
from playground.session.plugin.system import (
    Checker,
    Demo,
    Messaging,
    Showing,
)
from playground.session.workload import KvWorkload
from playground.systems.raft.checks.checker import CHECKS, AlwaysTrue
from playground.systems.raft.checks.safety import RaftInvariants
from playground.systems.raft.checks.weaknesses import weaknesses
from playground.systems.raft.members import MembersInspection, RaftRequests
from playground.systems.raft.narration.event_log import RaftLog
from playground.systems.raft.narration.what_happened import RaftNarrator
from playground.systems.raft.production import ETCD_TIMINGS, PRODUCTION
from playground.systems.raft.state import RaftSettling, RaftState
from playground.systems.replicated.checks.checker import OneCopy, SameStore
from playground.systems.replicated.holders import LogHolders
from playground.systems.replicated.lookup import log_views
from playground.systems.replicated.narration.report import vacancy_section
from playground.systems.replicated.system import (
    DEMO,
    RANGES,
    LogChecking,
    LogFaultModel,
    LogMachines,
    check_election_timeout,
    preset_entries,
    store_on_a_log,
)

if TYPE_CHECKING:
    from playground.io.tables import Table
    from playground.session.plugin.running import Running
    from playground.session.spec import PresetSpec, ServiceSpec, Spec


def _last_change(saved: Saved, first: Configuration) -> tuple[tuple[int, int], int]:
    """The last term and index on a disk, and an index by which it has its last configuration; 0 for the `first`."""
    snapshot = saved.cell("snapshot")
    log = saved.journal("log")
    end = (0, 0)
    change = 0
    if isinstance(snapshot, Snapshot):
        end = snapshot.last_included_term, snapshot.last_included_index
        change = snapshot.last_included_index if snapshot.configuration != first else 0
    for index, entry in enumerate(log.records, log.first) if log is not None else ():
        if isinstance(entry, Entry):
            end = max(end, (entry.term, index))
            change = max(change, index) if isinstance(entry.payload, Configuration) else change
    return end, change


def _has_later_client_deadline(service: ServiceSpec, spec: Spec) -> bool:
    """Whether the deadline of some client comes after a member's own."""
    settings: Any = service.settings
    deadlines = (getattr(service.client_settings(client), "request_timeout", 0) for client in spec.clients)
    return max(deadlines, default=0) > request_timeout(settings.election_timeout_shortest)


class RaftMachines(LogMachines):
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
        **dict.fromkeys(("max_in_flight", "learner_rounds"), SOME),
        **dict.fromkeys(("max_batch_bytes", "max_in_flight_bytes"), Range(1_024, COUNT.most)),
    }

    def server(self, name: str, nodes: tuple[str, ...], settings: RaftSettings) -> Factory:
        """A node that is not in `nodes` is outside the configuration until it is added."""
        machine = EtcdMachine if imitates_etcd(settings) else RaftMachine
        return partial(machine, name, Configuration(tuple(sorted(nodes))), settings)

    def in_cluster(self, factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
        """Choose the machines for TCP. A client can ask the servers in turn only if they forward its requests."""
        if not isinstance(factory, partial):
            return factory
        if spec.has_tcp and factory.func in (RaftMachine, EtcdMachine):
            expires = spec.rules.answers_expired and _has_later_client_deadline(service, spec)
            if spec.rules.checks_reconfiguration:
                return partial(StrictReturningMachine if expires else StrictMachine, *factory.args)
            expiring = ReturningMachine if spec.rules.repeats_unproposed else ExpiringMachine
            return partial(expiring if expires else MemberMachine, *factory.args)
        if factory.func is LogClient:
            *_, settings = factory.args
            if settings.round_robin and getattr(service.settings, "forward_requests", False):
                on_tcp = OperatorsClient if spec.rules.changes_voters else GrpcClient
                return partial(on_tcp if spec.has_tcp else RoundRobinClient, *factory.args)
        return factory

    def validate(self, table: Table, settings: Record, nodes: tuple[str, ...]) -> None:
        super().validate(table, settings, nodes)
        if isinstance(settings, RaftSettings):
            check_election_timeout(table, settings.election_timeout_shortest, settings.election_timeout_longest)

    def preset(self, preset: PresetSpec) -> Sequence[Save | Append | Trim]:
        """A log with these entries, none of which is known to be committed."""
        entries = tuple(Entry(term, payload) for _, term, payload in preset_entries(preset))
        return (Save("hard_state", HardState(preset.current_term)), Append("log", 1, entries))

    def after_wipe(self, world: World, service: str, node: str) -> Factory:
        """Tell the server up to which index it must catch up to know the members, by the newest log on any disk."""
        disks = (world.node(name).disk.saved(service) for name in world.names)
        factory: Any = world.node(node).factories[service]
        _, joins_at = max(_last_change(saved, factory().state.configuration) for saved in disks)
        return partial(factory, joins_at=joins_at)


class RaftMessaging(Messaging):
    sayings = "playground.systems.raft.narration.messages"
    types = (
        *get_args(Message),
        *(Connect, Connected, GoAway, RequestTimedOut, NotProposed, AnswerSent),
        *(OpenStream, LinkHeartbeat, Disconnected, ConnectionReset),
    )
    log = RaftLog

    def term_of(self, message: Record) -> int | None:
        return message.term if isinstance(message, AppendEntries) else None


class RaftInspection(MembersInspection):
    roles = ("leader", "follower", "candidate", "pre_candidate")
    state = RaftState
    narrator = RaftNarrator
    holders = staticmethod(LogHolders)
    section = staticmethod(vacancy_section)

    def status(self, world: World, service: str) -> tuple[str, ...]:
        views = log_views(world, service).items()
        return tuple(f"{node}: {view.role} of term {view.term}, committed {view.commit_index}" for node, view in views)


class RaftChecking(LogChecking):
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
        from playground.systems.raft.checks.invariants import RaftProtocolInvariants

        return (
            AlwaysTrue(RaftInvariants(world, service.name)),
            SameStore(service.name),
            OneCopy(history),
            RaftProtocolInvariants(world, service.name),
        )

    def last_resort(self, session: Running, service: str) -> bool:
        """If too many members cannot start, the others go on alone, as with etcd's --force-new-cluster."""
        state = session.state(service)
        if not (isinstance(state, RaftState) and state.needs_force):
            return super().last_resort(session, service)
        session.do(state.removal, "the settle phase")
        return True

    def repair_time(self, world: World, service: str) -> int:
        """Without `fast_backup`, a leader may go back through its whole log, one entry for each round trip."""
        machines = (world.machine(name, service) for name in world.names)
        slow = (
            machine.state
            for machine in machines
            if isinstance(machine, RaftMachine) and not machine.state.settings.fast_backup
        )
        return max(
            ((server.log.last_index - server.log.base_index) * server.settings.heartbeat_interval for server in slow),
            default=0,
        )


class RaftFaultModel(LogFaultModel):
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
        """Without both extensions, one deaf server can stop a majority (Howard and Abraham 2020).

        Without `fast_backup`, a leader needs a round trip for each entry that a follower lacks, and no timeout
        bounds that.
        """
        is_live = settings.pre_vote and settings.check_quorum and settings.leader_stickiness and settings.fast_backup
        return settings.election_timeout_longest if is_live else None

    def reaction_time(self, service: ServiceSpec) -> int:
        client: Any = service.client
        return super().reaction_time(service) + int(client.request_timeout)

    def cure(self, service: ServiceSpec, exposure: Exposure) -> Cure | None:
        """No setting makes up for a majority."""
        return Cure() if exposure.keeps_majority(exposure.members) else None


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
    replicas="playground.systems.raft.narration.one_key",
    typed_client="playground.systems.raft.typed_client",
    demo=Demo(
        workload=DEMO, showing=Showing(place=2, workload=KvWorkload(keys=3, get=1, cas=0, append=0, start=250_000))
    ),
)
