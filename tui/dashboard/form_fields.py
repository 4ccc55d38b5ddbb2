"""The fields of the form "what if": how each reads its value from a cluster, and which settings it writes."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import get_type_hints

from algorithms.machine import Microseconds
from playground.config import zone_names
from playground.io import read_duration, write_duration, write_latency
from playground.model import Spec
from playground.system_api import Variable, system_of

NODES = Variable("nodes", "nodes", "Every node runs one server for each system.")
ZONES = Variable("zones", "zones", 'Nodes (round-robin) and replicas are spread across zones. Try "kill zone a".')
LATENCY = Variable(
    "network.latency",
    "latency",
    "One-way network latency between nodes.",
    choices=("1ms..3ms", "5ms..10ms", "20ms..40ms", "50ms..99ms"),
)
LOAD = Variable("load", "load multiplier", "Multiplies the normal client request rate.")

Value = int | str


@dataclass(frozen=True, slots=True)
class Field:
    """A variable of a service, or with an empty `service` of the whole cluster. `key` is that of its setting.

    `usual` is the cluster without any of the form's settings.
    """

    service: str
    variable: Variable
    key: str
    usual: Spec = field(compare=False)

    @property
    def choices(self) -> tuple[str, ...]:
        """The choices of the variable, with the cluster's usual value in its place. Empty for a number."""
        choices = self.variable.choices
        if not choices or (own := str(self.value_in(self.usual))) in choices:
            return choices
        return tuple(sorted((*choices, own), key=_shortest_time))

    def value_in(self, spec: Spec) -> Value:
        if not self.service:
            return self._of_the_cluster(spec)
        if self.variable.key == "members":
            return len(spec.members(self.service))
        service = next(candidate for candidate in spec.services if candidate.name == self.service)
        *path, name = self.key.split(".")
        is_of_clients = path[1:] == ["client"]
        record = service.client if is_of_clients else spec.work(self.service) if path[1:] else service.settings
        value: Value = getattr(record, name)
        if isinstance(value, bool):
            return "true" if value else "false"
        is_time = self.variable.choices and get_type_hints(type(record), include_extras=True)[name] == Microseconds
        return write_duration(int(value)) if is_time else value

    def _of_the_cluster(self, spec: Spec) -> Value:
        if self.variable is ZONES:
            return max(1, len(zone_names(spec)))
        if self.variable is LATENCY:
            return write_latency(spec.network.latency)
        if self.variable is LOAD and self.usual.load.traffic:
            return max(1, round(spec.load.traffic / self.usual.load.traffic))
        if self.variable is LOAD:
            return max(1, round(sum(_rates(spec).values()) / sum(_rates(self.usual).values())))
        return len(spec.nodes)

    def settings(self, value: str) -> tuple[str, ...]:
        """The settings that give it this value, as `--set` takes them."""
        if self.variable is LOAD and self.usual.load.traffic:
            return (f"traffic={self.usual.load.traffic * int(value)}",)
        if self.variable is LOAD:
            return tuple(f"workload.{name}.rate={rate * int(value)}" for name, rate in _rates(self.usual).items())
        if self.variable is ZONES and value == "1" and not self.usual.zones:
            return ("zones=0",)
        if self.variable.doubled:
            return f"{self.key}={value}", f"{self.service}.{self.variable.doubled}={_doubled(value)}"
        return (f"{self.key}={value}",)


def fields_of(spec: Spec, usual: Spec) -> Iterator[Field]:
    """Where a workload has a number of its own, that is the one that counts."""
    variables = [NODES, ZONES, LATENCY]
    if _rates(usual):
        variables.append(LOAD)
    for variable in variables:
        yield Field("", variable, variable.key, usual)
    for service in spec.services:
        for variable in system_of(service.kind).machines.variables:
            name = variable.key.removeprefix("client.")
            is_overruled = getattr(spec.work(service.name), name, None)
            key = f"workload.{service.name}.{name}" if is_overruled else f"{service.name}.{variable.key}"
            yield Field(service.name, variable, key, usual)


def _rates(spec: Spec) -> dict[str, int]:
    """By service: the requests that each client sends in a second, if that does not depend on the answers."""
    works = ((service.name, spec.work(service.name)) for service in spec.services)
    return {name: work.rate for name, work in works if work is not None and work.kind == "open" and work.rate}


def _shortest_time(text: str) -> int:
    """Of a time, a range of times, or a latency such as `exponential 5ms`."""
    return read_duration(text.partition("..")[0].split()[-1])


def _doubled(time: str) -> str:
    return write_duration(2 * read_duration(time))
