"""Every sentence of an event with an example, to be read in one sitting."""

import textwrap
from collections.abc import Iterator, Sequence

from algorithms.machine import Rule, Words
from algorithms.wording import value_names
from nodes import faults
from playground.cluster.event_log.common_sentences import (
    BOOTED,
    COMMAND,
    CRASHED,
    DISK_FAILED,
    LOSSES,
    REFUSALS,
    REQUEST,
)
from playground.cluster.event_log.fault_sentences import fault_words
from playground.cluster.event_log.faults import fault_line
from playground.cluster.event_log.sentences import log_of
from playground.language import DESCRIPTIONS
from playground.model import Chapter

INTRODUCTION = (
    "Each line is an example of one kind of event. n1, n2 and so on are servers; c1, c2 and so on are clients."
)

# The subjects of the examples: one node, and several.
SERVERS = ("n5", "n5 and n6")
CLIENTS = ("c5", "c5 and c6")

WIDTH = 100
"""The width of the paragraph that introduces a chapter's terms."""

EXAMPLES: dict[str, object] = {
    "acceptors": ("n1", "n2", "n3"), "answer": "unavailable", "ballot": "2.n1", "before": 45, "broker": "n2",
    "candidate": "n3", "client": "c1", "client_id": "c5.1.1", "clients": ("c1", "c2"),
    "count": 3, "epoch": 2, "life": 1,
    "failure": "no answer from n1 in 3 tries", "first": 9, "follower": "n2", "index": 12, "key": "k1", "leader": "n1",
    "learners": ("n3", "n4"), "lost": ("n3", "n4"), "milliseconds": 200, "needed": 3, "number": 2,
    "obstacle": "another change is under way", "old_epoch": 1, "old_term": 1, "old_value": "red", "other": "n2",
    "previous": "n2", "primary": "n1", "promised": "3.n2", "quorum": 4, "request": "read of k1", "round": 2,
    "server": "n1", "silent": "n3", "slot": 12, "snapshot": 9, "target": "n2", "term": 2, "value": "blue",
    "voters": ("n1", "n2", "n5"),
}  # fmt: skip
"""For the values of sentences, by their names. A value without an example is shown as `<name>`."""

COMMANDS = Chapter(
    "faults and commands",
    (COMMAND, REQUEST, CRASHED, DISK_FAILED, BOOTED),
    "The operator is whoever types commands, or the scenario's script. A service is one system, such as raft, "
    "that runs on the nodes. Messages are numbered in the order in which they are sent. A trigger is a fault that "
    "waits for a certain message.",
    {"command": "status", "service": "raft", "failure": "reading the disk failed"},
)

FAULTS: tuple[faults.Fault, ...] = (
    *(sample for description in DESCRIPTIONS for sample in description.samples),
    faults.OfKind("Prepare", faults.Cut("n1", "n2")),
)


def common_lines(in_full: bool = False) -> Iterator[str]:
    """The events that belong to no system."""
    yield from chapter_lines(COMMANDS, in_full)
    for fault in FAULTS:
        yield from _shown(fault_words(fault), SERVERS, in_full, fault_line(fault)[2])
    for chapter in (LOSSES, REFUSALS):
        yield from chapter_lines(chapter, in_full)


def system_lines(systems: Sequence[str], in_full: bool = False) -> Iterator[str]:
    """The events of these systems. A chapter that several have is listed once.

    `in_full` adds the form for several nodes, and the short text.
    """
    logs = [log_of(name) for name in systems]
    for chapter in {chapter.title: chapter for log in logs for chapter in log.chapters}.values():
        yield from chapter_lines(chapter, in_full)


def chapter_lines(chapter: Chapter, in_full: bool = False) -> Iterator[str]:
    """A heading, and an example of each sentence. One with a `reason` is shown with each clause of its rule."""
    yield from _heading(chapter.title, chapter.terms)
    clauses = [rule for rule in chapter.rules if not rule.sentence.endswith(".")]
    unused = list(clauses)
    for rule in (rule for rule in chapter.rules if rule not in clauses):
        is_of_clients = rule in chapter.of_clients or any(
            rule.id == client_rule.id != "" for client_rule in chapter.of_clients
        )
        reasons = [clause for clause in clauses if clause.id == rule.id and "reason" in value_names(rule.sentence)]
        unused = [clause for clause in unused if clause not in reasons]
        examples = [_example(chapter, rule, reason=_example(chapter, reason)) for reason in reasons]
        for words in examples or [_example(chapter, rule)]:
            yield from _shown(words, CLIENTS if is_of_clients else SERVERS, in_full, str(words) if rule.id else "")
    for part in dict.fromkeys(_example(chapter, clause).sentence(SERVERS[0]) for clause in unused):
        yield f"  (part of a sentence) {part}"


def _heading(title: str, terms: str) -> Iterator[str]:
    yield from ("", title, *textwrap.wrap(terms, WIDTH), *([""] if terms else []))


def _example(chapter: Chapter, rule: Rule, **given: object) -> Words:
    placeholders = {name: f"<{name}>" for name in value_names(rule.sentence)}
    return Words(rule, {**placeholders, **EXAMPLES, **chapter.examples, **given})


def _shown(words: Words, subjects: tuple[str, str], in_full: bool, short: str) -> Iterator[str]:
    one = words.sentence(subjects[0])
    several = words.sentence(subjects[1], plural=True)
    yield f"  {one}"
    if in_full and several != one:
        yield f"    for several nodes: {several}"
    if in_full and short:
        yield f"    in JSON: {short}"
