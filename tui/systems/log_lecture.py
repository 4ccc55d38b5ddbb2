"""The lecture screen of a system with a leader and a replicated log: its keys, its hidden details and its captions."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from algorithms.machine import Ok
from playground.health import Detail, Line, LineKind
from tui.frame.scene import Scene
from tui.systems.display import LECTURE_HIDES, Lecture, LogAccess

KEYS = {"partition": "", "client_write": "", "heal": "", "kill": ""}


def log_lecture(access: LogAccess, *also_hidden: Detail) -> Lecture:
    """Return the lecture screen of a system whose logs are read through `access`."""
    return Lecture(keys=KEYS, hidden=LECTURE_HIDES.union(also_hidden), caption=partial(_caption, access))


def _caption(access: LogAccess, scene: Scene, results: Sequence[Line]) -> str:
    """Return the result of the user's write if there is one, or else the service's, with any write that is stranded."""
    from tui.systems.write_sentences import stranded  # The first screen has no caption.

    own_results = [line for line in results if line.kind is LineKind.USER_WRITE]
    if own_results:
        return f"{own_results[-1].text} {_commit_notice(scene, access)}".strip()

    state = scene.state
    if not results and scene.before is None and not scene.writes and state.leader:
        term = state.as_leader(state.leader).title
        return (
            f"Each server keeps a copy of the log. They have elected {state.leader} as the leader for {term}, so it "
            f"takes the clients' writes. A write is {access.final} once a majority (quorum) has stored it."
        )

    text = _result_sentence(scene, results[-1]) if results else scene.sentence
    stranded_writes = (stranded(write, state, access) for write in reversed(scene.writes))
    return f"{text} {next(filter(None, stranded_writes), '')}".strip()


def _commit_notice(scene: Scene, access: LogAccess) -> str:
    """Explain why followers' commit bars stand before a write that its client has just seen succeed."""
    now = scene.world.now
    for write in scene.writes:
        if write.committed and write.changed_at == now and isinstance(write.outcome, Ok):
            machines = (scene.world.machine(name, scene.spec.name) for name in write.holders[write.committed[0]])
            readings = filter(None, (access.read(machine, write.request, write.committed[0]) for machine in machines))
            if any(reading.committed < write.committed[0] for reading in readings):
                return "The followers learn that from the leader's next message."
    return ""


def _result_sentence(scene: Scene, result: Line) -> str:
    """Return the result's text. That of an isolated leader would suggest that it accepts no writes."""
    if result.kind is not LineKind.LEADER_ISOLATED:
        return result.text
    leader = result.nodes[0]
    state = scene.state
    if all(leadership.node != leader for leadership in state.leaders):
        return result.text
    reached = [name for name in state.voters if name == leader or state.servers.talk(leader, name)]
    return (
        f"The leader {leader} is cut off (partitioned) from the majority: it reaches only {len(reached)} of "
        f"{len(state.voters)} servers, including itself. It has not noticed, and still acts as the leader."
    )
