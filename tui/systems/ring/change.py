"""How far a change of members has come, and its three beats as a list."""

from __future__ import annotations

from typing import NamedTuple

from playground.systems.ring.movement import copies_of
from playground.systems.ring.state import RingState
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.wrapping import wrap
from tui.frame.scene import Scene
from tui.systems.ring.spread import Spread

LANDING, MARKING, TRAVELLING, DONE = range(1, 5)


class Move(NamedTuple):
    """The present beat, the copies that have arrived, and the keys of which one has yet to arrive."""

    beat: int = DONE
    arrived: int = 0
    total: int = 0
    waiting: frozenset[str] = frozenset()


def move_of(scene: Scene, spread: Spread) -> Move:
    """The count is the one that the tile's sentence has. The tokens have landed when all nodes know of them."""
    if not spread.is_moving:
        return Move()
    state = scene.state
    assert isinstance(state, RingState), f"{scene.spec.name} is a ring store with the state of another kind."
    lacking = (key for key, nodes in spread.moves.items() for node in nodes if key not in spread.stored.get(node, ()))
    arrived, total = state.copies if spread.beats else (0, 0)  # Of two rival tables, only one has figures.
    is_known = all(each.ring == spread.ring for each in state.states.values())
    return Move(TRAVELLING if arrived else MARKING if is_known else LANDING, arrived, total, frozenset(lacking))


def draw_change(canvas: Canvas, spread: Spread, move: Move) -> int:
    """Draw the longest version that fits, with the present beat bright. Returns its rows."""
    beats, colors, is_done = spread.beats, canvas.colors, move.beat == DONE
    if beats is None or (is_done and not spread.moves):
        return 0
    texts = (beats.tokens(), beats.arcs(not spread.is_striped), beats.travel(is_done, len(spread.keys)))
    cost, rest = ([("", text, colors.text)] for text in (beats.cost(spread.has_rival), beats.rest(is_done)))
    brief = [("", beats.rest(is_done, is_brief=True), colors.text)]
    now = every = [("", texts[-1], colors.bright)]
    if not is_done and spread.settings.placement == "ring":
        looks = [("✓", colors.dim)] * (move.beat - 1) + [(canvas.look.glyphs.pointer, colors.bright)]
        looks += [("·", colors.faint)] * (len(texts) - move.beat)
        every = [(sign, text, color) for text, (sign, color) in zip(texts, looks, strict=True)]
        now = [("", texts[move.beat - 1], colors.bright)]
        cost, rest = cost * (move.beat == TRAVELLING), rest * (move.beat > LANDING)
    for lines in (every + cost + rest, every + rest, now + rest, now + brief * bool(rest), now):
        if (rows := sum(len(wrap(text, canvas.width - 2 * len(sign))) for sign, text, _ in lines)) <= canvas.height:
            break
    flow = Flow(canvas)
    for sign, text, color in lines:
        flow.line(2 * len(sign)).say(f"{sign} {text}", color, bold=color == colors.bright)
    return rows


def moved_words(spread: Spread, width: int) -> str:
    """The copies that the latest change moves in all. They are made first, and the old ones are erased later."""
    assert spread.beats is not None, "There is a change."
    movement, verb = spread.beats.movement, "must move" if spread.is_moving else "moved"
    wordings = f"{movement.words()} {verb}", f"{copies_of(movement.moved)} {verb}"
    holders = (sum(key in own for own in spread.stored.values()) for key in spread.moves)
    if not spread.is_moving and any(count > spread.settings.n for count in holders):
        wordings = f"{movement.moved:,} copied; old copies go later", f"{movement.moved:,} copied"
    return wordings[len(wordings[0]) > width]
