"""The course works at a reader's pace, and has the words that learners look for."""

from __future__ import annotations

from contextlib import closing

import pytest
from helpers.tiers import cases

from playground.language import parse_step
from playground.model.line import Line
from playground.teaching.lessons.library import Course, load
from playground.teaching.lessons.player import LessonPlayer, Stage
from playground.teaching.lessons.text import text_of

FIRST_HUNT = 500
"""The `order` at which the bug hunts begin. Timing may be part of their puzzle."""
UNHURRIED = [cover.name for cover in Course().covers if cover.order < FIRST_HUNT]
WORDS = {
    "first-look": ("fault tolerance",),
    "nodes-and-components": ("distributed system", "component", "*synchronous", "asynchronous"),
    "retries": ("Idempotence",),
    "who-waits": ("*synchronous", "asynchronous"),
    "slow-or-dead": ("failure detector", "heartbeat", "gossip"),
    "one-copy": ("linearizability", "lease"),
    "modulo-and-ring": ("consistent hashing",),
    "virtual-nodes": ("virtual nodes", "rendezvous hashing"),
    "hot-keys": ("Load balancing",),
    "scaling-out": ("Scalability", "Throughput"),
    "why-a-majority": ("split brain", "fail-over"),
    "members-and-snapshots": ("snapshot", "membership"),
    "one-cut-five-reactions": ("CAP",),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", WORDS)
def test_a_lesson_uses_the_words_of_the_field(name: str) -> None:
    text = " ".join(text_of(load(name)).split())
    assert [word for word in WORDS[name] if word not in text] == []


@pytest.mark.parametrize("name", cases(slow=UNHURRIED))
def test_a_reader_who_types_each_solution_slowly_never_upsets_the_lesson(name: str) -> None:
    """Unlike the lesson itself, a reader takes time between commands, and stops the moment the goal is reached."""
    with closing(LessonPlayer(load(name))) as player:
        while player.stage is not Stage.OVER:
            if (goal := player.goal) is not None:
                thinking = Line(0, parse_step("wait 700ms"))
                player.scene.start(tuple(line for step in goal.solution for line in (step, thinking)))
                player.run_on()
                player.run_until(player.scene.now + goal.within)
                assert player.scene.is_reached, goal.text
            player.advance()
            player.run_on()
            assert player.broken_claims == [], f"line {player.page.line}"
