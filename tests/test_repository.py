"""Rules for the repository as a whole: layers, sizes, pins, versions, and the modules that a headless run loads."""

from __future__ import annotations

import ast
import json
import os
import re
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Iterable, Iterator
from functools import cache
from importlib.metadata import packages_distributions
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from tools.digests import DIGITS, TABLE

from playground.model.catalogue import BUILT_IN
from playground.usercode.hosts.program.failures import TESTED_TRIO

ROOT = Path(__file__).parent.parent
PACKAGES = ("algorithms", "cluster_playground", "nodes", "playground", "tui")
PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]


@cache
def sources() -> dict[str, str]:
    """The text of every Python file of the product, by its path."""
    paths = sorted(path for top in PACKAGES for path in (ROOT / top).rglob("*.py"))
    return {path.relative_to(ROOT).as_posix(): path.read_text(encoding="utf-8") for path in paths}


def statements(node: ast.AST) -> Iterator[ast.AST]:
    """Like `ast.walk`, without the expressions, which are most nodes and cannot contain a statement."""
    for field in ("body", "orelse", "finalbody", "handlers", "cases"):
        for child in getattr(node, field, ()):
            yield child
            yield from statements(child)


# ---------------------------------------------------------------- layers


def lint_imports(tree: Path) -> subprocess.CompletedProcess[str]:
    tool, wide = Path(sys.executable).parent / "lint-imports", {**os.environ, "COLUMNS": "400"}
    return subprocess.run([str(tool), "--no-cache"], cwd=tree, env=wide, capture_output=True, text=True)


PLANTS = {
    "a module behind an interface": ("tui.dashboard.board", "playground.cluster.session", "Code outside a package"),
    "a module behind a sibling's interface": (
        "playground.debugger.replicas",
        "playground.debugger.why.graph",
        "Code outside a package",
    ),
    "a system that its package does not export": ("tui.app", "playground.systems.two_phase", "Code outside a package"),
    "a sentence through an interface": (
        "playground.record.incidents.building",
        "playground.text.phrases",
        "What measures or explains",
    ),
    "a layer that reaches up": ("nodes.world", "playground.io.errors", "Layers go strictly downwards"),
    "a screen in a headless package": ("playground.io.errors", "textual", "Only the screen knows Textual"),
    "random numbers in an algorithm": ("algorithms.kv", "random", "Algorithms have no clock"),
    "trio in the world": ("nodes.world", "trio", "In nodes only the host knows Trio"),
    "a system in what runs all of them": (
        "playground.runner.run",
        "playground.systems.ring.language.questions",
        "In the playground only a system's own",
    ),
    "a step that knows its report": ("playground.scripts.steps.show", "playground.report.strips", "The playground"),
    "a system that knows its served protocol": (
        "playground.systems.broker.safer_settings",
        "playground.protocols.kafka.adapter",
        "The core is free",
    ),
    "a dashboard that knows grading": ("tui.dashboard.tour", "playground.labs.lab", "The core is free"),
    "a comparison that knows users' code": (
        "playground.cli.handlers.compare",
        "playground.usercode.testing.saving",
        "The core is free",
    ),
    "a system in another one's package": (
        "playground.systems.raft.system",
        "playground.systems.ring.language.spool",
        "No system's",
    ),
    "a frame that knows a widget only for its type": (
        "tui.frame.moment",
        "tui.dashboard.board",
        "The screen's layers",
    ),
    "a display known by name": ("tui.screens.main", "tui.systems.ring.display", "On the screen only a system's own"),
    "a system's messages in what all share": (
        "tui.capture.log",
        "algorithms.raft.messages",
        "On the screen only a system's own",
    ),
}
"""A module, what it is made to import, and how the name of the contract begins that must object."""


