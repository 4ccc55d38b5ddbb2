"""What `playground practice` does."""

from collections.abc import Sequence
from typing import Any

from playground.cli.handlers.screen import announce
from playground.io import BadInput, can_show_screen, replies, say, tell
from playground.teaching.practice import Kind, PracticeStore, Quiz, converse, key, kinds_called, list_text, sheet

EXCLUSIVE = (("plain", "list", "count"), ("restart", "list", "count"))
SHEET_SEED = 1
"""A sheet and its key are printed by two commands, so they cannot have a random seed."""


def practise(topics: tuple[str, ...], options: dict[str, Any]) -> int:
    """Do what the `options` ask for. Returns the exit code."""
    for group in EXCLUSIVE:
        if len(given := [option for option in group if options[option]]) > 1:
            raise BadInput(f"--{given[0]} and --{given[1]} are mutually exclusive")
    if options["key"] and not options["count"]:
        raise BadInput("--key requires the same --count and --seed as the worksheet")
    kinds = kinds_called(topics)
    if options["list"]:
        _list(kinds)
    elif options["count"]:
        seed = SHEET_SEED if options["seed"] is None else options["seed"]
        for part in (key if options["key"] else sheet)(kinds, seed, options["count"]):
            say(part)
    else:
        return _ask(Quiz(kinds, PracticeStore(), options["seed"], options["restart"]), options)
    return 0


def _list(kinds: Sequence[Kind]) -> None:
    try:
        standings = PracticeStore().standings()
    except BadInput as error:
        standings = {}
        tell(f"playground: {error}")
    say(list_text(kinds, standings))


def _ask(quiz: Quiz, options: dict[str, Any]) -> int:
    if options["plain"]:
        converse(quiz, replies(), say)
        return 0
    if not can_show_screen():
        raise BadInput('the interactive UI needs a terminal; "playground practice --plain" works without one')
    announce()
    from tui.screens.practice_app import show_practice

    return show_practice(quiz, options["glyphs"])
