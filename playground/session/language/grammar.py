"""Parses one line of the command language, and explains what is wrong with an invalid line.

The entry points are `parse`, `parse_step` and `parse_condition`. A line passes through up to four stages:

1. Lark parses it with the grammar in `language.lark`. If that fails, `keywords.read` retries with some keywords treated
   as names, as in `put start 1`. The parser is loaded when the first line is read.
2. `Builder` converts the parse tree into a value.
3. If either stage rejects the line, it is *respelled*: the rules in `spellings` rewrite it into valid syntax. The
   result is accepted if it is the only possible meaning, and is otherwise offered as a suggestion.
4. A line that is still invalid raises BadInput with its source, line number and column, and a hint where possible.

Throughout, `start` is the grammar rule to parse ("command", "step" or "condition"), and `names` holds the names that
exist in the cluster, or is None if they are unknown. A *terminal* is a token type of the grammar, such as NAME.
"""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import replace
from difflib import SequenceMatcher
from functools import lru_cache
from itertools import chain, pairwise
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
"""How error messages describe the terminals that have no fixed text. Systems add their own in `Forms.terminals`."""

LONGEST_SENTENCE = 65_536
"""The maximum length of a line, in characters. Parsing can take a kilobyte of memory per character.

Quoted text does not count, so that a recording can hold any value that a test has written.
"""

LONGEST_WORD = LONGEST_SENTENCE - 500
"""The maximum length of a key or path without quotes. It leaves room for the rest of a request."""

_QUOTED = re.compile(r'"(?:\\.|[^"\\\n])*+"?')
"""Matches a quoted string, even if its closing quote is missing."""

SHORT_SENTENCE = 120
"""The maximum length of a line whose parse tree is cached."""

LONGEST_GUESS = 200
"""The maximum length of a corrected line that an error message suggests."""

DEEPEST = 50
"""The maximum nesting of parentheses and of prefixes such as `not`."""

_AMOUNT_WITH_COMMA = re.compile(r"(?<![\w.,])\d{1,3},\d{3}(?:us|ms|s|min|h|%|[kMG]?B|(?![\w.,]))")
"""Matches an amount such as `1,500ms`."""

MIN_VERBS_TO_ABBREVIATE = 5
"""If at least this many verbs are valid at some point, an error message says "a command" instead of listing them."""


@cached_per_language
def parser() -> Lark:
    """Return the Lark parser for commands, steps and conditions."""
    return load_parser()


@cached_per_language
def keywords() -> frozenset[str]:
    """Return the keywords of the grammar. All except those in `RESERVED` can also be used as names."""
    return frozenset(word for word in literals().values() if NAME.fullmatch(word))


def is_bare(text: str) -> bool:
    """Return whether `text` can be written as a key without quotes."""
    return len(text) <= LONGEST_WORD and bool(NAME.fullmatch(text)) and text not in RESERVED


@cached_per_language
def literals() -> dict[str, str]:
    """Return the fixed text of each terminal that has one, by the terminal's name in the grammar."""
    return {terminal.name: terminal.pattern.value for terminal in parser().terminals if terminal.pattern.type == "str"}


def parse(text: str, where: str = "console", line: int = 1, names: Names | None = None) -> Command:
    """Parse one command. Raises BadInput if it is invalid.

    `where` and `line` identify the source of the text in error messages. If `names` is given, every node and service
    that the command mentions must be among them.
    """
    command: Command = _parse(text, "command", where, line, names)
    return command


def parse_step(text: str, where: str = "console", line: int = 1, names: Names | None = None) -> Step:
    """Parse one step of a scenario. The arguments and errors are those of `parse`."""
    step: Step = _parse(text, "step", where, line, names)
    return step


def parse_condition(text: str, where: str = "console", line: int = 1, names: Names | None = None) -> Condition:
    """Parse one condition. The arguments and errors are those of `parse`."""
    condition: Condition = _parse(text, "condition", where, line, names)
    return condition


