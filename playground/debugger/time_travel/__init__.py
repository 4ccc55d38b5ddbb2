"""Moving in a run's time, and comparing two runs.

The simulation cannot run backwards. Start with `keyframes`, which reaches an earlier moment by playing forward from a
saved state. `branches` keeps the old future when a command is given in the past, and `comparison` finds where two runs
part. Nothing here knows the screen; its keys for time are in `tui.control.travel`.
"""
