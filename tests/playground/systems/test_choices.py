"""Every setting with a choice of values accepts each of them and no other. For numbers, see test_ranges."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, Literal, get_args, get_origin, get_type_hints

import pytest

from playground.io.errors import BadInput
from playground.model.catalogue import names as systems
from playground.runner.run import Run
from playground.scripts.files.scenario import Scenario, read_scenario
from playground.system_api.registry import system_of

FORBIDDEN = {str: '"sometimes"', int: "9", bool: '"yes"'}
"""A forbidden value for each type of allowed values, as written in a file."""


def choices(settings: type) -> Iterator[tuple[str, tuple[Any, ...]]]:
    """Each setting with a choice of values, and these values."""
    for name, kind in get_type_hints(settings, include_extras=True).items():
        if get_origin(kind) is Literal or kind is bool:
            yield name, (True, False) if kind is bool else get_args(kind)


CASES = [
    pytest.param(system, table, name, values, id=f"{system}-{table.rpartition('.')[2]}-{name}")
    for system in systems()
    for table, settings in (
        (f"cluster.{system}", system_of(system).machines.settings),
        (f"cluster.{system}.client", system_of(system).machines.client_settings),
        *([("workload", type(system_of(system).workloads.default))] if system != "synod" else []),
    )
    for name, values in choices(settings)
]

NEEDS = {"group_remote_assignor": 'group_protocol = "consumer"\n'}
"""Settings that are refused without another one."""


def scenario(system: str, table: str, name: str, value: str) -> Scenario:
    nodes = 6 if name == "separate_controllers" else 3
    head = f'title = "A choice"\nsteps = "wait 20ms"\n[cluster]\nnodes = {nodes}\nservices = ["{system}"]\n'
    return read_scenario(f"{head}[{table}]\n{name} = {value}\n{NEEDS.get(name, '')}", "choice", "choice.toml")


def written(value: Any) -> str:
    return str(value).lower() if isinstance(value, bool) else f'"{value}"' if isinstance(value, str) else str(value)


@pytest.mark.slow
@pytest.mark.parametrize(("system", "table", "name", "values"), CASES)
def test_a_setting_takes_each_of_its_values(system: str, table: str, name: str, values: tuple[Any, ...]) -> None:
    for value in values:
        Run(scenario(system, table, name, written(value))).session.run_until(100_000)


def test_a_setting_takes_no_other_value() -> None:
    for system, table, name, values in (each.values for each in CASES):
        with pytest.raises(BadInput, match=f'^choice.toml, line 7: (invalid value .* for )?"{name}"'):  # noqa: PT012
            scenario(system, table, name, FORBIDDEN[type(values[0])])
            pytest.fail(f"{table}.{name} of {system} takes any value.")
