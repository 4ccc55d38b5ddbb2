"""The keeper as a system of the playground: its commands, questions, checks and report.

Start with `system`, which builds the machines of `algorithms.keeper` and names the other parts. `lookup` finds roles
and trees in a world, and `workload` keeps the clients busy. `narration` has the wording. Nothing here knows another
system's package or the screen.
"""

# mypy: implicit-reexport
lazy from .checks.names import BARRIERS, FENCING, MOVES_ON
lazy from .lookup import carried, zxid_words
lazy from .narration.abbreviations import DIGITS, is_sequential, session_words, short_name, short_path, txn_words
lazy from .settings import REAL_TIMINGS
