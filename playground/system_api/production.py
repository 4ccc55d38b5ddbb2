"""A system's part of the cluster `production`: the defaults of the real system that it imitates."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from algorithms.connections import ChannelOf
from playground.model import WorkloadSpec
from playground.system_api.assumptions import Assumption
from playground.system_api.spelling import Spelling

if TYPE_CHECKING:
    from nodes.world import World
    from playground.model import ServiceSpec


class Default(NamedTuple):
    """The value of one setting in production."""

    value: Any
    real_name: str = ""
    """What the real system calls the setting; users may too. Empty if its behaviour is fixed there."""
    remark: str = ""
    """For the manual: why the value is not the real system's default, or what it stands for."""


class Production(msgspec.Struct, frozen=True, kw_only=True):
    """The real system's defaults, by the name of each setting, and what is known about how it behaves."""

    product: str
    """The real system, with the version whose source the values are from: `Kafka 4.3`."""
    longest_reaction: int
    """By then servers and clients have done all that they do about one fault (us)."""
    workload: WorkloadSpec
    """What each of the application's client machines does."""
    settings: Mapping[str, Default]
    """The servers' settings."""
    client: Mapping[str, Default]
    """The settings of all clients."""
    own_clients: Mapping[str, Mapping[str, Any]] = {}
    """Client machines that only this service uses, with their further settings."""
    channel_of: ChannelOf | None = None
    """Which TCP connection each message takes. `Machines.in_cluster` gives the machines that expect TCP."""
    also_compared: tuple[str, ...] = ()
    """The kinds of fault that were applied to this real system, besides those that all have met."""
    exit_time: int = 0
    """How long a server that shuts down takes to exit after it has stopped working (us)."""
    guard_start: Callable[[World, str, str], None] | None = None
    """Sets `World.start_checks` for a service and a node whose disk was just wiped."""
    derived: Callable[[ServiceSpec, Mapping[str, Any]], Iterable[str]] | None = None
    """Gives the settings that the real system computes from those that a user changes, as `--set` takes them."""
    assumptions: tuple[Assumption, ...] = ()
    """What a user's cluster may have otherwise, the weightiest first."""
    differences: tuple[Assumption, ...] | Mapping[str, str] = ()
    """How the real system was measured to differ. A plug-in may give just a clause for each kind of fault."""
    measured_start: int = 0
    """How long a real server took to start in `tests/bench/beside_real.py` (us)."""
    design: Callable[[Any, tuple[str, ...]], str] | None = None
    """From the servers' settings and names: what a report says of the replicas, which are no real defaults."""
    spelling: Spelling = Spelling()
    """How its operators write the settings."""
    time_to_start: Callable[[Any], int] | None = None
    """From the servers' settings: by then a new cluster is ready, even after a split vote (us). None if its start
    waits for no timeout."""
    is_on_request: bool = False
    """Whether production runs the system only if `services` names it."""
    time_to_expire: Callable[[ServiceSpec], int] | None = None
    """By then the session of a silent client has ended (us). A longer one extends the `longest_reaction`."""


def values_of(defaults: Mapping[str, Default]) -> dict[str, Any]:
    return {name: default.value for name, default in defaults.items()}
