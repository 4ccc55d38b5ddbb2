"""Translates settings between the real systems' spelling and ours: `linger.ms=5` is `broker.client.linger=5ms`.

Only what people write is translated. Specs and recordings have our names alone. Errors state no place.
"""

import json
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any, NamedTuple

from msgspec.structs import replace

from playground.config.capacity import WITH_CAPACITY
from playground.config.real_values import read_ours, read_real, text_of, write_ours
from playground.config.set_option import value_of
from playground.config.setting_names import ServiceSetting, meanings_of, our_meaning, real_names_of, spelling_of
from playground.config.spec_tables import read_names
from playground.config.table_conversion import cluster_table
from playground.io import CLIENTS, BadInput, Table, brief, plain_rate
from playground.model import ServiceSpec, Spec, service_of
from playground.model.catalogue import BUILT_IN
from playground.system_api import Changes, system_of


class ResolvedSetting(NamedTuple):
    """What one key and its value have been understood as."""

    meaning: ServiceSetting
    fields: Mapping[str, Any]
    """By path."""
    is_translated: bool = True
    """False if the reader of tables understands them as they are."""


def key_of(setting: str) -> str:
    """What a setting such as `cluster.nodes = 3` sets: `nodes`."""
    return setting.partition("=")[0].strip().removeprefix("cluster.")


def with_requested_services(spec: Spec, asked: Mapping[str, Any]) -> Spec:
    """The cluster with the services and clients that are asked for, whose names keys may use. Mistakes are skipped."""
    known = {service.name: service for service in spec.services}
    listed = asked.get("services")
    services = []
    for name in map(str, listed) if isinstance(listed, list) else known:
        kind = asked.get(f"{name}.kind", known[name].kind if name in known else name)
        if name in known and known[name].kind == kind:
            services.append(known[name])
        elif kind in BUILT_IN:
            services.append(replace(service_of(kind), name=name))
    if asked.get("real_timings") is True and not spec.production:
        services = list(map(_with_real_timings, services))
    clients = spec.clients
    with suppress(BadInput):
        clients = read_names(Table(dict(asked), ""), "clients", "c", 0, CLIENTS) if "clients" in asked else clients
    load = spec.load
    capacity = plain_rate(asked.get("capacity"))
    if type(capacity) is int:
        load = replace(load, capacity=capacity)
    return replace(spec, services=tuple(services), clients=clients, load=load)


def _with_real_timings(service: ServiceSpec) -> ServiceSpec:
    timings = system_of(service.kind).real_timings
    return service.with_values(timings.settings, timings.client, {}) if timings else service


def read_setting(spec: Spec, key: str, value: Any, in_service: bool = False) -> ResolvedSetting | None:
    """None for what is left to the reader of tables. Raises BadInput."""
    if spec.load.capacity and key in WITH_CAPACITY and not in_service:
        return None  # It is for all services, and no short name of one.
    ours = our_meaning(key, spec)
    if ours:
        with suppress(BadInput):  # It comes first: `broker.retention.bytes=0` has our meaning of 0.
            return ResolvedSetting(ours, {ours.path: read_ours(ours.service.kind, ours.path, value)}, ours.key != key)
    meanings = meanings_of(key, spec, in_service or ours is not None)
    if ours and ours.key == key:
        return _real_word(meanings[0] if len(meanings) == 1 else ours, value)
    meanings = [meaning for meaning in meanings if _may_take(meaning, value)] or meanings[:1]
    if len(meanings) > 1:
        lines = " or ".join(f"{meaning.full_name}={brief(text_of(value))}" for meaning in meanings)
        raise BadInput(f'"{key}" is ambiguous; use {lines}')
    if (meaning := meanings[0] if meanings else ours) is None:
        return None
    try:
        return ResolvedSetting(meaning, read_real(meaning.service.kind, meaning.path, value, meaning.notation))
    except BadInput as error:
        raise BadInput(f'"{key}" {error}') from None


def _real_word(meaning: ServiceSetting, value: Any) -> ResolvedSetting | None:
    """Our own names take the real system's words, as in `ring.w=QUORUM`. They have no unit that goes without saying."""
    with suppress(BadInput):
        notation = meaning.notation._replace(only_words=not meaning.notation.has_own_syntax)
        return ResolvedSetting(meaning, read_real(meaning.service.kind, meaning.path, value, notation))
    return None


def _may_take(meaning: ServiceSetting, value: Any) -> bool:
    """`consistency=QUORUM` can only be Cassandra's."""
    notation = meaning.notation
    return not notation.only_words or text_of(value).lower() in map(str.lower, notation.words)


