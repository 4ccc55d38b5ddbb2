"""A reader who presses the keys of the guide to the dashboard sees what it shows."""

import re
from pathlib import Path

import pytest
from helpers.screen.piloting import answer, let_pass, looking_ahead, newcomer, press, shown, texts

GUIDE = Path(__file__).parents[3] / "docs/guide/dashboard.md"


def excerpts():
    return re.findall(r"```text\n(.*?)```", GUIDE.read_text(encoding="utf-8"), re.DOTALL)


@pytest.mark.slow
async def test_the_experiment_goes_as_the_guide_says():
    logs, reactions, repair, _ = excerpts()
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:

        async def unseen(transcript, tenths):
            seen = shown(app)
            for _ in range(tenths):
                await let_pass(app, pilot, 100_000)
                seen += shown(app)
            return [line for line in transcript.splitlines() if line not in seen]

        await press(pilot, "escape", "p", "s")
        answer(app, "go +250ms")
        await press(pilot, "f2")
        assert await unseen(logs + reactions, 8) == []
        await press(pilot, "3", "enter")
        assert re.search(r"term +1 ", app.main.query_one("#board-node").plain)
        await press(pilot, "escape", "escape", "H")
        assert await unseen(repair, 4) == []
        assert not app.main.run.verdict.violation
        await press(pilot, "<", "<", "l", "1", "enter")
        assert texts(app) == ["cut n3 -- n1"]
        assert await unseen("n3 remains leader", 1) == []


@pytest.mark.slow
async def test_the_readers_key_moves_as_the_guide_says_and_no_response_hides_the_news():
    app = looking_ahead()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape", "Y", *"user1", "equals_sign", *"hello", "enter")
        assert excerpts()[-1].strip() in shown(app)
        await press(pilot, "i", "n")
        messages = []
        for step in [5_000] * 20 + [250_000] * 16:  # The ring starts its move shortly before it responds.
            await let_pass(app, pilot, step)
            messages.append(app.main.status.plain)
        is_news = [message.startswith("Key user1:") for message in messages]
        assert all(is_news[is_news.index(True) :])
        assert "replica moved from n5 to n6 in the ring" in messages[-1]
        assert "leader changed from n1 to n6 in the broker" in messages[-1]
