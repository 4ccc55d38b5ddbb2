"""What is built from the source installs outside of it, in each way that the manual names, and works there.

All of this needs a package index and takes minutes, so `make test-long` runs it.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tomllib
import zipfile
from pathlib import Path

import pytest
from helpers import manual
from helpers.browser import chromium
from helpers.screen.real_terminal import keys_in_a_terminal
from helpers.static_site import Page, served

ROOT = Path(__file__).parent.parent
README = (ROOT / "README.md").read_text(encoding="utf-8")
FIRST_STEPS = (ROOT / "docs" / "index.md").read_text(encoding="utf-8")
PYTEST_GUIDE = (ROOT / "docs" / "guide" / "trio-and-pytest.md").read_text(encoding="utf-8")
PACKAGES = ("algorithms", "cluster_playground", "nodes", "playground", "tui")
MADE = (
    ".git",
    ".venv",
    ".*_cache",
    ".hypothesis",
    "__pycache__",
    "*.egg-info",
    "build",
    "dist",
)
"""What lies in a working copy and is no part of the source."""

USES = Path(__file__).with_name("helpers") / "extras"
"""Programs that use the extras."""
FOR_CONTRIBUTORS = ("test", "fast", "install", "docs", "bench")
"""The extras that begin like this are installed by `make`, with the constraints."""
KEYS = [("n1", " "), ("", ":kill n1\r"), ("kill n1", "\x1b"), ("", "?"), ("Kill", "\x1b"), ("", "\x11")]
"""A short visit to the dashboard: the text to wait for, and then the keys to press."""

pytestmark = [pytest.mark.long, pytest.mark.outside]


def run(command: str, folder: Path, **variables: str) -> str:
    """The output of a command that succeeds. It finds no other Python code than what is installed."""
    kept = {name: value for name, value in os.environ.items() if name not in ("PYTHONPATH", "VIRTUAL_ENV")}
    tools = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    environment = {**kept, "PATH": tools, "NO_COLOR": "1", "COLUMNS": "120", **variables}
    ran = subprocess.run(
        command, shell=True, cwd=folder, env=environment, capture_output=True, text=True, stdin=subprocess.DEVNULL
    )
    assert ran.returncode == 0, f"{command}\n{ran.stdout}{ran.stderr}"
    return ran.stdout


def files(folder: Path) -> set[str]:
    """The files in it, relative to it."""
    return {path.relative_to(folder).as_posix() for path in folder.rglob("*") if path.is_file()}


@pytest.fixture
def source(tmp_path: Path) -> Path:
    """A copy of the source, because a build writes into its folder."""
    shutil.copytree(ROOT, tmp_path / "source", ignore=shutil.ignore_patterns(*MADE))
    return tmp_path / "source"


@pytest.fixture
def elsewhere(tmp_path: Path) -> Path:
    """An empty folder."""
    (tmp_path / "elsewhere").mkdir()
    return tmp_path / "elsewhere"


def assert_works_without_its_source(package: str, source: Path, elsewhere: Path) -> None:
    """Install the package, delete its source, and use the README's script, a lesson, the dashboard and the site."""
    environment = source.parent / "environment"
    run(f"{sys.executable} -m venv {environment}", elsewhere)
    run(f"{environment}/bin/python -m pip install --constraint {source}/constraints.txt {package}", elsewhere)
    shutil.rmtree(source)

    playground = environment / "bin" / "playground"
    manual.write_files(manual.files(README), elsewhere)
    assert "✓ outage.chaos" in run(f"{playground} run outage.chaos", elsewhere)
    assert "raft-leader-crash" in run(f"{playground} list", elsewhere)
    assert "first-look" in run(f"{playground} learn", elsewhere)
    run(f"{playground} learn first-look --check", elsewhere)
    assert keys_in_a_terminal([str(playground)], KEYS, elsewhere) == 0

    if shutil.which("npm") is None:
        pytest.skip("npm is not installed")
    run(f"{playground} web --static site", elsewhere, XDG_CACHE_HOME=str(ROOT / "build" / "cache"))
    with served(elsewhere / "site") as address, chromium(elsewhere / "profile") as browser:
        page = Page(browser, address, elsewhere)
        page.open()
        page.until("x: kill n3")
        page.press("x")
        page.until("has lost its leader")


def test_the_packages_have_all_files_and_the_wheel_works_in_an_empty_folder(source: Path, elsewhere: Path) -> None:
    """The wheel is built from the source distribution, so that one is complete as well."""
    expected, dist = files(source), source.parent / "dist"
    run(f"uv build --out-dir {dist} {source}", elsewhere)
    (wheel,), (archive,) = dist.glob("*.whl"), dist.glob("*.tar.gz")
    with tarfile.open(archive) as tar:
        assert expected - {name.partition("/")[2] for name in tar.getnames()} == set()
    with zipfile.ZipFile(wheel) as zipped:
        assert {name for name in expected if name.startswith(PACKAGES)} - {*zipped.namelist()} == set()

    assert_works_without_its_source(str(wheel), source, elsewhere)


