"""A condition can be nested exactly as deeply as the page of limits says."""

import re
from pathlib import Path

import pytest

from playground.io.errors import BadInput
from playground.language import parse_step, write_step

LIMITS = (Path(__file__).parents[3] / "docs" / "reference" / "limits.md").read_text("utf-8")
DOCUMENTED = int(re.search(r"`not`.*\| (\d+) levels", LIMITS)[1])
CONDITIONS = {
    "not": lambda levels: "not " * levels + "1 == 1",
    "and": lambda levels: "(1 == 1 and " * levels + "1 == 1" + ")" * levels,
    "or": lambda levels: "(1 == 1 or " * levels + "1 == 1" + ")" * levels,
    "sum": lambda levels: "1" + " + 1" * levels + " > 0",
    "call": lambda levels: "not " * (levels - 2) + "up(leader(raft))",
}


@pytest.mark.parametrize("step", ["expect {}", "wait until {} within 1s"])
@pytest.mark.parametrize("nested", CONDITIONS.values(), ids=CONDITIONS)
def test_the_documented_nesting_is_accepted_and_one_more_level_is_not(step, nested):
    deepest = parse_step(step.format(nested(DOCUMENTED)))
    assert parse_step(write_step(deepest)) == deepest
    with pytest.raises(BadInput, match=f"the limit is {DOCUMENTED} levels"):
        parse_step(step.format(nested(DOCUMENTED + 1)))


def test_parentheses_alone_add_no_level():
    levels = 4 * DOCUMENTED
    assert parse_step(f"expect {'(' * levels}1 == 1{')' * levels}") == parse_step("expect 1 == 1")
