"""What a lesson says is what its run and its picture show."""

import re
from contextlib import closing

import pytest
from helpers.lesson_texts import AIM, ELECT, as_in_0_8, as_released
from helpers.screen.piloting import shown
from helpers.screen.readers import SIZES, reading, written

from playground.teaching.lessons import LessonPlayer, Stage
from playground.teaching.lessons.attempt import Attempt
from playground.teaching.lessons.library import Course, load
from playground.teaching.lessons.plain import converse
from playground.teaching.lessons.progress import LessonSession
from playground.teaching.lessons.sheet import checklist
from playground.teaching.lessons.walk import steps_on


@pytest.fixture(autouse=True)
def _own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def page_with(name, words, edition=load):
    """The lesson, and the index of its first page with these words."""
    taught = edition(name)
    return taught, next(number for number, page in enumerate(taught.pages) if words in page.text)


def player_at(taught, number):
    return closing(LessonPlayer(taught, Attempt(taught.name, taught.edition, number, number)))


def sitting_at(name, words, edition=load):
    taught, number = page_with(name, words, edition)
    sitting = LessonSession(Course(None, "en"), name)
    sitting.lesson = taught
    sitting.attempt = Attempt(name, taught.edition, number, number)
    return sitting


def test_the_next_index_of_a_dead_follower_is_the_one_that_the_text_explains():
    taught, number = page_with("raft-log-replication", "raises it when it sends", as_in_0_8)
    with player_at(taught, number) as player:
        progress = player.scene.session.world.machine("n1", "raft").state.leading.progress["n3"]
    assert f"n3's nextIndex is {progress.next_index} and not {progress.match_index + 1}" in taught.pages[number].text


def test_the_walk_through_figure_7_jumps_back_as_the_stated_rule_does():
    taught, number = page_with("raft-log-after-a-crash", "nextIndex jumps back", as_in_0_8)
    leader = [1, 1, 1, 4, 4, 5, 5, 6, 6, 6]
    after_term_4 = max(index for index, term in enumerate(leader, 1) if term == 4) + 1
    assert f"For n6, that is index {after_term_4}" in taught.pages[number].text
    assert any(f"to {after_term_4} for n6" in step.text for step in steps_on(taught, number))


@pytest.mark.slow
async def test_the_log_names_a_snapshot():
    async with reading(sitting_at("members-and-snapshots", "The log goes on"), SIZES[0]) as reader:
        assert len(re.findall("░ +snapshot +░", shown(reader.pilot.app))) == 2


@pytest.mark.slow
async def test_the_log_names_each_step_of_a_membership_change():
    async with reading(sitting_at("members-and-snapshots", "From here on"), SIZES[0]) as reader:
        assert re.search("learners: 2 +both lists +voters: 5", shown(reader.pilot.app))


@pytest.mark.slow
async def test_figure_7_is_whole_on_the_smallest_screen():
    async with reading(sitting_at("raft-log-after-a-crash", "Figure 7", as_in_0_8), SIZES[0]) as reader:
        header = next(row for row in shown(reader.pilot.app).splitlines() if "index" in row)
        assert header.partition("index")[2].split() == [str(index) for index in range(1, 13)]


@pytest.mark.slow
async def test_a_longer_election_timeout_has_a_longer_bar():
    async with reading(sitting_at("raft-election", "start once more"), SIZES[0]) as reader:
        world = reader.screen.run.session.world
        timeouts = [world.timer(name, "raft", "election").due for name in ("n1", "n3", "n2")]  # As they are drawn.
        bars = re.findall("━[━╸─]+", reader.screen.view.parts["tile-0"].plain)
    for bar, timeout in zip(bars, timeouts, strict=True):
        assert abs(bar.count("━") - len(bar) * timeout / 300_000) < 1


@pytest.mark.slow
async def test_a_goal_that_was_reached_keeps_its_points_and_is_passed_without_a_warning():
    async with reading(written(f"{ELECT}Now you.\n{AIM}The end.\n")) as reader:
        control = reader.screen.lesson
        control.reaction_time = 0.0
        await reader.press("n", "end")
        await reader.type("kill n2")
        points = control.player.attempt.score(control.player.lesson).points
        await reader.press("n", "b")
        assert "You have reached this goal before" in reader.sees
        await reader.press("enter")
        assert control.player.stage is Stage.READING
        assert control.player.attempt.score(control.player.lesson).points == points > 0


def test_plain_mode_goes_on_from_a_goal_that_was_reached():
    sitting = written(f"{ELECT}Now you.\n{AIM}The end.\n")
    converse(sitting, ["", "kill n2", "", "back", "", ""], lambda _: None)
    assert sitting.attempt.page == 2


