"""Progress and records of a built-in lesson outlast an edition with other pages."""

from __future__ import annotations

import json
from pathlib import Path

import msgspec
import pytest
from helpers.lesson_texts import AIM, ASK, COUNTER, lesson, source

from playground.io.release import this_release
from playground.teaching.lessons import Lesson, LessonPlayer, library
from playground.teaching.lessons.attempt import Attempt, Move, read_attempt
from playground.teaching.lessons.grading import grade
from playground.teaching.lessons.hand_in import read_hand_in
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.plain import converse
from playground.teaching.lessons.progress import LessonSession, ProgressStore

RELEASED = Path(__file__).parents[2] / "released"
NAME = "first-look"


@pytest.fixture
def progress(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> ProgressStore:
    """An empty store, in a playground whose lesson has been rewritten as one page."""
    (tmp_path / f"{NAME}.md").write_text(source(AIM))
    monkeypatch.setattr(library, "HOME", tmp_path)
    (tmp_path / "en").mkdir()
    (tmp_path / "en" / "interface.toml").touch()
    return ProgressStore(tmp_path / "progress.sqlite")


def finished(release: str, name: str = NAME) -> Attempt:
    lines = (RELEASED / release / "lesson-records.jsonl").read_text("utf-8").splitlines()
    return read_attempt(next(line for line in lines if json.loads(line)["lesson"] == name), name)


def dialogue(progress: ProgressStore, *lines: str, restart: bool = False) -> str:
    said: list[str] = []
    converse(LessonSession(Course(), NAME, progress, restart), lines, said.append)
    return "\n".join(said)


@pytest.mark.slow
def test_a_lesson_that_was_begun_goes_on_in_its_edition_until_it_is_restarted(progress: ProgressStore) -> None:
    then = library.released(NAME, finished("6c4476b2").edition)
    player = LessonPlayer(then)
    player.advance()
    player.run_on()
    progress.save(NAME, then, player.attempt)

    said = dialogue(progress, "")
    assert "--restart gives the new one" in said
    assert f"Page 2 of {len(then.pages)}" in said
    assert (progress.attempt(NAME).edition, progress.attempt(NAME).page) == (then.edition, 2)

    assert "Page 1 of 1" in dialogue(progress, "hint", restart=True)
    assert "older edition" not in dialogue(progress)


@pytest.mark.slow
@pytest.mark.parametrize("release", ["0be8155", "6c4476b2"])
def test_a_lesson_that_was_finished_stays_finished_with_its_score(progress: ProgressStore, release: str) -> None:
    attempt = finished(release)
    progress.save(NAME, library.released(NAME, attempt.edition), attempt)
    before = progress.standings()[NAME]
    dialogue(progress, "")
    after = progress.standings()[NAME]
    assert (after.done, after.score, after.pages) == (True, before.score, before.pages)
    assert after.score.points > 0


@pytest.mark.slow
def test_a_record_that_went_on_under_a_later_release_is_graded_under_that_text_too(tmp_path: Path) -> None:
    """Its goal became harder between the two, and today's lesson accepts neither."""
    name = "prevote-and-checkquorum"
    first = read_attempt((RELEASED / "28f93e45" / "prevote-record.json").read_text("utf-8"), name)
    rewritten = msgspec.structs.replace(library.load(name), edition="new", replaces=())
    assert library.continued(rewritten, first.edition).edition == finished("828a549d", name).edition

    record = finished("6c4476b2", name)
    record.edition, record.releases = first.edition, [*first.releases, *record.releases, this_release()]
    (tmp_path / "record.json").write_bytes(msgspec.json.encode(record))
    assert grade(rewritten, str(tmp_path / "record.json")).verified


def test_a_teachers_lesson_with_a_built_in_name_gets_no_released_edition() -> None:
    own = msgspec.structs.replace(library.load(NAME), edition="new", replaces=(), is_trusted=False)
    assert library.continued(own, finished("6c4476b2").edition) is None


def test_a_teachers_lesson_with_retired_settings_runs_under_todays_rules_and_its_check_says_so() -> None:
    def written(setting: str) -> Lesson:
        front = f'[formerly]\neditions = ["old"]\nset = ["{setting or "nodes=5"}"]\n[cluster]\n{setting}\n'
        counter = COUNTER.replace("kill n2", f"set {setting}\nkill n2") if setting else COUNTER
        return lesson(f"{ASK}{counter}Again.\n```cluster\n[cluster]\n{setting}\n```\nThe end.\n", front)

    old = written("fault_edition=1")
    today = written("")
    assert [page.setup for page in old.as_of("old").pages] == [page.setup for page in today.pages]
    assert old.pages[0].task.counters[0].setup == today.setup_of(0)
    assert ["fault_edition=1" in doubt.sentence for doubt in old.doubts] == [True] * 3


def test_a_renamed_question_still_works_in_lessons_hand_ins_and_records() -> None:
    def parts(question: str) -> tuple[object, ...]:
        step = f"wait until {question}(keeper) > 0 within 1s"
        body = f"```goal\nElect.\n{{{question}(keeper) > 1}}\n```\n```solution\n{step}\n```\n"
        taught = lesson(body, '[cluster]\nservices = ["keeper"]\n')
        record = msgspec.json.encode(Attempt("test", "", moves=[Move(0, 0, "step", step)])).decode()
        return taught.pages, read_hand_in(step, taught, "hand-in"), read_attempt(record, "record")

    assert parts("reign") == parts("zab-epoch")