def _parse(text: str, start: str, where: str, line: int, names: Names | None) -> Any:
    """Return the value of a line, or raise BadInput with an explanation."""
    if len(text) > LONGEST_SENTENCE:
        return _parse_long_line(text, start, f"{where}, line {line}: ", names)

    try:
        return _parse_leniently(text, start, names)
    except UnexpectedInput as error:
        column, problem = _explain(error, text, start, names)
    except GrammarError as error:
        column = error.column
        problem = problem_of(error.sentence)

    amount = _AMOUNT_WITH_COMMA.search(text)
    if amount and amount.start() < column <= amount.end():
        column = amount.start() + 1
        problem = _explain_comma(amount)
    elif guess := _respell(text, start, names, "guess"):
        problem = _with_suggestion(problem, guess)
    raise BadInput(replace(problem, place=f"{where}, line {line}, column {column}: ").message)


def _parse_long_line(text: str, start: str, place: str, names: Names | None) -> Any:
    """Parse a line that exceeds `LONGEST_SENTENCE`, which is allowed only if the excess is within quotes."""
    if len(_QUOTED.sub('""', text)) <= LONGEST_SENTENCE:
        # Explaining an error in such a line would take too long, so it is reported as too long instead.
        with suppress(UnexpectedInput, GrammarError):
            return _parse_exactly(text, start, names)
    fact = f"the line is too long ({len(text)} characters; the limit is {LONGEST_SENTENCE})"
    raise BadInput(Problem(fact, place=place).message)


def _with_suggestion(problem: Problem, corrected_line: str) -> Problem:
    """Return the problem with its advice replaced by "did you mean" and the corrected line."""
    suggestion = brief(" ".join(corrected_line.split()), LONGEST_GUESS)
    first_clause = re.split("; |, as in ", problem.fact)[0]
    return replace(problem, fact=first_clause, hint=f"; did you mean: {suggestion}", meant_line=suggestion)


def _parse_exactly(text: str, start: str, names: Names | None) -> Any:
    """Return the value of a line without respelling it. Raises UnexpectedInput or GrammarError."""
    if len(text) > SHORT_SENTENCE or _may_use_plugin_verb(text):
        tree = _parse_tree(text, start, names)
    else:
        tree = _cached_tree(parser(), text, start)
    return _build_value(tree, names)


def _may_use_plugin_verb(text: str) -> bool:
    """Return whether the line contains a plug-in's verb that is also a keyword.

    The parse tree of such a line depends on the services of the cluster, so it cannot be cached.
    """
    return any(word in keywords() and word in _split_words(text) for word in verbs_of_plugins())


def _build_value(tree: Tree[Token], names: Names | None) -> Any:
    """Convert a parse tree into a value, unwrapping any exception that Lark has wrapped."""
    try:
        return Builder(names).transform(tree)
    except VisitError as error:
        raise error.orig_exc from None


def _parse_leniently(text: str, start: str, names: Names | None) -> Any:
    """Return the value of a line, accepting other spellings that have only one possible meaning."""
    try:
        return _parse_exactly(text, start, names)
    except (UnexpectedInput, GrammarError) as error:
        if isinstance(error, GrammarError) and _may_use_plugin_verb(text):
            raise  # Respelling could turn a command that a plug-in rejects into the built-in command.
        respelled = _respell(text, start, names, "certain") or _respell(text, start, None, "syntax")
        if respelled is None:
            raise

    try:
        return _parse_exactly(respelled, start, names)
    except GrammarError as error:
        # The spelling was not the only error. Point at the offending word in the line as it was typed.
        word = respelled[error.column - 1 :].partition(" ")[0].strip('"')
        error.column = max(text.find(word), 0) + 1
        raise


