"""The synod without its table, for a lesson: what each machine holds and wants stands in words below its name."""

from __future__ import annotations

from algorithms.synod.commands import Propose
from algorithms.synod.messages import AcceptorState
from algorithms.synod.view import SynodClientView, SynodView
from playground.io import visible
from playground.systems.synod import SynodState
from tui.drawing.paper import clip
from tui.frame.scene import Scene
from tui.tiles.graph import Graph, Spoke
from tui.tiles.member import Member

LONGEST_VALUE = 12
MOST_ROWS = 21
"""In a taller picture, the eye would have to travel far from one server to the next."""


def graph_of_cards(scene: Scene, state: SynodState) -> Graph:
    """A server that is down still shows what its disk has."""
    servers = [_server(scene, state, name) for name in scene.moment.servers]
    clients = [_client(scene, name) for name in scene.moment.aim.clients]
    views = (scene.moment.view(name, scene.spec.name) for name in scene.moment.aim.clients)
    askers = (view for view in views if isinstance(view, SynodClientView))
    spokes = [Spoke(view.name, request.server, strong=True) for view in askers for request in view.waiting]
    return Graph(servers, spokes, clients=clients, has_mesh=True, note_rows=1)


def _server(scene: Scene, state: SynodState, name: str) -> Member:
    acceptor = state.acceptors.get(name, AcceptorState())
    notes = []
    if acceptor.value is not None:
        ballot = f" in {acceptor.accepted}" if scene.shows("terms") else ""
        notes.append(f"accepted {_value(acceptor.value)}{ballot}")
    if scene.shows("promises") and acceptor.promised > acceptor.accepted:
        notes.append(f"promised {acceptor.promised}")
    if name not in state.views:
        return Member(name, "down", notes=tuple(notes))
    if scene.shows("terms") and (intention := _intention(state.views[name])):
        notes.append(intention)
    return Member(name, "" if notes else "no value yet", notes=tuple(notes))


def _intention(view: SynodView) -> str:
    if view.phase == "accept" and view.proposing is not None:
        return f"proposes {_value(view.proposing)}"
    if view.phase != "idle" and view.wanted is not None:
        return f"wants {_value(view.wanted)}"
    return "" if view.chosen is None else f"knows {_value(view.chosen)} is chosen"


def _client(scene: Scene, name: str) -> Member:
    view = scene.moment.view(name, scene.spec.name)
    if not isinstance(view, SynodClientView):
        return Member(name, "down")
    if view.chosen is not None:
        return Member(name, f"is told {_value(view.chosen)}")
    asked = (
        f"asks for {_value(request.command.value)}" for request in view.waiting if isinstance(request.command, Propose)
    )
    return Member(name, next(asked, "client"))


def _value(value: str) -> str:
    return clip(visible(value), LONGEST_VALUE)
