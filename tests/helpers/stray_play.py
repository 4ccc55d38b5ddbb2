"""What a reader might type in a lesson, and how to tell whether its cluster is still the scripted one."""

from __future__ import annotations

from msgspec.structs import replace

from playground.narration.follow.base import following_of
from playground.teaching.lessons import Stage
from playground.teaching.lessons.attempt import state_digest
from playground.teaching.lessons.scene import scene_at
from playground.teaching.lessons.vocabulary import code

FAULTS = (
    "kill {}", "kill leader", "kill all", "restart {}", "pause {}", "isolate {}", "power-loss {}", "kill {} for 200ms",
    "add node", "remove node {}", "calm", "wait 300ms",
)  # fmt: skip


def stray_command(player, rng):
    """A fault or a request, which the cluster may refuse."""
    session = player.scene.session
    if rng.random() < 0.7:
        return rng.choice(FAULTS).format(rng.choice(session.world.names))
    service = rng.choice(session.spec.services).name
    return f"{service}: {following_of(session.system(service)).sample(session.world, service, True, 7)}"


def typed_solution(player):
    """The lines of the open goal's solution. Only a race needs its waits."""
    lines = code(player.goal.solution).splitlines()
    return [each for each in lines if player.has_manual_time or not each.startswith("wait")]


def history_of(scene):
    """Up to the end of the present instant, which the screen finishes at once, and a session at its next command."""
    scene.session.run_until(scene.now)
    return scene.session.interventions, state_digest(scene.session.world)


def scripted_history(player):
    """That of a reader who has only gone on, up to the player's place."""
    scene = scene_at(player.lesson, player.number, replace(player.scene.setup, bug=""))
    if player.is_explaining or (player.goal is not None and player.stage is Stage.READING):
        scene.perform(player.page)
    return history_of(scene)