@pytest.fixture(scope="module")
def objections(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    """What each broken contract says about a copy of the packages with all of `PLANTS` in it."""
    tree = tmp_path_factory.mktemp("planted")
    for package in PACKAGES:
        shutil.copytree(ROOT / package, tree / package, ignore=shutil.ignore_patterns("__pycache__"))
    shutil.copy(ROOT / ".importlinter", tree)
    shutil.copytree(ROOT / "tests" / "tools", tree / "tests" / "tools")
    for plant, (module, imported, _) in PLANTS.items():
        guard = "from typing import TYPE_CHECKING\nif TYPE_CHECKING:\n    " if "for its type" in plant else ""
        with (tree / f"{module.replace('.', '/')}.py").open("a", encoding="utf-8") as file:
            if "through an interface" in plant:
                file.write("\nfrom playground.text import lasting\n")
            else:
                file.write(f"\n{guard}import {imported}\n")
    ran = lint_imports(tree)
    assert ran.returncode == 1, ran.stdout + ran.stderr
    _, *sections = re.split(r"^(.+)\n-{4,}$", ran.stdout.partition("Broken contracts")[2], flags=re.MULTILINE)
    return dict(zip(sections[::2], sections[1::2], strict=True))


@pytest.mark.slow
@pytest.mark.parametrize("plant", PLANTS)
def test_the_contracts_of_the_layers_catch(plant: str, objections: dict[str, str]) -> None:
    module, imported, contract = PLANTS[plant]
    (said,) = (text for name, text in objections.items() if name.startswith(contract))
    assert f"{module} -> {imported} (l." in said


# ---------------------------------------------------------------- systems and those who do not know them

SYSTEMS = {path.parent.name for path in (ROOT / "tui" / "systems").glob("*/__init__.py")} - {"program"}
"""Their names, except for the one that is an everyday word."""
WORDS = re.compile(r"[A-Z]?[a-z]+|[A-Z]+")
VOCABULARY = (
    "tui/drawing/glyphs.py",
    "playground/migrations/",
    "playground/experiments/placement/",
    "playground/__init__.py",
)
"""Files in which these words have another meaning: shapes that all systems share, and ways to place keys, one of them a
ring. The API exports the base class of users' nodes, and the migrations are data about all systems."""


def systems_named(nodes: Iterable[ast.AST]) -> list[str]:
    """Where Python code names a system: in an identifier or an import, or by a text that is its name."""
    found = []
    for node in nodes:
        match node:
            case ast.Constant(value=str(text)):
                words = [text]
            case ast.Name(id=name) | ast.Attribute(attr=name) | ast.arg(arg=name) | ast.keyword(arg=str(name)):
                words = WORDS.findall(name)
            case ast.FunctionDef(name=name) | ast.ClassDef(name=name) | ast.alias(name=name):
                words = WORDS.findall(name)
            case ast.ImportFrom(module=str(name)):
                words = WORDS.findall(name)
            case _:
                continue
        found += [f"line {node.lineno}: {word}" for word in words if word.lower() in SYSTEMS]
    return found


@pytest.mark.parametrize(
    "plant",
    [
        "from tui.systems.raft.display import DISPLAY",
        'if service.kind == "ring": pass',
        "frame.broker",
        "class KeeperPane: pass",
        "def paxos_words(): pass",
        "take(synod=1)",
    ],
)
def test_a_system_that_is_named_is_found(plant: str) -> None:
    assert len(systems_named(ast.walk(ast.parse(plant)))) == 1


def may_name_a_system(path: str, text: str) -> bool:
    """Whether a file is shared by all systems, and has such a word at all. Few have, and parsing takes long."""
    folders = Path(path).parts[:-1]
    if folders[0] not in ("playground", "tui") or folders[-1].endswith("-lab"):
        return False
    if {"systems", "hosts", "protocols"} & {*folders}:
        return False
    if path.endswith(("/registry.py", "/catalogue.py")):
        return False
    return any(word.lower() in SYSTEMS for word in set(WORDS.findall(text)))


@pytest.mark.slow
def test_only_its_own_packages_name_a_system() -> None:
    shared = {path: text for path, text in sources().items() if may_name_a_system(path, text)}
    found = {path: systems_named(ast.walk(ast.parse(text))) for path, text in shared.items()}
    for path in found:
        if path.startswith(
            ("playground/usercode/testing/", "playground/testing/")
        ):  # They lie above the host of users' nodes.
            found[path] = [place for place in found[path] if not place.endswith(": maelstrom")]
    assert {path: names for path, names in sorted(found.items()) if names and not path.startswith(VOCABULARY)} == {}


LOADED = """
import sys
from playground.cli.main import main
sys.argv = ["playground", "run", sys.argv[1]]
try:
    main()
except SystemExit as end:
    assert not end.code, end.code
print(*sys.modules, file=sys.stderr)
"""


@cache
def loaded_by(scenario: str) -> list[str]:
    """The modules that are in memory after `playground run`."""
    ran = subprocess.run([sys.executable, "-c", LOADED, scenario], cwd=ROOT, capture_output=True, text=True)
    assert ran.returncode == 0, ran.stderr
    return ran.stderr.split()


@pytest.mark.slow
def test_a_headless_run_loads_no_screen() -> None:
    assert {name.split(".")[0] for name in loaded_by("raft-leader-crash")} & {
        "textual",
        "tui",
        "pytest",
        "asyncio",
    } == set()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("scenario", "systems"),
    [
        ("raft-leader-crash", {"raft"}),
        ("ring-old-hint", {"ring"}),
        ("paxos-leader-crash", {"paxos"}),
        ("broker-leader-crash", {"broker", "raft"}),  # Controllers replicate their log by Raft.
        ("keeper-leader-crash", {"keeper"}),
    ],
)
def test_a_run_loads_only_the_systems_that_are_in_it(scenario: str, systems: set[str]) -> None:
    """Apart from the packages themselves, and the forms that the command language is made of."""
    folders = r"(?:algorithms|playground\.systems|playground\.usercode\.hosts|playground\.protocols)"
    inside = re.compile(rf"{folders}\.({'|'.join(BUILT_IN)})\.(?!language$|language\.forms$)")
    assert {found[1] for name in loaded_by(scenario) if (found := inside.match(name))} == systems


