"""A found run is a film, on the screen and as a page, and needs no code."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from helpers.browser import chromium
from helpers.own_nodes import scenario
from msgspec.structs import replace

from playground.cli.main import _main
from playground.cluster.recording import read, save
from playground.config.own_code import hosting
from playground.experiments.failure_description import Fact, ToldStep
from playground.experiments.own_nodes import search_node
from playground.experiments.stored_story import save_with_story, story_of
from playground.io.errors import BadInput
from playground.live_report.conclusion import conclude
from playground.live_report.ending import Ending
from tui.config import Config
from tui.drawing.canvas import Canvas
from tui.drawing.style import Look
from tui.filming.found import Film
from tui.screens.film import FilmApp

UNSHARED = """
from playground import Node

class Store(Node):
    def on_start(self):
        self.store = {}

    def on_write(self, request):
        self.store[request["key"]] = request["value"]
        print("<b>stored</b>")
        self.reply(request)

    def on_read(self, request):
        self.reply(request, value=self.store.get(request["key"]))
"""
"""Each server has its own data, so a write and a read are enough to fail."""


@pytest.fixture(scope="module")
def content() -> bytes:
    failure = search_node(scenario("lin-kv", UNSHARED), sizes=(3,)).failure
    saved = save_with_story(failure.recording, failure.told)
    hosting().dismiss()
    return saved


def film_of(content: bytes, **changes) -> Film:
    stored = read(content, "found.json")
    return Film(replace(story_of(stored), **changes), stored.recording)


def shown(film: Film, place: int, size: tuple[int, int] = (120, 34)) -> str:
    canvas = Canvas.blank(*size, Look(), film.machines)
    film.draw(canvas, place)
    return canvas.page.plain()


def marked(text: str) -> str:
    (line,) = (line for line in text.splitlines() if "►" in line)
    return line


@pytest.mark.parametrize("size", [(80, 24), (120, 36)])
async def test_space_and_back_move_the_mark_and_the_film_ends_on_the_facts(content, size):
    app = FilmApp(film_of(content), Config())
    async with app.run_test(size=size) as pilot:

        async def after(*keys: str) -> str:
            await pilot.press(*keys)
            return app.query_one("Part").plain

        assert "3 servers start" in marked(await after("<"))
        assert "receives read" in marked(await after("space", "space"))
        first = await after("<")
        assert "receives write 101" in marked(first)
        assert "<b>stored</b>" in first
        ending = (await after("space", "space", "space")).partition("what is wrong")[2]
        assert ("write 101" in ending, "no value" in ending, "returned 101" in ending) == (True, True, True)


def test_lost_late_and_copied_messages_are_named_at_every_size(content):
    ping = {"source": "n0", "message_type": "ping", "sent_in": 1}
    steps = (
        ToldStep(1, 100, "fire", "n0", "one", sent=(("n1", "ping", ""), ("n2", "ping", "lost"))),
        ToldStep(2, 200, "restart", "n1", "two"),
        ToldStep(3, 300, "deliver", "n1", "three", mark="late", **ping),
        ToldStep(4, 400, "deliver", "n1", "four", mark="copy", **ping),
    )
    film = film_of(content, steps=steps, facts=(Fact("It came twice.", 3, 4, "n1"),))
    wanted = ["LOST  n0 → n2 ping", "DELAYED  n0 → n1 ping", "LATE  n0 → n1 ping", "DUPLICATE  n0 → n1 ping"]
    for size in ((80, 22), (120, 34), (200, 58)):
        assert [[words for words in wanted if words in shown(film, place, size)] for place in range(1, 5)] == [
            [words] for words in wanted
        ]
    for size in ((12, 1), (20, 8), (40, 12), (100, 5)):
        assert all(shown(film, place, size) is not None for place in range(film.end + 1))


def test_the_picture_has_the_attributes_as_they_were_at_each_step(content):
    film = film_of(content)
    pictures = [Canvas.blank(70, 30, Look(), film.machines) for _ in range(2)]
    for place, canvas in enumerate(pictures):
        film.draw_picture(canvas, place)
    assert [": 101}" in canvas.page.plain() for canvas in pictures] == [False, True]
    assert ["a value that has just changed" in canvas.marks.legend for canvas in pictures] == [False, True]


def test_the_dashboard_blames_only_the_real_failure_at_the_end_of_a_found_run(content):
    recording = read(content, "found.json").recording
    conclusion = conclude(Ending.of_recording(recording))
    said = " ".join(cell.text for cell in (conclusion.sentence, *conclusion.notes))
    assert ("consistency" in said, "no-crash" in said, "liveness" in said) == (True, False, False)


def test_a_run_without_a_story_has_no_film_and_a_damaged_story_is_refused(content):
    assert story_of(read(save(read(content, "found.json").recording), "old.json")) is None
    damaged = json.loads(content)
    damaged["origin"]["story"]["zlib"] = "AAAA"
    with pytest.raises(BadInput, match="the story of the found run"):
        story_of(read(json.dumps(damaged).encode(), "found.json"))


@pytest.mark.slow
def test_the_page_steps_like_the_screen_and_keeps_text_as_text(content, tmp_path: Path):
    (found := tmp_path / "found.json").write_bytes(content)
    page = tmp_path / "found.html"
    assert _main(["export", str(found), "--html", str(page)]) == 0
    with chromium(tmp_path / "profile") as browser:
        browser.open(page.as_uri())
        browser.until(lambda: browser.texts(".where") == ["the start"])
        rows = "[...document.querySelectorAll('use')].map(row => document.querySelector(row.href.baseVal).textContent)"
        assert ": 101}" not in "".join(browser.value(rows))
        browser.press(" ", " ", "<")
        assert "<b>stored</b>" in browser.texts("[aria-current]")[0]
        assert ": 101}" in "".join(browser.value(rows))
        browser.press("End")
        assert "would have returned 101" in browser.texts("[aria-current]")[0]
