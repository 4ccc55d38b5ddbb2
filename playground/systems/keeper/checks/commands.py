"""Checks the outcomes of commands against the transactions that their requests have become.

A write, an enqueue and a dequeue each take effect once if they succeed, never if they fail, and at most once if their
outcome is unknown. A sync catches up with what was proposed before it was sent.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field

from algorithms.keeper.client.commands import Operation
from algorithms.keeper.client.state import Client
from algorithms.keeper.commands import (
    Delete,
    Elect,
    EnterBarrier,
    Join,
    Leave,
    LeaveBarrier,
    Lock,
    Multi,
    Resign,
    Unlock,
    Write,
)
from algorithms.keeper.recipes.queue import DequeueRecipe, EnqueueRecipe
from algorithms.keeper.tree.paths import child_of, parent_of
from algorithms.keeper.txns import CloseSessionTxn, CreateSessionTxn, ErrorTxn, Txn
from algorithms.keeper.zxid import zxid_of
from algorithms.machine import Failed, Ok, Record
from playground.checks import Findings
from playground.systems.keeper.checks.names import FAILURES, FIFO, ONCE, SYNCS
from playground.systems.keeper.checks.sequence import Sequence
from playground.text import format_value

ERRORS = "ZooKeeper programmer's guide, error handling"
AtMostOnce = Operation | EnqueueRecipe | DequeueRecipe
Broken = Callable[[str, str, str], None]
"""Reports a broken protocol invariant, as `ProtocolInvariants.broken` does."""


@dataclass(slots=True)
class Command:
    """One command of a client. `number` grows in the order in which commands begin."""

    client: str
    number: int
    write: Write | None = None
    """The last write that was sent for it."""
    xid: int = 0
    done_at: int = 0
    """The zxid at which it has taken effect."""
    failure: Failed | None = None


class CommandRules:
    """Checks the commands of one service's simulated clients."""

    def __init__(self, sequence: Sequence, findings: Findings, broken: Broken) -> None:
        self._sequence = sequence
        self._findings = findings
        self._broken = broken
        self._commands: dict[str, dict[int, Command]] = {}
        """By client and request id: the open commands, and the writes that have failed without being sent."""
        self._count = 0
        self._writes: dict[tuple[int, int], Command] = {}
        """By session and xid: the writes that are not committed."""
        self._last_sent: dict[str, int] = {}
        """By client: the number of the last single operation on its present connection."""
        self._syncs: dict[str, dict[int, int]] = {}
        """By client and xid: the newest zxid that was proposed when the sync was sent."""
        self._early_syncs: list[tuple[str, int, int]] = []
        """The syncs that were answered before that zxid: the client, the zxid of the reply, and that zxid."""
        self._replied: dict[str, int] = {}
        """By client: the xid of the last reply that it has received."""

    def forget(self, client: str) -> None:
        """Take a restart of the client."""
        self._commands.pop(client, None)
        self._replied.pop(client, None)

    def connected(self, client: str) -> None:
        """Take a new connection of the client."""
        self._last_sent.pop(client, None)
        self._syncs.pop(client, None)

    # ------------------------------------------------------------ writes

    def begun(self, client: str, request_id: int) -> Command:
        """Take a command. One that is sent in the turn in which it begins is known already."""
        commands = self._commands.setdefault(client, {})
        if request_id not in commands:
            self._count += 1
            commands[request_id] = Command(client, self._count)
        return commands[request_id]

    def sent(self, client: Client, session_id: int, xid: int) -> None:
        """Take a request. The client is only asked which command it belongs to."""
        sent = client.requests.sent
        place = xid - sent[0].xid if sent else -1  # The requests under way have consecutive numbers.
        pending = sent[place] if 0 <= place < len(sent) else None
        asker = pending.asker if pending is not None and not pending.over else None
        if pending is None or not isinstance(asker, AtMostOnce):
            return
        name = client.name
        operation = pending.operation
        command = self.begun(client.name, asker.request_id)
        if type(asker) is Operation:
            if command.write is not None:
                what = f"sends {format_value(operation)} again, though the first copy may have taken effect"
                self._broken(name, what, ERRORS)
            elif command.number < self._last_sent.get(name, 0):
                self._findings.add(FIFO, f"{name} sent {format_value(operation)} after a later command", (name,))
            self._last_sent[name] = command.number
        if isinstance(operation, Write):
            command.write = operation
            command.xid = xid
            self._writes[session_id, xid] = command

    def replied(self, client: str, xid: int) -> None:
        """Take a reply that the client has received."""
        self._replied[client] = xid

    def committed(self, zxid: int, txn: Txn) -> None:
        """Take the next transaction."""
        if type(txn.body) is CreateSessionTxn:
            return
        command = self._writes.pop((txn.session_id, txn.xid), None)
        if command is None or type(txn.body) is ErrorTxn:
            return
        if command.done_at:
            what = f"one command of {command.client} took effect at {zxid_of(command.done_at)}"
            again = f"and again at {zxid_of(zxid)}, as {format_value(command.write)}"
            self._findings.add(ONCE, f"{what}, {again}", (command.client,))
        command.done_at = zxid
        self._must_not_have_failed(command)

    def ended(self, client: str, request_id: int, asked: Record, outcome: Record) -> None:
        command = self.begun(client, request_id)
        if type(outcome) is Failed:
            command.failure = outcome
            self._must_not_have_failed(command)
            if command.write is None and isinstance(asked, Write):
                return  # It must not be sent later either.
            if command.xid > self._replied.get(client, 0) and isinstance(asked, Write):
                what = f"reports that {format_value(asked)} has failed, though it was sent and no server has refused it"
                self._broken(client, what, ERRORS)
        elif type(outcome) is Ok and command.write is not None and not command.done_at:
            what = f"{client} was told that {format_value(asked)} had succeeded, but it has not taken effect"
            self._findings.add(ONCE, what, (client,))
        del self._commands[client][request_id]

    def _must_not_have_failed(self, command: Command) -> None:
        if command.failure is not None and command.done_at:
            what = f"{command.client} was told that its command had failed, but {format_value(command.write)}"
            sentence = f"{what} took effect at {zxid_of(command.done_at)}"
            self._findings.add(FAILURES, sentence, (command.client,), command.failure.reason)

    # ------------------------------------------------------------ syncs

    def sync_sent(self, client: str, xid: int, proposed: int) -> None:
        """Take a sync, and the newest zxid that any leader has proposed."""
        self._syncs.setdefault(client, {})[xid] = proposed

    def sync_answered(self, client: str, xid: int, zxid: int) -> None:
        """Take the reply to a sync that has succeeded."""
        proposed = self._syncs.get(client, {}).pop(xid, 0)
        if zxid < proposed:
            self._early_syncs.append((client, zxid, proposed))

    def check(self) -> None:
        """Check the syncs, now that it is known which proposals were committed. Call this at the end of a run.

        A deposed leader may answer a sync without the transactions of later epochs, so those do not count.
        """
        order = self._sequence.order
        for client, zxid, proposed in self._early_syncs:
            place = bisect_right(order, zxid)
            if place < len(order) and order[place] <= proposed and order[place] >> 32 == zxid >> 32:
                what = f"a sync of {client} completed at {zxid_of(zxid)}, without {zxid_of(order[place])}"
                self._findings.add(SYNCS, f"{what}, which was proposed before the sync was sent", (client,))
        self._early_syncs.clear()


