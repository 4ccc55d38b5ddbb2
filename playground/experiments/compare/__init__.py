"""Compares the records of an experiment, for `run --compare`, `--seeds` and `playground diff`.

Start with `differences`, which arranges their metrics as rows. `comparison_rows` chooses and orders the rows,
`comparison_table` formats them, and `comparison_layout` fits them into a terminal. `comparison_document` builds the
report, to which `review` and `comparison_answer` add what a design review needs.
"""
