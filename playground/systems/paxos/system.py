"""Registers Multi-Paxos with the playground, as the plug-in `SYSTEM`.

The algorithm is in `algorithms.paxos`. This module connects it to the simulator with one class for each part of the
plug-in interface: creating servers, describing messages, reading state, checking correctness, and varying settings in
random tests. What all key-value stores on a replicated log share comes from `playground.systems.replicated`, and the
base classes in `playground.system_api` document the attributes.

A *slot* is a position in the log. A *configuration* is a set of acceptors: one that is chosen in slot i takes effect in
slot i + `alpha`. An *acceptor* is a server that votes. A *ballot* is a round number with the name of its proposer, and
corresponds to a term in Raft. The parts are stateless, because a cluster may run several Paxos services. Attributes
that hold a dotted path name a module that is imported only when it is needed.
"""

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
from playground.checks import INVARIANTS, LINEARIZABLE, HistoryRecorder
from playground.io import NODES, Range
from playground.model import KvWorkload
from playground.system_api import Checker, Demo, Messaging, Showing
from playground.systems.paxos.checks import NAMES, PaxosChecker
from playground.systems.paxos.checks.watcher import PaxosWatcher
from playground.systems.paxos.narration.event_log import PaxosLog
from playground.systems.paxos.narration.report import PaxosLedger, section_of
from playground.systems.paxos.narration.what_happened import PaxosNarrator
from playground.systems.paxos.state import PaxosState
from playground.systems.replicated import (
    DEMO,
    RANGES,
    SAME_STORE,
    LogChecking,
    LogFaultModel,
    LogHolders,
    LogInspection,
    LogMachines,
    OneCopy,
    SameStore,
    check_election_timeout,
    log_views,
    preset_entries,
    store_on_a_log,
)

if TYPE_CHECKING:
    from playground.io import Table
    from playground.model import PresetSpec, ServiceSpec


def _last_slot_of_old_acceptors(saved: Saved, alpha: int) -> int:
    """Return the last slot on one disk that belongs to a configuration that was later replaced; 0 if there is none.

    A disk has the accepted proposals in its journal "log", and possibly a snapshot of the slots before them.
    """
    snapshot = saved.cell("snapshot")
    log = saved.journal("log")
    records = log.records if log is not None else ()
    proposals = [record for record in records if isinstance(record, Proposal)]

    # Each configuration ends in the slot before its successor takes effect.
    end_slots = [proposal.slot + alpha - 1 for proposal in proposals if isinstance(proposal.value, Configuration)]
    last_saved_slot = max((proposal.slot for proposal in proposals), default=0)
    if isinstance(snapshot, Snapshot):
        end_slots += [configuration.slot - 1 for configuration in snapshot.configurations]
        last_saved_slot = max(last_saved_slot, snapshot.last_included_slot)

    # A configuration can end up to `alpha` slots after the change, which may be beyond what this disk has.
    last_old_slot = max(end_slots, default=0)
    return min(last_old_slot, last_saved_slot)


class PaxosMachines(LogMachines):
    """Creates the state machines of Paxos servers, and validates their settings."""

    settings = PaxosSettings
    ranges = {
        **RANGES,
        "alpha": Range(1, 1_000),
        # A quorum size of 0 means a majority.
        "phase_1_quorum": Range(0, NODES.most),
        "phase_2_quorum": Range(0, NODES.most),
    }

    def server(self, name: str, nodes: tuple[str, ...], settings: PaxosSettings) -> Factory:
        """Return a factory for a server. A node that is not in `nodes` is no acceptor until it is added."""
        return partial(PaxosMachine, name, Configuration(tuple(sorted(nodes))), settings)

    def validate(self, table: Table, settings: Record, nodes: tuple[str, ...]) -> None:
        """Raise an error for invalid election timeouts, or for unsafe or unreachable quorums that were not allowed.

        This is called for both server and client settings. `table` is the user's input, in which errors are located.
        """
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
        """Return the disk writes that give an acceptor the preset's entries, as accepted proposals, before it boots.

        A preset is a log with which a scenario starts a server. The term of each entry becomes the round of a ballot
        whose proposer, "preset", is not in the cluster.
        """
        proposals = tuple(Proposal(slot, Ballot(term, "preset"), value) for slot, term, value in preset_entries(preset))
        acceptor = AcceptorState(Ballot(preset.current_term, "preset"))
        return Save("acceptor", acceptor), Append("log", index=1, records=proposals)

    def after_wipe(self, world: World, service: str, node: str) -> Factory:
        """Return the factory for a server whose disk was wiped.

        The server no longer knows the current acceptors, so its promise could complete a quorum of a configuration that
        has been replaced. To prevent that, it makes no promise until it or the proposer has learned the log up to
        `joins_at`: the last slot of a replaced configuration on any disk.
        """
        factory: Any = world.node(node).factories[service]
        alpha = factory().state.settings.alpha  # The machine is built only to read its settings.
        disks = (world.node(name).disk.saved(service) for name in world.names)
        joins_at = max(_last_slot_of_old_acceptors(saved, alpha) for saved in disks)
        return partial(factory, joins_at=joins_at)


