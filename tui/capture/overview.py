"""Builds the overview: the state of every server in every service.

It uses the content of the services' panes. How long a server has had its role is known from the previous frame; without
one, nothing counts as new.
"""

from __future__ import annotations

from collections.abc import Mapping

from msgspec.structs import replace

from playground.session.events.happening import Happening
from playground.session.events.sentences import sentence
from tui.capture.log import ScreenLog
from tui.drawing.glyphs import Role
from tui.frame.frame import OLD, Asking, ClientLine, Frame, News, OverviewFrame, ServerLine, Square
from tui.frame.moment import Moment
from tui.systems.pane import Pane

NEWS = 8
"""A new role is marked for this many flashes: about three seconds at the usual pace."""


Squares = Mapping[str, Square]


def overview_frame(moment: Moment, frame: Frame, log: ScreenLog) -> OverviewFrame:
    """Build the overview. `frame` has the nodes and panes."""
    world, aim, before, panes = moment.world, moment.aim, moment.before, log.panes
    services = tuple(each.name for each in aim.services)
    columns = [panes[name].squares(frame.panes[name]) for name in services]
    old = before.overview if before is not None and before.now <= frame.now else None
    new = OverviewFrame(
        servers=tuple(_server(moment, frame, name, columns) for name in moment.servers),
        clients=tuple(
            ClientLine(name, world.node(name).up, tuple(_asking(moment, panes[each], each, name) for each in services))
            for name in aim.clients
            if name in world.names
        ),
        news=tuple(_news(log.latest.get(name)) for name in services),
        performances=tuple(log.operations[name].performance(world.now) for name in services),
        faults=tuple(log.faults),
    )
    return _aged(new, old, frame.now, frame.flash * NEWS) if old is not None else new


def _asking(moment: Moment, pane: Pane, service: str, client: str) -> Asking | None:
    view = moment.view(client, service)
    return pane.asking(view) if view is not None else None


def _server(moment: Moment, frame: Frame, name: str, columns: list[Squares]) -> ServerLine:
    node = moment.world.node(name)
    face = next((each for each in frame.nodes if each.name == name), None)
    down = Square(Role.DOWN, trouble=True)
    squares = tuple(column.get(name, Square(Role.OTHER)) if node.up else down for column in columns)
    return ServerLine(name, node.up, node.paused, face is not None and face.isolated, squares)


def _aged(new: OverviewFrame, old: OverviewFrame, now: int, period: int) -> OverviewFrame:
    """Add how long each server has had its role."""
    known = {line.node: line.squares for line in old.servers}
    servers = []
    for line in new.servers:
        were = known.get(line.node, ())
        if len(were) != len(line.squares):
            servers.append(line)
            continue
        aged = tuple(_age(square, was, now, period) for square, was in zip(line.squares, were, strict=True))
        servers.append(replace(line, squares=aged))
    return replace(new, servers=tuple(servers))


def _age(square: Square, was: Square, now: int, period: int) -> Square:
    since = was.since if was.role is square.role else now
    age = min(OLD, (now - since) / period) if since else OLD
    return square if since == square.since and age == square.age else replace(square, since=since, age=age)


def _news(line: Happening | None) -> News:
    return News() if line is None else News(line.at, line.node, sentence(line))
