"""The lesson screen: every sentence is seen, it shows what it speaks of, and nothing is lost."""

from __future__ import annotations

import os
import re
from contextlib import closing
from pathlib import Path

import msgspec
import pytest
from helpers.lesson_texts import AIM, ASK, ELECT, WRITE, source
from helpers.screen.boards import Watched
from helpers.screen.piloting import answer, click_on
from helpers.screen.readers import SIZES, reading, written
from helpers.tiers import cases

from playground.language import parse_condition
from playground.teaching.lessons import Stage, names
from playground.teaching.lessons.grading import grade
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.passage import Passage
from playground.teaching.lessons.progress import LessonSession, ProgressStore
from playground.teaching.lessons.sheet import sheet_of, what_runs
from tui.live.lesson import LessonRun, LessonScript
from tui.live.pace import Pace
from tui.screens.lesson_keys import LessonControl

pytestmark = pytest.mark.slow

LONG = "".join(f"Sentence {number} is here.\n\n" for number in range(5))


@pytest.fixture(autouse=True)
def _own_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def test_no_checks_are_said_to_pass_beside_a_page_on_which_one_fails() -> None:
    taught = LessonScript(LessonSession(Course(None, "en"), "hunt-stutter"))
    with closing(Watched(run=LessonRun(taught, Pace(1.0)), may_go_back=True)) as board:
        for move in (taught.player.advance, taught.player.give_up):
            move()
            taught.player.run_on()
        assert taught.player.scene.holds(parse_condition("broken(linearizable)"))
        assert "checks pass" not in board.whole((120, 36))


async def test_buckets_are_drawn_while_a_lesson_teaches_modulo_and_the_ring_once_it_runs() -> None:
    body = "```show\nmodulo 3\n```\nBuckets.\n```run\nput x 1\nwait 50ms\n```\nA ring.\n"
    async with reading(written(body, '[cluster]\nservices = ["ring"]\n')) as reader:
        assert "hash mod 3" in reader.picture
        await reader.press("n")
        assert "hash mod 3" not in reader.picture


def test_the_sketch_of_modulo_marks_the_hashes_that_get_another_remainder() -> None:
    with closing(Watched()) as board:
        board.view.modulo = (3, 4)
        moved = re.findall(r"(\d+)\*", board.text("ring", (70, 20)))
        assert sorted(map(int, moved)) == [*range(3, 12)]


async def test_a_page_is_copied_as_its_text_and_no_drawn_pane_as_its_name() -> None:
    async with reading(LessonSession(Course(None, "en"), "modulo-and-ring")) as reader:
        screen = reader.screen
        assert not any(each.allow_select for each in screen.query("Tutor, Part"))
        tutor = screen.query_one("#tutor")
        await reader.press("[", "[")
        screen.tools.action_copy()
        assert screen.app.clipboard == tutor.plain != ""


@pytest.mark.parametrize("size", cases(slow=[pytest.param((48, 44))], long=[pytest.param((120, 36))]))
async def test_clicks_answer_go_on_go_back_and_ask_for_a_hint(size) -> None:
    async with reading(LessonSession(Course(None, "en"), "first-look"), size) as reader:
        player = reader.screen.lesson.player
        view = reader.screen.lesson.view

        async def click(words):
            await click_on(reader.pilot, words)
            await reader.settle()

        while player.goal is None or view.slides_left:
            if player.asked is not None and not view.slides_left:
                await click(player.asked.options[1].text[:20])
                assert player.bets[player.number] == "2"
            await click("x Kill" if reader.screen.lesson.wanted_action else "enter Next")
            view = reader.screen.lesson.view  # Another cluster has another screen.
        await click("i Hint")
        page = player.number
        assert player.hints == 1
        for _ in range(view.index + 1):
            await click("b Back")
        assert player.number == page - 1


async def test_clicks_type_an_answer_and_close_the_console() -> None:
    body = "```predict\nHow many follow?\nanswer {count(follower(raft))}\n```\n\n```run\nwait 1s\n```\n"
    async with reading(written(body), (48, 44)) as reader:
        for words in ("enter Answer", "7  ", "del", "4  ", "2  ", "enter Answer"):
            await click_on(reader.pilot, words)
        assert reader.screen.lesson.player.bets == {0: "42"}
        await reader.press("colon")
        await click_on(reader.pilot, "Leave the console")
        assert not reader.screen.has_class("typing")


