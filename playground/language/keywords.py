"""Decides which words of a line are keywords and which are names.

The lexer marks every word of the grammar as a keyword. If the line does not parse that way, `classify_keywords` looks
for a reading in which some of them are names: `put start 1`, `delete records`, `lock: get x`. So a new verb takes no
name away from
the files that people have written.

Lark's contextual lexer decides by the words on the left alone. With it, each new verb would still be lost as the name
of a service, and each new second word (`delete records`) as a key.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from lark import Lark, Token
from lark.parsers.lalr_analysis import Shift

from playground.language.namesakes import Kinds, terminals_of_verb, verbs_of_plugins
from playground.model.catalogue import plugins

NAME: re.Pattern[str] = re.compile(r"[A-Za-z_][A-Za-z0-9_]*(-[A-Za-z0-9_]+)*")

RESERVED: Mapping[str, str] = {
    "all": "kill all",
    "random": "kill random",
    "majority": "kill majority",
    "minority": "kill minority",
    "rest": "partition n1 | rest",
    "but": "kill all but n1",
    "of": "cut n1 -> n2 of AppendEntries",
    "on": "members n1 n2 on c1",
    "then": "kill n1 then heal",
    "refused": "heal refused",
    "corrupt": "disk n1 corrupt full",
    "cancel": "reassign orders/0 cancel",
    "stop": "consume stop",
    "true": "put x true",
    "false": "put x false",
    "null": "put x null",
}
"""The words that are keywords wherever the keyword fits, each with a line that would otherwise have two meanings.

This list is frozen: a word that joined it would change the meaning of stored scripts. Give a new keyword a place in
the grammar where no name can stand for it; a test tries each one.
"""

TALLEST = 500
"""The height of the parser's stack at which a reading is given up. Only a line that is nested too deeply reaches it."""

END = "$END"

_Stack = tuple[int, ...]


class TokenizedLine(NamedTuple):
    """The tokens of a line, with the type NAME for those that are names."""

    tokens: list[Token]
    fitting: int
    """How many of them, from the first on, the grammar accepts."""


def classify_keywords(
    parser: Lark, tokens: Sequence[Token], start: str, *, whole: bool = True, kinds: Kinds | None = None
) -> TokenizedLine:
    """The first reading that is a sentence, or else the one that gets furthest. Keywords are tried before names.

    Without `whole`, the beginning of a sentence is enough.
    """
    automaton = _Automaton(parser, start)
    # A depth-first search. `taken` is a linked list of the tokens so far, the last one first.
    waiting: list[tuple[int, _Stack, Any]] = [(0, automaton.beginning, None)]
    seen: set[tuple[int, _Stack]] = set()
    furthest = 0
    best = None
    while waiting:
        index, stack, taken = waiting.pop()
        if index > furthest:
            furthest = index
            best = taken
        if index == len(tokens):
            if not whole or automaton.after(stack, END):
                best = taken
                break
        elif (index, stack) not in seen:
            seen.add((index, stack))
            names_a_zone = taken is not None and taken[0].type == "ZONE"
            # `kill zone random` kills a node called zone, and another one.
            if names_a_zone and tokens[index] in RESERVED:
                continue
            ways = list(_ways(automaton, stack, tokens, index))
            if tokens[index] in verbs_of_plugins():
                ways = _with_plugins(ways, automaton, stack, tokens[: index + 1], kinds or {})
            waiting += [(index + 1, after, (token, taken)) for token, after in reversed(ways)]
    fitting = []
    while best is not None:
        token, best = best
        fitting.append(token)
    return TokenizedLine([*reversed(fitting), *tokens[furthest:]], furthest)


def _ways(automaton: _Automaton, stack: _Stack, tokens: Sequence[Token], index: int) -> Iterator[tuple[Token, _Stack]]:
    """The meanings that a token can have here, each with the parser's stack after it."""
    token = tokens[index]
    if as_lexed := automaton.after(stack, token.type):
        yield token, as_lexed
        if token.type in ("NAME", "STRING") or token in RESERVED:
            return
    word = token[1:-1] if token.type == "STRING" else str(token)
    if not NAME.fullmatch(word):
        return
    # After `raft:`, any name is a verb in the system's own words. `raft: put x` must stay a `put` that lacks its value.
    is_verb = as_lexed and index > 0 and tokens[index - 1].type == "COLON"
    if is_verb and not any(word in system.requests.commands for system in plugins()):
        return
    if as_name := automaton.after(stack, "NAME"):
        yield token.update("NAME", word), as_name


def _with_plugins(
    usual: list[tuple[Token, _Stack]], automaton: _Automaton, stack: _Stack, tokens: Sequence[Token], kinds: Kinds
) -> list[tuple[Token, _Stack]]:
    """The `usual` meanings of the last token, and those as the verb of a plug-in."""
    *before, token = tokens
    service = before[-2].strip('"') if len(before) > 1 and before[-1].type == "COLON" else ""
    ways = []
    for terminal in terminals_of_verb(str(token), token.type, service, kinds):
        if terminal == token.type:
            ways += usual
        elif after := automaton.after(stack, terminal):
            ways.append((token.update(terminal), after))
    return ways


class _Automaton:
    """Runs the parser's tables without building a tree, so that a reading can be tried and dropped."""

    def __init__(self, parser: Lark, start: str) -> None:
        tables = parser.parse_interactive("", start=start).parser_state.parse_conf
        self._actions = tables.states
        self._final = tables.end_state
        self.beginning: _Stack = (tables.start_state,)

    def after(self, stack: _Stack, terminal: str) -> _Stack:
        """The stack after one more token; empty if the token does not fit."""
        while len(stack) < TALLEST and terminal in self._actions[stack[-1]]:
            action, target = self._actions[stack[-1]][terminal]
            if action is Shift:
                return (*stack, target)
            stack = stack[: len(stack) - len(target.expansion)]
            stack = (*stack, self._actions[stack[-1]][target.origin.name][1])
            if terminal == END and stack[-1] == self._final:
                return stack
        return ()