def _respell(text: str, start: str, names: Names | None, goal: Literal["syntax", "certain", "guess"]) -> str | None:
    """Rewrite an invalid line into valid syntax. Return None if the spelling rules cannot do that.

    The goal "certain" uses only unambiguous rules. So does "syntax", but its result may still have an invalid name or
    amount. The goal "guess" also uses the rules whose result is only a suggestion.
    """
    from playground.session.language.spellings import CERTAIN, GUESSES, respell

    # The spelling rules recognize a condition only as part of a step.
    prefix = "expect " if start == "condition" else ""

    def find_error_offset(candidate: str) -> int | None:
        """Return the offset of the first error in a rewritten line, or None if the line is valid."""
        if not candidate.startswith(prefix):
            return 0
        unprefixed = candidate.removeprefix(prefix)
        try:
            tree = _parse_tree(unprefixed, start, names)
            _reject_added_keywords_as_names(tree, unprefixed, text)
            if goal != "syntax":
                _build_value(tree, names)
        except (UnexpectedInput, GrammarError) as error:
            if isinstance(error, UnexpectedToken) and error.token.type == "$END":
                return len(candidate)
            return len(prefix) + error.column - 1
        return None

    rules = (*CERTAIN, *GUESSES) if goal == "guess" else CERTAIN
    respelled = respell(prefix + text, find_error_offset, rules)
    if respelled is None:
        return None
    return respelled.removeprefix(prefix)


def _reject_added_keywords_as_names(tree: Tree[Token], respelled: str, typed: str) -> None:
    """Raise GrammarError if a keyword that a spelling rule inserted was parsed as a name.

    Without this check, `kill n1, n2` could be respelled into a command that kills a node called `then`.
    """
    name_tokens = tree.scan_values(lambda leaf: isinstance(leaf, Token) and leaf.type == "NAME")
    for token in name_tokens:
        if token in keywords() and _was_added_by_respelling(token, respelled, typed):
            raise GrammarError(token, f'unexpected "{token}"')


def _was_added_by_respelling(token: Token, respelled: str, typed: str) -> bool:
    """Return whether this token of `respelled` was inserted by a spelling rule."""
    typed_words = _split_words(typed.lower())
    respelled_words = _split_words(respelled.lower())
    if respelled_words.count(token) <= typed_words.count(token):
        return False

    # The same word may also have been typed elsewhere in the line, so the position decides.
    position = len(_split_words(respelled[: token.start_pos].lower()))
    unchanged_blocks = SequenceMatcher(None, typed_words, respelled_words, autojunk=False).get_matching_blocks()
    return not any(start <= position < start + size for _, start, size in unchanged_blocks)


def _split_words(text: str) -> list[str]:
    """Return the words of a text. A hyphen does not end a word."""
    return re.findall(r"[\w-]+", text)


@lru_cache(maxsize=4_096)
def _cached_tree(_: Lark, text: str, start: str) -> Tree[Token]:
    """Return the parse tree of a line from a cache, because replays, sweeps and shrinking repeat the same lines.

    The parser argument is only part of the cache key: it changes with the plug-ins in use.
    """
    return _parse_tree(text, start)


def _parse_tree(text: str, start: str, names: Names | None = None) -> Tree[Token]:
    """Return the parse tree of a line. Raises UnexpectedInput, or GrammarError if the line is nested too deeply."""
    if _may_use_plugin_verb(text):
        tree = _parse_tree_with_keywords_as_names(text, start, names)
    else:
        try:
            tree = parser().parse(text, start=start)
        except UnexpectedToken:
            tree = _parse_tree_with_keywords_as_names(text, start, names)
    _check_depth(tree)
    return tree


def _check_depth(tree: Tree[Token]) -> None:
    """Raise GrammarError if the tree is deeper than `DEEPEST`, before a recursive visitor can overflow the stack."""
    level = [tree]
    for _ in range(DEEPEST):
        next_level: list[Tree[Token]] = []
        for subtree in level:
            next_level += [child for child in subtree.children if isinstance(child, Tree)]
        if not next_level:
            return
        level = next_level
    raise GrammarError(Token("", "", column=1), f"the expression is nested too deeply; the limit is {DEEPEST} levels")


def _parse_tree_with_keywords_as_names(text: str, start: str, names: Names | None) -> Tree[Token]:
    """Return the parse tree of a line in which some keywords may be used as names."""
    tokens, lexer_error = lexed(text)
    last_token = tokens[-1] if tokens else None
    interactive = parser().parse_interactive("", start=start)
    try:
        tokenized = read(parser(), tokens, start, whole=lexer_error is None, kinds=kinds_in(names))
        for token in tokenized.tokens:
            interactive.feed_token(token)
        if lexer_error is not None:
            raise lexer_error
        tree: Tree[Token] = interactive.feed_eof(last_token)  # type: ignore[no-untyped-call]
    except UnexpectedToken as error:
        error.interactive_parser = interactive  # `error.accepts` needs the parser to list the valid tokens.
        raise
    return tree


