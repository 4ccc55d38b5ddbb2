"""Whatever a key enlarges stays in one frame, with the same header and story."""

import re

import pytest
from helpers.screen.piloting import answer, click_on, let_pass, newcomer, opened, press, shown, texts
from helpers.small_clusters import working
from helpers.tiers import cases
from textual import events
from textual.actions import parse

from playground.cluster.event_log.sentences import sentence
from tui.config import Config
from tui.dashboard import layout
from tui.dashboard.picture import Viewpoint
from tui.dashboard.regions import regions, with_events
from tui.input.actions import add_consumer
from tui.input.keys import KEYS

pytestmark = pytest.mark.slow

SIZES = [(80, 24), (120, 36), (200, 60)]
SMALL_IN_CI = cases(slow=[pytest.param(SIZES[0])], long=map(pytest.param, SIZES[1:]))


def place_of(part, kind, value=None):
    target = next(each for each in part.marks.targets if each.kind == kind and value in (None, each.value))
    return target.x, target.y


async def test_every_key_has_a_controller():
    async with opened() as (app, _):
        own = [key.action for key in KEYS if not key.action.startswith("app.")]
        assert [
            action
            for action in own
            if not any(hasattr(each, f"action_{parse(action)[1]}") for each in app.main.controls.chain)
        ] == []


@pytest.mark.parametrize("zoom", [layout.TILE, layout.CHARTS, layout.EVENTS])
@pytest.mark.parametrize("focus", ["tiles", layout.NODE])
@pytest.mark.parametrize("is_full", [False, True])
def test_the_parts_around_an_enlarged_one_cover_the_screen_without_overlap(zoom, focus, is_full):
    view = Viewpoint(("a", "b"), service="b", zoom=zoom, focus=focus, is_full=is_full, description="A scenario.")
    for width, height in (*SIZES, (1, 1), (40, 5), (66, 35)):
        found = regions(width, height, view)
        for placed in (found, with_events(found)) if zoom != layout.EVENTS else (found,):
            cells = [(x, y) for each in placed.values() for x in each.column_range for y in each.line_range]
            assert len(cells) == len(set(cells)) == width * height


def sentences(pane):
    """The rows of the pane, without the count of lines that have scrolled past the last action."""
    return [re.sub(r" *(\(\d+ lines? skipped\))?[ │]*$", "", row) for row in pane.splitlines()]


@pytest.mark.parametrize("size", SMALL_IN_CI)
async def test_each_zoom_keeps_the_header_and_the_story_and_escape_returns(size):
    app = newcomer()
    async with app.run_test(size=size) as pilot:
        await press(pilot, "escape", "x")
        await let_pass(app, pilot, 300_000)
        view, before = app.main.view, shown(app)
        log = layout.STORY if size[0] >= layout.LOG_BESIDE else layout.PANE
        around = view.parts[log].plain
        for key, words in (("enter", " Raft "), ("o", "the run so far"), ("E", "events in Raft")):
            await press(pilot, key)
            assert words in "".join(shown(app).splitlines()[2:])
            assert "\n nodes" not in shown(app)
            story = view.parts[log].plain
            assert "wins term 2" in story
            if key != "enter":  # The pane gives up rows, and with them its oldest sentences.
                assert set(sentences(story)[1:]) <= set(sentences(around))
            header = shown(app).splitlines()[0]
            assert (header[:21], header[-20:]) == (before[:21], before.splitlines()[0][-20:])
            assert "… broker" in view.parts[layout.TABS].plain, "They speak for the tiles that are out of sight."
            await press(pilot, "escape")
            assert shown(app) == before


async def test_the_enlarged_tile_follows_the_service_and_a_second_enter_gives_it_the_screen():
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape", "enter", "v")
        assert (app.main.run.watched, " Broker " in shown(app).splitlines()[2]) == (("broker",), True)
        tabs = app.main.view.parts[layout.TABS]
        await pilot.click(tabs, offset=place_of(tabs, "service", "paxos"))
        await press(pilot, "v", "enter")
        assert (" Keeper " in shown(app).splitlines()[2], "What happened" in shown(app)) == (True, False)
        await press(pilot, "escape", "E", "E")
        assert (" Keeper " in shown(app).splitlines()[2], "What happened" in shown(app)) == (True, True)
        await press(pilot, "escape")
        assert app.main.run.watched == ("ring", "raft", "keeper")


