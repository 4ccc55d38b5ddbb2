"""Turns settings into a cluster's spec: presets, `--set`, and the table [cluster] of a scenario.

`default_cluster` has the presets, and `production` applies the real systems' defaults to one. `spec_tables` reads a
spec from TOML tables, and `table_conversion` converts it back. `set_option` applies `KEY=VALUE` by editing those
tables, and `variation` adds the settings that a change implies. `real_names` reads settings as the real systems spell
them, and `settings_in_force` lists the result.

Start with `default_cluster`, and then read `variation`. Settings that no longer exist are in `playground.migrations`.
"""
