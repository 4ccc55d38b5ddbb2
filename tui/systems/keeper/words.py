"""The keeper's messages as labels. Operations are named as in ZooKeeper's shell."""

from __future__ import annotations

from algorithms.channels.segment import Fragment, Segment
from algorithms.connections import Disconnected
from algorithms.keeper import commands, forwarding
from algorithms.keeper import messages as keeper
from algorithms.keeper.errors import Error
from algorithms.keeper.zab import messages as zab
from algorithms.machine import Record, counted
from playground.systems.keeper import carried, session_words, short_path, txn_words, zxid_words
from tui.systems.display import Label
from tui.systems.keeper.messages import KINDS, keeper_kind


def keeper_words(message: Record) -> str:
    inner = carried(message)
    if inner is None:
        return "channel: acknowledged"
    if isinstance(inner, Fragment):
        return f"channel: {inner.size:,} bytes of a large message"
    if isinstance(inner, Disconnected):
        return f"connection {inner.cause}"
    return _zab_words(inner) or _forwarded_words(inner) or _client_words(inner)


def alias(message: Record) -> str:
    """See `Display.alias`."""
    names: dict[type, str] = {zab.Notification: "Vote", zab.LeaderInfo: "NewEpoch", zab.Propose: "Proposal"}
    return names.get(type(carried(message)), "")


def _zab_words(message: Record) -> str:
    match message:
        case zab.Notification(vote=None):
            return "who leads?"
        case zab.Notification(round=round, role=role, vote=zab.Vote(leader=leader, zxid=zxid)):
            return f"{'votes' if role == 'looking' else role}: {leader} at {zxid_words(zxid)}, round {round}"
        case zab.FollowerInfo(accepted_epoch=epoch, observes=observes):
            return f"{'observer' if observes else 'follower'}, has accepted epoch {epoch}"
        case zab.LeaderInfo(epoch=epoch):
            return f"new epoch {epoch}?"
        case zab.AckEpoch(current_epoch=epoch, zxid=zxid):
            return f"follows it; is at {zxid_words(zxid)} of epoch {epoch}"
        case zab.Diff(transactions=transactions):
            return f"DIFF of {counted(len(transactions), 'transaction')}"
        case zab.Trunc(zxid=zxid):
            return f"TRUNC to {zxid_words(zxid)}"
        case zab.Snap(zxid=zxid):
            return f"SNAP at {zxid_words(zxid)}"
        case zab.NewLeader(epoch=epoch):
            return f"new leader of epoch {epoch}"
        case zab.AckNewLeader(epoch=epoch):
            return f"has the history of epoch {epoch}"
        case zab.UpToDate(zxid=zxid):
            return f"up to date: {zxid_words(zxid)}"
        case _:
            return _broadcast_words(message)


def _broadcast_words(message: Record) -> str:
    match message:
        case zab.Propose(transaction=zab.Transaction(zxid=zxid, txn=txn)):
            return f"proposal {zxid_words(zxid)}: {txn_words(txn)}"
        case zab.Inform(transaction=zab.Transaction(zxid=zxid, txn=txn)):
            return f"inform {zxid_words(zxid)}: {txn_words(txn)}"
        case zab.Ack(zxid=zxid):
            return f"ack {zxid_words(zxid)}"
        case zab.Commit(zxid=zxid):
            return f"commit {zxid_words(zxid)}"
        case zab.Ping(zxid=zxid) | zab.Pong(zxid=zxid):
            return f"{'ping' if isinstance(message, zab.Ping) else 'pong'}({zxid_words(zxid)})"
        case zab.Durable(what=what):
            return f"its own disk has the {what}"
        case _:
            return ""


def _forwarded_words(message: Record) -> str:
    """Messages between the server that a client is connected to and the leader."""
    match message:
        case forwarding.ForwardedRequest(operation=operation):
            return f"forwards {operation_words(operation)}"
        case forwarding.OpenSession(client=client):
            return f"a session for {client}?"
        case forwarding.Revalidate(session_id=session):
            return f"is session {session_words(session)} alive?"
        case forwarding.Revalidated(session_id=session, timeout=timeout):
            return f"session {session_words(session)} {'is alive' if timeout else 'has ended'}"
        case forwarding.CloseSessionRequest(session_id=session):
            return f"end session {session_words(session)}"
        case forwarding.Touched(session_ids=sessions):
            return f"{counted(len(sessions), 'session')} active"
        case forwarding.MovedAway(session_id=session):
            return f"session {session_words(session)} has moved away"
        case forwarding.Synced():
            return "synced"
        case _:
            return ""


OPERATIONS = {
    commands.Create: "create", commands.Delete: "delete", commands.SetData: "set", commands.SetAcl: "setAcl",
    commands.GetData: "get", commands.Exists: "exists", commands.GetStat: "stat", commands.GetChildren: "ls",
    commands.GetAcl: "getAcl", commands.Sync: "sync", commands.AddWatch: "addWatch",
    commands.RemoveWatches: "removeWatches", commands.RemoveWatchesOfKinds: "removeWatches",
    commands.CheckWatches: "checkWatches", commands.GetAllChildrenNumber: "getAllChildrenNumber",
}  # fmt: skip


def operation_words(operation: Record) -> str:
    """An operation in ZooKeeper's shell syntax: `create /config`."""
    found = OPERATIONS.get(type(operation))
    if found is not None:
        watches = " -w" if getattr(operation, "watch", False) else ""
        return f"{found}{watches} {short_path(operation.path)}"  # type: ignore[attr-defined]
    match operation:
        case commands.Multi(operations=parts):
            return f"multi of {len(parts)}"
        case commands.MultiRead(operations=reads):
            return f"multi of {len(reads)} reads"
        case commands.AddAuth(scheme=scheme):
            return f"addauth {scheme}"
        case commands.CloseSession():
            return "close session"
        case _:
            return type(operation).__name__


def _client_words(message: Record) -> str:
    match message:
        case keeper.ConnectRequest(session_id=session):
            return f"session {session_words(session)} again" if session else "a new session?"
        case keeper.ConnectResponse(refused=refused) if refused:
            return f"refused: {refused}"
        case keeper.ConnectResponse(session_id=session):
            return f"session {session_words(session)}" if session else "session expired"
        case keeper.SetWatches(watches=watches):
            return f"sets {len(watches)} watch{'es' if len(watches) != 1 else ''} again"
        case keeper.ClientRequest(operation=operation):
            return operation_words(operation)
        case keeper.Reply(xid=xid, error=error):
            return f"reply {xid}" if error is Error.OK else f"reply {xid}: {error.name}"
        case keeper.WatchEvent(event=event, path=path):
            return f"watch: {short_path(path)} {event.value}"
        case keeper.Ping() | keeper.Pong():
            return "ping" if isinstance(message, keeper.Ping) else "pong"
        case keeper.Gone(why=why):
            return f"session {why}"
        case _:
            return _resource_words(message)


def _resource_words(message: Record) -> str:
    match message:
        case keeper.WriteResource(name=name, value=value, token=token):
            return f"write {name} {value} with token {token}"
        case keeper.ReadResource(name=name):
            return f"read {name}"
        case keeper.ResourceResponse(rejected=rejected, token=token):
            return f"rejected: has seen {token}" if rejected else "resource: done"
        case _:
            return ""


MESSAGES: dict[type[Record], Label] = dict.fromkeys(
    (*KINDS, Segment, zab.PeerSegment), Label(keeper_kind, keeper_words)
)
