"""How a system appears in the cluster that `playground` opens (`System.showing`)."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import msgspec

from playground.session.workload import WorkloadSpec


class Showing(msgspec.Struct, frozen=True, kw_only=True):
    """A system's part of that cluster. Settings are given by name, and only where they differ from the defaults."""

    place: int
    """Services are listed by this number. Those without a `Showing` come last."""
    workload: WorkloadSpec
    """What each of the application's client machines does."""
    settings: Mapping[str, Any] = {}
    """The servers' settings."""
    client: Mapping[str, Any] = {}
    """The settings of all clients."""
    own_clients: Mapping[str, Mapping[str, Any]] = {}
    """Client machines that only this service uses, with their further settings. They run no workload, so that one can
    be killed without disturbing another service."""
