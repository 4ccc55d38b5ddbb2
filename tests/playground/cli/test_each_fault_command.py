"""`playground run --each-fault`: its answer, its cures, its files, and what it refuses."""

import json
import shlex
import sys
from itertools import count
from pathlib import Path
from xml.etree import ElementTree

import pytest
from helpers.releases import playground
from helpers.tiers import cases

from algorithms.units import SECOND
from playground.experiments import experiment
from playground.experiments.sweeps import batch
from playground.language import write_step
from playground.scripts.files.scenario import script_scenario
from playground.scripts.files.single_fault import fault_duration

ETCD = 'use production\nset services=["raft"]\nset workload.rate=1\n'
KAFKA = 'set services=["broker"]\n'
RETRYING = "raft.client.round_robin=false"
REFRESHING = "metadata.max.age.ms=350"
CASSANDRA = 'use production\nset services=["ring"]\nset workload.rate=1\n'


@pytest.fixture
def run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(text, options=""):
        Path("t.chaos").write_text(text, encoding="utf-8")
        return playground("run", "t.chaos", "--each-fault", "--jobs", "1", *shlex.split(options))

    return run


def header(settings):
    return "".join(f"set {setting}\n" for setting in settings.split())


@pytest.mark.parametrize(
    ("script", "cure"),
    cases(
        slow=[(ETCD + header("nodes=1"), f"nodes=3 {RETRYING}")],
        long=[
            (ETCD + header("nodes=4 zones=2"), f"nodes=5 zones=3 {RETRYING}"),
            (CASSANDRA + header("nodes=3 write_consistency=ALL"), "write_consistency=QUORUM"),
            (CASSANDRA + header("nodes=3 replication_factor=2"), "replication_factor=3"),
            (
                KAFKA + header("nodes=1 default.replication.factor=1 offsets.topic.replication.factor=1"),
                f"nodes=3 default.replication.factor=3 offsets.topic.replication.factor=3 {REFRESHING}",
            ),
            (KAFKA + header("nodes=3 min.insync.replicas=3"), f"min.insync.replicas=2 {REFRESHING}"),
            (
                KAFKA + header("nodes=3 offsets.topic.replication.factor=1"),
                f"offsets.topic.replication.factor=3 {REFRESHING}",
            ),
            (
                KAFKA + header("nodes=3 acks=1 controllers=1") + "topic create payments --partitions 3 --replicas 1",
                f"controller.quorum.voters=3 acks=all {REFRESHING}",
            ),
        ],
    ),
)
def test_a_weak_design_fails_and_gets_the_textbook_cure_on_one_screen(run, script, cure):
    ran = run(script, "--json t.json --junit t.xml --html t.html")
    report = json.loads(Path("t.json").read_bytes())
    assert (ran.code, report["verdict"]) == (1, "fail")
    assert report["cure"]["settings"] == cure.split()
    assert report["cure"]["survives"]
    lines = ran.out.splitlines()
    # Only the terminal may wrap the command, so that it can be copied.
    assert all(len(line) <= 80 or line.endswith(report["watch"]) for line in lines)
    assert sum(1 + (len(line) > 80) for line in lines) < 24
    assert report["rows"][0]["effect"] in Path("t.html").read_text(encoding="utf-8")
    failing = {(each["fault"], each["seed"]) for each in (*report["stayed_down"], *report["kept_failing"])}
    failing |= {(lag["fault"], lag["seed"]) for lag in report["kept_lagging"]}
    assert int(ElementTree.parse("t.xml").getroot().get("failures")) == len(failing)

    _, _, *arguments = shlex.split(report["watch"])
    again = json.loads(playground("run", *arguments, "--json", "-").out)
    assert any(figures["stayed_down"] for figures in again["figures"].values())


@pytest.mark.parametrize(
    ("goal", "failing"), cases(slow=[("expect up(n2)", {"shut down n2", "kill n2"})], long=[("", set())])
)
def test_a_sound_design_fails_only_where_its_own_expectation_does(run, goal, failing):
    ran = run(f"{ETCD}set nodes=3\nset {RETRYING}\n{goal}", "--json -")
    report = json.loads(ran.out)
    failed = [design["settings"][0] for design in report["designs"] if design["verdict"] != "pass"]
    assert {setting.removeprefix("fault=") for setting in failed} == failing
    assert (ran.code, report["cure"]) == (1 if failing else 0, None)


