"""A figure is declared once. Whatever cannot be made from the declaration must agree with it."""

import ast
import re
from pathlib import Path
from typing import get_type_hints

import pytest
from helpers.measured import MS, SECOND, scenario_of, script
from msgspec.structs import replace
from tools.metric_fields import CLASSES, updated_sources

from playground import BadInput
from playground.language import parse_condition
from playground.model.metrics import BY_QUESTION, DECLARED, QUESTION_BY_SPELLING, Figure, Topic, Unit
from playground.record.figures import ServiceFigures
from playground.record.words.labels import MEASURES, TIMES, written
from playground.report.figure_table import run_rows
from playground.scripts.conditions.evaluation import explain, look_up
from playground.scripts.conditions.history_questions import ANSWERS
from playground.typed_clients.figures_in_seconds import in_seconds

REFERENCE = Path(__file__).parents[3] / "docs" / "reference" / "metrics.md"
ASKED = [figure for figure in DECLARED if figure.question]
OF_A_SERVICE = [figure for figure in ASKED if figure.question.least == 0]
"""Those whose question needs no argument but the service."""


def each_of(figures):
    return pytest.mark.parametrize("figure", figures, ids=lambda figure: figure.field)


def after_a_kill():
    return script("wait 300ms\nkill n3\nwait 1500ms", 'services=["broker"]', "capacity=100")


def test_the_generated_fields_are_up_to_date():
    outdated = [path.name for path, source in updated_sources(DECLARED).items() if source != path.read_text("utf-8")]
    assert not outdated, "Run `make tables`."


def test_a_new_declaration_gets_its_two_fields():
    new = Figure("hedged_share", "hedged requests", Unit.SHARE, Topic.REQUESTS, question=None, is_detail=True)
    declared_last = []
    for path, source in updated_sources((*DECLARED, new)).items():
        (kind,) = (node for node in ast.parse(source).body if getattr(node, "name", "") == CLASSES[path])
        fields = [node for node in kind.body if isinstance(node, ast.AnnAssign)]
        declared_last.append(ast.unparse(fields[-1]))
    assert declared_last == ["hedged_share: float | None = None", "hedged_share: Measured = None"]


@pytest.mark.parametrize("spelling", QUESTION_BY_SPELLING)
def test_any_name_of_a_metric_is_accepted_as_its_question_or_rejected_with_it(spelling):
    question = QUESTION_BY_SPELLING[spelling]
    limit = "5s" if BY_QUESTION[question].unit is Unit.DURATION else "5"
    try:
        outcome = (
            scenario_of(f"set capacity=100\nexpect {spelling}(broker) < {limit}").lines[-1].step.condition.left.function
        )
    except BadInput as rejection:
        outcome = re.findall(r"([\w-]+)\(broker\)", str(rejection))[-1]
    assert outcome == question


def test_each_number_that_can_be_unmeasured_is_declared():
    hints = get_type_hints(ServiceFigures)
    numbers = {name for name, hint in hints.items() if hint in (int | None, float | None)}
    assert numbers <= {figure.field for figure in DECLARED} <= {*hints}


def test_each_figure_of_a_table_has_a_question_and_each_question_an_answer():
    assert {*MEASURES} <= {figure.field for figure in ASKED}
    assert {figure.question.name for figure in ASKED} <= {*ANSWERS}


@each_of(DECLARED)
def test_python_has_each_figure_and_its_times_in_seconds(figure):
    measured = replace(ServiceFigures(0, 0, None, None, None, None), **{figure.field: 2 * SECOND})
    assert getattr(in_seconds(measured), figure.field) == (2 if figure.unit.is_time else 2 * SECOND)


@each_of(OF_A_SERVICE)
def test_a_condition_gets_the_figure_and_tells_it_with_its_unit(figure):
    run, _ = after_a_kill()
    value = getattr(run.figures()["broker"], figure.field)
    call = parse_condition(f"{figure.question.name}(broker)")
    if figure.field == "stale_reads":  # The broker has no such reads.
        assert look_up(call, run.session) is value is None
        return
    assert look_up(call, run.session) == (value / MS if figure.unit.is_time else value)
    units = {Unit.COUNT: "", Unit.OF_MEAN: "%", Unit.PERCENT: "%", Unit.SHARE: "%", Unit.RATE: "/s"}
    unit = units.get(figure.unit, " m?s")
    assert re.search(rf" is [\d.,]+{unit}$", explain(call, run.session))


@each_of(OF_A_SERVICE)
def test_a_question_without_its_parentheses_is_refused_with_them(figure):
    name = figure.question.name
    with pytest.raises(BadInput, match=re.escape(f"{name}(")):
        scenario_of(f"expect {name} < 5")


# What stayed down has a sentence instead of a row.
@each_of([figure for figure in DECLARED if not figure.is_detail and figure.field != "stayed_down_for"])
def test_the_table_of_a_run_can_show_each_figure(figure):
    overview = after_a_kill()[1].overview
    value = 77 * SECOND if figure.unit.is_time else 77
    troubled = replace(overview.figures["broker"], availability=100, outage_count=9, total_outage=99 * SECOND)
    figures = replace(troubled, **{figure.field: value})
    rows = run_rows(replace(overview, figures={"broker": figures}))
    assert re.search(rf"\b{written(figure.field, value)}(?!\d)", str(rows))


@each_of(ASKED)
def test_the_reference_names_each_field_and_its_question(figure):
    text = REFERENCE.read_text(encoding="utf-8")
    assert f"`{figure.field}`" in text
    assert f"`{figure.question.name}(" in text


@pytest.mark.parametrize(
    ("time", "text"),
    [(1_975_000, "1.9 s"), (2_000_000, "2 s"), (2_099_999, "2 s"), (999_999, "999 ms"), (1_600, "1 ms"), (400, "0 ms")],
)
def test_a_lower_bound_is_rounded_down(time, text):
    assert {written(name, time, is_lower_bound=True) for name in TIMES} == {f"≥ {text}"}
