"""What the keeper's messages look like, and what the event log learns from them.

A segment of a channel looks like its content.
"""

from __future__ import annotations

from algorithms.channels.segment import Fragment
from algorithms.connections import Disconnected
from algorithms.keeper import forwarding
from algorithms.keeper import messages as keeper
from algorithms.keeper.errors import Error
from algorithms.keeper.zab import messages as zab
from algorithms.machine import Record
from playground.systems.keeper import carried
from tui.drawing.glyphs import Kind

KINDS: dict[type[Record], Kind] = {
    zab.Notification: Kind.NOTIFICATION,
    zab.FollowerInfo: Kind.EPOCH, zab.LeaderInfo: Kind.EPOCH, zab.AckEpoch: Kind.EPOCH,
    zab.Diff: Kind.SYNC, zab.Trunc: Kind.SYNC, zab.Snap: Kind.SYNC, zab.NewLeader: Kind.SYNC,
    zab.AckNewLeader: Kind.SYNC, zab.UpToDate: Kind.SYNC,
    zab.Propose: Kind.TRANSACTION_PROPOSAL, zab.Ack: Kind.ACK, zab.Commit: Kind.COMMIT, zab.Inform: Kind.COMMIT,
    zab.Ping: Kind.BEAT, zab.Pong: Kind.BEAT, zab.Durable: Kind.OTHER, zab.Forwarded: Kind.CLIENT,
    forwarding.ForwardedRequest: Kind.CLIENT, forwarding.Touched: Kind.BEAT, forwarding.Synced: Kind.ANSWER,
    forwarding.OpenSession: Kind.SESSION, forwarding.Revalidate: Kind.SESSION, forwarding.Revalidated: Kind.SESSION,
    forwarding.CloseSessionRequest: Kind.SESSION, forwarding.MovedAway: Kind.OTHER,
    keeper.ConnectRequest: Kind.SESSION, keeper.ConnectResponse: Kind.SESSION, keeper.Gone: Kind.SESSION,
    keeper.SetWatches: Kind.SESSION, keeper.Ping: Kind.BEAT, keeper.Pong: Kind.BEAT,
    keeper.ClientRequest: Kind.CLIENT, keeper.Reply: Kind.ANSWER, keeper.WatchEvent: Kind.WATCH_EVENT,
    keeper.WriteResource: Kind.STORE, keeper.ReadResource: Kind.FETCH, keeper.ResourceResponse: Kind.STORED,
    Disconnected: Kind.REFUSAL,
}  # fmt: skip


def keeper_kind(message: Record) -> Kind:
    inner = carried(message)
    if inner is None or type(inner) is Fragment:
        return Kind.SEGMENT
    if type(inner) is keeper.Reply and inner.error is not Error.OK:
        return Kind.REFUSAL
    if (type(inner) is keeper.ResourceResponse and inner.rejected) or type(inner) is keeper.Gone:
        return Kind.REFUSAL
    return KINDS.get(type(inner), Kind.OTHER)
