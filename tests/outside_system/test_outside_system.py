"""A package that the playground knows nothing of brings a system: here a token ring, in the folder `package`.

Nothing is installed: its entry points are found because its folder is on the path.
"""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from helpers.screen.boards import Watched

from playground.cluster.session import Session
from playground.language import complete_word, names_of, parse_condition
from playground.model import catalogue as systems
from playground.record.run_record import RunRecord
from playground.runner.evidence import run_scenario as run
from playground.scripts.conditions.evaluation import evaluate
from playground.scripts.files.scenario import read_scenario
from playground.system_api.registry import system_of
from tui.live.pace import Pace
from tui.live.runs import new_cluster_run
from tui.systems import registry as panes

HERE = Path(__file__).parent
PACKAGE, STORY = HERE / "package", HERE / "token-ring.toml"
QUIET = "title = 'A token goes round'\nsteps = 'wait 3s'\n[cluster]\nservices = ['token_ring']\nnodes = 3\n"
MS = 1_000


def forget_packages() -> None:
    systems.forget_plugins()
    for found in (systems._from_elsewhere, panes.display_of):
        found.cache_clear()


@pytest.fixture(autouse=True)
def package(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """It is on the path as long as a test lasts."""
    monkeypatch.syspath_prepend(PACKAGE)
    forget_packages()
    yield
    forget_packages()


def verdicts(result: RunRecord) -> dict[str, str]:
    return {each.name: each.verdict for each in result.checks}


def test_it_is_found_by_its_entry_point() -> None:
    assert systems.names()[-1] == "token_ring"
    assert system_of("token_ring").inspection.roles == ("holder", "waiting")


def test_it_runs_and_its_own_check_is_applied() -> None:
    assert verdicts(run(read_scenario(QUIET, "quiet", "quiet"))) == {
        "one-token": "pass",
        "liveness": "pass",
        "steps": "pass",
    }


def test_its_check_finds_the_second_token() -> None:
    story = STORY.read_text(encoding="utf-8").partition("[expect]")[0]
    assert verdicts(run(read_scenario(story, "story", "story")))["one-token"] == "fail"


@pytest.mark.slow
def test_the_command_line_knows_it() -> None:
    environment = {**os.environ, "PYTHONPATH": str(PACKAGE)}
    command = [sys.executable, "-m", "playground", "run", str(STORY), "--events"]
    ran = subprocess.run(command, env=environment, capture_output=True, text=True)
    assert ran.returncode == 0, ran.stdout + ran.stderr
    assert "no token has come for a second" in ran.stdout
    assert "✗ n1 and n2: one-token: there are two tokens" in ran.stdout


def test_conditions_selectors_and_completion_know_it() -> None:
    session = Session(read_scenario(QUIET, "quiet", "quiet").spec, 1)
    session.run_until(831 * MS)
    count = parse_condition("count(holder(token_ring)) == 1", names=names_of(session.spec))
    assert evaluate(count, session)
    assert evaluate(parse_condition("passed(token_ring) > 10"), session)
    text = "token_ring: "
    assert complete_word(text, len(text), session.spec, session.world)[0] == "acquire"
    (holder,) = (name for name in session.spec.nodes if evaluate(parse_condition(f"role({name}) == holder"), session))
    assert session.do("pause holder(token_ring)").text == f"pause {holder}"


def test_it_is_drawn_in_a_tile() -> None:
    with closing(Watched(run=new_cluster_run(read_scenario(QUIET, "quiet", "quiet").spec, 1, Pace(1.0)))) as watched:
        watched.do(then=831 * MS)
        assert "passed" in watched.text("token_ring", (100, 30))
