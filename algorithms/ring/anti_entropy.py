"""Anti-entropy: two nodes compare what they hold by Merkle trees, and exchange what differs (Dynamo 4.7).

Replicas do this in rounds, one peer after the other, so that a write reaches all owners even if every hint and repair
for it was lost. Equal replicas exchange two small messages in a round. Range transfers use the same exchange.

The node that starts an exchange drives it and keeps its state. The peer answers each question from the message alone,
so it has nothing to clean up when questions stop coming. When an exchange is done, everything that the peer held is on
this node's disk, and everything that was offered is on the peer's, except for keys that were deleted and forgotten.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import islice

from algorithms.ring import commit_log, rules
from algorithms.ring.exchange import Exchange, Purpose
from algorithms.ring.merkle import LEAVES, ROOT, SMALL, Tree, children
from algorithms.ring.messages import (
    UNAVAILABLE,
    Compare,
    Differ,
    FetchKeys,
    KeysFetched,
    RepairRequest,
    RingResponse,
    StartRepair,
    TransferProbe,
    TransferQueued,
)
from algorithms.ring.ownership import tree_of
from algorithms.ring.state import State
from algorithms.ring.table import Span
from algorithms.ring.versions import NOTHING, Versions, weight
from algorithms.units import SECOND

MAX_KEYS = 500
"""The most keys that one message asks for or carries."""
PROBES = 2
"""The unanswered probes after which a transfer fails. One would miss data that is between the two servers' queues."""

# ---------------------------------------------------------------- rounds


class Repair:
    """The purpose of comparing two replicas in a round."""

    pull = False
    rate = 0

    def took(self, state: State, keys: int, size: int) -> None:
        """Count the keys."""
        state.repaired += keys

    def done(self, state: State, exchange: Exchange[State]) -> None:
        """Both replicas hold the same now."""
        if exchange.step > 1:
            state.explain(rules.ANTI_ENTROPY, peer=exchange.peer)

    def failed(self, state: State, exchange: Exchange[State], reason: str) -> None:
        """A later round compares with this peer again."""


REPAIR = Repair()


def start(state: State) -> None:
    """Set the first timer to a random time, so that the nodes do not all compare at once."""
    if state.settings.anti_entropy:
        state.set_timer("anti_entropy", 0, state.settings.anti_entropy_interval)


def round(state: State) -> None:
    """Compare with the next peer that shares ranges with this node and seems to be alive."""
    state.set_timer("anti_entropy", state.settings.anti_entropy_interval)
    # A node that was restored from a keyframe has a copy of `REPAIR`, so only the type tells.
    busy = state.exchanges and any(isinstance(exchange.purpose, Repair) for exchange in state.exchanges.values())
    peers = () if busy else state.partners
    for _ in peers:
        state.rotation += 1
        peer = peers[state.rotation % len(peers)]
        if state.is_alive(peer):
            begin(state, peer, None, REPAIR)
            return


# ---------------------------------------------------------------- an operator's repair


class RequestedRepair(Repair):
    """The purpose of a comparison that no round would make up for."""

    def failed(self, state: State, exchange: Exchange[State], reason: str) -> None:
        """Begin again: Cassandra's repair outlasts lost packets, and fails when the peer is convicted."""
        if exchange.peer in state.partners and state.is_alive(exchange.peer):
            begin(state, exchange.peer, None, self)


def repair_request(state: State, source: str, message: RepairRequest) -> None:
    """Start a repair on the named members. Like `nodetool repair`, it is refused while a replica counts as dead."""
    members = state.ring.names
    if dead := [name for name in members if not state.is_alive(name)]:
        status = "refused"
        reason = f"{UNAVAILABLE}: a repair needs every replica, and {dead[0]} does not answer"
    else:
        status = "ok"
        reason = ""
        for node in members:
            if node in message.nodes:
                state.send(node, StartRepair())
    state.send(source, RingResponse(message.client_id, message.sequence, status, NOTHING, reason, state.ring.everyone))


def start_repair(state: State, source: str, message: StartRepair) -> None:
    """Compare with all peers that share ranges with this node."""
    for peer in state.partners:
        begin(state, peer, None, RequestedRepair())


