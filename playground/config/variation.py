"""Applies a user's `KEY=VALUE` settings to a cluster, as given with `--set` or in a form.

`varied` is the entry point. It builds on `set_option.apply_set_options`, which accepts only the playground's own keys
and changes nothing else, and adds three things:

1. It translates other spellings of keys: shorthands, and the names that the real systems use.
2. It adds *implied* settings, which keep the cluster consistent. For example, `nodes=3` also shortens member lists.
3. If the settings are invalid, it finds every invalid one, and suggests corrections where it can.

The other public functions recognize setting names, warn about ineffective settings, and format settings for display.
Throughout, `where` names the source of the settings in error messages, and a *setting* is the whole text `KEY=VALUE`.

A key is a dotted path through the *tables* of a scenario, as in `raft.pre_vote` or `workload.ring.rate`. A *service* is
a named instance of a *system*, such as Raft. A *shorthand*, such as `consumers=3`, stands for other settings. A *preset
cluster* is a built-in configuration; the preset `production` imitates real systems, and has some rules of its own.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

from msgspec.structs import replace

from playground.config.capacity import KEYS as LOAD_KEYS
from playground.config.capacity import has_capacity, load_remarks, load_spreading_settings
from playground.config.default_cluster import CLUSTERS, is_screen_load, named_cluster
from playground.config.load_omissions import load_omissions
from playground.config.product_names import ProductNames, replace_product_names
from playground.config.production import derived_settings, head_start_for, with_named_services
from playground.config.real_names import in_our_spelling, key_of, with_requested_services
from playground.config.real_timings import timing_settings
from playground.config.set_option import apply_set_options, services_with, value_of
from playground.config.setting_names import meanings_of, why_no_setting, why_unmodelled
from playground.config.shorthands import (
    is_shorthand,
    refuse_contradictions,
    refuse_foreign_shorthand,
    without_shorthands,
)
from playground.config.spec_tables import read_names
from playground.io import (
    CLIENTS,
    NODES,
    BadInput,
    Table,
    as_argument,
    ascii_setting,
    brief,
    combine_errors,
    read_duration,
    reject_ambiguous_comma,
    visible,
    with_straight_quotes,
    write_duration,
)
from playground.migrations import migrate_preset, migrate_settings
from playground.model import ServiceSpec, Spec, WorkloadSpec, reject_excess_traffic
from playground.model.catalogue import system_called
from playground.system_api import system_of, write_list
from playground.text import join_with_and

LONGEST_REMEDY = 120
"""The maximum length of a suggested correction in an error message, in characters."""
MOST_EXAMINED = 100
"""With more settings than this, only the first error is reported, because finding all takes quadratic time."""
USE = "use"
"""The key of the setting that `--use` stands for. Its value names a preset cluster."""

_KEYS_UNLISTED_WHEN_OFF = ("zones", "zone_aware", "client_zones", "real_timings")
"""Valid keys that `set_lines` omits while their feature is off."""

_COMMA_SEPARATED_VALUES = r"[^=]+=[\w.% ]+(,[\w.% ]+)+"
"""The pattern of a setting such as `nodes=3,5`."""

_SINGLE_AMOUNT = re.compile(r"\d\d?(,\d{3})+|\d+(,\d{3})*,0\d\d[^,]*|\d+(,\d+)+ ?[a-zA-Z%]+")
"""An amount with commas that is not meant as several values: `9,500`, `100,000` or `1,5s`, but not `100,200`."""

_WORKLOAD_SWITCH = re.compile(
    r'workload(?:\.(?P<service>[\w-]+))??(?:(?P<rate>\.rate=0)|="?(?:off|none|no|false|0|\[\])"?)', re.IGNORECASE
)
"""The settings with which people try to turn off a workload, such as `workload=off` and `workload.raft.rate=0`."""


def varied(spec: Spec, settings: Sequence[str], where: str = "--set", places: Mapping[str, str] | None = None) -> Spec:
    """Return the cluster with the settings applied, together with the settings that they imply.

    For example, `nodes=3` also removes the dropped nodes from the voters. An explicit setting overrides an implied one.
    With `use=NAME`, the other settings apply to that preset cluster instead of `spec`. Settings and services may be
    named as in the real systems.

    Raises BadInput for the first error, with a note for each further one. `places` gives the source of individual
    settings for these messages; the default is `where`.
    """
    settings, _ = migrated(spec, settings)
    preset_name = values_by_key(settings).get(USE)
    if preset_name is not None:
        spec = named_cluster(str(preset_name), where)
        settings = [setting for setting in settings if key_of(setting) != USE]

    # `replace_product_names` replaces product names, such as kafka, by service names. That changes the text of a
    # setting, so the sources must be looked up first.
    places = places or {}
    sources = [places.get(setting, where) for setting in settings]
    settings = replace_product_names(spec, settings)

    try:
        new_spec = _apply_settings(spec, settings, where)
    except BadInput:
        if len(settings) > MOST_EXAMINED:
            raise
        errors = _find_all_errors(spec, settings, dict(zip(settings, sources, strict=True)))
        if not errors:
            raise
        raise combine_errors(errors) from None
    reject_excess_traffic(new_spec, where)  # No single setting is to blame for a sum.
    return new_spec


def migrated(spec: Spec, settings: Iterable[str]) -> tuple[list[str], tuple[str, ...]]:
    """Return settings for this cluster in their current form, and a remark if that changes what they meant."""
    kinds = {service.name: service.kind for service in spec.services}
    current, note = migrate_settings(list(map(ascii_setting, settings)), kinds)
    return list(current), (note,) if note else ()


def _find_all_errors(spec: Spec, settings: Sequence[str], sources: Mapping[str, str]) -> list[str]:
    """Return an error message for each setting that is invalid in combination with all the valid ones.

    A setting may depend on a later one, as `ring.n=1` requires `ring.w=1`. So the rejected settings are retried until a
    pass accepts no more of them. The result is empty if the settings that define the services are invalid.
    """
    accepted = {setting for setting in settings if _defines_services(key_of(setting))}
    try:
        _apply_settings(spec, [setting for setting in settings if setting in accepted], "")
    except BadInput:
        return []  # The meaning of the other settings depends on the services, so they cannot be checked.

    while True:
        errors: dict[str, str] = {}
        pending = [setting for setting in settings if setting not in accepted]
        for candidate in pending:
            trial = [setting for setting in settings if setting in accepted or setting == candidate]
            try:
                _apply_settings(spec, trial, sources[candidate])
            except BadInput as error:
                errors[candidate] = str(error)
            else:
                accepted.add(candidate)
        has_progressed = not accepted.isdisjoint(pending)
        if not has_progressed:
            return list(dict.fromkeys(errors.values()))


def _defines_services(key: str) -> bool:
    """Return whether the key determines which services run, or which system one of them runs."""
    return key == "services" or key.endswith(".kind")


def _apply_settings(spec: Spec, settings: Sequence[str], where: str) -> Spec:
    """Translate the settings, and apply them with the ones that they imply. Raises BadInput for the first error."""
    as_written = settings
    settings = _translate_settings(spec, settings, where)  # First, as the steps below know only the playground's keys.
    if spec.production:
        # Some services run only on request. Add them before workload settings are expanded over the services.
        services = with_requested_services(spec, values_by_key(settings)).services
        spec = with_named_services(spec, services, values_by_key(settings))
    if spec.production or has_capacity(spec, values_by_key(settings)):
        settings = _expand_workload_settings(spec, settings)

    requested = values_by_key(settings)
    if "clients" in requested:
        clients = read_names(Table(requested, where), "clients", letter="c", usual=0, allowed=CLIENTS)
        spec = _with_clients(spec, clients)
    _reject_absent_services(spec, settings, where)

    try:
        # The implied settings come first, so that explicit ones override them.
        new_spec = apply_set_options(spec, [*_implied_settings(spec, settings), *settings], where)
    except BadInput:
        for setting in _settings_to_diagnose(as_written):
            _reject_workload_switch(with_requested_services(spec, requested), setting, where)
        _raise_specific_error(spec, settings, where)
        raise
    refuse_contradictions(new_spec, as_written, where)

    # The head start is how long before time 0 the servers boot. Longer election timeouts need a longer one.
    if new_spec.production and "head_start" not in requested:
        return replace(new_spec, head_start=max(new_spec.head_start, head_start_for(new_spec)))
    return new_spec


def _translate_settings(spec: Spec, settings: Sequence[str], where: str) -> Sequence[str]:
    """Return the settings with shorthands and the real systems' names replaced by the playground's own keys."""
    for setting in _settings_to_diagnose(settings):
        if is_shorthand(spec, key_of(setting)):
            _reject_several_values(spec, setting, where)
    settings = without_shorthands(spec, settings, where)

    try:
        return in_our_spelling(spec, settings)
    except BadInput as error:
        for setting in _settings_to_diagnose(settings):
            _reject_several_values(spec, setting, where)
        raise BadInput(f"{where}: {error}") from None


def _raise_specific_error(spec: Spec, settings: Sequence[str], where: str) -> None:
    """Raise a more helpful BadInput for settings that `apply_set_options` has rejected. Return if there is none."""
    with suppress(BadInput):  # A suggestion must suit the services that will run.
        spec = apply_set_options(spec, [setting for setting in settings if key_of(setting) == "services"])
    # `with_requested_services` gives the cluster the requested services and clients, and ignores invalid settings.
    outlined_spec = with_requested_services(spec, values_by_key(settings))

    for setting in _settings_to_diagnose(settings):
        refuse_foreign_shorthand(key_of(setting), where)  # The shorthand of a system that this cluster does not run.
        _reject_if_misplaced(spec, setting, where)
        if reason := why_no_setting(key_of(setting), outlined_spec):
            raise BadInput(f"{where}: {reason}") from None
        _reject_several_values(spec, setting, where)


def _reject_workload_switch(spec: Spec, setting: str, where: str) -> None:
    """Raise BadInput, with the settings that work, if this invalid setting tries to turn off a workload."""
    attempt = _WORKLOAD_SWITCH.fullmatch("".join(setting.split()))
    if attempt is None:
        return
    services = [service.name for service in spec.services if spec.work(service.name) is not None]
    if attempt["service"] is not None:
        services = [service for service in services if service == attempt["service"]]
    if not services:
        return

    keys = [f"workload.{service}.until" for service in services]
    if len(spec.services) == 1:
        keys = ["workload.until"]
    problem = '"rate" must be at least 1, not 0' if attempt["rate"] else f'invalid setting "{brief(setting)}"'
    remedy = join_with_and([f'"{key}=1ms"' for key in keys])
    raise BadInput(f"{where}: {problem}; to turn off the background requests, set {remedy}") from None


def _settings_to_diagnose(settings: Sequence[str]) -> list[str]:
    """Return the distinct settings, up to a limit, that are examined to improve an error message."""
    return list(dict.fromkeys(settings))[:MOST_EXAMINED]


def _with_clients(spec: Spec, clients: tuple[str, ...]) -> Spec:
    """Return the cluster with these clients, and without any configuration for other clients.

    A workload that loses all the clients that it lists is given to the new clients.
    """

    def remaining(names: Iterable[str]) -> tuple[str, ...]:
        return tuple(name for name in names if name in clients)

    def restrict(workload: WorkloadSpec) -> WorkloadSpec:
        client_lists = {field: remaining(getattr(workload, field)) for field in workload.CLIENT_FIELDS}
        workload = replace(workload, **client_lists)
        if not workload.clients:  # It already applies to all clients.
            return workload
        return replace(workload, clients=remaining(workload.clients) or clients)

    services = []
    for service in spec.services:
        overrides = tuple(override for override in service.special if override.client in clients)
        services.append(replace(service, special=overrides))

    # A placement has the form `CLIENT=ZONE`.
    client_zones = tuple(placement for placement in spec.client_zones if placement.partition("=")[0] in clients)
    first_workload = restrict(spec.workload) if spec.workload else None
    return replace(
        spec,
        clients=clients,
        services=tuple(services),
        workload=first_workload,
        workloads=tuple(map(restrict, spec.workloads)),
        client_zones=client_zones,
    )


def _expand_workload_settings(spec: Spec, settings: Sequence[str]) -> list[str]:
    """Replace each setting `workload.KEY=VALUE` with one for every service whose workload has that key."""
    services = [service.name for service in spec.services]
    requested_services = values_by_key(settings).get("services")
    if isinstance(requested_services, list):
        services = [service for service in services if service in requested_services]

    expanded = []
    for setting in settings:
        table, _, field = key_of(setting).partition(".")
        targets = [service for service in services if _has_field(spec.work(service), field)]
        if table == "workload" and targets:
            value = setting.partition("=")[2]
            expanded += [f"workload.{service}.{field}={value}" for service in targets]
        else:
            expanded.append(setting)
    return expanded


def _has_field(workload: WorkloadSpec | None, field: str) -> bool:
    """Return whether there is a workload, and it has this field."""
    return field in getattr(workload, "__struct_fields__", ())


def remarks_on(spec: Spec, settings: Sequence[str]) -> Iterator[str]:
    """Yield a warning, without a full stop, for each setting that has less effect in `spec` than it appears to."""
    if not is_screen_load(spec.load):  # That load is a default, which the user did not choose.
        yield from load_remarks(spec, values_by_key(settings))
        yield from load_omissions(spec, values_by_key(settings))
    for key in values_by_key(settings):
        if key.startswith("workload."):
            yield from _workload_remarks(spec, key)


def _workload_remarks(spec: Spec, key: str) -> Iterator[str]:
    """Yield the warnings for one key of the form `workload.FIELD` or `workload.SERVICE.FIELD`."""
    _, *path, field = key.split(".")
    service_names = [service.name for service in spec.services]
    first, *others = services_with(field, spec, service_names) or service_names

    applies_to_all = spec.production or spec.load.capacity
    if not path and others and not applies_to_all:
        example = f"workload.{others[0]}.{field}"
        yield f"{key} applies only to {first}. Other services have their own settings, such as {example}"

    target = path[0] if path else first
    for service in spec.services:
        if service.name != target:
            continue
        if remark := system_of(service.kind).workloads.why_ineffective(spec.work(service.name), field):
            yield f"{key}: {remark}"


def values_by_key(settings: Iterable[str]) -> dict[str, Any]:
    """Return the parsed but unvalidated values of the settings, by key. If a key is repeated, the last value wins."""
    return {key_of(setting): value_of(setting.partition("=")[2]) for setting in settings}


def is_setting(spec: Spec, name: str, value: str) -> bool:
    """Return whether `name` is the playground's own full name of a setting.

    The value only helps to recognize the name, and need not be valid, except that `use` must name a preset cluster.
    """
    from playground.config.settings_in_force import set_lines  # Imported late, as few runs need it.

    if key_of(name) == USE:
        preset, _ = migrate_preset(str(value_of(value)))
        return preset in CLUSTERS
    if is_shorthand(spec, name) or name in LOAD_KEYS:  # An older script may use this name as a key in `set KEY VALUE`.
        return False

    # `_apply_settings` would also accept a real system's name for a setting, which `meanings_of` recognizes.
    if not meanings_of(name, spec):
        with suppress(BadInput):
            _apply_settings(spec, [f"{name}={value}"], "")
            return True

    # The value may be at fault, so look for the key among the cluster's current settings.
    if key_of(name) in _KEYS_UNLISTED_WHEN_OFF:
        return True
    return any(line.startswith(f"set {key_of(name)}=") for line in set_lines(spec))


def is_other_name_of_setting(spec: Spec, name: str) -> bool:
    """Return whether `name` is a shorthand for a setting, or the setting's name in the real system."""
    name = ProductNames(spec, {}).key(name)
    if is_shorthand(spec, name) or name in LOAD_KEYS:
        return True
    return bool(meanings_of(name, spec) or (spec.production and why_unmodelled(name, spec)))