async def test_an_answer_is_typed_below_its_question_and_the_key_that_goes_on_places_it() -> None:
    body = "```predict\nHow many follow?\nanswer {count(follower(raft))}\n```\n\n```run\nwait 1s\n```\n"
    async with reading(written(body)) as reader:
        assert "How many follow? Your bet: [______] Press Enter or a digit" in reader.sees
        await reader.press("n", "1")
        assert ("How many follow?" in reader.sees, "Your bet: [1_____]" in reader.sees) == (True, True)
        assert "again" not in reader.sees
        await reader.press("n")
        assert reader.screen.lesson.player.bets == {0: "1"}


async def test_a_run_is_told_in_sentences_and_its_commands_are_a_key_away() -> None:
    async with reading(written(ASK)) as reader:
        assert ("Kill n1." in reader.sees, "> kill n1" in reader.sees) == (True, False)
        await reader.press("X")
        assert ("Kill n1." in reader.sees, "> kill n1" in reader.sees) == (False, True)


async def test_a_lesson_follows_its_write_until_the_page_turns() -> None:
    body = f"{ELECT}A write.\n```show\nfollow\n```\n```run\nput x 1\nwait 200ms\n```\nThe end.\n"
    async with reading(written(body)) as reader:
        await reader.press("end", "n", "end")
        reader.screen.lesson.reaction_time = reader.screen.lesson._deaf_until = 0.0
        await reader.pilot.press("n")
        following = reader.screen.run.following
        await reader.settle()
        assert following.follower.is_over
        assert (reader.screen.lesson.player.number, reader.screen.run.following) == (2, None)


# ---------------------------------------------------------------- every sentence is seen


def assert_the_text_comes_first(reader, seen):
    """The steps and the question are in sight, and a bet is offered, only after all of the page's text."""
    player, view = reader.screen.lesson.player, reader.screen.lesson.view
    is_open = player.asked is not None and not view.slides_left
    if is_open or any(player.say(label) in reader.sees for label in ("runs-next", "predict", "quiz")):
        assert [word for word in words_of(player.page.text) if word not in seen] == []


def words_of(text):
    return re.findall(r"[A-Za-z0-9]+|[\u4e00-\u9fff]", re.sub(r"```\w+", "", text))


async def never_shown(
    sitting: LessonSession, size: tuple[int, int], key: tuple[str, ...] = ("n",)
) -> list[tuple[int, str]]:
    """Play with one key. Returns the words of each page that were never in sight; a Chinese word is one character."""
    wanted: dict[tuple[int, str], None] = {}
    seen: dict[int, str] = {}
    async with reading(sitting, size) as reader:
        player = reader.screen.lesson.player
        while True:
            page, tutor = player.number + (player.stage is Stage.OVER), reader.screen.lesson.view.tutor
            assert reader.screen.region.contains_region(tutor.region)
            untold = [] if player.asked else what_runs(player, in_words=True)
            untold += [Passage("muted", bet.asked.text) for bet in player.decided]  # It is repeated if there is room.
            text = " ".join(each.text for part in sheet_of(player, True) for each in part if each not in untold)
            wanted |= {(page, word): None for word in words_of(text)}
            seen[page] = seen.get(page, "") + "".join(reader.sees.split())
            assert_the_text_comes_first(reader, seen[page])
            if player.stage is Stage.OVER and not reader.screen.lesson.view.has_more:
                return [(page, word) for page, word in wanted if word not in seen[page]]
            await reader.press(*(("enter",) if reader.screen.lesson.view.is_at_open_goal else key))


@pytest.mark.parametrize("size", cases(slow=[pytest.param(SIZES[0])], long=map(pytest.param, SIZES[1:])))
async def test_the_key_that_goes_on_shows_every_word(size: tuple[int, int]) -> None:
    wide = ASK.replace("wait 10ms", f'put x "{"very " * 30}long"')
    assert await never_shown(written(f"{LONG}{'一二三，' * 40}终\n{wide}{AIM}"), size) == []


