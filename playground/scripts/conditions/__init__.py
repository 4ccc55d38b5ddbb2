"""Answers questions such as "leader(raft)", and evaluates the conditions that are made of them.

    evaluation          whether a condition holds, and the values that explain why
    inquiry             finds who answers a question, and answers those about the cluster's present state
    history_questions   answers those about the run so far, such as "outage(raft)"
    subjects            checks the nodes and services that a question names
    impossible          finds the conditions whose outcome no state can change
    unknown_names       finds groups and topics that a script's cluster will never have
    wrong_arguments     finds percentiles and kinds of recovery that no run can answer
    unit_mistakes       finds comparisons in the wrong unit, such as 0.99 for 99%
    validation          all of these for the conditions of lessons and of questions in scripts
    asked_by_tests      the same questions as text in a Python test

Start with `evaluation`. Asking changes nothing. The steps that wait for a condition are in the package "steps".
"""

# mypy: implicit-reexport
lazy from .asked_by_tests import TextQuestion, names_now
lazy from .causes import causes_behind
lazy from .evaluation import (
    Bound,
    answers_to,
    asks_for_figures,
    calls_in,
    evaluate,
    explain,
    explain_answers,
    holds,
    look_up,
    named,
    value_of,
    with_any_unit,
    with_unit,
)
lazy from .history_questions import ANSWERS
lazy from .impossible import asks_nothing, explain_impossible, uncalled_function, wrong_kinds
lazy from .inquiry import Answer, Inquiry, Nodes, Value, format_answer
lazy from .unit_mistakes import unit_errors
lazy from .unknown_names import unknown_name_errors, words_of_requests
lazy from .validation import ConditionValidator, condition_on
lazy from .wrong_arguments import argument_errors
