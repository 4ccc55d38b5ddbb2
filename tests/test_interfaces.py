"""The packages' interfaces export what other packages use, and hide no cycle of imports."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import chdir
from graphlib import TopologicalSorter
from pathlib import Path

import grimp
import pytest

from tests.tools.import_contracts import (
    exports_imported_by,
    exports_of,
    has_interface,
    is_within,
    submodules_exported_by,
)

ROOT = Path(__file__).parents[1]

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def graph() -> Iterator[grimp.ImportGraph]:
    with chdir(ROOT):
        yield grimp.build_graph("algorithms", "nodes", "playground", "tui", "cluster_playground", cache_dir=None)


@pytest.fixture(scope="module")
def used_exports(graph: grimp.ImportGraph) -> dict[str, set[tuple[str, str]]]:
    """The package and the name of the exports that each module uses. Only those that import an interface are parsed."""
    interfaces = filter(has_interface, graph.modules)
    users = {module for package in interfaces for module in graph.find_modules_that_directly_import(package)}
    return {module: {(package, name) for package, name, _ in exports_imported_by(module)} for module in users}


def test_the_screen_imports_few_modules_of_the_playground(graph: grimp.ImportGraph) -> None:
    screen = {"tui", *graph.find_descendants("tui")}
    imported = {module for importer in screen for module in graph.find_modules_directly_imported_by(importer)}
    assert 0 < sum(is_within(module, "playground") for module in imported) <= 60


def test_every_export_is_used_by_another_module(
    graph: grimp.ImportGraph, used_exports: dict[str, set[tuple[str, str]]]
) -> None:
    used = set().union(*used_exports.values())
    exported = {(package, name) for package in graph.modules for name in exports_of(package)}
    assert exported == used


def test_every_exported_submodule_is_used_outside_its_package(graph: grimp.ImportGraph) -> None:
    for package in graph.modules:
        for submodule in submodules_exported_by(package):
            importers = graph.find_modules_that_directly_import(submodule, as_package=True)
            assert any(not is_within(importer, package) for importer in importers), submodule


def test_no_export_has_the_name_of_a_submodule(graph: grimp.ImportGraph) -> None:
    """Importing the submodule would replace the export."""
    names = {f"{package}.{name}" for package in graph.modules for name in exports_of(package)}
    assert names & graph.modules == set()


def test_no_modules_import_each_other_even_for_types_or_inside_functions(
    graph: grimp.ImportGraph, used_exports: dict[str, set[tuple[str, str]]]
) -> None:
    # An interface imports nothing by itself, and its users import the definitions.
    imports = TopologicalSorter[str]()
    for module in graph.modules:
        if not has_interface(module):
            definitions = (exports_of(package)[name] for package, name in used_exports.get(module, ()))
            imports.add(module, *graph.find_modules_directly_imported_by(module), *definitions)
    imports.prepare()
