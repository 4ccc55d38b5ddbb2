"""Compares the records of an experiment, for `run --compare`, `--seeds` and `playground diff`.

Start with `differences`, which arranges their metrics as rows. `comparison_rows` chooses and orders the rows,
`comparison_table` formats them, and `comparison_layout` fits them into a terminal. `comparison_document` builds the
report, to which `review` and `comparison_answer` add what a design review needs.
"""

# mypy: implicit-reexport
lazy from .comparison_document import build_comparison_document, comparison_sections
lazy from .comparison_rows import MAIN, OBJECTIVES
lazy from .comparison_table import ComparisonTable, complaints_of, repeat_of
lazy from .differences import CHECK, LASTING_HARM, Cell, FaultRows, Row, answers_of, violated_checks
lazy from .review import Subject, for_review
