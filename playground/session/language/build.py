"""Builds values from lark's parse tree; each method is named after its rule in `language.lark`.

Whatever the grammar cannot check is checked here and reported with the column of the word.
"""

from __future__ import annotations

import re
from importlib import import_module
from typing import Any

from lark import Token, v_args
from lark.tree import Meta
from msgspec.structs import replace

from nodes import faults
from nodes.work import NO_LIMIT
from playground.io.amounts import write_duration, write_share, write_size
from playground.io.ranges import CAPACITY, PERIOD, Range
from playground.session.language import conditions, steps, values
from playground.session.language.faults import BY_RULE, undoing
from playground.session.language.faults.description import Description
from playground.session.language.figures import BY_QUESTION, Unit
from playground.session.language.keywords import RESERVED
from playground.session.language.names import IT, Names, kinds_in, no_such
from playground.session.language.namesakes import OWN_RULE, question_meant
from playground.session.language.parser_tables import owners
from playground.session.language.requests import whole_shutdown
from playground.session.language.steps import HOLDINGS
from playground.session.language.table import asked_of_services, language, question_for
from playground.session.language.words import GrammarError, Words, role_in_partition
from playground.session.plugin.catalogue import all_forms, service_called
from playground.session.plugin.forms import NUMBER

_ARGUMENT = re.compile(r"[A-Z]+(?: \| [A-Z]+)?")
"""The placeholders of arguments in a question's form: "NODE", "SERVICE | NODE"."""


QUEUE = 65_536
"""The default queue of a link with limited bandwidth, in bytes."""

LOAD = Range(0.0001, 100)
"""The factors that `load` accepts."""

MOST_PERCENT = 10**9
"""In a condition. A fault's share is a probability, but a figure such as `imbalance` is usually above 100%."""


def _is_percentage(child: object) -> bool:
    return isinstance(child, Token) and child.type == "PERCENT"


def _as_meant_beside(asked: conditions.Term, other: conditions.Term, is_equality: bool) -> conditions.Term:
    """The `other` side of a comparison, where its meaning depends on what is `asked`."""
    if not isinstance(asked, conditions.Call):
        return other
    figure = BY_QUESTION.get(asked.function)
    if figure is not None and figure.unit is Unit.DURATION and other == conditions.Word("none"):
        return conditions.Constant(0)  # As reports print it.
    if is_equality and isinstance(other, conditions.Constant) and _is_above_all(other) and _may_give_text(asked):
        return conditions.Constant(other.with_unit)  # `put x 150%` stores a text, and `value(x) == 150%` finds it.
    return other


def _is_above_all(amount: conditions.Constant) -> bool:
    """Whether it is a percentage of more than 100."""
    return amount.with_unit.endswith("%") and isinstance(amount.value, float) and amount.value > 100


def _may_give_text(call: conditions.Call) -> bool:
    words = [argument.text for argument in call.arguments if isinstance(argument, conditions.Word)]
    question = question_for(call.function, words)
    return question is None or question.gives.kind != NUMBER.kind


