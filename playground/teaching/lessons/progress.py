"""Remembers attempts, in an SQLite database in the user's data folder.

Each save is one transaction, so a crash loses at most the last move, and several screens may be open at once.
"""

import csv
import io
import os
import sqlite3
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from functools import cached_property
from pathlib import Path

import msgspec

from playground.io import (
    IN_BROWSER,
    PRIVATE,
    BadInput,
    Output,
    as_cell,
    data_folder,
    download,
    read_text,
    tell_page,
    visible,
)
from playground.teaching.first_steps import BEFORE_THE_LABS, WHOLE_COURSE
from playground.teaching.lessons.attempt import Attempt, Score, read_attempt
from playground.teaching.lessons.lesson import Cover, Lesson
from playground.teaching.lessons.library import Course, continued
from playground.teaching.lessons.onward import Offer, offers_after, practice_after
from playground.teaching.lessons.player import LessonPlayer

SCHEMA = "CREATE TABLE IF NOT EXISTS attempts (lesson TEXT PRIMARY KEY, standing TEXT NOT NULL, attempt TEXT NOT NULL)"
VERSION = 2
"""The database's `user_version`. In version 1 that was not set, and the attempts were records of version 1."""
LONGEST_THOUGHT = 300.0
"""Seconds. Of a longer time without a move only this much counts: the reader was away."""


class AttemptSummary(msgspec.Struct, frozen=True):
    """The summary of an attempt, which can be listed without reading the lesson. `page` counts from 1."""

    done: bool = False
    page: int = 0
    pages: int = 0
    seconds: int = 0
    score: Score = Score(0, 0, 0, 0, 0, 0, 0, 0)


class ProgressStore:
    """The database at `path`. Its methods raise BadInput if it cannot be used. Only `save` creates it."""

    def __init__(self, path: Path | None = None) -> None:
        self.path = path or data_folder() / "progress.sqlite"

    @contextmanager
    def _opened(self, create: bool = False) -> Iterator[sqlite3.Connection]:
        try:
            if create:
                self.path.parent.mkdir(parents=True, exist_ok=True)
                self.path.touch(PRIVATE)
            with closing(sqlite3.connect(self.path if create or os.path.exists(self.path) else ":memory:")) as db, db:
                (version,) = db.execute("PRAGMA user_version").fetchone()
                if version > VERSION:
                    sentence = f"it has version {version} of the format, and this playground reads up to {VERSION}"
                    raise BadInput(f"{self._name} was saved by a newer playground: {sentence}")
                db.execute(SCHEMA)
                if create and version < VERSION:
                    self._migrate(db)
                yield db
        except (sqlite3.Error, OSError, msgspec.DecodeError) as error:
            reason = getattr(error, "strerror", None) or error
            raise BadInput(f"your progress cannot be kept in {visible(str(self.path))}: {reason}") from None

    @property
    def _name(self) -> str:
        return f"your progress in {visible(str(self.path))}"

    def _migrate(self, db: sqlite3.Connection) -> None:
        """Part of the first save's transaction. Reading needs no migration, so it works on a read-only disk."""
        db.execute("BEGIN IMMEDIATE")
        for key, text in db.execute("SELECT lesson, attempt FROM attempts").fetchall():
            with suppress(msgspec.DecodeError):  # One damaged attempt must not keep the others from being saved.
                today = msgspec.json.encode(read_attempt(text, self._name)).decode()
                db.execute("UPDATE attempts SET attempt = ? WHERE lesson = ?", (today, key))
        db.execute(f"PRAGMA user_version = {VERSION}")

    def standings(self) -> dict[str, AttemptSummary]:
        """The summaries of all lessons that were begun, by `Course.key`."""
        with self._opened() as db:
            rows = db.execute("SELECT lesson, standing FROM attempts")
            return {key: msgspec.json.decode(text, type=AttemptSummary) for key, text in rows}

    def attempt(self, key: str) -> Attempt | None:
        """The newest attempt at a lesson, if there is one."""
        with self._opened() as db:
            row = db.execute("SELECT attempt FROM attempts WHERE lesson = ?", (key,)).fetchone()
            return read_attempt(row[0], self._name) if row else None

    def save(self, key: str, lesson: Lesson, attempt: Attempt) -> None:
        """Replace what is known of a lesson."""
        score = attempt.score(lesson)
        standing = AttemptSummary(attempt.done, attempt.page + 1, len(lesson.pages), round(attempt.seconds), score)
        texts = [msgspec.json.encode(record).decode() for record in (standing, attempt)]
        self.put(key, *texts)
        tell_page("progress", key=key, row=texts)

    def put(self, key: str, standing: str, attempt: str) -> None:
        """Write a row. A web page keeps the rows that `save` tells it, and puts them back at its next start."""
        with self._opened(create=True) as db:
            db.execute("REPLACE INTO attempts VALUES (?, ?, ?)", (key, standing, attempt))


