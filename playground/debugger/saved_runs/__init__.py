"""Whether a stored run still replays as it was saved, and what to tell the user if it does not.

Start with `saving`, which creates the record of a run. `comparing` compares a replay with that record, and `telling`
describes a run from its record alone. `restoring` reads its script and its notes for the dashboard.

The format of the file is not here, but in `playground.cluster.recording`.

A recording has up to 64 digests along the run, a share line up to 8, and a lesson's record one for each action. The
first two also have hashes of programs' files, and the versions of their libraries. A served cluster writes the
recipe immediately, and then replays the run to add its record. The dashboard saves what it has `observed`.
"""

# mypy: implicit-reexport
lazy from .as_typed import AsTyped
lazy from .comparing import (
    CheckedReplay,
    Comparison,
    Divergence,
    applicable,
    compare,
    compare_and_check,
    is_known,
    unverified,
    with_advice,
)
lazy from .loading import NOT_SAVED, playable
lazy from .observed import add_observed_record, is_observed
lazy from .restoring import restored_branches
lazy from .saving import (
    OriginRecorder,
    how_to_replay,
    keep_with_record,
    of_the_systems,
    only_allowing,
    origin_of,
    report_line,
    script_of,
    stored_run_of,
    with_script,
)
lazy from .telling import (
    Account,
    about,
    account,
    note_lines,
    saved_events,
    saved_verdict,
    unplayable_account,
    verdict_lines,
    whole_account,
)
lazy from .verdicts import TodaysVerdict, todays_verdict, unrepeated_checks