def lexed(text: str) -> tuple[list[Token], UnexpectedCharacters | None]:
    """Split a line into tokens, and return them with the lexer's error, or with None if there was no error.

    After an error, the list holds the tokens before the offending character.
    """
    tokens: list[Token] = []
    try:
        tokens.extend(parser().parse_interactive(text, start="command").lexer_thread.lex(None))  # type: ignore[no-untyped-call]
    except UnexpectedCharacters as error:
        return tokens, error
    return tokens, None


# ---------------------------------------------------------------- error messages


def _explain(error: UnexpectedInput, text: str, start: str, names: Names | None) -> tuple[int, Problem]:
    """Return the 1-based column of a syntax error, and its explanation."""
    match error:
        case UnexpectedToken():
            tokens, _ = lexed(text)
            tokenized = read(parser(), tokens, start, kinds=kinds_in(names))
            column, problem = _explain_unexpected_token(error, tokenized, text, names)
            hint = problem.hint + _quoting_hint(tokenized, text, start, names)
            return column, replace(problem, hint=hint)
        case UnexpectedCharacters():
            return error.column, _explain_unreadable(text[error.column - 1 :])
        case _:
            return max(error.column, 1), Problem("invalid syntax")


def _explain_comma(amount: re.Match[str]) -> Problem:
    """Explain a comma in a number. It separates thousands in some countries and decimals in others, so offer both."""
    alternatives = " or ".join(amount[0].replace(",", separator) for separator in ("", "."))
    return Problem(f'the comma in "{amount[0]}" is ambiguous; write {alternatives}', kind="comma")


def _explain_unreadable(rest: str) -> Problem:
    """Explain a lexer error. `rest` is the line from the first character that does not start a token."""
    quantity = re.match(r"[+-]?\d[\w.%]*", rest)
    if quantity:
        return Problem(
            f'invalid number or unit "{brief(quantity[0])}"; expected a value such as 3, 1.5s, 200ms, 20% or 64kB',
            noun="amount",
        )
    if rest.startswith('"'):
        return Problem("the closing quotation mark is missing")
    return Problem(f"unexpected character {rest[0]!r}", kind="unreadable")


def _explain_unexpected_token(
    error: UnexpectedToken, tokenized: TokenizedLine, text: str, names: Names | None
) -> tuple[int, Problem]:
    """Return the column and the most specific explanation for a token that the grammar does not allow.

    The error may lie before that token, for example in a misspelled keyword that was read as a name.
    """
    token = error.token
    is_at_end = token.type == "$END"
    end_column = len(text.rstrip()) + 1
    previous = tokenized.tokens[tokenized.fitting - 1] if tokenized.fitting else None
    expected = set(error.accepts or error.expected)

    if previous is None and is_at_end:
        return 1, Problem("the command is empty; expected a command such as kill or cut")
    if previous is not None and previous.type == "NAME" and expected == {"COLON"}:
        return previous.column or 1, _explain_unknown_command(previous)

    explanation = _explain_missing_unit(token, expected) or _explain_invalid_flag(token, previous, expected, text)
    if explanation:
        return token.column or end_column, problem_of(explanation)

    # The name before a missing command is an argument, however much it resembles a verb.
    is_command_missing = is_at_end and "KILL" in expected
    suspects = (token,) if is_command_missing else (token, previous)
    expected_words = _literals_of(expected)
    for suspect in suspects:
        if suspect is not None and _is_misspelled_keyword(suspect, expected_words):
            keyword = closest(suspect, expected_words)
            problem = _unexpected_word(suspect, "", did_you_mean(keyword))
            return suspect.column or 1, replace(problem, meant_word=keyword)

    misplaced_on = token if token == "on" else _find_misplaced_on(tokenized, names)
    if misplaced_on is not None:
        problem = Problem('"on CLIENT" must come last in a request', ', as in "put x 1 on c1"')
        return misplaced_on.column or 1, problem

    expectation = f"; expected {_format_expected(expected)}"
    example = _example_hint(text)
    if not is_at_end:
        return token.column or 1, _unexpected_word(token, expectation, example)
    # If a string could follow, the last name is not at fault: a value is missing after it.
    if previous is not None and _is_name_of_no_node(previous, names) and "STRING" not in expected:
        return previous.column or 1, _unexpected_word(previous, expectation, example)
    return end_column, Problem(f"unexpected end of line{expectation}", example, "syntax")


