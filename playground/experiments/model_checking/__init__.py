"""Exhaustive search: every order of events in a small world, with the machines that also run in the playground.

Start with `model`, which describes such a world. `space` has its states and moves, and `search` visits them. That world
has no real durations, so `realization` plays a counterexample again in the simulator.

The models belong to the systems; `catalogue` finds them by name.
"""

# mypy: implicit-reexport
lazy from .catalogue import SearchReport, list_text, model_named, progress_text
lazy from .fingerprint import fingerprint_of
lazy from .model import Directions, Envelope, Model, Situation
lazy from .search import Search
