"""A single step of a paused run, and the sentence that tells what it has changed."""

from __future__ import annotations

from collections.abc import Callable

from algorithms.machine import Note, Received, Send
from nodes.observation import Crashed, Injected, Lost, Turn
from playground.cluster.event_log import fault_sentence, note_sentence
from playground.text import listed
from tui.capture.changes import Change
from tui.capture.tree import turn_words
from tui.live.live import LiveRun

MAX_STEPS = 3_000
"""Other events after which the wait for the wanted one is given up."""


def step_to_next(run: LiveRun, latest: Callable[[], object]) -> bool:
    """Pause, and run until `latest` returns another object. Returns whether it has."""
    run.settle()
    before = latest()
    for _ in range(MAX_STEPS):
        if not run.step() or latest() is not before:
            break
    return latest() is not before


def change_sentence(run: LiveRun, change: Change) -> str:
    """`n1 gets "append(4)" from n3, and sends "ack(4)" to n3.`"""
    if isinstance(change, Injected):
        return fault_sentence(change.fault)
    if isinstance(change, Crashed):
        return f"{change.node} crashes: {change.reason}."
    if isinstance(change, Lost):
        what = run.log.message_words(change.service, change.message)
        return f'"{what}" from {change.source} to {change.target} is lost.'
    return _turn_sentence(run, change)


def _turn_sentence(run: LiveRun, turn: Turn) -> str:
    """The machine's own note, or else its messages."""
    if note := next((effect for effect in turn.effects if type(effect) is Note), None):
        return note_sentence(run.session.system(turn.service).name, turn.node, note)
    words = run.log.displays[turn.service].words
    clauses = []
    if type(turn.event) is Received:
        clauses.append(f'receives "{words(turn.event.message)}" from {turn.event.source}')
    if sent := [effect for effect in turn.effects if type(effect) is Send]:
        what = words(sent[0].message)
        targets = dict.fromkeys(send.target for send in sent if words(send.message) == what)
        clauses.append(f'sends "{what}" to {listed(list(targets))}')
    return f"{turn.node} {', and '.join(clauses)}." if clauses else f"{turn.node}: {turn_words(run.log, turn)}."
