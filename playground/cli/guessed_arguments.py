"""Recognises an argument that belongs to another command, such as a chaos script after `replay`, and names that one."""

import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from playground.cluster import FORMAT
from playground.config import CLUSTERS
from playground.io import BadInput, as_argument, brief
from playground.language import parse_step
from playground.model.catalogue import system_called
from playground.scripts.files import LABS, SCRIPT_SUFFIX, SCRIPTS, SUFFIX, is_built_in
from playground.teaching.lessons import names as lesson_names

WITH_SETTINGS = ("run", "play", "sweep", "open", "share", "blame", "shrink")
FOR_SCENARIOS = (*WITH_SETTINGS, "why", "trace", "diff", "export", "coverage", "web")
NOT_FOR_SCRIPTS = ("replay", "check", "test", "lab")
FOR_OTHER_THINGS = (*NOT_FOR_SCRIPTS, "learn")
ALL = (*FOR_SCENARIOS, *FOR_OTHER_THINGS)

BEGINNING = 4096
"""The bytes of a file that tell its kind."""


class ArgumentGuess(NamedTuple):
    """What an argument is, the line that uses it, and the commands that certainly cannot."""

    noun: str
    line: str
    refused_by: Sequence[str]

    def advice(self, word: str) -> str:
        return f"{brief(word)} is {self.noun}; try: {self.line}"


def misplaced(command: str, words: Sequence[str]) -> str:
    """Advice on the first of the arguments that this command cannot take; empty if there is none."""
    if command not in ALL or not words:
        return ""
    if command in FOR_SCENARIOS and (advice := on_step(words)):
        return advice
    if command in FOR_SCENARIOS and words[1:] and is_built_in(joined := "-".join(words)):
        return f"scenario names cannot contain spaces; try: playground {command} {joined}"
    # After the first, other commands take folders, conditions and programs, which may have any name.
    for word in words if command in ("run", "sweep", "play") else words[:1]:
        meanings = meanings_of(word)
        if meanings and all(command in meaning.refused_by for meaning in meanings):
            return meanings[0].advice(word)
        if not meanings and command in WITH_SETTINGS and (advice := _on_other_word(command, word)):
            return advice
    return ""


def meanings_of(word: str) -> list[ArgumentGuess]:
    """All that the word stands for. One name may be both a lesson and a scenario."""
    of_file = _meaning_of_file(word) if os.path.isfile(word) else None
    if of_file:
        return [of_file]
    return [] if os.path.exists(word) else list(_meanings_of_name(word))


def _meanings_of_name(name: str) -> Iterator[ArgumentGuess]:
    if is_built_in(name):
        refused_by = NOT_FOR_SCRIPTS if name in SCRIPTS else FOR_OTHER_THINGS
        yield ArgumentGuess("a scenario", f"playground run {name}", refused_by)
    if system_called(name):
        yield ArgumentGuess("a built-in system", f"playground run {name}", ("replay", "check", "test"))
    if name in lesson_names():
        yield ArgumentGuess("a lesson", f"playground learn {name}", _all_but("learn"))
    if name.endswith("-lab") and name in os.listdir(LABS):
        yield ArgumentGuess("a lab", f"playground lab {name}", _all_but("lab"))


def _meaning_of_file(path: str) -> ArgumentGuess | None:
    file = as_argument(path)
    suffix = Path(path).suffix.lower()
    beginning = _beginning(path)
    if beginning.startswith("{") and f'"{FORMAT}"' in beginning:
        return ArgumentGuess("a saved run", f"playground open {file}", ("play", "check", "learn", "lab"))
    if suffix == SCRIPT_SUFFIX:
        return ArgumentGuess("a chaos script", f"playground run {file}", NOT_FOR_SCRIPTS)
    if suffix == SUFFIX:  # `test` takes one that it has saved.
        return ArgumentGuess("a TOML file, not a recording or history", f"playground run {file}", ("replay", "check"))
    if suffix == ".py":
        return ArgumentGuess("a Python program", f"playground test {file}", ("replay", "check", "learn", "lab"))
    if re.match(r'\s*[\[({].*(:type\s+:invoke|"type":\s*"invoke")', beginning):
        return ArgumentGuess("a history", f"playground check {file}", _all_but("check"))
    return None


def _all_but(command: str) -> list[str]:
    return [name for name in ALL if name != command]


def _beginning(path: str) -> str:
    try:
        with open(path, "rb") as file:
            return file.read(BEGINNING).decode(errors="replace")
    except OSError:
        return ""


def on_step(words: Sequence[str]) -> str:
    """Advice if the words are a step of a script, with quotes around it or without; otherwise empty."""
    text = " ".join(words)
    is_shared_run = re.match(r"\w+:\S", words[0])  # The grammar would take a shared line for a service's request.
    if is_shared_run or os.path.exists(words[0]) or meanings_of(words[0]):
        return ""
    try:
        parse_step(text.partition(";")[0])
    except BadInput:
        return ""
    return f"put script steps in a .chaos file, or pipe them in: echo {as_argument(text)} | playground run -"


def _on_other_word(command: str, word: str) -> str:
    if os.path.isdir(word) and not (is_built_in(word) or system_called(word)):
        script = min(Path(word).glob(f"*{SCRIPT_SUFFIX}"), default=None)
        return f"{word} is a directory; try: playground {command} {as_argument(str(script))}" if script else ""
    if os.path.exists(word):
        return ""
    if word in CLUSTERS:
        return f"{word} is a cluster preset; try: --use {word}"
    if re.fullmatch(r"[\w.-]+=\S+", word):
        key, _, value = word.partition("=")
        option = "--seed " + as_argument(value) if key == "seed" else "--set " + as_argument(word)
        return f"{brief(word)} must be passed as an option; try: {option}"
    stem = os.path.splitext(word)[0]
    for meant in (stem + SCRIPT_SUFFIX, stem + SUFFIX, stem):
        if "@" not in word and (os.path.isfile(meant) or is_built_in(meant)):
            return f'no such scenario or file "{word}"; did you mean "{meant}"?'
    return ""
