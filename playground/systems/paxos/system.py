"""`SYSTEM`: how the playground builds, asks, inspects, checks and disturbs Multi-Paxos."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any, get_args

from algorithms.ballots import Ballot, quorums_of, why_broken
from algorithms.machine import Append, Record, Save, Saved
from algorithms.paxos.machine import PaxosMachine
from algorithms.paxos.messages import Accept, AcceptorState, Configuration, Heartbeat, Message, Proposal, Snapshot
from algorithms.paxos.settings import PaxosSettings
from algorithms.paxos.view import PaxosView
from nodes.node import Factory
from nodes.world import World
from playground.checks.histories.history import HistoryRecorder
from playground.checks.invariants import INVARIANTS
from playground.checks.verdict import LINEARIZABLE
from playground.io.ranges import NODES, Range
from playground.session.plugin.system import (
    Checker,
    Demo,
    Messaging,
    Showing,
)
from playground.session.workload import KvWorkload
from playground.systems.paxos.checks import NAMES, PaxosChecker
from playground.systems.paxos.checks.watcher import PaxosWatcher
from playground.systems.paxos.narration.event_log import PaxosLog
from playground.systems.paxos.narration.report import PaxosLedger, section_of
from playground.systems.paxos.narration.what_happened import PaxosNarrator
from playground.systems.paxos.state import PaxosState
from playground.systems.replicated.checks.agreement import SAME_STORE
from playground.systems.replicated.checks.checker import OneCopy, SameStore
from playground.systems.replicated.holders import LogHolders
from playground.systems.replicated.lookup import log_views
from playground.systems.replicated.system import (
    DEMO,
    RANGES,
    LogChecking,
    LogFaultModel,
    LogInspection,
    LogMachines,
    check_election_timeout,
    preset_entries,
    store_on_a_log,
)

if TYPE_CHECKING:
    from playground.io.tables import Table
    from playground.session.spec import PresetSpec, ServiceSpec


def _last_change(saved: Saved, alpha: int) -> int:
    """The last slot on a disk for which acceptors count that were replaced; 0 if there is none."""
    snapshot = saved.cell("snapshot")
    log = saved.journal("log")
    proposals = [record for record in (log.records if log is not None else ()) if isinstance(record, Proposal)]
    slots = [proposal.slot + alpha - 1 for proposal in proposals if isinstance(proposal.value, Configuration)]
    if isinstance(snapshot, Snapshot):
        slots += [config.slot - 1 for config in snapshot.configurations]
    known = max((proposal.slot for proposal in proposals), default=0)
    return min(max(slots, default=0), max(known, snapshot.last_included_slot if isinstance(snapshot, Snapshot) else 0))


class PaxosMachines(LogMachines):
    settings = PaxosSettings
    ranges = {
        **RANGES,
        "alpha": Range(1, 1_000),
        **dict.fromkeys(("phase_1_quorum", "phase_2_quorum"), Range(0, NODES.most)),
    }

    def server(self, name: str, nodes: tuple[str, ...], settings: PaxosSettings) -> Factory:
        """A node that is not in `nodes` is outside the configuration until it is added."""
        return partial(PaxosMachine, name, Configuration(tuple(sorted(nodes))), settings)

    def validate(self, table: Table, settings: Record, nodes: tuple[str, ...]) -> None:
        super().validate(table, settings, nodes)
        if not isinstance(settings, PaxosSettings):
            return
        check_election_timeout(table, settings.election_timeout_shortest, settings.election_timeout_longest)
        quorums = quorums_of(len(nodes), settings.phase_1_quorum, settings.phase_2_quorum)
        reason = why_broken(len(nodes), quorums)
        if reason and not settings.allow_broken_quorums:
            key = "phase_2_quorum" if table.has("phase_2_quorum") else "phase_1_quorum"
            raise table.wrong(key, f"{reason}; allow_broken_quorums = true permits this for a lesson")

    def preset(self, preset: PresetSpec) -> tuple[Save, Append]:
        """An acceptor that has accepted these values. Terms are the rounds of ballots, of a proposer that is gone."""
        proposals = tuple(Proposal(slot, Ballot(term, "preset"), value) for slot, term, value in preset_entries(preset))
        return Save("acceptor", AcceptorState(Ballot(preset.current_term, "preset"))), Append("log", 1, proposals)

    def after_wipe(self, world: World, service: str, node: str) -> Factory:
        """Tell the server which slots it must learn to know the acceptors, by what the other disks hold."""
        factory: Any = world.node(node).factories[service]
        disks = (world.node(name).disk.saved(service) for name in world.names)
        return partial(factory, joins_at=max(_last_change(saved, factory().state.settings.alpha) for saved in disks))


class PaxosMessaging(Messaging):
    sayings = "playground.systems.paxos.narration.messages"
    types = get_args(Message)
    log = PaxosLog

    def term_of(self, message: Record) -> int | None:
        """The round of the leader's ballot."""
        return message.ballot.round if isinstance(message, Heartbeat | Accept) else None


