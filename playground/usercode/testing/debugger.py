"""What `--pdb` does with the result of an examination."""

from playground.cluster import BREAKPOINT
from playground.debugger import Step, stop_at_breakpoints, stop_in_run, stop_in_story
from playground.experiments import Counterexample
from playground.io import tell
from playground.usercode.testing.search import Examination

# Kinds of steps.
WITH_A_MESSAGE = ("deliver", "ask")
WITH_A_TURN = ("deliver", "ask", "fire", "restart")


def debug(examination: Examination, asked: str) -> None:
    """Stop in the failure, at the step `asked` or else at its last. Without a failure, stop at a `breakpoint()`.

    Raises BadInput.
    """
    trace = next((failure.trace for failure in examination.failures), None)
    if isinstance(trace, Counterexample):
        steps = [
            Step(step.at, step.node, step.message_type if step.kind in WITH_A_MESSAGE else "", step.number, step.text)
            for step in trace.told.steps
            if step.kind in WITH_A_TURN and step.node in trace.told.servers
        ]
        stop_in_story(trace.recording, steps, asked)
    elif trace is not None:
        smallest = trace.smallest
        finding = next(iter(smallest.check.violations), None)
        is_after_the_faults = finding is not None and (finding.at or 0) > smallest.run.until
        run = smallest.whole if smallest.whole and is_after_the_faults else smallest.run
        stop_in_run(run, finding, asked)
    elif any(remark.kind == BREAKPOINT for remark in examination.evidence.remarks):
        stop_at_breakpoints(examination.experiment.scenario)
    else:
        tell("There is no failure to debug. To stop elsewhere, add breakpoint() to your code.")