class PaxosMessaging(Messaging):
    """Describes the Paxos messages for the event log, statistics and message faults."""

    sayings = "playground.systems.paxos.narration.messages"
    types = get_args(Message)
    log = PaxosLog

    def term_of(self, message: Record) -> int | None:
        """Return the round of the ballot in a leader's `Heartbeat` or `Accept`; None for other messages."""
        return message.ballot.round if isinstance(message, Heartbeat | Accept) else None


class PaxosInspection(LogInspection):
    """Reads the state of a Paxos service for the dashboard, reports and scripts."""

    roles = ("leader", "follower", "preparing", "outsider")
    state = PaxosState
    narrator = PaxosNarrator
    holders = staticmethod(LogHolders)  # Reads which node stores what.
    section = staticmethod(section_of)  # Builds the service's section of a report.

    def status(self, world: World, service: str) -> tuple[str, ...]:
        """Return one line for each server that is up, with its role, promised ballot and last chosen slot."""
        views = log_views(world, service).items()
        return tuple(
            f"{node}: {view.role}, promised {view.promised}, chosen up to {view.commit_index}"
            for node, view in views
            if isinstance(view, PaxosView)
        )

    def ledger(self, world: World, service: str, clients: tuple[str, ...]) -> PaxosLedger:
        """Create the object that records the service's history for reports."""
        return PaxosLedger(world, service)


class PaxosChecking(LogChecking):
    """Creates the correctness checks of a Paxos service."""

    names = (*NAMES, SAME_STORE, LINEARIZABLE, INVARIANTS)
    durability = NAMES  # Together, the safety checks show that no acknowledged write was lost.
    planted_bugs = "playground.systems.paxos.checks.planted_bugs"
    watcher = staticmethod(PaxosWatcher)  # Checks invariants live, for the dashboard.

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        """Create the checkers of one run: Paxos safety, equal stores, linearizability and internal invariants."""
        # Imported here because the dashboard needs only the watcher, and starts faster without this module.
        from playground.systems.paxos.checks.invariants import PaxosInvariants

        return (
            PaxosChecker(world, service.name),
            SameStore(service.name),
            OneCopy(history),  # Linearizability.
            PaxosInvariants(world, service.name),
        )


class PaxosFaultModel(LogFaultModel):
    """The settings that random testing varies for Paxos, and the conditions under which it must stay available.

    Each row of a table of variations lists alternatives, of which a run draws at most one. An alternative has one or
    more `name=value` settings, with the prefix `client.` for those of clients. Repeating an alternative makes it more
    likely, and an empty string keeps the scenario's value.

    - `variations` and `rare_variations` are drawn only if the scenario sets nothing in the row. The default is always
      one more alternative, and a rare row keeps it in three of four runs.
    - `small_variations` override the scenario in runs with a light load, so that a few dozen requests reach states that
      otherwise need many.
    """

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
        """Return the longest election timeout (us) if any healthy majority can serve clients; otherwise None.

        That requires majority quorums, and that a server which receives no messages can neither stay leader nor disrupt
        the others.
        """
        tolerates_deaf_servers = settings.pre_prepare and settings.check_quorum and settings.leader_stickiness
        has_flexible_quorums = settings.phase_1_quorum or settings.phase_2_quorum
        return settings.election_timeout_longest if tolerates_deaf_servers and not has_flexible_quorums else None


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
    client_panel="playground.systems.paxos.narration.client_panel",
    demo=Demo(
        workload=DEMO,
        # How Paxos appears when no scenario is named. Services are listed in the order of `place`.
        showing=Showing(place=4, workload=KvWorkload(keys=3, append=0, rate=3, start=200_000)),
    ),
)
