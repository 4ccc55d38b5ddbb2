"""Finds lessons. A course is a folder of Markdown files; the built-in one is this folder."""

import json
import os
import re
import tarfile
from collections.abc import Container
from difflib import get_close_matches
from functools import cache, cached_property
from pathlib import Path

from msgspec.structs import replace

from playground.io import VERSION, BadInput, brief, did_you_mean, nearest, read_text, visible, visible_lines
from playground.model.catalogue import INTRODUCTIONS, other_names, system_called
from playground.teaching.first_steps import MERGED, SHORT_PATH, WHOLE_COURSE
from playground.teaching.lessons.blocks import EDGE, Prose, front_matter, split_into_blocks
from playground.teaching.lessons.catalogue import HOME, Phrases, read_catalogue, released_paragraphs, translated
from playground.teaching.lessons.lesson import ENGLISH, Cover, Lesson
from playground.teaching.lessons.parser import read_cover, read_lesson
from playground.teaching.topics import Document, Hit, TopicIndex

ENDING = ".md"
RELEASED = HOME / "released.tar.gz"
"""Every released edition of the built-in lessons, as NAME/EDITION.md. `tests/tools/release_files.py` adds to it."""
INDEX = "releases.json"
"""The file in that archive which has each lesson's edition by release, the oldest release first."""
TERM = re.compile(r"\*\*?([^*\s][^*]*)\*\*?")
"""A lesson emphasises the terms that it introduces. With a full stop, it is only the label of a rule."""


