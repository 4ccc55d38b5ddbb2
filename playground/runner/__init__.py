"""Plays a scenario, and returns its `RunRecord`.

    run             ties the steps, the random faults and the checkers together
    expectations    which checks a scenario allows to fail, and how long it waits for recovery
    settling        the last phase: all faults are healed, and every service must make progress
    shortcuts       what the runs of a comparison may leave out
    recording_only  runs a scenario without checkers and meters, for its recording
    evidence        whether a run has seen enough for a pass
    background      the services that a brief report leaves out
    account         the part of the record with the setup, the typed requests and what the steps confirmed
    scoreboard      the part with the services' traffic, and the table of "compare = true"
    weaknesses      tells a design's documented weaknesses from bugs
    suspects        finds out by further runs which of several weaknesses has done the harm
    leaving_out     plays a run again without some of its faults
    assumptions     what a run of production has assumed, given the `run_facts`

Start with `run`.
"""

# mypy: implicit-reexport
lazy from .account import account_of, setup_of
lazy from .assumptions import CLIENT_LINKS, first_of_each_topic
lazy from .background import in_background
lazy from .evidence import (
    ProgramWatcher,
    earned,
    evidence_of,
    refuse_gap,
    refuse_gaps,
    requires_evidence,
    with_evidence_verdict,
)
lazy from .expectations import check_names, expectations_for_replay, expected, refuse_unknown_checks
lazy from .leaving_out import Rerun, repeat_on_existing_nodes
lazy from .recording_only import recording_of
lazy from .run import Run, client_warnings, has_overview, is_fault, is_simulated, played, sections_of
lazy from .shortcuts import exposes_loss, may_end_early, may_lose_writes, needs_invariants
lazy from .suspects import with_suspects_tested
lazy from .weaknesses import reports_loss
