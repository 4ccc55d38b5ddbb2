"""Evaluates the functions that a script's conditions can call, such as the role of a node or the health of a service.

Such a function is called a *question*, and `Inquiry.answer` is the entry point for all of them. It dispatches to:

- `ANSWERS` in this module, for the current state of any cluster;
- `history_questions`, for the run so far;
- the catalogue of systems, for the questions that one system, such as Raft, declares in its own package.

In `expect role(n1) == leader`, for example, the question is `role` and its only argument is `n1`.

A *service* is one running instance of a system in the cluster. Each system has an `inspection`, which reads roles,
terms and the like from the simulated `world`.

Evaluating a question never changes the simulation. It may only update the session's cache of request outcomes.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from algorithms import kv
from algorithms.machine import Failed, Ok, Record
from playground.cluster import Session, comparable, reason_of
from playground.health import Health, Servers
from playground.language import language, question_for, question_meant
from playground.model import Ask
from playground.model.catalogue import answer_to, cached_per_language
from playground.scripts.conditions.history_questions import ANSWERS as HISTORY_ANSWERS
from playground.scripts.conditions.subjects import Subjects

if TYPE_CHECKING:
    from playground.model import Question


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
    """The context in which questions are evaluated: a session, optionally narrowed to one of its services.

    The base class provides `session`, `world`, `_kinds` (the system of each service, by service name) and `system`.
    It also validates names, and raises BadInput for an unknown one:

    - `node`, `service` and `subject` (a node or a service) return the validated name;
    - `services(name)` returns that one service. For an empty name, it returns all services that the inquiry covers.
    """

    def answer(self, function: str, arguments: list[Value]) -> Value:
        """Evaluate the question named `function`, and return its current value; None if it has none.

        Raises BadInput if an argument names something that does not exist.
        """
        words = [format_answer(argument) for argument in arguments]
        # A plug-in may override a built-in question, and the parser may not have known the cluster's plug-ins.
        function = question_meant(function, words, self._kinds)

        # These functions take values, such as the results of other questions. All others take text.
        if function == "count":
            return _count_nodes(arguments[0])
        if function in EXTREMES:
            return _extreme(function, arguments)
        return self.once(self._answer_to_words, function, tuple(words))

    def _answer_to_words(self, function: str, words: Sequence[str]) -> Value:
        question = question_for(function, words)
        if question is None:  # Not declared in the language: a role, as in `leader(raft)`, or an inspection's question.
            _, _, unqualified_name = function.rpartition(":")  # Drops the prefix of `PLUGIN:NAME`.
            return self._answer_by_inspection(unqualified_name, *words)
        if _is_system_specific(question):
            return self._answer_from_catalogue(function, question, words)
        implementation = ANSWERS.get(function) or HISTORY_ANSWERS[function]
        return implementation(self, *words)

    def _answer_from_catalogue(self, function: str, question: Question, words: Sequence[str]) -> Value:
        """Evaluate a system-specific question. An extra last argument selects the service."""
        min_arguments = question.least
        max_arguments = question.most
        has_extra_argument = len(words) > max_arguments
        # In the place of an optional argument, the name of a service also selects that service.
        ends_with_service = len(words) > min_arguments and words[-1] in self._kinds

        inquiry = self
        if has_extra_argument or ends_with_service:
            *words, service = words
            inquiry = Inquiry(self.session, self.service(service))
        implementation: Answer = answer_to(function)  # Imports the system's module on first use.
        return implementation(inquiry, *words)

    def _answer_by_inspection(self, function: str, service: str) -> Value:
        """Evaluate a plug-in's question, or else return the service's nodes in the role named `function`."""
        inspection = self.system(self.service(service)).inspection
        if function in inspection.questions:
            return inspection.questions[function](self.world, service)
        nodes_in_role = inspection.meant_by(self.world, service, function)
        return Nodes(nodes_in_role, single=function == "leader")


@cached_per_language
def _is_system_specific(question: Question) -> bool:
    """Return whether a system declares the question. The result is cached until another plug-in is loaded."""
    return question in language().of_systems


def _count_nodes(value: Value) -> int | None:
    """Return the number of nodes in `value`; None if it is not a set of nodes."""
    return len(value.names) if isinstance(value, Nodes) else None


def _extreme(function: str, arguments: list[Value]) -> int | float | None:
    """Apply one of `EXTREMES` to the arguments. Return None if any of them is not a number."""
    numbers = [argument for argument in arguments if isinstance(argument, int | float)]
    if len(numbers) != len(arguments):
        return None
    return EXTREMES[function](numbers)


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
    healths = (inquiry.once(_health_of, inquiry.session, name) for name in inquiry.services(service))
    best_to_worst = list(Health)
    return max(healths, key=best_to_worst.index).value


def _health_of(session: Session, service: str) -> Health:
    return session.state(service).health


def _up(inquiry: Inquiry, node: str) -> bool:
    """Return whether the node is up."""
    name = inquiry.node(node)
    return inquiry.world.node(name).up


def _paused(inquiry: Inquiry, node: str) -> bool:
    """Return whether the node is paused."""
    name = inquiry.node(node)
    return inquiry.world.node(name).paused


def _linked(inquiry: Inquiry, source: str, target: str) -> bool:
    """Return whether the link from `source` to `target` is not blocked."""
    return not inquiry.world.network.blocked(inquiry.node(source), inquiry.node(target))


def _peers(inquiry: Inquiry, node: str, service: str = "") -> int:
    """Return the number of other running servers with which the node can exchange messages in both directions.

    The servers are those of `service`, or by default those of the first service.
    """
    inquiry.node(node)  # Raises BadInput for an unknown node.
    service_name = inquiry.services(service)[0]
    servers = Servers(inquiry.world, service_name, inquiry.session.spec.clients)
    reachable = [other for other in servers if other != node and servers.talk(node, other)]
    return len(reachable)


def _acknowledged(inquiry: Inquiry, key: str) -> kv.Value:
    """Return the value of the last-sent write to `key` that has succeeded; None if there is none.

    Only requests that were sent by commands count, and not those of a workload.
    """
    answers = inquiry.session.answers
    answers.copy_outcomes_from(inquiry.world)  # Collects the outcomes that have arrived since the last call.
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
    """Return the result of the latest request: a value, `done`, `failed` or `unknown`.

    Return None if there is no request, if it is still pending, or if it was a read that found nothing.
    """
    ask, outcome = _latest_request(inquiry, client)
    if ask is None or ask.service is None or outcome is None:
        return None
    return comparable(ask, outcome, inquiry.system(ask.service))


def _reason(inquiry: Inquiry, client: str = "") -> str | None:
    """Return why the latest request failed or has an unknown outcome; None in all other cases."""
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
