"""Translates client requests to single-decree Paxos for histories and for display."""

from algorithms.machine import Ok, Record
from algorithms.synod.commands import Learn, Propose
from playground.checks import Argument, Key, OperationTranslator, Value, without_result

DECREE = "decree"
"""The only key."""


class SynodTranslator(OperationTranslator):
    """Reads requests. Both operations return the chosen value."""

    def call(self, command: Record) -> tuple[str, Key, Argument] | None:
        match command:
            case Propose(value):
                return "propose", DECREE, value
            case Learn():
                return "learn", DECREE, None
            case _:
                return None

    def outcome(self, command: Record, result: Record) -> tuple[str, Value]:
        if isinstance(result, Ok):
            return "ok", result.value
        return without_result(result), None
