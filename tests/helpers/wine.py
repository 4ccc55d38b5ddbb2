"""A Windows build of Python under Wine, with this working copy installed in it.

The first use downloads Python from conda-forge and the dependencies from the package index, into `build/wine` or the
folder that `WINE_FOLDER` names. Remove that folder to start anew.
"""

from __future__ import annotations

import json
import os
import select
import shutil
import subprocess
import sys
import tempfile
import tomllib
from contextlib import contextmanager
from pathlib import Path

from helpers.xdist_workers import one_worker_at_a_time

ROOT = Path(__file__).parents[2]
FOLDER = Path(os.environ.get("WINE_FOLDER") or ROOT / "build" / "wine").absolute()
PYTHON = FOLDER / "python"
INTERPRETER = PYTHON / "python.exe"
PACKAGES = PYTHON / "Lib" / "site-packages"
VERSION = "3.14"
"""The newest Windows build that conda-forge has provided. Like Pyodide, it needs `lazy_imports` to run our source."""
NEEDED = ("wine", "wineserver", *(() if INTERPRETER.exists() else ["micromamba"]))
MISSING = [each for each in NEEDED if not shutil.which(each)]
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
    wine = {
        "WINEPREFIX": str(FOLDER / "prefix"),
        "WINEDEBUG": "-all",
        "WINEDLLOVERRIDES": "mscoree,mshtml,winedbg.exe=",
    }
    return kept | wine | {"WINEPATH": windows_path(PYTHON), "LC_ALL": "C.UTF-8", "COLUMNS": "120"} | more


def wine(*command, cwd=FOLDER, typed=b"", **variables):
    """Run a Windows program with pipes for its three streams. Its output is bytes."""
    command = ["wine", *map(str, command)]
    env = environment(**variables)
    return subprocess.run(command, cwd=cwd, env=env, input=typed, capture_output=True, timeout=PATIENCE)


@contextmanager
def running():
    """Wine, for one process of pytest at a time. They share its folder, and stopping it ends the programs of all."""
    with one_worker_at_a_time(Path(__file__)):
        try:
            _start()
            yield
        finally:
            _stop()


def _start():
    """Install what is missing, and start Wine's own processes. Started later, they would inherit a command's pipes."""
    (FOLDER / "prefix").mkdir(parents=True, exist_ok=True)
    quiet = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.DEVNULL)
    subprocess.run(["wineserver", "--persistent"], env=environment(), **quiet)
    subprocess.run(["wine", "winecfg", "-v", "win10"], env=environment(), timeout=PATIENCE, check=True, **quiet)
    if not INTERPRETER.exists():
        shutil.rmtree(PYTHON, ignore_errors=True)  # A failed download leaves its folder behind.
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
    _help_trio()
    shutil.copy(ROOT / "tui" / "browser" / "inside" / "lazy_imports.py", PACKAGES)
    start_up = f"{windows_path(ROOT)}\nimport lazy_imports; lazy_imports.install()\n"
    (PACKAGES / "working-copy.pth").write_text(start_up, encoding="utf-8")


def _help_trio():
    """Under Wine 8, even `trio.run(trio.sleep, 0)` fails with WinError 10045, because Wine lacks one socket control.

    Trio uses it only to find out whether a firewall has wrapped the sockets, and here none has.
    """
    source = PACKAGES / "trio" / "_core" / "_io_windows.py"
    if (lacking := b"which=WSAIoctls.SIO_BSP_HANDLE_SELECT") in (content := source.read_bytes()):
        source.write_bytes(content.replace(lacking, b"which=WSAIoctls.SIO_BASE_HANDLE"))


def _stop():
    """End Wine, and every program of this prefix."""
    subprocess.run(["wineserver", "--kill"], env=environment())
    subprocess.run(["wineserver", "--wait"], env=environment(), timeout=PATIENCE)


class Playground:
    """Runs commands in one Windows process, because importing takes many seconds under Wine.

    Their streams are files, which have the code page of pipes.
    """

    def __init__(self, **variables):
        command, pipe = ["wine", "python", "-P", "-c", COMMANDS], subprocess.PIPE
        self._process = subprocess.Popen(command, -1, None, pipe, pipe, pipe, env=environment(**variables), text=True)

    def __call__(self, *arguments, typed=b""):
        """Like `subprocess.run` for `playground ARGUMENTS` in the current folder."""
        with tempfile.TemporaryDirectory() as folder:
            streams = [Path(folder, name) for name in ("stdin", "stdout", "stderr")]
            for stream, content in zip(streams, (typed, b"", b""), strict=True):
                stream.write_bytes(content)
            request = [arguments, windows_path(Path.cwd()), [*map(windows_path, streams)]]
            print(json.dumps(request), file=self._process.stdin, flush=True)
            assert select.select([self._process.stdout], [], [], PATIENCE)[0], f"{arguments} hangs"
            code = self._process.stdout.readline()
            output, errors = (each.read_bytes() for each in streams[1:])
            assert code, f"{arguments} has ended the process: {errors}"
            return subprocess.CompletedProcess(arguments, int(code), output, errors)

    def close(self):
        with self._process:
            self._process.kill()


COMMANDS = """
import json, os, sys
from playground.cli.main import _main
requests, replies = open(os.dup(0)), open(os.dup(1), "w")
for line in requests:
    arguments, folder, streams = json.loads(line)
    os.chdir(folder)
    for number, path in enumerate(streams):
        with open(path, "r+b") as file:
            os.dup2(file.fileno(), number)
    sys.stdin = open(0, closefd=False)
    print(_main(arguments), file=replies, flush=True)
"""
