"""What runs beside the steps: the loop `every`, the trigger `when ... changes`, and the schedule of random faults."""

from collections.abc import Iterable

from playground.io import BadInput
from playground.language import IT, bind_node, write_who
from playground.model import At, Changes, Every, Line, Named, Who
from playground.scripts.steps.actions import act_if_possible
from playground.scripts.steps.state import ScriptState, Thread

LONGEST_LOOK = 100_000
"""How long a step that waits for a change waits at most before it looks again, microseconds."""


def play_schedule(script: ScriptState, schedule: Iterable[Line]) -> Thread:
    """Start each line of a fault schedule at its time. The lines do not wait for one another."""
    for line in schedule:
        assert isinstance(line.step, At), f"A fault schedule is made of times and actions, not of {line.step}."
        yield max(script.now, script.start + line.step.at)
        if not line.step.actions:  # Faults that watch the cluster have many lines that only let time pass.
            continue
        left_out_before = script.left_out
        thread = act_if_possible(script, line.step.actions, script.names)
        # The thread starts at once, because the schedule's next line may depend on what this one has done.
        if (at := next(thread, None)) is not None:
            script.begin(at, thread)
        if line.kind and script.left_out == left_out_before:
            script.own_faults[line.kind] += 1


def repeat(script: ScriptState, line: Line, step: Every) -> Thread:
    """The loop `every`. Each repetition gets a thread, so that a long one does not delay the next."""
    began = script.now
    for at in range(began + step.period, began + step.duration + 1, step.period):
        yield at
        script.begin(script.now, act_if_possible(script, step.actions, script.names, line))


def watch(script: ScriptState, line: Line, step: Changes) -> Thread:
    """Act when a selector such as `leader` comes to mean another node. A time in which it means none is no change."""
    before = _node_or_nothing(script, step.who)
    has_fired = False
    while True:
        yield script.next_look(script.now + LONGEST_LOOK)
        found = _node_or_nothing(script, step.who)
        if script.has_ended:
            break
        if found in ("", before):
            continue
        before = found
        has_fired = True
        script.session.note_name(IT, bind_node(step.who, script.names), found)
        names = {**script.names, IT: (Named(found),)}
        script.begin(script.now, act_if_possible(script, step.actions, names, line))
        if not step.always:
            break
    if not has_fired:
        script.step_warnings.note(
            line.number, "never", f"{write_who(step.who)} did not change, so this trigger never fired"
        )


def _node_or_nothing(script: ScriptState, who: Who) -> str:
    try:
        return script.node_meant_by(who)
    except BadInput:
        return ""
