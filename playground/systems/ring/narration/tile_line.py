"""The line of the ring's tile: the worst thing that is true of the store now. The words also serve for hash mod n."""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from functools import reduce
from operator import or_
from typing import NamedTuple

from algorithms.machine import Save, counted
from algorithms.ring.storage import PREFIX
from playground.health import Health, Response, Stage, Status, degraded, stuck, working
from playground.systems.ring.lookup import live_keys, store_of
from playground.systems.ring.movement import copies_of
from playground.systems.ring.state import MOST_COPIES, RingState
from playground.text import listed, they


class KeysByReplicaCount(NamedTuple):
    """The live keys of a store, by the number of their copies that can be used."""

    keys: int
    unreachable: int
    """The keys that no client can get from any node."""
    short: Counter[int]
    """The other keys that have too few copies, by how many they have on the side that has most."""


def ring_line(state: RingState, status: Status) -> Response:
    """The worst comes first: keys out of reach, failing writes, a move that is held up, too few copies, and a move."""
    if not state.present:
        return stuck(status.headline)
    census = _census(state)
    if census is None and state.has_offline_keys:
        return stuck("some keys have no reachable replica", "keys are unreachable")
    if census is not None and census.unreachable:
        return _unreachable(census)
    if trouble := _failing_writes(state) or _held_up(state):
        return trouble
    if census is not None and census.short:
        return _short_of_copies(state, census)
    if state.ring.coming:
        return _moving(state)
    return _at_rest(state, status, census)


def _census(state: RingState) -> KeysByReplicaCount | None:
    """None if the store is too large to count its keys at each look."""
    members = state.ring.everyone
    if sum(len(server.storage) for server in state.states.values()) > MOST_COPIES:
        return None
    stores = {name: store_of(state.world, state.service, name) for name in members if name in state.states}
    keys = live_keys(stores.values(), state.settings).keys()
    if any(_may_have_other_keys(state, name, keys) for name in members if name not in stores):
        keys = live_keys([state.stores[name] for name in members], state.settings).keys()
    unreached = _unreached(state)
    if not (state.missing or state.keys_short_of_copies or unreached):
        return KeysByReplicaCount(len(keys), 0, Counter())  # A write in flight is not a problem.

    def copies_on(nodes: Iterable[str]) -> Counter[str]:
        counts = Counter[str]()
        for name in nodes:
            counts.update(keys & stores[name].copies)
        return counts

    by_side = [copies_on(side) for side in state.sides if not unreached.issuperset(side)]
    best = reduce(or_, by_side)  # The union of counters has the larger count.
    wanted = _copies_wanted(state)
    short = Counter({copies: count for copies, count in Counter(best.values()).items() if copies < wanted})
    return KeysByReplicaCount(len(keys), len(keys) - len(best), short)


def _may_have_other_keys(state: RingState, node: str, keys: Collection[str]) -> bool:
    """Whether the disk of a node that is down names a key besides these. Reading its values takes much longer."""
    disk = state.world.node(node).disk
    cells = [cell for service, cell in disk.durable.cells if service == state.service]
    cells += [write.cell for service, write in disk.unsynced() if service == state.service and type(write) is Save]
    return any(cell.startswith(PREFIX) and cell.removeprefix(PREFIX) not in keys for cell in cells)


def _unreached(state: RingState) -> set[str]:
    """The running members to which no client can talk. If that is all of them, the trouble is the clients' own."""
    running = {name for side in state.sides for name in side}
    unreached = set(running)
    for client in state.servers.clients:
        unreached.difference_update(state.servers.reached(client, unreached))
    return set() if unreached == running else unreached


def _copies_wanted(state: RingState) -> int:
    return int(min(state.settings.n, len(state.ring.members)))


def _keys_have(count: int) -> str:
    return f"{counted(count, 'key')} {'has' if count == 1 else 'have'}"


def _unreachable(census: KeysByReplicaCount) -> Response:
    count = census.unreachable
    verb = "has" if count == 1 else "have"
    return stuck(
        f"{count:,} of {counted(census.keys, 'key')} {verb} no reachable replica",
        f"{_keys_have(count)} no reachable replica",
        f"{counted(count, 'key')} unreachable",
        f"{counted(count, 'key')} offline",
    )


