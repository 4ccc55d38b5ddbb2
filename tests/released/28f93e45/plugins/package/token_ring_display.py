"""The token ring on the screen: the usual table, and a glyph for the token."""

from token_ring import Token

from tui.drawing.glyphs import Kind
from tui.systems.display import Display, Label

DISPLAY = Display(
    name="token_ring",
    help="Which server has the token.",
    messages={Token: Label(Kind.SNAPSHOT, lambda token: f"token {token.passed}")},
)
