"""Finds the parts of a condition whose outcome no state of the cluster can change.

`role(n1) != Leader` is true for ever, since the role is called `leader`. Such a condition still parses, because a node
that it names may be added later. A file of steps is rejected before its run if a condition has a value of the wrong
kind. For any other such error the step fails, since random faults may add nodes that the file does not name.
"""

from collections.abc import Collection, Iterable, Iterator
from difflib import get_close_matches
from functools import cached_property
from itertools import combinations

from playground.cluster import Session
from playground.io import LONGEST, brief, nearest
from playground.language import IT, Names, language, question_for, write_term
from playground.model import (
    ANYTHING,
    NODE,
    NUMBER,
    TRUTH,
    Both,
    Call,
    Condition,
    Constant,
    Either,
    Expect,
    ExpectFor,
    Gives,
    Negation,
    Sometimes,
    Spec,
    Step,
    Sum,
    Term,
    ValueComparison,
    WaitUntil,
    Word,
)
from playground.model.catalogue import BUILT_IN, OWN_CODE
from playground.scripts.conditions.unit_mistakes import unit_errors
from playground.system_api import System, system_of

KINDS = {"number": "a number", "truth": "a boolean", "node": "a node", "role": "a role", "word": "a string"}

NUMERALS = ("zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten")
SYNONYMS = {
    "number": {word: str(number) for number, word in enumerate(NUMERALS)} | {"none": "0"},
    "truth": dict.fromkeys(("true", "yes", "on", "1"), "true") | dict.fromkeys(("false", "no", "off", "0"), "false"),
}
"""By kind: what people write, and the value that they mean."""


def explain_impossible(condition: Condition, session: Session, names: Collection[str] = ()) -> str:
    """Why the condition is a mistake, with a suggestion; empty if it is none.

    `names` denote nodes, besides those that exist now.
    """
    commands = (intervention.text for intervention in session.interventions)
    errors = impossible_parts(condition, session.spec, (*session.world.names, *names), commands, session)
    return "; ".join(dict.fromkeys(errors))


def impossible_parts(
    condition: Condition, spec: Spec, nodes: Collection[str], commands: Iterable[str], session: Session | None = None
) -> Iterator[str]:
    """Yield a clause for each part of a condition that does not mean what it seems to, after these commands.

    With a `session`, the roles that its servers report count besides those that their systems declare.
    """
    yield from unit_errors(condition, spec)
    yield from _Examination(spec, nodes, commands, session).of_condition(condition)


def wrong_kinds(step: Step, names: Names) -> str:
    """Why the step's condition needs a value of another kind than it has, as in `term(raft) < high`; empty if not.

    Such a step fails in every run. This needs no running cluster, so it can refuse the step first.
    """
    if not isinstance(step, Expect | ExpectFor | WaitUntil | Sometimes):
        return ""
    return next(_Kinds(names.nodes).of_condition(step.condition), "")


def asks_nothing(step: Step, names: Names) -> bool:
    """Whether the step's condition has neither a question nor two nodes to compare, as in `expect healthy`.

    Unlike `explain_impossible`, this needs no running cluster.
    """
    if not isinstance(step, Expect | ExpectFor | WaitUntil):
        return False
    match step.condition:
        case ValueComparison(_, Word(left), Word(right)):
            return not {left, right} <= {*names.nodes, IT}
        case Word() | Negation(Word()):
            return True
        case ValueComparison(_, Word(left), Constant()):
            return left not in (*names.nodes, IT)
    return False


def uncalled_function(step: Step) -> str:
    """Return the function that a step's condition starts with if it has no parentheses, as in `expect outage < 1s`."""
    if not isinstance(step, Expect | ExpectFor | WaitUntil):
        return ""
    match step.condition:
        case Word(name) | Negation(Word(name)) | ValueComparison(_, Word(name), _) if language().has_function(name):
            return name
    return ""


