"""Loads the scenario that an argument of `run` or `play` names."""

from __future__ import annotations

from collections.abc import Sequence

from playground.scripts.files.scenario import Scenario, load


def load_argument(name: str, settings: Sequence[str]) -> Scenario:
    """Load a scenario, or the script that a link carries."""
    if "#script=" in name:  # An ordinary run does not load the package `debug`.
        from playground.debugger.sharing.links import script_in
        from playground.debugger.sharing.script_links import linked_scenario

        if packed := script_in(name):
            return linked_scenario(packed)
    return load(name, settings)
