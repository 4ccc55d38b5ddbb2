"""Files, tables, the terminal, signals, processes and the sandbox: what comes from outside, and what goes there.

Start with `errors`, which separates bad input from a bug. A file that a user names is read through `input_file` and
written through `output_file`. `ranges` bounds the numbers in it, and `escaping` makes its texts safe to print.
`deadline` ends work for which a command has no more time, and `progress` shows on a terminal how far it has come.
`masking` keeps secrets out of all output.

This is the lowest layer, and it knows nothing about clusters.
"""

# mypy: implicit-reexport
lazy from . import consent, fresh, sandbox
lazy from .amounts import (
    DURATION_UNITS,
    GROUPED_NUMBER,
    PER_SECOND,
    duration,
    latency_words,
    plain_rate,
    read_drift,
    read_duration,
    read_latency,
    read_share,
    read_size,
    read_whole,
    reject_ambiguous_comma,
    time_ticks,
    whole_in,
    without_separators,
    write_bytes,
    write_duration,
    write_latency,
    write_share,
    write_size,
)
lazy from .browser import IN_BROWSER, download, hint, tell_page
lazy from .deadline import OUT_OF_TIME, TimeIsUp, check_time, part_way, postpone, tick, with_deadline
lazy from .debugger import Debugger
lazy from .endless_loops import is_in_endless_loop
lazy from .environments import borrowed_folders, environment_of, interpreters_for, split_interpreter, use_environment
lazy from .errors import (
    ANOTHER_RUN,
    BUG,
    DEBUG,
    EXIT_INTERRUPTED,
    LONGEST,
    BadInput,
    NothingFails,
    Recoverable,
    RunFailed,
    closest,
    combine_errors,
    did_you_mean,
    how_to_install,
    mistakes_in,
    nearest,
    valid_values,
)
lazy from .escaping import (
    DIRECTIONAL_MARKS,
    as_argument,
    as_cell,
    as_command,
    as_literal,
    brief,
    command_words,
    is_legible,
    visible,
    visible_json,
    visible_lines,
    visible_sentence,
    written,
)
lazy from .folders import cache_folder, data_folder, state_folder, user_folder
lazy from .full_width import FULL_WIDTH, SMART_QUOTES, ascii_setting, to_ascii, with_straight_quotes
lazy from .garbage import freeze_loaded_code, with_lazy_collector, with_short_collections, without_collector
lazy from .input_file import (
    KB,
    MB,
    RECORDING,
    TEXT,
    decoded,
    encoding_of,
    lines,
    opened,
    read_bytes,
    read_text,
    replies,
    size_with_unit,
    standard_input,
)
lazy from .job import Cancelled, Job, checkpoint, measure_progress
lazy from .limits import Limit, size
lazy from .long_computations import (
    LONG_COMPUTATION,
    LONG_COMPUTATIONS,
    are_allowed,
    how_to_get_more_time,
    long_limit,
    without_long_computations,
)
lazy from .markers import Format
lazy from .masking import (
    SECRET_NAME,
    SHELL_WORD,
    SHORTEST_MASKED,
    WITHHELD,
    WRAPPERS,
    Mask,
    as_word,
    referenced_name,
    required_value,
    secrets_in,
    with_secrets,
    withheld_assignment,
    withheld_line,
    withheld_setting,
    withholding,
    without_withheld,
)
lazy from .memory import memory_of, peak_memory, physical_memory
lazy from .notices import inform, warn
lazy from .output_file import PRIVATE, Output, create, outputs, prints_report, replace, require_writable_directory
lazy from .packed_list import PackedList
lazy from .problems import Problem, problem_of, unsupported
lazy from .process_pool import WatchedPool
lazy from .processes import Workers, begin_worker, cores, local_workers, result_of, spread
lazy from .progress import LIVE_LINE, bar, showing_progress, simulated_time
lazy from .python_sources import MOST_FILES, Source, empty_module, is_installed, is_ours, is_own, own_sources
lazy from .python_syntax import bare_code, imported_names, parsed
lazy from .ranges import (
    CAPACITY,
    CENTURY,
    CLIENTS,
    COMPARED_SEEDS,
    COUNT,
    DESIGNS,
    MOST_JOBS,
    NODES,
    PERCENT,
    PERIOD,
    PRESET_ENTRIES,
    RETRIES,
    SERVICES,
    SIZE,
    SOME,
    STEPS,
    TERM,
    THROTTLE,
    TIME,
    TIME_OR_NONE,
    TRAFFIC,
    WHOLE,
    Range,
    Ranges,
    range_of,
)
lazy from .release import (
    PACKAGES,
    RELEASE_0BE8155,
    RELEASE_F575810,
    SIGNATURE,
    VERSION,
    Release,
    hash_of_files,
    this_release,
    writer_of,
)
lazy from .run_limits import (
    MEMORY,
    MEMORY_VARIABLE,
    NO_RETURN,
    NO_TIME_LEFT,
    OUTPUT,
    OVER_LIMIT,
    EndlessTurn,
    OverLimit,
    TooManyMessages,
    TooMuchMemory,
    TooMuchOutput,
    is_guarded,
    memory_limit,
    remove_after_test,
    without_real_io,
)
lazy from .signals import handled, interrupts_held, interrupts_noted
lazy from .tables import DEEPEST, Table, merged, read_toml, types_of_fields
lazy from .terminal import Outlet, WorkflowCommand, can_show_screen, is_served, outlets, say, say_file, say_json, tell
lazy from .time_limit import TimeLimit
lazy from .unpacking import Damaged, decode_url_base64, room_for, unpack
