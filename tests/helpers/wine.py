"""A Windows build of Python under Wine, with this working copy installed in it.

The first use downloads Python from conda-forge and the dependencies from the package index, into `build/wine` or the
folder that `WINE_FOLDER` names. Remove that folder to start anew.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

ROOT = Path(__file__).parents[2]
FOLDER = Path(os.environ.get("WINE_FOLDER") or ROOT / "build" / "wine").absolute()
PYTHON = FOLDER / "python"
PACKAGES = PYTHON / "Lib" / "site-packages"
VERSION = "3.12"
MISSING = [each for each in ("wine", "wineserver", *(() if PYTHON.exists() else ["micromamba"])) if not shutil.which(each)]
PATIENCE = 600

ONLY_ON_WINDOWS = ("cffi", "colorama")
"""pip evaluates the conditions of dependencies for the system on which it runs."""

LAUNCHER = """
import sys
from pip._vendor.distlib.scripts import ScriptMaker
maker = ScriptMaker(None, sys.prefix)
maker.clobber, maker.variants = True, {""}
maker.make("playground = playground.cli.main:main")
"""
"""Writes `playground.exe`, as pip would."""


def windows_path(path):
    return "Z:" + str(path).replace("/", "\\")


def environment(**more):
    """Wine takes its code pages from the locale: 1252 for files and pipes, and 437 for the console."""
    kept = {name: os.environ[name] for name in ("PATH", "HOME", "TERM") if name in os.environ}
    wine = {"WINEPREFIX": str(FOLDER / "prefix"), "WINEDEBUG": "-all", "WINEDLLOVERRIDES": "mscoree,mshtml,winedbg.exe="}
    return kept | wine | {"WINEPATH": windows_path(PYTHON), "LC_ALL": "C.UTF-8", "COLUMNS": "120"} | more


def wine(*command, cwd=FOLDER, typed=b"", **variables):
    """Run a Windows program with pipes for its three streams. Its output is bytes."""
    command = ["wine", *map(str, command)]
    env = environment(**variables)
    return subprocess.run(command, cwd=cwd, env=env, input=typed, capture_output=True, timeout=PATIENCE)


def start():
    """Install what is missing, and start Wine's own processes. Started later, they would inherit a command's pipes."""
    (FOLDER / "prefix").mkdir(parents=True, exist_ok=True)
    quiet = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.DEVNULL)
    subprocess.run(["wineserver", "--persistent"], env=environment(), **quiet)
    subprocess.run(["wine", "winecfg", "-v", "win10"], env=environment(), timeout=PATIENCE, check=True, **quiet)
    if not PYTHON.exists():
        channel = ["--override-channels", "--channel", "conda-forge", "--platform", "win-64"]
        subprocess.run(["micromamba", "create", "-qy", "-p", PYTHON, *channel, f"python={VERSION}"], check=True)
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    wanted = [*project["dependencies"], *ONLY_ON_WINDOWS, "pip"]
    stamp, pins = FOLDER / "installed.txt", ROOT / "constraints.txt"
    if not stamp.exists() or stamp.read_bytes() != repr(wanted).encode() + pins.read_bytes():
        target = ["--target", PACKAGES, "--platform", "win_amd64", "--python-version", VERSION, "--only-binary=:all:"]
        pip = [sys.executable, "-m", "pip", "install", "--quiet", "--upgrade", "--no-compile", "--constraint", pins]
        subprocess.run([*pip, *target, *wanted], check=True)
        made = wine("python", "-c", LAUNCHER)
        assert made.returncode == 0, made.stderr
        stamp.write_bytes(repr(wanted).encode() + pins.read_bytes())
    (PACKAGES / "working-copy.pth").write_text(windows_path(ROOT), encoding="utf-8")


def stop():
    """End Wine, and every program of this prefix."""
    subprocess.run(["wineserver", "--kill"], env=environment())
