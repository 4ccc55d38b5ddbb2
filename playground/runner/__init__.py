"""Plays a scenario, and returns its `RunRecord`.

    run             ties the steps, the random faults and the checkers together
    expectations    which checks a scenario allows to fail, and how long it waits for recovery
    settling        the last phase: all faults are healed, and every service must make progress
    shortcuts       what the runs of a comparison may leave out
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
