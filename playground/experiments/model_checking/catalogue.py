"""`playground explore`: which models there are, and the search of one of them."""

import json
from collections.abc import Iterator
from importlib import import_module
from typing import Any

from algorithms.machine import Note, Received, Record, TimerFired, counted
from playground.cluster.event_log import note_clause
from playground.experiments.model_checking.model import Model
from playground.experiments.model_checking.search import Search, SearchProgress
from playground.experiments.model_checking.space import CRASH_IN_TURN, TICK, TURN, Move, Space, State
from playground.io import BadInput, brief, nearest, write_duration
from playground.model.catalogue import names
from playground.narration import sentence
from playground.system_api import system_of
from playground.text import lasting, outline

UNDECIDED = 3
"""The exit code if the search ended at its limit."""
LONGEST_FIELDS = 150
"""The most characters of a message's fields in a step of a counterexample."""


def models() -> dict[str, Model]:
    return {name: model for system in names() for name, model in models_of(system).items()}


def models_of(system: str) -> dict[str, Model]:
    """The models of one system by name; empty if it has none."""
    module = system_of(system).checking.models
    return import_module(module).models() if module else {}


def model_named(name: str) -> Model:
    """Raises BadInput if there is none."""
    known = models()
    if name not in known:
        hint = nearest(name, known) or f"; valid models: {', '.join(known)}"
        raise BadInput(f'unknown model "{name}"{hint}')
    return known[name]


def list_text() -> str:
    """A line for each model."""
    known = models()
    width = max(map(len, known))
    return "\n".join(f"{name:{width}}  {model.title}" for name, model in known.items())


def progress_text(progress: SearchProgress, seconds: float) -> str:
    """One line while a search goes on."""
    return f"{progress.states:,} states, depth {progress.depth}, {progress.states / seconds:,.0f} states/s"


class SearchReport:
    """The result of a search, for people and as JSON."""

    def __init__(self, name: str, search: Search, seconds: float, stop: str = "--states") -> None:
        self.stop = stop
        self.name = name
        self.search = search
        self.seconds = seconds
        self.model = search.space.model

    @property
    def code(self) -> int:
        """The exit code: 0 if the model did what it is there to show, 1 if not."""
        if not self.search.violation and not self.search.complete:
            return UNDECIDED
        return int(bool(self.search.violation) != bool(self.model.fails))

    def text(self) -> str:
        """The verdict, and the shortest way to a violation."""
        search = self.search
        lines = [
            f"{self.name}: {self.model.title}",
            f"  {self._world()}",
            f"  Searched {search.progress.states:,} states to depth {search.progress.depth} in {self.seconds:.1f} s.",
        ]
        if search.unrealised:
            ignored = counted(len(search.unrealised), "violation")
            lines.append(f"  Ignored {ignored} that could not be reproduced. First: {search.unrealised[0]}")
        if search.violation:
            lines += self._counterexample()
        elif search.complete:
            verdict = "✗ The expected violation was not found." if self.model.fails else "✓ No violation found."
            lines.append(f"{verdict} The search covered all states within the model's bounds.")
        elif search.unrealised:
            lines.append("? The model has violations, but none could be reproduced in a simulated cluster.")
        else:
            lines.append(f"? No violation found, but the search is incomplete because it was stopped by {self.stop}.")
        return "\n".join(lines)

    def _counterexample(self) -> Iterator[str]:
        """Yield the violation, its known cause and the steps that lead to it."""
        verdict = "✓ Expected violation found." if self.model.fails else "✗ Violation found."
        yield f"{verdict} {sentence(self.search.violation)}"
        if self.model.fails:
            yield f"  Cause: {self.model.fails}."
        yield from self._steps()
        if self.search.recording is not None:
            length = lasting(self.search.recording.until)
            yield f"  The counterexample was reproduced in a simulated cluster ({length} of simulated time)."

    def _world(self) -> str:
        """Describe how the model treats time, and its limits on crashes and timeouts."""
        model = self.model
        time = f"uses discrete time in ticks of {write_duration(model.tick)}" if model.tick else "is untimed"
        limits = [_limit(model.crashes, "crash", "crashes")]
        if model.timeouts is not None:
            limits.append(_limit(model.timeouts, "timeout", "timeouts"))
        text = f"The model {time} and allows {' and '.join(limits)}."
        if model.prelude:
            text += f" The search starts after {counted(len(model.prelude), 'fixed step')}."
        return text

    def _steps(self) -> Iterator[str]:
        system = next((system for system in names() if self.name in models_of(system)), "")
        for number, (move, state) in enumerate(self.search.path(), 1):
            yield f"  {number:>2}  {_move_words(move)}"
            for note in _notes(self.search.space, move, state):
                yield f"        {_cited(note_clause(system, move.node, note), note)}"

    def json(self) -> str:
        """The result as one JSON value."""
        search = self.search
        value = {
            "model": self.name,
            "title": self.model.title,
            "time": "discrete" if self.model.tick else "untimed",
            "tick": self.model.tick,
            "crashes": self.model.crashes,
            "timeouts": self.model.timeouts,
            "realised": search.recording is not None,
            "unrealised": len(search.unrealised),
            "states": search.progress.states,
            "depth": search.progress.depth,
            "complete": search.complete,
            "violation": search.violation or None,
            "expected": bool(self.model.fails),
            "seconds": round(self.seconds, 3),
            "steps": steps(search) if search.violation else [],
        }
        return json.dumps(value, ensure_ascii=False)


