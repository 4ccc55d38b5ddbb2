"""The cards as one row each, for a picture that has no room for a circle. Messages travel in a lane behind them."""

from __future__ import annotations

from collections.abc import Callable

from tui.drawing.canvas import Canvas
from tui.frame.scene import Scene
from tui.tiles.cards.card import cards_of, draw_name, ground_of, rows_of_card
from tui.tiles.graph import Graph
from tui.tiles.member import Member, draw_timer, draw_voters, mark_acting, rows_of, wall_row
from tui.tiles.traffic import draw_lane

LANE = 2
"""The columns for messages in a wide picture. Before the names, a refusal's cross would mark a server as down."""

WIDE = 30
"""A picture with more columns than this has room for whole captions."""


class CardRows:
    """A table of the servers: name, term, and the timer or the role. The caller may add each server's log."""

    def __init__(self, canvas: Canvas, scene: Scene, graph: Graph) -> None:
        self._canvas = canvas
        self._scene = scene
        self._members = {member.name: member for member in cards_of(scene, graph.members)}
        members = self._members.values()
        self._noun = next((member.badge_noun for member in members if member.badge), "")
        self._has_heading = canvas.height > len(members) + len(scene.topology.sides) - 1
        self._lane = LANE if canvas.width > WIDE else 1
        self._left = int(scene.followed is not None)  # For the mark on a server that acts.
        self._terms_at = self._left + max(map(len, self._members)) + 3
        self._state_at = self._terms_at + max(len(member.short_badge) + bool(member.badge) for member in members)
        self._end = min(canvas.width, self._state_at + (13 if canvas.width > WIDE else 11))

    @property
    def room(self) -> int:
        """The columns that are left for the logs."""
        return max(0, self._canvas.width - self._end - self._lane)

    def draw(self, draw_heading: Callable[[Canvas], object], draw_log: Callable[[Canvas, str], object]) -> int:
        """Returns the rows used. Spare rows below the servers say who has voted for whom."""
        canvas = self._canvas
        top = int(self._has_heading)
        names = rows_of(self._scene, canvas.height - top)

        def draw_logs(logs: Canvas) -> None:
            if self._has_heading:
                draw_heading(logs.part(0, 0, logs.width, 1))
            for y, name in enumerate(names, top):
                if name:
                    draw_log(logs.part(0, y, logs.width, 1), name)

        self._scene.steady(canvas.part(self._end + self._lane, 0, self.room, top + len(names)), "list", draw_logs)
        if self._has_heading:
            self._draw_heading()
        for y, name in enumerate(names, top):
            if name:
                self._draw_row(y, self._members[name])
            else:
                wall_row(canvas, y)
        places = {name: y for y, name in enumerate(names, top) if name}
        draw_lane(canvas.part(self._end, 0, self._lane, canvas.height), self._scene, places, is_upright=True)
        return self._draw_rest(top + len(names), hidden=len(self._members) - len(places))

    def _draw_heading(self) -> None:
        canvas = self._canvas
        canvas.text(max(0, self._state_at - 1 - len(self._noun)), 0, self._noun)
        has_timers = any(member.timer is not None for member in self._members.values())
        canvas.text(self._state_at, 0, "timer" if has_timers else "role")

    def _draw_row(self, y: int, member: Member) -> None:
        canvas = self._canvas
        if member.acts:
            mark_acting(canvas, 0, y)
        card = canvas.part(self._left, y, self._end - self._left, 1)
        card.ground = ground_of(canvas, member)
        card.text(0, 0, " " * card.width)
        draw_name(card, member)
        color = card.colors.bright if member.loud else card.colors.text
        card.text(self._terms_at - self._left, 0, member.short_badge, color, member.loud)
        x = self._state_at - self._left
        for row in rows_of_card(card, member, height=2):
            if row.is_timer:
                draw_timer(card, x, 0, card.width - x, member)
            else:
                card.text(x, 0, row.fitted(card.width - x), row.color, row.is_bold)

    def _draw_rest(self, top: int, hidden: int) -> int:
        canvas = self._canvas
        if hidden:
            canvas.text(self._left, top, f"and {hidden} more")
            return top + 1
        counting = [member for member in self._members.values() if member.tally]
        for y, member in enumerate(counting, top):
            draw_voters(canvas.part(self._left, y, canvas.width, 1), member)
        return top + len(counting)
