"""Puts a person's code into a cluster or a scenario. This module is the `Hosting` of `config/own_code.py`."""

import atexit
import importlib
import os
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager
from functools import lru_cache, partial
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from algorithms.maelstrom.node import Node
from algorithms.maelstrom.protocol import OWN, WORKLOADS
from playground.config import OPTIONS, NodeOptions, is_sandboxed, node_options, require_sandbox, sandboxed
from playground.io import BadInput, as_argument, bare_code, consent, nearest, read_text, room_for, visible, written
from playground.model import PluginRequest, Spec
from playground.scripts.files import load
from playground.usercode.hosts.maelstrom.client import Call
from playground.usercode.hosts.maelstrom.dry_run import find_workload
from playground.usercode.hosts.maelstrom.guests.access import access_to
from playground.usercode.hosts.maelstrom.guests.guest import ADMITTED, Guest
from playground.usercode.hosts.maelstrom.guests.program import Command, Program
from playground.usercode.hosts.maelstrom.guests.python_class import ClassGuest, Code
from playground.usercode.hosts.maelstrom.guests.python_program import PythonProgram, invocation_of
from playground.usercode.hosts.maelstrom.guests.transcript import MOST, forget_transcripts, unpacked
from playground.usercode.hosts.maelstrom.options import faults_of, read_changes
from playground.usercode.hosts.maelstrom.options import varied as varied
from playground.usercode.hosts.maelstrom.recognition import class_in, recognise, without_comments
from playground.usercode.hosts.maelstrom.rules.declared import declared_in, requests_of
from playground.usercode.hosts.maelstrom.rules.lab_files import validate_lab_rules as validate_lab_rules
from playground.usercode.hosts.maelstrom.rules.rulebook import EXAMPLE, with_declarations
from playground.usercode.hosts.maelstrom.settings import NAME, REPEATABLE, MaelstromSettings, Mode
from playground.usercode.hosts.maelstrom.specs import settings_of, with_clients, with_settings

CODE: dict[str, Code] = {}
"""By the setting `node`: the class that was admitted last."""
PROGRAMS: dict[str, PythonProgram] = {}
"""By the setting `node`: the program in Python that was admitted last."""
CONFINED: set[str] = set()
"""The settings `node` whose class may only run in a sandbox."""
_SANDBOXES = ExitStack()
"""The sandboxes that `with_node` has started. They end with this process."""
atexit.register(_SANDBOXES.close)


def _admitted(spec: Spec, node: str, mode: Mode, guest: Callable[[], Guest]) -> Spec:
    """Allow this code to run in this process, and return the cluster whose servers run it."""
    spec = with_settings(spec, node=visible(node), mode=mode, transcript="")
    spec = with_declarations(spec, CODE[visible(node)] if mode == "class" else None, visible(node) not in CONFINED)
    ADMITTED[visible(node)] = guest
    forget()
    return spec


def with_node(
    spec: Spec, node: str, source: str | None = None, lockstep: bool = False, real_time: bool = False
) -> Spec:
    if source is None:
        access = access_to(node)
        is_confined = is_sandboxed() and is_class(node)
        if is_sandboxed() and not is_confined:
            consent.allow([access], "the sandbox can confine only a Python class, so this command", node)
        consent.grant([access])
        if is_confined:
            return _SANDBOXES.enter_context(confined(node))(spec)
    if code := class_in(node) if source is None else Code(node, source):
        code.checked()
        CODE[visible(node)] = code
        return _admitted(spec, node, "class", partial(ClassGuest, code))
    stated = settings_of(spec).mode  # A scenario that `shrink` wrote has the mode of its run.
    keeps_to_real_time = real_time or stated == "lockstep" or (stated == "real-time" and not lockstep)
    if not keeps_to_real_time and (invocation := invocation_of(node)):
        program = PROGRAMS[visible(node)] = PythonProgram(node, invocation, lockstep)
        program.try_out()
        fallback: Mode = "lockstep" if lockstep else "real-time"
        return _admitted(spec, node, fallback if program.refusal else "virtual-time", program.guest)
    command = Command(node, lockstep or stated == "lockstep")
    return _admitted(spec, node, "lockstep" if command.lockstep else "real-time", partial(Program, command))


def is_class(node: str) -> bool:
    with sandboxed():
        return class_in(node) is not None


@contextmanager
def confined(path: str) -> Iterator[Callable[[Spec], Spec]]:
    from playground.usercode.hosts.maelstrom.guests.sandbox import Sandbox

    with sandboxed():
        code = CODE[visible(path)] = Code(path, read_text(path))
    require_sandbox(path)
    with closing(Sandbox(code)) as sandbox:
        CONFINED.add(visible(path))
        try:
            yield partial(_admitted, node=path, mode="class", guest=sandbox.guest)
        finally:
            ADMITTED.pop(visible(path), None)
            CONFINED.discard(visible(path))


def declared(node: str, changes: str = "", is_node: bool = False) -> tuple[str, str]:
    """`is_node` says that the user has called it a node, whatever it looks like."""
    if node.lower().endswith(".py") and invocation_of(node) is None and " " not in node:
        read_text(node)  # It says why the file is missing.
    kind = code.checked() if (code := class_in(node)) else None
    workload = read_changes(changes).get("workload", "")
    is_guessed = not workload and not (kind is not None and states(kind, "workload"))
    if workload:
        _refuse_unknown(workload, "")
    elif kind is not None and not is_guessed:
        workload = _workload_of(kind, node)
    elif not is_node and invocation_of(node) and not recognise(node):
        # Trying workloads on it could end in real time, with real files and sockets.
        what = f"{visible(node)} is a plain program, not a class or a Maelstrom program"
        raise BadInput(f"{what}; to test it, run: playground test {as_argument(node)}")
    else:
        workload = _found_by_trying(node, code_of(node), OPTIONS.get().real_time, kind is not None)
    faults = "" if kind is None else f"faults={faults_of(kind)}"
    if is_guessed and workload == "txn-rw-register":  # The usual exercise is a store that is always available.
        return f"{NAME}-{workload}", f"consistency=read-committed,{faults}".rstrip(",")
    if workload != OWN:
        return f"{NAME}-{workload}", faults
    if not isinstance(requests := getattr(kind, "workload", None), dict):
        raise BadInput(f"the workload {OWN} needs a class with its requests, as in workload = {EXAMPLE}")
    # The two scenarios differ only in whether their clients ask.
    return f"{NAME}-{'lin-kv' if requests else 'election'}", f"workload={OWN},{faults}"


