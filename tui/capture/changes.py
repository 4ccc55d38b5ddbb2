"""The latest changes in each service: the instants at which the keys for a step forwards and back stop."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from algorithms.machine import CancelTimer, Received, Record, Send, SetTimer
from nodes.observation import Crashed, Injected, Lost, Observation, Turn
from tui.drawing.glyphs import Kind
from tui.systems.display import Display

Change = Turn | Lost | Injected | Crashed


class Changes:
    """A change is a decision, a write, a message or a fault. Setting a timer is none.

    In the `busy` services, which have a workload, periodic messages and arrivals without an effect do not count. An
    idle service has nothing else to show.
    """

    def __init__(self, displays: Mapping[str, Display], busy: Collection[str]) -> None:
        self._displays = displays
        self._busy = busy
        self.latest: dict[str, Change] = {}
        self.previous = dict.fromkeys(displays, 0)
        """By service: the last instant but one at which it changed."""

    def observe(self, seen: Observation) -> None:
        if type(seen) is Turn:
            if self._is_change(seen):
                self._note(seen.service, seen)
        elif type(seen) is Lost:
            if self._counts(seen.service, seen.message):
                self._note(seen.service, seen)
        elif type(seen) is Injected or type(seen) is Crashed:
            for service in self._displays:
                self._note(service, seen)

    def _is_change(self, turn: Turn) -> bool:
        for effect in turn.effects:
            if type(effect) is Send:
                if self._counts(turn.service, effect.message) and not self._is_periodic_reply(turn, effect):
                    return True
            elif type(effect) is not SetTimer and type(effect) is not CancelTimer:
                return True
        return type(turn.event) is Received and turn.service not in self._busy

    def _is_periodic_reply(self, turn: Turn, sent: Send) -> bool:
        event = turn.event
        return type(event) is Received and event.source == sent.target and not self._counts(turn.service, event.message)

    def _counts(self, service: str, message: Record) -> bool:
        display = self._displays[service]
        return service not in self._busy or not (display.is_quiet(message) or display.kind(message) is Kind.BEAT)

    def _note(self, service: str, change: Change) -> None:
        latest = self.latest.get(service)
        if latest is not None and latest.at != change.at:
            self.previous[service] = latest.at
        self.latest[service] = change
