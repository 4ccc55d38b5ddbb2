"""The key `x` takes the way to the ring's rebalance that the architecture page describes."""

import pytest
from helpers.call_order import calls, first_not_called, functions_named
from helpers.screen.piloting import let_pass, newcomer, press
from helpers.screen.started import showing

A_REBALANCE = 6_000_000
"""Microseconds, enough to notice a death, count down and move the keys."""


@pytest.mark.slow
async def test_the_key_x_takes_the_way_that_the_page_describes():
    app = newcomer(showing("ring"))
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape")
        with calls() as called:
            await press(pilot, "x")
            await let_pass(app, pilot, A_REBALANCE)
    named = functions_named("The walk of the key `x`")
    assert "ring_changed" in named
    assert first_not_called(named, called) is None
