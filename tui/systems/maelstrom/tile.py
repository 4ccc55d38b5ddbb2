"""Takes the picture of classes and Maelstrom programs from a live run."""

from __future__ import annotations

from playground.io import visible
from playground.usercode.hosts.maelstrom import SERVICES_NODE, LogTail, Portrait, Server, own_timers, portrait_of_server
from tui.drawing.canvas import Canvas
from tui.frame.scene import Scene
from tui.systems.own_servers import Changes, ShownCluster, ShownServer, draw_cluster
from tui.tiles.graph import clients_of
from tui.tiles.member import Member

FACTS = {"in": "messages in", "out": "messages out", "said": "last output"}


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """The servers of a live run. Only their timers are read in every frame."""
    world = scene.world
    service = scene.spec.name
    cluster = scene.lately(canvas, lambda: _take(scene))
    timed = {name: own._replace(timers=own_timers(world.node(name), service)) for name, own in cluster.servers.items()}
    draw_cluster(canvas, scene, cluster._replace(servers=timed, now=world.now))


def _take(scene: Scene) -> ShownCluster:
    changes = scene.cached("changes", None, Changes)
    servers = {}
    for name in scene.moment.servers:
        machine = scene.world.machine(name, scene.spec.name)
        if isinstance(machine, Server) and not machine.end:
            portrait = portrait_of_server(machine)
            if not portrait.values:  # A program shows only what it reports and prints.
                portrait = Portrait({FACTS.get(title, title): fact for title, fact in machine.view().facts.items()})
            role = visible(machine.status.role)
            term = machine.status.term
            servers[name] = ShownServer(role, term, portrait, {}, changes.recent(scene, name, portrait))
    authors = {leadership.term: leadership.node for leadership in scene.timeline.leaderships if leadership.node}
    links = scene.world.network.links_from.get(SERVICES_NODE, {})  # One exists once a shared service has answered.
    clients = [*clients_of(scene), *([Member(SERVICES_NODE)] if any(name in links for name in servers) else [])]
    return ShownCluster(servers, scene.world.now, scene.timeline.memory or LogTail(), authors, clients)