def _reject_several_values(spec: Spec, setting: str, where: str) -> None:
    """Raise BadInput for an invalid setting with comma-separated values, and suggest a list or a comparison."""
    if not re.fullmatch(_COMMA_SEPARATED_VALUES, setting) or _is_valid(spec, setting):
        return

    key, _, text = setting.partition("=")
    try:
        reject_ambiguous_comma(text.strip())
    except BadInput as error:
        raise BadInput(f"{where}: {error}") from None
    if _SINGLE_AMOUNT.fullmatch(text.strip()):
        return  # Its own error, such as that it is out of range, is the right one.

    values = [value.strip() for value in text.split(",")]
    suggestion = f"{key}={write_list(values)}"
    if not _is_valid(spec, suggestion):
        is_from_command_line = where.startswith("--")
        compare = "--compare" if is_from_command_line else "compare"
        suggestion = f"{compare} {setting}"
    raise BadInput(f"{where}: a setting takes a single value; did you mean: {brief(suggestion, LONGEST_REMEDY)}")


def _is_valid(spec: Spec, setting: str) -> bool:
    """Return whether this one setting can be applied to the cluster, without any implied settings."""
    try:
        apply_set_options(spec, in_our_spelling(spec, [setting]))
    except BadInput:
        return False
    return True


