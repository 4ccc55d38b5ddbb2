"""A cluster with other settings, as a person asks for them with `--set` or in a form."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import takewhile

from playground.io.errors import BadInput
from playground.io.escaping import as_argument, brief
from playground.io.ranges import NODES
from playground.io.tables import Table
from playground.session.plugin.catalogue import system_called
from playground.session.plugin.faults import write_list
from playground.session.plugin.registry import system_of
from playground.session.recording import changed, value_of
from playground.session.spec import Spec
from playground.session.spec_tables import read_names


def varied(spec: Spec, settings: Sequence[str], where: str = "--set") -> Spec:
    """As `changed`, but settings that only repeat a changed one follow it, unless they are given too.

    So `nodes=3` also takes the vote from the nodes that are gone. Raises BadInput.
    """
    settings = [_in_our_spelling(spec, setting) for setting in settings]
    _refuse_other_systems(spec, settings, where)
    try:
        return changed(spec, [*_implied(spec, settings), *settings], where)
    except BadInput:
        for setting in settings:
            _refuse_if_misplaced(spec, setting, where)
        raise


def _in_our_spelling(spec: Spec, setting: str) -> str:
    """The setting with underscores, if its name has the dots or hyphens of a real system: `min.insync.replicas`."""
    key, equals, value = setting.partition("=")
    records = [record for service in spec.services for record in (service.settings, service.client)]
    parts, tables = key.strip().split("."), {"cluster", "client", *(service.name for service in spec.services)}
    path = list(takewhile(tables.__contains__, parts))
    name = "_".join(parts[len(path) :]).replace("-", "_")
    is_known = any(name in record.__struct_fields__ for record in records)
    return f"{'.'.join((*path, name))}{equals}{value}" if is_known else setting


def _refuse_if_misplaced(spec: Spec, setting: str, where: str) -> None:
    """Raise BadInput if the setting would work under another path, as `broker.acks=1` does under `broker.client`."""

    def works(line: str) -> bool:
        with suppress(BadInput):
            return bool(changed(spec, [line]))
        return False

    key, _, value = (part.strip() for part in setting.partition("="))
    *path, name = key.removeprefix("cluster.").split(".")
    services = [each for each in spec.services if each.name in path] or spec.services
    keys = [
        f"{service.name}.{table}{name}"
        for service in services
        for table, record in (("", service.settings), ("client.", service.client))
        if hasattr(record, name)
    ]
    if ".".join((*path, name)) in keys or hasattr(spec, name) or "workload" in path or works(setting):
        return
    if meant := next(filter(works, (f"{other}={value}" for other in keys)), None):
        raise BadInput(f'{where}: there is no setting "{brief(key)}"; did you mean: {meant}')


def _refuse_other_systems(spec: Spec, settings: Sequence[str], where: str) -> None:
    """To the reader of tables, the name of a system that is not there would be a misspelt key."""
    keys = [each.partition("=")[0].strip().removeprefix("cluster.") for each in settings]
    services = [each.name for each in spec.services]
    for first in () if "services" in keys else (key.partition(".")[0] for key in keys):
        if first not in services and system_called(first):
            raise BadInput(f'{where}: this cluster has no service "{first}"; it has {", ".join(services)}')


def _implied(spec: Spec, settings: Sequence[str]) -> Iterator[str]:
    asked = {key.strip(): value_of(text) for key, _, text in (each.partition("=") for each in settings)}
    asked = {key.removeprefix("cluster."): value for key, value in asked.items()}
    nodes = spec.nodes
    with suppress(BadInput):  # `changed` reports it.
        nodes = read_names(Table(asked, ""), "nodes", "n", 0, NODES) if "nodes" in asked else nodes
    for service in spec.services:
        left = [name for name in service.members if name in nodes]
        if 0 < len(left) < len(service.members):
            yield f"{service.name}.members={write_list(left)}"
        prefix = f"{service.name}."
        own = {key.removeprefix(prefix): value for key, value in asked.items() if key.startswith(prefix)}
        yield from system_of(service.kind).machines.implied(service, spec.work(service.name), nodes, own)


def as_options(settings: Sequence[str]) -> str:
    """The settings as they are typed in a shell, with a space before each."""
    return "".join(f" --set {as_argument(each)}" for each in settings)
