"""Translates client requests to single-decree Paxos for histories and for display."""

from __future__ import annotations

from algorithms.machine import Ok, Record
from algorithms.synod.commands import Learn, Propose
from playground.checks.histories import history

DECREE = "decree"
"""The only key."""


class SynodTranslator(history.OperationTranslator):
    """Reads requests. Both operations return the chosen value."""

    def call(self, command: Record) -> tuple[str, history.Key, history.Argument] | None:
        match command:
            case Propose(value):
                return "propose", DECREE, value
            case Learn():
                return "learn", DECREE, None
            case _:
                return None

    def outcome(self, command: Record, result: Record) -> tuple[str, history.Value]:
        if isinstance(result, Ok):
            return "ok", result.value
        return history.without_result(result), None
