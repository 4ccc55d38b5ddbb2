"""Parses text into values, and explains syntax errors.

The grammar is `language.lark`. An error states the place, line, column and the nearest valid word. A line that it
refuses may still have only one meaning; see `spellings`. The parser is built when the first line is read.
"""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import replace
from difflib import SequenceMatcher
from functools import lru_cache
from itertools import pairwise
from typing import Any, Literal

from lark import Lark, Token, Tree
from lark.exceptions import UnexpectedCharacters, UnexpectedInput, UnexpectedToken, VisitError

from playground.io.errors import BadInput, closest, did_you_mean, nearest, valid_values
from playground.io.escaping import brief
from playground.io.problems import Problem, problem_of
from playground.session.language.build import Builder
from playground.session.language.conditions import Condition
from playground.session.language.keywords import NAME, RESERVED, TokenizedLine, read
from playground.session.language.names import IT, Names, kinds_in, typo_of
from playground.session.language.namesakes import verbs_of_plugins
from playground.session.language.parser_tables import load_parser
from playground.session.language.steps import Step
from playground.session.language.table import STEPS, language
from playground.session.language.values import Command
from playground.session.language.words import GrammarError
from playground.session.plugin.catalogue import all_forms, cached_per_language

WORDS = {
    "NAME": "a name",
    "STRING": "a quoted string",
    "PATH": "a path",
    "ZNODE": "a path like /a",
    "INTEGER": "an integer",
    "FLOAT": "a number",
    "DURATION": "a duration like 200ms",
    "SIGNED_DURATION": "an offset like +200ms",
    "PPM": "a clock rate like +500ppm",
    "PERCENT": "a percentage like 20%",
    "RATE": "a bandwidth like 10kB/s",
    "SIZE": "a size like 64kB",
    "MESSAGE": "a message number like #48",
    "ARROW": '"->" or "--"',
    "COMPARISON": "a comparison like ==",
}
"""Descriptions in error messages for terminals without a fixed text. Systems add theirs by `Forms.terminals`."""

LONGEST_SENTENCE = 65_536
"""The maximum length of a sentence in characters; parsing can take a kilobyte of memory for each. What is within
quotes does not count, so that a recording can hold any value that a test has written."""

LONGEST_WORD = LONGEST_SENTENCE - 500
"""The maximum length of a key or path without quotes. It leaves room for the rest of a request."""

_QUOTED = re.compile(r'"(?:\\.|[^"\\\n])*+"?')

SHORT_SENTENCE = 120
"""The maximum length of a sentence whose syntax tree is kept for the next time."""

LONGEST_GUESS = 200
"""The most characters of a line that an error message suggests."""

DEEPEST = 50
"""The maximum nesting of parentheses and of prefixes such as `not`."""

_WITH_COMMA = re.compile(r"(?<![\w.,])\d{1,3},\d{3}(?:us|ms|s|min|h|%|[kMG]?B|(?![\w.,]))")

MANY = 5
"""From this number of alternatives on, an error message does not list them."""


@cached_per_language
def parser() -> Lark:
    """The parser of commands, steps and conditions."""
    return load_parser()


@cached_per_language
def keywords() -> frozenset[str]:
    """The words of the grammar. All but those in `RESERVED` are names as well."""
    return frozenset(word for word in literals().values() if NAME.fullmatch(word))


def is_bare(text: str) -> bool:
    """Whether `text` can be written as a key without quotes."""
    return len(text) <= LONGEST_WORD and bool(NAME.fullmatch(text)) and text not in RESERVED


@cached_per_language
def literals() -> dict[str, str]:
    """The fixed text of each terminal that has one, by the terminal's name in the grammar."""
    return {terminal.name: terminal.pattern.value for terminal in parser().terminals if terminal.pattern.type == "str"}


def parse(text: str, where: str = "console", line: int = 1, names: Names | None = None) -> Command:
    """Parse one command. With `names`, nodes and services must be among them. Raises BadInput."""
    command: Command = _parse(text, "command", where, line, names)
    return command


def parse_step(text: str, where: str = "console", line: int = 1, names: Names | None = None) -> Step:
    """Parse one step of a scenario. Raises BadInput."""
    step: Step = _parse(text, "step", where, line, names)
    return step


