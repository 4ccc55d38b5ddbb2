"""What the keeper's messages say: those of Zab, those that servers pass to their leader, and those of clients."""

from algorithms.channels.segment import Fragment, Segment
from algorithms.connections import Disconnected
from algorithms.keeper import commands, forwarding
from algorithms.keeper import messages as keeper
from algorithms.keeper.errors import Error
from algorithms.keeper.status import Status, StatusRequest
from algorithms.keeper.zab import messages as zab
from algorithms.keeper.zxid import zxid_of
from algorithms.machine import Record, counted
from playground.system_api import Saying, Sayings, few, literal, shortened_name
from playground.systems.keeper.lookup import zxid_words
from playground.systems.keeper.narration.abbreviations import session_words, short_name, short_path, txn_words
from playground.systems.servers import CONNECTIONS

# ---------------------------------------------------------------- Zab


def _notification(message: zab.Notification) -> str:
    if message.vote is None:
        return "Who leads?"
    if message.role == "looking":
        return f"I vote for {message.vote.leader}, which has {zxid_words(message.vote.zxid)}."
    return "I lead already." if message.role == "leading" else f"My leader is {message.vote.leader}."


def _ack_epoch(ack: zab.AckEpoch) -> str:
    return "Agreed. Send me a snapshot." if ack.whole else f"Agreed. My log ends at {zxid_words(ack.zxid)}."


def _transaction(transaction: zab.Transaction) -> str:
    return f"{zxid_words(transaction.zxid)}: {txn_words(transaction.txn)}"


def _empty(segment: Segment) -> str:
    if segment.reset:
        return "There is no such connection."
    return "Have my packets arrived?" if segment.asks else "Your packet has arrived."


ZAB: Sayings = {
    zab.Notification: Saying(
        _notification, short=lambda it: f"{it.vote.leader} has {zxid_words(it.vote.zxid)}" if it.vote else ""
    ),
    zab.FollowerInfo: Saying(
        lambda it: f"Let me {'observe' if it.observes else 'follow'}. I know epoch {it.accepted_epoch}.", asks=True
    ),
    zab.LeaderInfo: Saying("Follow me in epoch {epoch}.", asks=True, answers=True, short="I begin epoch {epoch}"),
    zab.AckEpoch: Saying(_ack_epoch, answers=True),
    zab.Diff: Saying(
        lambda it: f"Store {counted(len(it.transactions), 'transaction')}." if it.transactions else "You lack nothing.",
        short=lambda it: txn_words(it.transactions[0].txn) if len(it.transactions) == 1 else "",
    ),
    zab.Trunc: Saying(
        lambda it: f"Drop everything after {zxid_words(it.zxid)}.",
        short=lambda it: f"drop all after {zxid_words(it.zxid)}",
    ),
    zab.Snap: Saying(lambda it: f"Take my snapshot up to {zxid_words(it.zxid)}."),
    zab.NewLeader: Saying("Epoch {epoch} begins with this history.", asks=True),
    zab.AckNewLeader: Saying("I have the history of epoch {epoch}.", answers=True),
    zab.UpToDate: Saying("You are up to date. Serve clients."),
    zab.Propose: Saying(
        lambda it: f"Store {_transaction(it.transaction)}.", asks=True, short=lambda it: txn_words(it.transaction.txn)
    ),
    zab.Ack: Saying(
        lambda it: f"I have stored up to {zxid_words(it.zxid)}.",
        answers=True,
        short=lambda it: f"I have {zxid_words(it.zxid)}",
    ),
    zab.Commit: Saying(lambda it: f"Commit up to {zxid_words(it.zxid)}.", short=lambda it: zxid_words(it.zxid)),
    zab.Inform: Saying(lambda it: f"Apply {_transaction(it.transaction)}."),
    zab.Ping: Saying("I still lead.", asks=True, routine=True),
    zab.Pong: Saying("I am alive.", answers=True, routine=True),
    zab.Durable: Saying("My disk has the {what}.", routine=True),
    zab.PeerSegment: Saying(lambda it: _empty(it.segment), routine=lambda it: not it.segment.reset),
    Segment: Saying(_empty, routine=lambda it: not it.reset),
    Fragment: Saying("Here are {size:,} bytes of a long message."),
}

# ---------------------------------------------------------------- clients

OPERATIONS: dict[type[Record], str] = {
    commands.Create: "Create {path}.",
    commands.Delete: "Delete {path}.",
    commands.SetData: "Set {path} to {data}.",
    commands.SetAcl: "Change who may use {path}.",
    commands.Multi: "Do all of these, or none.",
    commands.GetData: "What is in {path}?",
    commands.Exists: "Does {path} exist?",
    commands.GetStat: "Describe {path}.",
    commands.GetChildren: "List {path}.",
    commands.GetAcl: "Who may use {path}?",
    commands.Sync: "Bring my view up to date.",
    commands.AddWatch: "Watch {path} for me.",
    commands.RemoveWatches: "Stop watching {path}.",
    commands.RemoveWatchesOfKinds: "Stop watching {path}.",
    commands.CheckWatches: "Do I watch {path}?",
    commands.AddAuth: "Here are my credentials.",
    commands.CloseSession: "End my session.",
    commands.MultiRead: "Read these znodes at once.",
    commands.GetAllChildrenNumber: "Count the znodes below {path}.",
    commands.GetEphemerals: "List my ephemeral znodes.",
    commands.WhoAmI: "Who am I to you?",
}
FAREWELLS = {
    "expired": "Your session has expired.",
    "moved": "Your session has moved elsewhere.",
    "quorum": "I have no quorum. Go elsewhere.",
    "quorum is back": "The quorum is back. Connect again.",
}


