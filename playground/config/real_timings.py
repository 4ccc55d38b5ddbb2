"""What `real_timings` does to the cluster of scripts and of the dashboard, whose timeouts are made for watching.

In a TOML file without `use` it only chooses defaults. This cluster states its own timeouts, which would overrule those.
"""

from collections.abc import Iterator, Mapping
from typing import Any, get_type_hints

from algorithms.machine import Microseconds, Record
from algorithms.units import SECOND
from playground.config.default_cluster import APPLICATION
from playground.config.timings import REAL_START
from playground.io import write_duration
from playground.model import Spec
from playground.system_api import system_of

CLIENTS_BEGIN = REAL_START - SECOND
"""With real timings, a script's clients wait so long for the servers. The start would otherwise count as an outage."""


def timing_settings(spec: Spec, are_real: bool) -> Iterator[str]:
    """The settings that switch between short and real timings. A value that the user has chosen stays."""
    if not (spec.script_rules or set(APPLICATION) <= set(spec.clients)):
        return
    for service in spec.services:
        system = system_of(service.kind)
        if timings := system.timings_in_scripts:
            showing = system.demo.showing
            for path, record, real, shown in (
                (service.name, service.settings, timings.settings, showing.settings if showing else {}),
                (f"{service.name}.client", service.client, timings.client, showing.client if showing else {}),
            ):
                short = {name: getattr(type(record)(), name) for name in real}
                short |= {name: shown[name] for name in real if name in shown}
                old, new = (short, real) if are_real else (real, short)
                yield from (f"{path}.{setting}" for setting in _replaced(record, old, new))
        if spec.script_rules and are_real and (work := spec.work(service.name)) and work.start < SECOND:
            yield f"workload.{service.name}.start={write_duration(CLIENTS_BEGIN + work.start)}"


def _replaced(record: Record, old: Mapping[str, Any], new: Mapping[str, Any]) -> Iterator[str]:
    kinds = get_type_hints(type(record), include_extras=True)
    for name, value in new.items():
        if getattr(record, name) == old[name]:
            yield f"{name}={write_duration(value) if kinds[name] == Microseconds else str(value).lower()}"
