"""A walkthrough plays the run of its script, and stops where the comments stand."""

from contextlib import closing
from random import Random

import pytest
from helpers.drawn_scripts import drawn_script
from helpers.tiers import cases

from algorithms.units import SECOND
from playground.cluster.digest import Digest
from playground.cluster.session import Session
from playground.io.errors import BadInput
from playground.runner.run import Run
from playground.scripts.files.built_in import SCRIPTS, question_of, source_of
from playground.scripts.files.scenario import script_scenario
from playground.scripts.files.script_comments import as_comment, commentary_of
from playground.teaching.lessons import LessonPlayer, Stage
from playground.teaching.walkthroughs import walkthrough_of
from playground.teaching.walkthroughs.building import MOST_CAPTIONS
from playground.teaching.walkthroughs.stops import MOST_GENERATED

RAFT = 'set services=["raft"]\nset nodes=3\nset workload.until=1ms\n'
MILLISECOND = SECOND // 1000
OVERLAPPING_STEPS = (
    "kill leader for 300ms", "kill random", "restart all", "every 200ms for 600ms pause random for 100ms", "wait 250ms",
    "when leader(raft) changes isolate it for 200ms", "after 100ms put x 1", "at 1.2s pause follower for 400ms",
    "at 1.6s calm", "let old = follower", "wait until leader(raft) within 1s", "add node", "expect term(raft) < 3",
    "kill n1 for 150ms then kill n2", "every 100ms for 300ms put y 2", "show term(raft)", "follow put z 3", "get x",
)  # fmt: skip


class Reader:
    """Goes through a walkthrough on sessions that compute their digests."""

    def __init__(self, text, **options):
        self.walkthrough = walkthrough_of(text, compares=False, **options)
        self.player = LessonPlayer(self.walkthrough.lesson, opener=self._open)

    def _open(self, spec, seed):
        self._digest = Digest()
        return Session(spec, seed, (self._digest.observe,))

    def stops(self):
        """Yield each page before the ending, while the cluster stands at its stop."""
        with closing(self.player):
            while self.player.stage is not Stage.OVER:
                yield self.player.page
                self.player.advance()
                self.player.run_on()

    def final_digest(self):
        list(self.stops())
        self.player.scene.session.run_until(self.player.scene.now)
        return self._digest.hexdigest()


def digest_at_last_step(text, seed=None, settings=(), profile=None):
    run = Run.of(script_scenario(text, "script", "script", settings).with_profile(profile), seed)
    run.script.play()
    run.session.run_until(run.session.world.now)
    return run.digest


def caption_of(page):
    return " ".join(passage.text for slide in page.captions for passage in slide)


def positions(text):
    """Return the time (ms) and the commands so far at each stop, by its caption."""
    reader = Reader(text)
    session = reader.player.scene.session
    return {
        caption_of(page): (session.world.now / MILLISECOND, [command.text for command in session.interventions])
        for page in reader.stops()
    }


def captioned(script, chance):
    """Add captions above about half of the steps."""
    lines = []
    for line in script.splitlines():
        if not line.startswith(("set", "seed", "use")) and chance.random() < 0.5:
            lines.append(f"# Caption {len(lines)}.")
        lines.append(line)
    return "\n".join(lines)


# ---------------------------------------------------------------- the same run

CHEAP = ("three-or-five", "store-a-file", "paused-lock-holder", "random-faults", "acks", "add-node", "replace-member")


@pytest.mark.parametrize("name", cases(slow=CHEAP, long=[name for name in SCRIPTS if name not in CHEAP]))
def test_an_example_has_the_digest_of_its_run(name):
    assert Reader(source_of(name)).final_digest() == digest_at_last_step(source_of(name))


@pytest.mark.parametrize("seed", cases(slow=[3, 8], long=[1, 2, *range(4, 8), *range(9, 25)]))
def test_drawn_faults_have_the_digest_of_their_run(seed):
    script = drawn_script(seed, is_production=seed % 4 == 0)
    expected = digest_at_last_step(script)
    assert Reader(script).final_digest() == expected
    assert Reader(captioned(script, Random(seed))).final_digest() == expected


