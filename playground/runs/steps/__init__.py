"""Carries out the steps of a scenario, a chaos script or a lesson on a session.

    script             runs the steps in order, with loops and random faults beside them
    line               a step with its place in the file
    threads            what runs side by side, and which of it is due next
    actions            carries out a step's commands, and ends the faults that have a duration
    expect_and_wait    the steps "expect", "wait until" and "sometimes"
    claims             the result of each step, and the sentence for those that have failed
    request_outcomes   whether the requests of the steps have ended as they should
    rolling_restart    the step "rolling restart"
    show               the step "show"

Start with `script`. A step's grammar is in playground/session/language.
"""
