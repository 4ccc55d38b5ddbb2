"""Tools that run a cluster many times: to compare settings, to find a failure, and to make it small.

An `experiment` runs variants under the same seeds, and keeps their records. `during_faults` measures them over a common
time, and `significance` decides which differences are real. Four packages present such records: `compare` puts
configurations side by side, `each_fault` finds the single failures that take a cluster down, `blame` finds the faults
that an impact needs, and `what_if` states the gravest difference between two runs of the dashboard.

`sweeps` tries many seeds, `model_checking` tries every order of events, and `shrinking` reduces a failure. `own_nodes`
is the fast random search of a user's class. Both searches repeat what they find through a `director`. `hunt`,
`kill_matrix` and `coverage` measure how well this works. `placement` compares ways to place keys.

Start with `experiment`, or with `sweeps`. Nothing here imports a system.
"""

# mypy: implicit-reexport
lazy from . import blame, compare, each_fault, model_checking, placement, shrinking, sweeps, what_if
lazy from .causes import CONSEQUENCES, OF_CONSENSUS, cause_of, failed_checks, is_minor, new_causes, refuse_empty
lazy from .coverage import Coverage, guided, reached
lazy from .director import Director
lazy from .experiment import Column, Experiment, Variant, unjudged
lazy from .failure_description import (
    DUPLICATE,
    LATE_MESSAGE,
    POWER_LOSS,
    RESTARTED,
    Attributes,
    Fact,
    FailureDescription,
    Timers,
    ToldStep,
)
lazy from .hunt import HuntResult, Method, ablated, hunt_all, refuse_bad
lazy from .kill_matrix import heat_lines, heat_map, row, summary
lazy from .own_nodes import SIZES, USUAL_STEPS, Counterexample, Searched, can_search, search_node
lazy from .significance import LEAST_LAG
lazy from .stored_story import save_with_story, story_of
