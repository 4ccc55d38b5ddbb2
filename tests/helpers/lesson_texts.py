"""Parts of small lessons."""

from __future__ import annotations

import json
from pathlib import Path

from playground.teaching.lessons import Lesson, LessonPlayer
from playground.teaching.lessons.library import released
from playground.teaching.lessons.parser import read_lesson
from playground.teaching.lessons.plain import spoken
from playground.teaching.lessons.sheet import sheet_of

ELECT = "```run\nwait until leader(raft) within 3s\n```\n"
ASK = """```predict
Will n1 be up?
- yes {up(n1)}
  why Nobody restarts it.
- no {not up(n1)}
  why It was killed.
```
```run
kill n1
wait 10ms
```
"""
COUNTER = "```counter\nif n2 is killed\nkill n2\n```\n"
AIM = """Now you.
```goal
Stop n2.
{not up(n2) and up(n3)}
hint First.
hint Second.
```
```solution
kill n2
```
"""
WRITE = "```predict\nStored?\n- yes {value(x) == 1}\n- no {otherwise}\n```\n```run\nput x 1\nwait 1s\n```\n"


def source(body: str, front: str = "") -> str:
    """A lesson's file. Without more front matter, the body begins on line 7."""
    return f'+++\ntitle = "T"\nabout = "A."\norder = 1\nseed = 3\n{front}+++\n{body}'


def lesson(body: str, front: str = "") -> Lesson:
    return read_lesson(source(body, front), "test", "test.md")


def on_the_page(player: LessonPlayer) -> list[str]:
    """What the reader sees, a line for each passage."""
    return [spoken(each) for part in sheet_of(player) for each in part if each.tone != "gap"]


def as_released(name, commit):
    """The edition of a built-in lesson that a release had. Those who have begun it still read it."""
    records = (Path(__file__).parents[1] / f"released/{commit}/lesson-records.jsonl").read_text("utf-8").splitlines()
    return released(name, next(each["edition"] for each in map(json.loads, records) if each["lesson"] == name))


def as_in_0_8(name):
    return as_released(name, "828a549d")
