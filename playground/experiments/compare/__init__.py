"""Compares the metrics of several configurations, for `run --compare`, `--seeds` and `playground diff`.

Start with `differences`, which reads each run and decides which differences are significant. `comparison_rows` chooses
and orders the rows, `comparison_table` formats them, and `comparison_layout` fits them into a terminal.
"""
