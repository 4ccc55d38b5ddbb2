"""The screen with a real client."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import closing
from socket import create_connection

import pytest
from helpers.dialing import complaints, replayed_digest
from helpers.screen.boards import LOOK, Watched
from helpers.zookeeper_frames import hello
from textual.geometry import Size

from playground.serve.chaos import chaos_for
from playground.serve.cluster import served_scenario
from playground.serve.ports import Binding
from tui.app import PlaygroundApp
from tui.config import Config
from tui.dashboard.board import Board
from tui.dashboard.narrative import actor_of
from tui.dashboard.picture import Viewpoint
from tui.dashboard.regions import paint_board
from tui.live.served import ServedRun
from tui.screens.serving import ServingScreen


async def until(condition: Callable[[], object]) -> None:
    while not condition():
        await asyncio.sleep(0.01)


def screen_of(system: str, *settings: str) -> ServingScreen:
    return ServingScreen(ServedRun(served_scenario([system], None, settings, print), Binding()), Config(frames=5))


def banner(screen: ServingScreen) -> str:
    screen.paint()
    return screen.query_one("#banner").content


@pytest.mark.slow
async def test_a_client_is_served_while_the_leader_is_killed_and_the_past_is_changed() -> None:
    screen = screen_of("raft")
    screen.selection.select_leader()
    live, leader = screen.serving.live, screen.selection.node
    port = next(each for each in live.ports.of("raft") if each.server != leader)

    async def count() -> bytes:
        writer.write(b"INCR n\n")
        return await reader.readline()

    with closing(live.ports):
        async with asyncio.timeout(300), PlaygroundApp(screen).run_test() as pilot:
            reader, writer = await asyncio.open_connection(*port.address)
            assert await count() == b":1\r\n"
            screen.controls.faults.action_kill()
            assert await count() == b":2\r\n"
            screen.console.answer("go before")
            await until(lambda: screen.run.paused)
            assert screen.run.session.world.node(leader).up
            screen.playback.act("kill all")
            assert "detached replay" in banner(screen)
            assert await count() == b":3\r\n"
            await pilot.press("escape")
            assert (screen.run, live.branches.current.name, live.branches.names) == (live, "main", ["main", "b1"])
            assert await count() == b":4\r\n"
            writer.close()
    assert complaints(live.server.run_checks(live.checked_run)) == {}
    assert replayed_digest(live.checked_run) == live.checked_run.digest


async def test_a_client_brings_real_time_which_only_slows_down_with_a_banner() -> None:
    screen = screen_of("keeper", "keeper.max_session_timeout=1h")
    live = screen.serving.live
    with closing(live.ports):
        async with asyncio.timeout(300), PlaygroundApp(screen).run_test():
            screen.playback.action_slower()
            assert (live.pace.speed, banner(screen)) == (0.5, "")
            reader, writer = await asyncio.open_connection(*live.ports.of("keeper")[0].address)
            writer.write(hello(timeout_ms=3_000_000))
            await reader.read(1)
            screen.playback.action_faster()
            assert live.pace.speed == 1
            screen.playback.action_slower()
            assert banner(screen).startswith("Time runs at 0.5x")
            screen.playback.action_pause()
            paused_at, first = live.now, banner(screen)
            assert "the first session timeout expires in" in first
            await until(lambda: banner(screen) != first)
            assert live.now == paused_at
            writer.close()


async def test_a_real_client_is_on_its_tile_under_its_name_and_its_bytes_are_not_in_the_story() -> None:
    screen = screen_of("raft")
    live = screen.serving.live
    with closing(live.ports):
        reader, writer = await asyncio.open_connection(*live.ports.of("raft")[1].address)
        writer.write(b"CLIENT SETNAME billing\r\n")
        async with asyncio.timeout(300), PlaygroundApp(screen).run_test():
            assert await reader.readline() == b"+OK\r\n"
            picture = Board().take(live, Viewpoint(("raft",), service="raft"))
            page = paint_board(picture, Size(100, 30), LOOK).plain()
            writer.close()
    assert "⇄ billing n2" in page
    assert "socket-" not in page


def test_random_faults_are_not_called_the_users() -> None:
    live = ServedRun(served_scenario(["raft"], None, (), print), Binding())
    with closing(live.ports), create_connection(live.ports.of("raft")[0].address):
        live.server.disturb(live.checked_run, chaos_for(live.session.spec, "leaders"))
        while not live.server.is_disturbed:
            live.serve()
        while not any(not line.service for line in live.monitor.story):
            live.run_to(live.now + 100_000)
        live.run_to(live.now + 1)
        live.do("mute n1")
        actors = [actor_of(live, line) for line in live.monitor.story if not line.service]
        assert (set(actors[:-1]), actors[-1]) == ({"chaos"}, "you")
        assert " s chaos " in Watched(run=live).text("story", (120, 30))
