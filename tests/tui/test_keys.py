"""The table of keys: none is used twice, all are explained, and no function depends on a key that terminals
intercept."""

from __future__ import annotations

import re
from collections import Counter

import pytest
from helpers.screen.piloting import click_on, newcomer, opened, press, shown, texts, without_frames
from helpers.tiers import cases
from textual import events

from tui.dialogs.modal import Lines
from tui.input.keys import CLIENT_KEYS, FIRST_PAGE, KEYS, MAIN_KEYS, rebound
from tui.input.layouts import in_latin
from tui.screens.shelves import is_covered, search
from tui.systems.registry import HEADINGS

EATEN = re.compile(r"f\d+|(ctrl|alt)\+.*")


@pytest.mark.parametrize("absent", [{"lesson_hint", "lesson_solution"}, {key.action for key in CLIENT_KEYS}])
def test_no_key_does_two_things_on_the_dashboard_or_in_a_lesson(absent) -> None:
    counted = Counter(each for key in KEYS if key.action not in absent for each in key.keys.split(","))
    assert [key for key, count in counted.items() if count > 1] == []


def test_an_action_whose_only_key_the_user_takes_leaves_the_footer_and_stays_in_the_table() -> None:
    keys = rebound({"heal": "x"})
    assert [(key.keys, key.shown) for key in keys if key.action in ("kill", "heal")] == [("", "no key"), ("x", "x")]
    assert "kill" not in {key.action for key in keys if key.keys}


def test_every_key_has_a_sentence() -> None:
    assert all(key.help.endswith(".") and key.help[0].isupper() for key in KEYS)


def test_all_but_the_palette_and_the_way_to_the_shell_can_be_had_without_function_and_chord_keys() -> None:
    plain = {key.action for key in KEYS for each in key.keys.split(",") if not EATEN.fullmatch(each)}
    assert {key.action for key in KEYS} - plain == {"palette", "app.suspend_process"}


@pytest.mark.parametrize("size", cases(slow=map(pytest.param, [(48, 44), (80, 24)]), long=[pytest.param((120, 36))]))
async def test_the_footer_and_help_teach_the_main_keys_on_one_page_and_a_click_presses_one(size):
    app = newcomer()
    async with app.run_test(size=size) as pilot:
        await press(pilot, "f2")
        footer = shown(app).splitlines()[-app.main.query_one("#keys").size.height :]
        buttons = set(re.split(r"\s\s+", "  ".join(footer).strip()))
        assert {"x Kill n3", "l Link", "p Partition", "W What if", "space Resume", "? Help", "q Quit"} <= buttons
        if size[0] < 80:
            assert {"m Add consumer", "enter Zoom", "+ Faster"} <= buttons, "They are a phone's keyboard."
        else:
            assert len(footer) == 1
        await click_on(pilot, "Kill")
        assert texts(app) == ["kill n3"]
        await click_on(pilot, "Help")
        page = shown(app)
        assert all(words in page for group in FIRST_PAGE.values() for words in group.values())
        assert not app.screen.query_one(Lines).max_scroll_y
        await click_on(pilot, "PgDn: symbols")
        assert "Symbols on the screen" in shown(app)
        await press(pilot, "pageup", "down")
        assert app.screen.query_one(Lines).option_count == sum(key.is_listed for key in KEYS)
        await click_on(pilot, "Esc: close")
        assert app.screen is app.main
        await press(pilot, "question_mark")
        await click_on(pilot, "Event log")
        assert app.main.view.viewpoint.zoom == "events"


def test_the_first_page_of_help_has_the_twelve_keys() -> None:
    assert {key.action for key in MAIN_KEYS} - {action for group in FIRST_PAGE.values() for action in group} == {"help"}


@pytest.mark.parametrize("columns", cases(slow=[48, 80], long=[40, 64, 120, 200]))
async def test_after_an_action_the_footer_offers_the_diagram_unless_there_is_something_to_heal(columns):
    app = without_frames(newcomer())
    async with app.run_test(size=(columns, 24)) as pilot:
        await press(pilot, "escape")
        before = [style.meta.get("action") for style in footer_cells(app)]
        await press(pilot, "x")
        after = [style.meta.get("action") for style in footer_cells(app)]
        assert {new for old, new in zip(before, after, strict=True) if old != new} == {"diagram"}
        await press(pilot, "p", "5", "enter")
        assert [style.meta.get("action") for style in footer_cells(app)] == before


def footer_cells(app):
    """The style of each cell of the footer, which names the action that a click there performs."""
    bar = app.main.query_one("#keys")
    return [part.style for y in range(bar.size.height) for part in bar.render_line(y) for _ in part.text]


def dimmed(app):
    return {style.meta["action"] for style in footer_cells(app) if style.dim}


