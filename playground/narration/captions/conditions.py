"""A condition as a clause that can follow "wait until".

The common questions have words of their own. Any other, such as a plug-in's, is told by its line of help.
"""

import re

from playground.language import language, write_term
from playground.model import (
    Both,
    Call,
    Condition,
    Constant,
    Either,
    Negation,
    Question,
    Sum,
    Term,
    ValueComparison,
    Word,
)
from playground.narration.captions.naming import PLACES, ROLES, Naming
from playground.text import join_with_and

OPERATORS = {"==": "is", "!=": "is not", "<": "is below", "<=": "is at most", ">": "is above", ">=": "is at least"}
BOUNDS = {"==": "", "!=": "not ", "<": "fewer than ", "<=": "at most ", ">": "more than ", ">=": "at least "}

FACTS = {
    "file": ("the read of {0} has ended", "no read of {0} has ended"),
    "answer": ("the request has ended", "the request is under way"),
    "refused": ("the request has failed", "the request has not failed"),
    "up": ("{0} is up", "{0} is down"),
    "paused": ("{0} is paused", "{0} is not paused"),
    "linked": ("{0} can reach {1}", "{0} cannot reach {1}"),
    "role": ("{0} runs", "{0} has stopped"),
    "voter": ("{0} is a voter", "{0} is no voter"),
    "learner": ("{0} is a learner", "{0} is no learner"),
    "lease": ("{0} holds a lease", "{0} holds no lease"),
    "logs-equal": ("all logs are equal", "the logs differ"),
    "member": ("{0} is a member", "{0} is no member"),
    "moving": ("keys are moving", "no keys are moving"),
    "converged": ("all replicas are equal", "replicas differ"),
    "alive": ("{1} takes {0} for alive", "{1} suspects {0}"),
    "holds": ("{0} has {1}", "{0} does not have {1}"),
    "controller": ("a controller is active", "no controller is active"),
    "fenced": ("the controller has fenced {0}", "{0} is not fenced"),
    "partition-leader": ("{0} has a leader", "{0} has no leader"),
    "chosen": ("a value is chosen{known_to}", "no value is chosen{known_to}"),
    "committed": ("{0} has committed an offset of {1}", "{0} has no offset of {1}"),
    "member-state": ("{1} is in the group {0}", "{1} is not in the group {0}"),
    "znode": ("{0} exists", "{0} does not exist"),
    "healthy": ("{0} is in rotation", "{0} is out of rotation"),
    "believers": ("a client believes that it holds {0}", "no client believes that it holds {0}"),
    "broken": ("the check {0} fails", "the check {0} does not fail"),
    "value": ("{0} has a value", "{0} has no value"),
}
"""Questions without a comparison: what holds, and its negation. The numbers are the arguments, without a service."""

NOUNS = {
    "answer": "the answer",
    "value": "{0}{on}",
    "data": "{0}{on}",
    "health": "the health{of}",
    "role": "the role of {0}",
    "session": "the session of {0}",
    "promised": "the ballot that {0} has promised",
    "accepted": "the value that {0} has accepted",
    "chosen": "the chosen value{of}",
    "believers": "the client that believes it holds {0}",
    "group-state": "the group {0}",
    "resource": "the resource {0}",
    "term": "the term{of}",
    "zab-epoch": "the epoch{of}",
    "commit": "the commit index{of}",
    "applied": "the last applied entry{of}",
    "last": "the last entry{of}",
    "snapshot": "the last entry in the snapshot{of}",
    "log-end": "the end of {0}{on}",
    "high-watermark": "the high watermark of {0}{on}",
    "committed": "the offset that {0} has committed in {1}",
    "member-state": "the state of {1} in the group {0}",
    "partition-owner": "the consumer of {1}",
    "latency": "the {0} latency",
    "outage": "the longest outage{of}",
    "availability": "the percentage of requests served{for_first}",
    "faults": "the number of faults",
    "lost-writes": "the number of lost writes{for_first}",
    "stale-reads": "the number of stale reads",
    "recovery": "the number of {0}",
    "imbalance": "the greatest load of a node in percent of the mean",
    "moved-share": "the percentage of the data that has moved",
    "under-replicated-for": "the longest time with a missing replica",
    "busiest-share": "the busiest server's percentage of the requests",
    "ballot": "the ballot{of}",
    "zxid": "the latest zxid{of}",
    "logged": "the last zxid in the log of {0}",
    "requests": "the number of requests at {0}",
    "unread": "the time in ms without a reader of the group {0}{within}",
    "generation": "the generation of the group {0}",
    "member-epoch": "the member epoch of {1}",
    "leader-epoch": "the leader epoch of {0}",
    "producer-epoch": "the producer epoch of {0}",
    "consumed": "the number of records that {0} has read",
    "produced": "the number of records acknowledged to {0}",
    "max": "the larger of {all}",
    "min": "the smaller of {all}",
}

