"""One key of a ring store in full: its replicas in the order of the walk, their values, and the hints for them."""

from __future__ import annotations

from playground.io import visible
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Kind
from tui.drawing.paper import clip
from tui.drawing.theme import ink
from tui.drawing.wrapping import first_fit
from tui.frame.scene import Scene
from tui.systems.ring.key_on_disks import key_face
from tui.systems.ring.spread import Spread
from tui.systems.ring.values import BELONGS_ON, DELETED_ON, LIVES_ON, Copy, KeyFace, Replica

SHORTEST_NAME = 5
LONGEST_NAME = 12
"""Columns for a key's name in one row with its replicas."""

SIGNS = {Copy.WHOLE: "✓", Copy.DOWN: "✕", Copy.IDLE: "✕", Copy.BEHIND: "…", Copy.NOTHING: "…", Copy.STRAY: "→"}
WORDS = {status: status.value for status in Copy} | {Copy.WHOLE: "", Copy.DOWN: "is down"}


def key_in_full(scene: Scene, spread: Spread, needs_one: bool) -> KeyFace | None:
    """Return the followed key, the selected one or the user's own. An example for `needs_one` preferably has a hint."""
    name = (scene.followed and scene.followed.key) or scene.chosen or scene.own_key
    if not name and needs_one:
        name = scene.memory.item = _example(scene, spread)
    if not name:
        return None
    nodes = {server: scene.world.node(server) for server in scene.moment.servers}
    now, coming = (spread.old, spread.new) if spread.is_moving else (spread.new, None)
    given = (name, nodes, scene.spec.name, spread.settings, now, coming)
    return scene.cached("key", (name, spread), lambda: key_face(*given))


def _example(scene: Scene, spread: Spread) -> str:
    """The example stays the same as long as it will do, so that the picture is calm."""
    last = scene.memory.item
    candidates = spread.hinted or spread.keys
    return scene.log.asked or (last if last in candidates else next(iter(candidates), ""))


def draw_key_row(canvas: Canvas, face: KeyFace, has_walk: bool = False, is_own: bool = False) -> None:
    """The key and its replicas in the last row. The verb is not about other nodes, so these are set apart."""
    colors = canvas.colors
    y = canvas.height - 1
    name = _short_name(face, canvas.width, is_own)
    x = canvas.text(0, y, f"{canvas.look.glyphs.chosen} {name} ", colors.bright, bold=True)
    if all(replica.copy is Copy.NOTHING and replica.token is not None for replica in face.replicas):
        _draw_unwritten(canvas.part(x, y, canvas.width, 1), face)
        return
    # One sign for a node's hints.
    replicas = list({(replica.node, replica.copy): replica for replica in face.replicas}.values())
    strays = [it for it in replicas if it.token is None and not _plus(face, it)]
    replicas = [replica for replica in replicas if replica not in strays]
    room = canvas.width - x - sum(len(replica.node) + 2 + len(_plus(face, replica)) for replica in replicas) + 1
    short_verb = "on " if face.verb == LIVES_ON else ""
    wordings: tuple[str, ...] = (f"{face.verb} ", short_verb, "")
    if has_walk and not is_own and face.verb == LIVES_ON and not strays:
        wordings = ("walks clockwise to ", "walks to ", *wordings)
    x = canvas.text(x, y, next(wording for wording in wordings if len(wording) <= max(0, room)))
    for replica in replicas:
        if x + len(replica.node) + 1 + len(_plus(face, replica)) > canvas.width:
            break
        x = canvas.text(x, y, _plus(face, replica), colors.gold)
        x = _sign(canvas, canvas.name(x, y, replica.node), y, replica) + 1
    words = "but still on " if face.verb == DELETED_ON else "and "
    for stray in (replica for replica in strays if replica.copy is Copy.HINT or {*replica.values} - {"deleted"}):
        words = "hint " if stray.copy is Copy.HINT else words
        if x + len(words + stray.node) < canvas.width:
            x = _sign(canvas, canvas.name(canvas.text(x, y, words), y, stray.node), y, stray) + 1
            words = ""


