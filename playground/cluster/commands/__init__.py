"""What a command does to a running cluster beyond what the session does, and what it leaves undone.

    implied_targets        fills in the service and the client that a line leaves to the screen
    add_and_remove_nodes   adds, removes and shuts down a node for all its services at once
    several                takes `add 3 consumers` apart into single requests
    topology               who can reach whom under the partitions and cuts in force
    standing_faults        which faults are in force, and how one is ended without the others
    halts                  when nodes have stopped without a command
    given_commands         the commands that a person gave, read back from a recording
    descriptions           a command as a short phrase, for reports
    one_move_at_a_time     delays a membership change until the service can accept it
    no_effect              whether a fault changes nothing, and why
    step_warnings          the commands that have done less than they seem to

Scripts and the console share all of this. Start with `add_and_remove_nodes`, whose `carry_out` is the way in.
"""
