"""Scenarios, and how they are read, played and reported. Each package imports only those below it.

    reports      a run's result as text, as JSON and on the screen
    playing      Run plays a scenario, and gives a result
    narration    a live run in words: its story, captions, walkthroughs and the console's answers
    scenarios    reads scenarios and chaos scripts, and varies their settings
    advice       what to type in place of a line that is refused
    chaos        random faults
    steps        carries out the steps of a script
    conditions   answers questions, and so evaluates the conditions of "expect" and "wait until"
    checking     a session with its checkers and meters
    incidents    the record of a run's outages, with their faults and failed requests, which every view reads
    commands     what a command does to the cluster, and what it leaves undone

Start with `playing`, and its module "run". Nothing here imports a system.
"""
