"""Checks that no reply and no watch event reveals what an ACL protects (CVE-2019-0201, CVE-2024-23944).

A server knows a session's credentials before the client gets the reply to `auth`. So a client has learned too much only
if none of the credentials that it has sent on its connection allow it.
"""

from __future__ import annotations

from algorithms.keeper.commands import Acl, AddAuth, GetAcl, GetAllChildrenNumber, GetChildren, GetData
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import AclIs, EventType, Reply, WatchEvent
from algorithms.keeper.tree.acl import Credentials, address_of, allows, digest_of, without_passwords
from algorithms.machine import Record
from playground.checks.findings import Findings
from playground.systems.keeper.checks.names import ACCESS
from playground.systems.keeper.checks.sequence import Sequence, ZnodeVersion
from playground.systems.keeper.checks.sessions import single_reads

PROTECTED = GetData | GetChildren | GetAcl | GetAllChildrenNumber


class AccessRules:
    """Checks what the clients of one service learn, given the credentials sent on their present connections."""

    def __init__(self, sequence: Sequence, findings: Findings) -> None:
        self._sequence, self._findings = sequence, findings
        self._sent: dict[str, Credentials] = {}
        self._known: dict[str, Credentials] = {}

    def begun(self, client: str) -> None:
        """Take a new connection, on which the client has to authenticate again."""
        self._sent[client] = self._known[client] = (("ip", address_of(client)),)

    def sent(self, client: str, operation: Record) -> None:
        """Take a request of the client."""
        if isinstance(operation, AddAuth):
            self._sent[client] = (*self._sent.get(client, ()), (operation.scheme, digest_of(operation.auth)))

    def acl_at(self, event: EventType, path: str, zxid: int) -> tuple[Acl, ...]:
        """The ACL that decides who may be notified of this change; empty if it is unknown."""
        held = self._sequence.held(path, zxid - (event is EventType.NODE_DELETED))
        return held.acl if held is not None else ()

    def must_be_notified(self, client: str, event: EventType, path: str, zxid: int) -> bool:
        """Whether the client's server certainly knows that the client may read the znode."""
        return allows(self.acl_at(event, path, zxid), "r", self._known.get(client, ()))

    # ------------------------------------------------------------ events and replies

    def event(self, client: str, event: WatchEvent) -> None:
        """Take a watch event that the client received."""
        zxid = event.zxid.number
        if not allows(self.acl_at(event.event, event.path, zxid), "r", self._sent.get(client, ())):
            what = f"{client} got the event {event.event.value} of {event.path} at {event.zxid}"
            self._findings.add(ACCESS, f"{what}, but the ACL does not let it read the znode", (client,))

    def reply(self, client: str, operation: Record, reply: Reply) -> None:
        """Take a reply that the client received."""
        if reply.error is not Error.OK:
            return
        if isinstance(operation, AddAuth):
            self._known[client] = (*self._known.get(client, ()), (operation.scheme, digest_of(operation.auth)))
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
            return "" if allows(held.acl, "r", known_as) else "data that only others may read"
        hidden = isinstance(reply.result, AclIs) and reply.result.acl == without_passwords(held.acl)
        if not allows(held.acl, "ra", known_as):
            return "the ACL, which only others may read,"
        return "" if hidden or allows(held.acl, "a", known_as) else "the hashes of others' passwords in the ACL"
