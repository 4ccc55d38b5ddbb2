"""The balancer's pane: the queue of each worker as a bar, and the latencies of every service that has balancers."""

from __future__ import annotations

from collections.abc import Iterator

from textual.geometry import Size

from algorithms.balancer.messages import Busy, Finished, Healthy, Job, Pool, Probe, Request, Response
from algorithms.balancer.view import BalancerView
from algorithms.machine import Record
from tui.drawing.glyphs import Kind, Role
from tui.drawing.paper import Paper, clip
from tui.drawing.style import Look
from tui.drawing.theme import ink
from tui.frame.frame import Frame, ServiceFace
from tui.systems import usual
from tui.systems.balancer.frame import SCALE, PoolFrame, Queue, pool_frame
from tui.systems.balancer.tile import draw_tile
from tui.systems.pane import Inspection, Label, Pane
from tui.widgets.cells import bar
from tui.widgets.lines import Line, Piece, Spot, draw_lines
from tui.widgets.service_pane import ServicePane, tabbed_panel


class PoolPane(ServicePane):
    """A line for each worker, and one for each service."""

    def made(self, frame: Frame) -> PoolFrame | None:
        return frame.pane(PoolFrame)

    def draw(self, frame: Frame, size: Size, look: Look) -> tuple[Paper, list[Spot]]:
        return draw_pool(frame, size, look)


def draw_pool(frame: Frame, size: Size, look: Look) -> tuple[Paper, list[Spot]]:
    """Draw the pane. If not all workers fit, those with the longest queues are shown."""
    pool = frame.pane(PoolFrame)
    page = tabbed_panel(frame, size, look, "balancer", pool.policy if pool else "")
    if pool is None or size.width < 20 or size.height < 3:
        return page, []
    width, rows = size.width - 4, size.height - 2
    scores = list(_score_lines(pool, width, look))
    queues = list(_queue_lines(pool.queues, frame.selected, width, max(rows // 2, rows - len(scores) - 1), look))
    gap = [Line(())] if len(queues) + len(scores) < rows else []
    return page, draw_lines(page, 2, 1, width, rows, [*queues, *gap, *scores], look)


def _queue_lines(queues: tuple[Queue, ...], selected: str, width: int, rows: int, look: Look) -> Iterator[Line]:
    colors = look.palette
    shown = sorted(queues, key=lambda each: -each.jobs)[:rows]
    names = max((len(each.node) for each in shown), default=0)
    full, length = max([SCALE, *(each.jobs for each in shown)]), max(4, width - names - 25)
    title = "queue" if len(shown) == len(queues) else f"longest {len(shown)} of {len(queues)}"
    yield Line((Piece(f"{title:>{names + length + 8}} served", ink(colors.dim, colors.panel)),))
    for each in filter(shown.__contains__, queues):
        ground = look.tint(colors.panel, look.role(each.role), 0.16) if each.node == selected else colors.panel
        spans = (
            (f"{look.glyphs.roles[each.role]} ", ink(look.role(each.role), ground, bold=True)),
            (f"{each.node:<{names}} ", ink(colors.text, ground, bold=True)),
            *bar(length, each.jobs / full, colors.vermilion if each.jobs >= SCALE else colors.mint, ground, look),
            (f"{each.jobs:>5}{each.served:>7} ", ink(colors.text, ground)),
            (
                each.role.value if each.role is not Role.WORKER else "slow" if each.slow else "",
                ink(colors.gold, ground),
            ),
        )
        yield Line(tuple(Piece(text, style, node=each.node) for text, style in spans), ground)


def _score_lines(pool: PoolFrame, width: int, look: Look) -> Iterator[Line]:
    colors = look.palette
    names = min(max(len(score[0]) for score in pool.scores), max(5, width - 30))
    for name, p50, p99, uneven, failed, policy in (
        ("", "p50 ms", "p99 ms", "max/mean", "failed", "policy"),
        *pool.scores,
    ):
        text = f"{clip(name, names, look.glyphs.ellipsis):<{names}}{p50:>7}{p99:>7}{uneven:>9}{failed:>7}"
        color = colors.gold if name == pool.service else colors.text if name else colors.dim
        yield Line((Piece(f"{text}  {policy}" if width >= names + 49 else text, ink(color, colors.panel)),))


# ---------------------------------------------------------------- at the top, and in the inspector


def summary(name: str, pool: PoolFrame) -> ServiceFace:
    """The service is healthy while a balancer has a worker in rotation."""
    words = f"{sum(each.jobs for each in pool.queues)} queued" if pool.policy else "no balancer"
    return ServiceFace(name, pool.table.kind, words, any(each.role is Role.WORKER for each in pool.queues))


def inspect(view: Record) -> Inspection:
    """A balancer has a row for each worker of its pool."""
    if not isinstance(view, BalancerView):
        return Inspection(usual.facts(view))
    rows = ((each.name, f"{each.outstanding} unanswered{'' if each.healthy else ', unhealthy'}") for each in view.pool)
    return Inspection(tuple(fact for fact in usual.facts(view) if fact[0] != "latencies"), tuple(rows))


PANE = Pane(
    name="balancer",
    title="balancer",
    help="The queue of each worker. Below, for each service: the latency of its latest successful requests, the jobs "
    "of its busiest worker over the mean, and the requests that it gave up.",
    widget=PoolPane,
    tile=draw_tile,
    frame=pool_frame,
    summary=summary,
    faces=lambda moment, pool: usual.faces(moment, pool.table),
    squares=lambda pool: usual.squares(pool.table),
    inspect=inspect,
    messages={
        Request: Label(Kind.CLIENT, lambda it: "members" if isinstance(it.command, Pool) else f"get {it.command.key}"),
        Response: Label(Kind.ANSWER, lambda response: response.status),
        Job: Label(Kind.FETCH, lambda job: f"{'job' if job.attempt == 1 else 'retry'} {job.key}"),
        Finished: Label(Kind.FETCHED, lambda finished: f"done {finished.job.key}"),
        Busy: Label(Kind.REFUSAL, "busy"),
        Probe: Label(Kind.PING, "probe", quiet=True),
        Healthy: Label(Kind.PING, "healthy", quiet=True),
    },
)
