"""A cluster while it runs, the commands that act on it, and its recording.

`session` is the one way to act on a cluster, and `assembly` builds its world from a spec. `commands` adds what a
command does beyond that, such as adding a node to all services, and `event_log` logs what happens. `recording` is the
file format of a run, `origin` holds its stored results, and `digest` identifies it.

Start with `session`. Nothing here imports a system, or knows what a scenario expects.
"""

# mypy: implicit-reexport
lazy from . import event_log
lazy from .checkpoints import Checkpoints
lazy from .commands.add_and_remove_nodes import (
    add_everywhere,
    adds_node,
    after_removal,
    behind_the_wall,
    carry_out,
    changes_nodes,
    commands_to_add,
    free_name,
    is_shutting_down,
    removed_nodes,
    removes_node,
    welcomes,
)
lazy from .commands.descriptions import describe
lazy from .commands.given_commands import GivenCommand, added_node, given_commands, resized_service
lazy from .commands.halts import Halt, Halts
lazy from .commands.implied_targets import in_view, read_command, service_named
lazy from .commands.no_effect import changes_nothing, condition_of, ends_partition, faults_to_log, why_void
lazy from .commands.one_move_at_a_time import (
    Delay,
    moving_service,
    run_until_accepted,
    until_accepted,
    until_answered,
    would_wait,
)
lazy from .commands.several import at_an_operators_pace, leaving_nodes, one_by_one
lazy from .commands.standing_faults import (
    DOWN,
    Part,
    Place,
    StandingFault,
    StandingFaults,
    ended_parts,
    is_repair,
    lasting_parts,
    restarting_halted,
)
lazy from .commands.step_warnings import (
    ASSUMED,
    CHOSEN_GROUP,
    NOT_ADDED,
    NOT_REMOVED,
    UNTESTED,
    WAITED,
    FaultEffects,
    StepWarning,
    StepWarnings,
    kept_by,
    trouble_of,
)
lazy from .commands.topology import Side, SideLabel, Topology, arrange, side_label, topology_of, voting
lazy from .debugging import (
    BREAKPOINT,
    DEBUGGING,
    Debugging,
    Stop,
    chosen_hook,
    debugging_on_a_terminal,
    passed_over,
    with_breakpoints,
)
lazy from .digest import Digest, without_notes
lazy from .failure import EXCEPTION, Crash, CrashHandler, crash_handler, how_to_see
lazy from .file_access import reads_a_file, require_files
lazy from .origin import (
    MOST_KEPT,
    Accepted,
    Instant,
    Origin,
    PackedLines,
    SavedCheck,
    SavedNote,
    SavedScript,
    Verdict,
)
lazy from .packing import Piece, joined
lazy from .probe import Probe
lazy from .recording import FORMAT, Intervention, Name, Recording, RunRecord, StoredRun, Unplayable, read, save
lazy from .requests import Answers, comparable, reason_of
lazy from .saved_files import has_events, keep_new, keep_picture, keep_recording, replace_record
lazy from .session import JOB_STRIDE, Session, play_again, replay
lazy from .subscriptions import received_by
lazy from .timelines import state_of, title_of