# ---------------------------------------------------------------- files


def test_every_file_begins_with_its_law() -> None:
    docstring_first = re.compile(r'(#.*\n|\s)*r?"""\s*[^\s"]')
    assert [path for path, text in sources().items() if not docstring_first.match(text)] == []


def test_test_files_have_names_of_their_own() -> None:
    names = [path.name for path in (ROOT / "tests").rglob("test_*.py")]
    assert sorted(names) == sorted(set(names))


# ---------------------------------------------------------------- asserts

PURE_FUNCTIONS = ("all", "any", "getattr", "hasattr", "isinstance", "issubclass", "len", "max", "min", "type")
PURE_METHODS = ("endswith", "get", "items", "keys", "startswith", "values")


def side_effects_of_asserts(nodes: Iterable[ast.AST]) -> list[str]:
    """Everything inside an assert that may change something; `python -O` skips it.

    Calls are allowed by name, not forbidden by name: the name of a method does not show whether it changes something.
    """
    asserts = [node for node in nodes if isinstance(node, ast.Assert)]
    inside = [(each.lineno, node) for each in asserts for node in ast.walk(each)]
    return [f"line {line}: {ast.unparse(node)}" for line, node in inside if may_change_something(node)]


def may_change_something(node: ast.AST) -> bool:
    match node:
        case ast.Call(func=ast.Name(name)):
            is_constructor = name[0].isupper()
            return not is_constructor and name not in PURE_FUNCTIONS
        case ast.Call(func=ast.Attribute(attr=name)):
            return name not in PURE_METHODS
        case _:
            return isinstance(node, ast.Call | ast.NamedExpr | ast.Await | ast.Yield | ast.YieldFrom)


@pytest.mark.parametrize(
    "source",
    [
        "assert queue.popleft() is batch",
        "assert take(batch), f'{batch} was taken'",
        "assert batch, queue.pop()",
        "assert (first := queue[0]) is batch",
        "assert next(numbers) == 1",
        "try: pass\nexcept E:\n  match x:\n    case 1:\n      if x: pass\n      else: assert queue.pop()",
    ],
)
def test_a_side_effect_inside_an_assert_is_found(source: str) -> None:
    assert len(side_effects_of_asserts(statements(ast.parse(source)))) == 1


@pytest.mark.slow
def test_no_assert_has_a_side_effect() -> None:
    asserting = {path: text for path, text in sources().items() if re.search(r"\bassert\b", text)}
    found = {path: side_effects_of_asserts(statements(ast.parse(text))) for path, text in asserting.items()}
    assert {path: effects for path, effects in found.items() if effects} == {}


