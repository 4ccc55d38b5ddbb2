"""Fetches the pinned packages with the user's own npm and pip, checks their hashes, and caches them."""

from __future__ import annotations

import hashlib
import shutil
import subprocess
import sys
import tarfile
import tomllib
import zipfile
from collections.abc import Sequence
from importlib.util import find_spec
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from playground.io import BadInput, brief, replace

Files = dict[str, bytes]
"""Contents by path."""

PINS = Path(__file__).with_name("pins.toml")
WHEELS = (
    *("--no-deps", "--only-binary=:all:", "--python-version=3.14", "--platform=pyemscripten_2026_0_wasm32"),
    "--platform=musllinux_1_2_x86_64",  # MarkupSafe has no wheel for WebAssembly, but works without its C part.
)


class DownloadFailed(BadInput):
    """npm or pip could not get a package, as on a computer that is offline."""


class Package(NamedTuple):
    """`registry` is npm or pypi."""

    registry: str
    name: str
    version: str
    sha256: str


def pinned() -> list[Package]:
    """Everything that the folder takes from others."""
    tables = tomllib.loads(PINS.read_text(encoding="utf-8"))
    return [Package(registry, name, *pin) for registry, pins in tables.items() for name, pin in pins.items()]


def program(name: str) -> str:
    """The path of npm or node. Raises BadInput."""
    if (path := shutil.which(name)) is None:
        raise BadInput(f"--static needs {name}, which is not on the PATH; install Node.js 20 or later, with npm")
    return path


def run(command: Sequence[str], doing: str, failure: type[BadInput] = BadInput) -> None:
    """Run a tool quietly. Raises `failure` with its complaint."""
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace")
    if done.returncode:
        lines = [line for line in done.stderr.splitlines() if "error" in line.lower() and "complete log" not in line]
        raise failure(f"{doing} failed: {brief(' '.join(lines[-3:]) or f'exit code {done.returncode}', 400)}")


def fetch(packages: Sequence[Package], cache: Path) -> dict[Package, Files]:
    """The files in each package. Only what the cache lacks is downloaded. Raises BadInput."""
    cache.mkdir(parents=True, exist_ok=True)
    if missing := [package for package in packages if not _is_cached(package, cache)]:
        with TemporaryDirectory() as folder:
            _download(missing, folder)
            for path in Path(folder).iterdir():
                replace(str(cache / _hash(path)), path.read_bytes())
    for package in missing:
        if not _is_cached(package, cache):
            raise BadInput(
                f"{package.name} {package.version} from your registry does not have the pinned hash {package.sha256}"
            )
    return {package: _unpacked(package, cache / package.sha256) for package in packages}


def _hash(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


def _is_cached(package: Package, cache: Path) -> bool:
    path = cache / package.sha256
    return path.is_file() and _hash(path) == package.sha256


def _download(packages: Sequence[Package], folder: str) -> None:
    if names := [f"{package.name}@{package.version}" for package in packages if package.registry == "npm"]:
        command = [program("npm"), "pack", "--ignore-scripts", "--pack-destination", folder, *names]
        run(command, "the download with npm", DownloadFailed)
    if names := [f"{package.name}=={package.version}" for package in packages if package.registry == "pypi"]:
        run([*_pip(), "download", "--dest", folder, *WHEELS, *names], "the download with pip", DownloadFailed)


def _pip() -> list[str]:
    """An environment that uv or pipx has made has no pip of its own."""
    if find_spec("pip") is not None:
        return [sys.executable, "-m", "pip"]
    if (path := shutil.which("pip3") or shutil.which("pip")) is None:
        raise BadInput("--static needs pip, which is neither in this environment nor on the PATH")
    return [path]


def _unpacked(package: Package, path: Path) -> Files:
    if package.registry == "pypi":
        with zipfile.ZipFile(path) as wheel:
            return {member.filename: wheel.read(member) for member in wheel.infolist() if not member.is_dir()}
    with tarfile.open(path) as tar:
        return {member.name.partition("/")[2]: file.read() for member in tar if (file := tar.extractfile(member))}
