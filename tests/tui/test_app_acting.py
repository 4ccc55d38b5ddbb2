"""The screen controlled by keys, with Textual's pilot: the effect of a key is visible in the cluster itself."""

from __future__ import annotations

from pathlib import Path

import pytest
from helpers.screen.piloting import click_on, opened, texts
from rich.style import Style
from textual.events import Click, Key
from textual.pilot import Pilot
from textual.widgets import OptionList

from playground.cluster.recording import load
from playground.config.default_cluster import showcase
from playground.config.variation import varied
from playground.model.spec import Spec
from playground.systems.replicated.lookup import in_role
from playground.systems.ring.lookup import table
from tui.app import PlaygroundApp
from tui.dialogs.menu import Menu
from tui.dialogs.modal import Lines
from tui.live.pace import LADDER
from tui.screens.help import Help

SECOND = 1_000_000


def leader(app: PlaygroundApp) -> str:
    return in_role(app.main.run.session.world, app.main.selection.service, "leader")[0]


async def select(app: PlaygroundApp, pilot: Pilot[int], node: str) -> None:
    while app.main.selection.node != node:
        await pilot.press("tab")


async def test_a_leader_is_killed_by_key_and_another_one_is_elected() -> None:
    async with opened() as (app, pilot):
        old = leader(app)
        await select(app, pilot, old)
        await pilot.press("x")
        assert not app.main.run.session.world.node(old).up
        assert texts(app) == [f"kill {old}"]
        app.main.run.run_to(3 * SECOND)
        assert leader(app) != old
        await pilot.press("x")
        assert app.main.run.session.world.node(old).up


async def test_a_key_that_cannot_act_says_why() -> None:
    async with opened() as (app, pilot):
        await pilot.press("x", "z")
        assert app.main.status.plain == f"{app.main.selection.node} is down: press x to restart it"
        await select(app, pilot, leader(app))
        await pilot.press("e")
        assert app.main.status.plain == f"{leader(app)} is already the leader"


async def test_freezing_and_resuming_a_node() -> None:
    async with opened() as (app, pilot):
        await pilot.press("z")
        assert app.main.run.session.world.node("n1").paused
        await pilot.press("z")
        assert not app.main.run.session.world.node("n1").paused


async def test_the_selected_node_can_be_elected() -> None:
    async with opened() as (app, pilot):
        wanted = next(name for name in Spec().nodes if name != leader(app))
        await select(app, pilot, wanted)
        await pilot.press("e")
        app.main.run.run_to(2 * SECOND)
        assert leader(app) == wanted


async def test_a_link_is_cut_and_healed_through_two_small_menus() -> None:
    async with opened() as (app, pilot):
        await pilot.press("l")
        assert isinstance(app.screen, Menu)
        await pilot.press("2", "c")
        await pilot.pause()
        assert texts(app) == ["cut n1 -- n2"]
        assert app.main.run.session.world.network.blocked("n1", "n2")
        await pilot.press("H")
        assert not app.main.run.session.world.network.blocked("n1", "n2")


async def test_esc_leaves_a_menu_and_nothing_happens() -> None:
    async with opened() as (app, pilot):
        await pilot.press("p", "escape")
        await pilot.pause()
        assert app.screen is app.main
        assert texts(app) == []


async def test_the_network_is_split_by_a_menu() -> None:
    async with opened() as (app, pilot):
        await pilot.press("p", "i")
        await pilot.pause()
        blocked = app.main.run.session.world.network.blocked
        assert all(blocked("n1", other) and blocked(other, "n1") for other in Spec().nodes[1:])


async def test_space_lets_time_go_on_and_stops_it() -> None:
    async with opened() as (app, pilot):
        await pilot.press("space")
        assert not app.main.run.paused
        await pilot.press("space")
        stood = app.main.run.now
        await pilot.pause(0.1)
        assert app.main.run.now == stood


async def test_a_step_is_one_event() -> None:
    async with opened() as (app, pilot):
        before = app.main.run.session.world.turns
        await pilot.press(".")
        assert before < app.main.run.session.world.turns <= before + 5


async def test_plus_and_minus_go_up_and_down_the_ladder() -> None:
    async with opened() as (app, pilot):
        await pilot.press("plus")
        assert app.main.run.pace.speed == 2.0
        assert "2x speed" in app.main.status.plain
        await pilot.press("minus", "minus")
        assert app.main.run.pace.speed == LADDER[LADDER.index(1.0) - 1]


async def test_the_mouse_selects_a_node_and_presses_a_key_of_the_footer() -> None:
    async with opened() as (app, pilot):
        tile = app.main.view.parts["tile-0"]
        target = next(each for each in tile.marks.targets if each.value == "n3")
        await pilot.click(tile, offset=(target.x, target.y))
        assert app.main.selection.node == "n3"
        await click_on(pilot, "Kill")
        assert texts(app) == ["kill n3"]


@pytest.mark.slow
async def test_going_back_in_time_and_doing_something_else() -> None:
    async with opened(at=2 * SECOND) as (app, pilot):
        await pilot.press("x")
        await pilot.press("]", "]", "left")
        assert app.main.run.now < 2 * SECOND
        assert app.main.run.session.world.node("n1").up
        await pilot.press("right")
        assert app.main.run.now == 2 * SECOND
        assert not app.main.run.session.world.node("n1").up


@pytest.mark.slow
async def test_help_is_searched_and_enter_does_what_it_says() -> None:
    async with opened() as (app, pilot):
        await pilot.press("question_mark")
        assert isinstance(app.screen, Help)
        await typed(app, pilot, *"kill or restart", "enter")
        assert app.screen is app.main
        assert texts(app) == ["kill n1"]


