"""The balancer's tile: the balancers above their workers, each worker with its queue."""

from __future__ import annotations

from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Role
from tui.frame.scene import Scene
from tui.systems.balancer.frame import SCALE, Queue, pool_frame


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one pool. If not all workers fit, those with the longest queues are shown."""
    pool, colors = scene.recent(pool_frame), canvas.colors
    x = 0
    for row in pool.table.servers:
        if row.role is Role.ROUTING:
            x = canvas.chip(x, 0, row.node) + 1
    canvas.fitted(x, 0, f"routes by {pool.policy}" if pool.policy else "No balancer is up.", colors.text)
    room = max(1, canvas.height - 2)
    longest = sorted(pool.queues, key=lambda each: -each.jobs)[:room]
    queues = [each for each in pool.queues if each in longest]
    pitch, most = max(1, min(2, room // max(1, len(queues)))), max(SCALE, *(each.jobs for each in queues), 0)
    names = max((len(each.node) for each in queues), default=0)
    for place, queue in enumerate(queues):
        y = (place + 1) * pitch
        for between in range(y - pitch + 1, y):
            canvas.text(1, between, "│", colors.faint)
        canvas.text(1, y, "├─" if place < len(queues) - 1 else "╰─", colors.faint)
        canvas.chip(3, y, queue.node)
        _queue(canvas.part(names + 6, y, canvas.width, 1), scene, queue, most)
    _, p50, p99, *_ = next(score for score in pool.scores if score[0] == pool.service)
    canvas.fitted(0, canvas.height - 1, f"median {p50} ms, p99 {p99} ms", colors.text)


def _queue(row: Canvas, scene: Scene, queue: Queue, most: int) -> None:
    colors = row.colors
    trouble = "cut off" if scene.topology.is_cut_off(queue.node) else "slow" if queue.slow else ""
    word = queue.role.value if queue.role is not Role.WORKER else trouble
    width = max(2, min(30, row.width - 14))
    full, color = -(-width * queue.jobs // most), colors.vermilion if queue.jobs >= SCALE else row.color_of(queue.node)
    x = row.text(row.text(0, 0, "▮" * full, color), 0, "·" * (width - full), colors.faint)
    row.explain("▮", color, "jobs in a worker's queue")
    x = row.text(x, 0, f"{queue.jobs:>3} ", colors.text)
    row.text(x, 0, word or "queued", colors.gold if word else colors.dim)
