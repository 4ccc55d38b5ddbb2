"""The ring's races, for the profile `rounds`.

Three replicas and three ways to repair them hide the loss of any one copy. So each race writes a key of its own, and
lets only those copies come about whose fate one rule of the protocol decides.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from algorithms import kv
from algorithms.placement.ring import Member
from algorithms.ring import tombstones
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import with_member, zone_of
from algorithms.units import SECOND
from playground.model import Named, Reach
from playground.nemesis import ECHO, GLANCE, ROUND_TRIP, STEP_TIMEOUT, Lines, Race, Stage
from playground.systems.ring.faults.kinds import NEWCOMERS, WEIGHTS
from playground.systems.ring.faults.staging import RingStage
from playground.systems.ring.language.verbs import AddNode, Delete, SetWeight

if TYPE_CHECKING:
    from playground.model import ServiceSpec

SHORT_GRACE = SECOND
"""The longest `tombstone_grace` that a race waits for."""


def races(stage: Stage, service: ServiceSpec) -> list[Race]:
    """Races that only some settings make possible are listed more often."""
    injector = stage.injector
    settings = service.settings
    assert isinstance(settings, RingSettings), f"A ring is set by RingSettings, not by {settings}."
    if not stage.picker.ordinary_clients or not injector.permits("cut") or settings.membership != "agreed":
        return []
    ring = RingStage(stage, service.name, settings)
    found: list[Callable[[RingStage], Lines]] = []
    if injector.permits_kinds("weight") and injector.permits("restart", "power-loss"):
        found += [_propose_after_a_hidden_choice] * 3
    if injector.permits_kinds("add-node", "remove-node"):
        if settings.sloppy_quorum and settings.hinted_handoff and settings.w <= NEWCOMERS:
            found += [_remove_the_targets_of_hints] * 24
        if not settings.sloppy_quorum and 1 < settings.w < settings.n:
            found += [_join_without_the_former_owner] * 5
    if len(injector.permits("hold", "disk slow", "power-loss")) == 3:
        found += [_overwrite_strays_under_way] * 5
    if settings.tombstone_grace <= SHORT_GRACE and injector.permits("hold"):
        found += [_keep_a_copy_beyond_the_grace_time] * 16
    return [partial(race, ring) for race in found]


def _propose_after_a_hidden_choice(ring: RingStage) -> Lines:
    """Only its proposer learns that a table is chosen. The voters restart, and one of them proposes another."""
    injector = ring.injector
    picker = ring.picker
    if not (yield from ring.grow_to(3)):
        return
    table = ring.table()
    member = picker.any(table.members)
    weights = [weight for weight in WEIGHTS if weight != member.weight]

    def informed() -> tuple[str, ...]:
        return tuple(name for name, state in ring.states().items() if state.ring.epoch > table.epoch)

    yield from injector.cut("tables", picker.present(), picker.present(), message="RingIs")
    yield from ring.ask(SetWeight(Named(member.name), weights.pop(picker.between(0, len(weights) - 1))))
    if not (yield from ring.until(informed)):
        return
    proposer = informed()
    voters = ring.others(*proposer)
    yield from injector.cut("proposer", proposer, voters, both=True)
    yield from injector.restart(voters)
    yield from ring.ask(SetWeight(Named(member.name), picker.any(weights)), through=voters)
    yield from ring.until(lambda: {*informed()} - {*proposer})
    yield from injector.end(("tables", "proposer"))
    yield from injector.wait(ROUND_TRIP)


def _remove_the_targets_of_hints(ring: RingStage) -> Lines:
    """Only stand-ins have an acknowledged write. The owners for which they keep it leave before they get it."""
    injector = ring.injector
    w = ring.settings.w
    leavers = ring.picker.shuffled(ring.newcomers())[:w]
    if not leavers or not (yield from ring.add(leavers)):
        return
    if not (key := ring.new_key(lambda key: {*ring.first(w, key)} == {*leavers})):
        return
    others = ring.others(*leavers)
    coordinator = ring.picker.any([node for node in ring.table().names if node not in leavers] or others)
    yield from injector.cut("writes", others, leavers, message="Store")
    yield from injector.cut("retries", (ring.client,), ring.others(coordinator), message="WriteRequest")
    # With N = W no further owner gets a copy or a hint.
    is_written = yield from ring.write(key, reach=Reach(n=w, w=w), through=(coordinator,))
    yield from injector.end(("retries",))
    if is_written and (yield from ring.remove(leavers)):
        yield from injector.end(("writes",))
        yield from ring.until(lambda: ring.has_no_hints(key))
        yield from ring.ask(kv.Get(key))
        yield from injector.wait(ROUND_TRIP)


def _join_without_the_former_owner(ring: RingStage) -> Lines:
    """W owners have a write. One of them is cut off while a new node takes its place, and the others answer last."""
    injector = ring.injector
    picker = ring.picker
    settings = ring.settings
    if not ring.outsiders():
        yield from ring.remove(ring.newcomers()[-1:])
    if not (yield from ring.grow_to(settings.n)) or not ring.outsiders():
        return
    new = picker.any(ring.outsiders())
    goal = with_member(ring.table().members, Member(new, 1.0, zone_of(new, settings)), settings)
    if not (key := ring.new_key(lambda key: new in ring.first(settings.n, key, goal))):
        return
    staying = ring.first(settings.n, key, goal)
    owners = sorted(picker.shuffled(ring.first(settings.n, key)), key=staying.__contains__)
    former = tuple(owners[:1])
    holders = tuple(owners[1 : settings.w])
    stale = tuple(owners[settings.w :])
    for message in ("Store", "FetchKeys", "KeysFetched"):
        yield from injector.cut("repairs", (*former, *holders), stale, message=message)
    if not (yield from ring.write(key, through=holders)):
        return
    yield from injector.wait(settings.operation_timeout)  # A write that is still open would follow the key.
    yield from ring.ask(AddNode(new), through=holders)
    yield from injector.cut("former owner", former, ring.others(*former), both=True)
    yield from injector.cut("holders", holders, (new,), message="Differ")
    yield from ring.until(lambda: new in ring.table().names)
    yield from injector.end(("holders",))
    yield from ring.until(lambda: new in ring.table().names)
    yield from injector.cut("holders", holders, (*stale, new))
    for _ in ring.table().names:  # Through each of them.
        yield from ring.ask(kv.Get(key))
    yield from injector.wait(2 * ROUND_TRIP)


def _overwrite_strays_under_way(ring: RingStage) -> Lines:
    """W nodes have sent a stray to its homes. Before the confirmations arrive, they alone get a newer write."""
    injector = ring.injector
    picker = ring.picker
    n = ring.settings.n
    w = ring.settings.w
    if not (yield from ring.grow_to(n + w)) or not (yield from ring.until(ring.has_no_strays)):
        return
    key = ring.new_key()
    homes = ring.first(n, key)
    keepers = ring.first(n + w, key)[n:]
    coordinator = tuple(owner for owner in picker.shuffled(homes) if owner not in picker.liars)[:1]

    def senders() -> set[str]:
        parcels = (
            (name, parcel) for name, state in ring.states().items() for parcel in state.handover.parcels.values()
        )
        return {name for name, parcel in parcels if key in parcel.sent}

    yield from injector.hold("confirmations", homes, keepers, "KeysFetched")
    if not coordinator or not (yield from ring.write(key, reach=Reach(n=n + w, w=n + w))):
        return
    if not (yield from ring.until(lambda: senders() >= {*keepers}, min(2 * STEP_TIMEOUT, ring.settings.hint_interval))):
        return
    yield from injector.cut("writes", picker.present(), homes, message="Store")
    # The coordinator has a copy and hints, too. A power loss keeps some of what is unsynced, but seldom the last write.
    yield from injector.begin("disk slow", coordinator, SECOND)
    for _ in range(picker.between(2, 4)):
        yield from ring.write(key, reach=Reach(n=n + w, w=w), through=coordinator)
    yield from injector.begin("power-loss", coordinator)
    yield from injector.end_all_but([ECHO])
    # A read that overlaps the handover could ask the homes too early, and the keepers too late.
    if (yield from ring.until(ring.has_no_strays, 2 * STEP_TIMEOUT)):
        yield from ring.ask(kv.Get(key), Reach(n=n + w, r=n + 1))
        yield from injector.wait(ROUND_TRIP)


def _keep_a_copy_beyond_the_grace_time(ring: RingStage) -> Lines:
    """A stray is on its way to its homes while the key is deleted and the grace time passes."""
    injector = ring.injector
    picker = ring.picker
    settings = ring.settings
    n = ring.settings.n
    if not (yield from ring.grow_to(n + 1)):
        return
    key = ring.new_key()
    homes = ring.first(n, key)
    keeper = ring.first(n + 1, key)[n:]
    epoch = ring.table().epoch

    def has_changed() -> bool:
        """The keeper may become a home, and a home's messages must not be delayed beyond the grace time."""
        return ring.table().epoch != epoch

    yield from injector.hold("keeper", keeper, homes, "FetchKeys")
    if not (yield from ring.write(key, reach=Reach(n=n + 1, w=n + 1), through=homes)):
        return
    if picker.sometimes(0.5):  # Otherwise it objects when it is asked about the tombstone.
        yield from injector.cut("answers", keeper, homes, message="StillKept")
    # The store promises nothing if a home misses the delete for that long.
    if (yield from ring.write(key, Delete(key), Reach(w=n), through=homes)):
        yield from ring.until(has_changed, settings.tombstone_grace)
        # A hint keeps a tombstone, too. Then one round asks about it, and the next may drop it.
        yield from ring.until(lambda: has_changed() or ring.has_no_hints(key), 2 * STEP_TIMEOUT)
        yield from ring.until(has_changed, 2 * tombstones.SHORTEST + 2 * GLANCE)
        # They refuse what they have just forgotten, but only in the same life. A power loss might undo the erasure.
        yield from injector.begin("restart", () if has_changed() else homes)
        yield from injector.end(("keeper", "answers"))
        yield from ring.until(ring.has_no_strays, 2 * STEP_TIMEOUT)
        yield from ring.ask(kv.Get(key))
        yield from injector.wait(ROUND_TRIP)
    # A copy of the old value may still be under way, and may arrive after the grace time.
    yield from ring.overwrite(key)
