"""Settings under the names, units and values of Kafka, etcd and Cassandra."""

import ast
import re
from functools import cache
from pathlib import Path

import pytest

import playground
from algorithms.units import SECOND
from playground.config.default_cluster import named_cluster
from playground.config.real_names import real_spelling
from playground.config.setting_names import meanings_of, why_no_setting
from playground.config.settings_in_force import set_lines
from playground.config.timings import cluster_line
from playground.config.variation import varied
from playground.io.errors import BadInput, mistakes_in
from playground.model.catalogue import IMITATIONS
from playground.runner.run import Run
from playground.scripts.files.compared_designs import heading_of
from playground.scripts.files.scenario import read_scenario, script_scenario
from playground.scripts.files.what_if import edited
from playground.testing.markers import read_markers

KAFKA = 'use production\nset services=["broker"]\n'


@cache
def production(only=""):
    return varied(named_cluster("production", "test"), [f'services=["{only}"]'] if only else [])


def script(text):
    return script_scenario(text, "t", "t")


def toml(text, use='use = "production"'):
    return read_scenario(f'title = "t"\n{use}\n{text}', "t", "t")


def mistakes(read, *arguments):
    with pytest.raises(BadInput) as raised:
        read(*arguments)
    return mistakes_in(raised.value)


@pytest.mark.parametrize(
    ("real", "ours"),
    [
        ("broker.session.timeout.ms=6000", "broker.broker_session_timeout=6s"),
        ("session.timeout.ms=6000", "broker.client.session_timeout=6s"),
        ("broker.client.c1.session_timeout_ms=6000", "broker.client.c1.session_timeout=6s"),
        ("KAFKA_CFG_LOG_RETENTION_HOURS=12", "broker.retention_time=12h"),
        ("log.retention.minutes=5 log.retention.hours=1", "broker.retention_time=5min"),
        ("retention.ms=-1", "broker.retention_time=0"),
        ("retention.ms=0", "broker.retention_time=1ms"),
        ("retention.bytes=10000000000", "broker.retention_bytes=10GB"),
        ("acks=1 broker.client.acks=-1", "broker.client.acks=all"),
        ("enable_auto_commit=False", "broker.client.enable_auto_commit=false"),
        ("message.timeout.ms=5000", "broker.client.delivery_timeout=5s broker.client.request_timeout=4995ms"),
        ("controller.quorum.voters=1@a:9093,2@b:9093", "broker.controllers=2"),
        ("partition.assignment.strategy=roundrobin,range", "broker.client.partition_assignment_strategy=round_robin"),
        ("--election-timeout=5000", "raft.election_timeout_shortest=5s"),
        ("ETCD_HEARTBEAT_INTERVAL=200", "raft.heartbeat_interval=200ms"),
        ("ring.w=QUORUM ring.r=ALL ring.n=4", "ring.n=4 ring.r=4 ring.w=3"),
        ("consistency=LOCAL_ONE", "ring.r=1 ring.w=1"),
        ("replication={'class':'NetworkTopologyStrategy','dc1':5}", "ring.n=5 ring.r=3 ring.w=3"),
        ("max_hint_window=30m gc_grace_seconds=60", "ring.hint_lifetime=30min ring.tombstone_grace=1min"),
        ("read_request_timeout_in_ms=0", "ring.read_timeout=10ms"),
        ("stream_throughput_outbound_megabits_per_sec=200", "ring.transfer_rate=25MB"),
        ("speculative_retry=NONE", "ring.speculative_retry=5s"),
        ("read_repair='NONE'", "ring.blocking_read_repair=false"),
    ],
)
def test_a_real_name_has_its_real_unit_and_values(real, ours):
    assert varied(production(), real.split()) == varied(production(), ours.split())


def test_our_full_names_keep_their_meaning_where_the_real_system_has_another():
    ring, _, broker = varied(production(), ["ring.read-repair=true", "ring.n=5", "broker.retention.bytes=0"]).services
    assert (ring.settings.read_repair, ring.settings.w, broker.settings.retention_bytes) == (True, 2, 0)
    assert "a duration such as" in mistakes(varied, production(), ["raft.heartbeat_interval=500"])[0]
    assert script("set retries 3\nset batch_size 9\nset n 1").spec == script("put x 1").spec


@pytest.mark.parametrize("kind", IMITATIONS)
def test_each_setting_that_is_shown_can_be_written_under_its_real_name(kind):
    spec = production(kind)
    shown = [line.removeprefix("set ").split("  # ") for line in set_lines(spec) if "  # " in line]
    real = [real_spelling(spec, ours) for ours, _ in shown]
    assert [each.partition("=")[0] for each in real] == [name.lstrip("-").partition("=")[0] for _, name in shown]
    assert varied(spec, real) == spec
    assert varied(spec, [name for _, name in shown if "=" in name]) == spec


