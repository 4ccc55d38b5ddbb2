"""A condition takes a figure as reports print it. One that cannot be evaluated is refused before the run."""

import pytest
from helpers.measured import SECOND, scenario_of, script, toml_scenario

from playground import BadInput
from playground.language import parse, parse_condition
from playground.model.metrics import DECLARED, Unit
from playground.record.words.labels import written
from playground.scripts.conditions.evaluation import evaluate, explain

ASKED = [figure for figure in DECLARED if figure.question]
SAMPLES = {
    Unit.COUNT: {0: 0, 17: 17},
    Unit.PERCENT: {0: 0, 99: 99, 100: 100},
    Unit.DURATION: {0: 0, 190_000: 190, 1_200_000: 1_200, 3 * SECOND: 3_000},
    Unit.LATENCY: {9_000: 9, 1_200_000: 1_200},
    Unit.SHARE: {0.5: 0.5, 17: 17, 150: 150},
    Unit.OF_MEAN: {100: 100, 130: 130},
    Unit.RATE: {17: 17, 1_500: 1_500},
}
"""By unit: values of a figure, each with the number that it is in a condition."""
RAFT = '[cluster]\nservices = ["raft"]\n'


@pytest.mark.parametrize("figure", ASKED, ids=lambda figure: figure.field)
def test_each_figure_can_be_compared_with_what_a_report_prints_for_it(figure):
    question = figure.question.example.partition(")")[0] + ")"
    for value, number in SAMPLES[figure.unit].items():
        scenario = scenario_of(f"set capacity=100\nexpect {question} <= {written(figure.field, value)}")
        assert scenario.lines[-1].step.condition.right.value == number


def test_a_lag_can_be_compared_with_so_many_records():
    assert parse_condition("peak-lag() < 50 records") == parse_condition("peak-lag() < 50")


def test_imbalance_is_compared_and_told_in_percent():
    run, result = script("wait 300ms", 'services=["ring"]')
    imbalance = result.figures["ring"].imbalance
    assert imbalance > 100
    for sign in ("", "%"):
        assert evaluate(parse_condition(f"imbalance(ring) == {imbalance}{sign}"), run.session)
        assert not evaluate(parse_condition(f"imbalance(ring) < {imbalance}{sign}"), run.session)
    assert explain(parse_condition("imbalance(ring) < 1"), run.session) == f"imbalance(ring) is {imbalance}%"


def test_a_fault_s_share_is_still_at_most_all():
    with pytest.raises(BadInput, match="130% exceeds the maximum of 100%"):
        parse("lose n1 -> n2 130%")


def test_a_stored_text_that_looks_like_a_large_share_is_still_found():
    assert parse_condition("value(x) == 150%").right.value == parse("put x 150%").request.value


def test_an_ambiguous_comma_is_refused_with_its_two_readings():
    with pytest.raises(BadInput, match=r"write 1500s or 1\.500s"):
        parse_condition("outage() < 1,500s")


@pytest.mark.parametrize(
    ("step", "reason"),
    [
        ("expect term(raft) < high", '"<" compares numbers, but high is a string'),
        ('wait until up(n1) or term(raft) == "3" within 1s', "term(raft) is a number"),
        ("sometimes term(raft) + up(n1) > 1", "a sum needs numbers"),
        ("expect up(n1) and latency(raft, p999) < 1s for 1s", 'invalid percentile "p999"'),
        ("expect not (up(n1) or recovery(raft, hints) > 1)", '"hints" for raft; valid counters: elections'),
    ],
)
def test_a_condition_that_cannot_be_evaluated_is_refused_with_its_line(step, reason):
    for read in (scenario_of, lambda text: toml_scenario(text, RAFT)):
        with pytest.raises(BadInput, match=r"line \d") as refusal:
            read(f"wait 1s\n{step}\n")
        assert reason in str(refusal.value)


@pytest.mark.parametrize(
    "condition",
    [
        "imbalance(ring) >= 1",
        "value(x) > 3",
        "up(n1) or latency(raft, p999) < 1s",
        "not (paused(n1) and recovery(raft, hints) > 1)",
    ],
)
def test_a_condition_that_can_hold_is_not_refused(condition):
    assert scenario_of(f"expect {condition}").lines[-1].step.condition == parse_condition(condition)


def test_a_scenario_that_expects_its_steps_to_fail_is_not_refused():
    scenario = toml_scenario("expect term(raft) < high\n", RAFT + '[expect]\nfails = ["steps"]\nbecause = "a typo"')
    assert len(scenario.lines) == 1