# ---------------------------------------------------------------- the node that asks


def begin(state: State, peer: str, span: Span | None, purpose: Purpose[State]) -> None:
    """Start an exchange of the keys in `span`, or without one, of the keys that both nodes own."""
    state.exchange_count += 1
    exchange = Exchange(state.exchange_count, peer, span, purpose, _tree(state, peer, span))
    state.exchanges[exchange.number] = exchange
    _compare(state, exchange, (ROOT,))


def _tree(state: State, peer: str, span: Span | None) -> Tree:
    if span is None:
        return state.ownership.tree_with(peer)
    return tree_of(state.storage, state.storage.keys_in(span))


def _compare(state: State, exchange: Exchange[State], paths: tuple[int, ...]) -> None:
    digests = tuple(map(exchange.tree.digest, paths))
    state.send(exchange.peer, Compare(state.ring.epoch, exchange.number, exchange.ask(), exchange.span, paths, digests))
    _set_timeout(state, exchange)


def differ(state: State, source: str, message: Differ) -> None:
    """Compare the children of the nodes that differ; from small subtrees, note the keys to exchange."""
    exchange = state.exchanges.get(message.exchange)
    if exchange is None or not exchange.take(source, message.step):
        return
    exchange.unheard.update(dict.fromkeys(message.unheard))
    if not message.opened and not message.leaves:
        resume(state, exchange.number)
        return
    theirs = dict(zip(message.keys, message.key_digests, strict=True))
    ours = {key: digest for path in message.leaves for key, digest in exchange.tree.under(path)}
    exchange.wanted += [key for key, digest in theirs.items() if ours.get(key) != digest]
    if not exchange.purpose.pull:
        exchange.offered += [key for key, digest in ours.items() if theirs.get(key) != digest]
    digests = dict(zip(message.paths, message.digests, strict=True))
    every = (child for path in message.opened for child in children(path))
    deeper = tuple(child for child in every if exchange.tree.digest(child) != digests.get(child, 0))
    if deeper:
        _compare(state, exchange, deeper)
    else:
        resume(state, exchange.number)


def resume(state: State, number: int) -> None:
    """Ask for the next keys and offer the next ones. If none are left, the exchange is done."""
    exchange = state.exchanges.get(number)
    if exchange is None:
        return
    if not exchange.wanted and not exchange.offered:
        _cancel_timers(state, exchange)
        del state.exchanges[number]
        state.exchanges_done += 1
        exchange.purpose.done(state, exchange)
        return
    wanted = tuple(islice(exchange.wanted, MAX_KEYS))
    keys = _as_many_as_fit(state, exchange.offered)
    for _ in keys:
        exchange.offered.popleft()
    versions = tuple(state.storage.get(key) for key in keys)
    state.send(exchange.peer, FetchKeys(state.ring.epoch, number, exchange.ask(), wanted, keys, versions))
    exchange.asked_at = state.now
    if state.settings.transfers_queue:
        exchange.probes_left = PROBES
    _set_timeout(state, exchange)


def keys_fetched(state: State, source: str, message: KeysFetched) -> None:
    """Store the keys that came, and continue when the purpose's rate allows it."""
    exchange = state.exchanges.get(message.exchange)
    if exchange is None or not exchange.take(source, message.step):
        return
    for _ in message.keys:
        exchange.wanted.popleft()
    size = _store(state, exchange, message.keys, message.versions)
    if exchange.purpose.rate and size:
        state.cancel_timer(f"exchange {exchange.number}")
        pause = size * SECOND // exchange.purpose.rate
        if state.settings.transfers_queue:  # The time in the servers' queues counts towards the pause.
            pause = max(0, pause - (state.now - exchange.asked_at))
        state.set_timer(f"paced {exchange.number}", pause)
    else:
        resume(state, exchange.number)


def _store(state: State, exchange: Exchange[State], keys: tuple[str, ...], held: tuple[Versions, ...]) -> int:
    """Returns the bytes of the values that were new or newer."""
    new = size = 0
    for key, versions in zip(keys, held, strict=True):
        if state.join(key, versions):
            new += 1
            size += weight(versions)
    exchange.purpose.took(state, new, size)
    return size


