"""`follow` in a chaos script puts the steps into the report, and changes nothing in the run."""

import pytest

from playground.io.errors import BadInput
from playground.model.steps import Wait
from playground.narration.follow.in_report import CUT_SHORT
from playground.record.account import WalkBlock
from playground.runner.run import Run
from playground.scripts.files.chaos_script import read_script
from playground.scripts.files.scenario import load


@pytest.fixture
def played(tmp_path):
    def play(steps):
        path = tmp_path / "a.chaos"
        path.write_text(f'set services=["raft"]\n{steps}', encoding="utf-8")
        return Run.of(load(str(path))).play().result()

    return play


@pytest.mark.slow
def test_the_report_has_the_steps_of_each_followed_command_and_the_run_is_the_same(played):
    steps = "wait 600ms\nfollow put x 1\nwait 200ms\nat 1s follow kill leader\nwait 1200ms\n"
    result = played(steps)
    write, kill = (each for each in result.shown if isinstance(each, WalkBlock))
    assert any("gets its response" in line for line in write.lines)
    assert "1.000 s  Killed" in kill.lines[0]
    assert "The fault persists" in kill.lines[-1]
    assert result.digest == played(steps.replace("follow ", "")).digest


def test_a_walk_that_the_script_cuts_short_says_so(played):
    (block,) = played("wait 600ms\nfollow kill leader\nwait 10ms\n").shown
    assert block.lines[-1] == CUT_SHORT
    assert "The fault persists" in block.lines[-2]


def test_a_followed_command_gets_time_only_where_it_would_have_none():
    lines = read_script("wait 1s\nfollow kill n1\nfollow kill n2\nkill n3\nfollow calm\n", "a.chaos").lines
    assert [isinstance(each.step, Wait) for each in lines] == [True, False, True, False, False, False, True]


@pytest.mark.parametrize("line", ["follow wait 1s", "follow every 1s for 5s kill n1", "follow"])
def test_what_cannot_be_followed_is_refused_with_an_example(line):
    with pytest.raises(BadInput, match=r"line 1\b.*follow (kill|put)"):
        read_script(line, "a.chaos")