class _Kinds:
    """Finds values of the wrong kind, such as a word in a sum. Its methods yield a clause for each mistake."""

    def __init__(self, nodes: Collection[str]) -> None:
        self._nodes = tuple(nodes)

    def of_condition(self, condition: Condition) -> Iterator[str]:
        match condition:
            case Either(parts) | Both(parts):
                for part in parts:
                    yield from self.of_condition(part)
            case Negation(part):
                yield from self.of_condition(part)
            case ValueComparison():
                yield from self._of_comparison(condition)
            case _:
                yield from self._of_lone_term(condition)

    def _of_lone_term(self, term: Term) -> Iterator[str]:
        return self._of_term(term)

    def _of_comparison(self, comparison: ValueComparison) -> Iterator[str]:
        sides = comparison.left, comparison.right
        for side in sides:
            yield from self._of_term(side)
        if comparison.operator in ("==", "!="):
            asked, other = sorted(sides, key=self._rank)
            yield from self._of_equality(asked, other)
            return
        for side in sides:
            yield from self._needs(NUMBER, side, f'"{comparison.operator}" compares numbers')

    def _of_equality(self, asked: Term, other: Term) -> Iterator[str]:
        gives = self._gives(asked)
        if gives.kind == "anything" or self._is_choice(asked, other):
            return
        yield from self._needs(gives, other, f"{write_term(asked)} is {KINDS[gives.kind]}")

    def _is_choice(self, asked: Term, other: Term) -> bool:
        """Whether a word or a node is compared with a given one. Only the cluster knows which of those can occur."""
        return isinstance(other, Word | Constant) and self._gives(asked).kind not in ("number", "truth")

    def _rank(self, term: Term) -> int:
        """The side with the lower rank decides what the other may be."""
        if isinstance(term, Word):
            return 1 if term.text in self._nodes else 2
        return 3 if isinstance(term, Constant) else 0

    def _of_term(self, term: Term) -> Iterator[str]:
        match term:
            case Sum(left, _, right):
                parts = [left, right]
                wanted = NUMBER
                rule = "a sum needs numbers"
            case Call("max" | "min", arguments):
                parts = list(arguments)
                wanted = NUMBER
                rule = f"{term.function} takes numbers"
            case Call("count", (Word() | Constant() as counted,)):
                yield f"count takes a function that returns nodes{self._as_question(write_term(counted))}"
                return
            case Call("count", arguments):
                parts = list(arguments)
                wanted = NODE
                rule = "count takes a function that returns nodes"
            case _:
                return
        for part in parts:
            yield from self._of_term(part)
            yield from self._needs(wanted, part, rule)

    def _needs(self, wanted: Gives, term: Term, rule: str) -> Iterator[str]:
        found = self._gives(term).kind
        if found not in (wanted.kind, "anything"):
            yield f"{rule}, but {write_term(term)} is {KINDS[found]}{_meant(wanted, term)}"

    def _gives(self, term: Term) -> Gives:
        match term:
            case Call(function, arguments):
                question = question_for(
                    function, [argument.text for argument in arguments if isinstance(argument, Word)]
                )
                if question is None:
                    return NODE if function in language().roles else ANYTHING
                return question.gives
            case Word(text) | Constant(str(text)):
                return NODE if text in self._nodes else Gives("word")
            case Constant(bool()):
                return TRUTH
            case _:
                return NUMBER

    def _as_question(self, word: str) -> str:
        """A suggestion, if the word is a question that lacks its arguments, or a node."""
        if word in language().roles:
            return f'; did you mean "{word}({self._service_with(word)})"?'
        if word in self._nodes:
            return f'; did you mean "up({word})"?'
        return next((f"; usage: {question.form}" for question in language().questions if question.name == word), "")

    def _service_with(self, role: str) -> str:
        return "SERVICE"


