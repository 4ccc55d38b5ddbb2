"""Explains a line of the command language that Lark has rejected, in terms that its author can act on.

`grammar` calls `explain_unreadable` for an error of the lexer, and `explain_unexpected_token` for one of the parser.
Both produce a `Problem`: the text of the error, a hint that follows it, and fields from which the console derives
further advice. Nothing here parses a line again.

A *terminal* is a token type of the grammar, such as NAME; "$END" is the end of the line. A *form* is the entry for one
command or scenario step in `table`, with its verb, usage text and example. A *system*, such as Raft, adds its own
forms, terminals and flags. A token may have no column, which is why each use of one has a fallback.
"""

import re
from collections.abc import Mapping
from dataclasses import replace
from itertools import chain, pairwise
from typing import NamedTuple

from lark import Token
from lark.exceptions import UnexpectedToken

from playground.io import DURATION_UNITS, Problem, brief, closest, did_you_mean, nearest, problem_of, valid_values
from playground.language.keywords import TokenizedLine
from playground.language.names import IT, Names, typo_of
from playground.language.table import STEPS, language
from playground.model.catalogue import all_forms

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

UNITS = {
    "DURATION": "{0}ms, {0}s or {0}min",
    "SIGNED_DURATION": "{0}ms, {0}s or {0}min",
    "PERCENT": "{0}%",
    "RATE": "{0}kB/s or {0}MB/s",
    "SIZE": "{0}kB or {0}MB",
    "PPM": "{0}ppm",
}
"""For each terminal that is an amount, a template that suggests units for a plain number."""

_UNSUPPORTED_DURATION = re.compile(
    r"[+-]?\d[\d.]*\s*(d|days?|weeks?|months?|years?|ns|nanos|nanoseconds?)(?!\S)", re.IGNORECASE
)
"""A time in a unit that the language does not have. Any other word after a number may be the next argument."""

MIN_VERBS_TO_ABBREVIATE = 5
"""If at least this many verbs are valid at some point, an error message says "a command" instead of listing them."""


class RejectedLine(NamedTuple):
    """A line with a syntax error, and the vocabulary with which it was parsed."""

    text: str
    tokenized: TokenizedLine
    """The line's tokens. The grammar accepts the first `tokenized.fitting` of them."""
    names: Names | None
    """The names that exist in the cluster; None if they are unknown."""
    literals: Mapping[str, str]
    """The fixed text of each terminal that has one, by the terminal's name."""
    keywords: frozenset[str]
    """The fixed texts that are words."""

    @property
    def last_accepted(self) -> Token | None:
        """The last token that the grammar accepts; None if it accepts none."""
        accepted_count = self.tokenized.fitting
        return self.tokenized.tokens[accepted_count - 1] if accepted_count else None

    @property
    def end_column(self) -> int:
        """The 1-based column just after the last character that is not whitespace."""
        return len(self.text.rstrip()) + 1


def explain_unreadable(rest: str) -> Problem:
    """Explain a lexer error. `rest` is the line from the first character that does not start a token."""
    if problem := _explain_unsupported_unit(rest):
        return problem
    quantity = re.match(r"[+-]?\d[\w.%]*", rest)
    if quantity:
        return Problem(
            f'invalid number or unit "{brief(quantity[0])}"; expected a value such as 3, 1.5s, 200ms, 20% or 64kB',
            noun="amount",
        )
    if rest.startswith('"'):
        return Problem("the closing quotation mark is missing")
    return Problem(f"unexpected character {rest[0]!r}", kind="unreadable")


def explain_unexpected_token(error: UnexpectedToken, line: RejectedLine) -> tuple[int, Problem]:
    """Return the 1-based column and the most specific explanation for a token that the grammar does not allow.

    The error may lie before that token, for example in a misspelled keyword that was read as a name.
    """
    token = error.token
    is_at_end = token.type == "$END"
    previous = line.last_accepted
    expected = set(error.accepts or error.expected)

    if previous is None and is_at_end:
        return 1, Problem("the command is empty; expected a command such as kill or cut")
    if previous is not None and previous.type == "NAME" and expected == {"COLON"}:
        return previous.column or 1, _explain_unknown_command(previous, line)

    is_time_expected = not expected.isdisjoint({"DURATION", "SIGNED_DURATION"})
    if is_time_expected and not is_at_end and (problem := _explain_unsupported_unit(line.text[token.start_pos :])):
        return token.column or 1, problem

    explanation = _explain_missing_unit(token, expected) or _explain_invalid_flag(token, previous, expected, line.text)
    if explanation:
        return token.column or line.end_column, problem_of(explanation)

    # The name before a missing command is an argument, however much it resembles a verb.
    is_command_missing = is_at_end and "KILL" in expected  # Wherever `kill` is valid, a command can start.
    suspects = (token,) if is_command_missing else (token, previous)
    expected_words = _literals_of(expected, line)
    for suspect in suspects:
        if suspect is not None and _is_misspelled_keyword(suspect, expected_words):
            keyword = closest(suspect, expected_words)
            problem = _unexpected_word(suspect, "", did_you_mean(keyword))
            return suspect.column or 1, replace(problem, meant_word=keyword)

    misplaced_on = token if token == "on" else _find_misplaced_on(line.tokenized, line.names)
    if misplaced_on is not None:
        problem = Problem('"on CLIENT" must come last in a request', hint=', as in "put x 1 on c1"')
        return misplaced_on.column or 1, problem
    return _explain_by_listing(token, expected, line)


