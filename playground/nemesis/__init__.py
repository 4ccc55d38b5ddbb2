"""Random faults, for every subject: a built-in system, a plug-in, a user's node or program, a served cluster.

    fault_kinds   the one table of faults: what each hits, and which commands begin and end it
    profiles      the records of weights and lengths that `--profile` names
    fitting       adapts a profile to what a script states, and to real timeouts
    subject       what is under test, what it is built to survive, and what can be aimed at
    drawing       what a seed draws before its faults begin: their kinds and rates, and the cluster
    picker        the random choices of a run: times, victims, amounts
    injector      begins and ends faults, within what the scenario permits
    timetable     the queue of the faults that have yet to end
    schedule      puts these together: `random_faults` is the way in
    tally         what a run has really injected

A profile names one of the schedules, which decide only when to strike and whom: `uniform`, `swarm`, `sequences`,
`rounds`, `programs` and `peers`. They yield plain commands with the names of nodes, so a recording replays alone.

Jepsen calls this part of a test its nemesis. Start with `profiles`, then read `injector`.
Nothing here imports a system.
"""
