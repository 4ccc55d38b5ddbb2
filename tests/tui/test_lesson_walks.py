"""A page's `follow` stops its run at each step, and every form of the lesson tells the same steps."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

import msgspec
import pytest
from helpers.lesson_pages import scenes_in
from helpers.lesson_texts import AIM, ELECT, lesson
from helpers.screen.piloting import shown
from helpers.screen.readers import SIZES, reading, written
from helpers.tiers import cases
from msgspec.structs import replace

from playground.teaching.lessons import Stage, names
from playground.teaching.lessons.attempt import Attempt
from playground.teaching.lessons.check import prove
from playground.teaching.lessons.grading import grade
from playground.teaching.lessons.library import Course, load
from playground.teaching.lessons.plain import converse
from playground.teaching.lessons.progress import LessonSession
from playground.teaching.lessons.text import text_of
from playground.teaching.lessons.walk import steps_on, walked_service
from playground.teaching.lessons.web import web_page
from tui.live.lesson import LessonRun, LessonScript
from tui.live.pace import Pace

pytestmark = pytest.mark.slow

THREE = '[cluster]\nnodes = 3\nnetwork.latency = "10ms"\n'
KILL = "let old = leader(raft)\nkill old\nwait until leader(raft) within 3s"


def walked(follow="follow", run=KILL, after="The end.\n"):
    return f"{ELECT}Watch.\n```show\n{follow}\n```\n```run\n{run}\n```\n{after}"


@pytest.fixture(autouse=True)
def _own_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def steps_on_screen(sitting, page):
    """The sentences at which the screen's run stops, each as it is at its stop."""
    sitting.attempt = Attempt(sitting.lesson.name, sitting.lesson.edition, page, page)
    with closing(LessonRun(LessonScript(sitting), Pace(1.0))) as run:
        run.go_on()
        following = run.walk.following
        while following.has_unseen or not run.is_page_held:
            if following.has_unseen:
                following.show_next()
            else:
                run.paused = False
                run.run_to_next_step()
        return [each.text for each in following.followed.steps]


@pytest.mark.parametrize(
    ("follow", "run", "told"),
    [
        ("follow", KILL, "RequestVote"),
        ("follow", "put x 5\nwait 200ms", "gets its response"),
        ("follow raft", f"put x 5\n{KILL}\nrestart old\nwait 500ms", "RequestVote"),
    ],
    ids=("reaction", "request", "whole run"),
)
def test_plain_mode_and_the_exported_pages_tell_the_steps_of_the_screen(follow, run, told):
    sitting, printed = written(walked(follow, run), THREE), []
    page, text = web_page(sitting.lesson), text_of(sitting.lesson)
    converse(sitting, ["", ""], printed.append)
    steps = steps_on_screen(sitting, 1)
    listed = "\n".join(f"{number}. {step}" for number, step in enumerate(steps, 1))
    assert told in listed
    assert f"step by step:\n{listed}" in printed[-4] + printed[-3] + printed[-2] + printed[-1]
    assert f"step by step:\n{listed}\n\nThe end." in text
    captions = [scene.caption for scene in scenes_in(page) if scene.marks["plays"] == "on-arrival"]
    assert captions == [f"Step {number} {step}" for number, step in enumerate(steps, 1)]


def test_the_handout_leaves_out_the_steps_that_would_answer_a_question():
    ask = "```\n```predict\nUp?\n- Yes. {up(old)}\n- No. {otherwise}\n```\n```run\nlet"
    taught = lesson(walked().replace("```\n```run\nlet", ask), THREE)
    assert ("RequestVote" in text_of(taught), "RequestVote" in web_page(taught)) == (False, True)


@pytest.mark.parametrize("name", cases(slow=["split-votes"], long=(each for each in names() if each != "split-votes")))
def test_each_walk_of_the_course_has_the_same_steps_without_a_screen(name):
    taught = load(name)
    for page in (each for each in range(len(taught.pages)) if walked_service(taught, each) is not None):
        assert steps_on_screen(LessonSession(Course(None, "en"), name), page) == [
            it.text for it in steps_on(taught, page)
        ]


