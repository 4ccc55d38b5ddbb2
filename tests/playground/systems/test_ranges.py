"""Every setting of every system, at both ends of its range, is either accepted by a working cluster or refused."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from typing import Any, get_type_hints

import msgspec
import pytest
from helpers.tiers import cases

from algorithms.machine import Microseconds
from playground.io.amounts import write_duration
from playground.io.errors import BadInput
from playground.io.ranges import Range, Ranges, range_of
from playground.model.catalogue import names as systems
from playground.model.workload import RANGES as WORKLOAD
from playground.runner.run import Run
from playground.scripts.files.scenario import Scenario, read_scenario
from playground.system_api.registry import system_of


def numbers(settings: type, ranges: Ranges) -> Iterator[tuple[str, bool, Range]]:
    """Each setting that is a number, whether it is a time, and its range."""
    hints = get_type_hints(settings, include_extras=True)
    for field in msgspec.structs.fields(settings):
        kind = hints[field.name]
        if kind in (int, float, Microseconds):
            yield field.name, kind == Microseconds, range_of(ranges, field.name, kind == Microseconds)


def places(system: str) -> Iterator[tuple[str, type, Ranges]]:
    """The tables that contain a system's settings, each with its record and its ranges."""
    kind = system_of(system)
    yield f"cluster.{system}", kind.machines.settings, kind.machines.ranges
    yield f"cluster.{system}.client", kind.machines.client_settings, kind.machines.client_ranges
    if kind.demo.workload is not None:  # Clients of the other services send no requests by themselves.
        yield "workload", type(kind.workloads.default), {**WORKLOAD, **kind.workloads.default.RANGES}


def scenario(system: str, table: str, name: str, value: Any) -> Scenario:
    return read_scenario(
        f'title = "At an end"\nsteps = "wait 20ms"\n[cluster]\nnodes = 3\nservices = ["{system}"]\n'
        f"[{table}]\n{name} = {value}\n",
        "end",
        "end.toml",
    )


def written(value: float, is_time: bool) -> Any:
    return f'"{write_duration(int(value))}"' if is_time else value


SETTINGS = [
    pytest.param(system, table, name, is_time, allowed, id=f"{system}-{table.rpartition('.')[2]}-{name}")
    for system in systems()
    for table, settings, ranges in places(system)
    for name, is_time, allowed in numbers(settings, ranges)
]


@pytest.mark.parametrize(
    ("system", "table", "name", "is_time", "allowed"),
    cases(slow=SETTINGS),
)
def test_a_cluster_lives_with_a_setting_at_either_end(
    system: str, table: str, name: str, is_time: bool, allowed: Range
) -> None:
    """Another setting may forbid the value (a shortest time above the longest one), which gives a sentence, too."""
    for end in allowed:
        with suppress(BadInput):
            Run(scenario(system, table, name, written(end, is_time))).session.run_until(150_000)


@pytest.mark.parametrize("system", systems())
def test_beyond_its_ends_a_setting_is_refused(system: str) -> None:
    for table, settings, ranges in places(system):
        for name, is_time, allowed in numbers(settings, ranges):
            for beyond in (allowed.least - 1, allowed.most + 1):
                if (name, beyond) == ("retention_bytes", -1):  # That is how Kafka writes "no limit".
                    beyond = -2
                with pytest.raises(BadInput, match=r"^end.toml, line 7: "):  # noqa: PT012
                    scenario(system, table, name, written(beyond, is_time))
                    pytest.fail(f"{table}.{name} takes {beyond}.")


@pytest.mark.parametrize("system", systems())
def test_a_system_has_ranges_only_of_settings_that_it_has(system: str) -> None:
    for _, settings, ranges in places(system):
        assert [name for name in ranges if name not in settings.__struct_fields__] == []
