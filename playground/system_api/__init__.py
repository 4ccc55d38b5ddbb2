"""The interface that every system implements, whether it is built in or a plug-in.

`system` has `System` and exports its parts, which are defined in `machines`, `requests`, `inspection`, `checking`,
`faults` and `showing`. `adapter` describes a protocol for real clients, and `speech` formats messages. `registry` finds
systems by name, and `planted_bugs` breaks one rule of an algorithm on purpose.

Start with `system`. The built-in systems import this package, and plug-ins import `playground.plugin` instead.
"""

# mypy: implicit-reexport
lazy from .adapter import Adapter, WithClients, WithWarnings
lazy from .assumptions import CUTS, NO_BATCHING, STARTS, STOPS, Assumption, Hit, ServiceFacts, data_size
lazy from .capacity import IN_TIME, Capacity, busy_client_values, capacity_of, stated
lazy from .checking import (
    AllUp,
    Checker,
    Checking,
    NeverIdle,
    NoWatcher,
    Settling,
    Watcher,
    Weakness,
    WithOvertime,
    erases_disks,
    injects,
)
lazy from .client_panel import KEY, Acks, Operation, PanelColumn, Placement, Replica, column_of
lazy from .cures import Cure, Exposure, for_all_clients
lazy from .faults import FaultDraws, FaultModel, ServiceFaults, write_list
lazy from .followed import Carrier, Followed, Remark, Step, Tone
lazy from .following import (
    LONGEST_NAME,
    NO_LOST_WRITE,
    ONLY_SENT,
    WRITES,
    Following,
    Reaction,
    Tracer,
    Trail,
    notes,
    rule_of,
    said,
    sends,
    shown,
    values,
)
lazy from .inspection import Consumer, Farewell, Holdings, Inspection, Ledger, Messaging, Removed, Section, Welcome
lazy from .machines import VOTERS, Machines, UserCode, Variable
lazy from .planted_bugs.catalogue import (
    PlantedBug,
    all_planted_bugs,
    catalogue,
    chosen,
    description,
    planted_bug,
    with_bug,
)
lazy from .planted_bugs.mutation import Collection, Mutation, Probe, planted, planted_now
lazy from .production import Default, Production, values_of
lazy from .registry import load_system, system_of
lazy from .replicas import DELETED, Extra, Fact, KeyObserver, Request, time_of_day, unquoted_value
lazy from .requests import AtServer, NoWorkloads, Requests, SimulationCost, Unanswered, Workloads
lazy from .running import Done, Running
lazy from .service_log import EarlierNote, Reversal, ServiceNotes
lazy from .showing import Demo, Showing
lazy from .sparing import SparingReaction
lazy from .speech import (
    Flag,
    Saying,
    Sayings,
    Speech,
    Text,
    few,
    holds,
    is_named_response,
    literal,
    numbered,
    shortened_name,
    spelled_out,
    worded,
)
lazy from .spelling import CLIENT, Changes, Notation, Spelling
lazy from .system import System
lazy from .timings import RealTimings
lazy from .vocabulary import Vocabulary
