"""Finds the last fault among the commands of a run."""

from __future__ import annotations

from collections.abc import Sequence

from nodes import faults
from nodes.touches import Target
from playground.cluster import Intervention, Part, adds_node, ended_parts, lasting_parts
from playground.language import faults_of, parse, participle_of
from playground.model import Ask, SetLoad, Spec, is_socket_line, names_in, nodes_of, request_of
from playground.text import listed
from tui.systems.what_if import FaultKind, LastFault

STOPS = tuple(kind for kind in faults.KINDS if kind.TOUCH.target is Target.PROCESS and participle_of(kind))
CUTS = (faults.Partition, faults.Cut)
ON_LINKS = tuple(kind for kind in faults.KINDS if kind.TOUCH.target is Target.LINKS and participle_of(kind))
OF_CONSUMERS = {"consume": "was added", "consume stop": "was removed"}
"""By the verb of a request: what was done to its client. The group may not have accepted the change yet."""


def last_fault(commands: Sequence[Intervention], spec: Spec) -> LastFault:
    """Whether or not it is still in force. A command that only mends something is no fault."""
    found = LastFault()
    servers = list(spec.nodes)
    consumers = _first_consumers(spec)
    in_force: list[Part] = []
    load = 1.0
    for given in commands:
        if is_socket_line(given.text):
            continue
        command = parse(given.text)
        # A new node comes with further commands, which give it its side of a partition and its share.
        is_welcome = found.kind is FaultKind.NODE and found.at == given.at
        if isinstance(command, Ask):
            if adds_node(command):
                servers += (name for name in names_in(nodes_of(command.request)) if name not in servers)
            if not is_welcome and (fault := _of_request(command, given.at)):
                found = fault
                if fault.kind is FaultKind.CONSUMER:
                    consumers.append(str(command.client))
            continue
        if isinstance(command, SetLoad):
            if spec.load.capacity and command.factor > max(1, load):
                found = LastFault(FaultKind.LOAD, given.at, f"the load rose to {command.factor:g}x")
            load = command.factor
            continue
        done = faults_of(command)
        ended = ended_parts(done, in_force)
        parts = [part for fault in done for part in lasting_parts(fault, servers)]
        in_force = [*(part for part in in_force if part not in ended), *parts]
        if parts and not (is_welcome and parts[0][0] in CUTS):
            found = _of_parts(given, parts, in_force, servers, consumers)
    return found


def first_fault(commands: Sequence[Intervention], spec: Spec, since: int = 0) -> LastFault:
    """Return the first fault at or after the instant `since`. Of simultaneous ones, it is the last."""
    for at in dict.fromkeys(command.at for command in commands if command.at >= since):
        fault = last_fault([command for command in commands if command.at <= at], spec)
        if fault.kind is not FaultKind.NONE and fault.at >= since:
            return fault
    return LastFault()


def _first_consumers(spec: Spec) -> list[str]:
    """Return the clients that subscribe to a topic when they start."""
    consumers = []
    for service in spec.services:
        consumers += [name for name in spec.clients if getattr(service.client_settings(name), "subscribe", ())]
    return consumers


def _of_request(command: Ask, at: int) -> LastFault | None:
    if (row := request_of(type(command.request))) is None:
        return None
    if row.verb == "consume" and not getattr(command.request, "group", ""):
        return None  # A read without a group changes no membership.
    if row.verb in OF_CONSUMERS:
        return LastFault(FaultKind.CONSUMER, at, f"consumer {command.client} {OF_CONSUMERS[row.verb]}")
    if row.makes_node or row.verb == "remove node":
        verb = "added" if row.makes_node else "removed"
        return LastFault(FaultKind.NODE, at, f"{listed(names_in(nodes_of(command.request)))} was {verb}")
    return None


def _of_parts(
    given: Intervention, parts: list[Part], in_force: list[Part], servers: list[str], consumers: list[str]
) -> LastFault:
    """`parts` are what the command has broken."""
    kind = parts[0][0]
    hit = tuple(name for name in servers if any(name in place for _, place in parts))
    if kind in STOPS and hit:
        down = tuple(name for name in servers if any((stop, (name,)) in in_force for stop in STOPS))
        if len(down) == 1:
            return LastFault(FaultKind.KILL, given.at, f"{down[0]} was {participle_of(kind)}", down)
        return LastFault(FaultKind.KILLS, given.at, f"{listed(down)} went down", down)
    ends = list(dict.fromkeys(name for _, place in parts for name in place[:2]))
    if kind in STOPS and (stopped := [name for name in ends if name in consumers]):
        who = f"consumer {stopped[0]} was" if len(stopped) == 1 else f"consumers {listed(stopped)} were"
        return LastFault(FaultKind.CONSUMER, given.at, f"{who} {participle_of(kind)}")
    if kind in ON_LINKS and len(ends) == 2:
        return LastFault(FaultKind.LINK, given.at, f"the link between {listed(ends)} was {participle_of(kind)}", hit)
    if kind in CUTS:
        minority = tuple(name for name in servers if _is_cut_off(name, servers, parts))
        words = f"{minority[0]} was cut off" if len(minority) == 1 else "the network was partitioned"
        return LastFault(FaultKind.PARTITION, given.at, words, minority)
    if kind in ON_LINKS:
        return LastFault(FaultKind.LINK, given.at, f"several links were {participle_of(kind)}", hit)
    return LastFault(FaultKind.OTHER, given.at, f'"{given.text}" was run')


def _is_cut_off(name: str, servers: list[str], parts: list[Part]) -> bool:
    """Whether the server is left without a majority."""
    links = {place for _, place in parts}
    reached = [other for other in servers if (name, other) not in links and (other, name) not in links]
    return 2 * len(reached) <= len(servers)