def _is_name_of_no_node(token: Token, names: Names | None) -> bool:
    """Return whether the token is a name that is known not to refer to a node."""
    if token.type != "NAME" or not names:
        return False
    return token not in (*names.nodes, IT)


def _literals_of(terminals: set[str]) -> list[str]:
    """Return the fixed texts of those terminals that have one, ordered by the terminal's name."""
    return [literals()[terminal] for terminal in sorted(terminals) if terminal in literals()]


def _unexpected_word(token: Token, detail: str, hint: str) -> Problem:
    """Return the syntax problem `unexpected "WORD"`, followed by `detail` and `hint`."""
    return Problem(f'unexpected "{brief(token)}"{detail}', hint, "syntax", word=brief(token))


UNITS = {
    "DURATION": "{0}ms, {0}s or {0}min",
    "SIGNED_DURATION": "{0}ms, {0}s or {0}min",
    "PERCENT": "{0}%",
    "RATE": "{0}kB/s or {0}MB/s",
    "SIZE": "{0}kB or {0}MB",
    "PPM": "{0}ppm",
}
"""For each terminal that is an amount, a template that suggests units for a plain number."""


def _explain_missing_unit(token: Token, expected: set[str]) -> str:
    """Explain a plain number where an amount with a unit is expected. Return "" for any other error."""
    templates = [template for terminal, template in UNITS.items() if terminal in expected]
    if token.type not in ("INTEGER", "FLOAT") or not templates:
        return ""

    number = brief(token)
    if templates[0] == UNITS["PERCENT"]:  # 0.3 may mean 30%, so 0.3% is not suggested.
        return f"expected a percentage, not {number}"
    if token.startswith("-") and "DURATION" in expected and "SIGNED_DURATION" not in expected:
        return f"expected a non-negative duration such as 200ms, not {number}"
    with_units = templates[0].format(number)
    return f"{number} needs a unit ({with_units})"


def _explain_invalid_flag(token: Token, previous: Token | None, expected: set[str], text: str) -> str:
    """Explain an unknown flag, or a flag without its value. Return "" for any other error."""
    if previous is not None and previous.startswith("--") and previous.type != "ARROW":
        examples = _flag_examples({previous.type}).get(str(previous), ())
        if examples:
            return f"{previous} needs a value, such as {examples[0]}"
        return f"{previous} needs a value"

    # The lexer reads the dashes of a flag that it does not recognize as the arrow `--`.
    if token.type != "ARROW":
        return ""
    flag_match = re.match(r"--[a-z][a-z-]*", text[token.start_pos or 0 :])
    valid_flags = _flag_examples(expected)
    if flag_match is None or not valid_flags:
        return ""

    typed_flag = flag_match[0]
    if examples := valid_flags.get(typed_flag, ()):
        return f"{typed_flag} needs a value, such as {examples[0]}"

    # The dashes and one shared letter would make `--r` look similar to `--quorum`.
    candidates = [flag for flag in valid_flags if len(flag) > len("--r") or typed_flag.startswith(flag)]
    hint = nearest(typed_flag, candidates) or valid_values(valid_flags, "flags")
    return f"unknown flag {typed_flag}{hint}"


def _flag_examples(terminals: set[str]) -> dict[str, tuple[str, ...]]:
    """Return the flags that these terminals stand for, each with examples of its value (none if it takes no value)."""
    examples_by_flag: dict[str, tuple[str, ...]] = {}
    for system in all_forms().values():
        for terminal, flags in system.flags.items():
            if terminal not in terminals:
                continue
            for example in chain.from_iterable(flags.behind.values()):
                flag, _, value = example.partition(" ")
                examples_by_flag[flag] = (value,) if value else ()
            examples_by_flag.update(flags.amounts)
    return examples_by_flag


