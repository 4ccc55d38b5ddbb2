"""The architecture is as the pages say.

What the walks name is called, in that order, and no package is forgotten by the table or by the contracts.
"""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner
from helpers.call_order import PAGE, calls, first_not_called, functions_named
from helpers.contracts import CONTRACTS, is_extra

from playground.cli.main import app
from playground.cluster.session import Session
from playground.model.catalogue import BUILT_IN, FOR_LESSONS, SIDE_BY_SIDE, module_of
from playground.model.spec import Spec

SYSTEMS = (*BUILT_IN, *FOR_LESSONS)
PACKAGES = {module_of(system, "system").removesuffix(".system") for system in SYSTEMS}
OF_ONE_SYSTEM = {"playground.protocols.kafka", "playground.protocols.zookeeper"}
ROOT = Path(__file__).parent.parent
A_WHILE = 3_000_000
"""Microseconds, enough for an election."""

# ---------------------------------------------------------------- the walks


def with_a_leader() -> Session:
    session = Session(Spec(), 1)
    session.run_until(A_WHILE)
    return session


def test_a_put_takes_the_way_that_the_page_describes() -> None:
    session = with_a_leader()
    with calls() as called:
        request = session.do("put x 1").request_id
        session.run_until(2 * A_WHILE)
        assert request is not None
        assert session.outcome(request) is not None
    named = functions_named("The walk of a `put`")
    assert "client_request" in named
    assert first_not_called(named, called) is None


def test_a_kill_takes_the_way_that_the_page_describes() -> None:
    session = with_a_leader()
    with calls() as called:
        killed = session.do("kill leader(raft)").text.removeprefix("kill ")
        session.run_until(2 * A_WHILE)
        session.do(f"restart {killed}")
    named = functions_named("The walk of a `kill`")
    assert "campaign" in named
    assert first_not_called(named, called) is None


@pytest.mark.slow
def test_a_script_takes_the_way_that_the_page_describes_and_needs_no_trio(tmp_path: Path) -> None:
    script = tmp_path / "outage.chaos"
    script.write_text('set services=["raft"]\nkill leader\nwait 1s\n', encoding="utf-8")
    with calls() as called:
        ran = CliRunner().invoke(app, ["run", str(script)])
    assert ran.exit_code == 0, ran.output
    named = functions_named("The walk of a script")
    assert "report_of" in named
    assert first_not_called(named, called) is None
    assert "Host.conduct" not in called


@pytest.mark.parametrize(("called", "missing"), [(["a", "x", "b"], None), (["b", "a"], "b"), (["a"], "b")])
def test_a_call_that_is_missing_or_out_of_order_is_found(called: list[str], missing: str | None) -> None:
    assert first_not_called(["a", "b"], called) == missing


# ---------------------------------------------------------------- the contracts


def contract(module: str) -> tuple[set[str], set[str]]:
    """Which modules must not import which others, by the contract that binds `module` and names systems."""
    for each in CONTRACTS:
        if module in each.get("source_modules", ()) and "algorithms.raft" in each["forbidden_modules"]:
            return {*each["source_modules"]}, {*each["forbidden_modules"]}
    raise AssertionError(f"no contract binds {module}")


def modules(folder: Path) -> set[str]:
    """The modules and packages in a package."""
    found = [path for path in folder.glob("*.py") if not path.name.startswith("__")]
    found += [path.parent for path in folder.glob("*/__init__.py")]
    return {".".join(path.relative_to(ROOT).with_suffix("").parts) for path in found}


def test_the_table_of_packages_names_every_package() -> None:
    rows = re.findall(r"^\| (?:\*\*core|further|extra).*", PAGE, re.MULTILINE)
    named = {path.replace("/", ".") for row in rows for path in re.findall(r"`([\w/]+)`", row)}
    parents = ("playground", "playground/systems", "playground/teaching")
    packages = {path.parent for parent in ("", *parents) for path in (ROOT / parent).glob("*/__init__.py")}
    listed = packages - {ROOT / each for each in (*parents, "tests")}
    assert {".".join(path.relative_to(ROOT).parts) for path in listed} - named == set()


def test_the_contract_that_keeps_the_core_free_names_the_extras_of_the_page() -> None:
    rows = re.findall(r"^\| extra: (?:users' code|served protocols|grading) \|(.*?)\|", PAGE, re.MULTILINE)
    named = [path.replace("/", ".") for row in rows for path in re.findall(r"`([\w/]+)`", row)]
    assert len(rows) == 3
    assert [name for name in named if not is_extra(name)] == []


def test_the_map_for_contributors_has_the_packages_in_the_order_of_their_contract() -> None:
    (layers,) = (each["layers"] for each in CONTRACTS if each.get("containers") == ["playground"])
    listed = re.findall(r"^  (\w+)(?:/|\.py) ", (ROOT / "CONTRIBUTING.md").read_text("utf-8"), re.MULTILINE)
    assert ["__main__", *listed] == [*layers, "scenarios"]


@pytest.mark.parametrize("package", ["playground", "tui"])
def test_the_contracts_name_every_system_and_everything_that_must_not_know_one(package: str) -> None:
    """A system needs no package in `tui`, and the linter refuses a name that does not exist."""
    bound, forbidden = contract(f"{package}.systems.replicated")
    packages = {f"{package}.systems.{system}" for system in SYSTEMS} & modules(ROOT / package / "systems")
    if package == "playground":
        packages = PACKAGES | OF_ONE_SYSTEM
    folders = [ROOT / package / folder for folder in ("", "systems", "usercode", "usercode/hosts")]
    containers = {f"{package}.{name}" for name in ("systems", "usercode", "usercode.hosts", "protocols")}
    shared = {module for folder in folders for module in modules(folder)} - containers - packages
    assert shared - bound == set()
    assert packages | {f"algorithms.{system}" for system in SYSTEMS} == forbidden


def test_the_contract_that_keeps_systems_apart_names_them_all() -> None:
    (named,) = (each["modules"] for each in CONTRACTS if each["type"] == "independence")
    assert {*named} == PACKAGES


@pytest.mark.parametrize("system", SIDE_BY_SIDE)
def test_each_of_the_five_systems_has_its_wording_under_the_names_of_the_page(system: str) -> None:
    named = re.findall(r"^\| `(\w+)` \| all \|", PAGE, re.MULTILINE)
    own = {name.rpartition(".")[2] for name in modules(ROOT / "playground" / "systems" / system / "narration")}
    assert named
    assert {*named} <= own


@pytest.mark.slow
def test_a_page_is_exported_without_textual(tmp_path: Path) -> None:
    program = "import sys; sys.modules['textual'] = None; from playground.cli.main import main; main()"
    page = tmp_path / "page.html"
    command = [sys.executable, "-c", program, "export", "raft-leader-crash", "--html", str(page)]
    subprocess.run(command, check=True)
    assert "<html" in page.read_text(encoding="utf-8")
