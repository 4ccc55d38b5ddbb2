"""A program sees the same in the simulation as on Linux, except for what the table of differences names."""

import re
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

import pytest
from helpers.cpython_tests import MODULES, outcomes
from helpers.platforms import needs_linux
from helpers.programs import printed
from helpers.tiers import cases

from playground.usercode.hosts.program.differences import DIFFERENCES

pytestmark = needs_linux
PROBES = Path(__file__).with_name("probes.py")
DEPEND_ON_THE_COMPUTER = {"listdir_is_sorted"}
CHEAPEST = "test_sched"


def by_name(lines):
    return dict(line.split(" ", 1) for line in lines)


@pytest.mark.slow
def test_small_programs_print_the_same_natively_and_simulated():
    native = by_name(subprocess.check_output([sys.executable, PROBES], text=True, timeout=300).splitlines())
    source = PROBES.read_text(encoding="utf-8")
    simulated = by_name(printed(source, steps="wait 30s", settings="real_connections = true"))
    assert len(native) == source.count("@probe")
    differing = {name: (seen, simulated[name]) for name, seen in native.items() if seen != simulated[name]}
    listed = {name for each in DIFFERENCES for name in each.probes}
    assert {name: both for name, both in differing.items() if name not in listed} == {}
    assert listed - DEPEND_ON_THE_COMPUTER <= {*differing}


@pytest.mark.parametrize("module", cases(slow=[CHEAPEST], long=[each for each in MODULES if each != CHEAPEST]))
def test_the_tests_of_cpython_pass_or_are_refused_or_listed(module):
    if not (find_spec("test") and find_spec("test.test_queue")):
        pytest.skip("this Python was installed without its tests")
    found, listed = outcomes(module), "|".join(each.cpython for each in DIFFERENCES if each.cpython)
    assert {name: why for name, (kind, why) in found.items() if kind == "differs" and not re.search(listed, name)} == {}
    assert any(kind == "passes" for kind, _ in found.values())
