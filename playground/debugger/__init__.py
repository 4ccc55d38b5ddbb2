"""Tools that explain a run after it has happened.

`time_travel` goes back in time, `why` finds the causes of an event, and `sequence` draws the messages between nodes.
`saved_runs` compares a stored run with its replay, and `sharing` converts a run to a script, a line or a link.
`replicas` follows one key for a lesson.

Start with `time_travel`, whose keyframes the others use. Nothing here imports a system.
"""

# mypy: implicit-reexport
lazy from . import saved_runs, sequence, sharing, time_travel, why
lazy from .determinism import FirstRun
lazy from .event_report import first_violation, story_of, trouble_behind, unmet_calls, what_led, with_evidence
lazy from .replicas import LATEST, KeyState, Replicas
lazy from .stopping import Step, stop_at_breakpoints, stop_in_run, stop_in_story
lazy from .violations import (
    VIOLATION,
    accepted_by,
    checked,
    choose,
    expectations_of,
    fatal_moment,
    violation,
    without_allowances,
)