def _reject_if_misplaced(spec: Spec, setting: str, where: str) -> None:
    """Raise BadInput if the setting would be valid in another table, as `broker.acks=1` is in `broker.client`."""
    key, _, value = (part.strip() for part in setting.partition("="))
    unprefixed_key = key.removeprefix("cluster.")
    *path, field = unprefixed_key.split(".")

    candidate_keys = _keys_for_field(spec, path, field)
    if not candidate_keys or unprefixed_key in candidate_keys:
        return
    if hasattr(spec, field) or "workload" in path or _is_valid(spec, setting) or why_unmodelled(key, spec):
        return

    for candidate_key in candidate_keys:
        suggestion = f"{candidate_key}={value}"
        if _is_valid(spec, suggestion):
            raise BadInput(f'{where}: unknown setting "{brief(key)}"; did you mean: {suggestion}')


def _keys_for_field(spec: Spec, path: Sequence[str], field: str) -> list[str]:
    """Return the full keys under which the cluster has this field. If `path` names services, ignore the others."""
    services = [service for service in spec.services if service.name in path] or spec.services
    keys = []
    for service in services:
        if hasattr(service.settings, field):
            keys.append(f"{service.name}.{field}")
        if hasattr(service.client, field):
            keys.append(f"{service.name}.client.{field}")

    service_names = [service.name for service in services]
    keys += [f"workload.{name}.{field}" for name in services_with(field, spec, service_names)]

    if path and not keys and field in LOAD_KEYS:
        keys.append(field)
    if not path:
        keys += [f"{table}.{field}" for table in ("network", "disk") if hasattr(getattr(spec, table), field)]
    return keys