def _explain_by_listing(token: Token, expected: set[str], line: RejectedLine) -> tuple[int, Problem]:
    """Return the column and the fallback explanation, which lists what was expected and gives an example."""
    expectation = f"; expected {_format_expected(expected, line)}"
    example = _example_hint(line)
    if token.type != "$END":
        return token.column or 1, _unexpected_word(token, expectation, example)

    # If a string could follow, the last name is not at fault: a value is missing after it.
    previous = line.last_accepted
    if previous is not None and _is_name_of_no_node(previous, line.names) and "STRING" not in expected:
        return previous.column or 1, _unexpected_word(previous, expectation, example)
    return line.end_column, Problem(f"unexpected end of line{expectation}", hint=example, kind="syntax")


def _is_name_of_no_node(token: Token, names: Names | None) -> bool:
    """Return whether the token is a name that is known not to refer to a node."""
    if token.type != "NAME" or not names:
        return False
    return token not in (*names.nodes, IT)


def _literals_of(terminals: set[str], line: RejectedLine) -> list[str]:
    """Return the fixed texts of those terminals that have one, ordered by the terminal's name."""
    return [line.literals[terminal] for terminal in sorted(terminals) if terminal in line.literals]


def _unexpected_word(token: Token, detail: str, hint: str) -> Problem:
    """Return the syntax problem `unexpected "WORD"`, followed by `detail` and `hint`."""
    return Problem(f'unexpected "{brief(token)}"{detail}', hint=hint, kind="syntax", word=brief(token))


def _explain_unsupported_unit(rest: str) -> Problem | None:
    """Explain a time such as `2 days` at the start of `rest`. Return None for any other text."""
    duration = _UNSUPPORTED_DURATION.match(rest)
    if duration is None:
        return None
    unit = duration[1]
    fact = f'unknown time unit "{unit}"; valid units: {", ".join(DURATION_UNITS)}'
    return Problem(fact, kind="unknown", noun="unit", word=unit)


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
            # `behind` has examples of whole flags with their values; `amounts` has the values of each flag.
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


def _is_misspelled_keyword(token: Token, expected_words: list[str]) -> bool:
    """Return whether a token that was read as a name resembles one of the expected words."""
    if token.type != "NAME" or token in expected_words:
        return False
    if len(token) <= 2:  # Short names, such as n1 and x, resemble too many words.
        return False
    return bool(nearest(token, expected_words))


def _explain_step_as_command(verb: Token, line: RejectedLine) -> Problem:
    """Explain the verb of a scenario step in a place where only a command is valid."""
    accepted = line.tokenized.tokens[: line.tokenized.fitting]
    if len(accepted) == 3 and accepted[0] in ("at", "after"):
        keyword, time, _ = accepted
        step = brief(line.text[verb.start_pos :].partition(" #")[0].strip())
        advice = f'replace "{keyword} {brief(time)}" with a "wait" step on the line before'
        fact = f'"{keyword}" cannot schedule the step "{step}"; {advice}'
        return Problem(fact, kind="unscheduled", word=str(verb))
    return Problem(f'"{verb}" is a scenario step, not a command', kind="unknown", noun="command", word=str(verb))


def _explain_unknown_command(token: Token, line: RejectedLine) -> Problem:
    """Explain a name at the start of a command. Only a service name is valid there, and no colon follows this one."""
    for form in language().commands:
        if form.form.startswith(f"SERVICE: {token} "):
            return Problem(f'"{token}" must be prefixed with a service name', hint=f', as in "{form.example}"')

    verbs = sorted({form.verb for form in (*language().commands, *STEPS)})
    if token in verbs:
        return _explain_step_as_command(token, line)

    word = brief(token)
    similar_verb = typo_of(token, verbs)
    hint = did_you_mean(similar_verb) or '; type "help" for a list of commands'
    return Problem(
        f'unknown command "{word}"', hint=hint, kind="unknown", noun="command", word=word, meant_word=similar_verb
    )


def _format_expected(expected: set[str], line: RejectedLine) -> str:
    """Format the expected terminals for an error message, as in `a name, "on" or the end of the line`."""
    descriptions = dict(WORDS)
    for system in all_forms().values():
        descriptions.update(system.terminals)
    if "FLOAT" in expected:  # "A number" includes integers.
        expected = expected - {"INTEGER"}
    if "PATH" in expected:  # "A path" includes znode paths.
        expected = expected - {"ZNODE"}
    choices = [descriptions[terminal] for terminal in sorted(expected) if terminal in descriptions]

    words = _literals_of(expected, line)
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


def _example_hint(line: RejectedLine) -> str:
    """Return a hint with a valid example that starts with the same verb as the line, or "" if there is none.

    If the second word of the line is a keyword, an example that contains it is preferred.
    """
    verb, *rest = line.text.split(maxsplit=2)
    examples = [form.example for form in (*language().commands, *STEPS) if form.verb == verb]
    if rest and rest[0] in line.keywords:
        examples = [example for example in examples if rest[0] in example.split()] or examples

    best_example = next(iter(examples), "")
    return f', as in "{best_example}"' if best_example else ""