def timed_out(state: State, number: int) -> None:
    """Fail an exchange whose peer has not responded, unless its data may be waiting for a server's capacity."""
    exchange = state.exchanges.get(number)
    if exchange is None:
        return
    if exchange.probes_left:
        exchange.probes_left -= 1
        for node in (exchange.peer, state.name):
            state.send_at_once(node, TransferProbe(number))
        _set_timeout(state, exchange)
        return

    del state.exchanges[number]
    exchange.purpose.failed(state, exchange, f"{exchange.peer} does not answer")


def transfer_probe(state: State, source: str, message: TransferProbe) -> None:
    """Do nothing, because the server's queue has already responded if it had a reason to."""


def transfer_queued(state: State, source: str, message: TransferQueued) -> None:
    """Keep waiting for an exchange, because one of its two servers is still working on transfers."""
    exchange = state.exchanges.get(message.exchange)
    if exchange is not None and exchange.waiting:
        exchange.probes_left = PROBES


def drop_all(state: State) -> None:
    """End all exchanges: in a new ring, other keys may matter."""
    exchanges = state.exchanges
    state.exchanges = {}
    for exchange in exchanges.values():
        _cancel_timers(state, exchange)
        exchange.purpose.failed(state, exchange, "the ring changed")


def _set_timeout(state: State, exchange: Exchange[State]) -> None:
    state.set_timer(f"exchange {exchange.number}", state.settings.exchange_timeout)


def _cancel_timers(state: State, exchange: Exchange[State]) -> None:
    state.cancel_timer(f"exchange {exchange.number}")
    state.cancel_timer(f"paced {exchange.number}")


# ---------------------------------------------------------------- the node that answers


def compare(state: State, source: str, message: Compare) -> None:
    """Answer how this node's tree differs: key by key for small subtrees, by their children for large ones."""
    tree = _tree(state, source, message.span)
    opened: list[int] = []
    leaves: list[int] = []
    for path, digest in zip(message.paths, message.digests, strict=True):
        if tree.digest(path) != digest:
            (leaves if path >= LEAVES or tree.count(path) <= SMALL else opened).append(path)
    unheard = _unheard_in(state, message.span) if state.unheard else ()
    if not opened and not leaves:
        state.send(source, Differ(message.exchange, message.step, (), (), (), (), (), (), unheard))
        return
    below = [child for path in opened for child in children(path) if tree.digest(child)]
    keys = [pair for path in leaves for pair in tree.under(path)]
    state.send(
        source,
        Differ(
            message.exchange,
            message.step,
            tuple(opened),
            tuple(below),
            tuple(tree.digest(child) for child in below),
            tuple(leaves),
            tuple(key for key, _ in keys),
            tuple(digest for _, digest in keys),
            unheard,
        ),
    )


def _unheard_in(state: State, span: Span | None) -> tuple[str, ...]:
    """The former owners from which this node lacks writes in the span. Only a range transfer, which names one, asks."""
    found = [entry.owner for entry in state.unheard if span is not None and entry.span.overlaps(span)]
    return tuple(dict.fromkeys(found))


def fetch_keys(state: State, source: str, message: FetchKeys) -> None:
    """Store the keys that were offered, and send the ones that were asked for, as many as fit into a message."""
    for key, versions in zip(message.keys, message.versions, strict=True):
        state.repaired += state.join(key, versions, is_stray=message.has_strays)
    if message.keys:
        commit_log.sync(state)  # The sender may erase a key that this node has only in its unsynced log.
    keys = _as_many_as_fit(state, message.wanted)
    state.send(source, KeysFetched(message.exchange, message.step, keys, tuple(state.storage.get(key) for key in keys)))


def _as_many_as_fit(state: State, keys: Iterable[str]) -> tuple[str, ...]:
    """The first keys whose values fill one message; at least one key, if there is any."""
    chosen: list[str] = []
    size = 0
    for key in keys:
        size += weight(state.storage.get(key))
        if chosen and (size > state.settings.transfer_chunk or len(chosen) == MAX_KEYS):
            break
        chosen.append(key)
    return tuple(chosen)
