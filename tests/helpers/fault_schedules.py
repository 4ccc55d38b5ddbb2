"""Fault schedules in a cluster with one system, and the effects of their lines."""

from __future__ import annotations

from typing import Any

from msgspec.structs import replace

from playground.language import parse_step, write_command, write_step
from playground.model.line import Line
from playground.model.spec import Spec, service_of
from playground.model.steps import At
from playground.model.values import Ask, Command, Named, OnNodes
from playground.nemesis.profiles import Chaos
from playground.nemesis.schedule import uniform_faults
from playground.nemesis.subject import kinds_for

SERVERS = ("n1", "n2", "n3", "n4", "n5")
CLIENTS = ("c1", "c2")


def cluster(*systems: str, servers: tuple[str, ...] = SERVERS, **settings: Any) -> Spec:
    """A cluster with one service of each system. The first one's servers have these settings."""
    first, *others = (service_of(system) for system in systems)
    first = replace(first, settings=replace(first.settings, **settings))
    return Spec(servers, CLIENTS, (first, *others))


def drawn(spec: Spec, seed: int, *only: str, requests: tuple[Ask, ...] = ()) -> tuple[Line, ...]:
    """One minute of a fault schedule with all possible faults, or only with these."""
    return tuple(uniform_faults(Chaos(kinds=only or kinds_for(spec)), seed, spec, requests))


def commands(lines: tuple[Line, ...]) -> list[Command]:
    return [action.command for line in lines if isinstance(line.step, At) for action in line.step.actions]


def concerned(lines: tuple[Line, ...], fault: str) -> set[str]:
    """The nodes that have this fault."""
    return {
        who.name
        for command in commands(lines)
        if isinstance(command, OnNodes) and command.fault == fault
        for who in command.nodes
        if isinstance(who, Named)
    }


def must_be_one_fault_kind(lines: tuple[Line, ...]) -> None:
    """Check that there are many lines, with one verb that begins the fault and one that ends it."""
    assert len(lines) > 20
    assert len({write_command(each).split()[0] for each in commands(lines)}) <= 2


def must_be_sentences(lines: tuple[Line, ...]) -> None:
    """Check that each line can be written to a scenario and read back."""
    for line in lines:
        assert parse_step(write_step(line.step)) == line.step
