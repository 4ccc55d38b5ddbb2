"""A seed keeps its run under a released profile. The digests are those of release 0.2.0, after four virtual seconds."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from playground.debug.travel.sharing import named
from playground.runs.chaos.profiles import PROFILES
from playground.runs.playing.run import Run

DIGESTS = json.loads(Path(__file__).with_name("released_profiles.json").read_text(encoding="utf-8"))


@pytest.mark.slow
@pytest.mark.parametrize("name", DIGESTS)
def test_a_seed_keeps_its_run(name):
    run = Run.of(named(name))
    run.play_to(4_000_000)
    assert run.digest[:16] == DIGESTS[name]


def test_every_profile_for_the_built_in_systems_is_pinned():
    pinned = {each.partition(":")[2] for each in DIGESTS}
    assert pinned == {name for name, each in PROFILES.items() if not each.is_for_programs}