class PaxosInspection(LogInspection):
    roles = ("leader", "follower", "preparing", "outsider")
    state = PaxosState
    narrator = PaxosNarrator
    holders = staticmethod(LogHolders)
    section = staticmethod(section_of)

    def status(self, world: World, service: str) -> tuple[str, ...]:
        views = log_views(world, service).items()
        return tuple(
            f"{node}: {view.role}, promised {view.promised}, chosen up to {view.commit_index}"
            for node, view in views
            if isinstance(view, PaxosView)
        )

    def ledger(self, world: World, service: str, clients: tuple[str, ...]) -> PaxosLedger:
        return PaxosLedger(world, service)


class PaxosChecking(LogChecking):
    names = (*NAMES, SAME_STORE, LINEARIZABLE, INVARIANTS)
    durability = NAMES
    planted_bugs = "playground.systems.paxos.checks.planted_bugs"
    watcher = staticmethod(PaxosWatcher)

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        from playground.systems.paxos.checks.invariants import PaxosInvariants

        return (
            PaxosChecker(world, service.name),
            SameStore(service.name),
            OneCopy(history),
            PaxosInvariants(world, service.name),
        )


class PaxosFaultModel(LogFaultModel):
    races = "playground.systems.paxos.faults.races"
    variations = (
        ("", "reads=log", "reads=lease lease_drift_bound=50ms", "pre_prepare=false leader_stickiness=false"),
        ("max_batch=2",),
        ("alpha=8",),
        ("client.request_timeout=400ms",),
        ("election_timeout_longest=180ms",),
        ("snapshot_after=10 keep_slots=2",),
    )
    rare_variations = (
        ("heartbeat_channel=true",),
        ("max_sessions=3",),
        ("alpha=2",),
        ("max_kept_slots=5",),
        ("check_quorum=false",),
        ("client.try_timeout=20ms",),
    )
    small_variations = (
        ("", "snapshot_after=4 keep_slots=1", "snapshot_after=12 keep_slots=4"),
        ("", "snapshot_chunk=65536"),
        ("", "alpha=2"),
        ("", "", "pre_prepare=false"),
        ("", "", "", "", "max_sessions=1"),
    )

    def election_timeout(self, settings: PaxosSettings) -> int | None:
        """A majority is enough if quorums are majorities, and if a deaf server can neither lead on nor disturb."""
        is_live = settings.pre_prepare and settings.check_quorum and settings.leader_stickiness
        is_flexible = settings.phase_1_quorum or settings.phase_2_quorum
        return settings.election_timeout_longest if is_live and not is_flexible else None


SYSTEM = store_on_a_log(
    "Paxos",
    name="paxos",
    machines=PaxosMachines(),
    messaging=PaxosMessaging(),
    inspection=PaxosInspection("Paxos"),
    checking=PaxosChecking(),
    fault_model=PaxosFaultModel(),
    capacity="playground.systems.paxos.capacity",
    following="playground.systems.paxos.narration.request_walkthrough",
    demo=Demo(workload=DEMO, showing=Showing(place=4, workload=KvWorkload(keys=3, append=0, rate=3, start=200_000))),
)
