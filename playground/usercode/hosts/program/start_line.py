"""The line with which a person starts a program in a shell, such as `ID=1 python3 -u node.py < typed.txt &`."""

import os
import re
import shlex
from typing import NamedTuple

from playground.io import SHELL_WORD, WRAPPERS, split_interpreter

CURL = "curl"
VARIABLE = re.compile(r"[A-Za-z_]\w*=")
REDIRECTION = re.compile(r"(<|[12&]?>>?)([^<>=]*)")
QUOTE_IT = "to pass a word such as > to the program, write it as '>'"


class StartLine(NamedTuple):
    """`words` are the script and its arguments, and `input` is the path after `<`."""

    words: tuple[str, ...] = ()
    variables: tuple[str, ...] = ()
    input: str = ""
    interpreter: str = ""
    ignored: tuple[str, ...] = ()
    """What only a shell would act on, such as `> out.log` and `&`."""

    def __str__(self) -> str:
        """The line as settings keep it, without the interpreter and what is ignored."""
        return shlex.join((*self.variables, *self.words)) + (f" < {shlex.quote(self.input)}" if self.input else "")

    @property
    def remark(self) -> str:
        """What was taken for the shell's, and so does not reach the program; empty if nothing."""
        ignored = ", ".join(f'"{text}"' for text in self.ignored)
        facts = [f'"< {self.input}" is treated as input redirection'] if self.input else []
        if self.ignored:
            facts.append(f"{ignored} {'is' if len(self.ignored) == 1 else 'are'} treated as shell syntax and ignored")
        return f"{'; '.join(facts)}; {QUOTE_IT}" if facts else ""


def parse_start_line(line: str) -> StartLine:
    """Redirections of the output are ignored, since the checks read it. Raises ValueError."""
    line = line.replace(" \\\n", " ")
    words = list[str]()
    variables = list[str]()
    ignored = list[str]()
    typed = ""
    tokens = zip(SHELL_WORD.findall(line), shlex.split(line), strict=True)  # `'<'` is an argument, and `<` is not.
    for quoted, word in tokens:
        if redirection := REDIRECTION.fullmatch(quoted):
            if not (path := word.removeprefix(redirection[1]) or next(tokens, ("", ""))[1]):
                raise ValueError(f"the name of a file must follow {word}; {QUOTE_IT}")
            if redirection[1] == "<":
                ignored += [f"< {typed}"] if typed else []
                typed = path
            else:
                ignored.append(word if redirection[2] else f"{word} {path}")
        elif quoted == "&" if words else word in WRAPPERS:
            ignored.append(word)
        elif not words and VARIABLE.match(word) and not os.path.isfile(word):
            variables.append(word)
        else:
            words.append(word)
    if line.strip() and not words:
        raise ValueError("it names no script")
    interpreter, words = split_interpreter(words)
    return StartLine(tuple(words), tuple(variables), typed, interpreter, tuple(ignored))
