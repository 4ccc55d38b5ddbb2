"""Presets keep their consumers, a script that asks about consumers gets Kafka's, and one setting names a protocol."""

import re

import pytest
from helpers.measured import flowing, scenario_of, script

import playground
from playground.debug.travel.as_script import as_file
from playground.io.errors import BadInput
from playground.runs.scenarios.scenario import read_file, read_scenario
from playground.runs.scenarios.what_if import edited
from playground.session.corrected_consumers import has_corrected_consumers
from playground.session.default_cluster import CLUSTERS, named_cluster, showcase, unlimited_showcase
from playground.session.session import Session
from playground.session.variation import varied
from playground.status.group_history import Change
from playground.systems.broker.rebalance_protocol import PROTOCOLS, protocol_of

BROKER = 'set services=["broker"]\n'
RULE = "broker.client.rebalance_in_poll"


def broker_of(spec):
    return next(service for service in spec.services if service.name == "broker")


def toml(text, *settings):
    return edited(read_scenario(f'title = "T"\nuse = "side-by-side"\n{text}', "t", "t.toml"), settings)


@pytest.mark.parametrize("name", CLUSTERS)
def test_no_preset_has_the_corrected_consumers_but_the_dashboard_has_them_on_each(name):
    assert not has_corrected_consumers(named_cluster(name, "test"))
    on_screen = varied(unlimited_showcase(), [f"use={name}"])
    assert has_corrected_consumers(on_screen) or on_screen.rules.rebalances_in_poll


@pytest.mark.parametrize(
    ("setting", "is_corrected"),
    [
        ("nodes=3", False),
        ("consumers=3", False),
        ("acks=1", False),
        ("broker.session.timeout.ms=900", False),
        ("process_time=5ms", True),
        ("broker.client.c2.process_time=5ms", True),
        ("max.poll.interval.ms=5000", True),
        ("partition.assignment.strategy=range", True),
        ("group.protocol=consumer", True),
        ("rebalance_protocol=eager", True),
        (f"{RULE}=true", True),
    ],
)
def test_a_setting_has_the_same_effect_in_a_script_in_toml_and_as_an_option(setting, is_corrected):
    key, value = setting.split("=")
    in_toml = value if value.isdigit() or value == "true" else f'"{value}"'
    spec = scenario_of(f"set {setting}\nwait 1s").spec
    assert has_corrected_consumers(spec) == is_corrected
    assert scenario_of("wait 1s", setting).spec == spec
    assert toml(f"cluster.{key} = {in_toml}").spec == toml("", setting).spec == spec

    broker = broker_of(spec)
    assert (broker.settings.group_consumer_session_timeout == broker.client.session_timeout) == is_corrected


@pytest.mark.parametrize(
    "text",
    [
        "set fault_edition=2\nset process_time=5ms\nwait 1s\n",
        "use screen\nset broker.client.process_time=5ms\nseed 1\n\nat 460ms kill n3\nwait 40ms\n",
        f"set {RULE}=false\nset process_time=5ms\nwait 1s\n",
        'title = "T"\nuse = "screen"\n[cluster]\nfault_edition = 2\nbroker.client.process_time = "5ms"\n',
        f'title = "T"\nuse = "screen"\n[cluster]\n{RULE} = false\n',
    ],
)
def test_a_saved_or_pinned_file_keeps_its_consumers_until_it_asks_for_the_others(text):
    scenario = read_file(text, "file")
    assert not has_corrected_consumers(scenario.spec)
    assert not has_corrected_consumers(edited(scenario, ["revoke_time=1s"]).spec)
    assert has_corrected_consumers(edited(scenario, [f"{RULE}=true"]).spec)


@pytest.mark.parametrize(
    ("setting", "seconds"),
    [
        ("real_timings=true", 45),
        ("group.consumer.session.timeout.ms=4500", 4.5),
        ("group.consumer.heartbeat.interval.ms=2000", 4.5),
    ],
)
def test_the_correction_yields_to_a_scripts_own_timeouts(setting, seconds):
    spec = scenario_of(f"set {setting}\nset process_time=5ms\nwait 1s").spec
    assert has_corrected_consumers(spec)
    assert broker_of(spec).settings.group_consumer_session_timeout == seconds * 1e6


@pytest.mark.parametrize("path", ["saved.chaos", "saved.toml"])
@pytest.mark.parametrize(
    "settings", [[], ["rebalance_protocol=kip-848"], ["group.consumer.session.timeout.ms=400"], [f"{RULE}=false"]]
)
def test_a_file_saved_from_the_dashboard_has_its_consumers(path, settings):
    session = Session(varied(showcase(), settings), 1)
    session.world.run_until(1_000)
    saved = read_file(as_file(session.recording(), path), path)
    assert broker_of(saved.spec) == broker_of(session.spec)