Entering = Lock | Elect | EnterBarrier | Join
Leaving = Unlock | Resign | LeaveBarrier | Leave
RECIPES: dict[type, str] = {
    Lock: "lock", Unlock: "lock", Elect: "election", Resign: "election",
    EnterBarrier: "barrier", LeaveBarrier: "barrier", Join: "group", Leave: "group",
}  # fmt: skip


@dataclass(slots=True)
class Place:
    """What one client has asked and was told about one lock, election, barrier or group."""

    open: list[Record] = field(default_factory=list)
    znode: str = ""
    """The znode that the client was told it has, since the zxid `since`, unless it may have left since."""
    since: int = 0
    failure: str = ""
    """Why a command has failed that should therefore have left this znode alone."""


class FailureRules:
    """Checks that a recipe's `Failed` is true: the command was not carried out, and will not be.

    It goes by the clients' commands, their outcomes and the committed transactions, and never asks a recipe.
    """

    def __init__(self, sequence: Sequence, findings: Findings) -> None:
        self._sequence = sequence
        self._findings = findings
        self._places: defaultdict[tuple[str, str, str], Place] = defaultdict(Place)
        """By client, recipe and path."""
        self._by_hand: dict[str, None] = {}
        """The directories in which a client has deleted znodes without a recipe."""
        self._unhindered: Record | None = None
        """The command that this turn has begun, if nothing that its client asked for before can be in its way."""

    def begun(self, client: str, command: Record) -> None:
        if isinstance(command, Delete | Multi):
            parts = command.operations if isinstance(command, Multi) else (command,)
            self._by_hand.update(
                {parent_of(operation.path): None for operation in parts if isinstance(operation, Delete)}
            )
        elif isinstance(command, Entering | Leaving):
            key = client, RECIPES[type(command)], command.path
            place = self._places[key]
            self._check(key)
            is_leaving = any(isinstance(open_command, Unlock | Resign | Leave) for open_command in place.open)
            if isinstance(command, Entering) and is_leaving and len(place.open) == 1:
                self._unhindered = command
            if place.open:
                place.znode = ""  # Either command may be the one that removes it.
            place.open.append(command)

    def ended(self, client: str, command: Record, outcome: Record) -> None:
        if not isinstance(command, Entering | Leaving):
            return
        place = self._places[client, RECIPES[type(command)], command.path]
        place.open.remove(command)
        if isinstance(outcome, Failed):
            place.failure = outcome.reason
            if command is self._unhindered:
                what = f"{client} was refused {command.path} at once, though its only other request there was to leave"
                self._findings.add(FAILURES, what, (client,), outcome.reason)
        elif isinstance(outcome, Ok) and isinstance(command, Entering) and not place.open:
            place.znode = self._znode(client, command, outcome)
            place.since = self._sequence.last
            place.failure = ""  # A command that was refused while this one waited had no znode to leave alone.
        else:
            place.znode = ""

    def end_turn(self) -> None:
        """A client's turn is over."""
        self._unhindered = None

    def forget(self, client: str) -> None:
        """Take a restart of the client."""
        for key in [key for key in self._places if key[0] == client]:
            self._check(key)
            del self._places[key]

    def check(self) -> None:
        """Check the failures that no further command has followed. Call this at the end of a run."""
        for key in self._places:
            self._check(key)

    def _znode(self, client: str, command: Entering, outcome: Ok) -> str:
        """A lock's znode is known by its token, and the others by the client's name. Empty if it is gone already."""
        tree = self._sequence.tree
        if isinstance(command, EnterBarrier | Join):
            return found.path if (found := tree.get(child_of(command.path, client))) is not None else ""
        directory = tree.get(command.path)
        children = (tree.get(child_of(command.path, name)) for name in (directory.children if directory else ()))
        return next((child.path for child in children if child is not None and child.czxid.number == outcome.value), "")

    def _check(self, key: tuple[str, str, str]) -> None:
        """Only the end of the session may remove the znode around a command that has failed."""
        (client, recipe, path) = key
        place = self._places[key]
        failure = place.failure
        place.failure = ""
        if not failure or not place.znode or path in self._by_hand:
            return
        history = self._sequence.histories[place.znode]
        later = (zxid for zxid in history.zxids[bisect_right(history.zxids, place.since) :] if not history.at(zxid))
        deleted = next(later, 0)
        txn = self._sequence.txn(deleted)
        held = history.at(place.since)
        if txn is None or held is None:
            return
        if txn.session_id == held.stat.ephemeral_owner and not isinstance(txn.body, CloseSessionTxn):
            what = f"{client} was told that its command for the {recipe} {path} had failed"
            self._findings.add(
                FAILURES, f"{what}, but it deleted {place.znode} at {zxid_of(deleted)}", (client,), failure
            )
        place.znode = ""