async def test_a_word_that_is_scrolled_past_is_found() -> None:
    assert (0, "2") in await never_shown(written(LONG), (80, 24), ("end", "n"))


async def test_a_digit_goes_on_until_the_question_is_in_sight():
    async with reading(written(LONG + ASK), (80, 24)) as reader:
        while "What do you expect?" not in reader.sees:
            assert "Answer" not in reader.footer
            await reader.press("1")
            assert reader.screen.lesson.player.bets == {}
        await reader.press("1")
        assert reader.screen.lesson.player.bets == {0: "1"}


async def test_a_block_that_is_longer_than_the_screen_scrolls_from_its_top():
    lines = "".join(f"- Line{number}.\n" for number in range(50))
    assert await never_shown(written(f"First.\n\n{lines}\nLast.\n"), (80, 24)) == []


async def test_a_goal_names_the_key_that_it_needs_and_the_one_that_starts_a_lost_page_again():
    async with reading(written(AIM.replace("hint First.", "lost n1 had to stay up. {not up(n1)}"))) as reader:
        await reader.press("n")
        assert "x Kill n1" in reader.footer
        assert "Commands: kill NODES (select a node, then key x)" in reader.sees
        await reader.press("1", "x")
        assert "can no longer be reached: n1 had to stay up. R starts the page again." in reader.sees
        await reader.press("R", "2", "x")
        assert "Accepted:" in reader.sees


async def test_a_command_that_does_not_start_time_says_how_to_see_its_effect():
    async with reading(written(AIM.replace("hint First.", "faults 2"), 'plant = "vote-not-saved"\n')) as reader:
        await reader.press("end")
        assert "Timing matters" in reader.sees
        await reader.type("kill n4")
        assert "Time stands still" in reader.screen.console.plain


TRANSLATED = [(name, "zh") for name in names() if (Course().folder / "zh" / f"{name}.toml").exists()]


def readings():
    """Every lesson on the smallest screen, where most is scrolled, and a few on the larger ones."""
    yield from ((name, "en", SIZES[0]) for name in names() if name != "hunt-silent-watch")
    yield from ((*each, SIZES[0]) for each in TRANSLATED)
    yield from ((name, "en", size) for name in names()[::20] for size in SIZES[1:])


@pytest.mark.parametrize(
    ("name", "language", "size"), cases(slow=[("hunt-silent-watch", "en", SIZES[0])], long=readings()), ids=str
)
async def test_every_word_of_every_lesson_is_seen(name: str, language: str, size: tuple[int, int]) -> None:
    assert await never_shown(LessonSession(Course(None, language), name), size) == []


async def test_keys_scroll_to_the_question_and_alternate_with_the_cluster() -> None:
    async with reading(written(LONG + ASK), (80, 24)) as reader:
        for key, is_top in (("pagedown", False), ("pageup", True), ("space", False), ("home", True), ("end", False)):
            await reader.press(key)
            assert ("Sentence 0" in reader.sees, "Kill n1" in reader.sees) == (is_top, key == "end")
        await reader.press("t")
        assert all(reader.screen.query_one(pane).size.height for pane in ("#board-tile-0", "#board-pane"))
        await reader.press("t")
        assert ("Will n1 be up?" in reader.sees, reader.screen.run.now) == (True, 0)


# ---------------------------------------------------------------- what is shown


async def test_the_panes_follow_the_commands_and_show_what_the_page_names() -> None:
    show = "```show\nservice raft\nnode n4\npane inspect\nmoment 10ms\n```\nA majority.\n"
    body = f"```run\nring: put x 1\nwait 100ms\n```\n```show\noperations x\n```\n{ELECT}{show}"
    async with reading(written(body, '[cluster]\nservices = ["raft", "ring"]\n')) as reader:
        screen = reader.screen
        await reader.press("n")
        assert (screen.selection.service, "┤ c1 put x 1" in reader.sees) == ("ring", True)
        await reader.press("n")
        assert (screen.selection.service, screen.selection.node, screen.view.camera.past.now) == ("raft", "n4", 10_000)
        assert "n4 in Raft" in screen.query_one("#board-node").plain
        await reader.press("question_mark")
        assert "more than half" in reader.pilot.app.screen.entries("")[0].line.plain


