"""What led to what in a run: the graph of causes, the answer to "why?", blame, and space-time diagrams.

Start with `graph`, which replays a stretch of a run and links its turns. `why` finds the point to explain, if
necessary with `probes`, and `chains` walks back from it. `summary` shortens the answer, and `diagram` draws it.
`blame` needs no graph: it plays the run again with changes. So does `harm`, for a run without a violation, and
`harm_table` words what it finds. `stretch` chooses the keyframe from which the screen traces.

A run records no causes, so all of this costs nothing until somebody asks. Nothing here imports a system.
"""
