"""The entry points of a program's process: install the stand-ins, and run the script as Python would."""

from __future__ import annotations

import asyncio
import atexit
import inspect
import os
import re
import runpy
import sys
import time
import traceback
from collections.abc import Callable
from importlib import import_module
from operator import attrgetter
from os import getcwd as real_getcwd
from types import ModuleType

from cluster_playground.clashes import hidden_by, joint_packages
from playground.io.fresh.line import Line
from playground.usercode.hosts.program.calls import Files, Launch, script_of
from playground.usercode.hosts.program.failures import first_of
from playground.usercode.hosts.program.runtime import (
    breakpoints,
    caught,
    clocks,
    compiled,
    descriptors,
    endpoints,
    entropy,
    event_loop,
    files,
    guards,
    loops,
    names,
    output,
    paths,
    pipes,
    polling,
    signals,
    sockets,
    stand_ins,
    switches,
    threads,
    uncaught,
    variables,
    waits,
)
from playground.usercode.hosts.program.runtime.ending import described, end, is_deliberate, refuse_if_needed
from playground.usercode.hosts.program.runtime.grpc import finder as grpc_finder
from playground.usercode.hosts.program.runtime.requests import Requests
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.tree import DATA, TREE

VARIABLE = re.compile(r"\$(\w+)|\$\{(\w+)\}")


def prepare() -> None:
    """Install the stand-ins. A warm parent does this once for many programs, and then imports their libraries."""
    files.install()
    paths.install()
    prepare_with_real_files()


def prepare_with_real_files() -> None:
    """Like `prepare`, without the node's file system."""
    os.environ["AIOKAFKA_NO_EXTENSIONS"] = "1"  # Its extension in C stamps records with the real time.
    for each in (clocks, entropy, threads, descriptors, polling, names, sockets, output, signals, guards, loops):
        each.install()
    endpoints.install()
    event_loop.install()
    grpc_finder.install()
    uncaught.install()
    waits.install()
    breakpoints.install()
    stand_ins.rebind()


def main(argument: tuple[Launch, str, Files], line: Line) -> None:
    """Run one life of a program, with its seed and the files on its node. This never returns."""
    launch, seed, saved = argument
    SCHEDULER.begin(line, seed)
    entropy.begin(seed, launch.node)
    names.HOSTS.begin(launch)
    TREE.begin(saved, real_getcwd())
    endpoints.begin(launch)
    files.begin()
    signals.begin()
    loops.begin(launch)
    polling.begin(launch)
    _set_variables(launch)
    requests = Requests(launch, script_of(launch.arguments))
    guards.begin(launch)
    compiled.begin(launch)
    pipes.begin(launch)
    uncaught.begin()
    switches.begin(launch)
    waits.begin(launch)
    variables.begin(launch)
    output.begin()
    caught.begin(launch)
    ending = _guarded(lambda: _run_and_stay(launch, requests)) or _guarded(threads.join_all)
    failure, is_on_purpose = ending or ("", False)
    atexit._run_exitfuncs()
    uncaught.finish()
    files.flush_all()
    end(failure, may_be_early=is_on_purpose and clocks.was_wall_read())


def _set_variables(launch: Launch) -> None:
    for name in [each for each in os.environ if each.lower().endswith("_proxy")]:
        del os.environ[name]  # No node could reach a proxy.
    for each in ("TZ=UTC", *launch.variables):
        name, _, value = each.partition("=")
        os.environ[name] = _expanded(value)
    if sys.platform != "win32":
        time.tzset()


def _expanded(text: str) -> str:
    return VARIABLE.sub(lambda found: os.environ.get(found[1] or found[2], found[0]), text.replace("{folder}", DATA))


def _run_and_stay(launch: Launch, requests: Requests) -> None:
    _run(launch, requests)
    if not launch.is_writer:
        requests.stay()


def _run(launch: Launch, requests: Requests) -> None:
    is_module = launch.arguments[0] == "-m"
    target, _, function = launch.arguments[is_module].partition("::")
    sys.argv[:] = [target, *map(_expanded, launch.arguments[is_module + 1 :])]
    entry_module, entry_function, script_path = launch.command or ("", "", "")
    folder = (
        os.path.abspath(launch.folder) if is_module or launch.command else os.path.dirname(os.path.realpath(target))
    )
    target = script_path or target
    if any(variable.startswith("PYTHONPATH=") for variable in launch.variables):
        sys.path[:0] = map(os.path.abspath, os.environ["PYTHONPATH"].split(os.pathsep))
    sys.path.insert(0, folder)
    if os.path.isdir(sources := os.path.abspath(os.path.join(launch.folder, "src"))):
        sys.path.append(sources)  # A project with this layout need not be installed.
    joint = joint_packages(folder)
    for name in hidden_by(folder):  # The runtime has imported all that it needs of ours.
        sys.modules.pop(name, None)
    sys.modules.update(joint)
    sys.modules["__main__"] = module = ModuleType("__main__")
    if function:
        module.__name__ = os.path.splitext(os.path.basename(target))[0]
        sys.modules[module.__name__] = module
    requests.names = vars(module)
    if entry_module:
        sys.exit(attrgetter(entry_function)(import_module(entry_module))())
    if is_module:
        vars(runpy)["_run_module_as_main"](target)  # Unlike `run_module`, this is what `python -m` calls.
        return
    module.__file__ = os.path.abspath(target)
    with open(target, "rb") as script:
        code = compiled.code_of(script.read(), module.__file__)
    exec(code, vars(module))
    if function and inspect.iscoroutine(result := getattr(module, function)()):
        asyncio.run(result)


def _guarded(function: Callable[[], object]) -> tuple[str, bool] | None:
    """Call the function. If anything goes wrong, returns what, and whether the program has meant it."""
    try:
        function()
    except BaseException as error:
        refuse_if_needed(error)
        first = first_of(error)
        if not isinstance(first, SystemExit):
            traceback.print_exception(error)
        elif not isinstance(first.code, int | None):
            print(first.code, file=sys.stderr)
        if not isinstance(first, SystemExit) or first.code:
            return described(error), is_deliberate(error)
    return None
