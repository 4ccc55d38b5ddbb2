"""How the screen shows a primary with its backups."""

from __future__ import annotations

from algorithms.primary_backup.messages import Acknowledgement, StateUpdate
from tui.drawing.glyphs import Kind
from tui.systems import replicated
from tui.systems.display import Display, Label
from tui.systems.primary_backup.tile import draw_tile

DISPLAY = Display(
    name="primary_backup",
    help="Shows the data on each node. A primary also shows its backups' progress and which backups it has dropped.",
    picture=draw_tile,
    messages={
        StateUpdate: Label(Kind.APPEND, lambda update: f"state {update.version}"),
        Acknowledgement: Label(Kind.ACK, lambda acknowledgement: f"has {acknowledgement.version}"),
        **replicated.MESSAGES,
    },
)
