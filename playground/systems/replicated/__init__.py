"""The common part of Raft and Multi-Paxos: both keep the same key-value store on a replicated log.

Start with `system`, whose parts each of the two extends. `narration` has the wording that they share.
Other systems borrow from here too, so nothing here may import Raft, Paxos or any other system.

A wiped server cannot tell that it has run before, so the playground tells it about the latest membership change, as an
operator would. It does not campaign, or vote for an outdated log, until it has caught up with that change.
"""

# mypy: implicit-reexport
lazy from .capacity import LogCapacity, LogGauges, acknowledgement, request_cost
lazy from .checks.agreement import SAME_STORE
lazy from .checks.checker import GUARANTEES, OneCopy, SameStore
lazy from .checks.invariants import HEARTBEAT, TIMED_OUT, ReadInvariants
lazy from .checks.replay import replayed
lazy from .checks.tenure import Electorates
lazy from .holders import LogHolders
lazy from .language.verbs import Members, Transfer
lazy from .lookup import in_role, log_state, log_states, log_views
lazy from .narration.client_panel import LogColumn
lazy from .narration.event_log import ReplicatedLog
lazy from .narration.fault_walkthrough import QuorumReaction, why_no_leader
lazy from .narration.messages import REPLICATED
lazy from .narration.quorum_write import Logs, QuorumWrite
lazy from .narration.raft_chapter import raft_chapter
lazy from .narration.report import vacancy_section
lazy from .narration.request_walkthrough import LogFollowing, StoreLogs, Tries, effect_of, holds, label_of, noun_of
lazy from .state import LogSettling
lazy from .system import (
    DEMO,
    RANGES,
    LogChecking,
    LogFaultModel,
    LogInspection,
    LogMachines,
    LogRequests,
    check_election_timeout,
    preset_entries,
    store_on_a_log,
)