class _Examination(_Kinds):
    """Also finds values that cannot occur in one cluster, such as a role that none of its servers can have."""

    def __init__(self, spec: Spec, nodes: Collection[str], commands: Iterable[str], session: Session | None) -> None:
        super().__init__(dict.fromkeys(nodes))
        self._systems = {service.name: system_of(service.kind) for service in spec.services}
        self._unread_commands = commands
        self._session = session

    def _of_lone_term(self, term: Term) -> Iterator[str]:
        match term:
            case Word(text) | Constant(str(text)):
                yield f'"{brief(text)}" by itself is always true{self._as_question(text)}'
            case Call("count"):
                yield f'{write_term(term)} by itself is true even for 0; write "{write_term(term)} > 0"'
            case _:
                yield from self._of_term(term)

    def _of_equality(self, asked: Term, other: Term) -> Iterator[str]:
        if isinstance(asked, Word) and asked.text not in self._nodes:
            yield f'"{brief(asked.text)}" is neither a function nor a node{self._as_question(asked.text)}'
        elif isinstance(other, Word | Constant) and self._is_choice(asked, other):
            yield from self._of_value(asked, other)
        else:
            yield from super()._of_equality(asked, other)

    def _of_value(self, asked: Term, value: Word | Constant) -> Iterator[str]:
        gives = self._gives(asked)
        text = _text(value)
        known, is_complete = self._words(gives, asked)
        if text in known:
            return
        if gives is NODE and isinstance(asked, Call) and text.isdecimal():
            term = write_term(asked)
            advice = f'to count them, write "count({term})"'
            yield f"{term} returns nodes, not a number (possible values: {', '.join(known)}); {advice}"
        elif is_complete:
            there = f"; possible values: {', '.join(known)}" if known else ""
            hint = self._as_question(text) if gives is NODE and text not in self._nodes else ""
            yield f"{write_term(asked)} is never {brief(text)}{hint or _suggestion(text, known) or there}"
        elif (meant := _misspelt(text, known)) and not self._was_written(text):
            yield f'{write_term(asked)} is never {brief(text)}; did you mean "{meant}"?'

    def _words(self, gives: Gives, asked: Term) -> tuple[tuple[str, ...], bool]:
        """The words that the answer can be, and whether there are no others."""
        if gives.kind == "node":
            return self._nodes, True
        if gives.kind != "role":
            return gives.words, gives.kind == "word"
        assert isinstance(asked, Call), "Only a question gives a role."
        named = [argument.text for argument in asked.arguments[1:] if isinstance(argument, Word)]
        systems = {service: system for service, system in self._systems.items() if not named or service in named}
        reported = (role for service in systems for role in self._reported_roles(service))
        declared = (role for system in systems.values() for role in _roles_of(system))
        # People's own code may report any role.
        is_complete = all(system.name in BUILT_IN and system.name != OWN_CODE for system in systems.values())
        return tuple(dict.fromkeys(filter(None, (*declared, *reported)))), is_complete

    def _reported_roles(self, service: str) -> list[str | None]:
        inspection = self._systems[service].inspection
        if self._session is None or not inspection.roles:
            return []
        world = self._session.world
        return [inspection.current_role(world, service, node) for node in world.names]

    @cached_property
    def _commands(self) -> tuple[str, ...]:
        return tuple(self._unread_commands)

    def _was_written(self, text: str) -> bool:
        return any(f'"{text}"' in command for command in self._commands)

    def _service_with(self, role: str) -> str:
        having = (service for service, system in self._systems.items() if role in system.inspection.roles)
        return next(having, next(iter(self._systems)))


def _roles_of(system: System) -> tuple[str, ...]:
    """The roles that `role` can give, without the other names that selectors accept for them."""
    return tuple(role for role in system.inspection.roles if role not in system.inspection.role_aliases)


def _text(value: Word | Constant) -> str:
    if isinstance(value, Word):
        return value.text
    return value.value if isinstance(value.value, str) else write_term(value)


def _meant(wanted: Gives, term: Term) -> str:
    text = _text(term).lower() if isinstance(term, Word | Constant) else ""
    meant = text if wanted.kind == "number" and text.isdecimal() else SYNONYMS.get(wanted.kind, {}).get(text)
    return f"; did you mean {meant}?" if meant else ""


def _suggestion(text: str, known: tuple[str, ...]) -> str:
    if meant := _misspelt(text, known):
        return f'; did you mean "{meant}"?'
    # Of n1 to n5, none is nearer to n9 than the others.
    return "" if any(a[:-1] == b[:-1] for a, b in combinations(known, 2)) else nearest(text, known)


def _misspelt(text: str, known: tuple[str, ...]) -> str:
    """The known word that differs only in case or in about one letter; empty if there is none."""
    similar = {word.lower(): word for word in known if abs(len(word) - len(text)) <= 1}
    close = get_close_matches(text.lower()[:LONGEST], list(similar), n=1, cutoff=0.8)
    return similar[close[0]] if close else ""
