"""Turns the requests of a keeper's clients and their results into entries of a history."""

from algorithms.keeper import commands
from algorithms.keeper.client.replies import outcome_of
from algorithms.keeper.messages import DataIs, Reply, StatIs
from algorithms.machine import Ok, Record
from playground.checks import Argument, Details, Key, OperationTranslator, Value, without_result
from playground.systems.keeper.language.verbs import REQUESTS
from playground.systems.keeper.lookup import carried

QUIET = (commands.AddAuth, commands.Reconnect, commands.CloseSession)
"""Commands that are not in histories, because they operate on no znode."""


class KeeperTranslator(OperationTranslator):
    """Implements `history.Reading`. A key is a path or the name of a resource."""

    def call(self, command: Record) -> tuple[str, Key, Argument] | None:
        if type(command) not in REQUESTS or type(command) in QUIET:
            return None
        f = REQUESTS[type(command)].verb.removesuffix(" PATH")
        match command:
            case commands.Create(path, data) | commands.SetData(path, data):
                return f, path, data
            case commands.Guarded(_, name, value):
                return f, name, value
            case commands.Look(name):
                return f, name, None
            case commands.Multi(operations):
                return f, " ".join(operation.path for operation in operations), None
            case commands.Enqueue(path, item):
                return f, path, item
            case _:
                return f, command.path, None  # type: ignore[attr-defined]

    def outcome(self, command: Record, result: Record) -> tuple[str, Value]:
        match result:
            case Ok(value):
                return "ok", value
            case _:
                return without_result(result), None

    def details(self, command: Record, result: Record, message: Record) -> Details:
        """The zxid of a write, or up to which a read is, and the znode's version.

        A channel may deliver earlier replies together with a late one, so the reply must give this very result.
        """
        reply = carried(message)
        if not isinstance(reply, Reply) or outcome_of(command, reply) != result:
            return ()
        version = (("version", reply.result.stat.version),) if isinstance(reply.result, DataIs | StatIs) else ()
        return ("zxid", str(reply.zxid)), *version
