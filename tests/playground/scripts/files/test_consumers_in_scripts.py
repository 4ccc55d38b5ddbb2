"""Every script has the same consumers, however it is written, and one setting names a rebalance protocol."""

import re

import pytest
from helpers.cheap_runs import unhealed_result
from helpers.measured import flowing, scenario_of, script
from msgspec.structs import replace

import playground
from playground.cluster.session import Session
from playground.config.default_cluster import named_cluster, showcase
from playground.config.variation import varied
from playground.debugger.sharing.as_script import as_file
from playground.health.group_history import Change
from playground.io.errors import BadInput
from playground.scripts.files.scenario import read_file, read_scenario
from playground.scripts.files.what_if import edited
from playground.systems.broker.rebalance_protocol import PROTOCOLS, protocol_of

BROKER = 'set services=["broker"]\n'


def broker_of(spec):
    return next(service for service in spec.services if service.name == "broker")


def toml(text, *settings):
    return edited(read_scenario(f'title = "T"\nuse = "side-by-side"\n{text}', "t", "t.toml"), settings)


@pytest.mark.parametrize("name", ["side-by-side", "dashboard", "production"])
def test_a_preset_gives_both_group_protocols_the_same_session_timeout(name):
    broker = broker_of(named_cluster(name, "test"))
    assert broker.settings.group_consumer_session_timeout == broker.client.session_timeout


@pytest.mark.parametrize(
    "setting",
    [
        "nodes=3",
        "consumers=3",
        "acks=1",
        "broker.session.timeout.ms=900",
        "process_time=5ms",
        "broker.client.c2.process_time=5ms",
        "max.poll.interval.ms=5000",
        "partition.assignment.strategy=range",
        "group.protocol=consumer",
        "rebalance_protocol=eager",
    ],
)
def test_a_setting_has_the_same_effect_in_a_script_in_toml_and_as_an_option(setting):
    key, value = setting.split("=")
    in_toml = value if value.isdigit() else f'"{value}"'
    spec = scenario_of(f"set {setting}\nwait 1s").spec
    assert scenario_of("wait 1s", setting).spec == spec
    assert toml(f"cluster.{key} = {in_toml}").spec == toml("", setting).spec == spec


def test_restating_a_default_changes_nothing():
    assert scenario_of("wait 1s", "broker.client.process_time=40ms").spec == scenario_of("wait 1s").spec


def test_an_empty_line_changes_nothing():
    header = "use side-by-side\nset process_time=200ms\nseed 1\n"
    steps = "at 2s add consumer\nwait 4s\n"
    spaced = scenario_of(f"{header}\n{steps}")
    compact = scenario_of(header + steps)
    assert spaced.spec == compact.spec
    assert [replace(line, number=0) for line in spaced.lines] == [replace(line, number=0) for line in compact.lines]


@pytest.mark.slow
def test_consumers_that_leave_cleanly_cause_no_duplicates():
    steps = "load 3\nwait 2s\nadd consumer\nwait 2s\nremove consumer\nwait 2s\nshut down c1\nwait 2s\n"
    _, result = script(f"{BROKER}{steps}expect read-twice(broker) == 0")
    assert result.verdict == "pass"


def test_real_timings_apply_to_both_group_protocols():
    broker = broker_of(scenario_of("set real_timings=true\nwait 1s").spec)
    assert broker.settings.group_consumer_session_timeout == broker.client.session_timeout == 45_000_000


@pytest.mark.parametrize("path", ["saved.chaos", "saved.toml"])
@pytest.mark.parametrize("settings", [[], ["rebalance_protocol=kip-848"], ["group.consumer.session.timeout.ms=2000"]])
def test_a_file_saved_from_the_dashboard_has_its_consumers(path, settings):
    session = Session(varied(showcase(), settings), 1)
    session.world.run_until(1_000)
    saved = read_file(as_file(session.recording(), path), path)
    assert broker_of(saved.spec) == broker_of(session.spec)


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
    result = unhealed_result(scenario_of(f"{header}set nodes=3\nset traffic=4\nwait 2s\nrolling restart {nodes}\n"))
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
