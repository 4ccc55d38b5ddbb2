"""What the clients of the ring, of replicated logs and of single-decree Paxos have in common."""

from __future__ import annotations

from abc import ABC, abstractmethod

from algorithms.hindsight import Hindsight
from algorithms.machine import (
    Asked,
    Effect,
    Event,
    Failed,
    Note,
    Received,
    Record,
    Rule,
    Saved,
    TimerFired,
    Unknown,
    Words,
)


class Client(ABC):
    """A machine that passes commands on to servers and reports how each one ended."""

    def __init__(self, name: str, servers: tuple[str, ...]) -> None:
        self._name = name
        self._servers = servers
        self.home = ""
        """If set, requests that begin now go only to this server, and to those that it redirects them to."""
        self._turn = 0
        """The place of the next server. It counts on without end."""
        self._done = self._failed = self._unknown = 0
        """The requests that ended in each way."""
        self.hindsight = Hindsight()
        self._now = 0
        self._effects: list[Effect] = []

    def handle(self, event: Event, now: int) -> list[Effect]:
        """Take one turn. The first event of a life is `Started`."""
        self._effects = []
        self._now = now
        if type(event) is Received:
            self._on_response(event.source, event.message)
        elif type(event) is TimerFired:
            self._on_timer(event.name)
        elif type(event) is Asked:
            self._begin(event.request_id, event.command)
        else:
            self._start(event.saved)
        return self._effects

    @abstractmethod
    def view(self) -> Record:
        """The requests under way, and how the others ended."""

    @abstractmethod
    def _start(self, saved: Saved) -> None:
        """Take a client id that no earlier life had, and save it. A late answer then belongs to no new request."""

    @abstractmethod
    def _begin(self, request_id: int, command: Record) -> None:
        """Start a request. It ends with an `Answer`."""

    @abstractmethod
    def _on_response(self, source: str, message: Record) -> None:
        """Take a server's answer, which may be late or a duplicate."""

    @abstractmethod
    def _on_timer(self, timer: str) -> None:
        """A try or a whole request has taken too long, or a pause is over."""

    def _next_server(self) -> str:
        """The servers in turn."""
        server = self._servers[self._turn % len(self._servers)]
        self._turn += 1
        return server

    def _count(self, outcome: Record) -> None:
        if type(outcome) is Failed:
            self._failed += 1
        elif type(outcome) is Unknown:
            self._unknown += 1
        else:
            self._done += 1

    def _explain(self, rule: Rule, /, **values: object) -> None:
        """Note a decision by the rule that it follows, with the values of that rule's sentence."""
        self._effects.append(Note("", rule.source, rule.id, Words(rule, values)))

    def _note(self, text: str, rule: Rule) -> None:
        """Note a decision in a plain text, as a plug-in's subclass may."""
        self._effects.append(Note(text, rule.source, rule.id))
