"""What help says about each part of the view."""

from __future__ import annotations

from tui.control.view import About
from tui.dashboard import layout

# Places of the focus that are no single part.
TILES = "tiles"
TIME = "time"

ABOUTS = {
    each.name: each
    for each in (
        About(
            TILES,
            "dashboard",
            "Each tile is one system, and all of them run on the nodes in the strip above. The thick border marks "
            "the selected tile. The table says what each action cost each system, and a click selects one of its "
            "cells for the diagram. A right click on a node lists what can be done to it. Drag from one node to "
            "another to cut or slow down their link, and click its line to heal it.",
        ),
        About(
            layout.STORY,
            "what happened",
            "What was done to the cluster, and how the services reacted. Up and down select a sentence, and Enter "
            "goes to its moment.",
        ),
        About(
            TIME,
            "timeline",
            "Each tile's strip shows its requests over the whole run, with a mark before each action in the table. "
            "Here, left and right go to the previous and "
            "the next event. A click goes to that moment.",
        ),
        About(
            layout.NODE,
            "inspector",
            "The selected node in the selected service. Up and down select a row. Enter or a click unfolds it, or "
            "offers to deliver, delay or drop a message and to fire a timer. While time stands, a star marks what the "
            "node's last turn changed.",
        ),
        About(
            layout.CHARTS,
            "the run so far",
            'What "playground run" would report if the run ended now: the faults, what each system did after them, '
            "and the figures of the whole run. A system without a tile is left out until you select it.",
        ),
        About(
            layout.EVENTS,
            "events",
            "What the nodes of the selected service did and why, and all faults. Up and down select a line and "
            "show it whole, and End follows again. The filter takes nodes, services, rules and words.",
        ),
    )
}
