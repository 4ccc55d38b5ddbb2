"""Finds and changes the service of a cluster that runs people's own code."""

from typing import Any

from msgspec.structs import replace

from algorithms.machine import Record
from playground.io import BadInput
from playground.model import ServiceSpec, Spec
from playground.usercode.hosts.maelstrom.settings import NAME, MaelstromSettings


def hosted(spec: Spec) -> ServiceSpec:
    """The first service of this system. Raises BadInput if there is none."""
    found = next((service for service in spec.services if service.kind == NAME), None)
    if found is None:
        raise BadInput(f'running your own code requires a service of kind {NAME}, as in the scenario "{NAME}-echo"')
    return found


def settings_of(spec: Spec) -> MaelstromSettings:
    settings = hosted(spec).settings
    assert isinstance(settings, MaelstromSettings), "These are the system's."
    return settings


def with_settings(spec: Spec, **settings: Any) -> Spec:
    """The cluster with other settings for that service."""
    service = hosted(spec)
    own = replace(service, settings=replace(service.settings, **settings))
    return replace(
        spec, services=tuple(own if service_spec is service else service_spec for service_spec in spec.services)
    )


def with_clients(service: ServiceSpec, server: str, duplicates: str) -> ServiceSpec:
    """The service with these values for the settings of the same names, wherever they are empty."""
    return replace(
        service,
        settings=_filled(service.settings, "duplicates", duplicates),
        client=_filled(service.client, "server", server),
        special=tuple(replace(each, settings=_filled(each.settings, "server", server)) for each in service.special),
    )


def _filled[Settings: Record](settings: Settings, name: str, value: str) -> Settings:
    return replace(settings, **{name: getattr(settings, name) or value})
