"""Evaluates the functions that a script's conditions can call, such as the role of a node or the health of a service.

Such a function is called a *question*, and `Inquiry.answer` is the entry point for all of them. It dispatches to:

- `ANSWERS` in this module, for the current state of any cluster;
- `history_questions`, for the run so far;
- the catalogue of systems, for the questions that one system, such as Raft, declares in its own package.

Evaluating a question never changes the simulation.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from algorithms import kv
from algorithms.machine import Failed, Ok, Record
from playground.runs.conditions.history_questions import ANSWERS as HISTORY_ANSWERS
from playground.runs.conditions.subjects import Subjects
from playground.session.language.namesakes import question_meant
from playground.session.language.table import language, question_for
from playground.session.language.values import Ask
from playground.session.plugin.catalogue import answer_to, cached_per_language
from playground.session.requests import comparable, reason_of
from playground.status.servers import Servers
from playground.status.values import Health

if TYPE_CHECKING:
    from playground.session.plugin.forms import Question


class Nodes(Record, frozen=True):
    """The nodes that have a certain role, as the value of a question.

    If `single` is set, as it is for leaders, only the first node (the one with the newest term) compares equal to a
    node name in a condition.
    """

    names: tuple[str, ...]
    single: bool = False

    def __str__(self) -> str:
        return ", ".join(self.names) or "nobody"


Value = kv.Value | Nodes
"""The result of a question."""

Answer = Callable[..., Value]
"""The implementation of a question. It takes an `Inquiry` and string arguments, and returns the current value or None.

It raises BadInput if the arguments name something that does not exist.
"""


def format_answer(value: Value) -> str:
    """Format a value for display."""
    if isinstance(value, bool):
        return "true" if value else "false"
    return "nothing" if value is None else str(value)


class Inquiry(Subjects):
    """The context in which questions are evaluated: a session, optionally narrowed to one of its services."""

    def answer(self, function: str, arguments: list[Value]) -> Value:
        """Evaluate the question named `function`, and return its current value; None if it has none.

        Raises BadInput if an argument names something that does not exist.
        """
        words = [format_answer(argument) for argument in arguments]
        # A plug-in may override a built-in question, and the parser may not have known the cluster's plug-ins.
        function = question_meant(function, words, self._kinds)

        if function == "count":
            nodes = arguments[0]
            return len(nodes.names) if isinstance(nodes, Nodes) else None
        if function in EXTREMES:
            numbers = [argument for argument in arguments if isinstance(argument, int | float)]
            return EXTREMES[function](numbers) if len(numbers) == len(arguments) else None

        question = question_for(function, words)
        if question is None:
            _, _, unqualified_name = function.rpartition(":")
            return self._answer_by_inspection(unqualified_name, *words)
        if _is_system_specific(question):
            return self._answer_from_catalogue(function, question, words)
        implementation = ANSWERS.get(function) or HISTORY_ANSWERS[function]
        return implementation(self, *words)

    def _answer_from_catalogue(self, function: str, question: Question, words: list[str]) -> Value:
        """Evaluate a system-specific question. An extra last argument selects the service."""
        has_extra_argument = len(words) > question.most
        ends_with_service = len(words) > question.least and words[-1] in self._kinds

        inquiry = self
        if has_extra_argument or ends_with_service:
            *words, service = words
            inquiry = Inquiry(self.session, self.service(service))
        implementation: Answer = answer_to(function)
        return implementation(inquiry, *words)

    def _answer_by_inspection(self, function: str, service: str) -> Value:
        """Evaluate a plug-in's question, or else return the service's nodes in the role named `function`."""
        inspection = self.system(self.service(service)).inspection
        if function in inspection.questions:
            return inspection.questions[function](self.world, service)
        names = inspection.meant_by(self.world, service, function)
        return Nodes(names, single=function == "leader")


@cached_per_language
def _is_system_specific(question: Question) -> bool:
    return question in language().of_systems


# ---------------------------------------------------------------- questions about any cluster


def _role(inquiry: Inquiry, node: str, service: str = "") -> str | None:
    """Return the node's role in `service`, or by default in the first service in which it has one."""
    inquiry.node(node)  # Raises BadInput for an unknown node.
    services = [name for name in inquiry.services(service) if inquiry.system(name).inspection.roles]
    roles = (inquiry.system(name).inspection.current_role(inquiry.world, name, node) for name in services)
    return next((role for role in roles if role is not None), None)


