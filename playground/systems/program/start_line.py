"""The line with which a person starts a program in a shell, such as `ID=1 python3 -u node.py < typed.txt &`."""

from __future__ import annotations

import os
import re
import shlex
from typing import NamedTuple

from playground.io.environments import split_interpreter

CURL = "curl"
WORD = re.compile(r"""(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^ \t\r\n'"\\])+""", re.DOTALL)
"""It keeps its quotes, because `'<'` is an argument and `<` is not."""
VARIABLE = re.compile(r"[A-Za-z_]\w*=")
REDIRECTION = re.compile(r"(<|[12&]?>>?)([^<>=]*)")
WRAPPERS = ("env", "nohup", "exec")


class StartLine(NamedTuple):
    """`words` are the script and its arguments, and `input` is the path after `<`."""

    words: tuple[str, ...] = ()
    variables: tuple[str, ...] = ()
    input: str = ""
    interpreter: str = ""

    def __str__(self) -> str:
        """The line as settings keep it, without the interpreter."""
        return shlex.join((*self.variables, *self.words)) + (f" < {shlex.quote(self.input)}" if self.input else "")


def start_line(line: str) -> StartLine:
    """Redirections of the output are dropped, since the checks read it. Raises ValueError."""
    line = line.replace(" \\\n", " ")
    words, variables, typed = list[str](), list[str](), ""
    tokens = zip(WORD.findall(line), shlex.split(line), strict=True)
    for quoted, word in tokens:
        if redirection := REDIRECTION.fullmatch(quoted):
            if not (path := word.removeprefix(redirection[1]) or next(tokens, ("", ""))[1]):
                raise ValueError(f"the name of a file must follow {word}")
            typed = path if redirection[1] == "<" else typed
        elif words:
            words += [] if quoted == "&" else [word]
        elif VARIABLE.match(word) and not os.path.isfile(word):
            variables.append(word)
        elif word not in WRAPPERS:
            words.append(word)
    if line.strip() and not words:
        raise ValueError("it names no script")
    interpreter, words = split_interpreter(words)
    return StartLine(tuple(words), tuple(variables), typed, interpreter)
