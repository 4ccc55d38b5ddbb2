"""Several runs of the long tier, and several jobs of the slow tier, together run every case."""

import pytest
from helpers.tiers import ROTATIONS, in_rotation, part_of

SEEDS = [f"a.py::test_seeds[{system}-{seed}]" for system in ("raft", "ring") for seed in range(20)]
SIZES = ["a.py::test_sizes[size0]", "a.py::test_sizes[size1]"]
DISTINCT = ["a.py::test_alone", *(f"a.py::test_words[{case}]" for case in ("kill n1", "kill n2", "acks=0", "acks=1"))]
CASES = [*SEEDS, *SIZES, *DISTINCT]


@pytest.mark.parametrize("first", [0, 2_975])
def test_successive_rotations_try_every_case(first):
    rotations = [in_rotation(CASES, first + number) for number in range(ROTATIONS)]
    assert set().union(*rotations) == set(CASES)


@pytest.mark.parametrize("rotation", range(ROTATIONS))
def test_a_rotation_has_every_distinct_case_and_only_some_seeds_and_sizes(rotation):
    chosen = in_rotation(CASES, rotation)
    assert chosen >= set(DISTINCT)
    assert len(chosen & set(SIZES)) == 1
    for system in ("raft", "ring"):
        assert 0 < sum(system in name for name in chosen) <= 1 + 20 // ROTATIONS


def test_every_job_gets_files_and_the_cases_of_a_file_stay_together():
    assert {part_of(f"test_{number}.py::test", 3) for number in range(30)} == {1, 2, 3}
    assert len({part_of(name, 3) for name in CASES}) == 1