def _limit(most: int, singular: str, plural: str) -> str:
    """Format an upper limit, as in "no crashes" or "at most 1 crash"."""
    if not most:
        return f"no {plural}"
    return f"at most {most} {singular if most == 1 else plural}"


def steps(search: Search) -> list[dict[str, Any]]:
    """The way to the newest state: at each step the node, what happens to it, and what its machine says."""
    return [
        {
            "node": move.node,
            "event": _event(move),
            "notes": [_cited(note.text, note) for note in _notes(search.space, move, state)],
        }
        for move, state in search.path()
    ]


def _move_words(move: Move) -> str:
    """A step for people. Programs get `_event`."""
    crashes = " and crashes before its disk has synced" if move.kind == CRASH_IN_TURN else ""
    match move.event:
        case Received(source, message):
            fields = outline(message, LONGEST_FIELDS)
            return f"{move.node} receives {type(message).__name__} from {source}{fields and f' ({fields})'}{crashes}"
        case TimerFired(name):
            expiry = f'{move.node}\'s "{name}" timer expires'
            return f"{expiry}, and {move.node} crashes before its disk has synced" if crashes else expiry
        case _:
            return "time advances by one tick" if move.kind == TICK else f"{move.node} crashes and restarts"


def _event(move: Move) -> str:
    crashes = " and crashes before its disk has synced" if move.kind == CRASH_IN_TURN else ""
    match move.event:
        case Received(source, message):
            return f"receives {brief(_message(message), 90)} from {source}{crashes}"
        case TimerFired(name):
            return f"has waited long enough: {name}{crashes}"
        case _:
            return "passes: one tick" if move.kind == TICK else "crashes and boots"


def _message(message: Record) -> str:
    fields = ", ".join(map(_value, (getattr(message, name) for name in message.__struct_fields__)))
    return f"{type(message).__name__}({fields})"


def _value(value: object) -> str:
    if isinstance(value, tuple):
        return f"[{', '.join(map(_value, value))}]"
    if isinstance(value, Record) and type(value).__str__ is Record.__str__:
        return _message(value)
    return str(value)


def _notes(space: Space, move: Move, state: State) -> list[Note]:
    if move.kind != TURN or move.event is None:
        return []
    _, _, effects = space.replay(space.number_of(state, move.node), move.event)
    return [effect for effect in effects if isinstance(effect, Note)]


def _cited(text: str, note: Note) -> str:
    return f"{text} [{note.source}]" if note.source else text