def translated(spec: Spec, readings: Sequence[ResolvedSetting], cluster: Mapping[str, Any]) -> dict[str, Any]:
    """Our keys and values, with those that follow from them. They overrule the untranslated. Raises BadInput."""
    found: dict[str, Any] = {}
    for service in spec.services:
        own = sorted((setting for setting in readings if setting.meaning.service.name == service.name), key=_precedence)
        fields = {(setting.meaning.client, path): field for setting in own for path, field in setting.fields.items()}
        wanted = {(setting.meaning.client, path) for setting in own if setting.is_translated for path in setting.fields}
        if wanted and (completed := spelling_of(service.kind).completed):
            values = {path: field for (client, path), field in fields.items() if not client}
            real = {path: name for setting in own if (name := setting.meaning.real_name) for path in setting.fields}
            for path, field in completed(Changes(service, values, real, cluster)).items():
                fields["", path] = field
                wanted.add(("", path))
        for client, path in sorted(wanted):
            found[ServiceSetting(service, path, client).key] = write_ours(service.kind, path, fields[client, path])
    return found


def _precedence(reading: ResolvedSetting) -> int:
    fallbacks = spelling_of(reading.meaning.service.kind).fallbacks
    name = reading.meaning.real_name
    return fallbacks.index(name) if name in fallbacks else len(fallbacks)


def in_our_spelling(spec: Spec, settings: Sequence[str]) -> list[str]:
    """The settings as `changed` takes them. Those that are ours already, or unknown, stay. Raises BadInput."""
    pairs = [(key_of(setting), value_of(setting.partition("=")[2])) for setting in settings]
    cluster = cluster_table(spec) | dict(pairs)
    spec = with_requested_services(spec, dict(pairs))
    kept = []
    readings = []
    for setting, (key, value) in zip(settings, pairs, strict=True):
        reading = read_setting(spec, key, value) if "=" in setting else None
        if reading:
            readings.append(reading)
        if not (reading and reading.is_translated):
            kept.append(setting)
    values = translated(spec, readings, cluster)
    return [*kept, *(as_setting(key, value) for key, value in values.items())]


def as_setting(key: str, value: Any) -> str:
    """As `--set` takes it."""
    return f"{key}={json.dumps(value, ensure_ascii=False, default=str)}"


def relative_settings(spec: Spec, settings: Sequence[str]) -> Iterator[str]:
    """The settings whose values can depend on others, as that of `ring.w=ALL` does on `ring.n`."""
    for setting, meaning in _with_meanings(spec, settings):
        if meaning.path in spelling_of(meaning.service.kind).relative:
            yield setting


def conflicts_in(spec: Spec, settings: Sequence[str]) -> tuple[str, ...]:
    """A remark for what real clients would refuse in this cluster, of which a user has stated these settings."""
    meanings = [meaning for _, meaning in _with_meanings(spec, settings)]
    remarks: list[str] = []
    for service in spec.services:
        if conflicts := spelling_of(service.kind).conflicts:
            own = [meaning for meaning in meanings if meaning.service.name == service.name]
            for client in spec.clients:
                stated = [meaning.path for meaning in own if meaning.client in ("", client)]
                remarks += conflicts(service.client_settings(client), stated)
    return tuple(dict.fromkeys(remarks))


def _with_meanings(spec: Spec, settings: Sequence[str]) -> Iterator[tuple[str, ServiceSetting]]:
    """The settings that belong to a service, each with what it sets."""
    for setting in settings:
        with suppress(BadInput):
            if reading := read_setting(spec, key_of(setting), value_of(setting.partition("=")[2])):
                yield setting, reading.meaning


def real_spelling(spec: Spec, setting: str) -> str:
    """One of our settings as the real system's operators write it: `linger.ms=5` for `broker.client.linger=5ms`.

    The result has the same effect on this cluster. If no real name has that, it is the setting as it was given.
    """
    reading = None
    with suppress(BadInput):
        reading = read_setting(spec, key_of(setting), value_of(setting.partition("=")[2]))
    if reading is None or reading.is_translated:
        return setting
    ours = reading.meaning
    wanted = {ours.key: write_ours(ours.service.kind, ours.path, reading.fields[ours.path])}
    for key, text in _spellings(ours, reading.fields[ours.path]):
        with suppress(BadInput):
            other = read_setting(spec, key, value_of(text))
            if other and translated(spec, [other], cluster_table(spec)) == wanted:
                return f"{key}={text}"
    return setting


def _spellings(ours: ServiceSetting, field: Any) -> Iterator[tuple[str, str]]:
    """The keys and values that may stand for this one, the most usual first."""
    kind = ours.service.kind
    if name := next((name for name, path in real_names_of(kind).items() if path == ours.path), None):
        real = ours._replace(real_name=name)
        unit = real.notation.unit
        usual = field // unit if unit else write_ours(kind, ours.path, field)
        for key in (name, real.full_name):
            yield from ((key, text) for text in (*real.notation.words, text_of(usual)))
