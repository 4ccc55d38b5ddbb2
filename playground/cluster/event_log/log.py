"""The event log: a line for each note of a machine, each fault and each kind of loss.

`EventLog` is an observer: it changes nothing and takes about a microsecond per turn.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, MutableSequence, Sequence
from typing import TYPE_CHECKING, assert_never

from msgspec.structs import replace

from algorithms.machine import Append, Asked, Note, Record, Save, Send, SetTimer, Words
from nodes.faults import Fault, Kill, LinkFault, PowerLoss, Restart, StartService, StopService
from nodes.observation import Booted, Crashed, Injected, Lost, Observation, Turn
from playground.cluster.event_log import common_sentences
from playground.cluster.event_log.fault_sentences import fault_words, links_words
from playground.cluster.event_log.faults import directions, fault_line, link_words
from playground.model import LogLine, Sort
from playground.system_api import system_of

if TYPE_CHECKING:
    from playground.model import ServiceSpec

TOGETHER = 8
TOGETHER_TIME = 50_000
"""Nodes that say the same share a line, if it is one of the last `TOGETHER` lines and younger than this (microseconds).
"""

REQUESTS_TIME = 200_000
"""Notes of one node about requests of clients share a line for this long (microseconds), since retries would hide the
rest.
"""


class EventLog:
    """Makes a line of each note, fault and loss.

    Add it to a world before time 0, with `world.add_observer`. `services` are those of the cluster.

    It keeps the last `limit` lines, or all of them.
    """

    def __init__(self, services: Iterable[ServiceSpec], limit: int | None = None) -> None:
        self._kinds = {service.name: service.kind for service in services}
        self.systems = {name: system_of(kind) for name, kind in self._kinds.items()}
        """The system of each service, by the service's name."""
        self.services = {name: system.messaging.log() for name, system in self.systems.items()}
        """What is remembered of each service, by its name."""
        self.lines: deque[LogLine] = deque(maxlen=limit)
        self.total = 0
        self.cause = ""
        """The command that causes the faults of this instant, if it is known."""
        self._told: dict[tuple[str, str, str], None] = {}
        self._last_fault: Fault | None = None
        self._links: list[LinkFault] = []
        """The faults of links that share the line `_links_line`."""
        self._links_line: LogLine | None = None

    def __call__(self, seen: Observation) -> None:
        if type(seen) is Turn:
            self._turn(seen)
        else:
            self._rare(seen)

    def _rare(self, seen: Observation) -> None:
        match seen:
            case Turn():
                self._turn(seen)
            case Lost():
                self._lose(seen)
            case Injected(at, fault):
                self._told.clear()
                self._fault(at, fault)
            case Crashed(at, node, reason):
                self.say(
                    at,
                    Sort.DOWN,
                    node,
                    f"crashed itself: {reason}",
                    words=common_sentences.crash_words(reason),
                )
                self._goes_down(at, node)
            case Booted(at, node, life):
                if life > 1 and not isinstance(self._last_fault, Restart | StartService):
                    self.say(at, Sort.UP, node, f"begins life {life}", words=common_sentences.BOOTED.words(number=life))
            case _:
                assert_never(seen)

    # ------------------------------------------------------------ turns

    def _turn(self, turn: Turn) -> None:
        log = self.services[turn.service]
        event = turn.event
        sort = None
        if type(event) is Asked:
            log.asks(event.command)
        for effect in turn.effects:
            if type(effect) is Send:
                if (told := log.on_send.get(type(effect.message))) is not None:
                    told(turn, effect.target, effect.message)
            elif type(effect) is Note:
                sort = sort or log.sort_of(turn)
                own = log.sort_of_note(turn, effect, sort)
                text = "" if effect.words else effect.text
                self.say(turn.at, own, turn.node, text, effect.source, turn.service, effect.rule, effect.words)
            elif type(effect) is Save:
                if (saved := log.on_save.get(type(effect.value))) is not None:
                    sort = saved(turn, effect) or sort
            elif type(effect) is Append:
                if effect.journal == log.journal:
                    log.appended(turn, effect)
            elif type(effect) is SetTimer and turn.node in log.announced:
                log.waits(turn, effect)

    def _goes_down(self, at: int, node: str) -> None:
        """Tell each service's notes."""
        for log in self.services.values():
            log.end(at, node)

    # ------------------------------------------------------------ faults

    def _lose(self, lost: Lost) -> None:
        """There is one line per link and reason until the next fault."""
        key = (lost.source, lost.target, lost.reason)
        if key not in self._told:
            self._told[key] = None
            name = self.systems[lost.service].message_name(lost.message)
            rule = common_sentences.LOST_BECAUSE.get(lost.reason, common_sentences.LOST)
            words = rule.words(message=name, target=lost.target, failure=lost.reason)
            text = f"{name} to {lost.target} is lost: {lost.reason}"
            self.say(lost.at, Sort.LOST, lost.source, text, service=lost.service, words=words)

    def message_words(self, service: str, message: Record) -> str:
        """What a message is called: by default the name of its type."""
        return self.systems[service].message_name(message)

    def _fault(self, at: int, fault: Fault) -> None:
        self._last_fault = fault
        if isinstance(fault, Kill | PowerLoss | Restart | StopService):
            self._goes_down(at, fault.node)
        if isinstance(fault, LinkFault):
            self._link_fault(at, fault)
        else:
            self._report_fault(at, fault)

    def _report_fault(self, at: int, fault: Fault) -> None:
        sort, node, text = fault_line(fault)
        self.add(LogLine(self.total + 1, at, sort, node, text, self.cause, words=fault_words(fault), faults=(fault,)))

    def _everyone(self) -> Sequence[str]:
        """The names of all nodes, if a sentence should not list them all."""
        return ()

    def _link_fault(self, at: int, fault: LinkFault) -> None:
        """What is done to several links at one instant shares a line."""
        line = self._links_line
        words = link_words(fault)
        if line is not None and line.at == at and line.source == self.cause and link_words(self._links[-1]) == words:
            self._links.append(fault)
            place = next((n for n, entry in enumerate(reversed(self.lines), 1) if entry is line), 0)
            if place:
                text = f"{directions(self._links)} {words}"
                sentence = links_words(self._links, self._everyone())
                self._links_line = replace(line, text=text, words=sentence, faults=tuple(self._links))
                self.lines[-place] = self._links_line
                return
        self._report_fault(at, fault)
        self._links = [fault]
        self._links_line = self.lines[-1]

    # ------------------------------------------------------------ lines

    def say(
        self,
        at: int,
        sort: Sort,
        node: str,
        text: str,
        source: str = "",
        service: str = "",
        rule: str = "",
        words: Words | None = None,
    ) -> None:
        """Add a line. `LogLine` explains the fields."""
        system = self._kinds.get(service, "")
        self.add(LogLine(self.total + 1, at, sort, node, text, source, 0, service, rule, (), system, words))

    def add(self, line: LogLine) -> None:
        """Keep the line, which has the next number."""
        self.total += 1
        self.lines.append(line)


