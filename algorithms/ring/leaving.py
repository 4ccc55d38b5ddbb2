"""A node that leaves the ring passes on its hints that counted towards W, because it is switched off once it has left.

Such a hint is a replica of an acknowledged write, and its target may stay away for long. So the node gives it to W
members that stay, as one of them may hold another replica of the same write already. Meanwhile it tells the members
not to end the move. They wait only while it keeps saying so, or a dead node could never be removed.

Cassandra passes on all hints, to the closest node that stays (`streams_hints`, `HintsService.transferHints`). Its hint
interval is long, so the node also tells the members when they can stop waiting.
"""

from __future__ import annotations

from algorithms.ring import handoff, rules
from algorithms.ring.hints import Hint, Passing
from algorithms.ring.messages import HintsKept, Store, Stored
from algorithms.ring.state import State
from algorithms.ring.table import zone_of

MAX_HINT_INTERVALS = 3
"""For how many hint intervals a `HintsKept` holds up the end of the move."""


def pass_on(state: State) -> None:
    """If this node is leaving or has left, and has hints to pass on: say so, and send some to other members."""
    hints = _next_hints(state) if state.hints.targets() and not _stays(state) else []
    if not hints:
        _finish(state)
        return
    if state.name in state.ring.names:
        state.hints.delays_move = True
        for name in state.ring.names:
            state.send_at_once(name, HintsKept(state.ring.epoch))
    passing = state.hints.passing
    if passing is None or not any(state.hints.get(hint.target, hint.key) == hint for hint in passing.hints.values()):
        _send_next(state, hints)
    elif state.now - passing.sent_at >= state.settings.hint_interval:
        _send(state, passing)


def _stays(state: State) -> bool:
    return any(member.name == state.name for member in state.ring.goal)


def _next_hints(state: State) -> list[Hint]:
    """Return the hints that must be passed on next, which all have the same target.

    Cassandra streams all its hints, although none has counted towards W.
    """
    return state.hints.of_first_target() if state.is_cassandra else state.hints.counted()


def _finish(state: State) -> None:
    """Stop passing on hints, and let the members end the move."""
    state.hints.passing = None
    if state.hints.delays_move and state.is_cassandra:
        for name in state.ring.names:
            state.send_at_once(name, HintsKept(state.ring.epoch, is_over=True))
    state.hints.delays_move = False


def _send_next(state: State, hints: list[Hint]) -> None:
    state.operation_count += 1
    state.hints.passing = Passing(state.operation_count, hints[: handoff.BATCH])
    _send(state, state.hints.passing)


def _send(state: State, passing: Passing) -> None:
    """Each round turns to the next members, since one that seems to be alive may be out of this node's reach."""
    for key, hint in passing.hints.items():
        have = passing.heirs[key]
        others = [name for name in _heirs(state, hint) if name not in have] or _heirs(state, hint)
        missing = min(max(1, _wanted(state, hint) - len(have)), len(others))
        gives_way = state.settings.hints_give_way and not hint.counted
        for place in range(passing.rounds * missing, (passing.rounds + 1) * missing):
            store = Store(state.ring.epoch, passing.number, key, hint.versions, hint.target, gives_way=gives_way)
            state.send(others[place % len(others)], store)
    passing.rounds = passing.rounds + 1
    passing.sent_at = state.now


def _heirs(state: State, hint: Hint) -> list[str]:
    """Return the members that can keep the hint, the best first.

    For a counted hint, those are the members that do not own its key, because they add a copy. For any other hint, they
    are the members in this node's zone.
    """
    names = [member.name for member in state.ring.goal if member.name != hint.target and state.is_alive(member.name)]
    if hint.counted:
        return sorted(names, key=state.homes(hint.key).__contains__)
    own_zone = zone_of(state.name, state.settings)
    return sorted(names, key=lambda name: zone_of(name, state.settings) != own_zone)


def _wanted(state: State, hint: Hint) -> int:
    copies = state.settings.w if hint.counted else 1
    return min(copies, len(_heirs(state, hint)))


def confirmed(state: State, source: str, message: Stored) -> None:
    """A member has a hint on disk. Drop it here once enough have, unless it has grown since it was sent."""
    passing = state.hints.passing
    if passing is None or passing.number != message.operation or message.key not in passing.hints:
        return
    hint = passing.hints[message.key]
    heirs = passing.heirs[message.key]
    heirs[source] = None
    if len(heirs) < _wanted(state, hint):
        return
    del passing.hints[message.key]
    if state.hints.get(hint.target, hint.key) == hint:
        handoff.drop(state, hint)
    if not passing.hints:
        state.explain(rules.HINTS_PASSED_ON, count=len(passing.heirs), owner=hint.target)
        if hints := _next_hints(state):
            _send_next(state, hints)
        else:
            _finish(state)


# ---------------------------------------------------------------- the members


def hints_kept(state: State, source: str, message: HintsKept) -> None:
    """Delay the end of the move, or stop delaying it. The message may arrive before the table of its epoch."""
    if message.is_over or message.epoch >= state.ring.epoch:
        wait = 0 if message.is_over else MAX_HINT_INTERVALS * state.settings.hint_interval
        state.transition.waits_until = state.now + wait
        if state.transition.settling:
            state.set_timer("settle", wait)