COUNTS = {
    "produced": "{0} has {number} record[s] acknowledged",
    "consumed": "{0} has read {number} record[s]",
    "records": "{0} has {number} record[s]",
    "lost": "{0} has lost {number} acknowledged record[s]",
    "doubled": "{0} has {number} duplicate record[s]",
    "open-transactions": "{0} has {number} open transaction[s]{on}",
    "siblings": "{0} has {number} concurrent value[s]",
    "topics": "the brokers have {number} topic[s]",
    "group-size": "the group {0} has {number} member[s]",
    "owned": "{1} has {number} partition[s]",
    "hints": "the servers keep {number} hint[s]{on_first}",
    "strays": "the servers keep {number} key[s] that belong elsewhere{on_first}",
    "keys": "{0} has {number} key[s] (deleted ones included)",
    "replicas": "{0} is on {number} server[s]",
    "children": "{0} has {number} znode[s] below it",
    "lag": "the group {0} has {number} record[s] left to commit",
    "flaps": "{0} has been suspected wrongly {number} time[s]",
    "suspicions": "{0} is suspected by {number} server[s]",
    "notified": "{number} watch event[s] arrive[/s]{on_first}",
    "expired": "the keeper has expired {number} session[s]",
    "sessions": "the keeper has {number} session[s]",
    "count isr": "{0} has {number} replica[s] in sync",
    "count assigned": "{0} is assigned to {number} broker[s]",
    "count acceptors": "{0} is accepted by {number} acceptor[s]",
    "count believers": "{number} client[s] claim[/s] to hold {0}",
}
"""Questions that are compared with a number. `count X` is `count(X(...))`."""

ANSWERS = {"done": "is acknowledged", "failed": "has failed", "unknown": "ends with an unknown outcome"}


def condition_clause(condition: Condition, naming: Naming) -> str:
    """`raft has a leader and n3 is down`."""
    match condition:
        case Both(parts):
            return join_with_and(list(dict.fromkeys(condition_clause(part, naming) for part in parts)))
        case Either(parts):
            return " or ".join(condition_clause(part, naming) for part in parts)
        case Negation(Call() as call):
            return _fact(call, naming, holds=False)
        case Negation(inner):
            return f"it is not so that {condition_clause(inner, naming)}"
        case ValueComparison():
            return _comparison(condition, naming)
        case Call():
            return _fact(condition, naming, holds=True)
        case _:
            return _noun(condition, naming)


def _parts(call: Call, naming: Naming) -> tuple[list[str], str]:
    """The arguments in words without the service, and the service."""
    names = [
        argument.text for argument in call.arguments if isinstance(argument, Word) and argument.text in naming.services
    ]
    others = [argument for argument in call.arguments if not (isinstance(argument, Word) and argument.text in names)]
    return [_noun(argument, naming) for argument in others], next(iter(names), "")


def _filled(template: str, call: Call, naming: Naming, number: str = "") -> str:
    arguments, service = _parts(call, naming)
    phrases = dict.fromkeys(("of", "for_first", "known_to", "on_first", "on", "within"), "")
    if arguments:
        first = arguments[0]
        phrases.update(of=f" of {first}", known_to=f", as far as {first} knows", on_first=f" on {first}")
        phrases["for_first"] = f" for {first}"
    if len(arguments) > 1:
        second = arguments[1]
        phrases.update(on=f" on {second}", within=f" in {second}")
    filled = template.format(*arguments, *("it",) * 2, number=number, all=join_with_and(arguments), **phrases)
    return filled + naming.of_service(service, "in")


