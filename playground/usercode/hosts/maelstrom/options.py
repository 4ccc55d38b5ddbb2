"""`--with`: changes to a scenario of Maelstrom's workloads, such as `nodes=25,faults=partition`."""

import re
from collections.abc import Iterator
from math import nan

from msgspec.structs import replace

from algorithms.maelstrom.node import Node
from algorithms.maelstrom.protocol import OWN
from algorithms.units import MS, SECOND
from nodes.draws import typical
from nodes.faults import Constant
from playground.config import apply_set_options
from playground.io import (
    CLIENTS,
    NODES,
    TIME,
    BadInput,
    Range,
    brief,
    nearest,
    read_duration,
    read_latency,
    write_duration,
)
from playground.model import Line, Named, Now, OnLinks, Spec, StepAction, StepActions, Wait
from playground.nemesis import GROUPS, UNIFORM, Chaos, Nemesis, kinds_for
from playground.scripts.files import Scenario
from playground.usercode.hosts.maelstrom.recognition import class_in
from playground.usercode.hosts.maelstrom.settings import SERVICES_NODE, MaelstromClientSettings, MaelstromSettings
from playground.usercode.hosts.maelstrom.specs import hosted, with_settings

FAULTS = {**GROUPS, "none": ()}
"""Words for several kinds of faults. There is also `all`."""
UNSTATED = "default"
"""The faults of a class that states none: partitions, if there are servers to separate."""
VARIABLE = ("nodes", "network", "disk", "workload")
"""What `vary` lets each seed of a sweep choose."""
NEMESIS_INTERVAL = 10 * SECOND
"""Maelstrom's. A run of less than three times that has a third of its length, so that it sees the network heal."""
RATE = Range(0, 10_000)

SHORTHANDS = ("nodes", "concurrency", "rate", "time", "latency", "server_latency", "faults", "nemesis_interval", "vary")
OF_THE_WORKLOAD = {"read": "get", "write": "put", "cas": "cas", "keys": "keys"}
"""The keys of the table [workload], by their names here."""
OF_CLIENTS = MaelstromClientSettings.__struct_fields__
SET_BY_US = ("node", "mode", "transcript", "lab", "declared")
OF_SERVERS = tuple(name for name in MaelstromSettings.__struct_fields__ if name not in SET_BY_US)
KEYS = (*SHORTHANDS, *OF_THE_WORKLOAD, *OF_CLIENTS, *OF_SERVERS)


def varied(scenario: Scenario, changes: str, node: str = "") -> Scenario:
    """The scenario with these changes, for the code `node`. Of several for one key, the last counts.

    Raises BadInput.
    """
    asked = read_changes(changes)
    is_program = bool(node) and class_in(node) is None
    if "time" in asked:
        scenario = _lasting(scenario, _time("time", asked["time"]))
    scenario = replace(scenario, spec=apply_set_options(scenario.spec, list(_settings(scenario.spec, asked)), "--with"))
    if asked.get("workload") == OWN:
        scenario = replace(scenario, title="Requests and rules of your own", story="")
    if asked.get("faults") == UNSTATED:
        asked["faults"] = Node.faults if len(scenario.spec.nodes) > 1 else "none"
    if "faults" in asked:
        scenario = _under(scenario, asked["faults"].split("+"), is_program)
    if "vary" in asked:
        scenario = _varying(scenario, asked["vary"].split("+"))
    if "nemesis_interval" in asked:
        scenario = _with_interval(scenario, _time("nemesis_interval", asked["nemesis_interval"]))
    if "recovery" in asked and scenario.spec.work(service := hosted(scenario.spec).name):
        until = f"workload.{service}.until={write_duration(_duration(scenario))}"
        scenario = replace(scenario, spec=apply_set_options(scenario.spec, [until]))
    if "server_latency" in asked:
        scenario = _with_server_latency(scenario, asked["server_latency"], is_program)
    return scenario