def join(lines: MutableSequence[LogLine], line: LogLine) -> bool:
    """Merge the line into one of the last `lines`, if one of them can hold it."""
    for back in range(1, min(TOGETHER, len(lines)) + 1):
        joined = _joined(lines[-back], line)
        if joined is not None:
            lines[-back] = joined
            return True
        # Ahead of a fault, a command or an earlier line of its own node, the line would reverse cause and effect.
        passed = lines[-back]
        if not passed.service or (passed.service == line.service and line.node in passed.node.split()):
            break
    return False


def _joined(earlier: LogLine, line: LogLine) -> LogLine | None:
    """`earlier` with `line` merged into it; None if they do not belong together."""
    if not line.node or earlier.service != line.service or (not line.service and earlier.at != line.at):
        return None
    age = line.at - earlier.at
    nodes = earlier.node.split()
    if age < TOGETHER_TIME and _says_the_same(earlier, line) and line.node not in nodes:
        return replace(earlier, node=f"{earlier.node} {line.node}", messages=earlier.messages + line.messages)
    if line.sort is Sort.CLIENT and earlier.sort is Sort.CLIENT and nodes == [line.node] and age < REQUESTS_TIME:
        return replace(earlier, more=earlier.more + 1)
    return None


def _says_the_same(one: LogLine, other: LogLine) -> bool:
    return one.words == other.words if one.words or other.words else one.text == other.text


def merged(lines: Iterable[LogLine]) -> list[LogLine]:
    """The lines, where nodes that say the same share one."""
    found: list[LogLine] = []
    for line in lines:
        if not join(found, line):
            found.append(line)
    return found
