"""Keeps secrets out of everything that the playground prints or saves.

A secret is the value of a variable with a name such as `API_TOKEN`, or a URL with a password. It has two ways in:

- The user assigns it, as in `API_TOKEN=abc app.py`. That is *withheld* as soon as it is read: the text becomes
  `API_TOKEN=$API_TOKEN app.py`, which a later command completes from its environment. This command keeps the value in
  a variable of its own, so that its workers inherit it, and programs without the assignment do not. An argument into
  which the shell has put an inherited secret gets the reference back in the same way.
- A program prints it. A `Mask` replaces it with `$API_TOKEN` as the text leaves the program, before anything shortens,
  escapes or compresses it.
"""

import json
import os
import re
import shlex
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from itertools import count
from urllib.parse import quote

from playground.io.errors import BadInput
from playground.io.escaping import as_argument, visible

SECRET_NAME = re.compile(
    r"""(?ix) ( PASS(WORD|WD|PHRASE) | SECRET | TOKEN | CREDENTIALS? | SECRET_KEY_BASE
              | (API|SECRET|ACCESS|PRIVATE|SIGNING|ENCRYPTION|LICENSE|MASTER|AUTH|APP)_?KEY
              | (\b|_)(PASS|PIN) | _PWD ) (_?\d+)? $"""
)
URL_PASSWORD = re.compile(r"://[^/:@\s]*:([^/@\s]+)@")
SHORTEST_MASKED = 8
"""Characters. A shorter value often occurs in unrelated text, so it is masked only as a whole word."""
SHORTEST_WORD = 4
"""Characters. To mask a shorter value, such as `1`, would reveal it and garble the output."""
SWITCHES = ("true", "false", "none", "null")
"""Values that are no secret under any name, as in `REQUIRE_TOKEN=true`."""

WITHHELD = "PLAYGROUND_WITHHELD_"
"""The prefix of the variables that hold the running command's withheld values."""
REFERENCE = re.compile(r"\$(\w+)|\$\{(\w+)\}")
SHELL_WORD = re.compile(r"""(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^ \t\r\n'"\\])+""", re.DOTALL)
"""A word of a command line, with its quotes."""
JSON_STRING = re.compile(r'"(?:\\.|[^"\\])*"(:?)')
"""It includes the colon after a key."""
TOML_STRING = re.compile(r"'([^']*)'" r'|"((?:\\.|[^"\\])*)"')
INTERPRETER = re.compile(r"(?i)(^|[/\\])(python[\d.]*(\.exe)?|-\w+)$")
"""A Python, or one of its options."""
WRAPPERS = ("env", "nohup", "exec")
"""The commands that may come before the assignments of a command line."""


def is_secret(name: str, value: str) -> bool:
    """Return whether a variable's value must stay out of the output. A reference such as `$TOKEN` need not."""
    if not value or value.lower() in SWITCHES or REFERENCE.fullmatch(value):
        return False
    password = URL_PASSWORD.search(value)
    return bool(SECRET_NAME.search(name) or (password and not REFERENCE.fullmatch(password[1])))


# ---------------------------------------------------------------- what the user assigns


@contextmanager
def withholding() -> Iterator[None]:
    """Forget, at the end of the block, the values that it has withheld."""
    before = _withheld_values()
    try:
        yield
    finally:
        for name in _withheld_values().keys() - before:
            del os.environ[WITHHELD + name]


def withheld_assignment(assignment: str) -> str:
    """Return `NAME=$NAME` for `NAME=VALUE` if the value is a secret, and otherwise the assignment.

    If the name already stands for another value, the reference gets a number, as in `API_TOKEN=$API_TOKEN_2`.
    """
    name, _, value = assignment.partition("=")
    if not re.fullmatch(r"\w+", name) or "\0" in value or not is_secret(name, value):
        return assignment
    candidates = (f"{name}_{number}" if number > 1 else name for number in count(1))
    reference = next(candidate for candidate in candidates if _value_of(candidate) in (None, value))
    os.environ[WITHHELD + reference] = value
    return f"{name}=${reference}"


def withheld_line(line: str) -> str:
    """Withhold the secrets that a command line assigns or has in its arguments, and change nothing else."""
    replacements = {}
    is_argument = False
    with suppress(ValueError):  # The line's own parser reports an unclosed quotation mark.
        for token in SHELL_WORD.finditer(line):
            word = "".join(shlex.split(token[0]))
            if is_argument:
                if (withheld := _withheld_argument(word)) != word:
                    is_quoted = word != token[0]
                    replacements[token.span()] = shlex.quote(withheld) if is_quoted else withheld
            elif word.strip() and word not in WRAPPERS and not re.match(r"\w+=", word):
                is_argument = not INTERPRETER.search(word)  # The script's name is never expanded.
            elif (withheld := withheld_assignment(word)) != word:
                replacements[token.span()] = withheld
    for (start, end), withheld in reversed(replacements.items()):
        line = line[:start] + withheld + line[end:]
    return line


def _withheld_argument(word: str) -> str:
    """Replace each secret of the environment with a reference. A short value may be there by chance, and stays."""
    for name, value in sorted(os.environ.items()):
        if _is_users_secret_name(name) and len(value) >= SHORTEST_MASKED and is_secret(name, value):
            word = re.sub(as_word(value), f"${name}", word)
    return word


def secrets_in(word: str) -> list[str]:
    """Return the secret variables that an argument refers to, as `--token=$API_TOKEN` does."""
    names = (plain or braced for plain, braced in REFERENCE.findall(word))
    return [name for name in names if _is_users_secret_name(name)]


def _is_users_secret_name(name: str) -> bool:
    return bool(SECRET_NAME.search(name)) and not name.startswith("PLAYGROUND_")


