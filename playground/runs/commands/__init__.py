"""What a command does to a running cluster beyond what the session does, and what it leaves undone.

    implied_targets        fills in the service and the client that a line leaves to the screen
    add_and_remove_nodes   adds, removes and shuts down a node for all its services at once
    several                takes `add 3 consumers` apart into single requests
    topology               who can reach whom under the partitions and cuts in force
    standing_faults        which faults are in force, and how one is ended without the others
    halts                  when nodes have stopped without a command
    given_commands         the commands that a person gave, read back from a recording
    descriptions           a command as a short phrase, for reports
    fault_spans            from when to when each fault was in force
    fault_parts            what each fault did to each node and link, and for how long
    no_effect              whether a fault changes nothing, and why
    step_warnings          the commands that have done less than they seem to
    circumstances          the facts of a run that tell which assumptions matter
    assumptions            what a run of production has assumed, and what was not measured on the real systems

Scripts and the console share all of this. Start with `add_and_remove_nodes`, whose `carry_out` is the way in.
"""
