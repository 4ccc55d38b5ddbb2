"""Chooses what a walkthrough draws: its tiles, and the pane below them at each stop."""

from bisect import bisect_left
from collections.abc import Collection, Sequence

from msgspec.structs import replace

from playground.config import TILES
from playground.runner import Run
from playground.system_api import KEY, column_of
from playground.teaching.lessons import Focus, LowerPane
from playground.teaching.walkthroughs.directives import Framing
from playground.teaching.walkthroughs.stops import Position


class PaneChooser:
    """Chooses the panes for one finished run. The `background` services get no tile, unless they are `requested`."""

    def __init__(self, run: Run, background: Collection[str], requested: Sequence[str] = ()) -> None:
        self._run = run
        services = [service.name for service in run.scenario.spec.services]
        self.tiles = tuple(name for name in requested if name in services) or _tiles_of(run, background)
        self.panel_requests = _panel_requests(run, self.tiles)
        """The ids of the requests whose responses the client panel shows."""

        request_ids = run.session.answers.ids_by_place()
        self._panes: dict[int, LowerPane] = {}
        """By the index of a command: the pane that shows its outcome."""
        for given in run.given_commands():
            if request_ids.get(given.place) in self.panel_requests:
                self._panes[given.place] = LowerPane("clients", KEY)
            elif given.is_fault:
                self._panes[given.place] = LowerPane("impact")
        self._places = list(self._panes)

    def tiles_of(self, framing: Framing) -> tuple[str, ...]:
        """Return the services that a scene shows."""
        return (framing.zoom,) if framing.zoom else self.tiles

    def focus_at(self, position: Position, end: Position, framing: Framing) -> Focus:
        """Return the focus of a page that runs up to `end`. Its pane has the outcome of the latest request or fault.

        If the page starts with a command that the script follows, its run is shown step by step.
        """
        earlier = bisect_left(self._places, position.commands)
        below = self._panes[self._places[earlier - 1]] if earlier else LowerPane()
        if not framing.has_lower_pane:
            below = LowerPane()
        tiles = self.tiles_of(framing)
        follows = any(step.number == position.commands < end.commands for step in self._run.script.followed.values())
        focus = Focus(tiles=tiles, below=below, hidden=("steps", *framing.hidden), follows=follows)
        return replace(focus, pane="overview") if len(tiles) > 1 else replace(focus, service=tiles[0])


def _tiles_of(run: Run, background: Collection[str]) -> tuple[str, ...]:
    """Return as many services as the dashboard shows. Those that the script sends requests to have priority."""
    services = [service.name for service in run.scenario.spec.services if service.name not in background]
    requests = run.session.answers.requests
    addressed = {requests[request.request_id].service for request in run.script.asked}
    chosen = sorted(services, key=lambda service: service not in addressed)[:TILES]
    return tuple(service for service in services if service in chosen)


def _panel_requests(run: Run, tiles: Collection[str]) -> set[int]:
    session = run.session
    columns = {spec.name: column_of(session.world, spec) for spec in session.spec.services if spec.name in tiles}
    request_ids = set()
    for request_id, ask in session.answers.requests.items():
        column = columns.get(ask.service or "")
        if column is not None and column.operation(ask) is not None:
            request_ids.add(request_id)
    return request_ids
