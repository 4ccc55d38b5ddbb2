"""Turns settings into a cluster's spec: presets, `--set`, and the table [cluster] of a scenario.

`default_cluster` has the presets, and `production` applies the real systems' defaults to one. `spec_tables` reads a
spec from TOML tables, and `table_conversion` converts it back. `set_option` applies `KEY=VALUE` by editing those
tables, and `variation` adds the settings that a change implies. `real_names` reads settings as the real systems spell
them, and `settings_in_force` lists the result.

Start with `default_cluster`, and then read `variation`. Settings that no longer exist are in `playground.migrations`.
"""

# mypy: implicit-reexport
lazy from .capacity import KEYS, SENDERS, application_retry_policy, under_load, work_queues
lazy from .default_cluster import (
    CLUSTERS,
    DASHBOARD,
    FOR_SCRIPTS,
    PRODUCTION,
    TILES,
    is_screen_load,
    lecture_cluster,
    named_cluster,
    showcase,
    unlimited_showcase,
)
lazy from .own_code import (
    NO_OPTIONS,
    ONLY_READING,
    OPTIONS,
    NodeOptions,
    hosting,
    is_hosted,
    node_of,
    node_options,
    programs_of,
    runs_user_code,
    with_node,
)
lazy from .product_names import ProductNames, replace_product_names
lazy from .production import (
    HEAD_START,
    REAL_GRACE,
    derived_settings,
    head_start_for,
    imitated_products,
    longest_reaction,
    parts_of,
)
lazy from .real_names import (
    conflicts_in,
    key_of,
    read_setting,
    real_spelling,
    relative_settings,
    with_requested_services,
)
lazy from .real_tables import settings_in, take_shorthands, translate_products, translate_table
lazy from .sandboxing import (
    SANDBOX,
    SECRET,
    allow_without_filter,
    is_sandboxed,
    lab_secret,
    require_sandbox,
    sandboxed,
    without_secret,
)
lazy from .set_option import apply_set_options, value_of
lazy from .setting_names import NICKNAMES, meanings_of, our_meaning, plain, real_names_of, why_unmodelled
lazy from .settings_in_force import active_settings, real_default, set_lines, timeout_in_words, written_value
lazy from .shorthands import is_shorthand
lazy from .spec_tables import LONGEST_NAME, read_names, read_spec, with_workloads
lazy from .table_conversion import cluster_table, differences, spec_of, validate_spec, workload_table
lazy from .timings import (
    REAL_SETTLE,
    REAL_START,
    cluster_line,
    has_real_timings,
    short_timeouts,
    time_to_settle,
    time_to_start,
    timings_in_words,
)
lazy from .variation import (
    MOST_EXAMINED,
    USE,
    as_options,
    format_for_title,
    is_other_name_of_setting,
    is_setting,
    migrated,
    remarks_on,
    values_by_key,
    varied,
)
lazy from .zones import nodes_in, settings_in_zones, zone_names, zoning_of, zoning_with_clients
