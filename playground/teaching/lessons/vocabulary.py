"""The commands that a lesson shows: those of a run, and in their general forms those that a goal needs."""

import re
from functools import lru_cache

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.io import visible
from playground.language import STEPS, language, parse, write_command, write_step
from playground.model import (
    Acting,
    Ask,
    Command,
    Expect,
    ExpectFor,
    Form,
    Line,
    Now,
    Show,
    Wait,
    WaitUntil,
    commands_in,
)
from playground.teaching.lessons.lesson import Demonstration, RunExcerpt

QUOTED = re.compile(r'"(?:[^"\\]|\\.)*"')
OPTIONAL = re.compile(r" \[([^\]]*)\]")
SERVICE = re.compile(r"^[\w-]+: ")
INSTEAD = re.compile(r"(?<=[A-Z])\|([a-z-]+)")
"""A keyword that may stand for an argument, as in `TIME|off`."""
WAIT = "wait TIME"


def code(lines: tuple[Line, ...]) -> str:
    """Steps in the command language."""
    return "\n".join(write_step(line.step) for line in lines)


def preview(run: Demonstration) -> str:
    """What a run does, without what it expects: that would give the answer away."""
    if run.excerpt is not None:
        return _timeline(run.excerpt)
    steps = []
    for step in (line.step for line in run.lines if not isinstance(line.step, Expect | Show)):
        if isinstance(step, ExpectFor):
            step = Wait(step.duration)
        elif actions := getattr(step, "actions", ()):
            step = replace(step, actions=tuple(replace(action, refused=False) for action in actions))
        steps.append(write_step(step))
    return "\n".join(steps)


def _timeline(excerpt: RunExcerpt) -> str:
    """List an excerpt's commands and its end by time. A `wait` would not be the script's, as requests take time too."""
    rows = [(command.at, visible(command.text)) for command in excerpt.commands]
    rows.append((excerpt.until, "(next stop)"))
    return "\n".join(f"{at / SECOND:.3f} s  {text}" for at, text in rows)


@lru_cache(maxsize=4)
def forms_in(solution: tuple[Line, ...]) -> tuple[str, ...]:
    """The commands of a solution in their general forms, such as `kill NODES`.

    They have no arguments and are in alphabetical order, so they do not tell what to do to whom, or when.
    """
    steps = [line.step for line in solution]
    forms = {_form_of(command) for step in steps for command in commands_in(step)}
    for place, step in enumerate(steps):
        if isinstance(step, Wait | WaitUntil) and any(isinstance(later, Acting) for later in steps[place:]):
            forms.add(WAIT)  # A reader can watch for a condition. After the last command, time passes anyway.
        elif isinstance(step, Acting) and not isinstance(step, Now):
            verb = write_step(step).split()[0]
            forms.add(next(step_form.form for step_form in STEPS if step_form.verb == verb))
        if any(action.lasts for action in getattr(step, "actions", ())):
            forms.add(next(step_form.form for step_form in STEPS if step_form.verb == "for"))
    return tuple(sorted(forms))


def _form_of(command: Command) -> str:
    """The form in the language's table that fits best, with only those options that the command has."""
    text = QUOTED.sub("TEXT", write_command(command))
    words = SERVICE.sub("", text).split()
    candidates = (candidate for candidate in language().commands if candidate.verb == words[0])
    form = max(candidates, key=lambda candidate: _fit(candidate, command, words)).form
    form = form.replace("[SERVICE:] ", "SERVICE: " if SERVICE.match(text) else "")
    if isinstance(command, Ask) and words[-2:-1] == ["on"] and "CLIENT" not in form:
        form += " on CLIENT"  # Every request takes it, although the table leaves it out of many.
    form = OPTIONAL.sub(lambda option: _used(option[1], words), form)
    form = INSTEAD.sub(lambda other: other[0] if other[1] in words else "", form)
    return form.replace("LINKS", "NODES -- NODES" if "--" in words else "NODES -> NODES")


def _fit(form: Form, command: Command, words: list[str]) -> tuple[bool, bool, bool, int]:
    """How well a form describes a command with these words. What matters most comes first."""
    required = OPTIONAL.sub("", form.form.removeprefix("[SERVICE:] ")).split()
    keywords = (token.split("|") for token in required if token.islower())
    return (
        _kind(parse(form.example)) is _kind(command),
        all(any(word in words for word in choice) for choice in keywords),
        ("LINKS" in required) == ("->" in words or "--" in words),
        -abs(len(required) - len(words[:-2] if words[-2:-1] == ["on"] else words)),
    )


def _kind(command: Command) -> type:
    return type(command.request if isinstance(command, Ask) else command)


def _used(option: str, words: list[str]) -> str:
    """An optional part of a form, if the words have one of its keywords. One without a keyword stays optional."""
    if option.isupper():
        return f" [{option}]"
    return "".join(
        f" {alternative}" for alternative in re.split(r"\|(?=--)", option) if alternative.split()[0] in words
    )