def states(kind: type, attribute: str) -> bool:
    """Whether the class sets this attribute of `Node`."""
    return any(attribute in vars(base) for base in kind.__mro__ if base is not Node)


@lru_cache(maxsize=16)
def _found_by_trying(node: str, sources: tuple[str, ...], real_time: bool, is_class: bool) -> str:
    """The workload that the code serves. It is cached, because a command loads its scenario several times."""

    def cluster(workload: str) -> Spec:
        with node_options(NodeOptions(node, real_time=real_time)):
            return load(f"{NAME}-{workload}").spec

    if workload := find_workload(sources, cluster):
        return workload
    if is_class:
        return str(Node.workload)
    example = f"playground test {as_argument(node)} --workload echo"
    raise BadInput(f"{visible(node)} does not match any Maelstrom workload; to choose one, run: {example}")


def code_of(node: str) -> tuple[str, ...]:
    """Its files without their comments, the main one first. A compiled program has its words among its bytes."""
    if invocation := invocation_of(node):
        return tuple(map(bare_code, PythonProgram(node, invocation).sources))
    files = [word for word in Command(node, lockstep=False).arguments if os.path.isfile(word)]
    if len(files) > 1:  # The first one is an interpreter.
        del files[0]
    return tuple(without_comments(Path(file).read_bytes()) for file in files)


def safety_rules(spec: Spec) -> tuple[str, ...]:
    return tuple(rule.check for rule in declared_in(settings_of(spec)).rules if rule.when != "sometimes")


def validate_request(spec: Spec, request: object, servers: tuple[str, ...]) -> None:
    if not (isinstance(request, PluginRequest) and request.arguments[1:]):
        return
    node, kind, *values = request.arguments
    if node not in ("leader", *servers):
        cure = 'to choose their names, write nodes = ["n0", "n1", "n2"]'
        raise BadInput(f'unknown server "{visible(str(node))}"; valid servers: {", ".join(spec.nodes)}; {cure}')
    Call(str(node), str(kind), *values).body(workload_of(spec), requests_of(settings_of(spec)))


def workload_of(spec: Spec) -> str:
    return settings_of(spec).workload


def _workload_of(kind: type, path: str) -> str:
    workload = getattr(kind, "workload", Node.workload)
    if isinstance(workload, dict):
        return OWN
    _refuse_unknown(workload, f"{path}: ")
    return workload


def _refuse_unknown(workload: object, where: str) -> None:
    if workload not in (*WORKLOADS, OWN):
        hint = nearest(str(workload), WORKLOADS) or f"; valid workloads: {', '.join(WORKLOADS)}"
        raise BadInput(f"{where}unknown workload {written(workload)}{hint}")


def cluster_for(node: str, stated: Mapping[str, Any]) -> dict[str, Any]:
    """A service of this system with the workload of the class, and a client for each server."""
    table = {"services": [NAME], **stated}
    nodes = table.get("nodes", len(Spec().nodes))
    table.setdefault("clients", len(nodes) if isinstance(nodes, list) else nodes)
    code = class_in(node)
    if code is None or not isinstance(table["services"], list):
        return table
    for name in map(str, table["services"]):
        if isinstance(own := table.get(name, {}), dict) and own.get("kind", name) == NAME:
            return table | {name: {"workload": _workload_of(code.checked(), node)} | own}
    return table


def class_file(spec: Spec) -> str:
    own = settings_of(spec)
    return own.node if own.mode == "class" and own.node in ADMITTED and not own.transcript else ""


def simulated_node(spec: Spec) -> str:
    own = settings_of(spec)
    return own.node if own.mode in REPEATABLE and own.node in ADMITTED and not own.transcript else ""


def is_real_time(spec: Spec) -> bool:
    found = (service.settings for service in spec.services if isinstance(service.settings, MaelstromSettings))
    return any(settings.node and settings.mode == "real-time" and not settings.transcript for settings in found)


def with_defaults(spec: Spec) -> Spec:
    """The cluster with today's defaults for clients. One that names its code was saved from a run, and stays."""
    services = (
        with_clients(service, "own", "never")
        if isinstance(service.settings, MaelstromSettings) and not service.settings.node
        else service
        for service in spec.services
    )
    return replace(spec, services=tuple(services))


def without_transcript(spec: Spec) -> Spec:
    """A recording's cluster for a scenario. Its empty client settings are spelt out, as they mean otherwise there."""
    services = tuple(
        with_clients(service, "any", "possible") if service.kind == NAME else service for service in spec.services
    )
    return with_settings(replace(spec, services=services), transcript="")


def check_transcripts(spec: Spec, size: int) -> None:
    room = room_for(size, MOST)
    for service in spec.services:
        if isinstance(service.settings, MaelstromSettings) and service.settings.transcript:
            room -= len(unpacked(service.settings.transcript, room))


def forget() -> None:
    forget_transcripts()


def dismiss() -> None:
    ADMITTED.clear()
    importlib.invalidate_caches()
    forget()
