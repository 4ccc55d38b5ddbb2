"""Recognizes the scripts and scenarios that must keep the presets' consumers of release 1.3.0 and earlier.

Such a file names a preset, but not the release that saved it. Release 1.3.0 pins `fault_edition`, as users do to keep a
digest. Earlier releases pin nothing, so their files are recognized by their layout.
"""

from __future__ import annotations

import re
from collections.abc import Iterable

from playground.session.editions import CONSUMER_RULES, FAULT_EDITION
from playground.session.real_names import key_of

_SAVED_SCRIPT = re.compile(r"(#.*\n)*use \S+\n(set .*\n)*seed \S+\n\n(at .*\n)*(wait \S+\n)?")
_SAVED_SCENARIO = 'title = "A session on the screen"'


def is_earlier_script(source: str, settings: Iterable[str]) -> bool:
    """Return whether a script, to whose preset the `settings` apply, needs the earlier consumers."""
    keys = [key_of(setting) for setting in settings]
    if CONSUMER_RULES in keys:
        return False
    return FAULT_EDITION in keys or _SAVED_SCRIPT.fullmatch(source.replace("\r\n", "\n")) is not None


def is_earlier_scenario(source: str, *, pins_editions: bool) -> bool:
    """Return whether a TOML scenario that uses a preset needs the earlier consumers."""
    _, _, field = CONSUMER_RULES.rpartition(".")
    return field not in source and (pins_editions or source.startswith(_SAVED_SCENARIO))
