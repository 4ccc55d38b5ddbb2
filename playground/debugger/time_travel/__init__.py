"""Moving in a run's time, and comparing two runs.

The simulation cannot run backwards. Start with `keyframes`, which reaches an earlier moment by playing forward from a
saved state. `branches` keeps the old future when a command is given in the past, and `comparison` finds where two runs
part. Nothing here knows the screen; its keys for time are in `tui.control.travel`.
"""

# mypy: implicit-reexport
lazy from .branches import Branch, Branches, Caption, Repetition
lazy from .chronicle import Chronicle
lazy from .comparison import Divergence, divergence, with_settings, words_of
lazy from .journal import NO_PAST, Journal, Past, past_of
lazy from .keyframes import Contents, Draft, Keyframe, Keyframes, Snapshot, parts_of, progress_of
lazy from .landmarks import UNITS, landmark
lazy from .same_faults import acks_set_by, new_acks
