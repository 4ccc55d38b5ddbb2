"""The record of a run, as frozen values. It is all that reports, comparisons and exported pages may read.

    run_record      `RunRecord`: the verdict, the checks, the metrics and the findings of one run
    overview        its measured part, which the dashboard also has for a run in progress
    service_record  one service's part; `Metric`, `ServiceFinding`, and the `Reporting` with which a system adds its own
    metrics         derives the labelled metrics
    findings        derives the impacts that a headline and a comparison must state
    figures         the totals of one service, in which None means "not measured"
    experience      the requests and outages of one service; `topics` divides them, and `request_stats` counts any group
    end_state       the servers at the last step
    fault_spans     when each fault was active; `fault_parts` has its effect on each node and link
    account         the script: its setup, its commands with their answers, and what its steps showed
    weaknesses      the documented weaknesses that explain failed checks
    real_clients    the clients that connected from outside

Four packages work on these values. Each imports only the earlier ones, so no cause or sentence can change a metric:

1. `measured` has what was down, and when.
2. `explain` gives those times their causes.
3. `incidents` relates them to the faults and the failed requests.
4. `words` makes labels and sentences of all that.

Nothing here observes a session; playground/meters does. Start with `run_record`.
"""

# mypy: implicit-reexport
lazy from .account import (
    COLUMNS,
    Account,
    AnswerCaption,
    Moment,
    Reply,
    ReportBlock,
    RunSetup,
    StepKind,
    WalkBlock,
    traffic_rows,
)
lazy from .end_state import UP, EndState
lazy from .experience import Experience, experience_of_topic, unexplained_lags
lazy from .explain.causes import main_cause, overloads_in, phases_of_outage
lazy from .explain.periods import gravest_periods, lasting_shards
lazy from .explain.step_load import SHORTEST, StepLoad, load_in
lazy from .fault_parts import stopped_nodes
lazy from .fault_spans import (
    FaultSpan,
    Removal,
    Trigger,
    command_label,
    fault_spans_of,
    fault_times,
    has_span,
    long_enough_to_test,
    repair_spans,
    span_of,
    with_events,
)
lazy from .figures import (
    CausePhase,
    Cost,
    GroupFigures,
    LoadWindow,
    Outage,
    Overload,
    Period,
    ServiceFigures,
    TopicFigures,
    longest_drain,
)
lazy from .findings import (
    OUTAGES,
    as_statement,
    consumer_sentences,
    findings_of,
    harm_sentence,
    is_risk,
    lasting_harm_in,
    loss_clauses,
    stale_reads_sentence,
    stuck_consumers,
)
lazy from .incidents.building import incidents_of
lazy from .incidents.fault_index import FaultIndex, repeated_faults
lazy from .incidents.group_record import (
    GROUP,
    GroupIncident,
    GroupIncidentKind,
    GroupRecord,
    has_open_pause,
    unread_times,
)
lazy from .incidents.latency import LatencyRise, latency_rises
lazy from .incidents.ranking import COMMIT_DISCOUNT, Impact, Weight, total_impact
lazy from .incidents.record import Incident, IncidentKind, Incidents, record_since, worst_first
lazy from .measured.diagnosis import MOST_DIAGNOSES, ClientTimeout, Diagnoses, Diagnosis, ObstacleLog
lazy from .measured.history import PAUSE, Quality, RequestHistory, Spans, spans_of
lazy from .measured.intervals import (
    NEARLY_ALL,
    Interval,
    Part,
    by_part,
    covered,
    extents,
    gaps_in,
    joined,
    times_of,
    within,
)
lazy from .measured.latencies import Latencies, Percentile, percentile
lazy from .measured.load import FULL, TICK, Congestion, LoadLog, PresentLoad, Sample
lazy from .measured.moves import added_up, by_holding, expired_sessions, net_hand_overs, part_of
lazy from .measured.requests import DEADLINE, End, Kind, OpenRequest, Request, RouteObstacle
lazy from .measured.service_context import MANY, SEVERAL, ServiceContext, TopicTraffic
lazy from .measured.summary import (
    OutageLog,
    down_throughout,
    is_missing_from_outages,
    kind_of,
    longest_of,
    named,
    peak_of,
    present_outage,
    summary,
)
lazy from .metrics import (
    ELECTIONS,
    EXPIRED,
    FAILED,
    OUTAGE,
    RANGES,
    REQUESTS,
    SHARDS_DOWN,
    SLOW,
    STARTED_AT,
    STILL_DOWN,
    count_metric,
    declared_metric,
    impact_in,
    longest_outage,
    metrics_of,
    range_metric,
)
lazy from .overview import Overview
lazy from .real_clients import ClientReport
lazy from .request_stats import (
    MIN_FAILURE_GAP,
    MIN_LATENCY_GAP,
    MIN_LATENCY_RATIO,
    RequestStats,
    differ,
    is_slower,
    stats_of,
)
lazy from .run_record import (
    EXERCISED,
    IDLE_CORE,
    LIVENESS,
    NETWORK,
    STEPS,
    LeaderTerm,
    RunRecord,
    Stats,
    outcome_of,
    without_background,
)
lazy from .service_record import (
    CLIENT,
    DURING,
    FAULT,
    OCCURRENCE,
    SERVICE,
    Labels,
    Metric,
    Reporting,
    ServiceFinding,
    ServiceRecord,
    part_in,
    reporting_of,
)
lazy from .topics import (
    TOPIC,
    acknowledged_at,
    log_of,
    lost_by_shard,
    percentile_of,
    requests_to,
    shards_by_client,
    shards_by_topic,
    topic_figures,
    with_losses_by_topic,
)
lazy from .weaknesses import (
    HANGING,
    HARMS,
    LOST,
    MAY_FAIL,
    SKIPPED,
    STALE,
    DesignFinding,
    Suspect,
    Syntax,
    explanation_of,
    harm_of_check,
    may_fail_line,
)
lazy from .words.groups import group_title, unread_duration, unread_phrases
lazy from .words.impact import MOST_TOPICS, ServiceImpact, topics_of, unaffected_sentences
lazy from .words.labels import (
    AT_LEAST,
    MEASURES,
    SIGNS,
    TIMES,
    adds_nothing,
    are_only_late,
    has_load_row,
    legend_of,
    legend_width,
    measure_of,
    numbers_of,
    percent_text,
    time_range,
    value_of,
    written,
)
lazy from .words.load import (
    busiest_sentence,
    lasting_overload,
    load_headline,
    of_load,
    step_sentences,
    transfer_sentences,
)
lazy from .words.moves import (
    AT_ONCE,
    FEW,
    REASSIGNMENT,
    Dated,
    MoveOptions,
    balance_sentences,
    dated_moves,
    expired_sentence,
    has_reassignment,
    has_spare_consumers,
    idle_words,
    moved_sentence,
    with_time,
)
lazy from .words.outages import NO_CAUSE, NOTICEABLE, extent_of, instant, main_phases, of_period, what_is_down
lazy from .words.sentences import (
    RecordedOutages,
    behind_words,
    drain_words,
    end_to_end_words,
    format_unavailability,
    held_back_words,
    of_held_back,
    of_misread,
    of_requests,
    of_stayed_down,
    of_unread,
    sentences_of,
    what_stopped,
)
