"""Hash mod n as a row of buckets, each in its node's colour. After a change, the new row is below the old one."""

from __future__ import annotations

from algorithms.machine import counted
from playground.systems.ring import divisor
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.theme import ink, mix
from tui.frame.scene import Scene
from tui.systems.ring.move import Move
from tui.systems.ring.spread import Spread
from tui.systems.ring.values import KeyFace, marks_for


def draw_buckets(canvas: Canvas, scene: Scene, spread: Spread, move: Move, key: KeyFace | None) -> None:
    """A row that is too long goes on below. If even that has too little room, the first buckets stand for all."""
    rows = (spread.new,) if spread.old == spread.new else (spread.old, spread.new)
    left = max(len(f"mod {divisor(ring.members)} ") for ring in rows)
    count = len(spread.new.bounds)
    room = max(1, canvas.width - left)
    marks = marks_for(scene.moment.servers)
    pitch = max(1, min(3, room // count))
    height = 2 * len(rows)
    parts = max(1, min(-(-count // room), (canvas.height - 3) // height))
    per_part = min(room, -(-count // parts))
    canvas = canvas.part(0, (canvas.height - parts * height - 5) // 2, canvas.width, canvas.height)
    shown = min(count, parts * per_part)
    title = counted(count, "bucket") if shown == count else f"the first {shown} of {count:,} buckets"
    canvas.fitted(0, 0, title, canvas.colors.text, bold=True)
    marked = spread.new.range_of(spread.new.position(key.key)) if key is not None else -1
    for number in range(shown):
        x = left + number % per_part * pitch
        top = 1 + number // per_part * height
        if number == marked:
            canvas.sign(x + (pitch - 1) // 2, top, canvas.look.glyphs.chosen, canvas.colors.bright, "the key's bucket")
        for y, ring in enumerate(rows, top + 1):
            node = ring.owner_of_range(number)
            color = canvas.color_of(node) if canvas.is_up(node) else mix(canvas.ground, canvas.colors.grey, 0.7)
            style = ink(canvas.colors.ink, color, bold=True)
            canvas.text(0, y, f"mod {divisor(ring.members)}", canvas.colors.text)
            canvas.put(x, y, (marks.get(node, "?") if canvas.is_up(node) else "✕").center(pitch), style)
            canvas.target(x, y, pitch, "node", node)
            canvas.explain(marks.get(node, "?"), style, "a bucket of hash values: bucket i belongs to node i mod n")
        if rows[0].owner_of_range(number) != rows[-1].owner_of_range(number):
            canvas.sign(x + (pitch - 1) // 2, top + 3, "↑", canvas.colors.bright, "a bucket that changes owner")
    flow = Flow(canvas.part(0, parts * height + 1 + (len(rows) == 1), canvas.width, canvas.height))
    if len(rows) == 1:
        flow.say(f"node = bucket mod {divisor(spread.new.members)}")
        return
    changed = sum(spread.old.owner_of_range(number) != spread.new.owner_of_range(number) for number in range(count))
    verb = "change" if spread.is_moving else "changed"
    flow.say(f"{changed:,} of {count:,} buckets {verb} owner.", canvas.colors.bright, bold=True)
    if spread.is_moving and move.total:
        flow.line().say(f"{move.arrived:,} of {move.total:,} replicas arrived")
