"""The ring store as a system of the playground: its commands, questions, checks and report.

Start with `system`, which builds the machines of `algorithms.ring` and names the other parts. `lookup` finds the table
and the copies of a key in a world, and `movement` counts what a change of members moves.
`holders` reads who holds what, and `narration` has the wording.
Nothing here knows another system's package or the screen.
"""