def _term(inquiry: Inquiry, subject: str, service: str = "") -> int | None:
    """Return the term of `subject`, which is a node or a service.

    For a node, this is its term in `service`, or by default in the first service in which it has one. For a service,
    it is the highest term of any node.
    """
    world = inquiry.world
    is_node = inquiry.subject(subject) in world.names
    if is_node:
        terms = [inquiry.system(name).inspection.term(world, name, subject) for name in inquiry.services(service)]
        return next((term for term in terms if term is not None), None)

    terms = [inquiry.system(subject).inspection.term(world, subject, node) for node in world.names]
    return max((term for term in terms if term is not None), default=None)


def _health(inquiry: Inquiry, service: str = "") -> str:
    """Return the health of `service`, or by default the worst health of any service."""
    healths = (inquiry.session.state(name).status.health for name in inquiry.services(service))
    return max(healths, key=list(Health).index).value


def _up(inquiry: Inquiry, node: str) -> bool:
    """Return whether the node is up."""
    return inquiry.world.node(inquiry.node(node)).up


def _paused(inquiry: Inquiry, node: str) -> bool:
    """Return whether the node is paused."""
    return inquiry.world.node(inquiry.node(node)).paused


def _linked(inquiry: Inquiry, source: str, target: str) -> bool:
    """Return whether the link from `source` to `target` is not blocked."""
    return not inquiry.world.network.blocked(inquiry.node(source), inquiry.node(target))


def _peers(inquiry: Inquiry, node: str, service: str = "") -> int:
    """Return the number of other servers with which the node can exchange messages in both directions."""
    inquiry.node(node)  # Raises BadInput for an unknown node.
    servers = Servers(inquiry.world, inquiry.services(service)[0], inquiry.session.spec.clients)
    return sum(servers.talk(node, other) for other in servers if other != node)


def _acknowledged(inquiry: Inquiry, key: str) -> kv.Value:
    """Return the value of the session's latest successful write to `key`; None if there is none."""
    answers = inquiry.session.answers
    answers.look(inquiry.world)
    for request_id, ask in reversed(answers.requests.items()):
        match ask.request, answers.outcome(request_id):
            case kv.Put(written_key, value), Ok() if written_key == key:
                return value
            case kv.CompareAndSet(written_key, _, value), Ok(True) if written_key == key:
                return value
    return None


def _latest_request(inquiry: Inquiry, client: str) -> tuple[Ask | None, Record | None]:
    """Return the latest request of `client` (of any client, if empty) and its outcome. Either may be None."""
    if client:
        inquiry.node(client)  # Raises BadInput for an unknown node.
    return inquiry.session.answers.newest(inquiry.world, client=client)


def _answer(inquiry: Inquiry, client: str = "") -> kv.Value:
    """Return the result of the latest request: a value, `done`, `failed` or `unknown`; None if there is none yet."""
    ask, outcome = _latest_request(inquiry, client)
    if ask is None or ask.service is None or outcome is None:
        return None
    return comparable(ask, outcome, inquiry.system(ask.service))


def _reason(inquiry: Inquiry, client: str = "") -> str | None:
    """Return why the latest request failed, or why its outcome is unknown."""
    _, outcome = _latest_request(inquiry, client)
    return reason_of(outcome)


def _refused(inquiry: Inquiry, client: str = "") -> bool:
    """Return whether the latest request definitely failed."""
    _, outcome = _latest_request(inquiry, client)
    return isinstance(outcome, Failed)


ANSWERS: dict[str, Answer] = {
    "role": _role,
    "term": _term,
    "health": _health,
    "up": _up,
    "paused": _paused,
    "linked": _linked,
    "peers": _peers,
    "acknowledged": _acknowledged,
    "answer": _answer,
    "reason": _reason,
    "refused": _refused,
}
"""The questions about the current state of any cluster, by their names in a script."""

EXTREMES: dict[str, Callable[[list[int | float]], int | float]] = {"max": max, "min": min}
"""The functions whose arguments are numbers, such as the results of other questions."""
