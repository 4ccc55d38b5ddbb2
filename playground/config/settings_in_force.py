"""The settings that a run assumes, for people: one of them in a sentence, and all of them as the lines of a script."""

import json
from collections.abc import Iterator
from typing import Any, NamedTuple

import msgspec

from algorithms.machine import Microseconds, Record
from playground.config.table_conversion import cluster_table
from playground.io import types_of_fields, write_duration
from playground.model import ServiceSpec, Spec
from playground.system_api import CLIENT, Default, system_of
from playground.text import lasting


def real_default(kind: str, path: str) -> Default | None:
    """What production gives the setting of this system; None if it leaves it as it is."""
    if (part := system_of(kind).production) is None:
        return None
    defaults = part.client if path.startswith(CLIENT) else part.settings
    return defaults.get(path.removeprefix(CLIENT))


def timeout_in_words(service: ServiceSpec, path: str, client: str = "") -> str:
    """A time under the real system's name, as in `session.timeout.ms: 45 s`; empty if the service has no such setting.

    `client` is the one whose setting is meant, if that matters.
    """
    name = path.removeprefix(CLIENT)
    record = service.client_settings(client) if path.startswith(CLIENT) else service.settings
    if (value := getattr(record, name, None)) is None:
        return ""
    default = real_default(service.kind, path)
    # A real name such as `phi_convict_threshold=8` has a value of its own, which only the default stands for.
    if default and default.real_name and (value == default.value or "=" not in default.real_name):
        name = default.real_name
    return f"{name}: {lasting(value)}"


def written_value(record: Record, name: str) -> str:
    """A setting's value as it stands in a `set` line."""
    value = getattr(record, name)
    if types_of_fields(type(record))[name] == Microseconds:
        return write_duration(value)
    return _written(msgspec.to_builtins(value))


class ActiveSetting(NamedTuple):
    """A setting of a cluster under its full name, with its value as a `set` line has it."""

    key: str
    value: str
    service: str = ""
    """The service that it belongs to; empty if it is one of the whole cluster."""
    real_name: str = ""


def active_settings(spec: Spec) -> Iterator[ActiveSetting]:
    """Yield every setting of the cluster that has a value, and then those of each service."""
    tables = {"preset", *(service.name for service in spec.services)}
    for key, value in cluster_table(spec).items():
        if key in tables:
            continue
        settings = {f"{key}.{name}": item for name, item in value.items()} if isinstance(value, dict) else {key: value}
        yield from (ActiveSetting(name, _written(item)) for name, item in settings.items())
    for service in spec.services:
        yield from _settings_of_service(service)
        if work := spec.work(service.name):
            for name in work.__struct_fields__:
                if name != "service":
                    yield ActiveSetting(f"workload.{service.name}.{name}", written_value(work, name), service.name)


def set_lines(spec: Spec) -> Iterator[str]:
    """A `set` line for every setting of the cluster. A comment gives the real system's name."""
    settings = list(active_settings(spec))
    for service in ("", *(service.name for service in spec.services)):
        if service:
            yield ""
        for setting in settings:
            if setting.service == service:
                line = f"set {setting.key}={setting.value}"
                yield f"{line}  # {setting.real_name}" if setting.real_name else line


def _settings_of_service(service: ServiceSpec) -> Iterator[ActiveSetting]:
    if service.members:
        yield ActiveSetting(f"{service.name}.members", _written(service.members), service.name)
    for table, record in (("", service.settings), (CLIENT, service.client)):
        for name in record.__struct_fields__:
            if getattr(record, name) is None:  # No line can say that.
                continue
            default = real_default(service.kind, table + name)
            real_name = default.real_name if default else ""
            yield ActiveSetting(f"{service.name}.{table}{name}", written_value(record, name), service.name, real_name)
    for special in service.special:
        for name in special.settings.__struct_fields__:
            if getattr(special.settings, name) != getattr(service.client, name):
                key = f"{service.name}.client.{special.client}.{name}"
                yield ActiveSetting(key, written_value(special.settings, name), service.name)


def _written(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False)
