"""Carries out the steps of a scenario, a chaos script or a lesson on a session.

    script               runs the steps in order, with loops and random faults beside them
    state                what a running script knows
    line                 a step with its place in the file, and its result
    actions              carries out a step's commands, and ends the faults that have a duration
    expect_and_wait      the steps "expect", "wait until" and "sometimes"
    loops_and_triggers   the steps "every" and "when ... changes", and the playing of random faults
    rolling_restart      the step "rolling restart"
    show                 the step "show"
    follow               the word "follow" before a command
    claims               records each step's result, and words those that have failed
    readings             what the steps have seen, for the report
    request_outcomes     whether the requests of the steps have ended as they should
    saved_steps          recognizes the steps that were saved from a recording

Start with `script`. A step's grammar is in playground/language.
"""

# mypy: implicit-reexport
lazy from .actions import until_elected
lazy from .claims import expectations, failed_steps, should_say_refused, which_step
lazy from .evaluated_steps import EvaluatedStep, open_questions, parts_of
lazy from .follow import FollowedCommand, followed_lines, with_time_to_follow, without_follow
lazy from .length import Schedule, length_of, schedule_of
lazy from .request_outcomes import StepRequest
lazy from .requested_changes import is_administrative
lazy from .saved_steps import marked_as_saved
lazy from .script import Script
lazy from .show import VALUE_PLACEHOLDER
lazy from .state import GRID, LONGEST_WAIT