async def test_another_cluster_and_the_next_lesson_get_their_own_panes() -> None:
    written("The next.\n", name="next")
    async with reading(written(f'{ELECT}```cluster\n[cluster]\nservices = ["ring"]\n```\nA ring.\n')) as reader:
        await reader.press("n", "n")
        assert "replicas" in reader.picture
        await reader.press("n", "n")
        assert reader.sees.startswith("The next.")


def test_a_run_has_nothing_due_once_a_goal_has_got_a_fresh_cluster() -> None:
    taught = LessonScript(written(ELECT + "```cluster\n```\n" + AIM))
    with closing(LessonRun(taught, Pace(1.0))):
        while taught.player.goal is None:
            taught.player.advance()
            taught.player.run_on()
        assert taught.player.wants_at is not None
        assert taught.due() is None


def test_a_long_run_quickens_and_ends_within_ten_seconds_of_frames() -> None:
    run = LessonRun(LessonScript(written("```run\nwait 20s\n```\nEnd.\n")), Pace(0.02, hurry=1.0))
    try:
        run.taught.player.advance()
        for _ in range(100):
            run.advance(0.1)
            run.work(600.0)
        assert (run.taught.player.number, run.pace.speed) == (1, 0.02)
    finally:
        run.close()


# ---------------------------------------------------------------- what the reader does


async def test_what_is_done_on_the_screen_is_saved_at_once_and_replays() -> None:
    typed = "```predict\nWhich term?\nanswer {term(raft)}\n```\n"
    sitting = written(typed + ELECT + WRITE + AIM.replace("hint Second.", "faults 1"))
    async with reading(sitting) as reader:
        await reader.press("1", "enter", "n")
        assert "As you expected: 1" in reader.sees
        await reader.type("kill majority")
        assert "2 of 5 servers available" in reader.sees
        await reader.press("enter", "1")
        await reader.type("put y 2")
        await reader.press("enter", "i", "g")
        assert "Show the solution?" in reader.sees
        began = reader.screen.run.now
        reader.screen.console.enter("wait 30ms")
        await reader.type("kill n2")
        assert ("Accepted:" in reader.sees, reader.screen.run.now) == (True, began + 30_000)
        await reader.press("home", "b")
        Path("record.json").write_bytes(msgspec.json.encode(ProgressStore().attempt(sitting.key)))
        assert "will open where you left off" in reader.screen.farewell()
        assert ProgressStore().standings()[sitting.key].page == 2
    graded = grade(sitting.lesson, "record.json")
    assert (graded.verified, graded.points) == (True, 4)


async def test_a_watched_lesson_is_reloaded_on_its_page_and_survives_a_mistake() -> None:
    async with reading(written(ELECT + "Old.\n")) as reader:
        await reader.press("n")
        for second, (body, shown, said) in enumerate((("```rnu\n```\n", "Old.", "line 10"), ("New.\n", "New.", "")), 1):
            Path("mine.md").write_text(source(ELECT + body))
            os.utime("mine.md", (second, second))
            reader.screen.lesson.reload()
            await reader.settle()
            assert (reader.sees.split()[0], said in reader.screen.status.plain) == (shown, True)