@pytest.mark.parametrize("columns", cases(slow=[80], long=[48, 64, 100, 120, 200]))
async def test_the_footers_keys_keep_their_places_and_are_dim_while_they_have_nothing_to_act_on(columns):
    app = newcomer()
    async with app.run_test(size=(columns, 24)) as pilot:
        await press(pilot, "escape")
        places = [style.meta.get("action") for style in footer_cells(app)]
        assert {"what_if", "kill", "heal", "help"} <= set(places)
        assert dimmed(app) == {"heal", "calm", "repeat"} & set(places)
        for keys in ("p s", "x", "n", "1 left", "P", "I"):
            await press(pilot, *keys.split())
            assert [style.meta.get("action") for style in footer_cells(app)] == places, keys
        assert not dimmed(app)


@pytest.mark.slow
async def test_escape_gives_back_a_tile_that_was_taken_and_leaves_the_presenters_mode():
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape")
        view, presenting = app.main.view.viewpoint, app.main.controls.presenting
        usual = view.tiles
        await press(pilot, "P", "v", "v")
        assert "paxos" in view.tiles
        await press(pilot, "escape")
        assert (view.tiles, presenting.is_on) == (usual, True)
        await press(pilot, "escape")
        assert not presenting.is_on


@pytest.mark.parametrize(("typed", "meant"), list(zip("чЧРБЖχΗς：？ｘ３　《é", "xXH<:xHw:?x3 <é", strict=True)))
def test_a_key_of_another_layout_is_the_key_in_its_place(typed, meant):
    assert in_latin(typed) == meant


async def test_keys_work_in_any_layout_or_say_why_not_and_typed_text_stays_as_it_is():
    async with opened() as (app, pilot):
        for character in "XчЧχé":
            app.post_message(events.Key(character, character))
        await press(pilot, "f2")
        assert texts(app) == ["kill n1", "restart n1", "kill n1", "restart n1"]
        assert '"é" is not bound. Switch the keyboard' in shown(app)
        await press(pilot, "U")
        assert "no load to change" in shown(app), "A capital with a meaning of its own keeps it."
        app.post_message(events.Key("fullwidth_colon", "："))
        await press(pilot, "f2", "ч", "X")
        assert app.main.console.widget.prompt.value == "чX"


@pytest.mark.parametrize("opener", cases(slow=["f2", "colon", "p"], long=["question_mark", "L"]))
async def test_ctrl_c_says_how_to_quit_and_quits_at_the_second_press(opener):
    app = without_frames(newcomer())
    async with app.run_test(size=(80, 24)) as pilot:
        await press(pilot, "escape", opener, "ctrl+c")
        assert [each.message for each in app._notifications] == ["Press ctrl+c again to quit."]
        assert app.return_value is None
        await pilot.press("ctrl+c")
    assert app.return_value == 0


@pytest.mark.slow
async def test_ctrl_c_copies_what_is_selected_however_often_it_is_pressed():
    app = without_frames(newcomer())
    async with app.run_test(size=(80, 24)) as pilot:
        await press(pilot, "escape", "colon", "h", "e", "shift+left", "ctrl+c", "ctrl+c")
        assert (app.clipboard, app.return_value) == ("e", None)


async def search_help(app, pilot, words):
    """Open the help with this search, and return the lines that it lists."""
    await press(pilot, "question_mark")
    app.screen.search(words)
    await pilot.pause()
    return [option.prompt.plain for option in app.screen.query_one(Lines).options]


@pytest.mark.slow
async def test_the_help_finds_each_system_by_its_real_name_and_shows_its_tile():
    real_names = {"ZooKeeper": "keeper", "zab": "keeper", "paxos": "paxos", "kafka": "broker", "etcd": "raft"}
    app = without_frames(newcomer())
    async with app.run_test(size=(80, 24)) as pilot:
        await press(pilot, "escape")
        for name, service in (real_names | {"cassandra": "ring"}).items():
            lines = await search_help(app, pilot, name)
            assert any("lessons" in line for line in lines), name
            await press(pilot, "enter")
            assert app.main.selection.service == service
            assert service in app.main.view.viewpoint.tiles


@pytest.mark.slow
async def test_the_help_leads_to_the_lessons_and_reports_a_search_without_results():
    app = without_frames(newcomer())
    async with app.run_test(size=(80, 24)) as pilot:
        await press(pilot, "escape")
        assert any("Lessons" in line for line in await search_help(app, pilot, "tutorial"))
        await press(pilot, "escape")
        (line,) = await search_help(app, pilot, "[b]xyzzy")
        assert '"[b]xyzzy"' in line
        await press(pilot, "escape")
        await search_help(app, pilot, "lesson")
        await press(pilot, "enter")
        assert app.screen.selected.sort == "lesson"
        await press(pilot, "escape")
        await search_help(app, pilot, "learn zookeeper")
        await press(pilot, "enter")
        assert HEADINGS["keeper"] in app.screen.selected.systems


@pytest.mark.slow
@pytest.mark.parametrize("words", ["zookeeper", "paxos", "zab", "kafka", "etcd", "cassandra", "lesson", "tutorial"])
def test_the_library_finds_lessons_by_the_same_names(words):
    assert is_covered(words)
    assert any(item.sort == "lesson" for shelf in search(words).values() for item in shelf)
