"""How a system without a picture is shown: its servers, and the fields of their views.

It works for any view. Numbers and texts are shown as they are; of long tuples, only the length.
"""

from __future__ import annotations

from enum import Enum

from algorithms.machine import Record
from playground.model import ServiceSpec
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.frame.moment import Moment
from tui.frame.scene import Scene
from tui.tiles.table import draw_facts

LONGEST = 24
"""The most characters of one value."""


Facts = tuple[tuple[str, str], ...]


def facts(view: Record) -> Facts:
    """The fields of a view that have a value. `name` is left out, since the row shows it."""
    fields = ((name, _text(getattr(view, name))) for name in view.__struct_fields__ if name != "name")
    return tuple((name.replace("_", " "), text) for name, text in fields if text)


def _text(value: object) -> str:
    match value:
        case None | "" | ():
            return ""
        case bool():
            return "yes" if value else "no"
        case Enum():
            return _text(value.value)
        case tuple() if all(isinstance(item, str) for item in value) and sum(map(len, value)) < LONGEST:
            return " ".join(value)
        case tuple():
            return str(len(value))
        case Record():
            return clip(
                " ".join(filter(None, (_text(getattr(value, field)) for field in value.__struct_fields__))), LONGEST
            )
        case _:
            return clip(str(value), LONGEST)


def tile(canvas: Canvas, scene: Scene) -> None:
    """The servers with the messages between them, above the first facts of each."""
    draw_facts(canvas, scene, scene.recent(_facts_of_servers))


def _facts_of_servers(moment: Moment, spec: ServiceSpec) -> dict[str, Facts]:
    views = ((name, moment.view(name, spec.name)) for name in moment.servers)
    return {name: facts(view) for name, view in views if view is not None}
