"""Runs Python programs in forks of an interpreter that has already imported the playground.

Importing takes most of a short command's time. A fork is still a process of its own, with its own folder, environment,
streams and exit code. A test of what is imported, of hash seeds or of start-up itself needs `subprocess` instead.
"""

from __future__ import annotations

import atexit
import gc
import json
import os
import pkgutil
import runpy
import subprocess
import sys
import tempfile
import threading
import traceback
from functools import cache
from importlib import import_module
from pathlib import Path

PRELOADED = ("algorithms", "nodes", "playground")
LEFT_OUT = (".__main__", ".dask_workers", ".export.server", ".guests", ".kafka", ".labs", ".testing")
"""How the names of modules end that are programs themselves, or that import large libraries for few commands."""


def run_python(*arguments, cwd=None, env=None):
    """Like `subprocess.run([sys.executable, *arguments], capture_output=True, text=True)`, without standard input.

    The arguments begin with a script, or with `-m` and a module.
    """
    arguments = [str(each) for each in arguments]
    if sys.platform != "linux":  # Windows cannot fork, and the system libraries of macOS are not safe after a fork.
        command = [sys.executable, *arguments]
        return subprocess.run(command, cwd=cwd, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    with tempfile.TemporaryDirectory() as folder:
        outputs = [Path(folder, "stdout"), Path(folder, "stderr")]
        request = [arguments, os.path.abspath(cwd or "."), dict(env or os.environ), [str(each) for each in outputs]]
        parent = _warm_parent()
        print(json.dumps(request), file=parent.stdin, flush=True)
        code = int(parent.stdout.readline())
        return subprocess.CompletedProcess(arguments, code, *(each.read_text(encoding="utf-8") for each in outputs))


@cache
def _warm_parent():
    parent = subprocess.Popen(
        [sys.executable, "-P", __file__], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    )
    atexit.register(parent.communicate, "\n")  # Forks of this process may hold the pipe open.
    return parent


# ---------------------------------------------------------------- in the warm parent and its forks


def _serve():
    """Answer each line of the standard input with the exit code of a fork, up to an empty line."""
    gc.disable()
    for package in PRELOADED:
        _import_all(package)
    import_module("hypothesis")  # Imported after the freeze, it would warn that nothing refers to Trio's RNG.
    gc.freeze()
    gc.enable()
    while line := sys.stdin.readline().strip():
        if (child := os.fork()) == 0:
            try:
                os._exit(_become(*json.loads(line)))
            finally:
                os._exit(70)
        print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), flush=True)


def _import_all(name):
    for module in pkgutil.iter_modules(getattr(import_module(name), "__path__", [])):
        if not (inner := f"{name}.{module.name}").endswith(LEFT_OUT):
            _import_all(inner)


def _become(arguments, folder, environment, outputs):
    """Do what Python does with these arguments, from its start to its end. Returns the exit code."""
    os.chdir(folder)
    os.environ.clear()
    os.environ.update(environment)
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    for stream, path in enumerate(outputs, 1):
        os.dup2(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND), stream)
    code = _exit_code_of(arguments)
    threading._shutdown()
    atexit._run_exitfuncs()
    sys.stdout.flush()
    sys.stderr.flush()
    return code


def _exit_code_of(arguments):
    try:
        if arguments[0] == "-m":
            sys.argv = arguments[1:]
            sys.path.insert(0, os.getcwd())
            runpy.run_module(arguments[1], run_name="__main__", alter_sys=True)
        else:
            sys.argv = arguments
            sys.path.insert(0, os.path.dirname(os.path.abspath(arguments[0])))
            runpy.run_path(arguments[0], run_name="__main__")
    except SystemExit as end:
        if isinstance(end.code, int | None):
            return end.code or 0
        print(end.code, file=sys.stderr)
        return 1
    except BaseException:
        traceback.print_exc()
        return 1
    return 0


if __name__ == "__main__":
    _serve()
