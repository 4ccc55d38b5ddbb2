"""A cluster for Trio programs and for pytest, which adds random faults under many seeds, and small failures.

Start with `cluster`, which both get. Its streams are in `events`, its holdings and moves in `balance`, and its verdict
and reports in `reports`. `standalone` opens one for a program. With `measure=False`, `on_demand` measures a replay
instead, which `same_state` helps to verify. `task_faults` rejects the faults that would miss a node's tasks.

In the plugin, `trial` is one run of one test, and has no pytest hooks. `markers` turns a test's markers into a
scenario, and `protocol` has pytest run it and shrinks a failure. `properties` gives each of Hypothesis's examples a
trial, and `tracebacks` leaves the user's frames of an error. `served` is behind the fixtures for real clients.
`other_plugins` keeps pytest-asyncio and anyio from running our tests. `repeat_command` formats the line for a rerun.
"""

# mypy: implicit-reexport
lazy from .other_plugins import for_trio
lazy from .programs.marker import call_as_program
lazy from .protocol import call, run_and_report, set_up
lazy from .served import factory_for, served_for
