"""The format of lessons, and the messages about errors in them."""

from __future__ import annotations

import pytest

from playground.io.errors import BadInput
from playground.teaching.lessons.lesson import Demonstration, Goal, Lesson, Predict
from playground.teaching.lessons.parser import read_lesson

FRONT = """+++
title = "A test"
about = "Nothing to learn."
order = 1
seed = 3
+++
"""


def read(body: str, front: str = FRONT) -> Lesson:
    return read_lesson(front + body, "test", "test.md")


def mistake(body: str, front: str = FRONT) -> str:
    with pytest.raises(BadInput) as caught:
        read(body, front)
    return str(caught.value)


def test_a_text_belongs_to_the_task_behind_it() -> None:
    lesson = read("One.\n\nTwo.\n```run\nwait 1s\n```\nThree.\n")
    assert [step.text for step in lesson.pages] == ["One.\n\nTwo.", "Three."]
    assert [type(step.task) for step in lesson.pages] == [Demonstration, type(None)]


def test_a_claim_ends_no_step() -> None:
    (step,) = read("One.\n```claim\nup(n1)\n# a remark\nup(n2)\n```\nTwo.\n```run\nwait 1s\n```\n").pages
    assert step.text == "One.\n\nTwo."
    assert [each.line for each in step.premises] == [9, 11]


def test_a_predict_offers_options() -> None:
    body = "```predict\nUp or\ndown?\n- up {up(n1)}\n- down {otherwise}\n```\n```run\nwait 1s\n```\n"
    task = read(body).pages[0].question
    assert isinstance(task, Predict)
    assert task.text == "Up or down?"
    assert [(option.text, option.condition is None) for option in task.options] == [("up", False), ("down", True)]


def test_a_predict_asks_for_something_to_look_up() -> None:
    task = read("```predict\nWhich term?\nanswer {term(raft)}\n```\n```run\nwait 1s\n```\n").pages[0].question
    assert isinstance(task, Predict)
    assert task.term is not None


def test_a_goal_has_a_task_a_condition_hints_and_a_solution() -> None:
    body = "```goal\nStop it.\n{not up(n1)}\nhint Try x.\nhint Or kill.\nwithin 2s\n```\n```solution\nkill n1\n```\n"
    task = read(body).pages[0].task
    assert isinstance(task, Goal)
    assert (task.text, task.within, task.hints) == ("Stop it.", 2_000_000, ("Try x.", "Or kill."))
    assert len(task.solution) == 1


def test_a_name_that_a_run_has_given_is_known_from_there_on() -> None:
    read("```run\nlet old = leader(raft)\nkill old\n```\n```run\nrestart old\n```\n")
    assert '"old"' in mistake("```run\nkill old\n```\n")


def test_other_blocks_are_shown_as_they_are() -> None:
    (step,) = read("See:\n```text\nput x 1\n```\n").pages
    assert step.text == "See:\n```text\nput x 1\n```"


RUN = "```run\nwait 1s\n```\n"
ASK = "```predict\nUp?\n- yes {up(n1)}\n  why It is\n  within reach.\n- no {otherwise}\n```\n"


def test_an_indented_line_continues_a_reason() -> None:
    assert [each.why for each in read(ASK + RUN).pages[0].question.options] == ["It is within reach.", ""]


def test_a_predict_may_use_the_names_of_its_run() -> None:
    assert len(read(ASK.replace("n1", "old") + "```run\nlet old = n2\n```\n").pages) == 1


def test_a_counter_without_steps_repeats_the_run_on_another_cluster() -> None:
    run = read(ASK + RUN + "```counter\nif it is small\nset nodes=3\nseed 9\n```\n").pages[0].task
    (counter,) = run.counters
    assert (counter.text, len(counter.setup.spec.nodes), counter.setup.seed) == ("it is small", 3, 9)
    assert counter.lines == run.lines


def test_the_result_of_a_run_has_a_page_before_the_cluster_is_replaced() -> None:
    lesson = read(ASK + RUN + "```cluster\n[cluster]\nnodes = 3\n[workload]\n```\nThree.\n")
    assert [len(lesson.setup_of(page).spec.nodes) for page in range(3)] == [5, 5, 3]
    assert lesson.setup_of(2).spec.workload is not None


MISTAKES = {
    "a setting in a later cluster": ("```cluster\n[cluster]\nnodse = 3\n```\n", FRONT, "line 9: unknown setting"),
    "a setting in a counter": (ASK + RUN + "```counter\nset raft.prevote=false\n```\n", FRONT, '"pre_vote"'),
    "a counter without a question": (RUN + "```counter\nseed 2\n```\n", FRONT, "a run that answers a predict"),
    "a quiz without a right answer": ("```quiz\nWhat?\n- a\n- b\n```\n", FRONT, "exactly one ends with {right}"),
    "something that cannot be shown": ("```show\nservise raft\n```\n", FRONT, 'did you mean "service"'),
    "a check that is not there": ("```show\ncheck linearisable\n```\n", FRONT, 'did you mean "linearizable"'),
    "a bug that is not there": ("Text.\n", FRONT.replace("seed", 'plant = "x"\nseed'), "line 5: unknown planted"),
    "too few seeds": ("Text.\n", FRONT.replace("seed", "seeds = [1]\nseed"), "4 different whole numbers"),
    "no front matter": ("Text.\n", "", "test.md, line 1: a lesson begins with"),
    "a word that is no command": ("```run\nkil n1\n```\n", FRONT, "test.md, line 8, column 1"),
    "a node that is not there": ("```run\nkill n9\n```\n", FRONT, 'unknown node "n9"'),
    "a question that is not there": ("```claim\nlaeder(raft)\n```\n", FRONT, 'did you mean "leader"'),
    "an unknown block": ("```predcit\n```\n", FRONT, 'did you mean "predict"'),
    "an open block": ("```run\nwait 1s\n", FRONT, "line 7: this block is never closed"),
    "an empty run": ("```run\n```\n", FRONT, "line 7: this run is empty"),
    "a predict without a run": ("```predict\nWhat?\nanswer {term(raft)}\n```\n", FRONT, "a predict must be followed"),
    "a predict without answers": ("```predict\nWhat?\n```\n```run\nwait 1s\n```\n", FRONT, "a predict has options"),
    "an option without braces": (
        "```predict\nWhat?\n- yes\n- no {up(n1)}\n```\n" + RUN,
        FRONT,
        "line 9: the line must end",
    ),
    "an answer that is a comparison": (
        "```predict\nWhat?\nanswer {term(raft) > 1}\n```\n" + RUN,
        FRONT,
        "takes a question like",
    ),
    "a goal without a solution": (
        "```goal\nGo.\n{up(n1)}\n```\n",
        FRONT,
        "a goal must be directly followed",
    ),
    "a solution without a goal": ("```solution\nkill n1\n```\n", FRONT, "directly follow its goal"),
    "a goal without a condition": (
        "```goal\nGo.\n```\n```solution\nkill n1\n```\n",
        FRONT,
        "the condition that ends it",
    ),
    "a time without a unit": (
        "```goal\nGo.\n{up(n1)}\nwithin 2\n```\n```solution\nkill n1\n```\n",
        FRONT,
        "line 10: ",
    ),
    "a setting that is not there": ("Text.\n", FRONT.replace("seed", "sede = 4\nseed"), 'did you mean "seed"'),
    "no text at all": ("\n", FRONT, "there is no text"),
}


@pytest.mark.parametrize("name", MISTAKES)
def test_a_mistake_is_reported_where_it_is(name: str) -> None:
    body, front, told = MISTAKES[name]
    assert told in mistake(body, front)
