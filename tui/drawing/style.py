"""How a frame is drawn: the palette, the glyphs, and the colour of each state, message and event."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Protocol

from rich.style import Style

from playground.model import Sort
from tui.drawing.glyphs import UNICODE, Glyphs, Kind, Role
from tui.drawing.theme import DARK, Palette, ink, mix


class _Node(Protocol):
    """What decides the colour of a `NodeFace`."""

    @property
    def role(self) -> Role: ...
    @property
    def troubled(self) -> bool: ...


class _Service(Protocol):
    """What decides the colour of a `ServiceFace`."""

    @property
    def well(self) -> bool: ...
    @property
    def starting(self) -> bool: ...


@dataclass(frozen=True, slots=True)
class Look:
    """A `focused` pane has a brighter border."""

    palette: Palette = DARK
    glyphs: Glyphs = UNICODE
    focused: bool = False
    monochrome: bool = False
    """Colours are not shown, so a picture that is mostly colour must use characters instead."""
    is_quiet: bool = False
    """Words lose the colours of trouble, which only signs keep, so that one line elsewhere stands out."""

    def role(self, role: Role) -> str:
        colors = self.palette
        match role:
            case Role.LEADER | Role.ROUTING | Role.CLIENT | Role.CONTROLLER | Role.LEADING:
                return colors.gold
            case Role.CANDIDATE | Role.PRE_CANDIDATE | Role.PREPARING | Role.PROPOSING | Role.BACKING_OFF:
                return colors.pink
            case Role.LEAVING | Role.STOPPING | Role.LOOKING | Role.PROSPECTIVE:
                return colors.pink
            case Role.LEARNER | Role.JOINING | Role.DECIDED | Role.SYNCHRONISING | Role.OBSERVING:
                return colors.mint
            case Role.OUTSIDE | Role.STOPPED | Role.OUTSIDER | Role.SPARE:
                return colors.dim
            case Role.FENCED | Role.READ_ONLY | Role.UNHEALTHY:
                return colors.vermilion
            case Role.DOWN:
                return colors.grey
            case _:
                return colors.sky

    def node(self, node: _Node) -> str:
        """The colour of a node: that of its role, or that of trouble."""
        return self.palette.vermilion if node.troubled else self.role(node.role)

    def health(self, service: _Service) -> tuple[str, str]:
        """The glyph and colour for the health of a service."""
        if service.well:
            return self.glyphs.good, self.palette.mint
        return (
            (self.glyphs.ellipsis, self.palette.gold) if service.starting else (self.glyphs.ill, self.palette.vermilion)
        )

    def kind(self, kind: Kind) -> str:
        colors = self.palette
        match kind:
            case Kind.APPEND | Kind.SNAPSHOT | Kind.STORE | Kind.FETCH | Kind.KEYS | Kind.RECORDS:
                return colors.sky
            case Kind.ACCEPT | Kind.TRANSACTION_PROPOSAL | Kind.SYNC:
                return colors.sky
            case Kind.ACK | Kind.STORED | Kind.FETCHED | Kind.PRODUCED | Kind.ACCEPTED | Kind.COMMIT:
                return colors.mint
            case Kind.PREPARE | Kind.PROMISE | Kind.NOTIFICATION | Kind.EPOCH:
                return colors.pink
            case Kind.WATCH_EVENT | Kind.SESSION:
                return mix(colors.gold, colors.bright, 0.4)
            case (
                Kind.VOTE_REQUEST | Kind.VOTE | Kind.PROPOSAL | Kind.AGREEMENT | Kind.TABLE | Kind.METADATA | Kind.ADMIN
            ):
                return colors.pink
            case Kind.CLIENT | Kind.ANSWER | Kind.PRODUCE | Kind.TRANSACTION:
                return colors.gold
            case Kind.GROUP | Kind.LOOKUP:
                return mix(colors.sky, colors.bright, 0.45)
            case Kind.REFUSAL | Kind.NO_VOTE | Kind.HINT | Kind.LOST:
                return colors.vermilion
            case _:
                return colors.dim

    def sort(self, sort: Sort) -> str:
        colors = self.palette
        match sort:
            case Sort.LEADER | Sort.COMMAND:
                return colors.gold
            case Sort.ELECTION | Sort.MOVE:
                return colors.pink
            case Sort.COMMIT | Sort.EPOCH | Sort.UP | Sort.HEALED:
                return colors.mint
            case Sort.SUSPICION:
                return mix(colors.dim, colors.vermilion, 0.5)
            case Sort.DOWN | Sort.TROUBLE | Sort.LOST | Sort.WRONG:
                return colors.vermilion
            case _:
                return colors.dim

    def hue(self, number: int) -> str:
        """One of six hues, in turn, for terms and the like. A number or letter is always shown as well."""
        colors = self.palette
        hues = (colors.sky, colors.gold, colors.mint, colors.pink, mix(colors.sky, colors.bright, 0.45),
                colors.vermilion)  # fmt: skip
        return hues[number % len(hues)]

    def node_hue(self, number: int) -> str:
        """The colour of the server with this place in the cluster. Its name is always shown as well."""
        return self.palette.nodes[number % len(self.palette.nodes)]

    def tint(self, under: str, color: str, share: float) -> str:
        """`under`, tinted with `color`. Some themes use no tints."""
        return mix(under, color, share * self.palette.tint)

    def on_panel(self, color: str, bold: bool = False) -> Style:
        """Text on a pane."""
        return ink(color, self.palette.panel, bold)

    def focus(self, focused: bool) -> Look:
        """The same look with or without keyboard focus."""
        return replace(self, focused=focused)
