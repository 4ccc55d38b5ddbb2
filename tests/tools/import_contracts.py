"""The two types of import contract that know the packages' interfaces. `.importlinter` uses them.

A package's interface is the `lazy from` statements of its `__init__.py`. Paths are relative to the working directory.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator
from functools import cache
from pathlib import Path

from grimp import ImportGraph
from importlinter import Contract, ContractCheck, fields, output
from importlinter.application.contract_utils import AlertLevel, remove_ignored_imports
from importlinter.contracts.forbidden import ForbiddenContract
from importlinter.domain.helpers import module_expressions_to_modules


def is_within(module: str, package: str) -> bool:
    return f"{module}.".startswith(f"{package}.")


def path_of(module: str) -> Path:
    path = Path(*module.split("."))
    return path / "__init__.py" if path.is_dir() else path.with_suffix(".py")


@cache
def _interface(package: str) -> list[tuple[str, str]]:
    """Return the module and the name of each lazy import in a package's `__init__.py`."""
    if path_of(package).name != "__init__.py":
        return []
    found = []
    for statement in ast.parse(path_of(package).read_bytes()).body:
        if isinstance(statement, ast.ImportFrom) and statement.is_lazy:
            module = f"{package}.{statement.module}" if statement.module else package
            found += [(module, alias.name) for alias in statement.names]
    return found


def has_interface(package: str) -> bool:
    return bool(_interface(package))


@cache
def exports_of(package: str) -> dict[str, str]:
    """Return the module that defines each exported name. Exported submodules are omitted."""
    return {name: module for module, name in _interface(package) if not _is_submodule(module, name)}


def submodules_exported_by(package: str) -> list[str]:
    return [f"{module}.{name}" for module, name in _interface(package) if _is_submodule(module, name)]


def _is_submodule(module: str, name: str) -> bool:
    """Return whether `name` is a submodule. The spelling is compared, because some file systems ignore case."""
    folder = Path(*module.split("."))
    return folder.is_dir() and name in {path.stem for path in folder.iterdir()}


def exports_imported_by(importer: str) -> Iterator[tuple[str, str, int]]:
    """Yield the package, the name and the line of each export that a module uses."""
    nodes = list(ast.walk(ast.parse(path_of(importer).read_bytes())))
    packages = {}  # By their names in the module, for uses such as `model.Step`.
    for node in nodes:
        if isinstance(node, ast.ImportFrom) and node.level == 0:
            for alias in node.names:
                packages[alias.asname or alias.name] = f"{node.module}.{alias.name}"
                if alias.name in exports_of(node.module):
                    yield node.module, alias.name, node.lineno
    for node in nodes:
        match node:
            case ast.Attribute(ast.Name(local), name) if local in packages and name in exports_of(packages[local]):
                yield packages[local], name, node.lineno


def add_imports_of_definitions(graph: ImportGraph, importers: Iterable[str]) -> None:
    """Let each importer also import the modules that define the exports which it uses."""
    for importer in importers:
        for package, name, line in exports_imported_by(importer):
            graph.add_import(
                importer=importer, imported=exports_of(package)[name], line_number=line, line_contents=name
            )


class Interfaces(Contract):
    """From outside a package, only the package itself and the submodules that it exports may be imported.

    This holds for each package directly in `container`, and for each one further down that exports anything.
    """

    container = fields.StringField()
    ignored_imports = fields.SetField(subfield=fields.ImportExpressionField(), required=False)

    def check(self, graph: ImportGraph, verbose: bool) -> ContractCheck:
        remove_ignored_imports(graph, self.ignored_imports, AlertLevel.ERROR)
        packages = graph.find_children(self.container)
        packages |= set(filter(has_interface, graph.find_descendants(self.container)))
        breaches = [breach for package in sorted(packages) for breach in _breaches(graph, package)]
        return ContractCheck(kept=not breaches, metadata={"breaches": breaches})

    def render_broken_contract(self, check: ContractCheck) -> None:
        for breach in check.metadata["breaches"]:
            output.print_error(breach, bold=False)


def _breaches(graph: ImportGraph, package: str) -> Iterator[str]:
    exported = submodules_exported_by(package)
    for module in sorted(graph.find_descendants(package)):
        if any(is_within(module, submodule) for submodule in exported):
            continue
        for importer in sorted(graph.find_modules_that_directly_import(module)):
            if not is_within(importer, package):
                line = graph.get_import_details(importer=importer, imported=module)[0]["line_number"]
                yield f"{importer} -> {module} (l.{line}): import the name from {package}, and export it there"


class ForbiddenDefinitions(ForbiddenContract):
    """Like `forbidden`, but a module also counts as imported if one of its names is imported through an interface."""

    def check(self, graph: ImportGraph, verbose: bool, **options: object) -> ContractCheck:
        sources = module_expressions_to_modules(graph, self.source_modules, as_packages=True)
        add_imports_of_definitions(graph, [source.name for source in sources])
        return super().check(graph, verbose, **options)
