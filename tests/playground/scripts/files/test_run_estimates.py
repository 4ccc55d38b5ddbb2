"""The cost of a run is read from its text, so a run that is too large is rejected before anything is simulated."""

import re
import sys
from pathlib import Path

import pytest
from helpers.measured import SECOND, scenario_of

from playground import BadInput
from playground.cli.handlers.opening import opened
from playground.cli.main import _main
from playground.cluster import session
from playground.cluster.origin import Checkpoint, Origin
from playground.cluster.recording import Recording, save
from playground.debugger.sharing.script_links import linked_scenario, pack
from playground.io import memory
from playground.io.notices import listening
from playground.io.release import this_release
from playground.io.run_limits import MEMORY_VARIABLE
from playground.runner.run import played
from playground.scripts.files import estimate
from playground.scripts.files.estimate import announce_cost, estimate_of
from playground.teaching.walkthroughs.linked import linked_walkthrough

RAFT = 'set services=["raft"] / '
BROKER = 'set services=["broker"] / '
HUGE = f"use production / {BROKER}set nodes=30 / set traffic=5000 / wait 2s / kill n7 for 12s / wait 1h"
"""Its 18 million requests cannot be kept in 4 GiB."""


def text_of(lines):
    return lines.replace(" / ", "\n") + "\n"


def read(lines):
    return scenario_of(text_of(lines))


def notices(*scenarios, **options):
    heard = []
    with listening(heard.append):
        announce_cost(scenarios, **options)
    return heard


@pytest.fixture(autouse=True)
def _small_computer(monkeypatch, tmp_path):
    monkeypatch.setattr(estimate, "physical_memory", lambda: 4 * 2**30)
    monkeypatch.delenv(MEMORY_VARIABLE, raising=False)
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def no_simulation(monkeypatch):
    monkeypatch.setattr(session, "build_world", lambda *_: pytest.fail("a cluster was started"))


@pytest.mark.parametrize(
    ("lines", "requests"),
    [
        (f"{RAFT}set traffic=1000 / at 2s load 3 for 4s / load 2 / wait 1s", 1_000 * (2 + 3 * 4 + 2 * 1)),
        (f"{BROKER}set topic.orders.traffic=300 / set topic.clicks.traffic=700 / at 9s heal / wait 1s", 1_000 * 10),
        (f"{RAFT}set workload.rate=50 / set workload.until=4s / wait 1h", 2 * 50 * 4),
    ],
)
def test_the_requests_are_the_integral_of_all_rates(lines, requests):
    scenario = read(f'set workload.start="0s" / {lines}')
    assert estimate_of(scenario).requests == pytest.approx(requests)


def test_the_estimated_requests_match_a_run():
    scenario = read(f"{RAFT}set traffic=100 / wait 1s / load 2 for 1s / wait 1s")
    assert estimate_of(scenario).requests == pytest.approx(len(played(scenario).operations), rel=0.15)


def test_a_long_run_on_declared_topics_is_announced_with_its_time_and_memory():
    (notice,) = notices(read(f"{BROKER}set topic.clicks.traffic=2000 / wait 3min"))
    assert re.search(r"\d+ minutes of CPU time and [\d.]+ [MG]B of memory", notice)
    assert not notices(read(f"{BROKER}set topic.clicks.traffic=2000 / wait 1s"))


def test_seeds_and_variants_multiply_the_time():
    scenario = read(f"{BROKER}wait 60s")
    assert not notices(scenario, scenario)
    (notice,) = notices(scenario, scenario, seeds=500)
    minutes = round(1_000 * estimate_of(scenario).seconds / 60)
    assert re.search(f"1,000 runs .* {minutes} minutes", notice)


