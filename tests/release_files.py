"""Writes the generated part of a release's folder: `python -P tests/release_files.py tests/released/COMMIT`.

Run it with the release's own code. It also adds the release's lessons to the archive under which records are graded.
`CONTRIBUTING.md` has the other steps of a release.
"""

import io
import json
import sys
import tarfile
from contextlib import closing, redirect_stdout
from pathlib import Path

import msgspec

from playground.cli.main import _main
from playground.session.language import write_step
from playground.teaching.lessons import library
from playground.teaching.lessons.player import LessonPlayer, Stage, is_step

ROOT = Path(__file__).parents[1]
ARCHIVE = ROOT / "playground" / "teaching" / "lessons" / "released.tar.gz"
SCENARIOS = ROOT / "tests" / "released" / "random-faults"
SEEDS = 2


def solved(lesson):
    """The record of a learner who bets on the first option, and types the lesson's own solution of each goal."""
    with closing(LessonPlayer(lesson)) as player:
        while player.stage is not Stage.OVER:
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


def shared(scenario, seed):
    with redirect_stdout(io.StringIO()) as line:
        assert _main(["share", f"{scenario}@{seed}"]) == 0
    return line.getvalue().strip()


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
    records = (msgspec.json.encode(solved(lesson)) + b"\n" for lesson in lessons)
    (folder / "lesson-records.jsonl").write_bytes(b"".join(records))
    first = int(folder.name[:3], 16)  # Each release gets other seeds.
    runs = [(scenario, seed) for scenario in sorted(SCENARIOS.glob("*.toml")) for seed in range(first, first + SEEDS)]
    lines = {f"{scenario.stem}@{seed}": shared(scenario, seed) for scenario, seed in runs}
    (folder / "random-faults.json").write_text(json.dumps(lines, indent=0) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
