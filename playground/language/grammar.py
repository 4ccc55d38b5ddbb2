"""Parses one line of the command language, and explains what is wrong with an invalid line.

The entry points are `parse`, `parse_step` and `parse_condition`. A line passes through up to four stages:

1. Lark parses it with the grammar in `language.lark`. If that fails, `keywords.classify_keywords` retries with some
   keywords treated as names, as in `put start 1`. The parser is loaded when the first line is read.
2. `Builder` converts the parse tree into a value.
3. If either stage rejects the line, it is *respelled*: the rules in `spellings` rewrite it into valid syntax. The
   result is accepted if it is the only possible meaning, and is otherwise offered as a suggestion.
4. A line that is still invalid raises BadInput with its source, line number and column, and a hint where possible.
   `syntax_errors` supplies the explanation if the grammar has rejected the line.

Throughout, `start` is the grammar rule to parse ("command", "step" or "condition"), and `names` holds the names that
exist in the cluster, or is None if they are unknown. A *terminal* is a token type of the grammar, such as NAME.

A *plug-in* is an installed system that can extend the grammar. Functions with `cached_per_language` are cached until
another plug-in comes into use.
"""

import re
from contextlib import suppress
from dataclasses import replace
from difflib import SequenceMatcher
from functools import lru_cache
from typing import Any, Literal

from lark import Lark, Token, Tree
from lark.exceptions import UnexpectedCharacters, UnexpectedInput, UnexpectedToken, VisitError

from playground.io import BadInput, Problem, brief, problem_of
from playground.language.build import Builder
from playground.language.keywords import NAME, RESERVED, TokenizedLine, classify_keywords
from playground.language.names import Names, kinds_in
from playground.language.namesakes import verbs_of_plugins
from playground.language.parser_tables import load_parser
from playground.language.syntax_errors import RejectedLine, explain_unexpected_token, explain_unreadable
from playground.language.words import GrammarError
from playground.model import Command, Condition, Step
from playground.model.catalogue import cached_per_language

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
"""The maximum nesting of `not`, `and`, `or`, `+`, `-` and calls. Parentheses add no level to a parse tree."""

_RECURSIVE_RULES = frozenset({"negated", "both", "either", "sum", "call"})
"""The names of those operators in the grammar. No other rule can contain itself."""

_AMOUNT_WITH_COMMA = re.compile(r"(?<![\w.,])\d{1,3},\d{3}(?:us|ms|s|min|h|%|[kMG]?B|(?![\w.,]))")
"""Matches an amount such as `1,500ms`."""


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

    # The line is invalid. An ambiguous comma or a corrected line is more helpful than the explanation so far.
    amount = _AMOUNT_WITH_COMMA.search(text)
    if amount and amount.start() < column <= amount.end():
        column = amount.start() + 1
        problem = _explain_comma(amount)
    elif not problem.rules_out_guesses and (guess := _respell(text, start, names, goal="guess")):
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
    # The old advice follows a semicolon, or is an example.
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
    """Return the value of a line, accepting other spellings that have only one possible meaning.

    Raises UnexpectedInput or GrammarError, with a column in `text`.
    """
    try:
        return _parse_exactly(text, start, names)
    except (UnexpectedInput, GrammarError) as error:
        if isinstance(error, GrammarError) and _may_use_plugin_verb(text):
            raise  # Respelling could turn a command that a plug-in rejects into the built-in command.
        # If no respelling is entirely valid, one with valid syntax still reveals the line's other error.
        respelled = _respell(text, start, names, goal="certain") or _respell(text, start, None, goal="syntax")
        if respelled is None:
            raise

    try:
        return _parse_exactly(respelled, start, names)
    except GrammarError as error:
        # The spelling was not the only error. Point at the offending word in the line as it was typed.
        word = respelled[error.column - 1 :].partition(" ")[0].strip('"')
        offset = max(text.find(word), 0)  # A word that was not typed like this is reported at the line's start.
        error.column = offset + 1
        raise


def _respell(text: str, start: str, names: Names | None, goal: Literal["syntax", "certain", "guess"]) -> str | None:
    """Rewrite an invalid line into valid syntax. Return None if the spelling rules cannot do that.

    The goal "certain" uses only unambiguous rules. So does "syntax", but its result may still have an invalid name or
    amount. The goal "guess" also uses the rules whose result is only a suggestion.
    """
    from playground.language.spellings import CERTAIN, GUESSES, respell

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
    return not any(block_start <= position < block_start + size for _, block_start, size in unchanged_blocks)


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
    """Raise GrammarError for nesting beyond `DEEPEST`, before a recursive visitor can overflow the stack."""
    waiting = [(tree, 0)]
    while waiting:
        subtree, depth = waiting.pop()
        if subtree.data in _RECURSIVE_RULES:
            depth += 1
        if depth > DEEPEST:
            reason = f"the expression is nested too deeply; the limit is {DEEPEST} levels"
            raise GrammarError(Token("", "", column=1), reason)
        waiting += [(child, depth) for child in subtree.children if isinstance(child, Tree)]


def _parse_tree_with_keywords_as_names(text: str, start: str, names: Names | None) -> Tree[Token]:
    """Return the parse tree of a line in which some keywords may be used as names."""
    tokens, lexer_error = lexed(text)
    last_token = tokens[-1] if tokens else None

    # `classify_keywords` decides which keywords are names. Its tokens go to the parser, bypassing the lexer.
    interactive = parser().parse_interactive("", start=start)
    try:
        tokenized = classify_keywords(parser(), tokens, start, whole=lexer_error is None, kinds=kinds_in(names))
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
        # `extend` keeps the tokens that it has received before an exception; `list(...)` would lose them.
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
            tokenized = classify_keywords(parser(), tokens, start, kinds=kinds_in(names))
            line = RejectedLine(text, tokenized, names, literals(), keywords())
            column, problem = explain_unexpected_token(error, line)
            hint = problem.hint + _quoting_hint(tokenized, text, start, names)
            return column, replace(problem, hint=hint)
        case UnexpectedCharacters():
            return error.column, explain_unreadable(text[error.column - 1 :])
        case _:
            return max(error.column, 1), Problem("invalid syntax")


def _explain_comma(amount: re.Match[str]) -> Problem:
    """Explain a comma in a number. It separates thousands in some countries and decimals in others, so offer both."""
    alternatives = " or ".join(amount[0].replace(",", separator) for separator in ("", "."))
    return Problem(f'the comma in "{amount[0]}" is ambiguous; write {alternatives}', kind="comma")


def _quoting_hint(tokenized: TokenizedLine, text: str, start: str, names: Names | None) -> str:
    """Advise quoting the last reserved word before the error, if that makes the line valid. Otherwise return ""."""
    accepted_tokens = tokenized.tokens[: tokenized.fitting]
    reserved = next((token for token in reversed(accepted_tokens) if token in RESERVED), None)
    if reserved is None or reserved.type == "NAME":
        return ""

    quoted_text = f'{text[: reserved.start_pos]}"{reserved}"{text[reserved.end_pos :]}'
    try:
        Builder(names).transform(_parse_tree(quoted_text, start))
    except UnexpectedInput, VisitError, GrammarError:
        return ""
    return f'; {reserved} is a reserved word, so quote it to use it as a name: "{reserved}"'
