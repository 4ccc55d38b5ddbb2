"""The brokers as a system of the playground: their commands, questions, checks and report.

Start with `system`, which builds the machines of `algorithms.broker` and names the other parts. `lookup` finds leaders
and groups in a world; `checks` and `state` both build on it. `narration` has the wording. Nothing here knows another
system's package or the screen.
"""
