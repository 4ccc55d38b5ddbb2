"""The settings on load reach every service, survive a file, and are refused where they would do nothing."""

import pytest
import trio
from helpers.measured import SECOND, scenario_of

from playground import BadInput, open_cluster, run_simulated
from playground.cluster.recording import Recording, load, save
from playground.config.capacity import under_load
from playground.config.load_omissions import load_omissions
from playground.model.spec import LoadSpec, with_gateways


def read(lines):
    return scenario_of(lines.replace(" / ", "\n") + "\nwait 1s")


@pytest.mark.parametrize(
    ("lines", "words"),
    [
        ('set services=["keeper"] / set capacity=100', "does not apply to keeper"),
        ("set capacity=100000", "at most 2,000 per second"),
        ("set traffic=100000", "at most 5,000 per second"),
        ("set traffic=1000 / load 10", "line 2: .*the limit is 5,000"),
        ("wait 1s / set traffic=200", "load 3"),
        ("set ring.capacity=100", "did you mean: capacity=100"),
        ("set capacity=-1", "at least 0"),
        ("set shed_after=1s", "requires a server capacity"),
        ("capacity n2 15", "line 1: .*set capacity=100"),
        ("set capacity=100 / capacity n2 0", "from 1 to"),
        ("expect ceiling(raft) > 10", "set capacity=100"),
        ("expect throughput(raft) > 90%", "is a rate"),
        ('set services=["raft"] / set capacity=100 / set transfer_throttle=50', "as fast as it can"),
        ('set services=["ring"] / set transfer_throttle=50', "requires a server capacity"),
        ('set services=["kafka"] / set capacity=100 / set shed_after=1s', "apply backpressure"),
    ],
)
def test_what_cannot_work_is_refused_before_the_run(lines, words):
    with pytest.raises(BadInput, match=words):
        read(lines)


def test_real_clients_get_no_capacity():
    with pytest.raises(BadInput, match="only to simulated clients"):
        with_gateways(read("set capacity=100").spec)


@pytest.mark.parametrize(
    ("lines", "words"),
    [
        ("set traffic=50 / load 2 / load 3", "set capacity=100"),
        ("load 2", "set capacity=100"),
        ("set workload.raft.rate=200", "set capacity=100"),
        ("load 2 / slow n1 -- * 50ms", "set capacity=100"),
        ('set capacity=100 / set shed_after=1s / set services=["ring"]', "time out after 250ms"),
        ("set capacity=10", "below 30"),
        ("use dashboard / set capacity=100", "has no effect on keeper"),
        ("set capacity=100 / set traffic=50 / set workload.rate=5", "overrides"),
        ("set capacity 100", "writes a key"),
    ],
)
def test_what_does_less_than_it_seems_gets_one_remark(lines, words):
    (remark,) = read(lines).remarks
    assert words in remark


@pytest.mark.parametrize(
    "bottleneck", ["slow-node n1 5ms", "disk n1 slow 50ms", "limit n1 -- * 10kB/s", "set service_time=2ms"]
)
def test_load_is_not_called_ineffective_beside_another_bottleneck(bottleneck):
    assert not read(f"{bottleneck} / load 2").remarks


def test_the_clusters_backoff_reaches_every_system_that_retries():
    spec = read('set services=["ring","raft","broker","balancer"] / set capacity=100 / set retry_backoff=70ms').spec
    ring, raft, broker, balancer = (under_load(spec, service) for service in spec.services)
    assert ring.client.busy_backoff == raft.client.busy_backoff == 70_000
    assert broker.client.retry_backoff == balancer.settings.retry_backoff == 70_000


def test_retries_are_kafkas_alone_unless_there_is_a_capacity():
    assert read("set retries=3").spec.load == LoadSpec()
    spec = read("set retries=3 / set capacity=100 / set retry_budget=10%").spec
    ring, raft, broker = (under_load(spec, service).client for service in spec.services)
    assert (ring.busy_retries, raft.busy_retries, broker.retries) == (3, 3, 3)
    assert raft.busy_retry_budget == 10


def test_a_script_starts_even_unless_it_says_otherwise():
    even = read("set capacity=100").spec
    assert (even.work("ring").skew, even.services[0].settings.initial_tokens) == (0, ())
    chosen = read("set workload.skew=2 / set virtual_nodes=1 / set capacity=100").spec
    assert {chosen.work(service.name).skew for service in chosen.services} == {2}
    assert chosen.services[0].settings.virtual_nodes == 1
    assert not chosen.work("broker").round_robin


def test_a_recording_keeps_its_settings_on_load():
    spec = read('set services=["paxos","raft"] / set capacity=80 / set traffic=33 / set shed_after=0ms').spec
    content = save(Recording(spec, 1, (), SECOND))
    assert load(content, "run.json").spec == spec


@pytest.mark.parametrize("name", [None, "side-by-side"])
def test_a_trio_program_can_overload_its_cluster(name):
    async def main():
        async with open_cluster(name, services=["raft"], capacity=50, traffic=80, retries=1) as cluster:
            await trio.sleep(2)
            return cluster.figures("raft")

    figures = run_simulated(main)
    assert figures.throughput < 50
    assert figures.utilization > 100
    assert 1 < figures.overloaded_for < 2


@pytest.mark.parametrize(("rate", "is_remarked"), [(20, False), (25_000_000, True)])
def test_only_a_throttle_that_is_meant_for_real_data_sizes_gets_a_remark(rate, is_remarked):
    spec = scenario_of(f'set services=["ring"]\nset capacity=100\nset ring.transfer_rate={rate}\nwait 1s').spec
    assert any(load_omissions(spec, {"ring.transfer_rate": rate})) == is_remarked
