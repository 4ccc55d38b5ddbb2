"""The zones of a cluster: read from its settings, and handed to its network, its selectors and its services.

`zones` is for the whole cluster. A service's own setting, such as `broker.racks`, places only that service's replicas.
Without `zones`, the first such setting also says where the nodes are.
"""

from __future__ import annotations

from string import ascii_lowercase
from typing import TYPE_CHECKING

from algorithms.machine import Record
from algorithms.zoning import Zoning, zone_in
from playground.io import Range, Table, written
from playground.language import NAME, no_such, no_such_zone
from playground.system_api import system_of

if TYPE_CHECKING:
    from playground.model import ServiceSpec, Spec

ZONES = Range(0, len(ascii_lowercase))


def read_zones(table: Table, nodes: tuple[str, ...]) -> tuple[str, ...]:
    """Read `zones`: a number of them, or the zone of each node. Raises BadInput."""
    value = table.values.get("zones", 0)
    if type(value) is int:
        return tuple(ascii_lowercase[: table.whole("zones", 0, ZONES)])
    if not isinstance(value, list):
        raise table.wrong("zones", '"zones" must be a number, or a list with the zone of each node, as in ["a", "b"]')
    zones = table.texts("zones")
    if any("=" in entry for entry in zones):
        named = _pairs(table, "zones", zones, "node", nodes)
        if missing := next((node for node in nodes if node not in named), None):
            raise table.wrong("zones", f'"zones" has no zone for {missing}; specify one for each node')
        zones = tuple(named[node] for node in nodes)
    if wrong := [zone for zone in zones if not NAME.fullmatch(zone)]:
        raise table.wrong("zones", f'"zones" must be names such as "a" or "us-east-1", not {written(wrong[0])}')
    return zones


def read_client_zones(table: Table, spec: Spec) -> tuple[str, ...]:
    """Read `client_zones`: one zone for all clients, or entries such as `app1=a`. Raises BadInput."""
    known = zone_names(spec)
    if isinstance(table.values.get("client_zones"), str):
        named = dict.fromkeys(spec.clients, table.text("client_zones"))
    elif len(entries := table.texts("client_zones", ())) == 1 and entries[0] in known:
        named = dict.fromkeys(spec.clients, entries[0])
    else:
        named = _pairs(table, "client_zones", entries, "client", spec.clients, known)
    for zone in named.values():
        if zone not in known:
            raise table.wrong("client_zones", f'"client_zones": {no_such_zone(zone, known)}')
    return tuple(f"{client}={zone}" for client, zone in named.items())


def _pairs(
    table: Table, key: str, entries: tuple[str, ...], what: str, known: tuple[str, ...], zones: tuple[str, ...] = ()
) -> dict[str, str]:
    named: dict[str, str] = {}
    for entry in entries:
        name, _, zone = entry.partition("=")
        if not zone:
            node = name if name in known else next(iter(known), what)
            zone = name if name in zones else next(iter(zones), "a")
            raise table.wrong(
                key, f'"{key}": expected {what.upper()}=ZONE, such as "{node}={zone}", not {written(entry)}'
            )
        if name not in known:
            raise table.wrong(key, f'"{key}": {no_such(what, name, known, known)}')
        if named.setdefault(name, zone) != zone:
            raise table.wrong(key, f'"{key}": {name} is assigned to more than one zone')
    return named


def zoning_of(spec: Spec) -> Zoning:
    """Where the servers are, also those that are added later; empty without zones."""
    if spec.zones:
        return _in_turn(spec.zones, spec.nodes)
    return next(filter(None, (_own_zoning(spec, service) for service in spec.services)), ())


def zone_names(spec: Spec) -> tuple[str, ...]:
    """The zones of the cluster, in the order of their first nodes."""
    return tuple(dict.fromkeys(entry.rpartition("=")[2] for entry in zoning_of(spec)))


def zoning_with_clients(spec: Spec) -> Zoning:
    """Where all nodes are. A client is in no zone unless `client_zones` gives it one."""
    zoning = zoning_of(spec)
    return zoning and (*spec.client_zones, *(f"{client}=" for client in spec.clients), *zoning)


def nodes_in(spec: Spec, zone: str, nodes: tuple[str, ...]) -> tuple[str, ...]:
    """The servers and clients among `nodes` that are in this zone."""
    zoning = zoning_with_clients(spec)
    return tuple(node for node in nodes if zone_in(zoning, node) == zone)


def settings_in_zones(spec: Spec, service: ServiceSpec) -> Record:
    """The settings of a service's servers, with the zones over which they spread their replicas."""
    own = _own_zoning(spec, service)
    zoning = own or (_in_turn(spec.zones, spec.nodes) if spec.zone_aware else ())
    return system_of(service.kind).machines.in_zones(service.settings, zoning) if zoning else service.settings


def _in_turn(zones: tuple[str, ...], nodes: tuple[str, ...]) -> Zoning:
    return zones and (*(f"{node}={zones[place % len(zones)]}" for place, node in enumerate(nodes)), *zones)


def _own_zoning(spec: Spec, service: ServiceSpec) -> Zoning:
    """Return the zones of a service's own setting. Added nodes take them in turn, if every entry names a zone."""
    zones = system_of(service.kind).machines.own_zones(service.settings, spec.nodes)
    named = tuple(f"{node}={zone}" for node, zone in zip(spec.nodes, zones, strict=False))
    return (*(entry for entry in named if not entry.endswith("=")), *(zones if all(zones) else ()))