class LessonSession:
    """One reader at one lesson of a course. Without `progress` nothing is remembered. Raises BadInput.

    A database that fails does not end the lesson; `trouble` says why nothing is kept.
    """

    def __init__(self, course: Course, name: str, progress: ProgressStore | None = None, restart: bool = False) -> None:
        self.course = course
        self.name = name
        self.progress = progress
        self.lesson, self.key = self._load()
        self.lesson.require_consent()
        self.attempt = Attempt(self.lesson.name, self.lesson.edition)
        self.trouble = ""
        self.note = ""
        """A sentence on why this lesson was opened, which starts the greeting."""
        self.is_watched = False
        """Whether its author wants it reloaded when its file changes."""
        self.is_outdated = False
        """Whether the attempt goes on in a released edition, because today's has other pages."""
        self.fragment = ""
        """The end of the address that opens it in the browser version, if its name does not."""
        self.first_slide = 0
        """The index of the slide at which the lesson opens. A negative one counts from the end of its page."""
        self.has_skipped = False
        """Whether pages were skipped, so that the attempt cannot be replayed, and is not stored."""
        self._done: set[str] = set()
        if progress is not None:
            with self._spared():
                self._done = {key for key, summary in progress.standings().items() if summary.done}
                self._resume(None if restart else progress.attempt(self.key))
        self._since = time.monotonic()

    def _load(self) -> tuple[Lesson, str]:
        """Return the lesson, and the key under which its progress is stored."""
        return self.course.load(self.name), self.course.key(self.name)

    @property
    def path(self) -> Path:
        """The file that `reread` reads. Raises BadInput."""
        return self.course.path(self.name)

    def _resume(self, earlier: Attempt | None) -> None:
        """A finished lesson opens at its first page and keeps its marks."""
        lesson = continued(self.lesson, earlier.edition) if earlier is not None else None
        if earlier is None or lesson is None:
            return
        self.is_outdated = lesson.edition != self.lesson.edition
        self.lesson = self.course.in_language(lesson, self.name) if self.is_outdated else lesson
        self.attempt = earlier
        if earlier.done and earlier.page + 1 == len(self.lesson.pages):
            earlier.page = 0

    def open_at(self, scene: int) -> None:
        """Start at a scene of today's edition, counted from 1. Raises BadInput.

        The stored attempt continues if it has reached that page. Otherwise it is left as it is.
        """
        from playground.teaching.lessons.slides import locate_scene

        lesson = self._load()[0] if self.is_outdated else self.lesson
        page, self.first_slide = locate_scene(lesson, scene)
        if self.is_outdated or page > self.attempt.furthest:
            self.lesson = lesson
            self.attempt = Attempt(lesson.name, lesson.edition, furthest=page)
            self.is_outdated = False
            self.has_skipped = True
        self.attempt.page = page

    @contextmanager
    def _spared(self) -> Iterator[None]:
        try:
            yield
        except BadInput as error:
            self.trouble = str(error)

    def save(self) -> None:
        """Remember the attempt and the time spent on it. Merely opening a lesson replaces nothing."""
        now = time.monotonic()
        self.attempt.seconds = self.attempt.seconds + min(now - self._since, LONGEST_THOUGHT)
        self._since = now
        if self.progress is not None and self.attempt.moves and not self.has_skipped:
            with self._spared():
                self.progress.save(self.key, self.lesson, self.attempt)
                self.trouble = ""

    def hand_in(self, player: LessonPlayer) -> str:
        """Try the reader's file in the current folder, or write its skeleton and say so. Raises BadInput."""
        exercise = player.exercise
        assert exercise is not None, "Code is handed in on a page that asks for it."
        if os.path.lexists(exercise.file):
            player.submit(read_text(exercise.file))
            return ""
        Output("a lesson", exercise.file).write(exercise.skeleton.encode())
        if IN_BROWSER:
            return f"{download(exercise.file, exercise.skeleton)} {player.say('skeleton-in-browser')}"
        return player.say("skeleton", exercise.file)

    def reread(self) -> LessonSession:
        """The lesson as its file is now, at the same page and with all pages open. Raises BadInput."""
        other = self._reopened()
        other.is_watched = True
        other.attempt.furthest = len(other.lesson.pages) - 1
        other.attempt.page = min(self.attempt.page, other.attempt.furthest)
        return other

    def _reopened(self) -> LessonSession:
        return LessonSession(self.course, self.name)

    def offers(self) -> list[Offer]:
        """The unfinished lessons to which this one leads."""
        with suppress(BadInput):  # Another lesson's file is broken.
            return offers_after(self.course, self.key, self._done)
        return []

    def following(self) -> Cover | None:
        """The lesson that is offered first."""
        return next((offer.cover for offer in self.offers()), None)

    @cached_property
    def practice(self) -> tuple[str, ...]:
        """The topics or kinds of `playground practice` to which the lesson leads."""
        return practice_after(self.course, self.lesson)

    @property
    def leads_to_labs(self) -> bool:
        """Whether the lesson's end names `playground lab`, for which a browser has no shell."""
        return self.key in (WHOLE_COURSE[-1], BEFORE_THE_LABS) and not IN_BROWSER

    def greeting(self, player: LessonPlayer) -> str:
        """What to say when the lesson opens; often nothing."""
        return f"{self.note} {self._standing(player)}".strip()

    def _standing(self, player: LessonPlayer) -> str:
        """Return a sentence on the reader's saved progress; often nothing."""
        if self.trouble or self.progress is None:
            return self.trouble
        if self.has_skipped:
            return player.say("skipped-ahead")
        if self.is_outdated:
            return player.say("older-edition-in-browser" if IN_BROWSER else "older-edition")
        return player.say("resumed") if player.number else ""

    def prerequisites(self, player: LessonPlayer) -> str:
        """A sentence on the lessons that this one builds on, and that the reader has not finished; often nothing."""
        if self.trouble or self.progress is None:
            return ""
        done = {Path(key).stem for key in self._done}
        missing = [name for name in self.lesson.cover.requires if name not in done]
        return player.say("requires", ", ".join(missing)) if missing else ""

    def farewell(self, player: LessonPlayer) -> str:
        """Save, and say what is kept."""
        self.save()
        if self.trouble or self.progress is None or self.has_skipped or not self.attempt.moves:
            return self.trouble or player.say("nothing-kept")
        score = self.attempt.score(self.lesson)
        lesson = self.lesson
        points = player.say("points", score.points, score.most)
        return player.say("kept-done" if self.attempt.done else "kept", lesson.name, points)


def rows(course: Course, progress: ProgressStore, names: tuple[str, ...] = ()) -> list[dict[str, object]]:
    """A flat record for each of these lessons, or for all of the course. One that was not begun has zeros."""
    standings = progress.standings()
    found = []
    for name in names or (cover.name for cover in course.covers):
        fields = msgspec.to_builtins(standings.get(course.key(name), AttemptSummary()))
        score = fields.pop("score")
        found.append({"lesson": name, **fields, **score})
    return found


def as_csv(records: list[dict[str, object]]) -> str:
    """The records with a line of headings."""
    text = io.StringIO()
    writer = csv.DictWriter(text, list(records[0]), lineterminator="\n")
    writer.writeheader()
    writer.writerows({name: as_cell(value) for name, value in record.items()} for record in records)
    return text.getvalue().rstrip("\n")
