"""Lays out an enlarged store of about a dozen keys: the ring with each key's name and owner, and a table beside it.

The ring keeps its size and place whether or not there is a table, so that only the keys that change owners move.
"""

from __future__ import annotations

from collections.abc import Sequence

from rich.style import Style

from algorithms.machine import counted
from algorithms.placement.fixed_buckets import TOP
from playground.systems.ring import Change
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.theme import ink
from tui.frame.scene import Scene
from tui.systems.actions import latest_action_at
from tui.systems.ring.circle import Keys, RingPicture, Shape
from tui.systems.ring.key_labels import MOVED, OWN, STILL, UNAVAILABLE, WAITING, KeyLabel
from tui.systems.ring.key_table import LEAST_WIDTH, MOST_WIDTH, draw_key_table
from tui.systems.ring.middle import draw_middle
from tui.systems.ring.move import Move, cut_off_in, log_of, move_of
from tui.systems.ring.spread import Spread
from tui.systems.ring.travelling_keys import draw_travellers, travellers_of
from tui.tiles.band import Oval

FEWEST_KEYS = 10
"""The usual layouts have room to name fewer keys, and also show the replicas of one key and the messages."""

_LEAST_SIZE = (70, 13)
_TALLEST = 31
"""The most rows of the ring. In a larger one, a key would be too far from its node."""
_MARGINS = (10, 16)
"""The least and the most columns on each side of the ring, for labels such as `• apple n2` and `○ apple n2→n6`."""
_STRETCH = 1.1


def suits_named_keys(canvas: Canvas, scene: Scene, spread: Spread) -> bool:
    """Return whether this layout applies. The usual ones show more of a selected key or a followed request."""
    least_width, least_height = _LEAST_SIZE
    if canvas.width < least_width or canvas.height < least_height:
        return False
    if not spread.has_few_keys or spread.settings.placement != "ring":
        return False
    wants_details = scene.followed is not None or scene.everything or scene.chosen not in ("", scene.own_key)
    if wants_details or scene.moment.aim.is_staged or not scene.shows("table"):
        return False
    return scene.is_lecture or len(spread.keys) >= FEWEST_KEYS


def draw_named_keys(canvas: Canvas, scene: Scene, spread: Spread) -> None:
    """Draw the ring, and beside it the latest membership change, or else the rule that places the keys."""
    least_margin, most_margin = _MARGINS
    height = min(canvas.height, _TALLEST)
    ring_width = min(canvas.width - LEAST_WIDTH - 1, round((height - 2) * 2 * _STRETCH) + 2 * most_margin)
    side_width = min(MOST_WIDTH, canvas.width - ring_width - 1)
    left = (canvas.width - ring_width - side_width - 1) // 2
    top = (canvas.height - height) // 2

    margin = max(least_margin, min(most_margin, ring_width // 5))
    shape = Shape(Oval.within(ring_width, height, margin, 1, _STRETCH), margin, Keys.OWNERS)
    move = scene.cached("move", spread, lambda: move_of(scene, spread))
    _draw_ring(canvas.part(left, top, ring_width, height), scene, spread, move, shape)

    side = canvas.part(left + ring_width + 1, top, side_width, height)
    if change := shown_change(scene, spread):
        for y in range(top, top + height):
            canvas.text(left + ring_width, y, "│", canvas.colors.line)
        draw_key_table(side, scene, spread, change)
    else:
        _draw_rule(side, spread)


def _draw_ring(canvas: Canvas, scene: Scene, spread: Spread, move: Move, shape: Shape) -> None:
    owned = scene.cached("key labels", (spread, canvas.look), lambda: _key_labels(canvas, scene, spread))
    labels = RingPicture(scene, spread, move, None, shape, owned).draw(canvas)
    if spread.is_moving:
        draw_travellers(canvas, shape.oval, labels, spread, travellers_of(scene, spread))
    else:
        keys = counted(len(spread.keys), "key")
        draw_middle(canvas, shape.oval, labels, ((keys, counted(len(spread.new.nodes), "node")), (keys,)))


def _key_labels(canvas: Canvas, scene: Scene, spread: Spread) -> list[KeyLabel]:
    """Return a label for each key. The user's comes last, so that it displaces no other."""
    moves = spread.moves if shown_change(scene, spread) else {}
    unavailable = unavailable_keys(scene, spread)
    labels = []
    places = dict(spread.keys)
    if scene.own_key:  # It has a place and an owner even before it is written.
        places[scene.own_key] = spread.new.position(scene.own_key) / TOP
    for key in sorted(places, key=lambda key: (key == scene.own_key, places[key])):
        owners = owners_of(spread, key)
        remarks = _owner_wordings(owners)
        sign = STILL
        style = ink(canvas.color_of(owners[0]), canvas.ground, bold=True)

        if key in moves:
            receiver = moves[key][0]
            sign = WAITING if spread.is_moving else MOVED
            style = ink(canvas.colors.ink, canvas.color_of(receiver), bold=True)
            if spread.is_moving:
                style = ink(canvas.colors.bright, canvas.ground, bold=True)
                remarks = (*(f"{owner}→{receiver}" for owner in owners if len(owners) == 1), f"→{receiver}")

        if key in unavailable:
            sign = UNAVAILABLE
            style = ink(canvas.colors.vermilion, canvas.ground, bold=True)
        elif key == scene.own_key:
            sign = OWN
            style += Style(underline=True)
        labels.append(KeyLabel(key, places[key], sign, style, remarks))
    return labels


def shown_change(scene: Scene, spread: Spread) -> Change | None:
    """Return the membership change that is in progress, or that has ended since the user's latest action."""
    change = spread.change
    if change is None or not change.named:
        return None
    rebalance = log_of(scene).rebalance
    if spread.is_moving or rebalance is None or rebalance.ended is None:
        return change
    return change if (latest_action_at(scene.session) or 0) < rebalance.ended else None


def owners_of(spread: Spread, key: str) -> tuple[str, ...]:
    """Return the replicas that serve a key. During a move, these are still the old ones."""
    ring = spread.old if spread.is_moving else spread.new
    return ring.homes(key, spread.settings.n)


def unavailable_keys(scene: Scene, spread: Spread) -> list[str]:
    """Return the keys that no replica has that is running, and on the main side of any partition."""
    absent = {*spread.idle, *cut_off_in(scene)}
    unavailable = []
    for key in sorted(spread.keys, key=spread.keys.__getitem__):
        present = (owner for owner in owners_of(spread, key) if owner not in absent)
        if not any(key in spread.stored.get(owner, ()) for owner in present):
            unavailable.append(key)
    return unavailable


def _owner_wordings(owners: Sequence[str]) -> tuple[str, ...]:
    """Return `n2`, or for three replicas `n2+2`. A list of all of them would fit beside only some of the keys."""
    if len(owners) == 1:
        return (owners[0],)
    return f"{owners[0]}+{len(owners) - 1}", owners[0]


def _draw_rule(canvas: Canvas, spread: Spread) -> None:
    replicas = min(spread.settings.n, len(spread.new.nodes))
    nodes = "node" if replicas == 1 else f"{replicas} nodes"
    flow = Flow(canvas.part(2, canvas.height // 2 - 2, canvas.width, canvas.height))
    flow.say(f"Each key is stored on the next {nodes} clockwise.", canvas.colors.text)
    if replicas > 1:
        flow.gap().say(f"+{replicas - 1} counts the replicas after the first.")
