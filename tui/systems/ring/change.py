"""How far a change of members has come, and its three beats as a list."""

from __future__ import annotations

from typing import NamedTuple

from playground.systems.ring.narration.eviction import Countdown
from playground.systems.ring.state import RingState
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.wrapping import wrap
from tui.frame.scene import Scene
from tui.systems.ring.spread import Spread
from tui.systems.ring.transfer import Transfer, transfer_of

LANDING, MARKING, TRAVELLING, DONE = range(1, 5)


class Move(NamedTuple):
    """The present beat, the copies that have arrived, and the keys of which one has yet to arrive."""

    beat: int = DONE
    arrived: int = 0
    total: int = 0
    waiting: frozenset[str] = frozenset()
    transfer: Transfer = Transfer()


def move_of(scene: Scene, spread: Spread) -> Move:
    """The count is the one that the tile's sentence has. The tokens have landed when all nodes know of them."""
    transfer = transfer_of(scene, spread)
    if not spread.is_moving:
        return Move(transfer=transfer)
    state = scene.state
    assert isinstance(state, RingState), f"{scene.spec.name} is a ring store with the state of another kind."
    lacking = (key for key, nodes in spread.moves.items() for node in nodes if key not in spread.stored.get(node, ()))
    arrived, total = state.copies if spread.beats else (0, 0)  # Of two rival tables, only one has figures.
    is_known = all(each.ring == spread.ring for each in state.states.values())
    beat = TRAVELLING if arrived else MARKING if is_known else LANDING
    return Move(beat=beat, arrived=arrived, total=total, waiting=frozenset(lacking), transfer=transfer)


def countdown_of(scene: Scene, spread: Spread) -> Countdown | None:
    """The countdown to a dead node's removal, while it runs."""

    def look() -> object:
        state = scene.state
        return state.eviction if isinstance(state, RingState) else None

    eviction = scene.cached("eviction", spread, look)
    return eviction if isinstance(eviction, Countdown) and eviction.left else None


def draw_headline(row: Canvas, spread: Spread) -> None:
    """The share of the copies that the latest change moves, in one row."""
    if spread.beats is not None and spread.moves:
        wordings = spread.beats.headlines(not spread.is_moving, spread.has_rival)
        text = next((each for each in wordings if len(each) <= row.width), wordings[-1])
        row.fitted(0, 0, text, row.colors.bright, bold=spread.is_moving)


def draw_change(canvas: Canvas, spread: Spread, move: Move, with_headline: bool) -> int:
    """Draw the longest version that fits, and return its rows."""
    beats = spread.beats
    colors = canvas.colors
    is_done = move.beat == DONE
    if beats is None or (is_done and not spread.moves):
        return 0
    texts = (beats.tokens(), beats.arcs(not spread.is_striped), beats.travel(is_done, len(spread.keys)))
    head = (
        [("", beats.headlines(is_done, spread.has_rival)[0], colors.bright)] if with_headline and spread.moves else []
    )
    rest = [("", beats.rest(is_done), colors.text)]
    present = colors.bright if spread.is_named else colors.text
    brief = [("", beats.rest(is_done, is_brief=True), colors.text)]
    now = every = [("", texts[-1], present)]
    if not is_done and spread.settings.placement == "ring":
        looks = [("✓", colors.dim)] * (move.beat - 1) + [(canvas.look.glyphs.pointer, present)]
        looks += [("·", colors.faint)] * (len(texts) - move.beat)
        every = [(sign, text, color) for text, (sign, color) in zip(texts, looks, strict=True)]
        now = [("", texts[move.beat - 1], present)]
        if move.beat <= LANDING:
            rest = []
    shorter = [head + every, head + now, head or now]
    if spread.is_named:  # Of a few keys, the names say more than a percentage.
        brief_rest = brief if rest else []
        shorter = [every + rest, now + rest, now + brief_rest, now]
    for lines in (head + every + rest, *shorter):
        if (rows := sum(len(wrap(text, canvas.width - 2 * len(sign))) for sign, text, _ in lines)) <= canvas.height:
            break
    flow = Flow(canvas)
    for sign, text, color in lines:
        flow.line(2 * len(sign)).say(f"{sign} {text}", color, bold=color == colors.bright)
    return rows
