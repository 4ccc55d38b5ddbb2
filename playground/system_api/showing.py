"""How a system appears in the clusters that open when no scenario is named."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import msgspec

from playground.model import WorkloadSpec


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


class Demo(msgspec.Struct, frozen=True, kw_only=True):
    """Whether and how a system takes part in those clusters."""

    workload: WorkloadSpec | None = None
    """What its clients do there, at a rate that one can follow. None leaves the system out."""
    settings: Mapping[str, Any] = {}
    """The settings of its servers there that differ from the defaults."""
    showing: Showing | None = None
    """Its part of the cluster that `playground` opens, if that differs from `workload` and `settings`."""