def _operation(request: keeper.ClientRequest | forwarding.ForwardedRequest) -> str:
    operation = request.operation
    path = short_path(getattr(operation, "path", ""))
    phrase = OPERATIONS[type(operation)].format(path=path, data=literal(getattr(operation, "data", "")))
    if (version := getattr(operation, "version", -1)) >= 0:
        return f"{phrase.removesuffix('.')} if at version {version}."
    return f"{phrase} Watch it." if getattr(operation, "watch", False) else phrase


def _reply(reply: keeper.Reply) -> str:
    if reply.error is not Error.OK:
        return f"No: {reply.error.meaning}."
    match reply.result:
        case keeper.Created(path=path):
            return f"I created {short_path(path)}."
        case keeper.DataIs(data=data):
            return f"It holds {literal(data)}."
        case keeper.StatIs(stat=stat):
            return f"It is at version {stat.version}."
        case keeper.ChildrenAre(names) | keeper.PathsAre(names):
            return f"I found {few(map(short_name, names), 'znode')}."
        case keeper.NumberIs(number):
            return f"I found {counted(number, 'znode')}."
        case _:
            return "It does not exist." if reply.is_missing else "Done."


def _session(session_id: int) -> str:
    return f"session {session_words(session_id)}"


def _connected(response: keeper.ConnectResponse) -> str:
    if response.refused:
        return f"No: {response.refused}."
    if response.read_only:
        return "You are connected, but may only read."
    return f"You have {_session(response.session_id)}." if response.session_id else FAREWELLS["expired"]


def _token(number: int) -> str:
    return f"token {zxid_words(zxid_of(number))}"


def _resource(response: keeper.ResourceResponse) -> str:
    if response.rejected:
        return f"No: I have seen {_token(response.token)}."
    return f"It now holds {literal(response.value)}."


SAYINGS: Sayings = {
    **ZAB,
    Disconnected: CONNECTIONS[Disconnected],
    # The leader answers most of these with a proposal to all, which is no reply.
    forwarding.ForwardedRequest: Saying(_operation),
    forwarding.OpenSession: Saying("Open a session for {client}."),
    forwarding.CloseSessionRequest: Saying(lambda it: f"End {_session(it.session_id)}."),
    forwarding.Revalidate: Saying(lambda it: f"Is {_session(it.session_id)} still valid?", asks=True),
    forwarding.Revalidated: Saying(
        lambda it: f"That session is {'still' if it.timeout else 'not'} valid.", answers=True
    ),
    forwarding.Touched: Saying(
        lambda it: f"I have heard from {counted(len(it.session_ids), 'session')}.", routine=True
    ),
    forwarding.MovedAway: Saying(lambda it: f"Another server has {_session(it.session_id)} now."),
    forwarding.Synced: Saying("You have all earlier writes now.", answers=True),
    keeper.ConnectRequest: Saying(
        lambda it: f"Let me resume {_session(it.session_id)}." if it.session_id else "Give me a session.", asks=True
    ),
    keeper.ConnectResponse: Saying(_connected, answers=True),
    keeper.ClientRequest: Saying(_operation, asks=True),
    keeper.Reply: Saying(_reply, answers=True),
    keeper.SetWatches: Saying(lambda it: f"Set my {counted(len(it.watches), 'watch', 'watches')} again."),
    keeper.WatchEvent: Saying(
        lambda it: f"News of {short_path(it.path)}: {it.event.value}.", short=lambda it: short_path(it.path)
    ),
    keeper.Ping: Saying("I am alive.", asks=True, routine=True),
    keeper.Pong: Saying("I hear you.", answers=True, routine=True),
    keeper.Gone: Saying(lambda it: FAREWELLS.get(it.why, f"I hang up: {it.why}.")),
    StatusRequest: Saying("Do you serve clients?", asks=True),
    Status: Saying(lambda it: f"I serve, as {it.mode}." if it.mode else "I do not serve now.", answers=True),
    keeper.WriteResource: Saying(
        lambda it: f"Set {shortened_name(it.name)} to {literal(it.value)}, with {_token(it.token)}.", asks=True
    ),
    keeper.ReadResource: Saying(lambda it: f"What is in {shortened_name(it.name)}?", asks=True),
    keeper.ResourceResponse: Saying(_resource, answers=True),
}
