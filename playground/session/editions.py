"""The editions of the wire protocols that gateways serve, of the runtime for programs, of zones and of production.

The bytes that a gateway writes are part of a run's digest, and the requests that real clients sent depend on them. So a
stored run names its edition, and is replayed with the same answers. A released edition never changes, except by a bug
fix from the table of corrections.

So serve a new request or error only if the gateway's `edition` is later than the last released one. Put explanations
into a `Note` or the report, not on the wire.
"""

from __future__ import annotations

from typing import Protocol, runtime_checkable

FIRST = 1
"""The edition of every release up to 0.2.0, and so of each file that has gateways and names no edition."""
SECOND = 2
"""The edition of release 0.3.0."""
THIRD = 3
"""The edition of release 0.4.0."""
LATEST = 4
"""What real clients get."""

LATEST_RUNTIME = 2
"""What programs get. Releases up to 0.5.0 had the first."""
EARLIER_RUNTIMES = {"0.6.0": {"runtime_edition": FIRST}}
"""The `settings_before` of a system that runs programs."""

LATEST_ZONES = 2
"""The rules by which nodes get a service's own zones or racks. Releases up to 0.6.0 had the first."""

LATEST_PRODUCTION = 2
"""The servers and clients of the cluster `production`. Release 0.8.0 had the first, without TCP."""


@runtime_checkable
class WithEdition(Protocol):
    """A gateway that is told its edition before its first turn."""

    edition: int
