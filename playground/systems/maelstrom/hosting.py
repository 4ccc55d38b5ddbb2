"""Puts a person's code into a cluster or a scenario. This module is the `Hosting` of `playground/own_code.py`."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from functools import partial
from typing import Any

from msgspec.structs import replace

from algorithms.maelstrom.node import Node
from algorithms.maelstrom.protocol import WORKLOADS
from playground.chaos.storm import UNIFORM, Chaos, kinds_for
from playground.errors import BadInput, nearest
from playground.language import read_duration
from playground.language.steps import Wait
from playground.outside.escaping import brief, visible, written
from playground.outside.input_file import read_text
from playground.outside.ranges import NODES, TIME, Range
from playground.runs.script import Line
from playground.scenario import Scenario
from playground.spec import Spec
from playground.systems.maelstrom.guests.guest import ADMITTED, INHERITED, Guest
from playground.systems.maelstrom.guests.program import Command, Program
from playground.systems.maelstrom.guests.python_class import ClassGuest, Code
from playground.systems.maelstrom.guests.transcript import forget_transcripts
from playground.systems.maelstrom.settings import NAME, MaelstromSettings, Mode
from playground.travel.comparison import with_settings

SECOND = 1_000_000
FAULTS = {"partition": ("halves", "bridge", "isolate"), "none": ()}
"""Words for several kinds of faults in a storm."""
SHORTHANDS = ("nodes", "rate", "time", "latency", "faults")
OWN = ("node", "mode", "transcript")
"""Settings that `--with` leaves to the other options."""


def _settings(spec: Spec) -> dict[str, MaelstromSettings]:
    return {each.name: each.settings for each in spec.services if isinstance(each.settings, MaelstromSettings)}


def _service(spec: Spec) -> str:
    if not _settings(spec):
        raise BadInput(f'code of your own needs a service of kind {NAME}, as in the scenario "{NAME}-echo"')
    return next(iter(_settings(spec)))


def _changed(spec: Spec, **settings: Any) -> Spec:
    name = _service(spec)
    own = replace(_settings(spec)[name], **settings)
    return replace(
        spec, services=tuple(replace(each, settings=own) if each.name == name else each for each in spec.services)
    )


def _admitted(spec: Spec, node: str, mode: Mode, guest: Callable[[], Guest]) -> Spec:
    spec = _changed(spec, node=visible(node), mode=mode, transcript="")
    ADMITTED[visible(node)] = guest
    forget()
    return spec


def with_node(spec: Spec, node: str, source: str | None = None, lockstep: bool = False) -> Spec:
    if source is None:
        os.environ[INHERITED] = "\n".join(dict.fromkeys((*os.environ.get(INHERITED, "").splitlines(), visible(node))))
    if source is not None or (node.endswith(".py") and os.path.isfile(node)):
        code = Code(node, read_text(node) if source is None else source)
        if source is not None or code.is_class:
            code.checked()
            return _admitted(spec, node, "class", partial(ClassGuest, code))
    was_lockstep = _settings(spec)[_service(spec)].mode == "lockstep"  # As in a scenario that `shrink` wrote.
    command = Command(node, lockstep or was_lockstep)
    return _admitted(spec, node, "lockstep" if command.lockstep else "real-time", partial(Program, command))


@contextmanager
def confined(path: str) -> Iterator[Callable[[Spec], Spec]]:
    from playground.systems.maelstrom.guests.sandbox import Sandbox

    with closing(Sandbox(Code(path, read_text(path)))) as sandbox:
        try:
            yield partial(_admitted, node=path, mode="class", guest=sandbox.guest)
        finally:
            ADMITTED.pop(visible(path), None)


def declared(path: str) -> tuple[str, str]:
    code = Code(path, read_text(path))
    if not code.is_class:
        raise BadInput(f"{path} has no class for the playground; a program runs like this: {NAME}-echo --node {path}")
    kind = code.checked()
    workload, faults = getattr(kind, "workload", Node.workload), getattr(kind, "faults", Node.faults)
    if workload not in tuple(WORKLOADS):
        hint = nearest(str(workload), WORKLOADS) or f"; there are {', '.join(WORKLOADS)}"
        raise BadInput(f"{path}: there is no workload {written(workload)}{hint}")
    return f"{NAME}-{workload}", f"faults={faults or 'none'}"


def class_file(spec: Spec) -> str:
    own = _settings(spec)[_service(spec)]
    return own.node if own.mode == "class" and own.node in ADMITTED and not own.transcript else ""


def is_real_time(spec: Spec) -> bool:
    return any(each.node and each.mode == "real-time" and not each.transcript for each in _settings(spec).values())


def without_transcript(spec: Spec) -> Spec:
    return _changed(spec, transcript="")


def forget() -> None:
    forget_transcripts()


# ---------------------------------------------------------------- --with


def varied(scenario: Scenario, changes: str) -> Scenario:
    service = _service(scenario.spec)
    asked = {
        key.strip(): value.strip() for key, _, value in (each.partition("=") for each in changes.split(",") if each)
    }
    known_keys = (*SHORTHANDS, *(each for each in MaelstromSettings.__struct_fields__ if each not in OWN))
    for key, value in asked.items():
        if key not in known_keys or not value:
            hint = (nearest(key, known_keys) if value else "") or f"; it takes KEY=VALUE for {', '.join(known_keys)}"
            raise BadInput(f'--with cannot take "{brief(key)}"{hint}')
    if "time" in asked:
        scenario = _lasting(scenario, read_duration(asked.pop("time")))
    if "faults" in asked:
        scenario = _under(scenario, asked.pop("faults").split("+"))
    settings = [_setting(scenario.spec, service, *each) for each in asked.items()]
    try:
        return replace(scenario, spec=with_settings(scenario, settings).spec)
    except BadInput as error:
        raise BadInput(str(error).replace("--set", "--with", 1)) from None


def _setting(spec: Spec, service: str, key: str, value: str) -> str:
    """The change in the words of a scenario's tables."""
    if key == "nodes":
        return f"nodes={[f'n{number}' for number in range(_number(key, value, NODES))]}"
    if key == "rate":
        clients = getattr(spec.work(service), "clients", ()) or spec.clients
        return f"workload.{service}.rate={max(1, round(_number(key, value, Range(1, 10_000)) / len(clients)))}"
    return f"network.latency={value}" if key == "latency" else f"{service}.{key}={value}"