def test_the_ring_lesson_points_at_a_key_that_moves_and_selects_the_node_that_is_to_leave():
    taught, number = page_with("modulo-and-ring", "A node joins", as_in_0_8)
    assert f"sends it {taught.pages[number].focus.key}" in " ".join(step.text for step in steps_on(taught, number))
    with player_at(taught, number + 1) as player:
        assert player.scene.node(player.page.focus.node) == "n1"


def test_a_checklist_gives_a_number_only_where_its_line_is_about_one():
    with player_at(*page_with("raft-log-after-a-crash", "has repaired all six logs", as_in_0_8)) as player:
        lines = [each.text for each in checklist(player.goal, player)]
    assert lines[:2] == ["n1 has at least two uncommitted entries (now 0)", "No other log has them"]


@pytest.mark.slow
async def test_the_arrow_of_a_one_way_cut_points_the_way_that_is_cut():
    async with reading(sitting_at("zab", "Ada has her room"), SIZES[1]) as reader:
        assert re.search("n3 .*→ cut.* n2", shown(reader.pilot.app))


def test_the_broadcast_of_zab_names_its_three_messages_in_order():
    told = " ".join(step.text for step in steps_on(*page_with("zab", "as a PROPOSAL", as_in_0_8)))
    assert re.search("PROPOSAL.*ACK.*COMMIT", told)


@pytest.mark.slow
def test_the_deeper_lesson_on_groups_walks_through_a_slow_member_and_a_static_one():
    for words, step in (
        ("its first poll has returned", "sends LeaveGroup"),
        ("group.instance.id", "gives it its old place"),
    ):
        page = page_with("consumer-protocol", words, lambda name: as_released(name, "cdfbf4b6"))
        assert any(step in each.text for each in steps_on(*page))


SCENES = [
    ("first-look", "Now there are three copies", ["hats=5: ok", r"hats=5 +hats=5"]),
    ("modulo-and-ring", "Five of the eight", ["hash mod 4", "lemon +23 moved", "kiwi +85  "]),
    ("file-on-three-nodes", "We have made things worse", ["B +✕", "chunks did not come back"]),
    ("raft-election", "will meet at the same seat", ["seat=Ada: ok", "seat=Bob: ok"]),
    ("raft-election", "short message", ["Heartbeat: I still lead"]),
    ("raft-log-replication", "where its entry belongs", ["cash=30: waiting", "AppendEntries: cash=30 after 2"]),
    ("partitions-and-order", "on three brokers", ["♛n1 +n2 +n3", "Sue buys Sue cancels", "offset 0 offset 1"]),
    ("losing-data-on-purpose", "only n1 has Bob", ["Bob pays: ok", "n1 +Sue pays +Bob pays", r"n2 +Sue pays\s+p0"]),
    ("leader-epochs", "All three brokers have", ["n1 .*Eve pays ┃ Tom pays", "n2 .*Eve pays +Tom pays ┃"]),
    ("leader-epochs", "n2 leads in epoch 1", ["n1 +Sue pays, epoch 0 +Bob pays, epoch 0", "Eve pays, epoch 1"]),
    ("transactions", "Again the bank freezes", ["Bob pays COMMIT Kim pays", "offset 0 +open", "spare"]),
    ("transactions", "The spare has signed in", ["Kim pays Eve buys ABORT", "aborted +offset 3"]),
    ("consumer-protocol", "like one pack of cards", ["orders p1 .*c2", "refunds p0 +nobody"]),
    ("consumer-protocol", "Now nobody reads p2", ["p2 +meant for c3 +nobody", "p5 +─+→ +c3"]),
    ("one-cut-five-reactions", "The fifth system", ["no replica", "♛n2", "leader.*╳ +out of sync"]),
    ("keeper-tree", "ask again and again", ['got "c1"', "lives with c1", "c2 watches"]),
    ("zab", "miss their leader", ["Vote: n1 has 1_2"]),
    ("zab", "So n1 sends", ["NewEpoch: I begin epoch 2"]),
    ("zab", "before it takes any write", ["Diff: create /ada"]),
]


@pytest.mark.slow
@pytest.mark.parametrize(("name", "words", "patterns"), SCENES)
async def test_a_plain_picture_shows_what_its_caption_says(name, words, patterns):
    async with reading(sitting_at(name, words), SIZES[0]) as reader:
        while words not in reader.sees and reader.screen.lesson.view.slides_left:
            await reader.press("enter")
        assert [each for each in patterns if not re.search(each, reader.picture)] == []


@pytest.mark.slow
async def test_the_entry_of_a_leader_that_should_not_have_won_is_not_drawn_as_committed():
    sitting = sitting_at("raft-log-after-a-crash", "no running server has the 99")
    async with reading(sitting, SIZES[0]) as reader:
        tile = reader.screen.view.parts["tile-0"]
        grounds = {
            each.text.strip(): each.style.bgcolor for y in range(tile.size.height) for each in tile.render_line(y)
        }
    assert grounds["cash=20"] == grounds["cash=30"] != grounds["cash=99"]
