"""Finds the kinds of question by what a person calls them. A system is imported only if its questions are wanted."""

from collections.abc import Iterable, Sequence
from importlib import import_module

from playground.io import BadInput, brief, nearest
from playground.model.catalogue import PRACTICE, system_called
from playground.teaching.practice.case import Kind


def kinds_of(topic: str) -> tuple[Kind, ...]:
    """The kinds of one topic of `PRACTICE`."""
    kinds: tuple[Kind, ...] = import_module(f"playground.systems.{PRACTICE[topic].systems[0]}.practice").KINDS
    return kinds


def topics_for(systems: Iterable[str]) -> tuple[str, ...]:
    """The topics that have questions about any of these systems."""
    wanted = set(systems)
    return tuple(name for name, topic in PRACTICE.items() if wanted.intersection(topic.systems))


def kinds_called(words: Sequence[str]) -> tuple[Kind, ...]:
    """Each word is a kind, a system or a product such as `kafka`. Without words: all kinds. Raises BadInput."""
    found = {kind.name: kind for word in words or PRACTICE for kind in _called(word)}
    return tuple(found.values())


def _called(word: str) -> tuple[Kind, ...]:
    system = system_called(word)
    if topics := topics_for([system]):
        return kinds_of(topics[0])
    kinds = {kind.name: kind for topic in PRACTICE for kind in kinds_of(topic)}
    if word.lower() in kinds:
        return (kinds[word.lower()],)
    meant = "" if system else nearest(word, [*PRACTICE, *kinds])
    valid = f'; valid topics: {", ".join(PRACTICE)}. Run "playground practice --list" to see the question types.'
    raise BadInput(f'unknown topic "{brief(word)}"{meant or valid}')
