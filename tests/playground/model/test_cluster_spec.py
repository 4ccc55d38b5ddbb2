"""Specifications of clusters, and the messages about errors in them."""

from __future__ import annotations

import pytest

from algorithms.raft.settings import RaftSettings
from nodes.faults import Constant, Exponential, Uniform
from playground.cluster.assembly import build_world
from playground.cluster.recording import Recording, load, save
from playground.config.spec_tables import read_spec, read_workload
from playground.io.amounts import read_latency
from playground.io.errors import BadInput
from playground.io.tables import read_toml
from playground.model.spec import PresetSpec, Spec
from playground.system_api.registry import system_of


def spec_of(text: str) -> Spec:
    return read_spec(read_toml(text, "test.toml"))


def test_an_empty_table_is_the_default_cluster() -> None:
    assert spec_of("") == Spec()


def test_nodes_are_counted_or_named() -> None:
    assert spec_of("nodes = 3").nodes == ("n1", "n2", "n3")
    assert spec_of('nodes = ["a", "b"]').nodes == ("a", "b")


def test_settings_of_a_service_stand_in_its_table() -> None:
    spec = spec_of('[raft]\npre_vote = false\nheartbeat_interval = "20ms"\n[raft.client]\nsessions = false')
    assert spec.services[0].settings == RaftSettings(pre_vote=False, heartbeat_interval=20_000)
    assert spec.services[0].client.sessions is False


def test_a_service_can_begin_on_some_of_the_nodes() -> None:
    spec = spec_of('nodes = 4\n[raft]\nmembers = ["n1", "n3"]')
    assert (spec.nodes, spec.members("raft")) == (("n1", "n2", "n3", "n4"), ("n1", "n3"))
    assert build_world(spec, 1).view("n4", "raft").voters == ("n1", "n3")
    assert load(save(Recording(spec, 1, (), 0)), "x").spec == spec


@pytest.mark.parametrize(
    ("text", "latency"),
    [
        ("2ms", Constant(2_000)),
        ("1ms..3ms", Uniform(1_000, 3_000)),
        ("exponential 5ms", Exponential(5_000)),
    ],
)
def test_latencies_are_written_as_in_the_command_language(text: str, latency: object) -> None:
    assert read_latency(text) == latency


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("nodes = 0", 'line 1: "nodes" must be between 1 and 50, not 0'),
        ("nodez = 3", 'line 1: unknown setting "nodez"; did you mean "nodes"?'),
        ('nodes = ["a", "a"]', '"nodes" must not contain duplicates'),
        ('nodes = ["a"]\nclients = ["a"]', "line 2: a cannot be both a node and a client"),
        ('services = ["raftt"]', 'unknown service kind "raftt"; did you mean "raft"?'),
        ("[raft]\npre_vot = true", 'line 2: unknown setting "raft.pre_vot"; did you mean "pre_vote"?'),
        ('[raft]\nreads = "leese"', 'invalid value "leese" for "reads"; did you mean "lease"?'),
        ('[raft]\nelection_timeout_shortest = "400ms"', "the longest election timeout cannot be below the shortest"),
        ('[raft.client]\nstick_to = "n7"', 'line 2: unknown node "n7"; did you mean "n5"?'),
        ('[raft.client.c1]\nstick_to = "c2"', 'line 2: unknown node "c2"'),
        ('[raft.client]\nbackoff_shortest = "90ms"', "the longest back-off cannot be below the shortest"),
        ('[network]\nlatency = "soon"', 'invalid latency "soon"'),
        ("[preset.n1]\nterms = [0]", '"terms" must be a non-decreasing list of positive integers'),
        ("[preset.n9]\nterms = [1]", 'unknown setting "preset.n9"'),
    ],
)
def test_a_mistake_is_reported_in_a_sentence_with_its_place(text: str, sentence: str) -> None:
    with pytest.raises(BadInput) as caught:
        spec_of(text)
    assert sentence in str(caught.value)


def test_a_workload_without_operations_is_refused() -> None:
    table = read_toml("get = 0\nput = 0\ncas = 0\nappend = 0", "test.toml")
    with pytest.raises(BadInput, match="a positive weight"):
        read_workload(table, Spec())


def test_an_unknown_kind_of_service_is_reported_with_the_nearest() -> None:
    with pytest.raises(BadInput, match='did you mean "raft"'):
        system_of("Raft")


def test_a_preset_stands_on_the_disk_before_the_first_boot() -> None:
    world = build_world(Spec(presets=(PresetSpec("n2", 4, (1, 1, 4)),)), 1)
    view = world.view("n2", "raft")
    assert (view.current_term, view.last_index, view.last_term) == (4, 3, 4)  # type: ignore[union-attr]
