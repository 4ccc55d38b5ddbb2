"""How the screen shows the load balancer."""

from __future__ import annotations

from algorithms.balancer.messages import Busy, Finished, Healthy, Job, Pool, Probe, Request, Response
from tui.drawing.glyphs import Kind
from tui.systems.balancer.tile import draw_tile
from tui.systems.display import Display, Label

DISPLAY = Display(
    name="balancer",
    help="Shows each worker's queue. The table lists each service's latency for recent successful requests, its "
    "imbalance (the busiest worker's jobs divided by the mean), and its failed requests.",
    picture=draw_tile,
    messages={
        Request: Label(Kind.CLIENT, lambda it: "members" if isinstance(it.command, Pool) else f"get {it.command.key}"),
        Response: Label(Kind.ANSWER, lambda response: response.status),
        Job: Label(Kind.FETCH, lambda job: f"{'job' if job.attempt == 1 else 'retry'} {job.key}"),
        Finished: Label(Kind.FETCHED, lambda finished: f"done {finished.job.key}"),
        Busy: Label(Kind.REFUSAL, "busy"),
        Probe: Label(Kind.PING, "probe"),
        Healthy: Label(Kind.PING, "healthy"),
    },
)
