"""Sentences by id: those of the interface, and the translations of lessons.

A translation carries text only; commands and conditions stay in the lesson's one file. The id of a lesson's paragraph
is a hash of its original words. So when the original changes, the translation is no longer found: the reader gets the
new original instead of an old untruth, and `learn --check --lang` reports it.
"""

import os
import re
import textwrap
from collections.abc import Callable, Mapping
from functools import cache
from hashlib import sha256
from pathlib import Path
from typing import Any

import tomli_w
from msgspec.structs import asdict, replace

from playground.io import brief, read_text, read_toml, visible, visible_lines
from playground.teaching.lessons.lesson import ENGLISH, Cover, Lesson

HOME = Path(__file__).resolve().parent
SPOKEN = ("title", "about", "part", "text", "why", "hints")
"""The fields of a lesson's records that are for people."""
CODE = re.compile(r"`[^`]+`")


def read_catalogue(path: Path) -> dict[str, str]:
    """The texts of a TOML file by id, without the empty ones; none if there is no file. Raises BadInput."""
    if not os.path.isfile(path):
        return {}
    table = read_toml(read_text(path), visible(str(path)))
    return {key: visible_lines(text) for key in table.values if (text := table.text(key))}


@cache
def interface(language: str) -> dict[str, str]:
    """The sentences around the lessons that exist in this language."""
    return read_catalogue(HOME / language / "interface.toml")


@cache
def translated_captions(language: str) -> dict[str, str]:
    """By their English: the sentences for the steps of runs that exist in this language."""
    return read_catalogue(HOME / language / "captions.toml")


@cache
def translated_labels(language: str) -> tuple[tuple[str, str], ...]:
    """The labels of pictures that exist in this language, each as its English and its translation."""
    return tuple(read_catalogue(HOME / language / "labels.toml").items())


@cache
def released_paragraphs(language: str) -> dict[str, str]:
    """The translations that only released editions of built-in lessons need, for those who have begun one."""
    return read_catalogue(HOME / language / "released.toml")


class Phrases:
    """The interface in one language, and in English where that lacks a sentence."""

    def __init__(self, language: str = ENGLISH) -> None:
        self._texts = interface(ENGLISH) | interface(language)

    def __call__(self, id: str, *listed: object, **named: object) -> str:
        """The sentence with this id, with its gaps filled in."""
        return self._texts[id].format(*listed, **named)

    def label(self, english: str) -> str:
        """The name of a key in the footer or a line of the library, whose English is in the code."""
        return self._texts.get(f"label-{english}", english)

    def __contains__(self, id: str) -> bool:
        return id in self._texts


# ---------------------------------------------------------------- lessons


def id_of(paragraph: str) -> str:
    """The id of a paragraph, however its lines are broken."""
    return sha256(" ".join(paragraph.split()).encode()).hexdigest()[:8]


def translated[Worded: (Lesson, Cover)](original: Worded, catalogue: Mapping[str, str]) -> Worded:
    """The original, with each paragraph that the catalogue has replaced."""
    found: Worded = _reworded(original, lambda text: catalogue.get(id_of(text), text)) if catalogue else original
    return found


def paragraphs(lesson: Lesson) -> dict[str, str]:
    """Everything that there is to translate, by id, in the order of the lesson."""
    found: dict[str, str] = {}
    _reworded(lesson, lambda text: found.setdefault(id_of(text), text))
    return found


def _reworded(value: Any, change: Callable[[str], str], is_spoken: bool = False) -> Any:
    if isinstance(value, str) and is_spoken:
        return "\n\n".join(change(paragraph) if paragraph.strip() else paragraph for paragraph in value.split("\n\n"))
    if type(value) is tuple:
        return tuple(_reworded(item, change, is_spoken) for item in value)
    if type(value).__module__ == Lesson.__module__:
        return replace(value, **{key: _reworded(item, change, key in SPOKEN) for key, item in asdict(value).items()})
    return value


def drift(lesson: Lesson, catalogue: Mapping[str, str]) -> list[str]:
    """A sentence for each paragraph that is untranslated, outdated, or quotes other code than its original."""
    originals = paragraphs(lesson)
    found = [
        f"{brief(id)} translates something that the lesson no longer says" for id in catalogue if id not in originals
    ]
    for id, text in originals.items():
        if id not in catalogue:
            found.append(f'{id} is not translated: "{brief(text)}"')
        elif differing := sorted(_code(text) ^ _code(catalogue[id])):
            found.append(f"{id} and its original differ in {', '.join(differing)}")
    return found


def _code(text: str) -> set[str]:
    return set(CODE.findall(" ".join(text.split())))


def template(lesson: Lesson, catalogue: Mapping[str, str]) -> str:
    """A catalogue to fill in: each original as a comment, and its translation if there is one."""
    return "\n".join(
        f"{textwrap.indent(text, '# ')}\n{tomli_w.dumps({id: catalogue.get(id, '')}, multiline_strings=True)}"
        for id, text in paragraphs(lesson).items()
    )