def _short_name(face: KeyFace, width: int, is_own: bool) -> str:
    """Cut the key so that its replicas fit into the row.

    The user's own key keeps its start, as in the client panel. Any other keeps its end, where similar keys differ.
    """
    replicas = sum(len(replica.node) + 2 for replica in face.replicas if replica.token is not None)
    room = max(SHORTEST_NAME, min(LONGEST_NAME, width - replicas - 2))
    name = visible(face.key)
    return clip(name, room) if is_own else clip(name[::-1], room)[::-1]


def _draw_unwritten(row: Canvas, face: KeyFace) -> None:
    """Name the replicas of a key that nobody has written. Signs for their missing copies would suggest a fault."""
    nodes = [replica.node for replica in face.replicas]
    verb = first_fit((f"{BELONGS_ON} ", "goes to ", "→ "), row.width - len(" ".join(nodes)))
    row.names(row.text(0, 0, verb), 0, nodes)


def _plus(face: KeyFace, replica: Replica) -> str:
    """The sign of a future replica."""
    is_future = replica.token is None and replica.node in face.coming and replica.copy is not Copy.HINT
    return "+" if is_future else ""


def _sign(canvas: Canvas, x: int, y: int, replica: Replica) -> int:
    colors = canvas.colors
    if replica.copy is Copy.HINT:
        meaning = "hints: writes stored for an unresponsive replica (hinted handoff)"
        return canvas.sign(x, y, canvas.look.glyphs.kinds[Kind.HINT], colors.gold, meaning)
    color = {"✓": colors.mint, "✕": colors.vermilion}.get(SIGNS[replica.copy], colors.gold)
    who = "another node" if replica.token is None else "a replica of the key"
    return canvas.sign(x, y, SIGNS[replica.copy], color, f"{who} that {WORDS[replica.copy] or 'has it'}")


def rows_of_key(face: KeyFace | None) -> int:
    """The height of `draw_key`."""
    return 0 if face is None else 1 + len(face.replicas)


def draw_key(canvas: Canvas, face: KeyFace) -> None:
    """A heading, and a row for each node that has the key, or should have it."""
    colors = canvas.colors
    names = max((len(replica.node) for replica in face.replicas), default=0)
    title = f"{canvas.look.glyphs.chosen} {clip(visible(face.key), max(4, canvas.width - 14))} "
    words, color = (f"{face.siblings} siblings", colors.gold) if face.siblings > 1 else (face.verb, "")
    canvas.fitted(canvas.text(0, 0, title, colors.bright, bold=True), 0, words, color)
    for y, replica in enumerate(face.replicas, 1):
        if replica.token is not None:
            canvas.put(0, y, str(y), ink(colors.ink, canvas.color_of(replica.node), bold=True))
        canvas.text(0, y, _plus(face, replica), colors.gold, bold=True)
        canvas.name(2, y, replica.node)
        values = visible(" | ".join(replica.values))
        x = _sign(canvas, names + 3, y, replica) + 1
        if replica.copy is Copy.HINT:
            x = canvas.text(x, y, "hint for ", colors.gold)
            x = canvas.text(canvas.name(x, y, replica.target), y, ": ", colors.gold)
        else:
            x = canvas.text(x, y, _standing(replica, canvas.width - x - len(values)), colors.gold)
        x = canvas.fitted(x, y, values, colors.text if replica.copy is Copy.WHOLE else "") + 1
        if face.coming and replica.token is not None and replica.node not in face.coming and x + 11 <= canvas.width:
            canvas.text(x, y, "gives it up", colors.gold)


def _standing(replica: Replica, room: int) -> str:
    """The words before a replica's values. They give way to the values, which are what a reader compares."""
    words = WORDS[replica.copy]
    if not words or not replica.values:
        return words
    short = "has only " if replica.copy is Copy.BEHIND else f"{words.removeprefix('is ')}: "
    return f"{words}, has " if len(f"{words}, has ") <= room else short
