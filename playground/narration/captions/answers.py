"""What a request of a step came to, in the few words that follow its caption."""

import re

from algorithms.hindsight import Declined
from algorithms.machine import Failed, Record, Unknown
from playground.cluster import comparable, state_of
from playground.language import ADD_NODE, REMOVE_NODE
from playground.model import Ask, verb_of
from playground.narration.captions.commands import is_operation
from playground.record import AnswerCaption
from playground.system_api import System, Tone, shown

ANSWERS = {
    "set": ("ok", "version {}"),
    "lock": ("granted", "with token {}"),
    "elect PATH": ("elected", ""),
    "guarded": ("ok", ""),
    "create": ("ok", "as {}"),
    "enqueue": ("ok", ""),
    "reconnect": ("connected to {}", ""),
    "propose": ("{} is chosen", ""),
}
"""The gist and the detail by verb, where a bare value would not say what it is."""


def answer_words(ask: Ask, outcome: Record | None, system: System) -> tuple[str, Tone]:
    """The whole caption of an outcome, and its tone."""
    caption = answer_caption(ask, outcome, system)
    return caption.words, caption.tone


def step_answer(ask: Ask, outcome: Record | None, system: System) -> tuple[str, Tone]:
    """`answer_words` for a list of steps. An operator's request needs none if it succeeds: its effects stand below."""
    if not is_operation(ask) or isinstance(outcome, Failed | Unknown):
        return answer_words(ask, outcome, system)
    return ("under way", "waiting") if outcome is None else ("", "plain")


def answer_caption(ask: Ask, outcome: Record | None, system: System) -> AnswerCaption:
    """Words the outcome of a request. A refusal is a proper answer, and a result counts it as one."""
    if outcome is None:
        return AnswerCaption("no response yet", tone="waiting")
    if isinstance(outcome, Declined):
        return AnswerCaption("refused", tone="waiting")
    if isinstance(outcome, Unknown):
        return AnswerCaption("outcome unknown", tone="waiting")
    if outcome == Failed(f"{ask.client} is down"):
        return AnswerCaption("not sent", f"since {ask.client} is down", "waiting")
    verb = verb_of(ask.request)
    if isinstance(outcome, Failed):
        is_refusal = verb in (ADD_NODE, REMOVE_NODE) or state_of(system).is_served("fail", outcome.reason)
        return AnswerCaption("refused" if is_refusal else "it fails", tone="waiting")
    value = comparable(ask, outcome, system)
    if value is None:
        return AnswerCaption("nothing")
    if value == "done" or (verb == "create" and value == getattr(ask.request, "path", None)):
        return AnswerCaption("ok")
    if verb == "get" and (siblings := len(getattr(outcome, "values", ()))) > 1:
        return AnswerCaption(f"{siblings} concurrent values")
    if verb == "produce" and (place := re.fullmatch(r".+/(\d+)@(\d+)", str(value))):
        return AnswerCaption("ok", f"offset {place[2]} of p{place[1]}")
    gist, detail = ANSWERS.get(verb, ("{}", ""))
    return AnswerCaption(gist.format(shown(value)), detail.format(shown(value)))