def _failing_writes(state: RingState) -> Response | None:
    full = state.servers.full(state.ring.everyone)
    if state.missing_quorum is None:
        return _full_disks(full) if full else None
    needed = state.settings.w
    able = max(len(set(side).difference(full)) for side in state.sides)
    if able < needed:
        return stuck(
            f"no writes: {counted(able, 'node')} writable, {needed} required",
            f"no writes: {able} of {needed} required nodes",
            "no write quorum",
        )
    return stuck(
        f"some keys lack the {counted(needed, 'replica')} that a write needs",
        "some keys have no write quorum",
        "some writes will fail",
    )


def _full_disks(nodes: Sequence[str]) -> Response:
    if len(nodes) == 1:
        return stuck(f"the disk of {listed(nodes)} is full", "1 disk is full")
    return stuck(f"the disks of {listed(nodes, 3)} are full", f"{len(nodes)} disks are full")


def _held_up(state: RingState) -> Response | None:
    """A move can be held up although every copy has arrived, since a missing node may have newer writes."""
    blocked = state.blocked_move
    if blocked is None:
        return None
    awaited = listed(blocked.awaited, 3)
    return stuck(
        f"rebalancing is waiting for {state.servers.awaited(blocked.awaited)}",
        f"rebalancing is waiting for {awaited}",
        f"move blocked by {awaited}",
        "rebalance is blocked",
    )


def _short_of_copies(state: RingState, census: KeysByReplicaCount) -> Response:
    """It says how many copies are left, since a count of missing ones reads as lost data."""
    fewest = min(census.short)
    most = max(census.short)
    left = f"{fewest}" if fewest == most else f"{fewest}-{most}"
    noun = "replica" if most == 1 else "replicas"
    count = census.short.total()
    fact = f"{_keys_have(count)} {left} of {_copies_wanted(state)} replicas"
    keys = counted(count, "key")
    if state.is_split:  # The count of replicas is that of each key's best side, so it needs its prefix.
        wordings = [f"split: {fact}", f"{keys}: no side has all replicas", f"{keys} under-replicated"]
    else:
        wordings = [f"{fact}: {state.servers.absence(state.missing)}"] if state.missing else []
        wordings += fact, f"{_keys_have(count)} {left} {noun}", f"{keys}: {left}/{_copies_wanted(state)} replicas"
    wordings.append("keys under-replicated")
    if state.ring.coming or (not state.missing and (state.settings.anti_entropy or state.deliverable_hints)):
        return working(*wordings)
    return degraded(*wordings) if state.missing else stuck(*wordings)


def _moving(state: RingState) -> Response:
    arrived, total = state.copies
    if not total:
        return working("membership is changing")
    count = f"{arrived:,} of {total:,}"
    return working(f"{count} replicas moved", f"{arrived}/{total} replicas moved", "rebalancing")


def _at_rest(state: RingState, status: Status, census: KeysByReplicaCount | None) -> Response:
    """No key is known to lack a copy, and none moves."""
    if state.missing:
        return degraded(state.servers.absence(state.missing), status.headline)
    if state.servers.cuts(state.present):
        link = state.servers.broken_link(state.present)
        return degraded(f"{link}, but the store is available", f"available, although {link}", "up despite a cut link")
    if state.deliverable_hints:
        targets = state.targets(state.deliverable_hints)
        return working(
            f"{they(targets, 'is', 'are', 3)} receiving missed writes",
            f"{they(targets, 'is', 'are', 3)} catching up",
            "nodes are catching up",
        )
    if status.health is not Health.OK:
        wordings = _as_phrase(state, status.sentence), status.headline
        return working(*wordings) if status.episode else stuck(*wordings)
    if status.episode:
        return working("membership is changing")
    return Response(Stage.DONE, _all_well(state, census), status.offer)


def _as_phrase(state: RingState, sentence: str) -> str:
    """Without its full stop, and without its capital unless that belongs to a machine's name."""
    phrase = sentence.removesuffix(".")
    if phrase.partition(" ")[0] in state.world.names:
        return phrase
    return phrase[:1].lower() + phrase[1:]


def _all_well(state: RingState, census: KeysByReplicaCount | None) -> tuple[str, ...]:
    if census is None:
        return (f"all {len(state.present)} nodes are up",)
    if not census.keys:
        return ("no keys are stored",)
    copies = copies_of(_copies_wanted(state))
    if census.keys == 1:
        return (f"1 key has {copies}",)
    every_key = "both keys" if census.keys == 2 else f"all {census.keys:,} keys"
    return f"{every_key} have {copies}", f"{copies} of each key", f"{copies} per key"
