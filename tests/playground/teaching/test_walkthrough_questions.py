"""A script's caption can ask for a prediction, and choose what its scene shows."""

import pytest
from helpers.lesson_pages import scenes_in
from helpers.tiers import cases
from markdown_it import MarkdownIt

from playground.debugger.sharing.script_links import pack
from playground.io.errors import BadInput
from playground.model import untrusted
from playground.runner.run import played
from playground.scripts.files.built_in import LECTURES, question_of, source_of
from playground.scripts.files.scenario import read_file
from playground.scripts.files.script_comments import as_comment, commentary_of
from playground.teaching.lessons.plain import converse
from playground.teaching.lessons.player import decided_bets
from playground.teaching.lessons.text import text_of
from playground.teaching.lessons.web import web_page
from playground.teaching.walkthroughs import WalkthroughSession, linked_walkthrough, walkthrough_of

RAFT = 'set services=["raft"]\nset nodes=3\nset workload.until=1ms\n'
"""The line below it has the number 4."""
BOTH = 'set services=["ring","raft"]\nset nodes=3\n'
STEPS = "kill n1\nwait 10ms\n"


def fenced(*lines):
    return "".join(f"# {line}\n" for line in ("```predict", *lines, "```"))


IS_UP = fenced("Is n1 up?", "- Up. {up(n1)}", "  why Nothing", "    killed it.", "- Down. {otherwise}")


def truths(script, **options):
    return [bet.truths for bet in decided_bets(walkthrough_of(script, **options).lesson).values()]


# ---------------------------------------------------------------- questions


def test_a_question_is_answered_at_the_next_stop_after_something_has_run():
    script = f"{RAFT}{IS_UP}\n# The same instant.\n{STEPS}# Down.\n{IS_UP}restart n1\n"
    assert truths(script) == [("2",), ("1",)]


def test_a_question_does_not_change_the_run():
    asked, plain = (played(read_file(RAFT + comment + STEPS, "a.chaos")) for comment in (IS_UP, ""))
    assert asked.digest == plain.digest


def test_a_question_sees_the_names_that_the_steps_before_its_answer_have_given():
    question = fenced("Up?", "- Yes. {up(victim)}", "- No. {not up(victim)}")
    steps = "let victim = leader\nkill victim\nwait 1s\n# Next.\nlet victim = leader\nwait 1ms\n"
    assert truths(RAFT + question + steps) == [("2",)]


def test_a_question_can_ask_for_a_value():
    assert truths(RAFT + fenced("What is x?", "answer {value(x)}") + "put x 7\n") == [("7",)]


@pytest.mark.parametrize("script", [IS_UP + STEPS, IS_UP + RAFT + STEPS, f"# Why?\n# So.\n{IS_UP}{RAFT}{STEPS}"])
def test_a_question_at_the_top_is_asked_and_is_no_part_of_the_introduction(script):
    assert truths(script) == [("2",)]
    assert "n1" not in " ".join([*question_of(script), *commentary_of(script).introduction])


@pytest.mark.parametrize(
    ("comment", "line"),
    [
        (IS_UP.removesuffix("# ```\n"), 4),
        (IS_UP.replace("predict", "predcit"), 4),
        (IS_UP.replace("predict", "quiz"), 4),
        (fenced(), 4),
        (fenced("Up?", "- Yes. {up(n1)}"), 4),
        (IS_UP.replace(" {otherwise}", ""), 9),
        (IS_UP.replace("{up(n1)}", "{up(n1) ==}"), 6),
        (IS_UP.replace("{up(n1)}", "{upp(n1)}"), 6),
        (IS_UP.replace("{up(n1)}", "{up(n9)}"), 6),
    ],
)
def test_a_malformed_question_is_an_error_with_its_line_but_only_for_the_walkthrough(comment, line):
    script = RAFT + comment + STEPS
    read_file(script, "a.chaos")
    with pytest.raises(BadInput, match=f"a.chaos, line {line}\\b"):
        walkthrough_of(script, "a.chaos")


def test_a_question_below_the_last_step_is_an_error():
    with pytest.raises(BadInput, match="line 6"):
        walkthrough_of(RAFT + STEPS + IS_UP)


@pytest.mark.parametrize(
    ("options", "is_ok"),
    [
        (("up(n1)", "up(n2)"), True),
        (("up(n2)", "up(n3)"), False),
        (("up(n1)", "paused(n1)"), False),
        (("1 == 1", "up(n1)"), False),
    ],
)
def test_the_check_requires_exactly_one_option_to_hold(options, is_ok):
    question = fenced("Which?", *(f"- Option. {{{condition}}}" for condition in options))
    assert walkthrough_of(RAFT + question + STEPS).questions.ok == is_ok


def test_the_dialogue_judges_the_readers_answer():
    printed = []
    converse(WalkthroughSession(walkthrough_of(RAFT + IS_UP + STEPS), "a.chaos"), ["", "1"], printed.append)
    assert "Nothing killed it." in "\n".join(printed)


