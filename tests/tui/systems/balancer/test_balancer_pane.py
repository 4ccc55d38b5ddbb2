"""The balancer's pane shows queues, the states of workers, and every service's latencies."""

from __future__ import annotations

from textual.geometry import Size

from playground.runs.scenario import load
from playground.session.session import Session
from tui.capture.builder import take
from tui.capture.log import ScreenLog
from tui.drawing.style import Look
from tui.frame.moment import Aim
from tui.systems.balancer.pane import draw_pool


def rows(scenario: str, size: Size, *commands: str) -> list[list[str]]:
    """The words of each line inside the pane, after half a second."""
    spec = load(scenario).spec
    log = ScreenLog(spec.services)
    session = Session(spec, 1, (log,))
    for command in commands:
        session.do(command)
    session.run_until(500_000)
    frame = take(session.world, log, Aim(spec.services[0].name, "n1", spec.clients, spec.services, spec.nodes))
    lines = draw_pool(frame, size, Look())[0].plain().splitlines()[1:-1]
    return [words for line in lines if (words := line[1:-1].split())]


def test_each_worker_says_why_it_gets_no_jobs() -> None:
    shown = rows("balancer-scale-out", Size(60, 16), "kill n2", "isolate n3")
    assert [(row[1], row[-1]) for row in shown[1:4]] == [("n2", "down"), ("n3", "unhealthy"), ("n4", "spare")]


def test_all_policies_are_compared_below_the_queues() -> None:
    shown = rows("balancer-policies", Size(70, 16))
    assert [row[0] for row in shown[-6:]] == ["turns", "chance", "least", "pair", "hashed", "bounded"]
    assert shown[-1][-2:] == ["bounded", "loads"]


def test_a_small_pane_keeps_the_longest_queue() -> None:
    shown = rows("balancer-policies", Size(40, 5))
    assert (shown[0][:4], shown[1][1]) == (["longest", "1", "of", "4"], "n5")
