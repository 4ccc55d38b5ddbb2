"""Spreads the cases of one test function over the three tiers (quick, slow and long), and a tier over several runs."""

import re
import zlib
from collections import defaultdict

import pytest

ROTATIONS = 6
"""The long tier has tried every seed and size after so many runs with successive numbers."""
NUMBER = re.compile(r"(?<=[\[-])(?:\d+|\d+x\d+|size\d+|seeds?[ =-]?\d+)(?=-|\]$)")
"""A seed or a size in the id of a case."""

wants_long = True
"""Whether this run of pytest can select a long test. `tests/conftest.py` sets it before any test is collected."""


def cases(quick=(), slow=(), long=()):
    """The values for `parametrize`, as in `cases(quick=[1], slow=[2], long=range(3, 20))`.

    `long` is only read if long tests may run, so a generator there costs the other tiers nothing.
    """
    marked = [*quick, *(_marked(each, pytest.mark.slow) for each in slow)]
    if wants_long:
        marked += [_marked(each, pytest.mark.long) for each in long]
    return marked


def _marked(case, mark):
    """A tuple holds the values of several parameters. Wrap one in `pytest.param` if it is a single value."""
    if isinstance(case, type(pytest.param())):
        return pytest.param(*case.values, marks=[*case.marks, mark], id=case.id)
    return pytest.param(*case, marks=mark) if type(case) is tuple else pytest.param(case, marks=mark)


def in_rotation(names, rotation):
    """Return the names of the cases whose turn it is. Cases take turns if they differ only by a seed or a size.

    At least one of each such group has its turn in every run.
    """
    groups = defaultdict(list)
    for name in names:
        groups[NUMBER.sub("", name)].append(name)
    chosen = set()
    for group in groups.values():
        stride = min(ROTATIONS, len(group))
        chosen.update(group[rotation % stride :: stride])
    return chosen


def part_of(name, parts):
    """Return which of so many jobs runs a test, from 1. The cases of a file stay together, since they share runs."""
    return 1 + zlib.crc32(name.partition("::")[0].encode()) % parts
