"""The report contains what a step showed, as of that time."""

from __future__ import annotations

import json

import pytest
from rich.console import Console

from playground.record.run_record import RunRecord
from playground.report.document import print_report
from playground.report.json_report import as_json
from playground.runner.evidence import run_scenario as run
from playground.runner.run import Run
from playground.scripts.files.scenario import Scenario, read_scenario
from playground.systems.ring.narration.report import gains_by_modulo, holdings, share, write_bytes

RING = '[cluster]\nservices = ["ring"]\nnodes = ["A", "B", "C"]\n[cluster.ring]\nn = 2\n'


def scenario(steps: str, cluster: str = RING) -> Scenario:
    return read_scenario(f'title = "T"\nsteps = """\n{steps}\n"""\n{cluster}', "t", "t.toml")


def printed(result: RunRecord) -> str:
    console = Console(width=100, force_terminal=False, no_color=True)
    with console.capture() as capture:
        print_report(result, 0.5, console)
    return capture.get()


GROWING = """
file put input as story
wait until answer() == done within 10s
show holdings "three nodes"
add node D
wait until member(D) and not moving(ring) and strays(ring) == 0 within 60s
show holdings "four nodes"
show keys(D) "keys of D"
show replicas("file/story/000000")
"""


def test_hash_mod_n_would_move_much_more_than_a_join_does() -> None:
    session = Run(scenario(GROWING.partition("add node")[0])).play().session
    before = holdings(session.world, "ring", None)
    session.do("add node D")
    session.run_until(session.world.now + 20_000_000)
    after = holdings(session.world, "ring", before)
    sizes = {key: size for key, (size, _) in before.places.items()}
    settings = session.spec.services[0].settings
    rival = sum(sizes[key] for key, _ in gains_by_modulo(sizes, before.members, after.members, settings))
    whole = 2 * sum(sizes.values())
    assert rival > 1.5 * after.moved * whole > 0
    assert after.lines[-1].endswith(f"hash mod N would have moved {write_bytes(rival)} ({share(rival, whole)})")


def test_holdings_before_and_after_a_join_and_what_moved() -> None:
    result = run(scenario(GROWING))
    assert result.verdict == "pass", result.checks
    before, after, *answers = result.shown
    assert (before.label, before.columns) == ("three nodes", ("node", "weight", "keys", "bytes", "of all"))
    assert [row[0] for row in before.rows] == ["A", "B", "C"]
    assert [row[0] for row in after.rows] == ["A", "B", "C", "D"]
    assert sum(int(row[2]) for row in after.rows) == 2 * 38 == sum(int(row[2]) for row in before.rows)
    assert len(before.lines) == 1
    assert "moved to new owners since the previous table" in after.lines[1]
    joined = after.rows[3][4]
    assert f"({joined}) moved to" in after.lines[1], "A node that joins takes its share and moves nothing else."
    assert [each.lines for each in answers] == [
        (f"keys of D: {after.rows[3][2]}",),
        ('replicas("file/story/000000"): 2',),
    ]


@pytest.mark.slow
def test_the_report_has_the_tables_where_they_belong() -> None:
    text = printed(run(scenario(GROWING)))
    assert text.index("three nodes, as of ") < text.index("four nodes, as of ") < text.index('"keys of D" is ')
    assert "node  weight  keys" in text
    assert "hash mod N would have moved" in text


@pytest.mark.slow
def test_the_json_report_has_what_was_shown() -> None:
    report = json.loads(as_json(run(scenario(GROWING)), 1.0))
    assert [each["label"] for each in report["shown"]][:2] == ["three nodes", "four nodes"]
    assert report["shown"][0]["rows"][0][0] == "A"
    released = {"at", "label", "columns", "rows", "lines", "answer", "number", "is_of_holdings"}
    assert set(report["shown"][0]) == released | {"service", "summary", "listing"}


def test_a_system_that_does_not_say_who_holds_what_has_no_holdings() -> None:
    result = run(scenario("show holdings", '[cluster]\nservices = ["synod"]'))
    assert result.shown == ()
    (steps,) = [check for check in result.checks if check.name == "steps"]
    assert "cannot show holdings: no ring server is up" in steps.detail


def test_any_question_can_be_shown() -> None:
    result = run(scenario('wait until leader(raft) within 2s\nshow leader(raft) "who leads"\nshow up(n1)', ""))
    assert result.verdict == "pass"
    leads, up = (each.lines[0] for each in result.shown)
    assert leads.startswith("who leads: n")
    assert up == "up(n1): true"
