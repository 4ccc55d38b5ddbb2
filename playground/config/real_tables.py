"""Reads the real systems' names in the table [cluster] of a scenario, as dotted or as quoted keys."""

import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from playground.config.product_names import ProductNames
from playground.config.real_names import ResolvedSetting, as_setting, read_setting, translated, with_requested_services
from playground.config.setting_names import real_names_of, why_no_setting
from playground.config.shorthands import is_shorthand
from playground.config.table_conversion import cluster_table
from playground.config.variation import MOST_EXAMINED
from playground.io import DEEPEST, BadInput, Table, combine_errors, merged
from playground.model import Spec


class _Entry(NamedTuple):
    """A value, and the keys that lead to it from [cluster]."""

    parts: tuple[str, ...]
    value: Any

    @property
    def key(self) -> str:
        return ".".join(self.parts)


def translate_products(root: Table, base: Spec | None = None) -> None:
    """Replace the products' names for services with ours, in a file's [cluster] and [workload]. Raises BadInput."""
    cluster = root.table("cluster")
    names = ProductNames(base or _usual_base(cluster), {entry.key: entry.value for entry in _entries(cluster.values)})
    for word in cluster.texts("services", ()):
        if names.service(word) != word and _heading("cluster", word).search(root.source):
            _rename_table(root, "cluster", word, names.service(word))
    for entry in list(_entries(cluster.values)):
        key = names.key(entry.key)
        value = names.value(entry.key, entry.value)
        if (key, value) != (entry.key, entry.value):
            _remove(cluster.values, entry.parts)
            _put(cluster, key, value)
    workload = root.table("workload").values
    for key, value in list(workload.items()):
        if key == "service" and isinstance(value, str):
            workload[key] = names.service(value)
        elif isinstance(value, dict) and names.service(key) != key:
            _rename_table(root, "workload", key, names.service(key))


def _heading(table: str, service: str) -> re.Pattern[str]:
    return re.compile(rf"^[ \t]*\[{table}\.{service}\b", re.MULTILINE)


def _rename_table(root: Table, table: str, product: str, service: str) -> None:
    """Rename a service's table, also in the source, where the lines of mistakes are looked up."""
    values = root.table(table).values
    values[service] = merged(values.get(service), values.pop(product, {}))
    root.source = _heading(table, product).sub(lambda _: f"[{table}.{service}", root.source)


def translate_table(cluster: Table, base: Spec | None = None) -> list[str]:
    """Replace the real spellings in the table with ours. `base` has what the table leaves out.

    Returns the services' settings as `--set` takes them, or none if all were ours. Raises BadInput.
    """
    entries = list(_entries(cluster.values))
    asked = {entry.key: entry.value for entry in entries}
    base = base or _usual_base(cluster)
    spec = with_requested_services(base, asked)
    unread = {*cluster.texts("services", ())} - {
        service.name for service in spec.services if real_names_of(service.kind)
    }
    read = _readings(cluster, [entry for entry in entries if entry.parts[0] not in unread], spec)
    if not any(reading.is_translated for _, reading in read):
        return []
    # Keys have no order. Ours come first, since they may be those of the cluster that a marker changes.
    read.sort(key=lambda pair: pair[1].is_translated)
    try:
        values = translated(spec, [reading for _, reading in read], cluster_table(base) | asked)
    except BadInput as error:
        raise BadInput(f"{cluster.where}: {error}") from None
    for entry, reading in read:
        if reading.is_translated:
            _remove(cluster.values, entry.parts)
    for key, value in values.items():
        _put(cluster, key, value)
    return [as_setting(reading.meaning.full_name, entry.value) for entry, reading in read]


def settings_in(cluster: Table) -> list[str]:
    """Return all values of the table as `--set` takes them."""
    return [as_setting(entry.key, entry.value) for entry in _entries(cluster.values)]


def take_shorthands(cluster: Table, base: Spec | None = None) -> list[str]:
    """Remove the shorthands, such as `consumers = 3`, from the table, and return them as `--set` takes them."""
    entries = list(_entries(cluster.values))
    spec = with_requested_services(base or _usual_base(cluster), {entry.key: entry.value for entry in entries})
    shorthands = [entry for entry in entries if is_shorthand(spec, entry.key)]
    for entry in shorthands:
        _remove(cluster.values, entry.parts)
    return [as_setting(entry.key, entry.value) for entry in shorthands]


