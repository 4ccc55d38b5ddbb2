"""Reads scenarios, and varies their settings.

    scenario           what a scenario is, how it is found by name, and how a TOML file is read
    toml_tables        the harder parts of such a file: its named cluster, its steps and its random faults
    chaos_script       reads a file that has only steps
    script_header      the lines of such a file that come before the steps
    what_if            a scenario with the settings of "--set"
    compared_designs   the settings that "--compare" varies
    built_in           the names and titles of the built-in scenarios and examples
    listing            those scenarios grouped by system, for "playground list"

Start with `scenario`. The built-in scenarios themselves are data, in playground/scenarios.
"""
