"""Runs and tests a user's own code. Skip this package until you need `playground test`.

`hosts` runs a user's class or program as one more machine of the simulation. `testing` plans the faults for that code,
searches for a failure, and reports it.

The core does not import this package. It finds a host by its name, when a scenario needs one.
"""

# mypy: implicit-reexport
lazy from . import hosts, testing