def test_parallel_runs_must_fit_together_and_the_variable_raises_the_limit(monkeypatch):
    scenario = read(f"{RAFT}set traffic=1000 / wait 10min")
    fitting = int(4 * 2**30 // estimate_of(scenario).memory)
    notices(scenario, seeds=64, jobs=fitting)
    with pytest.raises(BadInput, match=f"--jobs {fitting}"):
        notices(scenario, seeds=64, jobs=64)
    monkeypatch.setenv(MEMORY_VARIABLE, "1000")
    notices(scenario, seeds=64, jobs=64)


@pytest.mark.parametrize(
    "command",
    ["run", "run --seeds 2", "sweep --no-store", "export --html x.html", "share --line", "blame", "learn --text"],
)
def test_a_run_that_cannot_fit_is_rejected_before_it_starts(command, no_simulation, capsys):
    Path("huge.chaos").write_text(text_of(HUGE))
    name, *options = command.split()
    assert _main([name, "huge.chaos", *options]) == 2
    assert re.search(r"hours of CPU time and \d+ GB of memory", capsys.readouterr().err)


def test_the_api_rejects_such_a_run_too():
    with pytest.raises(BadInput, match="GB of memory"):
        played(read(f"{RAFT}wait 1000h"))


def test_an_option_can_make_such_a_run_fit():
    Path("huge.chaos").write_text(text_of(f"{RAFT}set traffic=5000 / wait 1h"))
    found = opened("huge.chaos", settings=["traffic=1"]).varied(None, None, ["traffic=1"])
    assert found.run.spec.load.traffic == 1


@pytest.mark.parametrize("reader", [linked_walkthrough, linked_scenario])
@pytest.mark.parametrize(
    ("steps", "limit"),
    [
        ("wait 1000h", "simulated time"),
        ("wait until leader(raft) within 1s / kill n1 for 6min / wait 5min", "simulated time"),
        ("every 1min for 11min heal", "simulated time"),
        ("set traffic=5000 / wait 9min", "real time"),
    ],
)
def test_a_link_that_is_too_long_is_rejected_from_its_text(reader, steps, limit, no_simulation):
    with pytest.raises(BadInput, match=limit):
        reader(pack(text_of(RAFT + steps), "long.chaos"))


@pytest.mark.parametrize(
    ("path", "lines", "limit"),
    [
        ("long.chaos", f"{BROKER}wait 1s / kill n2 for 2s / wait 15min", "600 s of simulated time"),
        ("cheap.chaos", f"{RAFT}wait 15min", "600 s of simulated time"),
        ("cheap.chaos.txt", f"{RAFT}wait 15min", "600 s of simulated time"),
        ("large.chaos", f"{RAFT}wait 1s / # {'word ' * 11_000}", "too large"),
    ],
    ids=["expensive", "cheap", "renamed", "large"],
)
def test_share_names_the_limit_and_the_alternative_without_simulating(path, lines, limit, no_simulation, capsys):
    Path(path).write_text(text_of(lines))
    assert _main(["share", path]) == 2
    assert re.search(f"{limit}.*--line", capsys.readouterr().err)


@pytest.mark.parametrize(
    "command",
    [
        "share a.chaos --at -1s", "share a.json --at 2s", "share a.json --set nodes=5", "why a.json n1 --at 2s",
        "open a.json", "diff a.json missing.json", "diff a.json --set nope=1", "diff a.json a.json --seeds 2",
    ],
)  # fmt: skip
def test_an_invalid_argument_is_rejected_before_the_run_is_replayed(command, no_simulation):
    Path("a.chaos").write_text(text_of(f"{RAFT}wait 1s"))
    recording = Recording(read(f"{RAFT}wait 1s").spec, 1, (), SECOND)
    Path("a.json").write_bytes(save(recording, Origin(this_release(), checkpoints=(Checkpoint(1, SECOND, "0" * 64),))))
    assert _main(command.split()) == 2


def test_the_length_includes_random_faults():
    scenario = read(f"{RAFT}wait 1s").with_profile("uniform")
    assert estimate_of(scenario).length == scenario.chaos.start + scenario.chaos.duration > 2 * SECOND


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no cgroups")
@pytest.mark.parametrize("limit", ["536870912", "max"])
def test_the_limit_of_a_container_is_all_the_memory_that_a_run_can_have(monkeypatch, limit):
    monkeypatch.setattr(memory, "CONTAINER_LIMITS", ["memory.max"])
    of_computer = memory.physical_memory()
    Path("memory.max").write_text(f"{limit}\n", encoding="utf-8")
    assert memory.physical_memory() == (of_computer if limit == "max" else 2**29)
