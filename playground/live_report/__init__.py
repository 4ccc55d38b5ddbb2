"""Builds the record of a run that is on the screen, so that the dashboard can show what its report would state.

`so_far` reads the live recorder while the run is in progress. At the last step, `ending` takes what is needed from the
run, and `conclusion` runs it again with all checks.
"""
