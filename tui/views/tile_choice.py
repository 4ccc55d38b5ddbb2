"""Decides which services get a tile, and offers the menu in which the user chooses them."""

from __future__ import annotations

from textual.geometry import Size

from tui.control.controls import Controls
from tui.dashboard import layout
from tui.dashboard.picture import gateways_of
from tui.input.key_commands import Choice
from tui.systems.registry import with_real_names

_MENU_DIGITS = 9
"""The number of services that the menu of tiles can offer, with one digit each."""


class TileChoice:
    """The user's choice of tiles."""

    def __init__(self, controls: Controls) -> None:
        self._controls = controls
        self._selection = controls.selection
        self._view = controls.viewpoint
        self.services = tuple(service.name for service in controls.run.session.spec.services)
        self.wanted: tuple[str, ...] = ()
        """The services whose tiles the user has chosen; empty for the default tiles."""
        self.last_tiled_service = self._selection.service
        """The last selected service that did not have to displace another service's tile."""
        self._size = Size()

    def tiles_for(self, size: Size) -> tuple[str, ...]:
        """Return the services that get a tile, and update `last_tiled_service`.

        The selected service always gets a tile, if necessary by displacing the last one.
        """
        self._size = size
        max_tiles = layout.most_tiles(*size) if self.wanted else self._default_tile_count(size)
        tiles = (self.wanted or self._default_tiles())[:max_tiles]
        selected = self._selection.service
        if selected not in tiles:
            return (*tiles[: max_tiles - 1], selected)
        self.last_tiled_service = selected
        return tiles

    def _default_tile_count(self, size: Size) -> int:
        return layout.usual_tiles(*size, is_scenario=bool(self._view.description))

    def _default_tiles(self) -> tuple[str, ...]:
        """Return all services in their default order, with those that real clients have used first."""
        session = self._controls.run.session

        def has_real_clients(service: str) -> bool:
            return any(gateway.was_used() for gateway in gateways_of(session, service))

        used_services = filter(has_real_clients, self.services)
        return tuple(dict.fromkeys((*used_services, *self.services)))

    def action_choose_tiles(self) -> None:
        """Open a menu in which a digit shows or hides the tile of each of the first nine services."""
        choices = []
        for digit, service in enumerate(self._controls.run.session.spec.services[:_MENU_DIGITS], start=1):
            verb = "Hide" if service.name in self._view.tiles else "Show"
            choices.append(Choice(str(digit), f"{verb} {with_real_names(service.name, service.kind)}", service.name))
        choices.append(Choice("u", "Restore the default tiles", ""))
        self._controls.menus.open("tiles", tuple(choices), self._toggle_tile)

    def _toggle_tile(self, choice: Choice) -> None:
        """Apply a choice from the menu of tiles: hide a tile, show one, or restore the defaults."""
        tiles = self._view.tiles
        service = choice.command
        size = self._size
        if service in tiles:
            remaining = tuple(tile for tile in tiles if tile != service)
            self.wanted = remaining or tiles  # The last tile cannot be hidden.
        elif service:
            max_tiles = layout.most_tiles(size.width, size.height)
            self.wanted = (*tiles[: max_tiles - 1], service)
        else:
            self.wanted = ()

        # The selected service always has a tile, so it must be one of the new tiles.
        new_tiles = self.wanted or self._default_tiles()[: self._default_tile_count(size)]
        if self._selection.service not in new_tiles:
            self._selection.select_service((self.wanted or self._default_tiles())[0])
        self._controls.view.show_tiles()
