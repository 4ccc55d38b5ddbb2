"""What the ring's messages say. "Ring 3" is the table of epoch 3."""

from typing import assert_never

from algorithms.machine import counted
from algorithms.ring import messages as ring
from algorithms.ring.commands import AddNode, RemoveNode, SetWeight
from algorithms.ring.table import Ring, names_of
from algorithms.ring.versions import Chunk, Manifest, Version, Versions
from playground.system_api import Saying, Sayings, few, literal, shortened_name
from playground.systems.servers import CONNECTIONS
from playground.systems.store import LISTING, NO_VALUE

# ---------------------------------------------------------------- reads and writes


def _value(version: Version) -> str:
    match version.value:
        case _ if version.deleted:
            return "a tombstone"
        case Chunk(size=size):
            return counted(size, "byte")
        case Manifest(chunks=chunks):
            return f"a list of {counted(len(chunks), 'chunk')}"
        case value:
            return literal(value)


def _values(versions: Versions) -> str:
    return few(map(_value, versions.siblings), "version") if versions.siblings else "nothing"


def _write(request: ring.WriteRequest) -> str:
    key = shortened_name(request.key)
    return f"Delete {key}." if request.version.deleted else f"Set {key} to {_value(request.version)}."


def _response(response: ring.RingResponse) -> str:
    if response.status == "ok" and response.versions.siblings:
        return f"I found {_values(response.versions)}."
    if response.status == "ok":
        return NO_VALUE if response.versions == Versions() else "Done."
    reason = response.reason.removeprefix(f"{response.error}: ")
    return f"{'No' if response.status == 'refused' else 'Unsure'}: {reason}."


def _store(request: ring.Store) -> str:
    if request.hint_for:
        return f"Keep {shortened_name(request.key)} as a hint for {request.hint_for}."
    return f"Store {_values(request.versions)} in {shortened_name(request.key)}."


# ---------------------------------------------------------------- comparing and moving keys


def _differ(answer: ring.Differ) -> str:
    if answer.opened:
        return "No. See my group hashes."
    if not answer.leaves:
        return "Yes, my hashes are the same."
    if not answer.keys:
        return "No. I have no keys there."
    return "No. See my key hash." if len(answer.keys) == 1 else f"No. See my {len(answer.keys)} key hashes."


def _fetch_keys(request: ring.FetchKeys) -> str:
    offer = f"Store {few(request.keys, 'key')}."
    demand = f"Send me {few(request.wanted, 'key')}."
    if request.keys and request.wanted:
        return f"{offer} {demand}"
    return offer if request.keys else demand


def _keys_fetched(answer: ring.KeysFetched) -> str:
    return f"Here you have {few(answer.keys, 'key')}." if answer.keys else "Done; I send no keys."


def _still_kept(answer: ring.StillKept) -> str:
    return f"I still hold {few(answer.keys, 'key')}." if answer.keys else "I need no such tombstones."


# ---------------------------------------------------------------- the members


def _change(request: ring.ChangeRequest) -> str:
    match request.change:
        case AddNode(node):
            return f"Add {node} to the ring."
        case RemoveNode(node, force):
            return f"Remove {node} {'by force' if force else 'from the ring'}."
        case SetWeight(node, weight):
            return f"Give {node} the weight {weight:g}."
        case _:
            assert_never(request.change)


def _table(table: Ring) -> str:
    """`ring epoch 2: n3 will leave`."""
    if not table.coming:
        return f"ring epoch {table.epoch}, with {counted(len(table.members), 'member')}"
    moves = {
        "leave": [name for name in table.names if name not in names_of(table.coming)],
        "join": [name for name in names_of(table.coming) if name not in table.names],
    }
    changes = [f"{few(names, 'node')} will {verb}" for verb, names in moves.items() if names]
    return f"ring epoch {table.epoch}: {', '.join(changes) or 'the shares change'}"


def _hints_kept(message: ring.HintsKept) -> str:
    return "I have passed on all my hints." if message.is_over else "Wait: I still have hints to deliver."


def _vote(answer: ring.Promise | ring.Accepted) -> str:
    if not answer.granted:
        return f"No: I promised {answer.promised.proposer}."
    if isinstance(answer, ring.Accepted):
        return f"I accept ring epoch {answer.epoch}."
    if answer.accepted and answer.accepted_ballot:
        return f"Yes, but I accepted {answer.accepted_ballot.proposer}'s proposal."
    return "Yes. I will refuse older proposals."


