"""What help says about each part of the view."""

from __future__ import annotations

from tui.control.view import About
from tui.dashboard import layout

# Places of the focus that are no single part.
TILES = "tiles"
TIME = "time"

ABOUTS = {
    about.name: about
    for about in (
        About(
            TILES,
            "dashboard",
            "Each tile is one system, and all of them run on the nodes shown at the top. A thick border marks the "
            "selected tile. The Impact tab shows the effect of each action on each system. Press Page Up to select a "
            "cell and see its details. Right-click a node to list its actions. Drag from one node to another to cut or "
            "slow down their link, and click the link to heal it.",
        ),
        About(
            layout.STORY,
            "what happened",
            "Lists the actions applied to the cluster and how the services reacted. Press Up or Down to select an "
            "event, and Enter to jump to it.",
        ),
        About(
            TIME,
            "timeline",
            "Each tile's timeline shows its requests over the whole run, with an arrow at the last action. Lower "
            "bars mean slow or failed requests. "
            "Press Left or Right for the previous or next event, or click to jump to a point in time.",
        ),
        About(
            layout.NODE,
            "inspector",
            "Shows the selected node's state in the selected service. Press Up or Down to select a row. Press Enter "
            "or click to expand a row, to deliver, delay or drop a message, or to fire a timer. While the simulation "
            "is paused, a star marks the values changed by the node's last event.",
        ),
        About(
            layout.CHARTS,
            "the run so far",
            'Shows what "playground run" would report if the run ended now: the faults, each system\'s response, and '
            "the metrics for the whole run. Systems without a tile are omitted until you select them.",
        ),
        About(
            layout.EVENTS,
            "events",
            "Lists all faults, and what the selected service's nodes did and why. Press Up or Down to select and "
            "expand a line, or End to follow new events. You can filter by node, service, rule or text.",
        ),
    )
}
