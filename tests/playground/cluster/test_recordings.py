"""A recording from another source is either valid or refused in one sentence."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

import pytest
from helpers.small_clusters import side_by_side, working
from helpers.tiers import cases

from playground.cluster.recording import VERSION, Recording, save
from playground.cluster.recording import load as load_recording
from playground.cluster.session import Session, play_again
from playground.config.table_conversion import validate_spec
from playground.io.errors import BadInput
from playground.model.spec import Spec
from playground.teaching.lessons.library import load as load_lesson
from playground.teaching.lessons.library import names as lessons

USUAL_CLIENT = {"type": "LogClientSettings"}

SPECS = {"default": Spec, "play": side_by_side, "working": working}


@pytest.mark.parametrize("name", cases(quick=SPECS, slow=lessons()))
def test_every_cluster_that_we_ship_can_be_told_as_a_scenario(name: str) -> None:
    """test_scenario_files.py has those of the built-in scenarios."""
    validate_spec(SPECS[name]() if name in SPECS else load_lesson(name).spec, name)


def recorded() -> dict[str, Any]:
    session = Session(Spec(), 1)
    session.run_until(1_000)
    session.do("kill n1")
    session.run_until(2_000)
    session.do("restart n1")
    found: dict[str, Any] = json.loads(save(session.recording()))
    return found


def test_a_recording_that_makes_sense_is_played_again() -> None:
    recording = load_recording(json.dumps(recorded()).encode(), "run.json")
    session = Session(recording.spec, recording.seed)
    play_again(session, recording)
    assert session.recording() == recording


def spec(**changes: Any) -> Callable[[dict[str, Any]], None]:
    return lambda found: found["spec"].update(changes)


def service(**changes: Any) -> Callable[[dict[str, Any]], None]:
    return lambda found: found["spec"]["services"][0].update(changes)


def settings(**changes: Any) -> Callable[[dict[str, Any]], None]:
    return lambda found: found["spec"]["services"][0]["settings"].update(changes)


@pytest.mark.parametrize(
    ("change", "sentence"),
    [
        (spec(nodes=["n1", "n1"]), '"nodes" must not contain duplicates'),
        (spec(nodes=[]), '"nodes" must be between 1 and 50, not 0'),
        (spec(nodes=["all"]), '"nodes": "all" is a reserved word of the command language'),
        (spec(nodes=[f"n{number}" for number in range(1_000)]), '"nodes" must be between 1 and 50, not 1000'),
        (spec(services=[]), '"services" must list 1 to 10 distinct names'),
        (spec(service_time=-5), '"service_time" must be at least 0us, not -5us'),
        (spec(network={"type": "NetworkSpec", "latency": {"type": "Constant", "latency": -5}}), "invalid latency"),
        (
            spec(network={"type": "NetworkSpec", "latency": {"type": "Uniform", "shortest": 9, "longest": 1}}),
            "invalid cluster configuration",
        ),
        (service(kind="rong"), 'unknown service kind "rong"'),
        (service(kind="ring"), '"raft" has invalid ring settings: '),
        (service(settings={"type": "RingSettings"}), '"raft" has invalid raft settings: '),
        (
            service(special=[{"type": "ClientSpec", "client": "c9", "settings": USUAL_CLIENT}]),
            'unknown setting "raft.client.c9"',
        ),
        (lambda found: found.update(format="picture"), "its format is 'picture', not \"cluster-playground recording\""),
        (lambda found: found.update(version=99), "saved by a newer playground: it uses format version 99"),
        (settings(heartbeat_interval=0), '"heartbeat_interval" must be at least 1ms, not 0us'),
        (settings(max_batch=0), '"max_batch" must be at least 1, not 0'),
        (lambda found: found.update(until=-1), "command times must be in ascending order"),
        (lambda found: found.update(until=10**19), "run.json"),
        (lambda found: found.update(seed=2**64), "run.json"),
        (lambda found: found["interventions"].reverse(), "command times must be in ascending order"),
        (lambda found: found["interventions"][0].update(at=-1), "command times must be in ascending order"),
    ],
)
def test_a_recording_that_makes_no_sense_is_refused(change: Callable[[dict[str, Any]], None], sentence: str) -> None:
    found = recorded()
    change(found)
    with pytest.raises(BadInput) as caught:
        load_recording(json.dumps(found).encode(), "run.json")
    assert sentence in str(caught.value)
    assert str(caught.value).startswith("run.json")


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("topic create orders", "raft has no command"),
        ("ring: get x", 'unknown service "ring"'),
        ("kill n9", 'unknown node "n9"'),
        (f"put x {2**64}", "out of range"),
    ],
)
def test_what_could_not_have_been_done_is_reported_with_its_number(text: str, sentence: str) -> None:
    found = recorded()
    found["interventions"][1]["text"] = text
    recording = load_recording(json.dumps(found).encode(), "run.json")
    with pytest.raises(BadInput) as caught:
        play_again(Session(recording.spec, recording.seed), recording)
    assert sentence in str(caught.value)


def test_a_recording_says_what_it_is_in_its_first_lines() -> None:
    lines = save(Recording(Spec(), 1, (), 0)).decode().splitlines()
    assert lines[1:4] == [
        ' "type": "Recording",',
        ' "format": "cluster-playground recording",',
        f' "version": {VERSION},',
    ]


def test_a_recording_from_before_there_were_versions_is_still_read() -> None:
    found = recorded()
    del found["format"], found["version"]
    assert load_recording(json.dumps(found).encode(), "run.json") == load_recording(json.dumps(recorded()).encode(), "")


def test_json_without_end_is_no_recording() -> None:
    with pytest.raises(BadInput, match=r"^run\.json is not a playground recording"):
        load_recording(b'{"type": "Recording", "strange": ' + b"[" * 100_000, "run.json")