@pytest.mark.slow
async def test_a_click_on_a_line_that_a_letter_has_taken_away_picks_nothing() -> None:
    async with opened() as (app, pilot):
        await typed(app, pilot, "ctrl+p", *"heal every")
        lines = app.screen.query_one(OptionList)
        gone = Style(meta={"option": lines.option_count})
        lines.post_message(Click(lines, 1, 1, 0, 0, 1, False, False, False, style=gone))
        await pilot.pause()
        assert isinstance(app.screen, Help)
        assert texts(app) == []


@pytest.mark.parametrize("action", ["page_down", "page_up"])
async def test_in_a_window_without_room_for_a_list_a_page_key_leaves_the_first_line_marked(action: str) -> None:
    async with opened(size=(20, 2)) as (app, pilot):
        await pilot.press("ctrl+p")
        lines = app.screen.query_one(OptionList)
        await app.run_action(action, lines)
        assert lines.highlighted == 0


@pytest.mark.slow
async def test_the_palette_knows_the_themes() -> None:
    async with opened() as (app, pilot):
        await typed(app, pilot, "ctrl+p", *"theme nord", "enter")
        assert app.theme == "nord"


# ---------------------------------------------------------------- keys that come faster than the screen


async def typed(app: PlaygroundApp, pilot: Pilot[int], *keys: str) -> None:
    """Press the keys at once, as after a delay of the terminal."""
    for key in keys:
        app.post_message(Key(key, key if len(key) == 1 else None))
    await pilot.pause(0.2)
    await pilot.pause()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("keys", "done"),
    [
        (("p", "enter", "enter"), ["partition"]),
        (("p", "down", "enter", "escape"), ["cut n1 -- n2 n3 n4 n5"]),
        (("p", "h", "h", "escape"), ["heal"]),
        (("p", "m", "m", "m"), ["partition"]),
        (("l", "2", "2", "2"), ["duplicate n1 -- n2 50%"]),
        (("l", "escape", "escape", "q"), []),
        (("q", "tab", "colon", "x", "question_mark"), []),
        (("question_mark", "escape", "escape"), []),
        (("question_mark", "enter", "enter"), []),
        (("ctrl+p", "enter", "enter", "enter"), []),
        (("ctrl+p", *"heal every", "enter", "enter"), ["heal"]),
        (("ctrl+p", *"kill", *["backspace"] * 4, *"heal every", "enter"), ["heal"]),
        (("colon", *"kil", *["backspace"] * 3, *"heal", "enter"), ["heal"]),
        (("colon", *"al", "home", *"he", "end", *" n1", "enter"), ["heal n1"]),
        (("l", "c", "c", "escape", "p", "i"), ["cut n1 -- n2 n3 n4 n5"]),
    ],
    ids=" ".join,
)
async def test_keys_typed_fast_keep_their_meaning(keys: tuple[str, ...], done: list[str]) -> None:
    async with opened() as (app, pilot):
        await typed(app, pilot, *keys)
        assert [text[: len(begin)] for text, begin in zip(texts(app), done, strict=True)] == done
        assert app.screen is app.main or app.return_code == 0


@pytest.mark.slow
async def test_a_saved_run_is_the_three_things(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    async with opened() as (app, pilot):
        await pilot.press("x", "S", "s")
        saved = sorted((tmp_path / "cluster-playground" / "saved").iterdir())
        assert [path.suffix for path in saved] == [".json", ".svg"]
        recording = load(saved[0].read_bytes(), "test")
        assert recording == app.main.run.session.recording()


async def test_a_disk_that_refuses_is_a_sentence(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "cluster-playground").write_text("in the way")
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    async with opened() as (app, pilot):
        await pilot.press("S")
        assert "cannot be written" in app.main.status.plain


@pytest.mark.slow
async def test_a_list_that_gets_a_scrollbar_cuts_off_no_words() -> None:
    async with opened((200, 60)) as (app, pilot):
        await pilot.press("ctrl+p", "down")
        await pilot.pause()
        lines = app.screen.query_one(Lines)
        assert lines.show_vertical_scrollbar
        heights = dict(lines._heights)
        lines._clear_caches()
        assert lines._heights == heights


@pytest.mark.slow
async def test_a_machine_joins_although_the_first_client_is_down() -> None:
    async with opened(at=500_000, spec=showcase()) as (app, pilot):
        app.main.run.do("kill app1")
        await pilot.press("n")
        assert "ring: add node n6 on app2" in texts(app)


@pytest.mark.slow
async def test_in_production_a_second_new_machine_waits_for_the_join_of_the_first() -> None:
    async with opened(spec=varied(showcase(), ["use=production", 'services=["ring"]'])) as (app, pilot):
        await pilot.press("n", "n")
        run = app.main.run
        run.run_to(run.now + SECOND)
        assert table(run.session.world, "ring").names[-2:] == ("n6", "n7")


async def test_a_key_says_that_it_has_changed_nothing_until_a_command_does() -> None:
    async with opened() as (app, pilot):
        await pilot.press("H")
        assert app.main.status.plain == "Nothing changed: all links are already healthy."
        app.main.controls.console.enter("cut n1 n2")
        assert not app.main.status.plain


@pytest.mark.parametrize(("setting", "keys"), [("nodes=2", "micho"), ('raft.members=["n1"]', "michlsbo")])
async def test_a_small_cluster_has_the_usual_keys_but_no_minority_for_its_leader(setting: str, keys: str) -> None:
    async with opened(spec=varied(Spec(), [setting])) as (app, pilot):
        await pilot.press("p")
        assert "".join(each.key for each in app.screen.sides.choices) == keys
        assert not any("in the minority" in each.label for each in app.screen.sides.choices)
