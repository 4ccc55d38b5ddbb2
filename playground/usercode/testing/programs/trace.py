"""What goes on inside a cluster of programs: the messages that its servers get, and how their variables change.

A failure's trace ends at the violation. It has the last ten changes of variables, the last three elections, and the
changes that prove the violation, each with the message that arrived just before. Without variables it has the last six
different messages. It decodes gRPC, HTTP, JSON, XML-RPC, pickles and text, one packet at a time. The access log of a
web server is left out, except for its own errors. Thread switches are left out if the run also fails without them.
"""

from typing import Any, NamedTuple

from algorithms.machine import Received, Send
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.io import Mask
from playground.nemesis import machine_on
from playground.usercode.hosts.maelstrom import Writer, changes
from playground.usercode.hosts.program import Data, Datagram, ProgramMachine, Steps, in_words
from playground.usercode.hosts.variables.names import LEADER, PROGRESS_OF_PEERS
from playground.usercode.hosts.variables.safety import Step

LAST_CHANGES = 10
LAST_ELECTIONS = 3
LAST_MESSAGES = 6
REACTION = 10_000
"""Microseconds. A handler may wait for a lock or the disk before it changes a variable."""


class TraceEvent(NamedTuple):
    """A server has got a message at an instant (us), or its variables have changed."""

    at: int
    node: str
    text: str
    is_change: bool = False
    is_election: bool = False


class Trace:
    """Attach `observe` to the turns of the programs, in a run that is `traced`."""

    def __init__(self, world: World, servers: tuple[str, ...]) -> None:
        self._world = world
        self._servers = servers
        self.events: list[TraceEvent] = []
        self._steps = Steps(world, self._take_step)
        self._writer = Writer({}, shows_keys=True)
        self._mask = Mask()
        self._words: dict[tuple[str, bytes], str] = {}
        """By sender and content. Only the sender knows the fields of a protobuf, and it may die before the arrival."""
        self._variables: dict[tuple[str, int], dict[str, Any]] = {}
        """By server and life."""

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            return
        machine = machine_on(self._world, seen.node, seen.service)
        event = seen.event
        protobufs = machine.activity.protobufs if isinstance(machine, ProgramMachine) else {}
        for effect in seen.effects:
            if type(effect) is Send and isinstance(packet := effect.message, Data | Datagram):
                self._words[seen.node, packet.data] = in_words(packet.data, protobufs, self._mask)
        if type(event) is Received and isinstance(event.message, Data | Datagram):
            words = self._words.get((event.source, event.message.data))
            if words and seen.node in self._servers:
                self.events.append(TraceEvent(seen.at, seen.node, f"← {event.source}: {words}"))
        self._steps.observe(seen)

    def _take_step(self, step: Step) -> None:
        at, node, reading, settled, _ = step
        life = node, self._world.node(node).life
        minor = {reading.meanings.get(meaning, "").rpartition(".")[2] for meaning in PROGRESS_OF_PEERS}
        now = {name: self._writer.plain(value) for name, value in reading.variables().items() if name not in minor}
        before = self._variables.get(life, {})
        self._variables[life] = now
        if changed := changes(before, now):
            is_election = reading.leads and LEADER not in before.values()
            text = f"{'sets' if before else 'starts with'} {', '.join(changed)}"
            if is_election:
                text += f" (term {reading.term})"
            self.events.append(TraceEvent(at, node, text, is_change=True, is_election=is_election))
        if step.is_elected and settled.leads:
            text = f"remains leader, now in term {reading.term} instead of {settled.term}"
            self.events.append(TraceEvent(at, node, text, is_change=True, is_election=True))


def decisive(events: list[TraceEvent], proofs: set[tuple[int, str]]) -> list[TraceEvent]:
    """The last changes, the last elections and the changes at the `proofs`, each with the message just before it.

    `proofs` are instants with their servers. Without variables, the last messages that differ stand in for all that.
    """
    changed = [event for event in events if event.is_change]
    if not changed:
        latest = {(event.node, event.text): event for event in events}
        return sorted(latest.values(), key=lambda event: event.at)[-LAST_MESSAGES:]
    elections = [event for event in changed if event.is_election]
    chosen = [*changed[-LAST_CHANGES:], *elections[-LAST_ELECTIONS:], *events[-1:]]
    for at, node in proofs:  # A change is checked when it is complete, which may be a little later.
        chosen += [event for event in changed if event.node == node and event.at <= at][-1:]
    shown = set(chosen)
    last_message = dict[str, TraceEvent]()
    for event in events:
        if not event.is_change:
            last_message[event.node] = event
        elif event in shown and (cause := last_message.get(event.node)) and event.at - cause.at < REACTION:
            shown.add(cause)
    return [event for event in events if event in shown]
