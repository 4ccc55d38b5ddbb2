"""The race with a short `tombstone_grace` leaves no deleted key behind that a late copy could bring back."""

from __future__ import annotations

from helpers.races import FIXED, choose, failed, if_listed, play_only, setting_of

from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.systems.ring.faults import races
from playground.systems.ring.faults.staging import RingStage

SCENARIO = f'''
title = "The time for faults ends after the delete, while the first try of the put is still under way"
steps = """
slow c1 -> * 600ms of WriteRequest
at 150ms slow c1 -> * off of WriteRequest
# The stray is handed over now. The late try makes a new one, which waits until the tombstone is forgotten.
at 250ms fire strays on all
at 4s get x
"""

[cluster]
services = ["ring"]
nodes = 4
clients = 1
quiet = true

[cluster.ring]
virtual_nodes = 8
tombstone_grace = "200ms"
hint_interval = "2s"
client.try_timeout = "100ms"

[chaos]
start = "100ms"
duration = "200ms"
only = ["cut", "reorder"]
fixed = {FIXED}
'''


def test_the_deleted_key_is_overwritten_even_if_the_time_for_faults_is_over(monkeypatch):
    race = if_listed(races, "_keep_a_copy_beyond_the_grace_time")
    play_only(monkeypatch, lambda rounds: race(*setting_of(rounds)))
    choose(monkeypatch, chances_above=0.4)
    scenario = read_scenario(SCENARIO, "t", "t").with_profile("rounds")
    assert failed(Run(scenario, 1)) == set()
    monkeypatch.setattr(RingStage, "overwrite", RingStage.write)
    assert failed(Run(scenario, 1)) == {"no-resurrection"}
