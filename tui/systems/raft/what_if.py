"""The questions "what if" about Raft."""

from __future__ import annotations

from collections.abc import Iterator

from algorithms.machine import counted
from algorithms.raft.settings import RaftSettings
from algorithms.units import MS
from playground.io import write_duration
from playground.system_api import write_list
from playground.text import lasting
from tui.systems.what_if import FaultKind, Question, Situation

USUAL_TIMEOUT = 150 * MS
LONG_TIMEOUT = 500 * MS


def questions(situation: Situation) -> Iterator[Question]:
    """The best first. Raft's clients notice a fault only if it hits the leader or the majority."""
    kind = situation.fault.kind
    if kind is FaultKind.KILLS:
        yield from _other_size(situation)
    if kind is FaultKind.LINK:
        if situation.hit_the_leader and _settings(situation).pre_vote:
            yield _without_pre_vote(situation)
    elif situation.hit_the_leader:
        yield _other_timeout(situation)
    if kind in (FaultKind.NONE, FaultKind.LOAD, FaultKind.OTHER):
        yield Question(
            words=f"{situation.title}'s nodes were far apart (20 to 40 ms latency)",
            settings=("network.latency=20ms..40ms",),
            values=("close", "far apart"),
        )
        yield Question(
            words=f"{situation.title} ran on a single node",
            settings=(f"{situation.service.name}.members={write_list(situation.servers[:1])}",),
            values=(counted(len(situation.servers), "node"), "1 node"),
        )


def _other_size(situation: Situation) -> Iterator[Question]:
    """It takes 2f + 1 nodes to survive the loss of f, so the size that is offered lies across that line."""
    size = len(situation.servers)
    enough = 2 * len(situation.fault.servers) + 1
    other = enough if size < enough else enough - 2
    yield Question(
        words=f"{situation.title} had {other} nodes instead of {size}",
        settings=(f"nodes={other}",),
        values=(f"{size} nodes", f"{other} nodes"),
    )


def _other_timeout(situation: Situation) -> Question:
    name = situation.service.name
    timeout = _settings(situation).election_timeout_shortest
    other = LONG_TIMEOUT if 2 * timeout < LONG_TIMEOUT else USUAL_TIMEOUT
    return Question(
        words=f"{situation.title}'s election timeout were {lasting(other)}",
        settings=(
            f"{name}.election_timeout_shortest={write_duration(other)}",
            f"{name}.election_timeout_longest={write_duration(2 * other)}",
        ),
        values=(lasting(timeout), lasting(other)),
    )


def _without_pre_vote(situation: Situation) -> Question:
    name = situation.service.name
    return Question(
        words=f"any {situation.title} node that times out could force an election",
        settings=(f"{name}.pre_vote=false", f"{name}.leader_stickiness=false"),
        values=("pre-vote", "no pre-vote"),
    )


def _settings(situation: Situation) -> RaftSettings:
    settings = situation.service.settings
    assert isinstance(settings, RaftSettings), "A system is asked only about its own services."
    return settings