def test_a_git_url_installs_and_works_in_an_empty_folder(source: Path, elsewhere: Path) -> None:
    run("git init -q && git add . && git -c user.name=test -c user.email=test@example.invalid commit -qm all", source)
    assert_works_without_its_source(f"git+{source.as_uri()}", source, elsewhere)


def test_the_lowest_allowed_versions_give_the_same_run_and_open_the_screen(source: Path, elsewhere: Path) -> None:
    programs = source.parent / "environment" / "bin"
    run(f"uv venv --python {sys.executable} {programs.parent}", elsewhere)
    install = f"uv pip install --python {programs}/python"
    run(f"{install} --resolution lowest-direct -r {source}/pyproject.toml", elsewhere)
    run(f"{install} --no-deps {source}", elsewhere)
    lowest = re.findall(r'"textual>=([\d.]+)', (source / "pyproject.toml").read_text(encoding="utf-8"))[0]
    assert f"textual=={lowest}" in run(f"uv pip freeze --python {programs}/python", elsewhere).split()

    playground = programs / "playground"
    report = json.loads(run(f"{playground} run raft-leader-crash --json - --history h.jsonl --html r.html", elsewhere))
    assert report["digest"][:16] in (ROOT / "tests" / "digests.json").read_text(encoding="utf-8")
    (elsewhere / "s.toml").write_text('title = "t"\nsteps = "put start 1"', encoding="utf-8")
    for command in (
        "run s.toml --events",
        "check h.jsonl",
        "sweep s.toml --seeds 2 --no-store",
        "learn 1 --html",
        "-h",
    ):
        run(f"{playground} {command}", elsewhere)
    assert keys_in_a_terminal([str(playground)], KEYS, elsewhere) == 0


def test_the_newest_allowed_versions_run_the_readme_and_every_extra(source: Path, elsewhere: Path) -> None:
    """Users install without `constraints.txt`, and bring their own pytest."""
    uses = {
        "redis": "playground test with_redis.py --seeds 1 --jobs 1",
        "serve": "playground serve broker -- python with_kafka.py",
        "dask": "playground sweep raft-leader-crash --seeds 2 --jobs 1 --no-store --dask local",
        "web": "python with_browser.py",
    }
    project = tomllib.loads((source / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    assert {name for name in project["optional-dependencies"] if not name.startswith(FOR_CONTRIBUTORS)} == set(uses)

    programs = source.parent / "environment" / "bin"
    run(f"uv venv --python {sys.executable} {programs.parent}", elsewhere)
    packages = f"'{source}[{','.join(uses)}]' pytest pytest-trio kafka-python"
    run(f"uv pip install --python {programs}/python --upgrade {packages}", elsewhere)
    shutil.copytree(USES, elsewhere, dirs_exist_ok=True)
    manual.write_files(
        manual.files(README) | {"test_outage.py": manual.files(PYTEST_GUIDE)["test_outage.py"]}, elsewhere
    )

    path = f"{programs}{os.pathsep}{os.environ['PATH']}"
    assert "✓ outage.chaos" in run("playground run outage.chaos", elsewhere, PATH=path)
    report = json.loads(run("playground run raft-leader-crash --json -", elsewhere, PATH=path))
    assert report["digest"][:16] in (ROOT / "tests" / "digests.json").read_text(encoding="utf-8")
    assert "2 passed" in run("pytest -q test_outage.py with_pytest.py", elsewhere, PATH=path)
    for command in uses.values():
        run(command, elsewhere, PATH=path)


@pytest.mark.parametrize("command", re.findall(r"^(.* install \.)", FIRST_STEPS, re.MULTILINE))
def test_each_way_to_install_it_gives_a_command_that_works(command: str, source: Path, elsewhere: Path) -> None:
    places = source.parent
    run(f"{sys.executable} -m venv {places}/environment", elsewhere)
    tools = {"UV_TOOL_DIR": "uv", "UV_TOOL_BIN_DIR": "environment/bin", "PIPX_HOME": "pipx", "PIPX_MAN_DIR": "man"}
    folders = {name: str(places / folder) for name, folder in (tools | {"PIPX_BIN_DIR": "environment/bin"}).items()}
    path = os.pathsep.join((f"{places}/environment/bin", str(Path(sys.executable).parent), os.environ["PATH"]))
    run(command, source, **folders, PATH=path)
    assert "✓ raft-leader-crash" in run(f"{places}/environment/bin/playground run raft-leader-crash", elsewhere)


@pytest.mark.parametrize("command", ["make play", "uvx --from . playground", "uv run playground"])
def test_a_command_that_installs_and_opens_it_works(command: str, source: Path) -> None:
    """Without a terminal it plays a scenario in place of the screen."""
    assert command in README + FIRST_STEPS
    assert "✓ raft-leader-crash" in run(command, source)


@pytest.mark.parametrize("system", ["x86_64-pc-windows-msvc", "aarch64-apple-darwin"])
def test_the_dependencies_have_wheels_for_laptops(system: str) -> None:
    target = f"--python-platform {system} --python-version 3.15 --only-binary :all:"
    assert "msgspec==" in run(f"uv pip compile pyproject.toml --constraint constraints.txt {target}", ROOT)
