"""Replaces a setting such as `consumers=3` by the settings that it stands for.

Each system names its own (`Machines.shorthands`). Specs and recordings have only the results.
"""

from collections.abc import Sequence

from playground.config.real_names import key_of, with_requested_services
from playground.config.set_option import value_of
from playground.io import BadInput, Table
from playground.model import ServiceSpec, Spec
from playground.model.catalogue import IMITATIONS
from playground.system_api import system_of


def without_shorthands(spec: Spec, settings: Sequence[str], where: str) -> list[str]:
    """The settings with all shorthands spelt out. Those come first, so that others overrule them. Raises BadInput."""
    values = {key_of(setting): value_of(setting.partition("=")[2]) for setting in settings}
    cluster = with_requested_services(spec, values)
    spelt_out: list[str] = []
    used: list[str] = []
    for service in cluster.services:
        keys = [key for key in values if _name_in(service, key) and key not in used]
        keys = [key for key in keys if not _is_for_other_service(cluster, service, key)]
        if not keys:
            continue
        asked = {_name_in(service, key): values[key] for key in keys}
        if "clients" in values:
            asked["clients"] = values["clients"]
        is_present = any(other_service.name == service.name for other_service in spec.services)
        work = spec.work(service.name) if is_present else None
        spelt_out += system_of(service.kind).machines.spelt_out(service, work, cluster.clients, Table(asked, where))
        used += keys
    return [*spelt_out, *(setting for setting in settings if key_of(setting) not in used)]


def refuse_contradictions(spec: Spec, settings: Sequence[str], where: str) -> None:
    """Raise BadInput if the cluster that `settings` have made contradicts one of their shorthands."""
    values = {key_of(setting): value_of(setting.partition("=")[2]) for setting in settings}
    for service in spec.services:
        keys = [key for key in values if _name_in(service, key)]
        asked = {_name_in(service, key): values.pop(key) for key in keys}
        if asked:
            system_of(service.kind).machines.check_shorthands(service, Table(asked, where))


def is_shorthand(spec: Spec, key: str) -> bool:
    """Whether a service of the cluster takes this key as a shorthand."""
    return any(_name_in(service, key) for service in spec.services)


def refuse_foreign_shorthand(key: str, where: str) -> None:
    """Raise BadInput if a key that no service has taken is the shorthand of a system that the cluster lacks."""
    for kind in IMITATIONS:
        if _is_shorthand_of(kind, key):
            raise BadInput(f'{where}: "{key}" applies to the "{kind}" service, which this cluster does not have')


def _is_for_other_service(cluster: Spec, service: ServiceSpec, key: str) -> bool:
    """Return whether the key starts with the name of another service, which a user may have called `topic`."""
    return any(key.startswith(f"{other.name}.") for other in cluster.services if other is not service)


def _name_in(service: ServiceSpec, key: str) -> str:
    """`consumers` for that key, with or without the service before it; empty if it is no shorthand of the service."""
    name = key.removeprefix(f"{service.name}.")
    return name if _is_shorthand_of(service.kind, name) else ""


def _is_shorthand_of(kind: str, name: str) -> bool:
    machines = system_of(kind).machines
    return name in machines.shorthands or name.startswith(machines.shorthand_prefixes)
