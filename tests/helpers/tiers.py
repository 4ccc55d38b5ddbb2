"""Spreads the cases of one test function over the three tiers: quick, slow and long."""

import pytest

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
