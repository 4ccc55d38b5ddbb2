"""The overview of five services on five nodes: it is shown, and a kill is visible in every column."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest
from helpers.screen.piloting import main_screen
from textual.geometry import Size
from textual.pilot import Pilot

from playground.session.default_cluster import working
from playground.session.spec import Spec, service_of
from tui.app import PlaygroundApp
from tui.capture.builder import take
from tui.config import Config
from tui.drawing.glyphs import Role
from tui.drawing.style import Look
from tui.frame.frame import OLD
from tui.frame.moment import Aim
from tui.live.live import LiveRun
from tui.live.pace import Pace
from tui.live.runs import LONGEST_START, fresh, go_to_work
from tui.systems.keeper.frame import KeeperFrame
from tui.widgets.cells import NodePicked
from tui.widgets.overview_pane import paint_overview
from tui.widgets.top_bar import paint_top

SECOND = 1_000_000
FIVE = Spec(services=tuple(map(service_of, ("ring", "raft", "paxos", "broker", "keeper"))), clients=("c1", "c2"))
SIZES = [(80, 24), (120, 36), (200, 60)]


@asynccontextmanager
async def opened(spec: Spec, size: tuple[int, int], **config: str) -> AsyncIterator[tuple[PlaygroundApp, Pilot[int]]]:
    """The app, paused after a second."""
    app = PlaygroundApp(main_screen(fresh(spec, 7, Pace(1.0), paused=True), Config(**config)))  # type: ignore[arg-type]
    async with app.run_test(size=size) as pilot:
        app.main.run.run_to(SECOND)
        app.main.paint()
        await pilot.pause()
        yield app, pilot


def shown(app: PlaygroundApp) -> str:
    """The screen as text."""
    return "\n".join(row.text for row in app.screen._compositor.render_strips())


@pytest.mark.parametrize("size", SIZES, ids=lambda size: f"{size[0]}x{size[1]}")
async def test_the_overview_is_there_at_every_size(size: tuple[int, int]) -> None:
    async with opened(FIVE, size) as (app, pilot):
        assert "✓ keeper" not in shown(app)
        await pilot.press("o")
        await pilot.pause()
        assert app.main.views.current.pane == "overview"
        for words in ("✓ ring", "✓ raft", "✓ paxos", "✓ broker", "✓ keeper", "unavailable"):
            assert words in shown(app)
        await pilot.press("pagedown")
        assert "running      ok refused  failed unknown" in shown(app)


async def test_o_hides_the_overview_and_brings_it_back() -> None:
    async with opened(FIVE, (120, 36)) as (app, pilot):
        await pilot.press("o", "o")
        await pilot.pause()
        assert app.main.views.current.pane == "map"
        assert "✓ keeper" not in shown(app)
        await pilot.press("o")
        await pilot.pause()
        assert "✓ keeper" in shown(app)


async def test_with_one_service_there_is_no_overview() -> None:
    async with opened(Spec(services=(service_of("keeper"),)), (120, 36)) as (app, pilot):
        await pilot.press("o")
        await pilot.pause()
        assert app.main.views.current.pane == "map"
        assert "keeper is the only service" in shown(app)


async def test_two_services_share_an_overview_that_has_to_be_asked_for() -> None:
    async with opened(Spec(services=(service_of("paxos"), service_of("keeper"))), (120, 36)) as (app, pilot):
        assert "overview ─" not in shown(app)
        await pilot.press("o")
        await pilot.pause()
        assert "overview ─" in shown(app)


async def test_a_full_overview_has_the_news_of_each_service() -> None:
    async with opened(FIVE, (120, 36)) as (app, pilot):
        await pilot.press("o", "F")
        await pilot.pause()
        assert "ago: " in shown(app)
        assert "cluster map" not in shown(app)


async def test_everything_is_plain_in_ascii() -> None:
    async with opened(FIVE, (120, 36), glyphs="ascii") as (app, pilot):
        for _ in range(5):
            await pilot.press("v")
            await pilot.pause()
            rows = shown(app).splitlines()[:-2]
            assert all(row.isascii() for row in rows)


async def test_a_click_on_news_of_several_nodes_selects_none() -> None:
    async with opened(FIVE, (120, 36)) as (app, pilot):
        before = app.main.selection.node
        app.main.post_message(NodePicked("n1 n5 n4", opened=True))
        await pilot.pause()
        assert app.main.selection.node == before


def test_one_kill_is_seen_in_every_service_at_once() -> None:
    run = fresh(FIVE, 7, Pace(1.0), paused=True)
    aim = Aim("ring", "n1", FIVE.clients, FIVE.services, FIVE.nodes)
    run.run_to(2 * SECOND)
    before = take(run.session.world, run.log, aim)
    again = take(run.session.world, run.log, aim, before)
    assert again.overview is not None
    assert all(each.age == OLD for line in again.overview.servers for each in line.squares)
    assert all(each.well for each in again.services)
    keeper = before.pane(KeeperFrame)
    assert keeper is not None
    victim = next(row.node for row in keeper.rows if row.role is Role.LEADING)
    run.do(f"kill {victim}")
    run.run_to(run.now + 1_000)
    dead = take(run.session.world, run.log, aim, again).overview
    assert dead is not None
    line = next(each for each in dead.servers if each.node == victim)
    assert [each.role for each in line.squares] == [Role.DOWN] * 5
    assert all(each.age < OLD for each in line.squares)
    run.run_to(run.now + 3 * SECOND)
    healed = take(run.session.world, run.log, aim)
    assert all(each.well for each in healed.services)
    assert healed.overview is not None
    assert all(news.text for news in healed.overview.news)
    run.close()


# ---------------------------------------------------------------- the start


def aim(run: LiveRun) -> Aim:
    spec = run.session.spec
    return Aim(spec.services[0].name, spec.nodes[0], spec.clients, spec.services, spec.nodes)


@pytest.mark.parametrize("seed", [1, 7, 2024])
def test_the_default_screen_begins_when_every_service_has_answered_somebody(seed: int) -> None:
    run = fresh(working(), seed, Pace(1.0), paused=True)
    go_to_work(run)
    frame = take(run.session.world, run.log, aim(run))
    run.close()
    assert run.now < 3 * SECOND
    assert all(service.well for service in frame.services)
    assert frame.overview is not None
    asked = [[line.askings[place] for line in frame.overview.clients] for place in range(len(frame.services))]
    assert all(any(each is not None and each.done for each in column) for column in asked)


def test_a_cluster_that_is_never_ready_begins_all_the_same() -> None:
    run = fresh(Spec(clients=("c1",)), 7, Pace(1.0), paused=True)
    run.do("kill n1 n2 n3")
    go_to_work(run)
    run.close()
    assert run.now == LONGEST_START


def test_a_start_is_no_trouble_until_somebody_dies() -> None:
    run = fresh(working(), 7, Pace(1.0), paused=True)
    run.run_to(1_000)
    begun = take(run.session.world, run.log, aim(run))
    assert "starting: 4 of 5 choose a leader" in paint_overview(begun, Size(74, 12), Look()).plain()
    assert "4 starting  1 well" in paint_top(begun, Size(80, 1), Look()).plain()
    run.do("kill n1")
    hurt = take(run.session.world, run.log, aim(run))
    assert "1 down · 4 of 5 services in trouble" in paint_overview(hurt, Size(74, 12), Look()).plain()
    run.do("restart n1")
    run.run_to(2 * SECOND)
    run.do("kill leader(raft)")
    assert "starting" not in paint_overview(take(run.session.world, run.log, aim(run)), Size(74, 12), Look()).plain()
    run.close()