@pytest.mark.slow
def test_python_without_asserts_gives_the_same_history() -> None:
    """The tests of the built-in scenarios compare the run with asserts with the same table."""
    command = [sys.executable, "-O", "-m", "playground", "run", "broker-transaction", "--json", "-"]
    report = json.loads(subprocess.run(command, cwd=ROOT, capture_output=True, text=True).stdout)
    digests = json.loads(TABLE.read_text(encoding="utf-8"))["broker-transaction"]
    assert (report["verdict"], report["digest"][:DIGITS]) == ("pass", digests[str(report["seed"])])


# ---------------------------------------------------------------- what is shipped


def test_the_top_level_is_as_it_was_asked_for() -> None:
    for folder in (*PACKAGES, "tests"):
        assert (ROOT / folder).is_dir(), folder
    for file in ("pyproject.toml", "README.md", "CONTRIBUTING.md", "CHANGELOG.md", "LICENSE", "Makefile", ".ci/run"):
        assert (ROOT / file).is_file(), file


def pins() -> dict[str, Requirement]:
    """The exact versions of constraints.txt, by normalized name."""
    lines = (ROOT / "constraints.txt").read_text(encoding="utf-8").splitlines()
    found = [Requirement(line) for line in lines if line and not line.startswith("#")]
    return {normalized(each.name): each for each in found}


def normalized(name: str) -> str:
    """As package indexes compare names."""
    return re.sub(r"[-_.]+", "-", name).lower()


def wanted() -> list[Requirement]:
    """Every direct dependency, with its lower bound."""
    extras = PROJECT["optional-dependencies"].values()
    found = [Requirement(line) for group in (PROJECT["dependencies"], *extras) for line in group]
    return [each for each in found if each.name != PROJECT["name"]]


def test_every_dependency_has_a_lower_bound_and_an_exact_pin_that_keeps_it() -> None:
    for requirement in wanted():
        assert any(each.operator in (">=", "==") for each in requirement.specifier), f"{requirement} has no lower bound"
        pin = pins()[normalized(requirement.name)]
        (exact,) = pin.specifier
        assert exact.operator == "==", pin
        assert requirement.specifier.contains(exact.version), f"{pin} is not within {requirement}"


EXTRAS_FOR_USERS = ("dask", "redis", "serve", "web")
PROVIDED_MODULES = {"_pytest", "hypothesis", "pytest", "page", "pyodide"}
"""Users bring the first three for their own tests, and the browser provides the others."""


def imported_libraries(source: str) -> set[str]:
    """Return the top-level names of the third-party modules that a file imports, also inside functions."""
    modules = []
    for node in statements(ast.parse(source)):
        match node:
            case ast.Import(aliases):
                modules += [alias.name for alias in aliases]
            case ast.ImportFrom(str(module), level=0):
                modules.append(module)
    return {module.partition(".")[0] for module in modules} - {*PACKAGES, *sys.stdlib_module_names}


def test_an_import_of_a_library_is_found_wherever_it_is() -> None:
    source = "import os, a.b\nfrom nodes import world\ndef f():\n  try: from c.d import e\n  except E: import g"
    assert imported_libraries(source) == {"a", "c", "g"}


def may_import_a_library(source: str, provided: set[str]) -> bool:
    """Whether a line starts like the import of any other library. Few do, and parsing takes long."""
    lines = re.findall(r"^ *(?:lazy )?(?:from (\w+)|import (.+))", source, re.MULTILINE)
    names = {name for line in lines for name in re.findall(r"(?<![\w.])\w+", " ".join(line))}
    return bool(names.difference(provided, PACKAGES, sys.stdlib_module_names))


@pytest.mark.parametrize("source", ["import os, a.b", "lazy import a", "def f():\n    from a.b import (\n c)"])
def test_a_file_that_imports_a_library_is_parsed(source: str) -> None:
    assert may_import_a_library(source, {"b", "c"})


@pytest.mark.slow
def test_every_imported_library_is_a_declared_dependency() -> None:
    """A library that is installed only because another one needs it can disappear with that one's next release."""
    groups = [PROJECT["dependencies"], *(PROJECT["optional-dependencies"][name] for name in EXTRAS_FOR_USERS)]
    declared = {normalized(Requirement(line).name) for group in groups for line in group}
    provided = set(PROVIDED_MODULES)
    for module, distributions in packages_distributions().items():
        if declared.intersection(map(normalized, distributions)):
            provided.add(module)
    suspects = {path: text for path, text in sources().items() if may_import_a_library(text, provided)}
    undeclared = {path: imported_libraries(text) - provided for path, text in suspects.items()}
    assert {path: modules for path, modules in undeclared.items() if modules} == {}


