"""Writes the generated part of a release's folder: `python -P tests/tools/release_files.py tests/released/COMMIT`.

Run it with the release's own code. It also adds the release's lessons to the archive under which records are graded.
`docs/contributing/recipes.md` has the other steps of a release.
"""

import io
import json
import os
import sys
import tarfile
from contextlib import closing, redirect_stdout
from pathlib import Path

import msgspec

from playground.cli.main import _main
from playground.io.release import VERSION
from playground.language import write_step
from playground.teaching.lessons import library
from playground.teaching.lessons.lesson import Goal
from playground.teaching.lessons.player import LessonPlayer, Stage, is_step
from playground.teaching.lessons.progress import ProgressStore

ROOT = Path(__file__).parents[2]
ARCHIVE = ROOT / "playground" / "teaching" / "lessons" / "released.tar.gz"


def solved(lesson, pages=None):
    """The record of a learner who bets on the first option, and types the lesson's own solution of each goal.

    With `pages`, the learner leaves after that many.
    """
    with closing(LessonPlayer(lesson)) as player:
        while player.stage is not Stage.OVER and player.number != pages:
            if player.asked is not None:
                player.answer("1")
            if player.has_open_goal:
                solve(player, player.goal)
            player.advance()
            player.run_on()
        return player.attempt


def solve(player, goal):
    if goal.exercise is not None:
        player.submit(goal.exercise.reference)
        player.run_on()
    for line in goal.solution:
        if player.stage is Stage.TRYING:
            text = write_step(line.step)
            (player.step if is_step(text) else player.command)(text)
            player.run_on()
    player.run_until(player.scene.now + goal.within)
    if player.has_open_goal:
        player.give_up()
        player.run_on()


def right_answers(lesson):
    """The right answer to each question, in their order, as a reader is told who has every solution shown."""
    answers = {}
    with closing(LessonPlayer(lesson)) as player:
        while player.stage is not Stage.OVER:
            if player.asked is not None:
                player.answer("?")
            if player.has_open_goal:
                player.give_up()
            else:
                player.advance()
            player.run_on()
            answers |= {bet.page: bet.truths[0] for bet in player.decided}
    return [answers[at] for at, page in enumerate(lesson.pages) if page.question is not None]


def hand_in(lesson):
    """The name and the text of a file with full marks: answers and commands, or Python if the lesson asks for code."""
    goals = [page.task for page in lesson.pages if isinstance(page.task, Goal)]
    if exercises := [goal.exercise for goal in goals if goal.exercise is not None]:
        return f"{lesson.name}.py", exercises[-1].reference
    lines = [f"answer {number} {answer}" for number, answer in enumerate(right_answers(lesson), 1)]
    for number, goal in enumerate(goals, 1):
        lines += [f"goal {number}", *(write_step(line.step) for line in goal.solution)]
    return f"{lesson.name}.txt", "\n".join(lines) + "\n"


def write_hand_ins(folder, lessons):
    """Write a hand-in for each lesson, and in points.json the full marks that this release gives it."""
    folder.mkdir(parents=True, exist_ok=True)
    points = {}
    for lesson in lessons:
        name, text = hand_in(lesson)
        (folder / name).write_text(text, encoding="utf-8")
        grade = json.loads(printed("grade", lesson.name, str(folder / name), "--json"))
        assert grade["points"] == grade["most"], grade
        points[name] = grade["points"]
    (folder / "points.json").write_text(json.dumps(points, indent=0) + "\n", encoding="utf-8")


def printed(*arguments):
    with redirect_stdout(io.StringIO()) as output:
        assert _main(list(arguments)) == 0
    return output.getvalue()


def write_progress(home, lessons, attempts):
    """Make `home` the data folder of a learner with these attempts, and list the progress in it."""
    os.environ["XDG_DATA_HOME"] = str(home.absolute())
    for lesson, attempt in zip(lessons, attempts, strict=True):
        ProgressStore().save(lesson.name, lesson, attempt)
    (home / "progress.csv").write_text(printed("learn", "--progress", "--csv"), encoding="utf-8")


def write_records(file, attempts):
    file.write_bytes(b"".join(msgspec.json.encode(attempt) + b"\n" for attempt in attempts))


def archive(lessons):
    texts = {}
    if ARCHIVE.exists():
        with tarfile.open(ARCHIVE) as earlier:
            texts = {member.name: earlier.extractfile(member).read() for member in earlier}
    for lesson in lessons:
        texts[f"{lesson.name}/{lesson.edition}.md"] = library.Course().path(lesson.name).read_bytes()
    index = json.loads(texts[library.INDEX])
    index[VERSION] = {lesson.name: lesson.edition for lesson in lessons}
    texts[library.INDEX] = json.dumps(index).encode()
    with tarfile.open(ARCHIVE, "w:gz") as extended:
        for name, text in sorted(texts.items()):
            member = tarfile.TarInfo(name)
            member.size = len(text)
            extended.addfile(member, io.BytesIO(text))


def main(folder):
    lessons = [library.load(name) for name in library.names()]
    archive(lessons)
    write_hand_ins(folder / "hand-ins", lessons)
    finished = [solved(lesson) for lesson in lessons]
    write_progress(folder / "finished", lessons, finished)
    write_records(folder / "lesson-records.jsonl", finished)
    begun = [solved(lesson, pages=len(lesson.pages) // 2) for lesson in lessons]
    write_progress(folder / "half-way", lessons, begun)
    write_records(folder / "half-way" / "records.jsonl", begun)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