@pytest.mark.parametrize("seed", cases(quick=[1], slow=[2, 5, 7], long=[3, 4, 6, *range(8, 100)]))
def test_drawn_steps_that_overlap_have_the_digest_of_their_run(seed):
    chance = Random(seed)
    script = RAFT + "\n".join(chance.choices(OVERLAPPING_STEPS, k=6))
    expected = digest_at_last_step(script, seed)
    assert Reader(script, seed=seed).final_digest() == expected
    assert Reader(captioned(script, chance), seed=seed).final_digest() == expected


@pytest.mark.slow
@pytest.mark.parametrize("options", [{"seed": 7}, {"settings": ["nodes=5"]}, {"profile": "leaders"}])
def test_the_options_of_a_run_apply(options):
    script = 'compare nodes=3,5\nset services=["raft"]\nkill leader for 1s\n'
    digest = Reader(script, **options).final_digest()
    assert digest == digest_at_last_step(script, **options) != digest_at_last_step(script)


def test_going_back_and_breaking_things_leave_the_run_unchanged():
    script = RAFT + "# One.\nkill random for 300ms\n# Two.\nput x 1\n"
    reader = Reader(script)
    player = reader.player
    for _ in range(2):
        player.advance()
        player.run_on()
    player.command("kill all")
    player.run_on()
    player.back()
    player.command("pause n1")
    player.restore()
    assert reader.final_digest() == digest_at_last_step(script)


# ---------------------------------------------------------------- the stops


def test_a_caption_stops_where_the_step_below_it_starts():
    steps = "# A\nat 1s kill n1 for 3s\n# B\nat 2s pause n2 for 1s\n# C\nwait 500ms\n# D\n"
    found = positions(RAFT + steps)
    assert found["A"] == (1000, [])
    assert found["B"] == (2000, ["kill n1"])
    assert found["C"] == (4000, ["kill n1", "pause n2", "resume n2", "restart n1"])
    assert found["D"][0] == 4500


def test_generated_captions_stop_before_each_action_and_before_a_fault_ends():
    _, kill, restart = positions(RAFT + "kill n2 for 700ms\nwait 100ms\n").items()
    assert ("n2" in kill[0], kill[1]) == (True, (1000, []))
    assert ("restart n2" in restart[0], restart[1]) == (True, (1700, ["kill n2"]))


def test_a_long_loop_gets_a_limited_number_of_stops():
    lesson = walkthrough_of(RAFT + "every 10ms for 1s pause n1 for 5ms\n").lesson
    assert len(lesson.pages) == MOST_GENERATED + 2  # With the introduction and the result.


def test_only_a_caption_directly_after_a_fault_gets_a_warning():
    steps = "# Before.\nkill n1\n# Too early.\nwait 1s\n# Later.\nput x 1\n# After a request.\n"
    assert [warning.line for warning in walkthrough_of(RAFT + steps).warnings] == [6]


def test_results_stand_where_they_occur():
    steps = "# A\nput x 7\n# B\nexpect value(x, raft) == 8\n# C\nshow value(x, raft)\nwait 1s\n# D\n"
    pages = {caption_of(page): page for page in walkthrough_of(RAFT + steps).lesson.pages}
    tones = {name: [passage.tone for passage in pages[name].results] for name in "ABCD"}
    assert tones == {"A": [], "B": ["bad"], "C": ["plain"], "D": []}
    earlier_tones = {name: [passage.tone for passage in pages[name].earlier_results] for name in "ABCD"}
    assert earlier_tones == {"A": [], "B": ["muted"], "C": [], "D": []}
    assert pages["C"].results[0].text.endswith("7")


def test_too_many_captions_are_rejected():
    with pytest.raises(BadInput, match=f"at most {MOST_CAPTIONS} captions"):
        walkthrough_of(RAFT + "wait 1s\n" + "# Text.\n\n" * (MOST_CAPTIONS + 1))


# ---------------------------------------------------------------- the comments


def captions_in(text):
    return [comment.text for comment in commentary_of(text).captions]


