"""A service may be called by its product, with the same run as under our name."""

from __future__ import annotations

from pathlib import Path

import pytest

from playground.io.errors import BadInput
from playground.model import catalogue
from playground.model.spec import service_of
from playground.runner.run import Run
from playground.scripts.files.scenario import read_file
from playground.scripts.files.what_if import edited
from playground.testing.markers import read_markers

PRODUCTS = [("kafka", "broker"), ("etcd", "raft"), ("Cassandra", "ring"), ("zookeeper", "keeper")]
SETTINGS = ['services=["@"]', '@.members=["n1","n2","n3"]', "@.client.request_timeout=1s", "workload.@.rate=7"]
STEPS = "stop @ on n1\nexpect health(@) == ok\nexpect outages(@) == 0"
TABLES = '[cluster]\nservices=["@"]\n[cluster.@.client]\nrequest_timeout="1s"\n[workload.@]\nrate=7'


def read(text, *settings):
    return edited(read_file(text, "test", settings), settings)


def what_decides(scenario):
    return scenario.spec, [line.step for line in scenario.lines], scenario.chaos


@pytest.mark.parametrize("names", PRODUCTS, ids=lambda names: names[0])
@pytest.mark.parametrize(
    ("text", "settings"),
    [
        ("".join(f"set {each}\n" for each in SETTINGS) + STEPS, []),
        ("use production\n" + STEPS, SETTINGS),
        (f'title="t"\nsteps="""{STEPS}"""\n{TABLES}', []),
        (f'title="t"\nuse="production"\n{TABLES}', []),
        ('title="t"\n[cluster]\nservices=["@"]\n@.client.request_timeout="1s"\n[workload]\nservice="@"', []),
        ('title="t"\n[cluster]\nservices=["mine"]\nmine.kind="@"', []),
    ],
    ids=["script", "command line", "tables", "named cluster", "dotted keys", "kind"],
)
def test_a_product_means_what_our_name_does(text, settings, names):
    theirs, ours = (read(text.replace("@", name), *(each.replace("@", name) for each in settings)) for name in names)
    assert what_decides(theirs) == what_decides(ours)


@pytest.mark.parametrize(("product", "kind"), PRODUCTS)
def test_python_takes_products_too(product, kind):
    scenario, _ = read_markers(Path("test_it.py"), "test", {"services": [product]}, None, None)
    assert scenario.spec.services == (service_of(product),) == (service_of(kind),)


@pytest.mark.cluster(services=["etcd"], nodes=1)
async def test_a_clusters_methods_take_the_product(cluster):
    elected = await cluster.events("etcd", "elected").receive()
    assert cluster.leader("etcd") == elected.node
    assert cluster.machine("n1", "etcd") is cluster.machine("n1", "raft")


def test_a_marker_overrides_what_its_file_says_under_the_products_name(tmp_path):
    file = 'title="t"\n[cluster]\nservices=["etcd"]\n[cluster.etcd]\nmax_batch=5\n'
    (tmp_path / "mine.toml").write_text(file, encoding="utf-8")
    marker = {"scenario": "mine.toml", "raft": {"max_batch": 7}}
    scenario, _ = read_markers(tmp_path / "test_it.py", "test", marker, None, None)
    assert scenario.spec.services[0].settings.max_batch == 7


@pytest.mark.parametrize("step", ["kill leader(@)", "@: put x 1", "expect leader(@) == n1", "expect term(@) > 0"])
def test_a_step_may_name_the_product(step):
    assert what_decides(read(step.replace("@", "etcd"))) == what_decides(read(step.replace("@", "raft")))


@pytest.mark.parametrize("step", ["put etcd kafka", "expect value(etcd) == 1"])
def test_a_key_that_is_called_like_a_product_stays(step):
    assert "'etcd'" in repr(read(step).lines)


def test_a_question_about_groups_takes_the_product():
    scenario = read('set services=["kafka"]\nset nodes=3\nwait 1s\nexpect peak-lag(kafka) >= 0')
    assert Run.of(scenario).play().result().verdict == "pass"


def test_a_service_that_is_called_like_a_product_keeps_its_name():
    text = 'title="t"\nsteps="kill leader(etcd)"\n[cluster]\nservices=["raft","etcd"]\n[cluster.etcd]\nkind="paxos"'
    scenario = read(text, 'services=["etcd","raft"]', 'etcd.members=["n1"]')
    own, _ = scenario.spec.services
    assert (own.name, own.kind, own.members) == ("etcd", "paxos", ("n1",))
    assert "'etcd'" in repr(scenario.lines)


def test_a_plug_in_that_is_called_like_a_product_keeps_its_name(monkeypatch):
    monkeypatch.setattr(catalogue, "_from_elsewhere", lambda: {"kafka": None})
    assert catalogue.kind_called("kafka") == catalogue.service_called("kafka", {"broker": "broker"}) == "kafka"


@pytest.mark.parametrize(
    "text",
    [
        'use production\nset services=["kafka"]\nset kafka.session.timeout.ms=20000\nwait 1s',
        'title="t"\nuse="production"\n[cluster]\nservices=["kafka"]\nkafka.session.timeout.ms=20000',
        'title="t"\nuse="production"\n[cluster]\nservices=["kafka"]\n[cluster.kafka]\nsession.timeout.ms=20000',
    ],
)
def test_kafkas_session_timeout_is_the_consumers_and_not_the_brokers(text):
    assert read(text).spec.services[0].client.session_timeout == 20_000_000


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ('set services=["kafka"]\nset kafka.num_partitons=3\nwait 1s', 'line 2: .*did you mean "num_partitions"'),
        ('title="t"\n[cluster]\nservices=["etcd"]\n[cluster.etcd]\npre_vot=true', 'line 5: .*did you mean "pre_vote"'),
        ('set services=["kafka"]\nkill leader(etcd)', 'unknown service "etcd"'),
        ('set services=["kafak"]\nwait 1s', 'did you mean "kafka"'),
        ('set services=["kafka"]\nset zookeeper.connect=a\nwait 1s', "KRaft"),
        ('set services=["kafka"]\nset cassandra.w=1\nwait 1s', 'no service "cassandra"'),
        ('set services=["kafka","zookeeper"]\nset zookeeper.x=1\nwait 1s', "unknown setting"),
    ],
)
def test_a_mistake_keeps_its_line_and_its_advice(text, sentence):
    with pytest.raises(BadInput, match=sentence):
        read(text)
