"""A client's session, wherever it is connected (ZooKeeper programmer's guide, "ZooKeeper Sessions").

The leader ends a session that it has not heard for its timeout. A client without a connection cannot know whether that
has happened yet, and whether another client already holds its locks. So its session is suspended until a server says
that it continues or has expired. A process that dies loses its session, which the leader then lets expire.

A read-only server cannot keep a session alive. So its client knows no more than a suspended one, and keeps asking the
other servers whether they have a quorum.
"""

from __future__ import annotations

from algorithms.keeper import rules
from algorithms.keeper.client.state import Client, Pending, ReplyHandler
from algorithms.keeper.commands import CloseSession, Create, Delete, Multi, SetAcl, SetData
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import (
    ClientRequest,
    ConnectRequest,
    ConnectResponse,
    EventType,
    Ping,
    SetWatches,
    WatchEvent,
)
from algorithms.keeper.status import MODES, Status, StatusRequest
from algorithms.machine import Record, Words

CHANGES = Create | Delete | SetData | SetAcl | Multi | CloseSession

# ---------------------------------------------------------------- connecting

CHANGE_RULES = {EventType.NODE_DATA_CHANGED: rules.DATA_EVENT, EventType.NODE_CHILDREN_CHANGED: rules.CHILDREN_EVENT}


def connect(client: Client, server: str = "") -> None:
    """Connect to `server`, or to the next one. A server named in the settings is tried until it opens a session."""
    if not client.had_session:
        server = server or client.settings.server
    client.status = "suspended" if client.session_id else "connecting"
    client.server = server or client.next_server
    if not server:
        client.attempts += 1
    client.cancel("retry")
    client.connection = client.channels.connect(client.server)
    settings = client.settings
    request = ConnectRequest(
        client.name, max(0, client.session_id), client.password, settings.session_timeout, client.last_zxid,
        settings.can_be_read_only,
    )  # fmt: skip
    client.ask_to_connect(request)


def connected(client: Client, message: ConnectResponse) -> None:
    """The server accepts the client, refuses it, or does not know its session any more."""
    client.cancel("connect")
    if message.refused:
        try_another(client, message.refused)
    elif message.session_id == 0:
        expire(client)
    else:
        _accepted(client, message)


def _accepted(client: Client, message: ConnectResponse) -> None:
    is_new = message.session_id != client.session_id
    client.had_session = True
    client.session_id = message.session_id
    client.password = message.password
    client.timeout = message.timeout
    client.status = "read_only" if message.read_only else "connected"
    if message.read_only:
        rule = rules.CONNECTED_READ_ONLY if is_new else rules.RECONNECTED_READ_ONLY
    else:
        rule = rules.CONNECTED if is_new else rules.RECONNECTED
    client.explain(rule, server=client.server, session=client.session_id)
    _schedule_ping(client)
    for auth in client.auths:
        # The server needs them before the watches, because it checks at once whether the client may read what it
        # missed.
        client.requests.waiting.appendleft(Pending(auth, ReplyHandler(), for_connection=True))
        _send_next(client)
    watches = client.watches.to_set()
    client.is_setting_watches = bool(watches)
    client.has_pinged_ahead = False
    if watches:
        client.send(SetWatches(client.notified_up_to, watches))


def leave(client: Client, why: Words | str) -> None:
    """End the connection. What was sent on it may have been done."""
    if client.is_up:
        client.explain(rules.DISCONNECTED, server=client.server, reason=why)
    if client.connection:
        client.channels.close(client.server, client.connection)
    client.connection = 0
    _end_probes(client)
    client.status = "suspended" if client.session_id else "connecting"
    client.cancel("connect")
    client.cancel("ping")
    _connection_lost(client)


def try_another(client: Client, why: Words | str) -> None:
    """End the connection, and try the next server after a moment."""
    leave(client, why)
    client.back_off()


def _connection_lost(client: Client) -> None:
    """A change without a reply may have been made, and asking again could make it twice. Reads are sent again."""
    requests = client.requests
    again = []
    client.has_lost_change |= any(isinstance(request.operation, CHANGES) for request in requests.sent)
    for pending in requests.sent:
        if pending.over:
            continue
        if isinstance(pending.operation, CHANGES):
            pending.over = True
            pending.asker.unsure(pending.operation, Error.CONNECTIONLOSS.reason)
        elif not pending.for_connection:
            pending.xid = 0
            again.append(pending)
    if again and client.has_lost_change and (sync := again[0].asker.sync_before(again[0].operation)):
        # The sync has its reply, but perhaps from a deposed leader. The next leader may yet commit the change.
        again.insert(0, Pending(sync, again[0].asker))
    requests.sent.clear()
    requests.waiting.extendleft(reversed(again))


