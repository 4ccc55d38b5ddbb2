"""Converts a cluster's `Spec` to the tables [cluster] and [workload] of a scenario file, and back.

A table is a plain dictionary, as `tomllib` would return it. `cluster_table` and `workload_table` write the tables, and
`spec_of` reads them with the validating reader in `spec_tables`. So code can change a cluster by editing its tables, as
`set_option` does, and the result is validated like a scenario. `validate_spec` uses the round trip to validate the
spec of a recording, and `differences` compares two clusters key by key.
"""

from collections.abc import Iterator
from typing import Any

import msgspec

from algorithms.machine import Microseconds, Record
from playground.config.capacity import load_table
from playground.config.spec_tables import read_spec, with_workloads
from playground.io import BadInput, Table, types_of_fields, write_duration, write_latency
from playground.language import write_draw
from playground.model import NetworkSpec, PresetSpec, ServiceSpec, Spec
from playground.system_api import system_of

# ---------------------------------------------------------------- from a spec to tables


def cluster_table(spec: Spec) -> dict[str, Any]:
    """Return the table [cluster] that describes this cluster in a scenario."""
    service_names = [service.name for service in spec.services]
    table: dict[str, Any] = {"nodes": list(spec.nodes), "clients": list(spec.clients)}
    if spec.gateways:
        table["gateways"] = list(spec.gateways)
    table |= {
        "services": service_names,
        "network": _network_table(spec.network),
        "disk": {"sync": write_duration(spec.disk.sync)},
        "service_time": write_duration(spec.service_time),
        "shuffle_ties": spec.shuffle_ties,
    }
    table.update(_optional_settings(spec))
    if spec.draws:
        table["draws"] = [write_draw(draw, service_names) for draw in spec.draws]

    table["preset"] = {preset.node: _preset_table(preset) for preset in spec.presets}
    for service in spec.services:
        table[service.name] = _service_table(service)
    return table


def _optional_settings(spec: Spec) -> Iterator[tuple[str, Any]]:
    """Yield the keys and values of [cluster] that are written only if this cluster needs them."""
    if spec.script_rules:
        yield "script_rules", True
    if spec.production:
        yield "production", True
    if spec.start_time:
        yield "start_time", write_duration(spec.start_time)
    if spec.head_start:
        yield "head_start", write_duration(spec.head_start)
    if spec.zones:
        yield "zones", list(spec.zones)
    if not spec.zone_aware:
        yield "zone_aware", False
    if spec.client_zones:
        yield "client_zones", list(spec.client_zones)
    if spec.quiet:
        yield "quiet", True
    yield from load_table(spec.load).items()


def workload_table(spec: Spec) -> dict[str, Any]:
    """Return the table [workload] of a scenario, which has a subtable for each service with a workload."""
    table = {}
    for service in spec.services:
        if workload := spec.work(service.name):
            table[service.name] = _changed_fields(workload, system_of(service.kind).workloads.default)
    return table


def _network_table(network: NetworkSpec) -> dict[str, Any]:
    """Return the subtable [cluster.network]."""
    table: dict[str, Any] = {"latency": write_latency(network.latency)}
    if network.tcp:
        table["tcp"] = True
    if network.between_zones:
        table["between_zones"] = write_latency(network.between_zones)
    return table


def _preset_table(preset: PresetSpec) -> dict[str, Any]:
    """Return the subtable [cluster.preset.NODE], which describes the log on a node's disk before its first boot."""
    table = {"current_term": preset.current_term, "terms": list(preset.terms), "commands": list(preset.commands)}
    if preset.service:
        table["service"] = preset.service
    return table


def _service_table(service: ServiceSpec) -> dict[str, Any]:
    """Return the subtable [cluster.SERVICE], with only the settings that differ from the system's defaults."""
    default_client = type(service.client)()
    client_table = _changed_fields(service.client, default_client)
    for override in service.special:
        client_table[override.client] = _changed_fields(override.settings, service.client)

    default_settings = type(service.settings)()
    table = {"kind": service.kind, **_changed_fields(service.settings, default_settings), "client": client_table}
    if service.members:
        table["members"] = list(service.members)
    return table


def _changed_fields(record: Record, base: Record) -> dict[str, Any]:
    """Return the fields of `record` that differ from those of `base`, with their values as a scenario writes them."""
    field_types = types_of_fields(type(record))
    table: dict[str, Any] = {}
    for name in record.__struct_fields__:
        if name == "service":  # The service of a workload follows from the name of its table.
            continue
        value = getattr(record, name)
        if value != getattr(base, name, None):
            is_duration = field_types[name] == Microseconds
            table[name] = write_duration(value) if is_duration else msgspec.to_builtins(value)
    return table


# ---------------------------------------------------------------- from tables to a spec


def spec_of(tables: dict[str, Any], where: str) -> Spec:
    """Return the cluster that `tables["cluster"]` and `tables["workload"]` describe.

    Raises BadInput if they are invalid. `where` names their source in the error message.
    """
    root = Table(tables, where)
    spec = read_spec(root.table("cluster"))
    if tables["workload"]:
        return with_workloads(spec, root.table("workload"))
    return spec


def validate_spec(spec: Spec, where: str) -> None:
    """Raise BadInput unless a scenario could describe this cluster: its tables must read back as the same spec."""
    cluster = Table(cluster_table(spec), where)
    workload = Table(workload_table(spec), where)
    reread_spec = read_spec(cluster)
    if workload.values:
        reread_spec = with_workloads(reread_spec, workload)
    if reread_spec != spec:
        raise BadInput(f"{where}: invalid cluster configuration")


# ---------------------------------------------------------------- comparing two clusters


def differences(spec: Spec, base: Spec) -> dict[str, Any]:
    """Return the values in which `spec` differs from `base`, by the dotted keys that `apply_set_options` accepts.

    Both clusters must have the same services. The settings of individual clients and the preset logs are ignored.
    """
    values: dict[str, Any] = {}
    table = _table_without_services(spec)
    base_table = _table_without_services(base)
    for key, value in table.items():
        if value == base_table.get(key):
            continue
        if isinstance(value, dict):
            values |= _with_prefix(key, value)
        else:
            values[key] = value
    for key in load_table(base.load):
        value = getattr(spec.load, key)
        if key not in table and value is not None:  # A table omits a default, but a setting must state it.
            values[key] = value

    for service, base_service in zip(spec.services, base.services, strict=True):
        records_by_path = {
            service.name: (service.settings, base_service.settings),
            f"{service.name}.client": (service.client, base_service.client),
            f"workload.{service.name}": (spec.work(service.name), base.work(service.name)),
        }
        for path, (record, base_record) in records_by_path.items():
            if record is not None and base_record is not None:
                values |= _with_prefix(path, _changed_fields(record, base_record))
    return values


def _table_without_services(spec: Spec) -> dict[str, Any]:
    """Return the table [cluster] without the services and the preset logs."""
    return cluster_table(msgspec.structs.replace(spec, services=(), presets=()))


def _with_prefix(path: str, table: dict[str, Any]) -> dict[str, Any]:
    """Return the table with each key turned into `PATH.KEY`."""
    return {f"{path}.{key}": value for key, value in table.items()}