@pytest.mark.parametrize(
    ("body", "flaw"),
    [
        (walked("follow election"), '"follow election" names no service; write "follow raft", or "follow" alone'),
        (walked(run="kill follower(raft)\nwait 1ms"), '"follow" tells no step of the system'),
        ("```run\nwait 1s\n```\n" + walked(run="wait 2s"), '"follow" tells no step of the system'),
        ("```show\nfollow\n```\nText.\n", '"follow" needs a run on its page'),
    ],
    ids=("no service", "only a fault", "at rest", "no run"),
)
def test_a_follow_that_does_nothing_earns_advice_and_fails_a_built_in_lesson(body, flaw):
    own = prove(lesson(body, THREE), 1)
    assert (own.ok, [flaw in each.sentence for each in own.advice]) == (True, [True])
    assert prove(replace(lesson(body, THREE), is_trusted=True), 1).flaws == own.advice


def test_a_released_follow_with_other_words_still_follows_the_first_request():
    old, plain = (lesson(walked(follow, "put x 5\nwait 200ms"), THREE) for follow in ("follow election", "follow"))
    assert steps_on(old, 1) == steps_on(plain, 1) != []
    assert prove(plain, 1).ok


class Walker:
    """Presses keys in a walk, and skips the time between its steps."""

    def __init__(self, reader):
        self.reader, self.screen = reader, reader.screen
        self.screen.lesson.reaction_time = self.screen.lesson._deaf_until = 0.0

    async def press(self, key):
        await self.reader.pilot.press(key)
        if self.screen.run.walk is not None:
            self.screen.run.run_to_next_step()
            self.screen.playback.update_frame_timer()
        await self.reader.pilot.pause()

    def is_at_scene(self, number):
        return f" {number} of " in self.screen.view.parts["header"].plain

    def reads(self, step):
        """Whether all words of the step are on the screen, in their order."""
        return self.reader.sees.endswith(step.text)


@pytest.mark.parametrize(
    ("size", "key", "after"), [(SIZES[0], "space", ""), (SIZES[1], "n", AIM)], ids=("small", "goal")
)
async def test_the_page_turns_only_after_its_last_step_has_been_seen(size, key, after):
    sitting = written(walked(after=f"The end.\n{after}"), THREE)
    steps = steps_on(sitting.lesson, 1)
    async with reading(sitting, size) as reader:
        await reader.press("n")
        walker = Walker(reader)
        await walker.press("n")
        assert all(words in shown(reader.pilot.app) for words in ("enter Next step", "b Back", "esc Skip"))
        for step in steps:
            assert (walker.reads(step), walker.is_at_scene(2)) == (True, True), step
            await walker.press(key)
        assert (walker.is_at_scene(3), "The end." in reader.sees) == (True, True)


async def test_a_step_back_shows_the_cluster_of_that_step_and_escape_leaves_the_walk():
    async with reading(written(walked(), THREE), SIZES[0]) as reader:
        await reader.press("n")
        walker, tile, pictures = Walker(reader), reader.screen.view.parts["tile-0"], []
        for key in ("n", "space", "space", "space"):
            await walker.press(key)
            pictures.append((reader.sees, tile.plain))
        for key, number in (("comma", 2), ("b", 1), ("space", 2), ("space", 3), ("comma", 2)):
            await walker.press(key)
            assert (reader.sees, tile.plain) == pictures[number] != pictures[number - 1]
        await reader.press("escape")
        assert (walker.is_at_scene(3), reader.screen.view.camera.past) == (True, None)


async def test_a_small_screen_has_the_bet_above_the_first_step():
    ask = "```\n```predict\nUp?\n- Yes. {up(old)}\n- No. {otherwise}\n```\n```run\nlet"
    async with reading(written(walked().replace("```\n```run\nlet", ask), THREE), SIZES[0]) as reader:
        await reader.press("n", "n", "2")
        await Walker(reader).press("n")
        assert reader.sees.startswith("Up? Your bet: No. Step 1 Killed")


async def test_keys_on_the_last_step_do_not_reach_the_next_page_and_the_record_replays():
    quiz = "```quiz\nWell?\n- Yes. {right}\n- No.\n```\n"
    async with reading(sitting := written(walked(after=quiz), THREE)) as reader:
        await reader.press("n")
        walker, player = Walker(reader), reader.screen.lesson.player
        while not reader.screen.run.is_page_held:
            await walker.press("n")
        await walker.press("1")
        assert (player.stage, player.bets) == (Stage.ASKING, {})
        await reader.press("R")
        assert player.number == 1
        Path("record.json").write_bytes(msgspec.json.encode(player.attempt))
    assert grade(sitting.lesson, "record.json").verified
