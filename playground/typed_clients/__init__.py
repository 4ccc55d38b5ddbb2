"""The base of the clients that Python tests use, such as `cluster.raft`, and their faults as methods.

`service_client` sends a request and raises its errors, and `figures_in_seconds` converts a service's metrics.
`typed_faults` has the faults, `fault_blocks` ends each at the end of its block, and `blocks` warns of a block that a
test never enters.

Each system's own client is its `typed_client.py`, and the cluster that has them is in `playground.testing`.
"""

# mypy: implicit-reexport
lazy from .blocks import block, block_use_in
lazy from .fault_blocks import FaultBlocks
lazy from .figures_in_seconds import Figures, in_seconds
lazy from .service_client import (
    LEADER_WAIT,
    SHORTEST_FAILURE,
    Caller,
    RequestError,
    RequestFailed,
    ServiceClient,
    checked_number,
    checked_text,
    checked_value,
    microseconds,
    outcome_of,
)
lazy from .typed_faults import TypedFaults
