"""The broker's lecture screen, against what the consumers themselves are reading."""

import random

import pytest
from helpers.screen.lectures import frames_to_stop, lecture_app, tile_and_caption, unseen_names
from helpers.screen.piloting import let_pass, press
from helpers.tiers import cases

from playground.systems.broker.lookup import clients
from tui.dashboard.board import Board
from tui.systems.broker.assignment import assignment_of


def readers(app):
    """Return the consumer of each partition's number, by the consumers' own account."""
    machines = clients(app.main.run.session.world, "broker").items()
    active = {name: client.consumer for name, client in machines if not client.consumer.is_releasing_all}
    return {key.partition: name for name, consumer in active.items() for key in consumer.reading()}


def assignment(app):
    return assignment_of(Board().take(app.main.run, app.main.view.viewpoint).scene("broker"))


def column(app, field):
    values = {reading.partition.key.partition: getattr(reading, field) for reading in assignment(app).readings}
    return {number: value for number, value in values.items() if value}


async def to_stop(app, pilot, key):
    """Press a key, let time run to the next stop, and return the tile and the caption."""
    await press(pilot, key)
    for _ in frames_to_stop(app):
        pass
    app.main.paint()
    await pilot.pause()
    tile, caption = tile_and_caption(app)
    assert not unseen_names(tile, caption)
    assert column(app, "now") == readers(app)
    return tile, caption


@pytest.mark.parametrize("seed", cases(quick=[], slow=[1], long=range(2, 8)))
async def test_a_join_and_a_leave_each_stop_before_during_and_after_the_pause(seed):
    app = lecture_app("broker", seed=seed)
    async with app.run_test(size=(80, 24)) as pilot:
        await to_stop(app, pilot, "f2")
        for key, consumers in (("m", 3), ("M", 2)):
            before = readers(app)
            assert len(before) == 6
            _, announcement = await to_stop(app, pilot, key)
            _, pause = await to_stop(app, pilot, "space")
            assert not readers(app)
            assert column(app, "before") == before

            tile, result = await to_stop(app, pilot, "space")
            after = readers(app)
            assert len(after) == 6
            assert len(set(after.values())) == consumers
            assert column(app, "before") == before
            assert set(column(app, "paused")) == set(after)
            moved = {number for number in after if after[number] != before[number]}
            assert {number for number in after if f"p{number} moved" in tile} == moved
            assert {number for number in after if f"p{number}" in result} == moved
            assert len({announcement, pause, result}) == 3


@pytest.mark.slow
async def test_a_failover_and_a_record_are_on_the_screen_and_move_no_partition():
    app = lecture_app("broker")
    async with app.run_test(size=(80, 24)) as pilot:
        before = readers(app)
        await press(pilot, "i")
        await let_pass(app, pilot, 400_000)
        (number,) = column(app, "records")
        tile, caption = tile_and_caption(app)
        assert f"p{number}" in caption
        assert before[number] in caption
        assert not unseen_names(tile, caption)

        node = app.main.selection.node
        tile, caption = await to_stop(app, pilot, "x")
        assert set(column(app, "former_leader").values()) == {node}
        assert node in caption
        assert not column(app, "has_moved")


@pytest.mark.parametrize("seed", cases(quick=[], slow=[1], long=range(2, 8)))
async def test_the_bars_show_the_real_readers_after_drawn_keys(seed):
    draws = random.Random(seed)
    app = lecture_app("broker", seed=seed)
    async with app.run_test(size=(80, 24)) as pilot:
        for _ in range(12):
            await press(pilot, draws.choice("mmmMMi"))
            await let_pass(app, pilot, draws.choice([10_000, 300_000, 1_500_000]))
            assert column(app, "now") == readers(app)
            tile, caption = tile_and_caption(app)
            assert not unseen_names(tile, caption)
