"""What the ring store's messages look like."""

from __future__ import annotations

from algorithms.connections import Disconnected
from algorithms.machine import Record, counted
from algorithms.ring.messages import (
    Accept,
    Accepted,
    Ack,
    ChangeRequest,
    ClientAck,
    ClientPing,
    CommitLogSyncDue,
    CommitLogSynced,
    Compare,
    DeadNodes,
    Differ,
    Fetch,
    Fetched,
    FetchKeys,
    GossipShutdown,
    HintsKept,
    KeysFetched,
    MayForget,
    NodeUp,
    Ping,
    PingRequest,
    Prepare,
    Promise,
    RangesHeld,
    ReadRequest,
    Reconnect,
    Reconnected,
    RepairRequest,
    ReplicaBusy,
    RingIs,
    RingResponse,
    StartRepair,
    StillKept,
    Store,
    Stored,
    TransferProbe,
    TransferQueued,
    WhichRing,
    WhoIsDead,
    WriteRequest,
)
from algorithms.without_tcp import ConnectionReset
from tui.drawing.glyphs import Kind
from tui.systems.display import Label
from tui.systems.ring.words import command_words

KINDS: dict[type[Record], Kind] = {
    ReadRequest: Kind.CLIENT, WriteRequest: Kind.CLIENT, ChangeRequest: Kind.CLIENT, RingResponse: Kind.ANSWER,
    Store: Kind.STORE, Stored: Kind.STORED, Fetch: Kind.FETCH, Fetched: Kind.FETCHED,
    Compare: Kind.COMPARE, Differ: Kind.COMPARE, FetchKeys: Kind.KEYS, KeysFetched: Kind.KEYS,
    MayForget: Kind.COMPARE, StillKept: Kind.COMPARE, RepairRequest: Kind.CLIENT, StartRepair: Kind.COMPARE,
    RingIs: Kind.TABLE, WhichRing: Kind.TABLE, RangesHeld: Kind.TABLE, HintsKept: Kind.TABLE,
    WhoIsDead: Kind.TABLE, DeadNodes: Kind.TABLE,
    Prepare: Kind.PROPOSAL, Accept: Kind.PROPOSAL, Promise: Kind.AGREEMENT, Accepted: Kind.AGREEMENT,
    Ping: Kind.PING, PingRequest: Kind.PING, Ack: Kind.PING, ClientPing: Kind.PING, ClientAck: Kind.PING,
    ReplicaBusy: Kind.PING, CommitLogSyncDue: Kind.PING, CommitLogSynced: Kind.PING,
    TransferProbe: Kind.PING,
    TransferQueued: Kind.PING,
    Reconnect: Kind.PING, Reconnected: Kind.PING, GossipShutdown: Kind.PING, NodeUp: Kind.PING,
    ConnectionReset: Kind.REFUSAL, Disconnected: Kind.REFUSAL,
}  # fmt: skip


def ring_kind(message: Record) -> Kind:
    """The kind of a message in `KINDS`."""
    if isinstance(message, Store) and message.hint_for:
        return Kind.HINT
    refused = isinstance(message, Promise | Accepted) and not message.granted
    return Kind.REFUSAL if refused else KINDS[type(message)]


def ring_words(message: Record) -> str:
    """A message in a few words; empty if its name says enough."""
    match message:
        case ReadRequest(key=key):
            return f"get {key}"
        case WriteRequest(key=key, version=version):
            return f"delete {key}" if version.deleted else f"put {key}"
        case ChangeRequest(change=change):
            return command_words(change)
        case RingResponse(status=status):
            return status
        case ReplicaBusy():
            return "busy"
        case ClientAck():
            return "is up"
        case ConnectionReset():
            return "connection reset"
        case Store(key=key, hint_for=hint_for):
            return f"store {key} for {hint_for}" if hint_for else f"store {key}"
        case Stored(key=key):
            return f"stored {key}"
        case Fetch(key=key):
            return f"fetch {key}"
        case Fetched(key=key, versions=versions):
            return f"{key}: {counted(len(versions.siblings), 'version')}"
        case _:
            return _range_words(message) or _failure_words(message) or _ring_words(message)


def _range_words(message: Record) -> str:
    """Messages with which nodes maintain and compare their data."""
    match message:
        case CommitLogSyncDue() | CommitLogSynced():
            return "sync commit log"
        case RepairRequest() | StartRepair():
            return "repair"
        case Compare(paths=paths):
            return f"compare {counted(len(paths), 'digest')}"
        case Differ(paths=paths, keys=keys):
            differs = counted(len(keys), "key") if keys else counted(len(paths), "digest")
            verb = "differs" if len(keys or paths) == 1 else "differ"
            return f"{differs} {verb}" if paths or keys else "all equal"
        case FetchKeys(wanted=wanted, keys=keys):
            return f"wants {counted(len(wanted), 'key')}" + (f", brings {len(keys)}" if keys else "")
        case KeysFetched(keys=keys):
            return counted(len(keys), "key")
        case MayForget(keys=keys):
            return f"forget {counted(len(keys), 'deleted key')}?"
        case StillKept(keys=keys):
            return f"keeps {counted(len(keys), 'key')} of them" if keys else "keeps none of them"
        case _:
            return ""


def _failure_words(message: Record) -> str:
    """Messages about who is alive."""
    match message:
        case Ping() | ClientPing():
            return "ping"
        case PingRequest(target=target):
            return f"ping {target} for me"
        case Ack(node=node):
            return f"{node} is alive"
        case Reconnect(channel=channel):
            return f"connect ({channel})"
        case Reconnected(channel=channel):
            return f"connected ({channel})"
        case Disconnected(cause=cause):
            return f"connection {cause}"
        case GossipShutdown():
            return "shuts down"
        case NodeUp(node=node):
            return f"{node} is up"
        case WhoIsDead():
            return "who is dead?"
        case DeadNodes(nodes=nodes):
            return f"dead: {' '.join(nodes) or 'nobody'}"
        case _:
            return ""


def _ring_words(message: Record) -> str:
    """Messages about membership."""
    match message:
        case RingIs(ring=ring):
            return f"epoch {ring.epoch}"
        case WhichRing(epoch=epoch):
            return f"newer than {epoch}?"
        case RangesHeld(epoch=epoch):
            return f"holds all of epoch {epoch}"
        case HintsKept(is_over=is_over):
            return "hints passed on" if is_over else "still has hints"
        case Prepare(epoch=epoch, ballot=ballot):
            return f"prepare epoch {epoch}, {ballot.round}.{ballot.proposer}"
        case Promise(epoch=epoch, granted=granted):
            return f"{'promises' if granted else 'rejects'} epoch {epoch}"
        case Accept(ring=ring):
            return f"accept epoch {ring.epoch}"
        case Accepted(epoch=epoch, granted=granted):
            return f"{'accepts' if granted else 'rejects'} epoch {epoch}"
        case _:
            return ""


MESSAGES = {message_type: Label(ring_kind, ring_words) for message_type in KINDS}
# A repair begins with a routine comparison, and is worth watching. The helpers' pings go on as long as a node is dead.
MESSAGES |= dict.fromkeys((Compare, Differ), Label(ring_kind, ring_words, quiet=False))
MESSAGES[PingRequest] = Label(ring_kind, ring_words, quiet=True)
