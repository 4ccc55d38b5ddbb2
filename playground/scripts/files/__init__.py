"""Reads scenarios, and varies their settings.

    scenario           what a scenario is, how it is found by name, and how a TOML file is read
    toml_tables        the harder parts of such a file: its named cluster, its steps and its random faults
    chaos_script       reads a file that has only steps
    script_header      the lines of such a file that come before the steps
    signs              tells the other formats from a chaos script
    kafka_output       reads the output of Kafka's tools, which describes a cluster
    what_if            a scenario with the settings of "--set"
    compared_designs   the settings that "--compare" varies
    built_in           the names and titles of the built-in scenarios and examples
    listing            those scenarios grouped by system, for "playground list"

Start with `scenario`. The built-in scenarios themselves are data, in playground/scenarios.
"""

# mypy: implicit-reexport
lazy from .built_in import (
    EXAMPLES,
    HANDOUT,
    LABS,
    LECTURES,
    RULES,
    SCRIPT_SUFFIX,
    SCRIPTS,
    SUFFIX,
    all_names,
    built_in_scenarios,
    is_built_in,
    lab_rules,
    source_of,
)
lazy from .chaos_script import WARM_UP, is_script, names_after, names_at_end, read_steps, without_comments
lazy from .compared_designs import (
    Alternatives,
    Design,
    designs_of,
    first_design,
    heading_of,
    read_alternatives,
    shown_settings,
    unfixed_alternatives,
)
lazy from .estimate import announce_cost, estimate_of, reject_oversized
lazy from .kafka_output import LARGEST_OUTPUT, assess_output, script_of_output
lazy from .listing import entry_of, example_list, scenario_list
lazy from .scenario import SETTLE, Expectations, Scenario, load, read_file, read_scenario, script_scenario, users_text
lazy from .script_comments import (
    HIDE,
    MOST_CAPTIONS,
    ZOOM,
    Comment,
    Commentary,
    as_comment,
    commentary_of,
    tiles_comment,
    tiles_in,
)
lazy from .script_header import SETTLE_KEY
lazy from .signs import is_kafka_output
lazy from .single_fault import (
    FAULT,
    ISOLATE,
    KILL,
    KINDS,
    NO_FAULT,
    PAUSE,
    SHUT_DOWN,
    SingleFault,
    fault_duration,
    single_faults,
)
lazy from .toml_tables import read_chaos
lazy from .what_if import edited, refuse_too_few_nodes