@pytest.mark.slow
def test_requests_that_keep_failing_fail_in_every_format_and_a_failover_does_not(run):
    """etcd's client drops a member that closes its connections, and keeps sending to a silent one."""
    ran = run(f"{ETCD}set nodes=3", "--json t.json --junit t.xml --markdown t.md")
    report = json.loads(Path("t.json").read_bytes())
    silent = {f"{kind} {node}" for kind in ("pause", "isolate") for node in ("n1", "n2", "n3")}
    failed = {design["settings"][0] for design in report["designs"] if design["verdict"] == "fail"}
    assert (ran.code, report["verdict"]) == (1, "fail")
    assert failed == {f"fault={fault}" for fault in silent}
    assert {entry["fault"] for entry in report["kept_failing"]} == silent
    assert int(ElementTree.parse("t.xml").getroot().get("failures")) == len(silent)
    assert "survives" not in report["answer"]
    assert report["answer"] in Path("t.md").read_text(encoding="utf-8")
    assert (report["cure"]["settings"], report["cure"]["survives"]) == ([RETRYING], True)


def test_the_fault_follows_the_preparation_and_precedes_every_expectation_of_figures():
    script = f"{KAFKA}expect lost-writes() == 0\ntopic create payments\nwait 1s\nexpect up(n2)"
    steps = [write_step(line.step) for line in script_scenario(script, "t", "t", ["fault=kill n1"]).lines]
    order = ["topic create payments", "kill n1", "expect lost-writes() == 0", "expect up(n2)"]
    assert [step for step in steps if not step.startswith("wait")] == order


@pytest.mark.parametrize(
    "timeout",
    [
        "broker.broker_session_timeout",
        "broker.client.request_timeout",
        "raft.election_timeout_shortest",
        "ring.suspicion_time",
    ],
)
def test_a_fault_outlasts_a_raised_timeout(timeout):
    scenario = script_scenario(f"use production\nset {timeout}=100s", "t", "t", ["fault=none"])
    assert fault_duration(scenario.spec) > 100 * SECOND


@pytest.mark.parametrize(
    ("script", "options", "complaint"),
    [
        ("wait 1s\nkill n1", "", 'remove "kill n1"'),
        ("shut down n1", "", "no other faults"),
        ("rolling restart", "", "no other faults"),
        ("wait 1s", "--profile leaders", "remove the random faults"),
        ("compare nodes=3,5", "", "choose it with --set nodes=3"),
        ("set nodes=3", "--save t.json", "are for one run"),
        ("set nodes=3", "--set fault=none", "cannot be combined with --each-fault"),
        ('set services=["paxos"]', "", "has none"),
    ],
)
def test_what_cannot_be_tried_is_refused_in_one_sentence(run, script, options, complaint):
    ran = run(script, options)
    assert ran.code == 2
    assert complaint in ran.err


@pytest.mark.parametrize(
    ("script", "code", "words"),
    cases(
        # At this low rate, the driver uses a paused node for longer than the fault lasts.
        slow=[(CASSANDRA + header("nodes=2 replication_factor=2 consistency=ONE"), 1, "A read can miss a write")],
        long=[
            (
                KAFKA + header(f"nodes=4 controllers=1 separate_controllers=true {REFRESHING}"),
                0,
                "any fault on n1 no outage",
            ),
            (
                KAFKA + header(f"nodes=5 controllers=2 separate_controllers=true {REFRESHING}"),
                0,
                "leaders cannot fail over",
            ),
            # The offsets have three replicas, so either zone has two of them for some groups.
            (KAFKA + header("nodes=4 zones=2 default.replication.factor=4"), 1, "different faults can block them"),
        ],
    ),
)
def test_a_design_is_told_the_risks_that_its_table_does_not_show(run, script, code, words):
    ran = run(script)
    assert ran.code == code
    assert words in " ".join(ran.out.split())


def press_ctrl_c(monkeypatch, after):
    """Break off the run that follows so many others. The list gets what had been printed by then."""
    started = count()
    printed = []
    run_seed = batch.run_seed

    def interrupted(*arguments, **options):
        if next(started) == after:
            printed.append(sys.stdout.getvalue())
            raise KeyboardInterrupt
        return run_seed(*arguments, **options)

    monkeypatch.setattr(experiment, "run_seed", interrupted)
    return printed


@pytest.mark.slow
def test_the_table_is_printed_once_and_before_a_cure_is_tried(run, monkeypatch):
    printed = press_ctrl_c(monkeypatch, after=4)  # No fault, a shutdown, a kill and a pause.
    ran = run(ETCD + header("nodes=1"))
    assert printed[0].count("unavailable") == ran.out.count("unavailable") > 0
    assert ran.code == 130
    assert "survives" not in ran.out


@pytest.mark.slow
def test_an_interrupted_table_has_its_rows_and_claims_nothing_of_the_other_faults(run, monkeypatch):
    press_ctrl_c(monkeypatch, after=3)
    ran = run(ETCD + header("nodes=3"))
    assert ran.code == 130
    assert "after 2 of 12 faults" in ran.out
    assert "shut down n1 or n2" in ran.out
    assert "survives" not in ran.out
