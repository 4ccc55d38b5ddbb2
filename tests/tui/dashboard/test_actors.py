"""An action in "what happened" is marked with who did it."""

from contextlib import closing

from playground.scripts.files.scenario import read_scenario
from tui.dashboard.narrative import actor_of, lines_of
from tui.live.pace import Pace
from tui.live.runs import scenario_run


def test_a_random_fault_is_no_step_of_its_scenario():
    scenario = read_scenario('title = "t"\nsteps = "at 10ms kill n1"\n[chaos]\nduration = "5s"', "t", "t")
    with closing(scenario_run(scenario, 1, Pace(1.0))) as run:
        run.run_to(3_000_000)
        *later, first = (actor_of(run, each) for each in lines_of(run, ()))
        assert (first, set(later)) == ("step", {"chaos"})


def test_the_user_and_a_step_are_told_apart_in_one_instant():
    """The two kills share a sentence, which is that of neither command."""
    steps = "at 10ms kill n1 then kill n2\\nwait 1s"
    with closing(scenario_run(read_scenario(f'title = "t"\nsteps = "{steps}"', "t", "t"), 1, Pace(1.0))) as run:
        run.run_to(10_000)
        run.do("pause n3")
        run.do("put x 1")
        actors = {each.nodes: actor_of(run, each) for each in lines_of(run, ())}
        assert actors == {("n1", "n2"): "step", ("n3",): "you", ("c1",): "you"}
