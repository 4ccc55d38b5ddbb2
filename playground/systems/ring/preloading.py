"""Puts a ring's preloaded keys on the disks, and tells its clients about them."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING

from algorithms.machine import Save
from algorithms.ring.client import RingClient
from algorithms.ring.preload import preloaded
from algorithms.ring.settings import RingSettings
from algorithms.ring.storage import PREFIX
from algorithms.ring.table import first_ring, placement
from nodes.node import Factory

if TYPE_CHECKING:
    from playground.session.spec import ServiceSpec, Spec


def preload(members: tuple[str, ...], settings: RingSettings) -> Iterator[tuple[str, Save]]:
    """Each preloaded key, once for each of its owners."""
    for key, versions in preloaded(settings.preloaded_keys).items():
        for owner in placement(first_ring(members, settings).members, settings).homes(key, settings.n):
            yield owner, Save(PREFIX + key, versions)


def situate(factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
    """Clients know the preloaded values, so that a first write replaces one and does not become its sibling."""
    assert isinstance(service.settings, RingSettings), f"A ring is set by RingSettings, not by {service.settings}."
    if service.settings.preloaded_keys and isinstance(factory, partial) and factory.func is RingClient:
        return partial(factory, preloaded_keys=service.settings.preloaded_keys)
    return factory
