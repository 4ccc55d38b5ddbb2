"""Checks that a resource stores the guarded writes that it accepts, once each, and rejects only outdated ones.

The order of the accepted tokens is checked in `locks`.
"""

from __future__ import annotations

from collections import defaultdict, deque

from algorithms.keeper.commands import Guarded
from algorithms.keeper.messages import ReadResource, ResourceResponse, WriteResource
from algorithms.keeper.resource import REMEMBERED, Held
from algorithms.keeper.zxid import zxid_of
from algorithms.machine import Ok, Record, Save
from nodes.observation import Turn
from playground.checks.findings import Findings
from playground.checks.invariants import sent
from playground.io.wording import value_words
from playground.systems.keeper.checks.names import GUARDED


class ResourceRules:
    """Checks the resources of one service. Each server has resources of its own."""

    def __init__(self, findings: Findings) -> None:
        self._findings = findings
        self._stored: dict[tuple[str, str], None] = {}
        """The name and the value of every write that was stored."""
        self._tokens: dict[str, int] = {}
        """By resource: the newest token that it has been shown."""
        self._values: defaultdict[str, dict[str, str]] = defaultdict(dict)
        """By server and resource: the value that it has accepted last in this life."""
        self._recent: defaultdict[str, deque[WriteResource]] = defaultdict(lambda: deque(maxlen=REMEMBERED))
        """By server: the last writes that it has decided on in this life, which it must recognise."""

    def forget(self, server: str) -> None:
        """Take a restart, which loses the writes that were not synced."""
        self._values.pop(server, None)
        self._recent.pop(server, None)

    def asked(self, turn: Turn, request: WriteResource | ReadResource) -> None:
        """Take a turn in which a server has received a request."""
        name, values, recent = request.name, self._values[turn.node], self._recent[turn.node]
        answer = next(sent(turn, ResourceResponse), None)
        saved = [each.value for each in turn.effects if type(each) is Save and type(each.value) is Held]
        if type(request) is WriteResource and answer is not None and saved:
            if not answer.rejected:
                values[name] = request.value
                self._stored[name, saved[-1].value] = None
            if request in recent:
                self._add(turn, name, f"decided twice on the write of {value_words(request.value)}")
            elif answer.rejected and request.token >= self._tokens.get(name, 0):
                self._add(turn, name, f"rejected the token {zxid_of(request.token)}, though it had seen no newer one")
            elif saved[-1].value != values.get(name, saved[-1].value):
                self._add(turn, name, f"stored {value_words(saved[-1].value)} instead of {value_words(values[name])}")
            recent.append(request)
            self._tokens[name] = max(request.token, self._tokens.get(name, 0))
        elif type(request) is ReadResource and answer is not None and answer.value != values.get(name, answer.value):
            self._add(turn, name, f"returned {value_words(answer.value)} instead of {value_words(values[name])}")

    def ended(self, client: str, command: Record, outcome: Record) -> None:
        """Take the outcome of a client's command."""
        if type(command) is Guarded and type(outcome) is Ok and (command.name, command.value) not in self._stored:
            what = f"{client} was told that the resource {value_words(command.name)} had accepted"
            self._findings.add(GUARDED, f"{what} {value_words(command.value)}, but it was never stored", (client,))

    def _add(self, turn: Turn, name: str, what: str) -> None:
        self._findings.add(GUARDED, f"the resource {value_words(name)} {what}", (turn.node,))