def read_changes(changes: str) -> dict[str, str]:
    pairs = (each.partition("=") for each in changes.split(",") if each)
    asked = {key.strip(): value.strip() for key, _, value in pairs}
    for key, value in asked.items():
        if key not in KEYS or not value:
            hint = (nearest(key, KEYS) if value else "") or f"; use KEY=VALUE with one of these keys: {', '.join(KEYS)}"
            raise BadInput(f'unknown --with key "{brief(key)}"{hint}')
    return asked


def _number(key: str, value: str, allowed: Range) -> int:
    if not (value.isdecimal() and len(value) < 10 and int(value) in allowed):
        raise BadInput(f'--with {key} takes a number from {allowed.least} to {allowed.most}, not "{brief(value)}"')
    return int(value)


def _time(key: str, value: str) -> int:
    if (time := read_duration(value)) not in TIME:
        raise BadInput(f"--with {key} takes a time of 1ms or more, like {key}=20s")
    return time


# ---------------------------------------------------------------- the cluster and its clients


def _settings(spec: Spec, asked: dict[str, str]) -> Iterator[str]:
    """The changes in the words of a scenario's tables."""
    service = hosted(spec).name
    nodes = _nodes(asked["nodes"]) if "nodes" in asked else list(spec.nodes)
    if "nodes" in asked:
        yield f"nodes={nodes}"
    yield from _load(spec, len(nodes), asked)
    for key, value in asked.items():
        if key == "latency":
            yield f"network.latency={value}"
        elif key in OF_THE_WORKLOAD:
            yield f"workload.{service}.{OF_THE_WORKLOAD[key]}={value}"
        elif key not in SHORTHANDS:
            yield f"{service}.{'client.' if key in OF_CLIENTS else ''}{key}={value}"
    if "write" in asked:  # Clients write when they are told to append.
        yield f"workload.{service}.append=0"


def _nodes(value: str) -> list[str]:
    """A number of servers, or their names."""
    if re.fullmatch(r"[A-Za-z_]\w*(\+\w+)*", value):
        return value.split("+")
    return [f"n{number}" for number in range(_number("nodes", value, NODES))]


def _load(spec: Spec, nodes: int, asked: dict[str, str]) -> Iterator[str]:
    """The clients and their pace. Where each server has a client of its own, more servers get more clients."""
    service = hosted(spec).name
    work = spec.work(service)
    table = f"workload.{service}"
    before = clients = len(work.clients or spec.clients) if work else len(spec.clients)
    is_closed = work is not None and work.kind == "closed"
    if "concurrency" in asked or ("nodes" in asked and is_closed and before == max(2, len(spec.nodes))):
        most = Range(1, CLIENTS.most - 1)
        clients = _number("concurrency", asked["concurrency"], most) if "concurrency" in asked else max(2, nodes)
        names = [f"c{number + 1}" for number in range(clients)]
        yield from (f"clients={[*names, SERVICES_NODE]}", f"{table}.clients={names}")
    if "rate" in asked:
        rate = _rate(asked["rate"])
    elif work is not None and clients != before:
        rate = before * (work.concurrency * SECOND / max(MS, work.think) if is_closed else work.rate)
    else:
        return
    if not rate:
        yield f"{table}.start={write_duration(int(TIME.most))}"
    elif work is not None and is_closed:
        think = round(clients * work.concurrency * SECOND / rate)
        yield from (f"{table}.think={write_duration(think)}", f"{table}.paced=true")
    else:
        yield f"{table}.rate={max(1, round(rate / clients))}"


def _rate(value: str) -> float:
    rate = float(value) if re.fullmatch(r"[0-9]{1,9}(\.[0-9]{1,6})?", value) else nan
    if rate not in RATE:
        raise BadInput(f'--with rate takes a number from {RATE.least} to {RATE.most}, not "{brief(value)}"')
    return rate