async def test_up_and_down_choose_the_items_of_an_enlarged_picture_and_tab_the_nodes():
    app = newcomer()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape")
        selection = app.main.selection
        selection.pick_service("ring")
        await press(pilot, "enter", "down")
        first, node = selection.chosen["ring"], selection.node
        await press(pilot, "down")
        assert first != selection.chosen["ring"] != ""
        await press(pilot, "up")
        assert (selection.chosen["ring"], selection.node) == (first, node)
        await press(pilot, "tab")
        assert selection.node != node


@pytest.mark.parametrize("size", SMALL_IN_CI)
async def test_enter_on_a_selected_node_tells_its_role_its_peers_and_its_troubles(size):
    async with opened(size) as (app, pilot):
        leader = app.main.run.session.leader("raft")
        other = next(name for name in ("n1", "n2") if name != leader)
        app.main.playback.act(f"cut {leader} -- {other}")
        await press(pilot, leader[1])
        assert (f"{leader} in Raft" in shown(app), app.main.view.navigation.zoom_subject) == (False, leader)
        await press(pilot, "enter")
        panel = " ".join(app.main.view.parts[layout.NODE].plain.split())
        assert all(words in panel for words in ("role leader", "current term 1", f"{other} cut"))
        await press(pilot, "pagedown", "pagedown")
        await click_on(pilot, "peers")
        assert re.search(rf"{other} +next index 2, match index 1", shown(app))
        await click_on(pilot, "esc: close")
        assert f"{leader} in Raft" not in shown(app)


async def test_an_upright_phone_shows_one_tile_at_a_time_and_taps_reach_every_service():
    app = newcomer()
    async with app.run_test(size=(48, 44)) as pilot:
        await press(pilot, "escape")
        seen = []
        for words in ("✓ ring", "✓ broker", "+2 more", "+2 more"):
            await click_on(pilot, words)
            seen += re.findall(r"╭ (Hash ring|Broker|Paxos|Keeper) ", shown(app))
        assert seen == ["Hash ring", "Broker", "Paxos", "Keeper"]
        for words in ("Partition", "Isolate the leader", "Heal"):
            await click_on(pilot, words)
        assert [each.split()[0] for each in texts(app)] == ["cut", "heal"]


async def test_a_drag_chooses_a_link_and_a_click_a_message():
    async with opened() as (app, pilot):
        tabs = app.main.view.parts[layout.TABS]
        await pilot.mouse_down(tabs, offset=place_of(tabs, "node", "n2"))
        await pilot.mouse_up(tabs, offset=place_of(tabs, "node", "n4"))
        await press(pilot, "f2", "o")
        assert texts(app) == ["cut n2 -> n4"]
        app.main.playback.act("put x 1")
        app.main.selection.select("c1")
        await let_pass(app, pilot, 1)
        await press(pilot, "[")
        (number,) = (each.number for _, each in app.main.run.session.world.in_flight() if each.source == "c1")
        await click_on(pilot, "+ messages")
        await click_on(pilot, f"#{number} ")
        await click_on(pilot, f"drop #{number}")
        assert number not in [each.number for _, each in app.main.run.session.world.in_flight()]
        assert texts(app)[-1].startswith("drop ")


async def test_a_click_goes_to_the_service_that_was_drawn_although_the_tiles_have_changed_since():
    app = newcomer()
    async with app.run_test(size=(200, 60)) as pilot:
        await press(pilot, "escape")
        view = app.main.view
        tile = view.parts[layout.tile_id(view.viewpoint.tiles.index("broker"))]
        partition = tile.marks.at(*place_of(tile, "item")).value
        tile.on_click(events.Click(tile, *place_of(tile, "item"), 0, 0, 1, False, False, False))
        view.viewpoint.tiles = view.viewpoint.tiles[:1]  # A resize overtakes the click.
        await pilot.pause()
        assert (app.main.selection.service, app.main.selection.chosen["broker"]) == ("broker", partition)


