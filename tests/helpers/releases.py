"""Stand-ins for later releases, and the command line as a function."""

from __future__ import annotations

import csv
import re
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from io import StringIO
from pathlib import Path
from typing import NamedTuple

import pytest

import nodes.environment
import nodes.random_streams
from playground.cli.main import _main
from playground.io import release


class Ran(NamedTuple):
    code: int
    out: str
    err: str

    @property
    def both(self):
        return self.out + self.err


def playground(*arguments):
    with redirect_stdout(StringIO()) as out, redirect_stderr(StringIO()) as err:
        code = _main([str(each) for each in arguments])
    return Ran(code, out.getvalue(), err.getvalue())


@contextmanager
def other_random_numbers():
    """A release in which every seed gives other numbers."""
    state_of = nodes.random_streams._state_of
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(nodes.random_streams, "_state_of", lambda key: state_of((*key, "later")))
        yield


@contextmanager
def other_code(late_from=None):
    """A release with another hash. From the instant `late_from` on, its disks sync a little later."""
    start_sync = nodes.environment.Environment._start_sync

    def late(world, node, service, file):
        if late_from is None or world.now < late_from:
            return start_sync(world, node, service, file)
        node.disk.latency += 700
        start_sync(world, node, service, file)
        node.disk.latency -= 700
        return None

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(release, "_code_hash", lambda: "0000beef")
        patch.setattr(nodes.environment.Environment, "_start_sync", late)
        yield


def assert_same_marks(lab, *options):
    """Grading the folder `class` gives the columns and marks of `class.csv`."""
    then = list(csv.DictReader(Path("class.csv").read_text("utf-8").splitlines()))
    now = list(csv.DictReader(playground("grade", lab, "class", "--csv", *options).out.splitlines()))
    columns = [column for column in then[0] if column != "note"]
    assert list(now[0])[: len(then[0])] == list(then[0])
    assert [[row[column] for column in columns] for row in now] == [[row[column] for column in columns] for row in then]


def by_lesson(table):
    """The rows of what `learn --progress --csv` prints."""
    return {row["lesson"]: row for row in csv.DictReader(table.splitlines())}


def changed_practice_answers(folder):
    """The cases of a release's practice sheet that are still asked, and now have another answer."""
    sheet, key = ((folder / f"practice-{part}.txt").read_text("utf-8") for part in ("sheet", "key"))
    then = _answers_by_case(sheet, key)
    command = ("practice", "--seed", 7, "--count", 1)
    now = _answers_by_case(playground(*command).out, playground(*command, "--key").out)
    assert len(now) >= len(then) > 0
    return [case for case in then if case in now and now[case] != then[case]]


def _answers_by_case(sheet, key):
    questions = re.split(r"^\d+\. (?=\w+: )", sheet, flags=re.MULTILINE)[1:]
    return dict(zip(questions, re.findall(r"^Answer: .*", key, re.MULTILINE), strict=True))