def _with_server_latency(scenario: Scenario, text: str, is_program: bool) -> Scenario:
    """As in Maelstrom, the links of clients stay fast, and messages overtake each other if latencies differ."""
    latency = read_latency(text)
    spec = scenario.spec
    if is_program and not isinstance(latency, Constant):
        scenario = replace(scenario, spec=with_settings(spec, latency_to_itself=2 * typical(latency)))
    ends = tuple(Named(each) for each in (*spec.nodes, *spec.clients) if each in (*spec.nodes, SERVICES_NODE))
    actions: StepActions = (
        StepAction(OnLinks("delay", ends, ends, False, (latency,))),
        StepAction(OnLinks("reorder", ends, ends, False, (1.0, 1))),
    )
    chaos = scenario.chaos
    if chaos is not None and chaos.nemesis is not None:
        chaos = replace(chaos, nemesis=replace(chaos.nemesis, after_healing=actions))
    return replace(scenario, lines=(Line(0, Now(actions)), *scenario.lines), chaos=chaos) if ends[1:] else scenario


# ---------------------------------------------------------------- time and faults


def _duration(scenario: Scenario) -> int:
    """Raises BadInput if the scenario's steps do more than wait."""
    steps = [line.step for line in scenario.lines]
    if len(steps) != 1 or not isinstance(steps[0], Wait):
        raise BadInput(f"--with time and faults need a scenario whose only step is to wait, unlike {scenario.name}")
    return steps[0].duration


def _lasting(scenario: Scenario, duration: int) -> Scenario:
    chaos = scenario.chaos
    more = duration - _duration(scenario)
    chaos = chaos and replace(chaos, duration=max(0, chaos.duration + more))
    return replace(scenario, lines=(Line(0, Wait(duration)),), chaos=chaos)


def faults_of(kind: type) -> str:
    """The value of `faults` for a class."""
    stated = (vars(base)["faults"] for base in kind.__mro__ if base is not Node and "faults" in vars(base))
    return next(stated, UNSTATED) or "none"


def kinds_named(spec: Spec, faults: list[str]) -> tuple[str, ...]:
    """The kinds of faults that these words stand for. Raises BadInput."""
    possible = kinds_for(spec)
    words = {**FAULTS, "all": possible}
    kinds = tuple(kind for fault in faults for kind in words.get(fault, (fault,)))
    for kind in kinds:
        if kind not in possible:
            hint = nearest(kind, (*words, *possible)) or f"; valid faults: {', '.join((*words, *possible))}"
            raise BadInput(f'unknown fault "{brief(kind)}"{hint}')
    return kinds


def _under(scenario: Scenario, faults: list[str], is_program: bool) -> Scenario:
    """Only partitions leave every server within reach, so other faults lift the demand for availability."""
    kinds = kinds_named(scenario.spec, faults)
    duration = _duration(scenario)
    nemesis = Nemesis(min(NEMESIS_INTERVAL, 1 + duration // 3)) if {"partition", "all"} & {*faults} else None
    gap = min(max(1, duration // 8), 2 * SECOND)
    chaos = Chaos(duration // 10, duration * 8 // 10, gap, 3 * SECOND, kinds, UNIFORM, nemesis=nemesis)
    # A program in real time has no schedule search, which finds the bugs that need this.
    chaos = replace(chaos, ends_in_disorder=is_program and "reorder" in kinds)
    spec = scenario.spec if {*faults} <= {"partition", "none"} else with_settings(scenario.spec, availability=0.0)
    return replace(scenario, spec=spec, chaos=chaos if kinds else None)


def _varying(scenario: Scenario, choices: list[str]) -> Scenario:
    for each in choices:
        if each not in (*VARIABLE, "none", "all"):
            hint = nearest(each, VARIABLE) or f"; valid values: none, all, or any combination of {'+'.join(VARIABLE)}"
            raise BadInput(f'unknown value "{brief(each)}" for --with vary{hint}')
    varied = tuple(each for each in VARIABLE if each in choices or "all" in choices)
    return replace(scenario, chaos=scenario.chaos and replace(scenario.chaos, varied=varied))


def _with_interval(scenario: Scenario, interval: int) -> Scenario:
    """Maelstrom's nemesis is at work from the first moment to the last."""
    if scenario.chaos is None or scenario.chaos.nemesis is None:
        raise BadInput("--with nemesis_interval needs faults=partition")
    chaos = replace(scenario.chaos, start=0, duration=_duration(scenario), nemesis=Nemesis(interval))
    return replace(scenario, chaos=chaos)
