"""Answers which single failure takes a cluster down, for `playground run --each-fault`.

Its experiment has a variant for each of `scripts.files.single_fault`. `effects` reads from each record what the fault
has done, with the metric of `kept_failing`. `cures` proposes a design that survives, `table` merges similar effects
into rows, `answer` has the sentence above them, and `report` what stands below. Start with `effects`.
"""

# mypy: implicit-reexport
lazy from .answer import Survey
lazy from .cures import CureSearch, cured_lines
lazy from .effects import with_harm_checked
lazy from .kept_failing import kept_failing_metrics
lazy from .report import FaultReport, TriedCure
lazy from .table import Detail
