"""What led to what in a run: the graph of causes, the answer to "why?", and space-time diagrams.

Start with `graph`, which replays a stretch of a run and links its turns. `why` finds the point to explain, if
necessary with `probes`, and `chains` walks back from it. `summary` shortens the answer, and `diagram` draws it.
`stretch` chooses the keyframe from which the screen traces.

A run records no causes, so all of this costs nothing until somebody asks. Nothing here imports a system.
"""