def with_secrets(word: str) -> str:
    """Complete an argument with the values of its `secrets_in`. Raises BadInput if one is not set."""
    return REFERENCE.sub(lambda found: "".join(map(required_value, secrets_in(found[0]))) or found[0], word)


def withheld_setting(setting: str) -> str:
    """Withhold the secrets in a `KEY=VALUE` whose value has command lines or `env` entries, alone or in a list."""
    key, equals, value = setting.partition("=")
    field = key.strip().rpartition(".")[2]
    if field not in ("program", "on", "env"):
        return setting
    items = [value] if field == "program" else value.split(",")
    if value.lstrip()[:1] in ("[", '"', "'"):
        items = [double.replace('\\"', '"') or single for single, double in TOML_STRING.findall(value)]
    for item in items:
        if field == "env":
            withheld_assignment(item.strip())
        else:
            line = item.partition(":")[2] if field == "on" else item
            value = value.replace(line, withheld_line(line))
    return key + equals + without_withheld(value)


def without_withheld(text: str) -> str:
    """Replace the assignments that have been withheld wherever a text, such as a script, spells them."""
    for reference, value in _withheld_values().items():
        spellings = [value, f"'{value}'", f'"{value}"', shlex.quote(value), value.replace(" ", "\\ ")]
        spellings += [json.dumps(spelling, ensure_ascii=False)[1:-1] for spelling in spellings]
        names = _any_of([reference, re.sub(r"_\d+$", "", reference)])
        text = re.sub(rf"""\b({names})=(?:{_any_of(spellings)})(?![^\s"',\]\\])""", rf"\1=${reference}", text)
    return text


def referenced_name(assignment: str) -> str:
    """Return the variable from which an assignment such as `API_TOKEN=$API_TOKEN` takes a secret, or else ""."""
    name, _, value = assignment.partition("=")
    found = REFERENCE.fullmatch(value)
    if found is None:
        return ""
    reference = found[1] or found[2]
    if reference.startswith("PLAYGROUND_"):  # The runtime of a program sets these.
        return ""
    return reference if SECRET_NAME.search(name) or re.fullmatch(rf"{re.escape(name)}(_\d+)?", reference) else ""


def required_value(name: str) -> str:
    """Return the withheld value of this name, or else the environment's. Raises BadInput if there is neither."""
    value = _value_of(name)
    if value is None:
        variable = visible(as_argument(name))
        raise BadInput(f"the programs need the environment variable {variable}, which is not set; set it and try again")
    return value


def _value_of(name: str) -> str | None:
    return os.environ.get(WITHHELD + name, os.environ.get(name))


def _withheld_values() -> dict[str, str]:
    return {name.removeprefix(WITHHELD): os.environ[name] for name in os.environ if name.startswith(WITHHELD)}


# ---------------------------------------------------------------- what programs print


class Mask:
    """The secrets that are in the environment or withheld when it is created. Call it to mask a text."""

    def __init__(self) -> None:
        variables = ((name.removeprefix(WITHHELD), value) for name, value in sorted(os.environ.items()))
        self._values = {name: value for name, value in variables if is_secret(name, value)}
        self._names = {form: name for name, value in self._values.items() for form in _printed_forms(value)}
        alternatives = [
            re.escape(form) if len(form) >= SHORTEST_MASKED else as_word(form)
            for form in sorted(self._names, key=len, reverse=True)  # One value may contain another.
        ]
        self._pattern = re.compile("|".join(alternatives)) if alternatives else None

    def __call__(self, text: str) -> str:
        """Replace each secret with `$NAME`."""
        return self._pattern.sub(lambda found: f"${self._names[found[0]]}", text) if self._pattern else text

    def of_truncated(self, text: str) -> str:
        """Mask a text whose end was cut off, perhaps within a secret."""
        text = self(text)
        for form, name in self._names.items():
            for length in range(len(form) - 1, SHORTEST_WORD - 1, -1):
                if text.endswith(form[:length]):
                    return f"{text[:-length]}${name}"
        return text

    def of_json(self, text: str) -> str:
        """Mask the string values of a JSON text, which stays valid."""
        if self._pattern is None or not self._pattern.search(text):
            return text
        return JSON_STRING.sub(lambda found: found[0] if found[1] else json.dumps(self(json.loads(found[0]))), text)

    def for_matching(self, pattern: re.Pattern[str], line: str) -> str:
        """Return the masked line as the program printed it, if the pattern matches that: masking changes no verdict.

        Otherwise return the line, since a pattern may also have been derived from masked output.
        """
        if "$" not in line or not self._values:
            return line
        printed = re.sub(rf"\$({_any_of(list(self._values))})", lambda found: self._values[found[1]], line)
        return printed if pattern.search(printed) else line


def as_word(value: str) -> str:
    """Return a pattern for the value where it is not part of a word, a path or a number."""
    return rf"(?<![\w./$-]){re.escape(value)}(?![\w/-]|\.\w)"


def _printed_forms(value: str) -> list[str]:
    """List how a secret appears in output: plain, escaped, line by line, and as the password of a URL."""
    pieces = [piece.strip() for piece in re.split(r"\n|\{\w+\}", value)]
    plain = [value, *URL_PASSWORD.findall(value), *(piece for piece in pieces if len(piece) >= SHORTEST_MASKED)]
    forms = []
    for text in plain:
        encoded = os.fsencode(text)
        forms += [text, repr(text)[1:-1], repr(encoded)[2:-1], json.dumps(text)[1:-1], quote(encoded, safe="")]
    return [form for form in forms if len(form) >= SHORTEST_WORD]


def _any_of(texts: list[str]) -> str:
    return "|".join(map(re.escape, sorted(texts, key=len, reverse=True)))
