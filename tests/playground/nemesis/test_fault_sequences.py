"""The profiles with sequences of faults: what these do, and that they stay within the scenario."""

from __future__ import annotations

from itertools import pairwise

import pytest

from algorithms.units import SECOND
from playground.cluster.session import replay
from playground.experiments.coverage import under_way
from playground.language import parse
from playground.model.values import Ask
from playground.nemesis.profiles import PROFILES
from playground.nemesis.timescales import stated_timeouts
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.catalogue import with_bug


def scenario(chaos="", cluster="", duration="4s"):
    text = f'title = "t"\n[cluster]\nnodes = 3\nclients = 2\n{cluster}\n[workload]\nrate = 5\nkeys = 30\n'
    return read_scenario(f'{text}[chaos]\nduration = "{duration}"\n{chaos}', "t", "t")


def commands(source, profile, seed):
    """The times and texts of a run's commands before the settle phase."""
    running = Run(source.with_profile(profile), seed).play()
    return [(each.at, each.text) for each in running.recording_before_settling.interventions]


def absences(found, verb="kill", end="restart"):
    """Each node that was hit, with the times at which that began and ended."""
    since = {}
    for at, text in found:
        word, _, node = text.partition(" ")
        if word == verb:
            since.setdefault(node, at)
        elif word == end and node in since:
            yield node, since.pop(node), at
    assert not since, "Every fault ends."


@pytest.mark.slow
@pytest.mark.parametrize("profile", [name for name, each in PROFILES.items() if each.is_thorough])
def test_all_faults_have_ended_when_their_time_is_over(profile):
    running = Run(scenario(duration="3s").with_profile(profile), 5).play()
    recording = running.recording_before_settling
    assert recording.until == 4 * SECOND
    assert len(recording.interventions) > 5
    assert {*under_way(replay(recording).world)} <= {"calm", "clock"}  # A skew has no end.


@pytest.mark.slow
@pytest.mark.parametrize("profile", [name for name, each in PROFILES.items() if each.is_thorough])
def test_only_permitted_faults_occur_and_none_outlasts_a_stated_longest(profile):
    found = commands(scenario('only = ["pause"]\nlongest = "100ms"'), profile, 1)
    assert {text.split()[0] for _, text in found if not isinstance(parse(text), Ask)} == {"pause", "resume"}
    assert max(end - begin for _, begin, end in absences(found, "pause", "resume")) <= 100_000


@pytest.mark.slow
def test_recovery_crashes_the_whole_cluster_unless_victims_are_fixed():
    def most_down(profile):
        spans = [*absences(commands(scenario('only = ["kill"]\ngap = "60s"'), profile, 1))]
        return max(sum(begin <= at < end for _, begin, end in spans) for _, at, _ in spans)

    assert (most_down("recovery"), most_down("recovery,fixed=victims")) == (3, 1)


@pytest.mark.slow
def test_what_was_acknowledged_is_read_through_every_server():
    source = scenario('only = ["kill"]', 'services = ["keeper"]')
    texts = [text for _, text in commands(source, "recovery", 1)]
    pairs = [(text.split()[2], then) for text, then in pairwise(texts) if "reconnect" in text]
    assert {server for server, _ in pairs} == {"n1", "n2", "n3"}
    assert all("get /k" in then for _, then in pairs)


@pytest.mark.slow
def test_an_outage_outlasts_a_timeout_that_is_longer_than_the_faults_of_other_profiles():
    cluster = '[cluster.raft.client]\nrequest_timeout = "7s"\nchange_timeout = "7s"\nchange_try_timeout = "7s"'
    source = scenario('only = ["kill"]', cluster, "14s")
    assert stated_timeouts(source.spec, 60 * SECOND) == [7 * SECOND]
    spans = (each for seed in range(5) for each in absences(commands(source, "outages,fixed=settings", seed)))
    assert any(end - begin >= 7 * SECOND for _, begin, end in spans)


@pytest.mark.slow
def test_retries_restarts_clients():
    found = commands(scenario('without = ["pause", "power-loss"]\nprofile = "swarm"'), "retries", 1)
    assert any(node.startswith("c") for node, _, _ in absences(found))


@pytest.mark.slow
def test_the_shared_services_of_maelstrom_are_left_alone():
    source = read_scenario(
        'title = "t"\n[cluster]\nservices = ["maelstrom"]\nnodes = 1\nclients = ["c1", "services"]\n'
        '[workload]\nclients = ["c1"]\n[chaos]\nduration = "20s"\nprofile = "retries"',
        "t",
        "t",
    )
    texts = [text for _, text in commands(source, "retries", 1)]
    assert any(text.endswith(" c1") for text in texts)
    assert not any("services" in text for text in texts)


@pytest.mark.slow
def test_clients_see_that_a_stale_server_has_won_an_election():
    source = scenario('only = ["kill"]\ngap = "60s"', duration="10s").with_profile("recovery")
    with with_bug("candidates-log-not-compared"):
        assert Run(source, 0).play().is_broken("linearizable")