class Course:
    """The lessons in `folder`, by default the built-in ones, in `language` as far as they are translated."""

    def __init__(self, folder: str | None = None, language: str = ENGLISH) -> None:
        if folder is not None and not os.path.isdir(folder):
            raise BadInput(f'course directory "{brief(folder)}" not found')
        self.folder = HOME if folder is None or Path(folder).resolve() == HOME else Path(folder)
        self.language = language
        known = sorted({path.parent.name for root in (HOME, self.folder) for path in root.glob("*/*.toml")})
        if language not in known:
            raise BadInput(f'unknown language "{brief(language)}"; valid languages: {", ".join(known)}')

    @cached_property
    def covers(self) -> tuple[Cover, ...]:
        """All lessons in their order. A file without front matter, such as a README, is none. Raises BadInput."""
        covers = []
        for path in sorted(self.folder.glob(f"*{ENDING}")):
            text = visible_lines(read_text(path))
            if text.startswith(EDGE):
                cover = read_cover(front_matter(text, _shown(path)), visible(path.stem))
                covers.append(translated(cover, self.catalogue(str(path))))
        if not covers:
            raise BadInput(f'no lessons found in {visible(str(self.folder))}; create one with "playground learn --new"')
        return tuple(sorted(covers, key=lambda cover: cover.order))

    @cached_property
    def listed(self) -> dict[int, Cover]:
        """The lessons that lists show and other lessons offer, by their numbers, in the order in which to take them."""
        numbered = dict(enumerate(self.covers, 1))
        if self.folder != HOME:
            return numbered
        by_name = {cover.name: (number, cover) for number, cover in numbered.items()}
        return dict(by_name[name] for name in WHOLE_COURSE)

    def misplaced(self) -> list[str]:
        """A sentence for each prerequisite that is not an earlier lesson of the course."""
        order = [cover.name for cover in self.listed.values()]
        return [
            f'{cover.name} requires "{brief(prerequisite)}", which is no lesson before it'
            f"{nearest(prerequisite, order[:place])}"
            for place, cover in enumerate(self.listed.values())
            for prerequisite in cover.requires
            if prerequisite not in order[:place]
        ]

    def has(self, name: str) -> bool:
        """Whether `name` is a lesson's, or has the form of its number or path."""
        return name.isdecimal() or name.lower().endswith(ENDING) or os.path.isfile(self.folder / f"{name}{ENDING}")

    def path(self, name: str) -> Path:
        """The file of a lesson, given by its name, its number in the list or a path. Raises BadInput."""
        if name.lower().endswith(ENDING):
            return Path(name)
        if os.path.isfile(path := self.folder / f"{name}{ENDING}"):
            return path
        known = {str(number): cover.name for number, cover in enumerate(self.covers, 1)}
        if name not in known:
            raise BadInput(f'unknown lesson "{brief(name)}"{self._suggestion(name)}')
        return self.folder / f"{known[name]}{ENDING}"

    def _suggestion(self, name: str) -> str:
        if meant := self._name_meant(name):
            return did_you_mean(meant)
        hits = self.search(name)
        return did_you_mean(hits[0].key.name) if hits and hits[0].is_on_topic else _instead(hits)

    def _name_meant(self, name: str) -> str:
        """Return the lesson whose name is misspelled as `name`; empty if there is none."""
        # A looser likeness would take "scalability" for a misspelling of "causality".
        close = get_close_matches(brief(name), [cover.name for cover in self.covers], cutoff=0.75)
        return close[0] if close else ""

    def covering(self, topic: str) -> list[Cover]:
        """Return the lessons that cover a topic, the best first. Raises BadInput if there are none."""
        hits = self.search(topic)
        if covers := [hit.key for hit in hits if hit.is_on_topic]:
            return covers
        is_one_word = " " not in topic
        if is_one_word and (meant := self._name_meant(topic)):
            raise BadInput(f'unknown lesson "{brief(topic)}"{did_you_mean(meant)}')
        raise BadInput(f"{not_covered(topic)}{_instead(hits)}")

    def search(self, topic: str) -> list[Hit[Cover]]:
        """The listed lessons on a topic, the best first. A number is no topic. Raises BadInput."""
        if not any(map(str.isalpha, topic)):
            return []
        return TopicIndex({cover: self.document(cover) for cover in self.listed.values()}).search(topic)

    def document(self, cover: Cover) -> Document:
        """What a search reads of a lesson: its captions and their translation. Raises BadInput."""
        path = self.path(cover.name)
        text = visible_lines(read_text(path))
        original = read_cover(front_matter(text, _shown(path)), cover.name)
        captions = [part.text for part in split_into_blocks(text, _shown(path)) if isinstance(part, Prose)]
        body = "\n".join((*captions, *self.catalogue(cover.name).values()))
        key = self.key(cover.name)
        systems = _systems_introduced_by(key)
        title = " ".join((cover.name, original.title, cover.title, SHORT_PATH.get(key, ""), *systems))
        return Document(title, f"{original.about} {cover.about}", (*_terms_in(body), *systems), body)

    def key(self, name: str) -> str:
        """What progress is kept under: the name of a built-in lesson, and the absolute path of any other."""
        path = self.path(name).resolve()
        return path.stem if path.parent == HOME else visible(str(path))

    def original(self, name: str) -> Lesson:
        """A lesson as it is written. Raises BadInput."""
        path = self.path(name)
        lesson = read_lesson(visible_lines(read_text(path)), visible(path.stem), _shown(path))
        return replace(lesson, is_trusted=path.parent == HOME)

    def load(self, name: str) -> Lesson:
        """A lesson in the language of the course; without a translation, wholly as it is written. Raises BadInput."""
        return self.in_language(self.original(name), name)

    def in_language(self, lesson: Lesson, name: str) -> Lesson:
        """Any edition of the lesson `name`, as far as its paragraphs are translated."""
        language = self.language_of(name)
        if language != self.language:
            return replace(lesson, notice=Phrases(self.language)("untranslated"))
        notice = self.notice if lesson.is_trusted else ""
        earlier = released_paragraphs(language) if lesson.is_trusted else {}
        return replace(translated(lesson, earlier | self.catalogue(name)), language=language, notice=notice)

    def language_of(self, name: str) -> str:
        """The language in which a lesson is shown, with the sentences around it."""
        return self.language if self.catalogue(name) else ENGLISH

    @property
    def notice(self) -> str:
        """Who has translated the built-in lessons; empty for the original, and for a teacher's own course."""
        is_ours = self.folder == HOME and self.language != ENGLISH
        return Phrases(self.language)("translated-by") if is_ours else ""

    def catalogue(self, name: str) -> dict[str, str]:
        """The translation of a lesson, from LANGUAGE/NAME.toml beside it; empty if there is none."""
        path = self.path(name)
        return read_catalogue(path.parent / self.language / f"{path.stem}.toml")

    def upcoming(self, done: Container[str], after: str = "") -> Cover | None:
        """The first listed lesson whose key is not `done`, and with `after` the first one after that key."""
        covers = {self.key(cover.name): cover for cover in self.listed.values()}
        keys = list(covers)
        after = MERGED.get(after, after)
        if after and after not in keys:
            return None
        passed = keys.index(after) + 1 if after else 0
        return next((covers[key] for key in keys[passed:] if key not in done), None)


