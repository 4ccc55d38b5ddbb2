"""Graded exercises in which people write the servers themselves.

A lab is a folder of scenarios. Grading plays them with one submission, which runs in a sandbox, and then searches it;
the reports put the marks into words and formats.

For a whole class, a download is listed as files, the files are sorted by student, and the gradebook grades a copy of
each student's code. `validation` refuses a lab with a slip, and `solutions` shows a teacher what its tests catch.
Start with `lab`, then read `grading`.
"""

# mypy: implicit-reexport
lazy from . import reports, solutions
lazy from .archives import ARCHIVE
lazy from .exported_gradebook import Export, read_export
lazy from .gradebook import Gradebook, Row, as_csv
lazy from .grading import Mark, grade
lazy from .lab import built_in, find, is_lab
lazy from .layouts import LAYOUTS
lazy from .lesson_gradebook import LessonGradebook
