"""The counters on the screen: a picture, and words for a message."""

from counters_machines import Add

from tui.drawing.glyphs import Kind
from tui.systems.display import Display, Label
from tui.tiles.graph import Graph
from tui.tiles.member import Member
from tui.tiles.replicas import draw_list


def draw(canvas, scene):
    def draw_counts(row, name):
        view = scene.moment.view(name, scene.spec.name)
        counts = view.counts if view else ()
        row.fitted(0, 0, "  ".join(f"{key}={count}" for key, count in counts), row.colors.text)

    members = [Member(name) for name in scene.moment.servers]
    draw_list(canvas, scene, Graph(members), "counters: on each server", draw_counts)


DISPLAY = Display(
    name="counters",
    picture=draw,
    help="Which server has which counters.",
    messages={Add: Label(Kind.CLIENT, lambda add: f"{add.key} +{add.amount}")},
)
