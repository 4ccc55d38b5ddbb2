"""The report of `playground run`, for the screen at the end of a scenario or of a saved run.

`ending` takes what is needed from the live run. `conclusion` plays it again with all checks, and picks the lines.
"""
