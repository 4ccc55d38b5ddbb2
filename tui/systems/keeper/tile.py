"""The keeper's tile: the ensemble, the clients' sessions, and the queue of each lock."""

from __future__ import annotations

from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Role
from tui.drawing.words import counted
from tui.frame.scene import Scene
from tui.systems.keeper.builder import take_keeper
from tui.systems.keeper.frame import KeeperFrame, KeeperRow, QueueFace, SessionFace
from tui.tiles.graph import Spoke
from tui.tiles.member import Member
from tui.tiles.replicas import candidate, draw_replicas, leader

MOST_SESSIONS = 4
MOST_QUEUES = 2


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one keeper. Locks come before sessions where there is no room for both."""
    keeper = scene.recent(take_keeper)
    rows = {row.node: row for row in keeper.rows}
    spare = max(0, canvas.height - len(rows) - len(scene.topology.sides))
    queues = keeper.queues[: min(MOST_QUEUES, spare)]
    known = [each for each in keeper.sessions if each.client in canvas.machines]
    sessions = known[: min(MOST_SESSIONS, spare - len(queues))]
    top = canvas.height - len(queues) - len(sessions)
    spokes = [Spoke(row.node, keeper.leader) for row in keeper.rows if keeper.leader and row.serves]
    spokes += [Spoke(row.node, row.vote, True) for row in keeper.rows if row.role is Role.LOOKING and row.vote]

    def draw_state(row: Canvas, name: str) -> None:
        if name in rows and rows[name].up:
            server = rows[name]
            clients = f", {counted(server.clients, 'client')}" if server.clients else ""
            color = row.colors.text if server.serves else row.colors.dim
            row.text(0, 0, f"epoch {server.committed.epoch} #{server.committed.counter}{clients}", color)

    members = [_member(canvas, keeper, row) for row in keeper.rows]
    draw_replicas(canvas.part(0, 0, canvas.width, top), scene, members, spokes, draw_state, "applied: last transaction")
    for y, session in enumerate(sessions, top):
        _session(canvas, y, session)
    for y, queue in enumerate(queues, top + len(sessions)):
        _queue(canvas, y, queue)


def _member(canvas: Canvas, keeper: KeeperFrame, row: KeeperRow) -> Member:
    if row.role is Role.LEADING:
        return leader(canvas, row.node, row.node == keeper.leader)
    if row.role is Role.LOOKING:
        return candidate(canvas, row.node, f"votes {row.vote}" if row.vote else "looking")
    if row.role is Role.PROSPECTIVE:
        return candidate(canvas, row.node, "elected")
    return Member(row.node, row.role.value, ill=row.role is Role.READ_ONLY)


def _session(canvas: Canvas, y: int, session: SessionFace) -> None:
    colors = canvas.colors
    x = max(13, canvas.name(canvas.text(0, y, "session "), y, session.client) + 1)
    if session.expired:
        canvas.text(x, y, "expired", colors.vermilion, bold=True)
        return
    color = colors.mint if session.share > 0.3 else colors.vermilion
    x = canvas.bar(x, y, max(3, min(12, canvas.width - x - 7)), session.share if session.left >= 0 else 1.0, color)
    canvas.explain(
        canvas.look.glyphs.bar_full * 3, color, "the time until a session expires, unless its client is heard"
    )
    if session.server:
        canvas.name(canvas.text(x + 1, y, "at "), y, session.server)


def _queue(canvas: Canvas, y: int, queue: QueueFace) -> None:
    x = canvas.text(0, y, f"{queue.recipe} {queue.path} ")
    for holder in queue.has:
        x = canvas.chip(x, y, holder) + 1
    for waiter in queue.waiting:
        x = (
            canvas.name(
                canvas.sign(x, y, "←", canvas.colors.dim, "a client that waits for the one before it"), y, waiter
            )
            + 1
        )
