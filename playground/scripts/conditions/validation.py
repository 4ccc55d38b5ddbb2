"""Applies all the rules for the condition of an `expect` step to a condition that decides an answer or a goal.

An invalid `expect` step fails, so its author notices. An invalid option of a question is merely false or true, and
teaches a wrong answer. It must therefore be rejected before the run, and in every position: under `not` and `or` too.
"""

from collections.abc import Collection, Sequence
from itertools import chain

from playground.language import IT, write_step
from playground.model import Condition, Spec, Step, Term, ValueComparison
from playground.scripts.conditions.evaluation import calls_in
from playground.scripts.conditions.impossible import impossible_parts
from playground.scripts.conditions.unknown_names import unknown_names_in, words_of_requests
from playground.scripts.conditions.wrong_arguments import wrong_arguments_of


class ConditionValidator:
    """The rules for conditions about a cluster that runs these steps. It needs no running cluster."""

    def __init__(self, spec: Spec, steps: Sequence[Step]) -> None:
        self._spec = spec
        self._commands = [write_step(step) for step in steps]
        self._words = words_of_requests(steps)

    def error_in(self, condition: Condition, nodes: Collection[str]) -> str:
        """Return the first error, with a suggestion; empty if there is none. `nodes` include the names of `let`."""
        errors = [impossible_parts(condition, self._spec, (*nodes, IT), self._commands)]
        for call in calls_in(condition):
            errors.append(unknown_names_in(call, self._spec, self._words))
            errors.append(wrong_arguments_of(call, self._spec))
        return next(chain.from_iterable(errors), "")


def condition_on(term: Term) -> Condition:
    """Return a condition that is valid exactly if the term is, which need not be a boolean."""
    return ValueComparison("==", term, term)
