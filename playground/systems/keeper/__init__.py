"""The keeper as a system of the playground: its commands, questions, checks and report.

Start with `system`, which builds the machines of `algorithms.keeper` and names the other parts. `lookup` finds roles
and trees in a world, `workload` keeps the clients busy, and `zookeeper` serves real clients. Nothing here knows another
system's package or the screen.
"""
