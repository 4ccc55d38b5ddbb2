"""The picture of a primary and its backups: who believes to be the primary, and the data that each server holds."""

from __future__ import annotations

from collections.abc import Mapping

from algorithms.primary_backup.view import PrimaryBackupView
from playground.io import visible
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.paper import clip
from tui.drawing.theme import ink
from tui.frame.scene import Scene
from tui.systems.log_picture import client_words
from tui.tiles.graph import Graph, Spoke
from tui.tiles.holdings import pair_written, with_store
from tui.tiles.member import Member, draw_rows, leaders, rows_of
from tui.tiles.replicas import draw_alone, draw_list, draw_with_graph

MOST_PAIRS = 12
LONGEST_PAIR = 18

Views = Mapping[str, PrimaryBackupView]


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one service. With two primaries, the values on which they disagree are marked."""
    views, primaries = scene.lately(canvas, lambda: (_views(scene), leaders(canvas, scene.state, "primary")))
    spokes = [Spoke(name, view.primary) for name, view in views.items() if view.primary in primaries]
    graph = Graph([_member(canvas, views, primaries, name) for name in scene.moment.servers], spokes, client_words)
    if not scene.shows("table"):
        members = [_card(scene, views, member) for member in graph.members]
        draw_alone(canvas, scene, graph._replace(members=members, written=pair_written))
        return

    def draw_store(row: Canvas, name: str) -> None:
        _store(row, scene, views, primaries, name)

    def draw_panel(panel: Canvas) -> None:
        panel.fitted(0, 0, "data on each node")
        table = panel.part(0, 1, panel.width, panel.height)
        draw_rows(table, scene, draw_store)
        flow = Flow(table.part(0, len(rows_of(scene, table.height)) + 1, table.width, table.height))
        if len({frozenset(map(repr, views[name].store.pairs)) for name in primaries}) > 1:
            flow.key("!", ink(panel.colors.vermilion, panel.ground), "the primaries disagree")
        for name in primaries:
            _tell(flow, views[name])

    rows = len(scene.moment.servers) + 1
    if not draw_with_graph(canvas, scene, graph, draw_panel, rows, rows + 3):
        draw_list(canvas, scene, graph, "data", draw_store)


def _views(scene: Scene) -> Views:
    views = scene.moment.views(scene.spec.name)
    return {name: view for name, view in views.items() if isinstance(view, PrimaryBackupView)}


def _member(canvas: Canvas, views: Views, primaries: Mapping[str, Member], name: str) -> Member:
    if name not in views:
        return Member(name, "stopped" if canvas.is_up(name) else "down")
    view = views[name]
    member = Member(name, "backup")
    if name in primaries:
        member = primaries[name]._replace(caption="primary", remark="", ill=len(primaries) > 1)
    elif view.primary in primaries and (behind := views[view.primary].version - view.version) > 0:
        member = member._replace(remark=f"{behind} behind", tone="waiting")
    return member._replace(badge=f"version {view.version}")


def _card(scene: Scene, views: Views, member: Member) -> Member:
    """A plain picture uses Raft's words for the roles, so that a lesson can compare the two without further terms."""
    if member.name not in views:
        return member
    plain = member._replace(caption="leader" if member.sign else "follower", badge="", remark="")
    return with_store(scene, plain, views[member.name].store.pairs)


def _store(row: Canvas, scene: Scene, views: Views, primaries: Mapping[str, Member], name: str) -> None:
    """A key has the same columns in every row. The followed key comes first.

    In a still picture, the keys on which the servers differ come next, so that lack of room does not hide them.
    """
    stores = {node: {pair.key: visible(str(pair.value)) for pair in view.store.pairs} for node, view in views.items()}
    if name not in views:
        row.fitted(0, 0, "its data is unavailable" if row.width > 24 else "")
    followed = scene.followed.key if scene.followed is not None else ""
    x = 0

    def rank(key: str) -> tuple[bool, bool, str]:
        differs = scene.time.is_still and len({store.get(key) for store in stores.values()}) > 1
        return key != followed, not differs, key

    for place, key in enumerate(sorted({key for store in stores.values() for key in store}, key=rank)):
        width = min(LONGEST_PAIR, len(key) + 1 + max(len(store.get(key, "")) for store in stores.values()))
        if place == MOST_PAIRS or (x and x + width > row.width):
            if name in views:
                row.sign(x - 1, 0, "…", row.colors.dim, "more keys than there is room for")
            return
        if key in stores.get(name, {}):
            differs = len({stores[primary].get(key) for primary in primaries}) > 1
            if differs:
                row.explain("!", row.colors.vermilion, "a key on which two primaries disagree")
            color = row.colors.vermilion if differs else row.colors.bright if key == followed else row.colors.text
            text = clip(f"{visible(key)}={stores[name][key]}", width)
            row.fitted(x, 0, f"{text}!" if differs else text, color, key == followed)
        x += width + 2


def _tell(flow: Flow, view: PrimaryBackupView) -> None:
    flow.line(2).say(f"{view.name} is primary in epoch {view.epoch}.")
    if given_up := [backup.name for backup in view.backups if backup.given_up]:
        flow.say(f"It has dropped {', '.join(given_up)}.", flow.canvas.colors.gold)
