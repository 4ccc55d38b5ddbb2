"""The other messages that a decision rests on: the rest of a quorum, of an in-sync set, of a group.

They are found by experiment. A machine is pure, so its last turns can be repeated without a message, to see whether it
still decides the same. The alternative, that each rule names its evidence, would tell what its author believed: nothing
for other people's machines, and the wrong thing for a rule with a bug, which is when one asks.
"""

from collections.abc import Sequence

from algorithms.machine import Answer, Effect, Machine, Note, Send, WallClock
from playground.debugger.time_travel import Snapshot
from playground.debugger.why.graph import Point

WINDOW = 120
"""How many turns of the machine before the decision are searched."""
REPEATS = 4
"""The most messages of one sender that may say the same."""


def supporting_receipts(point: Point) -> list[list[Point]]:
    """The receipts of messages like the point's own, from other nodes, without which it would decide otherwise.

    There is a list for each sender, oldest first. It has several only if any one of them would have been enough.
    """
    if point.turn is None or point.received is None or not decision(point.turn.effects):
        return []
    history = since_a_state(point)
    senders: dict[str, list[Point]] = {}
    for turn in history[1:][-WINDOW:]:
        if turn.received is not None and turn.received.kind == point.received.kind:
            senders.setdefault(turn.received.sender.node, []).append(turn)
    senders.pop(point.received.sender.node, None)
    if not senders:
        return []
    first = min(history.index(receipts[-REPEATS:][0]) for receipts in senders.values())
    machine = machine_after(history[0])
    _repeat(machine, history[1:first])
    state = Snapshot(machine)
    found = []
    for receipts in senders.values():
        tails = (receipts[-count:] for count in range(1, min(REPEATS, len(receipts)) + 1))
        found.append(next((tail for tail in tails if _is_needed(tail, state, history[first:])), []))
    return sorted(filter(None, found), key=lambda tail: -tail[0].number)


def decision(effects: Sequence[Effect]) -> list[object]:
    """What a turn decides: its notes and answers or, if it has none, which kind of message it sends to whom."""
    said: list[object] = [effect for effect in effects if type(effect) is Note or type(effect) is Answer]
    return said or [(effect.target, type(effect.message)) for effect in effects if type(effect) is Send]


def since_a_state(point: Point) -> list[Point]:
    """The machine's turns up to the point, beginning with one that has a state; empty if none has."""
    found = [point]
    for turn in point.earlier():
        found.append(turn)
        if turn.state and len(found) > WINDOW:
            break
    return found[::-1] if found[-1].state else []


def machine_after(point: Point) -> Machine:
    """A copy of the machine after a turn that has a state."""
    assert point.state is not None, "A history begins with a turn that has a state."
    machine: Machine = point.state.copy()
    return machine


def _is_needed(withheld: list[Point], state: Snapshot, turns: list[Point]) -> bool:
    """Whether the last turn needs them. What an earlier round needed is left to the explanation of that round."""
    try:
        changed = _repeat(state.copy(), [turn for turn in turns if turn not in withheld])
    except Exception:
        # The later events no longer fit, such as a timer that was never set. That proves nothing about the decision.
        return False
    last = turns[-1]
    request = last.cause and last.cause.cause
    is_same_round = request is not None and request.node == last.node and request.number < withheld[0].number
    is_direct = is_same_round or (request not in withheld and not any(turn.notes for turn in changed[:-1]))
    return last in changed and is_direct


def _repeat(machine: Machine, turns: list[Point]) -> list[Point]:
    """Give the machine the events of these turns. Returns those in which it decides otherwise than it did."""
    changed = []
    for turn in turns:
        assert turn.turn is not None, "A machine's history consists of turns."
        if decision(retake(machine, turn)) != decision(turn.turn.effects):
            changed.append(turn)
    return changed


def retake(machine: Machine, point: Point) -> Sequence[Effect]:
    """Give a copy of a machine the event of a turn, with the clocks as they stood then."""
    assert point.turn is not None, "A machine's history consists of turns."
    now, wall_offset = point.clock
    if isinstance(machine, WallClock):
        machine.wall_offset = wall_offset
    return machine.handle(point.turn.event, now)