def parse_condition(text: str, where: str = "console", line: int = 1, names: Names | None = None) -> Condition:
    """Parse one condition. Raises BadInput."""
    condition: Condition = _parse(text, "condition", where, line, names)
    return condition


def _parse(text: str, start: str, where: str, line: int, names: Names | None):  # type: ignore[no-untyped-def]
    if len(text) > LONGEST_SENTENCE:
        if len(_QUOTED.sub('""', text)) <= LONGEST_SENTENCE:
            with suppress(UnexpectedInput, GrammarError):  # It would take too long to explain a mistake in it.
                return _built(text, start, names)
        fact = f"the line is too long ({len(text)} characters; the limit is {LONGEST_SENTENCE})"
        raise BadInput(Problem(fact, place=f"{where}, line {line}: ").message)
    try:
        return _as_meant(text, start, names)
    except UnexpectedInput as error:
        column, problem = _explain(error, text, start, names)
    except GrammarError as error:
        column = error.column
        problem = problem_of(error.sentence)
    if (amount := _WITH_COMMA.search(text)) and amount.start() < column <= amount.end():
        raise BadInput(replace(_comma(amount), place=f"{where}, line {line}, column {amount.start() + 1}: ").message)
    if guess := _respelt(text, start, names, "guess"):
        meant = brief(" ".join(guess.split()), LONGEST_GUESS)
        first_clause = re.split("; |, as in ", problem.fact)[0]
        problem = replace(problem, fact=first_clause, hint=f"; did you mean: {meant}", meant_line=meant)
    raise BadInput(replace(problem, place=f"{where}, line {line}, column {column}: ").message)


def _built(text: str, start: str, names: Names | None) -> Any:
    """The value of a line as it is written. Raises UnexpectedInput or GrammarError."""
    if len(text) > SHORT_SENTENCE or _depends_on_the_cluster(text):
        return _value_of(_tree(text, start, names), names)
    return _value_of(_remembered_tree(parser(), text, start), names)


def _depends_on_the_cluster(text: str) -> bool:
    """Whether the line may have a plug-in's verb that is also a keyword of the built-in language."""
    return any(word in keywords() and word in re.findall(r"[\w-]+", text) for word in verbs_of_plugins())


def _value_of(tree: Tree[Token], names: Names | None) -> Any:
    try:
        return Builder(names).transform(tree)
    except VisitError as error:
        raise error.orig_exc from None


def _as_meant(text: str, start: str, names: Names | None) -> Any:
    """The value of a line, also if it is spelt in another way that has only one meaning."""
    try:
        return _built(text, start, names)
    except (UnexpectedInput, GrammarError) as mistake:
        if isinstance(mistake, GrammarError) and _depends_on_the_cluster(text):
            raise  # Spelt otherwise, a command that a plug-in refuses might become the built-in one.
        meant = _respelt(text, start, names, "certain") or _respelt(text, start, None, "syntax")
        if meant is None:
            raise
    try:
        return _built(meant, start, names)
    except GrammarError as error:  # The spelling was not the only mistake.
        word = meant[error.column - 1 :].partition(" ")[0].strip('"')
        error.column = text.find(word) + 1 or 1
        raise


def _respelt(text: str, start: str, names: Names | None, goal: Literal["syntax", "certain", "guess"]) -> str | None:
    """The line in the language's own spelling. For the goal `syntax`, it may still have an invalid name or amount."""
    from playground.session.language.spellings import CERTAIN, GUESSES, respell

    # The rules recognise a condition by its step.
    prefix = "expect " if start == "condition" else ""

    def stuck_at(line: str) -> int | None:
        if not line.startswith(prefix):
            return 0
        own = line.removeprefix(prefix)
        try:
            tree = _tree(own, start, names)
            _refuse_added_keywords_as_names(tree, own, text)
            if goal != "syntax":
                _value_of(tree, names)
        except (UnexpectedInput, GrammarError) as error:
            has_ended = isinstance(error, UnexpectedToken) and error.token.type == "$END"
            return len(line) if has_ended else len(prefix) + error.column - 1
        return None

    spellings = (*CERTAIN, *GUESSES) if goal == "guess" else CERTAIN
    found = respell(prefix + text, stuck_at, spellings)
    return found and found.removeprefix(prefix)


