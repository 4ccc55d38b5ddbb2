"""The balancer's picture: the balancers above their workers, each with its queue, and how the policies compare."""

from __future__ import annotations

from collections.abc import Iterator
from statistics import median

from msgspec import Struct

from algorithms.balancer.balancer import RECENT
from algorithms.balancer.settings import BalancerSettings
from algorithms.balancer.view import BalancerView, WorkerView
from playground.health import Health, imbalance
from playground.model import ServiceSpec
from playground.record import percentile
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Role
from tui.drawing.paper import clip
from tui.drawing.wrapping import first_fit
from tui.frame.moment import Moment
from tui.frame.scene import Scene
from tui.systems.balancer.plain import POLICY_WORDS, demand, draw_backoffs, draw_jobs, retry_limit
from tui.tiles.member import draw_dim_chip
from tui.tiles.replicas import DETAILED
from tui.tiles.traffic import draw_lane

SCORES = ("", "median ms", "p99 ms", "max/mean", "failed", "policy")
SOURCE = "Latency and failures at the balancer since startup:"
SCALE = 10
"""The jobs of a full bar, until a queue is longer."""


class Queue(Struct, frozen=True):
    """One worker, which may be down."""

    node: str
    role: Role
    jobs: int = 0
    served: int = 0
    slow: bool = False
    is_paused: bool = False


class PoolFrame(Struct, frozen=True):
    """One service. `scores` compares it with the others: name, p50, p99, max/mean, failures, policy."""

    service: str
    queues: tuple[Queue, ...]
    scores: tuple[tuple[str, ...], ...]
    policy: str
    balancers: tuple[str, ...]
    """All balancers, also those that are down."""


def pool_frame(scene: Scene) -> PoolFrame:
    """Take the views of this service, and of the balancers and workers of the others."""
    moment = scene.moment
    spec = scene.spec
    scores = tuple(_score(scene, service) for service in moment.aim.services if service.kind == spec.kind)
    return PoolFrame(spec.name, tuple(_queues(moment, spec)), scores, _policy(spec), _routers(moment, spec))


def _routers(moment: Moment, spec: ServiceSpec) -> tuple[str, ...]:
    return (spec.members or moment.servers)[: _settings(spec).balancers]


def _settings(spec: ServiceSpec) -> BalancerSettings:
    assert isinstance(spec.settings, BalancerSettings), "These are the system's settings."
    return spec.settings


def _balancer_views(moment: Moment, service: str) -> list[BalancerView]:
    return [view for view in moment.views(service).values() if isinstance(view, BalancerView)]


def _policy(spec: ServiceSpec) -> str:
    return _settings(spec).policy.replace("_", " ")


def _queues(moment: Moment, spec: ServiceSpec) -> Iterator[Queue]:
    """Only a balancer knows which workers are spare or unhealthy."""
    balancers = _balancer_views(moment, spec.name)
    backends = [backend for view in balancers for backend in view.pool]
    routers = _routers(moment, spec)
    for node in (name for name in moment.servers if name not in routers):
        view = moment.view(node, spec.name)
        if view is None:
            yield Queue(node, Role.DOWN)
        elif isinstance(view, WorkerView):
            opinions = [backend.healthy for backend in backends if backend.name == node]
            role = Role.WORKER if any(opinions) or not balancers else Role.UNHEALTHY if opinions else Role.SPARE
            yield Queue(node, role, view.queue, view.served, view.slow, moment.world.node(node).paused)


def _is_unserved(scene: Scene, service: str) -> bool:
    """Return whether the service is down, or has served no request since an outage began."""
    if scene.recorder is None:
        return False
    in_outage = bool(scene.recorder.services[service].meter.outages.full.unfinished(scene.world.now))
    return in_outage or scene.session.state(service).status.health is Health.DOWN