@pytest.mark.parametrize("kind", IMITATIONS)
def test_our_own_names_need_no_service_before_them(kind):
    spec = production(kind)
    names = {*spec.services[0].settings.__struct_fields__, *spec.services[0].client.__struct_fields__}
    taken = {"broker": {"group_id"}, "raft": set(), "ring": {"zones", "request_timeout"}}
    assert {name for name in names if not meanings_of(name, spec)} == taken.get(kind, set())


TELLING = re.compile(
    r"\.(?:ms|seconds|hours|bytes|enable|factor|idempotence|insync\.replicas)\b(?!\(|\.\w)"
    r"|_(?:in_ms|grace_seconds|hint_window|request_timeout|convict_threshold)\b"
    r"|--(?:election|heartbeat|snapshot)-[a-z-]+"
)
"""How real names end."""


def real_names_in(text):
    return re.findall(rf"(?<![\w.])(?:[a-z][a-z._]*)?(?:{TELLING.pattern})", text) if TELLING.search(text) else []


def texts_in(path):
    """What a file can print. Docstrings are not printed."""
    source = path.read_text(encoding="utf-8")
    if not TELLING.search(source):
        return []
    if path.suffix != ".py":
        return [source]
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    return [str(node.value) for node in nodes if isinstance(node, ast.Constant) and node not in docstrings]


@pytest.mark.slow
def test_every_real_name_in_a_sentence_is_accepted():
    root = Path(playground.__file__).parent.parent
    paths = (path for package in ("algorithms", "playground", "tui") for path in (root / package).rglob("*.*"))
    # These list what is not modelled, or speak of the settings of real clients and their topics.
    skipped = {"real_setting_names.py", "kafka", "program", "timestamps.py", "storage.py"}
    read = (path for path in paths if path.suffix in (".py", ".md", ".toml") and skipped.isdisjoint(path.parts[-3:]))
    names = {name: path.name for path in read for text in texts_in(path) for name in real_names_in(text)}
    assert "min.insync.replicas" in names
    assert {name: file for name, file in names.items() if not meanings_of(name, production())} == {}


@pytest.mark.parametrize("setting", ["replication_factor=2", "heartbeat_interval=200ms", "broker.session_timeout=8s"])
def test_a_name_with_two_meanings_gets_a_working_line_for_each(setting):
    (sentence,) = mistakes(varied, production(), [setting])
    one, other = sentence.partition("; use ")[2].split(" or ")
    assert production() != varied(production(), [one]) != varied(production(), [other]) != production()


@pytest.mark.parametrize(
    ("setting", "words"),
    [
        ("num.io.threads=8", "does not model the Kafka setting"),
        ("zookeeper.session.timeout.ms=18000", "does not model the Kafka setting"),
        ("--quota-backend-bytes=1", "does not model the etcd setting"),
        ("ring.commitlog_segment_size=32MiB", "does not model the Cassandra setting"),
        ("min.insync.replica=2", 'did you mean "min.insync.replicas"'),
        ("linger.ms=soon", '"linger.ms" must be a non-negative number of milliseconds'),
        ("linger.ms=1,2", "--compare linger.ms=1,2"),
        ("write_request_timeout=2000", "a duration such as"),
    ],
)
def test_what_cannot_be_simulated_is_refused(setting, words):
    assert words in mistakes(varied, production(), [setting])[0]


def test_an_invalid_choice_is_reported_under_the_name_that_was_typed():
    (message,) = mistakes(varied, production(), ["isolation.level=x"])
    assert message.startswith('--set: "isolation.level" has an invalid value "x"; valid values: ')


def test_a_setting_of_an_absent_system_is_called_so():
    assert 'Kafka, but this cluster has no service "broker"' in why_no_setting("linger.ms", production("raft"))


@pytest.mark.parametrize(
    ("text", "setting"),
    [
        ("[cluster]\nbroker.session.timeout.ms = 7000", "broker.broker_session_timeout=7s"),
        ('[cluster.broker]\n"broker.session.timeout.ms" = "7000"', "broker.broker_session_timeout=7s"),
        ("[cluster.broker]\nsession.timeout.ms = 7000", "broker.client.session_timeout=7s"),
        ("[cluster.broker.client.c1]\nmax.poll.records = 7", "broker.client.c1.max_poll_records=7"),
        ("[cluster]\nelection-timeout = 3000", "raft.election_timeout_shortest=3s"),
        ('[cluster.ring]\nreplication = {class = "NetworkTopologyStrategy", dc1 = 2}', "ring.n=2"),
    ],
)
def test_toml_has_them_as_dotted_or_quoted_keys(text, setting):
    assert toml(text).spec == varied(production(), [setting])


