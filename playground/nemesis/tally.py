"""Counts the faults that a run has really injected, from the commands that it has carried out.

A schedule may ask for a fault that is impossible when it is due, and a seed may draw none of a kind. Only the commands
tell what has happened, and they also cover the steps of a scenario and whatever a person has typed.
"""

from collections import Counter
from collections.abc import Iterable

from playground.cluster import Intervention
from playground.model import Spec
from playground.nemesis.fault_kinds import BY_VERB, KINDS, LISTED
from playground.nemesis.subject import kinds_for, program_services, service_faults

PARTITION = "partition"
ALL_DOWN = "all servers down"
ALIKE = {
    **dict.fromkeys(("halves", "bridge", "isolate", "cut", "one-way-cut", "mute", "deafen"), PARTITION),
    **dict.fromkeys(("slow-link", "hold"), "delay"),
}
"""Kinds that are counted under one name, because their commands do not tell them apart or their effect is the same."""
CRASHES = ("kill", "power-loss", "bounce")


def countable(spec: Spec, is_live: bool = False) -> tuple[str, ...]:
    """The names under which this cluster's faults are counted. `is_live` is as in `service_faults`."""
    general = (ALIKE.get(kind, kind) for kind in kinds_for(spec) if kind in LISTED and not KINDS[kind].of_leader)
    of_clients = (_of_a_client(kind, spec) for kind in ("kill", "pause"))
    own = (kind for faults in service_faults(spec, (), is_live=is_live) for kind in faults.kinds)
    return tuple(dict.fromkeys((*general, ALL_DOWN, *of_clients, *own)))


def injected(commands: Iterable[Intervention], spec: Spec) -> Counter[str]:
    """How often each kind has begun. It reads words, because parsing would slow a sweep down."""
    counts = Counter[str]()
    down = set[str]()
    clients = {*spec.clients}
    for command in commands:
        verb, *rest = command.text.split()
        if verb == "calm":
            down.clear()
        elif verb == "restart" and down.issuperset(rest):
            down.difference_update(rest)
        elif kind := _kind_begun(verb, rest):
            if kind in (*CRASHES, "pause") and clients.issuperset(rest):
                counts[_of_a_client(kind, spec)] += 1
            else:
                counts[ALIKE.get(kind, kind)] += 1
            if kind == "bounce":
                down.difference_update(rest)
            elif KINDS[kind].end == "restart":
                was_all_down = down.issuperset(spec.nodes)
                down.update(rest)
                if down.issuperset(spec.nodes) and not was_all_down:
                    counts[ALL_DOWN] += 1
    return counts


def _kind_begun(verb: str, rest: list[str]) -> str:
    """Empty for a command that begins no fault of the table."""
    if verb == "disk":
        verb = next((f"disk {word}" for word in rest if f"disk {word}" in BY_VERB), "")
    if rest[-1:] in (["off"], ["+0ppm"]):
        return ""
    return BY_VERB[verb].name if verb in BY_VERB else verb if verb in ALIKE else ""


def _of_a_client(kind: str, spec: Spec) -> str:
    return f"{'program' if program_services(spec) else 'client'}-{'pause' if kind == 'pause' else 'crash'}"
