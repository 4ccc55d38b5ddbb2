"""The steps that look at a condition: `expect`, `expect ... for`, `wait until` and `sometimes`.

A step that waits checks its condition when it begins, and then whenever something may have changed, but at most once
per millisecond.
"""

from playground.io import BadInput, write_duration
from playground.language import write_step
from playground.model import Condition, Line, Sometimes
from playground.scripts.steps.claims import claim, why_impossible
from playground.scripts.steps.state import GRID, ScriptState, Thread


def expect(script: ScriptState, line: Line, condition: Condition) -> None:
    """The condition must hold now."""
    claim(script, line, script.holds(condition), script.explain(condition))


def expect_for(script: ScriptState, line: Line, condition: Condition, duration: int) -> Thread:
    """The condition must hold from now on, for this long."""
    began = script.now
    while script.holds(condition):
        if script.now >= began + duration:
            claim(script, line, True, f"for {write_duration(duration)}")
            return
        yield script.next_look(began + duration)
    claim(script, line, False, f"false after {write_duration(script.now - began)}: {script.explain(condition)}")


def wait_until(script: ScriptState, line: Line, condition: Condition, within: int) -> Thread:
    """Go on as soon as the condition holds. The step fails if it does not `within` that time."""
    began = script.now
    while not script.holds(condition):
        if script.now >= began + within:
            claim(script, line, False, f"timed out after {write_duration(within)}: {script.explain(condition)}")
            return
        yield script.next_look(began + within)
    claim(script, line, True, f"after {write_duration(script.now - began)}")


def sometimes(script: ScriptState, line: Line, step: Sometimes) -> Thread:
    """Note whether the condition ever holds, beside the other steps."""
    text = write_step(step)
    if text in script.sometimes:
        return
    script.sometimes[text] = False
    while not _may_hold(script, step.condition):
        # Each open `sometimes` is a thread, and this one is off the heap. If only they are left, the run is over.
        still_open = list(script.sometimes.values()).count(False)
        if script.has_ended and len(script.threads) < still_open:
            break
        yield script.now + GRID
    else:
        script.sometimes[text] = True
    if mistake := why_impossible(script, step.condition):
        claim(script, line, False, mistake)


def _may_hold(script: ScriptState, condition: Condition) -> bool:
    try:
        return script.holds(condition)
    except BadInput:  # What it names does not exist yet.
        return False
