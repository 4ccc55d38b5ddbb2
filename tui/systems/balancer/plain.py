"""The parts of the balancer's picture for a lesson that hides `table`: everyday words, and one mark for each job."""

from __future__ import annotations

from collections.abc import Mapping

from algorithms.balancer import Balancer, Worker
from algorithms.balancer.balancer import RETRY_COST, TRY
from algorithms.balancer.messages import Job
from algorithms.balancer.settings import BalancerSettings, Policy
from algorithms.machine import counted
from algorithms.units import SECOND
from playground.model import Workload
from tui.drawing.canvas import Canvas
from tui.frame.scene import Scene

POLICY_WORDS: Mapping[Policy, str] = {
    "round_robin": "picks the workers in turn",
    "random": "picks a random worker",
    "least_outstanding": "picks the worker with the fewest jobs",
    "two_choices": "picks the less busy of two random workers",
    "consistent_hash": "picks the key's owner",
    "bounded_loads": "picks the key's owner, unless it is too busy",
}
KEY_POLICIES = ("consistent_hash", "bounded_loads")
REMARK_WIDTH = len("unhealthy ")
COUNT_WIDTH = len("100 jobs ")
DONE_WIDTH = len(" 1000 done")


def demand(scene: Scene) -> str:
    """Say how many requests the clients send; empty if none sends at a set rate now."""
    now = scene.world.now
    rate = 0.0
    for name in scene.moment.aim.clients:
        client = scene.world.machine(name, scene.spec.name)
        if not isinstance(client, Workload) or client.spec.kind != "open" or scene.world.node(name).paused:
            continue
        has_ended = 0 < client.spec.until <= now
        if client.spec.start <= now and not has_ended:
            rate += client.rate
    return f"about {counted(round(rate), 'request')} per second" if rate else ""


def retry_limit(scene: Scene, node: str) -> str:
    """Say what limits a balancer's retries; empty if it is down or never retries."""
    balancer = scene.world.machine(node, scene.spec.name)
    if not isinstance(balancer, Balancer) or not balancer.settings.retries:
        return ""
    if balancer.settings.retry_budget:
        return f"retries left in its budget: {balancer.budget // RETRY_COST}"
    return f"tries up to {balancer.settings.retries + 1} times"


def draw_backoffs(row: Canvas, scene: Scene, node: str) -> None:
    """Draw how long each of a balancer's waiting retries still has to wait, the shortest wait first."""
    balancer = scene.world.machine(node, scene.spec.name)
    if not isinstance(balancer, Balancer):
        return
    timers = scene.world.node(node).timers
    requests = [request for request in balancer.pending.values() if request.is_backing_off]
    waits = []
    for request in requests:
        timer = timers.get((scene.spec.name, TRY + request.id))
        due = timer.due if timer else 0  # A timer that expires during a pause is handled only after it.
        waits.append(max(0, due - scene.world.now))
    if not waits:
        return
    seconds = " ".join(f"{wait / SECOND:.2f}" for wait in sorted(waits))
    x = row.text(0, 0, f"{len(waits)} waiting to retry in (s): ", row.colors.text)
    row.fitted(x, 0, seconds, row.colors.gold)


def draw_jobs(row: Canvas, scene: Scene, node: str, remark: str, settings: BalancerSettings) -> None:
    """Draw a worker's queue, the oldest job first. Unlike a bar, it has no scale that changes as the queue grows."""
    worker = scene.world.machine(node, scene.spec.name)
    if not isinstance(worker, Worker):
        return
    colors = row.colors
    row.text(0, 0, remark, colors.gold)
    if worker.queue or remark != "spare":
        row.text(REMARK_WIDTH, 0, counted(len(worker.queue), "job"), colors.text)
    end = row.width
    if scene.shows("statistics"):
        end -= DONE_WIDTH
        row.text(end, 0, f"{worker.served} done".rjust(DONE_WIDTH), colors.text)
    if settings.queue_limit:
        limit = f" limit {settings.queue_limit}, rejected {worker.shed}"
        end -= len(limit)
        row.text(end, 0, limit, colors.text)
    x = REMARK_WIDTH + COUNT_WIDTH
    for sender, job in worker.queue:
        if _is_awaited(scene, sender, job):
            mark = f"{job.key} " if settings.policy in KEY_POLICIES else "▮"
            color = row.color_of(node)
        else:
            mark = "✕"
            color = colors.vermilion
        if x + len(mark) >= end:
            row.text(x, 0, "…")
            break
        x = row.text(x, 0, mark, color)
    row.explain("▮", row.color_of(node), "jobs in a worker's queue")
    row.explain("✕", colors.vermilion, "a job that the balancer has abandoned")


def _is_awaited(scene: Scene, sender: str, job: Job) -> bool:
    balancer = scene.world.machine(sender, scene.spec.name)
    request = balancer.pending.get(job.id) if isinstance(balancer, Balancer) else None
    return request is not None and request.awaits(job.attempt)
