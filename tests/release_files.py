"""Writes the generated part of a release's folder: `python -P tests/release_files.py tests/released/COMMIT`.

Run it with the release's own code. It also adds the release's lessons to the archive under which records are graded.
`CONTRIBUTING.md` has the other steps of a release.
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
from playground.session.language import write_step
from playground.teaching.lessons import library
from playground.teaching.lessons.player import LessonPlayer, Stage, is_step
from playground.teaching.lessons.progress import ProgressStore

ROOT = Path(__file__).parents[1]
ARCHIVE = ROOT / "playground" / "teaching" / "lessons" / "released.tar.gz"
SCENARIOS = ROOT / "tests" / "released" / "random-faults"
SEEDS = 2


def solved(lesson, pages=None):
    """The record of a learner who bets on the first option, and types the lesson's own solution of each goal.

    With `pages`, the learner leaves after that many.
    """
    with closing(LessonPlayer(lesson)) as player:
        while player.stage is not Stage.OVER and player.number != pages:
            if player.asked is not None:
                player.answer("1")
            if player.is_stuck:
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
    if player.is_stuck:
        player.give_up()
        player.run_on()


def printed(*arguments):
    with redirect_stdout(io.StringIO()) as output:
        assert _main(list(arguments)) == 0
    return output.getvalue()


def shared(scenario, seed):
    return printed("share", f"{scenario}@{seed}").strip()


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
    with tarfile.open(ARCHIVE, "w:gz") as extended:
        for name, text in sorted(texts.items()):
            member = tarfile.TarInfo(name)
            member.size = len(text)
            extended.addfile(member, io.BytesIO(text))


def main(folder):
    lessons = [library.load(name) for name in library.names()]
    archive(lessons)
    finished = [solved(lesson) for lesson in lessons]
    write_progress(folder / "finished", lessons, finished)
    write_records(folder / "lesson-records.jsonl", finished)
    begun = [solved(lesson, pages=len(lesson.pages) // 2) for lesson in lessons]
    write_progress(folder / "half-way", lessons, begun)
    write_records(folder / "half-way" / "records.jsonl", begun)
    first = int(folder.name[:3], 16)  # Each release gets other seeds.
    runs = [(scenario, seed) for scenario in sorted(SCENARIOS.glob("*.toml")) for seed in range(first, first + SEEDS)]
    lines = {f"{scenario.stem}@{seed}": shared(scenario, seed) for scenario, seed in runs}
    (folder / "random-faults.json").write_text(json.dumps(lines, indent=0) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