def _refuse_added_keywords_as_names(tree: Tree[Token], respelt: str, typed: str) -> None:
    """A rule that writes a keyword means the keyword. Otherwise `kill n1, n2` would name a node called `then`."""
    for token in tree.scan_values(lambda leaf: isinstance(leaf, Token) and leaf.type == "NAME"):
        if token in keywords() and _is_added(token, respelt, typed):
            raise GrammarError(token, f'unexpected "{token}"')


def _is_added(word: Token, respelt: str, typed: str) -> bool:
    """Whether a rule has written this word of `respelt`. The same word may have been typed in another place."""
    old, new, earlier = (re.findall(r"[\w-]+", text.lower()) for text in (typed, respelt, respelt[: word.start_pos]))
    if new.count(word) <= old.count(word):
        return False
    kept = SequenceMatcher(None, old, new, autojunk=False).get_matching_blocks()
    return not any(start <= len(earlier) < start + size for _, start, size in kept)


@lru_cache(maxsize=4_096)
def _remembered_tree(_: Lark, text: str, start: str) -> Tree[Token]:
    """Replays, sweeps and shrinking read the same lines again and again. The parser is only a part of the key."""
    return _tree(text, start)


def _tree(text: str, start: str, names: Names | None = None) -> Tree[Token]:
    """Parse `text`, and refuse trees so deeply nested that recursive visitors would overflow the stack."""
    if _depends_on_the_cluster(text):
        tree = _tree_with_names(text, start, names)
    else:
        try:
            tree = parser().parse(text, start=start)
        except UnexpectedToken:
            tree = _tree_with_names(text, start, names)
    level: list[Tree[Token]] = [tree]
    for _ in range(DEEPEST):
        level = [child for subtree in level for child in subtree.children if isinstance(child, Tree)]
        if not level:
            return tree
    raise GrammarError(Token("", "", column=1), f"the expression is nested too deeply; the limit is {DEEPEST} levels")


def _tree_with_names(text: str, start: str, names: Names | None) -> Tree[Token]:
    """Parse a line in which some keywords may be names."""
    tokens, unreadable = lexed(text)
    interactive = parser().parse_interactive("", start=start)
    try:
        for token in read(parser(), tokens, start, whole=unreadable is None, kinds=kinds_in(names)).tokens:
            interactive.feed_token(token)
        if unreadable is not None:
            raise unreadable
        tree: Tree[Token] = interactive.feed_eof(tokens[-1] if tokens else None)  # type: ignore[no-untyped-call]
    except UnexpectedToken as error:
        error.interactive_parser = interactive  # `error.accepts` asks it what would have fitted.
        raise
    return tree


def lexed(text: str) -> tuple[list[Token], UnexpectedCharacters | None]:
    """The tokens, up to the first character that begins none, and the error for that character."""
    tokens: list[Token] = []
    try:
        tokens.extend(parser().parse_interactive(text, start="command").lexer_thread.lex(None))  # type: ignore[no-untyped-call]
    except UnexpectedCharacters as error:
        return tokens, error
    return tokens, None


# ---------------------------------------------------------------- what was wrong


def _explain(error: UnexpectedInput, text: str, start: str, names: Names | None) -> tuple[int, Problem]:
    """The column (1-based), and what is wrong there."""
    match error:
        case UnexpectedToken():
            reading = read(parser(), lexed(text)[0], start, kinds=kinds_in(names))
            column, problem = _unexpected(error, reading, text, names)
            return column, replace(problem, hint=problem.hint + _quoting_hint(reading, text, start, names))
        case UnexpectedCharacters():
            return error.column, _unreadable(text[error.column - 1 :])
        case _:
            return max(error.column, 1), Problem("invalid syntax")


def _comma(amount: re.Match[str]) -> Problem:
    """In some countries the comma groups thousands, and in others it is the decimal point, so nothing is guessed."""
    either = " or ".join(amount[0].replace(",", sign) for sign in ("", "."))
    return Problem(f'the comma in "{amount[0]}" is ambiguous; write {either}', kind="comma")


