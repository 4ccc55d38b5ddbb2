"""Questions and conditions that a test asks as text, with plain Python values for answers."""

from typing import Any

from playground.cluster import Session
from playground.io import BadInput
from playground.language import Names, names_of, parse_condition
from playground.model import Call, Condition, Constant, Group, Sum, Word
from playground.scripts.conditions.evaluation import evaluate, explain, look_up, named
from playground.scripts.conditions.impossible import explain_impossible
from playground.scripts.conditions.inquiry import Nodes, format_answer
from playground.scripts.conditions.unit_mistakes import unit_errors


def names_now(session: Session, given: dict[str, Group]) -> Names:
    """The names that a line may use at this moment. `given` has those of `let`, and `it`."""
    names = names_of(session.spec)
    return names.and_nodes(name for name in (*session.world.names, *given) if name not in names.nodes)


class TextQuestion:
    """A text such as `leader(raft)` or `term(raft) > 2`. Making or asking one raises BadInput for a mistake."""

    def __init__(self, text: str, session: Session, names: dict[str, Group]) -> None:
        self._text = text
        self._session = session
        self._names = names
        self._condition: Condition = parse_condition(text, "the condition", 1, names_now(session, names))
        if mistake := next(unit_errors(self._condition, session.spec), ""):
            raise BadInput(mistake)

    def holds(self) -> bool:
        return evaluate(self._condition, self._session, named(self._names))

    def answer(self) -> tuple[Any, str]:
        """The answer now, as a plain value and as text."""
        if not isinstance(self._condition, Word | Constant | Call | Sum):
            self.refuse_if_impossible()
            return (held := self.holds()), format_answer(held)
        value = look_up(self._condition, self._session, named(self._names))
        if isinstance(value, Nodes):
            return next(iter(value.names), None) if value.single else list(value.names), format_answer(value)
        return value, format_answer(value)

    def timeout(self, within: float) -> TimeoutError:
        """The error for a wait that was in vain for `within` seconds."""
        self.refuse_if_impossible()
        state = explain(self._condition, self._session, named(self._names))
        return TimeoutError(f"{self._text} did not become true within {within:g} s{': ' if state else ''}{state}")

    def refuse_if_impossible(self) -> None:
        """Raise BadInput if no state of the cluster can change the outcome."""
        if mistake := explain_impossible(self._condition, self._session, self._names):
            raise BadInput(mistake)
