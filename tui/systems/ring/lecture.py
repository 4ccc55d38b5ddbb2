"""The ring on the lecture screen: the keys in its footer, and the captions for a store of a few named keys."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.machine import counted
from playground.health import Health, Line, LineKind
from playground.systems.ring import Change, RingState, copies_of
from playground.text import listed
from tui.frame.scene import Scene
from tui.systems.display import Lecture
from tui.systems.ring.key_labels import short_name
from tui.systems.ring.key_table import Column, columns_of
from tui.systems.ring.named_keys import owners_of, shown_change, unavailable_keys
from tui.systems.ring.spread import Spread, take_spread

_MOST_NAMES = 4
"""The most keys that a caption names."""


def caption(scene: Scene, results: Sequence[Line]) -> str:
    """Describe the membership change or else the latest result, and name the keys that are unavailable."""
    spread = scene.recent(take_spread)
    if not spread.has_few_keys or spread.settings.placement != "ring":
        return ""
    sentences = _news(scene, spread, results), _unavailability(scene, spread) or _own_key(scene, spread)
    return " ".join(filter(None, sentences))


def _news(scene: Scene, spread: Spread, results: Sequence[Line]) -> str:
    state = scene.state
    assert isinstance(state, RingState), f"{scene.spec.name} is a ring store with the state of another kind."
    if results and results[-1].kind not in (LineKind.REBALANCING, LineKind.REBALANCED):
        return results[-1].text

    is_untroubled = not state.missing if spread.is_moving else state.status.health is Health.OK
    change = shown_change(scene, spread)
    if change is not None and (results or is_untroubled):
        describe = _plan if spread.is_moving else _result
        return describe(spread, change)
    if results:
        return results[-1].text
    if spread.is_moving or not is_untroubled:
        return scene.sentence
    stored = f"{counted(len(spread.keys), 'key')} on {counted(len(spread.new.nodes), 'node')}"
    return f"This store has {stored}. The hash of a key's name gives the key its place on the ring."


def _plan(spread: Spread, change: Change) -> str:
    """Describe a change in progress."""
    node, verb = spread.beats.subject if spread.beats else ("", "")
    (ring,) = columns_of(spread, change)
    cause = f"{node} {verb} the ring." if node else "The ring's members change."
    if not ring.moved:
        return f"{cause} No key has to move."

    moving = [relocation for relocation in ring.relocations if relocation.gained]
    receivers = listed(list(dict.fromkeys(name for relocation in moving for name in relocation.gained)))
    keys = [relocation.key for relocation in moving]
    if _counts_replicas(ring):
        return f"{cause} {copies_of(ring.moved)} of {_names(keys)} must move to {receivers}."

    reason = ""
    if all(relocation.gained == moving[0].gained for relocation in moving):
        reason = f", which is now {'its' if len(moving) == 1 else 'their'} next node clockwise"
    rest = " The other keys stay." if len(moving) < len(ring.relocations) else ""
    return f"{cause} {_subject(keys)} must move to {receivers}{reason}.{rest}"


def _result(spread: Spread, change: Change) -> str:
    """State how much a finished change has moved, and how much hash mod n would have moved."""
    node, verb = spread.beats.subject if spread.beats else ("", "")
    ring, *rivals = columns_of(spread, change)
    cause = {"joins": f"{node} has joined.", "leaves": f"{node} has left."}.get(verb, "The members have changed.")
    total = counted(ring.total, "replica" if _counts_replicas(ring) else "key")
    text = f"{cause} On the ring, {ring.moved} of {total} moved."
    for rival in rivals:
        other_store = "A store that numbers its n nodes, and puts each key on node hash mod n,"
        text += f" {other_store} would have moved {rival.moved} of {rival.total}."
    return text


def _counts_replicas(column: Column) -> bool:
    return column.total > len(column.relocations)


def _unavailability(scene: Scene, spread: Spread) -> str:
    keys = unavailable_keys(scene, spread)
    if not keys:
        return ""
    subject = _subject(keys)
    have, are = ("has", "is") if len(keys) == 1 else ("have", "are")

    owners = {owner for key in keys for owner in owners_of(spread, key)}
    holders = [node for node, stored in spread.stored.items() if node in owners and not set(keys).isdisjoint(stored)]
    if not holders:
        return f"{subject} {are} missing on every replica."
    where = "" if all(node in spread.idle for node in holders) else " to the other nodes"
    return f"{subject} {have} no replica except on {listed(holders, 3)}, and {are} unavailable{where}."


def _own_key(scene: Scene, spread: Spread) -> str:
    key = scene.own_key
    if not key or spread.is_moving:
        return ""
    owners = owners_of(spread, key)
    is_stored = all(key in spread.stored.get(owner, ()) for owner in owners)
    return f"Your key {short_name(key)} {'is stored' if is_stored else 'belongs'} on {listed(owners)}."


def _subject(keys: Sequence[str]) -> str:
    if len(keys) > _MOST_NAMES:
        return _names(keys)
    return f"The {'key' if len(keys) == 1 else 'keys'} {_names(keys)}"


def _names(keys: Sequence[str]) -> str:
    if len(keys) > _MOST_NAMES:
        return counted(len(keys), "key")
    return listed([short_name(key) for key in keys], _MOST_NAMES)


LECTURE = Lecture(
    keys={"grow": "Add node", "shrink": "Remove", "kill": "", "client_key": "Key", "client_write": "Write"},
    caption=caption,
)