@pytest.mark.parametrize("name", ["fakeredis", "hypothesis", "lark", "textual", "textual-serve"])
def test_a_library_whose_private_members_we_use_may_not_be_newer_than_the_tested_one(name: str) -> None:
    (library,) = (each for each in wanted() if each.name == name)
    (tested,) = pins()[name].specifier
    assert [each.version for each in library.specifier if each.operator in ("<=", "==")] == [tested.version]


def test_trio_has_no_upper_bound_and_a_refusal_names_the_tested_one() -> None:
    (trio,) = (each for each in wanted() if each.name == "trio")
    assert [each.operator for each in trio.specifier] == [">="]
    assert str(pins()["trio"]) in TESTED_TRIO


def test_every_dependency_has_its_reason() -> None:
    lines = (ROOT / "pyproject.toml").read_text(encoding="utf-8").splitlines()
    for requirement in wanted():
        number = next(i for i, line in enumerate(lines) if line.strip().startswith(f'"{requirement.name}'))
        block = lines[max(0, number - 4) : number]
        assert any(line.strip().startswith("#") for line in block), f"{requirement.name} has no reason beside it"


def test_the_changelog_speaks_of_this_version() -> None:
    changelog = (ROOT / "CHANGELOG.md").read_text(encoding="utf-8")
    assert f"## {PROJECT['version']}" in changelog


def test_the_program_tells_its_version() -> None:
    ran = subprocess.run([sys.executable, "-m", "playground", "--version"], cwd=ROOT, capture_output=True, text=True)
    assert ran.returncode == 0, ran.stderr
    assert re.match(rf"playground {re.escape(PROJECT['version'])}\+[0-9a-f]{{8}} ", ran.stdout)


def test_no_file_names_a_package_index() -> None:
    shipped = ["pyproject.toml", "constraints.txt", "Makefile", ".ci/run"]
    for name in shipped:
        assert "://" not in (ROOT / name).read_text(encoding="utf-8"), name


def test_the_workflow_runs_each_tool_of_make_test_with_the_pinned_versions() -> None:
    makefile = (ROOT / "Makefile").read_text(encoding="utf-8")
    recipes = "".join(re.findall(r"^(?:test|style):.*\n((?:\t.*\n)+)", makefile, re.MULTILINE))
    tools = {each.strip() for each in re.findall(r"\$\(BIN\)/([\w .-]+)", recipes)}
    workflow = (ROOT / ".github" / "workflows" / "tests.yml").read_text(encoding="utf-8")
    assert "lint-imports" in tools
    assert [tool for tool in tools if f"run --no-sync {tool}" not in workflow] == []
    assert "--constraint constraints.txt" in workflow


def test_the_workflow_runs_the_slow_and_the_long_tests() -> None:
    workflow = (ROOT / ".github" / "workflows" / "tests.yml").read_text(encoding="utf-8")
    assert {"test-slow", "test-long"} <= set(re.findall(r"- run: make (\S+)", workflow))


def test_the_check_that_guards_changes_fails_when_the_tests_fail(tmp_path: Path) -> None:
    (tmp_path / ".ci").mkdir()
    shutil.copy(ROOT / ".ci" / "run", tmp_path / ".ci" / "run")
    (tmp_path / "Makefile").write_text("test-ci:\n\t@echo one test has failed; exit 1\n", encoding="utf-8")
    # As root, the script installs packages if it finds apt-get. So it finds only these programs.
    programs = tmp_path / "bin"
    programs.mkdir()
    for name in ("bash", "dirname", "id", "make"):
        (programs / name).symlink_to(shutil.which(name) or pytest.skip(f"{name} is not installed"))
    ran = subprocess.run([tmp_path / ".ci" / "run"], env={"PATH": str(programs)}, capture_output=True, text=True)
    assert ran.returncode != 0
    assert "one test has failed" in ran.stdout
