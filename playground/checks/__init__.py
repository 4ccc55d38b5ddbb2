"""Checkers of histories, and what the checkers of all systems share.

`histories` reads and writes histories, `models` says what their operations mean, and the modules here decide whether
a history is linearizable and show why not. Nothing here needs a running cluster.

Start with `linearizability`. `verdict` has the result of any check, `evidence` what it has seen, and `decision` the one
rule that makes a pass of them.
"""

# mypy: implicit-reexport
lazy from . import log_anomalies
lazy from .amnesia import Amnesia
lazy from .calls import call_in, client_of, queued_commands, services_with
lazy from .decision import EXIT_CODES, NO_PROPERTY, Decision, Outcome, decide
lazy from .drawing import Proof, describe_operation, these
lazy from .evidence import (
    LEADER,
    MOST_REMARKS,
    NO_LEADER,
    PEER_MESSAGE,
    REQUEST,
    Evidence,
    Remark,
    Seen,
    answered,
    heard,
    leaders,
)
lazy from .findings import Excuse, FailedCheck, Findings
lazy from .general.disks import Held
lazy from .harm import EXAMPLE_STAYS, TRACED_KEY, Harm, StaleRead, TracedLoss
lazy from .histories import edn
lazy from .histories.columns import ETCD_LOG
lazy from .histories.formats import EDN, JSON_LINES, LOG
lazy from .histories.history import (
    Argument,
    Compound,
    Details,
    HistoryRecorder,
    Key,
    KvTranslator,
    NotDone,
    Operation,
    OperationTranslator,
    Value,
    without_result,
)
lazy from .histories.lines import write_event, write_histories, write_lines
lazy from .histories.reader import History, read_history
lazy from .histories.stores import StoreFacts, history_in, stated_beside
lazy from .histories.values import BadLine, plain
lazy from .history_result import HistoryResult, Terms
lazy from .holds import WORST_FIRST, Holds, Verdict, as_verdict, worst
lazy from .invariants import GUARANTEE, INVARIANTS, Derived, ProtocolInvariants, sent, source_of
lazy from .model import value_text
lazy from .models.catalogue import ALIASES, check, check_operations, model_named, own_model
lazy from .models.guessing import guess
lazy from .models.kafka import REBALANCES
lazy from .models.own import OwnModel, load_model
lazy from .picture import operations_svg, results_html, results_svg
lazy from .search import never
lazy from .stale_reads import READS, WRITES, StaleReads
lazy from .transactions.levels import level_named, weaker
lazy from .verdict import (
    LINEARIZABILITY_GUARANTEE,
    LINEARIZABLE,
    MAX_FINDINGS,
    CheckResult,
    Finding,
    Lead,
    in_total,
    linearizability_result,
    with_guarantees,
)
