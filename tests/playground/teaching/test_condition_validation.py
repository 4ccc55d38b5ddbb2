"""A condition that an `expect` step rejects can decide neither the answer to a question nor a goal."""

import pytest
from helpers.tiers import cases

from playground.io.errors import BadInput
from playground.runner.run import played
from playground.scripts.files.scenario import read_file
from playground.scripts.files.script_comments import commentary_of
from playground.teaching.lessons.parser import read_lesson
from playground.teaching.walkthroughs import walkthrough_of
from playground.teaching.walkthroughs.questions import place_of, questions_of

SCRIPT = 'set services=["raft","broker"]\nset nodes=3\nlet old = n1\n'
LESSON = """+++
title = "T"
about = "A"
order = 1
seed = 1
[cluster]
services = ["raft", "broker"]
nodes = 3
+++
```setup
let old = n1
```
"""

INVALID = [
    ("leader(raft) != olde", "olde"),
    ("not leader(raft) == olde", "olde"),
    ("up(n1) or role(n1) == Leader", "Leader"),
    ("health(raft) == fine", "fine"),
    ("term(raft) > high", "high"),
    ("availability(raft) > 0.99", "99%"),
    ("latency(raft, p999) > 1ms", "p999"),
    ("lag(billng) > 0", "billng"),
    ("healthy", "healthy"),
]
"""Each with a word that its error must contain."""
VALID = ["leader(raft) != old", "role(n1) == leader", "value(x) == anything", "not availability(raft) > 99%"]


def commented(*lines):
    return "".join(f"# {line}\n" for line in ("```predict", "Really?", *lines, "```"))


def script_questions(script):
    scenario = read_file(script, "a.chaos")
    return list(questions_of(commentary_of(script).captions, scenario, place_of(scenario)).values())


def script_question(condition):
    return script_questions(SCRIPT + commented(f"- Yes. {{{condition}}}", "- No. {otherwise}") + "wait 1ms\n")


def lesson_question(condition, after=""):
    blocks = f"```predict\nReally?\n- Yes. {{{condition}}}\n- No. {{otherwise}}\n```\n```run\nwait 1ms\n```\n"
    return read_lesson(LESSON + blocks + after, "a", "a.md")


def lesson_goal(*lines):
    text = "\n".join(lines)
    return read_lesson(f"{LESSON}```goal\nDo it.\n{text}\n```\n```solution\nkill n2\n```\n", "a", "a.md")


READERS = {
    "script": script_question,
    "question": lesson_question,
    "need": lambda condition: lesson_goal(f"{{{condition}}}"),
    "lost": lambda condition: lesson_goal("{not up(n2)}", f"lost Too late. {{{condition}}}"),
    "not-yet": lambda condition: lesson_goal("{not up(n2)}", f"not-yet Too early. {{{condition}}}"),
}


def error_of_expect(steps):
    """Return the reason why a script is rejected, or why its steps fail."""
    try:
        run = played(read_file(SCRIPT + steps, "a.chaos"))
    except BadInput as error:
        return str(error)
    return " ".join(claim.detail for claim in run.script.claims if claim.is_invalid)


@pytest.mark.parametrize(("condition", "word"), INVALID)
@pytest.mark.parametrize("reader", READERS)
def test_an_invalid_condition_is_rejected_when_its_file_is_read(reader, condition, word):
    with pytest.raises(BadInput, match=rf"^a\.\w+, line \d+: .*{word}"):
        READERS[reader](condition)


@pytest.mark.parametrize(("condition", "word"), cases(slow=INVALID))
def test_expect_rejects_the_same_conditions(condition, word):
    assert word in error_of_expect(f"expect {condition}\n")


@pytest.mark.parametrize("condition", VALID)
@pytest.mark.parametrize("reader", READERS)
def test_a_valid_condition_is_accepted(reader, condition):
    assert READERS[reader](condition)


def test_a_walkthrough_is_rejected_without_the_check():
    with pytest.raises(BadInput, match=r'line 6: .* never olde; did you mean "old"'):
        walkthrough_of(SCRIPT + commented("- Yes. {leader(raft) != olde}", "- No. {otherwise}") + "kill n2\n")


@pytest.mark.parametrize("condition", ["not lag(billng) > 0", "lag(billng) != 0", "up(n1) or lag(billng) > 0"])
def test_a_question_about_a_group_that_never_exists_is_rejected_in_any_position(condition):
    with pytest.raises(BadInput, match='unknown group "billng"'):
        script_question(condition)


def test_a_typed_answer_is_validated_as_a_value_and_not_as_a_boolean():
    assert script_questions(SCRIPT + commented("answer {count(follower(raft))}") + "wait 1ms\n")
    with pytest.raises(BadInput, match="olde"):
        script_questions(SCRIPT + commented("answer {olde}") + "wait 1ms\n")


def test_a_question_cannot_use_a_name_that_is_defined_after_its_answer():
    question = commented("- Yes. {leader(raft) != new}", "- No. {otherwise}")
    assert script_questions(f"{SCRIPT}{question}kill n2\nlet new = n3\n# Next.\nwait 1ms\n")
    with pytest.raises(BadInput, match='move its "let" above line 10'):
        script_questions(f"{SCRIPT}{question}kill n2\n# Next.\nlet new = n3\nwait 1ms\n")


@pytest.mark.slow
def test_an_expect_step_cannot_use_a_name_that_is_defined_below_it():
    assert "is never new" in error_of_expect("expect leader(raft) != new\nlet new = leader(raft)\n")


def test_an_option_may_name_a_node_that_only_a_counter_has():
    with pytest.raises(BadInput, match="never n5"):
        lesson_question("leader(raft) == n5")
    assert lesson_question("leader(raft) == n5", after="```counter\nset nodes=5\n```\n")


@pytest.mark.parametrize("space", ["\u00a0", "\u202f", "\u3000", "\t"])
def test_any_white_space_separates_the_words_of_a_question(space):
    lines = ("- Yes. {leader(raft) != old}", "  why Because.", "- No. {otherwise}")
    block = commented(*lines).replace("```predict", "``` predict")
    steps = "wait 1ms\n"
    assert script_questions(SCRIPT + block.replace(" ", space) + steps) == script_questions(SCRIPT + block + steps)
