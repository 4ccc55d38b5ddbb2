"""Applies the users' rules after each step, to copies of the servers' attributes.

It notes what a rule reads. That gives the values for a failure's sentence, and a rule is called again only when one of
them has changed. A server that is down keeps the attributes of its last step, like one that is paused.
"""

import inspect
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from copy import deepcopy
from typing import Any, NamedTuple

from msgspec.structs import replace

from algorithms.maelstrom.node import Node
from algorithms.maelstrom.protocol import Body
from playground.io import nearest
from playground.usercode.hosts.maelstrom.guests.supervision import supervised
from playground.usercode.hosts.maelstrom.rules.declared import Declared, Violation
from playground.usercode.hosts.maelstrom.rules.rulebook import Home, Rule, Rulebook
from playground.usercode.hosts.variables import LONGEST_VALUE, Unreadable, copy_of, shortened, value_of, written

# These stand among the names of the attributes that a rule has read.
MEMBERS = "(members)"
REQUESTS = "(requests)"

LONGEST_VALUES = 700
"""Characters of all values in a failure's sentence."""


class Outcome(NamedTuple):
    """Of one call of a rule. `holds` is None if the rule had nothing to say, and `why` is its message or its error."""

    holds: bool | None
    read: tuple[tuple[str, str], ...]
    """The server and the name of each attribute."""
    why: str = ""
    exception: str = ""
    """The name of the error's exception; empty if there was no error."""
    attribute: str = ""
    """The name of the attribute, if the error is that a server lacks it."""


class _Copy:
    """A server as a rule sees it. Each attribute is copied when the rule first reads it."""

    def __init__(self, name: str, read: Callable[[_Copy, str], Any]) -> None:
        self.name = name
        self.__read = read

    def __getattr__(self, attribute: str) -> Any:
        value = vars(self)[attribute] = self.__read(self, attribute)
        return value

    def __repr__(self) -> str:
        return self.name


