"""`real_timings` in a chaos script, whose cluster has short timeouts of its own."""

import pytest
from helpers.measured import report, scenario_of, script

from playground.model.steps import At
from playground.scripts.files.scenario import read_scenario

MS, SECOND = 1_000, 1_000_000
REAL = "real_timings=true"


def settings_of(scenario):
    return {service.name: service.settings for service in scenario.spec.services}


def test_a_script_gets_the_defaults_of_the_real_systems_however_it_asks():
    for scenario in (scenario_of(f"set {REAL}\nkill n1"), scenario_of("kill n1", REAL)):
        ring, raft, broker = settings_of(scenario).values()
        assert (broker.broker_session_timeout, broker.replica_lag_time_max) == (9 * SECOND, 30 * SECOND)
        assert (raft.heartbeat_interval, raft.election_timeout_shortest) == (100 * MS, SECOND)
        assert (ring.operation_timeout, ring.remove_dead_after) == (2 * SECOND, 0)
        assert {own.settings.session_timeout for own in scenario.spec.services[2].special} == {45 * SECOND}


def test_a_stated_timeout_wins_and_false_brings_the_short_ones_back():
    stated = scenario_of("set broker.broker_session_timeout=5s\nkill n1", REAL)
    assert settings_of(stated)["broker"].broker_session_timeout == 5 * SECOND
    assert settings_of(scenario_of(f"set {REAL}\nkill n1", "real_timings=false")) == settings_of(scenario_of("kill n1"))


@pytest.mark.parametrize("cluster", ["side-by-side", "dashboard"])
def test_beside_use_in_a_toml_file_it_does_what_it_does_in_a_script(cluster):
    text = f'title = "T"\nuse = "{cluster}"\nsteps = "kill n1"\n[cluster]\nnodes = 4\nreal_timings = true'
    from_toml = read_scenario(text, "t", "t")
    from_script = scenario_of(f"use {cluster}\nset nodes=4\nset {REAL}\nkill n1")
    assert from_toml.spec == from_script.spec
    assert [line.step for line in from_toml.lines] == [line.step for line in from_script.lines]
    assert from_toml.expect == from_script.expect


def test_a_timeout_that_a_toml_file_states_wins_too():
    text = 'title = "T"\nuse = "side-by-side"\n[cluster]\nreal_timings = true\nraft.heartbeat_interval = "20ms"'
    raft = settings_of(read_scenario(text, "t", "t"))["raft"]
    assert (raft.heartbeat_interval, raft.election_timeout_shortest) == (20 * MS, SECOND)


def test_the_steps_keep_their_distances_and_begin_when_the_servers_are_ready():
    lines = scenario_of("at 1s kill n1\nat 3s restart n1", REAL).lines
    assert [line.step.at for line in lines if isinstance(line.step, At)] == [10 * SECOND, 12 * SECOND]
    assert scenario_of("wait 12s\nkill n1", REAL).lines == scenario_of("wait 12s\nkill n1").lines


@pytest.mark.slow
def test_a_dead_broker_is_fenced_after_kafkas_nine_seconds_less_the_age_of_its_last_heartbeat():
    result = script(f'set services=["broker"]\nset {REAL}\nkill n2\nwait 11s')[1]
    assert result.figures["broker"].recovery["elections"] == 0, "n2 must not have been the controller"
    assert 7 * SECOND <= result.figures["broker"].longest_outage <= 9.5 * SECOND
    assert "short" not in report(result).lower()


@pytest.mark.slow
def test_a_report_without_them_says_that_its_timeouts_are_short_even_if_it_is_crowded():
    assert "(short timeouts); add" in report(script('set services=["raft"]\nkill leader')[1])
    assert "short timeouts" in report(script("use dashboard\nwait 1s\npartition n1 n2 | n3 n4 n5\nwait 2s")[1])
