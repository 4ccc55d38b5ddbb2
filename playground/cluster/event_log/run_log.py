"""The event log of a run without a screen: everything that happened, with what was asked of the cluster."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from heapq import merge
from typing import TYPE_CHECKING

from msgspec.structs import replace

from algorithms.machine import Answer, Asked, Failed, Note, Received, Unknown
from nodes.observation import Injected, Observation, Turn
from playground.checks import CheckResult
from playground.cluster.event_log.common_sentences import CLEARER, REFUSED, UNKNOWN, command_words
from playground.cluster.event_log.log import EventLog
from playground.model import LogLine, Sort, is_socket_line

if TYPE_CHECKING:
    from nodes.world import World
    from playground.cluster.recording import Intervention
    from playground.cluster.session import Session
    from playground.model import ServiceSpec

MOST_LISTED = 8
"""In a cluster of more nodes, a fault of the links to all of them does not name each."""


class RunLog(EventLog):
    """Keeps all lines. Give it to a session before the boot, and then `follow` that session."""

    def __init__(self, services: Iterable[ServiceSpec]) -> None:
        super().__init__(services)
        self.commands: Sequence[Intervention] = ()
        self.world: World | None = None
        self._noticed = 0
        """How many of the commands have been noticed."""
        self._message = 0
        """The number of the message that the present turn takes; 0 if it takes none."""
        self._asked: dict[int, None] = {}
        """The requests from outside that have not ended."""

    def follow(self, session: Session) -> None:
        """Name the session's commands, and the numbers of the messages that have caused a line."""
        self.commands = session.interventions
        self.world = session.world

    def __call__(self, seen: Observation) -> None:
        if len(self.commands) > self._noticed:
            self._notice(seen)
        if self.world is not None:
            self._message = (
                self.world.received_message_number if type(seen) is Turn and type(seen.event) is Received else 0
            )
        super().__call__(seen)
        if type(seen) is Turn:
            if type(seen.event) is Asked:
                self._asked[seen.event.request_id] = None
            if self._asked:
                self._ends(seen)

    def add(self, line: LogLine) -> None:
        if line.source and line.source == self.cause and (everyone := " ".join(self._everyone())):
            line = replace(line, brief_source=f"{line.source} ".replace(f" {everyone} ", " * ").rstrip())
        super().add(replace(line, messages=(self._message,)) if self._message else line)

    def _everyone(self) -> Sequence[str]:
        """`*` in a command includes the clients, of which most may have no part in the run."""
        names = self.world.names if self.world is not None else ()
        return names if len(names) > MOST_LISTED else ()

    def _notice(self, seen: Observation) -> None:
        """A fault is logged with the command that causes it. A request to a client has a line of its own."""
        new = [command for command in self.commands[self._noticed :] if not is_socket_line(command.text)]
        self._noticed = len(self.commands)
        self.cause = ""
        if type(seen) is Injected and new:
            self.cause = new[-1].text
            new = new[:-1]
        for command in new:
            self.say(command.at, Sort.COMMAND, "", f"command: {command.text}", words=command_words(command.text))

    def _ends(self, turn: Turn) -> None:
        """Log the refusal of a request from outside, unless the client explains it in a note."""
        notes = [effect for effect in turn.effects if type(effect) is Note]
        for effect in turn.effects:
            if type(effect) is Answer and self._asked.pop(effect.request_id, 0) is None:
                result = effect.result
                if isinstance(result, Failed | Unknown) and not any(result.reason in note.text for note in notes):
                    how, rule = ("refused", REFUSED) if isinstance(result, Failed) else ("outcome unknown", UNKNOWN)
                    words = rule.words(failure=CLEARER.get(result.reason, result.reason))
                    text = f"{how}: {result.reason}"
                    self.say(turn.at, Sort.CLIENT, turn.node, text, service=turn.service, words=words)


def violations(checks: Iterable[CheckResult], end: int) -> list[LogLine]:
    """A line for each finding, in the order of their times. Those that have no time are put at the `end`."""
    found = []
    for check in checks:
        for finding in check.violations:
            cause = f"; cause: {finding.cause}" if finding.cause else ""
            text = f"{check.name}: {finding.sentence}{cause}"
            at = end if finding.at is None else finding.at
            nodes = " ".join(finding.nodes)
            promise = f"must hold: {check.promise}" if check.promise else ""
            line = LogLine(0, at, Sort.WRONG, nodes, text, promise, service=check.service, rule=check.rule)
            found.append(line)
    return sorted(found, key=_instant)


def together(lines: Iterable[LogLine], violated: Iterable[LogLine]) -> list[LogLine]:
    """Both in the order of time. A violation follows what happened at its instant."""
    return list(merge(lines, violated, key=_instant))


def _instant(line: LogLine) -> int:
    return line.at