async def test_a_tile_that_is_painted_between_frames_knows_a_consumer_that_has_just_started():
    app = newcomer()
    async with app.run_test(size=(200, 60)) as pilot:
        await press(pilot, "escape")
        app.main.selection.pick_service("broker")
        await press(pilot, "enter")
        view, session = app.main.view, app.main.run.session
        session.do(add_consumer(session))
        session.run_until(session.world.now + 10_000)
        tile = view.parts[layout.tile_id(view.viewpoint.tiles.index("broker"))]
        tile.repaint()
        assert "c3 outside the group" in tile.plain


async def test_the_overview_opens_with_the_strips_and_scrolls_to_the_bars_on_a_small_screen():
    async with opened((80, 24), spec=working()) as (app, pilot):
        app.main.playback.act("kill n1 n2 n3")
        await let_pass(app, pilot, 1_000_000)
        await press(pilot, "o")
        charts = app.main.view.parts[layout.CHARTS]
        assert 0 < charts.plain.index("faults") < charts.plain.index("still unavailable")
        assert "ring replicas" not in charts.plain
        await press(pilot, "end")
        assert "ring replicas" in charts.plain


async def test_the_events_are_those_of_one_service_until_all_are_asked_for():
    async with opened(spec=working()) as (app, pilot):
        place = app.main.view.viewpoint.events
        await press(pilot, "E")
        assert {each.service for each in place.shown.lines} <= {app.main.selection.service, ""}
        await press(pilot, "a")
        assert {each.service for each in place.shown.lines} >= {"raft", "paxos", "broker", "keeper"}


async def test_a_selected_event_stays_is_shown_whole_and_can_be_copied():
    async with opened((80, 24)) as (app, pilot):
        await press(pilot, "E", "up", "up", "y")
        picked, part = app.main.view.picked_event(), app.main.view.parts[layout.EVENTS]
        assert f"{sentence(picked)} ({picked.source}, rule {picked.rule})" in app.clipboard
        app.main.playback.act("kill n1")
        await let_pass(app, pilot, 1_000)
        assert [each in part.plain for each in (picked.rule, "End: jump", "killed")] == [True, True, False]
        await press(pilot, "end")
        assert [each in part.plain for each in (picked.rule, "End: jump", "killed")] == [False, False, True]


async def test_home_scrolls_to_the_first_event_and_a_click_selects_one():
    async with opened((80, 24), spec=working()) as (app, pilot):
        await press(pilot, "E", "a", "home")
        part, first = app.main.view.parts[layout.EVENTS], app.main.view.viewpoint.events.shown.lines[0]
        await pilot.click(part, offset=place_of(part, "event", str(first.number)))
        await pilot.pause()
        assert app.main.view.picked_event() == first


async def test_every_part_is_plain_in_ascii():
    async with opened(spec=working(), config=Config(glyphs="ascii")) as (app, pilot):
        for key in ("[", *"vvvv", "o", "E", "escape", "escape", "escape", "d", "escape", "L"):
            await press(pilot, key)
            assert shown(app).isascii()


async def test_keys_that_come_at_once_reach_lines_that_are_not_built_yet():
    async with opened() as (app, pilot):
        keys = ("colon", *"calm", "enter", "escape", "slash", *"wins", "enter")
        for key in keys:
            app.post_message(events.Key(key, {"colon": ":", "slash": "/"}.get(key, key if len(key) == 1 else None)))
            if key == "escape":
                await press(pilot, "f2")
        await press(pilot, "f2")
        assert (texts(app), app.main.selection.filter) == (["calm"], "wins")


async def test_a_start_is_no_trouble_until_somebody_dies():
    async with opened(at=1_000) as (app, pilot):
        assert ("│ … " in shown(app), "✕" in shown(app)) == (True, False)
        await press(pilot, "x", "2", "x", "3", "x")
        assert "✕ no leader" in shown(app)


async def test_no_headline_is_cut_off_on_a_small_screen():
    app = newcomer()
    async with app.run_test(size=(80, 24)) as pilot:
        await press(pilot, "escape", "p", "s")
        for _ in range(8):
            await let_pass(app, pilot, 150_000)
            assert "…" not in shown(app).splitlines()[5]


async def test_the_console_tells_the_status_and_load_with_a_number_sets_the_rate():
    app = newcomer()
    async with app.run_test():
        assert f"raft: {app.main.run.monitor.status('raft').sentence}" in answer(app, "status")
        answer(app, "load 3")
        assert texts(app) == ["load 3"]