def _number(key: str, value: str, allowed: Range) -> int:
    if not (value.isdecimal() and len(value) < 10 and int(value) in allowed):
        raise BadInput(f'--with {key} takes a number from {allowed.least} to {allowed.most}, not "{brief(value)}"')
    return int(value)


def _duration(scenario: Scenario) -> int:
    """Raises BadInput if the scenario's steps do more than wait."""
    steps = [each.step for each in scenario.lines]
    if len(steps) != 1 or not isinstance(steps[0], Wait):
        raise BadInput(f"--with time and faults need a scenario whose only step is to wait, unlike {scenario.name}")
    return steps[0].duration


def _lasting(scenario: Scenario, duration: int) -> Scenario:
    if duration not in TIME:
        raise BadInput("--with time takes a time of 1ms or more, like time=20s")
    chaos, more = scenario.chaos, duration - _duration(scenario)
    chaos = chaos and replace(chaos, duration=max(0, chaos.duration + more))
    return replace(scenario, lines=(Line(0, Wait(duration)),), chaos=chaos)


def _under(scenario: Scenario, faults: list[str]) -> Scenario:
    """A storm of these. Only partitions leave every server within reach, so others lift the demand for availability."""
    possible = kinds_for(scenario.spec)
    kinds = tuple(kind for each in faults for kind in FAULTS.get(each, (each,)))
    for kind in kinds:
        if kind not in possible:
            hint = nearest(kind, (*FAULTS, *possible)) or f"; there are {', '.join((*FAULTS, *possible))}"
            raise BadInput(f'there is no fault "{brief(kind)}"{hint}')
    duration = _duration(scenario)
    chaos = Chaos(
        duration // 10, duration * 8 // 10, min(max(1, duration // 8), 2 * SECOND), 3 * SECOND, kinds, UNIFORM
    )
    spec = scenario.spec if all(each in FAULTS for each in faults) else _changed(scenario.spec, availability=0)
    return replace(scenario, spec=spec, chaos=chaos if kinds else None)
