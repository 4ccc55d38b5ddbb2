"""Converts what earlier releases have stored into today's form. No other code names a retired setting.

A migration works on plain data, before validation, so neither the readers nor the simulator depend on a release. It
drops retired keys, renames others, and fills in the former defaults of settings that still exist. If that can change
the run, it returns a *note*: one sentence, without a full stop, for the caller to show.

    retired         the tables: what was retired, and which defaults have changed
    settings        `KEY=VALUE` texts, from `--set`, scripts, links, lessons and sweep stores
    scenarios       the tables of a TOML scenario, and its steps
    recordings      the JSON of a recording or a share line, and the recipe of a saved failure
    workloads       workloads that have the fields of other systems
    pickles         a pickled `RunResult`

To retire a setting or to change a default, add a row to `retired`.
"""

# mypy: implicit-reexport
lazy from .recordings import migrate_failure_recipe, migrate_origin, migrate_recording, stores_scripts
lazy from .scenarios import keeps_script_waits, migrate_scenario, migrate_step, was_saved_by_a_release
lazy from .settings import is_retired, migrate_arguments, migrate_link, migrate_preset, migrate_settings
lazy from .workloads import foreign_operation, without_foreign_fields
