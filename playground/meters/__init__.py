"""Observes a session, and measures what playground/record holds. Measuring changes no run.

Only the `recorder` creates these meters and connects them to a session:

    meter           `ServiceMeter`: the requests and outages of one service, with the running totals in `tally`
    outages         finds what was down, and when; `startup` decides when the boot is over
    measurement     keeps the individual requests, and adds what only the checkers know
    recent          the latest requests, for the screen
    load            the servers' utilization and overloads
    balance         who holds what; `moves` finds what has moved, and what is under-replicated
    recovery        elections, hints and other work of recovery
    group_meter     the history of each consumer group; `consumer_lag` has its metrics
    released_fields the fields of the metrics that only users' programs read

Start with `recorder`, then read `meter`.
"""

# mypy: implicit-reexport
lazy from .balance import BalanceMeter
lazy from .meter import ServiceMeter
lazy from .recorder.base import Recorder
lazy from .recorder.full import (
    LOOK,
    DeferredRecorder,
    FullRecorder,
    assume_presets,
    full_recorder_of,
    has_failed,
)
lazy from .recorder.live import LiveRecorder, LiveService
lazy from .recorder.second_run import SecondRun, breaks_something, second_run
lazy from .recorder.statistics import OperationTotals, Statistics, latencies, leaders_of, unserved
lazy from .recorder.traffic import Traffic
lazy from .recovery import kinds_of_work
