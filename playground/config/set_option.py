"""Applies `KEY=VALUE` settings, the arguments of the option `--set`, to a cluster.

A key is a dotted path into the tables [cluster] and [workload] of a scenario, such as `raft.pre_vote` or
`workload.raft.rate`. The prefix `cluster.` is optional. `apply_set_options` converts the spec to those tables, edits
them and reads them back, so the result is validated like a scenario file.

This module accepts only the playground's own keys. For input from a user, call `variation.varied`, which also accepts
other names, adjusts dependent settings and gives better error messages.
"""

import re
import tomllib
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from playground.config.table_conversion import cluster_table, spec_of, workload_table
from playground.io import BadInput, brief, to_ascii, with_straight_quotes, without_separators
from playground.model import Spec
from playground.model.catalogue import BUILT_IN
from playground.system_api import system_of

_AMOUNT_START = re.compile(r"[+-]?\d")


def apply_set_options(spec: Spec, settings: Sequence[str], where: str = "--set") -> Spec:
    """Return the cluster with settings such as `raft.pre_vote=false` applied in order.

    Raises BadInput if a setting or the resulting cluster is invalid. `where` names the source in the error message.
    """
    tables = {"cluster": cluster_table(spec), "workload": workload_table(spec)}
    services = _resulting_services(spec, settings)
    for setting in settings:
        _apply_setting(tables, setting, spec, services, where)
    _drop_removed_services(tables, spec, settings)
    return spec_of(tables, where)


def value_of(text: str) -> Any:
    """Parse the text after a setting's equals sign. Every place in which a user types a setting reads it here.

    The text is a TOML value. If it is invalid as typed, it may have smart quotes, full-width punctuation or thousands
    separators. Anything else is returned as a plain string, because a shell removes the quotes around one.
    """
    text = text.strip()
    if _AMOUNT_START.match(text):
        text = without_separators(text)
    for spelling in dict.fromkeys((text, to_ascii(with_straight_quotes(text)))):
        with suppress(ValueError, RecursionError):
            return tomllib.loads(f"value = {spelling}")["value"]
    return text


def services_with(key: str, spec: Spec, names: Sequence[str]) -> list[str]:
    """Return those of the named services whose workload has the field `key`.

    A name that is not in `spec` is taken for the built-in system of that name. If there is none, the service's system
    is not known yet, so the name is included.
    """
    kinds = {name: name for name in BUILT_IN}
    kinds.update((service.name, service.kind) for service in spec.services)

    def may_have_key(name: str) -> bool:
        return name not in kinds or key in system_of(kinds[name]).workloads.default.__struct_fields__

    return [name for name in names if may_have_key(name)]


def _resulting_services(spec: Spec, settings: Sequence[str]) -> list[str]:
    """Return the names of the services that the cluster will have once the settings are applied."""
    names = [service.name for service in spec.services]
    for setting in settings:
        key, _, text = setting.partition("=")
        if key.strip().removeprefix("cluster.") != "services":
            continue
        value = value_of(text)
        if isinstance(value, list) and value and isinstance(value[0], str):
            names = [str(name) for name in value]
    return names


def _apply_setting(tables: dict[str, Any], setting: str, spec: Spec, services: Sequence[str], where: str) -> None:
    """Store the value of one setting in `tables`, creating any subtables on its path."""
    key, equals_sign, text = setting.partition("=")
    *path, field = key.strip().split(".")
    if path == ["workload"]:
        # Use the first service whose workload has the field. If none has, the first service will reject it.
        candidates = services_with(field, spec, services) or services
        path.append(candidates[0])

    has_table_prefix = bool(path) and path[0] in tables
    table: Any = tables if has_table_prefix else tables["cluster"]
    for part in path:
        table = table.setdefault(part, {}) if isinstance(table, dict) else None

    if not equals_sign or not isinstance(table, dict):
        raise BadInput(f'{where} expects KEY=VALUE, such as raft.pre_vote=false, not "{brief(setting)}"')
    table[field] = value_of(text)


def _drop_removed_services(tables: dict[str, Any], spec: Spec, settings: Sequence[str]) -> None:
    """Delete the tables of each service that the key `services` no longer lists.

    If a setting mentions such a service, its tables stay, so that the error is reported instead of ignored.
    """
    remaining_services = tables["cluster"]["services"]
    if not isinstance(remaining_services, list):
        return

    mentioned_names: set[str] = set()
    for setting in settings:
        key = setting.partition("=")[0]
        mentioned_names.update(key.strip().split("."))

    for service in spec.services:
        if service.name not in remaining_services and service.name not in mentioned_names:
            del tables["cluster"][service.name]
            tables["workload"].pop(service.name, None)