def _is_role(call: Call) -> bool:
    return call.function in language().roles


def _fact(call: Call, naming: Naming, holds: bool) -> str:
    if _is_role(call):
        role = ROLES.get(call.function, call.function.replace("_", "-"))
        return _filled(f"there is {'a' if holds else 'no'} {role}", call, naming)
    if call.function in FACTS:
        return _filled(FACTS[call.function][0 if holds else 1], call, naming)
    return f"{_noun(call, naming)} is {'set' if holds else 'not set'}"


def _comparison(comparison: ValueComparison, naming: Naming) -> str:
    left = comparison.left
    operator = comparison.operator
    right = comparison.right
    if isinstance(left, Call) and isinstance(right, Constant) and (count := _count(left, operator, right, naming)):
        return count
    if isinstance(left, Call) and (_is_role(left) or left.function in PLACES) and operator == "!=":
        return f"a node other than {_noun(right, naming)} is {_noun(left, naming)}"  # A vacancy does not count.
    if isinstance(left, Call) and isinstance(right, Word) and operator == "==":
        if left.function == "answer" and right.text in ANSWERS:
            return f"the request {ANSWERS[right.text]}"
        if left.function == "role":
            return _filled(f"{{0}} is {naming.role(right.text, '')}", left, naming)
        if left.function == "file":
            return _filled(
                f"the file {{0}} has come back {'whole' if right.text == 'whole' else 'in part'}", left, naming
            )
    return f"{_noun(left, naming)} {OPERATORS[operator]} {_noun(right, naming)}"


def _count(call: Call, operator: str, amount: Constant, naming: Naming) -> str:
    """`orders/0 has 3 replicas in sync`; empty if the question has no such words."""
    template = COUNTS.get(call.function, "")
    if call.function == "lost" and (question := _question(call, naming)) and question.only:
        template = "the network has lost {number} packet[s] ({0})"
    if call.function == "count" and call.arguments and isinstance(call.arguments[0], Call):
        call = call.arguments[0]
        role = f"{{number}} server[s] act[/s] as {ROLES.get(call.function, call.function)}"
        template = role if _is_role(call) else COUNTS.get(f"count {call.function}", "")
    is_one = amount.value == 1
    template = template.replace("[s]", "" if is_one else "s").replace("[/s]", "s" if is_one else "")
    number = "no" if (operator, amount.value) == ("==", 0) else f"{BOUNDS[operator]}{amount.value}"
    return template and _filled(template, call, naming, number)


def _noun(term: Term, naming: Naming) -> str:
    match term:
        case Word(text):
            return naming.name(text)
        case Sum(left, sign, right):
            return f"{_noun(left, naming)} {'plus' if sign > 0 else 'minus'} {_noun(right, naming)}"
        case Call(function) if _is_role(term):
            return naming.role(function, _parts(term, naming)[1])
        case Call("latency") if len(_parts(term, naming)[0]) > 1:  # The first argument is a topic.
            return _filled("the {1} latency{of}", term, naming)
        case Call(function) if function in NOUNS or function in PLACES:
            return _filled(NOUNS.get(function) or PLACES[function], term, naming)
        case Call():
            return _by_help(term, naming)
        case _:
            return write_term(term)


def _question(call: Call, naming: Naming) -> Question | None:
    """Of the questions with this name, the one that takes these arguments."""
    arguments, _ = _parts(call, naming)
    namesakes = (question for question in language().questions if question.name == call.function)
    return min(namesakes, key=lambda question: bool(question.only and {*arguments} - {*question.only}), default=None)


def _by_help(call: Call, naming: Naming) -> str:
    """`the first offset in the log (orders/0)`."""
    arguments, service = _parts(call, naming)
    question = _question(call, naming)
    if question is None:
        return write_term(call)
    about = f" ({', '.join(arguments)})" if arguments else ""
    return f"{re.split('[;,:]', question.help)[0]}{about}{naming.of_service(service, 'in')}"