def _unreadable(rest: str) -> Problem:
    """Explain text at which no token begins."""
    quantity = re.match(r"[+-]?\d[\w.%]*", rest)
    if quantity:
        return Problem(
            f'invalid number or unit "{brief(quantity[0])}"; expected a value such as 3, 1.5s, 200ms, 20% or 64kB',
            noun="amount",
        )
    if rest.startswith('"'):
        return Problem("the closing quotation mark is missing")
    return Problem(f"unexpected character {rest[0]!r}", kind="unreadable")


def _unexpected(error: UnexpectedToken, reading: TokenizedLine, text: str, names: Names | None) -> tuple[int, Problem]:
    """Report the misplaced word: the unexpected token, or a misspelt keyword before it that was read as a name."""
    token = error.token
    ended = error.token.type == "$END"
    before = reading.tokens[reading.fitting - 1] if reading.fitting else None
    expected = set(error.accepts or error.expected)
    words = [literals()[terminal] for terminal in sorted(expected) if terminal in literals()]
    if before is None and ended:
        return 1, Problem("the command is empty; expected a command such as kill or cut")
    if before is not None and before.type == "NAME" and expected == {"COLON"}:
        return before.column or 1, _no_verb(before)
    if sentence := _lacks_unit(token, expected) or _wrong_flag(token, before, expected, text):
        return token.column or len(text.rstrip()) + 1, problem_of(sentence)
    # The name before a missing command is an argument, however much it resembles a verb.
    suspects = (token,) if ended and "KILL" in expected else (token, before)
    blamed = next((suspect for suspect in suspects if _misspelt(suspect, words)), None)
    if blamed is not None:
        meant = closest(blamed, words)
        return blamed.column or 1, replace(_misfit(blamed, "", did_you_mean(meant)), meant_word=meant)
    if (early := token if token == "on" else _client_too_early(reading, names)) is not None:
        return early.column or 1, Problem('"on CLIENT" must come last in a request', ', as in "put x 1 on c1"')
    is_stranger = before is not None and before.type == "NAME" and names and before not in (*names.nodes, IT)
    if ended and before is not None and is_stranger and "STRING" not in expected:  # Or else a value is missing.
        return before.column or 1, _misfit(before, f"; expected {_listed(expected)}", _example(text))
    if ended:
        return len(text.rstrip()) + 1, Problem(
            f"unexpected end of line; expected {_listed(expected)}", _example(text), "syntax"
        )
    return token.column or 1, _misfit(token, f"; expected {_listed(expected)}", _example(text))


def _misfit(token: Token, more: str, hint: str) -> Problem:
    return Problem(f'unexpected "{brief(token)}"{more}', hint, "syntax", word=brief(token))


UNITS = {
    "DURATION": "{0}ms, {0}s or {0}min",
    "SIGNED_DURATION": "{0}ms, {0}s or {0}min",
    "PERCENT": "{0}%",
    "RATE": "{0}kB/s or {0}MB/s",
    "SIZE": "{0}kB or {0}MB",
    "PPM": "{0}ppm",
}
"""How a plain number becomes each kind of amount."""


def _lacks_unit(token: Token, expected: set[str]) -> str:
    """Explain a number where an amount is expected; empty for other mistakes."""
    forms = [form for kind, form in UNITS.items() if kind in expected]
    if token.type not in ("INTEGER", "FLOAT") or not forms:
        return ""
    if forms[0] == UNITS["PERCENT"]:  # 0.3 may mean 30%, so 0.3% is not suggested.
        return f"expected a percentage, not {brief(token)}"
    if token.startswith("-") and "DURATION" in expected and "SIGNED_DURATION" not in expected:
        return f"expected a non-negative duration such as 200ms, not {brief(token)}"
    return f"{brief(token)} needs a unit ({forms[0].format(brief(token))})"


def _wrong_flag(token: Token, before: Token | None, expected: set[str], text: str) -> str:
    """Explain an unknown flag, or one without its value; empty for other mistakes."""
    here = _flags(expected)
    if before is not None and before.startswith("--") and before.type != "ARROW":
        values = _flags({before.type}).get(str(before), ())
        return f"{before} needs a value{f', such as {values[0]}' if values else ''}"
    found = re.match(r"--[a-z][a-z-]*", text[token.start_pos or 0 :]) if token.type == "ARROW" else None
    if found is None or not here:
        return ""
    if values := here.get(found[0], ()):
        return f"{found[0]} needs a value, such as {values[0]}"
    # The dashes and one shared letter would make `--r` look similar to `--quorum`.
    candidates = [flag for flag in here if len(flag) > len("--r") or found[0].startswith(flag)]
    hint = nearest(found[0], candidates) or valid_values(here, "flags")
    return f"unknown flag {found[0]}{hint}"