def _score(scene: Scene, spec: ServiceSpec) -> tuple[str, ...]:
    moment = scene.moment
    balancers = _balancer_views(moment, spec.name)
    took = sorted(latency for view in balancers for latency in view.latencies)
    if _is_unserved(scene, spec.name):
        took = []  # The answers from before an outage would make it look fast.
    p50, p99 = (f"{latency / 1_000:.0f}" for latency in (median(took), percentile(took, 99))) if took else ("-", "-")
    uneven = imbalance([queue.served + queue.jobs for queue in _queues(moment, spec) if queue.role is Role.WORKER])
    failed = str(sum(view.failed for view in balancers)) if balancers else "-"
    return spec.name, p50, p99, f"{uneven / 100:.2f}" if uneven and balancers else "-", failed, _policy(spec)


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one pool. If not all workers fit, those with the longest queues are shown."""
    pool = scene.lately(canvas, lambda: pool_frame(scene))
    colors = canvas.colors
    aim = scene.moment.aim
    is_plain = not scene.shows("table")
    table_height = 0 if is_plain else len(pool.scores) + 3
    if aim.is_staged and scene.shows("clients") and canvas.height > len(pool.queues) + table_height + 2:
        _clients(canvas, aim.clients, demand(scene) if is_plain else "")
        canvas = canvas.part(0, 2, canvas.width, canvas.height)
    is_detailed = canvas.width >= DETAILED and canvas.height > len(pool.scores) + 7
    scores = len(pool.scores) + 2 if is_detailed else 1
    if is_plain:
        scores = 0
    _balancers(canvas, scene, pool)
    room = max(1, canvas.height - 1 - scores)
    longest = sorted(pool.queues, key=lambda queue: -queue.jobs)[: room if len(pool.queues) <= room else room - 1]
    queues = [queue for queue in pool.queues if queue in longest]
    pitch = max(1, min(2 if room < 4 * len(queues) else 3, room // max(1, len(pool.queues))))
    most = max(SCALE, *(queue.jobs for queue in queues), 0)
    names = max((len(queue.node) for queue in queues), default=0)
    rows = dict.fromkeys(pool.balancers, 0)
    for place, queue in enumerate(queues):
        y = rows[queue.node] = (place + 1) * pitch
        for between in range(y - pitch + 1, y):
            canvas.text(1, between, "│", colors.faint)
        canvas.text(1, y, "├" if place < len(queues) - 1 else "╰", colors.faint)
        if not is_plain:  # A lesson's pointer needs an empty cell before the name.
            canvas.text(2, y, "─", colors.faint)
        canvas.chip(3, y, queue.node)
        _queue(canvas.part(names + 6, y, canvas.width, 1), scene, queue, most, _is_cut_off(scene, pool, queue.node))
    if len(queues) < len(pool.queues):
        canvas.fitted(3, room, f"and {len(pool.queues) - len(queues)} more")
    if is_plain and pitch > 1 and len(pool.balancers) == 1:  # The row below the balancer is free.
        draw_backoffs(canvas.part(3, 1, canvas.width, 1), scene, pool.balancers[0])
    draw_lane(canvas.part(1, 1, 2, room), scene, {name: max(0, y - 1) for name, y in rows.items()}, is_upright=True)
    if is_plain or (aim.is_staged and not scene.world.now):
        return
    if is_detailed:
        _scores(canvas.part(0, min(canvas.height - scores, pitch * len(queues) + 2), canvas.width, scores), pool)
    else:
        _, p50, p99, *_ = next(score for score in pool.scores if score[0] == pool.service)
        wordings = (f"recent successes: median {p50} ms, p99 {p99} ms", f"recent median: {p50} ms")
        canvas.fitted(0, canvas.height - 1, "" if p50 == "-" else first_fit(wordings, canvas.width), colors.text)


def _clients(canvas: Canvas, names: tuple[str, ...], words: str) -> None:
    """Above the balancers. A lesson has no strip of machines that would show them."""
    x = 0
    for name in names:
        x = draw_dim_chip(canvas, x, 0, name) + 1
    if names:
        canvas.text(x, 0, words or ("clients" if len(names) > 1 else "client"))
        canvas.text(1, 1, "│", canvas.colors.faint)


def _balancers(canvas: Canvas, scene: Scene, pool: PoolFrame) -> None:
    x = 0
    for name in pool.balancers:
        x = canvas.chip(x, 0, name) + 1
    if not any(map(scene.timeline.servers.runs, pool.balancers)):
        canvas.fitted(x, 0, "routes nothing", canvas.colors.vermilion)
    elif scene.shows("table"):
        words = f"routes by {pool.policy}"
        canvas.fitted(x, 0, words if x + len(words) <= canvas.width else pool.policy, canvas.colors.text)
    else:
        has_choice = sum(queue.role is not Role.SPARE for queue in pool.queues) > 1
        words = POLICY_WORDS[_settings(scene.spec).policy] if has_choice else "forwards each request"
        if len(pool.balancers) == 1 and (limit := retry_limit(scene, pool.balancers[0])):
            words += f"; {limit}"
        canvas.fitted(x, 0, words, canvas.colors.text)


def _is_cut_off(scene: Scene, pool: PoolFrame, worker: str) -> bool:
    """From the balancers that run, on whichever side of a partition those are."""
    servers = scene.timeline.servers
    running = [name for name in pool.balancers if servers.runs(name)]
    return bool(running) and servers.runs(worker) and not servers.reached(worker, running)


def _queue(row: Canvas, scene: Scene, queue: Queue, most: int, is_cut_off: bool) -> None:
    colors = row.colors
    has_served = row.width > 44
    if queue.role is Role.DOWN or queue.is_paused:  # What is sent to a paused worker waits outside its queue.
        word = "paused" if queue.is_paused else "stopped" if row.is_up(queue.node) else "down"
        row.text(0, 0, word, colors.gold if queue.is_paused else colors.vermilion)
        return
    trouble = "cut off" if is_cut_off else "slow" if queue.slow else ""
    word = queue.role.value if queue.role is not Role.WORKER else trouble
    if not scene.shows("table"):
        draw_jobs(row, scene, queue.node, word, _settings(scene.spec))
        return
    width = max(2, min(60, row.width - (36 if has_served else 21)))
    full = -(-width * queue.jobs // most)
    color = colors.vermilion if queue.jobs >= SCALE else row.color_of(queue.node)
    x = row.text(row.text(0, 0, "▮" * full, color), 0, "·" * (width - full), colors.faint)
    row.explain("▮", color, "jobs in a worker's queue")
    x = row.text(x, 0, f"{queue.jobs:>3} ", colors.text)
    x = row.text(x, 0, "queued")
    if has_served:
        x = row.text(x, 0, f"{queue.served:>7,} served")
    row.fitted(x + 2, 0, word, colors.gold)


def _scores(canvas: Canvas, pool: PoolFrame) -> None:
    """A row for each service that has balancers."""
    names = min(12, max(len(score[0]) for score in pool.scores))
    canvas.fitted(0, 0, SOURCE)
    for y, (name, p50, p99, uneven, failed, policy) in enumerate((SCORES, *pool.scores), 1):
        text = f"{clip(name, names):<{names}}{p50:>10}{p99:>8}{uneven:>10}{failed:>7}  {policy}"
        canvas.fitted(0, y, text, canvas.colors.text if name else "", bold=name == pool.service)
    canvas.explain("median, p99", canvas.colors.dim, f"latency of each balancer's latest responses (up to {RECENT})")
    canvas.explain("max/mean", canvas.colors.dim, "the busiest worker's job count divided by the mean")