def _usual_base(cluster: Table) -> Spec:
    return Spec(services=()) if "services" in cluster.values else Spec()  # No system is loaded in vain.


def _entries(values: dict[str, Any], above: tuple[str, ...] = ()) -> Iterator[_Entry]:
    for key, value in values.items():
        # A map of CQL, such as {class = "SimpleStrategy", replication_factor = 3}, is one value.
        is_table = isinstance(value, dict) and not ("class" in value and len(value) > 1)
        if is_table and len(above) < DEEPEST:
            yield from _entries(value, (*above, key))
        else:
            yield _Entry((*above, key), value)


def _readings(cluster: Table, entries: list[_Entry], spec: Spec) -> list[tuple[_Entry, ResolvedSetting]]:
    """The entries that have a meaning, with it. Raises BadInput, with a note for each further mistake."""
    read: list[tuple[_Entry, ResolvedSetting]] = []
    mistakes = []
    examined = 0
    for entry in entries:
        try:
            if reading := _reading(cluster, entry, spec):
                read.append((entry, reading))
            elif examined < MOST_EXAMINED:  # The reader of tables refuses later ones too, with less advice.
                examined += 1
                _refuse_if_unknown(cluster, entry, spec)
        except BadInput as error:
            table, key = _place(cluster, entry)
            mistakes.append(str(table.wrong(key, str(error))))
            if len(mistakes) == MOST_EXAMINED:
                break
    if mistakes:
        raise combine_errors(mistakes)
    return read


def _reading(cluster: Table, entry: _Entry, spec: Spec) -> ResolvedSetting | None:
    is_quoted = any("." in part for part in entry.parts)
    in_service = False
    if entry.parts[1:] and any(entry.parts[0] == service.name for service in spec.services):
        # `session.timeout.ms` below the heading [cluster.broker] is not `broker.session.timeout.ms`.
        in_service = is_quoted or len(entry.parts) == 2 or _place(cluster, entry)[0].path != cluster.path
    reading = read_setting(spec, entry.key, entry.value, in_service)
    return reading._replace(is_translated=True) if reading and is_quoted else reading


def _refuse_if_unknown(cluster: Table, entry: _Entry, spec: Spec) -> None:
    """Raise BadInput for a key without a meaning. An unknown table is one mistake, which the reader of tables names."""
    if (reason := why_no_setting(entry.key, spec)) and not _is_in_unknown_table(cluster, entry, spec):
        raise BadInput(reason)


def _is_in_unknown_table(cluster: Table, entry: _Entry, spec: Spec) -> bool:
    """Whether it stands in a table that is neither [cluster], nor that of a service or of its clients."""
    table, key = _place(cluster, entry)
    heading = table.path[len(cluster.path) :]
    is_inline = ".".join((*heading, key)) != entry.key
    path = entry.parts[:-1] if is_inline else heading
    within_a_service = ((), ("client",), *(("client", name) for name in spec.clients))
    known = [(service.name, *rest) for service in spec.services for rest in within_a_service]
    return bool(path) and path not in known


def _place(cluster: Table, entry: _Entry) -> tuple[Table, str]:
    """The table under whose heading the entry stands, and its key there."""
    for depth in reversed(range(len(entry.parts))):
        table = Table({}, cluster.where, cluster.source, (*cluster.path, *entry.parts[:depth]))
        if table.line_of(key := ".".join(entry.parts[depth:])):
            return table, key
    return cluster, entry.parts[0]


def _remove(values: dict[str, Any], parts: tuple[str, ...]) -> None:
    """Take a value out, with the tables that it leaves empty."""
    first = parts[0]
    rest = parts[1:]
    if rest:
        _remove(values[first], rest)
    if not rest or not values[first]:
        del values[first]


def _put(table: Table, key: str, value: Any) -> None:
    *path, name = key.split(".")
    for part in path:
        table.values.setdefault(part, {})
        table = table.table(part)
    table.values[name] = value
