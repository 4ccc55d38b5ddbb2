"""The library: everything is listed, real systems' names find theirs, and items open in place."""

from __future__ import annotations

import asyncio

import pytest
from helpers.screen.piloting import opened, press, shown, texts

from playground.scripts.files.built_in import EXAMPLES, all_names
from playground.teaching.first_steps import SHORT_PATH, UNLISTED
from playground.teaching.lessons import names
from playground.teaching.lessons.library import Course
from tui.screens.lesson import LessonScreen
from tui.screens.library import NOT_COVERED
from tui.screens.shelves import search, shelves, short_list


async def replaced(app, pilot, *keys):
    """Press keys, and wait for the next main screen."""
    old = app.main
    await pilot.press(*keys)
    async with asyncio.timeout(120):
        while app.main is old or not app.main.is_active or not app.main.is_mounted:
            await asyncio.sleep(0.01)
    await press(pilot, "f2")


@pytest.mark.slow
def test_every_lesson_and_scenario_is_listed_once_and_has_a_system():
    items = [item for shelf in shelves().values() for item in shelf]
    assert sorted(item.name for item in items if item.number) == sorted(set(names()) - UNLISTED)
    assert sorted(item.name for item in items if item.sort == "scenario") == sorted(all_names())
    assert [item.name for item in items if not item.systems] == []


@pytest.mark.parametrize(
    ("words", "shelf", "scenario"),
    [
        ("kafka", "Broker", "broker-leader-crash"),
        ("ZooKeeper", "Keeper", "keeper-herd-effect"),
        ("etcd", "Raft", "raft-split-vote"),
        ("cassandra join", "Hash ring", "ring-join"),
    ],
)
def test_the_name_of_a_real_system_finds_its_model(words, shelf, scenario):
    found = {heading.title: [item.name for item in items] for heading, items in search(words).items()}
    assert scenario in found[shelf]
    assert " " in words or next(iter(found)) == shelf


def test_the_short_list_is_the_short_path_and_then_a_few_entries_in_the_order_of_the_course_and_all_lines_fit():
    items = [item for shelf in short_list().values() for item in shelf]
    path, others = items[: len(SHORT_PATH)], items[len(SHORT_PATH) :]
    assert [item.name for item in path] == list(SHORT_PATH)
    scenarios = [item for item in others if item.sort == "scenario"]
    examples = scenarios[: len(EXAMPLES)]
    assert tuple(item.name for item in examples) == EXAMPLES
    others = [item for item in others if item not in examples]
    lessons = [item.number for item in others if item.number]
    assert (len(others) <= 16, lessons) == (True, sorted(lessons))
    assert [item.name for item in items if not 0 < len(item.line) <= 50] == []


@pytest.mark.slow
async def test_the_mouse_alone_reaches_the_long_list_and_opens_an_entry():
    async with opened((80, 24)) as (app, pilot):
        await press(pilot, "L")
        assert f"{sum(map(len, short_list().values()))} of " in shown(app)
        await pilot.click(offset=(shown(app).splitlines()[-1].index("All"), 23))
        row = next(y for y, line in enumerate(shown(app).splitlines()) if "Nodes, components" in line)
        await pilot.click(offset=(20, row))
        assert app.screen.selected.name == "nodes-and-components"
        await pilot.click(offset=(30, row))
        async with asyncio.timeout(120):
            while not (isinstance(app.main, LessonScreen) and app.main.is_mounted):
                await asyncio.sleep(0.01)
        await press(pilot, "f2")
        assert "Nodes, components" in shown(app)


@pytest.mark.slow
def test_each_entry_of_the_short_list_is_found_by_the_line_that_it_shows():
    for item in (each for shelf in short_list().values() for each in shelf):
        assert item.name in [each.name for shelf in search(item.line).values() for each in shelf]


@pytest.mark.slow
async def test_every_sign_in_the_short_list_can_be_typed_into_the_search():
    signs = "".join(sorted({it for shelf in short_list().values() for each in shelf for it in each.line if it < "A"}))
    async with opened((80, 24)) as (app, pilot):
        await press(pilot, "L", *signs)
        assert app.screen.words == signs


@pytest.mark.parametrize("topic", ["consistent hashing", "2PC", "gossip", "cap", "raft", "leader election", "lineariz"])
def test_the_library_selects_the_lesson_that_learn_opens(topic):
    first = next(iter(search(topic).values()))[0]
    assert first.command == f"playground learn {Course().search(topic)[0].key.name}"


@pytest.mark.slow
async def test_the_library_says_when_its_matches_do_not_cover_the_topic():
    async with opened((80, 24)) as (app, pilot):
        await press(pilot, "L", *"snapshot")
        assert NOT_COVERED not in shown(app)
        await press(pilot, "space", *"isolation")
        assert NOT_COVERED in shown(app)


@pytest.mark.parametrize("sort", ["lesson", "practice", "scenario"])
@pytest.mark.parametrize("words", ["{}", "{} raft", "Kafka {}s"])
def test_the_name_of_a_sort_keeps_only_the_items_of_that_sort(words, sort):
    assert {item.sort for items in search(words.format(sort)).values() for item in items} == {sort}


def test_the_word_examples_finds_exactly_the_examples():
    assert {item.name for items in search("examples").values() for item in items} == set(EXAMPLES)


def test_a_word_is_not_found_inside_another():
    found = [item.name for items in search("lock").values() for item in items]
    assert ("keeper-herd-effect" in found, "clocks-lie" in found) == (True, False)


@pytest.mark.slow
async def test_a_scenario_opens_in_place_and_the_run_before_is_kept():
    async with opened((80, 24)) as (app, pilot):
        await press(pilot, "x", "L", *"zzzz")
        assert "Nothing matches all of these words" in shown(app)
        await pilot.press("enter", "down", "right", *["backspace"] * 4, *"raft-split-vote")
        await replaced(app, pilot, "enter")
        assert app.main.run.branches.scenario.title == app.main.controls.heading != ""
        assert (app.main.run.paused, "previous run is in" in app.main.status.plain) == (True, True)


async def test_the_keys_in_a_window_s_footer_can_be_clicked():
    async with opened((80, 24)) as (app, pilot):
        await press(pilot, "L")
        library, footer = app.screen, shown(app).splitlines()[-1]
        first = library.selected
        for word, is_moved in (("↓", True), ("↑", False)):
            await pilot.click(offset=(footer.index(word), 23))
            assert (library.selected != first) == is_moved
        await pilot.click(offset=(footer.index("Close"), 23))
        assert app.screen is app.main


@pytest.mark.slow
async def test_leaving_a_lesson_from_the_library_returns_to_the_cluster_as_it_was():
    async with opened() as (app, pilot):
        await press(pilot, "x", "L")
        await replaced(app, pilot, "enter")
        assert (isinstance(app.main, LessonScreen), "A first look around" in shown(app)) == (True, True)
        await press(pilot, "L")
        await replaced(app, pilot, "down", "enter")
        await replaced(app, pilot, "q")
        assert (texts(app), app.main.run.now, app.is_running) == (["kill n1"], 1_000_000, True)
        await pilot.press("q")
    assert app.return_value == 0


def test_a_title_with_the_words_comes_before_a_description_with_them():
    first = next(iter(search("a node leaves").values()))[0]
    assert first.title.startswith("A node leaves")