class Referee:
    """Each cluster has one. Without the rules' code, it repeats what a recording says that they found."""

    def __init__(
        self, declared: Declared, rulebook: Callable[[], Rulebook | None], epochs: list[tuple[str, ...]]
    ) -> None:
        self._rulebook = rulebook
        self._epochs = epochs
        self.declared = declared
        self.has_rules = bool(self.declared.rules)
        book = rulebook() if self.has_rules else None
        self.named = tuple(sorted(book.named)) if book else ()
        """The attributes that the rules may read."""
        self.held = Counter(self.declared.held)
        """By check: how often its rule was true."""
        self.broken: dict[str, Violation] = {}
        self._step = 0
        self._copies: dict[str, Mapping[str, str]] = {}
        """By server and attribute."""
        self._lives: dict[str, dict[str, Any]] = {}
        """By server: what a rule may read besides its attributes."""
        self._requests: list[Body] = []
        """Only rules see these. Copying all of them for each call would take longer than the run."""
        self._memories: dict[str, dict[Any, Any]] = {}
        self._outcomes: dict[str, Outcome] = {}
        self._watched: dict[str, frozenset[str]] = {}
        """By check, unless its rule must be called again: the names of what it has read."""

    def __getstate__(self) -> dict[str, Any]:
        """A memory may hold objects of the user's classes, which cannot be pickled."""
        return {**vars(self), "_memories": {check: copy_of(memory) for check, memory in self._memories.items()}}

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state)
        book = self._rulebook()
        self._memories = {
            check: value_of(copy, book.rules[check].home.classes)
            for check, copy in state["_memories"].items()
            if book is not None and check in book.rules
        }

    # ------------------------------------------------------------ what it is told

    def take(self, node: str, copies: Mapping[str, str], changed: Iterable[str], now: int, restarts: int) -> None:
        """Take a server's turn at its local time `now` (us)."""
        if node not in self._lives or self._lives[node]["restarts"] != restarts:
            self._watched.clear()
        self._copies[node] = copies
        self._lives[node] = {"now": now / 1e6, "restarts": restarts}
        self._touch("now", *changed)

    def after_new_members(self) -> None:
        self._touch(MEMBERS, "nodes", "peers")

    def asked(self, client: str, request: Body) -> int:
        """Take a client's request. Returns its number."""
        self._requests.append({**deepcopy(request), "src": client, "reply": None})
        self._touch(REQUESTS)
        return len(self._requests) - 1

    def after_reply(self, number: int, server: str, reply: Body) -> list[Violation]:
        """Take the reply that has ended a request. Returns the rules that it has broken."""
        self._requests[number] |= {"reply": reply}
        self._touch(REQUESTS)
        return self.apply(server)

    def _touch(self, *names: str) -> None:
        self._watched = {check: read for check, read in self._watched.items() if read.isdisjoint(names)}

    # ------------------------------------------------------------ what it finds

    def apply(self, node: str) -> list[Violation]:
        """The rules that are newly broken. They are blamed on this node."""
        self._step += 1
        book = self._rulebook()
        if book is None:
            found = [
                violation for violation in self.declared.violations if violation.step == self._step and violation.node
            ]
        elif all(name in self._copies for name in self._epochs[0]):  # Otherwise the cluster is still booting.
            found = [self._violation(rule, node) for rule in book.rules.values() if self._breaks(rule)]
        else:
            found = []
        self.broken |= {violation.check: violation for violation in found}
        return found

    def _breaks(self, rule: Rule) -> bool:
        check = rule.statement.check
        when = rule.statement.when
        # A rule for the end needs the earlier steps only if it remembers them.
        is_early = when == "in_the_end" and "memory" not in rule.parameters
        if is_early or check in self._watched or check in self.broken or (when == "sometimes" and self.held[check]):
            return False
        outcome = self._call(rule)
        return (when == "always" and outcome.holds is False) or (when == "sometimes" and bool(outcome.exception))

    def unmet(self) -> list[Violation]:
        """The rules for the end that do not hold now."""
        book = self._rulebook()
        if book is None:
            return [
                violation
                for violation in self.declared.violations
                if not violation.node and violation.step <= self._step
            ]
        if not all(name in self._copies for name in self._epochs[0]):
            return []  # A server has died in its first turn, and another check says so.
        rules = (rule for rule in book.rules.values() if rule.statement.when == "in_the_end")
        return [self._violation(rule, "") for rule in rules if self._latest(rule).holds is False]

    def recorded(self) -> Declared:
        """With what the rules have found."""
        return replace(self.declared, violations=(*self.broken.values(), *self.unmet()), held=dict(self.held))

    # ------------------------------------------------------------ calling a rule

    def _latest(self, rule: Rule) -> Outcome:
        check = rule.statement.check
        return self._outcomes[check] if check in self._watched else self._call(rule)

    def _call(self, rule: Rule) -> Outcome:
        """A rule that takes `self` is called for each server. One that holds sometimes needs only one of them."""
        check = rule.statement.check
        outcomes = list[Outcome]()
        with supervised(), rule.home.code.modules:
            for node in self._copies if "self" in rule.parameters else ("",):
                outcomes.append(self._call_once(rule, node))
        decisive = rule.statement.when == "sometimes"
        outcome = max(
            outcomes, key=lambda found: (bool(found.exception), found.holds is decisive, found.holds is not None)
        )
        given = [f"({name})" for name in rule.parameters]
        self._watched[check] = frozenset((*given, *(name for found in outcomes for _, name in found.read)))
        self._outcomes[check] = outcome
        self.held[check] += outcome.holds is True
        return outcome

    def _call_once(self, rule: Rule, node: str) -> Outcome:
        read: dict[tuple[str, str], None] = {}

        def attribute(server: _Copy, name: str) -> Any:
            read[server.name, name] = None
            return self._attribute(server, name, rule.home)

        servers = {name: _Copy(name, attribute) for name in self._copies}
        makers: dict[str, Callable[[], object]] = {
            "servers": lambda: list(servers.values()),
            "self": lambda: servers[node],
            "members": lambda: list(self._epochs[-1]),
            "requests": self._requests.copy,
            "memory": lambda: self._memories.setdefault(rule.statement.check, {}),
        }
        try:
            result = rule.function(*(makers[name]() for name in rule.parameters))
            if isinstance(result, Iterator) or inspect.isawaitable(result):
                raise TypeError(f"it must return True or False, not a {type(result).__name__}")
            return Outcome((rule.asserts or None) if result is None else bool(result), tuple(read))
        except KeyboardInterrupt:
            raise
        except AssertionError as error:
            return Outcome(False, tuple(read), " ".join(str(error).split())[:LONGEST_VALUES])
        except BaseException as error:
            lacked = error.name if isinstance(error, AttributeError) and isinstance(error.obj, _Copy) else None
            return Outcome(False, tuple(read), rule.home.code.complaint(error), type(error).__name__, lacked or "")

    def _attribute(self, server: _Copy, name: str, home: Home) -> Any:
        copies = self._copies[server.name]
        members = self._epochs[-1]
        if name in copies:
            value = value_of(copies[name], home.classes)
            if not isinstance(value, Unreadable):
                return value
            if home.server is None:  # Otherwise the property runs again below, which shows its line.
                raise AttributeError(f'the property "{name}" of {server.name} raised {value}')
        peers = [member for member in members if member != server.name]
        given = {**self._lives[server.name], "nodes": list(members), "peers": peers}
        if name in given:
            return given[name]
        if home.server is not None and name not in vars(Node):
            with suppress(KeyError):
                found = {key: item for kind in reversed(home.server.__mro__) for key, item in vars(kind).items()}[name]
                return found.__get__(server, home.server) if hasattr(found, "__get__") else found
        raise AttributeError(f'{server.name} has no attribute "{name}"{nearest(name, copies)}')

    # ------------------------------------------------------------ sentences

    def _violation(self, rule: Rule, node: str) -> Violation:
        statement = rule.statement
        outcome = self._outcomes[statement.check]
        if outcome.exception:
            opening = f"reached a state in which {statement.title}" if node else statement.title
            sentence = f"{opening} {outcome.why}"
            return Violation(statement.check, node, sentence, self._step, outcome.exception, outcome.attribute)
        opening = f"violated {statement.title}" if node else f"{statement.title} does not hold at the end"
        values = self._values(outcome)
        if len(values) > LONGEST_VALUES:
            values = "" if outcome.why else f"{values[:LONGEST_VALUES]}…"
        reasons = "; ".join(filter(None, (outcome.why.removesuffix("."), values)))
        return Violation(statement.check, node, f"{opening}{reasons and f': {reasons}'}", self._step)

    def _values(self, outcome: Outcome) -> str:
        """`n0 has a=1, b=2; n1 has a=3`. A rule that explains itself is not followed by the beginnings of values."""
        by_server: dict[str, list[str]] = {}
        for node, name in sorted(outcome.read, key=lambda pair: list(self._copies).index(pair[0])):
            if name in self._copies[node] or name == "now":
                copy = self._copies[node].get(name)
                text = written(value_of(copy) if copy else self._lives[node][name])
                if len(text) <= LONGEST_VALUE or not outcome.why:
                    by_server.setdefault(node, []).append(f"{name}={shortened(text)}")
        return "; ".join(f"{node} has {', '.join(values)}" for node, values in by_server.items())