@pytest.mark.parametrize(
    "comment",
    ["# exit: 0", "# raft: put x 1", "# TODO check", "#kill n3", "# -----", "# kill n3", "# kill n1; wait 2s",
     "# follow kill leader", "# set nodes=3", "# use production", "# heal the network"],
)  # fmt: skip
def test_a_comment_that_is_not_prose_is_ignored_and_reported(comment):
    commentary = commentary_of(f"{RAFT}{comment}\nwait 1s\n")
    assert (commentary.captions, [ignored.line for ignored in commentary.ignored]) == ([], [4])


@pytest.mark.parametrize("line", ["#", "# tiles: raft", "#!/usr/bin/env playground", "wait 1s  # After a command."])
def test_a_comment_with_another_purpose_is_not_reported(line):
    assert commentary_of(f"{RAFT}{line}\nwait 1s\n") == ([], [], [])


@pytest.mark.parametrize("start", ["", "\n\n", "#!/usr/bin/env playground\n", "# ------\n"])
@pytest.mark.parametrize("form", ["# {}", "#{}", "## {}", "### {} ###", "  # {}"])
def test_the_form_of_the_comments_does_not_change_the_text(start, form):
    title, introduction, caption = map(form.format, ("为什么？", "Because.", "Next."))
    script = f"{start}{title}\n{introduction}\n{RAFT}{caption}\nwait 1s\n"
    scenario = script_scenario(script, "script", "script")
    assert (scenario.question, scenario.story) == ("为什么？", "Because.")
    assert (commentary_of(script).introduction, captions_in(script)) == (["Because."], ["Next."])


def test_lines_of_chinese_are_joined_without_a_space():
    assert captions_in(f"{RAFT}#接下来，\n#领导者崩溃。\nwait 1s\n") == ["接下来，领导者崩溃。"]


@pytest.mark.parametrize("seed", range(20))
def test_every_comment_is_either_shown_or_reported(seed):
    chance = Random(seed)
    forms = ("# Text {}.", "#Why {}?", "## text {}", "# note: {}", "# wait {}ms", "# TODO {}", "# > heal {}", "", "#")
    lines = []
    for code in ("seed 2", "set nodes=3", "wait 1s", "heal", "")[chance.choice((0, 2)) :]:
        lines += [*chance.choices(forms, k=chance.randrange(4)), code]
    script = "\n".join(line.format(1000 + number) for number, line in enumerate(lines, 1))

    commentary = commentary_of(script)
    shown = " ".join([question_of(script)[0], *commentary.introduction, *captions_in(script)])
    reported = [ignored.line for ignored in commentary.ignored]
    for number, line in enumerate(lines, 1):
        if "{}" in line:
            assert shown.count(str(1000 + number)) + reported.count(number) == 1, script


@pytest.mark.parametrize("text", ["Heal the network", "n3 leads.", "use the other side", "网络恢复了", "🎉"])
def test_any_other_comment_is_a_caption(text):
    assert captions_in(f"{RAFT}# {text}\nwait 1s\n") == [text]


def test_the_first_block_is_the_introduction_and_comments_on_settings_are_ignored():
    text = "# Why?\n# Because.\n# exit: 0\nseed 2\n# Enough.\nset nodes=3\n# We now\n# kill n1.\n\n# Next.\nheal\n"
    assert commentary_of(text).introduction == ["Because."]
    assert captions_in(text) == ["We now kill n1.", "Next."]


@pytest.mark.parametrize(
    "text", ["Plain.", "kill n3", "TODO", "exit: 0", "set nodes=3", "!!!", "> quoted", ">", "# hash", "Why?", "heal."]
)
def test_any_text_is_read_back_as_its_own_caption(text):
    for header in ("wait 1s\n", RAFT):
        script = f"{header}{as_comment(text)}{as_comment('Unfinished')}{as_comment(text)}wait 1s\n"
        assert captions_in(script) == [text, "Unfinished", text]


def test_a_text_cannot_add_a_step_or_a_control_character():
    script = RAFT + as_comment("One\nkill n1\r\x1b[2J\u2028heal") + "wait 1s\n"
    assert len(script_scenario(script, "script", "script").lines) == 1
    assert captions_in(script) == ["One kill n1 \\x1b[2J heal"]
