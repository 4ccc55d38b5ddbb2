"""Converts a run to the forms in which people pass it on.

`sharing` writes and reads share lines and scenarios, and `as_script` writes a chaos script, with its `script_notes` and
`final_outcomes`. `script_links` packs a script into a link, and `links` reads what a link opens in a browser.
"""

# mypy: implicit-reexport
lazy from .as_script import accepting, as_file, header_of, script_of_run
lazy from .final_outcomes import needs_trial
lazy from .links import Address, address_in, read_address, script_in
lazy from .script_checks import (
    PlacedStep,
    checks_in,
    depends_on_whole_run,
    history_of,
    in_order,
    placed_steps,
    script_along,
)
lazy from .script_links import (
    LOCAL_SITE,
    SITE_VARIABLE,
    kept_copy,
    link_to,
    linked_scenario,
    opened_link,
    pack,
    site_address,
)
lazy from .script_notes import Preface, UpcomingCaption, upcoming_captions
lazy from .sharing import (
    LINE,
    WITH_SEED,
    as_line,
    as_scenario,
    moment_of,
    named,
    read_line,
    read_stored,
    recorded,
    settings_tables,
    stored_or_scenario,
    tidied,
)
