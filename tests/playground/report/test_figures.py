"""The report of several services: its figures are true, can be expected, and tell intended behaviour from bugs."""

import json
import random
import re

import pytest
from helpers.measured import lean_script, report, script, toml, toml_scenario
from helpers.scripted import unexplained
from helpers.tiers import cases

from playground.cluster.commands.given_commands import given_commands
from playground.cluster.recording import Intervention
from playground.debugger.event_report import story_of
from playground.export.page import chapter
from playground.io.terminal import IN_ASCII
from playground.record.fault_spans import fault_spans_of
from playground.record.figures import ServiceFigures
from playground.report.figure_table import Spread, sweep_rows
from playground.report.json_report import as_json
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.scripts.files.what_if import edited
from playground.systems.broker.lookup import leading_replicas

SECOND, SLOW = 1_000_000, 100_000
SPLIT = "wait 1s\npartition n1 n2 | n3 n4 n5\nwait 2s\n"
ALL_DEAD = "wait 1s\nkill n1 n2 n3 n4 n5\nwait 2s\n"
TWO = '[cluster]\nservices = ["ring", "raft"]\n'


# ---------------------------------------------------------------- against the history


def random_script(rng):
    lines = ["wait 600ms"]
    for _ in range(3):
        nodes, size = rng.sample(["n1", "n2", "n3", "n4", "n5"], 5), rng.randint(1, 4)
        some, others = " ".join(nodes[:size]), " ".join(nodes[size:])
        fault = rng.choice([f"kill {some}", f"pause {some}", *[f"partition {some} | {others}"] * 2])
        lines += ["calm", fault, f"wait {rng.randint(200, 1500)}ms"]
    return "\n".join(lines)


def stale_bounds(history):
    """The reads that have only values older than an acknowledged write, and those that lack any such write."""
    certain = possible = 0
    for read in (one for one in history if one.f == "get" and one.outcome == "ok" and one.key != "settled"):
        values = json.loads(read.result.text) if hasattr(read.result, "text") else [read.result]
        writes = [one for one in history if one.f != "get" and one.key == read.key]
        missing = [
            one for one in writes if one.outcome == "ok" and one.ended < read.began and one.argument not in values
        ]
        seen = [one for one in writes if one.argument in values]
        certain += any(all(old.outcome == "ok" and old.ended < new.began for old in seen) for new in missing)
        possible += bool(missing)
    return certain, possible


@pytest.mark.parametrize("seed", cases(slow=[0], long=range(1, 8)))
def test_the_figures_agree_with_the_clients_history(seed):
    run, result = script(random_script(random.Random(seed)), *["broker.client.acks=1"][: seed % 2], seed=seed)
    end, table = run.recording_before_settling.until, json.loads(as_json(result, 1.0))["figures"]
    assert unexplained(result) == []
    for service, history in run.histories.items():
        figures = table[service]
        sent = [one for one in history if one.f not in ("poll", "commit") and one.invoked_at < end]
        asked = [one for one in sent if (one.ended_at or end + 1) <= end or end - one.invoked_at >= SLOW]
        served = [one for one in asked if one.outcome == "ok" and one.ended_at <= end]
        assert (figures["requests"], figures["served"]) == (len(asked), len(served))
        assert f"{100 * len(served) // len(asked)}% of {len(asked)}" in report(result)
        before_healing = [one for one in history if one.f != "get" or (one.ended_at or end + 1) <= end]
        certain, possible = stale_bounds(before_healing)
        assert certain <= (figures["stale_reads"] or 0) <= (possible if service == "ring" else certain)
    logs = leading_replicas(run.session.world, "broker", "orders").values()
    kept = {record.value for replica in logs for batch in replica.log.batches for record in batch.records}
    produced = [one for one in run.histories["broker"] if one.f == "produce" and one.outcome == "ok"]
    lost = sum(one.argument not in kept for one in produced if one.result.startswith("orders"))
    assert produced
    assert [figures["lost_writes"] for figures in table.values()] == [0, 0, lost]
    assert result.outcome == ("fail" if lost else "pass")


def test_a_joining_node_copies_as_many_keys_as_it_then_has():
    result = toml("wait 500ms\nring: add node n6\nwait 2s\n", TWO + "[cluster.ring]\npreloaded_keys = 60")
    held = next(node.keys for node in result.sections[0].facts.nodes if node.node == "n6")
    assert 10 < result.overview.figures["ring"].recovery["copied-keys"] in (held, held - 1)  # The probe adds a key.


# ---------------------------------------------------------------- traffic


def test_servers_that_nobody_asks_have_no_outage_and_meet_no_expectation():
    result = toml(ALL_DEAD + "expect outage(raft) < 1s\n", TWO)
    assert (result.outcome, result.stats.longest_outage, result.overview.idle) == ("fail", 0, ["ring", "raft"])
    assert "no traffic during the faults" in report(result).splitlines()[0]
    assert "outages were not measured" in report(toml(ALL_DEAD, ""))


def test_traffic_before_the_fault_does_not_test_a_service():
    result = toml("raft: put x 1\n" + ALL_DEAD, TWO + "[workload]\nrate = 10")
    assert result.overview.idle == ["raft"]
    assert "[workload.raft]" in report(result)


def test_the_load_that_a_report_recommends_is_served():
    cluster = '[cluster]\nservices = ["raft", "broker"]\n'
    advice = report(toml("wait 1s\n", cluster))
    added = (*re.findall(r"\[workload\.\w+\]", advice), *re.search(r"Under (\S+), also add (.*)\.", advice).groups())
    assert all(figures.served for figures in toml("wait 2s\n", cluster + "\n".join(added)).overview.figures.values())


