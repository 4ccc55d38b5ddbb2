"""Builds the record of a run that is on the screen, so that the dashboard can show what its report would state.

`so_far` reads the live recorder while the run is in progress, and `since` does so for the time after a fault. At the
last step, `ending` takes what is needed from the run, and `conclusion` runs it again with all checks. For a
recording, `archive` collects the digests, events and history, and `snapshot` builds the report.
"""

# mypy: implicit-reexport
lazy from .archive import ObservedRun, RunArchive
lazy from .conclusion import Conclusion, conclude
lazy from .ending import Ending
lazy from .since import Interim, record_between
lazy from .snapshot import failed_live_checks, whole_record
lazy from .so_far import (
    count_actions,
    groups_so_far,
    incidents_since,
    overview_so_far,
    recent_steps,
    record_so_far,
    step_entry,
)
