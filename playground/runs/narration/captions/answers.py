"""What a request of a step came to, in the few words that follow its caption."""

from __future__ import annotations

import re

from algorithms.machine import Failed, Record, Unknown
from playground.session.language.requests import verb_of
from playground.session.language.values import Ask
from playground.session.plugin.followed import Tone
from playground.session.plugin.following import shown
from playground.session.plugin.system import System
from playground.session.requests import comparable
from playground.session.timelines import state_of

ANSWERS = {
    "set": "ok, version {}",
    "lock": "granted, with token {}",
    "elect PATH": "elected",
    "guarded": "ok",
    "create": "ok, as {}",
    "enqueue": "ok",
    "reconnect": "connected to {}",
    "propose": "{} is chosen",
}
"""By verb, where a bare value would not say what it is."""


def answer_words(ask: Ask, outcome: Record | None, system: System) -> tuple[str, Tone]:
    """A refusal is a proper answer, and a result counts it as one."""
    if outcome is None:
        return "no answer yet", "waiting"
    if isinstance(outcome, Unknown):
        return "outcome unknown", "waiting"
    if outcome == Failed(f"{ask.client} is down"):
        return f"not sent, since {ask.client} is down", "waiting"
    if isinstance(outcome, Failed):
        return "refused" if state_of(system).is_served("fail", outcome.reason) else "it fails", "waiting"
    verb, value = verb_of(ask.request), comparable(ask, outcome, system)
    if value is None:
        return "nothing", "plain"
    if value == "done" or (verb == "create" and value == getattr(ask.request, "path", None)):
        return "ok", "plain"
    if verb == "get" and (siblings := len(getattr(outcome, "values", ()))) > 1:
        return f"{siblings} concurrent values", "plain"
    if verb == "produce" and (place := re.fullmatch(r".+/(\d+)@(\d+)", str(value))):
        return f"ok, offset {place[2]} of p{place[1]}", "plain"
    return ANSWERS.get(verb, "{}").format(shown(value)), "plain"