def _find_misplaced_on(tokenized: TokenizedLine, names: Names | None) -> Token | None:
    """Return an `on` that was read as a key or value although a node name follows it, or None if there is none."""
    nodes = names.nodes if names else ()
    for token, following in pairwise(tokenized.tokens[: tokenized.fitting + 1]):
        if token == "on" and token.type == "NAME" and following in nodes:
            return token
    return None


def _quoting_hint(tokenized: TokenizedLine, text: str, start: str, names: Names | None) -> str:
    """Advise quoting the last reserved word before the error, if that makes the line valid. Otherwise return ""."""
    accepted_tokens = tokenized.tokens[: tokenized.fitting]
    reserved = next((token for token in reversed(accepted_tokens) if token in RESERVED), None)
    if reserved is None or reserved.type == "NAME":
        return ""

    quoted_text = f'{text[: reserved.start_pos]}"{reserved}"{text[reserved.end_pos :]}'
    try:
        Builder(names).transform(_parse_tree(quoted_text, start))
    except (UnexpectedInput, VisitError, GrammarError):
        return ""
    return f'; {reserved} is a reserved word, so quote it to use it as a name: "{reserved}"'


def _is_misspelled_keyword(token: Token, expected_words: list[str]) -> bool:
    """Return whether a token that was read as a name resembles one of the expected words."""
    if token.type != "NAME" or token in expected_words:
        return False
    if len(token) <= 2:  # Short names, such as n1 and x, resemble too many words.
        return False
    return bool(nearest(token, expected_words))


def _explain_unknown_command(token: Token) -> Problem:
    """Explain a name at the start of a command. Only a service name is valid there, and no colon follows this one."""
    for form in language().commands:
        if form.form.startswith(f"SERVICE: {token} "):
            return Problem(f'"{token}" must be prefixed with a service name', f', as in "{form.example}"')

    verbs = sorted({form.verb for form in (*language().commands, *STEPS)})
    if token in verbs:
        return Problem(f'"{token}" is a scenario step, not a command', "", "unknown", "command", str(token))

    word = brief(token)
    similar_verb = typo_of(token, verbs)
    hint = did_you_mean(similar_verb) or '; type "help" for a list of commands'
    return Problem(f'unknown command "{word}"', hint, "unknown", "command", word, meant_word=similar_verb)


def _format_expected(expected: set[str]) -> str:
    """Format the expected terminals for an error message, as in `a name, "on" or the end of the line`."""
    descriptions = dict(WORDS)
    for system in all_forms().values():
        descriptions.update(system.terminals)
    if "FLOAT" in expected:  # "A number" includes integers.
        expected = expected - {"INTEGER"}
    if "PATH" in expected:  # "A path" includes znode paths.
        expected = expected - {"ZNODE"}
    choices = [descriptions[terminal] for terminal in sorted(expected) if terminal in descriptions]

    words = _literals_of(expected)
    all_verbs = {form.verb for form in language().commands}
    verbs = [word for word in words if word in all_verbs]
    if len(verbs) < MIN_VERBS_TO_ABBREVIATE:
        choices += [f'"{word}"' for word in words]
    else:
        choices += [f'"{word}"' for word in words if word not in verbs]
        choices.append("a command")
    if "$END" in expected:
        choices.append("the end of the line")

    if len(choices) <= 1:
        return "".join(choices)
    return ", ".join(choices[:-1]) + " or " + choices[-1]


def _example_hint(text: str) -> str:
    """Return a hint with a valid example that starts with the same verb as `text`, or "" if there is none.

    If the second word of `text` is a keyword, an example that contains it is preferred.
    """
    verb, *rest = text.split(maxsplit=2)
    examples = [form.example for form in (*language().commands, *STEPS) if form.verb == verb]
    if rest and rest[0] in keywords():
        examples = [example for example in examples if rest[0] in example.split()] or examples

    best_example = next(iter(examples), "")
    return f', as in "{best_example}"' if best_example else ""
