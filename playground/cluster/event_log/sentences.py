"""An event as a sentence for people, and whether it is routine."""

import re
from functools import cache, lru_cache

from algorithms.machine import Note, Words
from algorithms.wording import display_form
from nodes.faults import Fault
from playground.cluster.event_log.fault_sentences import fault_words
from playground.cluster.event_log.faults import fault_line
from playground.cluster.event_log.mentions import mentioned_nodes
from playground.model import LogLine, Sort
from playground.system_api import ServiceNotes, system_of
from playground.text import join_with_and

MAX_NAMES = 5


def sentence(line: LogLine) -> str:
    """The event in words. A plain text, such as a line that a user's node prints, is `n1: its text`."""
    if line.words is not None:
        return _worded(line.system, line.node, line.words)
    who = subject(line.node)
    return f"{who}: {line.text}" if who else line.text


def note_clause(system: str, node: str, note: Note) -> str:
    """A note as a clause, for a line that has named its node already. A plain text stays as it is."""
    if note.words is None:
        return note.text
    return _worded(system, node, note.words).removesuffix(".")


def note_sentence(system: str, node: str, note: Note) -> str:
    """A note as a sentence of its own. It begins with `n1: ` if it would not say whose note it is."""
    clause = note_clause(system, node, note)
    has_subject = note.words is not None and "@" in note.words.rule.sentence
    if has_subject or mentioned_nodes(note, [node]):
        return f"{clause}."
    return f"{node}: {clause}."


def fault_sentence(fault: Fault) -> str:
    """Like `sentence`, for a fault."""
    return _worded("", fault_line(fault)[1], fault_words(fault))


@lru_cache(maxsize=2_048)
def _worded(system: str, node: str, words: Words) -> str:
    if system and (own := log_of(system).reworded.get(words.rule)):
        words = Words(words.rule.worded(own), words.values)
    return _for_display(words).sentence(subject(node), " " in node)


def _for_display(words: Words) -> Words:
    """Return a copy whose values, including those of nested clauses, have their `display_form`."""
    values = {}
    for name, value in words.values.items():
        values[name] = _for_display(value) if isinstance(value, Words) else display_form(value)
    return Words(words.rule, values)


@lru_cache(maxsize=256)
def subject(nodes: str) -> str:
    """`n1, n2 and n10` for `n10 n1 n2`; of many nodes, the first ones and the number of the others."""
    names = sorted(nodes.split(), key=lambda name: re.sub(r"\d+", lambda digits: digits[0].zfill(9), name))
    if len(names) > MAX_NAMES:
        names[MAX_NAMES - 1 :] = [f"{len(names) - MAX_NAMES + 1} others"]
    return join_with_and(names)


def reason_for_all_attempts(text: str) -> str:
    """A client's reason, in words that hold for all its tries, not just the last. Histories and JSON keep its own."""
    text = re.sub(r"the replicas did not answer in time(?=.*delivery.timeout)", "no acknowledgement came in time", text)
    text = text.replace("requires; nothing was written", "requires")
    return re.sub(r"(no answer from [\w, -]+?) in (\d+ tries)", r"\1 (\2 in all)", text)


def repeats(line: LogLine) -> str:
    """What follows the sentence of a line that stands for others too."""
    return f" (+{line.more} similar)" if line.more else ""


def is_routine(line: LogLine) -> bool:
    """Whether the event happens all the time in a healthy cluster, and is shown only on request."""
    return line.sort is Sort.COMMIT or (bool(line.system) and line.rule in _routine_rules(line.system))


@cache
def _routine_rules(system: str) -> frozenset[str]:
    return frozenset(rule.id for rule in log_of(system).routine)


@cache
def log_of(system: str) -> ServiceNotes:
    """An empty log of the system, for what its class says about events."""
    return system_of(system).messaging.log()
