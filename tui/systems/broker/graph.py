"""The brokers and their clients as a graph, which shows the controller and the messages in a large tile."""

from __future__ import annotations

from playground.io import visible
from playground.systems.broker import BrokerState
from tui.drawing.canvas import Canvas
from tui.frame.scene import Flight, Scene
from tui.systems.broker.readers import clients_of, is_joining
from tui.systems.broker.words import brief_words
from tui.tiles.graph import Graph
from tui.tiles.member import Member


def graph_of(canvas: Canvas, scene: Scene, state: BrokerState) -> Graph:
    """Each server with its duty, and the clients that produce or consume."""
    clients = []
    for name, view in clients_of(scene).items():
        if view.consumer_state:
            clients.append(Member(name, "consumer" if view.consumed else "joins" if is_joining(view) else "idle"))
        elif view.produced_records or view.in_flight or view.buffered:
            clients.append(Member(name, "producer"))
    members = [_member(canvas, state, name) for name in scene.moment.servers]
    return Graph(members, wording=_words, clients=clients, has_mesh=True)


def _words(flight: Flight) -> str:
    """Another service's flight has no message, and the name of its service for words."""
    return visible(flight.words if flight.message is None else brief_words(flight.message))


def _member(canvas: Canvas, state: BrokerState, name: str) -> Member:
    if name not in state.states:
        return Member(name, "stopped" if canvas.is_up(name) else "down")
    broker = state.states[name]
    known = state.image.brokers.get(name)
    led = [record.partition for record in state.partitions if record.leader == name and state.acts_as_leader(record)]
    is_brief = len(led) <= 2 and len({key.topic for key in state.shard_leaders}) == 1
    which = " ".join(f"p{key.partition}" for key in led) if is_brief else f"{len(led)} of {len(state.partitions)}"
    member = Member(name, f"leads {which}" if led else "")
    if broker.is_shut_down:
        member = Member(name, "shut down")
    elif not broker.is_broker:
        member = Member(name, "standby")
    elif known is None or known.is_fenced:
        member = Member(name, "fenced" if known else "starting", ill=known is not None)
    elif known.is_shutting_down:
        member = Member(name, "draining", loud=True)
    if any(leader.node == name for leader in state.leaders):
        caption = "old controller" if state.leader and name != state.leader else "controller"
        if name != state.leader and state.servers.runs(name):
            caption = "no quorum"
        sign = canvas.look.glyphs.landed
        meaning = "the controller, which elects partition leaders"
        return Member(name, caption, sign, meaning, loud=True, ill=name != state.leader)
    return member._replace(remark="campaigns", tone="waiting") if broker.raft.role == "candidate" else member
