"""The form of the options does not give the answers away."""

from functools import cache

import pytest

from playground.teaching.first_steps import SECTIONS
from playground.teaching.lessons.guessing import STRATEGIES, Choice, chance, choices_in, success, winners
from playground.teaching.lessons.library import Course


@cache
def english_choices(name):
    return choices_in(Course().load(name))


def choices_of(name, language):
    """A translation has the runs of its original, and so the same right options."""
    if language == "en":
        return english_choices(name)
    questions = [each for each in Course(language=language).load(name).questions.values() if each.options]
    return [
        Choice(tuple(option.text for option in question.options), original.right)
        for question, original in zip(questions, english_choices(name), strict=True)
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("language", "part"), [*(("en", part) for part in SECTIONS), *(("zh", part) for part in list(SECTIONS)[:3])]
)
def test_no_blind_strategy_beats_chance_by_more_than_ten_points(language, part):
    """The whole course's lead is a weighted mean of its parts' leads, so it has the same bound."""
    course = Course(language=language)
    names = [name for name in SECTIONS[part] if course.language_of(name) == language]
    assert winners([choice for name in names for choice in choices_of(name, language)]) == {}


@pytest.mark.parametrize("options", [("Yes, since n1 is up.", "No."), ("是，因为 n1 还在运行。", "否。")])
def test_a_planted_bias_is_caught_and_so_is_its_opposite(options):
    for_no = {"the shortest option", "the last option", '"No"', "the option without a reason"}
    assert winners([Choice(options, 1)]).keys() == for_no
    assert winners([Choice(options, 0)]).keys() == STRATEGIES.keys() - for_no


@pytest.mark.parametrize("strategy", STRATEGIES)
def test_no_strategy_gains_if_each_option_is_right_equally_often(strategy):
    choices = [Choice(("No.", "n1.", "Yes, both."), right) for right in range(3)]
    assert success(strategy, choices) == pytest.approx(chance(choices)) == pytest.approx(1 / 3)