def _reject_absent_services(spec: Spec, settings: Sequence[str], where: str) -> None:
    """Raise BadInput for a setting of a system that this cluster does not run.

    `apply_set_options` would report the name of that system as a misspelled key.
    """
    keys = list(map(key_of, settings))
    if "services" in keys:  # The settings may add the service.
        return

    services = [service.name for service in spec.services]
    for key in keys:
        table = key.partition(".")[0]
        if table not in services and system_called(table):
            default_reason = f'this cluster has no service "{table}"; valid services: {", ".join(services)}'
            reason = why_unmodelled(key, spec) or default_reason
            raise BadInput(f"{where}: {reason}")


def _implied_settings(spec: Spec, settings: Sequence[str]) -> Iterator[str]:
    """Yield the further settings that keep the cluster consistent with the given ones."""
    requested = values_by_key(settings)
    requested_services = requested.get("services")
    if isinstance(requested_services, list):  # A service that is being removed needs no settings.
        spec = _with_only_services(spec, requested_services)
    if type(requested.get("real_timings")) is bool and not spec.production:
        yield from timing_settings(spec, requested["real_timings"])

    nodes = spec.nodes
    if "nodes" in requested:
        with suppress(BadInput):  # `apply_set_options` reports an invalid value.
            nodes = read_names(Table(requested, ""), "nodes", letter="n", usual=0, allowed=NODES)

    for service in spec.services:
        remaining_members = [name for name in service.members if name in nodes]
        if 0 < len(remaining_members) < len(service.members):
            yield f"{service.name}.members={write_list(remaining_members)}"

        prefix = f"{service.name}."
        service_values = {key.removeprefix(prefix): value for key, value in requested.items() if key.startswith(prefix)}
        yield from system_of(service.kind).machines.implied(service, spec.work(service.name), nodes, service_values)
        yield from _implied_upper_bounds(service, service_values)
        yield from derived_settings(spec, service, service_values)
    # Spreads the load evenly when a preset cluster first gets a capacity.
    yield from load_spreading_settings(spec, requested)