async def test_a_key_that_comes_too_late_to_hurry_a_run_skips_no_page(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(LessonControl, "reaction_time", 600.0)
    async with reading(LessonSession(Course(), "one-copy"), (120, 60)) as reader:
        player = reader.screen.lesson.player
        while player.stage is not Stage.RUNNING:
            reader.screen.lesson.action_grow()
        await reader.settle()
        moves = len(player.attempt.moves)
        await reader.press("end", "n", "n")
        assert len(player.attempt.moves) == moves
        reader.screen.lesson._deaf_until = 0.0
        await reader.press("n", "n")
        assert len(player.attempt.moves) > moves


@pytest.mark.parametrize(("size", "line"), [(SIZES[0], "kill n2"), (SIZES[1], "after 5ms kill n2")])
async def test_after_a_goal_the_first_key_goes_on(size, line, monkeypatch) -> None:
    monkeypatch.setattr(LessonControl, "reaction_time", 600.0)
    async with reading(written(f"{LONG}{AIM}The moral.\n"), size) as reader:
        await reader.press("end", "colon")
        assert "[ ] n2 is down [✓] n3 is up" in reader.sees
        await reader.type(line)
        assert "Accepted: Stop n2. [✓] n2 is down [✓] n3 is up" in reader.sees
        await reader.press("n")
        assert reader.sees.endswith("The moral.")


async def test_a_goal_does_not_close_the_console_under_a_line_that_is_being_typed() -> None:
    async with reading(written(f"{AIM}The moral.\n")) as reader:
        await reader.press("end", "colon", "k")
        await reader.type("kill n2")
        await reader.press("n")
        assert reader.screen.console.widget.prompt.value == "kn"


async def test_the_story_tells_the_lessons_requests_from_the_readers() -> None:
    async with reading(written(f"{ELECT}```run\nput x 1\nwait 50ms\n```\nOne.\n```run\nwait 1s\n```\n")) as reader:
        await reader.press("n", "n")
        await reader.type("put y 2")
        await reader.press("t")
        story = " ".join(reader.screen.query_one("#board-pane").plain.split())
        assert ("step c1 writes x = 1" in story, "you c1 writes y = 2" in story) == (True, True)


@pytest.mark.parametrize(
    ("pane", "tiles", "part", "size"),
    [
        ("tile", 1, "pane", SIZES[0]),
        ("map", 1, "pane", SIZES[1]),
        ("service", 1, "pane", SIZES[2]),
        ("time", 1, "pane", SIZES[1]),
        *(("overview", 2, "machines", size) for size in SIZES[:2]),
        *(("events", 1, "events", size) for size in SIZES[:2]),
    ],
)
async def test_each_released_pane_shows_the_picture_once(pane, tiles, part, size) -> None:
    body = f"```show\npane {pane}\n```\nLook at the map.\n"
    async with reading(written(body, '[cluster]\nservices = ["raft", "ring"]\n'), size) as reader:
        await reader.press("t")
        shown = [name for name, each in reader.screen.view.parts.items() if each.size.area]
        assert (sum(name.startswith("tile") for name in shown), part in shown) == (tiles, True)


@pytest.mark.parametrize(("hidden", "has_tabs"), [("status", False), ("notes", True)])
async def test_an_overview_of_all_tiles_has_tabs_only_for_their_status(hidden, has_tabs) -> None:
    body = f"```show\npane overview\nhide {hidden}\n```\nLook.\n"
    async with reading(written(body, '[cluster]\nservices = ["raft", "ring"]\n')) as reader:
        shown = [name for name, each in reader.screen.view.parts.items() if each.size.area]
        assert ("tabs" in shown) == has_tabs


async def test_the_console_of_a_lesson_knows_wait_and_does_not_offer_the_key_that_turns_the_page():
    async with reading(LessonSession(Course(None, "en"), "modulo-and-ring")) as reader:
        for line in ("help wait", "wait 1", "wait", "add node"):
            await reader.type(line)
        said = reader.screen.console.plain
        assert "wait TIME" in said
        assert not re.search("Unknown command|not for the console|press n", said)


async def test_the_console_and_the_palette_offer_only_what_a_lesson_does() -> None:
    async with reading(LessonSession(Course(None, "en"), "first-look")) as reader:
        for line in ("go", "go start", "mark here", "switch main"):
            assert "only by pages" in answer(reader.pilot.app, line)
        await reader.pilot.press("ctrl+p")
        lines = [each.line.plain.strip() for each in reader.pilot.app.screen.entries(" ") if each.action]
        named = dict(line.split("  ")[:2] for line in lines if "  " in line)
        assert [named.get(key) for key in ("n", "b", "X", "<", "enter")] == [
            "Continue", "Back", "Commands", None, None,
        ]  # fmt: skip
        assert not any("Command go " in line for line in lines)