@pytest.mark.parametrize(
    ("text", "is_stated"),
    [
        ("load 4\nwait 1s\nadd consumer\nwait 1s", True),
        ("remove consumer\nwait 1s", True),
        ("load 4\nwait 1s", False),
        (f"set {RULE}=true\nload 4\nwait 1s\nadd consumer\nwait 1s", False),
    ],
)
def test_a_report_states_the_old_rule_only_if_it_affected_the_run(text, is_stated):
    _, result = script(BROKER + text)
    remedies = [warning.remedy for warning in result.assumptions if warning.topic == "rebalance-in-poll"]
    assert remedies == ([f"--set {RULE}=true"] if is_stated else [])


@pytest.mark.parametrize("preset", ["side-by-side", "production"])
@pytest.mark.parametrize("before", PROTOCOLS)
def test_one_setting_switches_from_any_protocol_to_any_other(preset, before):
    spec = varied(named_cluster(preset, "test"), [f"rebalance_protocol={before}"])
    for after in PROTOCOLS:
        broker = broker_of(varied(spec, [f"rebalance_protocol={after}"]))
        assert {protocol_of(broker.client_settings(name)) for name in spec.clients} == {after}


@pytest.mark.parametrize(
    ("protocol", "other", "error"),
    [
        ("eager", "partition.assignment.strategy=cooperative-sticky", "contradicts partition.assignment.strategy"),
        ("cooperative", "partition.assignment.strategy=range", "contradicts partition.assignment.strategy"),
        ("cooperative", "group.protocol=consumer", "contradicts group.protocol"),
        ("kip-848", "group.protocol=classic", "contradicts group.protocol"),
        ("lazy", "nodes=3", "eager, cooperative, kip-848"),
    ],
)
def test_an_unknown_or_contradicted_protocol_is_rejected(protocol, other, error):
    with pytest.raises(BadInput, match=error):
        scenario_of(f"set rebalance_protocol={protocol}\nset {other}\nwait 1s")


def test_a_protocol_is_contradicted_in_toml_too():
    with pytest.raises(BadInput, match="contradicts"):
        toml('[cluster]\nrebalance_protocol = "kip-848"\n"group.protocol" = "classic"')


def test_an_eager_group_keeps_its_assignor_and_kip_848_reports_that_it_ignores_it():
    header = "compare rebalance_protocol=eager,kip-848\nset partition.assignment.strategy=roundrobin\n"
    scenario = scenario_of(f"{header}wait 1s")
    assert broker_of(scenario.spec).client.partition_assignment_strategy == "round_robin"
    assert not scenario.remarks
    (remark,) = edited(scenario, ["rebalance_protocol=kip-848"]).remarks
    assert "group.remote.assignor" in remark


def test_open_cluster_takes_shorthands_as_a_script_does():
    async def main():
        async with playground.open_cluster(consumers=3, rebalance_protocol="cooperative") as cluster:
            return cluster.session.spec

    expected = scenario_of("set consumers=3\nset rebalance_protocol=cooperative\nwait 1s").spec
    assert playground.run_simulated(main) == expected


@pytest.mark.slow
@pytest.mark.parametrize("protocol", PROTOCOLS)
@pytest.mark.parametrize("nodes", ["consumers", "c1 c2 c3"])
def test_a_rolling_restart_stops_no_consumer_before_the_last_one_has_rejoined(protocol, nodes):
    header = f"{BROKER}set consumers=3\nset rebalance_protocol={protocol}\nset start_time=3s\n"
    _, result = script(f"{header}wait 2s\nrolling restart {nodes}\n")
    (group,) = result.overview.incidents["broker"].groups
    events = [(event.member, event.change) for event in group.history.member_events if event.at >= 2e6]
    assert events == [(member, change) for member in ("c1", "c2", "c3") for change in (Change.LEFT, Change.JOINED)]


@pytest.mark.parametrize(
    ("selector", "killed"), [("consumers", "c1 c2"), ("all consumers", "c1 c2"), ("consumers but c1", "c2")]
)
def test_the_selector_consumers_names_no_server_or_spare_client(selector, killed):
    run, _ = script(f"{BROKER}kill {selector}\nwait 10ms")
    assert run.session.interventions[0].text == f"kill {killed}"


@pytest.mark.parametrize(
    ("text", "error"),
    [("kill random consumers", "any 1 of consumers"), ('set services=["ring"]\nkill consumers', "requires a broker")],
)
def test_a_misused_selector_consumers_is_rejected(text, error):
    with pytest.raises(BadInput, match=error):
        scenario_of(text)


def test_a_report_lists_what_a_typed_consume_receives_in_a_group():
    steps = "topic create abc\nproduce abc k1 old\nconsume abc --group test2 on app2\nwait 1s\nadd consumer\nwait 1s"
    _, result = script(BROKER + steps)
    report = flowing(result)
    assert re.search(r"--group test2 on app2 → received 1 record: abc/\d:0 k1 = old", report)
    assert report.count("→ received") == 1