# ---------------------------------------------------------------- while connected


def flush(client: Client) -> None:
    """Send everything that waits, in order."""
    while client.is_up and _send_next(client):
        pass


def _send_next(client: Client) -> bool:
    """Send one operation; False if none waits."""
    pending = client.requests.next(client.xid + 1, read_only=client.status == "read_only")
    if pending is None:
        return False
    if client.status == "connected":
        pending.asker.sending(pending.operation)
    client.xid += 1
    client.send(ClientRequest(pending.xid, pending.operation))
    return True


def ping(client: Client) -> None:
    """Keep the session alive, or leave a server that has been silent for two thirds of the timeout.

    The last third is for finding another server before the session expires.
    """
    if not client.is_up:
        return
    # During a large transfer, fragments arrive but no messages.
    client.heard_at = max(client.heard_at, client.channels.moved_at(client.server, client.connection) or 0)
    if client.now - client.heard_at >= 2 * client.timeout // 3:
        try_another(client, rules.SERVER_SILENT.words())
        return
    if client.now - client.sent_at >= client.timeout // 3:
        client.sent_at = client.now
        if client.is_setting_watches and client.channels.is_busy(client.server, client.connection):
            client.has_pinged_ahead = True
        client.channels.beat(client.server, client.connection, Ping())
    if client.status == "read_only":
        _look_for_quorum(client)
    _schedule_ping(client)


def _schedule_ping(client: Client) -> None:
    """Wake up after a third of the timeout without sending, or two thirds without hearing the server."""
    client.heard_at = min(client.heard_at, client.now)
    client.sent_at = min(client.sent_at, client.now)
    until = min(client.sent_at + client.timeout // 3, client.heard_at + 2 * client.timeout // 3)
    client.set_timer("ping", max(1_000, until - client.now))


def watch_fired(client: Client, event: WatchEvent) -> None:
    """Pass an event on to the recipes. An event without a watch is a late copy."""
    client.last_zxid = max(client.last_zxid, event.zxid)
    if client.watches.fired(event):
        client.notifications += 1
        client.explain(CHANGE_RULES.get(event.event, rules.WATCH_EVENT), path=event.path, event=event.event)
        for recipe in tuple(client.recipes.values()):
            recipe.notified(event)


# ---------------------------------------------------------------- at a read-only server


def _look_for_quorum(client: Client) -> None:
    """Ask the other servers how they are doing, each on a connection of its own."""
    for server in client.servers:
        if server != client.server:
            client.probes[server] = client.channels.connect(server)
            client.channels.send(server, client.probes[server], StatusRequest())


def probe_answered(client: Client, server: str, status: Record) -> None:
    """Move to the server if it has a quorum."""
    client.channels.close(server, client.probes.pop(server))
    if isinstance(status, Status) and status.mode in MODES.values():
        leave(client, rules.WRITABLE_SERVER.words(other=server))
        connect(client, server)


def _end_probes(client: Client) -> None:
    for server, connection in client.probes.items():
        client.channels.close(server, connection)
    client.probes.clear()


# ---------------------------------------------------------------- the end


def expire(client: Client, gives_up: bool = False) -> None:
    """A server says that the session has expired, or the client `gives_up` on it. Open a new one."""
    client.explain(rules.CLIENT_GIVES_UP if gives_up else rules.CLIENT_EXPIRED, session=client.session_id)
    leave(client, "the session has expired")
    client.session_id = 0
    client.password = ""
    client.status = "expired"
    _session_lost(client)
    connect(client)


def close(client: Client) -> None:
    """The client has ended its session. The next command opens a new one."""
    leave(client, "the session is closed")
    client.session_id = 0
    client.password = ""
    _session_lost(client)
    client.status = "closed"


def _session_lost(client: Client) -> None:
    client.watches.clear()
    client.has_lost_change = False
    for recipe in tuple(client.recipes.values()):
        recipe.session_lost()
