"""Answers questions in conditions about rings. Servers that are down are not asked.

Without a service, a question refers to the first ring.
"""

from collections.abc import Callable, Iterable
from functools import partial

from algorithms.ring.state import State
from playground.experiments.placement import moved
from playground.scripts.conditions import Answer, Inquiry, Nodes
from playground.systems.ring.language.files import returned
from playground.systems.ring.language.verbs import GetFile
from playground.systems.ring.lookup import (
    alive,
    holders,
    known_versions,
    newest,
    ring_services,
    servers,
    table,
)
from playground.systems.ring.recovery import differences


def _ring(inquiry: Inquiry) -> str:
    """The first ring with a running server; empty if there is none."""
    return inquiry.first_of(ring_services(inquiry.world))


def _state(inquiry: Inquiry, node: str) -> State | None:
    return servers(inquiry.world, _ring(inquiry)).get(inquiry.node(node))


# ---------------------------------------------------------------- the ring as a whole


def _number(
    total: Callable[[Iterable[int]], int], read: Callable[[State], int], inquiry: Inquiry, subject: str
) -> int | None:
    """For one node, or for the whole ring."""
    if inquiry.subject(subject) in inquiry.world.names:
        state = _state(inquiry, subject)
        return read(state) if state is not None else None
    states = servers(inquiry.world, subject).values()
    return total(map(read, states)) if states else None


def _hints(state: State) -> int:
    return sum(count for _, count in state.hints.counts())


def _strays(state: State) -> int:
    return sum(1 for key in state.storage.keys if state.name not in state.homes(key))


def _moving(inquiry: Inquiry, service: str) -> bool | None:
    ring = table(inquiry.world, inquiry.service(service))
    return bool(ring.coming) if ring is not None else None


def _converged(inquiry: Inquiry, service: str) -> bool | None:
    states = servers(inquiry.world, inquiry.service(service))
    return next(differences(states), None) is None if states else None


# ---------------------------------------------------------------- its nodes


def _member(inquiry: Inquiry, node: str) -> bool | None:
    ring = table(inquiry.world, _ring(inquiry))
    return inquiry.node(node) in ring.names if ring is not None else None


def _weight(inquiry: Inquiry, node: str) -> float | None:
    ring = table(inquiry.world, _ring(inquiry))
    members = ring.members if ring is not None else ()
    return next((member.weight for member in members if member.name == inquiry.node(node)), None)


def _alive(inquiry: Inquiry, node: str, by: str) -> bool | None:
    state = _state(inquiry, by)
    return state.is_alive(inquiry.node(node)) if state is not None else None


def _keys(inquiry: Inquiry, node: str) -> int | None:
    state = _state(inquiry, node)
    if state is not None:
        return len(state.storage)
    counts = (inquiry.system(name).inspection.count_keys(inquiry.world, name, node) for name in inquiry.services())
    return next((count for count in counts if count is not None), None)


def _holds(inquiry: Inquiry, node: str, key: str) -> bool | None:
    state = _state(inquiry, node)
    return bool(alive(state.storage.get(key))) if state is not None else None


# ---------------------------------------------------------------- its keys and files


def _owner(inquiry: Inquiry, key: str) -> Nodes | None:
    state = newest(inquiry.world, _ring(inquiry))
    return Nodes(state.preference_list(key, 1), True) if state is not None else None


def _replicas(inquiry: Inquiry, key: str) -> int | None:
    service = _ring(inquiry)
    ring = table(inquiry.world, service)
    if ring is None:
        return None
    held = holders(inquiry.world, service, key).items()
    return sum(1 for name, versions in held if name in ring.names and alive(versions))


def _siblings(inquiry: Inquiry, key: str) -> int | None:
    service = _ring(inquiry)
    return len(alive(known_versions(inquiry.world, service, key))) if service else None


def _clock_size(inquiry: Inquiry, key: str) -> int | None:
    service = _ring(inquiry)
    return len(known_versions(inquiry.world, service, key).clock.intervals) if service else None


def _suspicions(inquiry: Inquiry, node: str) -> int:
    states = servers(inquiry.world, _ring(inquiry)).values()
    return sum(state.membership.status(inquiry.node(node)) == "suspected" for state in states)


def _flaps(inquiry: Inquiry, node: str) -> int:
    states = servers(inquiry.world, _ring(inquiry)).values()
    return max((state.membership.flaps.get(inquiry.node(node), 0) for state in states), default=0)


def _moved(inquiry: Inquiry, placement: str, before: str, after: str) -> float:
    """The percentage of keys that move. This needs no cluster."""
    return moved(placement, before, after)


def _file(inquiry: Inquiry, name: str) -> str | None:
    """Whether the newest read of this file returned it intact; None while it is in progress."""
    _, outcome = inquiry.session.answers.newest(inquiry.world, GetFile(name))
    if outcome is None:
        return None
    return "whole" if returned(name, outcome, inquiry.session)[0] else "missing"


ANSWERS: dict[str, Answer] = {
    "epoch": partial(_number, max, lambda state: state.ring.epoch),
    "ranges": partial(_number, max, lambda state: len(state.hash_ring.bounds)),
    "hints": partial(_number, sum, _hints),
    "strays": partial(_number, sum, _strays),
    "moving": _moving,
    "converged": _converged,
    "member": _member,
    "weight": _weight,
    "alive": _alive,
    "keys": _keys,
    "holds": _holds,
    "owner": _owner,
    "replicas": _replicas,
    "siblings": _siblings,
    "clock-size": _clock_size,
    "suspicions": _suspicions,
    "flaps": _flaps,
    "hint-age": partial(_number, max, lambda state: state.hints.age(state.now) // 1_000),
    "moved": _moved,
    "file": _file,
}
