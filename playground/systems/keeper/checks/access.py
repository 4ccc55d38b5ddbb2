"""Checks that no reply and no watch event reveals what an ACL protects (CVE-2019-0201, CVE-2024-23944).

A server knows a session's credentials before the client gets the reply to `auth`. So a client has learned too much only
if none of the credentials that it has sent on its connection allow it.
"""

from bisect import bisect_right

from algorithms.keeper.commands import Acl, AddAuth, GetAcl, GetAllChildrenNumber, GetChildren, GetData
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import AclIs, EventType, Reply, WatchEvent
from algorithms.keeper.tree.acl import Credentials, address_of, digest_of
from algorithms.keeper.tree.paths import parent_of
from algorithms.keeper.txns import CreateTxn, DeleteTxn, MultiTxn, SetDataTxn
from algorithms.machine import Record
from playground.checks import Findings
from playground.systems.keeper.checks.names import ACCESS
from playground.systems.keeper.checks.sequence import Sequence, ZnodeVersion
from playground.systems.keeper.checks.sessions import single_reads
from playground.systems.keeper.checks.specification import permits

PROTECTED = GetData | GetChildren | GetAcl | GetAllChildrenNumber
EVENTS: dict[type, EventType] = {
    CreateTxn: EventType.NODE_CREATED,
    DeleteTxn: EventType.NODE_DELETED,
    SetDataTxn: EventType.NODE_DATA_CHANGED,
}


def event_words(event: EventType, path: str) -> str:
    """A watch event as a finding names it."""
    return f'the watch event "{event.value}" for {path}'


class AccessRules:
    """Checks what the clients of one service learn, given the credentials sent on their present connections."""

    def __init__(self, sequence: Sequence, findings: Findings) -> None:
        self._sequence = sequence
        self._findings = findings
        self._sent: dict[str, Credentials] = {}
        self._known: dict[str, Credentials] = {}
        self._logins: dict[str, dict[tuple[str, str], None]] = {}
        """By client: the logins that were confirmed to it on any connection."""

    def begun(self, client: str) -> None:
        """Take a new connection. The client has to authenticate again, before it sends anything else."""
        self._sent[client] = self._known[client] = (("ip", address_of(client)),)

    def forget(self, client: str) -> None:
        """Take a client that begins without logins: after a restart, or as a real client's connection."""
        self._logins.pop(client, None)

    def credentials(self, client: str) -> Credentials:
        """The credentials that the client has sent on its present connection."""
        return self._sent.get(client, ())

    def sent(self, client: str, operation: Record) -> None:
        """Take a request of the client."""
        if isinstance(operation, AddAuth) and operation.scheme == "digest" and ":" in operation.auth:
            self._sent[client] = (*self._sent.get(client, ()), (operation.scheme, digest_of(operation.auth)))

    def _acl(self, path: str, zxid: int) -> tuple[Acl, ...]:
        """The znode's ACL after the transaction `zxid`; empty if there is no such znode."""
        held = self._sequence.held(path, zxid)
        return held.acl if held is not None else ()

    def acls_at(self, event: EventType, path: str, zxid: int) -> list[tuple[Acl, ...]]:
        """The ACLs that decide who may be notified of this change; an empty one is unknown.

        A multi may create, change and delete a znode several times. Each step counts with the ACL of that moment.
        """
        txn = self._sequence.txn(zxid)
        found = []
        if txn is not None and type(txn.body) is MultiTxn:
            acl = self._acl(path, zxid - 1)
            for part in txn.body.txns:
                if type(part) is CreateTxn and part.path == path:
                    acl = part.acl
                if _causes(part, event, path):
                    found.append(acl)
        return found or [self._acl(path, zxid - (event is EventType.NODE_DELETED))]

    def must_be_notified(self, client: str, event: EventType, path: str, zxid: int) -> bool:
        """Whether the client's server certainly knows that the client may read the znode."""
        return all(permits(acl, "r", self._known.get(client, ())) for acl in self.acls_at(event, path, zxid))

    def was_hidden(self, client: str, path: str, since: int, until: int) -> bool:
        """Whether a transaction after `since`, up to `until`, has left the znode with an ACL that hides it."""
        history = self._sequence.histories[path]
        known_as = self._known.get(client, ())
        states = history.states[bisect_right(history.zxids, since) : bisect_right(history.zxids, until)]
        return any(version is not None and not permits(version.acl, "r", known_as) for version in states)

    # ------------------------------------------------------------ events and replies

    def event(self, client: str, event: WatchEvent, may_be_missed: bool = False) -> None:
        """Take a watch event that the client received."""
        if may_be_missed and event.event is EventType.NODE_DELETED:
            return  # The next server finds no znode, and so no ACL. Anyone may learn that a znode does not exist.
        zxid = event.zxid.number
        acls = self.acls_at(event.event, event.path, zxid)
        if may_be_missed and (present := self._acl(event.path, zxid)):
            acls.append(present)
        if not any(permits(acl, "r", self._sent.get(client, ())) for acl in acls):
            what = f"{client} got {event_words(event.event, event.path)} at {event.zxid}"
            self._findings.add(ACCESS, f"{what}, but the ACL does not let it read the znode", (client,))

    def reply(self, client: str, operation: Record, reply: Reply) -> None:
        """Take a reply that the client received."""
        if reply.error is Error.NOAUTH and isinstance(operation, GetData | GetChildren):
            held = self._sequence.held(operation.path, reply.zxid.number)
            known_as = (*self._known.get(client, ()), *self._logins.get(client, ()))
            if held is not None and permits(held.acl, "r", known_as):
                what = f"{client} was denied {operation.path} at {reply.zxid}, though the ACL lets it read the znode"
                self._findings.add(ACCESS, what, (client,))
        if reply.error is not Error.OK:
            return
        if isinstance(operation, AddAuth):
            login = operation.scheme, digest_of(operation.auth)
            self._known[client] = (*self._known.get(client, ()), login)
            self._logins.setdefault(client, {})[login] = None
        for read, its_reply in single_reads(operation, reply):
            if isinstance(read, PROTECTED) and its_reply.error is Error.OK:
                held = self._sequence.held(read.path, reply.zxid.number)
                too_much = self._too_much(client, read, its_reply, held) if held is not None else ""
                if too_much:
                    what = f"{client} received {too_much} of {read.path} at {reply.zxid}"
                    self._findings.add(ACCESS, what, (client,))

    def _too_much(self, client: str, operation: PROTECTED, reply: Reply, held: ZnodeVersion) -> str:
        known_as = self._sent.get(client, ())
        if not isinstance(operation, GetAcl):
            return "" if permits(held.acl, "r", known_as) else "data that only others may read"
        shown = reply.result.acl if isinstance(reply.result, AclIs) else ()
        hidden = all(entry.id.endswith(":x") for entry in shown if entry.scheme == "digest")
        if not permits(held.acl, "r", known_as) and not permits(held.acl, "a", known_as):
            return "the ACL, which only others may read,"
        return "" if hidden or permits(held.acl, "a", known_as) else "the hashes of others' passwords in the ACL"


def _causes(part: CreateTxn | DeleteTxn | SetDataTxn, event: EventType, path: str) -> bool:
    if event is EventType.NODE_CHILDREN_CHANGED:
        return type(part) is not SetDataTxn and parent_of(part.path) == path
    return part.path == path and EVENTS[type(part)] is event
