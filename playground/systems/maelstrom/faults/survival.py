"""Finds out which faults a user's servers are built to survive, if the user has not listed any.

Any server must bear a network that loses and delays messages, and its own pauses. Only one that saves state can be
expected to bear a crash. Nothing tells whether it relies on clocks, or handles the errors of a disk.
"""

from __future__ import annotations

from algorithms.machine import Append, Effect, Save
from algorithms.maelstrom.node import Node
from algorithms.units import SECOND
from nodes.observation import Observation, Turn, Watch
from playground.io.input_file import read_text
from playground.io.wording import listed
from playground.runs.run import Run
from playground.runs.scenario import Scenario, built_in
from playground.session.plugin.registry import system_of
from playground.systems.maelstrom.guests.python_class import Code
from playground.systems.maelstrom.guests.python_program import FILES
from playground.systems.maelstrom.options import read_changes
from playground.systems.maelstrom.settings import NAME
from playground.systems.maelstrom.specs import settings_of

REHEARSAL = 5 * SECOND
"""A server that has saved nothing by then, with an election and some requests behind it, saves nothing."""
STEP = SECOND // 10
OF_A_CLASS = "partition+network+pause"
OF_A_PROGRAM = "partition+lose+delay+pause"
"""Maelstrom's network never delivers a message twice, so a program that was written for it need not expect that."""
STATED_BY = {
    "nodes": ("nodes",),
    "network": ("latency", "server_latency"),
    "disk": (),
    "workload": ("rate", "concurrency", "keys", "read", "write", "cas"),
}
"""What a sweep varies, unless `--with` has one of these keys."""
ADVICE = "To choose the faults yourself, add --with faults=partition+kill, or faults=all."
IN_WORDS = {"nodes": "the number of servers", "network": "latencies", "disk": "sync times", "workload": "the load"}


def survivable(scenario: Scenario, name: str, changes: str) -> tuple[str, str]:
    settings, asked = settings_of(scenario.spec), read_changes(changes)
    if not settings.node or not (name.endswith(".py") or name in built_in()) or "faults" in asked:
        return "", ""
    is_class = settings.mode == "class"
    if is_class and _lists_faults(settings.node):
        return "", ""
    if system_of(NAME).fault_model.has_targets(settings):
        # Other faults would excuse it from them. And no partition can hit a single server.
        faults = "partition" if len(scenario.spec.nodes) > 1 and settings.availability else "none"
        gets = "only partitions" if faults == "partition" else "no faults"
        return f"faults={faults}", f"{settings.node} has targets to meet, so it gets {gets}. {ADVICE}"
    saves = _saves_state(scenario)
    varied = [each for each, keys in STATED_BY.items() if asked.keys().isdisjoint(keys) and "vary" not in asked]
    # The other workloads have rules for their clients, such as one request at a time for a lock.
    varied = [each for each in varied if each != "workload" or settings.workload == "lin-kv"]
    varied = [each for each in varied if each != "disk" or saves]
    faults = f"faults={OF_A_CLASS if is_class else OF_A_PROGRAM}{'+crash' if saves else ''}"
    if saves:
        sentence = f"{settings.node} saves state, so it gets crashes and power losses"
        sentence += " as well as network faults and pauses"
    else:
        sentence = f"{settings.node} saves no state, so it gets network faults and pauses, but no crashes"
    if varied:
        sentence += f". Seeds also vary {listed([IN_WORDS[each] for each in varied])}"
    sentence += f". {ADVICE}"
    vary = "all" if len(varied) == len(STATED_BY) else "+".join(varied)
    return f"{faults},vary={vary}" if varied else faults, sentence


def _lists_faults(path: str) -> bool:
    kind = Code(path, read_text(path)).checked()
    return any("faults" in vars(each) for each in kind.__mro__ if each is not Node)


def _saves_state(scenario: Scenario) -> bool:
    """Run the servers without faults until one of them writes to its disk."""
    writers: list[str] = []

    def observe(seen: Observation) -> None:
        if type(seen) is Turn and any(map(_is_state, seen.effects)):
            writers.append(seen.node)

    # A seed that no sweep has: what the servers write under a seed is remembered for its replays.
    with Run.guarded(scenario.spec, "rehearsal", observers=(Watch(observe, nodes=scenario.spec.nodes),)) as run:
        while not writers and run.session.world.now < REHEARSAL:
            run.play_to(run.session.world.now + STEP)
    return bool(writers)


def _is_state(effect: Effect) -> bool:
    """A file that a program never syncs is probably its log."""
    return type(effect) is Save or (type(effect) is Append and (effect.sync or effect.journal != FILES))
