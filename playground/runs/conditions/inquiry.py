"""Answers the questions in conditions.

A few questions apply to any cluster. They are answered here, or in `history_questions` if they are about the run so
far. The others are declared in the forms of a system's package, and the catalogue of systems finds their answers.
Answering a question changes nothing.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from algorithms import kv
from algorithms.machine import Failed, Ok, Record
from playground.runs.conditions.history_questions import ANSWERS as OF_THE_HISTORY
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
    """The nodes with a certain role. If there are several leaders, only the first, with the newest term, equals a
    name."""

    names: tuple[str, ...]
    single: bool = False

    def __str__(self) -> str:
        return ", ".join(self.names) or "nobody"


Value = kv.Value | Nodes

Answer = Callable[..., Value]
"""(inquiry, *arguments): the current answer, or None if there is none. The arguments are strings.

Raises BadInput if they name something that does not exist.
"""


def tell(value: Value) -> str:
    """A value as text for display."""
    if isinstance(value, bool):
        return "true" if value else "false"
    return "nothing" if value is None else str(value)


class Inquiry(Subjects):
    """A question about a session and its world; about the service `meant`, if one was named."""

    def answer(self, function: str, arguments: list[Value]) -> Value:
        """The current answer, or None if there is none. Raises BadInput."""
        words = [tell(argument) for argument in arguments]
        function = question_meant(function, words, self._kinds)  # The parser may not have known the cluster.
        if function == "count":
            counted = arguments[0]
            return len(counted.names) if isinstance(counted, Nodes) else None
        if function in EXTREMES:
            numbers = [argument for argument in arguments if isinstance(argument, int | float)]
            return EXTREMES[function](numbers) if len(numbers) == len(arguments) else None
        question = question_for(function, words)
        if question is None:
            return self._of_service(function.rpartition(":")[2], *words)
        if not _is_of_a_system(question):
            return (ANSWERS.get(function) or OF_THE_HISTORY[function])(self, *words)
        names_one = len(words) > question.most or (len(words) > question.least and words[-1] in self._kinds)
        inquiry = Inquiry(self.session, self.service(words.pop())) if names_one else self
        answer: Answer = answer_to(function)
        return answer(inquiry, *words)

    def _of_service(self, function: str, service: str) -> Value:
        """A question of a system from another package, or the nodes in a role."""
        system = self.system(self.service(service))
        if function in system.inspection.questions:
            return system.inspection.questions[function](self.world, service)
        return Nodes(system.inspection.meant_by(self.world, service, function), function == "leader")


@cached_per_language
def _is_of_a_system(question: Question) -> bool:
    return question in language().of_systems


# ---------------------------------------------------------------- questions about any cluster


def _role(inquiry: Inquiry, node: str, service: str = "") -> str | None:
    """The node's role in `service`, or in the first service whose servers have roles."""
    inquiry.node(node)
    services = [name for name in inquiry.services(service) if inquiry.system(name).inspection.roles]
    found = (inquiry.system(name).inspection.current_role(inquiry.world, name, node) for name in services)
    return next((role for role in found if role is not None), None)


def _term(inquiry: Inquiry, subject: str, service: str = "") -> int | None:
    """The term of a node in `service`, or in its first service with terms; for a service, the newest term."""
    if inquiry.subject(subject) in inquiry.world.names:
        found = [
            inquiry.system(name).inspection.term(inquiry.world, name, subject) for name in inquiry.services(service)
        ]
        return next((term for term in found if term is not None), None)
    found = [inquiry.system(subject).inspection.term(inquiry.world, subject, name) for name in inquiry.world.names]
    return max((term for term in found if term is not None), default=None)


def _health(inquiry: Inquiry, service: str = "") -> str:
    found = (inquiry.session.state(name).status.health for name in inquiry.services(service))
    return max(found, key=list(Health).index).value


def _up(inquiry: Inquiry, node: str) -> bool:
    return inquiry.world.node(inquiry.node(node)).up


def _paused(inquiry: Inquiry, node: str) -> bool:
    return inquiry.world.node(inquiry.node(node)).paused


def _linked(inquiry: Inquiry, source: str, target: str) -> bool:
    return not inquiry.world.network.blocked(inquiry.node(source), inquiry.node(target))


def _peers(inquiry: Inquiry, node: str, service: str = "") -> int:
    inquiry.node(node)
    servers = Servers(inquiry.world, inquiry.services(service)[0], inquiry.session.spec.clients)
    return sum(servers.talk(node, other) for other in servers if other != node)


def _acknowledged(inquiry: Inquiry, key: str) -> kv.Value:
    answers = inquiry.session.answers
    answers.look(inquiry.world)
    for number, ask in reversed(answers.requests.items()):
        match ask.request, answers.outcome(number):
            case (kv.Put(written, value), Ok()) | (kv.CompareAndSet(written, _, value), Ok(True)) if written == key:
                return value
    return None


def _newest(inquiry: Inquiry, client: str) -> tuple[Ask | None, Record | None]:
    return inquiry.session.answers.newest(inquiry.world, client=inquiry.node(client) if client else "")


def _answer(inquiry: Inquiry, client: str = "") -> kv.Value:
    """The result of the newest request: a value, `done`, `failed` or `unknown`."""
    ask, outcome = _newest(inquiry, client)
    if ask is None or ask.service is None or outcome is None:
        return None
    return comparable(ask, outcome, inquiry.system(ask.service))


def _reason(inquiry: Inquiry, client: str = "") -> str | None:
    """Why the newest request failed, or why its outcome is unknown."""
    return reason_of(_newest(inquiry, client)[1])


def _refused(inquiry: Inquiry, client: str = "") -> bool:
    return isinstance(_newest(inquiry, client)[1], Failed)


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

EXTREMES: dict[str, Callable[[list[int | float]], int | float]] = {"max": max, "min": min}
"""Questions about numbers, which are answers themselves."""
