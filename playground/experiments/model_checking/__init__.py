"""Exhaustive search: every order of events in a small world, with the machines that also run in the playground.

Start with `model`, which describes such a world. `space` has its states and moves, and `search` visits them. That world
has no real durations, so `realization` plays a counterexample again in the simulator.

The models belong to the systems; `catalogue` finds them by name.
"""
