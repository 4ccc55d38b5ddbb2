"""The named clusters side by side, as the rows of the reference's tables."""

from collections.abc import Iterator, Sequence
from functools import cache

from algorithms.machine import Record
from playground.config import CLUSTERS, named_cluster, real_default, varied, written_value
from playground.model import Spec
from playground.model.catalogue import IMITATIONS
from playground.system_api import CLIENT, system_of, write_list

COLUMNS = ("setting", *(f"`{name}`" for name in CLUSTERS), "the real system")
LONGEST_VALUE = 24
UNLISTED = ("service", "clients", "numbered")
"""The fields of a workload that say nothing about its load."""


@cache
def with_imitations(name: str) -> Spec:
    """A named cluster, also with the imitations of real systems that it runs only on request."""
    spec = named_cluster(name, "the reference")
    services = dict.fromkeys((*(service.name for service in spec.services), *IMITATIONS))
    return varied(spec, [f"services={write_list(list(services))}"])


def _clusters() -> list[Spec]:
    return list(map(with_imitations, CLUSTERS))


def rows(service: str) -> Iterator[Sequence[str]]:
    """The settings that some cluster changes, and those for which the real system has a name."""
    services = [next(candidate for candidate in spec.services if candidate.name == service) for spec in _clusters()]
    system = system_of(service)
    for prefix, records, usual in (
        ("", [service_spec.settings for service_spec in services], system.machines.settings()),
        (CLIENT, [service_spec.client for service_spec in services], system.machines.client_settings()),
    ):
        for name in usual.__struct_fields__:
            default = real_default(service, prefix + name)
            if default or _is_changed(name, records, usual):
                real = (default.real_name and f"`{default.real_name}`", default.remark) if default else ()
                yield f"`{service}.{prefix}{name}`", *_values(name, records), ": ".join(filter(None, real))
    workloads = [spec.work(service) or system.workloads.default for spec in _clusters()]
    for name in system.workloads.default.__struct_fields__:
        if name == "rate" or (name not in UNLISTED and _is_changed(name, workloads, system.workloads.default)):
            yield f"`workload.{service}.{name}`", *_values(name, workloads), ""


def _is_changed(name: str, records: Sequence[Record], usual: Record) -> bool:
    return any(getattr(record, name) != getattr(usual, name) for record in records)


def _values(name: str, records: Sequence[Record]) -> Iterator[str]:
    for record in records:
        value = written_value(record, name)
        yield f"`{value}`" if len(value) <= LONGEST_VALUE else "a list"
