"""What a system is told, and what it answers, when it is asked for a design that survives each single fault."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from algorithms.machine import Record

if TYPE_CHECKING:
    from playground.model import ServiceSpec


class Exposure(NamedTuple):
    """What one service has to survive."""

    members: tuple[str, ...]
    domains: Sequence[frozenset[str]]
    """The failure domains: the servers of each zone, and each server that is in none."""
    requests: Sequence[Record]
    """The requests in the scenario's steps. They can create data with replicas of its own."""

    def most_lost(self, replicas: int, servers: Collection[str]) -> int:
        """How many of these replicas one fault can take, if they are spread evenly over the domains of the servers."""
        sizes = [len(domain.intersection(servers)) for domain in self.domains]
        shares = (share for share in range(1, replicas) if sum(min(size, share) for size in sizes) >= replicas)
        return next(shares, replicas)

    def keeps_majority(self, voters: Collection[str]) -> bool:
        """Whether most of the voters outlive any one fault."""
        return all(2 * len(domain.intersection(voters)) < len(voters) for domain in self.domains)


class Cure(NamedTuple):
    """Changes to a design. It is a proposal until it has been run."""

    settings: tuple[str, ...] = ()
    """As `--set` takes them. Those that change nothing are dropped."""
    requests: Mapping[Record, Record] = {}
    """Requests of the scenario, each with what replaces it."""
    remark: str = ""
    """Sentences on what else a cluster that is already running needs."""


def for_all_clients(service: ServiceSpec, setting: str, value: str) -> tuple[str, ...]:
    """Return the settings that give every client this value, including the clients that override the default."""
    usual = getattr(service.client, setting, None)
    own = [special.client for special in service.special if getattr(special.settings, setting, usual) != usual]
    tables = ("client", *(f"client.{client}" for client in own))
    return tuple(f"{service.name}.{table}.{setting}={value}" for table in tables)
