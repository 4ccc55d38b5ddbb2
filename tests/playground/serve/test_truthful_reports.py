"""A report has one verdict, counts the clients that wait, and says if nothing was served. Files outlast an error."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from helpers.dialing import cluster_of, warmed_up
from helpers.zookeeper_frames import Caller, create

from algorithms.raft.machine import RaftMachine
from algorithms.units import SECOND
from playground.cli.main import _run
from playground.cluster import recording
from playground.report.sentences import brief_lines
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import read_scenario
from playground.serve.experience import Admitted, Experience
from playground.serve.ports import Binding, Limits, Ports
from playground.serve.server import Server


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)


def scenario(steps: str, more: str = "") -> str:
    return f'title = "t"\nsteps = """\n{steps.replace("; ", chr(10))}\n"""\n[cluster]\nnodes = 3\n{more}'


def test_an_idle_served_run_is_undecided_in_its_text_its_json_and_its_exit_code(capsys) -> None:
    idle = ["serve", "raft", "--time", "1ms", "--port", "0"]
    assert _run([*idle, "--json"]) == 3
    assert json.loads(capsys.readouterr().out.splitlines()[-1])["verdict"] == "undecided"
    assert _run(idle) == 3
    assert "? serve: " in capsys.readouterr().out


@pytest.mark.parametrize(
    ("steps", "is_empty"),
    [
        ("wait 500ms; kill n1 n2; put x 1; wait 2s", True),
        ("kill n1 n2; put x 1; wait 200ms", True),
        ("wait 500ms; put x 1; wait 100ms; kill n1 n2; put x 2; wait 2s", False),
        ("wait 500ms; put x 1", False),
        ("wait 500ms", False),
    ],
)
def test_the_first_lines_say_if_nothing_was_served_before_the_healing(capsys, steps: str, is_empty: bool) -> None:
    Path("s.toml").write_text(scenario(steps))
    assert _run(["run", "s.toml", "--json", "r.json"]) == 0
    first, second, *_ = capsys.readouterr().out.splitlines()
    assert (first.endswith("(no requests were served)"), "No requests succeeded" in second) == (is_empty, is_empty)
    assert json.loads(Path("r.json").read_text()).get("unserved", 0) == is_empty


def clients_line(steps: str, more: str = "") -> str:
    result = run(read_scenario(scenario(steps, more), "s", "the test"))
    return next(each for each in brief_lines(result) if each.startswith("clients:"))


def test_a_client_that_waits_while_others_are_served_is_mentioned() -> None:
    steps = "wait 500ms; isolate c2; put x 1 on c2; " + "get x on c1; wait 50ms; " * 30
    assert "no outage of the whole service, but a request waited 1." in clients_line(steps, "clients = 2")


def test_a_client_that_was_killed_waits_no_longer() -> None:
    steps = "wait 500ms; put x 0 on c1; wait 50ms; put x 1 on c2; wait 1ms; kill c2; wait 3s; get x on c1; wait 50ms"
    assert clients_line(steps, "clients = 2").endswith("there was no outage")


@pytest.mark.parametrize("has_a_session", [True, False])
def test_a_real_client_that_is_turned_away_suffers_an_outage(has_a_session: bool) -> None:
    running = warmed_up(cluster_of("keeper"))
    session, ports = running.session, Ports(running.session, Binding(port=0), Limits(), print)
    ports.close()
    ports.gateways = [("keeper", session.world.machine("app", "keeper"))]
    granted = Caller(session).granted
    resumed = (granted.session_id, granted.passwd) if has_a_session else ()
    session.do("kill n2 n3")
    for _ in range(3):
        running.play_to(session.world.now + 400_000)
        assert Caller(session, "n1", *resumed).granted is None
    session.do("restart n2")
    running.play_to(session.world.now + SECOND)
    assert Caller(session, "n1", *resumed).call(create("/a")) == "/a"
    outage = Server(ports, running.play_to).verdict_so_far(running).stats.longest_outage
    assert outage / SECOND == pytest.approx(2.2 if has_a_session else 1.8, abs=0.2)


@pytest.mark.parametrize(("content", "has_reply", "wait"), [("a", True, 9), ("b", False, 9), ("b", True, 0)])
def test_a_real_client_that_takes_an_error_for_an_answer_does_not_wait(
    content: str, has_reply: bool, wait: int
) -> None:
    client = Experience()
    Admitted(client, "Produce", ("t",), "a", 0).fail(0, has_reply)
    Admitted(client, "Produce", ("t",), content, 9 * SECOND).succeed(9 * SECOND)
    assert (client.longest_stall, client.longest_wait) == (9 * SECOND, wait * SECOND)


@pytest.mark.parametrize("command", ["run s.toml --events-to e.jsonl", "serve s.toml --time 5s --port 0"])
def test_an_internal_error_leaves_the_run_in_the_files(monkeypatch, capsys, command: str) -> None:
    handle = RaftMachine.handle
    monkeypatch.setattr(
        RaftMachine, "handle", lambda it, event, now: handle(it, event, now) if now < 300_000 else 1 / 0
    )
    Path("s.toml").write_text(scenario("put x 1; wait 1s"))
    assert _run([*command.split(), "--save", "r.json", "--history", "h.jsonl"]) == 70
    saved = recording.load(Path("r.json").read_bytes(), "r.json")
    assert (300_000 <= saved.until < 400_000, "put x 1" in str(saved.interventions)) == (True, True)
    assert '"put"' in Path("h.jsonl").read_text()
    assert "--events-to" not in command or "wins" in Path("e.jsonl").read_text()
    assert "the --save file contains the run up to 0.3" in capsys.readouterr().err