def _gossip(news: tuple[ring.Status, ...]) -> str:
    """The worst news, as a further sentence. That a node is alive is left out, as most news says only that."""
    if dead := sorted({update.node for update in news if update.status == "dead"}):
        return f" I consider {few(dead, 'node')} dead."
    suspected = sorted({update.node for update in news if update.status == "suspected"})
    return f" I suspect {few(suspected, 'node')}." if suspected else ""


def _relayed_ack(ack: ring.Ack, sender: str) -> str:
    return "" if ack.node == sender else f"{ack.node} has responded to me: it is alive.{_gossip(ack.news)}"


SAYINGS: Sayings = {
    **CONNECTIONS,
    **LISTING,
    ring.ReadRequest: Saying(lambda it: f"What is {shortened_name(it.key)}?", asks=True),
    ring.WriteRequest: Saying(_write, asks=True),
    ring.ChangeRequest: Saying(_change, asks=True),
    ring.RepairRequest: Saying(lambda it: f"Repair {few(it.nodes, 'node')}.", asks=True),
    ring.RingResponse: Saying(_response, answers=True),
    ring.ClientPing: Saying("Are you alive?", asks=True, routine=True),
    ring.ClientAck: Saying("I am alive.", answers=True, routine=True),
    ring.Store: Saying(_store, asks=True),
    ring.Stored: Saying(lambda it: f"I have stored {shortened_name(it.key)}.", answers=True),
    ring.Fetch: Saying(lambda it: f"What do you have in {shortened_name(it.key)}?", asks=True),
    ring.Fetched: Saying(lambda it: f"I have {_values(it.versions)} in {shortened_name(it.key)}.", answers=True),
    ring.StartRepair: Saying("Compare your keys with the others."),
    ring.Compare: Saying(
        lambda it: "Do our hashes of this range match?" if it.span else "Do the hashes of our keys match?",
        asks=True,
        routine=lambda it: it.span is None,
    ),
    ring.Differ: Saying(_differ, answers=True, routine=lambda it: not it.opened and not it.leaves),
    ring.FetchKeys: Saying(_fetch_keys, asks=True),
    ring.KeysFetched: Saying(_keys_fetched, answers=True),
    ring.MayForget: Saying(lambda it: f"May I drop {counted(len(it.keys), 'tombstone')}?", asks=True),
    ring.StillKept: Saying(_still_kept, answers=True),
    ring.WhichRing: Saying("I have ring epoch {epoch}. Send me yours.", asks=True),
    ring.RingIs: Saying(lambda it: f"Use {_table(it.ring)}.", answers=True),
    ring.Prepare: Saying("May I propose ring epoch {epoch}?", asks=True),
    ring.Promise: Saying(_vote, answers=True),
    ring.Accept: Saying(lambda it: f"Accept {_table(it.ring)}.", asks=True),
    ring.Accepted: Saying(_vote, answers=True),
    ring.RangesHeld: Saying("I have all my new keys for epoch {epoch}."),
    ring.ReplicaBusy: Saying("I am busy."),
    ring.TransferProbe: Saying("Are you still transferring data?"),
    ring.TransferQueued: Saying("I am still transferring data."),
    ring.HintsKept: Saying(_hints_kept),
    ring.Ping: Saying(lambda it: f"Are you alive?{_gossip(it.news)}", asks=True, routine=True),
    # The helper answers only if the target does, and then with the same message. So that cannot say "I".
    ring.PingRequest: Saying(lambda it: f"Ping {it.target} for me.{_gossip(it.news)}"),
    ring.Ack: Saying(lambda it: f"Yes, alive.{_gossip(it.news)}", answers=True, routine=True, relayed=_relayed_ack),
    ring.WhoIsDead: Saying("Which nodes are dead?", asks=True),
    ring.DeadNodes: Saying(lambda it: f"I consider {few(sorted(it.nodes), 'node', 3)} dead.", answers=True),
    ring.CommitLogSyncDue: Saying("My commit log is due for a sync.", routine=True),
    ring.CommitLogSynced: Saying("My commit log is synced.", routine=True),
    ring.Reconnect: Saying("Let me connect again.", asks=True, routine=True),
    ring.Reconnected: Saying("We are connected again.", answers=True),
    ring.GossipShutdown: Saying("I am shutting down."),
    ring.NodeUp: Saying("{node} is back."),
}