def not_covered(topic: str) -> str:
    """Return the sentence, without a full stop, that reports a topic for which there is no lesson."""
    return f'the course has no lesson on "{brief(topic)}"'


def _instead(hits: list[Hit[Cover]]) -> str:
    """Return the end of an error message that says where to look instead."""
    if hits:
        return f'; the closest match is "{hits[0].key.name}"'
    return '; run "playground learn" to list the lessons'


def _systems_introduced_by(lesson: str) -> list[str]:
    """Their own names, and those of the real products."""
    return [name for name in (*INTRODUCTIONS, *other_names()) if INTRODUCTIONS[system_called(name)].lesson == lesson]


def _terms_in(text: str) -> tuple[str, ...]:
    """The terms that a lesson's text introduces, and their synonyms."""
    terms = [" ".join(term.lower().split()) for term in TERM.findall(text) if not term.endswith(".")]
    for term, synonyms in read_catalogue(HOME / ENGLISH / "synonyms.toml").items():
        if term in terms:
            terms += synonyms.split(", ")
    return tuple(terms)


def _shown(path: Path) -> str:
    return path.name if path.parent == HOME else visible(str(path))


def released(name: str, edition: str) -> Lesson | None:
    """A built-in lesson as some release had it; None if no release had that edition."""
    return next((lesson for lesson in _released_editions(name) if lesson.edition == edition), None)


def continued(lesson: Lesson, edition: str) -> Lesson | None:
    """The lesson in which an attempt at that edition goes on; None if there is none.

    That is today's `lesson` if it accepts the edition, and otherwise the last released one that did.
    """
    if lesson.accepts(edition):
        return lesson.as_of(edition)
    earlier = (
        [version for version in _released_editions(lesson.name) if version.accepts(edition)]
        if lesson.is_trusted
        else []
    )
    replaced = {old_edition for later in earlier for old_edition in (*later.replaces, *later.formerly.editions)}
    return next((version.as_of(edition) for version in earlier if version.edition not in replaced), None)


def by_release(lesson: Lesson) -> dict[str, Lesson]:
    """A built-in lesson by the version of each release that has it, from today's back; empty for other lessons."""
    if not lesson.is_trusted:
        return {}
    found = {VERSION: lesson}
    for version, editions in reversed(_index().items()):
        if then := released(lesson.name, editions.get(lesson.name, "")):
            found.setdefault(version, then)
    return found


@cache
def _index() -> dict[str, dict[str, str]]:
    with tarfile.open(RELEASED) as archive:
        file = archive.extractfile(INDEX)
        assert file is not None, "The archive of released lessons has an index."
        return dict(json.load(file))


@cache
def _released_editions(name: str) -> tuple[Lesson, ...]:
    with tarfile.open(RELEASED) as archive:
        files = (archive.extractfile(member) for member in archive if member.name.startswith(f"{name}/"))
        texts = [visible_lines(file.read().decode()) for file in files if file is not None]
    return tuple(replace(read_lesson(text, name, f"{name}{ENDING}"), is_trusted=True) for text in texts)


def names() -> tuple[str, ...]:
    """The names of the built-in lessons, listed or not, in the order of their numbers."""
    return tuple(cover.name for cover in Course().covers)


def course() -> tuple[Lesson, ...]:
    """All built-in lessons, in the order of their numbers."""
    return tuple(map(load, names()))


def load(name: str) -> Lesson:
    """The built-in lesson `name`, or the lesson in a file whose path ends in .md. Raises BadInput."""
    return Course().original(name)