def _flags(terminals: set[str]) -> dict[str, tuple[str, ...]]:
    """The flags that these terminals of the grammar stand for, each with examples of its value."""
    found: dict[str, tuple[str, ...]] = {}
    for system in all_forms().values():
        for flags in (flag_set for terminal, flag_set in system.flags.items() if terminal in terminals):
            examples = (example.partition(" ") for behind in flags.behind.values() for example in behind)
            found.update({flag: (value,) if value else () for flag, _, value in examples} | dict(flags.amounts))
    return found


def _client_too_early(reading: TokenizedLine, names: Names | None) -> Token | None:
    """An `on` that was read as a key or value, although the name of a node follows it."""
    pairs = pairwise(reading.tokens[: reading.fitting + 1])
    nodes = names.nodes if names else ()
    return next((on for on, client in pairs if on == "on" and on.type == "NAME" and client in nodes), None)


def _quoting_hint(reading: TokenizedLine, text: str, start: str, names: Names | None) -> str:
    """Advise quotes if the line is right with the last reserved word before the mistake in quotes; empty if not."""
    last = next((word for word in reversed(reading.tokens[: reading.fitting]) if word in RESERVED), None)
    if last is None or last.type == "NAME":
        return ""
    try:
        Builder(names).transform(_tree(f'{text[: last.start_pos]}"{last}"{text[last.end_pos :]}', start))
    except (UnexpectedInput, VisitError, GrammarError):
        return ""
    return f'; {last} is a reserved word, so quote it to use it as a name: "{last}"'


def _misspelt(token: Token | None, words: list[str]) -> bool:
    """Whether a token read as a name resembles one of `words`. Short names (n1, x) resemble too many."""
    return (
        token is not None
        and token.type == "NAME"
        and len(token) > 2
        and token not in words
        and bool(nearest(token, words))
    )


def _no_verb(token: Token) -> Problem:
    """Explain a name at the start of a command: only a service can stand there, and the colon is missing."""
    words = sorted({form.verb for form in (*language().commands, *STEPS)})
    if simple := next((form for form in language().commands if form.form.startswith(f"SERVICE: {token} ")), None):
        return Problem(f'"{token}" must be prefixed with a service name', f', as in "{simple.example}"')
    if token in words:
        return Problem(f'"{token}" is a scenario step, not a command', "", "unknown", "command", str(token))
    meant = typo_of(token, words)
    hint = did_you_mean(meant) or '; type "help" for a list of commands'
    return Problem(f'unknown command "{brief(token)}"', hint, "unknown", "command", brief(token), meant_word=meant)


def _listed(expected: set[str]) -> str:
    fixed = [literals()[terminal] for terminal in sorted(expected) if terminal in literals()]
    verbs = [word for word in fixed if any(word == form.verb for form in language().commands)]
    words = [f'"{word}"' for word in fixed if word not in verbs or len(verbs) < MANY]
    described = WORDS | {name: text for own in all_forms().values() for name, text in own.terminals.items()}
    if "FLOAT" in expected:  # "A number" includes integers.
        expected = expected - {"INTEGER"}
    if "PATH" in expected:
        expected = expected - {"ZNODE"}
    open_ = [described[terminal] for terminal in sorted(expected) if terminal in described]
    every = open_ + words + (["a command"] if len(verbs) >= MANY else [])
    every += ["the end of the line"] if "$END" in expected else []
    return " or ".join([", ".join(every[:-1]), every[-1]] if len(every) > 1 else every)


def _example(text: str) -> str:
    """A valid example that begins with the same verb, and has the same keyword after it if possible."""
    verb, *rest = text.split(maxsplit=2)
    examples = [form.example for form in (*language().commands, *STEPS) if form.verb == verb]
    found = max(
        examples, key=lambda example: bool(rest) and rest[0] in keywords() and rest[0] in example.split(), default=""
    )
    return f', as in "{found}"' if found else ""
