"""Checks that each committed transaction does what was asked for, or is refused for a true reason.

The requests of real clients are not compared, because they may use one number on several connections.
"""

from bisect import bisect_left, bisect_right

from algorithms.keeper.commands import Delete, Multi, Write
from algorithms.keeper.errors import Error
from algorithms.keeper.tree.acl import Credentials
from algorithms.keeper.txns import CloseSessionTxn, CreateSessionTxn, DeleteTxn, ErrorTxn, Txn
from algorithms.keeper.zxid import zxid_of
from playground.checks import Findings
from playground.systems.keeper.checks.names import WRITES
from playground.systems.keeper.checks.sequence import Sequence, ZnodeVersion
from playground.systems.keeper.checks.specification import Draft, is_unused
from playground.text import difference, format_value

NOT_ABOUT_THE_TREE = (Error.SESSIONMOVED, Error.BADARGUMENTS, Error.INVALIDACL)
"""The refusals that do not depend on the state of the tree."""


class WriteRules:
    """Compares the transactions of one service with `specification`."""

    def __init__(self, sequence: Sequence, findings: Findings) -> None:
        self._sequence = sequence
        self._findings = findings
        self._requests: dict[tuple[int, int], tuple[str, Write, Credentials]] = {}
        """By session and xid: the writes that are not committed, each with its client and that one's credentials."""
        self._sessions: dict[int, None] = {}
        """The sessions that are alive."""

    def sent(self, client: str, session_id: int, xid: int, operation: Write, credentials: Credentials) -> None:
        """Take a write of a client, with the credentials that it has sent on its connection."""
        self._requests[session_id, xid] = client, operation, credentials

    def committed(self, zxid: int, txn: Txn) -> None:
        """Take the next transaction, which the sequence has already."""
        body = txn.body
        if type(body) is CreateSessionTxn:
            self._sessions[txn.session_id] = None
        elif type(body) is CloseSessionTxn:
            self._sessions.pop(txn.session_id, None)
            self._removes(zxid, txn, body.paths)
        elif (request := self._requests.pop((txn.session_id, txn.xid), None)) is not None:
            client, operation, credentials = request
            if wrong := self._answers(zxid, txn, operation, credentials):
                what = f"{client} asked for {format_value(operation)}, but the transaction {zxid_of(zxid)} {wrong}"
                self._findings.add(WRITES, what, (client,))
        elif type(body) is DeleteTxn and not txn.session_id:
            znode = self._sequence.held(body.path, zxid - 1)
            if znode is not None and not is_unused(znode, txn.time):
                self._findings.add(WRITES, f"the keeper removed {body.path} at {zxid_of(zxid)}, which was still in use")
            self._removes(zxid, txn, (body.path,))

    def _removes(self, zxid: int, txn: Txn, paths: tuple[str, ...]) -> None:
        draft = Draft(self._sequence, zxid, txn.time, txn.session_id, ())
        if all(map(draft.get, paths)) and len(paths) == len({*paths}):  # Otherwise `primary-order` fails.
            for path in paths:
                draft.do(Delete(path))
            if wrong := self._differs(zxid, draft):
                what = f"the transaction {zxid_of(zxid)} deletes {' '.join(paths) or 'nothing'}"
                self._findings.add(WRITES, f"{what}, but {wrong}")

    def _answers(self, zxid: int, txn: Txn, operation: Write, credentials: Credentials) -> str:
        """What is wrong with the transaction as the answer to this write; empty if nothing is."""
        error = txn.body.error if type(txn.body) is ErrorTxn else None
        if txn.session_id not in self._sessions:
            return "" if error else "carries it out, though the session has ended"
        if error in NOT_ABOUT_THE_TREE:
            return ""
        draft = Draft(self._sequence, zxid, txn.time, txn.session_id, credentials)
        for part in operation.operations if type(operation) is Multi else (operation,):
            assert not isinstance(part, Multi), "A multi contains no multi."
            if errors := draft.errors(part):
                did = f"refuses it with {error.name}" if error else "carries it out"
                return "" if error in errors else f"{did}, though the response must be {errors[0].name}"
            draft.do(part)
        return f"refuses it with {error.name} for no reason" if error else self._differs(zxid, draft)

    def _differs(self, zxid: int, draft: Draft) -> str:
        for path, wanted in draft.changed.items():
            if (found := self._sequence.held(path, zxid)) != wanted:
                place, one, other = difference(_fields(found), _fields(wanted))
                return f"leaves {f'the {place} of ' if place else ''}{path} as {one} instead of {other}"
        changes = self._sequence.all_changes
        first = bisect_left(changes.zxids, zxid)
        last = bisect_right(changes.zxids, zxid, first)
        events = list(zip(changes.events[first:last], changes.paths[first:last], strict=True))
        if events == draft.events:
            return ""
        found_words, wanted_words = (
            ", ".join(f"{path} {event.value}" for event, path in changes) or "no change"
            for changes in (events, draft.events)
        )
        return f"announces {found_words} instead of {wanted_words}"


def _fields(znode: ZnodeVersion | None) -> object:
    return znode._asdict() if znode is not None else None
