"""The keeper as a system of the playground: its commands, questions, checks and report.

Start with `system`, which builds the machines of `algorithms.keeper` and names the other parts. `lookup` finds roles
and trees in a world, and `workload` keeps the clients busy. `narration` has the wording. Nothing here knows another
system's package or the screen.
"""
