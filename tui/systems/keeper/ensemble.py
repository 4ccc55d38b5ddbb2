"""What the keeper's picture reads from the servers and the clients."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.tree.data_tree import DataTree
from algorithms.keeper.view import KeeperClientView, KeeperView, RecipeView
from tui.frame.scene import Scene

HAS = {"held": "holds it", "leading": "leads", "inside": "is inside", "member": "is a member"}
"""The states in which a recipe has reached its goal, in words."""

BELIEVING = ("connected", "suspended")
"""The states in which a client takes its session to be alive."""
ABANDONED = "abandoned"
"""A session whose client has another one by now."""
UNAWARE = "unaware"
"""In place of those, once the leader has ended the session."""


class Session(NamedTuple):
    """`left` is the share of its timeout that is left by the leader's clock; None if no leader counts it."""

    client: str
    server: str
    left: float | None
    ephemerals: int
    state: str
    """As its client sees it, such as `suspended`; empty if that is not known."""


class Queue(NamedTuple):
    """The holders of a lock, or the members of a group, and those who wait, in the order of their znodes."""

    recipe: str
    path: str
    has: tuple[str, ...]
    waiting: tuple[str, ...]
    mistaken: tuple[str, ...]
    """The clients in the queue whose session has ended, and who do not know that."""


class Ensemble(NamedTuple):
    """One keeper. The `trees` are the running servers' own, so they are valid only until the world goes on."""

    views: Mapping[str, KeeperView]
    trees: Mapping[str, DataTree]
    shown: str
    """The server whose tree is drawn: the selected one, else the most advanced."""
    sessions: tuple[Session, ...]
    watchers: Mapping[str, tuple[str, ...]]
    """The clients that watch each path."""
    recipes: Mapping[str, tuple[str, bool]]
    """By znode: its part in a recipe in words, and whether its client has what it wants."""
    queues: tuple[Queue, ...]


def take_ensemble(scene: Scene) -> Ensemble:
    """Read the machines."""
    moment = scene.moment
    service = scene.spec.name
    leader = scene.timeline.leader
    machines = {name: scene.world.machine(name, service) for name in moment.servers}
    trees = {name: machine.state.tree for name, machine in machines.items() if isinstance(machine, KeeperMachine)}
    views = {name: view for name in trees if isinstance(view := moment.view(name, service), KeeperView)}
    clients = [view for name in moment.aim.clients if isinstance(view := moment.view(name, service), KeeperClientView)]
    newest = max(trees, key=lambda name: (trees[name].last_zxid, name == leader), default="")
    watchers: dict[str, dict[str, None]] = {}
    moved = {(client.name, name) for client in clients for name in views if client.server != name}
    for watch in (
        registration
        for name, view in views.items()
        for registration in view.watches
        if (registration.client, name) not in moved
    ):
        watchers.setdefault(watch.path, {})[watch.client] = None
    sessions = tuple(_sessions(scene, views, views.get(leader, views[newest]), clients)) if views else ()
    unaware = [session.client for session in sessions if session.state == UNAWARE]
    return Ensemble(
        views,
        trees,
        scene.selected if scene.selected in trees else newest,
        sessions,
        {path: tuple(sorted(names)) for path, names in watchers.items()},
        _recipes([client for client in clients if client.name not in unaware]),
        tuple(_queues(clients, unaware)),
    )


def _sessions(
    scene: Scene, views: Mapping[str, KeeperView], known: KeeperView, clients: Sequence[KeeperClientView]
) -> Iterator[Session]:
    """The open sessions, then the ended ones that a client still has."""
    connected = {connection.session_id: connection.server for view in views.values() for connection in view.connections}
    down = [name for name, node in scene.world.nodes.items() if not node.up]
    own = {client.session_id: client for client in clients}
    clock = scene.world.node(known.name).clock.read(scene.world.now)
    for session in known.sessions:
        left = max(0, session.expires_at - clock) / session.timeout if session.expires_at and session.timeout else None
        client = own.get(session.session_id)
        server = client.server if client else "" if session.client in down else connected.get(session.session_id, "")
        unused = ABANDONED if any(other.name == session.client and other.session_id for other in clients) else ""
        yield Session(session.client, server, left, session.ephemerals, unused if client is None else client.state)
    living = {session.session_id for session in known.sessions}
    for number, client in own.items():
        if number and number not in living and client.state == "expired":
            yield Session(client.name, "", None, 0, client.state)
        elif number and number not in living and client.state in BELIEVING and known.name == scene.state.leader:
            yield Session(client.name, "", None, 0, UNAWARE)


def _recipes(clients: Sequence[KeeperClientView]) -> dict[str, tuple[str, bool]]:
    owners = {recipe.znode: client.name for client in clients for recipe in client.recipes if recipe.znode}

    def words(recipe: RecipeView) -> str:
        return HAS.get(recipe.state) or (
            f"waits for {owners[recipe.waits_for]}" if recipe.waits_for in owners else "waits"
        )

    recipes = ((client.name, recipe) for client in clients for recipe in client.recipes if recipe.znode)
    return {recipe.znode: (f"{name} {words(recipe)}", recipe.state in HAS) for name, recipe in recipes}


def _queues(clients: Sequence[KeeperClientView], unaware: Sequence[str]) -> Iterator[Queue]:
    found: dict[tuple[str, str], list[tuple[str, str, bool]]] = {}
    for client in clients:
        for view in client.recipes:
            number = view.znode[-10:] or "~"  # A client without a znode has no place yet, so it sorts last.
            found.setdefault((view.path, view.recipe), []).append((number, client.name, view.state in HAS))
    for (path, recipe), entries in sorted(found.items()):
        has, waiting = (tuple(name for _, name, own in sorted(entries) if own is wanted) for wanted in (True, False))
        yield Queue(recipe, path, has, waiting, tuple(name for name in (*has, *waiting) if name in unaware))
