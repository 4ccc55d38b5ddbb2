"""How the screen shows Paxos for one value."""

from __future__ import annotations

from tui.systems.display import Display
from tui.systems.synod.messages import MESSAGES
from tui.systems.synod.tile import draw_tile

DISPLAY = Display(
    name="synod",
    help="Paxos for a single value. A proposer shows the promises (1b) and then the acceptances (2b) it has received. "
    "The table shows what each acceptor has promised and accepted. When proposers duel, ballot numbers keep "
    "rising.",
    picture=draw_tile,
    messages=MESSAGES,
)