@v_args(inline=True)
class Builder(Words):
    """Builds the value of one sentence. With `names`, every node and service in it must be among them."""

    def __init__(self, names: Names | None = None) -> None:
        super().__init__(names)
        self._packages: dict[str, Words] = {}
        """The `Verbs` of each system that the sentence needs."""

    # ------------------------------------------------------------ requests

    def __default__(self, data: Token | str, children: list[Any], meta: Meta) -> Any:
        """Build a fault by its description, and delegate the rules of a system to that system's verbs."""
        children = [self._share(child) if _is_percentage(child) else child for child in children]
        if data in BY_RULE:
            return self._fault(BY_RULE[data], children)
        verbs = self._verbs(owners()[str(data)])
        verbs.meta = meta
        return getattr(verbs, data.removeprefix(OWN_RULE))(*children)

    def _verbs(self, package: str) -> Words:
        if package not in self._packages:
            self._packages[package] = import_module(all_forms()[package].verbs).Verbs(sharing=self)
        return self._packages[package]

    @v_args(inline=True, meta=True)
    def ask(self, meta: Meta, service: Token | None, asked: Any, client: Token | None) -> values.Command:
        ask = self._ask(service and self._service(service), asked, client)
        self._must_be_possible(meta, ask)
        return ask

    @v_args(inline=True, meta=True)
    def ask_in_own_words(self, meta: Meta, service: Token, verb: Token, *rest: Any) -> values.Command:
        """Accept any verb after a service's name; the service's system checks it."""
        *arguments, client = rest
        ask = self._ask(self._service(service), values.PluginRequest(str(verb), tuple(arguments)), client)
        self._must_be_possible(meta, ask)
        return ask

    def time_in_words(self, time: int) -> str:
        """A system's own command gets a time as text, so that it is not taken for a count."""
        return write_duration(time)

    def _ask(self, service: str | None, asked: Any, client: Token | None) -> values.Ask:
        if isinstance(asked, values.Ask):  # A group's request names its client itself.
            if client is not None:
                raise GrammarError(client, f"the request already specifies a client: {asked.client}")
            return values.Ask(asked.request, asked.client, service)
        request, reach = asked if isinstance(asked, tuple) else (asked, values.Reach())
        return values.Ask(request, client and self._node(client), service, reach)

    # ------------------------------------------------------------ described faults

    def _fault(self, described: Description, children: list[Any]) -> values.Command:
        # Only nodes can come after an argument, as in `stop raft on n1`; they are the first tuple among the values.
        place = next(
            place for place, child in enumerate(children) if isinstance(child, tuple) or described.subject != "nodes"
        )
        subject = children[place]
        rest = children[:place] + children[place + 1 :]
        rest = [self._service(child) if isinstance(child, Token) and child.type == "NAME" else child for child in rest]
        arguments = described.read(*rest)
        if described.subject == "nodes":
            return values.OnNodes(described.name, subject, arguments)
        if described.subject == "links":
            sources, targets, both = subject
            return values.OnLinks(described.name, sources, targets, both, arguments)
        return values.OnMessage(described.name, subject, arguments)

    def copies(self, count: Token) -> int:
        if not 0 < int(count) <= CAPACITY.most:
            raise GrammarError(
                count, f"capacity must be from 1 to {CAPACITY.most:,} operations per second, not {count}"
            )
        return int(count)

    def any_copies(self) -> int:
        return NO_LIMIT

    # ------------------------------------------------------------ faults at a point

    def when(self, word: Token) -> bool:
        return str(word) == "whenever"

    def point(self, word: Token) -> str:
        return str(word)

    def on_point(self, always: bool, who: values.Who, trigger: str, what: Token, fault: Any) -> values.Command:
        named = self.quoted(what) if what.type == "STRING" else str(what)
        if trigger in ("receives", "sends") and self._names and self._names.messages:
            self._known(what, "message", self._names.messages, self._names.messages)
        return values.OnPoint(who, trigger, named, fault, always)

    # ------------------------------------------------------------ faults of links

    def of_kind(self, command: values.OnLinks, kind: Token | None) -> values.Command:
        if kind is None:
            return command
        known = self._names.messages if self._names else None
        return replace(command, message=self._known(kind, "message", known or None, known or ()))

    @v_args(inline=True, meta=True)
    def cut_between(self, meta: Meta, nodes: values.Group) -> values.Command:
        if len(nodes) != 2:
            how = '"cut n1 n2" or "cut n1 -- n2 n3" ("isolate n1" disconnects one node)'
            raise GrammarError(meta, f"cut requires two endpoints, as in {how}")
        return values.OnLinks("cut", nodes[:1], nodes[1:], True)

    def constant(self, latency: int) -> faults.Latency:
        return faults.Constant(latency)

    def uniform(self, shortest: int, longest: int) -> faults.Latency:
        return faults.Uniform(min(shortest, longest), max(shortest, longest))

    def exponential(self, mean: int, floor: int | None) -> faults.Latency:
        return faults.Exponential(mean, floor or 0)

    def usual(self) -> None:
        return None

    def at_most(self, bytes_per_second: int, queue: int | None) -> tuple[int, int]:
        return bytes_per_second, QUEUE if queue is None else queue

    def unlimited(self) -> tuple[int, int]:
        return 0, QUEUE

    # ------------------------------------------------------------ faults of all

    def partition(self, *groups: values.Group) -> values.Command:
        """A single group is parted from the other servers."""
        return values.Partition(groups if len(groups) > 1 else (*groups, (values.Some(values.Choice.REST),)))

    def heal_all(self) -> values.Command:
        return values.HealAll()

    def calm(self) -> values.Command:
        return values.Calm()

    def load(self, factor: Token) -> values.Command:
        if float(factor) not in LOAD:
            raise GrammarError(factor, f"the load factor must be from {LOAD.least:g} to {LOAD.most:g}, not {factor}")
        return values.SetLoad(float(factor))

    # ------------------------------------------------------------ conditions

    def either(self, *parts: conditions.Condition) -> conditions.Condition:
        return conditions.Either(parts)

    def both(self, *parts: conditions.Condition) -> conditions.Condition:
        return conditions.Both(parts)

    def negated(self, part: conditions.Condition) -> conditions.Condition:
        return conditions.Negation(part)

    def compared(self, left: conditions.Term, operator: Token, right: conditions.Term) -> conditions.Condition:
        if conditions.Word("null") in (left, right):
            advice = 'quote it to compare with a string, or test for a missing value with "not value(x)"'
            raise GrammarError(operator, f"null is a reserved word and cannot be compared; {advice}")
        is_equality = operator in ("==", "!=")
        meant_left = _as_meant_beside(right, left, is_equality)
        meant_right = _as_meant_beside(left, right, is_equality)
        return conditions.ValueComparison(str(operator), meant_left, meant_right)

    def sum(self, left: conditions.Term, sign: Token, right: conditions.Term) -> conditions.Term:
        return conditions.Sum(left, 1 if sign == "+" else -1, right)

    def function(self, token: Token) -> Token:
        return token

    def call(self, function: Token, *given: conditions.Term | None) -> conditions.Term:
        arguments = tuple(argument for argument in given if argument is not None)
        words = [argument.text if isinstance(argument, conditions.Word) else "" for argument in arguments]
        if words:
            function = function.update(value=role_in_partition(function, words[0]))
        meant = question_meant(str(function), words, kinds_in(self._names))
        question = question_for(meant, [word for word in words if word])
        if question is None and meant == function and function not in language().roles:
            questions = tuple(question.name for question in language().questions)
            self._known(function, "function", asked_of_services(), (*asked_of_services(), *questions), questions)
        least, most = (question.least, question.most) if question else (1, 1)
        form = question.form if question else f"{function}(SERVICE)"
        own = list(arguments)
        service = []
        last = arguments[-1] if question in language().of_systems and len(arguments) > least else None
        if isinstance(last, conditions.Word) and (len(own) == most + 1 or self._is_service(last.text)):
            service.append(self._argument(function, last.text, "SERVICE"))
            own.pop()
        if not least <= len(own) <= most:
            raise GrammarError(function, f"wrong number of arguments for {function}; usage: {form}")
        kinds = _ARGUMENT.findall(form.partition("(")[2])
        for place, (argument, kind) in enumerate(zip(own, kinds, strict=False)):
            if isinstance(argument, conditions.Word):
                own[place] = self._argument(function, argument.text, kind)
        return conditions.Call(meant, (*own, *service))

    def _is_service(self, word: str) -> bool:
        return self._names is not None and word in self._names.services

    def _argument(self, function: Token, word: str, kind: str) -> conditions.Word:
        """An argument of `function`, which must be known if `kind` is something that a cluster has."""
        if self._names is None:
            return conditions.Word(word)
        nodes = (*self._names.nodes, IT)
        services = self._names.services
        known = {
            "NODE": nodes,
            "CLIENT": nodes,
            "SERVICE": services,
            "SERVICE | NODE": (*services, *nodes),
            "MESSAGE": self._names.messages or None,
            "CHECK": self._names.checks or None,
        }.get(kind)
        if kind in ("SERVICE", "SERVICE | NODE") and word not in nodes:
            word = service_called(word, kinds_in(self._names))
        if known is not None and word not in known:
            raise GrammarError(function, no_such(kind.lower().replace("|", "or"), word, known, known))
        return conditions.Word(word)

    def word(self, token: Token) -> conditions.Term:
        return conditions.Word(str(token))

    def path_word(self, token: Token) -> conditions.Term:
        return conditions.Word(str(token))

    def text(self, token: Token) -> conditions.Term:
        return conditions.Constant(self.quoted(token))

    def number(self, token: Token) -> conditions.Term:
        return conditions.Constant(int(token) if token.type == "INTEGER" else float(token))

    def milliseconds(self, time: int) -> conditions.Term:
        return conditions.Constant(time / 1_000, write_duration(time))

    def size_in_bytes(self, size: int) -> conditions.Term:
        return conditions.Constant(size, write_size(size))

    def percentage(self, token: Token) -> conditions.Term:
        share = self._share(token, MOST_PERCENT)
        return conditions.Constant(round(share * 100, 9), write_share(share))

    def cause(self, *words: Token) -> conditions.Term:
        return conditions.Word(" ".join(words))

    def yes(self) -> conditions.Term:
        return conditions.Constant(True)

    def no(self) -> conditions.Term:
        return conditions.Constant(False)

    # ------------------------------------------------------------ steps

    def step_actions(self, *actions: steps.StepAction) -> steps.StepActions:
        return actions

    def step_action(self, command: values.Command) -> steps.StepAction:
        return steps.StepAction(command)

    def refused(self, command: values.Command) -> steps.StepAction:
        return steps.StepAction(command, refused=True)

    @v_args(inline=True, meta=True)
    def lasting(self, meta: Meta, command: values.Command, duration: int) -> steps.StepAction:
        if isinstance(command, values.Ask) and isinstance(said := command.request, values.PluginRequest):
            words = (*said.arguments, "for", self.time_in_words(duration))  # They are the system's own.
            return steps.StepAction(replace(command, request=replace(said, arguments=words)))
        command = whole_shutdown(command) or command
        if not isinstance(command, values.SetLoad) and undoing(command) is None:
            raise GrammarError(meta, '"for" applies only to reversible faults, as in "kill n1 for 2s"')
        if not duration:
            raise GrammarError(meta, 'the fault duration must be greater than 0, as in "kill n1 for 2s"')
        return steps.StepAction(command, lasts=duration)

    def later(self, action: steps.StepAction, delay: int | None) -> steps.StepAction:
        return replace(action, delay=delay or 0)

    def now(self, actions: steps.StepActions) -> steps.Step:
        return steps.Now(actions)

    def at(self, at: int, actions: steps.StepActions) -> steps.Step:
        return steps.At(at, actions)

    def after(self, delay: int, actions: steps.StepActions) -> steps.Step:
        return steps.After(delay, actions)

    @v_args(inline=True, meta=True)
    def every(self, meta: Meta, period: int, duration: int, actions: steps.StepActions) -> steps.Step:
        if period not in PERIOD:
            least = write_duration(int(PERIOD.least))
            raise GrammarError(meta, f"the interval {write_duration(period)} is too short; the minimum is {least}")
        return steps.Every(period, duration, actions)

    @v_args(inline=True, meta=True)
    def changes(self, meta: Meta, always: bool, who: values.Who, actions: steps.StepActions) -> steps.Step:
        if not isinstance(who, values.PlaceSelector) and not (isinstance(who, values.InRole) and who.role == "leader"):
            raise GrammarError(meta, '"changes" requires a single-node selector such as leader(SERVICE)')
        return steps.Changes(who, actions, always)

    def rolling_restart(self, nodes: values.Group | None) -> steps.Step:
        return steps.RollingRestart(nodes or (values.Some(values.Choice.ALL),))

    def wait(self, duration: int) -> steps.Step:
        return steps.Wait(duration)

    def wait_until(self, condition: conditions.Condition, within: int) -> steps.Step:
        return steps.WaitUntil(condition, within)

    def expect(self, condition: conditions.Condition) -> steps.Step:
        return steps.Expect(condition)

    def sometimes(self, condition: conditions.Condition) -> steps.Step:
        return steps.Sometimes(condition)

    def expect_for(self, condition: conditions.Condition, duration: int) -> steps.Step:
        return steps.ExpectFor(condition, duration)

    def let(self, name: Token, who: values.Who) -> steps.Step:
        if self._names is not None and name in self._names.taken:
            raise GrammarError(name, f'"{name}" is already in use; choose another name')
        if name in RESERVED:
            raise GrammarError(name, f'"{name}" is a reserved word; choose another name')
        return steps.Let(str(name), who)

    def show(self, what: conditions.Term, label: Token | None) -> steps.Step:
        return steps.Show(what, self.quoted(label) if label is not None else "")

    def shown(self, what: Token) -> conditions.Term:
        if what != HOLDINGS:
            raise GrammarError(what, f'cannot show "{what}"; expected "{HOLDINGS}" or a function such as term(n1)')
        return conditions.Word(str(what))