def test_an_outage_ends_when_its_last_client_is_killed():
    result = toml(ALL_DEAD + "kill c1\nwait 5s\n", TWO + "[workload.raft]\nrate = 20")
    assert result.overview.figures["raft"].longest_outage == pytest.approx(2 * SECOND, abs=SLOW)


# ---------------------------------------------------------------- weaknesses


@pytest.mark.slow
def test_a_sloppy_quorums_stale_reads_are_a_finding_in_a_script():
    _, result = script(SPLIT)
    assert (result.outcome, result.excused) == ("pass", ["fresh-reads"])
    assert result.overview.figures["ring"].stale_reads > 0
    _, strict = lean_script(SPLIT, result.by_design[0].prevention)
    assert (strict.outcome, strict.by_design, strict.overview.figures["ring"].stale_reads) == ("pass", (), 0)


@pytest.mark.slow
def test_both_lines_that_a_toml_scenario_is_offered_make_it_pass():
    rest = TWO + "[workload]\nrate = 10\n"
    result = toml(SPLIT, rest)
    ((table, line),) = re.findall(r"add under (\S+): (.*)", report(result))
    setting = result.by_design[0].prevention
    assert f"To prevent it: --set {setting}\n" in report(result)
    assert result.outcome == "fail"
    assert toml(SPLIT, f"{rest}{table}\n{line}").outcome == "pass"
    assert Run(edited(toml_scenario(SPLIT, rest), [setting])).play().result().outcome == "pass"


@pytest.mark.slow
def test_the_settle_phases_own_stale_read_fails_nothing():
    scenario = read_scenario(f'title = "T"\nsteps = """\n{SPLIT}"""\n[cluster]\nservices = ["ring"]', "t", "t.toml")
    runs = [Run(scenario, seed).play() for seed in range(8)]
    assert any(one.f == "get" and one.result.text == "[]" for run in runs for one in run.operations)
    assert {run.result().outcome for run in runs} == {"pass"}


@pytest.mark.slow
def test_records_sent_with_acks_0_are_not_declared_safe():
    assert (
        lean_script(SPLIT, 'services=["broker"]', "broker.client.acks=0")[1].overview.figures["broker"].lost_writes
        is None
    )


# ---------------------------------------------------------------- conditions


@pytest.mark.slow
def test_conditions_give_the_figures_of_the_table():
    ring = script(SPLIT)[1].overview.figures["ring"]
    conditions = (
        f"outage(ring) == {ring.longest_outage}us", f"latency(ring, p99) == {ring.latency_p99}us", "lost-writes() == 0",
        f"availability(ring) >= {int(ring.availability)}%", "availability() < 100%", "stale-reads(raft) == 0",
        "stale-reads() > 0", "recovery(ring, hints) > 0",
    )  # fmt: skip
    _, result = script(SPLIT + "".join(f"expect {condition}\n" for condition in conditions))
    assert (result.outcome, result.digest) == ("pass", script(SPLIT)[1].digest)


@pytest.mark.slow
def test_a_loss_that_shows_only_after_the_final_healing_fails_the_last_expectation():
    run, result = lean_script("wait 1s\npower-loss n1 n2 n3 n4 n5\nwait 200ms\nexpect lost-writes() == 0")
    lost = result.overview.figures["broker"].lost_writes
    assert result.outcome == "fail"
    assert f"after all faults were cleared, lost-writes() is {lost}" in report(result)
    assert "is not in the log" in story_of(run, result)[0]


# ---------------------------------------------------------------- what people see


@pytest.mark.parametrize(
    ("commands", "spans"),
    [
        ("kill n1 n2; restart n1; heal; restart n2", [(0, 3)]),
        ("partition n1 | n2; partition n1 | n3; heal n1 -- n3", [(0, 1), (1, 2)]),
        ("pause n1; kill n1; restart n2", [(0, 1), (1, 9), (2, 2)]),
        ("lose n1 -> n2 10%; cut n1 -> n2; lose n1 -> n2 0%; calm", [(0, 2), (1, 3)]),
    ],
)
def test_a_fault_lasts_until_all_of_it_is_repaired(commands, spans):
    given = [Intervention(at, text) for at, text in enumerate(commands.split("; "))]
    assert [(span.since, span.until) for span in fault_spans_of(given_commands(given, ()), 9)] == spans


@pytest.mark.parametrize(
    "text",
    cases(slow=[SPLIT, "wait 1ms", f"use dashboard\n{SPLIT}", ALL_DEAD, "every 100ms for 2s restart random"]),
)
def test_a_report_fits_80_columns_and_has_a_form_in_ascii(text):
    play = script if text == SPLIT else lean_script  # Other tests have played that one.
    lines = [line for line in report(play(text)[1]).splitlines() if "playground " not in line]
    assert max(map(len, lines)) <= 80
    assert all(sign.isascii() or sign in IN_ASCII for sign in "".join(lines))


@pytest.mark.slow
def test_the_page_labels_faults_and_has_no_lanes_for_idle_clients():
    html = chapter(*script(SPLIT)).html
    assert html.index(">partition n1 n2 | n3 n4 n5</text>") < html.index("longest outage") < html.index("Timeline")
    assert "<b>app1</b>" in html
    assert "<b>c1</b>" not in html


def test_a_sweep_gives_the_median_and_the_worst_with_its_seed():
    spread = Spread()
    for seed, served, outage in ((4, 90, 3), (1, 50, 1), (2, 70, 3), (3, 100, 2), (5, 95, 0)):
        spread.add({"raft": ServiceFigures(100, served, served, outage * SECOND, None, None)}, seed, "")
    rows = dict(sweep_rows(spread.facts()))
    assert (rows["requests succeeded"], rows["longest outage"]) == ("90%/50% #1", "2 s/3 s #2")
