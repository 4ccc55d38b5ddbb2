"""The migrations drop what is retired, keep everything else, and say when that can change a run."""

import os
import pickle
import tomllib

import pytest

from playground.io.errors import BadInput
from playground.io.release import VERSION, Release
from playground.migrations import migrate_scenario, migrate_settings, migrate_step
from playground.migrations.pickles import read_pickled_result
from playground.migrations.retired import FORMER_DEFAULTS, RETIRED_IN_CLUSTER, RETIRED_IN_SYSTEM
from playground.model.spec import LoadSpec, Spec
from playground.scripts.files.scenario import Scenario, read_scenario
from playground.system_api.registry import system_of


def fields_of(system):
    machines = system_of(system).machines
    return {*machines.settings.__struct_fields__, *machines.client_settings.__struct_fields__}


@pytest.mark.slow
def test_no_current_setting_is_dropped_and_every_former_default_has_a_setting():
    assert RETIRED_IN_CLUSTER.keys().isdisjoint((*Spec.__struct_fields__, *LoadSpec.__struct_fields__))
    for system, retired in RETIRED_IN_SYSTEM.items():
        assert retired.keys().isdisjoint(fields_of(system))
    assert all(row.key in fields_of(row.system) for row in FORMER_DEFAULTS)


@pytest.mark.parametrize(
    ("setting", "changes_run"),
    [
        ("production_edition=7", False),
        ("cluster.production_edition = 6", True),
        ("broker.client.rebalance_in_poll=true", False),
        ("kafka.client.c3.rebalance_in_poll=false", True),
        ("broker.offsets_commit_timeout=0s", True),
    ],
)
def test_a_retired_setting_is_dropped_with_a_note_if_it_chose_other_behaviour(setting, changes_run):
    kept, note = migrate_settings(["nodes=3", setting, "broker.strict_min_isr=false"])
    assert (kept, bool(note)) == (["nodes=3", "broker.strict_min_isr=false"], changes_run)


def test_a_plug_in_may_reuse_the_name_of_a_retired_setting():
    settings = ["mine.exact_commands=false", "broker.offsets_commit_timeout=5s"]
    assert migrate_settings(settings, {"mine": "token_ring"}) == (settings, "")
    document = tomllib.loads('[cluster.mine]\nkind = "token_ring"\nexact_commands = false\n[cluster.load_edition]')
    assert migrate_scenario(document) == ""
    assert document["cluster"] == {"mine": {"kind": "token_ring", "exact_commands": False}, "load_edition": {}}


def saved_by(version, cluster) -> Scenario:
    marker = f"# Written by playground {version}+0000beef.\n" if version else ""
    return read_scenario(f'title = "T"\n{marker}steps = "wait 1s"\n{cluster}', "t", "t.toml")


@pytest.mark.parametrize(
    ("version", "is_strict", "closes"), [("0.7.0", False, False), ("1.4.0", False, True), (VERSION, True, True)]
)
def test_a_saved_scenario_keeps_the_defaults_of_its_release(version, is_strict, closes):
    (broker,) = saved_by(version, '[cluster]\nservices = ["broker"]').spec.services
    assert (broker.settings.strict_min_isr, broker.client.close_on_shutdown) == (is_strict, closes)


def test_a_pinned_scenario_may_have_timeouts_outside_the_bounds_of_production():
    cluster = 'use = "production"\n[cluster]\n{}\n[cluster.broker]\ngroup_consumer_session_timeout = "10s"'
    spec = saved_by("", cluster.format("production_edition = 7")).spec
    broker = next(service for service in spec.services if service.kind == "broker")
    assert broker.settings.group_consumer_session_timeout == 10_000_000
    with pytest.raises(BadInput, match="must be at least"):
        saved_by("", cluster.format(""))


@pytest.mark.parametrize(("version", "line"), [("0.5.0", "a.py '>' 3"), ("0.6.0", "a.py > 3")])
def test_a_start_line_from_before_redirections_keeps_its_arguments(version, line):
    document = {"cluster": {"program": {"on": ["n1: a.py > 3"], "client": {"c1": {"program": "a.py > 3"}}}}}
    migrate_scenario(document, Release(version, "", ""))
    assert document["cluster"]["program"] == {"on": [f"n1: {line}"], "client": {"c1": {"program": line}}}


def test_only_a_question_is_renamed():
    step = 'expect {}(n1) == 2 and foreign(n1) and answer() == "reign(n1)"'
    assert migrate_step(step.format("reign")) == step.format("zab-epoch")


class MakesADirectory:
    def __init__(self, path):
        self.path = str(path)

    def __reduce__(self):
        return os.mkdir, (self.path,)


def test_reading_a_pickle_calls_no_function(tmp_path):
    (tmp_path / "result").write_bytes(pickle.dumps(MakesADirectory(tmp_path / "made")))
    with pytest.raises(BadInput, match="is not a pickled RunResult"):
        read_pickled_result(tmp_path / "result")
    assert not (tmp_path / "made").exists()


@pytest.mark.parametrize("content", [b"", b"{}", pickle.dumps([1, 2])[:-2]])
def test_a_damaged_pickle_is_invalid_input(tmp_path, content):
    (tmp_path / "result").write_bytes(content)
    with pytest.raises(BadInput, match="is not a pickled RunResult"):
        read_pickled_result(tmp_path / "result")