def test_a_service_may_be_called_as_real_settings_begin():
    text = '[cluster]\nservices = ["discovery"]\n[cluster.discovery]\nkind = "raft"\nelection-timeout = 1000'
    assert toml(text, use="").spec.services[0].settings.election_timeout_longest == 2 * SECOND


def test_a_marker_has_them_and_overrules_its_file(tmp_path):
    (tmp_path / "c.toml").write_text('title = "t"\n[cluster]\nservices = ["broker"]\nmin.insync.replicas = 3')
    given = {"scenario": "c.toml", "linger.ms": 7, "broker": {"min_insync_replicas": 2}}
    (broker,) = read_markers(tmp_path / "test.py", "t", given, None, None)[0].spec.services
    assert (broker.client.linger, broker.settings.min_insync_replicas) == (7_000, 2)


def test_a_consistency_level_follows_a_later_number_of_replicas():
    for scenario in (script("use production\nset ring.w=ALL\nwait 1s"), toml('[cluster.ring]\nw = "ALL"')):
        assert edited(scenario, ["ring.n=5"]).spec.services[0].settings.w == 5


def test_a_column_is_headed_by_the_whole_real_name():
    assert heading_of(("broker.client.linger.ms=5", "min.insync.replicas=2")) == "linger.ms=5, min.insync.replicas=2"


def test_all_wrong_settings_are_reported_at_once_and_no_others():
    lines = ("ring.n=1", "acks=2", "ring.r=1", "network.latency=fast", "ring.w=1", "num.io.threads=8")
    found = mistakes(script, "".join(f"set {line}\n" for line in lines) + "wait 1s")
    assert [each.partition(":")[0] for each in found] == ["t, line 2", "t, line 4", "t, line 6"]
    found = mistakes(toml, "[cluster]\nlog.retention.ms = 1\nlog.dirs = 1\nacks = 2")
    assert [each.partition(":")[0] for each in found] == ["t, line 5", "t, line 6"]


@pytest.mark.parametrize(
    ("text", "table"),
    [
        ('[cluster.second]\nkind = "ring"\nsloppy_quorum = false', "second"),
        ('[cluster]\nsecond = {kind = "ring", sloppy_quorum = false}', "second"),
        ("[cluster.broker.clients]\nmax_poll_records = 1\nfetch_min_bytes = 1", "broker.clients"),
        ("[cluster.broker.client]\nc99 = {max_poll_records = 1, fetch_min_bytes = 1}", "broker.client.c99"),
        ("[cluster.broker.client]\nc99.max.poll.records = 1\nc99.fetch_min_bytes = 1", "broker.client.c99"),
    ],
)
def test_a_table_that_does_not_exist_is_one_mistake_whatever_it_holds(text, table):
    (found,) = mistakes(toml, text)
    assert f'"cluster.{table}"' in found


def test_nodes_may_have_hyphens_in_their_names():
    steps = "kill kafka-1 for 1s\nwait 2s\nadd node\ncut kafka-2--kafka-4 for 100ms\nwait 100ms"
    scenario = script(f'set services=["broker"]\nset nodes=["kafka-1", "kafka-2", "kafka-3"]\n{steps}')
    assert Run(scenario, 1).play().result().verdict == "pass"


def test_stop_is_offered_as_a_shutdown_and_as_a_crash():
    (sentence,) = mistakes(script, f"{KAFKA}stop n1 for 60s")
    assert re.findall(r'"([^"]+ for 60s)"', sentence) == ["shut down n1 for 60s", "kill n1 for 60s"]


@pytest.mark.parametrize("seed", range(4))
def test_a_profile_keeps_what_a_script_states_and_suits_real_timeouts(seed):
    assert len(script("set nodes=4\nwait 1s").with_profile("leaders").drawn_for_seed(seed).spec.nodes) == 4
    stated = edited(script(f"{KAFKA}wait 10min").with_profile("leaders"), ["broker.session.timeout.ms=40000"])
    drawn = stated.drawn_for_seed(seed)
    assert drawn.spec == stated.spec
    assert drawn.swarm_draw.longest > 2 * 40 * SECOND
    assert drawn.chaos.start + drawn.swarm_draw.duration == 600 * SECOND


def test_a_report_names_the_replicas():
    assert "Kafka 4.3 with 2 replicas" in cluster_line(varied(production(), ["default.replication.factor=2"]), "")