def test_the_text_and_the_page_have_the_answer_and_keep_the_authors_words_as_text():
    markup = "<img src=x> **bold** [a](http://example.invalid)"
    question = fenced(f"{markup} \x1b[2J?", f"- {markup} {{not up(n1)}}", f"  why Since {markup}", "- No. {otherwise}")
    lesson = walkthrough_of(RAFT + question + STEPS).lesson
    text = text_of(lesson)
    page = web_page(lesson)
    rendered = MarkdownIt().render(text)
    for html in (rendered, page):
        assert "Since &lt;img src=x&gt; **bold** [a](http://example.invalid)" in html
        assert not any(part in html for part in ("<img src=x", "<strong>bold", 'href="http://example', "\x1b"))
    assert ".txt" not in text  # Nothing is handed in.
    assert page.count("<button value=") == 3


def test_a_link_has_the_questions_and_their_answers_count_towards_its_limit(monkeypatch):
    script = RAFT + IS_UP + STEPS
    assert linked_walkthrough(pack(script, "a.chaos")).lesson.questions
    with untrusted.confined() as budget:
        walkthrough_of(RAFT + "# Caption.\n" + STEPS)
    monkeypatch.setattr(untrusted, "MOST_EVENTS", budget.events)
    with pytest.raises(BadInput, match="simulated events"):
        linked_walkthrough(pack(script, "a.chaos"))


def test_a_caption_is_written_back_with_its_markup():
    script = f"{RAFT}# zoom: raft\n# First.\n{IS_UP}{IS_UP}# > ```predict\n{STEPS}"
    captions = commentary_of(script).captions
    written = "".join(as_comment(caption.text, caption.markup) for caption in captions)
    again = commentary_of(RAFT + written + STEPS).captions
    assert [caption.text for caption in captions] == ["First.", "", "```predict"]
    assert [(caption.text, caption.markup) for caption in again] == [(one.text, one.markup) for one in captions]


def test_stored_markup_cannot_add_a_step():
    script = RAFT + as_comment("Text.", ["zoom: raft\nkill n1\rkill n2"]) + "wait 1s\n"
    assert len(read_file(script, "a.chaos").lines) == 1


# ---------------------------------------------------------------- what a scene shows


def test_a_zoom_applies_to_its_own_scene_and_to_the_introduction_before_it():
    script = f"{BOTH}# zoom: raft\n# A\nkill n1\nwait 10ms\n# B\nwait 10ms\n"
    tiles = [page.focus.tiles for page in walkthrough_of(script).lesson.pages]
    assert tiles == [("raft",), ("raft",), ("ring", "raft"), ("ring", "raft")]


@pytest.mark.parametrize("comment", ["# zoom: in\n# A\n", "# hide: this\n# A\n", "# zoom: raft\n\n# A\n"])
def test_an_invalid_directive_is_reported_and_the_script_still_opens(comment):
    assert [flaw.line for flaw in walkthrough_of(RAFT + comment + STEPS).ignored_comments] == [4]


def test_hidden_results_leave_the_failures_and_stay_hidden_until_another_directive():
    steps = "put x 1\nexpect up(n1)\nexpect not up(n1)\nwait 1ms\n"
    script = f"{RAFT}# hide: results timers\n# A\n{steps}# B\n{steps}# hide: nothing\n# C\n"
    _, _, second, third, _ = walkthrough_of(script).lesson.pages
    assert [passage.tone for passage in second.earlier_results] == ["bad"]
    assert [passage.tone for passage in third.earlier_results] == ["muted", "good", "bad"]
    assert ("timers" in second.focus.hidden, "timers" in third.focus.hidden) == (True, False)


@pytest.mark.slow
@pytest.mark.parametrize("choice", ["# tiles: raft\n\n", "# zoom: raft\n"])
def test_a_walkthrough_of_one_tile_has_nothing_of_another_system(choice):
    lesson = walkthrough_of(f"{BOTH}{choice}# A\nring: put x 1\nkill n1\nwait 300ms\n").lesson
    for scene in scenes_in(web_page(lesson)):
        assert "ring" not in scene.caption.split()
        assert all("Raft" in frame and "Hash ring" not in frame for frame in (*scene.frames, *scene.phone_frames))


def test_a_failure_of_a_system_without_a_tile_still_decides_the_verdict():
    script = f"{BOTH}# tiles: raft\nwait 10ms\nexpect moving(ring)\n"
    assert walkthrough_of(script).lesson.verdict.tone == "bad"


# ---------------------------------------------------------------- the lectures


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 6)))
@pytest.mark.parametrize("name", LECTURES)
def test_a_lecture_passes_and_answers_its_questions(name, seed):
    walkthrough = walkthrough_of(source_of(name), seed=seed, compares=False)
    assert len(walkthrough.lesson.questions) in (2, 3)
    assert walkthrough.has_expectations
    assert not (*walkthrough.failures, *walkthrough.questions.flaws, *walkthrough.warnings)
    assert not walkthrough.ignored_comments
