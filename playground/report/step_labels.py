"""Names the steps of a run, for the headings of a report's timeline and for the rows of its phase table."""

from collections.abc import Sequence
from typing import NamedTuple

from algorithms.machine import counted
from playground.io import visible
from playground.record import FaultSpan, stopped_nodes
from playground.report.incident import Step
from playground.text import lasting

CUTTING_VERBS = ("isolate", "partition", "cut")
"""The commands that partition the network."""
MAX_ACTIONS_IN_HEADING = 8
MAX_ACTIONS_IN_LABEL = 2
MOST_NAMED = 3
"""How many faults a heading names, where it has too many to name all."""


class _Action(NamedTuple):
    """Something that is done at the start of a step."""

    at: int
    place: int
    """Its position among the actions of one instant."""
    text: str
    duration: int = 0
    """The length of a fault that starts here and ends before the run does."""


def step_heading(step: Step, run_end: int) -> str:
    """List what is done at the start of a step, in order, with the duration of each fault."""
    if step.is_start:
        return "start of the run"

    texts = []
    for action in _actions(step, run_end):
        texts.append(f"{action.text} for {lasting(action.duration)}" if action.duration else action.text)
    if len(texts) > MAX_ACTIONS_IN_HEADING:
        texts = [*texts[:MOST_NAMED], f"{len(texts) - MOST_NAMED:,} more faults"]
    return "; ".join(texts)


def phase_label(steps: Sequence[Step]) -> str:
    """Name the phase that consists of these steps, in a few words."""
    texts = [action.text for step in steps for action in _actions(step, run_end=0)]
    if not texts:
        return "baseline"
    if len(texts) > MAX_ACTIONS_IN_LABEL:
        return f"{texts[0]} and {counted(len(texts) - 1, 'more step')}"

    first = steps[0]
    ends_only_fault = len(texts) == 1 and not (first.faults or first.repairs or first.earlier) and first.ended
    if ends_only_fault and not _restarts(first.ended[0], first):
        return "heal" if first.ended[0].verb in CUTTING_VERBS else "fault ends"
    return "; ".join(texts)


def _actions(step: Step, run_end: int) -> list[_Action]:
    repaired_at = {repair.since for repair in step.repairs}
    actions = []
    for fault in step.ended:
        if fault.until not in repaired_at and not fault.is_replaced:
            actions.append(_Action(fault.until, fault.place, _ending(fault, step)))
    for repair in step.repairs:
        actions.append(_Action(repair.since, repair.place, visible(repair.in_words)))
    for fault in step.faults:
        duration = fault.until - fault.since if fault.until < run_end and not fault.is_replaced else 0
        actions.append(_Action(fault.since, fault.place, _as_typed(fault, step), duration))
    return sorted(actions)


def _ending(fault: FaultSpan, step: Step) -> str:
    """Describe the end of a timed fault."""
    if _restarts(fault, step):
        return visible(f"restart {' '.join(fault.targets)}")
    return f"end of {visible(fault.in_words)}"


def _restarts(fault: FaultSpan, step: Step) -> bool:
    """Return whether the end of a timed fault restarts its nodes. It does not if another fault keeps them down."""
    stopped = stopped_nodes(fault.parts, fault.until - 1)
    other_parts = [part for other in (*step.earlier, *step.faults) for part in other.parts]
    return bool(stopped) and stopped.isdisjoint(stopped_nodes(other_parts, fault.until))


def _as_typed(fault: FaultSpan, step: Step) -> str:
    """Return the command, with its service only if it went to one of several."""
    text = fault.in_words
    if fault.services and (len(fault.services) > 1 or len(step.reactions) == 1):
        text = text.removeprefix(f"{fault.services[0]}: ")
    return visible(text)
