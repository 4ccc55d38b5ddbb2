"""Whenever a session is saved, its script has the same history and passes."""

import random
from contextlib import suppress

import pytest
from helpers.cheap_runs import replayed_digest
from helpers.play import FIRST_MOVE, MS, random_move
from helpers.screen.started import showing
from helpers.tiers import cases

from playground.cluster.session import Session
from playground.config.default_cluster import named_cluster, showcase
from playground.config.variation import varied
from playground.debugger.sharing.as_script import as_file
from playground.io.errors import BadInput
from playground.runner.run import Run
from playground.scripts.files.scenario import read_file
from tui.input.key_commands import CannotNow

pytestmark = pytest.mark.slow

REQUESTS = (
    "ring: put a 1", "ring: get a", "ring: add node", "ring: remove node n2", "raft: put a 1", "raft: get a",
    "raft: members n1 n2 n3", "broker: produce orders a 1", "broker: consume orders/1 --offset 2",
)  # fmt: skip
PAUSES = (0, 0, 1 * MS, 30 * MS, 300 * MS, 900 * MS)
"""Most are shorter than a request takes under a fault."""


def production(*services):
    return varied(named_cluster("production", ""), [f"services={list(services)}".replace("'", '"')])


def check_saved(recording, path="a.chaos"):
    text = as_file(recording, path)
    run = Run(read_file(text, path))
    run.play_to(recording.until)
    assert run.digest == replayed_digest(recording), text
    result = run.play().result()
    assert result.verdict == "pass", (text, [check for check in result.checks if check.verdict != "pass"])
    return text


def random_commands(chance, session):
    if chance.random() < 0.4:
        return random_move(chance, session)
    if chance.random() < 0.1:
        return ["when n1 sends RequestVote kill it"]
    return [chance.choice(REQUESTS) + chance.choice(("", " on app1", " on app2"))]


@pytest.mark.parametrize("seed", cases(slow=[2, 29], long=[1, *range(3, 29)]))
def test_a_random_session_can_be_saved_at_any_moment(seed):
    chance = random.Random(seed)
    session = Session(production("ring", "raft", "broker") if seed % 4 == 0 else showcase(), seed)
    session.run_until(FIRST_MOVE)
    for _ in range(chance.randint(2, 8)):
        with suppress(BadInput, CannotNow):
            for command in random_commands(chance, session):
                session.do(command)
        session.run_until(session.world.now + chance.choice(PAUSES))
    check_saved(session.recording())


@pytest.mark.parametrize(
    ("spec", "commands", "path"),
    [
        (showing("raft", "keeper"), ["keeper: delete /absent"], "a.chaos"),
        (showcase(), ["keeper: delete /absent on app1"], "a.toml"),
        (varied(production("ring"), ["nodes=3"]), ["add node n4", "kill n4"], "a.chaos"),
    ],
)
def test_a_request_that_fails_only_after_the_save_is_marked_refused(spec, commands, path):
    session = Session(spec, 1)
    session.run_until(FIRST_MOVE)
    for command in commands:
        session.do(command)
    recording = session.recording()
    assert not any(command.reason for command in recording.interventions)
    assert check_saved(recording, path).count(" refused") == 1