def _with_only_services(spec: Spec, names: Sequence[object]) -> Spec:
    """Return the cluster with only the named services, and their workloads."""
    services = tuple(service for service in spec.services if service.name in names)
    workloads = []
    for service in services:
        if workload := spec.work(service.name):
            workloads.append(replace(workload, service=service.name))
    return replace(spec, services=services, workload=None, workloads=tuple(workloads))


def _implied_upper_bounds(service: ServiceSpec, requested: Mapping[str, Any]) -> Iterator[str]:
    """Yield a new upper bound, twice the lower one, for each time range whose lower bound is raised above it."""
    for variable in system_of(service.kind).machines.variables:
        upper_key = variable.doubled  # Empty unless the variable is the lower bound of a range.
        if not upper_key or variable.key not in requested:
            continue
        with suppress(BadInput):  # `apply_set_options` reports an invalid duration.
            lower_bound = read_duration(str(requested[variable.key]))
            if lower_bound > getattr(service.settings, upper_key):
                yield f"{service.name}.{upper_key}={write_duration(2 * lower_bound)}"


def as_options(settings: Sequence[str]) -> str:
    """Format the settings as shell-quoted `--set` options, with a space before each."""
    return "".join(f" --set {as_argument(setting)}" for setting in settings)


def format_for_title(settings: Sequence[str]) -> str:
    """Format the settings for use in a title: separated by commas, and without double quotes."""
    return visible(", ".join(with_straight_quotes(setting).replace('"', "") for setting in settings))
